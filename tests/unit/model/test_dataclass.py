"""The documented import of ``dataclass`` keeps working, and what is declared frozen is frozen."""

import dataclasses

import pytest

from amfast.config.load import loads
from amfast.model.dataclass import dataclass


def test_the_documented_import_is_the_standard_dataclass():
    assert dataclass is dataclasses.dataclass


def test_a_loaded_configuration_cannot_be_changed():
    config = loads("route: {receiver: team}\nreceivers: [{name: team}]\n", "alertmanager.yml")
    with pytest.raises(dataclasses.FrozenInstanceError):
        config.route.receiver = "other"
