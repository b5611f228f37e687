from collections.abc import Awaitable, Callable
from typing import Any, final

from typing_extensions import disjoint_base

from amfast._ext.attempts import PlainAttempts, PlainBreaker, Sending, Sent
from amfast._ext.codec.pb import EntryFields
from amfast._ext.flush import Flush, SentFlush
from amfast._ext.notification import Notification

def answer_s(flush: Flush, started_us: int) -> float:
    """How long an answer may take: half of what is left, so that there is time for another attempt.

    Where nobody has set a limit, any server has ten seconds.
    """

@final
class PendingNotification:
    """What a notification is about, and what the log knew before."""

    @property
    def key(self) -> tuple[bytes, str, str, int]: ...
    @property
    def entry(self) -> EntryFields | None: ...
    @property
    def alerts(self) -> Any: ...  # noqa: ANN401 - what ``model/flush_alerts.py`` describes
    @property
    def firing(self) -> tuple[int, ...]:
        """The hashes of those alerts that fire."""

    @property
    def resolved(self) -> tuple[int, ...]: ...
    @property
    def reason(self) -> str: ...
    @property
    def data(self) -> bytes:
        """What the integration left in the log with the notification before."""

    @property
    def kept(self) -> dict[str, str]:
        """What it leaves there with this one."""

@final
class Telling(SentFlush):
    """One notification by one integration, until it was told or given up."""

    request: Any
    """An attempt that no task waits for."""
    @property
    def delivery(self) -> PlainDelivery: ...
    @property
    def flush(self) -> Flush: ...
    @property
    def alerts(self) -> Any: ...  # noqa: ANN401 - see above
    @property
    def renew(self) -> Callable[[Flush], Awaitable[tuple[Flush, Any]]] | None: ...
    @property
    def news(self) -> PendingNotification: ...
    @property
    def notification(self) -> Notification | None:
        """What to send; None if all that is new is an end, and this integration sends none."""

    @property
    def sending(self) -> Sending: ...
    @property
    def counts(self) -> Sent: ...
    @property
    def looked_us(self) -> int:
        """Monotonic time at which there was something to say."""

    @property
    def started_us(self) -> int:
        """When the last attempt began."""

    def hear(self, worked: bool) -> None:
        """The attempt that no task waits for has worked, or somebody has to see to it."""

@disjoint_base
class PlainDelivery:
    """One integration's part of the pipeline, as far as nothing has to be waited for but the answer.

    ``begin`` is the integration's, if it can send without a task, and ``delivered`` what the history takes. A subclass
    has what waits (``_wait_for_turn``, ``tell``, ``_settle`` and ``_raise``), and what few notifications need.
    """

    def __init__(
        self,
        integration: Any,  # noqa: ANN401 - what ``model/notification.py`` describes
        context: Any,  # noqa: ANN401 - the subclass knows
        breaker: PlainBreaker,
        attempts: PlainAttempts,
        begin: Callable[..., Any] | None,
        delivered: type[tuple[Any, ...]],
    ) -> None: ...
    @property
    def integration(self) -> Any: ...  # noqa: ANN401 - as above
    @property
    def context(self) -> Any: ...  # noqa: ANN401 - as above
    @property
    def breaker(self) -> Any: ...  # noqa: ANN401 - as above
    @property
    def attempts(self) -> Any: ...  # noqa: ANN401 - as above
    def deliver(
        self,
        flush: Flush,
        alerts: Any,  # noqa: ANN401 - see above
        renew: Callable[[Flush], Awaitable[tuple[Flush, Any]]] | None = None,
    ) -> frozenset[int] | Awaitable[frozenset[int]]:
        """Notify if there is something new to say.

        What is waited for raises NotifyError when sending failed for good.
        """

    def owed(self, flush: Flush) -> frozenset[int]:
        """Those that the receiver was told fire, and that were muted when this was last looked at."""

    def _key(self, flush: Flush) -> tuple[bytes, str, str, int]:
        """Of the log."""

    def _news(self, flush: Flush, alerts: Any) -> PendingNotification | None:  # noqa: ANN401 - see above
        """What there is to say that the log does not know."""

    def _telling(
        self,
        flush: Flush,
        alerts: Any,  # noqa: ANN401 - see above
        news: PendingNotification,
        renew: Callable[[Flush], Awaitable[tuple[Flush, Any]]] | None,
    ) -> Telling: ...
    def _begin_attempt(self, telling: Telling, started_us: int) -> None: ...
    def _end_attempt(self, telling: Telling, worked: bool) -> None: ...
    def _end(self, flush: Flush) -> frozenset[int]:
        """There is nothing left to say."""

    def _succeed(self, telling: Telling) -> Awaitable[None] | None:
        """Everything was told: write the log.

        Gives what to wait for until an end that was told is on disk, None if there is nothing.
        """
