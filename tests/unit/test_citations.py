"""Comments cite pages of ``docs/`` by name and heading, such as (docs/development/alertmanager/notify.md, Routing)."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
FOLDERS = ("amfast", "tests", "bench", "scripts", "examples", "packaging")
SUFFIXES = {".py", ".pyi", ".pyx", ".pxd", ".js", ".tmpl", ".yml"}

PAGE = re.compile(r"\bdocs/[\w/-]+\.md\b(?:, ([A-Z][^.;)\"]*))?")
ELSEWHERE = re.compile(
    r"\breference (?:config|notify|gossip|api|storage|metrics|templates|flags|amtool|page)\b"
    r"|(?<!RFC \d{4}, )\bsections? \d"
)


def headings(page: Path) -> set[str]:
    return set(re.findall(r"^#+ (.+)$", page.read_text(), re.MULTILINE))


def faults(text: str) -> list[str]:
    """What ``text`` cites and nobody can look up here."""
    text = re.sub(r"\s*\n[\s#]*", " ", text)
    found = [match[0] for match in ELSEWHERE.finditer(text)]
    for match in PAGE.finditer(text):
        page, heading = ROOT / match[0].partition(",")[0], match[1]
        if not page.is_file() or (heading and heading not in headings(page)):
            found.append(match[0])
    return found


def test_whatever_a_comment_cites_is_in_the_repository():
    wrong = {
        str(path.relative_to(ROOT)): found
        for folder in FOLDERS
        for path in sorted((ROOT / folder).rglob("*"))
        if path.suffix in SUFFIXES and path != Path(__file__) and (found := faults(path.read_text()))
    }
    assert wrong == {}


@pytest.mark.parametrize(
    ("comment", "wrong"),
    [
        ("Which route takes an alert (docs/development/alertmanager/notify.md, Routing).", []),
        (
            "Which route\n    # takes an alert. See docs/development/alertmanager/notify.md,\n    # Routing.",
            [],
        ),
        ("Whatever is kept on disk (docs/reference/files.md).", []),
        ("The phrase of a status line (RFC 9110, section 15).", []),
        (
            "Routes (docs/development/alertmanager/notify.md, Roots).",
            ["docs/development/alertmanager/notify.md, Roots"],
        ),
        (
            "Routes (docs/development/alertmanager/routes.md, Routing).",
            ["docs/development/alertmanager/routes.md, Routing"],
        ),
        ("Routes (reference notify, section 3).", ["reference notify", "section 3"]),
    ],
)
def test_a_citation_that_leads_nowhere_is_found(comment, wrong):
    assert faults(comment) == wrong
