"""The manifests of examples/kubernetes: three nodes with exactly those arguments, on hosts named as the pods."""

from pathlib import Path
from typing import TYPE_CHECKING

import yaml

from tests.support.gossip_key import make_shared_files
from tests.support.programs import alertmanager_command
from tests.support.waiting import wait_until

from .pods import WITH_HOSTS, ask, members

if TYPE_CHECKING:
    from tests.support.programs import Programs

    from .conftest import Network

MANIFEST = Path(__file__).parents[2] / "examples" / "kubernetes" / "alertmanager.yml"


def test_three_pods_find_one_another_by_name_and_are_ready(
    network: Network, programs: Programs, tmp_path: Path
) -> None:
    documents = {one["kind"]: one for one in yaml.safe_load_all(MANIFEST.read_text())}
    replicas = documents["StatefulSet"]["spec"]["replicas"]
    container = documents["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]
    (tmp_path / "alertmanager.yml").write_text(documents["ConfigMap"]["data"]["alertmanager.yml"])
    pods = {f"alertmanager-{number}": network.hosts[number] for number in range(replicas)}
    names = "".join(f"{host.ip} {name} {name}.alertmanager\n" for name, host in pods.items())
    (tmp_path / "hosts").write_text(f"127.0.0.1 localhost\n{names}")
    secret = make_shared_files(tmp_path / "gossip")
    for name, host in pods.items():
        replaced = {
            "$(POD_IP)": host.ip,
            "$(POD_NAME)": name,
            "/etc/alertmanager": str(tmp_path),
            "/etc/gossip": str(secret),
            "=/alertmanager": f"={tmp_path}/{name}",
        }
        args = container["args"]
        for text, value in replaced.items():
            args = [arg.replace(text, value) for arg in args]
        unshared = ("unshare", "--mount", "sh", "-c", WITH_HOSTS, str(tmp_path / "hosts"))
        programs.start(name, [*host.prefix, *unshared, *alertmanager_command("amfast"), *args])
    wait_until(lambda: all(members(host) == set(pods) for host in pods.values()), "the pods form no cluster")
    for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
        for host in pods.values():
            assert ask(host, container[probe]["httpGet"]["path"])[0] == 200
