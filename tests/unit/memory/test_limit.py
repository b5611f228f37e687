"""The node finds its limit in the kernel's files, which these tests write themselves."""

import os
from mmap import PAGESIZE
from types import SimpleNamespace

import pytest

from amfast.cli.values import parse_memory_limit
from amfast.memory.limit import KernelMemory, MemoryLimit
from amfast.model.errors import AmfastError

MIB = 1 << 20
OWN = 63 * MIB
MACHINE = {
    "proc/self/statm": f"90000 {(OWN + 30 * MIB) // PAGESIZE} {30 * MIB // PAGESIZE} 700 0 40000 0\n",
    "proc/meminfo": f"MemTotal: {8 << 20} kB\nMemFree: 1000 kB\nMemAvailable: {6 << 20} kB\nSwapTotal: 900000 kB\n",
}
V2_MOUNT = "30 25 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
V2_STAT = (
    f"anon {70 * MIB}\nfile {150 * MIB}\nshmem {23 * MIB}\nslab_reclaimable {9 * MIB}\npagetables {MIB}\n"
)


def machine(root, files):
    for name, text in (MACHINE | files).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def container(root, limit=str(256 * MIB)):
    files = {"proc/self/cgroup": "0::/\n", "proc/self/mountinfo": V2_MOUNT}
    return machine(
        root, files | {"sys/fs/cgroup/memory.max": f"{limit}\n", "sys/fs/cgroup/memory.stat": V2_STAT}
    )


def test_the_process_counts_its_heap_but_no_files(tmp_path):
    assert KernelMemory(root=machine(tmp_path, {})).own_bytes() == OWN


def test_in_a_container_other_processes_count_and_the_cache_of_files_does_not(tmp_path):
    assert KernelMemory(root=container(tmp_path)).limit() == MemoryLimit(256 * MIB, 31 * MIB, "its cgroup")


def test_a_limit_that_changes_is_read_anew(tmp_path):
    memory = KernelMemory(root=container(tmp_path, "max"))
    assert memory.limit().source == "the machine"
    container(tmp_path, str(128 * MIB))
    assert memory.limit().limit_bytes == 128 * MIB


@pytest.mark.parametrize("file", ["memory.max", "memory.high"])
def test_the_limit_of_a_parent_counts_if_it_is_lower_and_its_other_units_do_not(tmp_path, file):
    files = {
        "proc/self/cgroup": "0::/system.slice/amfast.service\n",
        "proc/self/mountinfo": V2_MOUNT,
        "sys/fs/cgroup/system.slice/amfast.service/memory.max": str(512 * MIB),
        "sys/fs/cgroup/system.slice/amfast.service/memory.stat": f"anon {OWN}\n",
        f"sys/fs/cgroup/system.slice/{file}": str(400 * MIB),
        "sys/fs/cgroup/system.slice/memory.stat": f"anon {300 * MIB + OWN}\n",
    }
    assert KernelMemory(root=machine(tmp_path, files)).limit() == (400 * MIB, 0, "its cgroup")


@pytest.mark.parametrize(
    ("mounted", "folder"), [("/", "docker/4f2a/"), ("/docker/4f2a", ""), ("/another/name", "")]
)
def test_version_1_is_found_on_a_host_and_in_a_container(tmp_path, mounted, folder):
    files = {
        "proc/self/cgroup": "5:cpu,cpuacct:/other\n4:memory:/docker/4f2a\n0::/\n",
        "proc/self/mountinfo": (
            "37 36 0:33 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu,cpuacct\n"
            f"40 36 0:36 {mounted} /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n"
            "46 36 0:42 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
        ),
        f"sys/fs/cgroup/memory/{folder}memory.limit_in_bytes": "9223372036854771712\n",
        f"sys/fs/cgroup/memory/{folder}memory.stat": (
            f"total_cache {99 * MIB}\nhierarchical_memory_limit {256 * MIB}\n"
            f"total_rss {50 * MIB}\ntotal_shmem {23 * MIB}\n"
        ),
    }
    assert KernelMemory(root=machine(tmp_path, files)).limit() == (256 * MIB, 10 * MIB, "its cgroup")


def test_a_container_with_several_units_counts_them_all(tmp_path):
    (container(tmp_path) / "proc/self/cgroup").write_text("0::/system.slice/amfast.service\n")
    assert KernelMemory(root=tmp_path).limit() == (256 * MIB, 31 * MIB, "its cgroup")


def test_without_a_cgroup_the_limit_is_all_of_the_machine_whatever_its_neighbours_and_its_swap(tmp_path):
    assert KernelMemory(root=machine(tmp_path, {})).limit() == (8192 * MIB, 0, "the machine")


def test_the_machines_memory_is_known_where_a_sandbox_hides_meminfo(tmp_path):
    (machine(tmp_path, {}) / "proc/meminfo").unlink()
    assert KernelMemory(root=tmp_path).limit() == (os.sysconf("SC_PHYS_PAGES") * PAGESIZE, 0, "the machine")


def test_the_machines_memory_is_not_guessed_where_a_sandbox_rejects_sysinfo_too(tmp_path, monkeypatch):
    monkeypatch.setattr("ctypes.CDLL", lambda _name: SimpleNamespace(sysinfo=lambda _answer: -1))
    (machine(tmp_path, {}) / "proc/meminfo").unlink()
    assert KernelMemory(root=tmp_path).limit() is None


def test_the_flag_counts_only_if_it_is_the_lowest(tmp_path):
    assert KernelMemory(20_000 * MIB, machine(tmp_path, {})).limit().source == "the machine"
    assert KernelMemory(128 * MIB, container(tmp_path)).limit().source == "--memory.limit"
    assert KernelMemory(512 * MIB, container(tmp_path)).limit().source == "its cgroup"


def test_under_gvisor_the_node_measures_itself_and_finds_the_limit_of_its_container(tmp_path):
    files = {
        "proc/self/statm": f"90000 {OWN // PAGESIZE} 0 0 0 0 0\n",
        "proc/self/cgroup": "4:memory:/\n",
        "proc/self/mountinfo": "40 36 0:36 / /sys/fs/cgroup/memory rw - cgroup none rw,memory\n",
        "sys/fs/cgroup/memory/memory.limit_in_bytes": f"{128 * MIB}\n",
    }
    memory = KernelMemory(root=machine(tmp_path, files))
    assert (memory.own_bytes(), memory.limit()) == (OWN, (128 * MIB, 0, "its cgroup"))


@pytest.mark.parametrize("statm", ["", "0 0 0 0 0 0 0\n"])
def test_a_node_that_cannot_measure_itself_has_no_limit_even_with_the_flag(tmp_path, statm):
    assert KernelMemory(128 * MIB, machine(tmp_path, {"proc/self/statm": statm})).limit() is None
    assert KernelMemory(128 * MIB, tmp_path / "nothing").limit() is None


@pytest.mark.parametrize(
    "text",
    ["", "\n\n", "0", "a:b", "a b - cgroup2", "- - -", "² ³ ⁴", "anon ²", "9" * 5000, "\0"],
    ids=range(10),
)
@pytest.mark.parametrize(
    "file",
    [
        *MACHINE,
        "proc/self/cgroup",
        "proc/self/mountinfo",
        "sys/fs/cgroup/memory.max",
        "sys/fs/cgroup/memory.stat",
    ],
)
def test_nothing_that_the_kernel_shows_stops_a_start(tmp_path, file, text):
    (container(tmp_path) / file).write_text(text)
    limit = KernelMemory(root=tmp_path).limit()
    assert limit is None or limit.limit_bytes in (256 * MIB, 8192 * MIB)


def test_the_files_of_this_kernel_can_be_read():
    memory = KernelMemory()
    assert 5 * MIB < memory.own_bytes() < memory.limit().limit_bytes


@pytest.mark.parametrize("text", ["256MiB", "256Mi", "256M", "256mb", "256 MiB", "0.25G", str(256 * MIB)])
def test_the_flag_takes_the_spellings_of_kubernetes_and_systemd(text):
    assert parse_memory_limit(text) == 256 * MIB


@pytest.mark.parametrize("text", ["256", "-1", "", "80%", "1e9", "MiB"])
def test_a_limit_without_a_unit_or_a_number_is_refused(text):
    with pytest.raises(AmfastError, match="not a size such as 256MiB"):
        parse_memory_limit(text)
