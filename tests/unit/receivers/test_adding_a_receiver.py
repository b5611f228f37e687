"""The kind of receiver that docs/development/adding-a-receiver.md makes up works as it stands there."""

import re
import shutil
import subprocess
import sys
from pathlib import Path
from types import ModuleType

import pytest

from amfast.config.receivers import common
from amfast.receivers import sender

PAGE = Path(__file__).parents[3] / "docs" / "development" / "adding-a-receiver.md"
PACKAGE = Path(sender.__file__).parents[1]
KEYS_OF_A_CHAT = """
from dataclasses import dataclass
from typing import ClassVar

from amfast.config.addresses import SECRET_URL
from amfast.config.kinds import TEMPLATE, Secret
from amfast.config.receivers.common import HttpIntegration
from amfast.config.schema import key
from amfast.model.hints import Hints, Status


@dataclass(frozen=True, slots=True)
class PigeonConfig(HttpIntegration):
    kind: ClassVar[str] = "pigeon"
    is_chat: ClassVar = True
    loft_url: Secret | None = key(SECRET_URL, None, "Address of the loft.")
    message: str = key(TEMPLATE, "{{ .CommonLabels.alertname }}", "Text of the message.")

    def hints(self):
        return Hints("{loft_url}", "{loft_url}", "to", ((Status(418), "feed the pigeon"),))
"""
CHAT = """
from amfast.receivers.chat import Chat
from amfast.receivers.limits import Limit
from amfast.receivers.payload import check_status
from amfast.receivers.requests import Request


class Pigeon(Chat):
    async def page(self, fallback):
        check_status(await self.ask(Request(self.config.loft_url.reveal(), b"page")))

    async def announce(self, fallback, notice):
        await self.ask(Request(self.config.loft_url.reveal(), notice.fitted(Limit(100)).encode()))
"""
USE_OF_THE_KIND = """
import pytest

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.model.notice import Notice
from amfast.model.notification import NotifyError
from amfast.notify.health.metrics import NotifyCounts
from amfast.receivers.destinations import channel_of
from amfast.receivers.factory import build
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notification, notify
from tests.support.templates import renderer

text = "{route: {receiver: r}, receivers: [{name: r, pigeon_configs: [{loft_url: 'http://loft.example/'}]}]}"
config = loads(text, "am.yml", extra="receivers: {r: {announce_acknowledgements: true}}")
assert not config.warnings
assert channel_of(config.receivers[0].integrations[0], renderer())
assert (("pigeon",), 0) in next(NotifyCounts().metrics()).samples

http = GivenHttp([Answer(200, b"", {}), Answer(418, b"", {})])
(pigeon,) = build(config.receivers[0], http, None, renderer(), at_once)
notify(pigeon, alert(alertname="X"), notice=Notice("Seen by @all"))
with pytest.raises(NotifyError, match="feed the pigeon"):
    notify(pigeon, alert(alertname="X"))
assert [request["body"].decode() for request in http.asked] == ["Seen by \\uff20all", "page"]
assert "DiskFull" in pigeon.shown_text(notification(alert(alertname="DiskFull")))
"""


def test_the_example_of_the_manual_passes_its_own_test(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(common, "_BY_KIND", {})  # The other tests must not find the made-up kind.
    blocks = re.findall(r"```python\n(.*?)```", PAGE.read_text(), re.DOTALL)
    names = ("amfast.config.receivers.pigeon", "amfast.receivers.pigeon", "test_pigeon")
    for name, block in zip(names, blocks, strict=True):
        module = ModuleType(name)
        monkeypatch.setitem(sys.modules, name, module)
        exec(compile(block, f"{PAGE}: {name}", "exec"), vars(module))
    module.test_a_message_names_its_addressee()


def test_the_imports_that_are_called_public_work() -> None:
    section = (PAGE.parents[2] / "CONTRIBUTING.md").read_text().partition("## What is public")[2]
    exec(re.findall(r"```python\n(.*?)```", section, re.DOTALL)[0], {})


def test_a_chat_needs_only_its_two_modules_and_its_name_in_two_lists(tmp_path):
    package = tmp_path / "amfast"
    shutil.copytree(PACKAGE, package, ignore=shutil.ignore_patterns("*.c", "*.cpp", "ui"))
    (package / "config/receivers/pigeon.py").write_text(KEYS_OF_A_CHAT)
    (package / "receivers/pigeon.py").write_text(CHAT)
    lists = package / "config/receivers/__init__.py"
    lists.write_text(re.sub(r"((?:PRINTED|BUILT): Final = \()", r'\1"pigeon",', lists.read_text()))
    (tmp_path / "tests").symlink_to(PAGE.parents[2] / "tests")
    run = subprocess.run(
        [sys.executable, "-c", USE_OF_THE_KIND], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert run.returncode == 0, run.stderr
