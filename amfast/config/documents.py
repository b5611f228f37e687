"""Generates the JSON Schema and ``docs/configuration.md`` from the declarations of the keys."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Final

from amfast.config.emit import Tree
from amfast.config.examples import EXAMPLES, PAGES
from amfast.config.extra import Extra
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.config.schema import BlockShape, JsonSchema, KeyRow, nullable, shape_of
from amfast.config.tree import whole_file

_DRAFT: Final = "https://json-schema.org/draft/2020-12/schema"

_HEAD: Final = """# The configuration file

`python -m amfast.config.documents` makes this page from the declarations in `amfast/config`: change it there.

`--config.file` names the file, which is `alertmanager.yml` by default. Files for Alertmanager work as they are, with
[few exceptions](differences.md#what-may-stop-you-when-you-move). These commands print a file to begin with, print a
JSON Schema with which editors complete and check keys, and check a file:

```sh
amfast --config.example > alertmanager.yml
amfast --config.schema > alertmanager.schema.json
amfast-tool check-config alertmanager.yml
```

All errors of a file are reported at once, each with file, line, column and path. What only amfast knows goes in
[a second file](#the-second-file-amfastyml).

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

Relative file names in `templates`, in `http_config` (apart from `client_certificate_key_file` and the one of
`incidentio_configs`) and in `event_recorder` are joined with the folder of the configuration file. All others,
such as `url_file` or those in the `tls_config` of mails and traces, are relative to the working directory.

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

- It applies to the keys that the tables call secret, in this file and in `amfast.yml`. It does not apply to other keys,
  to the content of files such as `url_file`, or to the files of `--web.config.file` and `--cluster.tls-config`.
- The file is parsed first, so a value needs no quoting and cannot add keys. Line breaks around it are dropped.
- A variable that is unset or empty is an error with its line. There is no `${NAME:-default}`. Write `$${` for the
  characters `${`; every other `$` stays as it is. Within YAML's `{…}` and `[…]`, put `'${NAME}'` in quotes.
- Nothing is replaced in a template. A secret template with both `{{` and a variable outside the braces is an error, and
  so is a value that would bring `{{` into one.
- The value is masked like every secret. As with all secret URLs, errors and metrics may name the host.
- The hashes of the configuration are those of the files as written, so they do not show that two nodes have different
  values. A process keeps its environment, so a new value needs a restart, not a reload.
- `check-config`, `config routes` and `receivers test` of `amfast-tool` take the flag too, and use their own
  environment. [`test`](testing.md) and [`replay`](replay.md#secrets) need neither the flag nor the variables.

## Secret parameters of OAuth 2

A value in `endpoint_params` is a secret in two cases. Other parameters, such as `grant_type`, are printed.

- Its name contains `token`, `secret`, `pass`, `pwd`, `assertion`, `key`, `code`, `credential`, `jwt` or `ticket`, as
  `refresh_token` does, and does not end with `_type`, `_use`, `_format` or `_method`.
- It has `${NAME}` in it. This hides a parameter of any name.

## Secrets in errors

An error gives the line and column of a mistyped secret, and does not quote it. That also holds for `amfast.yml` and the
files of `--web.config.file` and `--cluster.tls-config`. Put secrets in single quotes to avoid these mistakes:

| written | YAML reads | the error |
|---|---|---|
| `password: !abc`, `password: *abc` | a tag, an alias | does not name it |
| `{password: ab,cd}`, `{password:abcd}` | a key without a value | has `?` for the key |
| `password: &abc`, `password: #abc` | an anchor, a comment | there is none, and the password is empty |

A value that has an anchor, or that may have swallowed the next key, is shown as `…`. Errors do quote the names of keys,
files, variables and template functions, a single wrong character, and the values of keys that are not secret.
"""


_SECOND_HEAD: Final = """# The second file: amfast.yml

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

| key | for |
|---|---|
| `fallback`, `fallback_after` | [another receiver when this one fails](fallback.md) |
| `pace` | [rate limits](rate-limits.md) |
| `access` | [access rules](access.md) |
| `min_age` | [escalation](on-call.md#escalate) |
| `dingtalk_configs`, `feishu_configs`, `wecom_configs` | [three more kinds of receivers](receivers/README.md) |
| `smtp_oauth2` | [mail through Microsoft 365](receivers/email.md#through-microsoft-365) |
| `expect` | [noticing a dead Prometheus](heartbeats.md#heartbeats) |
| `silences` | [reminders](heartbeats.md#reminders) and [rules for silences](maintenance.md#rules-for-silences) |

- Both files are read and reloaded together, also by `--config.auto-reload`. After an error in either, nothing changes.
- A name that the first file lacks blocks no reload: what is set for it has no effect. The log has a warning,
  the cluster's health fails, and `amfast_config_unknown_receivers` counts such names.
- All relative file names in it start from its own folder. `global.http_config` and `templates` of the first file apply.
- `check-config` lists what would be lost by going back to Alertmanager. `receivers test` and `replay` take
  `--config.extra` too.
- `alertmanager_config_hash` and `config.original` of `/api/v2/status` are those of the first file. `amfast_config_hash`
  covers both files, and `config.extra` has the second, without its secrets.
"""


def json_schema() -> JsonSchema:
    """A JSON Schema of the configuration file."""
    return schema_of("amfast configuration", whole_file())


def extra_json_schema() -> JsonSchema:
    """A JSON Schema of ``amfast.yml``."""
    return schema_of("amfast.yml", shape_of(Extra))


def schema_of(title: str, top: BlockShape) -> JsonSchema:
    """A JSON Schema of a file with these keys."""
    below = {shape.name: _mapping(shape) for shape in _all_shapes(top)[1:]}
    return {"$schema": _DRAFT, "title": title, **_mapping(top), "$defs": below}


def markdown() -> str:
    """Generate ``docs/configuration.md``. A block that both files have is described once."""
    first = _all_shapes(whole_file())
    described = {shape.name for shape in first}
    second = [shape for shape in _all_shapes(shape_of(Extra)) if shape.name not in described]
    return "\n".join([_HEAD, *_sections(first), _SECOND_HEAD, *_sections(second)])


def _sections(shapes: list[BlockShape]) -> Iterator[str]:
    return (line for shape in shapes for line in _section(shape))


def _all_shapes(top: BlockShape) -> list[BlockShape]:
    """The top level and all blocks below it, breadth first, each once."""
    by_name = {top.name: top}
    waiting = [top]
    while waiting:
        for row in waiting.pop(0).rows:
            if row.kind is None:
                continue
            for shape in row.kind.shapes():
                if shape.name not in by_name:
                    by_name[shape.name] = shape
                    waiting.append(shape)
    return list(by_name.values())


def _mapping(shape: BlockShape) -> JsonSchema:
    rows = [row for row in shape.rows if row.kind is not None]
    rules: list[JsonSchema] = [
        {"not": {"required": [row.name, excluded]}} for row in rows for excluded in row.excludes
    ]
    rules += [{"anyOf": [{"required": [name]} for name in names]} for names in shape.one_of]
    schema: JsonSchema = {
        "type": "object",
        "description": shape.about,
        "properties": {row.name: _property(row) for row in shape.rows},
        "additionalProperties": False,
    }
    if required := [row.name for row in rows if row.required]:
        schema["required"] = required
    if rules:
        schema["allOf"] = rules
    return schema


def _property(row: KeyRow) -> JsonSchema:
    if row.kind is None:
        return {"enum": [None, []], "description": "Not supported by this version of amfast."}
    schema = row.kind.json_schema()
    if not row.required:
        schema = nullable(schema)
    return {**schema, "description": _purpose(row)}


def _purpose(row: KeyRow) -> str:
    """What a key is for. For a list of integrations, what one of them does."""
    if row.about or row.kind is None:
        return row.about
    about = " ".join(next(iter(row.kind.shapes())).about.split())
    return f"{about.partition('. ')[0].removesuffix('.')}."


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
    return f"receivers/{kind}.md" if kind in (*BUILT, *ROBOTS) else ""


def _about(row: KeyRow) -> str:
    sentences = ["Required."] if row.required else []
    if purpose := _purpose(row):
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
    print(markdown(), end="")  # noqa: T201 - it is a command
