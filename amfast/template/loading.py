"""Loads the template files that a configuration names, after the built-in ones."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from importlib import resources
from typing import Final, NamedTuple

from amfast.config.files import read_bytes
from amfast.model.errors import ConfigError
from amfast.template import gotime
from amfast.template.errors import TemplateError
from amfast.template.globs import GlobError, expand
from amfast.template.rendering import Renderer, check, near_function

FILE_BYTES_MAX: Final = 1_000_000
ALL_BYTES_MAX: Final = 32 << 20

_DEFAULTS: Final = tuple(
    ("", resources.files("amfast.template").joinpath("defaults", name).read_text("utf-8"))
    for name in ("text.tmpl", "email.tmpl")
)
"""The built-in templates. Their names are empty, so that no file of a user replaces one."""


class _TemplateFile(NamedTuple):
    path: str
    text: str

    @property
    def name(self) -> str:
        """The name of the file as a template."""
        return self.path.rpartition("/")[2]


class TemplateLoader:
    """Gives the same renderer, with all that it has compiled, for as long as the files are the same.

    ``now`` is the clock of the functions ``now`` and ``since``.
    """

    def __init__(self, now: Callable[[], gotime.GoTime]) -> None:
        self._now = now
        self._files: list[_TemplateFile] = []
        self._renderer: Renderer | None = None

    def load(self, globs: Sequence[str]) -> Renderer:
        """Read and parse the files of the patterns in their order, and those of one pattern by name.

        Raises ConfigError with one line for each wrong file, which names the file, the line and the error.
        """
        files = [*_files(globs)]
        if self._renderer is None or files != self._files:
            try:
                self._renderer = Renderer([(file.name, file.text) for file in files], self._now, _DEFAULTS)
            except TemplateError as error:
                raise ConfigError("\n".join(_problems(files)) or str(error)) from error
            self._files = files
        return self._renderer


def load_templates(globs: Sequence[str], now: Callable[[], gotime.GoTime]) -> Renderer:
    """Load the files once: see :class:`TemplateLoader`."""
    return TemplateLoader(now).load(globs)


def _files(globs: Sequence[str]) -> Iterator[_TemplateFile]:
    bytes_left = ALL_BYTES_MAX
    for glob in globs:
        try:
            paths = expand(glob)
        except GlobError as error:
            raise ConfigError(f"templates: {glob}: {error}") from error
        for path in paths:
            content = read_bytes(path, "the template file")
            bytes_left -= len(content)
            if len(content) > FILE_BYTES_MAX:
                raise ConfigError(f"{path}: a template file has at most {FILE_BYTES_MAX} bytes")
            if bytes_left < 0:
                raise ConfigError(f"{path}: template files have at most {ALL_BYTES_MAX >> 20} MiB in all")
            yield _TemplateFile(path, content.decode("utf-8", "surrogateescape"))


def _problems(files: Iterable[_TemplateFile]) -> Iterator[str]:
    for file in files:
        try:
            check(file.name, file.text)
        except TemplateError as error:
            location = file.path if error.line is None else f"{file.path}:{error.line}"
            yield f"{location}: {error.reason}{near_function(error)}"
