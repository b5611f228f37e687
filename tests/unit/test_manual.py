"""The manual: its links lead somewhere, and its configurations are such."""

import importlib
import json
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest
import yaml

from amfast.cli.checks import check_options
from amfast.cli.flags import parse
from amfast.config.cluster_tls import load_cluster_tls
from amfast.config.json_schema import json_schema
from amfast.config.load import loads
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.config.web_config import parse_web_config
from amfast.programs.configtest.file import read_tests
from amfast.programs.tool.__main__ import main as tool
from tests.sim.contract.promises import Promises
from tests.support.generated_pages.flags_page import markdown as flags
from tests.support.manual import PAGES, ROOT, Block, blocks

TEXTS = [*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), *(ROOT / "examples").rglob("*.md")]
REFERENCE = ROOT / "docs" / "reference"
LINK = re.compile(r"(?<!`)\]\(([^)\s]+)\)")


def name_of(path: Path) -> str:
    return str(path.relative_to(ROOT))


@cache
def anchors(page: Path) -> set[str]:
    """What a link may have behind its ``#``, as GitHub names headings."""
    text = re.sub(r"^```.*?^```$", "", page.read_text(), flags=re.DOTALL | re.MULTILINE)
    return {
        re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
        for heading in re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    }


def dead_links(page: Path) -> Iterator[str]:
    for link in LINK.findall(page.read_text()):
        file, _, anchor = link.partition("#")
        target = page.parent / file if file else page
        if "://" not in link and not (
            target.exists() and (not anchor or target.suffix != ".md" or anchor in anchors(target))
        ):
            yield link


def test_every_link_leads_to_a_page_and_a_heading() -> None:
    assert {name_of(page): dead for page in TEXTS if (dead := list(dead_links(page)))} == {}


def test_a_dead_link_is_found(tmp_path: Path) -> None:
    page = tmp_path / "page.md"
    page.write_text(
        "# It's `so`\n[a](#its-so) [b](page.md#its-so) [c](#that) [d](none.md) [e](https://example.org)"
    )
    assert list(dead_links(page)) == ["#that", "none.md"]


CONFIGURATIONS = [
    pytest.param(page, block, id=f"{name_of(page).removesuffix('.md')}-{number}")
    for page in PAGES
    for number, block in enumerate(blocks(page))
    if block.language == "yaml"
]


@pytest.mark.parametrize(("page", "block"), CONFIGURATIONS)
def test_a_configuration_is_taken_by_what_reads_it(page: Path, block: Block, tmp_path: Path) -> None:
    keys = set(yaml.safe_load(block.text))
    if keys & {"alerting", "alertmanager.url", "alertmanager_version", "groups", "scheme", "scrape_configs"}:
        return  # another program's
    if "alertmanager" in keys:
        values = (ROOT / "examples" / "helm" / "kube-prometheus-stack.yml").read_text()
        assert yaml.safe_load(block.text) == yaml.safe_load(values), "tests/netns/test_helm.py tries those"
    elif "tls_client_config" in keys:
        (tmp_path / "tls.yml").write_text(block.text)
        load_cluster_tls(tmp_path / "tls.yml")
    elif keys & {"tls_server_config", "basic_auth_users", "http_server_config"}:
        parse_web_config(block.text.encode(), tmp_path / "web.yml")
    elif "tests" in keys:
        (tmp_path / "examples").symlink_to(ROOT / "examples")
        for shown in blocks(page):
            if shown.file_name:
                (tmp_path / shown.file_name).write_text(shown.text)
        (tmp_path / "it.test.yml").write_text(block.text)
        assert read_tests(str(tmp_path / "it.test.yml"))[1]
    elif block.file_name == "amfast.yml":
        names = {"team", *re.findall(r"[\w-]+", block.text)}  # any word of it may be the name of a receiver
        first = {"route": {"receiver": "team"}, "receivers": [{"name": name} for name in sorted(names)]}
        assert not loads(json.dumps(first), "example", extra=block.text).unsupported
    else:
        assert not loads(whole(block.text).encode(), "example").unsupported


def whole(text: str) -> str:
    """The example with the parts that every file must have."""
    found = yaml.safe_load(text)
    assert set(found) <= set(json_schema()["properties"]), "whose configuration is this?"
    if "route" not in found:
        first = found["receivers"][0]["name"] if "receivers" in found else "team"
        text += f"\nroute: {{receiver: {first}}}\n"
    if "receivers" not in found:
        names = sorted(set(re.findall(r"\breceiver: ([\w-]+)", text)))
        text += f"\nreceivers: {json.dumps([{'name': name} for name in names])}\n"
    return text


def test_every_piece_of_code_says_what_it_is() -> None:
    """A block without a language, or an indented one, would be left out of these tests."""
    silent = [
        f"{name_of(page)}: {line}"
        for page in PAGES
        for text in [re.sub(r"^```.*?^```$", "", page.read_text(), flags=re.DOTALL | re.MULTILINE)]
        for line in re.findall(r"(?<=\n\n)    .*", text)
    ]
    assert silent == []
    assert [name_of(page) for page in PAGES if any(not block.language for block in blocks(page))] == []


@pytest.mark.parametrize(
    ("index", "folder"),
    [
        ("README.md", "docs"),
        ("docs/reference/README.md", "docs/reference"),
        ("docs/development/README.md", "docs/development"),
    ],
)
def test_an_index_leads_to_every_page_of_its_folder(index: str, folder: str) -> None:
    page = ROOT / index
    linked = {page.parent / link for link in LINK.findall(page.read_text())}
    assert set((ROOT / folder).glob("*.md")) - linked - {page} == set()


def test_the_guarantees_quote_the_values_of_the_formulas() -> None:
    text = (ROOT / "docs" / "concepts.md").read_text() + (REFERENCE / "delivery.md").read_text()
    usual = Promises(nodes=3)
    names = ("notified_s", "skew_s", "ready_s", "reshared_s", "equal_s", "corrected_s")
    assert [name for name in names if f" {round(getattr(usual, name))} s" not in text] == []


def test_the_page_about_services_names_every_kind_of_receiver() -> None:
    assert set(re.findall(r"(\w+)_configs", (REFERENCE / "services.md").read_text())) == {*BUILT, *ROBOTS}


def test_the_payload_of_the_example_webhook_has_a_text_and_a_number(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """A rendered text with a colon would be read as YAML, and sent as an object."""
    example = next(block.text for block in blocks(REFERENCE / "services.md") if "payload" in block.text)
    file = tmp_path / "alertmanager.yml"
    file.write_text(whole(example).replace("url_file: hook-url", "url: http://hook.invalid/"))
    assert tool(["receivers", "test", "--dry-run", f"--config.file={file}"]) == 0
    printed = capsys.readouterr().out
    assert re.search(r'"text": ?"firing: ', printed)
    assert re.search(r'"count": ?1\b', printed)


def test_the_guide_is_read_in_about_an_hour() -> None:
    """What does not fit belongs in the reference, or in the message that the program gives when it happens."""
    words = {page.name: len(page.read_text().split()) for page in (ROOT / "docs").glob("*.md")}
    assert sum(words.values()) <= 14_600
    assert {name: count for name, count in words.items() if count > 1_400} == {}
    assert len((ROOT / "README.md").read_text().split()) <= 900


def test_the_guide_has_none_of_the_private_words_of_the_code() -> None:
    private = re.compile(
        r"(?i)\b(the health(?! check)|(a|the) (watch|chat|lead)|mend(s|ed)?|blanks|series)\b"
    )
    found = {page.name: private.search(page.read_text()) for page in (ROOT / "docs").glob("*.md")}
    assert {name: match[0] for name, match in found.items() if match} == {}


def test_the_public_imports_exist_and_include_those_of_the_page_about_receivers() -> None:
    def imports(page: Path) -> set[tuple[str, str]]:
        lines = re.findall(r"^from (amfast\S+) import (.*)", page.read_text(), re.MULTILINE)
        return {
            (module, name) for module, names in lines for name in names.split(", ") if "pigeon" not in module
        }

    public = imports(ROOT / "CONTRIBUTING.md")
    assert imports(ROOT / "docs" / "development" / "adding-a-receiver.md") <= public
    assert [name for module, name in public if not hasattr(importlib.import_module(module), name)] == []


@pytest.mark.parametrize("word", ["migrate", "rollback", "duplicate", "deduplication", "RBAC", "SSO"])
def test_the_readme_has_the_words_that_operators_search_for(word: str) -> None:
    assert word in (ROOT / "README.md").read_text()


def test_no_example_names_a_version_of_amfast_that_the_next_release_would_outdate() -> None:
    versions = re.findall(r"^## (\d+\.\d+\.\d+)", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    as_tag = re.compile(rf"(?:amfast[-:.=_]+|tag:? \W?|\bv)(?:{'|'.join(map(re.escape, versions))})\b")
    assert as_tag.search(f"image: {{repository: amfast, tag: {versions[0]}}}")
    files = [file for folder in ("examples", "packaging", ".github") for file in (ROOT / folder).rglob("*")]
    texts = {name_of(file): file.read_text(errors="replace") for file in {*PAGES, *files} if file.is_file()}
    assert {name: found for name, text in texts.items() if (found := as_tag.findall(text))} == {}


def test_a_unit_for_systemd_has_flags_that_there_are() -> None:
    units = [block.text for page in PAGES for block in blocks(page) if block.language == "ini"]
    starts = [line for unit in units for line in re.findall(r"^ExecStart=(.*)", unit, re.MULTILINE)]
    assert len(starts) == len(units) == 1
    for line in starts:
        check_options(parse(shlex.split(line)[1:]))


def test_the_page_about_flags_is_of_today() -> None:
    assert (REFERENCE / "flags.md").read_text() == flags(), "run make docs"


def test_the_log_lines_that_the_manual_quotes_are_in_the_source() -> None:
    page = (ROOT / "docs" / "troubleshooting.md").read_text()
    quoted = re.findall(r"`((?:[A-Z]\w+|[a-z]+) [\w, ]+)`", page)
    source = "".join(path.read_text() for path in (ROOT / "amfast").rglob("*.py"))
    lines = [line for line in quoted if not line.startswith(("amfast", "ss "))]
    assert len(lines) > 10
    assert [line for line in lines if line not in source] == []


def test_the_readmes_have_the_figures_of_the_last_measurement(tmp_path: Path) -> None:
    files = ["README.md", "README.zh-CN.md", "docs/img/headline.svg"]
    (tmp_path / "docs" / "img").mkdir(parents=True)
    for name in files[:2]:
        emptied = re.sub(r"(?s)(\.py -->\n).*?(<!-- end -->)", r"\1\2", (ROOT / name).read_text())
        (tmp_path / name).write_text(emptied)
    subprocess.run([sys.executable, ROOT / "bench" / "summary.py", tmp_path], check=True)
    assert [name for name in files if (tmp_path / name).read_text() != (ROOT / name).read_text()] == []


def test_both_readmes_lead_to_the_same_pages() -> None:
    english, chinese = (
        set(LINK.findall((ROOT / name).read_text())) for name in ("README.md", "README.zh-CN.md")
    )
    assert english - chinese == {"README.zh-CN.md"}
