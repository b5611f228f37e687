"""The rules for silences in ``amfast.yml``."""

from typing import Any

import pytest

from amfast._ext.codec.pb import encode_silence
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.mute.silences import Silences
from tests.support.nodes import Nodes
from tests.unit.oncall.silence_settings import CONFIG, FAR, RULES


def post(nodes: Nodes, name: str, value: str, operator: str = "=", **fields: str) -> tuple[int, Any]:
    matcher = {"name": name, "value": value, "isRegex": "~" in operator, "isEqual": "!" not in operator}
    times = {"startsAt": "2027-01-15T08:00:00Z", "endsAt": "2027-02-14T08:00:30Z"}
    body = {"matchers": [matcher], "createdBy": "a", "comment": "", **times, **fields}
    return nodes.request("POST", "/silences", body)


@pytest.mark.parametrize(
    ("name", "operator", "value", "status"),
    [
        ("alertname", "=", "Disk", 200),
        ("instance", "=~", "db.*", 200),
        ("severity", "=", "warning", 400),
        ("alertname", "=~", ".+", 400),
        ("alertname", "=~", "[A-Z].*", 400),
        ("alertname", "!=", "Disk", 400),
        ("instance", "!~", "db.*", 400),
    ],
)
def test_a_silence_has_to_name_a_value_of_one_of_the_labels(
    name: str, operator: str, value: str, status: int
) -> None:
    with Nodes(CONFIG, extra=RULES) as nodes:
        answer = post(nodes, name, value, operator)
        assert (answer[0], "must_name_one_of" in answer[1]) == (status, status == 400)


def test_a_silence_that_is_too_long_is_refused_with_the_rule_also_as_an_edit_or_acknowledgement() -> None:
    with Nodes(CONFIG, extra=RULES) as nodes:
        assert post(nodes, "alertname", "A", endsAt="2027-02-15T08:00:30Z") == (
            400,
            "a silence may last at most 30d here, and this one would last 31d (silences.max_duration in amfast.yml)",
        )
        silence_id = post(nodes, "alertname", "A")[1]["silenceID"]
        assert post(nodes, "alertname", "B", id=silence_id, endsAt=FAR)[0] == 400
        nodes.post({"alertname": "C"})
        assert (
            nodes.request("POST", "/acknowledgements?filter=alertname=C", {"createdBy": "a", "atMost": "1y"})[
                0
            ]
            == 400
        )
        assert [one["status"]["state"] for one in nodes.request("GET", "/silences")[1]] == ["active"]


async def merge(silences: Silences, data: bytes) -> None:
    assert silences.merge(data) == 1


def test_what_a_peer_sends_is_taken_and_may_be_shortened_and_a_reload_lifts_the_rules() -> None:
    with Nodes(CONFIG, extra=RULES) as nodes:
        now_ns, silence_id = nodes.nodes[0].now_ns(), "7d0c5a4e-52b1-4c0e-9d7b-6f0a3c1e8b42"
        ends_ns = now_ns + 1000 * 86_400 * NS
        broad = Silence(
            silence_id, ((MatcherSpec(0, "team", "a"),),), now_ns, ends_ns, now_ns - 1, "go", "", {}
        )
        nodes._within(0, merge(nodes.nodes[0].app.silences, encode_silence(broad, ends_ns)))
        stored = nodes.request("GET", f"/silence/{silence_id}")[1]
        assert nodes.request("POST", "/silences", stored | {"endsAt": FAR}) == (
            200,
            {"silenceID": silence_id},
        )
        assert post(nodes, "team", "b", endsAt=FAR)[0] == 400
        nodes.extra = ""
        nodes.reload()
        assert post(nodes, "team", "b", endsAt=FAR)[0] == 200
