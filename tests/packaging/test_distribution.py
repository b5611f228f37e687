"""The source distribution builds, and the wheel that comes out of it runs in an empty environment.

The wheel takes the modules that ``make build`` has compiled. That the source distribution could compile them too
follows from its having the same sources.
"""

import os
import shutil
import subprocess
import sys
import sysconfig
import venv
import zipfile
from pathlib import Path

import pytest
from packaging.version import Version

ROOT = Path(__file__).parents[2]
COMPILED = [path.relative_to(ROOT).with_suffix("") for path in (ROOT / "amfast").rglob("*.pyx")]
SUFFIX = sysconfig.get_config_var("EXT_SUFFIX")
NOT_COPIED = shutil.ignore_patterns(
    ".venv",
    ".git",
    "build",
    "dist",
    "*.egg-info",
    "*.so",
    "*.c",
    "__pycache__",
    ".*_cache",
    ".cluster",
    "data",
    ".hypothesis",
    "node_modules",
)


def run(*command: str | Path, folder: Path, variant: str = "") -> str:
    environment = {
        name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "COV"))
    }
    result = subprocess.run(
        [str(word) for word in command],
        cwd=folder,
        env={**environment, "AMFAST_BUILD": variant, "CC": "false"},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=900,
        check=False,
    )
    assert result.returncode == 0, result.stdout[-4000:]
    return result.stdout


def commit(tree: Path) -> str:
    """Make a commit and return its revision."""
    git = ("git", "-c", "user.name=amfast", "-c", "user.email=amfast@test.invalid")
    run(*git, "commit", "--quiet", "--allow-empty", "--message=A change", folder=tree)
    return run(*git, "rev-parse", "HEAD", folder=tree).strip()


@pytest.fixture(scope="module")
def checkout(tmp_path_factory) -> Path:
    """What this tree holds, as a repository of one commit."""
    tree = tmp_path_factory.mktemp("source") / "tree"
    shutil.copytree(ROOT, tree, ignore=NOT_COPIED)
    run("git", "init", "--quiet", "--initial-branch=main", folder=tree)
    run("git", "add", "--all", folder=tree)
    commit(tree)
    return tree


@pytest.fixture(scope="module")
def unpacked(checkout, tmp_path_factory) -> Path:
    """The folder of the unpacked source distribution."""
    out = tmp_path_factory.mktemp("sdist")
    build = (sys.executable, "-m", "build", "--no-isolation", "--sdist", "--outdir", out, checkout)
    run(*build, folder=out, variant="none")
    (archive,) = out.glob("*.tar.gz")
    run("tar", "--extract", "--file", archive, folder=out)
    return out / archive.name.removesuffix(".tar.gz")


@pytest.fixture(scope="module")
def wheel(unpacked, tmp_path_factory) -> Path:
    """The wheel of the source distribution. Its build finds all modules up to date; a call of the compiler fails."""
    out = tmp_path_factory.mktemp("wheel")
    tree = shutil.copytree(unpacked, out / "tree")
    library = tree / "build" / f"lib.{sysconfig.get_platform()}-{sys.implementation.cache_tag}"
    for module in COMPILED:
        (library / module.parent).mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / f"{module}.c", tree / module.parent)
        shutil.copy(ROOT / f"{module}{SUFFIX}", library / module.parent)
    pip = (sys.executable, "-m", "pip", "--disable-pip-version-check")
    run(*pip, "wheel", "--no-deps", "--no-build-isolation", "--wheel-dir", out, tree, folder=out)
    (made,) = out.glob("*.whl")
    return made


def package_files(tree: Path) -> set[str]:
    files = (path for path in (tree / "amfast").rglob("*") if path.is_file())
    return {str(path.relative_to(tree)) for path in files} | {"amfast/_version.py"}


def test_the_source_distribution_holds_every_source_and_nothing_that_was_compiled(checkout, unpacked):
    assert package_files(unpacked) == package_files(checkout)


def test_the_wheel_holds_what_runs_and_nothing_that_was_compiled_from(checkout, wheel):
    with zipfile.ZipFile(wheel) as archive:
        names = {name for name in archive.namelist() if ".dist-info/" not in name}
        assert any(name.endswith("licenses/LICENSE") for name in archive.namelist())
    sources = {name for name in package_files(checkout) if not name.endswith((".pyx", ".pxd"))}
    assert COMPILED
    assert names == sources | {f"{module}{SUFFIX}" for module in COMPILED}


def test_the_version_grows_with_every_commit_though_there_is_no_tag(checkout, tmp_path):
    tree = tmp_path / "clone"
    run("git", "clone", "--quiet", checkout, tree, folder=tmp_path)
    versions = [Version("0.3.0")]
    for _ in range(3):
        commit(tree)
        versions.append(Version(run(sys.executable, "-m", "setuptools_scm", folder=tree).strip()))
    assert versions == sorted(set(versions))
    assert f"\n## {versions[-1].base_version} " in (tree / "CHANGELOG.md").read_text()


def test_the_wheel_runs_in_an_empty_environment_and_folder(wheel, checkout, tmp_path):
    home = tmp_path / "venv"
    venv.create(home, with_pip=False, symlinks=True)
    python = home / "bin" / "python"
    empty = tmp_path / "empty"
    empty.mkdir()
    pip = (sys.executable, "-m", "pip", "--python", python, "--disable-pip-version-check")
    run(*pip, "install", "--quiet", "--no-index", "--no-deps", wheel, folder=empty)
    assert list(home.glob("lib/python*/site-packages/amfast/__pycache__/program.*.pyc"))
    lacking = subprocess.run(
        [home / "bin" / "amfast-load"], capture_output=True, text=True, check=False, timeout=60
    )
    assert lacking.returncode == 2
    assert lacking.stderr.endswith("is missing: install amfast again, with its dependencies\n")
    lend_dependencies(home)
    first, _, date, *_ = run(home / "bin" / "amfast", "--version", folder=empty).splitlines()
    revision = run("git", "rev-parse", "HEAD", folder=checkout).strip()
    assert first == f"amfast, version {wheel.name.split('-')[1]} (branch: main, revision: {revision})"
    assert (
        date == run("git", "show", "--no-patch", "--format=  build date:       %cs", folder=checkout).rstrip()
    )
    assert run(python, "-m", "amfast", "--help", folder=empty).startswith("Usage: amfast ")
    assert run(home / "bin" / "amfast-load", "--version", folder=empty).startswith("amfast-load 0.")
    render = ("template", "render", "--template.glob=x", '--template.text={{ template "__alertmanager" . }}')
    assert run(home / "bin" / "amfast-tool", *render, folder=empty) == "Alertmanager"
    program = "".join(f"import {'.'.join(module.parts)}\n" for module in COMPILED) + "print(amfast.__file__)"
    assert str(home) in run(python, "-c", program, folder=empty)


def lend_dependencies(home: Path) -> None:
    """Let the environment at ``home`` find what is installed here, behind what it has itself."""
    (site_packages,) = home.glob("lib/python*/site-packages")
    (site_packages / "lent.pth").write_text(sysconfig.get_path("purelib") + "\n")


def test_a_process_that_imports_the_build_script_builds_nothing(monkeypatch):
    """From Python 3.14 on, each process that Cython starts imports it, and must not start processes itself."""
    monkeypatch.setenv("AMFAST_BUILD", "none")
    imported = "import runpy; runpy.run_path('setup.py', run_name='__mp_main__')"
    subprocess.run([sys.executable, "-c", imported], cwd=ROOT, check=True, capture_output=True)
