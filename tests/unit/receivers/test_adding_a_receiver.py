"""The kind of receiver that docs/development/adding-a-receiver.md makes up works as it stands there."""

from __future__ import annotations

import re
import sys
from pathlib import Path
from types import ModuleType

import pytest

from amfast.config.receivers import common
from amfast.receivers import prompt_sender, sender

PAGE = Path(__file__).parents[3] / "docs" / "development" / "adding-a-receiver.md"


def test_the_example_of_the_manual_passes_its_own_test(monkeypatch: pytest.MonkeyPatch) -> None:
    blocks = re.findall(r"```python\n(.*?)```", PAGE.read_text(), re.DOTALL)
    names = ("amfast.config.receivers.pigeon", "amfast.receivers.pigeon", "test_pigeon")
    for name, block in zip(names, blocks, strict=True):
        module = ModuleType(name)
        monkeypatch.setitem(sys.modules, name, module)
        exec(compile(block, f"{PAGE}: {name}", "exec"), vars(module))
    module.test_a_message_names_its_addressee()


def test_the_import_of_messenger_that_the_manual_once_showed_still_works() -> None:
    assert prompt_sender.Messenger is sender.Messenger


def test_the_base_class_keeps_the_name_that_releases_have_documented():
    assert issubclass(common.HttpIntegration, common.Integration)
