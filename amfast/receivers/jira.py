"""Keeps one issue in Jira for each group of alerts, and finds it again by a label."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any, Final, NamedTuple
from urllib.parse import urlsplit

from amfast.client.answers import Answer
from amfast.client.credentials import host_of
from amfast.config.receivers.common import default
from amfast.config.receivers.jira import JiraConfig
from amfast.model.notification import NotifyError
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.pager import Pager, check
from amfast.receivers.payload import JSON_HEADERS, members, shown
from amfast.receivers.rendered import render_deeply
from amfast.receivers.requests import Request, address, below, cut_to_chars, filled, in_order, json_body
from amfast.receivers.texts import Texts
from amfast.template.quoting import quote

_HEADERS: Final = JSON_HEADERS | {"Accept-Language": "en"}
_CLOUD: Final = ("atlassian.net", "api.atlassian.com")
_DONE: Final = "done"
_BAD_REQUEST: Final = 400
_NEEDED: Final = {"project", "issuetype", "summary", "labels"}
"""Without these fields an issue cannot be created, or not be found again."""
_SUMMARY: Final = default("jira.default.summary")
_SUMMARY_CHARS: Final = 255
_DESCRIPTION_CHARS: Final = 32767
_NS_PER_MINUTE: Final = 60 * 10**9


class Issue(NamedTuple):
    """An issue that was found, with the category of its status: ``new``, ``indeterminate`` or ``done``."""

    key: str
    category: str


class Jira(Pager[JiraConfig]):
    """Creates, updates and transitions the issues of one project."""

    async def page(self, fallback: FallbackTexts) -> None:
        config, texts = self.config, fallback.texts
        issue = found(await self._list("issues", search(config, texts)))
        if issue is None and not texts.is_firing:
            return  # Resolved alerts need no new issue.
        await self._write(fallback, issue)
        if issue is not None and (name := transition(config, issue, is_firing=texts.is_firing)):
            url = below(config.api_url, f"issue/{issue.key}/transitions")
            known = await self._list("transitions", Request(url, method="GET", headers=_HEADERS))
            body = json_body({"transition": {"id": id_of(name, known, issue)}})
            check(await self.ask(Request(url, body, headers=_HEADERS)))

    async def _list(self, name: str, request: Request) -> Sequence[Any]:
        """Make a request, and return the list called ``name`` in Jira's answer."""
        answer = await self.ask(request)
        check(answer)
        items = members(answer).get(name)
        if not isinstance(items, list):  # An empty list instead would open a duplicate issue.
            raise NotifyError("the answer is not Jira's", retry=True)
        return items

    async def _write(self, fallback: FallbackTexts, issue: Issue | None) -> None:
        """Update an issue or create one. Optional fields that Jira refuses are left out."""
        method, path = ("POST", "issue") if issue is None else ("PUT", f"issue/{issue.key}")
        url = below(self.config.api_url, path)
        values = fields(self.config, fallback, is_new=issue is None)
        while True:
            # A lost answer must not lead to a second issue.
            request = Request(url, json_body({"fields": values}), method, _HEADERS, once=issue is None)
            answer = await self.ask(request)
            refused = refusals(answer)
            left = {name: value for name, value in values.items() if name in _NEEDED or name not in refused}
            if left == values:
                check(answer)
                return
            fallback.errors += [
                f"left out {name}: {shown(str(refused[name]))}" for name in values if name not in left
            ]
            values = left


def search(config: JiraConfig, texts: Texts) -> Request:
    """Build the search for the group's issue, which is open or was closed recently enough to be reopened."""
    conditions = []
    if config.wont_fix_resolution:
        conditions.append(f"(resolution is EMPTY or resolution != {quote(config.wont_fix_resolution)})")
    minutes = config.reopen_duration_ns // _NS_PER_MINUTE
    if texts.is_firing and config.reopen_transition and minutes > 0:
        conditions.append(f"(resolutiondate is EMPTY OR resolutiondate >= -{minutes}m)")
    else:
        conditions.append("statusCategory != Done")
    conditions += [f"project={quote(texts.text(config.project))}", f"labels={quote(_label(texts))}"]
    jql = f"{' and '.join(conditions)} order by status ASC,resolutiondate DESC"
    body = json_body({"fields": ["status"], "jql": jql, "maxResults": 2})
    is_cloud = config.api_type == "cloud" or (
        config.api_type == "auto" and host_of(address(config.api_url)).endswith(_CLOUD)
    )
    if not is_cloud:
        return Request(below(config.api_url, "search"), body, headers=_HEADERS)
    url = below(config.api_url, "search/jql").replace("/rest/api/2/", "/rest/api/3/", 1)
    return Request(url, body, headers=_HEADERS)


def found(issues: Sequence[Any]) -> Issue | None:
    """Return the first issue of a search result, or None."""
    if not issues:
        return None
    try:
        return Issue(issues[0]["key"], issues[0]["fields"]["status"]["statusCategory"]["key"])
    except (LookupError, TypeError):
        raise NotifyError("the issue that Jira found has no key or no status", retry=True) from None


def _label(texts: Texts) -> str:
    return f"ALERT{{{texts.group_hash}}}"


def fields(config: JiraConfig, fallback: FallbackTexts, *, is_new: bool) -> dict[str, Any]:
    """Return the fields of a new issue, or those that an update changes."""
    texts = fallback.texts
    # Jira refuses blanks in labels.
    labels = ["_".join(fallback.word(label).split()) for label in config.labels]
    values: dict[str, Any] = {
        "project": {"key": texts.text(config.project)},
        "issuetype": {"name": texts.text(config.issue_type)},
        "labels": sorted([*filter(None, labels), _label(texts)]),
    }
    if is_new or config.summary.enable_update is not False:
        values["summary"] = _summary(config, fallback)
    if is_new or config.description.enable_update is not False:
        values |= filled(description=_description(config, fallback))
    if priority := fallback.word(config.priority):
        values["priority"] = {"name": priority}
    own = {
        name: in_order(render_deeply(value, fallback.text)) for name, value in (config.fields or {}).items()
    }
    return dict(sorted((values | own).items()))


def _summary(config: JiraConfig, fallback: FallbackTexts) -> str:
    """Render the summary, which Jira needs as one line that is not empty."""
    text = fallback.text(config.summary.template, instead=_SUMMARY)
    line = " ".join((text if text.strip() else fallback.text(_SUMMARY)).splitlines())
    return cut_to_chars(line, _SUMMARY_CHARS)


def _description(config: JiraConfig, fallback: FallbackTexts) -> Any:  # noqa: ANN401 - any JSON value
    """Render the description: a text, or a JSON document for version 3 of the API."""
    text = fallback.text(config.description.template)
    if not urlsplit(address(config.api_url)).path.rstrip("/").endswith("/3"):
        return cut_to_chars(text, _DESCRIPTION_CHARS)
    text = text.strip()
    try:
        given = json.loads(text)
        if isinstance(given, dict):
            json_body(given)  # JSON that could be parsed may be nested too deeply to be written.
            return given
    except (ValueError, RecursionError, NotifyError):
        pass
    return text and document(cut_to_chars(text, _DESCRIPTION_CHARS))


def document(text: str) -> dict[str, Any]:
    """Convert a text to Atlassian's document format, which allows neither line breaks nor empty texts."""
    paragraphs = [
        {"type": "paragraph", "content": [{"type": "text", "text": line}] if line else []}
        for line in text.splitlines()
    ]
    return {"version": 1, "type": "doc", "content": paragraphs}


def transition(config: JiraConfig, issue: Issue, *, is_firing: bool) -> str:
    """Return the name of the transition that the issue needs, or an empty string."""
    if (issue.category == _DONE) != is_firing:
        return ""
    return config.reopen_transition if is_firing else config.resolve_transition


def id_of(name: str, transitions: Sequence[Any], issue: Issue) -> str:
    """Return the id of the transition called ``name``. Raises NotifyError if the issue has no such transition."""
    known = [one for one in transitions if isinstance(one, dict)]
    for one in known:
        if one.get("name") == name:
            return str(one.get("id"))
    names = ", ".join(str(one.get("name")) for one in known) or "none"
    raise NotifyError(f"issue {issue.key} has no transition {name!r} now, only: {names}", retry=False)


def refusals(answer: Answer) -> Mapping[str, Any]:
    """Return Jira's errors about single fields, by the name of the field."""
    errors = members(answer).get("errors") if answer.status == _BAD_REQUEST else None
    return errors if isinstance(errors, dict) else {}
