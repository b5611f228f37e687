"""A copy from disk, or from a member that is gone, closes nothing and mutes nothing when it runs out."""

import pytest

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.model.timestamp import NS, Time, format_nano
from tests.support.lost_posts import lose_posts
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 5s, group_interval: 1m, repeat_interval: 4h}
receivers: [{name: page, webhook_configs: [{url: 'http://page/', send_resolved: true}]}]
inhibit_rules: [{source_matchers: [alertname=PowerLost], target_matchers: [alertname=HostDown], equal: [site]}]
"""
WITHOUT_RESOLVED = CONFIG.replace("true", "false")
ALERTS = {
    "a": {"alertname": "DiskFull", "instance": "a"},
    "b": {"alertname": "DiskFull", "instance": "b"},
    "power": {"alertname": "PowerLost", "site": "east"},
    "east": {"alertname": "HostDown", "site": "east"},
    "west": {"alertname": "HostDown", "site": "west"},
}
NAMES = {f"{label_fingerprint(labels):016x}": name for name, labels in ALERTS.items()}
HOUR_S = 3600


class Sites(Nodes):
    def __init__(self, size=1, config=CONFIG, extra=""):
        super().__init__(config, size, extra=extra, peer_timeout_s=5.0, settle_timeout_s=3.0)
        self.began_s = {}

    def fire(self, names, for_s=60, at=None):
        """Post alerts every minute, as Prometheus does."""
        until_s = self.now_s + for_s
        while (left_s := until_s - self.now_s) > 0.1:
            for name in names.split():
                began_s = self.now_s - self.began_s.setdefault(name, self.now_s)
                self.post(ALERTS[name], ends_in_s=240, began_s=began_s, only=at)
            self.pass_s(min(left_s, 60))

    def resolve(self, name, at=None):
        self.post(ALERTS[name], ends_in_s=0, began_s=self.now_s - self.began_s.pop(name), only=at)
        self.pass_s(70)

    def stop(self, *indexes):
        for index in indexes:
            self.loop.at(self.loop.now_us, self.nodes[index].stop, lambda: None)
        self.pass_s(15)

    def reboot(self, *indexes, down_s=30):
        self.stop(*indexes)
        self.pass_s(down_s)
        for index in indexes:
            self.start(index)

    def news(self):
        """The messages since the last call, such as ``+a -b`` for one in which ``a`` fires and ``b`` is resolved."""
        messages = [
            " ".join(
                sorted(
                    [*(f"+{NAMES[one]}" for one in sent.firing), *(f"-{NAMES[one]}" for one in sent.resolved)]
                )
            )
            for sent in self.notified
        ]
        self.notified.clear()
        return messages

    def sentences(self, node=0):
        return " ".join(self.explain("instance=a", node=node, step_s=0.01)[1][0]["sentences"])


# After a start


@pytest.mark.parametrize(("size", "down_s"), [(1, 30), (1, 900), (2, 30)])
def test_the_resolution_of_a_saved_alert_waits_for_an_hour(size, down_s):
    with Sites(size) as sites:
        sites.fire("a", 120)
        sites.reboot(*range(size), down_s=down_s)
        sites.pass_s(HOUR_S - 10)
        assert sites.news() == ["+a"]
        sites.pass_s(120)
        assert sites.news() == ["-a"]
        assert [group for node in sites.nodes for group in node.app.groups()] == []


@pytest.mark.parametrize("config", [CONFIG, WITHOUT_RESOLVED], ids=["send_resolved", "without"])
def test_an_alert_that_its_sender_reports_again_is_no_news(config):
    with Sites(config=config) as sites:
        sites.fire("a")
        sites.reboot(0)
        sites.pass_s(600)
        sites.fire("a", 180)
        assert sites.news() == ["+a"]


def test_a_reload_keeps_the_wait_and_a_second_start_begins_it_anew():
    with Sites() as sites:
        sites.fire("a")
        sites.reboot(0)
        sites.pass_s(2000)
        sites.config = CONFIG.replace("4h", "5h")
        sites.reload()
        sites.pass_s(200)
        sites.reboot(0)
        sites.pass_s(HOUR_S - 10)
        assert sites.news() == ["+a"]
        sites.pass_s(80)
        assert sites.news() == ["-a"]


def test_the_resolution_is_sent_although_the_log_has_forgotten_the_page():
    with Sites(config=CONFIG.replace("4h", "10m")) as sites:
        sites.fire("a")
        sites.reboot(0)
        sites.pass_s(HOUR_S + 70)
        assert sites.news() == ["+a", "-a"]


def test_an_alert_that_ran_out_before_the_stop_is_resolved():
    with Sites() as sites:
        sites.fire("a")
        sites.pass_s(182)
        sites.reboot(0)
        sites.pass_s(20)
        assert sites.news() == ["+a", "-a"]


@pytest.mark.parametrize(("posts", "messages"), [(1, ["+a", "-a"]), (2, ["+a"])])
@pytest.mark.parametrize("has_end", [False, True])
def test_the_alert_of_a_script_keeps_its_end_unless_it_was_repeated(posts, messages, has_end):
    with Sites() as sites:
        for _ in range(posts):
            end = {"endsAt": format_nano(Time(sites.nodes[0].now_ns() + 200 * NS))} if has_end else {}
            sites.request("POST", "/alerts", [{"labels": ALERTS["a"], **end}])
            sites.pass_s(30)
        sites.reboot(0)
        sites.pass_s(400)
        assert sites.news() == messages


def test_a_real_resolution_goes_out_at_once_as_with_alertmanager():
    with Sites() as sites:
        sites.fire("a b")
        sites.reboot(0)
        sites.pass_s(600)
        sites.resolve("b")
        sites.pass_s(600)
        assert sites.news() == ["+a +b", "-b"]
        sites.resolve("a")
        assert sites.news() == ["-a"]


@pytest.mark.parametrize("delay_s", [0, 40], ids=["between flushes", "in the peer wait"])
def test_a_new_alert_beside_it_waits_only_for_group_wait(delay_s):
    with Sites(2) as sites:
        sites.fire("a")
        sites.reboot(0, 1)
        sites.pass_s(400 + delay_s)
        sites.cut_off(0)
        sites.fire("b", 11.5, at=1)
        assert sites.news() == ["+a", "+b"]


def test_an_old_alert_beside_it_is_flushed_at_once():
    with Sites() as sites:
        sites.fire("a")
        sites.began_s["b"] = sites.now_s
        sites.reboot(0)
        sites.pass_s(600)
        sites.fire("b", 1)
        assert sites.news() == ["+a", "+b"]


def test_a_page_that_was_due_is_sent_after_its_copy_has_run_out_and_the_resolution_waits():
    with Sites(2, CONFIG.replace("5s", "238s")) as sites:
        sites.fire("a", at=0)
        sites.pass_s(177)
        sites.crash(0)
        sites.pass_s(600)
        assert sites.news() == ["+a"]


@pytest.mark.parametrize("comment", ["maintenance", "ACK!"])
def test_a_silence_or_an_acknowledgement_does_not_shorten_the_wait(comment):
    with Sites() as sites:
        sites.fire("a")
        starts, ends = (format_nano(Time(sites.nodes[0].now_ns() + in_s * NS)) for in_s in (0, 900))
        matchers = [{"name": "instance", "value": "a", "isRegex": False}]
        silence = {"matchers": matchers, "startsAt": starts, "endsAt": ends, "createdBy": "ops"}
        assert sites.request("POST", "/silences", {**silence, "comment": comment})[0] == 200
        sites.reboot(0)
        sites.pass_s(HOUR_S - 10)
        assert sites.news() == ["+a"]
        sites.pass_s(80)
        assert sites.news() == ["-a"]


def test_the_resolution_of_an_escalation_waits_too():
    with Sites(extra="receivers: {page: {min_age: 1m}}") as sites:
        sites.fire("a", 120)
        sites.reboot(0)
        sites.pass_s(HOUR_S - 10)
        assert sites.news() == ["+a"]
        sites.pass_s(80)
        assert sites.news() == ["-a"]


def test_an_alert_that_comes_and_goes_beside_it_closes_its_incident_so_that_the_next_one_rings():
    with Sites() as sites:
        sites.fire("a")
        sites.reboot(0)
        sites.pass_s(600)
        sites.fire("b")
        sites.resolve("b")
        sites.pass_s(HOUR_S)
        assert sites.news() == ["+a", "+b", "-b", "-a"]


def test_a_member_that_gets_the_saved_alert_from_another_waits_too():
    with Sites(2) as sites:
        sites.fire("a")
        sites.stop(0, 1)
        sites.nodes[0].machine.lose("everything")
        sites.start(1)
        sites.pass_s(20)
        sites.start(0)
        sites.pass_s(900)
        assert sites.news() == ["+a"]


# Two sites


@pytest.mark.parametrize(
    ("home", "config"), [(0, CONFIG), (1, WITHOUT_RESOLVED)], ids=["send_resolved", "without"]
)
def test_a_cut_link_does_not_resolve_the_alert_of_the_other_site(home, config):
    with Sites(2, config) as sites:
        sites.fire("a", at=home)
        heal = sites.cut_off(0)
        sites.fire("a", HOUR_S + 600, at=home)
        heal()
        sites.fire("a", 300, at=home)
        assert sites.news() == ["+a"]


@pytest.mark.parametrize(
    ("first_at", "second_at", "messages"), [(1, 0, ["+a +b"]), (1, 1, []), (None, 0, [])]
)
def test_the_first_alert_of_a_site_does_not_wait_for_the_interval_of_the_other(first_at, second_at, messages):
    with Sites(2) as sites:
        sites.fire("a", 20, at=first_at)
        sites.news()
        sites.fire("b", 15, at=second_at)
        assert sites.news() == messages


def test_a_site_goes_on_flushing_at_the_times_that_its_first_alert_has_set():
    with Sites(2) as sites:
        sites.fire("a", 20, at=1)
        sites.fire("b", 55, at=0)
        sites.post(ALERTS["b"], ends_in_s=0, began_s=55, only=0)
        sites.pass_s(12)
        assert sites.news() == ["+a", "+a +b", "+a -b"]


def test_a_post_within_the_group_wait_of_a_copy_gives_the_node_its_own_times_too():
    config = "route: {receiver: page}\nreceivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]"
    with Sites(2, config) as sites:
        sites.fire("a", 20, at=0)
        sites.fire("b", 315, at=1)
        sites.post(ALERTS["west"], ends_in_s=120, only=1)
        sites.pass_s(30)
        assert "+west" in sites.news()[-1]


def test_a_repeat_that_a_balancer_sends_to_another_node_is_flushed_there_at_once():
    with Sites(2) as sites:
        sites.fire("a", 20, at=1)
        sites.fire("b", 10, at=1)
        assert sites.news() == ["+a"]
        sites.post(ALERTS["b"], ends_in_s=240, began_s=10, only=0)
        sites.pass_s(1)
        assert sites.news() == ["+a +b"]


@pytest.mark.parametrize(("steady_at", "messages"), [(0, ["+a +b"]), (1, [])])
def test_the_alert_of_the_other_site_does_not_hide_a_second_outage(steady_at, messages):
    with Sites(2, WITHOUT_RESOLVED) as sites:
        sites.post(ALERTS["b"], only=steady_at)
        sites.fire("a", at=1)
        sites.resolve("a", at=1)
        sites.news()
        sites.fire("a", 300, at=1)
        assert sites.news() == messages


def test_a_restart_does_not_end_the_wait_for_a_lost_member():
    with Sites(2) as sites:
        sites.fire("a", at=0)
        sites.cut_off(0)
        sites.fire("a", 600, at=0)
        sites.reboot(1)
        sites.fire("a", HOUR_S + 300, at=0)
        assert sites.news() == ["+a"]


@pytest.mark.parametrize("fires_anew", [False, True])
def test_what_the_other_site_has_notified_during_the_cut_stands(fires_anew):
    with Sites(2) as sites:
        sites.fire("a", at=1)
        heal = sites.cut_off(0)
        sites.fire("a", 600, at=1)
        sites.resolve("a", at=1)
        sites.fire("a" * fires_anew, 120, at=1)
        heal()
        sites.fire("a" * fires_anew, 600, at=1)
        assert sites.news() == ["+a", "-a", *["+a"] * fires_anew]
        assert len(list(sites.nodes[0].app.groups())) == fires_anew


@pytest.mark.parametrize(("down_s", "loses_disk"), [(30, True), (900, False)])
def test_the_copy_waits_for_an_hour_after_the_other_site_has_rebooted(down_s, loses_disk):
    with Sites(2) as sites:
        sites.fire("a", 120, at=1)
        sites.stop(1)
        sites.pass_s(down_s)
        if loses_disk:
            sites.nodes[1].machine.lose("everything")
        sites.start(1)
        sites.pass_s(HOUR_S - 10)
        assert sites.news() == ["+a"]
        sites.pass_s(120)
        assert sites.news() == ["-a"]


def test_the_copy_waits_when_the_other_site_gets_a_configuration_that_ends_the_sharing():
    with Sites(2) as sites:
        sites.fire("a", at=1)
        sites.stop(1)
        sites.nodes[1].machine.lose("everything")
        sites.config = CONFIG.replace("4h", "5h")
        sites.start(1)
        sites.fire("a", 900, at=1)
        assert all(sites.nodes[0].app.sharing.peers().values())
        assert sites.news() == ["+a"]


@pytest.mark.parametrize(("elsewhere_s", "messages"), [(0, ["+a", "-a"]), (190, ["+a", "-a"]), (600, ["+a"])])
def test_an_alert_expires_as_usual_at_a_node_that_its_sender_has_lately_posted_to(elsewhere_s, messages):
    with Sites(2) as sites:
        sites.fire("a")
        sites.fire("a", elsewhere_s, at=1)
        sites.crash(1)
        sites.fire("west", 320, at=0)  # A node that hears no sender either would be cut off.
        assert [message for message in sites.news() if "west" not in message] == messages


def test_a_resolution_that_a_member_has_passed_on_before_it_died_is_sent():
    with Sites(2) as sites:
        sites.fire("a", 20, at=1)
        sites.post(ALERTS["a"], ends_in_s=0, began_s=20, only=1)
        sites.pass_s(1)
        sites.crash(1)
        sites.pass_s(60)
        assert sites.news() == ["+a", "-a"]


def test_a_copy_expires_as_usual_while_its_member_answers():
    with Sites(2) as sites:
        sites.fire("a", at=1)
        sites.pass_s(250)
        assert [sent.node for sent in sites.notified] == [0, 0]
        assert sites.news() == ["+a", "-a"]


# Inhibition


@pytest.mark.parametrize("restarts", [1, 2])
def test_a_saved_alert_does_not_inhibit_beyond_its_own_end(restarts):
    with Sites() as sites:
        sites.fire("power")
        sites.reboot(0, down_s=300)
        if restarts == 2:
            sites.reboot(0, down_s=0)
        sites.fire("east", 6)
        assert sites.news() == ["+power", "+east"]


def test_a_saved_alert_inhibits_an_older_one_until_its_own_end_and_that_of_the_cold_start():
    with Sites() as sites:
        sites.fire("power east")
        sites.reboot(0, down_s=100)
        sites.fire("east", 50)
        assert sites.news() == ["+power"]
        sites.fire("east", 75)
        assert sites.news() == ["+east"]


@pytest.mark.parametrize(("reported", "messages"), [("east west", ["+east +west"]), ("power east west", [])])
def test_only_the_older_alerts_that_it_would_mute_wait_for_its_repeat(reported, messages):
    with Sites() as sites:
        sites.fire("power")
        sites.began_s |= {"east": sites.now_s, "west": sites.now_s}
        sites.reboot(0, down_s=300)
        sites.fire("east west", 110)
        assert sites.news() == ["+power", "+west"]
        sites.fire(reported, 15)
        assert sites.news() == messages


@pytest.mark.parametrize("fault", ["reboot", "crash"])
def test_the_copy_of_a_symptom_does_not_page_when_it_outlives_that_of_its_cause(fault):
    with Sites(2) as sites:
        sites.fire("power", 100, at=1)
        sites.fire("east", 10, at=1)
        if fault == "reboot":
            sites.reboot(0, 1)
        else:
            sites.crash(1)
        sites.pass_s(900)
        assert sites.news() == ["+power"]


def test_the_copy_from_a_lost_member_stops_inhibiting_at_its_end():
    with Sites(2) as sites:
        sites.fire("power", at=1)
        sites.crash(1)
        sites.fire("east", 180, at=0)
        assert sites.news() == ["+power"]
        sites.pass_s(10)
        assert sites.news() == ["+east"]


# Explain


def test_explain_says_until_when_the_resolution_waits():
    with Sites() as sites:
        sites.fire("a")
        sites.reboot(0)
        sites.pass_s(600)
        assert sites.sentences().startswith(
            "It is not known to have ended: its sender has not reported it since this node started. "
            "Its resolution waits until 2027-01-15T09:02:15Z. "
            "Expired at 2027-01-15T08:05:14Z; page/webhook[0] is notified at 2027-01-15T09:02:35Z."
        )


def test_explain_names_the_member_that_is_awaited():
    with Sites(2) as sites:
        sites.fire("a", at=1)
        sites.crash(1)
        sites.pass_s(600)
        assert sites.sentences().startswith(
            "It is not known to have ended: its sender may still report it to node1. "
            "Its resolution waits until that member answers. Expired at 2027-01-15T08:04:30Z."
        )


def test_a_lost_post_is_remembered_over_a_restart_of_another_member():
    with Sites(3) as sites:
        sites.fire("a")
        lose_posts(sites, 300, 2)
        sites.restart(0)
        assert sites.nodes[0].app.store.unconfirmed.lost_posts() is not None
