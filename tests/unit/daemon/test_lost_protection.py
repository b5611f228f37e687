"""Neither a restart nor a changed file drops the access rules, the passwords or the client certificates."""

import errno
import json
import re
from pathlib import Path

import pytest

from amfast.model.errors import AmfastError, ConfigError
from amfast.storage.disk import MachineDisk
from amfast.storage.guard_files import GuardFiles, Protection
from tests.support.certificates import Authority
from tests.support.protected_server import hashed
from tests.support.running_node import NOBODY, RunningNode
from tests.support.waiting import until

RULES = "access: {rules: [{anybody: true, may: [reload]}, {users: [ops], may: [send]}]}"
USERS = {"basic_auth_users": {"ops": hashed("secret")}}


@pytest.fixture
def run(tmp_path, monkeypatch, caplog):
    """Run a node on the same folder each time. A file that is None has no flag."""

    def run_with(extra=None, web=None, story=None):
        flags = {}
        for flag, name, text in (("config_extra", "amfast.yml", extra), ("web_config_file", "web.yml", web)):
            if text is not None:
                (tmp_path / name).write_text(text if isinstance(text, str) else json.dumps(text))
                flags[flag] = str(tmp_path / name)

        async def work():
            await node.start(**flags)
            if story:
                await story(node)

        node = RunningNode(tmp_path, monkeypatch, caplog)
        node.run(work)

    return run_with


@pytest.fixture
def certificates(tmp_path):
    authority = Authority(tmp_path)
    certificate, key = map(str, authority.sign("node"))
    return {
        "cert_file": certificate,
        "key_file": key,
        "client_ca_file": str(authority.file),
        "client_auth_type": "RequireAndVerifyClientCert",
    }


def noted(folder):
    return sorted(file.name for file in folder.glob("data/needs-*"))


def do_as_told(refusal):
    for name in re.search("delete (.*) to run", str(refusal.value))[1].split(" and "):
        Path(name).unlink()


@pytest.mark.parametrize(
    ("extra", "web"),
    [(None, None), ("", None), ("silences: {}", None), (None, USERS)],
    ids=["no flag", "empty", "other keys", "passwords"],
)
def test_a_node_that_ran_with_rules_starts_without_them_only_after_the_step_that_it_names(run, extra, web):
    run(RULES)
    for _ in range(2):
        with pytest.raises(ConfigError, match="last ran with access rules") as refusal:
            run(extra, web)
    do_as_told(refusal)
    run(extra, web)


@pytest.mark.parametrize("web", [None, "", "basic_auth_users:", "basic_auth_users: {}"])
def test_a_node_that_ran_with_passwords_does_not_start_without_them(run, web):
    run(web=USERS)
    with pytest.raises(ConfigError, match="last ran with passwords") as refusal:
        run(web=web)
    do_as_told(refusal)
    run(web=web)


def test_neither_rules_nor_optional_certificates_stand_in_for_verified_ones(run, certificates):
    run(web={"tls_server_config": certificates})
    optional = {"tls_server_config": certificates | {"client_auth_type": "VerifyClientCertIfGiven"}}
    for extra, web in ((None, None), (RULES, None), (None, optional)):
        with pytest.raises(ConfigError, match="last ran with verified client certificates"):
            run(extra, web)


def test_new_rules_take_the_place_of_passwords(run, tmp_path):
    run(web=USERS)
    run(RULES)
    assert noted(tmp_path) == ["needs-rules"]


def test_giving_up_the_passwords_beside_rules_does_not_give_up_the_rules(run):
    run(RULES, USERS)
    with pytest.raises(ConfigError, match="last ran with passwords") as refusal:
        run(RULES)
    do_as_told(refusal)
    with pytest.raises(ConfigError, match="last ran with access rules"):
        run()


def test_the_note_is_on_disk_before_the_first_request_is_taken(run, tmp_path):
    async def story(_node):
        assert noted(tmp_path) == ["needs-passwords", "needs-rules"]

    run(RULES, USERS, story)


def test_a_full_disk_takes_the_note(tmp_path):
    class FullDisk(MachineDisk):
        def write(self, _file, _data, /):
            raise OSError(errno.ENOSPC, "No space left on device")

    files = GuardFiles(tmp_path, FullDisk())
    files.save({Protection.RULES}, set())
    assert list(files.read()) == [Protection.RULES]


def test_a_node_that_cannot_note_its_rules_does_not_start(run, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "needs-rules").symlink_to(tmp_path / "nowhere" / "file")
    with pytest.raises(AmfastError, match="cannot write into the data directory"):
        run(RULES)


def test_the_list_in_a_folder_of_the_last_release_counts(run, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "access").write_text("rules\npasswords\n")
    with pytest.raises(ConfigError, match=r"rules .* and passwords .* delete \S+/access to run"):
        run()
    run(RULES, USERS)
    assert noted(tmp_path) == ["needs-passwords", "needs-rules"]
    assert (tmp_path / "data" / "access").read_text() == "rules\npasswords\n"
    with pytest.raises(ConfigError, match="last ran with passwords") as refusal:
        run(RULES)
    do_as_told(refusal)
    run(RULES)
    assert noted(tmp_path) == ["needs-rules"]


def test_new_rules_take_the_place_of_the_passwords_in_that_list_for_good(run, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "access").write_text("passwords\n")
    run(RULES)
    run(RULES)
    assert noted(tmp_path) == ["needs-rules"]


@pytest.mark.parametrize(("extra", "web"), [(RULES, None), (None, USERS)], ids=["rules", "passwords"])
def test_a_reload_writes_a_deleted_note_again_whose_protection_is_still_in_force(run, tmp_path, extra, web):
    async def story(node):
        await node.pass_s(5)
        (name,) = noted(tmp_path)
        (tmp_path / "data" / name).unlink()
        await node.hurried(node.ask("POST", "/-/reload", headers=["Authorization: Basic b3BzOnNlY3JldA=="]))
        await until(lambda: noted(tmp_path) == [name])

    run(extra, web, story)


def test_what_is_added_while_the_node_runs_is_noted_and_passwords_may_go_once_it_has_rules(run, tmp_path):
    async def story(node):
        (tmp_path / "amfast.yml").write_text(RULES)
        await node.reload(NOBODY)
        await until(lambda: noted(tmp_path) == ["needs-rules"])
        for web, files in ((USERS, ["needs-passwords"]), ({"basic_auth_users": {}}, [])):
            (tmp_path / "web.yml").write_text(json.dumps(web))
            await node.pass_s(5)
            await until(lambda files=files: noted(tmp_path) == [*files, "needs-rules"])

    run("", "", story)


@pytest.mark.parametrize("text", ["", "basic_auth_users: {}", "http_server_config: {http2: false}"])
def test_a_running_node_keeps_the_passwords_that_its_file_has_lost(run, tmp_path, text):
    async def story(node):
        (tmp_path / "web.yml").write_text(text)
        await node.pass_s(5)
        assert (await node.ask("GET", "/api/v2/alerts")).status == 401
        assert f"delete {tmp_path}/data/needs-passwords and restart" in node.warnings()

    run(web=USERS, story=story)


def test_a_running_node_keeps_verifying_certificates(run, tmp_path, certificates):
    async def story(node):
        pair = {key: certificates[key] for key in ("cert_file", "key_file")}
        (tmp_path / "web.yml").write_text(json.dumps({"tls_server_config": pair}))
        await node.pass_s(5)
        await until(lambda: "needs-certificates and restart" in node.warnings())

    run(web={"tls_server_config": certificates}, story=story)
