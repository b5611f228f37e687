"""amfast's ``NamedTuple`` makes the same classes as the standard one."""

from __future__ import annotations

import pickle
import typing

import pytest

from amfast.model.named_tuple import NamedTuple

BOTH = pytest.mark.parametrize("base", [typing.NamedTuple, NamedTuple], ids=["standard", "amfast"])


class Page(NamedTuple):
    team: str


@BOTH
def test_a_class_has_its_fields_defaults_and_methods(base):
    class Shift(base):
        """Who is on call."""

        team: str
        hours: int = 8
        note: str = ""

        @property
        def minutes(self) -> int:
            return self.hours * 60

        def __str__(self) -> str:
            return self.team

    shift = Shift("db", note="night")
    assert shift == ("db", 8, "night")
    assert repr(shift) == "Shift(team='db', hours=8, note='night')"
    assert (shift.hours, shift._replace(hours=1).minutes, str(shift)) == (8, 60, "db")
    assert (Shift.__doc__, Shift.__module__, Shift.__bases__) == ("Who is on call.", __name__, (tuple,))


@BOTH
def test_a_field_without_a_default_cannot_follow_one_with_a_default(base):
    with pytest.raises((TypeError, KeyError), match="team"):

        class Shift(base):
            hours: int = 8
            team: str


def test_a_value_can_be_sent_to_another_process():
    assert type(pickle.loads(pickle.dumps(Page("db")))) is Page
