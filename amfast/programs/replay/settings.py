"""Compares what replayed alerts cannot show. A changed address sends the same notifications to somebody else."""

import json
from collections.abc import Collection, Iterator, Mapping
from typing import Any, Final, NamedTuple

import yaml

from amfast.config.containers import BlockOf
from amfast.config.emit import Tree
from amfast.config.extra import Expectation
from amfast.config.kinds import SECRET_TEXT, Secret
from amfast.config.receivers.robots import ROBOTS
from amfast.config.schema import Block, rows_of
from amfast.config.secret_digests import EXTRA_FILE, FIRST_FILE, secrets_in
from amfast.config.types import Config, Receiver, named
from amfast.config.variables import names_in
from amfast.dispatch.route import Route
from amfast.model.duration import format_duration
from amfast.model.permission import Permission
from amfast.oncall.acknowledgements import AT_MOST_NS
from amfast.programs.replay.routing import routes_by_receiver

INTEGRATION: Final = "integration"
"""This stands for a key if the whole integration is added or removed. Its value is the kind."""
REACHED: Final = "reached"
"""This stands for a key if a receiver gets its first route or loses its last. Being a fallback counts as a route."""
PRESENT: Final = "present"
"""This stands for a key if a route or an inhibition rule is added or removed."""
RECEIVER: Final = "receiver"
"""This stands for a key if a destination goes to a receiver with another name, which its messages may show."""
TEMPLATE_FILES: Final = "templateFiles"
"""This stands for a key if the content of the template files differs. It has no values."""
_OAUTH2: Final = "smtp_oauth2."
_SECTIONS: Final = "silences", "access", "expect", "receivers"
"""These keys of ``amfast.yml`` are compared part by part, and not as a whole."""
_COMPARED_OTHERWISE: Final = (
    "min_age",
    "fallback_after",
    "smtp_oauth2",
    *(f"{kind}_configs" for kind in ROBOTS),
)
"""A replay shows what ``min_age`` does. The others are compared with the fallback, the mails, or as integrations."""
_FILE_KEYS: Final = "_file", "files", "path", "templates"
_VALUE_CHARS: Final = 80
_WHOLE: Final = {
    INTEGRATION: ("the integration is removed", "the integration is added"),
    REACHED: ("no route leads to it any more", "a route leads to it for the first time"),
    PRESENT: ("it is removed", "it is added"),
    TEMPLATE_FILES: ("the content of the template files changes",) * 2,
}
"""The words for what is lost, and for what is gained."""


class Setting(NamedTuple):
    """A key that has changed, with its values as the status API prints them; empty if it is not set."""

    key: str
    before: str
    after: str

    def in_words(self) -> str:
        if self.key in _WHOLE:
            lost, gained = _WHOLE[self.key]
            return lost if self.after in ("", "false") else gained
        if self.before == self.after or max(len(self.before), len(self.after)) > _VALUE_CHARS:
            return f"{self.key} changes"
        return f"{self.key} changes from {self.before or 'nothing'} to {self.after or 'nothing'}"


class IntegrationSettings(NamedTuple):
    """What is known about the keys of one integration."""

    changed: list[Setting]
    hidden: list[str]
    """These keys could not be compared, because a secret is masked, or has a variable whose value is not known."""


class _Value(NamedTuple):
    shown: Tree = ""
    secrets: Mapping[str, Secret] = {}

    @property
    def text(self) -> str:
        if isinstance(self.shown, str):
            return self.shown
        return json.dumps(self.shown, ensure_ascii=False, default=str)


_Keys = dict[str, _Value]


def compare_settings(
    old: Config, new: Config, *, is_masked: bool, names: Mapping[str, str] | None = None
) -> dict[str, IntegrationSettings]:
    """Compare each integration of either configuration. Their file names must not have a folder put in front.

    With ``is_masked``, the old one is what a node has printed: without secrets, and with its own folder in file names.
    ``names`` are those of a :class:`amfast.programs.replay.pairing.Pairing`. Without them, positions are compared.
    """
    before = {(names or {}).get(whom, whom): keys for whom, keys in _integrations(old)}
    after = dict(_integrations(new))
    settings = {}
    for whom in {**before, **after}:
        if whom in before and whom in after:
            settings[whom] = _compared(before[whom], after[whom], is_masked=is_masked)
            if is_masked:
                settings[whom].hidden.extend(_copied_masks(whom, before[whom], after[whom]))
        else:
            kinds = (side[whom][INTEGRATION].text if whom in side else "" for side in (before, after))
            settings[whom] = IntegrationSettings([Setting(INTEGRATION, *kinds)], [])
    return settings


def compare_general(old: Config, new: Config, *, is_masked: bool) -> list[Setting]:
    """Compare the keys that bear on notifications and belong to no receiver."""
    before, after = _general(old), _general(new)
    # The amfast.yml that a node prints has the inherited values in it, so its robots would not show new ones.
    if is_masked and all(
        any(receiver.extra.robots for receiver in config.receivers) for config in (old, new)
    ):
        for keys, config in (before, old), (after, new):
            if config.global_.http_config is not None:
                keys.update(_values(config.global_.http_config, "global.http_config."))
    return _compared(before, after, is_masked=is_masked).changed


def prints_as(config: Config, printed: str) -> bool:
    """Whether a node with this configuration would print that text. Not every such text can be read again."""
    try:
        trees = [yaml.load(text, yaml.CBaseLoader) for text in (printed, config.original)]  # noqa: S506 - only texts
    except yaml.YAMLError:
        return False
    return is_printed_as("", *trees)


def file_of(whom: str, key: str) -> str:
    """The file that a key of an integration stands in."""
    kind = whom.rpartition("/")[2].partition("[")[0]
    is_extra = kind in ROBOTS or key.startswith(_OAUTH2)
    return EXTRA_FILE if is_extra else FIRST_FILE


def _compared(before: _Keys, after: _Keys, *, is_masked: bool) -> IntegrationSettings:
    settings = IntegrationSettings([], [])
    for key in {**before, **after}:
        old, new = before.get(key, _Value()), after.get(key, _Value())
        looks_same = is_printed_as(key, old.shown, new.shown) if is_masked else old.text == new.text
        if looks_same and old.secrets == new.secrets:
            continue
        if looks_same and (is_masked or _depends_on_variables(old.secrets, new.secrets)):
            settings.hidden.append(key)
        else:
            # A key that is false is left out, like one that is not set.
            is_boolean = old.shown is True or new.shown is True
            unset = "false" if is_boolean else ""
            settings.changed.append(Setting(key, old.text or unset, new.text or unset))
    return settings


def _copied_masks(whom: str, before: _Keys, after: _Keys) -> Iterator[str]:
    """The keys for which the new file has the mask that the node prints. That is not the secret of the node."""
    for key, value in after.items():
        is_mask = Secret(SECRET_TEXT) in value.secrets.values()
        if is_mask and before.get(key) == value and file_of(whom, key) == FIRST_FILE:
            yield key


def _depends_on_variables(before: Mapping[str, Secret], after: Mapping[str, Secret]) -> bool:
    """Whether secrets that read differently may be the same, given the right values for their variables."""

    def unset(secret: Secret) -> list[str]:
        return [name for name in names_in(secret.written) if f"${{{name}}}" in secret.parts]

    return before.keys() == after.keys() and all(
        secret == after[path] or unset(secret) != unset(after[path]) for path, secret in before.items()
    )


def is_printed_as(key: str, printed: Tree, written: Tree) -> bool:
    """Whether a node would print a value so. It puts its own folder, which is not known, before names of files."""
    if isinstance(printed, dict) and isinstance(written, dict):
        return list(printed) == list(written) and all(
            map(is_printed_as, map(str, printed), printed.values(), written.values(), strict=False)
        )
    if isinstance(printed, list) and isinstance(written, list):
        return len(printed) == len(written) and all(
            is_printed_as(key, *items) for items in zip(printed, written, strict=True)
        )
    if isinstance(printed, str) and isinstance(written, str) and key.endswith(_FILE_KEYS):
        is_relative = bool(written) and not written.startswith("/")
        return printed == written or (is_relative and printed.endswith(f"/{written.rpartition('../')[2]}"))
    return _Value(printed).text == _Value(written).text


def _general(config: Config) -> _Keys:
    keys = {}
    if config.templates:
        keys["templates"] = _Value(list(config.templates))
    silences = config.extra.silences
    # A short limit ends acknowledgements sooner. The other rules only refuse requests, and people see that.
    only_refusing = {"must_name_one_of"}
    if silences.max_duration >= AT_MOST_NS:
        only_refusing.add("max_duration")
    keys.update(_changed_keys(silences, "silences.", except_for=only_refusing))
    keys.update(_changed_keys(config.extra, except_for=_SECTIONS))
    if (access := config.extra.access) is not None:
        # Alerts of a sender who has lost the permission never arrive.
        senders = [rule for rule in access.rules if Permission.SEND in rule.may]
        names = {
            name for rule in senders for name in (*rule.users, *rule.groups, *rule.networks) or ("anybody",)
        }
        keys["access.rules for send"] = _Value(", ".join(sorted(names)))
        keys["access.tokens of senders"] = _Value(", ".join(sorted(names & dict(access.tokens).keys())))
    for heartbeat in config.extra.expect:
        keys[f"expect.{heartbeat.name}"] = _Value(BlockOf(lambda: Expectation).show(heartbeat))
    return keys


def _integrations(config: Config) -> Iterator[tuple[str, _Keys]]:
    routes = routes_by_receiver(config)
    for receiver in config.receivers:
        own_routes = routes.get(receiver.name, ())
        is_reached = bool(own_routes) or receiver.name in config.notified_without_route
        shared = {RECEIVER: _Value(receiver.name), REACHED: _Value(is_reached)}
        shared |= _route_labels(own_routes) | _extras(receiver)
        for whom, _, integration in named(receiver):
            keys = {INTEGRATION: _Value(integration.kind)} | dict(_values(integration.used())) | shared
            if integration.kind == "email" and receiver.extra.smtp_oauth2 is not None:
                keys.update(_values(receiver.extra.smtp_oauth2, _OAUTH2))
            yield whom, keys


def _route_labels(routes: Collection[Route]) -> _Keys:
    """The labels of routes go into messages, which a replay does not render."""
    labels = {f"{name}={value}" for route in routes for name, value in route.options.labels.items()}
    return {"route.labels": _Value(", ".join(sorted(labels)))}


def _extras(receiver: Receiver) -> _Keys:
    """No receiver fails, waits or gets a text in a replay, so a change of these settings shows only in the keys."""
    extra = receiver.extra
    keys = dict(_changed_keys(extra, except_for=_COMPARED_OTHERWISE))
    if extra.fallback:
        keys["fallback"] = _Value(f"{extra.fallback} after {format_duration(extra.fallback_after_ns)}")
    return keys


def _changed_keys(
    block: Block, path: str = "", *, except_for: Collection[str]
) -> Iterator[tuple[str, _Value]]:
    """The keys of a block of ``amfast.yml`` that differ from their defaults. So a new key is compared unasked."""
    for row in rows_of(type(block)):
        if row.kind is None or row.name in except_for or (value := getattr(block, row.field)) == row.default:
            continue
        # As a text, a key that is left at a default of true is not reported as having been false.
        yield f"{path}{row.name}", _Value(_Value(row.kind.show(value)).text, dict(secrets_in(value)))


def _values(block: Any, path: str = "") -> Iterator[tuple[str, _Value]]:  # noqa: ANN401 - any block
    """The keys of a block that are set, with those of the blocks below it."""
    for row in rows_of(type(block)):
        value = None if row.kind is None else getattr(block, row.field)
        if isinstance(value, Block):
            yield from _values(value, f"{path}{row.name}.")
        elif row.kind is not None and not row.kind.empty(value):
            yield f"{path}{row.name}", _Value(row.kind.show(value), dict(secrets_in(value)))
