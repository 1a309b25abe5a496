# SPDX-License-Identifier: BSD-3-Clause
"""A cluster under Slurm on one machine: hosts of sshbed.py, the first with the controller, the next
with a node daemon each; hosts after those are workstations that reach the first one alone.

Everything Slurm writes is in the bed's etc or in the hosts' own /run, and ends with them.
"""
import os
import shutil

import pvmtest
import sshbed

CONFIG = """
ClusterName=bed
SlurmctldHost={first}({address})
SlurmUser=root
AuthType=auth/munge
CredType=cred/munge
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/none
AccountingStorageType=accounting_storage/none
SwitchType=switch/none
MpiDefault=none
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
DefMemPerCPU=100
GresTypes=gpu
SchedulerParameters=batch_sched_delay=0,sched_interval=1,bf_interval=1
SlurmdParameters=config_overrides
ReturnToService=2
StateSaveLocation=/run/slurm/ctld
SlurmdSpoolDir=/run/slurm/d
SlurmctldPidFile=/run/slurm/ctld.pid
SlurmdPidFile=/run/slurm/d.pid
SlurmctldLogFile={folder}/slurmctld.log
SlurmdLogFile={folder}/slurmd-%h.log
SlurmdTimeout={timeout_s}
KillWait=15
MinJobAge=60
MessageTimeout=30
{nodes}
PartitionName=all Nodes={names} Default=YES MaxTime=60 State=UP
PartitionName=fast Nodes={names} MaxTime=60 State=UP
"""
NODE = ("NodeName={0} NodeAddr={1} CPUs=4 Boards=1 SocketsPerBoard=1 CoresPerSocket=4 "
        "ThreadsPerCore=1 RealMemory=512 Gres=gpu:2 State=UNKNOWN")


def reason_not():
    """Why there can be no such cluster here, or None."""
    for tool in ("slurmctld", "slurmd", "munged", "srun"):
        if not shutil.which(tool, path=os.environ.get("PATH", "") + ":/usr/sbin"):
            return tool + " is not installed (slurm-wlm, munge)"
    return sshbed.reason_not()


class Cluster(sshbed.Bed):
    """|nodes| compute nodes; |stations| hosts outside. As on a real cluster all hosts see the
    product, and the folders |shared|."""

    def __init__(self, first, nodes, stations, *, shared, timeout_s=10):
        super().__init__([first] + nodes + stations, shared=shared, shares_product=True)
        self.first, self.nodes, self.stations = first, nodes, stations
        self.timeout_s = timeout_s
        self.living = list(nodes)

    def __enter__(self):
        super().__enter__()
        try:
            self.begin()
        except BaseException:
            self.__exit__()
            raise
        return self

    def begin(self):
        (self.etc / "munge.key").write_bytes(os.urandom(1024))
        (self.etc / "munge.key").chmod(0o400)
        (self.etc / "cgroup.conf").write_text("CgroupAutomount=no\n")
        for number in "01":
            (self.etc / ("gpu" + number)).symlink_to("/dev/null")
        (self.etc / "gres.conf").write_text("Name=gpu File=%s/gpu[0-1]\n" % sshbed.ETC)
        (self.etc / "slurm.conf").write_text(CONFIG.format(
            first=self.first, address=self.address(self.first), folder=sshbed.ETC,
            names=",".join(self.nodes), timeout_s=self.timeout_s,
            nodes="\n".join(NODE.format(node, self.address(node)) for node in self.nodes)))
        for station in self.stations:
            for node in self.nodes:
                self.in_network(station, "ip", "route", "add", "unreachable", self.address(node))
        for host in [self.first] + self.nodes:
            self.run(host, "mkdir", "-p", "/run/munge", "/run/slurm/ctld", "/run/slurm/d")
            self.run(host, "munged", "--force", "--num-threads=2",
                     "--key-file=%s/munge.key" % sshbed.ETC, "--seed-file=/run/munge/seed",
                     "--log-file=/run/munge/log", "--pid-file=/run/munge/pid")
            self.run(host, "slurmctld" if host == self.first else "slurmd")
        pvmtest.wait_until(lambda: len(self.idle()) == len(self.nodes), "Slurm's nodes are idle",
                           60, 0.3)

    def enter(self, host):
        return super().enter(host) + ["SLURM_CONF=%s/slurm.conf" % sshbed.ETC]

    def idle(self):
        try:
            out = self.run(self.first, "sinfo", "-h", "-N", "-p", "all", "-t", "idle", "-o", "%n")
        except pvmtest.Failure:
            return []
        return sorted(set(out.split()))

    def jobs(self):
        """[[id, number of nodes, partition]], but for those that only wait for a dead node."""
        out = self.run(self.first, "squeue", "-h", "-t", "PD,R,S", "-o", "%A %D %P")
        return [line.split() for line in out.splitlines()]

    def crash(self, node):
        """Cuts the link first, so that no peer sees a connection close."""
        self.living.remove(node)
        self.in_network("switch", "ip", "link", "set", "v-" + node, "down")
        self.holders[node].stdin.close()
