"""The node finds its limit in the kernel's files, which these tests write themselves."""

import pytest

from amfast.cli.values import parse_memory_limit
from amfast.memory.limit import KernelMemory, MemoryLimit
from amfast.model.errors import AmfastError

MIB = 1 << 20
OWN = 63 * MIB
MACHINE = {
    "proc/self/status": "Name:\tamfast 2\nRssAnon:\t 40960 kB\nRssFile:\t 30000 kB\nRssShmem:\t 23552 kB\nGroups:\n",
    "proc/meminfo": f"MemTotal: {8 << 20} kB\nMemFree: 1000 kB\nMemAvailable: {6 << 20} kB\nSwapTotal: 0 kB\n",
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


def test_the_process_counts_its_heap_and_its_shared_memory_but_no_files(tmp_path):
    assert KernelMemory(root=machine(tmp_path, {})).own_bytes() == OWN


def test_in_a_container_other_processes_count_and_the_cache_of_files_does_not(tmp_path):
    assert KernelMemory(root=container(tmp_path)).limit() == MemoryLimit(256 * MIB, 31 * MIB, "its cgroup")


def test_a_limit_that_changes_is_read_anew(tmp_path):
    memory = KernelMemory(root=container(tmp_path, "max"))
    assert memory.limit().source == "the machine"
    container(tmp_path, str(128 * MIB))
    assert memory.limit().limit_bytes == 128 * MIB


@pytest.mark.parametrize("file", ["memory.max", "memory.high"])
def test_the_limit_of_a_parent_counts_if_it_leaves_less(tmp_path, file):
    files = {
        "proc/self/cgroup": "0::/system.slice/amfast.service\n",
        "proc/self/mountinfo": V2_MOUNT,
        "sys/fs/cgroup/system.slice/amfast.service/memory.max": str(512 * MIB),
        "sys/fs/cgroup/system.slice/amfast.service/memory.stat": f"anon {OWN}\n",
        f"sys/fs/cgroup/system.slice/{file}": str(1024 * MIB),
        "sys/fs/cgroup/system.slice/memory.stat": f"anon {700 * MIB + OWN}\n",
    }
    assert KernelMemory(root=machine(tmp_path, files)).limit() == (1024 * MIB, 700 * MIB, "its cgroup")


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


def test_without_a_cgroup_the_node_may_have_what_the_machine_has_left(tmp_path):
    limit = KernelMemory(root=machine(tmp_path, {})).limit()
    assert (limit.source, limit.capacity_bytes) == ("the machine", 6 * 1024 * MIB + OWN)


def test_the_flag_takes_the_place_of_the_machine_but_cannot_outbid_the_kernel(tmp_path):
    assert KernelMemory(20_000 * MIB, machine(tmp_path, {})).limit() == (20_000 * MIB, 0, "--memory.limit")
    assert KernelMemory(128 * MIB, container(tmp_path)).limit().source == "--memory.limit"
    assert KernelMemory(512 * MIB, container(tmp_path)).limit().source == "its cgroup"


def test_a_system_without_these_files_has_no_limit(tmp_path):
    assert KernelMemory(root=tmp_path).limit() is None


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
