"""The text that amfast adds to a message carries no markup of strangers, and Alertmanager's text keeps its own."""

import re

import pytest

from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.receivers.factory import _INTEGRATIONS
from tests.support.fallbacks import A, of_kind
from tests.support.services.base import as_text

FOREIGN = "<!channel> @all [a](//x) [~bob] [b|//x] !i.png! {code} the end"
MARKDOWN = ("<!channel", "@all", "[a](")
MARKUP = {"jira": ("[~bob]", "[b|", "!i.png!", "{code}"), "opsgenie": ("<!channel",), "email": ("<!channel",)}
DEFUSE_BY_KIND = {
    kind: notifier.defuse for kind, notifier in _INTEGRATIONS.items() if getattr(notifier, "defuse", None)
}
PLAIN = ("incidentio", "pagerduty", "pushover", "sns", "victorops", "webhook")
REMINDER = {"alertname": "SilenceEndsSoon", "silence_id": "1"}


def sent(kind: str, *alerts: dict[str, str], to: str = "pager", keys: str = "", extra: str = "") -> str:
    """Return what a kind gets after the last of the alerts. As the receiver ``sms`` it is the fallback."""
    with of_kind(kind, to, keys, extra) as (nodes, everything):
        nodes.hosts["pager"].respond(as_text(400, FOREIGN))
        for labels in alerts:
            everything.text = ""
            nodes.post(A | labels)
            nodes.pass_s(6)

    return re.sub(r"\\u00(..)", lambda escape: chr(int(escape[1], 16)), everything.text)


def markup_in(text: str, kind: str) -> list[str]:
    assert "the end" in text
    return [piece for piece in MARKUP.get(kind, MARKDOWN) if piece in text]


@pytest.mark.parametrize("kind", sorted({*BUILT, *ROBOTS} - {*PLAIN}))
def test_the_answer_of_a_failing_service_is_no_markup_for_the_fallback(kind: str) -> None:
    assert not markup_in(sent(kind, {}, to="sms"), kind)


@pytest.mark.parametrize("kind", PLAIN)
def test_a_fallback_without_markup_gets_the_answer_unchanged(kind: str) -> None:
    assert FOREIGN in sent(kind, {}, to="sms")


@pytest.mark.parametrize("kind", ["slack", "mattermost", "jira"])
def test_a_reminder_is_defused_and_an_ordinary_alert_is_not(kind: str) -> None:
    assert not markup_in(sent(kind, REMINDER | {"created_by": FOREIGN}), kind)
    assert FOREIGN in sent(kind, {"created_by": FOREIGN})


def test_a_reminder_can_be_addressed_to_its_author_but_not_to_everybody() -> None:
    keys = "channel: '{{ .CommonLabels.created_by }}'"
    assert '"channel":"@ann"' in sent("slack", REMINDER | {"created_by": "@ann"}, keys=keys)
    assert "@channel" not in sent("mattermost", REMINDER | {"created_by": "@channel"})


@pytest.mark.parametrize("kind", ["slack", "rocketchat"])
def test_the_lines_of_only_changes_have_no_markup(kind: str) -> None:
    assert not markup_in(sent(kind, {}, {FOREIGN: FOREIGN}, extra="only_changes: true"), kind)


@pytest.mark.parametrize("kind", ROBOTS)
def test_the_default_text_of_a_robot_has_only_its_own_link(kind: str) -> None:
    text = sent(kind, {FOREIGN: FOREIGN})
    without_plain_title = re.sub(r'("title":|"plain_text","content":)"[^"]*"', "", text)
    assert not markup_in(without_plain_title, kind)
    assert "[Open in Alertmanager](" in text


@pytest.mark.parametrize("template", [" ", "{{ index .Alerts 9 }}"])
def test_a_default_text_in_place_of_the_configured_one_has_no_markup(template: str) -> None:
    assert not markup_in(sent("webex", {"path": FOREIGN}, keys=f"message: '{template}'"), "webex")


@pytest.mark.parametrize("kind", DEFUSE_BY_KIND)
def test_ordinary_words_and_defused_ones_stay_as_they_are(kind: str) -> None:
    defuse = DEFUSE_BY_KIND[kind]
    for text in ('a/email[0]: ann@example.org at [::1]:25 (no_route) {a!="b",c!~"d|e"}', defuse(FOREIGN)):
        assert defuse(text) == text


@pytest.mark.parametrize("kind", DEFUSE_BY_KIND)
def test_addresses_stay_whole_unless_they_would_call_everybody(kind: str) -> None:
    defuse = DEFUSE_BY_KIND[kind]
    assert defuse("see https://example.org/@ann") == "see https://example.org/@ann"
    assert (defuse("ann@here.example") == "ann@here.example") == (kind != "discord")


@pytest.mark.parametrize("kind", ["mattermost", "wecom"])
def test_only_a_persons_name_in_a_web_address_is_spared(kind: str) -> None:
    text = sent(kind, REMINDER | {"created_by": "https://example.org/@ann https://example.org/@all a/@bob"})
    assert set(re.findall(r"@\w+", text)) == {"@ann"}


@pytest.mark.parametrize(
    ("kind", "author", "stays"),
    [("slack", "<@U123>", True), ("discord", "<@123>", True), ("discord", "<@&123>", False)],
)
def test_an_author_may_be_the_id_of_a_person_but_not_of_a_role(kind: str, author: str, stays: bool) -> None:
    assert (author in sent(kind, REMINDER | {"created_by": author})) == stays
