"""The StatefulSet of examples/kubernetes as it is, with a real Prometheus, through what happens to pods."""

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from itertools import count

import pytest
import yaml

from tests.e2e.api import Api, in_seconds, matcher, silence
from tests.e2e.prometheus import Target, start_prometheus
from tests.support.gossip_key import block_with, make_shared_files, type_in
from tests.support.manual import ROOT
from tests.support.sink import Sink
from tests.support.waiting import stays_quiet

from .kubernetes import Kubernetes
from .machine import HOST_IP, patiently
from .traffic import Traffic, pages, ready_pods

MANIFEST = ROOT / "examples" / "kubernetes" / "alertmanager.yml"
CONFIG_MAP, *_, STATEFUL_SET = yaml.safe_load_all(MANIFEST.read_text())
(CONTAINER,) = STATEFUL_SET["spec"]["template"]["spec"]["containers"]
PODS = "alertmanager-0", "alertmanager-1", "alertmanager-2"
TOOL = "amfast-tool --alertmanager.url=http://localhost:9093"
MIB = 1 << 20


@pytest.fixture(scope="module")
def sink(host):
    with closing(Sink(HOST_IP, port=5001)) as sink:
        yield sink


@pytest.fixture(scope="module")
def kubernetes(guest, programs, sink):
    kubernetes = Kubernetes(guest, programs, ["amfast-build-1"])
    kubernetes.name_the_host("sink")
    make_shared_files(kubernetes.folder / "secret")
    kubernetes.run(
        "kubectl create secret generic gossip --from-file=secret/gossip.pem --from-file=secret/tls.yml"
    )
    kubernetes.run(f"kubectl apply --filename {MANIFEST}")
    one_cluster(kubernetes)
    return kubernetes


@pytest.fixture(scope="module")
def target(kubernetes, programs):
    """Prometheus finds the pods by their Service, repeats alerts every minute, and names each after its case."""
    resolver = kubernetes.folder / "resolv.conf"
    resolver.write_text(f"nameserver {HOST_IP}\n")
    prefix = (
        "unshare",
        "--mount",
        "sh",
        "-c",
        'mount --bind "$0" /etc/resolv.conf && exec "$@"',
        str(resolver),
    )
    service = {"names": ["alertmanager.default.svc.cluster.local"], "type": "A", "port": 9093}
    alerting = {
        "alertmanagers": [{"dns_sd_configs": [service]}],
        "alert_relabel_configs": [{"source_labels": ["case"], "target_label": "alertname"}],
    }
    # Before 2.54, a Prometheus that is never done with sending to deleted pods does not learn of the new ones.
    timers = {"scrape_interval": "5s", "evaluation_interval": "15s"}
    with closing(Target()) as target:
        start_prometheus(programs, target, PODS, 60, {"global": timers, "alerting": alerting}, prefix)
        yield target


@pytest.fixture(scope="module")
def traffic(kubernetes, target):
    traffic = Traffic(kubernetes, target)
    yield traffic
    traffic.stop()


@pytest.fixture
def nothing_is_lost(kubernetes, sink, traffic):
    """Call it after a disturbance. It also waits for the alerts of one more round, which show that the pods go on."""

    def check():
        pods = one_cluster(kubernetes)
        so_far = len(traffic.alerts)
        patiently(lambda: len(traffic.alerts) > so_far + 1, "more alerts begin")
        alerts, silences = set(traffic.alerts), set(traffic.silences)

        def all_has_arrived():
            assert alerts - pages(sink).keys() == set()
            assert [silences - pod.silences().keys() for pod in pods] == [set()] * len(pods)
            return True

        patiently(all_has_arrived, "every alert is paged, and every pod has every silence")
        assert "Silenced" not in pages(sink)
        assert max(pages(sink)[name] for name in alerts) <= len(PODS)
        assert kubernetes.kills() == []
        copies = pages(sink).total() - len(pages(sink))
        print(f"So far {len(alerts)} alerts with {copies} duplicates, and {len(silences)} silences")

    return check


def one_cluster(kubernetes: Kubernetes) -> list[Api]:
    kubernetes.run("kubectl rollout status statefulset/alertmanager --timeout=15m")

    def settled_pods():
        pods = ready_pods(kubernetes)
        assert tuple(pods) == PODS
        for pod in pods.values():
            assert (tuple(sorted(pod.members())), pod.status()["cluster"]["status"]) == (PODS, "ready")
        return list(pods.values())

    return patiently(settled_pods, "three pods are one cluster")


def have_kubelet_swap_files(kubernetes: Kubernetes, path: str, text: str) -> None:
    """The kubelet renews the files of ConfigMaps and Secrets every minute or two, and at once if a pod changes."""
    stamps = count()

    def is_everywhere():
        kubernetes.run(f"kubectl annotate pods --all --overwrite swap={next(stamps)}")
        return all(kubernetes.run(f"kubectl exec {pod} -- cat {path}") == text for pod in PODS)

    patiently(is_everywhere, f"the pods have the new {path}")


def test_a_silence_reaches_all_three_pods_and_an_alert_is_paged_once(kubernetes, target, sink):
    pods = one_cluster(kubernetes)
    silence_id = pods[2].add_silence(silence(matcher("alertname", "Silenced"), ends_in_s=86400))
    patiently(lambda: all(pod.silence_state(silence_id) == "active" for pod in pods), "all have the silence")
    target.break_down("Silenced")
    target.break_down("First")
    patiently(lambda: pages(sink), "a page")
    stays_quiet(45)  # The last pod would send its copy 30 s after the first.
    assert pages(sink) == {"First": 1}
    assert all(pod.alert_of("Silenced")["status"]["silencedBy"] == [silence_id] for pod in pods)


def test_a_pod_at_rest_stays_within_its_request(kubernetes, target):
    for pod in PODS:
        stat = kubernetes.cgroup_figures(pod, "memory.stat")
        current = kubernetes.cgroup_figures(pod, "memory.current")["memory.current"]
        working_set = current - stat["inactive_file"]
        shown = {"working set": working_set, **{name: stat[name] for name in ("anon", "shmem", "kernel")}}
        print(pod, ", ".join(f"{name} {size // MIB} MiB" for name, size in shown.items()))
        assert working_set < int(CONTAINER["resources"]["requests"]["memory"].removesuffix("Mi")) * MIB


def test_nothing_is_lost_when_the_pod_that_sends_is_deleted(kubernetes, traffic, nothing_is_lost):
    patiently(lambda: len(traffic.silences) > 1, "alerts wait for their page")
    kubernetes.run("kubectl delete pod alertmanager-0")
    nothing_is_lost()


def test_nothing_is_lost_in_a_rolling_restart(kubernetes, nothing_is_lost):
    kubernetes.run("kubectl rollout restart statefulset/alertmanager")
    nothing_is_lost()


def test_a_changed_config_map_is_in_force_without_a_restart(kubernetes, sink, nothing_is_lost):
    changed = CONFIG_MAP["data"]["alertmanager.yml"].replace(":5001/", ":5001/changed")
    kubernetes.apply(CONFIG_MAP | {"data": {"alertmanager.yml": changed}})
    have_kubelet_swap_files(kubernetes, "/etc/alertmanager/alertmanager.yml", changed)
    nothing_is_lost()
    assert sink.all()[-1].path == "/changed"


def test_a_new_pod_joins_the_old_ones_after_their_secret_has_got_another_key(kubernetes, nothing_is_lost):
    secret = kubernetes.folder / "secret"
    type_in(secret, block_with("-keyout new.pem"))
    for step in block_with("all trust both keys").splitlines():
        type_in(secret, step)
        kubernetes.run(
            "kubectl create secret generic gossip --from-file=secret/gossip.pem --from-file=secret/tls.yml "
            "--dry-run=client --output=json | kubectl replace --filename -"
        )
        have_kubelet_swap_files(kubernetes, "/etc/gossip/gossip.pem", (secret / "gossip.pem").read_text())
    kubernetes.run("kubectl delete pod alertmanager-1")
    nothing_is_lost()


def test_full_volumes_are_reported_and_cost_nothing_even_at_a_restart(kubernetes, nothing_is_lost):
    fill = "fallocate -l $(df --output=avail -B1 . | tail -n 1) filler; ! cat /dev/zero >>filler"
    for pod in PODS:
        kubernetes.run(f"kubectl exec {pod} -- sh -c '{fill}'")

    def health():
        return kubernetes.attempt(f"kubectl exec alertmanager-1 -- {TOOL} cluster")

    patiently(
        lambda: health().stdout.count("cannot write to its disk") == len(PODS),
        "the health check names the disk",
    )
    kubernetes.run("kubectl delete pod alertmanager-0")
    nothing_is_lost()
    for pod in PODS:
        kubernetes.run(f"kubectl exec {pod} -- rm filler")
    patiently(lambda: health().returncode == 0, "all is well again")


def test_nothing_is_lost_under_a_limit_on_cpu(kubernetes, nothing_is_lost):
    """A quarter of the emulator's processor is about a hundredth of a real one."""
    kubernetes.run("kubectl set resources statefulset/alertmanager --limits=cpu=250m")
    nothing_is_lost()
    assert all(kubernetes.cgroup_figures(pod, "cpu.stat")["nr_throttled"] for pod in PODS)
    kubernetes.run("kubectl rollout undo statefulset/alertmanager")
    nothing_is_lost()


def test_a_flood_is_refused_at_the_limit_of_memory_with_the_tool_beside_it(kubernetes, nothing_is_lost):
    pods = one_cluster(kubernetes)

    def flood():
        """Post to each pod, as Prometheus does, until all have refused ten thousand."""
        for first in range(0, 1_000_000, 2000):
            labels = ({"alertname": "Flood", "request": f"{first + number:0200}"} for number in range(2000))
            batch = [{"labels": one, "endsAt": in_seconds(3600)} for one in labels]
            with suppress(
                OSError, AssertionError
            ):  # A busy pod may be late, and the metric begins with a refusal.
                for pod in pods:
                    pod.post_alerts(*batch)
                if min(pod.metric("alertmanager_alerts_limited_total") for pod in pods) > 10_000:
                    return
        raise AssertionError("the pods have not refused the flood")

    with ThreadPoolExecutor() as threads:
        flooding = threads.submit(flood)
        while not flooding.done():
            assert json.loads(kubernetes.run(f"kubectl exec alertmanager-0 -- {TOOL} silence --output=json"))
        flooding.result()
    assert "Flood" in kubernetes.attempt(f"kubectl exec alertmanager-0 -- {TOOL} cluster").stdout
    listing = kubernetes.attempt(f"kubectl exec alertmanager-0 -- {TOOL} alert --timeout=10m")
    assert "the kernel could kill them" in listing.stderr
    nothing_is_lost()
    for pod in PODS:
        print(pod, kubernetes.cgroup_figures(pod, "memory.peak"))
    assert {pod.metric("amfast_memory_limit_bytes") for pod in pods} == {256 * MIB}


def test_in_the_end_every_alert_is_resolved(kubernetes, traffic, sink):
    traffic.let_alerts_end()

    def all_is_resolved():
        assert set(traffic.alerts) - pages(sink, "resolved").keys() == set()
        return True

    patiently(all_is_resolved, "every alert is resolved")
    assert kubernetes.kills() == []
