"""A configuration put in force and replaced, with the parts it is made of, on virtual time."""

import asyncio
import gc
import json
import weakref
from collections.abc import Awaitable, Callable
from copy import replace
from functools import partial
from inspect import iscoroutine
from pathlib import Path
from typing import Any

import pytest

from amfast.alerts.store import AlertStore
from amfast.config.load import loads
from amfast.config.observability import Tracing
from amfast.dispatch.dispatcher import Dispatcher
from amfast.model.errors import AmfastError, ConfigError
from amfast.model.timestamp import NS
from amfast.receivers.mail.pool import SmtpPool
from amfast.web.ports import AlertFilter
from tests.support.alert_side import post
from tests.support.alerts import alert, at
from tests.support.coordinated_node import ROUTE, CoordinatedNode, Sink
from tests.support.group_rows import sorted_rows
from tests.support.nulls import with_nulls
from tests.support.virtual import START_NS, VirtualClock, run_virtual

OVER_WARNINGS = (
    ROUTE
    + """
inhibit_rules: [{source_match: {s: critical}, target_match: {s: warning}, equal: [a]}]
"""
)
OVER_INFO = (
    ROUTE
    + """
inhibit_rules: [{source_match: {s: critical}, target_match: {s: info}}, {target_match: {s: none}}]
"""
)


SENDING = """
route:
  receiver: r
  group_by: [a]
  group_wait: 5s
  group_interval: 10s
  repeat_interval: 1s
  labels: {team: '{{ template "team" . }}', who: 'team {{ routeLabels "team" }}', wrong: '{{ .Nothing }}'}
receivers:
- name: r
  webhook_configs:
  - {url: 'http://h/{{ .RouteLabels.team }}', payload: '{{ template "words" . }}'}
templates: ['t/*.tmpl']
"""


class Unable(Sink):
    """An HTTP client that can send nothing."""

    def check(self, _config: object) -> None:
        raise AmfastError("a library is missing")


CRITICAL, WARNING, INFO = (alert(ends=600, s=severity, a="x") for severity in ("critical", "warning", "info"))
BY_CRITICAL = (f"{CRITICAL.fingerprint:016x}",)


def test_a_reload_puts_other_rules_over_the_same_alerts() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(OVER_WARNINGS)
        post(node.store, WARNING, CRITICAL, INFO)
        assert node.inhibited() == {"warning": BY_CRITICAL}
        assert node.in_groups() == ["warning"]
        await node.queries.count()
        assert node.value("alerts", "suppressed") == 1
        assert node.value("inhibition_rules") == 1
        await node.reload(OVER_INFO)
        assert node.inhibited() == {"info": BY_CRITICAL}
        assert node.value("inhibition_rules") == 2
        await node.reload(ROUTE)
        assert node.inhibited() == {}
        await node.queries.count()
        assert node.value("alerts", "active") == 3
        assert node.value("inhibition_rules") == 0
        await node.running.stop()

    run_virtual(main)


def test_groups_ask_the_rules_in_force_and_only_those_who_still_fire_inhibit() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(OVER_INFO)
        post(node.store, WARNING, CRITICAL, INFO)
        await node.reload(OVER_WARNINGS)
        await clock.sleep(6)
        assert node.value("notifications_suppressed_total", "inhibition") == 1
        post(node.store, replace(CRITICAL, ends_at=at(6)))
        await clock.sleep(10)
        assert node.inhibited() == {}
        assert node.value("notifications_suppressed_total", "inhibition") == 1
        await node.running.stop()

    run_virtual(main)


def write(folder: Path, **templates: str) -> None:
    (folder / "t").mkdir(exist_ok=True)
    for name, text in templates.items():
        (folder / "t" / f"{name}.tmpl").write_text(text)


def test_templates_of_files_reach_url_payload_and_route_labels_and_a_reload_renews_them(
    tmp_path: Path,
) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock, tmp_path)
        write(tmp_path, a='{{ define "team" }}{{ .CommonLabels.s }}-{{ .NotificationReason }}{{ end }}')
        write(tmp_path, b='{{ define "words" }}{{ .RouteLabels.who }}, {{ len .Alerts }}{{ end }}')
        await node.reload(SENDING)
        post(node.store, alert(ends=600, s="x", a="1"))
        await clock.sleep(6)
        assert node.http.taken() == [("http://h/x-unknown", '"team x-unknown, 1"')]
        write(tmp_path, c='{{ define "words" }}new {{ .RouteLabels }}{{ end }}')
        await clock.sleep(1)
        await node.reload(SENDING)
        await clock.sleep(1)
        assert node.http.taken() == [("http://h/x-unknown", '"new team=x-unknown, who=team x-unknown"')]
        await node.running.stop()

    run_virtual(main)


NAMING_THE_GROUP = """
route: {receiver: r, group_by: [b, a], group_wait: 5s, labels: {id: '{{ .Aggregation }} {{ .GroupKey }}'}}
receivers:
- name: r
  webhook_configs:
  - url: 'http://h/{{ .Aggregation }}'
    payload: ['key {{ .GroupKey }}', '{{ .RouteLabels.id }}', '{{ toJson . | match "(?i)groupKey|aggregation" }}']
"""


@pytest.mark.parametrize("edited", ["matchers: [a=~1|2]", "matchers: [a=1], group_by: [s]"])
def test_a_group_that_an_edit_has_left_behind_is_resolved_with_its_aggregation(edited: str) -> None:
    config = """
route: {receiver: r, group_wait: 5s, group_interval: 10s, routes: [{%s}]}
receivers: [{name: r, webhook_configs: [{url: 'http://h/', payload: ['id {{ .Aggregation }}', '{{ .Status }}']}]}]
"""

    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(config % "matchers: [a=1]")
        post(node.store, alert(ends=60, s="x", a="1"))
        await clock.sleep(10)
        await node.reload(config % edited)
        await clock.sleep(200)
        sent = [json.loads(body) for _, body in node.http.taken()]
        opened, closed = ({id_ for id_, status in sent if status == each} for each in ("firing", "resolved"))
        assert len(opened) == 2
        assert closed == opened
        await node.running.stop()

    run_virtual(main)


def test_templates_see_the_group_key_and_the_aggregation_but_json_has_neither() -> None:
    key, aggregation = '{}:{a="1"}', "9e31fa06d017b797"  # Alertmanager's hash for such a route

    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(NAMING_THE_GROUP)
        post(node.store, alert(ends=600, s="x", a="1"))
        (group,) = json.loads(b"".join(node.queries.groups(AlertFilter())))
        assert group["routeLabels"] == {"id": f"{aggregation} {key}"}
        await clock.sleep(6)
        ((url, body),) = node.http.taken()
        assert url == f"http://h/{aggregation}"
        assert json.loads(body) == [f"key {key}", f"{aggregation} {key}", False]
        await node.running.stop()

    run_virtual(main)


def test_a_file_that_cannot_be_parsed_leaves_the_configuration_as_it_was(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock, tmp_path)
        write(tmp_path, a='{{ define "team" }}t{{ end }}{{ define "words" }}old{{ end }}')
        await node.reload(SENDING)
        post(node.store, alert(ends=600, s="x", a="1"))
        write(tmp_path, b="\n{{ if }}", c="{{ uper }}")
        with pytest.raises(ConfigError) as caught:
            await node.reload(SENDING)
        assert str(caught.value).splitlines() == [
            f"{tmp_path}/t/b.tmpl:2: missing value for if",
            f'{tmp_path}/t/c.tmpl:1: function "uper" not defined, did you mean "toUpper"?',
        ]
        assert node.value("config_last_reload_successful") == 0
        await clock.sleep(6)
        assert node.http.taken() == [("http://h/t", '"old"')]
        await node.running.stop()

    run_virtual(main)


def test_route_labels_that_cannot_be_rendered_are_left_out_and_logged(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock, tmp_path)
        write(tmp_path, a='{{ define "team" }}{{ routeLabels "who" }}{{ end }}{{ define "words" }}x{{ end }}')
        await node.reload(SENDING)
        post(node.store, alert(ends=600, s="x", a="1"))
        await clock.sleep(6)
        assert node.http.taken() == [("http://h/", '"x"')]
        await node.running.stop()

    run_virtual(main)
    errors = [
        str(vars(record)["attrs"]["err"]) for record in caplog.records if "route label" in record.message
    ]
    assert [error.partition(":")[0] for error in errors] == ["team", "who", "wrong"]
    assert "route label cycle detected: team -> who -> team" in errors[0]
    assert "can't evaluate field Nothing in type *template.Data" in errors[2]


def test_texts_that_can_never_be_rendered_are_logged_when_the_configuration_is_read(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock, tmp_path)
        write(tmp_path, a='{{ define "team" }}{{ if .Status }}{{ template "gone" }}{{ end }}{{ end }}')
        await node.reload(
            "templates: ['t/*.tmpl']\nroute: {receiver: r}\n"
            "receivers:\n- name: r\n  discord_configs:\n"
            "  - {webhook_url: http://h/, title: '{{ .Status | toUper }}', message: '{{ template \"team\" . }}'}\n"
        )
        await node.running.stop()

    run_virtual(main)
    assert [
        vars(one)["attrs"]["err"].partition(".yml:")[2]
        for one in caplog.records
        if "never be rendered" in one.message
    ] == [
        "6:37: receivers[0].discord_configs[0].title: "
        'the template cannot be parsed: function "toUper" not defined, did you mean "toUpper"?',
        '6:72: receivers[0].discord_configs[0].message: no template is named "gone"',
    ]


def test_listed_groups_show_rendered_route_labels_of_the_alerts_they_have(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock, tmp_path)
        write(tmp_path, a='{{ define "team" }}{{ len .Alerts }} {{ .NotificationReason }}{{ end }}')
        await node.reload(SENDING)
        post(node.store, alert(ends=600, s="x", a="1"))

        def shown() -> dict[str, str]:
            (group,) = json.loads(b"".join(node.queries.groups(AlertFilter())))
            return dict(group["routeLabels"])

        assert shown() == {"team": "1 unknown", "who": "team 1 unknown"}
        post(node.store, alert(ends=600, s="y", a="1"))
        assert shown() == {"team": "1 unknown", "who": "team 1 unknown"}
        await clock.sleep(5)
        assert shown() == {"team": "2 unknown", "who": "team 2 unknown"}
        await node.running.stop()

    run_virtual(main)


OLD_AND_NEW = [
    f"""
route: {{receiver: r, group_by: [a], group_wait: 5s, group_interval: 10s, repeat_interval: 1h}}
receivers:
- name: r
  webhook_configs: [{{url: 'http://h/{version}', payload: '{{{{ .Status }}}} {{{{ .GroupLabels.a }}}}'}}]
inhibit_rules: [{{source_match: {{s: critical}}, target_match: {{s: {version}}}}}]
"""
    for version in ("old", "new")
]


class Failing:
    """A function that fails once, before or after its work."""

    def __init__(self, function: Callable[..., Any], *, after: bool) -> None:
        self._function = function
        self._after = after
        self._has_failed = False

    def __get__(self, owner: object, _type: type) -> Callable[..., Any]:
        return partial(self, owner)

    def __call__(self, *given: Any, **named: Any) -> Any:
        if self._has_failed:
            return self._function(*given, **named)
        self._has_failed = True
        done = self._function(*given, **named) if self._after else None
        if iscoroutine(done):
            return self._fail_after(done)
        raise RuntimeError("no such luck")

    async def _fail_after(self, work: Awaitable[object]) -> None:
        await work
        raise RuntimeError("no such luck")


STEPS = [
    *(f"parts.{name}" for name in ("load_config", "load_templates", "muters", "trace", "record")),
    *(f"store.{name}" for name in ("sources", "place_all")),
    *(f"dispatcher.{name}" for name in ("halt", "begin", "place", "succeed", "let_go", "record_all", "run")),
]
"""The steps of a reload that call other parts, in their order."""


@pytest.mark.parametrize("after", [False, True], ids=["at_once", "after_its_work"])
@pytest.mark.parametrize("step", STEPS)
def test_a_reload_that_fails_at_any_step_leaves_the_old_configuration_in_force(
    step: str, after: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    old, new = OLD_AND_NEW

    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(old)
        notified, ending = (alert(ends=600, a=a, s="x") for a in ("told", "ending"))
        post(node.store, notified, ending)
        await clock.sleep(6)
        assert sorted(node.http.taken()) == [("http://h/old", f'"firing {a}"') for a in ("ending", "told")]
        post(node.store, replace(ending, ends_at=at(6)), alert(starts=6, ends=600, a="waiting", s="x"))
        await clock.sleep(1)
        place, name = step.split(".")
        if place == "parts":
            parts = node.running._parts
            failing = Failing(getattr(parts, name), after=after)
            monkeypatch.setattr(node.running, "_parts", replace(parts, **{name: failing}))
        else:
            owner = Dispatcher if place == "dispatcher" else AlertStore
            monkeypatch.setattr(owner, name, Failing(getattr(owner, name), after=after))
        with pytest.raises(AmfastError, match="RuntimeError: no such luck"):
            await node.reload(new)
        assert "s: old" in node.running.config.original
        assert node.value("config_last_reload_successful") == 0
        assert await asyncio.wait_for(node.queries.wait_loaded(), 1) is None
        later, muted = (
            alert(starts=7, ends=600, a=a, s=s) for a, s in (("later", "critical"), ("muted", "old"))
        )
        post(node.store, later, muted)
        await clock.sleep(3)
        # Groups that have taken over their timers are due at once, and the old configuration inherits that flush.
        is_flushed = STEPS.index(step) + after > STEPS.index("dispatcher.succeed")
        resolution = [("http://h/old", '"resolved ending"')]
        early = node.http.taken()
        if step == "dispatcher.run" and after:
            # The new configuration has made that flush and ended the group. The old one's new group flushes at once.
            assert early == [
                ("http://h/new", '"firing told"'),
                ("http://h/new", '"resolved ending"'),
                *resolution,
            ]
        else:
            assert early == resolution * is_flushed
        resolution *= not is_flushed
        await clock.sleep(1.5)
        assert node.http.taken() == [("http://h/old", '"firing waiting"')]
        await clock.sleep(20)
        assert node.http.taken() == [("http://h/old", '"firing later"'), *resolution]
        await node.reload(new)
        assert node.value("config_last_reload_successful") == 1
        await clock.sleep(20)
        assert sorted(sent for sent in early + node.http.taken() if "firing" in sent[1]) == [
            ("http://h/new", f'"firing {a}"') for a in ("later", "muted", "told", "waiting")
        ]
        await node.running.stop()

    run_virtual(main)


def test_receivers_that_no_route_uses_do_not_matter_wherever_they_are_listed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        unused, used = (f"{{name: {one}, webhook_configs: [{{url: 'http://h/{one}'}}]}}" for one in "ur")
        assert node.running.health("r") == ()
        counted: list[list[tuple[str, str]]] = []
        monkeypatch.setattr(node.counts, "show", lambda found: counted.append(list(found)))
        for receivers in ([unused, used], [used, unused], [unused.replace("u,", "v,"), used, unused]):
            await node.reload(f"{ROUTE.splitlines()[1]}\nreceivers: [{', '.join(receivers)}]")
            post(node.store, alert(ends=9000, i=str(clock.elapsed_s)))
            await clock.sleep(6)
            assert [url for url, _ in node.http.taken()] == ["http://h/r"]
            assert (node.value("receivers"), node.value("integrations")) == (1, 1)
            assert [len(node.running.health(name)) for name in "ru"] == [1, 1], "the API lists both"
            assert counted[-1] == [("webhook", "r")]
        await node.running.stop()

    run_virtual(main)


def test_whether_and_when_the_configuration_was_read_is_known_from_the_start() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        read_at = "config_last_reload_success_timestamp_seconds"
        assert (node.value("config_last_reload_successful"), node.value(read_at)) == (0, 0)
        await clock.sleep(5)
        await node.running.apply(loads(ROUTE, "am.yml"))
        assert (node.value("config_last_reload_successful"), node.value(read_at)) == (1, START_NS / NS + 5)
        await clock.sleep(5)
        with pytest.raises(ConfigError):
            await node.reload("no: configuration")
        assert (node.value("config_last_reload_successful"), node.value(read_at)) == (0, START_NS / NS + 5)
        await node.reload(ROUTE)
        assert (node.value("config_last_reload_successful"), node.value(read_at)) == (1, START_NS / NS + 10)
        await node.running.stop()

    run_virtual(main)


def test_a_route_to_a_receiver_that_is_not_there_is_no_configuration() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(ROUTE)
        with pytest.raises(AmfastError, match="routes name receivers that are not there: r"):
            await node.running.apply(replace(node.running.config, receivers=()))
        post(node.store, WARNING)
        assert node.queries.dispatcher is not None
        assert len(sorted_rows(node.queries.dispatcher)) == 1
        await node.running.stop()

    run_virtual(main)


def test_whatever_is_null_in_a_configuration_that_is_taken_the_node_takes_alerts_with_it(monkeypatch) -> None:
    async def take_mail(*_arguments) -> dict:
        """Some of the reloads notify, and the mail server that these configurations name does not exist."""
        return {}

    monkeypatch.setattr(SmtpPool, "send", take_mail)
    texts = {place: text for text, (_, place) in with_nulls().items()}

    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(ROUTE)
        taken = 0
        for text in texts.values():
            try:
                if loads(text, "am.yml", {"webhook"}).unsupported:
                    continue
            except ConfigError:
                continue
            await node.reload(text)
            post(node.store, alert(ends=600, s="x", a=str(taken)))
            await clock.sleep(1)
            taken += 1
        assert taken > 100
        await node.running.stop()

    run_virtual(main)


def test_what_comes_in_the_midst_of_a_reload_inhibits_by_the_old_rules_and_the_new_ones() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(OVER_WARNINGS)
        post(node.store, WARNING, INFO)
        reload = asyncio.ensure_future(node.reload(OVER_INFO))
        while node.store.on_news.__name__ != "observe_both":
            await clock.sleep(0)
        post(node.store, CRITICAL)
        assert node.queries.mutes.inhibiting(WARNING.labels, 0) == BY_CRITICAL
        await reload
        assert node.inhibited() == {"info": BY_CRITICAL}
        await node.running.stop()

    run_virtual(main)


def test_a_node_that_ends_flushes_no_more_and_takes_no_configuration() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.running.stop()  # before there is a configuration
        node = CoordinatedNode(clock)
        await node.reload(OLD_AND_NEW[0])
        post(node.store, alert(ends=600, a="before", s="x"))
        await node.running.halt()
        post(node.store, alert(ends=600, a="after", s="x"))
        await clock.sleep(30)
        assert node.http.taken() == []
        assert len(node.store) == 2
        assert [name[1] for name, _ in node.running.timers()] == [("before",)], "which is still to be written"
        with pytest.raises(AmfastError, match="the node is about to end"):
            await node.reload(OLD_AND_NEW[1])
        await node.running.stop()
        assert list(node.running.timers()) == []

        node = CoordinatedNode(clock)
        await node.reload(OLD_AND_NEW[0])
        post(node.store, alert(ends=600, a="before", s="x"))
        await node.running.stop()
        await clock.sleep(30)
        assert node.http.taken() == []

    run_virtual(main)


def test_events_are_recorded_of_whom_the_configuration_says(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        recording = node.running._parts.context.recording
        events: list[object] = []

        async def record(_config: object) -> None:
            recording.to_recorder = events.append if "new" in node.text else None

        monkeypatch.setattr(node.running, "_parts", replace(node.running._parts, record=record))
        for number, text in enumerate(OLD_AND_NEW * 2):
            await node.reload(text)
            events.clear()
            post(node.store, alert(ends=600, a=str(number), s="x"))
            assert bool(events) == ("new" in text)
        await node.running.stop()

    run_virtual(main)


def test_traces_go_where_the_configuration_in_force_says(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        endpoints: list[str | None] = []

        async def trace(tracing: Tracing | None) -> None:
            endpoints.append(tracing and tracing.endpoint)

        monkeypatch.setattr(node.running, "_parts", replace(node.running._parts, trace=trace))
        await node.reload(f"{ROUTE}tracing: {{endpoint: old}}")
        monkeypatch.setattr(AlertStore, "sources", Failing(AlertStore.sources, after=False))
        with pytest.raises(AmfastError):
            await node.reload(f"{ROUTE}tracing: {{endpoint: new}}")
        assert endpoints == ["old", "new", "old"]
        await node.running.stop()

    run_virtual(main)


def test_the_time_after_which_alerts_end_is_that_of_the_configuration_in_force() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        for text, minutes in ((ROUTE, 5), (f"{ROUTE}global: {{resolve_timeout: 7m}}", 7), (ROUTE, 5)):
            await node.reload(text)
            assert node.running.resolve_timeout_ns == minutes * 60 * NS
        await node.running.stop()

    run_virtual(main)


def test_intervals_that_do_not_go_together_are_warned_of(caplog: pytest.LogCaptureFixture) -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(ROUTE)
        assert caplog.records == []
        await node.reload(ROUTE.replace("group_interval: 10s", "group_interval: 5m, repeat_interval: 1m"))
        (one,) = caplog.messages
        assert one.startswith("repeat_interval is below group_interval")
        await node.running.stop()

    run_virtual(main)


def test_a_receiver_that_cannot_be_built_leaves_the_old_configuration_in_force(tmp_path: Path) -> None:
    async def scenario(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock, tmp_path, Unable())
        await node.reload(ROUTE)
        webhook = "{webhook_configs: [{url: 'http://h'}], name: r}"
        with pytest.raises(AmfastError, match=r"receiver 'r', webhook\[0\]: a library is missing"):
            await node.reload(ROUTE.replace("{name: r}", webhook))
        assert node.running.config.receivers[0].integrations == ()
        values = {family.name: family.samples[0][1] for family in node.running.metrics() if family.samples}
        assert values["alertmanager_config_last_reload_successful"] == 0
        await node.running.stop()

    run_virtual(scenario)


def test_what_a_reload_replaces_goes_at_once() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(OLD_AND_NEW[0])
        post(node.store, *(alert(ends=600, a=str(number), s="x") for number in range(10)))
        await clock.sleep(6)
        assert len(node.in_groups()) == 0
        dispatcher = node.queries.dispatcher
        assert dispatcher is not None
        replaced = (dispatcher, node.queries.mutes.inhibitor, *dispatcher._groups)
        before = [weakref.ref(one) for one in replaced]
        del dispatcher, replaced
        await node.reload(OLD_AND_NEW[1])
        node.inhibited()  # lists remember by which rules they were made
        assert [ref() for ref in before] == [None] * 12
        await node.running.stop()

    gc.disable()  # which may come to what has grown old after hours only
    try:
        run_virtual(main)
    finally:
        gc.enable()


def test_the_log_says_why_a_reload_failed_whoever_asked_for_it(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    async def fail(_config: object) -> None:
        raise AmfastError("tracing needs opentelemetry")

    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(ROUTE)
        monkeypatch.setattr(node.running, "_parts", replace(node.running._parts, trace=fail))
        with pytest.raises(AmfastError):
            await node.running.reload()
        await node.running.stop()

    run_virtual(main)
    assert [vars(one).get("attrs") for one in caplog.records] == [{"err": "tracing needs opentelemetry"}]
