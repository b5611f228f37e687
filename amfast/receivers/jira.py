"""Keeps one issue in Jira for each group of alerts.

The issue is found again by a label. Jira's search lags behind by seconds to minutes, so the key of the issue is also
kept in the notification log, and its state is read from the issue itself.
"""

import re
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any, Final, NamedTuple
from urllib.parse import quote

from amfast.client.answers import Answer
from amfast.config.receivers.jira import JiraConfig
from amfast.model.notification import NotifyError
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import widening
from amfast.receivers.jira_fields import DESCRIPTION_UNITS, WrittenFields, changes, description, fields
from amfast.receivers.jira_search import HEADERS, STATE_FIELDS, Issue, issue_in, matches, search
from amfast.receivers.pager import Pager, check
from amfast.receivers.payload import json_object, shown
from amfast.receivers.requests import Request, below, filled, json_body
from amfast.receivers.texts import Texts

_BAD_REQUEST: Final = 400
_NOT_FOUND: Final = 404
_CONFLICT: Final = (409,)
"""Jira Cloud answers so when somebody else changes the issue at the same moment."""
_UNKNOWN_OUTCOME: Final = (500, 502, 504)
"""After these statuses Jira may have created the issue all the same."""
_LAG_NS: Final = 60 * 10**9
"""The search gets this long to show an issue that may have been created."""
_NEEDED: Final = ("project", "issuetype", "summary", "labels")
"""Without these fields an issue cannot be created, or not be found again."""
_TOO_LONG: Final = re.compile("too long|exceed", re.IGNORECASE)
_DESCRIPTION_UNITS_MIN: Final = 500
_RECENT_MAX: Final = 10_000


class _Recent(NamedTuple):
    """The last issue of a group. Without a key, it may have been created at ``at_ns`` by an attempt that failed."""

    key: str
    at_ns: int = 0
    status: int = 0


_NO_ISSUE: Final = _Recent("")


class Jira(Pager[JiraConfig]):
    """Creates, updates and transitions the issues of one project."""

    defuse = widening(r"\[(?=[~^])", r"\|(?=[^|\]]*\])", r"!(?=[^\s!=~][^!]*!)", r"\{(?=\w+[:}])")
    """These are the mentions and attachments, the links, the images and the macros of Jira's markup."""
    needs_body = True

    @cached_property
    def _recent(self) -> dict[str, _Recent]:
        """The last issues by project and group, because the log forgets an issue when its group is resolved."""
        return {}

    async def page(self, fallback: FallbackTexts) -> None:
        texts = fallback.texts
        issues = await self._find(texts)
        if not issues:
            await self._create(fallback)
            return
        issue, *duplicates = issues
        for duplicate in duplicates:
            await self._close_duplicate(fallback, duplicate, issue)
        self._remember(texts, _Recent(issue.key))
        transition = ""
        if issue.is_done == texts.is_firing:
            transition = self.config.reopen_transition if issue.is_done else self.config.resolve_transition
        if not transition:
            if not await self._update(fallback, issue):
                await self._create(fallback)
            return
        failure = await self._try_update(fallback, issue)
        await self._transition(issue, transition)
        if failure is not None and issue.is_done:  # Many workflows forbid edits of closed issues.
            failure = await self._try_update(fallback, issue)
        if failure is not None:
            fallback.note(f"{issue.key} was moved by {transition!r}, but not updated: {failure}")

    async def _find(self, texts: Texts) -> list[Issue]:
        """Return the group's issues that are open or can be reopened, the open ones first. Usually there is one."""
        hits = [issue_in(entry) for entry in await self._list("issues", search(self.config, texts))]
        best_hit = min(hits, key=lambda issue: issue.is_done, default=None)
        notes = texts.notification.kept
        group = self._group(texts)
        recent = self._recent.get(group, _NO_ISSUE)
        last_key = recent.key
        if notes.get("jira.group") == group:
            last_key = notes.get("jira.key", "")
        open_keys = [issue.key for issue in hits if not issue.is_done]
        needs_check = len(open_keys) > 1 or (len(open_keys) == 1 and texts.is_firing)
        if not last_key and not needs_check:
            # The search is checked only where it could hide a page, by calling a closed issue open.
            return [] if best_hit is None else [best_hit]
        issues = []
        best_key = best_hit.key if best_hit else ""
        for key in dict.fromkeys(filter(None, (last_key, best_key, *open_keys))):
            answer = await self._ask(Request(self._url(key, fields=STATE_FIELDS), None, "GET", HEADERS))
            if answer.status == _NOT_FOUND:
                # The update will show whether it is gone.
                issues += [hit for hit in hits if hit.key == key]
                continue
            check(answer)
            if matches(self.config, texts, reply := json_object(answer)):
                issues.append(issue_in(reply))
        return sorted(issues, key=lambda issue: issue.is_done)

    async def _close_duplicate(self, fallback: FallbackTexts, duplicate: Issue, issue: Issue) -> None:
        """Warn of a second open issue, and close it with the group's own.

        A failed attempt may have opened an issue which the search did not show within a minute.
        """
        if duplicate.is_done:
            return
        fallback.note(f"{duplicate.key} is a second issue for this group, beside {issue.key}")
        if self.config.resolve_transition and not fallback.texts.is_firing:
            try:
                await self._transition(duplicate, self.config.resolve_transition)
            except NotifyError as error:
                fallback.note(f"{duplicate.key} stays open: {error}")

    async def _create(self, fallback: FallbackTexts) -> None:
        texts = fallback.texts
        if any(0 <= texts.now.ns - at_ns < _LAG_NS for at_ns in self._unsure_ns(texts)):
            status = self._recent.get(self._group(texts), _NO_ISSUE).status
            outcome = f"got status code {status}" if status else "has failed"
            postponed = NotifyError(
                f"the last attempt {outcome}, but it may have opened an issue: Jira's search gets a minute to show it",
                retry=True,
            )
            postponed.status = status
            raise postponed
        if not texts.is_firing:
            texts.notification.wrote_nothing = True  # Resolved alerts need no new issue.
            return
        values = fields(self.config, fallback, is_new=True)
        # This stays if the attempt ends without an answer, also by being cancelled.
        unsure = _Recent("", texts.now.ns)
        self._remember(texts, unsure)
        texts.notification.done.add(str(unsure.at_ns))
        try:
            answer, left_out = await self._write(fallback, None, values)
        except NotifyError as error:
            if error.retry or error.reason != "other":  # Jira was not reached, or has refused.
                self._clear_unsure(texts)
            raise
        if answer.status not in _UNKNOWN_OUTCOME:
            self._clear_unsure(texts)
        else:
            self._remember(texts, _Recent("", texts.now.ns, answer.status))
        check(answer)
        if key := json_object(answer).get("key"):
            self._keep(texts, str(key), values, left_out)

    def _unsure_ns(self, texts: Texts) -> list[int]:
        """Return the times of the failed attempts that may have opened an issue.

        The integration remembers them when the alerts change, and the notification log for reloads and peers.
        """
        recent = self._recent.get(self._group(texts))
        times_ns = [int(at_ns) for at_ns in texts.notification.done]
        if recent and not recent.key:
            times_ns.append(recent.at_ns)
        return times_ns

    def _clear_unsure(self, texts: Texts) -> None:
        """Forget that an attempt may have opened an issue, now that its outcome is known."""
        self._recent.pop(self._group(texts), None)
        texts.notification.done.clear()

    async def _try_update(self, fallback: FallbackTexts, issue: Issue) -> NotifyError | None:
        """Update an issue and return the failure, which must not keep the issue from its transition."""
        try:
            await self._update(fallback, issue)
        except NotifyError as error:
            if error.retry and error.reason != "serverError":
                raise  # The transition would fare no better.
            return error
        return None

    async def _update(self, fallback: FallbackTexts, issue: Issue) -> bool:
        """Bring the fields of an issue up to date. Return False if it has been deleted."""
        texts = fallback.texts
        before = None
        if (notes := texts.notification.kept).get("jira.key") == issue.key:
            before = WrittenFields(
                *(frozenset(notes.get(name, "").split()) for name in ("jira.labels", "jira.fields"))
            )
        values = fields(self.config, fallback, is_new=False)
        left_out = set[str]()
        if changed := changes(self.config, values, before):
            answer, left_out = await self._write(fallback, issue, changed)
            if answer.status == _NOT_FOUND:
                return False
            check(answer, _CONFLICT)
        self._keep(texts, issue.key, values, left_out)
        return True

    async def _write(
        self, fallback: FallbackTexts, issue: Issue | None, rendered: Mapping[str, Any]
    ) -> tuple[Answer, set[str]]:
        """Create or edit an issue. Return the answer, and the fields that were left out because Jira refuses them."""
        values = dict(rendered)
        most = DESCRIPTION_UNITS
        while True:
            answer = await self._ask(self._request(issue, values))
            refused = {
                name: reason
                for name, reason in _refusals(answer).items()
                if name in values and (issue is not None or name not in _NEEDED)
            }
            for name in sorted(refused):
                reason = shown(str(refused[name]))
                if name == "description" and _TOO_LONG.search(reason) and most > _DESCRIPTION_UNITS_MIN:
                    most //= 4  # An administrator can lower the limit, and markup may count too.
                    values[name] = description(self.config, fallback, most)
                    fallback.note(f"shortened the description: {reason}")
                else:
                    del values[name]
                    fallback.note(f"left out {name}: {reason}")
            if not (refused and values):
                return answer, rendered.keys() - values.keys()

    def _request(self, issue: Issue | None, values: Mapping[str, Any]) -> Request:
        if issue is None:  # A lost answer must not lead to a second issue.
            url = below(self.config.api_url, "issue")
            return Request(url, json_body({"fields": values}), "POST", HEADERS, once=True)
        plain_fields = {name: value for name, value in values.items() if name != "labels"}
        body = filled(fields=plain_fields, update=filled(labels=values.get("labels")))
        return Request(self._url(issue.key), json_body(body), "PUT", HEADERS)

    async def _transition(self, issue: Issue, name: str) -> None:
        url = self._url(issue.key, "/transitions")
        transitions = await self._list("transitions", Request(url, method="GET", headers=HEADERS))
        body = json_body({"transition": {"id": _id_of(name, transitions, issue)}})
        check(await self._ask(Request(url, body, headers=HEADERS)), _CONFLICT)

    async def _list(self, name: str, request: Request) -> Sequence[Any]:
        """Make a request, and return the list called ``name`` in Jira's answer."""
        answer = await self._ask(request)
        check(answer)
        items = json_object(answer).get(name)
        if not isinstance(items, list):  # An empty list instead would open a duplicate issue.
            raise NotifyError("the answer is not Jira's", retry=True, suspect="other_service")
        return items

    async def _ask(self, request: Request) -> Answer:
        """Make a request. Raises NotifyError if Jira has not accepted the credentials.

        Jira then goes on as with an anonymous user, whose search succeeds and finds nothing.
        """
        answer = await self.ask(request)
        http = self._http_config
        login = answer.headers.get("x-seraph-loginreason", "")
        has_credentials = http.basic_auth or http.authorization or http.oauth2
        is_anonymous = answer.headers.get("x-ausername") == "anonymous"
        if "AUTHENTICATION_DENIED" in login:
            text = "Jira has locked the account of http_config: sign in with it once in a browser"
        elif "AUTHENTICATED_FAILED" in login or (has_credentials and is_anonymous):
            text = "Jira does not accept the credentials: renew the token in basic_auth or authorization of http_config"
        else:
            return answer
        raise NotifyError(text, retry=False, reason="authError")

    def _url(self, key: str, rest: str = "", **query: str) -> str:
        return below(self.config.api_url, f"issue/{quote(key, safe='', errors='replace')}{rest}", **query)

    def _group(self, texts: Texts) -> str:
        return f"{texts.needed(self.config.project, 'project')} {texts.group_hash[:16]}"

    def _keep(self, texts: Texts, key: str, values: Mapping[str, Any], left_out: set[str]) -> None:
        """Note an issue and what it has been sent, for the next notification on any node."""
        self._remember(texts, _Recent(key))
        written = WrittenFields.of({name: value for name, value in values.items() if name not in left_out})
        texts.notification.kept |= {
            "jira.group": self._group(texts),
            "jira.key": key,
            "jira.labels": " ".join(sorted(written.labels)),
            "jira.fields": " ".join(sorted(written.digests)),
        }

    def _remember(self, texts: Texts, recent: _Recent) -> None:
        group = self._group(texts)
        self._recent.pop(group, None)
        self._recent[group] = recent
        if len(self._recent) > _RECENT_MAX:
            del self._recent[next(iter(self._recent))]


def _id_of(name: str, transitions: Sequence[Any], issue: Issue) -> str:
    """Return the id of the transition called ``name``. Raises NotifyError if the issue has no such transition."""
    offered = [transition for transition in transitions if isinstance(transition, dict)]
    for transition in offered:
        if transition.get("name") == name:
            return str(transition.get("id"))
    names = shown(", ".join(str(transition.get("name")) for transition in offered)) or "none"
    key = "reopen_transition" if issue.is_done else "resolve_transition"
    raise NotifyError(
        f"{key}: issue {issue.key} has no transition {name!r} now, only: {names}",
        retry=False,
        suspect="transition",
    )


def _refusals(answer: Answer) -> Mapping[str, Any]:
    """Return Jira's errors about single fields, by the name of the field."""
    if answer.status != _BAD_REQUEST:
        return {}
    errors = json_object(answer).get("errors")
    return errors if isinstance(errors, dict) else {}
