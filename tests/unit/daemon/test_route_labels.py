"""What the list of groups shows of route labels that are templates."""

import json
from collections.abc import Generator, Iterator
from functools import partial

import pytest

from amfast._ext.alerts.snapshot import Snapshot
from amfast.daemon.coordinator import _render_labels
from amfast.dispatch.group_details import GroupDetails
from amfast.model.alert import make_alert
from amfast.template.loading import load_templates
from amfast.web.ports import AlertFilter
from tests.support import alert_side
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.group_rows import sorted_rows
from tests.support.virtual import VirtualClock, run_virtual


def with_label(clock: VirtualClock, monkeypatch: pytest.MonkeyPatch, text: str) -> AlertSide:
    templates = load_templates((), lambda: None)
    monkeypatch.setattr(alert_side, "_unrendered", partial(_render_labels, templates, ""))
    route = f"route: {{receiver: d, group_wait: 1h, labels: {{owner: '{text}'}}}}"
    side = AlertSide(clock, f"{route}\nreceivers: [{{name: d}}]")
    notes = {"team": "storage"}
    post(side.store, *(alert(instance=f"{n:04}", ends=1000, annotations=notes) for n in range(5000)))
    return side


def owner_in(portions: Iterator[bytes]) -> tuple[str, int]:
    """The label that a list of groups shows, and in how many portions it came."""
    written = list(portions)
    (group,) = json.loads(b"".join(written))
    return group["routeLabels"]["owner"], len(written)


def end_of(steps: Generator[None, None, bytes]) -> bytes:
    """Run steps to their end, and give their result."""
    try:
        while True:
            next(steps)
    except StopIteration as end:
        return end.value


def test_a_label_over_what_alerts_have_in_common_makes_no_value_of_any_alert(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main(clock: VirtualClock) -> None:
        side = with_label(clock, monkeypatch, "{{ .CommonAnnotations.team }}, {{ .Status }}")
        monkeypatch.setattr("amfast.template.alert_lists._alert", None)
        assert owner_in(side.queries.groups(AlertFilter()))[0] == "storage, firing"

    run_virtual(main)


def test_a_label_over_all_alerts_is_worked_out_in_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        side = with_label(
            clock,
            monkeypatch,
            "{{ len .Alerts }} {{ (index .Alerts 0).Labels.instance }}{{ range .Alerts }}{{ end }}",
        )
        owner, portions = owner_in(side.queries.groups(AlertFilter()))
        assert owner == "5000 0000"
        assert portions > 10

    run_virtual(main)


def test_a_label_is_worked_out_anew_every_five_seconds_however_often_it_is_asked_for(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main(clock: VirtualClock) -> None:
        side = with_label(clock, monkeypatch, "{{ len .Alerts }}")
        seen = []
        for second in range(12):
            seen.append(owner_in(side.queries.groups(AlertFilter()))[0])
            post(side.store, alert(instance=f"new {second}", ends=1000))
            await clock.sleep(1)
        assert seen == ["5000"] * 5 + ["5005"] * 5 + ["5010"] * 2

    run_virtual(main)


def test_a_label_is_that_of_the_alerts_which_were_there_when_it_was_asked_for(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A flush may let the alerts go that are over, and others take their rows, while the label is worked out."""

    async def main(clock: VirtualClock) -> None:
        side = with_label(clock, monkeypatch, "{{ (index .Alerts 4999).Labels.instance }}")
        (members,) = sorted_rows(side.dispatcher)
        assert members.sort(1_000_000)
        steps = GroupDetails(side.dispatcher.root, clock, alert_side._unrendered)(members)
        assert isinstance(steps, Generator)
        next(steps)
        await clock.sleep(2000)
        snapshot = Snapshot(members, clock.now_ns(), make_alert)
        assert snapshot.read(5000, with_texts=True)
        assert snapshot.forget_resolved() == 5000
        del snapshot
        await side.store.collect_garbage()
        post(side.store, *(alert(starts=2000, ends=9000, other=f"{n}") for n in range(5000)))
        shown = json.loads(b"{" + end_of(steps))
        assert shown["routeLabels"]["owner"] == "4999"

    run_virtual(main)
