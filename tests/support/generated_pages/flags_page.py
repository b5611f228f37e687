"""Generates docs/reference/flags.md from the declarations of the flags."""

from collections.abc import Iterator
from typing import Final

import click

from amfast.cli.features import FEATURES
from amfast.cli.flags import FLAGS

_HEAD: Final = """# Flags

`make docs` generates this page from `amfast/cli/flags.py`.

This starts a node without a cluster, which only this machine can reach:

```sh
amfast --config.file=alertmanager.yml --web.listen-address=127.0.0.1:9093 --cluster.listen-address=
```

The flags are Alertmanager's and a few more, which say so. A switch is turned on by its name and off by `--no-` before
it, as in `--no-storage.alerts`. Durations are written as `30s`, `15m` or `1h30m`. A flag without effect is accepted,
and the node names it in a warning at the start. `amfast --help` leaves those out.
"""

_SECTIONS: Final = (
    ("The configuration file", ("config.",)),
    ("Data", ("storage.", "data.", "history.")),
    ("Alerts and silences", ("alerts.", "silences.", "dispatch.")),
    ("The web server", ("web.",)),
    ("The cluster", ("cluster.",)),
    ("The Connect API, which only Alertmanager has", ("api.connect.",)),
    ("The rest", ("",)),
)
"""The beginnings of flag names for each section. A flag belongs to the first section that fits."""


def markdown() -> str:
    """The whole page."""
    return "\n".join((_HEAD, *_tables(), *_features()))


def _tables() -> Iterator[str]:
    remaining = list(FLAGS.values())
    for title, beginnings in _SECTIONS:
        yield f"## {title}\n\n| flag | default | |\n|---|---|---|"
        for flag in [flag for flag in remaining if flag.opts[0][2:].startswith(beginnings)]:
            remaining.remove(flag)
            yield f"| `{flag.opts[0]}` | {_default(flag)} | {_about(flag)} |".replace("|  |", "| |")
        yield ""


def _default(flag: click.Parameter) -> str:
    default = flag.to_info_dict()["default"]
    if flag.secondary_opts:
        return {True: "on", False: "off", None: "automatic"}[default]
    return f"`{default[0] if flag.multiple else default}`" if default else ""


def _about(flag: click.Parameter) -> str:
    if isinstance(flag.type, click.Choice):
        return f"{flag.help} One of: [{', '.join(flag.type.choices)}]"
    return str(flag.help)


def _features() -> Iterator[str]:
    yield "## Features\n\n`--enable-feature` takes these names, with commas between them:\n"
    yield "| feature | |\n|---|---|"
    for name, feature in FEATURES.items():
        remark = "" if feature.works else " Without effect."
        yield f"| `{name}` | {feature.about}{remark} |"
    yield ""


if __name__ == "__main__":
    print(markdown(), end="")  # noqa: T201 - it is a command
