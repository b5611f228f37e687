"""A secret that YAML reads as something else gets a warning or an error, which does not show it."""

import pytest

from amfast.config.load import loads
from amfast.config.misread import IGNORED_TAG
from amfast.config.syntax_errors import odd_whitespace
from amfast.model.errors import ConfigError

REST = "route: {receiver: r}\nreceivers:\n- name: r\n"


def warnings(secret: str) -> tuple[str, ...]:
    return loads(f"global:\n  smtp_auth_password: {secret}\n{REST}", "am.yml").warnings


@pytest.mark.parametrize(
    ("secret", "cause"),
    [
        ("&kq7Vw", "& begins an anchor"),
        ("&kq7?Vw", "& begins an anchor"),
        ("&kq7:Vw", "& begins an anchor"),
        ("#kq7Vw", "# begins a comment"),
        ("##kq7 Vw", "# begins a comment"),
        ("! kq7Vw", "! begins a tag"),
        ("!", "! begins a tag"),
        ("|", "| begins a block"),
        (">-", "> begins a block"),
        (">#kq7Vw", "> begins a block"),
        ("kq7Vw\u00a0", "U+00A0 (no-break space)"),
        ("'kq7\u200bVw'", "U+200B (zero width space)"),
        ("kq7\tVw", "U+0009 (tab)"),
    ],
)
def test_a_secret_that_loses_characters_or_has_odd_ones_gets_a_warning(secret: str, cause: str) -> None:
    (warning,) = warnings(secret)
    assert warning.startswith("am.yml:2:")
    assert "global.smtp_auth_password: " in warning
    assert cause in warning
    assert "kq7" not in warning
    assert "Vw" not in warning


@pytest.mark.parametrize(
    "secret",
    ["*kq7Vw", "!!kq7Vw", "&kq7$Vw", "|kq7Vw", ">kq7Vw", "{kq7Vw}", "[kq7Vw]", "[kq7]Vw", "{kq7}Vw", "{kq7Vw",
     "[kq7Vw", "%kq7Vw", "@kq7Vw", "`kq7Vw", "kq7: Vw", "kq7Vw:", "- kq7Vw", "? kq7Vw", ",kq7Vw", "]kq7Vw",
     "*kq7$Vw", "!kq7{Vw", "!kq7!Vw"],
)  # fmt: skip
def test_the_error_for_an_unquoted_secret_advises_quotes(secret: str) -> None:
    with pytest.raises(ConfigError) as caught:
        warnings(secret)
    assert str(caught.value).startswith("am.yml:2:")
    assert "needs quotes" in str(caught.value)
    assert "kq7" not in str(caught.value)


@pytest.mark.parametrize(
    "secret",
    ["", "# set by CI", "kq7 # of the relay", "kq7#Vw", "'&kq7 #Vw'", '"null"', "&name kq7", "!!str 007", "007",
     "1e3", "&name ''", "|\n    kq7", "&name\n    kq7", "'kq7' #relay", "kq7 #relay", "null", "~"],
)  # fmt: skip
def test_a_secret_that_is_read_as_meant_gets_no_warning(secret: str) -> None:
    assert warnings(secret) == ()


def test_a_tag_is_ignored_as_by_alertmanager_with_a_warning_that_does_not_name_it() -> None:
    slack = "  slack_configs: !x [{api_url: 'http://h', title: !unsafe '{{ .Status }}'}]\n"
    config = loads(f"global:\n  smtp_auth_password: !kq7Vw\n{REST}{slack}", "am.yml")
    assert config.global_.smtp_auth_password is None
    assert config.receivers[0].integrations[0].title == "{{ .Status }}"
    assert config.warnings == tuple(f"am.yml:{at}: {IGNORED_TAG}" for at in ("2:23", "6:18", "6:51"))


def test_a_matcher_that_is_only_a_tag_is_said_to_be_empty() -> None:
    route = (
        "route:\n  receiver: r\n  routes:\n  - matchers:\n    - !severity=critical\nreceivers: [{name: r}]"
    )
    assert any("5:7" in one and "the value is empty" in one for one in loads(route, "am.yml").warnings)


def test_a_secret_in_a_list_and_one_in_amfast_yml_get_the_warning() -> None:
    hook = "  webhook_configs:\n  - url: http://h\n    http_config: {http_headers: {X: {secrets: [&kq7 ]}}}\n"
    extra = "receivers:\n  r:\n    dingtalk_configs:\n    - url: http://h\n      secret: &kq7?Vw\n"
    first, second = loads(REST + hook, "am.yml", extra=extra).warnings
    assert "X.secrets[0]: & begins an anchor" in first
    assert second.startswith("amfast.yml:5:")


def test_the_error_for_a_missing_secret_comes_with_its_cause() -> None:
    with pytest.raises(ConfigError, match=r"set one of .*\n.*routing_key: & begins an anchor"):
        loads(f"{REST}  pagerduty_configs:\n  - routing_key: &kq7Vw\n", "am.yml")


def test_odd_whitespace_is_named_wherever_it_stands() -> None:
    text = "\ufeff# a\u00a0b\u00a0\nkey:\tva\u200blue\u2028c: '\U0001f468\u200d\U0001f692'\r\nd: e\u00a0f\n"
    assert odd_whitespace(text.encode()) == [
        "U+00A0 (no-break space) at 1:4, 1:6, 4:5",
        "U+0009 (tab) at 2:5",
        "U+200B (zero width space) at 2:8",
        "U+2028 (line separator) at 2:12",
    ]
    assert odd_whitespace(b"\t" * 12)[0].endswith("1:10 and 2 more")


@pytest.mark.parametrize(
    "line", ["labels: {a: b}\u00a0", "labels: {a: 'b'\u00a0}", "labels:\n    Team-1:\u00a0b\n    c: d"]
)
def test_a_syntax_error_names_the_odd_whitespace_that_causes_it(line: str) -> None:
    with pytest.raises(ConfigError, match="no-break space"):
        loads(f"{REST}  {line}\n", "am.yml")
