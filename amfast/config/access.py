"""The keys below ``access`` in ``amfast.yml``: who may do what (docs/access.md)."""

import re
from dataclasses import dataclass
from ipaddress import ip_network
from typing import Final

from amfast.config.containers import TEXT_MAP, TEXTS, BlockOf, ListOf, MapOf, Pairs, ValueBlockOf
from amfast.config.emit import Tree
from amfast.config.files import NOT_UTF8, read_secret
from amfast.config.kinds import BOOL, FILE, TEXT, Text
from amfast.config.matching import warn_of_names, warn_of_values
from amfast.config.nodes import Sequence
from amfast.config.schema import Block, JsonSchema, Kind, YamlCursor, key
from amfast.matching.matcher import valid_label_name
from amfast.model.errors import ConfigError
from amfast.model.permission import Permission

_TOKEN: Final = re.compile(r"[!-~]{16,}")
_HEADER_NAME: Final = re.compile(r"[A-Za-z0-9_-]*")


class _Network(Text):
    """An IP address, or a network in CIDR notation."""

    is_text = False

    def read(self, cursor: YamlCursor) -> str:
        text = super().read(cursor)
        try:
            ip_network(text)
        except ValueError:
            cursor.refuse(
                f"{text!r} is neither an address such as 10.0.0.5 nor a network such as 10.0.0.0/24"
            )
        return text


class _Names(Kind[tuple[str, ...]]):
    title = "text or list of text"

    def read(self, cursor: YamlCursor) -> tuple[str, ...]:
        if isinstance(cursor.node, Sequence):
            return TEXTS.read(cursor)
        return (TEXT.read(cursor),)

    def show(self, value: tuple[str, ...]) -> Tree:
        return TEXTS.show(value)

    def json_schema(self) -> JsonSchema:
        return {"anyOf": [TEXT.json_schema(), TEXTS.json_schema()]}


_NETWORKS: Final = ListOf(_Network("address or network"))


def _refuse_empty(cursor: YamlCursor, values: dict[str, tuple[object, ...]]) -> None:
    """A key that a template has left empty would otherwise count as missing, and allow more than was meant."""
    for name, items in values.items():
        if name in cursor.values and not (items and all(items)):
            cursor.refuse("must not be empty, nor have an empty item", name)


@dataclass(frozen=True, slots=True)
class AccessToken(Block):
    """A bearer token, with which a program signs in."""

    file: str = key(FILE, "", "File with the token.", required=True)

    def read(self) -> str:
        """Raises ConfigError, which names only a file that exists: the token may stand in place of its name."""
        try:
            token = read_secret(self.file)
        except OSError as error:
            raise ConfigError(f"cannot read its file: {error.strerror}") from None
        except UnicodeDecodeError:
            raise ConfigError(f"its file {self.file} {NOT_UTF8}") from None
        except ValueError:
            token = ""
        if not _TOKEN.fullmatch(token):
            raise ConfigError(
                "its file must have one token of at least 16 ASCII characters without spaces; "
                "openssl rand -hex 24 makes one"
            )
        return token


@dataclass(frozen=True, slots=True)
class AccessProxy(Block):
    """A proxy that signs people in, and names them in headers."""

    networks: tuple[str, ...] = key(_NETWORKS, (), "The proxy connects from one of these.", name="from")
    users: tuple[str, ...] = key(
        _Names(()), (), "The proxy itself signs in as this user, or one of these.", name="as"
    )
    user_header: str = key(TEXT, "", "Header with the name of the person.", required=True)
    groups_header: str = key(TEXT, "", "Header with their groups.")
    groups_separator: str = key(TEXT, ",", "What stands between two groups.")
    sign_out_url: str = key(TEXT, "", "Where a person signs out. The web UI and refusals lead there.")

    def checked(self, cursor: YamlCursor) -> AccessProxy:
        _refuse_empty(
            cursor, {"from": self.networks, "as": self.users, "groups_separator": (self.groups_separator,)}
        )
        if not (self.networks or self.users):
            cursor.refuse("needs from or as, or any client could name any user")
        if self.sign_out_url and not self.sign_out_url.startswith(("/", "http://", "https://")):
            cursor.refuse("must begin with /, http:// or https://", "sign_out_url")
        for name in ("user_header", "groups_header"):
            if not _HEADER_NAME.fullmatch(getattr(self, name)):
                cursor.refuse("must be the name of a header, such as X-Forwarded-User", name)
        return self


@dataclass(frozen=True, slots=True)
class AccessRule(Block):
    """Grants permissions. No rule takes any away."""

    anybody: bool = key(BOOL, False, "The rule holds for every client, signed in or not.")
    users: tuple[str, ...] = key(TEXTS, (), "It holds for these users.")
    groups: tuple[str, ...] = key(
        TEXTS, (), "It holds for the people whom the proxy puts into one of these groups."
    )
    networks: tuple[str, ...] = key(
        _NETWORKS, (), "It holds only for clients that connect from here.", name="from"
    )
    may: tuple[str, ...] = key(TEXTS, (), f"Any of {', '.join(Permission)}.", required=True)
    only: Pairs = key(TEXT_MAP, (), "`silence` holds only for alerts with all these labels.")

    def checked(self, cursor: YamlCursor) -> AccessRule:
        _refuse_empty(
            cursor, {"users": self.users, "groups": self.groups, "from": self.networks, "only": self.only}
        )
        if self.anybody == bool(self.users or self.groups or self.networks):
            cursor.refuse("needs either anybody: true, or some of users, groups and from")
        for word in self.may:
            if word not in tuple(Permission):
                cursor.refuse(f"{word!r} is none of {', '.join(Permission)}", "may")
        if self.only and Permission.SILENCE not in self.may:
            cursor.refuse("has no effect, as it narrows nothing but the permission silence", "only")
        elif self.only and Permission.SEND in self.may:
            cursor.refuse("does not narrow the permission send; grant that in a rule of its own", "only")
        for name, value in self.only:
            if not (value and valid_label_name(name, cursor.walk.mode)):
                cursor.refuse(f"{name!r} must be the name of a label, and have a value", "only")
            elif "|" in value or "*" in value:
                cursor.warn(f"{value!r} in only is no regular expression; write a rule for each value")
        warn_of_names(cursor, "only", dict(self.only))
        warn_of_values(cursor, "only")
        return self


@dataclass(frozen=True, slots=True)
class Access(Block):
    """Who may do what through the web server."""

    tokens: tuple[tuple[str, AccessToken], ...] = key(
        MapOf(ValueBlockOf(lambda: AccessToken)), (), "Bearer tokens, by the names of their users."
    )
    proxy: AccessProxy | None = key(BlockOf(lambda: AccessProxy), None, "The proxy of a single sign-on.")
    rules: tuple[AccessRule, ...] = key(
        ListOf(BlockOf(lambda: AccessRule)), (), "What no rule grants is refused.", required=True
    )

    def checked(self, cursor: YamlCursor) -> Access:
        has_groups = self.proxy is not None and self.proxy.groups_header
        if not has_groups and any(rule.groups for rule in self.rules):
            cursor.refuse("a rule with groups needs proxy.groups_header", "rules")
        if self.rules and not any(Permission.SEND in rule.may for rule in self.rules):
            cursor.refuse("no rule grants send, so every alert would be refused", "rules")
        for group in (group for rule in self.rules for group in rule.groups):
            if self.proxy is not None and self.proxy.groups_separator in group:
                cursor.warn(f"the group {group!r} has the groups_separator in it, so nobody is ever in it")
        for warning in self.idle_tokens():
            cursor.warn(warning)
        return self

    def idle_tokens(self) -> list[str]:
        """A sentence for each token whose name stands nowhere else, which is mostly a typing error."""
        return [
            f"no rule names {user!r}, nor does proxy.as, so its token grants nothing"
            for user in sorted(dict(self.tokens).keys() - self._named_users())
        ]

    def dropped_tokens(self, earlier: Access) -> list[str]:
        """A sentence for each token that is gone although its name is still in use."""
        dropped = dict(earlier.tokens).keys() - dict(self.tokens).keys()
        return [
            f"the token of {user!r} is gone, but a rule or proxy.as still names that user"
            for user in sorted(dropped & self._named_users())
        ]

    def _named_users(self) -> set[str]:
        named = {user for rule in self.rules for user in rule.users}
        if self.proxy:
            named.update(self.proxy.users)
        return named
