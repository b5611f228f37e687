"""A running node with access rules, and the people and programs of a small company."""

import asyncio
import json
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from amfast.model.silence import REPEAT, UNTIL
from tests.support.running_node import RunningNode
from tests.support.web import Answer

PROXY = {"from": ["127.0.0.1"], "user_header": "X-Forwarded-User", "groups_header": "X-Forwarded-Groups"}
TEAMS = {
    "proxy": PROXY,
    "rules": [
        {"anybody": True, "may": ["health", "metrics", "send"]},
        {"from": ["127.0.0.1"], "may": ["reload"]},
        {"groups": ["db"], "may": ["read", "silence"], "only": {"team": "db"}},
        {"groups": ["web"], "may": ["read", "silence"], "only": {"team": "web"}},
        {"groups": ["sre"], "may": ["read", "silence"]},
        {"users": ["karma"], "may": ["silence", "name_author"]},
    ],
}
NIGHTLY = {
    "annotations": {REPEAT: "daily 02:00-03:00 UTC", UNTIL: "2080-01-01"},
    "startsAt": None,
    "endsAt": None,
}


def person(name: str, groups: str = "") -> list[str]:
    return [f"X-Forwarded-User: {name}", f"X-Forwarded-Groups: {groups}"]


ADA, BOB, SAM = person("ada", "db"), person("bob", "web"), person("sam", "sre")


def bearer(name: str) -> str:
    return f"Authorization: Bearer {name:x<20}"


def team(value: str, **more: bool) -> dict[str, object]:
    return {"name": "team", "value": value, "isRegex": False, **more}


class GuardedNode(RunningNode):
    def write(self, access: Any) -> None:
        for name in access.get("tokens", ()):
            (self.folder / name).write_text(f"{name:x<20}\n")
        (self.folder / "amfast.yml").write_text(json.dumps({"access": access} if access else {}))

    def with_rules(
        self, access: Any, web: object = None, **flags: Any
    ) -> Callable[[Callable[[], Awaitable[None]]], None]:
        """Return a decorator that starts the node and runs a story at once."""
        self.write(access)
        if web is not None:
            (self.folder / "web.yml").write_text(json.dumps(web))
            flags["web_config_file"] = str(self.folder / "web.yml")

        async def started(story: Callable[[], Awaitable[None]]) -> None:
            await self.start(config_extra=str(self.folder / "amfast.yml"), **flags)
            await story()

        return lambda story: self.run(lambda: started(story))

    async def status(
        self, request: str, headers: Sequence[str] = (), source: str = "127.0.0.1", **tls: Any
    ) -> int:
        """Ask with a head that keeps the connection, as only such heads are cached."""
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port, local_addr=(source, 0), **tls)
        try:
            writer.write("\r\n".join([f"{request} HTTP/1.1", "Host: x", *headers, "\r\n"]).encode())
            return int((await reader.readline()).split()[1])
        finally:
            writer.transport.abort()

    async def silence(self, who: Sequence[str], *matchers: object, **more: object) -> Answer:
        times = {"startsAt": "2000-01-01T00:00:00Z", "endsAt": "2080-01-01T00:00:00Z"}
        fields = {"matchers": matchers, "createdBy": "eve", "comment": "why", **times, **more}
        return await self.ask(
            "POST", "/api/v2/silences", {name: value for name, value in fields.items() if value}, who
        )

    async def silences(self) -> list[Any]:
        return json.loads((await self.ask("GET", "/api/v2/silences?expired=false", None, SAM)).text)


TWO_TOKENS = TEAMS | {
    "tokens": {"bot": {"file": "bot"}, "prometheus": {"file": "prometheus"}},
    "rules": [
        {"users": ["bot", "prometheus"], "may": ["read", "send", "silence", "reload"]},
        *TEAMS["rules"][2:],
    ],
}
