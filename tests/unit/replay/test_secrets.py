"""What a replay concludes from the configuration that a node prints, and from the digests of its secrets."""

from __future__ import annotations

from functools import cache

import pytest

from amfast.config.load import loads
from amfast.config.secret_digests import digests, secrets_by_file
from amfast.config.types import Config
from amfast.replay.past import Past
from amfast.replay.settings import prints_as
from amfast.replay.verdict import Outcome, Verdict, judge
from tests.support.corpus import cases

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
def at_node() -> tuple[Config, dict[str, str]]:
    """What the API of a node with these files shows."""
    config = loads(FIRST, "/etc/am/am.yml", extra=EXTRA)
    assert config.printed_extra is not None
    return loads(config.original, "", extra=config.printed_extra.text), digests(config)


def judged(first: str, extra: str = EXTRA, *, chosen: str = "", has_digests: bool = True) -> Verdict:
    printed, answer = at_node()
    new = loads(first, "", extra=extra, expand_env=True)
    return judge(
        printed,
        new,
        NO_PAST,
        (),
        is_chosen=lambda whom: whom.startswith(chosen),
        digests=lambda: answer if has_digests else {},
    )


def test_comments_and_another_order_change_nothing_although_the_node_hides_its_secrets() -> None:
    first = FIRST.replace(
        "X-B: {secrets: [hunter4]}, X-A: {files: [.token]}",
        "X-A: {files: [.token]}, X-B: {secrets: [hunter4]}",
    )
    verdict = judged(f"# A comment\n{first}", f"{EXTRA} # Another one")
    assert verdict.outcome is Outcome.UNCHANGED, verdict


@pytest.mark.parametrize("secret", ["hunter1", "hunter2", "hunter3", "hunter4", "hunter5"])
def test_any_other_secret_is_a_change(secret: str) -> None:
    verdict = judged(FIRST.replace(secret, "other"), EXTRA.replace(secret, "other"))
    assert (verdict.outcome, verdict.changes_secret) == (Outcome.CHANGES, True)
    assert ("team/wecom[0]" in verdict.hidden) == (secret == "hunter5")


def test_a_changed_secret_that_may_be_that_of_another_receiver_is_not_known() -> None:
    assert judged(FIRST.replace("hunter2", "other"), chosen="mail/").outcome is Outcome.UNKNOWN


def test_a_variable_that_has_another_value_here_is_not_known(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TOKEN", "dummy")
    assert judged(FIRST.replace("hunter2", "${TOKEN}")).outcome is Outcome.UNKNOWN


def test_without_digests_the_secrets_are_not_known() -> None:
    verdict = judged(FIRST, has_digests=False)
    assert verdict.outcome is Outcome.UNKNOWN
    assert verdict.hidden["mail/email[0]"] == ["auth_password"]


def test_the_digests_of_the_same_secrets_differ_between_files() -> None:
    assert digests(loads(f"#\n{FIRST}", ""))["original"] != at_node()[1]["original"]


def test_every_good_file_is_recognized_in_what_a_node_in_another_folder_prints() -> None:
    for case in (case for case in cases() if case.good):
        node, new = loads(case.text, "/etc/am/am.yml"), loads(f"# A comment\n{case.text}", "")
        assert prints_as(new, node.original), case.title
        assert secrets_by_file(new) == secrets_by_file(node), case.title
        assert not prints_as(new, at_node()[0].original), case.title
