"""The lines of the notice of a storm."""

import re

from amfast.notify.sending import storm_text
from amfast.notify.sending.storm_text import NameState


def test_a_short_notice_has_the_worst_severity_first_and_each_name_with_its_counts() -> None:
    states = [
        NameState("warning", "Disk", 1, 0, is_news=True),
        NameState("warning", "Node\ndown", 2, 0),
        NameState("warning", "Load", 1, 0),
        NameState("", "Plain", 0, 3),
        NameState("critical", "Db", 1, 1),
    ]
    assert [line.text for line in storm_text.lines_of(states)] == [
        "critical: Db 1 firing, 1 resolved",
        "warning: Node down 2 firing; Disk 1 firing; Load 1 firing",
        "Plain 3 resolved",
    ]


def test_a_long_notice_has_its_news_first_and_writes_equal_counts_once() -> None:
    states = [NameState("critical", f"Old{number}", 1, 0) for number in range(100)]
    states += [NameState("warning", name, 1, 0, is_news=True) for name in "AB"]
    first, second, *_ = (line.text for line in storm_text.lines_of(states))
    assert first == "warning: A, B 1 firing each"
    assert re.fullmatch(r"critical: (Old\d+, )+Old\d+ 1 firing each", second)
