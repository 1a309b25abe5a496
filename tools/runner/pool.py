# SPDX-License-Identifier: BSD-3-Clause
"""One pool for all tests. Each job runs in a process of its own.

As many tests as there are processors always run. Many tests mostly wait, so while the processors
are idle further ones start, one for each look at the load. No test has to say whether it waits."""
import contextlib
import multiprocessing
import multiprocessing.connection
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable, Generator, Iterable, Iterator
from typing import Any, TypeVar

EXTRA_MAX = 10  # tests beyond the number of processors
IDLE_SHARE_MIN = 0.1
LOOK_S = 0.2

Job = TypeVar("Job")
Outcome = TypeVar("Outcome")


def processors() -> list[int]:
    if hasattr(os, "sched_getaffinity"):
        return sorted(os.sched_getaffinity(0))
    return list(range(os.cpu_count() or 1))


class Load:
    """Watches the processors that this process may use."""

    def __init__(self) -> None:
        self.names = {f"cpu{number}" for number in processors()}
        self.looked = time.monotonic()
        self.ticks = self._ticks()

    def _ticks(self) -> tuple[int, int]:
        """Idle ticks and all ticks, or zeros where the system does not tell."""
        try:
            lines = pathlib.Path("/proc/stat").read_text().splitlines()
        except OSError:
            return 0, 0
        rows = [list(map(int, row[1:9])) for row in map(str.split, lines) if row[0] in self.names]
        return sum(row[3] + row[4] for row in rows), sum(sum(row) for row in rows)

    def has_room(self) -> bool:
        """Whether they were idle since the last look; False until the next look is due."""
        if time.monotonic() - self.looked < LOOK_S:
            return False
        before, self.ticks, self.looked = self.ticks, self._ticks(), time.monotonic()
        return self.ticks[0] - before[0] >= IDLE_SHARE_MIN * (self.ticks[1] - before[1])


@contextlib.contextmanager
def busy(count: int) -> Iterator[None]:
    """Keeps |count| processes spinning. They end by themselves if the caller is killed."""
    loop = f"import os\nwhile os.getppid() == {os.getpid()}: sum(range(100000))"
    spinners = [subprocess.Popen([sys.executable, "-c", loop], start_new_session=True)
                for _ in range(count)]
    try:
        yield
    finally:
        for spinner in spinners:
            spinner.kill()
            spinner.wait()


def start(work: Callable[[Job], Outcome], job: Job) -> Any:
    """Returns the pipe on which the outcome comes."""
    context = multiprocessing.get_context("fork")
    reader, writer = context.Pipe(duplex=False)
    with writer:
        context.Process(target=lambda: writer.send(work(job))).start()
    return reader


def run(jobs: Iterable[Job], work: Callable[[Job], Outcome], width: int,
        has_room: Callable[[], bool]) -> Generator[Outcome, None, None]:
    """Starts |jobs| in their order, |width| at a time or more, and yields each outcome. If it is
    closed early, the jobs that run get SIGTERM, and it waits for them."""
    waiting = list(jobs)[::-1]
    running: list[Any] = []
    try:
        while waiting or running:
            wanted = max(width, min(len(running) + has_room(), width + EXTRA_MAX))
            while waiting and len(running) < wanted:
                running.append(start(work, waiting.pop()))
            done: list[Any] = multiprocessing.connection.wait(running, LOOK_S)
            for pipe in done:
                running.remove(pipe)
                with pipe:
                    yield pipe.recv()
    finally:
        for process in multiprocessing.active_children() if running else []:
            process.terminate()
        for pipe in running:
            with pipe, contextlib.suppress(EOFError):
                pipe.recv_bytes()
