"""Where no default can replace a broken template, the attempt fails for good, and the fallback is notified."""

import json
from pathlib import Path

import pytest
import yaml

from tests.support.aws import environment
from tests.support.every_kind import entry
from tests.support.services import storm
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock, run_virtual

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

    async def main(clock: VirtualClock) -> Hook:
        sms, service = Hook(), storm.services(lambda: clock.elapsed_s).get(kind, Hook())
        services = {"sms": sms, "127.0.0.1": service, "api.pushover.net": service}
        async with DeliveryCluster(
            clock, config, services, extra="receivers: {team: {fallback: sms}}"
        ) as cluster:
            cluster.post({"i": "a"})
            await clock.sleep(5)
        assert service.arrived == []
        return sms

    (arrival,) = run_virtual(main).arrived
    assert key in arrival.message["routeLabels"]["amfast_fallback_reason"]
