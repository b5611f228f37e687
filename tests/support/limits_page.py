"""Reads the limits from the tables of docs/reference/limits.md."""

import re
from pathlib import Path

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "limits.md"
UNITS = {"": 1, "s": 1, "minutes": 60, "hours": 3600, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30}
NUMBER = re.compile(rf"(\d+(?:,\d{{3}})*)(?: ({'|'.join(filter(None, UNITS))})\b)?")


def limits_on_page() -> dict[str, list[int]]:
    """The numbers of each row, by its name."""
    limits = {}
    for table in re.findall(r"(?m)(?:^\|.*\n)+", PAGE.read_text()):
        head, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines())
        for row in rows:
            text = re.sub("`.*?`", "", row[head.index("limit")])
            assert row[0] not in limits
            limits[row[0]] = [
                int(digits.replace(",", "")) * UNITS[unit] for digits, unit in NUMBER.findall(text)
            ]
    return limits
