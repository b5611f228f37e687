"""What the comparison sends by mail."""

import base64
import hashlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from email.header import decode_header, make_header
from email.message import EmailMessage
from typing import Any

from tests.receivers.alerts import ALERTS
from tests.support import mail_server
from tests.support.receivers import Case, Place
from tests.support.templates import Mail

_KEPT_CHARS = 3000


@dataclass(frozen=True)
class MailCase(Case):
    """``offers`` are the lines of the answer to EHLO."""

    offers: Sequence[str] = ("8BITMIME", "SMTPUTF8")


@dataclass
class MailPlace(mail_server.RecordingMailServer, Place):
    """The mail server of one case. It accepts everything."""

    def __post_init__(self) -> None:
        self.handler.offers = self.case.offers

    def event_of(self, mail: mail_server.Mail) -> dict[str, Any]:
        return event_of(list(_talk(mail.commands)), mail.message, is_own_html="html:" in self.case.config)


def _talk(commands: Sequence[str]) -> Iterator[str]:
    """Decode the responses of a login, and drop the options of MAIL and RCPT, as our messages need no extension."""
    is_in_login = False
    for line in commands:
        if line.startswith(("MAIL ", "RCPT ")):
            is_in_login = False
            yield line.partition(">")[0] + ">"
        elif line.startswith("AUTH "):
            is_in_login = True
            _, mechanism, *responses = line.split(" ")
            yield f"AUTH {mechanism}"
            yield from (base64.b64decode(one).decode() for one in responses)
        else:
            yield base64.b64decode(line).decode() if is_in_login else line


def event_of(talk: Sequence[str], mail: EmailMessage, *, is_own_html: bool) -> dict[str, Any]:
    """Return the commands and the content of a mail in a form that can be compared."""
    parts = [part for part in mail.walk() if part.get_content_maintype() == "text" and part.get_content()]
    return {
        "request": "a mail",
        "headers": sorted([name.lower(), _decoded(name, value)] for name, value in mail.raw_items()),
        "body": {"talk": list(talk), "parts": [_part(part, is_own_html=is_own_html) for part in parts]},
    }


def _decoded(name: str, value: str) -> str:
    """Decode a header to one line, and normalize the spelling of its addresses."""
    text = " ".join(str(make_header(decode_header(value.replace("\r\n", "")))).split())
    return (
        re.sub(r"(^|, )<([^<>]+)>", r"\1\2", text.replace('"', "")) if name in ("To", "From", "Cc") else text
    )


def _part(part: EmailMessage, *, is_own_html: bool) -> dict[str, Any]:
    """Return the content of a part. Of the default HTML only text and links count, as our markup differs."""
    head = {"type": part["Content-Type"], "encoding": part["Content-Transfer-Encoding"]}
    text = part.get_content().replace("\r\n", "\n")
    if part.get_content_subtype() == "html" and not is_own_html:
        mail = Mail.read(text)
        return head | {"text": _short(mail.text), "links": mail.links}
    return head | {"text": _short(text)}


def _short(text: str) -> str:
    if len(text) <= _KEPT_CHARS:
        return text
    return f"{text[:_KEPT_CHARS]}… {len(text)} characters, {hashlib.sha256(text.encode()).hexdigest()}"


PLACE = MailPlace
GLOBAL = """
smtp_smarthost: 127.0.0.1:{port}
smtp_from: global@d.example
smtp_require_tls: false
"""
FILES = {"password": "from a file\n", "secret": "shared"}
VARYING = (
    r"^message-id: (<\d{19}\.\d{1,20}@.+>)$",
    r"^date: (\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d [+-]\d{4})$",
    r"(?<=^content-type: multipart/alternative; boundary=).+",
    r"-\d{4}-\d\d-\d\d(?=@alertmanager>$)",
)

_SERVER = """
to: a@b.example
from: c@d.example
smarthost: 127.0.0.1:{port}
require_tls: false
"""
_USER = f"{_SERVER}auth_username: ops\n"
_OWN = "html: '<p>{{ .CommonAnnotations.summary }}</p>'\n"

CASES = {
    **{f"alerts: {name}": MailCase(_SERVER, name) for name in ALERTS},
    "global": MailCase("to: a@b.example\nhtml: ''\n"),
    "only text": MailCase(
        _SERVER + "html: ''\ntext: |\n  {{ .CommonAnnotations.description }}\n  .\n  ..dots\n", "markup"
    ),
    "only html": MailCase(_SERVER + _OWN, "markup"),
    "both": MailCase(
        f"{_SERVER}{_OWN}text: '{{{{ range .Alerts }}}}{{{{ .Labels }}}}{{{{ end }}}}'\n", "scripts"
    ),
    "neither": MailCase(_SERVER + "html: ''\ntext: ''\n"),
    "resolved too": MailCase(_SERVER + "send_resolved: true\n", "several, one resolved, all resolved"),
    "headers": MailCase(
        _SERVER
        + """
html: ''
headers:
  subject: '{{ .Status }}: Zoë {{ .CommonAnnotations.summary }}'
  X-Priority: 1
  reply-to: ops@b.example
  CC: '"B, C" <x@b.example>, y@b.example'
  message-id: <own@b.example>
""",
        "scripts",
    ),
    "long subject": MailCase(
        _SERVER + "html: ''\nheaders: {Subject: '{{ .CommonAnnotations }}{{ .CommonLabels }}'}\n", "several"
    ),
    "recipients": MailCase(
        """
to: |-
  a@b.example, Ops <ops@b.example>, "C, D" <c@b.example>, Zoë <z@b.example>,\
   <e@b.example>, {{ .CommonLabels.job }}@b.example
from: Alert Manager <c@d.example>
smarthost: 127.0.0.1:{port}
require_tls: false
html: ''
"""
    ),
    "thread a day": MailCase(
        _SERVER + "html: ''\nthreading: {enabled: true, thread_by_date: daily}\n", "one, then another"
    ),
    "one thread": MailCase(_SERVER + "html: ''\nthreading: {enabled: true, thread_by_date: none}\n"),
    "hello": MailCase(_SERVER + "html: ''\nhello: am.example.org\n"),
    "TLS later": MailCase(
        """
to: a@b.example
from: c@d.example
smarthost: 127.0.0.1:{port}
require_tls: true
tls_config: {ca_file: '{folder}/authority.pem'}
auth_username: ops
auth_password: pass
html: ''
""",
        offers=("STARTTLS", "AUTH PLAIN LOGIN"),
    ),
    "TLS first": MailCase(
        """
to: a@b.example
from: c@d.example
smarthost: 127.0.0.1:{tls_port}
force_implicit_tls: true
tls_config: {ca_file: '{folder}/authority.pem'}
auth_username: ops
auth_password: pass
html: ''
""",
        offers=("AUTH LOGIN PLAIN",),
    ),
    "TLS offered and not wanted": MailCase(_SERVER + "html: ''\n", offers=("STARTTLS",)),
    "PLAIN": MailCase(
        _USER + "html: ''\nauth_password_file: '{folder}/password'\nauth_identity: me\n",
        offers=("AUTH PLAIN LOGIN CRAM-MD5",),
    ),
    "LOGIN": MailCase(_USER + "html: ''\nauth_password: ü\n", offers=("AUTH CRAM-MD5 LOGIN PLAIN",)),
    "CRAM-MD5": MailCase(
        _USER + "html: ''\nauth_secret_file: '{folder}/secret'\nauth_password: p\n",
        offers=("AUTH GSSAPI CRAM-MD5 PLAIN",),
    ),
    "a user and nobody who asks": MailCase(_USER + "html: ''\nauth_password: p\n"),
}

INTENDED = {"headers": ["body.talk", "body.talk[3]"]}
"""The addresses in ``Cc`` get the mail."""


def accept(ours: dict[str, Any], theirs: dict[str, Any]) -> dict[str, Any]:
    """Take our default HTML for Alertmanager's if it lacks none of its words and sources, as its layout is our own."""
    parts = list(ours["body"]["parts"])
    for number, (mine, other) in enumerate(zip(parts, theirs["body"]["parts"], strict=False)):
        if "links" in mine and "links" in other:
            is_cut = (
                " characters, " in other["text"]
            )  # Of a long text only the beginning and a hash are kept.
            expected = Mail(other["links"], _parts=["" if is_cut else other["text"]])
            if not Mail(mine["links"], _parts=[mine["text"]]).lacks(expected):
                parts[number] = mine | {"text": other["text"], "links": other["links"]}
    return ours | {"body": ours["body"] | {"parts": parts}}
