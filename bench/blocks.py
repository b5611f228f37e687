"""The parts of a page that scripts fill. Each begins with a comment that names its script."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[1]
PAGE = ROOT / "docs" / "reference" / "measurements.md"
_BLOCK = re.compile(r"^<!-- bench/(\w+)\.py -->\n(.*?)^<!-- end -->$", re.DOTALL | re.MULTILINE)


def blocks() -> dict[str, str]:
    """The text of each block of the page of measurements, by the name of its script."""
    return dict(_BLOCK.findall(PAGE.read_text()))


def fill(page: Path, name: str, printed: str) -> None:
    """The page is read anew, so that what somebody has written during the measurement stays."""
    renewed = f"<!-- bench/{name}.py -->\n\n{printed}\n<!-- end -->"
    page.write_text(_BLOCK.sub(lambda block: renewed if block[1] == name else block[0], page.read_text()))
