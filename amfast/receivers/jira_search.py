"""Builds the search for the Jira issue of a group, and reads what Jira says about an issue."""

from collections.abc import Mapping
from datetime import datetime
from functools import lru_cache
from typing import Any, Final, NamedTuple

from amfast.client.credentials import host_of
from amfast.config.receivers.jira import JiraConfig
from amfast.model.notification import NotifyError
from amfast.receivers.payload import JSON_HEADERS
from amfast.receivers.requests import Request, address, below, json_body
from amfast.receivers.texts import Texts
from amfast.template.quoting import quote

HEADERS: Final = JSON_HEADERS | {"Accept-Language": "en"}
STATE_FIELDS: Final = "labels,resolution,resolutiondate,status"
"""The fields that :func:`matches` needs."""
_CLOUD: Final = ("atlassian.net", "api.atlassian.com")
_NS_PER_MINUTE: Final = 60 * 10**9


class Issue(NamedTuple):
    """An issue, and whether its status is in the category Done."""

    key: str
    is_done: bool


def issue_in(reply: Any) -> Issue:  # noqa: ANN401 - any JSON value
    """Read an issue as Jira describes it. Raises NotifyError."""
    try:
        return Issue(str(reply["key"]), reply["fields"]["status"]["statusCategory"]["key"] == "done")
    except LookupError, TypeError:
        raise NotifyError(
            "the issue that Jira found has no key or no status", retry=True, suspect="other_service"
        ) from None


def label_of(texts: Texts) -> str:
    """Return the label by which the group's issue is found."""
    return f"ALERT{{{texts.group_hash}}}"


def search(config: JiraConfig, texts: Texts) -> Request:
    """Build the search for the group's issue, which is open or was closed recently enough to be reopened."""
    conditions = []
    if config.wont_fix_resolution:
        conditions.append(f"(resolution is EMPTY or resolution != {quote(config.wont_fix_resolution)})")
    if minutes := _reopen_minutes(config, texts):
        conditions.append(f"(resolutiondate is EMPTY OR resolutiondate >= -{minutes}m)")
    else:
        conditions.append("statusCategory != Done")
    conditions += [
        f"project={quote(texts.needed(config.project, 'project'))}",
        f"labels={quote(label_of(texts))}",
    ]
    jql = f"{' and '.join(conditions)} order by status ASC,resolutiondate DESC"
    body = json_body({"fields": ["status"], "jql": jql, "maxResults": 2})
    is_cloud = config.api_type == "cloud" or (
        config.api_type == "auto" and _is_in_cloud(address(config.api_url))
    )
    if not is_cloud:
        return Request(below(config.api_url, "search"), body, headers=HEADERS)
    url = below(config.api_url, "search/jql").replace("/rest/api/2/", "/rest/api/3/", 1)
    return Request(url, body, headers=HEADERS)


@lru_cache(10)
def _is_in_cloud(url: str) -> bool:
    return host_of(url).rstrip(".").endswith(_CLOUD)


def matches(config: JiraConfig, texts: Texts, reply: Mapping[str, Any]) -> bool:
    """Return whether :func:`search` will find an issue once Jira's index is up to date. Raises NotifyError."""
    is_done = issue_in(reply).is_done
    state = reply["fields"]
    labels = state.get("labels")
    resolution = state.get("resolution")
    if isinstance(labels, list) and label_of(texts) not in labels:
        return False
    name = resolution.get("name") if isinstance(resolution, dict) else None
    if name and str(name).casefold() == config.wont_fix_resolution.casefold():
        return False
    if not (minutes := _reopen_minutes(config, texts)):
        return not is_done
    try:
        resolved_ns = datetime.fromisoformat(state.get("resolutiondate")).timestamp() * 1e9
    except TypeError, ValueError:
        # An open issue has no date, and neither have closed ones in some workflows.
        return True
    return resolved_ns >= texts.now.ns - minutes * _NS_PER_MINUTE


def _reopen_minutes(config: JiraConfig, texts: Texts) -> int:
    """Return for how long after its end this notification reopens an issue, or 0 if it reopens none."""
    if texts.is_firing and config.reopen_transition:
        return config.reopen_duration_ns // _NS_PER_MINUTE
    return 0
