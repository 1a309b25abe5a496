# SPDX-License-Identifier: BSD-3-Clause
"""Measures Python's futures, references and actors beside Ray and Dask's distributed.

Each turn is a run of pools_cases.py with two workers: in a network namespace that has only its
loopback, or on the hosts of network.py. All contestants use the interpreter that BENCH_PYTHON
names, or else the system's, and a peer takes part if that has it.
"""
# mypy: allow-untyped-calls
import contextlib
import functools
import os
import pathlib
import tempfile
from typing import Any, Optional

import network
from contestants import HERE, Failed, Lacking, run, values
from goals import OURS, Goal, Measure, Scale, Topic

PYTHON = os.environ.get("BENCH_PYTHON", "/usr/bin/python3")
MODULES = {OURS: "cloudpickle", "Ray": "ray", "Dask": "distributed"}
PEERS = ("Ray", "Dask")


@functools.cache
def absent(name: str, build: Optional[pathlib.Path] = None) -> Optional[str]:
    """Returns the reason why the contestant cannot run here, or None."""
    if build and not (build / "python/pvm/_core.abi3.so").exists():
        return "built without the Python package"
    for module in "numpy", MODULES[name]:
        try:
            run([PYTHON, "-c", f"import importlib.util as u; assert u.find_spec('{module}')"])
        except (Failed, OSError):
            return f"{PYTHON} has no {module}; BENCH_PYTHON names another, see bench/README.md"
    return network.absent()


def play(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    build = player.build.folder if player.name == OURS else None
    if reason := absent(player.name, build):
        raise Lacking(reason)
    hosts, *sizes = measure.command(scale)
    command = [str(HERE / "pools_cases.py"), player.name, *sizes]
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())  # short, for Ray's sockets
        own = {"PYTHONPATH": f"{HERE}:{build}/python" if build else str(HERE), "HOME": folder,
               "TMPDIR": folder, "OPENBLAS_NUM_THREADS": "1", "PVM_ALLOW_ROOT": "1",
               "PYTHONDONTWRITEBYTECODE": "1"}
        if build:
            run([PYTHON, "-m", "compileall", "-q", build / "python"])
        environment = dict(network.ENVIRONMENT, PVM_TMP=folder)
        environment.pop("PVMSOCK", None)
        start = [*network.UNSHARE, "sh", "-ec", 'ip link set lo up; exec "$@"', "sh", PYTHON]
        if hosts != "1":
            links = network.Network(stack, int(hosts), player)
            command += [f"{pid}={address}" for pid, address in zip(links.pids, links.addresses)]
            start = [*network.enter(links.pids[0]), PYTHON]
            if build:
                start, environment = stack.enter_context(network.by_pvm(player, links, PYTHON))
        figures: dict[str, float] = values(run([*start, *command], env={**environment, **own}))
    return figures


TREE = {"tree": "tree of arrays, s", "memory": "the client's peak memory, MiB"}
LINKS = {"link0": "the client's link", "link1": "the first worker's link",
         "link2": "the second worker's link"}
TIMES = {"start": "start to the first result", "submits": "5,000 submits",
         "chain": "a chain of 1,000 futures", "put": "put of 512 MiB and 200 calls",
         "actor": "2,000 calls of an actor"}

POOLS = Topic("pools", "Python with two workers: futures, references and actors", (
    Measure("pool_host", "Python, one host", play, "1 {pool_calls} {pool_mib}",
            {**{metric: title + ", s" for metric, title in TIMES.items()}, **TREE}, tuple(MODULES),
            rounds=3),
    Measure("pool_hosts", "Python, three hosts", play, "3 {pool_calls} {pool_mib}",
            {**TREE, **{metric: title + ", MiB" for metric, title in LINKS.items()}},
            tuple(MODULES), rounds=3),
), (
    *(Goal(title, "pool_host", metric, 1, PEERS, "s") for metric, title in TIMES.items()),
    Goal("the put and its calls, beside Ray alone", "pool_host", "put", 0.8, ("Ray",), "s"),
    Goal("32 arrays of 32 MiB, added in a tree", "pool_host", "tree", 1, PEERS, "s"),
    Goal("the client's peak memory there", "pool_host", "memory", 1.5, ("Dask",), "MiB"),
    Goal("the tree on two other hosts", "pool_hosts", "tree", 1, PEERS, "s"),
    Goal("the client's link; the sum has 32 MiB", "pool_hosts", "link0", 36, unit="MiB"),
    *(Goal(LINKS[metric], "pool_hosts", metric, None, PEERS, "MiB") for metric in LINKS),
))
