"""A rollback goes by the marks of the flags, so real Alertmanagers have to bear them out."""

import re
import subprocess

import pytest

from amfast.cli.flags import FLAGS
from tests.support.partners import go_program, versions_of

MARK = re.compile(r"Alertmanager does not have this flag(?: before 0\.(\d+))?\.")


@pytest.mark.parametrize("is_stable", [True, False], ids=["stable", "newer"])
def test_the_help_marks_exactly_the_flags_with_which_alertmanager_would_not_start(is_stable: bool) -> None:
    program = go_program(is_stable=is_stable)
    marks = {flag.opts[0][2:]: MARK.search(flag.help or "") for flag in FLAGS.values()}
    version = versions_of(program)[0]
    marked = {name for name, mark in marks.items() if mark and (not mark[1] or version < (0, int(mark[1])))}

    def is_refused(name: str) -> bool:
        # A flag that no version has comes last, so that the program never starts.
        command = [program, f"--{name}=1", "--no-such-flag"]
        answer = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)
        return f"unknown long flag '--{name}'" in answer.stderr

    assert marked == set(filter(is_refused, marks))
