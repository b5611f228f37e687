"""The base classes of integrations that send over HTTP."""

from abc import abstractmethod
from typing import ClassVar, Final

from amfast.client.answers import Answer, with_late_body
from amfast.client.dial_metrics import CALLER
from amfast.client.errors import HttpError
from amfast.client.http import HttpClient
from amfast.config.http import HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.common import HttpIntegration
from amfast.config.url import url_problem
from amfast.model.notification import NotifyError
from amfast.receivers.default_timeout import UNHURRIED_S
from amfast.receivers.notifier import Notifier, with_parts
from amfast.receivers.payload import Pause, check_status
from amfast.receivers.requests import Request
from amfast.receivers.texts import Texts
from amfast.template.rendering import Renderer

_NS_PER_S: Final = 1e9


class Sender[C: HttpIntegration](Notifier[C]):
    """An integration whose ``send`` makes requests over HTTP."""

    needs_body: ClassVar[bool] = False
    """Whether a success counts only with its body, so that a slow one has to be waited for."""

    def __init__(self, config: C, index: int, http: HttpClient, templates: Renderer, pause: Pause) -> None:
        super().__init__(config, index, templates, pause)
        self._http = http
        self._http_config = config.http_config or HttpConfig()
        timeout_ns: int = getattr(config, "timeout_ns", 0)
        self._timeout_s = timeout_ns / _NS_PER_S if timeout_ns > 0 else None

    async def ask(self, request: Request) -> Answer:
        """Make a request and return its answer, whatever the status. Raises NotifyError if there is no answer."""
        CALLER.set(self.kind)
        try:
            answer = await self._http.request(
                request.method,
                request.url,
                headers=request.headers,
                body=request.body,
                timeout_s=self._timeout_s or (UNHURRIED_S.get() if request.once else None),
                config=request.config or self._http_config,
                sign=request.sign,
                once=request.once,
            )
        except HttpError as error:
            retry = error.retry and not (request.once and error.lost)
            raise NotifyError(
                f"{request.method} failed: {error}",
                retry=retry,
                is_unanswered=error.lost,
                suspect=error.suspect,
                cause="contextDeadlineExceeded" if error.suspect == "timeout" else "requestError",
            ) from None
        self._sent_secrets = answer.secrets
        if answer.doubt:  # No service of a known kind takes a message and then redirects.
            raise NotifyError(f"{request.method} failed: {answer.doubt}", retry=False, suspect="redirect")
        if answer.status // 100 == 2:  # noqa: PLR2004 - the 2xx answers
            return answer if answer.late_body is None or not self.needs_body else await with_late_body(answer)
        # An error quotes only the start of the body, so secrets must be masked before it is cut.
        return answer._replace(secrets=answer.secrets | with_parts(self.secrets()))

    def secret_url(self, inline: Secret | None, path: str, key: str) -> str:
        """Return a secret URL from the configuration or from a file. Raises NotifyError if it is invalid."""
        url = self.secret(inline, path, key)
        if inline is None and (problem := url_problem(url)):
            raise NotifyError(f"{key} {path}: {problem}", retry=False)
        return url


class Messenger[C: HttpIntegration](Sender[C]):
    """An integration that makes one request for a notification, and takes any 2xx for success."""

    @abstractmethod
    def request(self, texts: Texts) -> Request:
        """Build the request with the message. Raises NotifyError."""

    async def send(self, texts: Texts) -> None:
        check_status(await self.ask(self.request(texts)))
