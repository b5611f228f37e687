"""Clusters of whole nodes keep what docs/reference/delivery.md promises, and the checkers notice when they do not."""

import gc
import json
import os
import re
import subprocess
import sys
import weakref
from pathlib import Path

import pytest

from amfast.cluster.peer import Peer
from amfast.dispatch.dispatcher import Dispatcher
from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS
from amfast.notify.decision import rules
from amfast.notify.decision.case import MORE_FIRING
from amfast.notify.log.nflog import NotificationLog
from amfast.sharing.policy import Policy
from amfast.storage.alerts import AlertsFile, Restored
from tests.sim import __main__ as command
from tests.sim.contract.balancer import Balancer
from tests.sim.contract.faults import FAULTS, NAMES
from tests.sim.contract.promises import Promises
from tests.sim.contract.run import run
from tests.sim.disk import LossyDisk
from tests.support.predictions import leave_all_to_the_rules

ROOT = Path(__file__).parents[3]
QUICK = Promises(2, 5, 30, 3600, 3, answer_s=2, evaluation_s=15)


def check(faults, seed, nodes=None, promises=None):
    result = run(faults, seed, nodes, promises)
    assert result.violation_texts == (), f"python -m tests.sim contract {faults} --first {seed}"
    assert result.notified > 0
    return result


@pytest.mark.parametrize("faults", [name for name in NAMES if name not in ("calm", "reloads", "chaos")])
def test_a_cluster_keeps_its_promises(faults):
    """The classes that are left out have runs of their own, below."""
    check(faults, seed=101, nodes=3)


def test_a_larger_cluster_keeps_its_promises_whatever_happens():
    assert check("chaos", seed=203).nodes > 3


def test_nine_nodes_keep_their_promises_through_reloads():
    check("reloads", 10, promises=Promises(9, 30, 60, 900, 5, answer_s=2, evaluation_s=15))


@pytest.mark.parametrize("faults", ["crashes", "upgrades"])
def test_nothing_is_left_of_a_node_that_has_ended(faults):
    """Alerts know their table, and it knows groups, in ways that the collector of cycles cannot see."""
    lives = []

    def watch(world):
        world.serving_watchers.append(lambda node: lives.append(weakref.ref(node.app)))

    run(faults, 103, 2, watch=watch)
    gc.collect()
    assert len(lives) > 2
    assert [life for life in lives if life() is not None] == []


def test_a_calm_cluster_notifies_nothing_twice():
    result = check("calm", seed=102, nodes=4)
    assert (result.copies, result.notified) == (0, result.reasons)


# The checkers notice.


def assert_noticed(pattern, faults, seed, nodes=3, promises=None):
    texts = run(faults, seed, nodes, promises, stop_at=pattern).violation_texts
    assert any(re.search(pattern, text) for text in texts), texts


def test_a_task_that_fails_while_nobody_looks_is_noticed():
    async def fail():
        raise ValueError("nobody looks")

    tasks = []
    result = run("calm", 101, 2, watch=lambda world: tasks.append(world.loop.create_task(fail())))
    assert "a task failed: ValueError: nobody looks" in " ".join(result.violation_texts)


def test_a_broken_dedup_is_noticed(monkeypatch):
    leave_all_to_the_rules(monkeypatch)
    monkeypatch.setattr(rules, "REASONS", [row for row in rules.REASONS if rules.Why.UNCHANGED not in row])
    assert_noticed("allowed are 0", "calm", 101)


def test_a_broken_wait_is_noticed(monkeypatch):
    monkeypatch.setattr(Peer, "position", lambda _peer: 0)
    assert_noticed("allowed are 0", "calm", 101)


def test_a_log_that_is_not_gossiped_is_noticed(monkeypatch):
    monkeypatch.setattr(NotificationLog, "merge", lambda _log, _data: 0)
    text = " ".join(run("calm", 101, 3).violation_texts)
    assert "allowed are 0" in text
    assert "have not become equal" in text


def test_a_node_that_notifies_nobody_of_new_alerts_is_noticed(monkeypatch):
    leave_all_to_the_rules(monkeypatch)
    silent = [(applies, why, None if word == MORE_FIRING else word) for applies, why, word in rules.REASONS]
    monkeypatch.setattr(rules, "REASONS", silent)
    assert_noticed("was not notified that", "calm", 101)


def test_a_resolution_that_nobody_notifies_as_the_alert_was_muted_is_noticed(monkeypatch):
    leave_all_to_the_rules(monkeypatch)
    monkeypatch.setattr(rules, "keep_muted_pending", lambda case: case)
    texts = [text for seed in (3, 5, 7) for text in run("calm", seed, promises=QUICK).violation_texts]
    assert re.search("was not notified that .* is over", " ".join(texts))


def test_a_node_that_leaves_all_to_a_peer_which_does_not_reach_the_receiver_is_noticed(monkeypatch):
    """The black box cannot play this, as its services are down for all nodes or for none."""
    position = Peer.position
    monkeypatch.setattr(Peer, "position", lambda peer: 1000 * position(peer))
    assert_noticed("page was not notified that", "receivers", 11, promises=QUICK)


def test_a_node_that_takes_an_entry_from_a_clock_far_ahead_for_outdated_is_noticed(monkeypatch):
    """The black box cannot play this, as its clocks are right."""

    def age_ns(_log, _key, entry, now_ns):
        return 2**62 if entry.timestamp_ns > now_ns + 20 * NS else now_ns - entry.timestamp_ns

    monkeypatch.setattr(NotificationLog, "age_ns", age_ns)
    assert_noticed("copy 3, allowed are 2", "clocks", 1, promises=QUICK)


def test_a_journal_that_is_not_synced_is_noticed(monkeypatch):
    monkeypatch.setattr(LossyDisk, "fdatasync", lambda _disk, _file: None)
    assert_noticed("has forgotten", "disks", 101)


def test_a_file_that_gets_its_name_before_it_is_synced_is_noticed(monkeypatch):
    monkeypatch.setattr(LossyDisk, "fsync", lambda _disk, _file: None)
    assert_noticed("damaged", "disks", 101)


def test_alerts_that_do_not_survive_a_restart_are_noticed(monkeypatch):
    async def restore(_file, **_options):
        return Restored()

    monkeypatch.setattr(AlertsFile, "restore", restore)
    assert_noticed("has forgotten alert", "upgrades", 101)


def test_timers_that_begin_anew_after_a_restart_are_noticed(monkeypatch):
    monkeypatch.setattr(Dispatcher, "resume", lambda _dispatcher, _timers, **_options: None)
    assert_noticed("has moved the timer of", "upgrades", 102)


def test_a_flush_after_a_restart_with_the_same_configuration_is_noticed(monkeypatch):
    monkeypatch.setattr("amfast.daemon.app.App._timers_hash", lambda _app: 0)
    assert_noticed("has moved the timer of", "upgrades", 102)


def test_alerts_that_are_not_shared_behind_a_balancer_are_noticed(monkeypatch):
    monkeypatch.setattr(Policy, "objection", lambda _policy, _fields: "it is broken")
    assert_noticed(", which is wrong since", "balancer", 101, nodes=2)


def test_an_alert_that_a_node_revives_behind_a_balancer_is_noticed(monkeypatch):
    def revive(balancer, node, **options):
        compare(balancer, node, **options)
        for stored in list(node.app.store):
            if stored.labels["alertname"] == "Week0" and stored.ends_at_ns < node.now_ns():
                node.post(json.dumps([{"labels": stored.labels}]).encode())

    compare = Balancer._compare
    monkeypatch.setattr(Balancer, "_compare", revive)
    assert_noticed("has revived Week0", "balancer", 101, nodes=2)


def test_merging_that_depends_on_the_order_is_noticed(monkeypatch):
    def keep_first(log, data):
        before = {key: log.peek(key) for key in log._logged}
        right(log, data)
        for key, entry in before.items():
            log._store(key, entry, log._logged[key], entry)
        return 0

    right = NotificationLog.merge
    monkeypatch.setattr(NotificationLog, "merge", keep_first)
    assert_noticed("depends on the order", "partitions", 101)


# Runs repeat.


def test_a_run_repeats_to_the_last_byte_under_any_hash_seed():
    here = run("chaos", 3).digest
    command_line = [sys.executable, "-m", "tests.sim", "contract", "chaos", "--first", "3", "--json"]
    environment = {**os.environ, "PYTHONHASHSEED": "12345"}
    done = subprocess.run(
        command_line, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=100, check=True
    )
    assert json.loads(done.stdout)[0]["digest"] == here


# The command.


def test_the_command_prints_a_row_for_each_class(capsys):
    assert command.main(["contract", "calm", "--seeds", "1"]) == 0
    head, row = capsys.readouterr().out.splitlines()
    assert head.split()[:2] == ["faults", "runs"]
    assert row.split()[:2] == ["calm", "1"]


def test_the_command_says_what_was_violated_and_how_to_see_it_again(capsys, monkeypatch):
    monkeypatch.setattr(Peer, "position", lambda _peer: 0)
    assert command.main(["contract", "calm", "--first", "2", "--markdown"]) == 1
    out = capsys.readouterr().out
    assert "VIOLATION at " in out
    assert "again: python -m tests.sim contract calm --first 2 --seeds 1" in out


def test_unknown_faults_are_an_error(capsys):
    assert command.main(["contract", "war"]) == 2
    assert "unknown faults 'war'" in capsys.readouterr().err
    with pytest.raises(AmfastError):
        run("war", 1)


def test_every_fault_is_explained():
    assert all(fault.__doc__ for faults in FAULTS.values() for fault in faults)


# The formulas.


def test_the_promises_with_the_usual_flags():
    usual = Promises(nodes=3)
    assert usual.is_sound
    assert usual.period_s == 120
    assert usual.wait_s == 30
    assert usual.flush_s == 330
    assert usual.turn_s == 33
    assert usual.notified_s == 121 + 330 + 33 + 10
    assert usual.skew_s == 240 - 120 - 1
    assert usual.copies_handover == 2


def test_the_document_has_the_names_and_the_values_of_the_formulas():
    text = (ROOT / "docs" / "development" / "formulas.md").read_text()
    usual = Promises(nodes=3)
    formulas = {name for name, member in vars(Promises).items() if isinstance(member, property)}
    rows = dict(re.findall(r"^\| `(\w+)` \| .*? \| (\d+) \|", text, re.MULTILINE))
    assert {name: round(getattr(usual, name)) for name in rows} == {
        name: int(value) for name, value in rows.items()
    }
    assert formulas - rows.keys() == {"is_sound", "copies_meeting"}
    assert [name for name in re.findall(r"`(\w+_s|copies_\w+)`", text) if name not in rows] == []


@pytest.mark.parametrize(("evaluation_s", "period_s"), [(15, 75), (30, 90), (60, 120), (120, 120)])
def test_prometheus_repeats_at_the_first_evaluation_after_the_delay(evaluation_s, period_s):
    assert Promises(nodes=3, evaluation_s=evaluation_s).period_s == period_s


def test_eighteen_nodes_are_the_most_for_the_usual_group_interval():
    assert Promises(nodes=18).is_sound
    assert not Promises(nodes=19).is_sound
