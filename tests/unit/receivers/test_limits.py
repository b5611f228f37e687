"""A text is fitted to a limit by whole alerts, and says how many it leaves out."""

import json
import random

import pytest

from amfast.model.alert import Alert
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit, markdown_note, most_alerts, utf8_bytes, utf16_units
from amfast.receivers.texts import Texts
from amfast.template.data import data_of
from tests.support.http import notification
from tests.support.services.outage import pod, pods, pods_omitted, pods_shown
from tests.support.templates import renderer

LIST = "{{ range .Alerts }}{{ .Annotations.description }}\n{{ end }}"
LINK = "http://am.example/base/#/alerts?receiver=team%5C.a+%5C%28x%5C%29"


def texts_of(*alerts: Alert) -> FallbackTexts:
    made = notification(*alerts)
    return FallbackTexts(Texts(renderer(), data_of(made), made))


def test_a_text_that_just_fits_is_not_changed() -> None:
    texts = texts_of(*pods(3))
    whole = texts.text(LIST)
    assert texts.fitted(LIST, Limit(len(whole))) == whole
    assert texts.fitted(LIST, Limit(len(whole) - 1)) != whole


@pytest.mark.parametrize(
    ("size", "counted"),
    [
        (len, len),
        (utf8_bytes, lambda text: len(text.encode())),
        (utf16_units, lambda text: len(text.encode("utf-16-be")) // 2),
    ],
)
def test_as_many_whole_alerts_as_fit_are_shown_and_the_others_are_counted(size, counted) -> None:
    texts = texts_of(*pods(100, "ä€" + "😀" * 20))
    text = texts.fitted(LIST, Limit(2000, size))
    one = counted(texts.text(LIST)) // 100
    assert 2000 - one < counted(text) <= 2000
    assert text.endswith(f"😀\n\n{100 - pods_shown(text)} of 100 alerts not shown: {LINK}")
    assert texts.errors == []


def test_the_link_is_that_of_the_default_templates() -> None:
    assert texts_of(pod(1)).text('{{ template "__alertmanagerURL" . }}') == LINK


def test_resolved_alerts_are_left_out_first_and_the_headline_counts_all_that_fire() -> None:
    texts = texts_of(*[pod(n, "over", starts=-9, ends=-1) for n in range(50)], *pods(90)[50:])
    text = texts.fitted('{{ template "__subject" . }}\n' + LIST + "runbook", Limit(1000))
    assert text.startswith("[FIRING:40]")
    assert "over" not in text
    assert "runbook\n\n" in text
    assert pods_shown(text) + pods_omitted(text) == 90


def test_a_critical_alert_is_not_left_out_for_warnings() -> None:
    texts = texts_of(*pods(50), pod(99, "worst", severity="critical"))
    assert "worst" in texts.fitted(LIST, Limit(500))


def test_an_alert_that_is_too_large_alone_is_truncated() -> None:
    alone = texts_of(pod(1, "😀" * 500)).fitted(LIST, Limit(300, utf8_bytes))
    assert alone.endswith("😀…")
    assert 296 < len(alone.encode()) <= 300
    text = texts_of(*pods(3, "x" * 500)).fitted(LIST, Limit(300))
    assert (len(text), text.rpartition("x…")[2]) == (300, f"\n\n2 of 3 alerts not shown: {LINK}")


def test_a_text_that_lists_no_alerts_is_truncated_without_a_note() -> None:
    assert texts_of(*pods(3)).fitted("x" * 500, Limit(300)) == "x" * 299 + "…"


def test_a_limit_that_is_smaller_than_the_note_still_holds() -> None:
    assert texts_of(*pods(3)).fitted(LIST, Limit(10)) == "Pod shop/…"


def test_a_whole_body_is_measured_with_its_escapes() -> None:
    body = texts_of(*pods(100, "é" * 20)).body(
        LIST, 3000, lambda text: json.dumps({"text": text}).encode(), note=markdown_note
    )
    text = json.loads(body)["text"]
    assert 2750 < len(body) <= 3000
    assert text.endswith(f"[{100 - pods_shown(text)} of 100 alerts not shown]({LINK})")


def test_the_default_text_that_replaces_a_broken_or_blank_one_is_fitted_too() -> None:
    for template in ("{{ .Labels.instance }}", " {{ .CommonLabels.none }}\n"):
        texts = texts_of(*pods(100))
        text = texts.fitted(template, Limit(5000), LIST, required=True)
        assert pods_shown(text) + pods_omitted(text) == 100
        assert len(texts.errors) == 1


def test_the_search_finds_the_largest_count_in_few_steps_whatever_the_sizes() -> None:
    rng = random.Random(1)
    for _ in range(200):
        sizes = [0]
        for _ in range(rng.randrange(2, 300)):
            sizes.append(sizes[-1] + rng.choice([0, 10, 11, 5000]))
        most, asked = rng.randrange(-1, sizes[-1]), []
        found = most_alerts(len(sizes) - 1, sizes[-1], most, lambda n, a=asked, s=sizes: a.append(n) or s[n])
        assert found == max((n for n, size in enumerate(sizes) if size <= most), default=0)
        assert len(asked) <= 14
