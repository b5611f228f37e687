"""The message of a large group costs what it shows, holds up nothing, and is not lost to a limit of templates."""

import asyncio
import json
import tracemalloc
from typing import Any

import pytest

from amfast.client.body import StreamedBody
from amfast.model import news
from amfast.template import alert_lists, meter, templates
from tests.support.http import notification
from tests.support.large_messages import URL, counted, group, integration, sent

MANY = 20_000
LIST = "{{ range .Alerts }}{{ .Annotations.description }}\n{{ end }}"
SILENT = '{{ range .Alerts }}{{ if eq .Labels.job "other" }}x{{ end }}{{ end }}'
MAIL = {"to": "a@x.example", "from": "b@x.example", "smarthost": "mail.example:25"}
FITTED: dict[str, dict[str, Any]] = {
    "discord": {"webhook_url": URL},
    "email": MAIL,
    "incidentio": {"url": URL, "alert_source_token": "t"},
    "msteamsv2": {"webhook_url": URL},
    "opsgenie": {"api_key": "k", "api_url": URL, "message": LIST, "details": {"pods": LIST}},
    "pagerduty": {"url": URL, "routing_key": "k"},
    "pushover": {"user_key": "u", "token": "t", "html": True},
    "slack": {"api_url": URL, "text": LIST, "title": "{{ toJson .Alerts }}"},
    "telegram": {"bot_token": "t", "chat_id": 1},
    "victorops": {"api_url": URL, "api_key": "k", "routing_key": "r"},
}


@pytest.mark.parametrize("kind", FITTED)
def test_few_alerts_are_read_and_a_retry_reads_none(kind: str, monkeypatch: pytest.MonkeyPatch) -> None:
    objects = counted(monkeypatch, alert_lists, "_alert")
    rankings = counted(monkeypatch, news.Ranking, "__init__")
    built, outside = integration(kind, FITTED[kind])
    made = notification(alerts=group(MANY))
    asyncio.run(built.notify(made))
    assert len(objects) < MANY // 3
    assert (len(rankings), made.is_cut, made.trouble) == (1, True, "")
    objects.clear()
    made.done.clear()  # A mail goes only to those who do not have it.
    asyncio.run(built.notify(made))
    assert (len(objects), len(rankings)) == (0, 1)
    assert outside.asked[0] == outside.asked[1]


@pytest.mark.parametrize(
    ("kind", "keys"),
    [("slack", {"api_url": URL, "text": SILENT}), ("webhook", {"url": URL})],
    ids=["read", "sent"],
)
def test_a_group_is_never_in_memory_whole(kind: str, keys: dict[str, Any]) -> None:
    built, _ = integration(kind, keys)
    made = notification(alerts=group(MANY))
    assert made.alerts.firing
    tracemalloc.start()
    try:
        asyncio.run(built.notify(made))
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 6 << 20


def test_a_streamed_message_has_all_alerts_and_its_announced_length() -> None:
    built, outside = integration("webhook", {"url": URL})
    asyncio.run(built.notify(notification(alerts=group(3000))))
    body = outside.asked[0]["body"]
    assert isinstance(body, StreamedBody)
    assert len(bytes(body)) == len(body)
    message = json.loads(bytes(body))
    assert (len(message["alerts"]), message["commonLabels"]["namespace"]) == (3000, "shop")


@pytest.mark.parametrize(
    ("kind", "keys", "count"),
    [
        ("slack", {"api_url": URL, "text": "{{ range 300000 }}{{ end }}"}, 1),
        ("slack", {"api_url": URL, "text": "{{ range .Alerts }}{{ range $.Alerts }}{{ end }}{{ end }}"}, 500),
        ("slack", {"api_url": URL, "channel": SILENT}, MANY),
        ("webhook", {"url": URL + SILENT, "max_alerts": MANY - 1, "payload": "1"}, MANY),
        ("webhook", {"url": URL, "payload": "{{ toJson .Alerts | len }}"}, 3000),
        ("webhook", {"url": URL, "payload": "{{ print .Alerts | len }}"}, 3000),
        ("email", MAIL | {"html": f"<p>{LIST}</p>"}, MANY),
    ],
    ids=["numbers", "nested", "silent", "url", "json", "printed", "mail"],
)
def test_a_long_rendering_pauses(kind: str, keys: dict[str, Any], count: int) -> None:
    pauses: list[None] = []

    async def pause() -> None:
        pauses.append(None)

    built, _ = integration(kind, keys, pause)
    asyncio.run(built.notify(notification(alerts=group(count))))
    assert len(pauses) > 10


def test_a_short_page_overtakes_a_long_rendering_and_neither_text_is_mixed_up() -> None:
    async def main() -> list[str]:
        text = '{{ range .Alerts }}{{ if not (routeLabels "team") }}lost{{ end }}{{ end }}{{ routeLabels "team" }}'
        built, outside = integration("slack", {"api_url": URL, "text": text}, lambda: asyncio.sleep(0))
        sizes = {"largest": 3000, "large": 1500, "small": 1}
        await asyncio.gather(
            *(
                built.notify(notification(alerts=group(count), route_labels={"team": team}))
                for team, count in sizes.items()
            )
        )
        return [json.loads(request["body"])["attachments"][0]["text"] for request in outside.asked]

    assert asyncio.run(main()) == ["small", "large", "largest"]


PAYLOADS = {
    "whole": '{"events": {{ toJson .Alerts }} }',
    "field": {"events": "{{ .Alerts | toJson }}"},
    "range": {"events": "[{{ range $i, $a := .Alerts }}{{ if $i }},{{ end }}{{ toJson $a }}{{ end }}]"},
    "printf": '{{ printf `{"events": %s}` (toJson .Alerts) }}',
    "trailing comma": {"events": '[{{ range .Alerts }}{"labels": {{ toJson .Labels }} },{{ end }}]'},
    "yaml": "events:\n{{ range .Alerts }}- labels:\n    pod: {{ .Labels.pod }}\n{{ end }}",
}


@pytest.mark.parametrize("payload", PAYLOADS)
def test_a_payload_of_some_megabytes_has_all_alerts(payload: str) -> None:
    body, made = sent("webhook", {"url": URL, "payload": PAYLOADS[payload]}, 3000)
    assert len({event["labels"]["pod"] for event in json.loads(body)["events"]}) == 3000
    assert (made.trouble, made.is_cut) == ("", False)


def test_a_payload_of_very_many_values_stays_a_list() -> None:
    payload = "[{{ range .Alerts }}{a: 1, b: 2, c: 3, d: 4, e: 5},{{ end }}]"
    assert len(json.loads(sent("webhook", {"url": URL, "payload": payload}, MANY)[0])) == MANY


def test_a_long_text_with_repeated_keys_stays_a_text() -> None:
    payload = {"text": "{{ range .Alerts }}Pod: {{ .Labels.pod }}\nJob: {{ .Labels.job }}\n{{ end }}"}
    assert (
        json.loads(sent("webhook", {"url": URL, "payload": payload}, 3000)[0])["text"].count("Pod: ") == 3000
    )


@pytest.mark.parametrize("payload", ["field", "range"])
def test_a_payload_beyond_the_limits_lists_fewer_alerts_and_counts_all(
    payload: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.receivers.texts.OUTPUT_MAX", 1 << 20)
    monkeypatch.setattr("amfast.receivers.texts.OUTPUT_PER_BYTE", 0)
    counts = {"count": "{{ len .Alerts }}", "omitted": "{{ .RouteLabels.amfast_omitted }}"}
    body, made = sent("webhook", {"url": URL, "payload": PAYLOADS[payload] | counts}, 3000)
    message = json.loads(body)
    assert (len(message["events"]), message["count"], message["omitted"]) == (1500, 3000, 1500)
    assert made.trouble.startswith("payload: lists only 1500 of 3000 alerts: ")


def test_a_template_that_reads_each_alert_has_the_steps_for_any_group(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(meter, "STEPS_MAX", 50_000)
    assert sent("webhook", {"url": URL + SILENT}, 3000)[0]


def test_a_field_without_a_known_limit_has_all_alerts() -> None:
    body, made = sent("rocketchat", {"api_url": URL, "token": "t", "token_id": "i", "text": LIST}, MANY)
    assert (body.count(b"Pod shop/"), made.is_cut) == (MANY, False)


@pytest.mark.parametrize(
    ("kind", "keys"),
    [("webhook", {"url": URL, "payload": PAYLOADS["field"]}), ("email", MAIL | {"html": f"<p>{LIST}</p>"})],
)
def test_the_limit_of_a_payload_or_a_mail_grows_with_its_alerts(
    kind: str, keys: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(templates, "OUTPUT_MAX", 10_000)
    _, made = sent(kind, keys, 3000)
    assert (made.trouble, made.is_cut) == ("", False)


def test_what_max_alerts_leaves_is_all_that_a_template_counts_except_in_the_headline() -> None:
    payload = {
        "firing": "{{ if gt (len .Alerts.Firing) 10 }}too many{{ else }}{{ len .Alerts.Firing }}{{ end }}",
        "title": '{{ template "__subject" . }}',
    }
    message = json.loads(sent("webhook", {"url": URL, "max_alerts": 3, "payload": payload}, 30)[0])
    assert (message["firing"], message["title"].split()[0]) == (3, "[FIRING:30]")


@pytest.mark.parametrize("clock", ["now", "since (index .Alerts 0).StartsAt"])
@pytest.mark.parametrize(("kind", "key"), [("webhook", "payload"), ("slack", "text"), ("email", "text")])
def test_nothing_is_kept_for_a_retry_if_a_template_has_read_the_clock(
    kind: str, key: str, clock: str
) -> None:
    keys = (FITTED.get(kind) or {"url": URL}) | {key: "at {{ " + clock + " }}"}
    assert sent(kind, keys, 300)[1].built is None


@pytest.mark.parametrize(
    ("kind", "key"),
    [
        ("slack", "text"),
        ("slack", "pretext"),
        ("telegram", "message"),
        ("discord", "message"),
    ],
)
def test_a_template_that_runs_out_of_steps_is_given_fewer_alerts(kind: str, key: str) -> None:
    collecting = "{{ $pods := list }}{{ range .Alerts }}{{ $pods = append $pods .Labels.pod }}{{ end }}"
    body, made = sent(kind, FITTED[kind] | {key: collecting + "{{ len $pods }} pods"}, 3000)
    assert "500 pods" in body.decode()
    assert "2500 of 3000 alerts not shown" in body.decode()
    assert "takes too long" in made.trouble
