"""Records ``tests/vectors/config_*.json`` from Alertmanager 0.35.1.

``AMFAST_ALERTMANAGER=/path/to/alertmanager python -m tests.conformance.config.make /path/to/amtool``. Run it without
a network (``unshare -rn``, and ``ip link set lo up``), because the cases with ``tracing`` name hosts.
"""

import json
import sys
import tempfile
from pathlib import Path

from tests.support.corpus import amtool_verdicts, cases
from tests.support.nulls import with_nulls
from tests.support.reference import ReferenceAlertmanager

VECTORS = Path(__file__).parents[2] / "vectors"
_FRAME = "route: {receiver: r}\nreceivers:\n- name: r\n"


def unused(text: str) -> str:
    """The configuration with a route to another receiver, so that the receiver ``r`` is not built."""
    return text.replace(_FRAME, "route: {receiver: zz}\nreceivers:\n- name: zz\n- name: r\n")


def write(name: str, vectors: object) -> None:
    (VECTORS / name).write_text(json.dumps(vectors, indent=0, ensure_ascii=False) + "\n")


def main(amtool: str, folder: Path) -> None:
    verdicts = amtool_verdicts(amtool, folder, [case.text for case in cases()])
    accepted = [case for case, verdict in zip(cases(), verdicts, strict=True) if verdict is None]
    write("config_verdicts.json", {"accepted": [case.title for case in accepted]})

    nulls = with_nulls()
    rejected: dict[str, list[str]] = {}
    for (title, place), verdict in zip(nulls.values(), amtool_verdicts(amtool, folder, nulls), strict=True):
        if verdict is not None:
            rejected.setdefault(title, []).append(place)
    rows = [f"{json.dumps(title)}: {json.dumps(sorted(rejected[title]))}" for title in sorted(rejected)]
    (VECTORS / "config_nulls.json").write_text("{\n" + ",\n".join(rows) + "\n}\n")

    printed = {}
    with ReferenceAlertmanager(folder, _FRAME) as alertmanager:
        for case in accepted:
            alertmanager.reload(unused(case.text))
            original = alertmanager.original().replace(f"{folder}/", "")
            printed[case.title] = {"text": unused(case.text), "printed": original}
    write("config_printed.json", printed)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(sys.argv[1], Path(temporary))
