"""Makes the test's ``alertmanager.yml`` from the user's. Its nodes can reach nothing but the tool's receiver.

The new file is built from keys that are known to be harmless, so one that Alertmanager gets later is left out. Each
HTTP integration also has the receiver as its proxy, which ``paging.py`` can see in the status of a node.
"""

import glob
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

import yaml
from msgspec import Struct

from amfast.config.cursor import ConfigWalk, YamlCursor, any_template, is_null, pairs
from amfast.config.lines import document, lines_of
from amfast.config.nodes import Mapping, Node, Scalar, Sequence
from amfast.config.scalars import resolve
from amfast.config.tree import read_file
from amfast.config.types import InhibitRule
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import AmfastError, ConfigError
from amfast.programs.load.outage.routes import TWIN_LABEL, Branch, branch_of
from amfast.programs.load.outage.scenario import OutageScenario
from amfast.programs.load.outage.stand_ins import AS_SLACK, STAND_INS
from amfast.programs.load.target import Target

_ROUTE_KEYS: Final = ("receiver", "group_by", "match", "match_re", "matchers", "continue", "labels")
_TIMERS: Final = ("group_wait", "group_interval", "repeat_interval")
_RULE_KEYS: Final = (
    "name",
    "equal",
    *(f"{side}_{key}" for side in ("source", "target") for key in ("match", "match_re", "matchers")),
)
_TEMPLATE: Final = r'\{\{-?\s*%s\s+"([^"]+)"'
_BUILT_IN: Final = re.compile(r"__|\w+\.default\.")
_NAME_OF_A_KEY: Final = re.compile(r"[a-z][a-z_]{0,39}(v?\d_[a-z_]+|\d)?")
"""Any other key may be a secret that has slipped, and is not shown."""
_NAMES_SOMETHING: Final = re.compile(r"\w(?![^[]*\])")
"""A letter or a digit outside of brackets."""
_NOWHERE: Final = Mapping([], 1, 1)
type Keys = dict[str, object]


class SafeConfig(Struct, frozen=True):
    """The test's file without its timers, and how it differs from the user's."""

    sections: Keys
    root_route: Keys
    root: Branch
    inhibit_rules: tuple[InhibitRule, ...]
    watched: frozenset[str]
    """The receivers that have an integration. One webhook of each tells the tool what it is notified of."""
    added_webhooks: int
    kinds: Counter[str]
    left_out: list[str]
    template_files: int
    warnings: list[str]
    """One for each pattern of templates that finds no file."""

    def text(self, scenario: OutageScenario) -> str:
        """The file with the timers of a run."""
        route = _mapping(scenario.timers | self.root_route, _NOWHERE)
        file = _mapping(self.sections | {"route": route}, _NOWHERE)
        return str(yaml.serialize(_as_yaml(file), allow_unicode=True, width=1 << 20))


def safe_config(data: bytes, path: Path, receiver: Target, mail: Target) -> SafeConfig:
    """Raises AmfastError, with the lines of the user's file."""
    builder = _Builder(path, receiver, mail)
    root = builder.file(document(data, str(path)))
    file = read_file(YamlCursor(builder.walk, root))
    if builder.walk.problems or file.route is None:
        raise ConfigError("\n".join(lines_of(str(path), builder.walk.problems)))
    _check_templates(root, builder.template_files, builder.warnings, path)
    sections = builder.keys(root)
    root_branch = branch_of(file.route.route())
    return SafeConfig(
        {**sections},
        builder.with_own_keys(sections["route"], root_branch),
        root_branch,
        tuple(rule.rule() for rule in file.inhibit_rules),
        frozenset(receiver.name for receiver in file.receivers if receiver.integrations),
        builder.added_webhooks,
        builder.kinds,
        sorted(builder.left_out),
        len(builder.template_files),
        builder.warnings,
    )


class _Builder:
    def __init__(self, path: Path, receiver: Target, mail: Target) -> None:
        self.walk = ConfigWalk(MatcherMode.FALLBACK, str(path.parent), any_template)
        self.added_webhooks = 0
        self.kinds = Counter[str]()
        self.left_out = set[str]()
        self.template_files: list[Path] = []
        self.warnings: list[str] = []
        self._path = path.absolute()
        self._receiver = receiver
        self._mail = mail

    def file(self, root: Node) -> Mapping:
        keys = self.keys(root)
        if "route" not in keys and keys.keys() & {"kind", "alertmanager", "config"}:
            raise AmfastError(
                "the file is no alertmanager.yml, but may have one inside: save that part alone"
            )
        for pattern in self._items(keys.pop("templates", None)):
            self.template_files += self._files(_text(pattern))
        rules = self._items(keys.pop("inhibit_rules", None))
        built: Keys = {
            "route": self._route(keys.pop("route")) if "route" in keys else None,
            "inhibit_rules": [_node(self._kept(self.keys(rule), _RULE_KEYS), rule) for rule in rules],
            "receivers": list(map(self._receiver_of, self._items(keys.pop("receivers", None)))),
            "templates": [glob.escape(str(file)) for file in self.template_files],
        }
        self._kept(keys, ())
        return _mapping({name: value for name, value in built.items() if value}, root)

    def _route(self, node: Node) -> Node:
        keys = {name: value for name, value in self.keys(node).items() if name not in _TIMERS}
        children = list(map(self._route, self._items(keys.pop("routes", None))))
        return _mapping(self._kept(keys, _ROUTE_KEYS) | ({"routes": children} if children else {}), node)

    def with_own_keys(self, node: Node, branch: Branch) -> Keys:
        """The route, in which each twin has one more matcher, and so a ``groupKey`` of its own."""
        keys = self.keys(node)
        built: Keys = {**keys}
        if branch.twin:
            built["matchers"] = [*self._items(keys.get("matchers")), f'{TWIN_LABEL}!="{branch.twin}"']
        if branch.children:
            built["routes"] = list(
                map(self.with_own_keys, self._items(keys["routes"]), branch.children, strict=True)
            )
        return built

    def _receiver_of(self, node: Node) -> Node:
        keys = self.keys(node)
        lists: dict[str, list[Keys]] = {}
        for kind in (*STAND_INS, *AS_SLACK):
            for integration in self._items(keys.pop(f"{kind}_configs", None)):
                self.kinds[kind] += 1
                name = "slack" if kind in AS_SLACK else kind
                lists.setdefault(f"{name}_configs", []).append(self._integration(kind, integration))
        if lists or any(name.endswith("_configs") for name in keys):
            webhooks = lists.setdefault("webhook_configs", [])
            watching = next(filter(_tells_all, webhooks), None)
            if watching is None:
                self.added_webhooks += 1
                watching = {"http_config": self._http_config()}
                webhooks.append(watching)
            watching["url"] = f"http://{self._receiver}/"
        return _mapping(self._kept(keys, ("name", "labels")) | lists, node)

    def _integration(self, kind: str, node: Node) -> Keys:
        keys = self.keys(node)
        number = self.kinds.total()
        values = {"url": f"http://{self._receiver}/{kind}/{number}/", "mail": self._mail, "number": number}
        stand_in = STAND_INS["slack" if kind in AS_SLACK else kind]
        built: Keys = {
            name: value.format_map(values) if isinstance(value, str) else value
            for name, value in stand_in.destination.items()
        }
        if kind in AS_SLACK:
            built["send_resolved"] = True
            for name, theirs in zip(("title", "text"), AS_SLACK[kind], strict=True):
                built[name] = keys.pop(theirs, f'{{{{ template "{kind}.default.{theirs}" . }}}}')
            return built | self._kept(keys, ("send_resolved",)) | {"http_config": self._http_config()}
        keys = {name: value for name, value in keys.items() if name not in built}
        built = self._kept(keys, ("send_resolved", *stand_in.kept.split())) | built
        if kind == "email":
            headers = self.keys(keys["headers"]) if "headers" in keys else {}
            built["headers"] = {name: text for name, text in headers.items() if name.lower() == "subject"}
            return built
        if kind == "telegram":
            # A group, whose id is below zero, has another rate limit than a person.
            is_person = "chat_id" in keys and _text(keys["chat_id"]).isdigit()
            built["chat_id"] = number if is_person else -number
        credentials = {"authorization": {"credentials": "load-test"}} if kind == "webex" else {}
        return built | {"http_config": self._http_config() | credentials}

    def _http_config(self) -> Keys:
        return {"proxy_url": f"http://{self._receiver}"}

    def _files(self, pattern: str) -> list[Path]:
        """The files of a pattern. Those of another machine may have been copied beside the configuration."""
        folder = self._path.parent
        ends = (str(Path(*Path(pattern).parts[-count:])) for count in (2, 1))
        # A bare end such as * would take secrets and rules for templates.
        guesses = [end for end in ends if _NAMES_SOMETHING.search(end) and not self._path.match(end)]
        for candidate in (pattern, *guesses):
            names = glob.glob(candidate, root_dir=folder, include_hidden=True)  # noqa: PTH207
            if files := [file for name in sorted(names) if (file := folder / name).is_file()]:
                return files
        advice = f" Copy them to `{guesses[0]}` beside `{self._path.name}`." if guesses else ""
        self.warnings.append(f"No files of templates were found for `{pattern}`.{advice}")
        return []

    def _kept(self, keys: dict[str, Node], allowed: Iterable[str]) -> Keys:
        for name in keys.keys() - set(allowed):
            self.left_out.add(name if _NAME_OF_A_KEY.fullmatch(name) else "…")
        return {name: self._merged(value) for name, value in keys.items() if name in allowed}

    def _merged(self, node: Node) -> Node:
        if isinstance(node, Scalar):
            return node
        if isinstance(node, Sequence):
            return Sequence(list(map(self._merged, node.items)), node.line, node.column)
        entries = {name.text: (name, self._merged(value)) for name, value in self._pairs(node)}
        return Mapping(list(entries.values()), node.line, node.column)

    def _pairs(self, node: Node) -> Iterable[tuple[Scalar, Node]]:
        return () if is_null(node) else pairs(YamlCursor(self.walk, node), once_with_merges=False)

    def keys(self, node: Node) -> dict[str, Node]:
        keys = {name.text: value for name, value in self._pairs(node)}
        return {name: value for name, value in keys.items() if not is_null(value)}

    def _items(self, node: Node | None) -> list[Node]:
        if node is not None and not isinstance(node, Sequence):
            self.walk.problems.append((node, "expected a list, whose items begin with a dash"))
        return node.items if isinstance(node, Sequence) else []


def _tells_all(webhook: Keys) -> bool:
    resolved = webhook.get("send_resolved")
    sends_resolved = not isinstance(resolved, Scalar) or resolve(resolved.text) is True
    return sends_resolved and not webhook.keys() & {"payload", "max_alerts"}


def _text(node: Node) -> str:
    return node.text if isinstance(node, Scalar) else ""


def _mapping(keys: Keys, place: Node) -> Mapping:
    entries = [
        (Scalar(name, True, place.line, place.column), _node(value, place)) for name, value in keys.items()
    ]
    return Mapping(list(entries), place.line, place.column)


def _node(value: object, place: Node) -> Node:
    """What the tool has added gets the line of ``place``. The user's own values keep theirs."""
    if isinstance(value, Scalar | Sequence | Mapping):
        return value
    if isinstance(value, dict):
        return _mapping(value, place)
    if isinstance(value, list):
        return Sequence([_node(item, place) for item in value], place.line, place.column)
    is_text = isinstance(value, str)
    return Scalar(str(value) if is_text else str(value).lower(), not is_text, place.line, place.column)


def _as_yaml(node: Node) -> yaml.Node:
    """Scalars stay quoted or plain, so that ``1.10`` and ``yes`` mean what they meant."""
    if isinstance(node, Mapping):
        entries = [(_as_yaml(name), _as_yaml(value)) for name, value in node.entries]
        return yaml.MappingNode("tag:yaml.org,2002:map", entries)
    if isinstance(node, Sequence):
        return yaml.SequenceNode("tag:yaml.org,2002:seq", list(map(_as_yaml, node.items)))
    tag = yaml.resolver.Resolver().resolve(yaml.ScalarNode, node.text, (node.plain, True))
    return yaml.ScalarNode(tag, node.text, style=None if node.plain else '"')


def _texts(node: Node) -> Iterator[str]:
    if isinstance(node, Scalar):
        yield node.text
    else:
        for child in node.items if isinstance(node, Sequence) else [value for _, value in node.entries]:
            yield from _texts(child)


def _check_templates(root: Node, files: list[Path], warnings: list[str], path: Path) -> None:
    """A node starts without its templates, and its notifications then fail, which is cheap."""
    own = "\n".join(_texts(root))
    everything = "\n".join([own, *(file.read_text(errors="replace") for file in files)])
    defined = set(re.findall(_TEMPLATE % "(?:define|block)", everything))
    for name in re.findall(_TEMPLATE % "template", own):
        if name not in defined and not _BUILT_IN.match(name):
            problem = f"{path} uses the template {name!r}, which no file on this machine defines."
            raise AmfastError(" ".join([problem, *warnings]))
