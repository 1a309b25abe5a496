# SPDX-License-Identifier: BSD-3-Clause
"""One measurement of bench/python.py: python_cases.py CASE CONTESTANT prints figures as JSON.

Each contestant imports only what it needs, because its workers import this file too.
"""
import glob
import json
import os
import resource
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from importlib import import_module
from typing import Any

Figures = dict[str, float]
SIZES = {"8 B": 8, "1 KB": 10**3, "64 KB": 64_000, "1 MB": 10**6, "100 MB": 10**8}
POOLS = {"pvm": ("pvm", "Executor"), "mpi4py": ("mpi4py.futures", "MPIPoolExecutor"),
         "ProcessPool": ("concurrent.futures", "ProcessPoolExecutor"),
         "loky": ("joblib.externals.loky", "ProcessPoolExecutor")}
IDLE_S = 30


def echo(value: Any) -> Any:
    return value


def pid_after(seconds: float) -> int:
    time.sleep(seconds)
    return os.getpid()


def pool_class(name: str) -> Any:
    if name != "dask":
        return getattr(import_module(POOLS[name][0]), POOLS[name][1])
    dask = import_module("distributed")

    @contextmanager
    def cluster(workers: int) -> Iterator[Any]:
        with dask.Client(n_workers=workers, threads_per_worker=1, host="127.0.0.1",
                         dashboard_address=None, memory_limit=0) as client:
            yield client.get_executor(pure=False)

    return cluster


def await_workers(pool: Any, count: int) -> set[int]:
    pids: set[int] = set()
    while len(pids) < count:
        pids.update(pool.map(pid_after, [0.002] * count))
    return pids


def seconds(action: Callable[[], object], repeats: int = 1) -> float:
    times = []
    for _ in range(repeats):
        began = time.perf_counter()
        action()
        times.append(time.perf_counter() - began)
    return statistics.median(times)


def tasks(name: str) -> Figures:
    with pool_class(name)(2) as pool:
        await_workers(pool, 2)
        one_s = seconds(lambda: pool.submit(echo, 1).result(), 1000)
        all_s = seconds(lambda: [f.result() for f in [pool.submit(echo, i) for i in range(2000)]],
                        3)
        array = import_module("numpy").ones(10**8 // 8)
        list(pool.map(echo, [array[:1]] * 4))
        # The others take ten times as long, and have no memory to warm up.
        array_s = seconds(lambda: pool.submit(echo, array).result(), 9 if name == "pvm" else 2)
    return {"one": one_s * 1e6, "rate": 2000 / all_s, "array": array_s * 1e3}


def delay_s(pool: Any, victim: int) -> float:
    """How much later a map of 100 ends if `victim` is killed after 10 results."""
    def run(kills: bool) -> None:
        for index, future in enumerate([pool.submit(pid_after, 0.02) for _ in range(100)]):
            future.result()
            if kills and index == 10:
                os.kill(victim, 9)

    undisturbed_s = seconds(partial(run, False))
    return max(seconds(partial(run, True)) - undisturbed_s, 0)


def start(name: str) -> Figures:
    make, began = pool_class(name), time.perf_counter()
    with make(4) as pool:
        pids = await_workers(pool, 4)
        figures = {"start": (time.perf_counter() - began) * 1e3}
        try:
            return {**figures, "worker": delay_s(pool, pids.pop())}
        except import_module("concurrent.futures").BrokenExecutor:
            return {**figures, "worker": float("inf")}


def master(name: str) -> Figures:
    """The master is the client's own daemon too, which is the worst case."""
    with pool_class(name)(4, hosts="local:2") as pool:
        return {"master": delay_s(pool, import_module("pvm._base._session").state.daemon_pid)}


def idle(name: str) -> Figures:
    def switches() -> int:
        paths = {path for pid in pids for path in glob.glob(f"/proc/{pid}/task/*/status")}
        paths.remove("/proc/{0}/task/{0}/status".format(os.getpid()))  # this thread measures
        return sum(int(line.split()[1]) for path in paths for line in open(path) if "ctxt" in line)

    with pool_class(name)(8) as pool:
        pids = await_workers(pool, 8) | {os.getpid()}
        time.sleep(2)
        print(flush=True)  # the other cases can begin
        before = switches()
        time.sleep(IDLE_S)
        figures = {"idle": float(switches() - before)}
        sys.stdin.read()
    return figures


def memory(name: str) -> Figures:
    """ProcessPoolExecutor needs chunks for this: without them it takes minutes and 2 GB."""
    with pool_class(name)(2) as pool:
        await_workers(pool, 2)
        before_kib = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        results = pool.map(echo, range(10**6), chunksize=1 if name == "pvm" else 1000)
        assert sum(results) == sum(range(10**6))
        return {"memory": (resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before_kib) / 976.6}


def row_sum(array: Any, row: int) -> float:
    return float(array[row].sum())


def used_mib() -> float:
    """Of the whole computer, so that it includes daemons and files that nobody has mapped."""
    with open("/proc/meminfo") as lines:
        return sum(int(line.split()[1]) for line in lines
                   if line.startswith(("AnonPages:", "Shmem:", "PageTables:"))) / 1024


def warm_pages(array: Any) -> None:
    """A hypervisor may take free pages away, and their first use then costs three times as much.
    Pages that were just freed are the next to be used, so all contestants get such pages."""
    with open(os.memfd_create("warm"), "wb") as file:
        file.write(array)


def shared(name: str) -> Figures:
    """Each call reads 1 MiB. The memory is what comes on top of the array and the idle workers."""
    joblib, array = import_module("joblib"), import_module("numpy").ones((1024, 1 << 17))
    options = {"executor": import_module("pvm.joblib").Executor(2)} if name == "pvm" else {}
    samples, is_over = [], threading.Event()

    def sample() -> None:
        while not is_over.wait(0.01):
            samples.append(used_mib())

    def run(data: Any, count: int) -> None:
        sums = joblib.Parallel(2)(joblib.delayed(row_sum)(data, row) for row in range(count))
        assert sum(sums) == count * data.shape[1]

    with joblib.parallel_backend(name, **options):
        run(array[:, :1], 1000)
        before_mib = used_mib()
        warm_pages(array)
        threading.Thread(target=sample, daemon=True).start()
        took_s = seconds(partial(run, array, 1000))
        is_over.set()
    return {"shared": took_s, "shared memory": max(samples) - before_mib}


def ping_pong(is_first: bool, send: Callable[[Any], object], receive: Callable[[Any], object],
              value: Any, size: int) -> float:
    count = max(min(1000, 10**7 // size), 1)
    one, other = (send, receive) if is_first else (receive, send)

    def series() -> None:
        for _ in range(count):
            one(value)
            other(value)

    return seconds(series, 9) / count * 1e6


def messages(name: str, case: str = "messages", labels: Iterable[str] = SIZES) -> Figures:
    """mpi4py's figure for an object is the better one of its plain and its pkl5 calls."""
    ways: list[tuple[str, Callable[[Any], object], Callable[[Any], object]]]
    if name == "pvm":
        pvm = import_module("pvm")
        is_first = not pvm.parent()
        peer = pvm.parent() or pvm.spawn(__file__, case, name)[0]
        ways = [("array", lambda a: pvm.send_array(peer, a), lambda a: pvm.recv_into(a, peer)),
                ("object", lambda o: pvm.send(peer, o), lambda o: pvm.recv(peer).obj)]
    else:
        world = import_module("mpi4py.MPI").COMM_WORLD
        pkl5 = import_module("mpi4py.util.pkl5").Intracomm(world)
        is_first, peer = world.rank == 0, 1 - world.rank
        ways = [("array", lambda a: world.Send(a, peer), lambda a: world.Recv(a, peer)),
                ("object", lambda o: pkl5.send(o, peer), lambda o: pkl5.recv(None, peer)),
                ("object", lambda o: world.send(o, peer), lambda o: world.recv(None, peer))]
    figures: Figures = {}
    for label in labels:
        size = SIZES[label]
        array = import_module("numpy").ones(size // 8)
        for kind, send, receive in ways[:2 if size > 10**6 else 3]:
            value = bytes(array) if kind == "object" and size == 8 else array
            took_us = ping_pong(is_first, send, receive, value, size)
            figures[f"{kind} {label}"] = min(took_us, figures.get(f"{kind} {label}", took_us))
    return figures if is_first else {}


def megabyte(name: str) -> Figures:
    """The best of several counts, because the first ones fall into the start of the tasks."""
    return messages(name, "megabyte", ["1 MB"] * 8)


if __name__ == "__main__":
    # Imported by name, so that all contestants pickle the functions by reference.
    if result := getattr(import_module("python_cases"), sys.argv[1])(sys.argv[2]):
        print(json.dumps(result))
