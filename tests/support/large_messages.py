"""Has one integration make the message of a group of pods, and counts the calls that this takes."""

import asyncio
import json
from functools import cache
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification
from amfast.receivers.factory import build
from amfast.receivers.mail.client import Format, Mail
from amfast.receivers.payload import Pause
from tests.support.flush_alerts import flushed_alerts
from tests.support.http import GivenHttp, at_once, notification
from tests.support.services.outage import pods
from tests.support.templates import renderer

URL = "http://service.example/"
ACCEPTED = Answer(200, b'{"ok":true,"issues":[],"success":true}', {"content-type": "application/json"})


@cache
def group(count: int) -> Alerts:
    return flushed_alerts(*pods(count))


class Outside(GivenHttp):
    """Accepts requests and mails."""

    async def send(self, _config: object, mail: Mail) -> dict[str, Any]:
        self.asked.append({"body": await mail.render(Format())})
        return {}


def integration(kind: str, keys: dict[str, Any], pause: Pause = at_once) -> tuple[Integration, Outside]:
    receiver = {"name": "team", f"{kind}_configs": [keys]}
    config = loads(json.dumps({"route": {"receiver": "team"}, "receivers": [receiver]}), "test.yml")
    outside = Outside([ACCEPTED])
    (built,) = build(config.receivers[0], outside, outside, renderer(), pause)
    return built, outside


def sent(kind: str, keys: dict[str, Any], count: int) -> tuple[bytes, Notification]:
    built, outside = integration(kind, keys)
    made = notification(alerts=group(count))
    asyncio.run(built.notify(made))
    return bytes(outside.asked[-1]["body"]), made


def counted(monkeypatch: pytest.MonkeyPatch, owner: object, name: str) -> list[None]:
    """Return a list that gets an entry at each call of a function."""
    calls: list[None] = []
    function = getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *arguments: calls.append(None) or function(*arguments))
    return calls
