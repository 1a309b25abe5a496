# SPDX-License-Identifier: BSD-3-Clause
"""Times some calls of mpi_calls.c through mpi4py, with the same arguments and output.

    mpi_steps.py MS [CALL:BYTES]...
"""
import array
import statistics
import sys
from collections.abc import Callable
from importlib import import_module

MPI = import_module("mpi4py.MPI")
WORLD = MPI.COMM_WORLD
BATCHES, WARM_STEPS = 9, 40


def time_batch(step: Callable[[int], object], steps: int) -> float:
    """Returns the seconds of the slowest rank."""
    WORLD.Barrier()
    begin = MPI.Wtime()
    for number in range(steps):
        step(number)
    return float(WORLD.allreduce(MPI.Wtime() - begin, MPI.MAX))


def step_us(step: Callable[[int], object], ms: float) -> float:
    time_batch(step, WARM_STEPS)
    steps = 2
    while time_batch(step, steps) * 1e3 < ms / BATCHES / 2:
        steps *= 2
    return statistics.median(time_batch(step, steps) for _ in range(BATCHES)) * 1e6 / steps


def measure(call: str, size: int, ms: float) -> float:
    rank, other = WORLD.rank, 1 - WORLD.rank
    items, results = array.array("d", bytes(size)), array.array("d", bytes(size))
    if call != "put":
        calls: dict[str, Callable[[int], object]] = {
            "ping": lambda number: (WORLD.Send if rank == number % 2 else WORLD.Recv)(items, other),
            "allreduce": lambda _: WORLD.Allreduce(items, results),
            "objects": lambda number: WORLD.allgather({"rank": rank, "step": number})}
        return step_us(calls[call], ms)
    window = MPI.Win.Allocate(size, comm=WORLD)
    window.Lock_all()
    us = step_us(lambda _: (window.Put(items, other), window.Flush(other)), ms)
    window.Unlock_all()
    window.Free()
    return us


def main() -> None:
    for word in sys.argv[2:]:
        call, _, size = word.partition(":")
        us = measure(call, int(size), float(sys.argv[1]))
        if WORLD.rank == 0:
            print(f"{word} {us:.4f}")


if __name__ == "__main__":
    main()
