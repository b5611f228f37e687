"""The top level of the file, and its receivers."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Final

from amfast.config import unknown_keys
from amfast.config.containers import TEXT_MAP, BlockOf, ListOf, NullItem, ValueBlockOf
from amfast.config.emit import Tree
from amfast.config.globals import Global, as_used
from amfast.config.inhibition import InhibitRuleBlock
from amfast.config.intervals import DEFINED_INTERVALS, INTERVALS
from amfast.config.kinds import FILE_BESIDE, TEXT
from amfast.config.nodes import Mapping, Node, Scalar
from amfast.config.observability import EventRecorder, Tracing
from amfast.config.receivers import BLOCKS, BUILT, PRINTED
from amfast.config.receivers.email import inspect_global
from amfast.config.receivers.inspection import inspect_integrations
from amfast.config.routes import INTERVAL_USES, USES, RouteBlock
from amfast.config.schema import (
    BlockShape,
    JsonSchema,
    KeyRow,
    Kind,
    Rows,
    YamlCursor,
    is_null,
    read_rows,
    show_rows,
)
from amfast.config.types import IntegrationConfig, Intervals, Receiver

_DEFINED: Final = "defined receivers"
_UNSUPPORTED: Final = "what receivers cannot do"


class ReceiverKind(Kind[Receiver]):
    """A receiver: its name, its labels, and a list for each kind of integration."""

    null_is_absent = True
    title = "[Receiver](#receiver)"
    ABOUT: Final = "A name and its integrations. A receiver without any sends nothing."

    ROWS: Final = Rows(
        (
            KeyRow("name", "name", TEXT, "Name by which routes refer to it.", shown=True, required=True),
            KeyRow(
                "labels", "labels", TEXT_MAP, "Labels for API filters; `name` is always the receiver's name."
            ),
            *(
                KeyRow(f"{kind}_configs", kind, ListOf(BlockOf(partial(BLOCKS.__getitem__, kind))))
                for kind in PRINTED
            ),
        )
    )

    def __init__(self) -> None:
        super().__init__(Receiver(""))

    def json_schema(self) -> JsonSchema:
        return {"$ref": "#/$defs/Receiver"}

    def shapes(self) -> Iterable[BlockShape]:
        return (BlockShape("Receiver", self.ABOUT, self.ROWS),)

    def read(self, cursor: YamlCursor) -> Receiver:
        unsupported_before = len(cursor.walk.unsupported)
        values, cursor = read_rows(cursor, self.ROWS)
        name: str = values.get("name", "")
        if not name:
            cursor.refuse("the receiver needs a name", "name")
        elif name in cursor.walk.notes.setdefault(_DEFINED, {}):
            cursor.refuse(f"the receiver name {name!r} is there twice", "name")
        else:
            cursor.walk.notes[_DEFINED][name] = cursor
        labels = dict(values.get("labels", ()))
        if labels.setdefault("name", name) != name:
            cursor.refuse(f"the label name must be the receiver's name {name!r}", "labels")
        has_only_name = len(values) <= 1
        kinds = [] if has_only_name else [kind for kind in BUILT if values.get(kind)]
        if not cursor.walk.problems:
            for kind in kinds:
                key = f"{kind}_configs"
                inspect_integrations(cursor.at_key(key, cursor.values[key]), values[kind])
        # Only the receivers that a route uses must be complete.
        cursor.walk.notes.setdefault(_UNSUPPORTED, {})[name] = cursor.walk.unsupported[unsupported_before:]
        del cursor.walk.unsupported[unsupported_before:]
        configs = (config for kind in kinds for config in values[kind])
        return Receiver(name, tuple(sorted(labels.items())), tuple(configs))

    def show(self, value: Receiver) -> Tree:
        by_kind: dict[str, list[IntegrationConfig]] = {}
        for config in value.integrations:
            by_kind.setdefault(config.kind, []).append(config)
        fields: dict[str, Any] = {"name": value.name, "labels": value.labels}
        return show_rows(self.ROWS, lambda row: fields.get(row.field) or by_kind.get(row.field, ()))


@dataclass(frozen=True, slots=True)
class File:
    """The top level of a configuration file."""

    global_: Global
    route: RouteBlock | None
    receivers: tuple[Receiver, ...]
    inhibit_rules: tuple[InhibitRuleBlock, ...]
    intervals: Intervals
    templates: tuple[str, ...]
    tracing: Tracing | None
    event_recorder: EventRecorder
    unsupported_without_route: dict[str, list[tuple[Node, str]]]
    """The unsupported settings of each receiver that no route names. They matter if ``amfast.yml`` names it."""
    shown: Callable[[], Tree]
    """Makes the printed form of the configuration."""


def rows() -> Rows:
    """The keys of the top level, in the order of printing and of reading."""
    return Rows(
        (
            KeyRow("global", "global", BlockOf(lambda: Global), "What receivers fall back to."),
            KeyRow(
                "route",
                "route",
                BlockOf(lambda: RouteBlock),
                "The root of the routing tree. Every file must have it.",
            ),
            KeyRow(
                "inhibit_rules",
                "inhibit_rules",
                ListOf(ValueBlockOf(lambda: InhibitRuleBlock)),
                "Which alerts hold back which others.",
            ),
            KeyRow("receivers", "receivers", ListOf(ReceiverKind(), NullItem.IGNORED), "The receivers."),
            KeyRow(
                "templates",
                "templates",
                ListOf(FILE_BESIDE),
                "Files with templates; `*`, `?` and `[]` stand for more.",
                shown=True,
                default=(),
            ),
            KeyRow("mute_time_intervals", "mutes", INTERVALS, "Deprecated: as `time_intervals`."),
            KeyRow("time_intervals", "intervals", INTERVALS, "Names for times, for routes to refer to."),
            KeyRow("tracing", "tracing", BlockOf(lambda: Tracing), "Where traces are sent."),
            KeyRow(
                "event_recorder", "recorder", BlockOf(lambda: EventRecorder), "Where events are recorded."
            ),
        )
    )


def whole_file() -> BlockShape:
    """The top level, for the documentation."""
    return BlockShape("File", "The top level of a configuration file.", rows())


def read_file(cursor: YamlCursor) -> File:
    """Read the whole document. Global settings come first, because integrations inherit from them."""
    keys = rows()
    values, cursor = read_rows(cursor, keys, in_order=True)
    route: RouteBlock | None = values.get("route")
    if route is None and isinstance(cursor.values.get("receivers"), Mapping):
        cursor.refuse("a configuration needs a route; if this is amfast.yml, name it with --config.extra")
    elif route is None and not cursor.walk.problems:
        cursor.refuse("a configuration needs a route")
    elif route is not None and isinstance(cursor.values["route"], Mapping):
        route.check_root(cursor.at_key("route", cursor.values["route"]))
    if "global" in cursor.values and not cursor.walk.problems:
        inspect_global(cursor.at_key("global", cursor.values["global"]))
    _check_receiver_uses(cursor)
    _check_interval_uses(cursor)
    values["receivers"] = tuple(_filled_in(cursor, values.get("receivers", ())))
    values["global"] = as_used(cursor)
    recorder = values.get("recorder")
    if recorder == EventRecorder():
        del values["recorder"]
    definitions: tuple[Any, ...] = ()
    if not cursor.walk.problems:
        definitions = (*values.get("mutes", ()), *values.get("intervals", ()))
    return File(
        global_=values["global"],
        route=route,
        receivers=values["receivers"],
        inhibit_rules=values.get("inhibit_rules", ()),
        intervals=tuple(
            (named.name, tuple(block.interval() for block in named.time_intervals)) for named in definitions
        ),
        templates=values.get("templates", ()),
        tracing=values.get("tracing"),
        event_recorder=recorder or EventRecorder(),
        unsupported_without_route=cursor.walk.notes.get(_UNSUPPORTED, {}),
        shown=lambda: show_rows(keys, lambda row: values.get(row.field, row.default)),
    )


def _check_receiver_uses(cursor: YamlCursor) -> None:
    defined = cursor.walk.notes.get(_DEFINED, {})
    uses: list[tuple[str, YamlCursor]] = cursor.walk.notes.get(USES, [])
    receivers = cursor.values.get("receivers")
    if uses and receivers is not None and is_null(receivers):
        cursor.refuse("there is nothing below it, but routes need receivers", "receivers")
    elif not isinstance(receivers, Mapping | Scalar):  # anything else has been reported already
        for name, route in uses:
            if name not in defined:
                suggestion = unknown_keys.meant_name(cursor, name, defined)
                route.refuse(f"there is no receiver named {name!r}{suggestion}", "receiver")
    unsupported = cursor.walk.notes.get(_UNSUPPORTED, {})
    for name in dict.fromkeys(name for name, _ in uses):
        cursor.walk.unsupported.extend(unsupported.pop(name, ()))


def _filled_in(cursor: YamlCursor, receivers: tuple[Receiver, ...]) -> Iterator[Receiver]:
    """The receivers with the values that Alertmanager fills in, and prints, for those that a route uses."""
    used = {name for name, _ in cursor.walk.notes.get(USES, ())}
    for receiver in receivers:
        integrations = receiver.integrations
        if receiver.name in used:
            integrations = tuple([config.used() for config in integrations])
        if integrations == receiver.integrations:
            yield receiver
        else:
            yield replace(receiver, integrations=integrations)


def _check_interval_uses(cursor: YamlCursor) -> None:
    defined = cursor.walk.notes.get(DEFINED_INTERVALS, ())
    uses: list[tuple[RouteBlock, YamlCursor]] = cursor.walk.notes.get(INTERVAL_USES, [])
    for route, route_cursor in uses:
        for key_name in ("mute_time_intervals", "active_time_intervals"):
            for name in getattr(route, key_name):
                if name not in defined:
                    suggestion = unknown_keys.meant_name(cursor, name, defined)
                    route_cursor.refuse(f"there is no time interval named {name!r}{suggestion}", key_name)
