"""What integrations keep in the log, as Alertmanager writes it and as it goes from one notification to the next."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast._ext.codec import pb
from amfast.model.notification import Notification, NotifyError
from amfast.notify.log.receiver_data import texts_in, with_texts
from tests.support.alerts import alert
from tests.support.official_records import OFFICIAL, texts
from tests.support.pipelines import FakeIntegration, PipelineNode
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual

FROM_GO = bytes.fromhex(
    "ba010aa9010a057b7d3a7b7d120d0a047465616d1205736c61636b2a0c08b2d796d90610a8fdb4da02320201023a0103420b0a05"
    "656d70747912020a0042160a0775706461746573120b10fdffffffffffffffff0142120a057368617265120919000000000000e0"
    "3f421f0a08746872656164547312130a11313530333433353935362e30303032343742180a096368616e6e656c4964120b0a0943"
    "314839524553474c42080a0012040a02c3bc120c08b293f7b81210a8fdb4da02"
)
"""An entry that a program wrote with the types of Alertmanager 0.34."""
FROM_GO_TEXTS = {"threadTs": "1503435956.000247", "channelId": "C1H9RESGL", "": "ü", "empty": ""}


class Remembering(FakeIntegration):
    """Shows what was kept, and keeps a number that grows with each attempt."""

    def __init__(self, clock: VirtualClock) -> None:
        super().__init__(clock)
        self.found: list[dict[str, str]] = []

    async def notify(self, notification: Notification) -> None:
        self.found.append(dict(notification.kept))
        notification.kept["told"] = str(int(notification.kept.get("told", "0")) + 1)
        await super().notify(notification)


def official(data: bytes) -> dict[str, tuple[str, int, float]]:
    """What the official library finds, with the zeros of what is not there."""
    found = OFFICIAL["Entry"].FromString(data).receiver_data
    return {one.key: (one.value.str_val, one.value.int_val, one.value.double_val) for one in found}


def test_an_entry_of_alertmanager_is_understood_and_changed_as_it_would_change_it() -> None:
    (entry,) = pb.decode_entries(FROM_GO)
    assert texts_in(entry.receiver_data) == FROM_GO_TEXTS
    changed = with_texts(entry.receiver_data, {"threadTs": "2", "long": "x" * 300, "share": "all"})
    assert official(changed) == {
        "updates": ("", -3, 0.0),
        "threadTs": ("2", 0, 0.0),
        "long": ("x" * 300, 0, 0.0),
        "share": ("all", 0, 0.0),
    }


@given(st.dictionaries(texts, texts, max_size=3), st.dictionaries(texts, texts, max_size=3))
def test_texts_come_back_whatever_was_there_before(old: dict[str, str], new: dict[str, str]) -> None:
    assert texts_in(with_texts(with_texts(b"", old), new)) == new


def test_texts_of_all_lengths_come_back() -> None:
    for length in (*range(110, 140), 300, 17_000):
        data = with_texts(b"", {"a": "x" * length})
        assert texts_in(data * 2) == {"a": "x" * length}
        assert official(data) == {"a": ("x" * length, 0, 0.0)}


def test_half_a_character_is_not_passed_on() -> None:
    assert texts_in(with_texts(b"", {"ts": "1\ud83d"})) == {"ts": "1?"}


@pytest.mark.parametrize("inner", [b"\x0a\x05", b"\x0a\x01\xff", b"\x12\x02\x0a\x05", b"\x12\x01\x10"])
def test_what_cannot_be_read_counts_for_nothing_and_is_not_passed_on(inner: bytes) -> None:
    data = b"\x42" + bytes([len(inner)]) + inner
    assert texts_in(data) == {}
    assert with_texts(data, {}) == b""


def test_an_integration_finds_what_it_kept_until_the_group_begins_anew() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = Remembering(clock)
        node = PipelineNode(clock, webhook)
        await node.flush(alert(i="1"))
        await node.flush(alert(i="1"), alert(i="2"))
        await node.flush(alert(i="1", ends=0), alert(i="2", ends=0))
        await node.flush(alert(i="1"))
        assert [reason for _, reason, _ in webhook.sent][::3] == ["first notification"] * 2
        assert webhook.found == [{}, {"told": "1"}, {"told": "2"}, {}]

    run_virtual(main)


def test_what_was_kept_by_attempts_that_failed_is_there_for_the_next_and_in_the_log_only_after_success() -> (
    None
):
    async def main(clock: VirtualClock) -> None:
        webhook = Remembering(clock)
        node = PipelineNode(clock, webhook)
        await node.flush(alert(i="1"))
        webhook.failures = [NotifyError("busy", retry=True), NotifyError("no", retry=False)]
        with pytest.raises(NotifyError):
            await node.flush(alert(i="1"), alert(i="2"))
        await node.flush(alert(i="1"), alert(i="2"))
        assert [found.get("told") for found in webhook.found] == [None, "1", "2", "1"]

    run_virtual(main)


def test_what_an_alertmanager_kept_is_used_by_the_node_that_notifies_next() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = Remembering(clock)
        slack.kind = "slack"
        node = PipelineNode(clock, slack)
        assert node.nflog.merge(FROM_GO) == 1
        await node.flush(alert(i="1"))
        assert slack.found == [FROM_GO_TEXTS]
        (entry,) = pb.decode_entries(marshalled(node.nflog))
        kept = {name: (text, 0, 0.0) for name, text in FROM_GO_TEXTS.items()}
        assert official(entry.receiver_data) == kept | {
            "told": ("1", 0, 0.0),
            "updates": ("", -3, 0.0),
            "share": ("", 0, 0.5),
        }

    run_virtual(main)
