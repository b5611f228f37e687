"""A Kubernetes of one node: the guest's kubelet, and a control plane and name server on the tests' host."""

import base64
import json
import os
import secrets
import subprocess
from typing import TYPE_CHECKING, Any

from tests.support.gossip_key import type_in

from .machine import BUILT, GUEST_IP, HOST_IP, PATIENCE_S, patiently

if TYPE_CHECKING:
    from collections.abc import Sequence

    from tests.support.programs import Programs

    from .machine import Guest

_PROGRAMS = BUILT / "kubernetes" / "bin"
_CONTROL_PLANE = {
    "etcd": "--data-dir=etcd --unsafe-no-fsync",
    "kube-apiserver": f"--etcd-servers=http://127.0.0.1:2379 --advertise-address={HOST_IP} --cert-dir=. "
    "--token-auth-file=tokens --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key "
    "--service-account-issuer=tests --service-cluster-ip-range=198.18.79.0/24 --authorization-mode=RBAC "
    "--kubelet-preferred-address-types=InternalIP",
}
_ITS_CLIENTS = {
    # A busy emulator may be late with its heartbeat, for which all its pods would count as not ready.
    "kube-controller-manager": "--kubeconfig=kubeconfig --leader-elect=false --root-ca-file=apiserver.crt "
    "--node-monitor-grace-period=10m",
    "kube-scheduler": "--kubeconfig=kubeconfig --leader-elect=false",
    "coredns": "",
}
# Answers are kept for 30 s, as in kubeadm's clusters. So the name of a new pod leads to its old address for a while.
_COREFILE = """\
. {
  kubernetes cluster.local {
    kubeconfig kubeconfig tests
    ttl 30
  }
  cache 30
}
"""


class Kubernetes:
    """When it is made, the kubelet has the named images, and each of the guest's empty disks can be claimed."""

    def __init__(self, guest: Guest, programs: Programs, images: Sequence[str]) -> None:
        self._guest, self._programs = guest, programs
        self.folder = programs.folder
        self._start_control_plane()
        subprocess.run(["ip", "route", "add", "198.18.78.0/24", "via", GUEST_IP], check=True)
        guest.write("/etc/kubernetes/kubeconfig", (self.folder / "kubeconfig").read_text())
        guest.run("systemctl start containerd")
        for image in ("pause", *images):
            guest.run(f"ctr --namespace k8s.io images import /srv/{image}.tar")
        guest.run("systemctl start kubelet")
        patiently(lambda: self.run("kubectl wait --for=condition=Ready node/guest"), "the node is ready")
        self.apply(*map(_volume, guest.run("ls /dev/vd[b-z]").split()))
        self.run("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")

    def attempt(self, script: str, given: str = "") -> subprocess.CompletedProcess[str]:
        """Run shell commands in `folder`, as an administrator who has kubectl."""
        variables = {"PATH": f"{_PROGRAMS}:{os.environ['PATH']}", "HOME": str(self.folder)}
        return subprocess.run(
            ["sh", "-ec", script],
            cwd=self.folder,
            env=variables | {"KUBECONFIG": "kubeconfig"},
            input=given,
            capture_output=True,
            text=True,
            check=False,
            timeout=2 * PATIENCE_S,
        )

    def run(self, script: str, given: str = "") -> str:
        """The output of commands that must succeed."""
        ended = self.attempt(script, given)
        assert ended.returncode == 0, f"{script}\n{ended.stdout}{ended.stderr}"
        return ended.stdout

    def apply(self, *objects: dict[str, Any]) -> None:
        self.run("kubectl apply --filename -", "\n".join(map(json.dumps, objects)))

    def items(self, what: str) -> list[dict[str, Any]]:
        return json.loads(self.run(f"kubectl get {what} --output=json"))["items"]

    def name_the_host(self, service: str, hostname: str = "host") -> None:
        """Have `service`, and `hostname.service`, lead to the tests' host."""
        labels = {"kubernetes.io/service-name": service}
        self.apply(
            {
                "apiVersion": "v1",
                "kind": "Service",
                "metadata": {"name": service},
                "spec": {"clusterIP": "None"},
            },
            {
                "apiVersion": "discovery.k8s.io/v1",
                "kind": "EndpointSlice",
                "metadata": {"name": service, "labels": labels},
                "addressType": "IPv4",
                "endpoints": [{"addresses": [HOST_IP], "hostname": hostname, "conditions": {"ready": True}}],
                "ports": [{"port": 1}],
            },
        )

    def cgroup_figures(self, pod: str, file: str) -> dict[str, int]:
        """What the kernel counts for the container of a pod. A file with one number gives that under its own name."""
        (status,) = json.loads(self.run(f"kubectl get pod {pod} --output=json"))["status"][
            "containerStatuses"
        ]
        container = status["containerID"].removeprefix("containerd://")
        text = self._guest.run(f"cat /sys/fs/cgroup/kubepods.slice/*/*/*{container}.scope/{file}")
        return {row[-2]: int(row[-1]) for row in ([file, *line.split()] for line in text.splitlines())}

    def kills(self) -> list[str]:
        """Whatever says that a container has crashed or was killed, for memory, a probe or a stop that hung."""
        events = [event["message"] for event in self.items("events")]
        statuses = [
            status for pod in self.items("pods") for status in pod["status"].get("containerStatuses", ())
        ]
        return [
            *self._guest.run("dmesg | grep 'Killed process' || true").splitlines(),
            *self._guest.run("journalctl --unit=containerd | grep 'Kill container' || true").splitlines(),
            *(message for message in events if "restart" in message),
            *(str(status["lastState"]) for status in statuses if status["restartCount"]),
        ]

    def _start_control_plane(self) -> None:
        token = secrets.token_hex()
        (self.folder / "tokens").write_text(f"{token},tests,tests,system:masters\n")
        (self.folder / "Corefile").write_text(_COREFILE)
        type_in(self.folder, "openssl genrsa -out accounts.key")
        self._start(_CONTROL_PLANE)
        authority = base64.b64encode(patiently((self.folder / "apiserver.crt").read_bytes, "a certificate"))
        cluster = {"server": f"https://{HOST_IP}:6443", "certificate-authority-data": authority.decode()}
        kubeconfig = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "tests",
            "contexts": [{"name": "tests", "context": {"cluster": "tests", "user": "tests"}}],
            "clusters": [{"name": "tests", "cluster": cluster}],
            "users": [{"name": "tests", "user": {"token": token}}],
        }
        (self.folder / "kubeconfig").write_text(json.dumps(kubeconfig))
        patiently(lambda: self.run("kubectl get --raw /readyz"), "the API server is ready")
        self._start(_ITS_CLIENTS)

    def _start(self, flags_by_program: dict[str, str]) -> None:
        for program, flags in flags_by_program.items():
            self._programs.start(program, [str(_PROGRAMS / program), *flags.split()], self.folder)


def _volume(device: str) -> dict[str, Any]:
    """The kubelet formats the disk, and gives it to the pod's `fsGroup`."""
    on_guest = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["guest"]}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": device.removeprefix("/dev/")},
        "spec": {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "local": {"path": device, "fsType": "ext4"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_guest]}]}},
        },
    }
