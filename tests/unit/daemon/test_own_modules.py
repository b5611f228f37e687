"""The finder of amfast's own modules finds what Python would find, or leaves the search to it."""

import json
from importlib.machinery import PathFinder

import pytest

import amfast._ext.alerts
import amfast.model
from amfast.daemon.own_modules import OwnModules


def test_a_source_file_is_found_as_python_finds_it():
    question = "amfast.model.labels", amfast.model.__path__
    assert OwnModules.find_spec(*question) == PathFinder.find_spec(*question)


@pytest.mark.parametrize(
    ("name", "path"),
    [
        ("amfast", None),
        ("amfast.model", amfast.__path__),
        ("amfast._ext.alerts.table", amfast._ext.alerts.__path__),
        ("amfast.model.labels", ["/bundle/amfast/model"]),
        ("amfast.model.missing", amfast.model.__path__),
        ("json.decoder", json.__path__),
    ],
)
def test_all_else_is_left_to_the_other_finders(name, path):
    assert OwnModules.find_spec(name, path) is None
