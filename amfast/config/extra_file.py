"""Reads ``amfast.yml``, and joins it with the configuration of the first file."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Final

from amfast.config.containers import BlockOf
from amfast.config.cursor import Advice, LocatedTemplate, is_null
from amfast.config.emit import Printed
from amfast.config.extra import KNOWN, NOTIFIED, ORPHANS, UNKNOWN, Extra, ReceiverExtra
from amfast.config.globals import inherit_global
from amfast.config.lines import document, lines_of
from amfast.config.misread import misread_secrets
from amfast.config.nodes import Mapping, Node, Scalar, Sequence, content_digest
from amfast.config.receivers.email import with_oauth2
from amfast.config.schema import Block, ConfigWalk, Rows, YamlCursor, read_block, rows_of
from amfast.config.tree import ReceiverKind, rows
from amfast.config.types import Config, IntegrationConfig, Receiver
from amfast.model.errors import ConfigError


def _advice(top: Rows, receiver: Rows, text: str) -> Advice:
    return {(above, row.name): text for above, keys in ((None, top), ("receivers", receiver)) for row in keys}


_GUESSES: Final = {
    "escalate escalate_after escalate_delay escalate_in escalate_timeout escalate_to escalates_after escalation "
    "escalation_after escalation_delay escalation_policy escalation_time escalation_timeout escalations "
    "ack_timeout unacked_after unacknowledged_after call_after notify_after page_after delay for wait "
    "min_duration": "to escalate, write min_age for the receiver that is to be called later",
    "backup_after fail_after failover_after failover_delay failover_timeout failure_timeout fallback_delay "
    "fallback_in fallback_timeout fallback_wait give_up_after retry_for retry_timeout": "write fallback_after",
    "backup backup_receiver failover failover_to fallback_receiver fallback_to on_error on_failure": "write fallback",
    "after": "write min_age to escalate, or fallback_after for a receiver that fails",
}
"""People try these keys for a receiver. By spelling alone, ``escalate_after`` would be taken for ``fallback_after``."""
_FOR_GUESSES: Final[Advice] = {
    ("receivers", name): text for names, text in _GUESSES.items() for name in names.split()
}
_THE_EXTRA_FILE: Final = "in amfast.yml, the file of --config.extra"
IN_EXTRA: Final[Advice] = {
    **_advice(rows_of(Extra), rows_of(ReceiverExtra), f"write it {_THE_EXTRA_FILE}"),
    **{guess: f"{text} ({_THE_EXTRA_FILE})" for guess, text in _FOR_GUESSES.items()},
}
IN_FIRST: Final[Advice] = {
    **_advice(rows(), ReceiverKind.ROWS, "write it in the file of --config.file"),
    **_FOR_GUESSES,
}
"""These two are the advice for a key that stands in the wrong one of the two files, or that somebody has guessed."""


@dataclass(frozen=True, slots=True)
class ExtraFile:
    """What was read from ``amfast.yml``."""

    extra: Extra
    is_empty: bool
    content_digest: str
    notified: frozenset[str]
    unknown: frozenset[str]
    orphans: tuple[tuple[str, IntegrationConfig], ...]
    warnings: tuple[str, ...]
    unsupported: tuple[str, ...]
    templates: tuple[LocatedTemplate, ...]


def read_extra(data: bytes, name: str, walk: ConfigWalk, first: Config | None) -> ExtraFile:
    """Read and check the file. Without ``first``, names and inherited values are not checked. Raises ConfigError."""
    root = document(data, name)
    cursor = YamlCursor(walk, root).based()
    if first is not None:
        walk.notes[KNOWN] = {receiver.name: receiver for receiver in first.receivers}
        inherit_global(cursor, first.global_)
    extra = read_block(Extra, cursor)
    _refuse_missing_values(cursor, {node for node, _ in walk.problems})
    secrets = misread_secrets(data, walk)
    if walk.problems:
        raise ConfigError("\n".join(lines_of(name, walk.problems)))
    # Only the first document of a file is read, and rules that go unread would leave the node open.
    if extra.access is None and (unread := re.search(rb"(?m)^access *:", data)):
        line = len(data[: unread.end()].splitlines())
        raise ConfigError(f"{name}:{line}: access stands in a second document; remove the --- before it")
    return ExtraFile(
        extra,
        is_empty=isinstance(root, Mapping) and not root.entries,
        content_digest=content_digest(root),
        notified=frozenset(walk.notes.get(NOTIFIED, ())),
        unknown=frozenset(walk.notes.get(UNKNOWN, ())),
        orphans=tuple(walk.notes.get(ORPHANS, ())),
        warnings=tuple(lines_of(name, [*walk.warnings, *secrets])),
        unsupported=tuple(lines_of(name, walk.unsupported)),
        templates=tuple(template.in_file(name) for template in walk.templates),
    )


def _refuse_missing_values(cursor: YamlCursor, refused: set[Node]) -> None:
    """A key that a template or a wrong indentation has left empty would turn off what it was written to turn on.

    ``refused`` has the nodes that have an error already.
    """
    node = cursor.node
    if node in refused:
        return
    if isinstance(node, Mapping):
        for name, value in node.entries:
            if isinstance(name, Scalar) and name not in refused:
                _refuse_missing_values(cursor.at_key(name.text, value), refused)
    elif isinstance(node, Sequence):
        for index, item in enumerate(node.items):
            _refuse_missing_values(cursor.at_index(index, item), refused)
    elif is_null(node):
        cursor.refuse(
            "has no value: write one, or leave the key out. A value that begins with # needs quotes"
        )


def joined(first: Config, file: ExtraFile) -> Config:
    """The configuration of both files. ``original`` and ``hash`` stay those of the first."""
    extras = dict(file.extra.receivers)
    printed_extra = None
    if file.extra != Extra():
        printed_extra = Printed(partial(BlockOf(lambda: Extra).show, file.extra))
    return replace(
        first,
        receivers=tuple(
            _receiver(receiver, extras.get(receiver.name), is_notified=receiver.name in file.notified)
            for receiver in first.receivers
        ),
        extra=file.extra,
        printed_extra=printed_extra,
        extra_content_digest="" if file.is_empty else file.content_digest,
        notified_without_route=file.notified,
        unknown_receivers=file.unknown,
        orphans=file.orphans,
        warnings=first.warnings + file.warnings,
        unsupported=first.unsupported + file.unsupported,
        located_templates=first.located_templates + file.templates,
    )


def _receiver(receiver: Receiver, extra: ReceiverExtra | None, *, is_notified: bool) -> Receiver:
    if is_notified:
        receiver = replace(receiver, integrations=tuple(config.used() for config in receiver.integrations))
    if extra is None:
        return receiver
    if extra.smtp_oauth2 is not None:
        receiver = replace(receiver, integrations=with_oauth2(receiver.integrations, extra.smtp_oauth2))
    return replace(receiver, extra=extra, integrations=(*receiver.integrations, *extra.robots))


def check_no_orphans(old: Config, new: Config, first_name: str, extra_name: str) -> None:
    """Raise ConfigError if a reload would leave integrations in use under a name that the first file lacks."""
    if not new.orphans:
        return
    kept = [robot.audience() for _, robot in _robots_in_use(new)]
    lost = [(name, robot.audience()) for name, robot in _robots_in_use(old) if robot.audience() not in kept]
    names = dict.fromkeys(
        name
        for name, robot in new.orphans
        for old_name, audience in lost
        if name == old_name or robot.audience() == audience
    )
    if names:
        raise ConfigError(
            "\n".join(
                f"{extra_name}: receivers.{name}: integrations that are in use would be lost, as {first_name} has no "
                f"receiver named {name!r}. Rename the receiver in both files, or delete it from both to remove it"
                for name in names
            )
        )


def _robots_in_use(config: Config) -> Iterator[tuple[str, IntegrationConfig]]:
    """The integrations of ``amfast.yml`` that a route or a fallback leads to, with the names of their receivers."""
    used, routes = set(config.notified_without_route), [config.route]
    for route in routes:
        used.add(route.receiver)
        routes += route.routes
    for receiver in config.receivers:
        if receiver.name in used:
            yield from ((receiver.name, robot) for robot in receiver.extra.robots)


def losses(config: Config) -> Iterator[str]:
    """One line for each key of ``amfast.yml`` that is set: its path, and what happens under Alertmanager."""
    for receiver in config.receivers:
        yield from (f"receivers.{receiver.name}.{line}" for line in _losses(receiver.extra))
        if receiver.integrations and len(receiver.integrations) == len(receiver.extra.robots):
            yield f"receivers.{receiver.name}: it notifies nobody, as it has no other integration"
    yield from _losses(config.extra)


def _losses(block: Block) -> Iterator[str]:
    for row in rows_of(type(block)):
        value: Any = getattr(block, row.field)
        # A key that turns something off asks for what Alertmanager does anyway.
        if row.lost and value not in (row.default, False):
            yield f"{row.name}: {row.lost}"
        elif isinstance(value, Block):
            yield from (f"{row.name}.{line}" for line in _losses(value))
