"""The order in which groups are listed, while groups come and go and several lists are being made."""

import random
from dataclasses import dataclass, field

import pytest

from amfast.dispatch import group_order
from amfast.dispatch.group_order import GroupOrder


@dataclass(eq=False)
class Rows:
    number: int
    is_closed: bool = False


@dataclass(eq=False)
class Group:
    order: tuple[object, str]
    rows: Rows = field(default_factory=lambda: Rows(0))


@pytest.mark.parametrize("seed", range(15))
def test_a_list_has_every_group_once_and_in_order_whatever_happens_while_it_is_made(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    rng = random.Random(seed)
    step = rng.choice((1, 3, 200))
    monkeypatch.setattr(group_order, "STEP_ITEMS", step)
    monkeypatch.setattr("amfast.runtime.slices.STEP_ITEMS", step)
    monkeypatch.setattr(group_order, "MERGED_SHARE", rng.choice((1, 5)))
    order, groups, lists = GroupOrder(), [], []
    made = 0
    for number in range(400):
        action = rng.random()
        if action < 0.5:
            group = Group((rng.randrange(20), rng.choice("ab")), Rows(number))
            groups.append(group)
            order.add(group)  # type: ignore[arg-type]
        elif action < 0.6 and groups:
            groups.pop(rng.randrange(len(groups))).rows.is_closed = True
            order.forget()
        elif action < 0.7:
            lists.append((order.rows(), groups.copy()))
            continue
        for making in rng.sample(lists, min(len(lists), 2)):
            members, before = making
            try:
                next(members)
            except StopIteration as end:
                lists.remove(making)
                listed = [one for one in end.value if not one.is_closed]
                position = {id(group.rows): group.order for group in groups}
                assert [position[id(one)] for one in listed] == sorted(position[id(one)] for one in listed)
                assert len(set(map(id, listed))) == len(listed)
                assert {id(one.rows) for one in before if not one.rows.is_closed} <= set(map(id, listed))
                made += 1
    assert made


def test_groups_that_have_ended_do_not_pile_up() -> None:
    order = GroupOrder()
    for number in range(5000):
        group = Group((number, ""), Rows(number))
        order.add(group)  # type: ignore[arg-type]
        for _ in order.rows():
            pass
        group.rows.is_closed = True
        order.forget()
    assert len(order._rows) < 1000


def test_groups_that_are_in_order_already_are_handed_over_in_slices() -> None:
    order = GroupOrder()
    for number in range(30_000):
        order.add(Group((number, ""), Rows(number)))  # type: ignore[arg-type]
    for _ in order.rows():
        pass
    assert len(list(order.rows())) == 30_000 // group_order.STEP_ITEMS - 1
