"""Alerts that come and go, and people who make silences, while the tests disturb the pods."""

import itertools
import random
import threading
import time
from collections import Counter
from contextlib import suppress
from http.client import HTTPException
from typing import TYPE_CHECKING

from tests.e2e.api import Api, in_seconds, matcher, silence

if TYPE_CHECKING:
    from tests.e2e.prometheus import Target
    from tests.support.sink import Sink

    from .kubernetes import Kubernetes

_ROUND_S = 15
_FIRING_S = 120
"""An alert fires this long: enough for `group_wait` and the last pod's peer wait, but not for a second flush."""


def ready_pods(kubernetes: Kubernetes) -> dict[str, Api]:
    """The pods to which a Service would send a request, by their names."""
    return {
        pod["metadata"]["name"]: Api(f"http://{pod['status']['podIP']}:9093")
        for pod in kubernetes.items("pods")
        if "deletionTimestamp" not in pod["metadata"]
        and any(
            one["type"] == "Ready" and one["status"] == "True" for one in pod["status"].get("conditions", ())
        )
    }


def pages(sink: Sink, status: str = "firing") -> Counter[str]:
    """How often each alertname has been notified with a status."""
    return Counter(one.body["groupLabels"]["alertname"] for one in sink.all() if one.body["status"] == status)


class Traffic:
    """Each round, one alert begins at Prometheus. A script posts another to one pod, once, and one pod gets a silence.

    Every alert has a name of its own, and so a group of its own. What a pod has not confirmed is not expected.
    """

    def __init__(self, kubernetes: Kubernetes, target: Target) -> None:
        self._kubernetes, self._target = kubernetes, target
        self.alerts: list[str] = []
        self.silences: list[str] = []
        self._random = random.Random(113)
        self._ends_s: dict[str, float] = {}
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def let_alerts_end(self) -> None:
        """The last alerts fire for their whole time too, or Prometheus might never evaluate them."""
        self.stop()
        for name, end_s in self._ends_s.items():
            time.sleep(max(end_s - time.monotonic(), 0))
            self._target.repair(name)

    def _run(self) -> None:
        for number in itertools.count():
            self._break_next(f"Rule{number}")
            # The pod may be going away, and no pod may be ready.
            with suppress(OSError, HTTPException, AssertionError, IndexError):
                self._use_a_pod(f"Script{number}")
            if self._stopping.wait(_ROUND_S):
                return

    def _break_next(self, name: str) -> None:
        for over in [earlier for earlier, end_s in self._ends_s.items() if end_s < time.monotonic()]:
            self._target.repair(over)
            del self._ends_s[over]
        self._target.break_down(name)
        self._ends_s[name] = time.monotonic() + _FIRING_S
        self.alerts.append(name)

    def _use_a_pod(self, name: str) -> None:
        pod = self._random.choice(list(ready_pods(self._kubernetes).values()))
        pod.post_alerts({"labels": {"alertname": name}, "endsAt": in_seconds(_FIRING_S)})
        self.alerts.append(name)
        self.silences.append(pod.add_silence(silence(matcher("instance", name), ends_in_s=86400)))
