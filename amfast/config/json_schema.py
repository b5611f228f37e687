"""Generates the JSON Schemas of the configuration files from the declarations of the keys."""

from typing import Final

from amfast.config.extra import Extra
from amfast.config.schema import BlockShape, JsonSchema, KeyRow, nullable, shape_of
from amfast.config.tree import whole_file

_DRAFT: Final = "https://json-schema.org/draft/2020-12/schema"


def json_schema() -> JsonSchema:
    """A JSON Schema of the configuration file."""
    return schema_of("amfast configuration", whole_file())


def extra_json_schema() -> JsonSchema:
    """A JSON Schema of ``amfast.yml``."""
    return schema_of("amfast.yml", shape_of(Extra))


def schema_of(title: str, top: BlockShape) -> JsonSchema:
    """A JSON Schema of a file with these keys."""
    below = {shape.name: _mapping(shape) for shape in all_shapes(top)[1:]}
    return {"$schema": _DRAFT, "title": title, **_mapping(top), "$defs": below}


def all_shapes(top: BlockShape) -> list[BlockShape]:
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
    return {**schema, "description": purpose_of(row)}


def purpose_of(row: KeyRow) -> str:
    """What a key is for. For a list of integrations, what one of them does."""
    if row.about or row.kind is None:
        return row.about
    about = " ".join(next(iter(row.kind.shapes())).about.split())
    return f"{about.partition('. ')[0].removesuffix('.')}."
