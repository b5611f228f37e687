"""The list of silences, of which there may be thousands."""

import asyncio
import json
import random
from copy import replace

import pytest

from amfast.matching.matcher import MatcherMode
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.runtime.slices import STEP_BYTES, STEP_ITEMS
from amfast.web.api.etags import tagging
from amfast.web.api.silences import SilencesApi
from amfast.web.message import Response, WebRequest, parse_target
from tests.support.seed import SEED
from tests.support.silences import build, wish
from tests.support.states import silencing
from tests.support.virtual import VirtualClock, run_virtual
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


@pytest.mark.parametrize("count", [3, 1000, 3000], ids=["whole", "begun whole", "streamed"])
def test_a_list_has_another_tag_after_each_change_and_decodes_no_silence(count: int) -> None:
    async def main(clock: VirtualClock) -> None:
        silences = build(clock)
        handler = SilencesApi(silences, clock, MatcherMode.FALLBACK).get
        ids = [silences.set(wish(clock, ends_s=9000, comment="<" * 20)) for _ in range(count - 1)]
        ids.append(silences.set(wish(clock, starts_s=10, ends_s=20)))
        tag = '"none"'

        async def poll() -> Response:
            request = WebRequest("GET", parse_target(b"/"), [(b"if-none-match", tag.encode())])
            answer = tagging(handler, tag)(request)
            return answer if isinstance(answer, Response) else await answer

        async def expect_news(listed: int) -> None:
            nonlocal tag
            response = await poll()
            assert len(json.loads(b"".join(response.parts or [response.body]))) == listed
            tag = dict(response.headers)["ETag"]
            assert (await poll()).status == 304

        await expect_news(count)
        assert all(silences.shown_record(silence_id).silence is None for silence_id in ids)
        for seconds, listed in ((10, count), (10, count), (3600, count - 1)):  # It begins, ends, and goes.
            await clock.sleep(seconds)
            await expect_news(listed)
        silences.set(replace(silences.get(ids[0]), comment="edited"))
        await expect_news(count - 1)
        silences.expire(ids[1])
        await expect_news(count - 1)

    run_virtual(main)
