"""The table of typed times and durations that both the tool and the page must pass."""

from __future__ import annotations

import json
from pathlib import Path

TABLE = json.loads((Path(__file__).parents[1] / "vectors" / "typed_times.json").read_text())
