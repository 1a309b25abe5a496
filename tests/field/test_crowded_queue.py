# SPDX-License-Identifier: BSD-3-Clause
"""A sweep on a real Slurm whose other users keep submitting. The order of starts is judged."""
import re

import pytest

import slurmbed
import sshbed
from pvmtest import wait_until
from test_cluster_slurm import RUN, Site

pytestmark = [pytest.mark.full, pytest.mark.root, pytest.mark.seconds(150)]

OTHER = ["setpriv", "--reuid=daemon", "--regid=daemon", "--clear-groups"]


class Cluster(slurmbed.Cluster):
    """|changes| replace parts of slurm.conf."""

    def __init__(self, changes):
        super().__init__("login", ["n1", "n2"], ["laptop"], shared=[])
        self.changes = changes

    def config(self):
        text = super().config()
        for old, new in self.changes.items():
            text = re.sub(old, new, text)
        return text

    def submit(self, name, *options, seconds=900):
        """As another user."""
        self.run("login", *OTHER, "sbatch", f"-J{name}", "-D/", "-o/dev/null", "-t5", *options,
                 f"--wrap=sleep {seconds}")

    def own(self, state):
        """The ids of the user's jobs, with their processors."""
        rows = self.run("login", "squeue", "-h", "-u", sshbed.USER, "-t", state, "-o", "%A %C")
        return dict(row.split() for row in rows.splitlines())

    def has_started(self, name):
        return bool(self.run("login", "squeue", "-h", "-tR,CG,CD", f"-n{name}"))


@pytest.fixture(autouse=True)
def needs_slurm():
    if reason := slurmbed.reason_not():
        pytest.skip(reason)


@pytest.mark.parametrize("privacy", ["", "PrivateData=jobs"])
def test_a_sweep_starts_before_a_later_batch_job_of_its_size(build, privacy):
    with Cluster({"KillWait": f"{privacy}\nKillWait"}) as bed:
        site = Site(bed, build)
        for name, node, cpus in ("scrap", "n1", 1), ("most", "n1", 3), ("whole", "n2", 4):
            bed.submit(name, f"-w{node}", f"-c{cpus}")
        wait_until(lambda: not bed.idle() and bed.has_started("most"), "all is full", 60, 0.5)
        site.sh("echo login slurm=1 time=1 >cluster.txt")
        site.sh(f"{RUN} --detach --name sweep --shell 'sleep 2; : {{}}' ::: $(seq 999)")
        (request, cpus), = bed.own("PD").items()
        assert cpus == "4"
        bed.submit("plain", "-c4")
        bed.run("login", "scancel", "-nscrap")

        def others_arrive_until(condition):
            bed.submit("later", "-c2")
            return condition()

        wait_until(lambda: others_arrive_until(lambda: bed.own("R")), "it uses the scrap", 150, 3)
        assert request in bed.own("PD")
        bed.run("login", "scancel", "-nwhole")
        wait_until(lambda: others_arrive_until(lambda: list(bed.own("R")) == [request]),
                   "only the request runs", 100, 3)
        assert not bed.has_started("plain") and not bed.has_started("later")
        site.sh("pvm runs sweep cancel")


def test_a_small_node_serves_while_the_large_one_is_busy_and_reserves_memory(build):
    with Cluster({"(n1 .*)RealMemory=512": r"\1RealMemory=512 MemSpecLimit=200",
                  "(n2 .*)CPUs=4(.*)Socket=4": r"\1CPUs=2\2Socket=2"}) as bed:
        site = Site(bed, build)
        bed.submit("large", "-wn1", "-c4", "--mem=100")
        wait_until(lambda: bed.has_started("large"), "the large node is busy", 60, 0.5)
        site.sh("echo login slurm=1 >cluster.txt")
        site.sh(f"{RUN} --detach --name sweep --needs-memory 100M sleep ::: $(seq 600 620)")
        wait_until(lambda: bed.own("R"), "the small node has jobs", 100, 0.5)
        assert [*bed.own("PD").values(), *bed.own("R").values()] == ["3", "2"]
        site.sh("pvm runs sweep cancel")
