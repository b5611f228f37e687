"""Runs the examples of docs/reference/commands.md against a node with fixed answers.

``python -m tests.support.tool_page`` writes what they print into the page.
"""

import contextlib
import io
import os
import re
import shlex
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.parse import parse_qs, urlsplit

from amfast.matching.matcher import MatcherMode, parse_matcher
from amfast.model.timestamp import Time, parse_rfc3339
from amfast.model.version import API_VERSION
from amfast.programs.tool.__main__ import main
from tests.support.amtool import NEW_ID, CannedNode

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "commands.md"
NOW = "2026-03-14T03:20:00.000Z"
CONFIG = """\
route:
  receiver: team
  routes:
  - matchers: [team="db"]
    receiver: db
    routes:
    - matchers: [severity="page"]
      receiver: pager
      continue: true
    - matchers: [severity=~"page|ticket"]
  - matchers: [team="web"]
    receiver: web
receivers: [{name: team}, {name: db}, {name: web}, {name: pager}]
"""
WRONG = """\
route:
  reciever: team
  group_wait: 30
receivers: [{name: team}]
"""


def _alert(name: str, instance: str, state: str, at: str, summary: str) -> dict[str, Any]:
    return {
        "annotations": {"summary": summary},
        "endsAt": "2026-03-14T03:24:10.000Z",
        "fingerprint": "802541b7e18dad8b",
        "receivers": [{"name": "db"}],
        "startsAt": f"2026-03-14T{at}.000Z",
        "status": {"inhibitedBy": [], "mutedBy": [], "silencedBy": [], "state": state},
        "updatedAt": "2026-03-14T03:19:10.000Z",
        "labels": {"alertname": name, "instance": instance},
    }


SAYS = {
    "alerts": [
        _alert("HostDown", "db1", "active", "02:58:10", "db1 does not answer"),
        _alert("DiskFull", "db2", "active", "03:04:40", "No space is left in 4 hours"),
        _alert("BackupLate", "db1", "suppressed", "00:30:00", "No backup of db1 for a day"),
    ],
    "silences": [
        {
            "id": NEW_ID,
            "status": {"state": "active"},
            "updatedAt": "2026-03-14T03:01:00.000Z",
            "comment": "New disks",
            "createdBy": "ops",
            "endsAt": "2026-03-14T05:01:00.000Z",
            "matchers": [{"isEqual": True, "isRegex": False, "name": "alertname", "value": "HostDown"}],
            "startsAt": "2026-03-14T03:01:00.000Z",
        }
    ],
    "status": {
        "cluster": {
            "name": "am1",
            "peers": [{"address": f"10.0.0.{number}:9094", "name": f"am{number}"} for number in (1, 2, 3)],
            "status": "ready",
        },
        "config": {"original": CONFIG},
        "uptime": "2026-03-01T00:00:00.000Z",
        "versionInfo": {"version": API_VERSION},
    },
    "cluster": {
        "absent": [{"address": "10.0.0.3:9094", "name": "am3", "state": "lost"}],
        "health": "failing",
        "members": [
            {
                "address": f"10.0.0.{position + 1}:9094",
                "name": f"am{position + 1}",
                "position": position,
                "report": {
                    "configHash": 90210593731541,
                    "peerWaitSeconds": 15 * position,
                    "version": "0.8.0",
                },
            }
            for position in (0, 1)
        ],
        "problems": [
            {"kind": "lost", "text": "am3 (10.0.0.3:9094) has been lost since 2026-03-14T03:03:35.377Z"},
            {
                "kind": "reload",
                "text": "am2 failed to reload at 2026-03-14T03:01:12.204Z and runs an earlier configuration: "
                "alertmanager.yml:2:13: route.receiver: there is no receiver named 'pgaer'",
            },
        ],
        "unknown": [],
    },
}

ACKNOWLEDGEMENT = {
    "alerts": 1,
    "createdBy": "ops",
    "endsAt": "2026-03-14T05:20:00.000Z",
    "matchers": ['alertname="HostDown"', 'instance="db1"'],
    "leftOut": {},
    "notNotified": {"alerts": 0, "examples": [], "receivers": []},
    "replaces": [],
}


class _ListingNode(CannedNode):
    """Lists the alerts that are asked for."""

    def _answer(self, method: str, target: str, body: bytes) -> tuple[int, Any]:
        status, value = super()._answer(method, target, body)
        if "/acknowledgements?" in target:
            return 200, [ACKNOWLEDGEMENT]
        if "/alerts?" in target:
            asked = parse_qs(urlsplit(target).query)
            matchers = [parse_matcher(text, MatcherMode.FALLBACK) for text in asked.get("filter", ())]
            value = [
                alert
                for alert in value
                if all(matcher.matches_labels(alert["labels"]) for matcher in matchers)
                and (
                    "active" not in asked
                    or (alert["status"]["state"] == "active") == (asked["active"] == ["true"])
                )
            ]
        return status, value


def filled(page: str) -> str:
    """The page with what its examples print now."""
    with tempfile.TemporaryDirectory() as folder, _ListingNode(SAYS) as node, contextlib.chdir(folder):
        Path("alertmanager.yml").write_text(CONFIG)
        Path("new.yml").write_text(WRONG)
        with patch.dict(os.environ, HOME=folder, TZ="UTC"), patch("amfast.programs.tool.times.now", _now):
            return re.sub(
                r"^```console\n(.*?)^```\n",
                lambda block: f"```console\n{''.join(_printed(block[1], node.url))}```\n",
                page,
                flags=re.DOTALL | re.MULTILINE,
            )


def _now() -> Time:
    return parse_rfc3339(NOW)


def _printed(block: str, url: str) -> Iterator[str]:
    """Each command, and what it prints, blanks at the ends of lines left out."""
    for line in re.findall(r"^\$ .*\n", block, re.MULTILINE):
        yield line
        typed, _, file = line[2:].strip().partition(" > ")
        out = io.TextIOWrapper(io.BytesIO(), write_through=True)
        out.isatty = lambda file=file: not file
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(out):
            main(
                [
                    *shlex.split(typed)[1:],
                    *([] if "--config.file" in typed else [f"--alertmanager.url={url}"]),
                ]
            )
        text = out.buffer.getvalue().decode()  # type: ignore[attr-defined]  # it is that of BytesIO
        if file:
            Path(file).write_text(text)
        else:
            yield re.sub(r" +$", "", text, flags=re.MULTILINE).rstrip("\n") + "\n" * bool(text.strip())


if __name__ == "__main__":
    PAGE.write_text(filled(PAGE.read_text()))
