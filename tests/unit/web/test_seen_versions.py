"""Two people change one silence at two nodes, and the later one names what they saw. On virtual time."""

from collections.abc import Iterator
from copy import replace
from typing import Any

import pytest

from amfast.model.timestamp import NS, Time, format_ms, parse_rfc3339
from amfast.mute.stored_silences import record_of
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
DAILY = {"amfast_repeat": "daily 08:05-09:00 UTC"}
type Json = dict[str, Any]


@pytest.fixture
def nodes() -> Iterator[Nodes]:
    with Nodes(CONFIG, nodes=2).without_probes() as nodes:
        yield nodes


def read(nodes: Nodes, silence_id: str, node: int = 0) -> Json:
    silence: Json = nodes.get(f"silence/{silence_id}", node)
    return silence


def shown(nodes: Nodes, for_s: float = 3600, from_s: float = 0) -> Json:
    """A silence that both nodes have."""
    silence_id = nodes.silence("job=db", from_s=from_s, for_s=for_s)
    nodes.pass_s(5)
    return read(nodes, silence_id)


def version(silence: Json) -> str:
    return f"{silence['id']}@{parse_rfc3339(silence['updatedAt']).ns}/{silence['status']['state']}"


def after(nodes: Nodes, seconds: int) -> str:
    return format_ms(Time(nodes.nodes[0].now_ns() + seconds * NS))


def outcome(nodes: Nodes, method: str, path: str, value: object, seen: str, node: int = 0) -> str:
    response, _ = nodes.exchange(method, path, value, node, seen)
    return f"{response.status} {dict(response.headers).get('Amfast-Error', '')}".strip()


def save(nodes: Nodes, silence: Json, node: int = 0, **changes: object) -> str:
    return outcome(nodes, "POST", "/silences", silence | changes, version(silence), node)


def holding(nodes: Nodes, node: int = 0) -> list[Json]:
    return [one for one in nodes.get("silences", node) if one["status"]["state"] != "expired"]


def lose_gossip_of(nodes: Nodes, node: int) -> None:
    nodes.nodes[node].app.silences.on_change = lambda _record: None


@pytest.mark.parametrize("deed", ["extends", "narrows", "expires"])
def test_a_colleagues_change_stays_even_at_a_node_that_gossip_has_not_told(nodes: Nodes, deed: str) -> None:
    silence = shown(nodes)
    lose_gossip_of(nodes, 1)
    if deed == "expires":
        nodes.expire(silence["id"], node=1)
    elif deed == "extends":
        assert save(nodes, silence, 1, endsAt=after(nodes, 86_400)) == "200"
    else:
        host = {"name": "host", "value": "a", "isRegex": False}
        assert save(nodes, silence, 1, matchers=[*silence["matchers"], host]) == "200"
    theirs = holding(nodes, 1)
    assert holding(nodes) == [silence]
    assert save(nodes, silence, comment="corrected") == "412 changed"
    assert outcome(nodes, "DELETE", f"/silence/{silence['id']}", None, version(silence)) == "412 changed"
    assert holding(nodes) == theirs


def test_a_client_that_names_nothing_overwrites_as_with_alertmanager(nodes: Nodes) -> None:
    silence = shown(nodes)
    assert save(nodes, silence, endsAt=after(nodes, 86_400)) == "200"
    assert nodes.request("POST", "/silences", silence)[0] == 200
    assert holding(nodes)[0]["endsAt"] == silence["endsAt"]


def test_a_node_fetches_the_version_that_it_lacks_and_says_so_if_it_cannot(nodes: Nodes) -> None:
    lose_gossip_of(nodes, 0)
    silence = shown(nodes)
    heal = nodes.cut_off(1)
    assert save(nodes, silence, 1, comment="corrected") == "412 behind"
    heal()
    assert save(nodes, silence, 1, comment="corrected") == "200"


def test_a_member_that_does_not_answer_holds_up_no_change(nodes: Nodes) -> None:
    silence = shown(nodes)
    nodes.cut_off(1)
    began_s = nodes.now_s
    assert save(nodes, silence, comment="corrected") == "200"
    assert nodes.now_s - began_s < 1


def test_a_change_is_seen_although_the_one_before_came_from_a_clock_that_is_ahead(nodes: Nodes) -> None:
    silence = shown(nodes)
    store = nodes.nodes[0].app.silences
    stored = store.get(silence["id"])
    assert stored is not None
    ahead = replace(stored, updated_at_ns=(stored.updated_at_ns // NS + 60) * NS)
    nodes.loop.at(nodes.loop.now_us, lambda: store.merge(record_of(ahead, ahead.ends_at_ns).data))
    nodes.pass_s(1)
    silence = read(nodes, silence["id"])
    assert save(nodes, silence, comment="first") == "200"
    assert save(nodes, silence, comment="second") == "412 changed"


def test_a_silence_that_has_begun_is_changed_and_one_that_has_run_out_is_not_revived(nodes: Nodes) -> None:
    silence = shown(nodes, from_s=10, for_s=20)
    nodes.pass_s(10)
    assert save(nodes, silence, comment="corrected") == "200"
    silence = read(nodes, silence["id"])
    nodes.pass_s(30)
    assert save(nodes, silence, endsAt=after(nodes, 600)) == "412 changed"


@pytest.mark.parametrize("has_id", [True, False])
def test_an_ended_silence_is_made_again_once_unless_the_first_copy_is_named(
    nodes: Nodes, has_id: bool
) -> None:
    silence = shown(nodes)
    nodes.expire(silence["id"])
    ended = read(nodes, silence["id"])
    again = ended | {"endsAt": after(nodes, 600), "id": ended["id"] if has_id else ""}
    assert outcome(nodes, "POST", "/silences", again, version(ended)) == "200"
    assert outcome(nodes, "POST", "/silences", again, version(ended)) == "412 exists"
    (copy,) = holding(nodes)
    later = again | {"startsAt": after(nodes, 700), "endsAt": after(nodes, 800)}
    assert outcome(nodes, "POST", "/silences", later, version(ended)) == "200"
    assert outcome(nodes, "POST", "/silences", again, f"{version(ended)},{version(copy)}") == "200"


def test_a_form_that_is_sent_again_after_its_answer_was_lost_makes_no_second_silence(nodes: Nodes) -> None:
    again = shown(nodes) | {"id": "", "endsAt": after(nodes, 3600)}
    assert outcome(nodes, "POST", "/silences", again, "none") == "412 exists"


@pytest.mark.parametrize(("from_s", "for_s"), [(0, 600), (1800, 7200)], ids=["ends early", "begins late"])
def test_a_twin_that_leaves_a_part_of_the_time_open_refuses_nothing(
    nodes: Nodes, from_s: int, for_s: int
) -> None:
    wanted = shown(nodes, for_s, from_s) | {
        "id": "",
        "startsAt": after(nodes, 0),
        "endsAt": after(nodes, 3600),
    }
    assert outcome(nodes, "POST", "/silences", wanted, "none") == "200"


def test_whoever_names_one_twin_by_its_id_adds_theirs_even_if_it_was_edited(nodes: Nodes) -> None:
    twin, _ = shown(nodes), shown(nodes)
    assert save(nodes, twin, comment="corrected") == "200"
    assert outcome(nodes, "POST", "/silences", twin | {"id": ""}, twin["id"]) == "200"


def next_window(nodes: Nodes) -> Json:
    annotations = DAILY | {"amfast_until": after(nodes, 30 * 86_400)[:10]}
    matchers = [{"name": "job", "value": "db", "isRegex": False}]
    posted = {"matchers": matchers, "createdBy": "ada", "comment": "backup", "annotations": annotations}
    silence_id = nodes.request("POST", "/silences", posted)[1]["silenceID"]
    nodes.pass_s(5)
    return read(nodes, silence_id)


def test_two_people_who_skip_the_same_window_skip_one(nodes: Nodes) -> None:
    window = next_window(nodes)
    skip = "POST", "/series/skip", {"id": window["id"]}, version(window)
    assert [outcome(nodes, *skip, node) for node in (0, 1)] == ["200", "412 changed"]


def test_a_window_that_has_begun_is_no_longer_the_next_one(nodes: Nodes) -> None:
    window = next_window(nodes)
    nodes.pass_s(300)
    assert outcome(nodes, "POST", "/series/skip", {"id": window["id"]}, version(window)) == "412 changed"


@pytest.mark.parametrize("seen", ["yesterday", ",".join(["0" * 36] * 65)], ids=["no id", "too many"])
def test_a_condition_that_cannot_be_read_is_not_taken_for_none(nodes: Nodes, seen: str) -> None:
    assert outcome(nodes, "POST", "/silences", shown(nodes), seen) == "400"
