"""Checks configuration files for ``check-config``, and reports in amtool's words."""

import os
import sys
from collections.abc import Iterator, Sequence
from importlib.util import find_spec
from typing import Final

from amfast.config.access import Access
from amfast.config.extra_file import losses
from amfast.config.file_names import files_of
from amfast.config.files import NOT_UTF8, flaw_of
from amfast.config.load import loads, read_config_bytes, read_extra_bytes
from amfast.config.receivers.common import HttpIntegration
from amfast.config.receivers.email import EmailConfig
from amfast.config.syntax_errors import odd_whitespace
from amfast.config.types import Config
from amfast.daemon.config_warnings import examine
from amfast.dispatch.route import build_routes
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import AmfastError, ConfigError
from amfast.programs.tool.call import Call
from amfast.programs.tool.formats import printable
from amfast.programs.tool.merged_incidents import merging_notes
from amfast.programs.tool.retired_services import retirement_notes
from amfast.programs.tool.time_traps import TimeTraps
from amfast.receivers.template_warnings import typos
from amfast.runtime.extras import way_to
from amfast.template import gotime
from amfast.template.loading import load_templates
from amfast.template.rendering import problem

_STDIN: Final = "/dev/stdin"
_NEEDED_BY_PROGRAMS: Final = {"health": "probes", "metrics": "scrapes", "reload": "sidecars"}
_AROUND_THE_RULES: Final = """\
In a cluster, these get around the access rules. 'amfast-tool cluster' says whether yours has them:
 - a member that is Alertmanager, also after going back to it: replace it, or guard it with --web.config.file or a proxy
 - a member with other rules or none: give all members the same amfast.yml
A member with rules starts only with a --cluster.tls-config that verifies clients, or with --cluster.trust-network.
"""
"""This is no warning, because the files do not show whether it applies, and ``--strict`` could then never pass."""


def run(
    paths: Sequence[str], extra: str, call: Call, *, expand_env: bool = False, strict: bool = False
) -> None:
    """Check each file, or standard input, with the file ``extra`` if one is named, and print its summary or its errors.

    Raises AmfastError if one is invalid, or if ``strict`` is set and one has a warning.
    """
    if not paths and sys.stdin.isatty():
        raise AmfastError("no files to check: name them, or send a configuration to this command")
    failed = sum(
        not _passes(path, extra, call, expand_env=expand_env, strict=strict) for path in paths or [_STDIN]
    )
    if failed:
        raise AmfastError(f"failed to validate {failed} file(s)")


def _passes(path: str, extra: str, call: Call, *, expand_env: bool, strict: bool) -> bool:
    and_extra = f" and '{extra}'" if extra else ""
    call.write(f"Checking '{path}'{and_extra}")
    notes: list[str] = []
    try:
        config = _read(path, extra, call.words.mode, notes, expand_env=expand_env)
    except AmfastError as error:
        call.write(f"  FAILED: {error}\n\n")
        _write_notes(notes, call)
        return False
    templates = None
    fault = ""
    try:
        templates = load_templates(config.templates, lambda: gotime.GoTime(0))
    except AmfastError as error:
        fault = str(error)
    warnings = [*config.warnings, *_missing_packages(config)]
    remarks = ""
    if lost := "".join(f" - {line}\n" for line in losses(config)):
        remarks += f"Alertmanager does not read '{extra}'. Going back to it would lose:\n{lost}"
    if config.extra.access is not None:
        wrong_tokens, unchecked_tokens = _check_tokens(config.extra.access)
        remarks += "".join(_gaps(config.extra.access)) + unchecked_tokens
        warnings += wrong_tokens
    root = build_routes(config.route)
    findings = examine(config, root)
    # Notes are no warnings, because a file that has passed --strict in somebody's CI has to keep passing.
    notes += [*TimeTraps(config, root, findings.heartbeat_routes).notes(), *retirement_notes(config)]
    notes += merging_notes(config, root)
    notes += _unreadable_secrets(config)
    if templates is not None:
        warnings += typos(config, templates)
        if any(receiver.extra.fallback for receiver in config.receivers):
            from amfast.programs.tool import unmarked_fallbacks  # noqa: PLC0415 - it loads all kinds of receivers

            notes += unmarked_fallbacks.fallback_notes(config, root, templates)
    warnings += findings.warnings
    # Without --strict, the words are amtool's, which says SUCCESS of a file whose templates then fail.
    is_refused = strict and bool(warnings or fault)
    verdict = "FAILED: see below" if is_refused else "SUCCESS"
    call.write(
        f"  {verdict}\nFound:\n{_summary(config)}{_of_templates(config, fault, is_refused)}{remarks}\n"
    )
    for warning in warnings:
        call.warning(warning)
    _write_notes(notes, call)
    if strict and warnings:
        call.warn(f"With --strict, '{printable(path)}' fails because of its warnings.\n")
        return False
    return not fault


def _write_notes(notes: list[str], call: Call) -> None:
    for note in notes:
        call.warn(f"Note: {printable(note)}\n")


def _unreadable_secrets(config: Config) -> Iterator[str]:
    """Files that are missing are not named, as CI has no secrets."""
    paths = (
        path
        for receiver in config.receivers
        for integration in receiver.integrations
        for path in files_of(integration, receiver)
    )
    for path in dict.fromkeys(paths):
        if flaw_of(path) == NOT_UTF8:
            yield f"notifications that need the file {path} fail, as it {NOT_UTF8}"


def _of_templates(config: Config, fault: str, is_refused: bool) -> str:
    if not config.templates:
        return ""
    if fault:
        return f"  FAILED: {fault}\n"
    return "" if is_refused else "  SUCCESS\n"


def _gaps(access: Access) -> Iterator[str]:
    yield _AROUND_THE_RULES
    granted = {word for rule in access.rules for word in rule.may}
    for permission, clients in _NEEDED_BY_PROGRAMS.items():
        if permission not in granted:
            yield f"No rule grants {permission}, which {clients} need.\n"


def _check_tokens(access: Access) -> tuple[list[str], str]:
    """Return a warning for each wrong token, and a line that only names those not at hand, as CI has no secrets."""
    warnings = []
    unchecked = []
    for user, token in access.tokens:
        try:
            token.read()
        except ConfigError as error:
            if os.access(token.file, os.R_OK):
                warnings.append(f"a node would not start: access.tokens.{user}: {error}")
            else:
                unchecked.append(printable(user))
    users = ", ".join(unchecked)
    line = f"The files of these tokens cannot be read here. A node does not start without them: {users}\n"
    return warnings, line if unchecked else ""


def _read(path: str, extra: str, mode: MatcherMode, notes: list[str], *, expand_env: bool) -> Config:
    """Load the files, and add their odd whitespace to ``notes``, as it may explain an error. Raises AmfastError."""
    data = sys.stdin.buffer.read() if path == _STDIN else read_config_bytes(path)
    extra_data = read_extra_bytes(extra)
    for name, content in ((path, data), (extra, extra_data or b"")):
        notes += (f"{name} has {places}" for places in odd_whitespace(content))
    config = loads(data, path, mode, problem, extra=extra_data, extra_name=extra, expand_env=expand_env)
    if config.unsupported:  # a node refuses it, too
        raise ConfigError("\n".join(config.unsupported))
    return config


def _summary(config: Config) -> str:
    counts = {
        "inhibit rules": len(config.inhibit_rules),
        "receivers": len(config.receivers),
        "templates": len(config.templates),
    }
    return " - global config\n - route\n" + "".join(f" - {count} {name}\n" for name, count in counts.items())


def _missing_packages(config: Config) -> Iterator[str]:
    """Find the extras that the configuration needs and that are not installed.

    They do not make the file invalid, because the node may run on another machine.
    """
    integrations = [integration for receiver in config.receivers for integration in receiver.integrations]
    clients = [
        integration.http_config
        for integration in integrations
        if isinstance(integration, HttpIntegration | EmailConfig)
    ]
    signs = any(http and http.oauth2 and http.oauth2.signs for http in clients)
    modules = {"PyJWT": "jwt", "protobuf": "google"}
    needed = {
        "botocore": ("aws", any(integration.kind == "sns" for integration in integrations)),
        "cryptography": ("jwt", signs),
        "PyJWT": ("jwt", signs),
        "aiokafka": ("kafka", config.event_recorder.kafka_outputs),
        "protobuf": (
            "kafka",
            any(kafka.format == "protobuf" for kafka in config.event_recorder.kafka_outputs),
        ),
        "opentelemetry": ("tracing", config.tracing),
    }
    for package, (extra, is_needed) in needed.items():
        if is_needed and find_spec(modules.get(package, package)) is None:
            yield f"a node with this configuration needs {package}, which is not installed here: {way_to(extra)}"
