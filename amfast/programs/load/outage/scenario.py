"""The size and the timers of an outage, and the configuration that its target needs."""

from dataclasses import dataclass
from typing import Final

from amfast.programs.load.paging import receiver_name, receiver_yaml

PHASES: Final = ("begin", "last", "resolve")
GROUP_BY: Final = ("alertname", "namespace")
REPEAT_INTERVAL_S: Final = 4 * 3600.0
REPEATS: Final = 2


@dataclass(frozen=True, slots=True)
class OutageScenario:
    """``flags.py`` explains the fields."""

    alerts: int = 30_000
    silences: int = 300
    group_wait_s: float = 10.0
    group_interval_s: float = 30.0
    phase_s: float = 60.0
    tolerance_s: float = 10.0
    peer_timeout_s: float = 15.0
    timeout_s: float = 10.0
    probe_interval_s: float = 1.0
    allow_copies: bool = False

    @property
    def replaced(self) -> int:
        """So many alerts end at each repeat, and as many begin."""
        return self.alerts // 100

    @property
    def all_alerts(self) -> int:
        return self.alerts + REPEATS * self.replaced

    @property
    def first_within_s(self) -> float:
        """The time allowed for the first notification of a group."""
        return self.group_wait_s + self.tolerance_s

    @property
    def change_within_s(self) -> float:
        """The time allowed for the notification of any other change."""
        return max(self.group_wait_s, self.group_interval_s) + self.tolerance_s

    @property
    def timers(self) -> dict[str, str]:
        """The keys of the root route."""
        return {
            "group_wait": duration(self.group_wait_s),
            "group_interval": duration(self.group_interval_s),
            "repeat_interval": duration(REPEAT_INTERVAL_S),
        }

    def wave_of(self, number: int) -> tuple[int, int]:
        """This is equal for alerts that begin in the same step of the outage, and end in the same step."""
        step = self.replaced or 1
        return min(number // step, REPEATS), max((number - self.alerts) // step, -1)

    def followers_s(self, members: int) -> float:
        """How long the last node of a cluster waits before it notifies."""
        return (members - 1) * self.peer_timeout_s

    def config(self, receiver_url: str) -> str:
        """The text of ``alertmanager.yml``."""
        return f"""\
route:
  receiver: {receiver_name(receiver_url)}
  group_by: [{", ".join(GROUP_BY)}]
  group_wait: {duration(self.group_wait_s)}
  group_interval: {duration(self.group_interval_s)}
  repeat_interval: {duration(REPEAT_INTERVAL_S)}
  routes:
  - matchers: ['severity="critical"', 'team=~"db|infra"']
inhibit_rules:
- source_matchers: ['severity="critical"', 'cluster="eu-0"']
  target_matchers: ['severity="info"']
  equal: [{", ".join(GROUP_BY)}]
receivers:
{receiver_yaml(receiver_url)}"""


def duration(seconds: float) -> str:
    """A duration as the configuration takes it, which knows no fractions."""
    ms = round(seconds * 1000)
    return next(
        f"{ms // size}{unit}" for unit, size in (("h", 3_600_000), ("s", 1000), ("ms", 1)) if ms % size == 0
    )
