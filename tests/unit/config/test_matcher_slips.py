"""What an input method or a word processor makes of matchers is warned of, and real values are not."""
# ruff: noqa: RUF001 - these characters are the subject

import json

import pytest

from amfast.config.load import loads
from amfast.daemon.config_warnings import examine
from amfast.dispatch.route import build_routes
from amfast.model.errors import ConfigError
from amfast.programs.tool.__main__ import main
from tests.support.nodes import Nodes

RECEIVERS = "receivers: [{name: team, webhook_configs: [{url: 'http://page/'}]}]"


def file_with(route: str = "", rule: str = "") -> str:
    return f"route: {{receiver: team, routes: [{{{route}}}]}}\ninhibit_rules: [{{{rule}}}]\n{RECEIVERS}"


def warnings(route: str = "", rule: str = "", extra: str | None = None) -> list[str]:
    config = loads(file_with(route, rule), "a.yml", extra=extra)
    return [*config.warnings, *examine(config, build_routes(config.route)).warnings]


def in_each_place(matcher: str) -> list[list[str]]:
    listed = json.dumps([matcher], ensure_ascii=False)
    heartbeat = f"expect: [{{name: a, within: 5m, matchers: {listed.replace('[', '[job=a, ', 1)}}}]"
    return [
        warnings(f"matchers: {listed}"),
        warnings(rule=f"source_matchers: {listed}"),
        warnings(rule=f"target_matchers: {listed}"),
        warnings(extra=heartbeat),
    ]


@pytest.mark.parametrize(
    ("matcher", "character"),
    [
        ("severity=“critical”", "201C"),
        ("severity = ”critical”", "201D"),
        ("severity!=‘info’", "2018"),
        ("severity=~“critical|page”", "201C"),
        ("severity=“严重”", "201C"),
        ("severity=“disk full”", "201C"),
        ("severity=„critical“", "201E"),
        ("severity=«critical»", "00AB"),
        ("severity=「critical」", "300C"),
        ("severity=＂critical＂", "FF02"),
        ("severity=“critical", "201C"),
        ("severity=critical”", "201D"),
        ("severity=严重」", "300D"),
        ("severity=~critical|page’", "2019"),
        ("severity='critical'", "0027"),
        ("severity=`critical`", "0060"),
        ("“severity=critical”", "201C"),
        ('team="db",severity=“critical”', "201C"),
        ("severity=critical，team=db", "FF0C"),
        ("severity=严重，team=数据库", "FF0C"),
        ("severity=严重；", "FF1B"),
        ("severity！=info", "FF01"),
        ("severity=～严重.*", "FF5E"),
        ("｛severity=critical｝", "FF5B"),
        ("severity=ｐａｇｅ", "FF50"),
        ("instance=db：9100", "FF1A"),
        ("cluster=prod–eu", "2013"),
        ('severity=~"critical｜page"', "FF5C"),
        ('severity=~"严重｜警告"', "FF5C"),
        ('alertname=~"磁盘.*｜内存.*"', "FF5C"),
        ('alertname=~".*磁盘｜.*内存"', "FF5C"),
        ('alertname=~"disk.*｜.*memory"', "FF5C"),
        ('alertname=~"(磁盘｜内存).*"', "FF5C"),
        ('severity=~"（critical|page）"', "FF08"),
        ('cluster=~"prod。*"', "3002"),
        ("severity=\u00a0critical", "00A0"),
        ('severity="critical\u200b"', "200B"),
        ('severity="严重\u3000"', "3000"),
        ('summary="disk\u00a0full"', "00A0"),
        ("\ufeffseverity=critical", "FEFF"),
        ("seve\u00adrity=critical", "00AD"),
    ],
)
def test_a_slip_in_a_matcher_gets_one_warning_that_names_the_character(matcher, character):
    for (warning,) in in_each_place(matcher):
        assert f"U+{character}" in warning


@pytest.mark.parametrize(
    "matcher",
    [
        "severity=严重",
        "级别=严重",
        "team=数据库（北京）",
        "team=运维，开发",
        "team=運用\u3000チーム",
        "owner=O’Brien",
        "place=Zürich",
        "unit=m²",
        "title=“Foo”の障害",
        "title=障害“Foo”",
        "title=障害「Foo」",
        'title="“Foo”"',
        "title=\"'foo'\"",
        'host="db：9100"',
        'team=~"生产｜.*"',
        'team=~".*｜生产"',
        'team=~".*｜.*"',
        'team=~"生产｜运维|测试｜运维"',
        'team=~"a[｜]b"',
        'team=~"运维（北京）|开发"',
        'team="می\u200cخواهم"',
        'team="👩\u200d💻"',
        '"service.name"="a"',
        "severity\u00a0=critical",
    ],
)
def test_a_real_value_gets_no_warning_of_a_slip(matcher):
    assert [line for lines in in_each_place(matcher) for line in lines if "U+" in line] == []


@pytest.mark.parametrize(
    ("matcher", "character"),
    [("severity＝critical", "FF1D"), ('a="b"，c="d"', "FF0C"), ('severity="critical”', "201D")],
)
def test_an_error_names_the_character_too(matcher, character):
    with pytest.raises(ConfigError, match=rf"U\+{character}"):
        in_each_place(matcher)


@pytest.mark.parametrize(
    ("place", "character"),
    [
        ({"route": "match: {severity: “critical”}"}, "201C"),
        ({"route": "match: {severity: critical，page}"}, "FF0C"),
        ({"route": "match_re: {severity: 'critical｜page'}"}, "FF5C"),
        ({"route": "group_by: [alertname，cluster]"}, "FF0C"),
        ({"route": "group_by: [告警、集群]"}, "3001"),
        ({"route": "group_by: [‘alertname’]"}, "2018"),
        ({"route": "group_by: ['alertname, cluster']"}, "002C"),
        ({"route": "group_by: ['…']"}, "2026"),
        ({"route": "group_by: [alertname,\u00a0cluster]"}, "00A0"),
        ({"rule": "equal: [cluster，namespace]"}, "FF0C"),
        ({"rule": "source_match: {severity: 「critical」}"}, "300C"),
        ({"rule": "target_match_re: {severity: “a|b”}"}, "201C"),
        ({"extra": "silences: {must_name_one_of: [host，job]}"}, "FF0C"),
        ({"extra": "expect: [{name: a, within: 5m, matchers: [a=b], labels: {team: “db”}}]"}, "201C"),
        (
            {
                "extra": "access: {rules: [{anybody: true, may: [send]}, {users: [a], may: [silence], only: {a: ‘b’}}]}"
            },
            "2018",
        ),
    ],
)
def test_a_slip_in_another_key_is_warned_of(place, character):
    (warning,) = warnings(**place)
    assert f"U+{character}" in warning


@pytest.mark.parametrize(
    ("place", "advice"),
    [
        ({"route": "matchers: [a=b, a=c]"}, "write one matcher"),
        ({"route": "matchers: [a=b, a!=b], routes: [{}]"}, "write one matcher"),
        ({"route": "matchers: [a=~b|c, a=~d.*]"}, "write one matcher"),
        ({"route": "matchers: [a=~b.*, a!~b.*]"}, "write one matcher"),
        ({"route": "match: {a: b}, match_re: {a: c|d}"}, "write one matcher"),
        ({"route": "matchers: [a=b], routes: [{routes: [{matchers: [a=c]}]}]"}, "move it out"),
        ({"rule": "target_matchers: [a=b, a=c]"}, "write one matcher"),
        ({"rule": "source_matchers: [a=b], target_matchers: [a=~c|d], equal: [a]"}, "take a out of equal"),
        ({"extra": "expect: [{name: a, within: 5m, matchers: [a=b, a=c]}]"}, "write one matcher"),
    ],
)
def test_matchers_that_contradict_each_other_are_warned_of(place, advice):
    (warning,) = warnings(**place)
    assert advice in warning


@pytest.mark.parametrize(
    "place",
    [
        {"route": "matchers: [a!=b, a!=c]"},
        {"route": "matchers: [a=~b.*, a!=bc]"},
        {"route": "matchers: [a=~b|c], routes: [{matchers: [a=c]}]"},
        {"route": "group_by: [告警, service.name, '主机（名）']"},
        {"route": "group_by: ['...'], match: {a: '“b”', c: }"},
        {"rule": "source_matchers: [a=b], target_matchers: [a=c], equal: [d]"},
        {"rule": "source_matchers: [a=b], target_matchers: [a=~b|c], equal: [a]"},
    ],
)
def test_what_can_work_is_not_warned_of(place):
    assert warnings(**place) == []


@pytest.mark.parametrize("matchers", ["[severity=“critical”]", "[a=b, a=c]"])
def test_the_strict_check_fails_and_the_log_says_why(matchers, tmp_path, caplog):
    config = file_with(f"matchers: {matchers}")
    (file := tmp_path / "a.yml").write_text(config)
    assert (main(["check-config", str(file)]), main(["check-config", "--strict", str(file)])) == (0, 1)
    with Nodes(config):
        assert "matcher" in caplog.text
