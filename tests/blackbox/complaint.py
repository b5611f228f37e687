"""What a rule yields."""

from typing import NamedTuple

from tests.blackbox.plan import Alert


class Complaint(NamedTuple):
    at_s: float
    alert: Alert
    text: str
