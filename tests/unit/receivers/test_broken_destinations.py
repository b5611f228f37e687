"""Where no default can replace a broken template, the attempt fails for good, and the fallback is notified."""

import json
from pathlib import Path

import pytest
import yaml

from tests.support.aws import environment
from tests.support.every_kind import entry
from tests.support.nodes import Nodes
from tests.support.services import storm
from tests.support.services.hook import Hook

KEYS = [
    ("email", "to"),
    ("email", "from"),
    ("jira", "project"),
    ("opsgenie", "api_key"),
    ("pushover", "user_key"),
    ("rocketchat", "channel"),
    ("sns", "topic_arn"),
    ("webex", "room_id"),
    ("webhook", "payload"),
    ("webhook", "url"),
    ("wechat", "to_user"),
]


@pytest.mark.parametrize(
    "template", ["{{ .Labels.team }}", "{{ .CommonLabels.none }}"], ids=["broken", "blank"]
)
@pytest.mark.parametrize(("kind", "key"), KEYS)
def test_the_fallback_is_notified_at_once_and_the_reason_names_the_key(
    kind: str, key: str, template: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)
    settings = yaml.safe_load("{" + entry(kind, 1, "") + "}") | {key: template}
    receivers = [
        {"name": "team", f"{kind}_configs": [settings]},
        {"name": "sms", "webhook_configs": [{"url": "http://sms/"}]},
    ]
    config = json.dumps({"route": {"receiver": "team", "group_wait": "0s"}, "receivers": receivers})

    with Nodes(config, extra="receivers: {team: {fallback: sms}}") as nodes:
        sms = nodes.serve("sms", Hook)
        service = nodes.serve("127.0.0.1", lambda now_s: storm.services(now_s).get(kind, Hook()))
        nodes.hosts["api.pushover.net"] = nodes.hosts["127.0.0.1"]
        nodes.post({"i": "a"})
        nodes.pass_s(5)
    assert service.arrived == []
    (arrival,) = sms.arrived
    assert key in arrival.message["routeLabels"]["amfast_fallback_reason"]
