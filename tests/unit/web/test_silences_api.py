"""The list of silences, of which there may be thousands."""

import asyncio
import json
import random

from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.runtime.slices import STEP_BYTES, STEP_ITEMS
from amfast.web.message import Response, WebRequest, parse_target
from tests.support.seed import SEED
from tests.support.states import silencing
from tests.support.web import RealClock, StandIns, make_site


def ask(site: object, path: str) -> Response | asyncio.Future[Response]:
    return site.handle(WebRequest("GET", parse_target(path.encode()), []))


def test_many_silences_are_gone_through_and_written_in_slices() -> None:
    stand_ins = StandIns(RealClock())
    site, now_ns = make_site(stand_ins), RealClock().now_ns()
    count = 50 * STEP_ITEMS
    rng = random.Random(SEED)
    for number in range(count):
        matchers = ((MatcherSpec(0, "a", str(number % 7)), MatcherSpec(1, "b", "x.*")),)
        end_ns = now_ns + rng.randrange(100, 10_000) * NS
        stand_ins.silences.set(Silence("", matchers, now_ns, end_ns, 0, "me", "why", {}))

    async def whole(path: str) -> tuple[list[dict[str, object]], list[int]]:
        answer = ask(site, path)
        response = answer if isinstance(answer, Response) else await answer
        portions = [response.body] if response.parts is None else list(response.parts)
        return json.loads(b"".join(portions)), [len(portion) for portion in portions]

    everything, sizes = asyncio.run(whole("/api/v2/silences"))
    ends = [one["endsAt"] for one in everything]
    assert len(ends) == count
    assert ends == sorted(ends), SEED
    assert max(sizes) < 2 * STEP_BYTES
    some, _ = asyncio.run(whole("/api/v2/silences?filter=a=3"))
    assert len(some) == len(range(3, count, 7))


def test_a_silence_for_very_many_hosts_is_taken_in_slices() -> None:
    stand_ins = StandIns(RealClock())
    site = make_site(stand_ins)
    hosts = "|".join(f"host-{number:05}" for number in range(20_000))

    async def post(pattern: str) -> tuple[Response, int]:
        matcher = {"name": "instance", "value": pattern, "isRegex": True}
        times = {"startsAt": "2026-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z"}
        body = json.dumps({"matchers": [matcher], "comment": "c", "createdBy": "me", **times}).encode()
        head = [(b"content-type", b"application/json")]
        answer = site.handle(WebRequest("POST", parse_target(b"/api/v2/silences"), head, body))
        asked, turns = asyncio.ensure_future(answer), 0
        while not asked.done():
            await asyncio.sleep(0)
            turns += 1
        return asked.result(), turns

    def is_silenced(instance: str) -> bool:
        return bool(silencing(stand_ins.silences, {"instance": instance}))

    response, turns = asyncio.run(post(f"({hosts}):[0-9]+"))
    assert response.status == 200
    assert turns > 20
    assert is_silenced("host-12345:9100")
    assert not is_silenced("host-20000:9100")
    response, _ = asyncio.run(post(f"({hosts}):[0-9"))
    assert response.status == 400
    assert b"missing closing ]" in response.body
