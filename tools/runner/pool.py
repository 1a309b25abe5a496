# SPDX-License-Identifier: BSD-3-Clause
"""One pool for all tests.

As many tests as there are processors always run. Many tests mostly wait, so while the processors
are idle further ones start, one for each look at the load. No test has to say whether it waits."""
import concurrent.futures
import os
import pathlib
import time
from collections.abc import Callable, Iterable, Iterator
from typing import TypeVar

EXTRA_MAX = 6  # tests beyond the number of processors
IDLE_SHARE_MIN = 0.2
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


def run(jobs: Iterable[Job], work: Callable[[Job], Outcome], width: int,
        has_room: Callable[[], bool]) -> Iterator[Outcome]:
    """Starts |jobs| in their order, |width| at a time or more, and yields each outcome."""
    waiting = list(jobs)[::-1]
    running: set[concurrent.futures.Future[Outcome]] = set()
    with concurrent.futures.ThreadPoolExecutor(width + EXTRA_MAX) as threads:
        while waiting or running:
            wanted = max(width, min(len(running) + has_room(), width + EXTRA_MAX))
            while waiting and len(running) < wanted:
                running.add(threads.submit(work, waiting.pop()))
            done, running = concurrent.futures.wait(running, LOOK_S,
                                                    concurrent.futures.FIRST_COMPLETED)
            yield from (future.result() for future in done)
