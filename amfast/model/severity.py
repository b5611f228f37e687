"""Orders the values of the label ``severity``, for lists and for notifications that have to wait."""

from functools import lru_cache
from typing import Final

from amfast.model.labels import Labels

_RANKS: Final = {
    name: rank
    for rank, names in enumerate(
        (
            "none debug ok",
            "info information informational notice low 信息 提示 通知 提醒 低",
            "",  # Every other severity ranks here.
            "warning warn minor medium moderate 警告 一般 次要 中",
            "error major high severe p2 sev2 错误 重要 主要 高",
            "critical crit page fatal emergency disaster p0 p1 sev0 sev1 严重 非常严重 紧急 灾难 致命",
        )
    )
    for name in names.split()
}
_OTHER_RANK: Final = 2
_URGENCY_BY_RANK: Final = (4, 3, 2, 2, 1, 0)
URGENCIES: Final = 5


@lru_cache(64)
def rank_of(severity: str) -> int:
    """The rank of a severity; a higher one is worse. Chinese ones often end in the word for "alert"."""
    return _RANKS.get(severity.lower().removesuffix("告警"), _OTHER_RANK)


@lru_cache(64)
def urgency_of(severity: str) -> int:
    """What is notified first: 0, which is critical. An unknown severity is as urgent as a warning."""
    return _URGENCY_BY_RANK[rank_of(severity)]


def is_critical(labels: Labels) -> bool:
    """Whether an alert has a severity that is notified first."""
    return urgency_of(labels.get("severity", "")) == 0
