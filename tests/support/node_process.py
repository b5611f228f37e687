"""The one way in which tests start a real node, be it amfast or Alertmanager."""

from collections.abc import Sequence
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, Self

from tests.support.ports import free_port
from tests.support.programs import AMFAST, Program
from tests.support.waiting import PATIENCE_S, wait_until

NOBODY = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"


class NodeProcess(Program):
    """A node without a cluster, on a free port, that has its configuration, its data and its log in a folder.

    `flags` replace the usual ones of the same name. A `config` of None leaves the file as it is.
    `with` waits until the node is ready, and stops it at the end.
    """

    def __init__(
        self,
        folder: Path,
        *flags: str,
        config: str | None = NOBODY,
        command: Sequence[str] = AMFAST,
        name: str = "node",
        **options: Any,
    ) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.config_file = folder / "alertmanager.yml"
        if config is not None:
            self.config_file.write_text(config)
        given = dict(flag.partition("=")[::2] for flag in flags)
        self.address = given.get("--web.listen-address") or f"127.0.0.1:{free_port()}"
        self.port, self.url = int(self.address.rpartition(":")[2]), f"http://{self.address}"
        self._is_plain = given.keys().isdisjoint({"--web.config.file", "--web.systemd-socket"})
        usual = {
            "--config.file": self.config_file,
            "--storage.path": folder / "data",
            "--web.listen-address": self.address,
            "--cluster.listen-address": "",
        }
        others = [f"{flag}={value}" for flag, value in usual.items() if flag not in given]
        super().__init__(name, [*command, *others, *flags], folder, **options)

    def wait_ready(self) -> None:
        """A node that does not get ready is killed. Of one that plain HTTP may not reach, the log is believed."""
        try:
            if self._is_plain:
                wait_until(self._is_ready, f"{self.name} does not get ready")
            else:
                self.wait_logged("TLS is ")
        except BaseException:
            self.kill()
            raise

    def _is_ready(self) -> bool:
        assert self.is_running, f"{self.name} ended by itself:\n{self.log_tail}"
        with closing(HTTPConnection(self.address, timeout=PATIENCE_S)) as connection:
            try:
                connection.request("GET", "/-/ready")
                with connection.getresponse() as answer:
                    answer.read()
                    return answer.status == 200
            except OSError:
                return False

    def __enter__(self) -> Self:
        self.wait_ready()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
