"""Files of keys, tokens and certificates that are replaced while somebody is notified."""

from collections.abc import Callable, Mapping
from pathlib import Path

import pytest

from amfast.client.http import Answer
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.file_retry import FileRetry
from tests.support.alert_restarts import Life, People
from tests.support.alerts import alert
from tests.support.http import notify
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route: {{receiver: r, group_wait: 30s, group_interval: 1h}}
receivers: [{{name: r, {0}}}]
"""


class Guard(People):
    """Accepts only requests with the token that is valid now."""

    word = "new"

    async def request(self, method: str, url: str, *, body: bytes, **options: object) -> Answer:
        config = options["config"]
        file = config.authorization.credentials_file  # type: ignore[attr-defined]
        token = Path(file).read_text()
        await self._clock.sleep(0.01)
        if token != self.word:
            return Answer(401, b"", {})
        return await super().request(method, url, body=body, **options)


def delivered_at(
    folder: Path, config: str, changes: Mapping[float, Callable[[], object]], people: type[People] = People
) -> list[float]:
    """Return when an alert was delivered, while the files are changed at given times."""

    async def main(clock: VirtualClock) -> list[float]:
        receiver = people(clock)
        life = await Life(folder, receiver, clock, CONFIG.format(config.format(folder))).start()
        life.post(alert(i="1", ends=9000))
        for at_s, change in changes.items():
            await clock.sleep(at_s - clock.elapsed_s)
            change()
        await clock.sleep(100)
        await life.stop()
        return [at_s for at_s, *_ in receiver.news()]

    return run_virtual(main)


URL_IN_FILE = "webhook_configs: [{{url_file: {0}/file}}]"
TOKEN_IN_FILE = (
    "webhook_configs: [{{url: 'http://h/', http_config: {{authorization: {{credentials_file: {0}/file}}}}}}]"
)


@pytest.mark.parametrize("empty", [False, True], ids=["missing", "empty"])
def test_a_file_that_is_not_there_for_a_moment_is_read_a_moment_later(tmp_path: Path, empty: bool) -> None:
    file = tmp_path / "file"
    file.write_text("http://h/")
    take_away = (lambda: file.write_text("")) if empty else file.unlink
    assert delivered_at(tmp_path, URL_IN_FILE, {29: take_away, 31: lambda: file.write_text("http://h/")}) == [
        pytest.approx(31, abs=1)
    ]


@pytest.mark.parametrize("first", ["", "old"])
def test_an_attempt_that_is_refused_with_a_token_that_is_being_replaced_tries_again(
    tmp_path: Path, first: str
) -> None:
    file = tmp_path / "file"
    file.write_text(first)
    change = {30.005 if first else 31: lambda: file.write_text("new")}
    assert delivered_at(tmp_path, TOKEN_IN_FILE, change, Guard) == [pytest.approx(31, abs=1)]


def test_an_attempt_that_is_refused_with_a_token_that_stays_gives_up(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    file = tmp_path / "file"
    file.write_text("old")
    assert delivered_at(tmp_path, TOKEN_IN_FILE, {40: lambda: file.write_text("new")}, Guard) == []
    (failed,) = (vars(one)["attrs"]["err"] for one in caplog.records if "next interval" in one.message)
    assert failed.startswith("unexpected status code 401 (see ")


def test_the_log_names_the_file(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    file = tmp_path / "file"
    file.write_text("")
    delivered_at(tmp_path, TOKEN_IN_FILE, {40: lambda: file.write_text("new")}, Guard)
    (trying,) = (vars(one)["attrs"]["err"] for one in caplog.records if "trying again" in one.message)
    assert trying.startswith("unexpected status code 401")
    assert trying.endswith(f" ({file} is empty)")


def test_a_long_wait_because_of_an_old_password_ends_when_it_is_replaced(tmp_path: Path) -> None:
    """A mail server that refuses the password is otherwise left alone for minutes."""

    class Refusing:
        kind, index, send_resolved = "email", 0, True

        def __init__(self, *, replaces: bool) -> None:
            self.replaces = replaces

        async def notify(self, _notification: Notification) -> None:
            if self.replaces:
                file.write_text("the new password")
            raise NotifyError("wrong password", retry=True, reason="authError", after_s=300)

    file = tmp_path / "file"
    file.write_text("old")
    for replaces, after_s, text in (
        (False, 300, "wrong password"),
        (True, 0, f"wrong password ({file} has changed meanwhile)"),
    ):
        with pytest.raises(NotifyError) as caught:
            notify(FileRetry(Refusing(replaces=replaces), [str(file)]), alert(i="1"))
        assert (str(caught.value), caught.value.retry, caught.value.after_s) == (text, True, after_s)
