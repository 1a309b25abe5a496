# SPDX-License-Identifier: BSD-3-Clause
"""Ranks and tasks on compute nodes that do not see the user's directory."""
import os
import shlex
import sys

import pytest

import fakessh
from fakeslurm import job

pytestmark = [pytest.mark.seconds(6)]

RANKS = "--slurm 2 mpirun -n 2 --map-by node"
WRITES = "echo $SLURMD_NODENAME >out.$$"


def launch(site, apart, command, script, env=None):
    """Each node is a computer of its own. Those |apart| have an empty disk for the directory."""
    if not fakessh.has_namespaces() or not site.build.is_linux():
        pytest.skip("it needs user namespaces, and the record of Linux")
    disk = site.tmp / "disk"
    project = disk / "project"
    project.mkdir(parents=True)
    (project / "input").write_text("old\n")
    (site.tmp / "hooks/task").write_text('[ $node = "$SLURMD_NODENAME" ] || enter=$PWD/on-$node')
    for node in "c1", "c2":
        setup = f"hostname {node}; cd /" + f"; mount -t tmpfs none {disk}" * (node in apart)
        enter = site.tmp / f"on-{node}"
        enter.write_text(f'#!/bin/sh\nexec {shlex.join(fakessh.in_namespaces("mu", setup))} "$@"\n')
        enter.chmod(0o755)
    words = [site.build.pvm, *command.split(), "sh", "-c", script]
    return site.run(words, 60, env=env or site.env, cwd=project), project


@pytest.mark.parametrize("command", [RANKS, "--slurm 2 -np 2"])
def test_files_of_their_own_come_back(site, command):
    outcome, project = launch(site, ["c1", "c2"], command, WRITES)
    assert outcome.status == 0, outcome
    assert len(list(project.glob("out.*"))) == 2


def test_each_node_learns_where_ship_has_put_her_environment(site):
    if not (site.build.folder / "python/pvm/_core.abi3.so").exists():
        pytest.skip("the Python package needs Python's headers and a build without sanitizers")
    venv = site.tmp / "venv"
    site.run([sys.executable, "-m", "venv", "--without-pip", "--system-site-packages", venv])
    env = dict(site.env, VIRTUAL_ENV=str(venv), PATH=f"{venv}/bin:{site.env['PATH']}",
               PYTHONPATH=str(site.build.folder / "python"))
    outcome, _ = launch(site, ["c1", "c2"], f"{RANKS} --ship", "command -v python", env)
    assert (outcome.status, outcome.out) == (0, f"{venv}/bin/python\n" * 2), outcome


def test_the_directory_may_be_on_the_disk_of_a_jobs_first_node(site):
    env = job(site, "11", "c1,c2", SLURM_TASKS_PER_NODE="1(x2)", SLURMD_NODENAME="c1")
    outcome, project = launch(site, ["c2"], "mpirun", WRITES, env)
    assert outcome.status == 0, outcome
    assert sorted(path.read_text() for path in project.glob("out.*")) == ["c1\n", "c2\n"]


def test_an_unwatched_node_that_sees_the_directory_may_have_missed_a_change(site):
    outcome, _ = launch(site, ["c2"], RANKS, "[ $SLURMD_NODENAME = c1 ] || echo new >input")
    assert outcome.status == 1 and "input was changed on" in outcome.err, outcome


def test_nodes_that_work_in_one_copy_may_share_a_file(site):
    outcome, project = launch(site, ["c1", "c2"], RANKS, "echo $SLURMD_NODENAME >>input")
    assert outcome.status == 0, outcome
    assert sorted((project / "input").read_text().split()) == ["c1", "c2", "old"]


def test_nodes_mount_a_shared_directory(site):
    if not os.access("/dev/fuse", os.R_OK | os.W_OK):
        pytest.skip("needs /dev/fuse")
    script = ("echo $SLURMD_NODENAME >>input; "
              "until grep -q c1 input && grep -q c2 input; do sleep 0.05; done")
    outcome, project = launch(site, ["c1", "c2"], f"{RANKS} --share-folder", script)
    assert outcome.status == 0, outcome
    assert sorted((project / "input").read_text().split()) == ["c1", "c2", "old"]
