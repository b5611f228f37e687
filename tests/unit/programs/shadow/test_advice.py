"""What a report says of the file, of repeats and of doubt, and when it advises the move."""

import shutil
from itertools import product
from pathlib import Path

import pytest

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.config.load import loads
from amfast.model.timestamp import NS
from amfast.programs.shadow.advice import lacking
from amfast.programs.shadow.journal import continued
from amfast.programs.shadow.node_facts import labels_in
from amfast.programs.shadow.observed import Observed
from amfast.programs.shadow.report import in_words
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes
from tests.unit.programs.shadow.watching import (
    CONFIG,
    DISK,
    OUTAGE,
    RULE,
    SLOW,
    Shadow,
    Story,
    advises_the_move,
    reasons,
    verdict_of,
)

RUNS = Path(__file__).parents[3] / "vectors" / "watches"
RUN_OF_0_5_0 = RUNS / "bcd3c153"
RUN_OF_0_6_0 = RUNS / "b88c0602"
RUN_OF_0_7_0 = RUNS / "c960063b"
RUN_OF_0_8_0 = RUNS / "3ad3b6f5"
SWITCH = CONFIG.replace("receiver: page}", "receiver: page, group_interval: 1m, repeat_interval: 4m}")


def paged(config: str = CONFIG) -> Story:
    story = Story(config)
    story.fires(DISK, 100)
    story.tells(DISK, 130)
    return story


def test_a_short_run_says_how_long_it_has_to_be() -> None:
    assert advises_the_move(paged().verdict(until_s=3000))
    verdict = paged().verdict(until_s=600)
    assert (verdict.outcome, advises_the_move(verdict)) == ("unchanged", False)
    assert "compared for 10m. These timers need at least 50m" in next(lacking(verdict))


def test_a_receiver_that_the_cluster_has_notified_before_the_run_needs_evidence_too() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        nodes.post(OUTAGE, ends_in_s=60)
        nodes.pass_s(400)
        shadow = Shadow(nodes)
        shadow.pass_s(15)
        nodes.post(DISK)
        shadow.pass_s(3100)
        (lack,) = lacking(verdict_of(shadow.observed))
        assert lack.startswith("a page or a repeat to page/webhook[0]")
        nodes.post(OUTAGE)
        shadow.pass_s(60)
    assert advises_the_move(verdict_of(shadow.observed))


@pytest.mark.parametrize(
    ("short_pages", "other_pages", "advises"), [(1, 0, True), (2, 0, False), (3, 20, True), (4, 20, False)]
)
def test_doubt_excuses_one_short_alert_and_no_pattern(
    short_pages: int, other_pages: int, advises: bool
) -> None:
    story = paged()
    for number in range(other_pages):
        story.fires({"alertname": f"Steady{number}"}, 100)
        story.tells({"alertname": f"Steady{number}"}, 130)
    for host in range(12):
        story.fires(DISK | {"host": str(host)}, 100)
        story.tells(DISK | {"host": str(host)}, 130)
    for number, pod in product(range(short_pages), "abc"):
        short, at_s = DISK | {"pod": f"{pod}{number}"}, 200 + 300 * number
        story.fires(short, at_s)
        story.tells(short, at_s + 50)
        story.ends(short, at_s + 100)
    verdict = story.verdict()
    assert (verdict.outcome, advises_the_move(verdict)) == ("unknown", advises)


def test_an_alert_that_pages_again_and_again_between_polls_is_a_pattern() -> None:
    story = paged()
    for minute in range(1, 9):
        story.observed.take(
            ["unseen", "chat/webhook[0]", START_NS + minute * 60 * NS, [7], {"alertname": "Blip"}]
        )
    assert "pages of Blip to chat/webhook[0]: the cluster has sent 8" in "".join(lacking(story.verdict()))


@pytest.mark.parametrize(
    ("right", "wrong", "lack"),
    [
        ("time_intervals: [{}]", "time_intervals: [{weekdays: []}]", "the very file"),
        (
            "receivers:",
            "global: {http_config: {basic_auth: {username: a, password_ref: b}}}\nreceivers:",
            "amfast takes",
        ),
    ],
)
def test_a_file_that_a_node_does_not_print_in_full_or_would_refuse_gets_no_advice(
    right: str, wrong: str, lack: str
) -> None:
    config = CONFIG.replace(right, wrong)
    assert lack in "".join(lacking(paged(config).verdict(config)))


def test_a_file_gets_no_advice_once_the_cluster_has_changed_a_secret() -> None:
    story = paged()
    for at_s, config_hash in (2000, loads(CONFIG, "").hash), (2500, 1):
        story.observed.take(["node", START_NS + at_s * NS, "0.33.1", 0, ["am-0"], 0, "digest", config_hash])
    verdict = story.verdict()
    assert (verdict.outcome, advises_the_move(verdict)) == ("unknown", False)
    assert list(in_words(verdict))[3].endswith("it has since loaded another file.")


def test_each_page_of_only_the_cluster_is_named_even_if_no_poll_has_shown_its_alert() -> None:
    story = paged()
    for number in range(9):
        group = labels_in(b'{}/{a="}:{"}:{alertname="Blip%d", site="a, b"}' % number)
        story.observed.take(["unseen", "page/webhook[0]", START_NS + NS, [number], group])
    report = "\n".join(in_words(story.verdict()))
    assert all(f"1 Blip{number}, such as {{site=a, b}}" in report for number in range(9))
    assert (
        "pages of all alerts to page/webhook[0]: the cluster has sent 9, and amfast would have sent 0"
        in report
    )


def test_a_known_alert_that_fires_again_between_two_polls_is_not_overlooked() -> None:
    with Nodes(CONFIG.replace("30s", "1s"), 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.pass_s(15)
        nodes.post(DISK, ends_in_s=60)
        shadow.pass_s(900)
        nodes.post(DISK, ends_in_s=5)
        nodes.pass_s(10)
        shadow.pass_s(30)
    assert ("notKnown", "the alert came and went between two polls") in reasons(verdict_of(shadow.observed))


def test_another_channel_is_a_difference_if_the_cluster_has_notified_it() -> None:
    slack = CONFIG.replace(
        'webhook_configs: [{url: "http://page/"}]', "slack_configs: [{api_url: <secret>, channel: a}]"
    )
    story = paged(slack)
    tried = slack.replace("channel: a", "channel: b")
    assert story.verdict(tried).outcome == "unchanged"
    story.fires(OUTAGE, 200)
    story.observed.take(["told", "page/slack[0]", "firing", START_NS + 230 * NS, [alert_hash(OUTAGE)]])
    verdict = story.verdict(tried)
    assert verdict.outcome == "changes"
    assert list(in_words(verdict))[4] == "  page/slack[0]: channel changes from a to b"
    assert list(in_words(verdict))[5].startswith("Secrets, such as webhook URLs, cannot be compared")


@pytest.mark.parametrize(
    ("own", "tried"),
    [
        ("routes: [", "routes: [{matchers: [team=new], group_wait: 5s}, "),
        ("receivers:", "# Reviewed.\nreceivers:"),
        ('"http://chat/"', '"http://chat/", timeout: 10s'),
    ],
)
def test_the_status_and_the_first_line_say_what_was_observed_and_only_the_advice_minds_the_file(
    own: str, tried: str
) -> None:
    config = CONFIG.replace("receiver: page}", "receiver: page, group_by: []}")
    verdict = paged(config).verdict(config.replace(own, tried))
    assert (verdict.outcome, advises_the_move(verdict), len(list(lacking(verdict)))) == (
        "unchanged",
        False,
        1,
    )
    assert next(in_words(verdict)).startswith("1 the same, 0 different on purpose")


def test_another_topic_of_telegram_is_another_recipient() -> None:
    telegram = "telegram_configs: [{bot_token: <secret>, chat_id: -5, message_thread_id: 7}]"
    config = CONFIG.replace('webhook_configs: [{url: "http://chat/"}]', telegram)
    story = Story(config)
    story.fires(DISK, 100)
    story.observed.take(["told", "chat/telegram[0]", "firing", START_NS + 130 * NS, [alert_hash(DISK)]])
    assert [story.verdict(config.replace("id: 7", f"id: {topic}")).outcome for topic in (7, 8)] == [
        "unchanged",
        "changes",
    ]


def test_a_copy_that_has_its_secrets_in_files_gets_the_advice() -> None:
    assert advises_the_move(paged().verdict(CONFIG.replace('url: "http://chat/"', "url_file: /nowhere")))


def test_another_order_of_routes_is_named_and_an_inherited_timer_only_once() -> None:
    first, second = "{matchers: [a=b]}", "{matchers: [c=d]}"
    story = Story(CONFIG.replace("routes: [", f"routes: [{first}, {second}, "))
    verdict = story.verdict(CONFIG.replace("routes: [", f"routes: [{second}, {first}, ").replace("30s", "1m"))
    assert list(in_words(verdict))[3:5] == [
        "  the root route: group_wait changes from 30s to 1m",
        "  the root route: the order of routes changes",
    ]
    assert len(verdict.file.changes) == 2


def test_what_a_broader_inhibition_in_the_file_withholds_is_not_on_purpose() -> None:
    story = Story(CONFIG.replace(RULE, RULE.replace("=Outage]", "=Outage, site=a]")))
    for site in "ab":
        story.fires(OUTAGE | {"site": site}, 100)
        story.tells(OUTAGE | {"site": site}, 130)
    story.fires(SLOW, 200)
    story.is_listed(SLOW, 210, "inhibited")
    story.ends(OUTAGE | {"site": "a"}, 1000)
    story.tells(OUTAGE | {"site": "a"}, 1030, "resolved")
    story.is_listed(SLOW, 1020, "")
    story.tells(SLOW, 1130)
    assert reasons(story.verdict()) == {
        ("different", "the file has other settings for it than the cluster: inhibit_rules")
    }


@pytest.mark.parametrize("comment", ["", "# The hash is another."])
def test_what_a_reload_of_the_cluster_causes_is_not_known(comment: str) -> None:
    earlier = CONFIG.replace("severity=critical", "severity=page")
    with Nodes(earlier.replace("30s", "20s"), 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.pass_s(15)
        nodes.config = earlier
        nodes.reload()
        shadow.pass_s(600)
        if not comment:
            shadow.metrics_text = f"alertmanager_config_hash {loads(earlier, '').hash}\n"
        shadow.pass_s(15)
        nodes.post(OUTAGE)
        shadow.pass_s(900)
        nodes.config, shadow.metrics_text = CONFIG, ""
        nodes.reload()
        shadow.pass_s(3000)
    verdict = verdict_of(shadow.observed, comment + earlier)
    assert (verdict.outcome, verdict.counts["different"], advises_the_move(verdict)) == ("unknown", 0, False)
    assert "which was reloaded during the run" in "".join(in_words(verdict))


def repeated(every_s: int) -> Story:
    story = Story(SWITCH)
    story.fires(OUTAGE, 100)
    story.tells(OUTAGE, 130)
    for at_s in range(130 + every_s, 3600, every_s):
        story.observed.take(["repeated", "page/webhook[0]", START_NS + at_s * NS, alert_hash(OUTAGE)])
    return story


@pytest.mark.parametrize("every_s", [15, 241, 300])
def test_members_that_repeat_sooner_or_send_copies_are_no_difference(every_s: int) -> None:
    assert advises_the_move(repeated(every_s).verdict(SWITCH))


@pytest.mark.parametrize(("interval", "by_amfast"), [("4h", 0), ("8m", 6)])
def test_a_repeat_that_would_not_come_is_a_difference(interval: str, by_amfast: int) -> None:
    verdict = repeated(300).verdict(SWITCH.replace("repeat_interval: 4m", f"repeat_interval: {interval}"))
    line = f"  page/webhook[0]: 11 repeats from the cluster and {by_amfast} from amfast, of Outage"
    assert (verdict.outcome, line in "".join(in_words(verdict))) == ("changes", True)


def test_a_run_of_0_5_0_is_reported_as_then_and_goes_on(tmp_path: Path) -> None:
    path = Path(shutil.copy(RUN_OF_0_5_0 / "amfast-shadow.gz", tmp_path))
    config = (RUN_OF_0_5_0 / "alertmanager.yml").read_text()
    observed = Observed()
    with continued(path, observed.take) as journal:
        journal.add(["printed", observed.states[-1][1].config_digest, loads(config, "").original])
    verdict = verdict_of(observed, config)
    assert (verdict.same, verdict.outcome, advises_the_move(verdict)) == (4, "unchanged", True)
    commented = verdict_of(observed, f"# A comment.\n{config}")
    assert (commented.outcome, advises_the_move(commented)) == ("unchanged", False)
    assert "the shadow cannot say how it differs" in "".join(in_words(commented))
    gone_on = Observed()
    with continued(path, gone_on.take):
        assert advises_the_move(verdict_of(gone_on, f"# A comment.\n{config}"))


@pytest.mark.parametrize("run", [RUN_OF_0_6_0, RUN_OF_0_7_0, RUN_OF_0_8_0], ids=["0.6.0", "0.7.0", "0.8.0"])
def test_a_run_of_a_later_release_is_reported_as_then_and_goes_on(run: Path, tmp_path: Path) -> None:
    path = Path(shutil.copy(run / "amfast-shadow.gz", tmp_path))
    config = (run / "alertmanager.yml").read_text()
    observed, gone_on = Observed(), Observed()
    with continued(path, observed.take) as journal:
        journal.add(["printed", observed.states[-1][1].config_digest, loads(config, "").original])
    with continued(path, gone_on.take):
        for verdict in (verdict_of(observed, config), verdict_of(gone_on, f"# A comment.\n{config}")):
            assert (verdict.same, verdict.outcome, advises_the_move(verdict)) == (4, "unchanged", True)


def test_a_pace_that_starves_the_repeats_is_a_difference() -> None:
    assert repeated(300).verdict(SWITCH, "receivers: {page: {pace: 1/1h}}").outcome == "changes"


def test_a_min_age_that_no_alert_has_met_gets_no_advice() -> None:
    verdict = paged().verdict(extra="receivers: {page: {min_age: 1h}}")
    assert (verdict.outcome, "min_age" in "".join(lacking(verdict))) == ("unchanged", True)
