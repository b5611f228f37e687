"""What a replay concludes from the configuration that a node prints, and from the digests of its secrets."""

import json
import re
from copy import replace
from functools import cache

import pytest
import yaml

from amfast.config.empty_lists import empty_lists
from amfast.config.file_names import FILE_NAMES, file_names_digest
from amfast.config.load import loads
from amfast.config.receivers import BLOCKS, BUILT
from amfast.config.schema import rows_of
from amfast.config.secret_digests import digests, secrets_by_file
from amfast.config.types import Config
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import ConfigError
from amfast.programs.replay.past import AlertChange, Past
from amfast.programs.replay.printed import UnreadableError, extra_as_in_a_file, read_printed
from amfast.programs.replay.routing import routes_alike
from amfast.programs.replay.settings import compare_settings, prints_as
from amfast.programs.replay.verdict import ReplayOutcome, ReplayVerdict, judge, without_present
from amfast.programs.tool.replay_report import in_words
from tests.support.corpus import cases
from tests.support.every_kind import entry

FIRST = """
global: {smtp_smarthost: 'x.example:25', smtp_from: a@x.example, smtp_auth_password: hunter1, smtp_auth_username: u}
route:
  receiver: team
  routes: [{match: {b: c}, matchers: [a=~"b.*"], receiver: mail, mute_time_intervals: [night], labels: {z: a, y: b}}]
inhibit_rules: [{source_match: {a: b}, target_matchers: [c!=d], equal: [z, a]}]
templates: ['texts/*.tmpl']
time_intervals:
- {name: night, time_intervals: [{location: Europe/Paris, weekdays: ['monday:friday'], days_of_month: ['-3:-1']}]}
receivers:
- name: team
  webhook_configs:
  - url: http://team/hunter2
    http_config:
      proxy_url: 'http://u:hunter3@proxy'
      tls_config: {ca_file: ../ca.pem}
      http_headers: {X-B: {secrets: [hunter4]}, X-A: {files: [.token]}}
- {name: mail, email_configs: [{to: b@x.example}]}
"""
EXTRA = "receivers: {team: {wecom_configs: [{url: 'http://wecom/hunter5'}]}}"
NO_PAST = Past(0, 1, (), gaps=("The history is young.",))


@cache
def at_node(first: str = FIRST) -> tuple[Config, dict[str, str]]:
    """What the API of a node with these files shows."""
    config = loads(first, "/etc/am/am.yml", extra=EXTRA, expand_env=True)
    assert config.printed_extra is not None
    return loads(config.original, "", extra=config.printed_extra.text), digests(config)


def judged(
    first: str, extra: str = EXTRA, *, chosen: str = "", has_digests: bool = True, old: str = FIRST
) -> ReplayVerdict:
    printed, answer = at_node(old)
    new = loads(first, "", extra=extra, keeps_variables=True)
    return judge(
        printed,
        new,
        NO_PAST,
        (),
        is_chosen=lambda whom: whom.startswith(chosen),
        digests=lambda: answer if has_digests else {},
    )


@pytest.fixture(autouse=True)
def few_rounds(monkeypatch: pytest.MonkeyPatch) -> None:
    """A digest is slow on purpose, and these tests make hundreds."""
    monkeypatch.setattr("amfast.config.secret_digests._ROUNDS", 10)


def test_comments_and_another_order_change_nothing_although_the_node_hides_its_secrets() -> None:
    first = FIRST.replace(
        "X-B: {secrets: [hunter4]}, X-A: {files: [.token]}",
        "X-A: {files: [.token]}, X-B: {secrets: [hunter4]}",
    )
    verdict = judged(f"# A comment\n{first}", f"{EXTRA} # Another one")
    assert verdict.outcome is ReplayOutcome.UNCHANGED, verdict


@pytest.mark.parametrize("secret", ["hunter1", "hunter2", "hunter3", "hunter4", "hunter5"])
def test_any_other_secret_is_a_change(secret: str) -> None:
    verdict = judged(FIRST.replace(secret, "other"), EXTRA.replace(secret, "other"))
    assert (verdict.outcome, verdict.changes_secret) == (ReplayOutcome.CHANGES, True)
    assert ("team/wecom[0]" in verdict.hidden) == (secret == "hunter5")


QUERIES = f"""{FIRST}- name: pager
  pagerduty_configs:
  - {{routing_key: k, url: 'http://gateway/?token=hunter6'}}
  - routing_key: k
    url: http://gateway/?token=hunter7
    http_config: {{oauth2: {{client_id: me, token_url: 'http://tokens/?key=hunter8'}}}}
"""


@pytest.mark.parametrize("secret", ["nothing", "hunter6", "hunter7", "hunter8"])
def test_a_value_in_a_query_is_compared_like_any_other_secret(secret: str) -> None:
    assert "hunter" not in at_node(QUERIES)[0].original
    verdict = judged(QUERIES.replace(secret, "other"), old=QUERIES)
    assert verdict.outcome is (ReplayOutcome.UNCHANGED if secret == "nothing" else ReplayOutcome.CHANGES)


def test_a_changed_secret_that_may_be_that_of_another_receiver_is_not_known() -> None:
    assert judged(FIRST.replace("hunter2", "other"), chosen="mail/").outcome is ReplayOutcome.UNKNOWN


def test_a_variable_in_place_of_a_written_secret_is_not_known() -> None:
    assert judged(FIRST.replace("hunter2", "${TOKEN}")).outcome is ReplayOutcome.UNKNOWN


@pytest.mark.parametrize(
    ("before", "after", "outcome"),
    [
        ("global:", "# A comment\nglobal:", ReplayOutcome.UNCHANGED),
        ("hunter1", "other", ReplayOutcome.CHANGES),
        ("team/${TOKEN}", "other/${TOKEN}", ReplayOutcome.CHANGES),
        ("${TOKEN}", "${OTHER}", ReplayOutcome.UNKNOWN),
        ("${TOKEN}", "hunter2", ReplayOutcome.UNKNOWN),
    ],
)
def test_the_variables_of_a_node_are_compared_by_their_names(
    monkeypatch: pytest.MonkeyPatch, before: str, after: str, outcome: ReplayOutcome
) -> None:
    monkeypatch.setenv("TOKEN", "hunter2")
    old = FIRST.replace("hunter2", "${TOKEN}")
    assert judged(old.replace(before, after), old=old).outcome is outcome


@pytest.mark.parametrize("secret", ["hunter1", "hunter2", "hunter4"])
def test_no_kind_of_secret_puts_the_value_of_a_variable_into_the_digest(
    monkeypatch: pytest.MonkeyPatch, secret: str
) -> None:
    old = (
        FIRST.replace(f"[{secret}]", "['${TOKEN}']")
        .replace(f"{secret},", "'${TOKEN}',")
        .replace(secret, "${TOKEN}")
    )
    answers = []
    for value in ("one", "another"):
        monkeypatch.setenv("TOKEN", value)
        answers.append(digests(loads(old, "", expand_env=True)))
    assert answers[0] == answers[1]
    assert judged(f"# A comment\n{old}", old=old).outcome is ReplayOutcome.UNCHANGED


def test_without_digests_the_secrets_are_not_known() -> None:
    verdict = judged(FIRST, has_digests=False)
    assert verdict.outcome is ReplayOutcome.UNKNOWN
    assert verdict.hidden["mail/email[0]"] == ["auth_password"]


def test_the_digests_of_the_same_secrets_differ_between_files() -> None:
    assert digests(loads(f"#\n{FIRST}", ""))["original"] != at_node()[1]["original"]


def test_every_good_file_is_recognized_in_what_a_node_in_another_folder_prints() -> None:
    for case in (case for case in cases() if case.good):
        node, new = loads(case.text, "/etc/am/am.yml"), loads(f"# A comment\n{case.text}", "")
        assert prints_as(new, node.original), case.title
        assert secrets_by_file(new) == secrets_by_file(node), case.title
        assert not prints_as(new, at_node()[0].original), case.title


def assert_is_read_again(text: str, extra: str | None = None) -> None:
    node, new = loads(text, "/etc/am/am.yml", extra=extra), loads(text, "", extra=extra)
    printed_extra = node.printed_extra and extra_as_in_a_file(node.printed_extra.text)
    old = read_printed(node.original, printed_extra, MatcherMode.FALLBACK, " ".join(empty_lists(node)))
    settings = compare_settings(old, new, is_masked=True)
    assert [keys.changed for keys in settings.values() if keys.changed] == [], text
    assert routes_alike(old, new), text
    assert secrets_by_file(old)["original"].keys() == secrets_by_file(new)["original"].keys(), text


def test_what_a_node_prints_of_any_good_file_is_read_as_that_file() -> None:
    for case in cases():
        if case.good:
            assert_is_read_again(case.text)


@pytest.mark.parametrize("kind", BUILT)
def test_a_key_that_is_set_to_nothing_is_not_read_as_its_default(kind: str) -> None:
    keys = yaml.safe_load(f"{{{entry(kind, 1, 'ca.pem')}}}")
    for row in rows_of(BLOCKS[kind]):
        receiver = {"name": "a", f"{kind}_configs": [keys | {row.name: ""}]}
        text = json.dumps({"route": {"receiver": "a"}, "receivers": [receiver]})
        try:
            loads(text, "")
        except ConfigError:
            continue
        assert_is_read_again(text)


def test_an_empty_group_by_and_an_empty_title_of_a_robot_are_read_again() -> None:
    first = FIRST.replace("  receiver: team", "  receiver: team\n  group_by: [a]")
    assert_is_read_again(
        first.replace("receiver: mail", "group_by: []"), EXTRA.replace("url:", "title: '', url:")
    )


def test_global_settings_that_only_robots_inherit_are_compared() -> None:
    first = (
        "route: {receiver: team}\nreceivers: [{name: team}]\nglobal: {http_config: {proxy_url: 'http://a'}}"
    )
    old, answer = at_node(first)
    assert old.printed_extra is not None
    new = loads(first.replace("//a", "//b"), "", extra=old.printed_extra.text)
    assert (
        judge(old, new, NO_PAST, (), is_chosen=bool, digests=lambda: answer).outcome is ReplayOutcome.CHANGES
    )


def test_a_mask_that_was_copied_from_the_status_is_another_secret() -> None:
    copied = re.sub(r"http://team/hunter2|hunter[14]", "<secret>", FIRST).replace("u:hunter3", "u:xxxxx")
    assert judged(copied, chosen="mail/").outcome is ReplayOutcome.UNKNOWN
    old = FIRST.replace("u:hunter3@", "")
    assert judged(copied.replace("u:xxxxx@", ""), old=old).outcome is ReplayOutcome.CHANGES


@pytest.mark.parametrize("printed", ["route: {receiver: a, of_a_later_version: 1}", "receivers: 7", "{", ""])
def test_a_configuration_that_cannot_be_read_leaves_the_outcome_open(printed: str) -> None:
    with pytest.raises(UnreadableError) as raised:
        read_printed(printed, None, MatcherMode.FALLBACK)
    verdict = without_present(Past(0, 1, [AlertChange(0, {"a": "b"}, 0)]), str(raised.value))
    assert verdict.outcome is ReplayOutcome.UNKNOWN
    assert in_words(verdict).endswith("Give its file as --present.\n")
    assert "would be notified" not in in_words(verdict)


@pytest.mark.parametrize("text", ["=", "<<", "1:30", "2020-01-01", "0o7", "1_0", "y", "1e3", "null", "a\\nb"])
def test_a_text_that_looks_like_another_type_is_read_again(text: str) -> None:
    assert_is_read_again(FIRST.replace("to: b@x.example", f'to: b@x.example, headers: {{A: "{text}"}}'))


def test_a_failing_integration_whose_url_may_change_is_named() -> None:
    verdict = replace(
        judged(FIRST.replace("hunter2", "mended")), failing=["team/webhook[0]", "other/slack[0]"]
    )
    assert "Failing now: team/webhook[0]. The replay takes everything as delivered" in in_words(verdict)


@pytest.mark.parametrize(
    ("before", "after", "is_same"),
    [
        ("texts/*", "./texts/*", True),
        ("texts/*", "*", False),
        ("../ca", "ca", False),
        (".token", "am/.token", False),
    ],
)
def test_file_names_are_compared_as_they_are_written(before: str, after: str, is_same: bool) -> None:
    new = loads(FIRST.replace(before, after), "", extra=EXTRA)
    assert (file_names_digest(new) == at_node()[1][FILE_NAMES]) == is_same


WITH_TOKEN = FIRST.replace(
    "      tls_config:",
    "      oauth2: {client_id: c, token_url: 'http://t', endpoint_params: {refresh_token: 'hunter6'}}\n"
    "      tls_config:",
)


@pytest.mark.parametrize(
    ("token", "outcome"),
    [
        ("hunter6", ReplayOutcome.UNCHANGED),
        ("hunter7", ReplayOutcome.CHANGES),
        ("${TOKEN}", ReplayOutcome.UNKNOWN),
    ],
)
def test_a_refresh_token_is_compared_and_not_shown(token: str, outcome: ReplayOutcome) -> None:
    printed, answer = at_node(WITH_TOKEN)
    new = loads(WITH_TOKEN.replace("hunter6", token), "", extra=EXTRA, keeps_variables=True)
    verdict = judge(printed, new, NO_PAST, (), is_chosen=lambda _: True, digests=lambda: answer)
    assert verdict.outcome is outcome
    assert "hunter" not in in_words(verdict)
