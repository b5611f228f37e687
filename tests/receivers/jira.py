"""What the comparison sends to Jira."""

import json
from typing import Any

from tests.receivers.webhook import QUOTED
from tests.support.receivers import Case
from tests.support.recording_server import Reply

_AT = "api_url: http://127.0.0.1:{port}/rest/api/2\n"
_NEEDED = "project: OPS\nissue_type: Task\n"
_TRANSITIONS = "reopen_transition: Back to work\nresolve_transition: Done\n"
_NONE: dict[str, Any] = {"issues": []}
_OPTIONS = """
api_type: datacenter
project: '{{ .CommonLabels.job | toUpper }}"'
issue_type: '{{ .CommonLabels.severity }}'
summary: '{{ .CommonAnnotations.summary }}'
description: '{{ .CommonAnnotations.description }}'
labels: ['z', '{{ .CommonLabels.alertname }}', 'a']
priority: '{{ .Status }}'
fields:
  components: [{name: '{{ .CommonLabels.job }}'}]
  customfield_1: 5
  customfield_2: 2.50
  customfield_3: '{{ len .Alerts }}'
  customfield_4: {value: 'a: b', child: {'{{ .Status }}': [1, true, null, 'x y']}}
  customfield_5: 2026-03-04
  customfield_6: null
  '{{ .Status }}': key
  labels: [mine]
  priority: '{{ .CommonLabels.none }}'
http_config:
  basic_auth: {username: ops@example.org, password: PASSWORD}
  http_headers: {X-One: {values: [one]}}
"""
_VERSION_3 = """
api_url: http://127.0.0.1:{port}/jira/rest/api/3/
description: |
  {"version": 1, "type": "doc", "content": [
    {"type": "paragraph", "content": [{"type": "text", "text": {{ toJson .CommonAnnotations.summary }}}]},
    {"type": "table", "attrs": {"width": 33.5}, "content": []}]}
"""
_MARKUP = "{{ .CommonAnnotations.description }}{{ .CommonLabels.html }}"


def _found(*categories: str) -> dict[str, Any]:
    """Issues as a search gives them, by the category of their status."""
    return {
        "issues": [
            {
                "id": f"{n}",
                "key": f"OPS-{n}",
                "fields": {"status": {"name": "X", "statusCategory": {"key": key}}},
            }
            for n, key in enumerate(categories, 7)
        ]
    }


def _jira(*searches: Any, transitions: tuple[str, ...] = ("Done", "Back to work")) -> dict[str, list[Reply]]:
    """What Jira answers, one search after the other."""
    known = {"transitions": [{"id": f"{n}1", "name": name} for n, name in enumerate(transitions, 1)]}
    return {
        "POST */search*": [(200, {}, json.dumps(search)) for search in searches or (_NONE,)],
        "PUT */issue/*": [(204, {}, "")],
        "GET */transitions": [(200, {}, json.dumps(known))],
        "POST */transitions": [(204, {}, "")],
        "POST */issue*": [(201, {}, '{"id": "7", "key": "OPS-7"}')],
    }


CASES = {
    "a new issue": Case(_AT + _NEEDED, "one", _jira()),
    "quotes": Case(_AT + _NEEDED + f"fields: {json.dumps({'texts': QUOTED})}\n", "one", _jira()),
    "busy at first": Case(
        _AT + _NEEDED,
        "one",
        _jira() | {"POST */search": [(503, {}, ""), (429, {}, ""), (200, {}, '{"issues": []}')]},
    ),
    "global": Case(_NEEDED, "one", _jira()),
    "done when resolved": Case(
        _AT + _NEEDED + _TRANSITIONS, "one, resolved", _jira(_NONE, _found("indeterminate"))
    ),
    "resolved without an issue": Case(_AT + _NEEDED + _TRANSITIONS, "one, resolved", _jira()),
    "resolved without a transition": Case(_AT + _NEEDED, "one, resolved", _jira(_found("new"))),
    "resolved and done already": Case(_AT + _NEEDED + _TRANSITIONS, "one, resolved", _jira(_found("done"))),
    "changed": Case(
        _AT + _NEEDED + _TRANSITIONS,
        "several, one resolved, all resolved",
        _jira(_NONE, _found("new", "done")),
    ),
    "opened again within a time": Case(
        _AT + _NEEDED + _TRANSITIONS + "reopen_duration: 1h30m\n", "one", _jira(_found("done", "done"))
    ),
    "opened again within less than a minute": Case(
        _AT + _NEEDED + _TRANSITIONS + "reopen_duration: 59s\n", "one", _jira()
    ),
    "a time without a transition": Case(
        _AT + _NEEDED + "reopen_duration: 1h\n", "one", _jira(_found("done"))
    ),
    "not to be fixed": Case(
        _AT + _NEEDED + _TRANSITIONS + "reopen_duration: 2d\nwont_fix_resolution: 'Won''t \"do\" é'\n",
        "one, resolved",
        _jira(),
    ),
    "texts that stay": Case(
        _AT + _NEEDED + "summary: {enable_update: false}\n"
        "description: {template: 'D {{ .Status }}', enable_update: false}\n",
        "one, resolved",
        _jira(_NONE, _found("new")),
    ),
    "texts that change": Case(
        _AT + _NEEDED + "summary: {template: 'S {{ .Status }}', enable_update: true}\ndescription: D\n",
        "one, resolved",
        _jira(_NONE, _found("new")),
    ),
    "a transition that is missing": Case(
        _AT + _NEEDED + _TRANSITIONS, "one", _jira(_found("done"), transitions=("done", "Close")), first=3
    ),
    "every option": Case(
        _AT + _OPTIONS,
        "one, resolved",
        _jira(_NONE, _found("new")),
    ),
    "nothing said": Case(
        _AT + _NEEDED + "summary: X\n"
        "description: '{{ .CommonLabels.none }}'\npriority: '{{ .CommonLabels.none }}'\n",
        "one",
        _jira(),
    ),
    "cloud": Case(_AT + _NEEDED + "api_type: cloud\n", "one, resolved", _jira(_NONE, _found("new"))),
    "cloud by its name": Case(
        "api_url: http://team.atlassian.net/rest/api/2/\n"
        "http_config: {proxy_url: 'http://127.0.0.1:{port}'}\n" + _NEEDED,
        "one",
        _jira(),
    ),
    "version 3": Case(
        _VERSION_3 + _NEEDED,
        "one, resolved",
        _jira(_NONE, _found("new")),
    ),
    "version 3 with nothing said": Case(
        "api_url: http://127.0.0.1:{port}/rest/api/3?a=b\napi_type: cloud\ndescription: ' '\n" + _NEEDED,
        "one",
        _jira(),
    ),
    "an address with a query": Case(
        "api_url: http://me:PASSWORD@127.0.0.1:{port}/a/rest/?x=1\n" + _NEEDED, "one", _jira()
    ),
    "several": Case(_AT + _NEEDED, "several", _jira()),
    "long": Case(
        _AT + _NEEDED + "summary: '{{ (index .Alerts 0).Annotations.summary }}'\n"
        "description: '{{ (index .Alerts 0).Annotations.description }}'\n",
        "long",
        _jira(),
    ),
    "scripts": Case(_AT + _NEEDED, "scripts", _jira()),
    "markup": Case(_AT + _NEEDED + f"description: '{_MARKUP}'\n", "markup", _jira()),
    "bare": Case(_AT + _NEEDED, "bare", _jira()),
    "empty values": Case(_AT + _NEEDED, "empty values", _jira()),
}

GLOBAL = "jira_api_url: http://127.0.0.1:{port}/rest/api/2/"
VARYING = ("^user-agent: (.*)",)
INTENDED = {
    "long": ("body.fields.summary", "body.fields.description"),
    "every option": ("body.fields.labels", "body.fields.labels[0]"),
}


def in_common(step: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Leave out that amfast reads an issue before it trusts the search, and updates fields only if they change.

    ``tests/unit/receivers/test_jira_service.py`` tests both.
    """
    found = []
    for event in step:
        if event["request"].startswith("PUT "):
            texts = {
                n: one
                for n, one in event["body"].get("fields", {}).items()
                if n in ("summary", "description")
            }
            found += [event | {"body": texts}] if texts else []
        elif "?fields=" not in event["request"]:
            found.append(event)
    return found
