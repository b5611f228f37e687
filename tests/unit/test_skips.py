"""In continuous integration no test is left out unnoticed."""

import os
import subprocess
import sys
from pathlib import Path

import pytest


@pytest.mark.parametrize(
    ("source", "summary"),
    [
        ("def test(): pytest.skip('needs a Go toolchain')", "1 skipped"),
        ("def test(): pytest.skip('needs luck')", "1 failed"),
        ("@pytest.mark.skipif(True, reason='needs luck')\ndef test(): pass", "1 error"),
        ("pytest.importorskip('luck')", "1 error"),
    ],
)
def test_only_a_listed_reason_may_skip_a_test(source, summary, tmp_path):
    (tmp_path / "test_it.py").write_text(f"import pytest\n{source}\n")
    environment = os.environ | {
        "AMFAST_STRICT_SKIPS": "1",
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTHONPATH": str(Path(__file__).parents[2]),
    }
    command = [sys.executable, "-m", "pytest", "-p", "tests.support.skips"]
    run = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert summary in run.stdout.splitlines()[-1]
