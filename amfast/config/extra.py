"""The keys of ``amfast.yml``, the file of ``--config.extra``, which has what Alertmanager does not know.

A key is one field of :class:`Extra` or :class:`ReceiverExtra`, and says with ``lost`` what happens without it. The
program finds the values in ``Config.extra`` and ``Receiver.extra``.
"""

from dataclasses import dataclass, replace
from typing import Final

from amfast.config import unknown_keys
from amfast.config.access import Access
from amfast.config.containers import (
    MATCHERS,
    TEXT_MAP,
    TEXTS,
    BlockOf,
    ListOf,
    MapOf,
    Pairs,
    ValueBlockOf,
    entries,
    items,
)
from amfast.config.emit import Tree
from amfast.config.http import OAuth2
from amfast.config.kinds import BOOL, BOOL_ON, BOOL_OR_UNSET, DURATION, TEXT, Text
from amfast.config.matching import warn_of_names, warn_of_values
from amfast.config.pace import PACE
from amfast.config.receivers.common import block_of
from amfast.config.receivers.inspection import inspect_integrations
from amfast.config.receivers.robots import ROBOTS, DingtalkConfig, FeishuConfig, RobotConfig, WecomConfig
from amfast.config.schema import Block, YamlCursor, key
from amfast.matching.matcher import Matcher, valid_label_name
from amfast.model.labels import Labels, make_labels
from amfast.model.own_alerts import EXPECT_LABEL, HEARTBEAT_MISSING
from amfast.model.pace import Pace

KNOWN: Final = "receivers of the first file"
"""The entry of ``ConfigWalk.notes`` with the receivers by name. It is missing if the first file has errors."""
UNKNOWN: Final = "names that the first file lacks"
ORPHANS: Final = "integrations of the names that the first file lacks"
NOTIFIED: Final = "receivers that keys of amfast.yml notify"
_FALLBACK_AFTER_NS: Final = 120 * 10**9


def _is_known(cursor: YamlCursor, name: str) -> bool:
    """Whether the first file has this receiver.

    If it has not, that is only a warning. The two files are often changed one after the other, and by different people.
    A reload is rejected only if integrations in use would be lost (``extra_file.check_no_orphans``).
    """
    receivers = cursor.walk.notes.get(KNOWN)
    if receivers is None or name in receivers:
        return True
    suggestion = unknown_keys.meant_name(cursor, name, receivers)
    cursor.warn(f"has no effect, as the configuration file has no receiver named {name!r}{suggestion}")
    cursor.walk.notes.setdefault(UNKNOWN, set()).add(name)
    return False


def _kept_for_a_group(cursor: YamlCursor) -> str:
    """Say which integration of a receiver keeps one incident or one message for a group; empty if none does."""
    receiver = cursor.walk.notes.get(KNOWN, {}).get(cursor.key)
    if receiver is None:
        return ""
    for integration in receiver.integrations:
        if integration.kept_for_a_group:
            return f"{integration.kind}_configs keeps one {integration.kept_for_a_group}"
        if integration.kind == "slack" and integration.update_message:
            return "slack_configs with update_message keeps one message"
    return ""


class _ReceiverName(Text):
    """The name of a receiver that is notified even if no route names it. An unknown name is read as empty."""

    is_text = False

    def read(self, cursor: YamlCursor) -> str:
        name = super().read(cursor)
        if not name or not _is_known(cursor, name):
            return ""
        cursor.walk.notes.setdefault(NOTIFIED, set()).add(name)
        return name


RECEIVER_NAME: Final = _ReceiverName("name of a receiver")


class _SmtpOAuth2(BlockOf[OAuth2]):
    """The settings for the token of a receiver's mails."""

    def read(self, cursor: YamlCursor) -> OAuth2:
        oauth2 = super().read(cursor)
        for name in oauth2.references():
            cursor.cannot(f"{name} names something in a secret manager, and there is none")
        receiver_name = cursor.parent.key if cursor.parent else None
        receiver = cursor.walk.notes.get(KNOWN, {}).get(receiver_name)
        if receiver is not None and all(config.kind != "email" for config in receiver.integrations):
            cursor.warn("has no effect, as the receiver has no email_configs")
        return oauth2


@dataclass(frozen=True, slots=True)
class ReceiverExtra(Block):
    """What is added to one receiver of the configuration file."""

    fallback: str = key(
        RECEIVER_NAME,
        "",
        "Receiver that is notified when an integration of this one keeps failing or refuses for good.",
        lost="nobody else is notified when this receiver fails",
    )
    fallback_after_ns: int = key(
        DURATION,
        _FALLBACK_AFTER_NS,
        "How long an integration may fail until then.",
        name="fallback_after",
        lost="no failure is timed",
    )
    min_age_ns: int = key(
        DURATION,
        0,
        "The receiver is notified only of alerts that have fired this long without being acknowledged or muted.",
        name="min_age",
        lost="the receiver is notified at once, like any other",
    )
    pace: Pace | None = key(
        PACE,
        None,
        "The rate limit that is kept for each destination of the receiver. It may raise that of the service.",
        lost="no rate limit is kept",
    )
    only_changes: bool = key(
        BOOL,
        False,
        "A message about a change lists only the alerts that have changed, and counts those that still fire.",
        lost="every message lists all alerts of its group",
    )
    storm_notices: bool = key(
        BOOL_ON,
        True,
        "A notice names the alerts that wait for the rate limit of a channel. Turn it off if a bot reads the channel.",
        lost="the alerts of a storm are sent one by one, and no notice names them",
    )
    announce_acknowledgements: bool = key(
        BOOL,
        False,
        "The receiver's channels get one line when somebody acknowledges alerts that they were told of.",
        lost="the channels do not hear of acknowledgements",
    )
    resolve_while_muted: bool | None = key(
        BOOL_OR_UNSET,
        None,
        "The resolution of a muted alert is sent once no alert of its group fires. Without the key, that holds for "
        "webhooks, PagerDuty, Opsgenie, VictorOps, incident.io and Jira, where an open incident swallows the next "
        "page.",
        lost="a resolution waits for the end of its mute",
    )
    dingtalk_configs: tuple[DingtalkConfig, ...] = key(
        ListOf(BlockOf(lambda: DingtalkConfig)), (), lost="no message goes to DingTalk"
    )
    feishu_configs: tuple[FeishuConfig, ...] = key(
        ListOf(BlockOf(lambda: FeishuConfig)), (), lost="no message goes to Feishu or Lark"
    )
    wecom_configs: tuple[WecomConfig, ...] = key(
        ListOf(BlockOf(lambda: WecomConfig)), (), lost="no message goes to WeCom"
    )
    smtp_oauth2: OAuth2 | None = key(
        _SmtpOAuth2(lambda: OAuth2),
        None,
        "A token for the login by XOAUTH2 to the mail server of the receiver's first `email_configs`.",
        lost="the mail server gets auth_password instead of a token, or no mail",
    )

    def checked(self, cursor: YamlCursor) -> ReceiverExtra:
        if self.fallback and self.fallback == cursor.key:
            cursor.refuse("must name another receiver", "fallback")
        if "fallback_after" in cursor.values and "fallback" not in cursor.values:
            cursor.refuse("has no effect without fallback", "fallback_after")
        if self.fallback_after_ns <= 0:
            cursor.refuse("must be more than 0s", "fallback_after")
        if self.only_changes and (overwritten := _kept_for_a_group(cursor)):
            text = f"{overwritten} for each group, which a message with only the changes would overwrite or close"
            cursor.refuse(f"{text}; move that integration to a receiver of its own", "only_changes")
        for name in (f"{kind}_configs" for kind in ROBOTS):
            if name in cursor.values:
                inspect_integrations(cursor.at_key(name, cursor.values[name]), getattr(self, name))
        self._warn_of_idle_keys(cursor)
        return self

    def _warn_of_idle_keys(self, cursor: YamlCursor) -> None:
        if (receiver := cursor.walk.notes.get(KNOWN, {}).get(cursor.key)) is None:
            return
        integrations = (*receiver.integrations, *self.robots)
        lacking = {}
        if not any(integration.is_chat for integration in integrations):
            if self.announce_acknowledgements:
                lacking["announce_acknowledgements"] = "no channel"
            if not self.storm_notices:
                lacking["storm_notices"] = "no channel"
        elif self.announce_acknowledgements and not any(config.takes_notices() for config in integrations):
            lacking["announce_acknowledgements"] = "only channels that a program reads"
        if self.resolve_while_muted and not any(integration.send_resolved for integration in integrations):
            lacking["resolve_while_muted"] = "no integration with send_resolved"
        for name, what in lacking.items():
            cursor.at_key(name, cursor.values[name]).warn(f"has no effect, as the receiver has {what}")

    def resolves_while_muted(self, kind: str) -> bool:
        """Whether ``resolve_while_muted`` holds for the receiver's integrations of a kind."""
        if self.resolve_while_muted is None:
            return block_of(kind).may_keep_incidents or bool(block_of(kind).kept_for_a_group)
        return self.resolve_while_muted

    @property
    def robots(self) -> tuple[RobotConfig, ...]:
        """The integrations that follow those of the configuration file."""
        return (*self.dingtalk_configs, *self.feishu_configs, *self.wecom_configs)


class _ByReceiver(MapOf[ReceiverExtra]):
    """A map from the names of receivers. The entry of an unknown name is checked, and then left out."""

    def read(self, cursor: YamlCursor) -> tuple[tuple[str, ReceiverExtra], ...]:
        extras = [(entry, self._item.value(entry)) for entry in entries(cursor)]
        receivers = cursor.walk.notes.get(KNOWN, {})
        with_robots = {entry.key for entry, extra in extras if extra.robots}
        cursor.walk.notes[ORPHANS] = [
            (entry.key, robot)
            for entry, extra in extras
            if entry.key not in receivers
            for robot in extra.robots
        ]
        for entry, extra in extras:
            fallback = receivers.get(extra.fallback)
            if fallback is not None and not fallback.integrations and extra.fallback not in with_robots:
                entry.warn(f"the fallback {extra.fallback!r} has no integrations, so it notifies nobody")
        return tuple((entry.key, extra) for entry, extra in extras if _is_known(entry, entry.key))

    def show(self, value: tuple[tuple[str, ReceiverExtra], ...]) -> Tree:
        """Leave out ``fallback_after`` without a fallback, or the printed file could not be read again."""
        printable = []
        for name, extra in value:
            fallback_after_ns = extra.fallback_after_ns if extra.fallback else 0
            printable.append((name, replace(extra, fallback_after_ns=fallback_after_ns)))
        return super().show(tuple(printable))


@dataclass(frozen=True, slots=True)
class SilenceRules(Block):
    """Rules for the silences that are made through this node's API, and reminders of all silences."""

    remind_before: int = key(
        DURATION,
        0,
        "A silence that covers firing alerts raises the alert `SilenceEndsSoon` this long before its end.",
        lost="nobody is reminded that a silence ends",
    )
    max_duration: int = key(
        DURATION, 0, "A silence that would last longer is refused.", lost="silences of any length are taken"
    )
    must_name_one_of: tuple[str, ...] = key(
        TEXTS,
        (),
        "A silence is refused unless it names values of one of these labels.",
        lost="silences of any breadth are taken",
    )

    def checked(self, cursor: YamlCursor) -> SilenceRules:
        for name in self.must_name_one_of:
            if not valid_label_name(name, cursor.walk.mode):
                cursor.refuse(f"invalid label name {name!r}", "must_name_one_of")
        warn_of_names(cursor, "must_name_one_of", self.must_name_one_of)
        return self


@dataclass(frozen=True, slots=True)
class Expectation(Block):
    """A heartbeat: an alert that always fires while its sender works."""

    name: str = key(TEXT, "", "Value of the label `expect` of `HeartbeatMissing`.", required=True)
    matchers: tuple[Matcher, ...] = key(MATCHERS, (), "What labels of the alert must be like.", required=True)
    within_ns: int = key(
        DURATION, 0, "How long after its last report the alert is missed.", name="within", required=True
    )
    labels: Pairs = key(TEXT_MAP, (), "More labels of `HeartbeatMissing`, by which it can be routed.")

    def checked(self, cursor: YamlCursor) -> Expectation:
        if self.matchers and all(matcher.matches("") for matcher in self.matchers):
            cursor.refuse("must ask for a label, or any alert would count as the heartbeat", "matchers")
        for name, _ in self.labels:
            if name in ("alertname", EXPECT_LABEL):
                cursor.refuse(f"the node sets the label {name!r} itself", "labels")
            elif not valid_label_name(name, cursor.walk.mode):
                cursor.refuse(f"invalid label name {name!r}", "labels")
        warn_of_names(cursor, "labels", dict(self.labels))
        warn_of_values(cursor, "labels")
        return self

    def missing_labels(self) -> Labels:
        """The labels of the alert that the node raises when this heartbeat is missing."""
        return make_labels({**dict(self.labels), "alertname": HEARTBEAT_MISSING, EXPECT_LABEL: self.name})


class _HeartbeatList(ListOf[Expectation]):
    """A list of heartbeats with different names."""

    def read(self, cursor: YamlCursor) -> tuple[Expectation, ...]:
        by_name: dict[str, Expectation] = {}
        for entry, heartbeat in items(cursor, self._item):
            if heartbeat.name not in by_name:
                by_name[heartbeat.name] = heartbeat
            elif heartbeat.name:
                entry.refuse(f"the name {heartbeat.name!r} is used twice")
        return tuple(by_name.values())


@dataclass(frozen=True, slots=True)
class Extra(Block):
    """The top level of `amfast.yml`."""

    expect: tuple[Expectation, ...] = key(
        _HeartbeatList(BlockOf(lambda: Expectation)),
        (),
        "Alerts whose absence raises the alert `HeartbeatMissing`.",
        lost="nobody notices that a heartbeat is missing",
    )
    silences: SilenceRules = key(ValueBlockOf(lambda: SilenceRules), SilenceRules(), "Rules for silences.")
    receivers: tuple[tuple[str, ReceiverExtra], ...] = key(
        _ByReceiver(ValueBlockOf(lambda: ReceiverExtra)),
        (),
        "What is added to receivers, by the names that they have in the configuration file.",
    )
    access: Access | None = key(
        BlockOf(lambda: Access),
        None,
        "Who may do what.",
        lost="whoever passes --web.config.file may do everything, and tokens are not known",
    )

    def checked(self, cursor: YamlCursor) -> Extra:
        if self.access is None and "access" in cursor.values:
            cursor.refuse("needs rules; leave the key out to allow everything", "access")
        return self
