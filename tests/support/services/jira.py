"""A mock of Jira Cloud with one project, whose search lags.

Sources:

- developer.atlassian.com/cloud/jira/platform/search-and-reconcile: the search shows a write after seconds to minutes.
- developer.atlassian.com/server/jira/platform/updating-an-issue-via-the-jira-rest-apis-6848604: ``fields`` replaces a
  value, ``update`` adds and removes.
- prometheus-community/jiralert, issue 41, and mozilla/jira-bugzilla-integration, issue 1030: a description has at most
  32,767 characters. That they are UTF-16 units, and two more for each paragraph of a document, is an assumption that
  no page of Atlassian was found for.
- tenable/integration-jira-cloud, issue 322: a summary has at most 255 characters. The same is assumed of a label.
- prometheus/alertmanager, issue 4309: the error for a field that is not on the screen.
- MrRefactoring/jira.js, issue 418: an expired token gets 200 and ``X-Seraph-LoginReason: AUTHENTICATED_FAILED``.
- developer.atlassian.com/cloud/jira/platform/rate-limiting, as users quote it: 100 requests a second for each endpoint
  and method, and for each issue 20 writes in 2 s and 100 in 30 s. The refusal is a 429 with ``Retry-After``.
"""

import re
from collections.abc import Callable
from copy import deepcopy
from datetime import UTC, datetime
from typing import Any

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Cause, Rate, Refusal, Service, as_json, as_text, utf16_units
from tests.support.virtual import START_NS

TRANSITIONS = {"Done": "done", "Reopen": "new"}
"""The category of the status to which each transition leads."""
_PRIORITIES = ("Highest", "High", "Medium", "Low", "Lowest")
_LINE_UNITS = 255
_WRITES = (Rate(20, 2.0), Rate(100, 30.0))

Fields = dict[str, Any]


def _refusal(cause: Cause, status: int, *messages: str, **errors: str) -> Refusal:
    return Refusal(cause, as_json(status, {"errorMessages": messages, "errors": errors}))


class JiraService(Service):
    """The project OPS. Its closed issues cannot be edited."""

    rates = (Rate(100, 1.0),)

    def __init__(self, now_s: Callable[[], float] | None = None, lag_s: float = 0.0) -> None:
        super().__init__(now_s)
        self.lag_s = lag_s
        self.issues: dict[str, Fields] = {}
        self.is_token_expired = False
        self.may_edit = True
        self.description_units = 32767
        self.after_creating: Reply | None = None
        """This replaces the next answer to a new issue, as a gateway's does when Jira is slow."""
        self._writes: list[tuple[float, str, Fields | None]] = []
        self._created = 0

    def change(self, key: str, **fields: Any) -> None:
        """Change an issue, as a person does."""
        self.issues[key] |= fields
        self._writes.append((self.now_s(), key, deepcopy(self.issues[key])))

    def move(self, key: str, category: str, resolution: str = "Done") -> None:
        """Give an issue a status of this category."""
        date = datetime.fromtimestamp(self._wall_s(), UTC).strftime("%Y-%m-%dT%H:%M:%S.000+0000")
        self.change(
            key,
            status={"statusCategory": {"key": category}},
            resolution={"name": resolution} if category == "done" else None,
            resolutiondate=date if category == "done" else None,
        )

    def delete(self, key: str) -> None:
        """Delete an issue."""
        del self.issues[key]
        self._writes.append((self.now_s(), key, None))

    @property
    def categories(self) -> dict[str, str]:
        """The category of each issue's status."""
        return {key: _category(fields) for key, fields in self.issues.items()}

    def answer(self, call: Call) -> Reply:
        version, _, path = call.path.partition("/rest/api/")[2].partition("/")
        if self.is_token_expired:
            status, body = (200, {"issues": []}) if path.startswith("search") else (404, {"errors": {}})
            raise Refusal("auth", as_json(status, body, {"X-Seraph-LoginReason": "AUTHENTICATED_FAILED"}))
        self.keep_rate(f"{call.method} {re.sub('OPS-[0-9]+', '', path)}")
        if path.startswith("search"):
            return as_json(200, {"issues": self._search(call.json()["jql"])[: call.json()["maxResults"]]})
        if path == "issue":
            return self._create(call.json()["fields"], version)
        _, key, *rest = path.split("/")
        if key not in self.issues:
            raise _refusal("content", 404, "Issue does not exist or you do not have permission to see it.")
        if call.method != "GET":
            self.keep_rate(key, _WRITES)
        if rest:
            return self._transition(key, call)
        if call.method == "PUT":
            return self._edit(key, call.json(), version)
        return as_json(
            200, {"key": key, "fields": {n: self.issues[key][n] for n in call.query["fields"].split(",")}}
        )

    def _wall_s(self) -> float:
        return START_NS / 1e9 + self.now_s()

    def _search(self, jql: str) -> list[Fields]:
        index = {key: fields for at_s, key, fields in self._writes if at_s + self.lag_s <= self.now_s()}
        wanted = dict(re.findall(r'(labels=|resolution != |resolutiondate >= -)"?(\d+(?=m)|[^"]+)', jql))

        def is_found(fields: Fields) -> bool:
            if wanted["labels="] not in fields["labels"]:
                return False
            if _category(fields) != "done":
                return True
            age_s = self._wall_s() - datetime.fromisoformat(fields["resolutiondate"]).timestamp()
            is_recent = age_s <= 60 * int(wanted.get("resolutiondate >= -", -1))
            return is_recent and fields["resolution"]["name"] != wanted.get("resolution != ")

        found = [(key, fields) for key, fields in reversed(index.items()) if fields and is_found(fields)]
        return [{"key": key, "fields": {"status": fields["status"]}} for key, fields in found]

    def _create(self, fields: Fields, version: str) -> Reply:
        if fields.get("project") != {"key": "OPS"}:
            raise _refusal("content", 400, project="valid project is required")
        self._check({"summary": ""} | fields, version)
        self._created += 1
        key = f"OPS-{self._created}"
        self.issues[key] = fields
        self.move(key, "new")
        self._show(key)
        reply, self.after_creating = self.after_creating, None
        return reply or as_json(201, {"id": str(self._created), "key": key})

    def _edit(self, key: str, body: Fields, version: str) -> Reply:
        if not self.may_edit or _category(self.issues[key]) == "done":
            raise _refusal("content", 400, "You do not have permission to edit issues in this project.")
        labels = set(self.issues[key]["labels"])
        for step in body.get("update", {}).get("labels", ()):
            labels = labels | {step["add"]} if "add" in step else labels - {step["remove"]}
        fields = {"labels": sorted(labels)} | body.get("fields", {})
        self._check(fields, version)
        self.change(key, **fields)
        self._show(key)
        return as_text(204)

    def _transition(self, key: str, call: Call) -> Reply:
        name = "Reopen" if _category(self.issues[key]) == "done" else "Done"
        if call.method == "GET":
            return as_json(200, {"transitions": [{"id": name, "name": name}]})
        if call.json()["transition"]["id"] != name:
            raise _refusal("content", 400, "The transition is not valid for this issue.")
        self.move(key, TRANSITIONS[name])
        return as_text(204)

    def _check(self, fields: Fields, version: str) -> None:
        summary, description = fields.get("summary", "-"), fields.get("description")
        if utf16_units(summary) > _LINE_UNITS:
            raise _refusal("size", 400, summary="Summary can't exceed 255 characters.")
        if not summary.strip() or "\n" in summary:
            raise _refusal("content", 400, summary="You must specify a summary of the issue.")
        if any(" " in label or utf16_units(label) > _LINE_UNITS for label in fields.get("labels", ())):
            raise _refusal("content", 400, labels="The label is invalid.")
        if fields.get("priority", {"name": "Low"})["name"] not in _PRIORITIES:
            raise _refusal("content", 400, priority="The priority selected is invalid.")
        if description is not None and isinstance(description, dict) != (version == "3"):
            raise _refusal("content", 400, description="Operation value has the wrong format.")
        if utf16_units(text_of(description)) > self.description_units:
            most = f"{self.description_units:,} characters"
            why = f"The entered text is too long. It exceeds the allowed limit of {most}."
            raise _refusal("size", 400, description=why)

    def _show(self, key: str) -> None:
        fields = self.issues[key]
        self.arrive(key, [fields["summary"], text_of(fields.get("description"))], deepcopy(fields))


def _category(fields: Fields) -> str:
    return str(fields["status"]["statusCategory"]["key"])


def text_of(node: Any) -> str:
    """Return the text of a description, with two line breaks after each paragraph of a document."""
    if not isinstance(node, dict):
        return node or ""
    text = node.get("text", "") + "".join(map(text_of, node.get("content", ())))
    return text + ("\n\n" if node["type"] == "paragraph" else "")
