"""``amfast-tool replay`` runs without the features of ``--enable-feature``."""

from tests.unit.programs.replay.pasts import CONFIG, Replay, change, silence, until


def test_a_replay_counts_no_second_notification_after_a_mute(tool: Replay) -> None:
    past = change(0, "Disk"), silence('{alertname="Disk"}', 120, 720), until(1800)
    to_mail = CONFIG.replace("receiver: team", "receiver: mail")
    _status, out = tool(to_mail, *past, flags=("--enable-feature=muted-alerts-in-nflog",))
    assert "mail/email[0]: 0 notifications, 1 with this file" in out, out
