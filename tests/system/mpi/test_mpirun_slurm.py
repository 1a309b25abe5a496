# SPDX-License-Identifier: BSD-3-Clause
"""`pvm mpirun` on compute nodes, with the stand-in for Slurm."""
import pytest

from fakeslurm import Cluster, job, pvm
from mpi_tools import library_of

REPORT = ["sh", "-c", "echo $OMPI_COMM_WORLD_RANK $SLURMD_NODENAME "
          "$OMPI_COMM_WORLD_LOCAL_RANK/$OMPI_COMM_WORLD_LOCAL_SIZE"]


@pytest.fixture
def site(build):
    library_of(build)
    site = Cluster(build)
    del site.env["PVM_POOL"]
    yield site
    site.__exit__()


def places(outcome):
    assert outcome.status == 0, outcome
    return ", ".join(line.split(" ", 1)[1] for line in sorted(outcome.out.splitlines()))


@pytest.mark.parametrize("options, expected", [
    ("", "c1 0/2, c1 1/2, c2 0/2, c2 1/2, c3 0/1"),
    ("-n 3", "c1 0/2, c1 1/2, c2 0/1"),
    ("-n 4 --map-by node", "c1 0/2, c2 0/1, c3 0/1, c1 1/2"),
    ("--host c3", "c3 0/1")])
def test_the_nodes_of_a_job_are_the_hosts(site, options, expected):
    env = job(site, "11", "c1,c2,c3", SLURM_TASKS_PER_NODE="2(x2),1")
    assert places(pvm(site, "mpirun", *options.split(), *REPORT, env=env)) == expected


def test_ranks_fill_the_nodes_that_are_requested_for_them_in_order(site):
    assert places(pvm(site, "--slurm", 2, "mpirun", "-n", 4, *REPORT)) == (
        "c1 0/2, c1 1/2, c2 0/2, c2 1/2")
