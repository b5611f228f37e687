"""Members share alerts if they have, or lately had, the same configuration."""

import pytest

from amfast.cluster.roster import INSTALLATION, META_BYTES_MAX
from amfast.config.load import loads
from amfast.sharing.policy import EARLIER_US, FIELD
from tests.support.health_check import CONFIG
from tests.unit.sharing.policies import FOREIGN, NEW, OLD, fields, policy, share


def test_only_members_with_a_configuration_in_common_share():
    assert share(policy(OLD), policy(OLD))
    assert share(policy(OLD), policy(OLD, NEW))
    assert not share(policy(OLD, NEW), policy(FOREIGN))


def test_the_flag_overrules_only_where_both_have_it():
    assert share(policy(OLD, is_forced=True), policy(FOREIGN, is_forced=True))
    assert share(policy(OLD, is_forced=True), policy(OLD))
    assert not share(policy(OLD, is_forced=True), policy(FOREIGN))


@pytest.mark.parametrize("field", [None, "", " ", "1", "1 any"])
def test_a_member_of_another_kind_gets_no_alerts(field):
    assert policy(OLD).objection({} if field is None else {FIELD: field, INSTALLATION: field})


def test_an_earlier_configuration_counts_for_an_hour_after_the_last_member_has_left_it():
    reloaded, stuck = policy(OLD, NEW), policy(OLD)
    reloaded.update(NEW, [fields(stuck)], 5 * EARLIER_US)
    reloaded.update(NEW, [], 6 * EARLIER_US - 1)
    assert share(reloaded, stuck)
    reloaded.update(NEW, [], 6 * EARLIER_US)
    assert not share(reloaded, stuck)


def test_a_new_node_learns_of_the_earlier_configuration_from_a_reloaded_one_but_not_from_a_stranger():
    new, reloaded, stuck, stranger = policy(NEW), policy(OLD, NEW), policy(OLD), policy(FOREIGN)
    new.update(NEW, map(fields, (reloaded, stuck, stranger)), 1)
    assert share(new, stuck)
    assert not share(new, stranger)


def test_the_field_stays_short_and_keeps_the_configuration_of_a_member_whose_reloads_fail():
    busy, stuck = policy(OLD), policy(OLD)
    for number in range(1, 100):
        busy.update(f"{number:012x}", [fields(stuck)], number)
    assert len(busy.field) < META_BYTES_MAX // 4
    assert share(busy, stuck)


@pytest.mark.parametrize(
    ("old", "new", "is_same"),
    [
        ("\n", " # am-2\r\n\n", True),
        ("receivers: ", "receivers:\n    ", True),
        ("http://page/", "http://page/#secret", False),
        ("30s", "31s", False),
    ],
)
def test_the_content_of_a_file_has_its_secrets_but_neither_comments_nor_layout(old, new, is_same):
    one, other = (loads(text, "am.yml").content_digest for text in (CONFIG, CONFIG.replace(old, new)))
    assert (one == other) is is_same
