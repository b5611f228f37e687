"""The emulated machine: its power switch, and a shell on it."""

import shutil
import subprocess
import time
from pathlib import Path
from typing import TYPE_CHECKING

from tests.support.programs import Program
from tests.support.waiting import eventually

if TYPE_CHECKING:
    from collections.abc import Callable

    from tests.netns.hosts import Host

BUILT = Path(__file__).parents[2] / "build" / "guest"
HOST_IP, GUEST_IP = "198.18.77.1", "198.18.77.2"
PATIENCE_S = 600.0
"""How long a test waits for what must come about in the guest."""

# The kernel's guards against other tenants of a processor protect nothing here, and are very slow to emulate.
_KERNEL_ARGUMENTS = "root=/dev/vda console=ttyS0 quiet net.ifnames=0 mitigations=off no_timer_check"
_PROCESSORS = 2
"""One emulated processor is about a thirtieth of a real one, and three flooded pods would share it with a kubelet."""
_VOLUME_BYTES = 1 << 30
_POLL_S = 2.0


def patiently[T](poll: Callable[[], T], what: str) -> T:
    """Like `eventually`, for longer, and with pauses that leave the processor to the emulator."""

    def poll_after_pause() -> T:
        time.sleep(_POLL_S)
        return poll()

    return eventually(poll_after_pause, what, PATIENCE_S)


class Guest:
    """It starts from a copy of the disk that was built. Its empty `volumes` are /dev/vdb, /dev/vdc and so on."""

    def __init__(self, host: Host, folder: Path, volumes: int = 0) -> None:
        self._host, self._folder = host, folder
        self._disks = [folder / f"disk-{number}" for number in range(1 + volumes)]
        subprocess.run(["cp", "--sparse=always", BUILT / "disk", self._disks[0]], check=True)
        for volume in self._disks[1:]:
            with volume.open("wb") as file:
                file.truncate(_VOLUME_BYTES)
        shutil.copy(BUILT / "key", folder)
        self._emulator: Program | None = None

    def power_on(self) -> None:
        """Return when the guest has a shell."""
        (kernel,), (initrd,) = (
            (BUILT / "root" / "boot").glob(name) for name in ("vmlinuz-*", "initrd.img-*")
        )
        command = [
            *("qemu-system-x86_64", "-accel", "tcg", "-cpu", "Nehalem", "-m", "3000", "-nodefaults"),
            *("-smp", str(_PROCESSORS)),
            *("-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci"),
            *("-kernel", str(kernel), "-initrd", str(initrd), "-append", _KERNEL_ARGUMENTS),
            *(
                "-netdev",
                f"tap,id=cable,fd={self._host.tap}",
                "-device",
                "virtio-net-pci,netdev=cable,romfile=",
            ),
            *(word for disk in self._disks for word in ("-drive", f"file={disk},format=raw,if=virtio")),
        ]
        self._emulator = Program("guest", command, self._folder, pass_fds=[self._host.tap])
        patiently(lambda: self.attempt("true").returncode == 0, "the guest has a shell")

    def cut_power(self) -> None:
        """What the guest's kernel has not yet handed to its disks is gone."""
        if self._emulator is not None:
            self._emulator.kill()
        subprocess.run(self._ssh("-O", "exit"), cwd=self._folder, capture_output=True, check=False)

    def remove(self) -> None:
        self.cut_power()
        for disk in self._disks:
            disk.unlink()

    def attempt(self, script: str, given: str = "") -> subprocess.CompletedProcess[str]:
        """Run shell commands as root, up to the first that fails. `given` is their standard input."""
        return subprocess.run(
            [*self._ssh(), f"set -e; {script}"],
            cwd=self._folder,
            input=given,
            capture_output=True,
            text=True,
            check=False,
            timeout=PATIENCE_S,
        )

    def run(self, script: str, given: str = "") -> str:
        """The output of shell commands that must succeed."""
        ended = self.attempt(script, given)
        assert ended.returncode == 0, f"{script}\n{ended.stdout}{ended.stderr}"
        return ended.stdout

    def write(self, path: str, text: str) -> None:
        self.run(f"cat >{path}", text)

    def _ssh(self, *words: str) -> list[str]:
        """All commands share one connection, as the emulator takes seconds for a login."""
        options = (
            *(
                "ControlMaster=auto",
                "ControlPath=ssh",
                "ControlPersist=600",
                "ConnectTimeout=10",
                "BatchMode=yes",
            ),
            *("StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=error"),
        )
        named = [f"-o{option}" for option in options]
        return [*self._host.prefix, "ssh", "-F/dev/null", "-ikey", *named, *words, f"root@{GUEST_IP}"]
