"""Record what Helm makes of examples/helm: ``python make.py FOLDER``, with ``helm`` on the PATH.

FOLDER has the unpacked charts, as ``helm pull --untar`` leaves them. Only arguments, paths and our own files are kept.
"""

import base64
import json
import subprocess
import sys
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[3]
RELEASE = "am"


def render(chart: Path, *options: str) -> list[dict]:
    command = ["helm", "template", RELEASE, str(chart), "--namespace=monitoring", *options]
    return list(filter(None, yaml.load_all(subprocess.check_output(command), yaml.BaseLoader)))


def of_kind(objects: list[dict], kind: str) -> dict:
    (found,) = (one for one in objects if one["kind"] == kind)
    return found


def community_pod(chart: Path, *options: str) -> dict:
    objects = render(chart, *options)
    pods = of_kind(objects, "StatefulSet")["spec"]["template"]["spec"]
    containers = {one["name"]: one for one in pods["containers"]}
    node, reloader = containers["alertmanager"], containers.get("alertmanager-configmap-reload", {})
    files = of_kind(objects, "ConfigMap")["data"]
    return {
        "image": node["image"],
        "args": node["args"],
        "probes": [node[name]["httpGet"]["path"] for name in ("livenessProbe", "readinessProbe")],
        "watched": [arg.partition("=")[2] for arg in reloader.get("args", ()) if "--watched-dir=" in arg],
        "files": {f"/etc/alertmanager/{name}": files[name] for name in files.keys() & {"amfast.yml"}},
    }


def operator_pod(chart: Path, *options: str) -> dict:
    """Helm makes only a resource for the operator, which does not run without Kubernetes.

    The pod follows from the resource as in ``pkg/alertmanager/statefulset.go`` of prometheus-operator 0.93.
    """
    templates = [f"--show-only=templates/alertmanager/{name}.yaml" for name in ("alertmanager", "secret")]
    objects = render(chart, *templates, *options)
    resource, files = of_kind(objects, "Alertmanager"), of_kind(objects, "Secret")["data"]
    name, spec = resource["metadata"]["name"], resource["spec"]
    has_own_delay = any(arg["name"] == "dispatch.start-delay" for arg in spec.get("additionalArgs", ()))
    delays = [spec["minReadySeconds"]] if "minReadySeconds" in spec and not has_own_delay else []
    peers = [f"alertmanager-{name}-{n}.alertmanager-operated:9094" for n in range(int(spec["replicas"]))]
    return {
        "image": spec["image"],
        "version": spec["version"],
        "args": [
            "--config.file=/etc/alertmanager/config_out/alertmanager.env.yaml",
            "--storage.path=/alertmanager",
            f"--data.retention={spec['retention']}",
            "--cluster.listen-address=[$(POD_IP)]:9094",
            "--web.listen-address=:9093",
            f"--web.external-url={spec['externalUrl']}",
            f"--web.route-prefix={spec['routePrefix']}",
            *(f"--dispatch.start-delay={seconds}s" for seconds in delays),
            "--cluster.peer-name=$(POD_NAME)",
            f"--cluster.label=monitoring/{name}",
            *(f"--cluster.peer={peer}" for peer in peers),
            "--cluster.reconnect-timeout=5m",
            "--web.config.file=/etc/alertmanager/web_config/web-config.yaml",
            *("--" + "=".join(arg.values()) for arg in spec.get("additionalArgs", ())),
        ],
        "probes": ["/-/healthy", "/-/ready"],
        "watched": ["/etc/alertmanager/config"],
        "files": {
            "/etc/alertmanager/web_config/web-config.yaml": "",
            **{
                f"/etc/alertmanager/config/{file}": base64.b64decode(files[file]).decode()
                for file in files.keys() & {"amfast.yml"}
            },
        },
    }


def main(charts: Path) -> None:
    for name, pod, replicas in (
        ("alertmanager", community_pod, "replicaCount"),
        ("kube-prometheus-stack", operator_pod, "alertmanager.alertmanagerSpec.replicas"),
    ):
        chart, values = charts / name, ROOT / "examples" / "helm" / f"{name}.yml"
        recorded = {
            "chart": yaml.safe_load((chart / "Chart.yaml").read_text())["version"],
            "values": yaml.safe_load(values.read_text()),
            "go": pod(chart, f"--set={replicas}=3"),
            "amfast": pod(chart, f"--values={values}"),
        }
        if pod is community_pod:  # Under the operator, it is not Helm that makes the arguments for TLS.
            tls = values.with_stem(f"{name}-tls")
            recorded["tls"] = {
                "values": yaml.safe_load(tls.read_text()),
                "amfast": pod(chart, f"--values={values}", f"--values={tls}"),
            }
        (ROOT / "tests" / "vectors" / "helm" / f"{name}.json").write_text(
            json.dumps(recorded, indent=1) + "\n"
        )


if __name__ == "__main__":
    main(Path(sys.argv[1]))
