"""A restart does not drop the access rules or the passwords unnoticed."""

import pytest

from amfast.model.errors import ConfigError
from tests.support.protected_server import hashed
from tests.support.running_node import NOBODY, RunningNode
from tests.support.waiting import until

RULES = "access: {rules: [{anybody: true, may: [send, reload]}]}"


@pytest.fixture
def run(tmp_path, monkeypatch, caplog):
    """Run a node on the same folder each time, and return whether it has warned of lost rules."""
    file, note = tmp_path / "amfast.yml", tmp_path / "data" / "access"

    def run_with(extra, reloaded=None):
        async def work():
            file.write_text(extra or "")
            await node.start(config_extra="" if extra is None else str(file))
            if reloaded:
                file.write_text(reloaded)
                await node.reload(NOBODY)
            await until(lambda: (note.exists() and bool(note.read_text())) == (RULES in (extra, reloaded)))

        caplog.clear()
        node = RunningNode(tmp_path, monkeypatch, caplog)
        node.run(work)
        return "last ran with access rules" in node.warnings()

    return run_with


def test_a_file_without_keys_stops_every_start_after_a_run_with_rules(run):
    assert not run("", reloaded=RULES)
    for extra in ("", "# Rules\n", "---\n", "{}"):
        with pytest.raises(ConfigError, match="has no keys"):
            run(extra)
    assert not run(RULES)


@pytest.mark.parametrize("extra", [None, "silences: {}"])
def test_any_other_loss_of_the_rules_is_warned_of_once(run, extra):
    assert [run(RULES), run(extra), run("")] == [False, True, False]


def test_a_start_without_the_passwords_of_the_last_run_is_warned_of_once(tmp_path, monkeypatch, caplog):
    file, note = tmp_path / "web.yml", tmp_path / "data" / "access"
    users, cut = f"basic_auth_users: {{ops: {hashed('secret')}}}", "basic_auth_users:"

    def warns(first, later):
        async def work():
            file.write_text(first)
            await node.start(web_config_file=str(file))
            file.write_text(later)
            await node.ask("GET", "/-/ready")
            await until(lambda: (note.exists() and bool(note.read_text())) == (users in (first, later)))

        caplog.clear()
        node = RunningNode(tmp_path, monkeypatch, caplog)
        node.run(work)
        return "last ran with passwords" in node.warnings()

    assert [warns("", users), warns(users, cut), warns(cut, cut), warns(cut, cut)] == [
        False,
        False,
        True,
        False,
    ]
