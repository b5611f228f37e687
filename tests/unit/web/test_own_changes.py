"""A client changes a silence at one node, and asks another that gets the gossip late. On virtual time."""

import json
from typing import Literal

from amfast.matching.matcher import MatcherMode
from amfast.web.api.own_changes import OwnChanges
from amfast.web.api.silences import SilencesApi
from amfast.web.message import Response, WebRequest, parse_target
from amfast.web.ports import ClusterStatus
from tests.support.alert_side import AlertSide
from tests.support.virtual import VirtualClock, run_virtual


class SilencesNode:
    def __init__(self, clock: VirtualClock) -> None:
        self.status: Literal["ready", "settling"] = "ready"
        self.silences = AlertSide(clock).silences
        api = SilencesApi(self.silences, clock, next(iter(MatcherMode)))
        wrap = OwnChanges(self.silences, self, clock).wrap  # type: ignore[arg-type]
        self._handlers = {"GET": wrap(api.get_one), "POST": wrap(api.post), "DELETE": wrap(api.delete)}

    def cluster(self) -> ClusterStatus:
        return ClusterStatus("a", self.status, ())

    async def ask(self, method: str, silence_id: str, after: str, body: bytes = b"") -> Response:
        headers = [(b"amfast-after", after.encode())] if after else []
        request = WebRequest(method, parse_target(f"/{silence_id}".encode()), headers)
        request.body = body
        result = self._handlers[method](request)
        return result if isinstance(result, Response) else await result

    async def silence(self, host: str, old_id: str = "") -> tuple[str, str]:
        """Return the id and the versions."""
        fields = {
            "id": old_id,
            "matchers": [{"name": "host", "value": host, "isRegex": False}],
            "startsAt": "2001-01-01T00:00:00Z",
            "endsAt": "2100-01-01T00:00:00Z",
            "createdBy": "ada",
            "comment": "work",
        }
        response = await self.ask("POST", "", "none", json.dumps(fields).encode())
        return json.loads(response.body)["silenceID"], dict(response.headers)["Amfast-Changed"]


def pair(clock: VirtualClock, delay_s: float) -> tuple[SilencesNode, SilencesNode]:
    first, second = SilencesNode(clock), SilencesNode(clock)
    first.silences.on_change = lambda record: clock.call_later(delay_s, lambda: second.silences.merge(record))
    second.silences.on_change = lambda record: clock.call_later(delay_s, lambda: first.silences.merge(record))
    return first, second


def state_in(response: Response) -> str:
    assert "Amfast-Behind" not in dict(response.headers)
    return json.loads(response.body)["status"]["state"]


def test_a_silence_can_be_undone_at_another_node_and_has_then_ended_at_the_first() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, 0.2)
        silence_id, versions = await first.silence("a")
        assert (await second.ask("DELETE", silence_id, "")).status == 404, "other clients do not wait"
        undone = await second.ask("DELETE", silence_id, versions)
        assert (
            state_in(await first.ask("GET", silence_id, dict(undone.headers)["Amfast-Changed"])) == "expired"
        )

    run_virtual(main)


def test_an_edit_names_the_silence_that_it_replaces_too() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, 0.2)
        old_id, _ = await first.silence("a")
        new_id, versions = await first.silence("b", old_id)
        assert old_id in versions
        assert state_in(await second.ask("GET", new_id, versions)) == "active"

    run_virtual(main)


def test_a_node_that_is_cut_off_or_has_just_started_answers_and_says_that_it_is_behind() -> None:
    async def main(clock: VirtualClock) -> None:
        first, second = pair(clock, 60)
        silence_id, versions = await first.silence("a")
        first.status = "settling"
        for node, after, status in ((second, versions, 404), (first, "", 200)):
            response = await node.ask("GET", silence_id, after)
            assert (response.status, dict(response.headers)["Amfast-Behind"]) == (status, "true")

    run_virtual(main)


def test_versions_that_cannot_be_read_are_not_waited_for() -> None:
    async def main(clock: VirtualClock) -> None:
        node = SilencesNode(clock)
        silence_id, _ = await node.silence("a")
        assert state_in(await node.ask("GET", silence_id, f"@,{silence_id}@soon,x@1")) == "active"

    run_virtual(main)
