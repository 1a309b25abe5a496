# SPDX-License-Identifier: BSD-3-Clause
"""Runs one cell of test_ways.py.

The work has three steps, and each step spawns a child. With the folder both read `factor` and write
a file; the host north has an old factor, and south lacks the folder. Each notes its arrival at the
gate, a folder that all computers share. Step 2 waits there while hosts come and go."""
import contextlib
import os
import pathlib
import shlex
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import NamedTuple

import fakeslurm
import fakessh
import pvmtest
import systems
from colleague import Colleague
from computers import Hosts, VirtualMachine, write

HERE = pathlib.Path(__file__).parent
FLAGS = {"folder": "--copy-folder", "same_path": "--same-path", "detach": "--detach"}
KEYWORDS = {"folder": "copy_folder", "same_path": "same_path"}


class Arrival(NamedTuple):
    host: str
    pid: int
    is_on_node: bool


class Cell:
    limit_s = pvmtest.setting("LIMIT", 90)  # for each wait

    def __init__(self, vm: VirtualMachine, gate: pathlib.Path, way: str,
                 features: set[str]) -> None:
        self.vm, self.gate, self.way, self.features = vm, gate, way, features
        self.names = ["north", "south"] if features & {"late", "lost"} else ["north"]
        self.folder = str(vm.folder) if "same_path" in features else "." * ("folder" in features)
        self.repeats = bool(features & {"restart", "lost"})
        self.hosts = Hosts(vm)
        self.colleagues: list[Colleague] = []
        self.lines = [self.make_host(name) for name in self.names]
        self.late_line = self.lines.pop() if "late" in features else None
        vm.write("factor", "7")
        write(fakessh.own_view(vm.home, "north", "project/factor"), "1000")
        for name in "came", "own.2":
            write(gate / name, "")
        write(gate / "last", self.names[-1])
        self.command = self.command_in_c() if way in ("run", "np") else self.command_in_python()
        self.begin(self.command)

    def make_host(self, name: str) -> str:
        """Returns its line for a hostfile."""
        host = self.hosts.make(name)
        if "older" in self.features:
            self.vm.env.pop("PVM_DPATH", None)
            systems.older_libc(host, own_programs=[sys.executable, shutil.which("sort")])
        line = name
        if "busy" in self.features:
            self.colleagues.append(Colleague(host, load=9, free_mib=500))
            line += " memfree=1G" if self.way == "run" else " memfree=1G load=4"
        if "cluster" not in self.features:
            return line
        fakeslurm.install(top := host.home / "slurm", 2)
        host.at_login(f"export PATH={top}/bin:$PATH FAKE_SLURM={top} SLURM_CONF={top}/nodes")
        return f"{line} slurm=1"

    def command_in_c(self) -> str:
        build = self.vm.build
        self.vm.sh(f"cc {HERE}/way_work.c -o work -I{build.include} -L{build.lib} -lgpvm3 -lpvm3 "
                   f"""-DGATE='"{self.gate}"' -DFOLDER='"{self.folder}"'""")
        options = shlex.join(["--no-local", *(word for line in self.lines for word in ("-S", line)),
                              *(FLAGS[name] for name in FLAGS if name in self.features)])
        if self.way == "np":
            options += " --restart --checkpoint saved --checkpoint-every 0" * self.repeats
            line = f"pvm {options} -np 1 ./work all"
        else:
            options += " --retries 2" * ("restart" in self.features)
            options += " --load 4" * ("busy" in self.features)
            line = f"pvm run -kj1 --name work {options} ./work ::: 1 2 3"
        if "detach" in self.features:
            return (f"{line} >&2 && touch {self.gate}/detached && pvm runs work wait >&2 && "
                    "pvm runs work fetch")
        return line

    def command_in_python(self) -> str:
        options: dict = {KEYWORDS[name]: True for name in KEYWORDS if name in self.features}
        if self.way == "job":
            options["job"] = "work"
        if self.way == "actor" and self.repeats:
            options["restarts"] = 2
        cell = {"gate": str(self.gate), "folder": self.folder, "hosts": self.lines,
                "names": self.names, "options": options, "needs": "needs" in self.features,
                "syncs": bool(self.folder) and "lost" in self.features}
        text = (HERE / "way_work.py").read_text().replace("dict = {}", f"dict = {cell}")
        for folder in self.vm.folder, self.gate:
            write(folder / "work.py", text)
        return f"exec {sys.executable} work.py {'actor' if self.way == 'actor' else 'executor'}"

    # ---- the course ----

    def begin(self, command: str) -> None:
        with open(self.gate / "out", "w") as out, open(self.gate / "err", "a") as err:
            self.client = self.vm.begin(command, stdout=out, stderr=err)

    def outcome(self) -> pvmtest.Outcome:
        return pvmtest.Outcome(self.client.poll(),
                               *((self.gate / name).read_text() for name in ("out", "err")))

    def arrivals(self, who: str = "") -> list[Arrival]:
        rows = map(str.split, (self.gate / "came").read_text().splitlines())
        return [Arrival(host, int(pid), node == "1") for name, host, pid, node in rows
                if name.startswith(who)]

    def has_queued(self) -> bool:
        return any("sbatch" in trace.read_text() for host in self.hosts.values()
                   for trace in host.home.glob("slurm/trace"))

    def reaches(self, condition: Callable[[], object]) -> bool:
        """False if the client ends first."""
        try:
            pvmtest.wait_until(lambda: condition() or self.client.poll() is not None, "",
                               self.limit_s)
        except pvmtest.Failure:
            raise AssertionError(f"it hangs after {self.arrivals()}: {self.outcome()}") from None
        return bool(condition())

    def disturb(self) -> None:
        """While step 2 waits."""
        if self.late_line:
            self.vm.sh(f"pvm add {self.late_line}")
        if is_away := "detach" in self.features and self.way == "job":
            self.client.kill()
            self.begin("exec sleep 1000")
        if "restart" in self.features:
            self.cut_step(self.arrivals("own.2")[-1].pid)
        if {"lost", "detach"} <= self.features and self.way == "run":
            self.reaches((self.gate / "detached").exists)  # a job may start before the standby
        if "lost" in self.features and self.client.poll() is None:
            victim = self.arrivals("own.2")[-1].host
            write(self.gate / "last", "south" if victim == "north" else "north")
            self.hosts[victim].at_login("exit 255")
            self.cut_step(self.vm.daemons()[victim])
        if is_away:
            self.begin(self.command)

    def cut_step(self, pid: int) -> None:
        """Kills that process, and waits until step 2 has begun again."""
        count = len(self.arrivals("own.2"))
        os.kill(pid, signal.SIGKILL)
        self.reaches(lambda: len(self.arrivals("own.2")) > count)

    def free_hosts(self) -> None:
        """First their memory, and then their processors."""
        for words, load in ("of memory are free", 9), ("the load is 9", 0):
            self.reaches(lambda: self.arrivals() or words in self.vm.run(["pvm", "runs"]).out)
            assert not self.arrivals(), "it starts on a busy host"
            for colleague in self.colleagues:
                colleague.use(load)

    def finish(self) -> pvmtest.Outcome:
        if self.colleagues and self.way not in ("np", "actor") and "cluster" not in self.features:
            self.free_hosts()
        if self.reaches(lambda: self.arrivals("own.2")):
            self.disturb()
        if self.late_line and self.way == "run" and "lost" not in self.features:
            self.reaches(lambda: any(each.host == "south" for each in self.arrivals("own")))
        (self.gate / "own.2").unlink()
        self.reaches(lambda: False)
        return self.outcome()


@contextlib.contextmanager
def started(build: pvmtest.Build, way: str, features: set[str]) -> Iterator[Cell]:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as gate, VirtualMachine(build) as vm:
        yield Cell(vm, pathlib.Path(gate), way, features)
