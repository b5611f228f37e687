"""A failure that ends without proof that its cause is gone leaves a warning."""

import pytest
from aiosmtplib import SMTPResponseException

from amfast.client.errors import HttpError
from amfast.config.addresses import HostPort
from amfast.receivers.mail.errors import refusal
from tests.sim.contract.node import ContractNode
from tests.support.nodes import Nodes
from tests.unit.read_side.answers.failing_pager import (
    ALERT,
    CONFIG,
    beside_losses,
    failing,
    lose_a_page,
    retest,
)

UNDELIVERED = 'page/webhook[0] has had no success at the address for {i="%s"} since that failed'


def warnings(nodes, node=0):
    return [warning["text"].partition(";")[0] for warning in beside_losses(nodes, node)]


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize(("address", "count"), [("page/'", 1), ("page/of-another-team'", 0)])
def test_a_receiver_that_is_renamed_and_changed_at_once_is_known_by_its_address(address, count, is_restarted):
    with Nodes(CONFIG) as nodes:
        lose_a_page(nodes)
        nodes.config = CONFIG.replace(": page", ": oncall").replace("page/'", f"{address}, max_alerts: 50")
        nodes.restart(0) if is_restarted else nodes.reload()
        nodes.pass_s(30)
        assert nodes.get("cluster")["problems"] == []
        assert (
            warnings(nodes)
            == ["oncall/webhook[0] has delivered nothing since it failed with other settings"] * count
        )


@pytest.mark.parametrize(("count", "is_retested"), [(1, True), (2, False)])
def test_a_delivery_to_another_templated_address_leaves_a_warning(count, is_retested, monkeypatch):
    async def refuse(*_):
        return 404

    with Nodes(CONFIG.replace("http://page/", "http://{{ .GroupLabels.i }}/"), count, "page other") as nodes:
        with monkeypatch.context() as patch:
            patch.setattr(nodes.receivers["page"], "take", refuse)
            nodes.post({"i": "page"}, ends_in_s=100)
            nodes.pass_s(900)
        nodes.post({"i": "other"}, ends_in_s=100)
        nodes.pass_s(900)
        assert failing(nodes) == []
        nodes.receivers["other"].mode = "fails"
        nodes.post({"i": "other"})
        nodes.pass_s(35)
        nodes.receivers["other"].mode = "well"
        nodes.pass_s(100)
        assert warnings(nodes) == [UNDELIVERED % "page"]
        retest(nodes, "page") if is_retested else nodes.post({"i": "page"})
        nodes.pass_s(60)
        assert warnings(nodes) == []


def test_a_pager_is_not_failing_for_a_resolution_that_the_peers_of_a_cut_off_node_have_delivered():
    with Nodes(CONFIG, 3) as nodes:
        nodes.post(ALERT, ends_in_s=240)
        nodes.pass_s(60)
        heal, nodes.receivers["page"].cut_off = nodes.cut_off(2), {2}
        nodes.post(ALERT, began_s=60, ends_in_s=0, only=0)
        nodes.pass_s(900)
        heal()
        nodes.receivers["page"].cut_off = set()
        nodes.pass_s(900)
        assert [failing(nodes, index) for index in range(3)] == [[]] * 3


def test_a_node_that_was_off_the_network_leaves_a_warning_if_nothing_was_delivered_since():
    with Nodes(CONFIG, 2, extra="receivers: {page: {resolve_while_muted: false}}") as nodes:
        heal, nodes.receivers["page"].cut_off = nodes.cut_off(1), {1}
        nodes.post(ALERT, ends_in_s=100, only=1)
        nodes.pass_s(200)
        nodes.silence("i=a", for_s=9000, node=1)
        nodes.pass_s(200)
        heal()
        nodes.pass_s(900)
        assert failing(nodes) == []
        unanswered, doubt = warnings(nodes)
        assert unanswered.endswith("although they may have arrived")
        assert doubt.startswith("page/webhook[0] has delivered nothing since")
        assert doubt.endswith("since a node could reach neither it nor its peers")


@pytest.mark.parametrize(("mode", "is_peer_killed"), [("fails", False), ("hangs", True), ("refuses", True)])
def test_a_failure_of_a_lonely_node_stays_if_the_service_has_answered_or_the_peer_was_dead(
    mode, is_peer_killed
):
    with Nodes(CONFIG, 2) as nodes:
        heal = nodes.cut_off(1)
        if is_peer_killed:
            nodes.crash(1)
        lose_a_page(nodes, mode)
        heal()
        if is_peer_killed:
            nodes.start(1)
        nodes.pass_s(120)
        assert failing(nodes) == [0]


def test_each_retest_takes_the_next_address_that_has_failed():
    config = CONFIG.replace("http://page/", "http://{{ .GroupLabels.i }}/").replace("[i]", "[i, host]")
    with Nodes(config, 1, "page other") as nodes:
        for name in ("page", "other"):
            nodes.receivers[name].mode = "refuses"
            nodes.post({"i": name, "host": "a"}, {"i": name, "host": "b"}, ends_in_s=100)
            nodes.pass_s(900)
        nodes.receivers["page"].mode = "well"
        (tried,) = retest(nodes, "page")[1]["integrations"]
        assert tried["warning"].endswith(
            'the address for {i="other"} has failed too, which a further retest tries'
        )
        assert warnings(nodes) == [UNDELIVERED % "other"]
        assert "refused" in retest(nodes, "page")[1]["integrations"][0]["error"]
        assert (failing(nodes), warnings(nodes)) == ([], [UNDELIVERED % "other"])
        nodes.freeze_s(3 * 86_400)
        assert warnings(nodes) == []


def test_a_retest_that_fails_with_new_settings_begins_a_failure():
    with Nodes(CONFIG, 2) as nodes:
        lose_a_page(nodes)
        nodes.config = CONFIG.replace("page/'", "page/', max_alerts: 50")
        nodes.reload()
        retest(nodes, "page")
        nodes.pass_s(5)
        assert (failing(nodes, 1), warnings(nodes, 1)) == ([0], [])


@pytest.mark.parametrize(("count", "lonely"), [(2, 1), (3, 0)])
def test_a_failure_stays_that_both_sides_of_a_partition_have_seen(count, lonely):
    with Nodes(CONFIG, count) as nodes:
        heal = nodes.cut_off(lonely)
        nodes.pass_s(600)
        lose_a_page(nodes, "refuses")
        heal()
        nodes.pass_s(300)
        assert [problem["kind"] for problem in nodes.get("cluster")["problems"]] == ["receiver"]


def test_the_return_of_a_node_does_not_put_off_the_fallback():
    config = CONFIG.replace("]}]", "]}, {name: other, webhook_configs: [{url: 'http://other/'}]}]")
    with Nodes(config, 2, "page other", "receivers: {page: {fallback: other, fallback_after: 10m}}") as nodes:
        heal, nodes.receivers["page"].mode = nodes.cut_off(0), "refuses"
        nodes.post(ALERT, ends_in_s=100, only=0)
        nodes.pass_s(50)
        nodes.silence("i=a", for_s=9000)
        nodes.pass_s(200)
        heal()
        nodes.pass_s(600)
        nodes.post({"i": "b"})
        nodes.pass_s(120)
        assert [message.receiver for message in nodes.notified if message.firing] == ["other"]


@pytest.mark.parametrize(
    ("host", "dead", "other"),
    [
        ('or .CommonLabels.team "other"', {"team": "page"}, {"team": "other"}),
        (".RouteLabels.host", {"team": "page", "i": "a"}, {"team": "other", "i": "a"}),
        (".CommonLabels.alertname", {"alertname": "page"}, {"alertname": "other"}),
    ],
)
@pytest.mark.parametrize("is_retested", [False, True])
def test_an_address_is_known_by_what_its_template_gives_also_after_a_rename(host, dead, other, is_retested):
    config = CONFIG.replace("http://page/", f"http://{{{{ {host} }}}}/")
    config = config.replace("30s}", "30s, labels: {host: '{{ .CommonLabels.team }}'}}")
    with Nodes(config, 1, "page other") as nodes:
        nodes.receivers["page"].mode = "refuses"
        for labels in (dead, other):
            nodes.post(labels, ends_in_s=100)
            nodes.pass_s(900)
        nodes.config = config.replace(": page", ": oncall")
        nodes.reload()
        (warning,) = warnings(nodes)
        assert '="page"' in warning
        nodes.receivers["page"].mode = "well"
        nodes.notified.clear()
        retest(nodes, "oncall") if is_retested else nodes.post(dead | {"i": "new"})
        nodes.pass_s(60)
        assert (nodes.notified[0].receiver, warnings(nodes)) == ("page", [])


@pytest.mark.parametrize(
    ("mode", "down_s", "count"), [("refuses", 900, 0), ("fails", 20, 0), ("fails", 900, 1)]
)
def test_a_passing_error_leaves_a_warning_only_if_a_page_was_lost_and_the_service_has_answered(
    mode, down_s, count
):
    with Nodes(CONFIG.replace("page/'", "page/{{ .GroupLabels.i }}'"), 3) as nodes:
        nodes.receivers["page"].mode = mode
        nodes.post(*({"i": team} for team in "acdefg"), ends_in_s=100)
        nodes.pass_s(down_s)
        nodes.receivers["page"].mode = "well"
        nodes.post({"i": "b"})
        nodes.pass_s(900)
        assert (failing(nodes), len(warnings(nodes))) == ([], count)


def test_only_the_receiver_that_has_failed_is_warned_of_an_address():
    hook = "webhook_configs: [{url: 'http://{{ .GroupLabels.i }}/'}]"
    config = f"""
route: {{receiver: first, group_by: [i], group_wait: 1s, routes: [{{matchers: [to=page], receiver: page}}]}}
receivers: [{{name: first, {hook}}}, {{name: page, {hook}}}]
"""
    with Nodes(config, 1, "page other") as nodes:
        nodes.receivers["page"].mode = "refuses"
        for host in ("page", "other"):
            nodes.post({"i": host, "to": "page"}, ends_in_s=100)
            nodes.pass_s(900)
        assert warnings(nodes) == [UNDELIVERED % "page"]


@pytest.mark.parametrize(
    ("is_restarted", "old", "new", "name"),
    [
        (False, ": page", ": oncall", "oncall/webhook[0]"),
        (True, "[{url", "[{url: 'http://other/'}, {url", "page/webhook[1]"),
    ],
)
def test_the_warning_of_new_settings_follows_them_through_a_second_edit(old, new, name, is_restarted):
    with Nodes(CONFIG, 1, "page other") as nodes:
        lose_a_page(nodes)
        for config in (mended := CONFIG.replace("page/'", "page/new'"), mended.replace(old, new)):
            nodes.config = config
            nodes.restart(0) if is_restarted else nodes.reload()
            nodes.pass_s(30)
        assert warnings(nodes) == [f"{name} has delivered nothing since it failed with other settings"]


def test_a_pager_that_only_one_node_could_not_reach_is_not_failing_although_nothing_was_ever_due(monkeypatch):
    async def take(node, body):
        if node == 2 and not is_back:
            raise HttpError("cannot connect: network is unreachable")
        return await real_take(node, body)

    with Nodes(CONFIG, 3) as nodes:
        is_back, real_take = False, nodes.receivers["page"].take
        monkeypatch.setattr(nodes.receivers["page"], "take", take)
        nodes.post(ALERT, ends_in_s=240)
        nodes.pass_s(60)
        heal = nodes.cut_off(2)
        nodes.post(ALERT, began_s=60, only=0)
        nodes.pass_s(420)
        heal()
        nodes.pass_s(20)
        is_back = True
        nodes.pass_s(900)
        assert (len(nodes.notified), failing(nodes)) == (1, [])


def mail_config(monkeypatch, to, code):
    """A configuration whose mail server answers with a code for the mailbox "gone"."""

    class Server:
        async def send(self, _config, mail):
            error = refusal(HostPort("mail", "25"), "the recipient", SMTPResponseException(code, "not now"))
            return {recipient: error for recipient in mail.recipients if recipient.startswith("gone@")}

    clients = ContractNode.clients
    monkeypatch.setattr(ContractNode, "clients", lambda node, process: (clients(node, process)[0], Server()))
    mail = f"{{to: '{to}', from: a@example.org, smarthost: 'mail:25'}}"
    return CONFIG.replace("webhook_configs: [{url: 'http://page/'}]", f"email_configs: [{mail}]")


@pytest.mark.parametrize(("code", "more"), [(550, ""), (452, ", archive@example.org")])
def test_a_templated_mailbox_that_has_missed_an_alert_keeps_a_warning(code, more, monkeypatch):
    with Nodes(mail_config(monkeypatch, "{{ .GroupLabels.i }}@example.org" + more, code)) as nodes:
        for mailbox in ("gone", "other"):
            nodes.post({"i": mailbox}, ends_in_s=100)
            nodes.pass_s(900)
        assert (UNDELIVERED % "gone").replace("webhook", "email") in warnings(nodes)


def test_a_mail_that_one_of_two_recipients_has_got_is_not_denied(monkeypatch, tmp_path):
    config = mail_config(monkeypatch, "gone@example.org, archive@example.org", 452)
    with Nodes(config).with_histories(tmp_path) as nodes:
        nodes.post(ALERT, ends_in_s=100)
        nodes.pass_s(900)
        said = " ".join(nodes.get("explain?filter=i=a")["alerts"][0]["sentences"])
    assert "page/email[0] was notified only in part (1 of 2 recipients got the mail" in said
    assert "Nobody" not in said


def test_explain_names_the_retest_that_has_sent_a_test_alert(tmp_path):
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        lose_a_page(nodes)
        nodes.receivers["page"].mode = "well"
        retest(nodes, "page")
        said = nodes.get("explain?filter=alertname=TestAlert")["alerts"][0]["sentences"]
    assert said[0].startswith("A retest has sent a made-up alert with these labels to page at")


def test_a_page_that_another_program_has_logged_ends_a_failure_at_the_next_start():
    with Nodes(CONFIG) as nodes:
        lose_a_page(nodes)
        key, node = (b'{}:{i="b"}', "page", "webhook", 0), nodes.nodes[0]
        nodes.loop.at(nodes.loop.now_us, node.app.nflog.record, key, (1,), (), 10**14)
        nodes.pass_s(5)
        nodes.restart(0)
        nodes.pass_s(30)
        assert failing(nodes) == []


@pytest.mark.parametrize(("status", "count"), [(401, 0), (403, 1), (404, 1)])
def test_a_revoked_token_is_not_the_fault_of_a_templated_channel(status, count, monkeypatch):
    async def answer(*_):
        return status

    chat = "mattermost_configs: [{webhook_url: 'http://page/', channel: '{{ .GroupLabels.i }}'}]"
    with Nodes(CONFIG.replace("webhook_configs: [{url: 'http://page/'}]", chat)) as nodes:
        monkeypatch.setattr(nodes.receivers["page"], "take", answer)
        lose_a_page(nodes)
        status = 200
        nodes.post({"i": "b"})
        nodes.pass_s(60)
        assert (nodes.get("cluster")["problems"], len(warnings(nodes))) == ([], count)


def test_a_first_node_for_which_a_peer_always_has_to_deliver_gets_a_warning():
    with Nodes(CONFIG, 2) as nodes:
        nodes.receivers["page"].cut_off.add(0)
        seen = []
        for name in "ab":
            nodes.post({"i": name})
            nodes.pass_s(200)
            seen.append((failing(nodes), len(warnings(nodes, 1))))
        assert seen == [([], 0), ([], 1)]
        assert "only peers have delivered" in warnings(nodes, 1)[0]
        nodes.receivers["page"].cut_off.clear()
        retest(nodes, "page")
        nodes.pass_s(10)
        assert warnings(nodes) == []
