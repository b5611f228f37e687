"""The structure of the source, held as tests: who may import whom, sizes, leftovers, stubs, dependencies."""

import ast
import re
import sys
import tomllib
from collections import Counter
from collections.abc import Iterator
from functools import cache
from graphlib import TopologicalSorter
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PACKAGE = ROOT / "amfast"
FILE_LINES_MAX = 800
FUNCTION_LINES_MAX = 70

LEAVES = ("model", "runtime", "matching", "events", "_ext")
STATION = (*LEAVES, "config", "memory")
DRY_NODE = (*STATION, "daemon", "dispatch", "notify", "oncall", "receivers", "template")
READER = (*STATION, "alerts", "dispatch.dispatcher", "dispatch.group", "dispatch.route", "notify.reading")
EVERYTHING = ("",)
NODE = tuple(path.stem for path in PACKAGE.iterdir() if path.name != "programs")
FOLDERS_OF_PARTS = ("programs", "read_side", "telemetry")
ALLOWED = {
    "_ext": (),
    "model": ("_ext.alerts.fingerprint", "_ext.containers.histogram"),
    "runtime": ("model", "_ext.containers"),
    "matching": ("model", "runtime", "_ext.matching", "_ext.containers"),
    "events": ("model", "matching"),
    "config": LEAVES,
    "memory": (*LEAVES, "alerts.alertname_limit"),
    "memory.groups": (*READER, "notify.log", "read_side.queries"),
    "memory.guard": (*READER, "notify.log", "read_side.queries"),
    "memory.own_groups": ("dispatch.route", "notify.log.log_keys", "read_side.queries"),
    "web": (*STATION, "history.query", "oncall"),
    "alerts": STATION,
    "dispatch": STATION,
    "mute": STATION,
    "oncall": (*STATION, "mute"),
    "notify": (*STATION, "dispatch.flush"),
    "notify.sending": (*STATION, "dispatch.flush", "dispatch.flush_timers"),
    "notify.escalation": (
        *STATION,
        "dispatch.flush",
        "dispatch.group",
        "dispatch.route",
        "dispatch.route_cache",
    ),
    "notify.reading": (*STATION, "alerts.store", "dispatch", "mute"),
    "template": STATION,
    "client": STATION,
    "receivers": (*STATION, "client", "template"),
    "cluster": STATION,
    "sharing": (*STATION, "alerts", "cluster.peer", "cluster.requests", "cluster.roster"),
    "telemetry.tracing": STATION,
    "telemetry.recorder": STATION,
    "history": (*STATION, "storage.disk"),
    "storage": ("model", "runtime"),
    "telemetry.logs": ("model",),
    "cli": ("model", "runtime", "matching"),
    "read_side.explain": (*READER, "mute", "cluster.peer", "cli.near", "history.query"),
    "read_side.queries": (*READER, "mute", "web.message", "web.ports"),
    "read_side.answers": (
        *STATION,
        "cluster",
        "dispatch.route",
        "read_side.explain.cluster",
        "history.query",
        "notify.reading",
        "sharing.policy",
        "sharing.sharing",
        "web.api.explain",
        "web.ports",
    ),
    "daemon": NODE,
    "daemon.heard_alerts": (*READER, "oncall", "read_side.queries"),
    "daemon.on_call": (*READER, "cluster.peer", "dispatch.flush", "oncall", "read_side.queries", "web.ports"),
    "programs.replay": (*DRY_NODE, "cli.flags", "history.extent", "mute", "programs.virtual"),
    "programs.configtest": (*DRY_NODE, "client", "programs.replay", "web.ports"),
    "programs.shadow": (*DRY_NODE, "cluster", "programs.configtest", "programs.replay"),
    "programs.svg": (),
    "programs.virtual": (),
    "programs.load": ("model", "runtime", "matching", "programs.svg", "config"),
    "programs.tool": EVERYTHING,
    "__main__": NODE,
    "program": NODE,
}
"""By part of the package, what it may import besides itself and ``amfast``'s own version."""

NOTIFY_LAYERS = (
    ("log",),
    ("trust",),
    ("decision",),
    ("queue", "unannounced"),
    ("health",),
    ("sending",),
    ("stages",),
    ("acknowledgements", "escalation"),
    ("pipeline",),
    ("fallback", "traced"),
    ("reading",),
)
"""The parts of ``notify/``, from the bottom up. Each may import only lower layers, so no feature imports another."""

CLOCKLESS = (
    "model",
    "runtime",
    "matching",
    "config",
    "memory",
    "alerts",
    "dispatch",
    "mute",
    "oncall",
    "notify",
    "template",
    "client",
    "receivers",
    "cluster",
    "sharing",
    "telemetry/tracing",
    "telemetry/recorder",
    "history",
    "web",
)
"""Parts to which time and randomness are handed in."""

CLOCKS_AND_DICE = {
    "time.time",
    "time.time_ns",
    "time.monotonic",
    "time.monotonic_ns",
    "time.sleep",
    "asyncio.sleep",
}

OWN_PAUSES = re.compile(
    r"\bsleep(\(|, )0(\.0)?\)"
    r"|^\s*(\w*_)?(A_SLICE|A_STEP|A_TURN|PER_SLICE|PER_TURN|AT_ONCE|(SLICED?|PORTION|STEP)_(BYTES|ITEMS))(: \w+)? ="
)
"""This finds a sleep that stands for a pause, and a step size other than those of ``runtime/slices.py``."""
MAY_HAVE_OWN_PAUSES = (
    "runtime/slices.py",
    "_ext/listing/listing.pxd",  # Compiled listings count their effort, and cannot import the common sizes.
    "programs/load/",  # The load generator is a client, and has no Clock.
    "programs/virtual/",
)

SKIPPED_FOLDERS = {
    ".venv",
    ".git",
    ".hypothesis",
    ".benchmarks",
    "build",
    "dist",
    "node_modules",
    "__pycache__",
    ".cluster",
    "vectors",
}
TEXT_SUFFIXES = {
    ".py",
    ".pyi",
    ".pyx",
    ".pxd",
    ".md",
    ".toml",
    ".yml",
    ".yaml",
    ".txt",
    ".in",
    ".sh",
    ".ts",
    ".tsx",
    "",
}
EXTRAS = re.compile(r"\w+ (aiokafka|botocore|cryptography|google|grpc|jwt|opentelemetry|requests|urllib3)\b")
LEFTOVERS = re.compile(
    r"\b(TO[D]O|FIX[M]E|X[X]X)\b"  # the brackets keep this line from finding itself
    r"|(?<![\w.~)}])/(work|root|farm|home)/[\w.]"
    r"|git[@]|(git[h]ub|git[l]ab)\.com|py[p]i\.org|python[h]osted"
)


@cache
def parsed(path):
    return ast.parse(path.read_text())


def teardown_module():
    parsed.cache_clear()


def name_of(path: Path) -> str:
    """``amfast.config.load`` for ``amfast/config/load.py``."""
    return ".".join(path.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__")


def modules() -> list[Path]:
    return sorted(PACKAGE.rglob("*.py"))


def texts() -> Iterator[Path]:
    folders = [ROOT]
    while folders:
        for path in folders.pop().iterdir():
            if path.is_symlink():
                continue
            if path.is_dir():
                if path.name not in SKIPPED_FOLDERS and not path.name.endswith((".egg-info", "_cache")):
                    folders.append(path)
            elif path.suffix in TEXT_SUFFIXES and path.name not in (".git", "LICENSE"):
                yield path


def imports(path: Path) -> Iterator[tuple[int, str]]:
    """Line and full dotted name of everything that a module imports."""
    package = name_of(path).split(".")
    if path.name != "__init__.py":
        package.pop()
    for node in ast.walk(parsed(path)):
        if isinstance(node, ast.Import):
            yield from ((node.lineno, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base = package[: len(package) - node.level + 1] if node.level else []
            module = ".".join([*base, *([node.module] if node.module else [])])
            yield from ((node.lineno, f"{module}.{alias.name}") for alias in node.names)


def uses(path: Path) -> Iterator[tuple[int, str]]:
    """Line and full name of every attribute of an imported module, such as ``time.monotonic``."""
    tree = parsed(path)
    aliases = {
        alias.asname or alias.name: alias.name
        for node in ast.walk(tree)
        if isinstance(node, ast.Import)
        for alias in node.names
    }
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id in aliases:
            yield node.lineno, f"{aliases[node.value.id]}.{node.attr}"


def forbidden(importer: str, imported: str) -> bool:
    """Whether the module ``importer`` must not import the dotted name ``imported``."""
    steps = importer.split(".")[1:]
    part = ".".join(steps[: 2 if steps and steps[0] in FOLDERS_OF_PARTS else 1])
    target = imported.removeprefix("amfast.")
    if not imported.startswith("amfast.") or part == "" or target.startswith("__"):
        return False
    inner = ".".join(steps[:2])
    if part == "notify" and target.startswith("notify.reading"):
        return inner != "notify.reading"
    allowed = (part, *ALLOWED.get(inner, ALLOWED.get(part, ())))
    return not any(name in ("", target) or target.startswith(name + ".") for name in allowed)


def test_imports_point_one_way():
    wrong = [
        f"{path.relative_to(ROOT)}:{line} imports {name}"
        for path in modules()
        for line, name in imports(path)
        if forbidden(name_of(path), name)
    ]
    assert wrong == []


def test_the_parts_of_notify_import_only_lower_layers():
    layers = {part: layer for layer, parts in enumerate(NOTIFY_LAYERS) for part in parts}
    pairs = {
        (name_of(path).split(".")[2], name.split(".")[2])
        for path in (PACKAGE / "notify").rglob("*.py")
        for _, name in imports(path)
        if name.startswith("amfast.notify.")
    }
    upward = {(part, other) for part, other in pairs if part != other and layers[other] >= layers[part]}
    assert upward == set()


def test_only_the_health_package_reads_or_writes_stored_outages():
    importers = {
        path.parent
        for path in modules()
        for _, name in imports(path)
        if name.startswith("amfast.notify.health.outage_log") and not name.endswith(".LoggedOutage")
    }
    assert importers == {PACKAGE / "notify" / "health"}


def test_no_reader_reaches_into_delivery_through_an_attribute():
    readers = tuple(f"amfast.{part}" for part, allowed in ALLOWED.items() if "notify.reading" in allowed)
    wrong = [
        f"{path.relative_to(ROOT)}:{node.lineno} uses .{node.attr}"
        for path in modules()
        if name_of(path).startswith(readers)
        for node in ast.walk(parsed(path))
        if isinstance(node, ast.Attribute) and node.attr in ("pipeline", "context", "nflog", "outbox")
    ]
    assert wrong == []


def test_no_modules_import_one_another_in_a_circle():
    names = {name_of(path) for path in modules()}

    def module_of(imported: str) -> str:
        return imported if imported in names else imported.rpartition(".")[0]

    graph = {
        name_of(path): {module_of(name) for _, name in imports(path)} - {name_of(path)} for path in modules()
    }
    TopologicalSorter(graph).prepare()  # raises CycleError with the circle


def test_nothing_is_imported_from_a_test_file():
    """What tests share belongs in ``tests/support``, or in a module beside them."""
    wrong = [
        f"{path.relative_to(ROOT)}:{line} imports {name}"
        for path in sorted((ROOT / "tests").rglob("*.py"))
        for line, name in imports(path)
        if name.startswith("tests.") and ".test_" in name
    ]
    assert wrong == []


def test_a_node_imports_nothing_inside_a_function_but_extras():
    """An upgrade may have replaced the file of a module by the time the function runs."""
    late = [
        f"{path.relative_to(ROOT)}:{node.lineno}"
        for path in modules()
        if not str(path.relative_to(PACKAGE)).startswith(("__main__.py", "programs/tool/", "programs/load/"))
        for function in ast.walk(parsed(path))
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef)
        for node in ast.walk(function)
        if isinstance(node, ast.Import | ast.ImportFrom) and not EXTRAS.match(ast.unparse(node))
    ]
    assert late == []


def test_tls_contexts_are_made_in_one_place():
    makes = re.compile(r"ssl\.(SSLContext|\w*create\w*context)\(|\(ssl\.SSLContext\):")
    assert [name_of(path) for path in modules() if makes.search(path.read_text())] == ["amfast.runtime.tls"]


@pytest.mark.parametrize(
    ("importer", "imported", "wrong"),
    [
        ("amfast.alerts.store", "amfast.model.alert.Alert", False),
        ("amfast.alerts.store", "amfast.alerts.gc", False),
        ("amfast.alerts.store", "amfast.dispatch.group.Group", True),
        ("amfast.cluster.peer", "amfast.notify.log.nflog", True),
        ("amfast.model.alert", "amfast._ext.alerts.fingerprint.alert_hash", False),
        ("amfast.model.alert", "amfast._ext.gossip.swim.Core", True),
        ("amfast.model.alert", "amfast.modelling", True),
        ("amfast.config.load", "amfast.web.server.http_server", True),
        ("amfast.cli", "amfast.config.load", True),
        ("amfast.daemon.app", "amfast.cluster.node", False),
        ("amfast.daemon.app", "amfast.programs.replay.node", True),
        ("amfast.programs.load.run", "amfast.programs.tool.api", True),
        ("amfast.daemon.heard_alerts", "amfast.notify.pipeline", True),
        ("amfast.read_side.queries.mutes", "amfast.notify.log.nflog", True),
        ("amfast.notify.pipeline", "amfast.notify.reading.readers", True),
        ("amfast.dispatch.group", "amfast.notify.pipeline.Pipeline", True),
        ("amfast.dispatch.flush", "amfast.notify.decision.case.View", True),
        ("amfast.notify.sending.reconciler", "amfast.dispatch.group.Group", True),
        ("amfast.notify.escalation.group", "amfast.dispatch.group.Group", False),
        ("amfast.brand_new", "amfast.model.alert", True),
        ("amfast.web.server.http_server", "asyncio.Task", False),
    ],
)
def test_the_import_rule_knows_right_from_wrong(importer, imported, wrong):
    assert forbidden(importer, imported) is wrong


def test_compiled_modules_know_nothing_of_amfast_outside_themselves():
    wrong = [
        f"{path.name}: {line}"
        for suffix in ("*.pyx", "*.pxd", "*.pyi")
        for path in (PACKAGE / "_ext").rglob(suffix)
        for line in re.findall(r"^\s*(?:from|import|cimport)\s+amfast\b.*", path.read_text(), re.MULTILINE)
        if not re.match(r"\s*(from|cimport|import)\s+amfast\._ext\b", line)
    ]
    assert wrong == []


def left_to_subclasses(source: str, declarations: str) -> set[str]:
    """The names that compiled code takes from ``self`` although neither it nor a ``.pxd`` declares them."""
    declared = re.findall(r"(?m)^ +(?:async )?(?:cdef|cpdef|def) ([^(#\n]*)", source + declarations)
    return set(re.findall(r"\bself\.(\w+)\b(?! = )", source)) - set(re.findall(r"\w+", " ".join(declared)))


def test_no_compiled_class_needs_a_python_subclass_to_complete_it():
    assert left_to_subclasses("    def run(self):\n        self.run(self._send)\n", "") == {"_send"}
    declarations = "".join(path.read_text() for path in (PACKAGE / "_ext").rglob("*.pxd"))
    found = {path.name: left_to_subclasses(path.read_text(), declarations) for path in PACKAGE.rglob("*.pyx")}
    assert {name: missing for name, missing in found.items() if missing} == {}


def test_no_part_reads_a_clock_or_draws_random_numbers_by_itself():
    wrong = [
        f"{path.relative_to(ROOT)}:{line} uses {name}"
        for path in modules()
        if any(path.is_relative_to(PACKAGE / part) for part in CLOCKLESS)
        for line, name in uses(path)
        if name in CLOCKS_AND_DICE or (name.startswith(("random.", "secrets.")) and name != "random.Random")
        # OpenSSL judges certificates by the machine's clock, so what prepares them for it must do the same.
        if (name_of(path), name) != ("amfast.runtime.tls", "time.time")
    ]
    assert wrong == []


def test_long_work_pauses_through_the_clock_and_has_the_common_step_sizes():
    wrong = [
        f"{path.relative_to(ROOT)}:{number}: {line.strip()}"
        for path in sorted(PACKAGE.rglob("*.p[xy]*"))
        if path.suffix != ".pyc" and not str(path.relative_to(PACKAGE)).startswith(MAY_HAVE_OWN_PAUSES)
        for number, line in enumerate(path.read_text().splitlines(), 1)
        if OWN_PAUSES.search(line)
    ]
    assert wrong == []


@pytest.mark.parametrize(
    ("line", "wrong"),
    [
        ("await self._clock.sleep(0)", True),
        ("pause = partial(clock.sleep, 0)", True),
        ("GROUPS_A_SLICE: Final = 100", True),
        ("    ALERTS_AT_ONCE = 500", True),
        ("_PORTION_BYTES = 1 << 20", True),
        ("await clock.sleep(0.5)", False),
        ("size = STEP_ITEMS", False),
    ],
)
def test_the_rule_about_pauses_knows_right_from_wrong(line, wrong):
    assert bool(OWN_PAUSES.search(line)) is wrong


def test_no_file_is_too_long_to_read():
    lengths = {
        path: len(path.read_text().splitlines()) for path in texts() if path.suffix[:3] in (".py", ".px")
    }
    assert {str(path): lines for path, lines in lengths.items() if lines > FILE_LINES_MAX} == {}


def test_no_function_is_too_long_to_see():
    long = [
        f"{path.relative_to(ROOT)}:{node.lineno} {node.name} has {node.end_lineno - node.lineno + 1} lines"
        for path in texts()
        if path.suffix == ".py"
        for node in ast.walk(parsed(path))
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
        and node.end_lineno - node.lineno + 1 > FUNCTION_LINES_MAX
    ]
    assert long == []


def test_a_search_for_a_class_finds_one():
    names = Counter(
        name
        for path in (*modules(), *PACKAGE.rglob("*.pyx"))
        for name in re.findall(r"(?m)^(?:cdef )?class (\w+)", path.read_text())
    )
    assert [name for name, count in names.items() if count > 1] == []


def test_no_variable_has_a_name_that_says_nothing():
    vague = {"one", "some", "its", "found", "made", "wanted"}
    wrong = {
        f"{path.relative_to(ROOT)}:{node.lineno} {node.id}"
        for path in modules()
        for node in ast.walk(parsed(path))
        if isinstance(node, ast.Name) and node.id in vague
    }
    assert wrong == set()


def test_no_comment_hangs_on_a_closing_bracket():
    hanging = re.compile(r"(?m)^ *[)\]}].*  # (?!noqa|type:|fmt:)")
    assert [name_of(path) for path in modules() if hanging.search(path.read_text())] == []


def test_nothing_is_left_lying_about():
    wrong = [
        f"{path.relative_to(ROOT)}:{number}: {match[0]}"
        for path in texts()
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1)
        if (match := LEFTOVERS.search(line))
    ]
    assert wrong == []


def test_every_compiled_module_has_a_stub_and_every_stub_a_module():
    sources = {path.stem for path in (PACKAGE / "_ext").rglob("*.pyx")}
    assert sources == {path.stem for path in (PACKAGE / "_ext").rglob("*.pyi")}


def test_whatever_is_imported_is_declared_as_a_dependency():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    lines = [
        *project["dependencies"],
        *(line for extra in project["optional-dependencies"].values() for line in extra),
    ]
    declared = {normal(re.split(r"[^\w.-]", line)[0]) for line in lines}
    known = packages_distributions()
    used = {name.split(".")[0] for path in modules() for _, name in imports(path)}
    outside = used - set(sys.stdlib_module_names) - {"amfast"}
    missing = {name for name in outside if not {normal(dist) for dist in known.get(name, [])} & declared}
    assert missing == set()


def test_every_dependency_has_its_reason_in_the_documentation():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    text = (ROOT / "docs" / "development" / "dependencies.md").read_text()
    for line in [*project["dependencies"], *project["optional-dependencies"]["dev"]]:
        assert re.split(r"[^\w.-]", line)[0] in text


def named_in_architecture() -> set[str]:
    """The files and folders that ARCHITECTURE.md names."""
    text = (ROOT / "ARCHITECTURE.md").read_text()
    return {
        name
        for name in re.findall(r"`([^`\s]+)`", text)
        if re.fullmatch(r"\w[\w./-]*(/|\.(py|pyx|pxd|js|md))", name)
    }


def test_whatever_the_map_of_the_code_names_is_there():
    gone = {name for name in named_in_architecture() if not (PACKAGE / name).exists()}
    assert {name for name in gone if not (ROOT / name).exists()} == set()


def test_the_map_of_the_code_has_every_folder():
    first_pages = (
        path for folder in ("", *FOLDERS_OF_PARTS) for path in (PACKAGE / folder).glob("*/__init__.py")
    )
    folders = {f"{path.parent.relative_to(PACKAGE)}/" for path in first_pages}
    assert folders - named_in_architecture() == set()


def normal(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()
