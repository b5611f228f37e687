"""How long until a silence set at one of three nodes is seen at both others, through the HTTP API of real processes."""

import argparse
import http.client
import json
import random
import statistics
import time
from datetime import UTC, datetime, timedelta

from processes import NAMES, Machine, MeasuredNode, kinds, status, wait_for, wait_for_members

POLL_EVERY_S = 0.002
TIMEOUT_S = 10.0


class Api:
    """One connection to a node that stays open, so that asking costs little."""

    def __init__(self, node: MeasuredNode) -> None:
        self._connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=10)

    def set_silence(self, number: int) -> str:
        now = datetime.now(UTC)
        silence = {
            "matchers": [{"name": "case", "value": str(number), "isRegex": False, "isEqual": True}],
            "startsAt": now.isoformat(),
            "endsAt": (now + timedelta(hours=1)).isoformat(),
            "createdBy": "bench",
            "comment": "seen everywhere?",
        }
        headers = {"Content-Type": "application/json"}
        self._connection.request("POST", "/api/v2/silences", json.dumps(silence), headers)
        return str(json.loads(self._connection.getresponse().read())["silenceID"])

    def has(self, silence_id: str) -> bool:
        self._connection.request("GET", f"/api/v2/silence/{silence_id}")
        answer = self._connection.getresponse()
        answer.read()
        return answer.status == http.HTTPStatus.OK


def seconds_until_seen(setter: Api, peers: list[Api], number: int) -> float:
    """The time until the last of the other nodes shows a silence. Raises TimeoutError."""
    silence_id = setter.set_silence(number)
    set_at_s = time.monotonic()
    unseen = list(peers)
    while unseen:
        unseen = [api for api in unseen if not api.has(silence_id)]
        if time.monotonic() - set_at_s > TIMEOUT_S:
            raise TimeoutError(f"silence {number} was not seen everywhere within {TIMEOUT_S} seconds")
        if unseen:
            time.sleep(POLL_EVERY_S)
    return time.monotonic() - set_at_s


def row(kind: str, silences: int) -> str:
    chance = random.Random(1)
    with Machine() as machine:
        nodes = [machine.node(kind)]
        nodes += [machine.node(kind, [nodes[0].gossip_address]) for _ in range(2)]
        wait_for_members(nodes, 3)
        wait_for(lambda: all(status(node)["status"] == "ready" for node in nodes), 60)
        apis = [Api(node) for node in nodes]
        delays_s = []
        for number in range(silences):
            setter = apis[number % 3]
            delays_s.append(seconds_until_seen(setter, [api for api in apis if api is not setter], number))
            time.sleep(chance.uniform(0.1, 0.5))  # at any point of the gossip interval
    milliseconds = sorted(1000 * seconds for seconds in delays_s)
    median = statistics.median(milliseconds)
    p95 = milliseconds[int(0.95 * len(delays_s))]
    return f"| {NAMES[kind]} | {median:.0f} ms | {p95:.0f} ms | {milliseconds[-1]:.0f} ms |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--silences", type=int, default=30)
    flags = parser.parse_args()
    print("| | median | 95 of 100 within | all within |\n| --- | ---: | ---: | ---: |")
    for kind in kinds():
        print(row(kind, flags.silences))


if __name__ == "__main__":
    main()
