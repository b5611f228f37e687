"""What is said of packages that are not there."""

import sys

import pytest

from amfast.runtime import extras


def test_packages_are_installed_where_amfast_is() -> None:
    """The pip of another Python does not know amfast, and would install the program of that name on PyPI."""
    assert extras.way_to("aws") == f"{sys.executable} -m pip install 'amfast[aws]'"


def test_a_program_that_cannot_install_packages_does_not_advise_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(extras, "__file__", "/bundle/amfast/runtime/extras.py")
    assert extras.way_to("aws").startswith("this program comes without it, ")
