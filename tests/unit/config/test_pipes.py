"""A configuration may come from a pipe, which gives its content only once."""

import os
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from amfast.config import files
from amfast.config.load import load
from amfast.daemon.file_watch import FileWatch
from amfast.model.errors import ConfigError

TEXT = "route: {receiver: %s}\nreceivers: [{name: a}, {name: b}]\n"


@pytest.fixture
def pipe() -> Iterator[str]:
    """The name that a shell gives to ``<(…)``, after the writer has ended."""
    reader, writer = os.pipe()
    os.write(writer, (TEXT % "a").encode())
    os.close(writer)
    yield f"/dev/fd/{reader}"
    os.close(reader)


@pytest.fixture
def fifo(tmp_path: Path) -> Path:
    os.mkfifo(tmp_path / "am.yml")
    return tmp_path / "am.yml"


def test_a_reload_keeps_what_the_pipe_gave(pipe: str) -> None:
    first = load(pipe)
    assert first.route.receiver == "a"
    assert load(pipe, earlier=first) is first


def test_a_command_may_read_a_pipe_twice(pipe: str) -> None:
    assert load(pipe).hash == load(pipe).hash


def test_a_reload_takes_a_changed_amfast_yml_beside_a_pipe(pipe: str, tmp_path: Path) -> None:
    extra = tmp_path / "amfast.yml"
    extra.write_text("")
    first = load(pipe, extra=extra)
    extra.write_text("# changed")
    second = load(pipe, extra=extra, earlier=first)
    assert (second.hash, second.hash_of_both != first.hash_of_both) == (first.hash, True)


def test_a_start_and_a_reload_wait_for_the_writer_of_a_named_pipe(fifo: Path) -> None:
    config = None
    with ThreadPoolExecutor() as threads:
        for receiver in "ab":
            loading = threads.submit(load, fifo, earlier=config)
            fifo.write_text(TEXT % receiver + "#" * 200_000)
            config = loading.result()
            assert config.route.receiver == receiver


def test_a_reload_takes_new_content_of_a_named_pipe(fifo: Path, pipe: str) -> None:
    holder = os.open(fifo, os.O_RDONLY | os.O_NONBLOCK)
    fifo.write_text(TEXT % "b")
    assert load(fifo, earlier=load(pipe)).route.receiver == "b"
    os.close(holder)


def test_a_reload_fails_if_a_named_pipe_gets_no_writer(
    fifo: Path, pipe: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(files, "_PIPE_WAIT_S", 0)
    with pytest.raises(ConfigError, match="no writer of the pipe has finished"):
        load(pipe, extra=fifo, earlier=load(pipe))


def test_a_reload_fails_if_the_writer_of_a_named_pipe_writes_nothing(fifo: Path) -> None:
    with ThreadPoolExecutor() as threads:
        start = threads.submit(load, fifo)
        fifo.write_text(TEXT % "a")
        reload = threads.submit(load, fifo, earlier=start.result())
        fifo.write_text("")
        with pytest.raises(ConfigError, match="nothing was written to the pipe"):
            reload.result()


def test_a_reload_fails_if_the_writer_does_not_finish(
    fifo: Path, pipe: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(files, "_PIPE_WAIT_S", 0)
    writer = os.open(fifo, os.O_RDWR)
    os.write(writer, (TEXT % "b").encode())
    with pytest.raises(ConfigError, match="no writer of the pipe has finished"):
        load(fifo, earlier=load(pipe))
    os.close(writer)


def test_a_write_to_a_pipe_is_no_change_for_the_watcher(fifo: Path) -> None:
    watch = FileWatch(fifo)
    os.utime(fifo, (1, 1))
    assert [watch.changed(), watch.changed()] == [False, False]
