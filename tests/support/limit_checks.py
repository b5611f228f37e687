"""What the checks of ``tests/integration/test_limits.py`` have in common."""

from __future__ import annotations

import resource
from collections.abc import Awaitable, Callable

from tests.support.running_node import RunningNode
from tests.support.web import Answer


async def flips(ask: Callable[[int], Awaitable[Answer]], most: int, status: int, said: str = "") -> None:
    """Assert that a request of the greatest size is answered, and one that is larger by one is refused."""
    beyond, within = await ask(most + 1), await ask(most)
    assert beyond.status == status, beyond.text[:200]
    assert said in beyond.text
    assert within.status != status, within.text[:200]
    assert within.status < 500


def lower(node: RunningNode, module: object, name: str, on_page: int, to: int) -> None:
    """Lower a limit that takes too long to reach, after comparing it with the page."""
    assert getattr(module, name) == on_page
    node.patch.setattr(module, name, to)


def allow_files(node: RunningNode, count: int) -> None:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, count + 500), hard))
    node.stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
