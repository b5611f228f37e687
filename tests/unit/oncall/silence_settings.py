"""Rules and reminders for silences in ``amfast.yml``."""

from tests.support.nodes import Nodes

CONFIG = "{route: {receiver: page}, receivers: [{name: page}]}"
RULES = "silences: {max_duration: 30d, must_name_one_of: [alertname, instance]}"
FAR = "2028-01-01T00:00:00Z"
EXTRA = "silences: {remind_before: 5m}"
DOWN = {"alertname": "Down", "host": "a"}


def reminders(nodes: Nodes) -> list[dict]:
    return nodes.request("GET", "/alerts?filter=alertname%3DSilenceEndsSoon")[1]
