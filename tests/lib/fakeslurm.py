# SPDX-License-Identifier: BSD-3-Clause
"""A login node with a fake Slurm (fakeslurm.sh), whose nodes c1, c2, ... are this computer."""
import concurrent.futures
import pathlib
import signal

from mppbed import Multiprocessor
from pvmtest import end_pid

SCRIPT = pathlib.Path(__file__).resolve().with_suffix(".sh")
OTHERS = "1"  # the job of another user


class Cluster(Multiprocessor):
    """|hooks| are shell commands for steps of the script; |settings| become PVM_* variables."""

    def __init__(self, build, nodes=4, hooks=None, **settings):
        super().__init__(build, "slurm", fabric="off", **settings)
        for folder in ("bin", "busy", "hooks", "jobs", "steps"):
            (self.tmp / folder).mkdir()
        for name in ("salloc", "sbatch", "scancel", "scontrol", "sinfo", "squeue", "srun"):
            (self.tmp / "bin" / name).symlink_to(SCRIPT)
        for name, text in (hooks or {}).items():
            (self.tmp / "hooks" / name).write_text(text)
        (self.tmp / "nodes").write_text("".join("c%d\n" % (i + 1) for i in range(nodes)))
        self.env["PATH"] = "%s/bin:%s:%s" % (self.tmp, build.pvm.parent, self.env["PATH"])
        self.env["SLURM_CONF"] = str(self.tmp / "nodes")

    def jobs(self):
        return [path.name for path in (self.tmp / "jobs").iterdir() if path.name != OTHERS]

    def occupy(self, *nodes, job=OTHERS, state="R None"):
        (self.tmp / "jobs" / job).write_text(state + "\n")
        for node in nodes:
            (self.tmp / "busy" / node).write_text(job + "\n")

    def cancel(self, *jobs):
        for job in jobs:
            self.run([self.tmp / "bin" / "scancel", job])

    def crash(self, node):
        self.occupy(node)
        for step in (self.tmp / "steps").iterdir():
            if step.read_text().split()[1:] == [node]:
                end_pid(int(step.name), signal.SIGKILL)

    def work(self, count=2):
        """Spawns workers, and checks that all of them answer."""
        tids = self.leader.spawn(count)
        assert all(tid.startswith("t") for tid in tids), self.log()
        assert [self.leader.who(tid)["tid"] for tid in tids] == tids
        return tids

    def finish(self):
        assert not self.master_end(), self.master_end()
        self.halt()
        assert self.master.returncode == 0, self.master_end()
        self.expect_nothing_left()
        assert not self.jobs(), "a job is left"


def run_at_once(tap, run, stories):
    """Calls |run| with the rest of each (name, ...). Such stories mostly wait."""
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        for name, result in [(name, pool.submit(run, *rest)) for name, *rest in stories]:
            with tap.story(name):
                result.result()
