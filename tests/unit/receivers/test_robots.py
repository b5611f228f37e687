"""The robots of DingTalk, Feishu and WeCom, against mocks that refuse what the services refuse."""

import asyncio
import json
import re
from typing import Any
from urllib.parse import quote_plus

import pytest

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.config.receivers.robots import ROBOTS
from amfast.model.alert import Alert
from amfast.model.errors import ConfigError
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.factory import build
from amfast.receivers.mail.pool import SmtpPool
from amfast.template import gotime
from amfast.template.loading import load_templates
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notification
from tests.support.nodes import Nodes
from tests.support.services.base import ServiceHttp, as_json, as_text
from tests.support.services.outage import pod, pods, pods_omitted, pods_shown
from tests.support.services.robots import GONE, SERVICES, UNSAFE_LINK, robot_url
from tests.support.virtual import START_NS
from tests.unit.notify.destinations import singles

FIRST = "route: {receiver: ops}\nreceivers: [{name: ops}]\n"
SECRET = "SEC0123456789abcdef"
EVERY = pytest.mark.parametrize("kind", ROBOTS)
PROTECTED = pytest.mark.parametrize("kind", ["dingtalk", "feishu"])
DISK = alert(alertname="X", instance="db1")


class Group:
    """A robot as ``amfast.yml`` configures it, and its service. Time passes when ``elapsed_s`` is set."""

    def __init__(self, kind: str, *, demands: dict[str, Any] | None = None, **keys: Any) -> None:
        self.elapsed_s = 0
        self.service = SERVICES[kind](lambda: self.elapsed_s, **(demands or {}))
        entry = keys if "url_file" in keys else {"url": robot_url(kind), **keys}
        extra = json.dumps({"receivers": {"ops": {f"{kind}_configs": [entry]}}}, ensure_ascii=False)
        (receiver,) = loads(FIRST, "alertmanager.yml", extra=extra).receivers
        templates = load_templates([], lambda: gotime.GoTime(START_NS + self.elapsed_s * 10**9))
        (self.integration,) = build(receiver, ServiceHttp(self.service), SmtpPool(), templates, at_once)

    def attempt(self, made: Notification) -> None:
        asyncio.run(self.integration.notify(made))

    def refusal(self, made: Notification | None = None) -> NotifyError:
        with pytest.raises(NotifyError) as raised:
            self.attempt(made or notification(DISK))
        return raised.value

    def insist(self, made: Notification) -> int:
        """Make attempts as a node does until one is accepted, and return their number."""
        for attempts in range(1, 9):
            try:
                self.attempt(made)
            except NotifyError as error:
                if not error.retry or error.after_s:
                    raise
            else:
                return attempts
        raise AssertionError("the attempts do not end")

    def shown(self, *alerts: Alert) -> str:
        """Notify of the alerts, and return what people see."""
        self.attempt(notification(*alerts))
        assert self.service.refused == []
        return self.service.arrived[-1].text


@EVERY
def test_the_default_text_says_once_what_alerts_share_and_then_what_tells_them_apart(kind):
    def disk(instance: str, left: int, **more: Any) -> Alert:
        notes = {"summary": "Disk is full", "description": f"{left} MB left"}
        return alert(alertname="X", severity="page", instance=instance, annotations=notes, **more)

    lines = [
        line.strip()
        for line in Group(kind).shown(disk("db1", 3, starts=-9, ends=-1), disk("db2", 7)).splitlines()
    ]
    title, *rest = [line.split(" Jan ")[0] for line in lines if line]
    assert "[FIRING:1] X (page)" in title
    assert rest == [
        "summary: Disk is full",
        "alertname=X, severity=page",
        "- instance=db2: firing since",
        "description: 7 MB left",
        "- instance=db1: resolved at",
        "description: 3 MB left",
        "[Open in Alertmanager](http://am.example/base/#/alerts?receiver=team%5C.a+%5C%28x%5C%29)",
    ]


@pytest.mark.parametrize(
    ("kind", "keys", "most"),
    [
        ("dingtalk", {}, 20_000),
        ("feishu", {}, 20_000),
        ("wecom", {}, 4096),
        ("wecom", {"message_type": "text"}, 2048),
    ],
)
@pytest.mark.parametrize("words", ["", '磁盘已满 🔥 "<&>" ' * 4], ids=["ascii", "chinese"])
def test_an_outage_fills_the_message_and_says_how_many_alerts_are_left_out(kind, keys, most, words):
    group = Group(kind, mentions=["ou_lead"], **keys)
    text = group.shown(*pods(200, words))
    assert 0 < pods_shown(text) == 200 - pods_omitted(text) < 200
    assert "[FIRING:200]" in text
    assert group.service.alerted == [{"ou_lead"}]
    size = len(text.encode() if kind == "wecom" else group.service.calls[0].body)
    assert most - 450 < size <= most


@EVERY
@pytest.mark.parametrize("shift", range(3))
def test_one_alert_that_is_too_large_is_cut_between_characters(kind, shift):
    text = Group(kind, title="题" * 9000).shown(
        alert(alertname="X", annotations={"a": "x" * shift + "满" * 9000})
    )
    assert text.endswith("满…")


@PROTECTED
def test_each_attempt_is_signed_anew(kind):
    group = Group(kind, secret=SECRET, demands={"secret": SECRET})
    made = notification(DISK)
    group.service.outage = as_text(502)
    assert group.refusal(made).retry
    group.service.outage, group.elapsed_s = None, 7200
    group.attempt(made)
    assert len(group.service.arrived) == 1


@pytest.mark.parametrize(
    ("kind", "sign"),
    [
        ("dingtalk", "XNUHYPYdlmA7kBpr1fKswrcYEvgQL0pVZMlUvJNyNww="),
        ("feishu", "WecJPjtj0B1d/6L8usr9tguPcI4A8AqWw8mMflslBWA="),
    ],
)
def test_the_signature_is_what_openssl_computes(kind, sign):
    group = Group(kind, secret=SECRET)
    group.shown(DISK)
    (call,) = group.service.calls
    assert {**call.query, **call.json()}["sign"] == sign


def test_a_signature_that_was_copied_with_the_url_is_replaced():
    group = Group("dingtalk", url=robot_url("dingtalk") + "&timestamp=1&sign=old", secret=SECRET)
    http = group.integration._integration._integration._http = GivenHttp([Answer(200, b'{"errcode":0}', {})])
    group.attempt(notification(DISK))
    assert [http.asked[0]["url"].count(name) for name in ("timestamp=", "sign=", "=old")] == [1, 1, 0]


@PROTECTED
def test_the_keyword_is_in_every_message_and_only_once(kind):
    group = Group(kind, keyword="告警", title="{{ .CommonLabels.t }}", demands={"keywords": ["告警"]})
    for title in ("Disk", "告警 Disk", "x" * 500 + "告警"):
        assert (
            group.shown(alert(t=title), alert(t=title, ends=-1, starts=-2, other="o"))
            .splitlines()[0]
            .count("告警")
            == 1
        )


@pytest.mark.parametrize(
    ("kind", "keys", "demands", "advice"),
    [
        *(
            (kind, {"url": robot_url(kind, GONE)}, {}, "check url or url_file, and that the bot")
            for kind in ROBOTS
        ),
        *(
            (kind, *case)
            for kind in ("dingtalk", "feishu")
            for case in (
                ({}, {"secret": SECRET}, "set secret or secret_file"),
                ({"secret": "another"}, {"secret": SECRET}, "set secret or secret_file"),
                ({"secret": SECRET}, {"secret": SECRET, "epoch_s": 0}, "check the clock"),
                ({}, {"keywords": ["告警"]}, "set keyword to"),
            )
        ),
    ],
)
def test_a_refusal_in_a_200_is_a_failure_that_names_the_key_to_mend(kind, keys, demands, advice):
    error = Group(kind, demands=demands, **keys).refusal()
    assert advice in str(error)
    assert (error.retry, error.reason) == (False, "authError")


@pytest.mark.parametrize(
    ("kind", "reply", "retry", "reason", "words"),
    [
        ("dingtalk", as_json(200, {"errcode": -1, "errmsg": "系统繁忙"}), True, "serverError", "系统繁忙"),
        ("dingtalk", as_json(200, {"errcode": 660026}), True, "rateLimited", "group_by"),
        (
            "dingtalk",
            as_json(200, {"errcode": 310000, "errmsg": "description:关键词不匹配;"}),
            False,
            "authError",
            "keyword",
        ),
        (
            "dingtalk",
            as_json(200, {"errcode": 310000, "errmsg": "ip 1 not in whitelist"}),
            False,
            "authError",
            "proxy_url",
        ),
        ("feishu", as_json(400, {"code": 9499, "msg": "too many request"}), True, "rateLimited", "group_by"),
        (
            "feishu",
            as_json(200, {"StatusCode": 0, "code": 19007, "msg": "Bot Not Enabled"}),
            False,
            "authError",
            "url",
        ),
        ("feishu", as_json(200, {"code": 19022, "msg": "Ip Not Allowed"}), False, "authError", "proxy_url"),
        ("feishu", as_json(429, {"code": 5, "msg": "new"}), True, "rateLimited", "new (code 5)"),
        ("feishu", as_json(200, {"code": 2200, "msg": "Internal Error"}), True, "serverError", "busy"),
        ("feishu", as_json(200, {"code": 5, "msg": "frequency limited"}), True, "rateLimited", "group_by"),
        ("feishu", as_json(500, {"code": 0}), True, "serverError", "500"),
        ("wecom", as_json(200, {"errcode": 5, "errmsg": "new"}), False, "clientError", "new (code 5)"),
        ("wecom", as_json(200, {"errcode": "0"}), True, "other", "not WeCom's"),
        ("wecom", as_text(200, "<html>Sign in</html>"), True, "other", "not WeCom's"),
        ("wecom", as_text(404), False, "clientError", "404"),
    ],
)
def test_the_body_decides_whether_an_attempt_is_retried(kind, reply, retry, reason, words):
    group = Group(kind)
    group.service.outage = reply
    error = group.refusal()
    assert (error.retry, error.reason) == (retry, reason)
    assert words in str(error)


@pytest.mark.parametrize(("kind", "accepted"), [("dingtalk", 20), ("feishu", 5), ("wecom", 20)])
def test_a_message_beyond_the_rate_is_retried_after_a_wait(kind, accepted):
    group = Group(kind)
    for _ in range(accepted):
        group.shown(DISK)
    error = group.refusal()
    assert error.retry is True
    assert error.reason == "rateLimited"
    assert (error.after_s > 0) == (kind != "feishu")


@EVERY
def test_an_answer_that_repeats_the_request_shows_no_secret(kind, tmp_path):
    (tmp_path / "url").write_text(robot_url(kind, "token-31337") + "\n")
    (tmp_path / "secret").write_text(SECRET + "\n")
    keys = {} if kind == "wecom" else {"secret_file": str(tmp_path / "secret")}
    group = Group(kind, url_file=str(tmp_path / "url"), **keys)
    group.shown(DISK)
    sign = {**group.service.calls[0].query, **group.service.calls[0].json()}.get("sign", "token-31337")
    echo = f"no token-31337 {sign} {quote_plus(sign)} {SECRET * bool(keys)}"
    group.service.outage = as_json(200, {"errcode": 7, "errmsg": echo, "code": 7, "msg": echo})
    assert str(group.refusal()).replace("<secret> ", "").endswith(": no (code 7) (see title and message)")


@pytest.mark.parametrize(
    ("kind", "keys", "alerted"),
    [
        (
            "dingtalk",
            {"mentions": ["all"], "mention_mobiles": ["+86-13800000000"]},
            {"all", "+86-13800000000"},
        ),
        ("feishu", {"mentions": ["all"]}, {"all"}),
        ("wecom", {"mentions": []}, set()),
        ("wecom", {"mentions": ["all"], "mention_mobiles": [138], "message_type": "text"}, {"all", "138"}),
    ],
)
def test_people_are_mentioned_while_alerts_fire_and_not_for_the_resolution(kind, keys, alerted):
    group = Group(
        kind,
        **keys | {"mentions": [*keys["mentions"], "{{ .CommonLabels.owners }}", "{{ .CommonLabels.none }}"]},
    )
    group.shown(alert(alertname="X", owners="ou_li, ou_wang"))
    group.shown(alert(alertname="X", owners="ou_li, ou_wang", starts=-2, ends=-1))
    assert group.service.alerted == [alerted | {"ou_li", "ou_wang"}, set()]


@EVERY
def test_an_alert_cannot_mention_anybody_through_the_default_text(kind):
    group, tags = Group(kind, mentions=["{{ .CommonLabels.x }}"]), "<@ou_li><at\tid=all></at>"
    made = notification(alert(x=tags, annotations={"summary": "<at id=all></at><@ou_li>"}))
    group.attempt(made)
    assert group.service.alerted == [set()]
    assert "mentions: 2 left out" in made.trouble


def test_a_colleague_who_has_left_does_not_cost_the_card():
    group, made = Group("feishu", mentions=["left"]), notification(pod(1))
    error = group.refusal(made)
    assert error.retry
    assert "mentions must be" in str(error)
    group.attempt(made)
    assert pods_shown(group.service.arrived[0].text) == 1
    assert made.trouble == "Feishu has accepted the message only without the mention of left"


def test_colleagues_who_have_left_do_not_cost_the_mentions_of_the_others():
    group, made = Group("feishu", mentions=["Left", "ou_li", "retired", "all"]), notification(pod(1))
    assert group.insist(made) == 3
    assert group.service.alerted == [{"ou_li", "all"}]
    assert made.trouble.endswith("without the mention of Left and without the mention of retired")


@pytest.mark.parametrize("words", ["err_msg: invalid at user; ", "invalid user resource; ErrorValue: l***; "])
def test_a_refusal_that_names_no_user_costs_only_the_mentions_of_single_people(words):
    group, made = Group("feishu", mentions=["left", "all"]), notification(pod(1))
    group.service.unknown_user = words
    assert group.insist(made) == 2
    assert (pods_shown(group.service.arrived[0].text), group.service.alerted) == (1, [{"all"}])
    assert made.trouble == "Feishu has accepted the message only without mentions of single people"


def test_a_card_arrives_whatever_words_feishu_has_for_a_wrong_mention():
    group = Group("feishu", mentions=["left"])
    group.service.unknown_user = "something new"
    group.insist(notification(DISK))
    assert "[FIRING:1]" in group.service.arrived[0].text


@pytest.mark.parametrize(
    ("part", "shown", "left_out"),
    [
        ("<at id=left></at>", "Disk is full ", "without the mention of left"),
        (
            "![graph](http://g.example/1.png)",
            "Disk is full [graph](http://g.example/1.png)",
            "without images",
        ),
    ],
)
def test_a_part_of_the_text_that_feishu_refuses_does_not_cost_the_rest(part, shown, left_out):
    group, made = Group("feishu", message=f"Disk is full {part}", mentions=["ou_li"]), notification(DISK)
    assert group.insist(made) == 2
    assert (group.service.arrived[0].text.splitlines()[1], group.service.alerted) == (shown, [{"ou_li"}])
    assert made.trouble.endswith(left_out)


def test_a_group_of_dingtalk_that_forbids_mentioning_all_gets_the_other_mentions():
    group, made = Group("dingtalk", mentions=["all", "li"]), notification(pod(1))
    group.service.may_mention_all = False
    assert group.insist(made) == 2
    assert (pods_shown(group.service.arrived[0].text), group.service.alerted) == (1, [{"li"}])
    assert made.trouble == "DingTalk has accepted the message only without the mention of all"


@pytest.mark.parametrize("everybody", ["@all", "@All", "@所有人"])
@pytest.mark.parametrize(
    ("kind", "key", "keys"),
    [
        ("dingtalk", "mentions", {}),
        ("dingtalk", "mention_mobiles", {}),
        ("feishu", "mentions", {}),
        ("wecom", "mentions", {"message_type": "text"}),
        ("wecom", "mention_mobiles", {"message_type": "text"}),
    ],
)
def test_a_mention_may_be_written_with_its_at_sign(kind, key, keys, everybody):
    group = Group(kind, **keys, **{key: [everybody, "@ou_138 ou_138"]})
    assert "@@" not in group.shown(DISK)
    assert group.service.alerted == [{"all", "ou_138"}]


def test_the_log_says_that_markdown_for_wecom_cannot_mention_all():
    group, made = Group("wecom", mentions=["@all", "@li"]), notification(DISK)
    group.attempt(made)
    assert group.service.alerted == [{"li"}]
    assert "only with message_type: text" in made.trouble


def test_the_older_confirmation_of_feishu_counts():
    group = Group("feishu")
    group.service.outage = as_json(200, {"Extra": None, "StatusCode": 0, "StatusMessage": "success"})
    assert group.insist(notification(DISK)) == 1


def test_a_text_that_is_refused_leaves_the_title_and_the_mentions():
    group, made = Group("dingtalk", mentions=["li"]), notification(pod(1, UNSAFE_LINK))
    assert group.refusal(made).retry
    group.attempt(made)
    assert "[FIRING:1]" in group.service.arrived[0].text
    assert group.service.alerted == [{"li"}]
    assert "without its text" in made.trouble


def test_a_message_that_is_refused_even_without_its_text_is_not_retried():
    group, made = Group("dingtalk", title=UNSAFE_LINK), notification(DISK)
    assert [group.refusal(made).retry for _ in range(2)] == [True, False]


@EVERY
@pytest.mark.parametrize("template", ["{{ .Labels.instance }}", "{{ .CommonLabels.none }}"])
def test_a_template_that_fails_or_is_blank_does_not_cost_the_message(kind, template):
    group, made = Group(kind, title=template, message=template), notification(DISK)
    group.attempt(made)
    assert "[FIRING:1] X (db1)" in group.service.arrived[0].text
    assert made.trouble


@pytest.mark.parametrize("keys", [{"mentions": ["all"]}, {"mention_mobiles": ["138"]}, {"secret": "s"}])
def test_what_wecom_would_ignore_is_refused(keys):
    with pytest.raises(ConfigError, match=r"only with message_type: text|secret: unknown key"):
        Group("wecom", **keys)


@pytest.mark.parametrize(("kind", "size"), [("dingtalk", 3), ("feishu", 1), ("wecom", 1)])
def test_a_storm_through_two_receivers_arrives_once_and_is_refused_only_where_it_begins(kind, size):
    first = """
    route: {receiver: one, group_by: [i], group_wait: 0s, routes: [{receiver: two, matchers: [to=two]}]}
    receivers: [{name: one}, {name: two}]
    """
    robots = {f"{kind}_configs": [{"url": robot_url(kind, server="https://chat")}]}
    extra = json.dumps({"receivers": {"one": robots, "two": robots}})

    with Nodes(first, size, extra=extra) as nodes:
        service = nodes.serve("chat", SERVICES[kind])
        nodes.post(*({"i": f"g{number}g", "to": ("one", "two")[number % 2]} for number in range(110)))
        nodes.pass_s(500)
    assert [refused for refused in service.refused if refused.at_s > 1 or kind != "feishu"] == []
    assert sorted(int(re.findall(r"g(\d+)g", one.text)[0]) for one in singles(service)) == list(range(110))
    assert service.arrived[-1].at_s < {"dingtalk": 425, "feishu": 80, "wecom": 365}[kind]


def test_what_a_retry_leaves_out_is_neither_a_partial_delivery_nor_left_out_of_the_next_notification():
    group, made = Group("feishu", mentions=["left"]), notification(DISK)
    group.refusal(made)
    assert made.done == set()
    group.attempt(made)
    assert made.kept == {}
