"""A mock of a webhook that keeps its messages in short form."""

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Service, as_text


class Hook(Service):
    """A message arrives as its status and the label ``i`` of its alerts, such as ``firing a b``."""

    def answer(self, call: Call) -> Reply:
        message = call.json()
        self.keep_rate(call.path)
        names = [alert["labels"]["i"] for alert in message["alerts"]]
        self.arrive(call.path, [" ".join([message["status"], *names])], message)
        return as_text(200)

    @property
    def texts(self) -> list[str]:
        return [one.text for one in self.arrived]

    @property
    def listed(self) -> list[str]:
        """The alerts of each message, with a minus before the resolved ones: ``a -b``."""
        return [
            " ".join(
                "-" * (one["status"] == "resolved") + one["labels"]["i"] for one in arrival.message["alerts"]
            )
            for arrival in self.arrived
        ]
