"""The benchmarks run rarely, so a change elsewhere would break them unnoticed."""

import importlib
import os
import subprocess
import sys

from tests.support.manual import ROOT


def test_every_benchmark_can_be_imported() -> None:
    names = sorted(path.stem for path in (ROOT / "bench").glob("*.py"))
    done = subprocess.run(
        [sys.executable, "-c", f"import {', '.join(names)}"],
        cwd=ROOT / "bench",
        env=os.environ | {"PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr


def test_several_runs_become_medians_with_their_range_and_the_ratio_of_the_medians(monkeypatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "bench")
    runs = [("2.0 s", "9.0 s", "4.5"), ("1.0 s", "8.0 s", "8.0"), ("3.0 s", "30.0 s", "10.0")]
    texts = [f"| nodes | 3 | 3 |  |\n| CPU | {' | '.join(run)} |\n\n- passed\n" for run in runs]
    assert importlib.import_module("medians").of_runs(texts) == (
        "| nodes | 3 | 3 |  |\n| CPU | 2.0 s (1.0 to 3.0) | 9.0 s (8.0 to 30.0) | 4.5 |\n\n- passed\n\n"
        "Each figure is the median of 3 runs, with their range.\n"
    )
