"""No reload takes an integration of ``amfast.yml`` out of use by leaving it under a name that no receiver has."""

import pytest

from amfast.config.extra_file import check_no_orphans
from amfast.config.load import loads
from amfast.model.errors import ConfigError
from tests.support.nodes import Nodes


def first(routed: str, *others: str) -> str:
    receivers = ", ".join(f"{{name: {name}}}" for name in (routed, *others))
    return f"{{route: {{receiver: {routed}}}, receivers: [{receivers}]}}"


def extra(**hosts: str) -> str:
    entries = (f"{name}: {{wecom_configs: [{{url: 'http://{host}/'}}]}}" for name, host in hosts.items())
    return f"receivers: {{{', '.join(entries)}}}"


def check(old: tuple[str, str], new: tuple[str, str]) -> None:
    configs = [loads(text, "am.yml", extra=extra_text) for text, extra_text in (old, new)]
    check_no_orphans(*configs, "am.yml", "amfast.yml")


TEAM = first("team"), extra(team="robot")
FALLBACK = extra(team="robot").replace("{team:", "{main: {fallback: team}, team:")


@pytest.mark.parametrize(
    ("old", "new", "orphan"),
    [
        (TEAM, (first("db"), extra(team="robot")), "team"),
        (TEAM, (first("db"), extra(team="other")), "team"),
        (TEAM, (first("team"), extra(db="robot")), "db"),
        ((first("main", "team"), FALLBACK), (first("main", "db"), FALLBACK), "team"),
    ],
    ids=["first file", "with a new URL", "second file", "fallback"],
)
def test_a_receiver_that_is_renamed_in_one_file_is_rejected(old, new, orphan):
    text = (
        rf"^amfast.yml: receivers.{orphan}: .* am.yml has no receiver named '{orphan}'.* delete it from both"
    )
    with pytest.raises(ConfigError, match=text):
        check(old, new)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (TEAM, (first("db"), extra(db="robot"))),
        (TEAM, (first("db"), extra())),
        (TEAM, (first("team"), extra(team="robot", db="other"))),
        (TEAM, (first("db"), extra(team="robot", db="robot"))),
        ((first("db", "team"), extra(team="robot")), (first("db"), extra(team="robot"))),
        ((first("db"), extra(team="robot")), (first("web"), extra(team="robot"))),
    ],
    ids=[
        "renamed in both",
        "removed from both",
        "added ahead",
        "under both names",
        "not in use",
        "orphaned before",
    ],
)
def test_a_reload_that_orphans_nothing_in_use_is_accepted(old, new):
    check(old, new)


def test_a_node_keeps_its_configuration_until_the_second_file_follows(caplog):
    with Nodes(TEAM[0], extra=TEAM[1]) as nodes:
        nodes.config = first("db")
        for _ in range(2):
            nodes.reload()
            assert [receiver["name"] for receiver in nodes.get("receivers")] == ["team"]
        assert any("in use would be lost" in str(getattr(record, "attrs", "")) for record in caplog.records)
        nodes.extra = extra(db="robot")
        nodes.reload()
        assert [receiver["name"] for receiver in nodes.get("receivers")] == ["db"]


def test_a_node_starts_with_an_orphan_and_fails_its_health_check():
    with Nodes(first("db"), extra=TEAM[1]) as nodes:
        assert "names the receiver 'team', which does not exist" in str(nodes.get("cluster"))
