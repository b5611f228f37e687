"""Every chat takes a notice, against mocks that refuse what the services refuse."""

import asyncio
import json
import re
from collections.abc import Iterator
from copy import replace
from typing import Any
from unicodedata import normalize
from urllib.parse import unquote

import pytest

from amfast.config.load import loads
from amfast.config.receivers.common import block_of
from amfast.model.notice import Notice
from amfast.model.notification import Notification, NotifyError
from amfast.notify.sending.delivery import DeliveryTarget
from amfast.receivers.chat import NOTICE_TITLE
from amfast.receivers.destinations import announcing_channel_of
from amfast.receivers.factory import build
from amfast.receivers.slack import is_edit
from amfast.template import gotime
from amfast.template.loading import load_templates
from tests.support.alerts import alert
from tests.support.http import at_once, notification
from tests.support.services import by_kind, robots
from tests.support.services.any_kind import KINDS, change, receiver_of
from tests.support.services.base import Arrival, Service, ServiceHttp, as_text
from tests.support.services.reading import read
from tests.support.templates import renderer
from tests.support.virtual import START_NS

SERVICES = {**by_kind.SERVICES, **robots.SERVICES}
CHATS = [kind for kind in KINDS if block_of(kind).is_chat]
EVERY_CHAT = pytest.mark.parametrize("kind", CHATS)
LINK = "http://am:9093/#/alerts?receiver=team"
STORM = Notice("40 messages wait", ["DiskFull: 30", "node_down: 10"], LINK)
DISK = alert(alertname="OfTheGroup", team="db")
MARKUP = "- *a* _b_ c__d ~~e~~ `f` [g](h) <i> &amp; ||j|| {{k}} \\*"
FOREIGN = (
    MARKUP,
    "<!channel> @all <@li> <at id=all></at> \\@here &#64;here\n# d",
    "[a](http://x.example) <http://x.example|b> <a href='http://x.example'>c</a>",
    "[a]: http://x.example",
    "http://x.example/[a](http://y.example)<@all>*b*/@all http://[::1](http://y.example)",
)
TO_COPY = (
    "db1.prod.example.org:9187",
    "*.example.org",
    "10.0.0.1",
    "[2001:db8::1]:25",
    "ada_l@example.org",
    "https://wiki.example.org/~ada/pg_dump?a=1&b=2#top",
    "http://[2001:db8::1]:9090/graph",
    "https://example.org/@ada",
    "job:node_down:rate5m /var/lib R&D 99.5%",
)
THREAD = {"channelId": "C1", "threadTs": "1.000100"}
SLACK_APP = {
    "api_url": "https://slack.com/api/chat.postMessage",
    "channel": "#ops",
    "http_config": {"authorization": {"credentials": "xoxb-1"}},
}
TEXT_KEYS = {
    **dict.fromkeys(("mattermost", "msteams", "msteamsv2", "rocketchat", "slack"), ("title", "text")),
    **dict.fromkeys(("telegram", "webex", "wechat"), ("message",)),
}
OF_THE_SERVICE = {"slack": {"api_url": "https://hooks.slack.com/services/T1/B1/x"}}
"""A server that only imitates Slack gets a notice in two places."""
OTHER_SHAPES = [
    ("discord", {"username": "bot", "avatar_url": "http://pictures/bot.png", "content": "hello"}),
    (
        "mattermost",
        {"channel": "ops", "username": "bot", "icon_emoji": "fire", "icon_url": "http://pictures/"},
    ),
    ("mattermost", {"attachments": [{"title": "a", "text": "b", "color": "good", "fallback": "c"}]}),
    ("rocketchat", {"emoji": "fire", "icon_url": "http://pictures/"}),
    ("slack", {"channel": "ops", "username": "{{ .CommonLabels.team }}", "icon_emoji": "fire"}),
    ("telegram", {"parse_mode": "MarkdownV2", "message": "a", "disable_notifications": True}),
    ("telegram", {"parse_mode": "", "message_thread_id": 7}),
    ("wechat", {"message_type": "markdown", "to_party": "7", "to_tag": "8"}),
    ("wecom", {"message_type": "text"}),
]
LOUD = {
    "dingtalk": {"mentions": ["all", "li"], "mention_mobiles": ["13800000000"]},
    "discord": {"content": "@everyone"},
    "feishu": {"mentions": ["all", "ou_1"]},
    "mattermost": {"text": "@all", "priority": {"priority": "urgent"}},
    "rocketchat": {"message_text": "@all"},
    "slack": {"link_names": True, "message_text": "<!channel>"},
    "wecom": {"message_type": "text", "mentions": ["all", "li"]},
}


def posted(kind: str, sent: Notification, service: Service | None = None, **keys: Any) -> Arrival:
    service = service or SERVICES[kind]()
    templates = load_templates([], lambda: gotime.GoTime(START_NS))
    receiver = receiver_of(kind, **OF_THE_SERVICE.get(kind, {}) | keys)
    (integration,) = build(receiver, ServiceHttp(service), None, templates, at_once)
    asyncio.run(integration.notify(sent))
    assert service.refused == []
    (arrival,) = service.arrived
    return arrival


def lines_of(kind: str, arrival: Arrival) -> list[str]:
    """The lines that people read below the title."""
    return [line for line in read(kind, arrival.text).text.splitlines() if line not in ("", NOTICE_TITLE)]


@EVERY_CHAT
def test_a_notice_has_its_headline_its_lines_and_its_link_and_nothing_of_the_templates(kind):
    sent = notification(DISK, notice=STORM)
    arrival = posted(kind, sent)
    *lines, link = lines_of(kind, arrival)
    assert lines == [STORM.headline, *STORM.lines]
    assert link == LINK
    assert "OfTheGroup" not in json.dumps(arrival.message)
    assert sent.lines_shown == 2


@EVERY_CHAT
@pytest.mark.parametrize("name", ["Disk", '磁盘😀"<'])
def test_a_long_notice_has_the_first_lines_and_counts_the_others(kind, name):
    lines = [f"{name} {number}" for number in range(5000)]
    sent = notification(DISK, notice=STORM._replace(lines=lines))
    _, *shown, more, link = lines_of(kind, posted(kind, sent))
    assert len(shown) == sent.lines_shown > 80
    assert shown == lines[: len(shown)]
    assert more == f"and {5000 - len(shown)} more lines"
    assert LINK in link


@EVERY_CHAT
def test_a_notice_arrives_however_long_its_parts_are(kind):
    huge = Notice("😀" * 50_000, ["😀" * 50_000] * 3, f"{LINK}&filter={'x' * 50_000}")
    assert "http://am:9093/#/alerts" in lines_of(kind, posted(kind, notification(DISK, notice=huge)))[-1]


@EVERY_CHAT
def test_a_notice_mentions_nobody_and_has_no_markup_whatever_the_settings(kind):
    sent = notification(DISK, notice=Notice(FOREIGN[0], FOREIGN[1:], "http://am/#/?q=a) @all <b>"))
    service = SERVICES[kind]()
    arrival = posted(kind, sent, service, **LOUD.get(kind, {}))
    # WeCom is loud only with plain text, which is that of WeChat.
    reading = read("wechat" if kind == "wecom" else kind, arrival.text)
    assert (reading.hidden_targets, reading.mentioned) == ([], [])
    assert "http://am/#/?q=a%29%20%40all%20%3Cb%3E" in reading.text
    assert not {"link_names", "priority", "at"} & set(arrival.message)
    assert not any(getattr(service, "alerted", ()))


@EVERY_CHAT
@pytest.mark.parametrize("foreign", FOREIGN)
def test_no_character_of_a_foreign_text_is_taken_for_markup(kind, foreign):
    arrival = posted(kind, notification(DISK, notice=Notice(foreign)))
    (line,) = lines_of(kind, arrival)
    assert unquote(normalize("NFKC", line)) == " ".join(foreign.split())
    assert read(kind, arrival.text)[1:] == ([], [])


@EVERY_CHAT
@pytest.mark.parametrize("text", TO_COPY)
def test_hosts_addresses_and_links_can_be_copied(kind, text):
    sent = notification(DISK, notice=Notice(f"{text} is down", [f"see {text}"]))
    assert lines_of(kind, posted(kind, sent)) == [f"{text} is down", f"see {text}"]


@pytest.mark.parametrize(
    "kind", ["discord", "feishu", "mattermost", "msteams", "msteamsv2", "rocketchat", "telegram", "webex"]
)
def test_a_service_with_escapes_gets_no_full_width_form_of_its_markup(kind):
    assert lines_of(kind, posted(kind, notification(DISK, notice=Notice(MARKUP)))) == [MARKUP]


@pytest.mark.parametrize("parse_mode", ["", "HTML", "Markdown", "MarkdownV2"])
def test_telegram_shows_a_notice_as_it_is_in_each_parse_mode(parse_mode):
    text = "- a_b *c* `d` <e> R&D db1.example (f)!"
    sent = notification(DISK, notice=Notice(text, link=f"{LINK}&a_b=c"))
    assert posted("telegram", sent, parse_mode=parse_mode).text == f"{text}\n{LINK}&a_b=c"


def test_slack_reads_no_emphasis_in_a_notice():
    message = posted("slack", notification(DISK, notice=Notice("*a* _b_ <c> &amp;"))).message
    (attachment,) = message["attachments"]
    assert attachment["text"] == "*a* _b_ &lt;c&gt; &amp;amp;"
    assert "text" not in attachment["mrkdwn_in"]


def test_a_line_has_no_break_and_does_not_turn_the_direction_of_writing():
    assert posted("telegram", notification(DISK, notice=Notice("a\r\n\u202eb"))).text == "a b"


def leaves(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Each single value of a message, with its path."""
    if isinstance(value, dict | list):
        for name, child in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(child, f"{path}/{name}")
    else:
        yield path, value


@pytest.mark.parametrize(("kind", "keys"), [*((kind, {}) for kind in CHATS), *OTHER_SHAPES])
def test_a_notice_has_the_fields_the_sender_and_the_address_of_the_messages(kind, keys):
    message = dict(leaves(posted(kind, notification(DISK), **keys).message))
    notice = dict(leaves(posted(kind, notification(DISK, notice=STORM), **keys).message))
    # A message leaves out a text that is empty, and Slack's list of the parts with markup is shorter in a notice.
    assert notice.keys() - message.keys() <= {"/attachments/0/text"}
    assert all("mrkdwn_in" in path for path in message.keys() - notice.keys())
    content = re.compile(
        r"(?i)/(title|title_link|text|content|markdown|description|summary|fallback|template|mrkdwn_in/0)$|color$"
    )
    assert [
        path
        for path in message.keys() & notice.keys()
        if message[path] != notice[path] and not content.search(path)
    ] == []


@pytest.mark.parametrize(
    ("url", "copies"),
    [
        ("https://hooks.slack.com/services/T1/B1/x", 1),
        (f"https://mattermost.example/hooks/{'a' * 26}", 1),
        (f"https://rocket.example/hooks/{'a' * 24}/{'b' * 48}", 1),
        ("https://bot.example/hooks/alerts", 2),
    ],
)
def test_only_an_unknown_server_gets_a_notice_beside_the_attachment_too(url, copies):
    arrival = posted("slack", notification(DISK, notice=STORM), **SLACK_APP | {"api_url": url})
    assert STORM.lines[0] in arrival.message["attachments"][0]["text"]
    assert arrival.text.count(STORM.lines[0]) == copies


def test_discord_gets_a_notice_in_the_format_of_slack_as_text_alone():
    keys = SLACK_APP | {"api_url": "https://discord.com/api/webhooks/1/x/slack"}
    message = posted("slack", notification(DISK, notice=STORM), **keys).message
    assert (STORM.lines[0] in message["text"], "attachments" in message) == (True, False)


@pytest.mark.parametrize(("host", "copies"), [("discord.com", 1), ("bot.example", 2)])
def test_an_imitator_of_discord_gets_a_notice_in_the_content_if_the_messages_have_one(host, copies):
    sent = notification(DISK, notice=STORM)
    arrival = posted("discord", sent, webhook_url=f"https://{host}/api/webhooks/1/x", content="a")
    assert arrival.text.count(STORM.headline) == copies


@pytest.mark.parametrize(
    ("kind", "keys", "takes_notices"),
    [
        ("slack", {"text": "{{ .Status }} {a}"}, True),
        ("slack", {"text": "Labels: {{ toJson .CommonLabels }}"}, True),
        ("slack", {"text": '{"status": "{{ .Status }}"}'}, False),
        ("telegram", {"message": "{{ . | toJson }}\n"}, False),
        ("mattermost", {"type": "custom_alert"}, False),
    ],
)
def test_a_channel_whose_messages_a_program_reads_gets_no_notice(kind, keys, takes_notices):
    receiver = receiver_of(kind, **keys)
    receiver = replace(receiver, extra=replace(receiver.extra, announce_acknowledgements=True))
    (config,) = receiver.integrations
    assert DeliveryTarget(None).with_keys(receiver.extra, config).storm_notices is takes_notices
    assert (announcing_channel_of(config, renderer(), receiver) is not None) is takes_notices


def test_announcing_to_a_channel_that_a_program_reads_gets_a_warning():
    receiver = "{name: r, mattermost_configs: [{webhook_url: 'http://m/', type: custom_a}]}"
    text = f"{{route: {{receiver: r}}, receivers: [{receiver}]}}"
    (warning,) = loads(text, "am.yml", extra="receivers: {r: {announce_acknowledgements: true}}").warnings
    assert "only channels that a program reads" in warning


def test_a_reply_does_not_follow_a_thread_that_the_messages_no_longer_follow():
    sent = notification(DISK, notice=STORM._replace(is_reply=True), kept=dict(THREAD))
    arrival = posted("slack", sent, **SLACK_APP)
    assert (arrival.destination, arrival.message.get("thread_ts")) == ("#ops", None)


@pytest.mark.parametrize(
    ("kind", "key"),
    [("slack", "channel"), ("mattermost", "channel"), ("rocketchat", "channel"), ("webex", "room_id")],
)
def test_the_alerts_choose_the_channel_of_a_notice(kind, key):
    keys = {key: "to-{{ .CommonLabels.team }}"}
    assert posted(kind, notification(DISK, notice=STORM), **keys).destination == "to-db"


def test_the_alerts_choose_the_recipients_of_a_notice_in_wechat():
    sent = notification(DISK, notice=STORM)
    assert posted("wechat", sent, to_user="{{ .CommonLabels.team }}").message["touser"] == "db"


def test_a_notice_goes_to_the_topic_in_telegram():
    sent = notification(DISK, notice=STORM)
    assert posted("telegram", sent, message_thread_id=7).message["message_thread_id"] == "7"


@pytest.mark.parametrize("kind", ["dingtalk", "feishu"])
def test_a_notice_to_a_robot_is_signed_and_has_the_keyword_as_it_is(kind):
    service = SERVICES[kind](secret="SEC1", keywords=["[ops]"])
    arrival = posted(kind, notification(DISK, notice=STORM), service, secret="SEC1", keyword="[ops]")
    assert arrival.text.startswith("[ops] ")


def test_a_refused_notice_leaves_no_note_for_the_next_message_of_a_robot():
    sent = notification(DISK, notice=STORM._replace(link=robots.UNSAFE_LINK))
    with pytest.raises(NotifyError, match="430101"):
        posted("dingtalk", sent)
    assert sent.kept == {}


@EVERY_CHAT
def test_a_notice_fails_if_the_chat_is_down(kind):
    service = SERVICES[kind]()
    service.outage = as_text(503, "down")
    with pytest.raises(NotifyError):
        posted(kind, notification(DISK, notice=STORM), service)


@pytest.mark.parametrize("key", ["update_message", "post_updates_to_thread"])
@pytest.mark.parametrize("kept", [THREAD, {}])
@pytest.mark.parametrize("is_reply", [True, False])
def test_slack_posts_a_notice_and_only_a_reply_goes_into_the_thread(key, kept, is_reply):
    sent = notification(DISK, notice=STORM._replace(is_reply=is_reply), kept=dict(kept))
    service = SERVICES["slack"]()
    arrival = posted("slack", sent, service, **SLACK_APP, **{key: True})
    assert [call.path for call in service.calls] == ["/api/chat.postMessage"]
    place = ("C1", "1.000100") if kept and is_reply else ("#ops", None)
    assert (arrival.destination, arrival.message.get("thread_ts")) == place
    assert sent.kept == kept
    assert not is_edit(sent)


def test_a_notice_passes_only_changes_as_it_is():
    sent = change([DISK], [DISK, alert(alertname="New")], notice=STORM)
    posted("slack", sent, only_changes=True)
    assert (sent.lines_shown, sent.listed) == (2, None)


def shown_text(kind: str, sent: Notification, **keys: Any) -> str:
    service = SERVICES[kind]()
    templates = load_templates([], lambda: gotime.GoTime(START_NS))
    (integration,) = build(receiver_of(kind, **keys), ServiceHttp(service), None, templates, at_once)
    text = integration.shown_text(sent)
    assert service.calls == []
    return text


@EVERY_CHAT
def test_the_shown_text_has_the_names_that_the_default_templates_show(kind):
    assert "OfTheGroup" in shown_text(kind, notification(DISK, group_labels=DISK.labels))


@EVERY_CHAT
def test_the_shown_text_has_nothing_that_the_templates_withhold(kind):
    keys = dict.fromkeys(TEXT_KEYS.get(kind, ("title", "message")), "We are on it")
    if kind in ("slack", "mattermost", "rocketchat"):
        keys |= {"title_link": "https://status.example", "channel": "{{ .CommonLabels.alertname }}"}
    text = shown_text(kind, notification(DISK, group_labels=DISK.labels), **keys)
    assert "We are on it" in text
    assert not re.search("OfTheGroup|warning|#/alerts", text)


def test_the_shown_text_ends_at_the_limit_and_leaves_no_note_in_the_notification():
    sent = notification(*(alert(alertname=f"Disk{number:04}") for number in range(1000)))
    text = shown_text("telegram", sent)
    assert "Disk0000" in text
    assert "Disk0999" not in text
    assert (sent.is_cut, sent.built) == (False, None)
