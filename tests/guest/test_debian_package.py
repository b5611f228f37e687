"""The Debian package under systemd: on a bare machine, then in the place of Debian's own Alertmanager, and back."""

from contextlib import closing

import pytest

from tests.e2e.api import Api, alert, in_seconds, matcher, silence
from tests.support.sink import Sink

from .machine import GUEST_IP, PATIENCE_S, patiently

NAME = "prometheus-alertmanager"
CONFIG_FILE, FLAGS_FILE = "/etc/prometheus/alertmanager.yml", f"/etc/default/{NAME}"
DATA = "/var/lib/prometheus/alertmanager"
FLAGS = 'ARGS="--cluster.listen-address= --web.external-url=http://mine:9093"\n'
CONFIG = """
route: {receiver: team, group_by: [case], group_wait: 1s}
receivers: [{name: team, webhook_configs: [{url: "%s"}]}]
"""
api = Api(f"http://{GUEST_IP}:9093")


@pytest.fixture(scope="module")
def sink(host):
    with closing(Sink(host.ip)) as sink:
        yield sink


def version():
    return patiently(api.status, "the node answers")["versionInfo"]["version"]


def unit(guest, key):
    return guest.run(f"systemctl show --value --property={key} {NAME}").strip()


def page(sink, case):
    api.post_alerts(alert(case) | {"endsAt": in_seconds(3600)})
    return sink.wait_for(case, within_s=PATIENCE_S)


def leave_traces(sink, name):
    """Make a silence and an entry of the notification log."""
    api.add_silence(silence(matcher("case", f"silenced by {name}")))
    page(sink, f"paged by {name}")


def assert_traces_are_kept(sink, *names):
    """The alerts come again as from Prometheus, and page nobody. Two later ones show that they have had their turn."""
    cases = [f"{what} by {name}" for name in names for what in ("silenced", "paged")]
    api.post_alerts(*map(alert, cases))
    for _ in range(2):
        assert page(sink, f"new at {in_seconds(0)}").body["externalURL"] == "http://mine:9093"
    assert [len(sink.of(case)) for case in cases] == [0, 1] * len(names)


def test_it_is_installed_and_purged_where_systemd_does_not_run_as_in_the_build_of_an_image(guest):
    steps = f"mount -t tmpfs none /run; dpkg --install /srv/amfast.deb; dpkg --purge {NAME}"
    guest.run(f"unshare --mount sh -ec '{steps}'")


def test_on_a_bare_machine_it_runs_at_once_and_brings_its_tools(guest):
    guest.run("apt install --yes /srv/amfast.deb")
    assert "amfast" in version()
    assert (unit(guest, "ActiveState"), unit(guest, "UnitFileState")) == ("active", "enabled")
    assert guest.run(f"stat --format=%U:%G {DATA}") == "prometheus:prometheus\n"
    assert f"file={CONFIG_FILE}" in guest.run(f"journalctl --unit={NAME}")
    assert "amfast" in guest.run(f"{NAME} --version; amtool check-config {CONFIG_FILE}")
    assert "Usage: amfast-tool" in guest.run("amfast-tool --help")
    guest.run("test -s /usr/share/man/man1/amtool.1.gz -a -s /usr/share/bash-completion/completions/amtool")


def test_a_removal_keeps_configuration_and_data_and_a_purge_leaves_nothing(guest):
    guest.run(f"apt remove --yes {NAME}; ls {CONFIG_FILE} {DATA}/silences; test ! -e /usr/bin/{NAME}")
    assert unit(guest, "ActiveState") == "inactive"
    guest.run(f"apt purge --yes {NAME}")
    assert guest.run("find /etc /usr /var/lib -regex '.*alertmanager.*\\|.*amfast.*\\|/etc/prometheus'") == ""


def test_it_takes_the_place_of_debians_with_the_changed_files_the_silences_and_the_log(guest, sink):
    guest.run("apt install --yes /srv/debian.deb")
    guest.write(CONFIG_FILE, CONFIG % sink.url())
    guest.write(FLAGS_FILE, FLAGS)
    guest.run(f"systemctl restart {NAME}")
    assert version() == "0.25.0"
    leave_traces(sink, "Debian")
    guest.run("apt install --yes /srv/amfast.deb")
    assert "amfast" in version()
    assert guest.run(f"cat {CONFIG_FILE} {FLAGS_FILE}") == CONFIG % sink.url() + FLAGS
    assert guest.run(f"find /etc/init.d /etc/logrotate.d /etc/rc?.d -name '*{NAME}*'") == ""
    assert_traces_are_kept(sink, "Debian")


def test_systemd_has_it_reload(guest, sink):
    process = unit(guest, "MainPID")
    guest.write(CONFIG_FILE, CONFIG % sink.url("/reloaded"))
    guest.run(f"systemctl reload {NAME}")
    patiently(lambda: page(sink, f"new at {in_seconds(0)}").path == "/reloaded", "the new receiver is paged")
    assert unit(guest, "MainPID") == process


@pytest.mark.parametrize(("signal", "result"), [("KILL", "signal"), ("STOP", "watchdog")])
def test_systemd_starts_it_again_when_it_dies_or_stands_still(guest, sink, signal, result):
    leave_traces(sink, signal)
    process = unit(guest, "MainPID")
    guest.run(f"sleep 3; kill -{signal} {process}")  # The log's journal is written a moment after the page.
    patiently(lambda: unit(guest, "MainPID") not in (process, "0") and api.is_ready(), "it is back")
    assert f"Failed with result '{result}'" in guest.run(f"journalctl --unit={NAME}")
    assert_traces_are_kept(sink, signal)


def test_it_finds_the_memory_limit_of_its_unit_and_pages_through_a_flood(guest, sink):
    process = unit(guest, "MainPID")
    guest.run(f"systemctl set-property --runtime {NAME} MemoryMax=128M")
    patiently(lambda: api.metric("amfast_memory_limit_bytes") == 128 << 20, "the node knows its limit")
    for first in range(0, 150_000, 500):
        flood = [alert("flood", alertname="Slow", path=f"/orders/{first + number}") for number in range(500)]
        api.post_alerts(*(one | {"annotations": {"summary": one["labels"]["path"] * 50}} for one in flood))
    sink.wait_for("flood", within_s=PATIENCE_S)
    page(sink, "beside the flood")
    assert api.metric("alertmanager_alerts_limited_total") > 0
    assert unit(guest, "MainPID") == process


def test_it_gives_way_to_debians_again_which_keeps_the_silences_and_the_log(guest, sink):
    leave_traces(sink, "amfast")
    # The guest reaches no mirror, so the file stands for the manual's `prometheus-alertmanager=VERSION`.
    guest.run("apt install --yes --allow-downgrades /srv/debian.deb")
    assert version() == "0.25.0"
    assert guest.run(f"cat {CONFIG_FILE} {FLAGS_FILE}") == CONFIG % sink.url("/reloaded") + FLAGS
    assert unit(guest, "UnitFileState") == "enabled"
    assert_traces_are_kept(sink, "Debian", "amfast")
