"""A restart does not drop the access rules unnoticed."""

import pytest

from amfast.model.errors import ConfigError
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
