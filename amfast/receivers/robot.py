"""The base class of the robots of DingTalk, Feishu and WeCom, which refuse messages in the body of a 200."""

import base64
import hmac
import re
from abc import abstractmethod
from collections.abc import Collection, Mapping, Sequence
from typing import ClassVar, Final, NamedTuple

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.robots import EVERYBODY, ProtectedRobotConfig, RobotConfig
from amfast.model.notification import FailureReason, NotifyError
from amfast.receivers.chat import Chat, NoticeText
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import without_markdown, without_tags
from amfast.receivers.payload import check_status, json_object, retry_after_s, shown
from amfast.receivers.requests import Request, cut_to_chars
from amfast.receivers.texts import Texts

_WITHOUT_USER: Final = "without the mention of "
WITHOUT_EVERYBODY: Final = _WITHOUT_USER + EVERYBODY
WITHOUT_PEOPLE: Final = "without mentions of single people"
WITHOUT_IMAGES: Final = "without images"
WITHOUT_TEXT: Final = "without its text"
"""These are the parts that a retry leaves out after a refusal, as keys of ``Notification.kept``."""

_TITLE: Final = default("robot.default.title")
_TITLE_CHARS: Final = 150
"""A longer title would take too much of WeCom's 2,048 bytes."""
_MENTIONS_MAX: Final = 20
_NAMED_MAX: Final = 3
"""Each refused user costs an attempt. After this many, a retry goes without all of them."""
_FOR_EVERYBODY: Final = ("@all", "@所有人")
_SEPARATED: Final = re.compile(r"[^\s,]+")
_USER: Final = re.compile(r"[\w.@+-]{1,64}", re.ASCII)
_NO_TEXT: Final = "The text of this message was refused. The alerts are on the page of the Alertmanager."


class RobotRefusal(NamedTuple):
    """What some codes of a service mean, or any code if none is given.

    With ``words``, the service's message must contain one of them too.
    """

    codes: Collection[int]
    advice: str
    reason: FailureReason = "clientError"
    words: Sequence[str] = ()
    leave_out: Sequence[str] = ()
    """The parts without which a retry may be accepted, the likeliest first. Each retry leaves out one more."""
    named_user: str = ""
    """A pattern whose group finds the refused user in the service's message. That mention is left out first."""
    after_s: float = 0.0


WRONG_URL: Final = "check url or url_file, and that the bot is enabled in its group"
WRONG_SIGNATURE: Final = (
    "set secret or secret_file to the bot's secret for signatures, and check the clock of this host"
)
WRONG_KEYWORD: Final = "set keyword to one of the bot's keywords"
WRONG_ADDRESS: Final = (
    "allow this host's address in the bot's security settings, or set http_config.proxy_url"
)
WRONG_TEXT: Final = "check title and message"
TOO_OFTEN: Final = "something else may use the same bot; fewer labels in group_by make fewer messages"


class Robot[C: RobotConfig](Chat[C]):
    """Posts to one group. An attempt is one request, because the services allow few."""

    defuse = without_markdown
    needs_body = True
    service: ClassVar[str]
    refusals: ClassVar[Sequence[RobotRefusal]]
    """The first one that fits an answer counts."""

    @abstractmethod
    def request(self, url: str, fallback: FallbackTexts) -> Request:
        """Build and sign the request of one attempt. Raises NotifyError."""

    @abstractmethod
    def notice_request(self, url: str, notice: NoticeText, texts: Texts) -> Request:
        """Build and sign the request with a notice, in the type of the messages. Raises NotifyError."""

    def verdict(self, reply: Mapping[str, object]) -> tuple[object, object]:
        """Return the code of a reply, which is 0 for a delivery, and its words."""
        return reply.get("errcode"), reply.get("errmsg")

    async def page(self, fallback: FallbackTexts) -> None:
        left_out = fallback.texts.notification.kept
        url = self.secret_url(self.config.url, self.config.url_file, "url_file")
        self._check(await self.ask(self.request(url, fallback)), url, fallback)
        if left_out:
            fallback.note(f"{self.service} has accepted the message only {' and '.join(sorted(left_out))}")
            left_out.clear()  # The group's next notification is tried whole again.

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        url = self.secret_url(self.config.url, self.config.url_file, "url_file")
        self._check(await self.ask(self.notice_request(url, notice, fallback.texts)), url, fallback)

    def _check(self, answer: Answer, url: str, fallback: FallbackTexts) -> None:
        """Raise NotifyError unless the body confirms the delivery, and note what a retry has to leave out."""
        code, reply_text = self.verdict(json_object(answer))
        if not code or not isinstance(code, int):
            check_status(answer)
            if code != 0:
                raise NotifyError(
                    f"the answer is not {self.service}'s: {WRONG_URL}", retry=True, suspect="explained"
                )
            return
        reply_text = str(reply_text or "no reason given")
        refusal = next(
            (candidate for candidate in self.refusals if _fits(candidate, code, reply_text.lower())), None
        )
        text = f"refused by {self.service}: {shown(reply_text)} (code {code})"
        if refusal is None:
            check_status(answer._replace(body=text.encode("utf-8", "replace")))
            raise NotifyError(text, retry=False, reason="clientError")
        retry = refusal.reason in ("rateLimited", "serverError")
        if part := self._leave_out_more(refusal, reply_text, url, fallback):
            retry = True
            text = f"{text}, so a retry goes {part}"
        after_s = retry_after_s(answer) or refusal.after_s
        raise NotifyError(
            f"{text}: {refusal.advice}",
            retry=retry,
            reason=refusal.reason,
            after_s=after_s,
            suspect="explained",
        )

    def _leave_out_more(
        self, refusal: RobotRefusal, reply_text: str, url: str, fallback: FallbackTexts
    ) -> str:
        """Choose and return the part that the next attempt leaves out, or "" if the message has none of them."""
        left_out = fallback.texts.notification.kept
        parts = list(refusal.leave_out)
        if not parts or fallback.texts.notification.notice is not None:
            return ""
        named = None
        if refusal.named_user:
            named = re.search(refusal.named_user, reply_text)
        if named and sum(part.startswith(_WITHOUT_USER) for part in left_out) < _NAMED_MAX:
            parts.insert(0, _WITHOUT_USER + named[1])
        refused = self.request(url, fallback).body
        for part in [part for part in parts if part not in left_out]:
            left_out[part] = "refused"
            if self.request(url, fallback).body != refused:
                return part
            del left_out[part]
        return ""

    def title(self, fallback: FallbackTexts, keyword: str = "") -> str:
        """Render the title as one line that is not blank and has the keyword."""
        text = fallback.to_be_cut(self.config.title, _TITLE_CHARS, _TITLE)
        text = text if text.strip() else fallback.instead_of_blank(_TITLE)
        text = cut_to_chars(" ".join(text.split()), _TITLE_CHARS)
        return with_keyword(text, keyword)

    def heading(self, title: str) -> str:
        """Return the title as a part of the text. Only a configured title can have a link that is meant."""
        return without_markdown(title) if self.config.title == _TITLE else without_tags(title)

    def message(self, fallback: FallbackTexts) -> str:
        """Return the template of the text below the title."""
        if WITHOUT_TEXT in fallback.texts.notification.kept:
            return _NO_TEXT
        return self.config.message

    def signing_secret(self, config: ProtectedRobotConfig) -> str:
        """Return the secret for signatures, or an empty string if none is configured. Raises NotifyError."""
        is_set = config.secret or config.secret_file
        if not is_set:
            return ""
        return self.secret(config.secret, config.secret_file, "secret_file")


def with_keyword(text: str, keyword: str) -> str:
    """Return a text that has the word without which the robot refuses it."""
    return text if keyword in text else f"{keyword} {text}"


def _fits(refusal: RobotRefusal, code: int, reply_text: str) -> bool:
    has_code = not refusal.codes or code in refusal.codes
    return has_code and (not refusal.words or any(word in reply_text for word in refusal.words))


def mentioned(fallback: FallbackTexts, templates: Sequence[str]) -> list[str]:
    """Render the users to mention. A resolution mentions nobody, as it needs to wake nobody."""
    if not fallback.texts.as_listed().is_firing:
        return []
    texts = map(fallback.word, templates)
    words = dict.fromkeys(_user_of(word) for text in texts for word in _SEPARATED.findall(text))
    users = [word for word in words if _USER.fullmatch(word)][:_MENTIONS_MAX]
    if len(users) < len(words):
        fallback.note(
            f"mentions: {len(words) - len(users)} left out, which are no IDs or more than {_MENTIONS_MAX}"
        )
    return [user for user in users if not is_refused(user, fallback)]


def _user_of(word: str) -> str:
    """Return the ID in a word, which may be written as in a chat: ``@li`` or ``@all``."""
    if word.lower() in _FOR_EVERYBODY:
        return EVERYBODY
    return word.removeprefix("@")


def is_refused(user: str, fallback: FallbackTexts) -> bool:
    """Return whether this attempt leaves out the mention of a user, because an earlier one was refused."""
    left_out = fallback.texts.notification.kept
    return _WITHOUT_USER + user in left_out or (user != EVERYBODY and WITHOUT_PEOPLE in left_out)


def signature(key: str, text: str) -> str:
    """Return an HMAC-SHA256 in Base64."""
    return base64.b64encode(hmac.digest(key.encode(), text.encode(), "sha256")).decode()
