"""How ``amfast-tool`` asks a node: what it says when that fails, and what files and the environment change."""

import json
import ssl
import subprocess
import sys
import threading
from collections.abc import Callable, Sequence
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest

from amfast.programs.tool import defaults
from amfast.programs.tool.__main__ import main
from tests.support.answering_server import Answer, Say, Seen, ok, serving
from tests.support.certificates import Authority
from tests.support.waiting import PATIENCE_S

Run = Callable[..., tuple[int, str, str]]


@pytest.fixture
def run(capsysbinary: pytest.CaptureFixture[bytes], monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Run:
    """The tool where nobody has set anything up."""
    for name in ("http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)
    monkeypatch.setattr(defaults, "SYSTEM_DIRECTORY", f"{tmp_path}/etc")
    monkeypatch.setenv("HOME", str(tmp_path))

    def run(*argv: str) -> tuple[int, str, str]:
        status = main(argv)
        output, error = capsysbinary.readouterr()
        return status, output.decode(), error.decode()

    return run


def at(place: str, *words: str) -> Sequence[str]:
    return f"--alertmanager.url=http://{place}", "--no-version-check", "alert", *words


def test_name_and_password_of_the_url_are_sent(run: Run) -> None:
    seen = Seen()
    with serving(seen) as place:
        assert run(*at(f"me:se%20cret@{place}"))[0] == 0
    assert seen[0]["authorization"] == "Basic bWU6c2UgY3JldA=="


def test_requests_are_printed_on_demand_without_the_password(run: Run) -> None:
    with serving(Seen()) as place:
        _, output, error = run("--verbose", *at(f"me:secret@{place}", "High"))
    assert output.startswith("Alertname ")
    assert error == (
        f"GET http://{place}/api/v2/alerts?active=true&inhibited=false&silenced=false&unprocessed=false&acknowledged=true"
        "&filter=alertname%3D%22High%22: 200 OK, 2 bytes\n"
    )


@pytest.mark.parametrize(("is_terminal", "shown"), [(True, "a\\u001b[31mb\tc"), (False, "a\x1b[31mb\tc")])
def test_what_alerts_say_does_not_steer_a_terminal(
    run: Run, monkeypatch: pytest.MonkeyPatch, is_terminal: bool, shown: str
) -> None:
    monkeypatch.setattr(sys.stdout, "isatty", lambda: is_terminal, raising=False)
    status = {"config": {"original": "a\x1b[31mb\tc"}}
    with serving(lambda _: ok(status)) as place:
        assert run(*at(place)[:2], "config")[1] == f"{shown}\n"


def test_many_silences_are_sent_once_each(run: Run, tmp_path: Path) -> None:
    file = tmp_path / "silences.json"
    file.write_text(json.dumps([{"comment": str(number), "status": {}} for number in range(50)]))
    posted = []

    def say(request: BaseHTTPRequestHandler) -> Answer:
        posted.append(json.loads(request.rfile.read(int(request.headers["Content-Length"]))))
        return ok({"silenceID": posted[-1]["comment"]})

    with serving(say) as place:
        status, output, _ = run(*at(place)[:2], "silence", "import", str(file))
    assert status == 0
    assert sorted(output.split(), key=int) == [str(number) for number in range(50)]
    assert sorted(int(one["comment"]) for one in posted) == [*range(50)]
    assert {name for one in posted for name in one} == {"comment"}


def test_the_name_of_the_program_is_that_under_which_it_was_called(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "argv", ["/usr/bin/amtool"])
    assert run("alert")[2].startswith("amtool: error: required flag --alertmanager.url not provided")
    assert run("--version")[1].startswith("amtool, version 0.35.1+amfast.")


def test_a_scheme_may_be_left_out_and_a_path_is_kept(run: Run) -> None:
    seen = Seen()
    with serving(seen) as place:
        assert run(f"--alertmanager.url={place}/am/", "--no-version-check", "alert")[0] == 0
    assert seen[0]["line"].startswith("GET /am/api/v2/alerts?")


def test_a_file_says_how_to_talk_to_the_node(run: Run, tmp_path: Path) -> None:
    (tmp_path / "password").write_text("secret\n")
    file = tmp_path / "http.yml"
    file.write_text(
        "basic_auth: {username: me, password_file: password}\nhttp_headers: {X-Scope: {values: [a, b]}}\n"
    )
    seen = Seen()
    with serving(seen) as place:
        assert run(f"--http.config.file={file}", *at(place))[0] == 0
        status, _, error = run(f"--http.config.file={file}", *at(f"you@{place}"))
    assert seen[0]["authorization"] == "Basic bWU6c2VjcmV0"
    assert seen[0]["x-scope"] == "b"
    assert (status, error) == (
        1,
        "amfast-tool: error: basic authentication and http.config.file are mutually exclusive\n\n",
    )


def test_a_wrong_file_is_refused_with_the_place(run: Run, tmp_path: Path) -> None:
    file = tmp_path / "http.yml"
    file.write_text("basic_aut: {}\n")
    status, _, error = run(f"--http.config.file={file}", *at("127.0.0.1:1"))
    assert status == 1
    assert f"{file}:1:1: " in error


def test_a_node_with_a_certificate_of_its_own_is_trusted_if_the_file_says_so(
    run: Run, tmp_path: Path
) -> None:
    authority = Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("node"))
    file = tmp_path / "http.yml"
    file.write_text("tls_config: {ca_file: authority.pem}\n")
    with serving(Seen(), context) as place:
        url = f"--alertmanager.url=https://{place}"
        assert run(f"--http.config.file={file}", url, "--no-version-check", "alert")[0] == 0
        status, _, error = run(url, "--no-version-check", "alert")
    assert status == 1
    assert "the certificate is not trusted" in error


def test_a_token_is_fetched_once(run: Run, tmp_path: Path) -> None:
    tokens, seen = [], Seen()

    def token(request: BaseHTTPRequestHandler) -> Answer:
        tokens.append(request.path)
        return ok({"access_token": "abc", "token_type": "bearer"})

    file = tmp_path / "http.yml"
    with serving(seen) as place, serving(token) as token_place:
        file.write_text(
            f"oauth2: {{client_id: me, client_secret: secret, token_url: 'http://{token_place}/token'}}\n"
        )
        words = (f"--http.config.file={file}", f"--alertmanager.url=http://{place}", "alert")
        assert run(*words)[0] == 0
    assert [one["authorization"] for one in seen] == ["Bearer abc"] * 2  # the first for the version
    assert tokens == ["/token"]


def test_redirects_are_followed_and_strangers_get_no_password(run: Run) -> None:
    seen = Seen()
    with serving(seen) as target:
        port = target.rpartition(":")[2]

        def elsewhere(request: BaseHTTPRequestHandler) -> Answer:
            return 307, {"Location": f"http://localhost:{port}{request.path}"}, b""

        with serving(elsewhere) as place:
            assert run(*at(f"me:secret@{place}"))[0] == 0
    assert "authorization" not in seen[0]
    assert seen[0]["line"].startswith("GET /api/v2/alerts?active=true")


@pytest.mark.parametrize(("host", "is_followed"), [("127.0.0.1", True), ("localhost", False)])
def test_a_redirect_does_not_leave_tls(run: Run, tmp_path: Path, host: str, *, is_followed: bool) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*Authority(tmp_path).sign("node"))
    file = tmp_path / "http.yml"
    file.write_text("{tls_config: {ca_file: authority.pem}, authorization: {credentials: abc}}")
    safe, plain = Seen(), Seen()

    def moved(request: BaseHTTPRequestHandler) -> Answer:
        if request.path.startswith("/new"):
            return safe(request)
        return 301, {"Location": f"http://{host}:{plain_place.rpartition(':')[2]}/new{request.path}"}, b""

    with serving(plain) as plain_place, serving(moved, context) as place:
        url = f"--alertmanager.url=https://{place}"
        status, _, error = run(f"--http.config.file={file}", url, "--no-version-check", "alert")
    assert not plain
    assert [one["authorization"] for one in safe] == ["Bearer abc"] * is_followed
    assert (status == 0, "redirected from https to http" not in error) == (is_followed, is_followed)


def test_a_server_that_redirects_for_ever_is_left(run: Run) -> None:
    with serving(lambda request: (302, {"Location": request.path}, b"")) as place:
        assert run(*at(place))[2].endswith(f"http://{place} redirected 10 times\n\n")


def test_a_proxy_of_the_environment_is_used_but_not_to_this_machine(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen, direct = Seen(), Seen()
    with serving(seen) as proxy, serving(direct) as place:
        monkeypatch.setenv("HTTP_PROXY", f"http://me:secret@{proxy}")
        assert run(*at("am.invalid:9093"))[0] == 0
        assert run(*at(place))[0] == 0
    assert [one["line"].partition("?")[0] for one in seen] == ["GET http://am.invalid:9093/api/v2/alerts"]
    assert seen[0]["proxy-authorization"] == "Basic bWU6c2VjcmV0"
    assert len(direct) == 1


def test_a_proxy_is_asked_for_a_way_to_tls(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    lines = []

    def refuse(request: BaseHTTPRequestHandler) -> Answer:
        lines.append(request.requestline)
        return 403, {}, b""

    with serving(refuse) as proxy:
        monkeypatch.setenv("https_proxy", proxy)
        status, _, error = run("--alertmanager.url=https://am.invalid", "--no-version-check", "alert")
    assert status == 1
    assert "403" in error
    assert lines[0].startswith("CONNECT am.invalid:443 HTTP/")


WRONG: list[tuple[Say, str]] = [
    (lambda _: (400, {}, b'"no such matcher"'), "no such matcher"),
    (lambda _: (422, {}, b'{"code": 601, "message": "a is wrong"}'), "a is wrong"),
    (lambda _: (502, {}, b"<html>"), "GET /alerts: 502 Bad Gateway"),
    (
        lambda _: (200, {}, b"<html>"),
        "http://{place} does not answer as Alertmanager does: check port and path",
    ),
    (
        lambda _: (200, {}, b"[" * 100_000),
        "http://{place} does not answer as Alertmanager does: check port and path",
    ),
    (
        lambda _: (200, {}, b'[{"labels": 1}]'),
        "the node does not answer as Alertmanager does (KeyError('startsAt'))",
    ),
    (lambda _: (200, {"Content-Length": "9"}, b"[]"), "cannot talk to http://{place}: the answer breaks off"),
]


@pytest.mark.parametrize(("say", "error"), WRONG)
def test_what_goes_wrong_is_said_in_one_line(run: Run, say: Say, error: str) -> None:
    with serving(say) as place:
        assert run(*at(place)) == (1, "", f"amfast-tool: error: {error.format(place=place)}\n\n")


def test_where_nobody_listens_is_said_with_the_address(run: Run) -> None:
    with serving(Seen()) as place:
        pass
    assert run(*at(place))[2] == f"amfast-tool: error: cannot talk to http://{place}: Connection refused\n\n"


def test_a_node_that_does_not_answer_is_left_in_time(run: Run) -> None:
    ended = threading.Event()

    def wait(_request: BaseHTTPRequestHandler) -> Answer:
        ended.wait(PATIENCE_S)
        return ok([])

    with serving(wait) as place:
        status, _, error = run("--timeout=50ms", *at(place))
        ended.set()
    assert (status, error) == (1, f"amfast-tool: error: http://{place} did not answer within 0.05 s\n\n")


@pytest.mark.parametrize(
    ("url", "error"),
    [
        ("ftp://x", "the URL of the node must begin with http:// or https://, not ftp://"),
        ("http://x:y", "the URL of the node is malformed: Port could not be cast to integer value as 'y'"),
    ],
)
def test_a_wrong_url_is_refused(run: Run, url: str, error: str) -> None:
    assert run(f"--alertmanager.url={url}", "alert")[2] == f"amfast-tool: error: {error}\n\n"


@pytest.mark.parametrize(
    ("version", "warning"),
    [
        ("0.34.7+amfast.1", ""),
        ("0.35.1", ""),
        ("", ""),
        (
            "0.25.0",
            "Warning: amfast-tool version (0.35.1) and alertmanager version (0.25.0) are different.\n",
        ),
    ],
)
def test_another_version_is_warned_of(run: Run, version: str, warning: str) -> None:
    def say(request: BaseHTTPRequestHandler) -> Answer:
        return ok({"versionInfo": {"version": version}} if request.path == "/api/v2/status" else [])

    with serving(say) as place:
        status, _, error = run(f"--alertmanager.url=http://{place}", "alert")
    assert (status, error) == (0, warning)


def write(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


def test_the_files_of_amtool_and_of_debians_amtool_are_read_and_the_users_come_first(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CONFIG_HOME", f"{tmp_path}/own")
    monkeypatch.setenv("XDG_CONFIG_DIRS", f"{tmp_path}/first:{tmp_path}/second")
    names = [
        "own/amtool/config.yml",
        ".config/amtool/config.yml",
        ".config/prometheus/amtool.yml",
        "first/amtool/config.yml",
        "etc/amtool/config.yml",
        "etc/prometheus/amtool.yml",
    ]
    seen = Seen()
    with serving(seen) as place:
        for number, name in enumerate([*names, "second/amtool/config.yml"]):
            write(tmp_path / name, f"alertmanager.url: http://{place}/{number}\nversion-check: false\n")
        for name in names:
            assert run("alert")[0] == 0
            (tmp_path / name).unlink()
        assert "--alertmanager.url not provided" in run("alert")[2]
    assert [request["line"].split("/")[1] for request in seen] == [*"012345"]


def test_an_xdg_file_replaces_the_one_at_home_so_that_no_token_goes_to_another_node(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CONFIG_HOME", f"{tmp_path}/staging")
    write(tmp_path / "http.yml", "authorization: {credentials: production}\n")
    write(tmp_path / ".config/amtool/config.yml", f"http.config.file: {tmp_path}/http.yml\n")
    seen = Seen()
    with serving(seen) as place:
        write(tmp_path / "staging/amtool/config.yml", f"alertmanager.url: http://{place}\n")
        run("alert")
    assert seen
    assert "production" not in str(seen)


@pytest.mark.parametrize("variable", ["HOME", "XDG_CONFIG_HOME", "XDG_CONFIG_DIRS"])
def test_a_relative_directory_of_defaults_is_ignored(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    for name in ("here/amtool/config.yml", "here/.config/amtool/config.yml"):
        write(tmp_path / name, "output: wrong\n")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(variable, "here")
    assert "--alertmanager.url not provided" in run("alert")[2]


def test_a_directory_that_cannot_be_searched_is_skipped_but_not_a_file_that_cannot_be_read(
    run: Run, tmp_path: Path
) -> None:
    """Installers close /etc/prometheus to other users. The tests may run as root, whom only a loop of links stops."""
    (tmp_path / "etc/amtool").mkdir(parents=True)
    (tmp_path / "etc/prometheus").symlink_to("prometheus")
    assert "--alertmanager.url not provided" in run("alert")[2]
    (tmp_path / "etc/amtool/config.yml").mkdir()
    assert "could not load config file" in run("alert")[2]


def test_files_say_what_the_command_line_does_not(run: Run, tmp_path: Path) -> None:
    posted = []

    def say(request: BaseHTTPRequestHandler) -> Answer:
        posted.append(json.loads(request.rfile.read(int(request.headers["Content-Length"]))))
        return ok({"silenceID": "x"})

    with serving(say) as place:
        write(
            tmp_path / ".config/amtool/config.yml",
            "author: me\nversion-check: false\ncomment_required: false\nnothing: 1\n",
        )
        write(
            tmp_path / "etc/amtool/config.yml",
            f"author: you\ncomment: why\nalertmanager.url: http://{place}\n",
        )
        assert run("silence", "add", "a=b")[:2] == (0, "x\n")
        assert run("silence", "add", "a=b", "--author=she", "--comment=")[:2] == (0, "x\n")
    assert [(silence["createdBy"], silence["comment"]) for silence in posted] == [("me", "why"), ("she", "")]


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("- a\n", "could not load config file: {file}: write one line for each flag, as name: value"),
        ("a: {b: c}\n", "could not load config file: {file}: write one line for each flag, as name: value"),
        (
            "output: yaml\n",
            "Invalid value for output of the configuration file: 'yaml' is not one of 'simple', 'extended', 'json'.",
        ),
        (
            "verbose: maybe\n",
            "Invalid value for verbose of the configuration file: 'maybe' is not a valid boolean. "
            "Recognized values: , 0, 1, f, false, n, no, off, on, t, true, y, yes",
        ),
    ],
)
def test_a_wrong_file_of_flags_is_named(run: Run, tmp_path: Path, text: str, error: str) -> None:
    file = tmp_path / "etc/amtool/config.yml"
    write(file, text)
    assert run("alert")[2] == f"amfast-tool: error: {error.format(file=file)}\n\n"
    assert run("alert", "--help")[0] == 0


def test_the_help_shows_nothing_from_the_files(run: Run, tmp_path: Path) -> None:
    (tmp_path / "etc.yml").write_text("alertmanager.url: http://ada:SECRET@am\ndate.format: SECRET\n")
    assert "SECRET" not in run("silence", "add", "--help")[1]


def test_a_misspelt_expression_is_no_alertname(run: Run) -> None:
    """Amtool adds a silence for an alert of that name, which nobody has."""
    with serving(Seen()) as place:
        status, _, error = run(*at(place)[:2], "silence", "add", "alertname=~High(", "--comment=why")
    assert status == 1
    assert "error parsing regexp: missing closing ): " in error


LOADED = """
import sys
from amfast.programs.tool.__main__ import main

main()
print(sys.modules.keys() & {*sys.argv[-1].split(",")})
"""


@pytest.mark.usefixtures("run")
def test_a_call_loads_no_more_than_it_needs() -> None:
    heavy = "amfast.config,amfast.daemon,amfast.template,yaml"
    with serving(Seen()) as place:
        command = [sys.executable, "-c", LOADED, *at(place), heavy]
        done = subprocess.run(command, capture_output=True, text=True, check=True)
    assert done.stdout.splitlines()[-1] == "set()"


@pytest.mark.parametrize(
    ("command", "code", "text", "said"),
    [
        ("ack Down", "unknownPath", "other words", "this node has no acknowledgements"),
        ("ack Down", "onlyMuted", "an active alert was not found", "an active alert was not found"),
        ("silence skip x", "unknownSeries", "other words", "cannot skip x: other words"),
        ("ack Down", "", "path /api/v2/acknowledgements was not found", "this node has no acknowledgements"),
        ("silence skip x", "", "path /api/v2/series/skip was not found", "this node cannot skip"),
    ],
)
def test_the_wording_of_an_error_counts_only_if_the_node_gives_no_code(
    run: Run, command: str, code: str, text: str, said: str
) -> None:
    refusal = 404, {"Amfast-Error": code} if code else {}, json.dumps(text).encode()

    def say(request: BaseHTTPRequestHandler) -> Answer:
        request.rfile.read(int(request.headers.get("Content-Length", 0)))
        return refusal if request.command == "POST" else ok([])

    with serving(say) as host:
        status, _, errors = run(f"--alertmanager.url=http://{host}", "--no-version-check", *command.split())
    assert status == 1
    assert said in errors
