"""Expressions of :mod:`re` for the top of a module. Compiling them all would be a twelfth of a node's start."""

from __future__ import annotations

import re
from typing import AnyStr, cast


def lazy_regex[AnyStr: (bytes, str)](pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Like ``re.compile``, but at the first use. Call the result's own methods: ``re.sub`` and the like refuse it."""
    return cast("re.Pattern[AnyStr]", _LazyRegex(pattern, flags))


class _LazyRegex[AnyStr: (bytes, str)]:
    def __init__(self, pattern: AnyStr, flags: int) -> None:
        self.pattern: AnyStr = pattern
        self._flags = flags

    def __getattr__(self, name: str) -> object:
        """Python calls this once for each method, and then finds it in the instance."""
        method = getattr(re.compile(self.pattern, self._flags), name)
        setattr(self, name, method)
        return method
