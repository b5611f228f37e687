"""Recordings of attempts are free of noise, and their comparison shows what a receiver has lost."""

from copy import replace
from math import inf

import pytest

from tests.support.attempts.__main__ import main
from tests.support.attempts.comparison import Difference, delayed_news, difference
from tests.support.attempts.files import ACCEPTED, RecordedAttempt
from tests.support.attempts.recorder import recorded
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [host], group_wait: 10s}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""
PAGE = RecordedAttempt(0, 10, 0, "page", "group", "first", ["a"], [], outcome=ACCEPTED)
CHAT = replace(PAGE, integration="chat")
END = replace(PAGE, time_s=20, firing=[], resolved=["a"])


def outage(folder, hosts):
    with recorded("outage", folder) as test, Nodes(CONFIG) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(*({"host": host} for host in hosts))
        nodes.pass_s(11)
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(10)
    return test.attempts


def test_the_retries_of_a_group_keep_their_times_beside_another_group(tmp_path):
    alone = outage(tmp_path, "b")
    assert (alone[0].outcome, alone[-1].outcome) == ("failed: 503", ACCEPTED)
    assert [one for one in outage(tmp_path, "ab") if one.firing == ["host=b"]][:2] == alone[:2]


def test_the_command_names_a_page_that_is_missing(tmp_path, capsys):
    for name, hosts in (("before", "ab"), ("again", "ab"), ("after", "b")):
        outage(tmp_path / name, hosts)
    assert main([f"{tmp_path}/before", f"{tmp_path}/again"]) == 0
    assert main([f"{tmp_path}/before", f"{tmp_path}/nothing"]) == 2
    assert main([f"{tmp_path}/before", f"{tmp_path}/after", "outage"]) == 1
    output = capsys.readouterr().out
    assert "MISSING: page/webhook[0] firing host=a" in output
    assert "node 0 page/webhook[0] firing[host=a] (first notification) failed: 503" in output


@pytest.mark.parametrize(
    ("after", "kind", "delays_s"),
    [
        ([PAGE, CHAT], Difference.NONE, []),
        ([CHAT, PAGE], Difference.ORDER, []),
        ([replace(PAGE, time_s=5), CHAT], Difference.TIMES, []),
        ([CHAT, replace(PAGE, time_s=15)], Difference.TIMES, [5]),
        ([replace(PAGE, node=1), CHAT], Difference.DETAILS, []),
        ([replace(PAGE, outcome="cut off"), CHAT], Difference.DETAILS, [inf]),
        ([PAGE, PAGE, CHAT], Difference.REQUESTS, []),
        ([PAGE], Difference.REQUESTS, [inf]),
    ],
)
def test_a_difference_has_a_kind_and_may_delay_news(after, kind, delays_s):
    assert difference([PAGE, CHAT], after, 0.001) is kind
    assert [news.delay_s for news in delayed_news([PAGE, CHAT], after, 0.001)] == delays_s


def test_a_second_incident_does_not_stand_in_for_a_lost_first_one():
    again = replace(PAGE, time_s=30)
    lost = delayed_news([PAGE, END, again], [again], 0.001)
    assert [(news.time_s, news.delay_s) for news in lost] == [(10, inf), (20, inf)]
