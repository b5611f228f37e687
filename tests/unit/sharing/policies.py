"""Builds sharing policies and asks whether two of them share."""

from amfast.cluster.roster import INSTALLATION
from amfast.sharing.policy import CONTENT, FIELD, Policy

OLD, NEW, FOREIGN = "0" * 12, "1" * 12, "f" * 12


def policy(*configurations, is_forced=False):
    made = Policy(is_forced=is_forced)
    for one in configurations:
        made.update(one, (), 0)
    return made


def fields(one):
    return {FIELD: one.field, INSTALLATION: one.field, CONTENT: one.configurations[0]}


def share(one, other):
    verdicts = {not one.objection(fields(other)), not other.objection(fields(one))}
    assert len(verdicts) == 1
    return verdicts.pop()
