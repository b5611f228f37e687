"""Generates the reference pages of both configuration files from the declarations of the keys.

As a command it prints the page of ``alertmanager.yml``, and with ``--extra`` that of ``amfast.yml``.
"""

import json
import re
import sys
from collections.abc import Iterator
from typing import Final

from amfast.config.emit import Tree
from amfast.config.extra import Extra
from amfast.config.json_schema import all_shapes, purpose_of
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.config.schema import BlockShape, KeyRow, shape_of
from amfast.config.tree import whole_file
from tests.support.generated_pages.config_examples import EXAMPLES, PAGES

_HEAD: Final = """# alertmanager.yml

`make docs` generates this page from `amfast/config`.

`--config.file` names the file, and files for Alertmanager work as they are. These commands print a file to begin with,
print a JSON Schema for editors, and check a file:

```sh
amfast --config.example > alertmanager.yml
amfast --config.schema > alertmanager.schema.json
amfast-tool check-config alertmanager.yml
```

What only amfast knows goes in [amfast.yml](amfast-yml.md).

## Kinds of values

| word | meaning |
|---|---|
| text | As written, whatever it looks like: `01`, `yes` and `09:00` need no quotes. |
| template, HTML template | Text that is run as a template when a notification is sent. |
| secret, secret template, secret URL | Never shown: the node prints `<secret>` in its place. |
| true or false | Also `yes`, `no`, `on`, `off`, `y`, `n`; not in quotes. |
| duration | Numbers with units from large to small, each at most once: `1y2w3d4h5m6s7ms`; or `0`. |
| Go duration | Numbers with units `h`, `m`, `s`, `ms`, `us`, `ns`, also with fractions: `1m30s`, `1.5h`. |
| URL, secret URL | Begins with `http://` or `https://`. |
| file name | Read when it is needed. See below for relative names. |
| regular expression | RE2, over the whole text. |
| anything | Whatever YAML can say. |

A null (`key:` with nothing after it) empties a key that has a default. For a mapping it is the same as no key.
A dash with nothing after it gets a warning where Alertmanager accepts it, and is mostly ignored. But in `weekdays` it
means Sunday, and among the alternatives of a time interval it means always.

Relative file names in `templates`, in `http_config` (apart from `client_certificate_key_file` and the one of
`incidentio_configs`) and in `event_recorder` are joined with the folder of the configuration file. All others,
such as `url_file` or those in the `tls_config` of mails and traces, are relative to the working directory.

## From a pipe

`--config.file` and `--config.extra` may name a pipe, in the node and in the tool: `/dev/stdin`, `<(…)` or a named pipe.
Write absolute file names in such a configuration, because its directory is `/dev` or `/dev/fd`.

A start waits for the writer. A reload keeps what `/dev/stdin` or `<(…)` gave, and reads the templates and the other
files again. A named pipe has to be written for each reload, which fails if it waits for data for
10 seconds. `--config.auto-reload` does not watch a pipe.

## Secrets from the environment

With `--config.expand-env`, `${NAME}` in a secret stands for that variable of the node's environment:

```yaml
global:
  smtp_auth_password: ${SMTP_PASSWORD}
  slack_api_url: https://hooks.slack.com/services/${SLACK_HOOK}
```

**Alertmanager has no such flag.** It accepts this file and sends the text `${SMTP_PASSWORD}` as the password, so its
mails fail. Before an Alertmanager reads the file, also as one member of a cluster, use keys such as
`smtp_auth_password_file` instead.

- It applies only to the keys that the tables call secret, in both files, and not within a template.
- A variable that is unset or empty is an error. Write `$${` for the characters `${`. Within YAML's `{…}` and `[…]`,
  put `'${NAME}'` in quotes.
- A new value needs a restart. The hashes of the configuration do not show that two nodes have different values.
- `check-config` and `receivers test` take the flag too. `test` and `replay` need neither it nor the variables.

## Secrets in errors

An error gives the place of a mistyped secret, and does not quote it. Put secrets in single quotes, because YAML reads
`password: &abc` and `password: #abc` as empty, without an error.

Where a URL of a service, a proxy or a token server is shown, its password and the values of its query are masked.
Templates that are not typed as secrets, such as the links in a message, are shown as they are written.

A value in OAuth 2's `endpoint_params` is a secret if it has `${NAME}`. It also is if its name contains `token`,
`secret`, `pass`, `pwd`, `assertion`, `key`, `code`, `credential`, `jwt` or `ticket`, unless that ends with `_type`,
`_use`, `_format` or `_method`.
"""


_SECOND_HEAD: Final = """# amfast.yml

`make docs` generates this page from `amfast/config`.

`alertmanager.yml` stays valid for Alertmanager and prometheus-operator. What only amfast knows goes in one optional
file, which `--config.extra` names. It adds to the receivers of the first file, by their names:

```yaml
# amfast.yml
receivers:
  team:
    dingtalk_configs: [{url_file: robot-url, secret_file: robot-secret}]
```

```sh
amfast --config.extra-schema > amfast.schema.json
amfast-tool check-config alertmanager.yml --config.extra=amfast.yml
```

The guide shows [fallbacks and rate limits](../notifications.md), [escalation and rules for silences](../on-call.md),
[heartbeats](../monitoring.md#notice-a-dead-prometheus) and [access rules](../access.md#give-permissions-rbac).

- Both files are read and reloaded together, also by `--config.auto-reload`. After an error in either, nothing changes.
- Unlike in the first file, a key without a value is an error.
- Settings for a receiver that the first file lacks have no effect. The log has a warning,
  the health check fails, and `amfast_config_unknown_receivers` counts such names.
- A reload is rejected if it would leave integrations that are in use under such a name. So rename or delete a receiver
  with integrations of `amfast.yml` in both files. `--config.auto-reload` tries again when the second file changes.
  A start only warns, so that the other receivers are still notified.
- All relative file names in it start from its own folder. `global.http_config` and `templates` of the first file apply.
- `check-config` lists what would be lost by going back to Alertmanager. `receivers test` and `replay` take
  `--config.extra` too.
- `alertmanager_config_hash` and `config.original` of `/api/v2/status` are those of the first file. `amfast_config_hash`
  covers both files, and `config.extra` has the second, without its secrets.
"""


def markdown() -> str:
    """Generate docs/reference/alertmanager-yml.md."""
    return "\n".join([_HEAD, *_sections(all_shapes(whole_file()))])


def extra_markdown() -> str:
    """Generate docs/reference/amfast-yml.md. A block that both files have is described on the page of the first."""
    described = {shape.name for shape in all_shapes(whole_file())}
    own = [shape for shape in all_shapes(shape_of(Extra)) if shape.name not in described]
    page = "\n".join([_SECOND_HEAD, *_sections(own)])
    anchors = "|".join(name.lower() for name in described)
    return re.sub(rf"\]\(#({anchors})\)", r"](alertmanager-yml.md#\1)", page)


def _sections(shapes: list[BlockShape]) -> Iterator[str]:
    return (line for shape in shapes for line in _section(shape))


def _section(shape: BlockShape) -> Iterator[str]:
    yield f"## {shape.name}\n"
    yield f"{shape.about}\n"
    if shape.name in EXAMPLES:
        yield f"```yaml\n{EXAMPLES[shape.name]}```\n"
    elif page := _page(shape.name):
        yield f"[An example, and what to know]({page}).\n"
    for names in shape.one_of:
        yield f"At least one of {', '.join(f'`{name}`' for name in names)} must be set.\n"
    if any(row.kind is not None for row in shape.rows):
        yield "| key | value | default | |\n|---|---|---|---|"
        for row in shape.rows:
            if row.kind is not None:
                line = f"| `{row.name}` | {row.kind.named()} | {_default(row)} | {_about(row)} |"
                yield line.replace("|  |", "| |")
        yield ""


def _page(name: str) -> str:
    """The page that has an example; empty if the table is enough."""
    if name in PAGES:
        return PAGES[name]
    kind = name.removesuffix("Config").lower()
    return f"services.md#{kind}" if kind in (*BUILT, *ROBOTS) else ""


def _about(row: KeyRow) -> str:
    sentences = ["Required."] if row.required else []
    if purpose := purpose_of(row):
        sentences.append(purpose)
    if excluded := ", ".join(f"`{name}`" for name in row.excludes):
        sentences.append(f"Not together with {excluded}.")
    return " ".join(sentences).replace("|", "\\|")


def _default(row: KeyRow) -> str:
    if row.kind is None or row.default is None or row.kind.empty(row.default):
        return ""
    shown: Tree = row.kind.show(row.default)
    if shown in ("", False, 0, "0s", {}, []):
        return ""
    text = shown if isinstance(shown, str) else json.dumps(shown)
    return f"`{text}`".replace("|", "\\|")


if __name__ == "__main__":
    print(extra_markdown() if "--extra" in sys.argv else markdown(), end="")  # noqa: T201 - it is a command
