"""Single requests, and the guard that decides on them."""

import logging

from amfast.web.access.control import AccessControl
from amfast.web.message import WebClient, WebRequest, parse_target

CONFIG = "{route: {receiver: a}, receivers: [{name: a}]}"


def request(method="GET", path="/api/v2/alerts", body=b"", **headers):
    fields = [(name.replace("_", "-").encode(), value.encode()) for name, value in headers.items()]
    web_request = WebRequest(method, parse_target(path.encode()), fields, body)
    web_request.client = WebClient("127.0.0.1")
    return web_request


def control(clock):
    return AccessControl(clock, logging.getLogger("test"))
