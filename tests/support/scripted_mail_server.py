"""Mail servers on the loopback that offer what a test case asks for, and record the conversation and the mails."""

import asyncio
import base64
import hashlib
import re
from collections.abc import Sequence
from dataclasses import dataclass
from email import message_from_bytes, policy
from email.header import decode_header, make_header
from email.message import EmailMessage
from typing import Any

from tests.support.receivers import Case, Place
from tests.support.templates import Mail

_CHALLENGES = {"LOGIN": ["Username:", "Password:"], "CRAM-MD5": ["<1.2@here>"], "PLAIN": []}
"""The server sends these challenges for each mechanism, in order."""
_KEPT_CHARS = 3000


@dataclass(frozen=True)
class MailCase(Case):
    """``offers`` are the lines of the answer to EHLO."""

    offers: Sequence[str] = ("8BITMIME", "SMTPUTF8")


@dataclass
class MailPlace(Place):
    """The mail server of one case. It accepts everything."""

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        talk: list[str] = []
        is_tls = writer.get_extra_info("sslcontext") is not None
        writer.write(b"220 here\r\n")
        while line := (await reader.readline()).decode().strip():
            verb = line.partition(" ")[0].upper()
            if verb == "MAIL":  # perhaps another one over the same connection
                del talk[
                    next((place for place, one in enumerate(talk) if one.startswith("MAIL")), len(talk)) :
                ]
            talk.append(_without_options(line))
            if verb == "EHLO":
                offers = [one for one in self.case.offers if not (is_tls and one == "STARTTLS")]
                writer.write(
                    "".join(f"250-{one}\r\n" for one in ["here", *offers]).encode() + b"250 HELP\r\n"
                )
            elif verb == "STARTTLS":
                writer.write(b"220 go on\r\n")
                await writer.start_tls(self.tls)
                is_tls = True
            elif verb == "AUTH":
                talk[-1:] = await _authenticate(line, reader, writer)
            elif verb == "DATA":
                writer.write(b"354 go on\r\n")
                mail = await _mail(reader)
                self.seen.append(event_of(talk, mail, is_own_html="html:" in self.case.config))
                writer.write(b"250 yes\r\n")
            else:
                writer.write(b"221 bye\r\n" if verb == "QUIT" else b"250 yes\r\n")
        writer.close()


def _without_options(line: str) -> str:
    """Drop the options of MAIL and RCPT. Clients may differ in them, as our messages need no extension."""
    return line.partition(">")[0] + ">" if line.startswith(("MAIL", "RCPT")) else line


async def _authenticate(line: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> list[str]:
    """Run an authentication, and return its mechanism and the client's responses."""
    _, mechanism, *first = line.split(" ")
    responses = [base64.b64decode(one).decode() for one in first]
    for question in _CHALLENGES[mechanism]:
        writer.write(b"334 " + base64.b64encode(question.encode()) + b"\r\n")
        responses.append(base64.b64decode(await reader.readline()).decode())
    writer.write(b"235 welcome\r\n")
    return [f"AUTH {mechanism}", *responses]


async def _mail(reader: asyncio.StreamReader) -> EmailMessage:
    """Read a message up to the line with a single dot, and undo the dot stuffing."""
    lines: list[bytes] = []
    while (line := await reader.readline()) not in (b".\r\n", b""):
        lines.append(line.removeprefix(b"."))
    return message_from_bytes(b"".join(lines), policy=policy.default)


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
