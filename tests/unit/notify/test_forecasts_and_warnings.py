"""Answers that must not read as if all were well."""

from tests.support.one_receiver import findings, fire, one_receiver, respond
from tests.support.services.hosts import REJECTED


def test_the_warning_of_a_new_address_follows_it_through_a_rename_with_other_settings():
    with one_receiver("webhook", group_interval="5m") as nodes:
        respond(nodes, REJECTED)
        fire(nodes, "a")
        nodes.pass_s(5)
        nodes.silence("i=a", for_s=3600)
        nodes.config = nodes.config.replace("http://service/", "http://service/new")
        nodes.reload()
        nodes.pass_s(5)
        nodes.config = nodes.config.replace('"team"', '"oncall"').replace('/new"', '/new", "max_alerts": 50')
        nodes.extra = ""
        nodes.reload()
        nodes.pass_s(5)
        assert "oncall/webhook[0] has delivered nothing since it failed with other settings" in findings(
            nodes
        )


def test_explain_says_how_far_it_has_looked_if_a_long_silence_outlasts_the_forecast():
    with one_receiver(repeat_interval="1m") as nodes:
        nodes.silence("i=a", for_s=86_400)
        fire(nodes, "a b")
        nodes.pass_s(1)
        _, (explained,) = nodes.explain("i=a")
        assert explained["groups"][0]["foreseenUntil"] is not None
