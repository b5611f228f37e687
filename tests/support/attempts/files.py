"""A recording is a folder with one file for each test, so that several processes can write it."""

import json
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Final

ACCEPTED: Final = "accepted"


@dataclass
class RecordedAttempt:
    """One call of an integration. Alerts are named by their labels."""

    cluster: int
    """A test may run several clusters, each with its own time."""
    time_s: float
    node: int
    integration: str
    group: str
    reason: str
    firing: list[str]
    resolved: list[str]
    details: str = ""
    """What else shapes the text of the message, such as route labels."""
    outcome: str = "cut off"


@dataclass
class RecordedTest:
    name: str
    attempts: list[RecordedAttempt] = field(default_factory=list)
    has_failed: bool = False

    def write(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        file = folder / f"{sha256(self.name.encode()).hexdigest()[:20]}.json"
        file.write_text(json.dumps(self, default=vars))


def read_recording(folder: Path) -> dict[str, RecordedTest]:
    tests = {}
    for file in folder.glob("*.json"):
        test = json.loads(file.read_text())
        attempts = [RecordedAttempt(**attempt) for attempt in test.pop("attempts")]
        tests[test["name"]] = RecordedTest(attempts=attempts, **test)
    return tests
