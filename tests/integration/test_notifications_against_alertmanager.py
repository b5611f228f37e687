"""The same alerts at Alertmanager and at amfast: every request to a webhook is compared byte for byte.

Debian's 0.25 is the partner unless ``AMFAST_ALERTMANAGER`` names another binary.
"""

import re
from contextlib import closing
from pathlib import Path

from tests.support.partners import go_program, versions_of
from tests.support.reference import OurAlertmanager, ReferenceAlertmanager
from tests.support.sink import Sink

CONFIG = """
route:
  receiver: nobody
  group_wait: 0s
  group_interval: 100ms
  routes: [{receiver: team, matchers: ['alertname=~"D.*"', 'job!="x"'], group_by: [site]}]
receivers: [{name: nobody}, {name: team, webhook_configs: [{url: 'URL'}]}]
"""
HOSTS = ("disk is\nfull", "Größe 東京🔥", 'a"b\\c<&>')
NEWER_FIELDS = {(0, 33): r'"notification_reason":"[a-z ]+",', (0, 34): r'"routeLabels":\{\},'}
"""Fields that an older Alertmanager may not write, by the first version that was seen to have them."""


def alert(number: int) -> dict[str, object]:
    return {
        "labels": {"alertname": "Down", "site": 'Zürich "<1>"', "host": HOSTS[number], "job": "api" * number},
        "annotations": {"summary": "<b>größer</b> & \u2028 mehr", "note": f'tab\t"{number}"\n', "empty": ""},
        "startsAt": f"2024-02-29T10:0{number}:00Z",
        "generatorURL": "http://prometheus.example/graph?a=1&b=2",
    }


def bodies(program: type[ReferenceAlertmanager], folder: Path) -> list[str]:
    """The alerts fire one after the other, and then resolve one after the other."""
    firing = [alert(number) for number in range(len(HOSTS))]
    steps = [*firing, *(one | {"endsAt": "2024-02-29T11:00:30.25Z"} for one in firing)]
    with closing(Sink()) as sink, closing(program(folder, CONFIG.replace("URL", sink.url()))) as node:
        for count, step in enumerate(steps, 1):
            node.post_alerts([step])
            sink.posts(count)
        return [body.decode() for _, body in sink.posts()]


def test_a_webhook_gets_the_same_bytes_throughout_the_life_of_a_group(tmp_path: Path) -> None:
    version, _ = versions_of(go_program())
    newer = re.compile("|".join(field for first, field in NEWER_FIELDS.items() if version < first))
    theirs, ours = (
        [newer.sub("", body) for body in bodies(program, tmp_path / program.__name__)]
        for program in (ReferenceAlertmanager, OurAlertmanager)
    )
    assert ours == theirs
