"""The table of typed times and durations that the parser must pass, and the page by way of a node."""

from __future__ import annotations

import json
from pathlib import Path

TABLE = json.loads((Path(__file__).parents[1] / "vectors" / "typed_times.json").read_text())
