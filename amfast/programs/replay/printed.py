"""Reads the configuration that a node prints.

A node prints what it has understood, as Alertmanager does: with the keys that it has derived from others, without
those that are empty, and with masks in place of secrets. As a file that would be refused or mean something else, so it
is turned back into what the file has said.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any, Final

import yaml

from amfast.config.emit import emit
from amfast.config.empty_lists import with_empty_lists
from amfast.config.extra import ReceiverExtra
from amfast.config.globals import Global
from amfast.config.load import loads
from amfast.config.receivers import BLOCKS
from amfast.config.receivers.jira import JiraField
from amfast.config.receivers.robots import ROBOTS
from amfast.config.scalars import reads_as_text
from amfast.config.schema import KeyRow, rows_of
from amfast.config.types import Config
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import ConfigError

NODES_EXTRA: Final = "the amfast.yml of the node"
_NAME: Final = "the configuration of the node"
_POST_MESSAGE: Final = "https://slack.com/api/chat.postMessage"
_Keys = dict[str, Any]


class UnreadableError(ConfigError):
    """What a node prints is no configuration for this version, as when the node is of a later one."""


def read_printed(text: str, extra: str | None, mode: MatcherMode, empty_lists: str = "") -> Config:
    """The configuration of a node, without its secrets and its ``event_recorder``. Raises UnreadableError.

    ``extra`` comes from :func:`extra_as_in_a_file`, and ``empty_lists`` from the node's digests.
    """
    with _reading():
        config = loads(_as_in_a_file(text), _NAME, mode, extra=extra, extra_name=NODES_EXTRA)
    return with_empty_lists(config, frozenset(empty_lists.split()))


def extra_as_in_a_file(text: str) -> str:
    """The ``amfast.yml`` of a node. Raises UnreadableError."""
    with _reading():
        tree = _tree_of(yaml.compose(text, yaml.CBaseLoader))
        for receiver in (tree.get("receivers") or {}).values():
            for kind in ROBOTS:
                name = f"{kind}_configs"
                for robot in receiver.get(name) or ():
                    _restore_empty(robot, _rows_below(rows_of(ReceiverExtra).by_name[name]))
        return emit(tree)


@contextmanager
def _reading() -> Iterator[None]:
    try:
        yield
    except ConfigError as error:
        raise UnreadableError(str(error).partition("\n")[0]) from None
    except yaml.YAMLError, AttributeError, KeyError, TypeError, ValueError, RecursionError:
        raise UnreadableError("it does not have the form of a configuration") from None


def _tree_of(node: yaml.Node | None) -> Any:  # noqa: ANN401 - it is whatever the node prints
    """PyYAML takes more words for numbers and the like than a node does, which prints those without quotes."""
    if isinstance(node, yaml.MappingNode):
        return {_tree_of(name): _tree_of(value) for name, value in node.value}
    if isinstance(node, yaml.ScalarNode):
        is_text = node.style or reads_as_text(node.value)
        return node.value if is_text else yaml.safe_load(node.value)
    return [] if node is None else [_tree_of(item) for item in node.value]


def _rows_below(row: KeyRow) -> Iterator[KeyRow]:
    if row.kind:
        for shape in row.kind.shapes():
            yield from shape.rows


def _restore_empty(keys: _Keys, rows: Iterable[KeyRow]) -> None:
    """A default is printed like any value. So a key that has one and is not printed was set to nothing."""
    for row in rows:
        if row.kind is None or not row.default:
            continue
        if isinstance(row.default, str | int):
            keys.setdefault(row.name, row.kind.show(row.kind.zero))
        elif isinstance(row.default, JiraField):
            keys.setdefault(row.name, "")


def _as_in_a_file(text: str) -> str:
    tree = _tree_of(yaml.compose(text, yaml.CBaseLoader))
    tree.pop("event_recorder", None)  # Its URLs may not be masks, and it has no bearing on notifications.
    common = tree.get("global") or {}
    _restore_empty(common, rows_of(Global))
    for kind, block in BLOCKS.items():
        for integration in _entries(tree, f"{kind}_configs"):
            _restore_empty(integration, rows_of(block))
    if "slack_api_url" in common and _has(common, "slack_app_token"):
        common["slack_api_url"] = common["slack_app_url"]
    for slack in _entries(tree, "slack_configs"):
        _restore_slack(slack, common)
    for incidentio in _entries(tree, "incidentio_configs"):
        if not _has(incidentio, "alert_source_token") and "authorization" not in incidentio.get(
            "http_config", ()
        ):
            incidentio.pop("http_config", None)
    for rocketchat in _entries(tree, "rocketchat_configs"):
        for name in ("token", "token_id"):
            if name in rocketchat and not _has(rocketchat, name):
                rocketchat[name] = ""
    return emit(tree)


def _restore_slack(slack: _Keys, common: _Keys) -> None:
    if slack.get("update_message") or slack.get("post_updates_to_thread"):
        slack["api_url"] = _POST_MESSAGE
    if not _has(slack, "app_token"):
        return
    # An app gets its address and its authorization from the token. Of a file and a token, one is the global one.
    del slack["api_url"], slack["http_config"]["authorization"]
    is_file_own = slack.get("api_url_file") not in (None, common.get("slack_api_url_file"))
    derived = ("app_token", "app_token_file") if is_file_own else ("api_url_file",)
    for name in derived:
        slack.pop(name, None)


def _has(keys: _Keys, secret: str) -> bool:
    return bool(keys.get(secret) or keys.get(f"{secret}_file"))


def _entries(tree: _Keys, kind: str) -> Iterator[_Keys]:
    for receiver in tree.get("receivers") or ():
        yield from receiver.get(kind) or ()
