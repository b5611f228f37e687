"""What every command gets: the common flags, the API, and functions to print."""

import os
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any, Final

import click

from amfast.cli.declare import DURATION, FILE, option, switch
from amfast.model.errors import AmfastError
from amfast.model.version import KNOWN_VERSIONS, REFERENCE_VERSION
from amfast.programs.tool.formats import printable

if TYPE_CHECKING:
    from amfast.programs.tool.api import Api, Transport
    from amfast.programs.tool.arguments import ArgumentParser

_PROXIES: Final = ("HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy")
AMTOOL: Final = "amtool"
"""The name of Alertmanager's tool. This tool can be called by it, too."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Common:
    """The flags of all commands, from the command line or from the files of :mod:`amfast.programs.tool.defaults`."""

    date_format: str = option(
        "--date.format", default="2006-01-02 15:04:05 MST", help="How times are printed, in the way of Go."
    )
    verbose: bool = switch("--verbose", "-v", help="Say what the node is asked.")
    alertmanager_url: str = option(
        "--alertmanager.url", help="The node to talk to, such as http://localhost:9093."
    )
    output: str = option(
        "--output",
        "-o",
        type=click.Choice(["simple", "extended", "json"]),
        default="simple",
        help="Form of the output: simple, extended or json.",
    )
    timeout_s: float = option(
        "--timeout", type=DURATION, default="30s", help="How long the node may take to answer."
    )
    http_config_file: str = option(
        "--http.config.file", type=FILE, help="File with an http_config: how to talk to the node."
    )
    token_file: str = option(
        "--token-file", help="File with a bearer token; otherwise AMFAST_TOKEN may have one."
    )
    version_check: bool = switch(
        "--version-check", default=True, help="Warn when the node is of another version of Alertmanager."
    )
    enable_feature: str = option(
        "--enable-feature", help="classic-mode or utf8-strict-mode: how matchers are read."
    )


class Call:
    """One call of the tool."""

    def __init__(
        self,
        program: str,
        common: Common,
        write: Callable[[str], None],
        write_exactly: Callable[[str], None],
        warn: Callable[[str], None],
    ) -> None:
        self.program = program
        """The name under which the tool was called."""
        self.common = common
        self.write = write
        """Prints a text on standard output."""
        self.write_exactly = write_exactly
        """Prints a document, which a file or a pipe must get byte for byte."""
        self.warn = warn
        """Prints a text on standard error."""

    @property
    def is_for_scripts(self) -> bool:
        """Whether the output has to be just what amtool prints."""
        return self.program == AMTOOL or self.common.output == "json"

    @property
    def is_for_people(self) -> bool:
        """Whether the output may be shortened and rearranged, because neither a pipe nor a file gets it."""
        return not self.is_for_scripts and sys.stdout.isatty()

    def hint(self, text: str) -> None:
        """Print a confirmation or advice on standard error if that is a terminal, as a script has no use for it."""
        if sys.stderr.isatty():
            self.warn(text)

    def caution(self, text: str) -> None:
        """Say on standard error that a command may have done something other than was meant.

        The log of a job needs that too. Only scripts for amtool do not get it, as they may read both streams as one.
        """
        if self.program != AMTOOL or sys.stderr.isatty():
            self.warn(text)

    def shown(self, text: str) -> str:
        """Somebody's text as a part of one line. Only a script that calls ``amtool`` gets it byte for byte."""
        return text if self._is_verbatim else printable(text)

    @cached_property
    def _is_verbatim(self) -> bool:
        return self.program == AMTOOL and not sys.stdout.isatty()

    @cached_property
    def api(self) -> Api:
        """The API of the node.

        Raises AmfastError if no node is named, or if it cannot be reached with these settings.
        """
        common = self.common
        if not common.alertmanager_url:
            raise AmfastError(
                "required flag --alertmanager.url not provided (a line of ~/.config/amtool/config.yml does as well)"
            )

        # A token may allow nothing but to send, and the node would log a look at its version as a refusal.
        checks_version = common.version_check and not self.token
        check_status = self._compare_versions if checks_version else None
        return self.api_at(common.alertmanager_url, is_foreign=False, check_status=check_status)

    def api_at(self, url: str, *, is_foreign: bool, check_status: Callable[[Any], None] | None = None) -> Api:
        """The API of any node. ``is_foreign`` means one that the user has not named, which gets no password.

        Raises AmfastError.
        """
        from amfast.programs.tool import api  # noqa: PLC0415 - slow to load, and some commands ask no node

        transport: Transport = self._configured(url) or api.Direct()
        if self.token:
            transport = api.WithToken(transport, self.token)
        if is_foreign:
            transport = api.WithoutCredentials(transport)
        return api.Api(url, self.common.timeout_s, transport, check_status, self._note)

    @cached_property
    def token(self) -> str:
        """The bearer token, or nothing. Raises AmfastError."""
        if not (self.common.token_file or "AMFAST_TOKEN" in os.environ):
            return ""
        from amfast.config.client_token import client_token  # noqa: PLC0415 - most calls need none of config

        return client_token(self.common.token_file)

    def _configured(self, url: str) -> Transport | None:
        common = self.common
        if not common.http_config_file and not any(os.environ.get(name) for name in _PROXIES):
            return None
        from amfast.programs.tool.configured import Configured, load  # noqa: PLC0415 - slow to load

        return Configured(load(common.http_config_file), url, common.timeout_s)

    def _note(self, text: str) -> None:
        if self.common.verbose:
            self.warn(f"{printable(text)}\n")

    def _compare_versions(self, status: Any) -> None:  # noqa: ANN401 - JSON
        """Warn if the node has another version than this tool knows."""
        info = status.get("versionInfo") if isinstance(status, dict) else None
        version = info.get("version") if isinstance(info, dict) else None
        if version and not str(version).startswith(KNOWN_VERSIONS):
            self.warning(
                f"{self.program} version ({REFERENCE_VERSION}) and alertmanager version ({version}) are different."
            )

    @cached_property
    def words(self) -> ArgumentParser:
        """The parser for matchers and labels. Raises AmfastError for unknown features."""
        from amfast.programs.tool.arguments import ArgumentParser  # noqa: PLC0415 - slow to load

        return ArgumentParser(
            self.common.enable_feature, self.warning, self.hint, splits=self.program != AMTOOL
        )

    def warning(self, text: str) -> None:
        """Print a warning of one line."""
        self.warn(f"Warning: {printable(text)}\n")

    def filters(self, words: Sequence[str]) -> list[tuple[str, str]]:
        """Matchers from the command line, as parameters of the API. Raises AmfastError."""
        if not words:
            return []
        return [("filter", text) for text in self.words.filters(words)]
