"""The default mail of many alerts says the common part once, and stays small."""

import re
from copy import replace
from pathlib import Path

import pytest

from amfast.model.notification import Notification
from amfast.receivers.mail.client import Format
from amfast.receivers.mail.content import Content
from amfast.receivers.texts import Texts
from amfast.template import gotime, zones
from amfast.template.data import data_of
from tests.support.alerts import alert, at
from tests.support.http import notification
from tests.support.services.any_kind import change, receiver_of
from tests.support.services.outage import pod, pods, pods_omitted, pods_shown
from tests.support.templates import Mail, renderer
from tests.unit.receivers.mailing import mailed


def text_and_size(sent: Notification) -> tuple[str, int]:
    mail = mailed(sent)
    page = mail.part("html")
    return Mail.read(page[page.index("<body") :]).text, len(mail.content)


def shown_time(seconds: int) -> str:
    return gotime.GoTime(at(seconds).ns, zones.LOCAL).format("Jan 2 15:04 MST")


def test_the_common_part_is_said_once_and_every_alert_has_a_row() -> None:
    text, size = text_and_size(notification(*pods(97)))
    assert size < 70_000
    assert (pods_shown(text), pods_omitted(text)) == (97, 0)
    for common in ("job = kube-state-metrics", "Pod is crash looping.", "https://runbooks.example"):
        assert text.count(common) == 1


@pytest.mark.parametrize(
    ("count", "words"),
    [(3000, ""), (300, "数据库😀<&>" * 30), (7, "ä" * 50_000), (5, "ä" * 9000)],
    ids=["many", "wide", "long rows", "long cards"],
)
def test_the_mail_stays_below_100_kb_and_every_alert_is_shown_or_counted(count: int, words: str) -> None:
    sent = notification(*pods(count, words))
    text, size = text_and_size(sent)
    assert size < 100_000
    assert pods_shown(text) + pods_omitted(text) == count
    assert f"{count} alerts for" in text
    assert f"Firing since {shown_time(0)}" in text
    assert sent.trouble == ""


@pytest.mark.parametrize("step", ["step: check the thing\n", "请检查网络和电源。\n"])
def test_values_in_the_table_are_cut_only_if_the_mail_has_no_room_for_them(step: str) -> None:
    def page(steps: int) -> str:
        alerts = [pod(number, f"{number}\n{step * steps}THE-END") for number in range(6)]
        return mailed(notification(*alerts)).part("html")

    assert page(100).count("THE-END") == page(100).count('white-space:pre-line"') == 6
    assert (page(2000).count("THE-END"), pods_shown(page(2000))) == (0, 6)


def test_one_alert_that_is_too_large_for_the_mail_is_cut() -> None:
    assert len(mailed(notification(pod(1, "x" * 200_000))).content) < 100_000


@pytest.mark.parametrize("count", [20, 600], ids=["whole", "cut"])
def test_news_comes_first_and_the_banner_says_since_when_the_oldest_alert_fires(count: int) -> None:
    before = [*pods(count), pod(90_000, starts=-7200)]
    now = [*before[:-2], pod(count - 1, starts=-9, ends=-1), before[-1], pod(99_999)]
    text, _ = text_and_size(change(before, now))
    assert f"{count + 1} firing, the first since {shown_time(-7200)}" in text
    assert re.search(
        r"New since pod = \S+99999 .* Resolved at pod = .* Still firing since pod = \S+00000", text
    )


def test_a_cut_mail_about_many_recoveries_lists_the_alert_that_still_fires() -> None:
    ended = [pod(number, starts=-9, ends=-1) for number in range(1, 600)]
    text, _ = text_and_size(change(pods(600), [pod(0), *ended]))
    assert text.startswith("Pod is crash looping.")
    assert "7d9c6b-00000" in text.partition("Still firing")[2]
    assert "599 resolved, 1 still firing" in text
    assert "Acknowledge" in text


def test_a_card_says_since_when_its_alert_fires_and_whether_it_is_new() -> None:
    text, _ = text_and_size(change([pod(1, starts=-600)], [pod(1, starts=-600), pod(2)]))
    assert f"Since {shown_time(-600)}" in text
    assert f"New , since {shown_time(0)}" in text


def test_a_source_that_all_share_is_linked_once_and_others_in_their_rows() -> None:
    def sources(urls: list[str]) -> list[str]:
        alerts = [replace(pod(number), generator_url=url) for number, url in enumerate(urls)]
        return [link for link in Mail.read(mailed(notification(*alerts)).part("html")).links if link in urls]

    assert sources(["http://prometheus/a"] * 6) == ["http://prometheus/a"]
    different = [f"http://prometheus/{number}" for number in range(6)]
    assert sources(different) == different


def test_a_row_keeps_markup_as_text() -> None:
    alerts = [alert(n=f"<i>{number}", annotations={"x": f"<script>{number}"}) for number in range(6)]
    assert {tag for tag, _ in Mail.read(mailed(notification(*alerts)).part("html")).tags}.isdisjoint(
        {"i", "script"}
    )


def test_a_text_part_of_ones_own_stays_whole() -> None:
    mail = mailed(
        notification(*pods(600)), config={"text": "{{ range .Alerts }}{{ .Labels.pod }}\n{{ end }}"}
    )
    assert pods_shown(mail.part("plain")) == 600
    assert len(mail.part("html")) < 100_000


def test_html_of_ones_own_is_not_cut_although_it_has_the_default_name(tmp_path: Path) -> None:
    file = tmp_path / "own.tmpl"
    file.write_text(
        '{{ define "email.default.html" }}{{ range .Alerts }}{{ .Annotations }}{{ end }}{{ end }}'
    )
    sent = notification(*pods(600))
    (config,) = receiver_of("email").integrations
    message = Content(
        config, Texts(renderer(file), data_of(sent), sent), 0, "am@x.example", Format()
    ).message()
    assert len(message) > 100_000
