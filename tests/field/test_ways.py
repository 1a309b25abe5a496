# SPDX-License-Identifier: BSD-3-Clause
"""Each way into PVM, with each pair of features, gives the result of one computer, and so do the
tasks that it spawns. Or it is refused before anything starts or waits. way_cell.py has the work.

    folder, same_path   the option of that name
    cluster             the hosts have slurm=
    late                a host joins during the work, and takes part
    lost                the daemon under a step is killed; the program uses its way's remedy, which
                        is --restart, restarts= or sync_folder()
    restart             the process of a step is killed
    detach              --detach; the client of job= is killed and started again
    older               the hosts' C library lacks a version that PVM needs
    needs               each call names needs of its own, by options()
    busy                the hosts miss their memfree= and load= (--load for `run`). That delays
                        runs and pools, but nothing else, and nothing on a cluster
"""
import itertools
import re

import pytest

import way_cell
import fakessh
import pvmtest

pytestmark = pytest.mark.seconds(10)

WAYS = "run", "np", "executor", "job", "actor"
FEATURES = ("folder", "same_path", "cluster", "late", "lost", "restart", "detach", "older", "needs",
            "busy")
# An executor that is detached is the way `job`, and an actor has no such option.
ABSENT = {("executor", "detach"), ("actor", "detach")}
ABSENT |= {(way, "needs") for way in ("run", "np", "actor")}  # their steps are all alike
# pvm-np(1): "If the first host is lost and no standby can take over, the run waits". Here that host
# never comes back, and it may be lost before the standby has a checkpoint.
WAITING = {"np-lost-detach"}
# With a part of the refusal.
REFUSED = {("job", "folder"): "job=", ("job", "same_path"): "job="}
ADVICE = {"folder": "--copy-folder|copy_folder=", "same_path": "--same-path|same_path=",
          "restart": "--restart|restarts=|--retries", "detach": "--detach"}
CHEAP = {"run-same_path-late", "np-folder-restart", "job-folder-cluster"}

OUTPUT = "14\n28\n42\n"
FILES = {f"{who}.{step}": "7" for who in ("own", "child") for step in (1, 2, 3)}


def cells() -> list:
    found = []
    for way, pair in itertools.product(WAYS, itertools.combinations(FEATURES, 2)):
        name = "-".join([way, *pair])
        if pair == ("folder", "same_path") or any((way, each) in ABSENT for each in pair):
            continue
        if name in WAITING:
            continue
        marks = [pytest.mark.full] * (name not in CHEAP)
        found.append(pytest.param(way, set(pair), id=name, marks=marks))
    return found


def expect_result(cell: way_cell.Cell, done: pvmtest.Outcome) -> None:
    assert cell.arrivals() or cell.has_queued(), f"it is refused: {done}"
    assert done.status == 0, f"it fails: {done}"
    files = {path.name: path.read_text() for path in cell.vm.folder.glob("*.[123]*")}
    assert (done.out, files) == (OUTPUT, FILES if cell.folder else {}), f"it is wrong: {done}"
    arrivals = cell.arrivals()
    assert {each.is_on_node for each in arrivals} == {"cluster" in cell.features}, arrivals
    assert {each.host for each in arrivals} == set(cell.names), arrivals


@pytest.mark.parametrize("way, features", cells())
def test_cell(build: pvmtest.Build, way: str, features: set[str]) -> None:
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    if way not in ("run", "np") and not (build.folder / "python/pvm/_core.abi3.so").exists():
        pytest.skip("the Python package needs Python's headers and a build without sanitizers")
    refusal = next((REFUSED[way, each] for each in features if (way, each) in REFUSED), None)
    with way_cell.started(build, way, features) as cell:
        done = cell.finish()
        if refusal:
            assert done.status and not cell.arrivals() and not cell.has_queued(), done
            assert refusal in done.err, f"it is refused without a remedy: {done}"
            return
        expect_result(cell, done)
    for advised in {name for name in ADVICE if re.search(ADVICE[name], done.err)} - features:
        with way_cell.started(build, way, features | {advised}) as cell:
            for colleague in cell.colleagues:
                colleague.use()
            assert cell.reaches(cell.arrivals), f"its advice is refused: {done}{cell.outcome()}"
