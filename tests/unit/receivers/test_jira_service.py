"""The life of an issue in a Jira whose search lags, which has limits, and in which people work too."""

import asyncio
from functools import partial
from typing import Any

import pytest

from amfast.config.receivers.jira import JiraConfig, JiraField
from amfast.config.url import Url
from amfast.model.alert import Alert
from amfast.model.notification import NotifyError
from amfast.receivers.jira import Jira
from amfast.template.gotime import GoTime
from tests.support.alerts import alert
from tests.support.http import at_once, notification
from tests.support.nodes import Nodes
from tests.support.services.base import Rate, ServiceHttp, as_text
from tests.support.services.jira import JiraService
from tests.support.services.outage import pods, pods_omitted, pods_shown
from tests.support.templates import renderer
from tests.support.virtual import START_NS

WARNING = alert(alertname="X", severity="warning")
CRITICAL = alert(alertname="X", severity="critical")
ENDED = alert(alertname="X", severity="warning", starts=-60, ends=-1)
REOPENS: dict[str, Any] = {"reopen_transition": "Reopen", "reopen_duration_ns": 3600 * 10**9}


class Group:
    """One group of alerts, with the notification log that its nodes share."""

    def __init__(self, version: int = 2, lag_s: float = 30.0, **config: Any) -> None:
        self.now_s = 0.0
        self.service = JiraService(lambda: self.now_s, lag_s)
        url = Url(f"https://team.atlassian.net/rest/api/{version}")
        self._config = JiraConfig(
            api_url=url, project="OPS", issue_type="Task", resolve_transition="Done", **config
        )
        self._kept: dict[str, str] = {}
        self.change_node()

    def change_node(self) -> None:
        templates = renderer()
        templates.now = lambda: GoTime.of(START_NS + int(self.now_s * 1e9))  # type: ignore[method-assign]
        self._jira = Jira(self._config, 0, ServiceHttp(self.service), templates, at_once)

    def notify(self, *alerts: Alert, after_s: float = 1.0) -> str:
        """Make one attempt, and return its warning."""
        self.now_s += after_s
        made = notification(*alerts, kept=dict(self._kept))
        asyncio.run(self._jira.notify(made))
        self._kept = made.kept if made.alerts.firing else {}
        return made.trouble


def test_a_group_has_one_issue_although_the_search_lags_and_other_nodes_notify() -> None:
    group = Group()
    for one in (WARNING, CRITICAL, ENDED):
        assert group.notify(one) == ""
        group.change_node()
    assert group.service.categories == {"OPS-1": "done"}


@pytest.mark.parametrize(("is_indexed", "is_same_node"), [(False, True), (True, True), (True, False)])
@pytest.mark.parametrize(
    ("config", "categories"), [(REOPENS, {"OPS-1": "new"}), ({}, {"OPS-1": "done", "OPS-2": "new"})]
)
def test_a_group_that_fires_again_at_once_has_an_open_issue(
    config: dict[str, Any], categories: dict[str, str], *, is_indexed: bool, is_same_node: bool
) -> None:
    group = Group(**config)
    group.notify(WARNING)
    group.notify(ENDED, after_s=100 if is_indexed else 1)
    if not is_same_node:
        group.change_node()
    assert (group.notify(CRITICAL), group.notify(CRITICAL)) == ("", "")
    assert group.service.categories == categories
    assert group.service.issues[max(categories)]["priority"] == {"name": "High"}


@pytest.mark.parametrize("what", ["deleted", "unlabelled", "not to be fixed", "closed long ago"])
def test_a_known_issue_that_no_longer_counts_is_replaced(what: str) -> None:
    group = Group(wont_fix_resolution="Won't Do", **REOPENS)
    group.notify(WARNING)
    group.now_s += 100
    if what == "deleted":
        group.service.delete("OPS-1")
    elif what == "unlabelled":
        group.service.change("OPS-1", labels=[])
    else:
        group.service.move("OPS-1", "done", "Won't Do" if what == "not to be fixed" else "Done")
    group.notify(CRITICAL, after_s=4000 if what == "closed long ago" else 1)
    assert group.service.categories["OPS-2"] == "new"


@pytest.mark.parametrize("is_created", [True, False])
def test_after_a_gateway_timeout_the_search_gets_time_to_show_the_issue(*, is_created: bool) -> None:
    group = Group()
    group.service.after_creating = as_text(504)
    for error in ("504", "may have opened an issue"):
        with pytest.raises(NotifyError, match=error) as caught:
            group.notify(WARNING)
        assert caught.value.retry
    if not is_created:
        group.service.delete("OPS-1")
    group.notify(WARNING, after_s=60)
    assert list(group.service.issues) == ["OPS-1" if is_created else "OPS-2"]


JIRA = """
route: {receiver: team, group_wait: 0s, group_interval: 2m}
receivers:
- name: team
  jira_configs: [{api_url: 'http://jira/rest/api/2', project: OPS, issue_type: Task, resolve_transition: Done}]
"""


def test_a_reload_after_a_gateway_timeout_opens_no_second_issue() -> None:
    with Nodes(JIRA) as nodes:
        jira = nodes.serve("jira", partial(JiraService, lag_s=30))
        jira.after_creating = as_text(504)
        nodes.post({"alertname": "X"})
        for _ in range(3):
            nodes.pass_s(5)
            nodes.reload()
        nodes.pass_s(300)
        assert jira.categories == {"OPS-1": "new"}


def test_a_peer_opens_no_second_issue_after_a_gateway_timeout() -> None:
    with Nodes(JIRA, 2) as nodes:
        jira = nodes.serve("jira", partial(JiraService, lag_s=30))
        jira.after_creating = as_text(504)
        nodes.post({"alertname": "X"})
        nodes.pass_s(200)
        assert jira.categories == {"OPS-1": "new"}


def test_a_second_issue_that_is_opened_because_the_search_lags_for_minutes_is_closed_too(caplog) -> None:
    with Nodes(JIRA, 2) as nodes:
        jira = nodes.serve("jira", partial(JiraService, lag_s=150))
        jira.after_creating = as_text(504)
        nodes.post({"alertname": "X"})
        nodes.pass_s(400)
        assert jira.categories == {"OPS-1": "new", "OPS-2": "new"}
        nodes.post({"alertname": "X"}, ends_in_s=0)
        nodes.pass_s(200)
        assert jira.categories == {"OPS-1": "done", "OPS-2": "done"}

    assert any("OPS-1 is a second issue" in str(getattr(one, "attrs", "")) for one in caplog.records)


def test_a_subject_in_the_fields_arrives_as_a_text() -> None:
    subject = '{{ template "__subject" . }}'
    group = Group(fields={"a": subject, "b": {"value": "[FIRING:1] DiskFull"}, "c": (subject, "#ops")})
    group.notify(alert(alertname="X"))
    issue, text = group.service.issues["OPS-1"], "[FIRING:1] X "
    assert [issue[name] for name in "abc"] == [text, {"value": "[FIRING:1] DiskFull"}, [text, "#ops"]]


def test_more_groups_than_jira_takes_in_a_second_get_one_issue_each() -> None:
    with Nodes(JIRA.replace("group_wait", "group_by: [i], group_wait")) as nodes:
        jira = nodes.serve("jira", JiraService)
        jira.rates = (Rate(10, 1.0),)
        nodes.post(*[{"i": str(number)} for number in range(30)])
        nodes.pass_s(30)
        assert (len(jira.issues), list(jira.causes)) == (30, ["rate"])


def test_an_expired_token_is_a_failure_and_not_an_empty_search() -> None:
    group = Group()
    group.service.is_token_expired = True
    with pytest.raises(NotifyError, match="renew the token in basic_auth") as caught:
        group.notify(ENDED)
    assert (caught.value.retry, caught.value.reason) == (False, "authError")


def test_an_issue_is_closed_although_its_update_is_refused() -> None:
    group = Group()
    group.notify(WARNING)
    group.service.may_edit = False
    with pytest.raises(NotifyError, match="permission to edit"):
        group.notify(CRITICAL)
    assert group.notify(ENDED).startswith(
        "OPS-1 was moved by 'Done', but not updated: unexpected status code 400"
    )
    assert group.service.categories == {"OPS-1": "done"}


def test_an_update_changes_what_the_alerts_have_changed_and_leaves_what_people_have_set() -> None:
    fields = {
        "assignee": {"name": "team"},
        "components": ["a"],
        "count": "{{ len .Alerts }}",
        "labels": ["own"],
    }
    group = Group(labels=("{{ .CommonLabels.severity }}",), fields=fields)
    group.notify(WARNING)
    issue = group.service.issues["OPS-1"]
    by_people = {"assignee": {"name": "kim"}, "components": ["b"], "issuetype": {"name": "Bug"}}
    group.service.change("OPS-1", labels=[*issue["labels"], "kim"], priority={"name": "Lowest"}, **by_people)
    group.notify(WARNING, alert(alertname="X", severity="warning", n="2"))
    assert (issue["priority"], issue["count"]) == ({"name": "Lowest"}, 2)
    group.notify(CRITICAL)
    assert (issue["priority"], issue["labels"][1:]) == ({"name": "High"}, ["critical", "kim", "own"])
    group.notify(ENDED)
    group.service.move("OPS-1", "new")
    group.notify(WARNING)  # The log knows nothing of the issue any more.
    assert issue.items() >= by_people.items()
    assert "kim" in issue["labels"]


DOCUMENT = (
    '{"type": "doc", "version": 1, "content": [{{ range $n, $one := .Alerts }}{{ if $n }},{{ end }}'
    '{"type": "paragraph", "content": [{"type": "text", "text": {{ toJson .Annotations.description }}}]}{{ end }}]}'
)


@pytest.mark.parametrize(("version", "template"), [(2, ""), (3, ""), (3, DOCUMENT)])
@pytest.mark.parametrize("words", ["", "😀" * 40])
def test_a_large_outage_fits_and_says_how_many_alerts_are_left_out(
    version: int, template: str, words: str
) -> None:
    group = Group(version, **({"description": JiraField(template)} if template else {}))
    assert group.notify(*pods(500, words)) == ""
    (arrival,) = group.service.arrived
    assert not group.service.refused
    assert pods_shown(arrival.text) + pods_omitted(arrival.text) == 500
    assert len(arrival.text.encode("utf-16")) // 2 > 31_500
    link = "http://am.example/base/#/alerts?receiver="
    assert (f"|{link}" if version == 2 else f"'href': '{link}") in str(arrival.message["description"])


def test_a_summary_and_a_label_are_cut_as_jira_counts() -> None:
    group = Group(summary=JiraField("😀" * 200), labels=("😀" * 200,))
    group.notify(WARNING)
    assert (group.service.issues["OPS-1"]["summary"], group.service.refused) == ("😀" * 127 + "…", [])


def test_a_description_is_shortened_for_a_jira_with_a_lower_limit() -> None:
    group = Group()
    group.service.description_units = 5000
    assert group.notify(*pods(100)).startswith("shortened the description: The entered text is too long")
    text = group.service.arrived[0].text
    assert pods_shown(text) + pods_omitted(text) == 100
