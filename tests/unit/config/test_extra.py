"""``amfast.yml``: how it is read, and joined with the configuration file."""

import re

import pytest

from amfast.config.extra import Extra, ReceiverExtra, SilenceRules
from amfast.config.load import load, loads
from amfast.config.schema import rows_of
from amfast.model.errors import ConfigError

FIRST = """
route: {receiver: pager}
receivers:
- {name: pager, webhook_configs: [{url: "http://page/"}]}
- {name: sms}
"""


def both(extra: str, first: str = FIRST):
    return loads(first, "alertmanager.yml", extra=extra)


def errors(extra: str, first: str = FIRST) -> list[str]:
    with pytest.raises(ConfigError) as raised:
        both(extra, first)
    return str(raised.value).splitlines()


@pytest.mark.parametrize("extra", ["", "# nothing yet\n", "receivers: {}\n", "receivers: {sms: {}}"])
def test_a_file_that_sets_nothing_changes_no_receiver(extra):
    config = both(extra)
    assert (config.receivers, config.warnings) == (loads(FIRST, "a").receivers, ())


@pytest.mark.parametrize(
    ("extra", "path"),
    [
        ("receivers:\n", "receivers"),
        ("expect:\n", "expect"),
        ("silences: null", "silences"),
        ("silences:\n  max_duration: ~", "silences.max_duration"),
        ("receivers:\n  pager:\n", "receivers.pager"),
        ("receivers:\n  pager:\n    fallback:\n", "receivers.pager.fallback"),
        ("receivers:\n  pager:\n    fallback: #sms\n", "receivers.pager.fallback"),
        ("receivers:\n  pager:\n    min_age:\n", "receivers.pager.min_age"),
        ("receivers:\n  pager:\n    storm_notices:\n", "receivers.pager.storm_notices"),
        (
            "expect:\n- name: a\n  matchers: [a=b]\n  within: 5m\n  labels:\n    team:\n",
            "expect[0].labels.team",
        ),
        ("access:\n  proxy:\n  rules: [{anybody: true, may: [send]}]", "access.proxy"),
    ],
)
def test_a_key_without_a_value_is_an_error(extra, path):
    (line,) = errors(extra)
    assert f" {path}: has no value: write one, or leave the key out" in line


def test_a_key_that_is_turned_off_is_printed_so_that_a_replay_from_the_node_knows_it():
    config = both("receivers: {pager: {storm_notices: false, resolve_while_muted: false}}")
    assert both(config.printed_extra.text).extra == config.extra


def test_a_key_without_a_value_gets_only_the_error_that_says_most():
    assert errors("access:\n") == [
        "amfast.yml:1:8: access: needs rules; leave the key out to allow everything"
    ]


def test_a_name_that_the_first_file_lacks_is_a_warning_with_the_name_that_is_meant():
    config = both("receivers:\n  pagr: {}\n")
    assert config.unknown_receivers == {"pagr"}
    assert config.extra.receivers == ()
    assert config.warnings == (
        (
            "amfast.yml:2:9: receivers.pagr: has no effect, as the configuration file has no receiver named 'pagr', "
            "did you mean 'pager'?"
        ),
    )


def test_the_errors_of_both_files_are_reported_at_once():
    assert errors("recievers: {}", FIRST + "rout: {}") == [
        'alertmanager.yml:6:1: rout: unknown key, did you mean "route"?',
        'amfast.yml:1:1: recievers: unknown key, did you mean "receivers"?',
    ]


def test_the_keys_below_an_unknown_name_are_checked_too():
    assert errors("receivers: {gone: {zzz: 1}}") == ["amfast.yml:1:20: receivers.gone.zzz: unknown key"]


def test_only_the_hash_of_both_files_depends_on_the_second():
    alone, one, other = loads(FIRST, "a"), both("receivers: {sms: {}}"), both("receivers: {pager: {}}")
    assert alone.hash == one.hash == other.hash == alone.hash_of_both
    assert len({alone.hash_of_both, one.hash_of_both, other.hash_of_both}) == 3
    assert one.hash_of_both != both("receivers: {sms: {}}", FIRST + "\n").hash_of_both


def test_a_file_that_is_named_must_exist(tmp_path):
    (tmp_path / "a.yml").write_text(FIRST)
    with pytest.raises(
        ConfigError, match=r"cannot read the file of --config\.extra .*gone\.yml: No such file"
    ):
        load(tmp_path / "a.yml", extra=tmp_path / "gone.yml")


def test_every_key_says_what_is_lost_without_it():
    rows = [*rows_of(Extra), *rows_of(ReceiverExtra), *rows_of(SilenceRules)]
    assert [row.name for row in rows if not row.lost] == ["silences", "receivers"]


def test_a_key_of_the_first_file_is_sent_there():
    assert errors("route: {}\nreceivers: {sms: {slack_configs: []}}") == [
        "amfast.yml:1:1: route: unknown key: write it in the file of --config.file",
        "amfast.yml:2:19: receivers.sms.slack_configs: unknown key: write it in the file of --config.file",
    ]


def test_the_second_file_in_place_of_the_first_is_recognised():
    with pytest.raises(ConfigError, match=r"if this is amfast\.yml, name it with --config\.extra"):
        loads("receivers: {pager: {}}", "amfast.yml")


ROBOT = "receivers: {sms: {wecom_configs: [{url_file: url}]}}"


def test_a_key_of_the_second_file_is_sent_there():
    (line,) = errors("", FIRST + "- {name: ops, wecom_configs: []}")
    assert line.endswith("wecom_configs: unknown key: write it in amfast.yml, the file of --config.extra")


def test_robots_follow_the_integrations_of_the_first_file_and_stay_out_of_its_printed_form():
    config = both(ROBOT.replace("sms", "pager"))
    assert [one.kind for one in config.receivers[0].integrations] == ["webhook", "wecom"]
    assert config.original == loads(FIRST, "a").original


def test_file_names_start_from_the_folder_of_the_file_that_has_them():
    first = "global: {http_config: {tls_config: {ca_file: ca}}}" + FIRST
    own = "{url_file: /url, http_config: {tls_config: {ca_file: ../ca}}}"
    config = loads(first, "/a/am.yml", extra=ROBOT.replace("}]", f"}}, {own}]"), extra_name="/b/c/amfast.yml")
    found = [(one.url_file, one.http_config.tls_config.ca_file) for one in config.receivers[1].integrations]
    assert found == [("/b/c/url", "/a/ca"), ("/url", "/b/ca")]


@pytest.mark.parametrize(
    ("guess", "meant"),
    [
        *(
            (guess, {"min_age"})
            for guess in ("escalate_after", "escalation_delay", "escalate_to", "delay", "for")
        ),
        *((guess, {"fallback_after"}) for guess in ("failover_after", "fallback_timeout", "fallback_delay")),
        *((guess, {"fallback"}) for guess in ("failover", "backup", "on_failure")),
        ("after", {"min_age", "fallback_after"}),
    ],
)
def test_a_guessed_key_for_escalation_or_fallback_is_pointed_to_the_one_that_does_that(guess, meant):
    (in_extra,) = errors(f"receivers: {{sms: {{{guess}: 15m}}}}")
    (in_first,) = errors("", FIRST.replace("{name: sms}", f"{{name: sms, {guess}: 15m}}"))
    for error in (in_extra, in_first):
        assert set(re.findall(r"min_age|fallback\w*", error.partition("unknown key")[2])) == meant
    assert "amfast.yml" in in_first


@pytest.mark.parametrize(
    ("name", "value", "lacking"),
    [
        ("announce_acknowledgements", "true", "no channel"),
        ("storm_notices", "false", "no channel"),
        ("resolve_while_muted", "true", "no integration with send_resolved"),
    ],
)
def test_a_key_that_no_integration_of_its_receiver_heeds_is_a_warning(name, value, lacking):
    extra = f"receivers:\n  pager:\n    {name}: {value}\n"
    without_resolutions = FIRST.replace('"http://page/"', '"http://page/", send_resolved: false')
    (warning,) = both(extra, without_resolutions).warnings
    assert warning.endswith(f"receivers.pager.{name}: has no effect, as the receiver has {lacking}")
    assert (
        both(extra.replace(value, "true" if value == "false" else "false"), without_resolutions).warnings
        == ()
    )
    robot = "    wecom_configs: [{url: 'https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=k', send_resolved: true}]"
    assert both(extra + robot, without_resolutions).warnings == ()
