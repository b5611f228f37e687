"""What is made from the declarations of the keys: the JSON Schema and the documentation."""

import json
import re
from collections.abc import Mapping
from pathlib import Path

import jsonschema
import pytest

from amfast.config.compose import YamlError, compose
from amfast.config.containers import ANYTHING
from amfast.config.cursor import ConfigWalk, YamlCursor
from amfast.config.json_schema import extra_json_schema, json_schema
from amfast.config.load import loads
from amfast.matching.matcher import MatcherMode
from amfast.program import main
from tests.support.corpus import cases
from tests.support.generated_pages.config_pages import extra_markdown, markdown

GOOD = [case for case in cases() if case.good]
REFERENCE = Path(__file__).parents[3] / "docs" / "reference"


def keys(schema: dict[str, object]) -> list[tuple[str, dict[str, str]]]:
    """Every key with what the schema says of it."""
    mappings = [("File", schema), *schema["$defs"].items()]
    return [(f"{name}.{key}", value) for name, one in mappings for key, value in one["properties"].items()]


def test_the_documentation_is_up_to_date() -> None:
    assert (REFERENCE / "alertmanager-yml.md").read_text() == markdown(), "run make docs"
    assert (REFERENCE / "amfast-yml.md").read_text() == extra_markdown(), "run make docs"


def test_a_dot_in_a_name_does_not_end_what_a_key_is_for() -> None:
    about = {name: value["description"] for name, value in keys(json_schema())}
    assert about["Receiver.incidentio_configs"] == "Posts to incident.io."
    assert about["Receiver.rocketchat_configs"] == "Posts to Rocket.Chat."


def test_every_key_says_what_it_is_for() -> None:
    found = keys(json_schema()) + keys(extra_json_schema())
    assert len(found) > 350
    assert [name for name, value in found if not value["description"].endswith(".")] == []


def test_the_schema_is_one_and_is_printed_by_a_flag(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--config.schema", "--config.file=/nowhere"]) == 0
    printed = json.loads(capsys.readouterr().out)
    jsonschema.Draft202012Validator.check_schema(printed)
    assert printed == json_schema()


def test_the_second_file_has_a_schema_too(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--config.extra-schema"]) == 0
    printed = json.loads(capsys.readouterr().out)
    jsonschema.Draft202012Validator.check_schema(printed)
    validator = jsonschema.Draft202012Validator(printed)
    assert validator.is_valid({"receivers": {"team": None, "pager": {}}})
    assert not validator.is_valid({"receivers": {"team": {"slack_configs": []}}})
    assert not validator.is_valid({"receivers": [{"name": "team"}]})


def test_the_example_is_right_also_with_what_is_commented_out(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--config.example", "--config.file=/nowhere"]) == 0
    example = capsys.readouterr().out
    assert [receiver.name for receiver in loads(example.encode(), "x.yml").receivers] == ["team"]
    all_of_it = re.sub(r"^( *)# (?=[a-z_ -]+:)", r"\1", example, flags=re.MULTILINE)
    whole = loads(all_of_it.encode(), "x.yml")
    kinds = [one.kind for receiver in whole.receivers for one in receiver.integrations]
    assert sorted(kinds) == ["pagerduty", "slack", "webhook"]
    assert len(whole.route.routes) == 1


def test_the_schema_takes_every_good_configuration_and_finds_most_of_what_is_wrong_with_bad_ones() -> None:
    validator = jsonschema.Draft202012Validator(json_schema())
    for case in GOOD:
        assert [error.message for error in validator.iter_errors(read(case.text))] == [], case.title
    bad = [case for case in cases() if not case.good and is_yaml(case.text)]
    found = [case for case in bad if not validator.is_valid(read(case.text))]
    assert len(found) > len(bad) / 2


def read(text: str) -> object:
    """The file as plain values, the way our reader of free-form values sees it."""
    node = compose(text.encode(), tagged=[])
    return plain(None if node is None else ANYTHING.value(YamlCursor(ConfigWalk(MatcherMode.FALLBACK), node)))


def plain(value: object) -> object:
    if isinstance(value, Mapping):
        return {str(name): plain(one) for name, one in value.items()}
    return [plain(one) for one in value] if isinstance(value, tuple) else value


def is_yaml(text: str) -> bool:
    try:
        read(text)
    except YamlError:
        return False
    return True
