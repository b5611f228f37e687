"""Which unusual answers count as a delivery: amfast takes all that Alertmanager takes, and more."""

import json
from collections import Counter
from contextlib import closing
from pathlib import Path

import pytest

from tests.support import odd_answers
from tests.support.reference import OurAlertmanager, ReferenceAlertmanager, StableAlertmanager
from tests.support.sink import Answer, Sink
from tests.support.waiting import wait_until

REFUSAL = {"a refusal": b"HTTP/1.1 400 X\r\nContent-Length: 0\r\n\r\n"}


@pytest.mark.parametrize(
    ("program", "taken"),
    [(StableAlertmanager, odd_answers.TAKEN_BY_GO), (OurAlertmanager, odd_answers.ALL)],
    ids=["alertmanager", "amfast"],
)
def test_a_notification_is_sent_once_however_oddly_the_server_confirms_it(
    program: type[ReferenceAlertmanager], taken: dict[str, bytes], tmp_path: Path
) -> None:
    answers = list((taken | REFUSAL).items())
    requests: Counter[str] = Counter()

    def answer(path: str, _body: bytes) -> Answer:
        name, raw = answers[int(path[1:])]
        requests[name] += 1
        return Answer(raw=raw)

    with closing(Sink(answer=answer)) as sink:
        hooks = [{"url": sink.url(f"/{number}")} for number in range(len(answers))]
        route = {"receiver": "all", "group_wait": "0s", "group_interval": "200ms"}
        config = {"route": route, "receivers": [{"name": "all", "webhook_configs": hooks}]}
        with program(tmp_path, json.dumps(config)) as node:
            node.post_alerts([{"labels": {"alertname": "X"}}])
            wait_until(lambda: requests["a refusal"] >= 3 and len(requests) == len(answers))
    assert {name: requests[name] for name in taken} == dict.fromkeys(taken, 1)
