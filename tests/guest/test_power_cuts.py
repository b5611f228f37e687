"""Each row of "What survives a crash" in docs/reference/files.md holds when the power is cut under a busy node.

One fixture makes the cuts, and compares what the node has after each with what it had confirmed. The tests judge that
record. `AMFAST_CUTS=3` makes fewer cuts.
"""

import datetime as dt
import json
import os
import random
import threading
import time
from collections import Counter, defaultdict
from contextlib import closing, suppress
from dataclasses import dataclass
from http.client import HTTPException
from itertools import count

import pytest

from tests.e2e.api import Api, alert, call, in_seconds, matcher, silence
from tests.support.seed import SEED
from tests.support.sink import Answer, Sink

from .machine import GUEST_IP, patiently

CUTS = int(os.environ.get("AMFAST_CUTS", "20"))
PAUSE_S = 3.0
WRITE_S = 2.0
"""The manual counts to the beginning of a write. The emulator may need this long to finish it."""
CONFIG = """
route:
  {receiver: team, group_by: [case], group_wait: 4s, group_interval: 10s,
   routes: [{matchers: [case=slow], group_interval: 2h}]}
receivers: [{name: team, webhook_configs: [{url: "%s"}]}]
"""
api = Api(f"http://{GUEST_IP}:9093")


@dataclass
class Change:
    kind: str
    state: object
    confirmed_s: float
    may_be_lost_for_s: float


class Record:
    """It plays people and senders, one request at a time. Silences go by their IDs, and alerts by their cases."""

    def __init__(self):
        self.random, self.names = random.Random(SEED), (f"case-{number}" for number in count())
        self.expected: dict[str, Change] = {}
        self.confirmed, self.lost, self.broken = Counter(), Counter(), defaultdict(list)
        self.sent, self.commented, self.cuts_s = defaultdict(list), {}, []
        self.alerts, self.silences, self.rules = {}, {}, {}
        self.interval_s, self.waited_s, self.errors = 60, 0.0, ""

    def receive(self, _path, raw):
        body = json.loads(raw)
        self.sent[body["groupLabels"]["case"], body["status"]].append(time.monotonic())
        return Answer()

    def note(self, kind, key, state, may_be_lost_for_s=0.0):
        self.expected[key] = Change(kind, state, time.monotonic(), may_be_lost_for_s)
        self.confirmed[kind] += 1

    def take(self, things, keys):
        """Nothing is expected of the thing until its change is confirmed, as the cut may come before the answer."""
        key = self.random.choice(keys)
        self.expected.pop(key, None)
        return key, things.pop(key)

    def change_silence(self):
        body = silence(matcher("case", "other"), ends_in_s=7200)
        if self.silences and self.random.random() < 0.5:
            key, body = self.take(self.silences, list(self.silences))
            if self.random.random() < 0.5:
                api.expire_silence(key)
                return self.note("silences", key, None)
        key = api.add_silence(body := body | {"comment": next(self.names)})
        self.silences[key], self.commented[body["comment"]] = body | {"id": key}, time.monotonic()
        return self.note("silences", key, body["comment"])

    def answer_page(self):
        """A person acknowledges an alert of a script, or the script resolves it."""
        if not (paged := [case for case in self.alerts if (case, "firing") in self.sent]):
            return
        case, one = self.take(self.alerts, paged)
        if self.random.random() < 0.5:
            self.post_once(
                one | {"endsAt": in_seconds(-2)}, None
            )  # The guest's clock may be a second behind.
            return
        url = f"{api.base_url}/api/v2/acknowledgements?filter=case={case}"
        status, text = call("POST", url, {"createdBy": "night watch", "comment": case})
        assert status == 200, text
        self.note("acknowledgements", json.loads(text)[0]["silenceID"], case)

    def post_once(self, one, state):
        began_s = time.monotonic()
        api.post_alerts(one)
        self.waited_s += time.monotonic() - began_s
        # Only when requests have waited for their half second may the write still be under way.
        self.note("alerts of scripts", one["labels"]["case"], state, 0 if self.waited_s < 0.5 else WRITE_S)

    def run_script(self):
        one = alert(case := next(self.names)) | {"endsAt": in_seconds(7200)[:19] + ".000Z"}
        self.post_once(one, one["endsAt"])
        self.alerts[case] = one

    def evaluate_rules(self, *cases):
        """Prometheus repeats these alerts, or else has a new one."""
        for case in (cases := cases or [next(self.names)]):
            one = self.rules.get(case) or alert(case) | {"generatorURL": "http://prometheus/graph"}
            self.rules[case] = one | {"endsAt": in_seconds(240)}
        api.post_alerts(*(self.rules[case] for case in cases))
        for case in (case for case in cases if case not in self.expected):
            self.note("alerts of rules", case, "ends soon", self.interval_s + WRITE_S)

    def work(self):
        """After a pause come a few changes, or many without a break."""
        time.sleep(PAUSE_S)
        is_saved = self.interval_s < PAUSE_S
        self.waited_s = 0.0 if is_saved else max(min(self.waited_s, 0.5) - PAUSE_S / 20, 0)
        steps = [self.change_silence, self.answer_page, self.run_script, self.evaluate_rules]
        for step in self.random.choices(steps, [3, 2, 4, 1], k=self.random.choice([2, 6, 30])):
            step()

    def compare(self):
        """Note what the last cut has cost, and which of those losses break the manual's word."""
        silences = api.silences().items()
        found = {key: one["comment"] for key, one in silences if one["status"]["state"] == "active"}
        for one in api.alerts():
            left = dt.datetime.fromisoformat(one["endsAt"]) - dt.datetime.now(dt.UTC)
            found[one["labels"]["case"]] = "ends soon" if left.total_seconds() <= 300 else one["endsAt"]
        for key, change in list(self.expected.items()):
            if found.get(key) != change.state:
                del self.expected[key]
                self.alerts.pop(key, None)
                self.silences.pop(key, None)
                self.lost[change.kind] += 1
                if (age_s := max(self.cuts_s[-1] - change.confirmed_s, 0)) >= change.may_be_lost_for_s:
                    self.broken[change.kind].append((len(self.cuts_s), age_s, key, change, found.get(key)))

    def until_cut_s(self, moment_s):
        """A notification that was on the cable may have arrived just after its cut."""
        return min((cut_s - moment_s for cut_s in self.cuts_s if cut_s > moment_s - 1), default=float("inf"))


def live_until_cut(record, guest, seconds):
    """The cuts come in turn right after an answer, in the midst of requests, and some seconds after the last one."""

    def cut():
        record.cuts_s.append(time.monotonic())
        guest.cut_power()

    end_s = time.monotonic() + seconds
    while time.monotonic() < end_s:
        record.work()
    if (way := len(record.cuts_s) % 3) == 1:
        (timer := threading.Timer(PAUSE_S + record.random.uniform(0, 0.4), cut)).start()
        with suppress(OSError, HTTPException):
            record.work()
        timer.join()
    else:
        time.sleep(record.random.uniform(5, 9) if way == 2 else 0)
        cut()


def set_interval(guest, cut):
    """Before most cuts all files are rewritten every two seconds. Some come after a minute with the default."""
    flag = "--data.maintenance-interval=2s" if cut % 7 else ""
    guest.run("cat >/etc/default/prometheus-alertmanager; sync", f'ARGS="--cluster.listen-address= {flag}"\n')


@pytest.fixture(scope="module")
def record(host, guest):
    record = Record()
    with closing(Sink(host.ip, record.receive)) as sink:
        guest.run("mkdir /etc/prometheus; cat >/etc/prometheus/alertmanager.yml", CONFIG % sink.url())
        set_interval(guest, 0)
        guest.run("dpkg --install /srv/amfast.deb")
        # The second alert of this group is due in two hours, and would be sent at once if a cut cost the timer.
        api.post_alerts(alert("slow", number="1") | {"endsAt": in_seconds(7200)})
        sink.wait_for("slow")
        api.post_alerts(alert("slow", number="2") | {"endsAt": in_seconds(7200)})
        for cut in range(CUTS):
            set_interval(guest, cut + 1)
            record.interval_s = 2 if cut % 7 else 60
            record.evaluate_rules(*record.rules)
            live_until_cut(record, guest, record.interval_s + record.random.uniform(3, 9))
            guest.power_on()
            record.waited_s = 0.0
            patiently(api.is_ready, "the node is back")
            record.compare()
            record.errors += guest.run("journalctl -b -u prometheus-alertmanager | sed -n /level=ERROR/p")
        record.evaluate_rules(*record.rules)
        yield record


def history(event):
    text, after = "", ""
    while after is not None:
        status, page = call("GET", f"{api.base_url}/api/v2/history?event={event}&after={after}")
        assert status == 200, page
        text, after = text + page, json.loads(page)["next"]
    return text


@pytest.mark.parametrize("kind", ["silences", "acknowledgements", "alerts of scripts", "alerts of rules"])
def test_the_node_has_what_it_has_confirmed_as_far_as_the_manual_says(record, kind):
    assert record.confirmed[kind] > CUTS
    assert record.broken[kind] == []


def test_what_came_due_is_sent_although_no_script_repeats_it(record):
    alerts = {case: one for case, one in record.expected.items() if one.kind.startswith("alerts")}
    due = {(case, "firing" if one.state else "resolved") for case, one in alerts.items()}
    with suppress(AssertionError):
        patiently(lambda: due <= set(record.sent), "all is sent")
    assert due - set(record.sent) == set()


def test_a_group_keeps_its_timer(record):
    assert sum(one["labels"]["case"] == "slow" for one in api.alerts()) == 2
    assert len(record.sent["slow", "firing"]) == 1


def test_only_a_notification_of_the_last_quarter_of_a_second_is_sent_again(record):
    repeated = [(key, at_s) for key, all_s in record.sent.items() for at_s in all_s[:-1]]
    assert [key for key, at_s in repeated if record.until_cut_s(at_s) > 0.25 + WRITE_S] == []


def test_the_history_lacks_only_the_last_five_seconds(record):
    paged = {case: all_s[0] for (case, status), all_s in list(record.sent.items()) if status == "firing"}
    text = history("notified") + history("silence")
    lacking = {name: at_s for name, at_s in (paged | record.commented).items() if f'"{name}"' not in text}
    assert [name for name, at_s in lacking.items() if record.until_cut_s(at_s) > 5 + WRITE_S] == []


def test_no_file_is_found_damaged(record, guest):
    assert record.errors == ""
    assert all("was killed" in gap["error"] for gap in json.loads(history("damaged"))["entries"])
    assert guest.run("find /var/lib/prometheus -name '*.damaged-*' -o -name '*.aside'") == ""
    counts = [f"{record.lost[kind]} of {number} {kind}" for kind, number in sorted(record.confirmed.items())]
    again = sum(len(all_s) - 1 for all_s in record.sent.values())
    print(f"{CUTS} cuts lost {', '.join(counts)}; {again} of {len(record.sent)} messages came again")
