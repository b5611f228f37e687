"""What a flush does about the alerts that are muted or too young, and what its trace shows."""

import pytest
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from tests.support.services.hosts import DOWN, REJECTED
from tests.unit.notify.one_group import (
    ESCALATION,
    config_of,
    count_groups,
    got,
    got_at,
    nodes_of,
    play,
    silence,
)

TRACED = config_of(more="tracing: {endpoint: 'localhost:4317', sampling_fraction: 1}")


@pytest.fixture
def exporter(monkeypatch):
    """Takes the place of the collector, and gets each span as soon as it has ended."""
    exporter = InMemorySpanExporter()
    monkeypatch.setattr("amfast.telemetry.tracing.manager.make_exporter", lambda *_: exporter)
    monkeypatch.setattr("opentelemetry.sdk.trace.export.BatchSpanProcessor", SimpleSpanProcessor)
    return exporter


def test_a_receiver_with_a_min_age_may_have_no_integrations():
    with nodes_of(config_of("webhook_configs: []"), ESCALATION) as nodes:
        play(nodes, "a", "")
        assert count_groups(nodes) == 1
        play(nodes, "-a", "")
        assert count_groups(nodes) == 0


def test_a_min_age_holds_a_young_alert_back_although_no_other_stage_has_anything_to_do():
    with nodes_of(extra="receivers: {pager: {min_age: 1m}}") as nodes:
        play(nodes, "a", each_s=55)
        assert got(nodes) == []
        nodes.pass_s(30)
        assert got(nodes) == ["a"]


@pytest.mark.parametrize(
    ("extra", "arrival_s"), [("", 121), ("receivers: {pager: {fallback: sms, fallback_after: 1h}}", 45)]
)
def test_an_alert_that_has_joined_the_retries_is_sent_right_after_a_mute_only_with_a_fallback(
    extra, arrival_s
):
    with nodes_of(config_of(group_interval="2m"), extra) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", "b")
        silence(nodes, "a")
        nodes.silence("i=b", for_s=22)
        nodes.pass_s(20)
        nodes.hosts["pager"].respond(None)
        nodes.pass_s(90)
    assert got_at(nodes) == [(arrival_s, "b")]


def test_a_trace_shows_which_stage_has_dropped_alerts_and_which_flush_had_changes(exporter):
    with nodes_of(TRACED) as nodes:
        silence(nodes, "b")
        play(nodes, "a", "b")
    spans = exporter.get_finished_spans()
    (dropping,) = (span.attributes for span in spans if "alerting.suppressed.reason" in span.attributes)
    assert (dropping["alerting.suppressed.reason"], dropping["alerting.alerts.muted.count"]) == ("silence", 1)
    assert [len(span.events) for span in spans if span.name == "notify.DedupStage.Exec"] == [1, 0]


def test_a_traced_flush_mutes_notifies_and_fails_as_any_other(exporter):
    with nodes_of(TRACED) as nodes:
        nodes.hosts["pager"].respond(REJECTED, DOWN, None)
        silence(nodes, "b")
        play(nodes, "b", "a", "", "")
    assert got(nodes) == ["a"]
    spans = exporter.get_finished_spans()
    rejected, down, accepted = (span.status for span in spans if span.name == "notify.Integration.Notify")
    assert ("400" in rejected.description, "503" in down.description, accepted.is_ok) == (True, True, True)
    flushes = [span.status.is_ok for span in spans if span.name == "dispatch.AggregationGroup.flush"]
    assert flushes == [True] * 4, "a flush has ended before its notification is attempted"
    attempts = [span.status.is_ok for span in spans if span.name == "notify.RetryStage.Exec"]
    assert attempts == [False, False, True]
