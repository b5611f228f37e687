"""A message parses nothing that the node has written, and renders no alert again to learn what fits."""

import asyncio
import json
import random

import pytest

from amfast.receivers import rendered
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit
from amfast.receivers.requests import in_order, json_body
from amfast.receivers.texts import Texts
from amfast.template import alert_lists, rows
from amfast.template.data import data_of
from tests.support.alerts import alert
from tests.support.flush_alerts import flushed_alerts
from tests.support.http import notification
from tests.support.large_messages import URL, counted, integration, sent
from tests.support.services.outage import pod, pods, pods_omitted, pods_shown
from tests.support.templates import renderer

PAGERDUTY = {"url": URL, "routing_key": "k"}
PODS = "{{ range .Alerts }}{{ .Labels.pod | title | toLower }}\n{{ end }}"
ODD = '\\"/\b\f\t\n\x01 ~\x7f\xa0é\u2028\u2029😀<>&'


def texts_of(*alerts):
    made = notification(*alerts)
    return Texts(renderer(), data_of(made), made)


def odd_alerts(seed):
    chance = random.Random(seed)

    def text():
        return "".join(chance.choices(ODD, k=chance.randrange(1, 6)))

    return [
        alert(
            i=str(number),
            odd=text(),
            annotations={"z": text(), "a": text()},
            ends=chance.choice((-1, 9000)),
            starts=-9,
        )
        for number in range(20)
    ]


@pytest.mark.parametrize(
    "selection", [".Alerts", ".Alerts.Firing", ".Alerts.Resolved", "(slice .Alerts 3 9)", "."]
)
def test_the_json_of_the_table_is_that_of_the_objects(selection, monkeypatch):
    template = f"{{{{ toJson {selection} }}}}"
    from_table = texts_of(*odd_alerts(1)).rendered(template)
    monkeypatch.setattr(alert_lists.FlushedAlerts, "stored_json", lambda *_, **__: None)
    assert '"fingerprint"' in from_table
    assert from_table == texts_of(*odd_alerts(1)).rendered(template)


@pytest.mark.parametrize(
    "template",
    [
        "{{ .Alerts | toJson }}",
        "{{toJson .Alerts.Firing}}\n",
        " {{- .Alerts.Resolved|toJson -}} ",
        '{{ define "mine" }}{{ toJson .Alerts }}{{ end }}{{ template "mine" . }}',
    ],
)
def test_a_list_of_alerts_is_sent_as_if_it_had_been_rendered_and_read(template):
    texts = texts_of(*odd_alerts(2))
    stored = rendered.render_deeply(template, pytest.fail, texts=texts)
    assert json_body(stored) == json_body(in_order(json.loads(texts.rendered(template))))


@pytest.mark.parametrize("count", [3, 2000])
def test_the_default_details_of_pagerduty_make_no_object_and_parse_nothing(count, monkeypatch):
    objects = counted(monkeypatch, alert_lists, "_alert")
    monkeypatch.setattr(rendered, "_alerts_in", None)
    monkeypatch.setattr(rendered, "compose", None)
    body, _ = sent("pagerduty", PAGERDUTY, count)
    details = json.loads(body)["payload"]["custom_details"]
    assert (
        len(details["firing"]) + pods_omitted(details.get("truncated", "")) == details["num_firing"] == count
    )
    assert objects == []


def test_a_line_for_each_alert_stays_whole_when_the_default_details_are_cut(monkeypatch):
    readings = counted(monkeypatch, rendered, "_Meanings")
    body, made = sent("pagerduty", PAGERDUTY | {"details": {"pods": PODS}}, 2000)
    details = json.loads(body)["payload"]["custom_details"]
    assert (pods_shown(details["pods"]), len(readings), made.is_cut) == (2000, 1, True)
    assert 511_000 < len(body) <= 512_000


def test_details_too_large_to_stay_whole_list_the_same_alerts_as_the_default_ones():
    body, _ = sent("pagerduty", PAGERDUTY | {"details": {"pods": PODS}}, 8000)
    details = json.loads(body)["payload"]["custom_details"]
    assert 500 < pods_shown(details["pods"]) == len(details["firing"]) < 8000


def test_own_details_give_way_to_a_single_alert_that_would_not_fit_beside_them():
    annotations = {"log": "x" * 400_000, "trace": "y" * 40_000}
    traces = "{{ range .Alerts }}{{ .Annotations.trace }} {{ end }}"
    built, outside = integration("pagerduty", PAGERDUTY | {"details": {"traces": traces}})
    asyncio.run(built.notify(notification(*(alert(i=name, annotations=annotations) for name in "abc"))))
    details = json.loads(outside.asked[0]["body"])["payload"]["custom_details"]
    assert (len(details["firing"]), details["traces"].count("y"), details["num_firing"]) == (1, 40_000, 3)


def test_the_row_of_an_alert_is_rendered_once_while_its_text_is_fitted(monkeypatch):
    visits = counted(monkeypatch, alert_lists.FlushedAlerts, "__getitem__")
    built, outside = integration("slack", {"api_url": URL, "text": PODS})
    asyncio.run(built.notify(notification(alerts=flushed_alerts(*pods(450)))))
    assert 300 < (shown := pods_shown(outside.asked[0]["body"].decode())) < 450
    assert shown < len(visits) < 460  # The row during which a rendering pauses is not kept.


@pytest.mark.parametrize(
    "template",
    [
        PODS,
        "{{ range .Alerts }}{{ $.ExternalURL }}/{{ .Labels.pod }} {{ end }}",
        "{{ range $i, $a := .Alerts }}{{ $i }}. {{ $a.Labels.pod }} {{ end }}",
        "{{ range .Alerts }}{{ .Labels.pod }} before {{ (index $.Alerts 0).Labels.pod }} {{ end }}",
        "{{ $last := 0 }}{{ range .Alerts }}{{ $last }} to {{ .Labels.pod }} {{ $last = .Labels.pod }}{{ end }}",
        "{{ $last := 0 }}{{ range .Alerts }}{{ .Labels.pod }} {{ $last = .Labels.pod }}{{ end }}{{ $last }}",
        "{{ $a := 0 }}{{ range $a = .Alerts }}{{ .Labels.pod }} {{ end }}{{ $a.Labels.pod }}",
        "{{ $ := index .Alerts 0 }}{{ range .Alerts }}{{ .Labels.pod }} {{ if true }}{{ $.Labels }}{{ end }}{{ end }}",
        "{{ range $a := .Alerts }}{{ range $.Alerts }}"
        "{{ if eq $a.Labels.pod .Labels.pod }}{{ .Labels }}{{ end }}{{ end }}{{ end }}",
        '{{ range .Alerts }}{{ .Labels.pod }}{{ if match "7$" .Labels.pod }}{{ continue }}{{ end }}, {{ end }}',
        '{{ range .Alerts }}{{ .Labels }} {{ if match "45$" .Labels.pod }}{{ break }}{{ end }}{{ end }}',
        '{{ template "__text_alert_list" .Alerts.Firing }}{{ template "__text_alert_list" .Alerts }}',
    ],
)
def test_a_fitted_text_is_the_same_with_rows_as_without(template, monkeypatch):
    alerts = [pod(number, severity="critical" if number % 9 == 8 else "warning") for number in range(120)]

    def fitted():
        fallback = FallbackTexts(texts_of(*alerts))
        return fallback.fitted(template, Limit(2000)), fallback.errors

    with_rows = fitted()
    monkeypatch.setattr(rows.RowsOfLoop, "__call__", lambda _self, _run, alerts: alerts)
    assert pods_omitted(with_rows[0])
    assert with_rows == fitted() == (with_rows[0], [])


def test_no_body_is_built_twice_while_its_text_is_fitted():
    built = []

    def build(text):
        built.append(text)
        return json_body({"text": text})

    fallback = FallbackTexts(texts_of(*(alert(pod=f"{number:03}") for number in range(300))))
    text, body = fallback.text_and_body("{{ range .Alerts }}{{ .Labels.pod }}\n{{ end }}", 1000, build)
    assert len(built) == len(set(built))
    assert "alerts not shown" in text
    assert json.loads(body) == {"text": text}


def fitted_to_500(template, **more):
    texts = texts_of(*(alert(pod=f"{number:03}", annotations={"a": "b" * 60}) for number in range(300)))
    return FallbackTexts(texts).fitted(template, Limit(500), **more), texts


def test_a_short_text_makes_no_objects_of_the_many_alerts_that_it_leaves_out():
    text, texts = fitted_to_500('{{ template "__text_alert_list" .Alerts }}')
    assert "alerts not shown" in text
    assert len(texts.data.alerts.source) < 30


@pytest.mark.parametrize(
    "template",
    [
        "{{ range .Alerts }}{{ .Labels.pod }} {{ .Annotations.a }}\n{{ end }}",
        "{{ range .Alerts }}{{ .Labels.pod }} {{ end }}",
        "{{ range .Alerts }}    \n{{ end }}",
        "first{{ range .Alerts }}    \n{{ end }}",
        "{{ range 300 }}no alert\n{{ end }}",
        "{{ range .Alerts }}{{ range 9 }}{{ $.CommonAnnotations.a }}\n{{ end }}{{ end }}",
        "{{ range .Alerts }}{{ .Annotations.a }}\n{{ .Unknown }}{{ end }}",
    ],
)
def test_a_fitted_text_is_the_same_however_soon_its_first_rendering_stops(template, monkeypatch):
    stopped = fitted_to_500(template, required=True)[0]
    monkeypatch.setattr("amfast.receivers.limits._FEW_ALERTS", 1000)
    assert stopped == fitted_to_500(template, required=True)[0]
