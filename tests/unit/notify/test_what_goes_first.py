"""Severity, age and the kind of change decide which of the queued notifications is sent next."""

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hook import Hook
from tests.unit.notify.destinations import WEBHOOK, alerts, config, groups

RANKS = (
    "critical crit page fatal emergency disaster p0 p1 sev0 sev1 严重 非常严重 紧急 灾难 致命",
    "error major high severe p2 sev2 错误 重要 主要 高",
    "warning 警告 unheard-of",
    "info information informational notice low 信息 提示 通知 提醒 低",
    "none debug ok",
)


def paced(pace: str, text: str = config(WEBHOOK)) -> Nodes:
    return Nodes(text, extra=f"receivers: {{one: {{pace: {pace}}}}}")


def test_each_severity_has_its_rank_in_any_letter_case() -> None:
    ranks = {severity.title(): rank for rank, names in enumerate(RANKS) for severity in names.split()}
    with paced("1/s") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post({"i": "blocker"})
        for severity in reversed(ranks):
            nodes.post({"i": severity, "severity": severity})
        nodes.post({"i": "unlabelled"})
        nodes.pass_s(50)
    ranks["unlabelled"] = 2
    assert [ranks[text.removeprefix("firing ")] for text in hook.texts[1:]] == sorted(ranks.values())


@pytest.mark.parametrize(("head_start_s", "is_last"), [(55, True), (65, False)])
def test_a_minute_of_waiting_makes_up_for_one_rank(head_start_s: int, is_last: bool) -> None:
    with paced("1/70s") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(1))
        nodes.post(*alerts(1, 1, severity="info"))
        nodes.pass_s(head_start_s)
        nodes.post(*alerts(2, 2, severity="warning"))
        nodes.until_elapsed(215)
    assert (len(hook.arrived), groups(hook)[-1] == 1) == (4, is_last)


def test_a_critical_alert_that_was_resolved_unnotified_goes_behind_a_repeat() -> None:
    with paced(
        "1/10s", config(WEBHOOK, "5s").replace("group_wait", "repeat_interval: 4s, group_wait")
    ) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post({"i": "repeats", "severity": "info"}, ends_in_s=12)
        nodes.post({"i": "brief", "severity": "critical"}, ends_in_s=2)
        nodes.pass_s(35)
    assert hook.texts == ["firing repeats", "firing repeats", "resolved repeats", "firing brief"]
