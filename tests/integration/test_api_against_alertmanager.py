"""The same requests to a real Alertmanager and to our server must bring the same answers.

The partners are Debian's 0.25 and the binary that ``AMFAST_ALERTMANAGER`` names; where 0.25 is known to differ from
0.35 the difference is taken out of both answers or the row is left out.
"""

import json
import re
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

import pytest

from amfast.web.access.origins import AllowedOrigins
from amfast.web.site_options import SiteOptions
from tests.support.reference import PARTNERS, ReferenceAlertmanager
from tests.support.waiting import wait_until
from tests.support.web import BUILD, Answer, RealClock, ServerThread, StandIns, ask, make_site

CONFIG = """
route: {receiver: d, group_by: [alertname]}
receivers: [{name: d}, {name: unused}]
"""
HEADERS = (
    "Content-Type",
    "Allow",
    "Location",
    "Cache-Control",
    "Vary",
    "X-Content-Type-Options",
    "Access-Control-Allow-Origin",
    "Access-Control-Allow-Methods",
    "Access-Control-Allow-Headers",
)
UNKNOWN_ID = "6d1d0ad5-9d45-4b8b-8ff5-9d2a2b8b8b8b"
ORIGIN = "Origin: http://a"
CORS_FLAG_SINCE = (0, 35)
"""The older partners allow all origins without a flag, but fewer methods and headers."""


class Row(NamedTuple):
    method: str
    target: str
    body: str | bytes | None = None
    headers: tuple[str, ...] = ()
    content_type: str | None = "application/json"
    new: bool = False
    """Whether only a newer version than 0.25 gives this answer."""


def alerts(*items: object) -> Row:
    return Row("POST", "/api/v2/alerts", json.dumps(list(items), ensure_ascii=False))


def body(text: str | bytes) -> Row:
    return Row("POST", "/api/v2/alerts", text)


def silence(*, new: bool = False, **changes: object) -> Row:
    """A posted silence that differs from a good one; ``...`` leaves a property out."""
    posted = {
        "matchers": [{"name": "zz", "value": "b", "isRegex": False}],
        "startsAt": "2026-01-01T00:00:00Z",
        "endsAt": "2091-01-01T00:00:00Z",
        "createdBy": "me",
        "comment": "c",
    } | changes
    text = json.dumps({name: value for name, value in posted.items() if value is not ...})
    return Row("POST", "/api/v2/silences", text, new=new)


def matchers(*items: object, new: bool = False) -> Row:
    return silence(matchers=list(items), new=new)


def matcher(name: object = "a", value: object = "b", is_regex: object = False, **more: object) -> dict:
    return {"name": name, "value": value, "isRegex": is_regex, **more}


PATHS = [
    *(Row(method, "/-/healthy") for method in ("GET", "HEAD", "POST", "OPTIONS", "PUT")),
    *(
        Row("GET", path)
        for path in ("/-/ready", "/-/HEALTHY", "/-/healthy/", "/-/Healthy/?a=b&c=<d>", "/nope")
    ),
    *(
        Row("GET", path)
        for path in ("/-/healthy/x", "/%2D/healthy", "/-/", "/metrics/", "/debug", "/assets/nope.css")
    ),
    *(Row("POST", path) for path in ("/-/reload", "/-/reload/", "/-/RELOAD?x=1", "/", "/metrics", "/nope")),
    Row("GET", "/-/reload"),
    Row("OPTIONS", "/-/reload"),
    Row("OPTIONS", "/nope"),
    Row("OPTIONS", "*"),
    Row("DELETE", "/debug/x"),
    Row("GET", "http://other/-/healthy"),
    *(
        Row("GET", path)
        for path in ("/-//healthy?a=b", "/x/../-/healthy", "/./-/healthy", "/api/v2", "/api/v2?x=1")
    ),
    *(Row("POST", path) for path in ("/x/../-/reload", "/api/v2?x=1", "/api/v2//alerts")),
    Row("GET", "/%zz"),
    *(Row(method, "/api/v1/alerts", new=True) for method in ("GET", "POST", "PUT", "OPTIONS")),
    *(Row(method, "/api/v1/silence/x", new=True) for method in ("GET", "DELETE", "POST")),
    *(
        Row("GET", path, new=True)
        for path in ("/api/v1/status", "/API/v1/Receivers/", "/api/v1/silence", "/api/v1/x")
    ),
]
FRAMEWORK = [
    *(
        Row("GET", path)
        for path in ("/api/v2/", "/api/v2/nope", "/api/v2/Alerts", "/api/v2/alerts/", "/api/v2/%41")
    ),
    *(
        Row("GET", path)
        for path in ("/api/v2/swagger.json", "/API/v2/alerts", "/api/v2/alerts/groups/", "/api/v2/silence/")
    ),
    *(Row("GET", path) for path in ("/api/v2/silence/a/b", "/api/v2/silence/a%2Fb", "/api/v2/silence/%41")),
    *(Row(method, "/api/v2/alerts") for method in ("DELETE", "HEAD", "OPTIONS", "PUT", "PATCH")),
    *(Row(method, "/api/v2/status") for method in ("POST", "DELETE")),
    *(
        Row("PUT", path)
        for path in ("/api/v2/silence/abc", "/api/v2/silences", "/api/v2/nope", "/api/v2/alerts/groups")
    ),
    Row("GET", "/api/v2/alerts", headers=(ORIGIN,)),
    Row("DELETE", "/api/v2/alerts", headers=(ORIGIN,)),
    *(
        Row("OPTIONS", path, headers=headers, new=True)
        for path, headers in (
            ("/api/v2/alerts", (ORIGIN, "Access-Control-Request-Method: POST")),
            ("/api/v2/alerts", (ORIGIN, "Access-Control-Request-Method: DELETE")),
            ("/api/v2/nope", (ORIGIN, "Access-Control-Request-Method: OPTIONS")),
            ("/api/v2/alerts", ("Access-Control-Request-Method: POST",)),
            (
                "/api/v2/alerts",
                (
                    ORIGIN,
                    "Access-Control-Request-Method: POST",
                    "Access-Control-Request-Headers: content-type",
                ),
            ),
            (
                "/api/v2/alerts",
                (
                    ORIGIN,
                    "Access-Control-Request-Method: GET",
                    "Access-Control-Request-Headers: accept,content-type",
                ),
            ),
            (
                "/api/v2/alerts",
                (
                    ORIGIN,
                    "Access-Control-Request-Method: GET",
                    "Access-Control-Request-Headers: content-type,accept",
                ),
            ),
            (
                "/api/v2/alerts",
                (ORIGIN, "Access-Control-Request-Method: GET", "Access-Control-Request-Headers: x-other"),
            ),
            (
                "/api/v2/alerts",
                (
                    ORIGIN,
                    "Access-Control-Request-Method: GET",
                    "Access-Control-Request-Headers: Content-Type",
                ),
            ),
        )
    ),
    *(
        Row("GET", "/api/v2/alerts?filter=none=x", headers=tuple(f"Accept: {accept}" for accept in accepts))
        for accepts in (
            ["text/html"],
            ["application/json;q=0"],
            ["application/*"],
            ["text/html, */*;q=0.1"],
            ["application/json;version=2"],
            ["text/html", "application/json"],
            ["application/json; q=0.0"],
            ["*/*"],
            ["text/*"],
            ["application/json;q=0.5, text/html"],
        )
    ),
    *(
        Row("GET", "/api/v2/alerts?filter=none=x", headers=(f"Accept: {accept}",), new=True)
        for accept in ("", "APPLICATION/JSON")
    ),
    Row("POST", "/api/v2/alerts", "[]", headers=("Accept: text/html",)),
    *(
        Row("POST", "/api/v2/alerts", "[]", content_type=content_type)
        for content_type in (
            None,
            "text/plain",
            "a/b/c",
            "APPLICATION/json; charset=utf-8",
            "application/json; =",
            "application/json;charset",
            "application/json;a=b;a=c",
            "application/json;",
            "application/json,text/plain",
            'application/json;a="x',
            "/json",
            "a<b/c",
            "application/xml; charset=utf-8",
            "application/jsonx",
        )
    ),
    Row("GET", "/api/v2/alerts", "x", content_type="text/plain"),
    Row("GET", "/api/v2/alerts?filter=none=x", "{}"),
    Row("POST", "/api/v2/alerts"),
    Row("POST", "/api/v2/alerts", ""),
    Row("POST", "/api/v2/alerts", " \n"),
    Row("POST", "/api/v2/silences"),
    *(Row(method, f"/api/v2/silence/{UNKNOWN_ID}", new=method == "DELETE") for method in ("GET", "DELETE")),
    *(
        Row("GET", f"/api/v2/silence/{silence_id}", new=new)
        for silence_id, new in (
            ("abc", False),
            (UNKNOWN_ID.replace("-", ""), False),
            (UNKNOWN_ID.upper(), False),
            (UNKNOWN_ID + "/", False),
            (f"%7B{UNKNOWN_ID}%7D", True),
            (f"urn:uuid:{UNKNOWN_ID}", True),
            (UNKNOWN_ID + "0", False),
            (UNKNOWN_ID[:-1] + "g", False),
            ("%C3%A9", False),
            (UNKNOWN_ID.replace("-", "_"), False),
        )
    ),
    Row("DELETE", "/api/v2/silence/abc"),
]
LABELS = '"labels":{"zz":"b"}'
ALERTS = [
    *map(
        body,
        (
            "{",
            "[",
            "x",
            "[}",
            "{}",
            '""',
            "1",
            "true",
            "[1]",
            '["a"]',
            "[[]]",
            "null",
            "nulll",
            "[{}]",
            "nul",
            '"abc',
            "-",
            "[],",
            "[NaN]",
            "[-Infinity]",
        ),
    ),
    *map(body, (" [] ", "[] x", "\ufeff[]", "[1 2]", '{"labels":{"a":"b"}}', "[" * 3000 + "]" * 3000)),
    *(
        body(f'[{{"labels":{labels}}}]')
        for labels in (
            "null",
            "[]",
            '"x"',
            '{"zz":1}',
            '{"zz":null}',
            '{"zz":{}}',
            "{}",
            '{"zz":""}',
            '{"":"x"}',
            '{"":""}',
            '{"zz":true}',
            '{"zz":"\\ud800"}',
            '{"zz":"a\tb"}',
            '{"zz":"\\x"}',
            '{"zz":"\\u12"}',
        )
    ),
    *(
        body(f"[{{{LABELS},{more}}}]")
        for more in (
            '"annotations":null',
            '"annotations":1',
            '"annotations":{"":"x"}',
            '"annotations":{"a":""}',
            '"annotations":{"a":1}',
            '"x":01',
            '"x":1.',
            '"x":[1,2,{"y":null}]',
            '"x":' + "9" * 5000,
            '"x":1e999',
            '"labels":null',
            '"labels":{"yy":"2"}',
            '"LABELS":{"":"b"}',
            '"startsAt":1',
            '"startsAt":"x"',
            '"startsAt":null',
            '"startsAt":""',
            '"startsAt":"2090-01-01T00:00:00Z"',
            '"startsAt":"2090-01-01T00:00:00Z","endsAt":"2089-01-01T00:00:00Z"',
            '"endsAt":"0001-01-01T00:00:00Z"',
            '"EndsAt":"bad"',
            '"startsAt":"2020-01-01t00:00:00Z"',
            '"startsAt":"2020-01-01T00:00:00+01"',
            '"generatorURL":1',
            '"generatorURL":null',
        )
    ),
    *(
        alerts({"labels": {"zz": "b"}, "generatorURL": url})
        for url in (
            "nope",
            "",
            "/path",
            "http://a b/",
            "http://a/%zz",
            "http://a:b/",
            "http://[::1",
            "http://[::1]:9/",
            "a:b",
            "://x",
            "1a:x",
            "http:",
            "http:/",
            "//h/p",
            "/p?q#f",
            "#f",
            "?q",
            "*",
            "http://u:p@h/",
            "http://u@@h/",
            "http://h/\u00fc",
            "http://h/a b",
            "\x7f",
            "http://h\\x",
            "http://%41/",
            "http://h%c3%bc/",
            "mailto:x@y",
            "http://h:/",
            "http://h:99999/",
            "HTTP://H",
            "a.b+c-1://x",
            "http://a_b/",
            "http://\u00fc/",
            "http://[fe80::1%25en0]/",
            "http://h?x=%zz",
            "http://u%zz@h/",
            'http://u"@h/',
            "http://h/<a>&",
            "a b",
            "http://h/\n",
            "x/y:z",
            "/%",
            "//%",
            "http://",
        )
    ),
    *(
        Row("POST", "/api/v2/alerts", json.dumps([{"labels": {"zz": "b"}, "generatorURL": url}]), new=True)
        for url in (
            "http://[zz]/",
            "http://a[b/",
            "http://a]b/",
            "http://[::1]x/",
            "http://[::1%25]/",
            "http://[1.2.3.4]/",
            'http://a<b>"/',
            "http://[::1]:x/",
            "http://[::ffff:1.2.3.4]/",
            "http://[]/",
            "http://[::1%25a%25]/",
            "http://[::1%41]/",
            "http://[[::1]]/",
            "http://a`b/",
            "http://a^b/",
            "http://[1:2/",
            "http://[::1%25%zz]/",
            "http://[::1%25a b]/",
            "http://a%25b/",
            "http://a%7f/",
            "http://a:/x",
            "http://:80/",
            "http://@/",
            "http://u[:x@h/",
            "http://[::1%25a<b]/",
        )
    ),
    body('[{"generatorURL":"x"}]'),
    body('[{"annotations":{"":"x"}},{"labels":{"zz":"b"},"generatorURL":"nope"}]'),
    body('[{"labels":{"zz":"b"},"generatorURL":"nope"},{}]'),
    body('[{"startsAt":"x"}]'),
    body('[{"labels":{"zz":"b"}},{"labels":{"":"x"}},{"labels":{}}]'),
    body('[{"label\u017f":{"zz":"b"}}]'),
    body(b'[{"labels":{"ff":"\xff\xe4\xb8"}}]'),
    Row(
        "POST",
        "/api/v2/alerts",
        '[{"labels":{"zz":"b"},"annotations":{"x\\"\\n\\u0001\u00e9":"c"}}]',
        new=True,
    ),
]
SILENCES = [
    *(
        Row("POST", "/api/v2/silences", text)
        for text in ("null", "{", "[]", '"x"', "{}", '{"id":1}', '{"comment":null}', "true")
    ),
    *(
        silence(**{name: value})
        for name in ("matchers", "startsAt", "endsAt", "createdBy", "comment")
        for value in (..., None, 1, [])
    ),
    *(silence(id=value) for value in ("nope", UNKNOWN_ID, 1, UNKNOWN_ID.upper())),
    *(
        silence(endsAt=value)
        for value in ("", "0001-01-01T00:00:00Z", "2026-01-02T00:00:00Z", "2026-01-01T00:00:00Z", "x")
    ),
    *(silence(startsAt=value) for value in ("x", "2095-01-01T00:00:00Z", "2091-01-01T00:00:00Z")),
    *(silence(annotations=value, new=True) for value in (1, {"a": 1}, [])),
    matchers(),
    *(
        matchers(*items)
        for items in (
            [{}],
            [1],
            [matcher(), {"name": "x"}],
            [matcher(), {"name": "x", "isRegex": True}],
            [{"isRegex": True}],
            [{"isRegex": False, "value": "x"}],
            [matcher("")],
            [matcher(value="")],
            [matcher(value=".*", is_regex=True)],
            [matcher(value="(", is_regex=True)],
            [matcher(value="x|", is_regex=True)],
            [matcher(value="", isEqual=None)],
            [matcher(is_regex=0)],
            [matcher(is_regex=None)],
            [matcher(value=1)],
            [matcher(name=1)],
            [matcher(), matcher(value="(", is_regex=True)],
            [matcher(value=r"\C", is_regex=True)],
            [matcher(value="a{1001}", is_regex=True)],
            [matcher(value="a**", is_regex=True)],
            [matcher(value="[z-a]", is_regex=True)],
            [matcher(value=r"\8", is_regex=True)],
            [matcher(value=")", is_regex=True)],
            [matcher(value="a)|(b", is_regex=True)],
            [matcher(isEqual=1)],
            [matcher(value="", is_regex=True), matcher("c", "")],
        )
    ),
    silence(matchers={}),
    *(
        Row("GET", f"/api/v2/silences?{query}")
        for query in (
            "filter=nope=b",
            "filter=a",
            "filter=a=%22",
            "filter=a=~(",
            "filter=a=b&filter=b",
            "filter=",
            "filter=%zz&filter=none=1",
        )
    ),
    *(
        Row("GET", f"/api/v2/silences?{query}", new=True)
        for query in ("active=false", "active=0&expired=no&pending=off")
    ),
]
QUERIES = [
    *(
        Row("GET", f"/api/v2/{path}?{query}")
        for path in ("alerts", "alerts/groups")
        for query in (
            "receiver=(",
            "receiver=none",
            "receiver=d&receiver=x",
            "filter=a",
            "filter=none=1",
            "filter=a=~[",
            "active=false&silenced=f",
            "active=&active=no",
            "filter=a;b=c",
            "filter=%2",
            "receiver=d|x&filter=none=2",
        )
    ),
    Row("GET", "/api/v2/receivers"),
    Row("GET", "/api/v2/receivers?receiver_matchers=name=d", new=True),
    Row("GET", "/api/v2/receivers?receiver_matchers=name", new=True),
    Row("GET", "/api/v2/alerts?receiver_matchers=x", new=True),
    Row("GET", "/api/v2/alerts/groups?receiver_matchers=x", new=True),
    Row("GET", "/api/v2/alerts?receiver_matchers=name=unused", new=True),
]


@pytest.fixture(scope="module", params=PARTNERS)
def real(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ReferenceAlertmanager]:
    with request.param(tmp_path_factory.mktemp("alertmanager"), CONFIG) as one:
        if one.version < CORS_FLAG_SINCE:
            yield one
            return
    with request.param(tmp_path_factory.mktemp("alertmanager"), CONFIG, more=["--web.cors.origin=.*"]) as one:
        yield one


@pytest.fixture(scope="module")
def ours(real: ReferenceAlertmanager) -> Iterator[int]:
    clock = RealClock()
    options = SiteOptions(BUILD, origins=AllowedOrigins(["*" if real.version < CORS_FLAG_SINCE else ".*"]))
    with ServerThread(make_site(StandIns(clock), options).handle, clock) as server:
        yield server.port


_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z")
_UUID = re.compile(r'"silenceID":"[0-9a-f-]{36}"')
_CUT = (
    re.compile(r'( body from \\"\\" failed, because ).*'),
    re.compile(r"(error parsing regexp: ).*"),
    re.compile(r'(parsing Content-Type header from \\".*\\" failed, because ).*'),
    re.compile(r'(\{"status":"deprecated","error":").*'),
    re.compile(r"(<a href=.*>).*(</a>)"),
    re.compile(r'(\{)"integrations":\[[^]]*\],'),  # which only ours has
)
_OLD_TEXTS = (
    ("invalid silence: matcher set 0: ", "silence invalid: "),
    ("invalid silence: ", "silence invalid: "),
    (" in set 0: ", ": "),
    ("\\n", "; "),
    (',"mutedBy":[]', ""),
    ('"labels":{"name":"d"},', ""),
    ('"labels":{"name":"unused"},', ""),
)


def comparable(answer: Answer, real: ReferenceAlertmanager) -> tuple[int, dict[str, str | None], str]:
    """Status, the headers that matter, and the body, without what differs from run to run."""
    text = _TIME.sub("TIME", answer.text)
    text = _UUID.sub('"silenceID":"ID"', text)
    for pattern in _CUT:
        text = pattern.sub(r"\1", text)
    headers = {name: answer.header(name) for name in HEADERS}
    allow = headers["Allow"]
    if allow and ", " not in allow:
        text = text.replace(allow, ",".join(sorted(allow.split(","))))
        headers["Allow"] = ",".join(sorted(allow.split(",")))
    status = answer.status
    if real.version < (0, 34):
        status = 301 if status == 307 and answer.header("Location") else status
        text = text.replace(',"routeLabels":{}', "")
    if real.is_old:
        headers["Cache-Control"] = None
        for new, old in _OLD_TEXTS:
            text = text.replace(new, old)
    return status, headers, text


@pytest.mark.parametrize(
    "rows",
    [PATHS, FRAMEWORK, ALERTS, SILENCES, QUERIES],
    ids=["paths", "framework", "alerts", "silences", "queries"],
)
def test_the_same_requests_bring_the_same_answers(
    rows: list[Row], real: ReferenceAlertmanager, ours: int
) -> None:
    differences = []
    for row in rows:
        is_about_origins = ORIGIN in row.headers and row.method in ("OPTIONS", "DELETE")
        if (row.new and real.is_old) or (is_about_origins and real.version < CORS_FLAG_SINCE):
            continue
        theirs, mine = (
            comparable(ask(port, row.method, row.target, row.body, row.headers, row.content_type), real)
            for port in (real.port, ours)
        )
        if theirs != mine:
            differences.append(f"{row}\n  theirs {theirs}\n  ours   {mine}")
    assert not differences, "\n".join(differences)


def test_a_generator_url_with_two_ports_is_accepted_as_before_0_35(ours: int) -> None:
    posted = [{"labels": {"zz": "b"}, "generatorURL": "http://a:1:2/"}]
    assert ask(ours, "POST", "/api/v2/alerts", json.dumps(posted)).status == 200


def test_a_listed_alert_looks_the_same(real: ReferenceAlertmanager, ours: int) -> None:
    posted = [
        {
            "labels": {"alertname": "A<", "x": '<&>\u2028\u00fc"\\', "job": name, "none": ""},
            "annotations": {"b": "\t\b\f\x01\x7f", "a": ""},
            "startsAt": "2026-01-02T03:04:05.123987+02:30",
            "endsAt": "2090-01-02T03:04:05-08:00",
            "generatorURL": "http://x/<>?a&b",
        }
        for name in ("q", "p", "r")
    ]
    listed = []
    for port in (real.port, ours):
        assert ask(port, "POST", "/api/v2/alerts", json.dumps(posted)).status == 200
        answers = [ask(port, "GET", "/api/v2/alerts?filter=alertname=A%3C").text]
        groups = partial(ask, port, "GET", "/api/v2/alerts/groups?filter=alertname=A%3C")
        wait_until(lambda groups=groups: groups().text.count('"job"') == 3, "the alerts are not in a group")
        answers.append(groups().text)
        if real.version < (0, 34):
            answers = [text.replace(',"routeLabels":{}', "") for text in answers]
        if real.is_old:
            answers = [text.replace(',"mutedBy":[]', "") for text in answers]
            answers = [text.replace("\\b", "\\u0008").replace("\\f", "\\u000c") for text in answers]
        listed.append([re.sub(r'"updatedAt":"[^"]*"', "", text) for text in answers])
    assert listed[0] == listed[1]
    assert "2026-01-02T03:04:05.123+02:30" in listed[1][0]


def test_silences_live_the_same_life(real: ReferenceAlertmanager, ours: int) -> None:
    """Create, see, change, replace, end: the states and texts agree at each step."""
    lives = []
    for port in (real.port, ours):
        seen: list[object] = []

        def post(port: int = port, seen: list[object] = seen, **changes: object) -> str:
            answer = ask(port, "POST", "/api/v2/silences", silence(**changes).body)
            seen.append(answer.status)
            return json.loads(answer.body)["silenceID"] if answer.status == 200 else answer.text

        def look(silence_id: str, port: int = port, seen: list[object] = seen) -> dict:
            answer = ask(port, "GET", f"/api/v2/silence/{silence_id}")
            shown = json.loads(answer.body)
            seen.append(re.findall(r'"comment":".*?"', answer.text))
            seen.append(
                [list(shown), shown["status"], shown["comment"], shown["matchers"], shown["endsAt"][:4]]
            )
            return shown

        first = post()
        starts_at = look(first)["startsAt"]
        seen.append(post(id=first, startsAt=starts_at, comment="<changed> & so") == first)
        look(first)
        second = post(id=first, startsAt=starts_at, matchers=[matcher("q", "a.b", True, isEqual=False)])
        seen.append(second == first)
        seen += [look(silence_id)["status"] for silence_id in (first, second)]
        pending = post(startsAt="2080-01-01T00:00:00Z", id="")
        look(pending)
        for silence_id in (second, second, pending, pending):
            answer = ask(port, "DELETE", f"/api/v2/silence/{silence_id}")
            seen.append((answer.status, answer.body, answer.header("Content-Type")))
            seen.append(json.loads(ask(port, "GET", f"/api/v2/silence/{silence_id}").body)["status"])
        seen.append(post(id=pending, startsAt="2080-01-01T00:00:00Z") == pending)
        lives.append([item for item in seen if item is not None])
    assert lives[0] == lives[1]


@pytest.mark.parametrize("text", ["[null]", '[{"labels":{"zz":"b"}},null]'])
def test_null_alerts_are_refused_where_the_other_program_breaks(text: str, ours: int) -> None:
    assert ask(ours, "POST", "/api/v2/alerts", text).status == 400


def test_null_matchers_are_refused_where_the_other_program_breaks(ours: int) -> None:
    assert ask(ours, "POST", "/api/v2/silences", silence(matchers=[None]).body).status == 400
