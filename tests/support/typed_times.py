"""The table of typed times and durations that the parser must pass, and the page by way of a node."""

import json
from pathlib import Path

TABLE = json.loads((Path(__file__).parents[1] / "vectors" / "typed_times.json").read_text())
