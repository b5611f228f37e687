"""A shortened text says what is true of the whole group, and what places its commas goes by the listed alerts."""

import json

import pytest

from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit
from amfast.receivers.texts import Texts
from amfast.template.data import data_of
from tests.support.http import notification
from tests.support.services.outage import pod, pods
from tests.support.templates import renderer

LIST = "{{ range .Alerts }}{{ .Annotations.description }}\n{{ end }}"


@pytest.fixture(scope="module")
def texts() -> Texts:
    """200 alerts fire and 100 have resolved. The new ones come first, so a short text lists no resolved one."""
    made = notification(*pods(200), *(pod(number, starts=-9, ends=-1) for number in range(200, 300)))
    return Texts(renderer(), data_of(made), made)


@pytest.mark.parametrize(
    "template",
    [
        "{{ len .Alerts }} {{ len .Alerts.Firing }} {{ .Alerts.Resolved | len }}",
        "{{ $firing := .Alerts.Firing }}{{ $count := len $firing }}{{ $count }}",
        '{{ define "count" }}{{ len . }}{{ end }}{{ template "count" .Alerts.Resolved }}',
        '{{ define "show" }}{{ .n }}{{ end }}{{ template "show" (dict "n" (len .Alerts)) }}',
        '{{ printf "%d %5v %x" (len .Alerts) (len .Alerts.Firing) (len .Alerts.Resolved) }}',
        "{{ print (len .Alerts) }} {{ len .Alerts | toJson }} {{ len .Alerts | urlquery }}",
        '{{ join "/" (list (len .Alerts.Firing) (len .Alerts)) }} {{ toJson (dict "n" (len .Alerts)) }}',
        "{{ range list .Alerts.Firing .Alerts.Resolved }}{{ len . }} {{ end }}",
        "{{ if gt (len .Alerts) 100 }}storm{{ end }} {{ if eq (len .Alerts.Resolved) 0 }}none{{ end }}",
        "{{ $most := 10 }}{{ $n := 0 }}{{ $n = len .Alerts }}{{ if gt $n $most }}many{{ end }}",
        "{{ if eq (len .Alerts.Firing) (len .Alerts) }}all fire{{ else }}some fire{{ end }}",
        "{{ with .Alerts.Resolved }}{{ len . }} up, as {{ (index . 0).Labels.pod }}{{ end }}",
        "{{ range .Alerts.Resolved }}{{ else }}none resolved{{ end }}",
        '{{ with dict "a" .Alerts "max" 3 }}{{ if gt (len .a) .max }}many{{ end }}{{ end }}',
        "{{ $most := 5 }}{{ $most = 200 }}{{ if gt (len .Alerts) $most }}many{{ end }}",
        "{{ humanizeDuration (len .Alerts) }}",
        '{{ template "__subject" . }}',
    ],
)
@pytest.mark.parametrize("listed", [1, 3])
def test_counts_are_those_of_the_group_in_any_spelling(texts: Texts, template: str, listed: int) -> None:
    fewer = texts.of_first(listed)
    assert fewer.text(template) == texts.text(template)
    assert fewer.html(template) == texts.html(template)


@pytest.mark.parametrize(
    "comma",
    [
        "{{ if gt (len (slice $.Alerts $i)) 1 }},{{ end }}",
        "{{ if ne (len (slice $.Alerts $i)) 1 }},{{ end }}",
        "{{ if lt $i (len (slice $.Alerts 1)) }},{{ end }}",
        "{{ $last := len (slice $.Alerts 1) }}{{ if ne $i $last }},{{ end }}",
        '{{ if lt (len (printf "x%*s" $i "")) (len $.Alerts) }},{{ end }}',
        '{{ if lt $i (len (slice (printf "%*s" (len $.Alerts) "") 1)) }},{{ end }}',
        "{{ if ne .Fingerprint (index $.Alerts (len (slice $.Alerts 1))).Fingerprint }},{{ end }}",
    ],
)
@pytest.mark.parametrize("listed", [1, 3])
def test_commas_stand_between_the_listed_alerts(texts: Texts, comma: str, listed: int) -> None:
    text = texts.of_first(listed).text("[{{ range $i, $_ := .Alerts }}{{ $i }}" + comma + "{{ end }}]")
    assert json.loads(text) == list(range(listed))


@pytest.mark.parametrize(("listed", "more"), [(3, 297), (10, 290), (20, 290)])
def test_and_so_many_more_counts_all_that_the_text_does_not_name(
    texts: Texts, listed: int, more: int
) -> None:
    template = "{{ range slice .Alerts 0 10 }}.{{ end }}{{ len (slice .Alerts 10) }}"
    assert texts.of_first(listed).text(template) == "." * (300 - more) + str(more)


def test_a_fitted_text_begins_with_the_counts_of_the_group(texts: Texts) -> None:
    template = "{{ len .Alerts.Firing }} down, {{ len .Alerts.Resolved }} up\n" + LIST
    assert FallbackTexts(texts).fitted(template, Limit(1024)).startswith("200 down, 100 up\nPod shop/")


def test_words_of_an_alert_that_look_like_a_headline_are_left_alone() -> None:
    made = notification(*pods(9, "[FIRING:1]"))
    assert "[FIRING:1]" in Texts(renderer(), data_of(made), made).of_first(1).text(LIST)
