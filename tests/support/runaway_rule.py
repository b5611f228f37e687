"""Posts the alerts of a rule with a label of unbounded values to a real node."""

import json
from http.client import HTTPConnection


def post(node, alerts):
    connection = HTTPConnection(node.address)
    connection.request("POST", "/api/v2/alerts", json.dumps(alerts), {"Content-Type": "application/json"})
    assert connection.getresponse().status == 200
    connection.close()


def flood(node):
    for first in range(0, 150_000, 500):
        paths = [f"/api/orders/{number}" for number in range(first, first + 500)]
        labels = [{"alertname": "Slow", "path": path} for path in paths]
        post(node, [{"labels": each, "annotations": {"summary": each["path"] * 10}} for each in labels])
