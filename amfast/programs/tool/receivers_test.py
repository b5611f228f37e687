"""The command ``receivers test``: sends alerts through the receivers of a configuration, or prints the requests."""

import asyncio
import json
import os
import random
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from email import message_from_bytes, policy
from typing import Any
from urllib.parse import urlsplit

from amfast.client.answers import Answer
from amfast.client.body import Body
from amfast.client.http import NetworkClient
from amfast.config.http import HttpConfig
from amfast.config.load import load
from amfast.config.receivers.email import EmailConfig
from amfast.config.types import Config, Receiver
from amfast.daemon.loop_clock import LoopClock
from amfast.daemon.sample_alerts import route_to
from amfast.dispatch.route import build_routes
from amfast.model.errors import AmfastError, ConfigError
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import format_labels
from amfast.model.notification import ANSWER_S, Integration, Notification, NotifyError
from amfast.programs.configtest.messages import ACCEPTED
from amfast.programs.tool import formats
from amfast.programs.tool.call import Call
from amfast.programs.tool.render import now
from amfast.receivers.factory import build
from amfast.receivers.mail.client import Format, Mail, MailClient
from amfast.receivers.mail.pool import SmtpPool, tokens_through
from amfast.receivers.notifier import hidden, secrets_of
from amfast.receivers.payload import body_text, shown
from amfast.template.data import data_of
from amfast.template.loading import load_templates
from amfast.template.rendering import Renderer, problem


@dataclass(frozen=True)
class Trial:
    """What to test. Without ``sends``, the requests are only printed."""

    config_file: str
    names: Sequence[str]
    """The names of the receivers; empty for all."""
    alerts: Alerts
    external_url: str
    timeout_s: float
    sends: bool
    config_extra: str = ""
    expand_env: bool = False
    resolves: bool = False


@dataclass
class _Outcome:
    """What an integration has sent, and the result."""

    requests: list[tuple[str, str, bytes | None]] = field(default_factory=list)
    answer: Answer | None = None
    """The last answer."""
    error: str = ""
    trouble: str = ""
    """A problem that did not prevent the notification."""
    secrets: set[str] = field(default_factory=set)
    """Secrets that came from templates and must not be printed."""
    took_s: float = 0.0


_OUTCOME: ContextVar[_Outcome] = ContextVar("outcome")


class _Client:
    """An HTTP client that records requests and answers. Without a real client behind it, it sends nothing."""

    def __init__(self, http: NetworkClient | None) -> None:
        self._http = http

    def check(self, config: HttpConfig) -> None:
        """See :class:`amfast.client.http.HttpClient`."""
        if self._http is not None:
            self._http.check(config)

    async def request(
        self,
        method: str,
        url: str,
        *,
        body: Body | None,
        **more: Any,  # noqa: ANN401 - handed on
    ) -> Answer:
        """See :class:`amfast.client.http.HttpClient`."""
        outcome = _OUTCOME.get()
        outcome.requests.append((method, url, None if body is None else bytes(body)))
        if self._http is None:
            return ACCEPTED
        outcome.answer = await self._http.request(method, url, body=body, **more)
        return outcome.answer


class _Mails:
    """A mail client that records mails and sends nothing."""

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        """Record the mail as readable text, and refuse no recipient."""
        message = message_from_bytes(await mail.render(Format()), policy=policy.default)
        lines = [f"{name}: {value}" for name, value in message.items()]
        for part in message.iter_parts():
            lines += ["", f"--- {part.get_content_type()}", part.get_content()]
        to = f"{config.smarthost} from {mail.sender} to {', '.join(mail.recipients)}"
        _OUTCOME.get().requests.append(("MAIL", to, "\n".join(lines).encode()))
        return {}


@dataclass(frozen=True)
class _Attempt:
    """One integration that is being tested."""

    name: str
    secrets: frozenset[str]
    task: asyncio.Task[_Outcome]


def run(trial: Trial, call: Call) -> None:
    """Test all receivers at the same time, and print the result of each integration.

    Raises AmfastError, at the end for those that have failed.
    """
    config = load(
        trial.config_file, template_problem=problem, extra=trial.config_extra, expand_env=trial.expand_env
    )
    if config.unsupported:
        raise ConfigError("\n".join(config.unsupported))
    chosen = _chosen(config, trial.names)
    notified = [receiver.name for receiver in chosen if receiver.integrations and trial.sends]
    if notified and not trial.names and sys.stderr.isatty() and sys.stdin.isatty():
        _ask_first(notified, call)
    try:
        asyncio.run(_try_all(config, chosen, trial, call.write))
    finally:
        # An attempt that has failed or was interrupted may have arrived as well.
        if notified and not trial.resolves:
            call.warn("To resolve any incident that this has opened, repeat the command with --resolved.\n")


def _ask_first(names: Sequence[str], call: Call) -> None:
    """Raise AmfastError unless the person wants to notify all these receivers."""
    call.warn(f"This notifies every receiver: {formats.printable(', '.join(names))}.\nSend? [y/N] ")
    if sys.stdin.readline().strip().lower() not in ("y", "yes"):
        raise AmfastError("nothing was sent: name the receivers to try, or give --dry-run")


async def _try_all(
    config: Config, chosen: Iterable[Receiver], trial: Trial, write: Callable[[str], None]
) -> None:
    clock = LoopClock()
    rng = random.Random()  # noqa: S311
    http = NetworkClient(clock, rng, os.environ) if trial.sends else None
    mail = _Mails() if http is None else SmtpPool(tokens_through(http, clock, rng))
    try:
        attempts = list(_begin(config, chosen, trial, _Client(http), mail))
        for attempt in attempts:
            outcome = await attempt.task
            describe = _result if trial.sends else _plan
            write(describe(attempt, outcome))
    finally:
        if http is not None:
            await http.close()
    if not attempts:
        write("These receivers have no integrations: they notify nobody.\n")
    if failed := sum(bool(attempt.task.result().error) for attempt in attempts):
        raise AmfastError(f"{failed} of {len(attempts)} integrations failed")


def _chosen(config: Config, names: Sequence[str]) -> Sequence[Receiver]:
    by_name = {receiver.name: receiver for receiver in config.receivers}
    for name in names:
        if name not in by_name:
            raise ConfigError(f"there is no receiver {name!r}; there are {', '.join(map(repr, by_name))}")
    if not names:
        return list(by_name.values())
    return [by_name[name] for name in dict.fromkeys(names)]


def _begin(
    config: Config, chosen: Iterable[Receiver], trial: Trial, client: _Client, mail: MailClient
) -> Iterator[_Attempt]:
    templates = load_templates(config.templates, now)
    for receiver in chosen:
        integrations = build(receiver, client, mail, templates, _no_pause)
        for integration, settings in zip(integrations, receiver.integrations, strict=True):
            yield _Attempt(
                f"{receiver.name}/{integration.kind}[{integration.index}]",
                secrets_of(settings),
                asyncio.create_task(
                    _attempt(integration, _notification(config, receiver, trial, templates), trial.timeout_s)
                ),
            )


async def _no_pause() -> None:
    """Return at once, because the tool has no other work to make way for."""


def _notification(config: Config, receiver: Receiver, trial: Trial, templates: Renderer) -> Notification:
    """The notification that a route to the receiver makes of the alerts."""
    labels = next(iter(trial.alerts)).labels
    route = route_to(receiver.name, build_routes(config.route), labels)
    group_labels = route.group_labels(route.group_values(labels))
    notification = Notification(
        receiver=receiver.name,
        group_key=f"test:{format_labels(group_labels)}",
        group_labels=group_labels,
        route_labels=route.options.labels,
        alerts=trial.alerts,
        reason="first notification",
        external_url=trial.external_url,
        now_ns=time.time_ns(),
        aggregation=route.aggregation,
    )
    if route.options.labels_are_templates:
        data = data_of(notification, route_labels_rendered=False)
        notification.route_labels, _ = templates.route_labels(data)
    return notification


async def _attempt(integration: Integration, notification: Notification, timeout_s: float) -> _Outcome:
    outcome = _Outcome(secrets=notification.secrets)
    _OUTCOME.set(outcome)
    ANSWER_S.set(timeout_s)
    started_s = time.monotonic()
    try:
        async with asyncio.timeout(timeout_s):
            await integration.notify(notification)
        outcome.trouble = notification.trouble
    except NotifyError as error:
        outcome.error = f"{error} (a node would try again)" if error.retry else str(error)
    except TimeoutError:
        outcome.error = f"no answer within {timeout_s:g} s (a node would try again)"
    outcome.took_s = time.monotonic() - started_s
    return outcome


def _result(attempt: _Attempt, outcome: _Outcome) -> str:
    if outcome.error:
        return formats.lines([f"{attempt.name}: failed after {outcome.took_s:.2f} s: {outcome.error}"])
    words = [f"{attempt.name}: delivered in {outcome.took_s:.2f} s"]
    if outcome.answer is not None:
        excerpt = shown(hidden(body_text(outcome.answer), attempt.secrets | outcome.secrets))
        words.append(f"{outcome.answer.status} {excerpt}".rstrip())
    if outcome.trouble:
        words.append(f"but not all of it worked: {outcome.trouble}")
    return formats.lines([": ".join(words)])


def _plan(attempt: _Attempt, outcome: _Outcome) -> str:
    """The requests that are sent if each is accepted."""
    lines = [formats.printable(f"# {attempt.name}")]
    secrets = attempt.secrets | outcome.secrets
    for method, url, body in outcome.requests:
        lines.append(formats.printable(f"{method} {_address(url, secrets)}"))
        if body:
            lines.append(hidden(_readable(body), secrets).replace("\r\n", "\n"))
    if outcome.error:
        lines.append(formats.printable(f"Nothing can be sent: {outcome.error}"))
    if outcome.trouble:
        lines.append(formats.printable(f"Not all of it works: {outcome.trouble}"))
    return "\n".join([*lines, "", ""])


def _address(url: str, secrets: frozenset[str]) -> str:
    """A URL. If the whole URL is secret, only its host."""
    if url not in secrets:
        return hidden(url, secrets)
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}/<secret>"


def _readable(body: bytes) -> str:
    """JSON on several lines. Other texts stay as they are."""
    text = body.decode("utf-8", "replace")
    try:
        return json.dumps(json.loads(text), indent=2, ensure_ascii=False)
    except ValueError, RecursionError:
        return text
