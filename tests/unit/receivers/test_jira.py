"""Jira: when it is asked again, and what becomes of issues that it does not take as they are."""

import json
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.receivers.jira import JiraConfig, JiraField
from amfast.config.url import Url
from amfast.model.alert import Alert
from amfast.model.notification import NotifyError
from amfast.receivers.jira import Jira
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

FIRING = alert(alertname="X", severity="critical")
ENDED = alert(alertname="X", starts=-60, ends=-1)
DONE = Answer(204, b"", {})
LOST = HttpError("the server closed the connection", lost=True)
NO_SERVER = HttpError("cannot connect: refused")


def answer(content: Any, status: int = 200) -> Answer:
    return Answer(status, json.dumps(content).encode(), {})


def found(*categories: str) -> Answer:
    status = [{"status": {"statusCategory": {"key": category}}} for category in categories]
    return answer({"issues": [{"key": "OPS-7", "fields": fields} for fields in status]})


NONE = found()
FAILED = "(the template failed, see the log)"
TRANSITIONS = answer({"transitions": [{"id": "1", "name": "Close"}, {"id": "2", "name": "Start"}]})


def send(*answers: Answer | HttpError, **more: Any) -> list[dict[str, Any]]:
    """Make one attempt, and return the requests that it took."""
    return send_with_trouble(*answers, **more)[0]


def send_with_trouble(
    *answers: Answer | HttpError, about: Alert = FIRING, **config: Any
) -> tuple[list[dict[str, Any]], str]:
    """Make one attempt, and return the requests that it took and its warning."""
    given = {"api_url": Url("https://j.example/rest/api/2"), "project": "OPS", "issue_type": "Task"} | config
    http = GivenHttp(answers)
    try:
        made = notify(Jira(JiraConfig(**given), 0, http, renderer(), at_once), about)
    finally:
        assert len(http.asked) == len(answers)
    return http.asked, made.trouble


def error_after(*answers: Answer | HttpError, **config: Any) -> NotifyError:
    with pytest.raises(NotifyError) as caught:
        send(*answers, **config)
    return caught.value


def fields_of(request: dict[str, Any]) -> dict[str, Any]:
    content: dict[str, Any] = json.loads(request["body"])["fields"]
    return content


@pytest.mark.parametrize("failure", [LOST, NO_SERVER])
@pytest.mark.parametrize(
    "before", [(), (found("new"),), (found("new"), DONE), (found("new"), DONE, TRANSITIONS)]
)
def test_a_request_that_cannot_open_a_second_issue_is_made_again(
    failure: HttpError, before: tuple[Answer, ...]
) -> None:
    assert error_after(*before, failure, about=ENDED, resolve_transition="Close").retry


def test_an_issue_is_not_opened_again_when_only_the_answer_was_lost() -> None:
    assert not error_after(NONE, LOST).retry
    assert error_after(NONE, NO_SERVER).retry


@pytest.mark.parametrize("status", [429, 503])
def test_a_jira_that_is_busy_is_asked_again(status: int) -> None:
    assert error_after(NONE, Answer(status, b"", {})).retry


@pytest.mark.parametrize("body", [b"", b"<html>Log in</html>", b'{"issues": [{"key": "OPS-', b"[]"])
def test_no_issue_is_opened_when_the_answer_to_the_search_is_not_whole(body: bytes) -> None:
    error = error_after(Answer(200, body, {}))
    assert (str(error), error.retry) == ("the answer is not Jira's", True)


def test_what_jira_complains_of_stands_in_the_error() -> None:
    content = {"errorMessages": ["Something is wrong."], "errors": {"project": "valid project is required"}}
    error = error_after(NONE, answer(content, 400))
    assert str(error) == (
        "unexpected status code 400: Something is wrong: project: valid project is required"
    )
    assert (error.retry, error.reason) == (False, "clientError")


def test_a_forbidden_search_is_reported_and_not_retried() -> None:
    error = error_after(Answer(401, b'{"errorMessages": ["log in"]}', {}))
    assert (str(error), error.retry, error.reason) == (
        "unexpected status code 401: log in",
        False,
        "authError",
    )


def test_a_refusal_that_names_no_field_is_one() -> None:
    for content in (b"", b"{}", b'{"errors": null}'):
        assert "unexpected status code 400" in str(error_after(NONE, Answer(400, content, {})))


def test_an_issue_is_opened_without_the_fields_that_jira_refuses() -> None:
    refused = answer({"errorMessages": [], "errors": {"priority": "cannot be set", "cf_1": "too long"}}, 400)
    created = answer({"key": "OPS-7"}, 201)
    (_, first, second), trouble = send_with_trouble(NONE, refused, created, fields={"cf_1": "a", "cf_2": "b"})
    gone = {"priority": {"name": "High"}, "cf_1": "a"}
    assert fields_of(first) == fields_of(second) | gone
    assert not fields_of(second).keys() & gone.keys()
    assert trouble == "left out cf_1: too long; left out priority: cannot be set"


def test_an_issue_is_transitioned_although_jira_refuses_to_change_one_of_its_fields() -> None:
    refused = answer({"errors": {"description": "cannot be set"}}, 400)
    *_, last = send(found("new"), refused, DONE, TRANSITIONS, DONE, about=ENDED, resolve_transition="Close")
    assert last["url"] == "https://j.example/rest/api/2/issue/OPS-7/transitions"
    assert json.loads(last["body"]) == {"transition": {"id": "1"}}


def test_a_transition_that_an_issue_does_not_have_is_named_beside_those_that_it_has() -> None:
    error = error_after(found("new"), DONE, TRANSITIONS, about=ENDED, resolve_transition="Done")
    assert str(error) == "resolve_transition: issue OPS-7 has no transition 'Done' now, only: Close, Start"
    assert not error.retry


def test_a_summary_is_one_line() -> None:
    _, opened = send(NONE, DONE, summary=JiraField("a\r\nb\n"))
    assert fields_of(opened)["summary"] == "a b"


@pytest.mark.parametrize("text", ["", " \n", "{{ .Nothing }}"])
def test_an_issue_with_a_blank_summary_gets_the_default_one(text: str) -> None:
    _, opened = send(NONE, DONE, summary=JiraField(text))
    assert fields_of(opened)["summary"].startswith("[FIRING:1] X")


def test_an_issue_is_opened_although_a_template_fails() -> None:
    (_, opened), trouble = send_with_trouble(
        NONE, DONE, description=JiraField("down: {{ .Nothing }}"), fields={"cf": "{{ .Nothing }}"}
    )
    content = fields_of(opened)
    assert (content["description"], content["cf"]) == (f"down: {FAILED}", FAILED)
    assert "can't evaluate field Nothing" in trouble


def test_labels_have_no_blanks() -> None:
    _, opened = send(NONE, DONE, labels=("a b", "{{ .CommonLabels.none }}", "c"))
    assert fields_of(opened)["labels"][1:] == ["a_b", "c"]


VERSION_3 = Url("https://j.example/rest/api/3")


@pytest.mark.parametrize("text", ['It\'s "down"\n\nsince 5', '{"type": "doc"', "[1]"])
def test_a_description_that_is_no_document_becomes_one_in_version_3(text: str) -> None:
    _, opened = send(NONE, DONE, api_url=VERSION_3, description=JiraField(text))
    description = fields_of(opened)["description"]
    assert (description["type"], description["version"]) == ("doc", 1)
    lines = [[part["text"] for part in one["content"]] for one in description["content"]]
    assert lines == [[line] if line else [] for line in text.split("\n")]


def test_a_document_that_cannot_fit_is_replaced_and_not_cut() -> None:
    text = json.dumps({"type": "doc", "version": 1, "content": [{"type": "text", "text": "x" * 40_000}]})
    (_, opened), trouble = send_with_trouble(NONE, DONE, api_url=VERSION_3, description=JiraField(text))
    assert "alertname = X" in str(fields_of(opened)["description"])
    assert trouble.startswith("the description is too long")


def test_a_document_that_is_nested_too_deeply_is_a_text() -> None:
    text = '{"a":' * 5_000 + "1" + "}" * 5_000
    _, opened = send(NONE, DONE, api_url=VERSION_3, description=JiraField(text))
    assert fields_of(opened)["description"]["type"] == "doc"


@pytest.mark.parametrize(
    ("url", "path"),
    [
        ("https://team.atlassian.net/rest/api/2", "/rest/api/3/search/jql"),
        ("https://api.atlassian.com/ex/jira/1-2/rest/api/3", "/ex/jira/1-2/rest/api/3/search/jql"),
        ("https://jira.example/rest/api/2", "/rest/api/2/search"),
    ],
)
def test_the_cloud_is_searched_where_it_can_be(url: str, path: str) -> None:
    search, _ = send(NONE, DONE, api_url=Url(url))
    assert search["url"].endswith(path)
