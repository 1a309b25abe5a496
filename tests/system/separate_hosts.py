#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Each way into PVM works for an ordinary user, on three hosts with sshd that share nothing. PVM is
installed on the first alone.

Each home has a FIFO `number`, from which the work reads that host's part of the result. While it
waits there, the test looks at the account and the limits of every process."""
import contextlib
import os
import pathlib
import re
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import installing  # noqa: E402
import pvmtest  # noqa: E402
import sshbed  # noqa: E402

NUMBERS = {"north": 1, "south": 10, "east": 100}
SERVERS = ["east", "south"]
POOL = """
import pvm
def read(_):
    return int(open("number").read())
with pvm.Executor(3, hosts=["south", "east"]) as pool:
    print(sum(pool.map(read, range(3), chunksize=1)))
"""


def expect_ordinary(pid):
    status, limits = (pvmtest.read_proc(pid, name).decode() for name in ("status", "limits"))
    if not pvmtest.is_alive(pid):
        return
    words = pvmtest.words_of(pid)
    assert re.search(r"\nUid:(\t%d){4}\n" % pvmtest.UID, status), (words, status)
    assert re.search(r"Max open files +1024 +1024 ", limits), (words, limits)
    if pvmtest.UID:
        assert re.findall(r"Cap(?:Prm|Eff|Amb):\t0+(.*)", status) == [""] * 3, (words, status)


class User:
    """A shell on north, with the variables that the README asks for."""

    def __init__(self, machine, bed):
        self.machine, self.bed = machine, bed
        self.prefix = installing.install(machine.build, machine.tmp / "installed")
        installing.strip(self.prefix)
        for name in "PVM_PATH", "LD_LIBRARY_PATH":
            del machine.env[name]
        libraries = next(self.prefix.glob("**/pkgconfig")).parent
        machine.env.update(PATH="%s/bin:%s" % (self.prefix, machine.env["PATH"]),
                           PKG_CONFIG_PATH=str(libraries / "pkgconfig"))
        self.fifos = {host: bed.home(host) / "number" for host in NUMBERS}
        for fifo in self.fifos.values():
            os.mkfifo(fifo)
        pvmtest.give(*self.fifos.values())

    def sh(self, line):
        outcome = self.machine.run(["bash", "-c", line])
        assert outcome.status == 0, outcome
        return outcome.out

    def await_reader(self, host, work):
        def look():
            assert work.poll() is None, work.communicate()
            with contextlib.suppress(OSError):
                return open(os.open(self.fifos[host], os.O_WRONLY | os.O_NONBLOCK), "w")
        return pvmtest.wait_until(look, host + " takes part")

    def result_of(self, *command, in_own_folder=()):
        """The output of a command whose work reads the number of each host once. Its only
        messages name the hosts |in_own_folder|."""
        work = self.machine.popen(command)
        with contextlib.ExitStack() as stack:
            writers = {host: stack.enter_context(self.await_reader(host, work)) for host in NUMBERS}
            for host, writer in writers.items():
                pids = self.bed.processes(host)
                assert len(pids) >= 2, "no daemon and task on " + host
                for pid in pids:
                    expect_ordinary(pid)
                writer.write("%d\n" % NUMBERS[host])
        out, err = work.communicate(timeout=pvmtest.STEP_LIMIT_S)
        named = r"(?m)^(?:pvm.*?: )?([\w, ]+): \w+ run in the host's own folder.*\n"
        assert work.returncode == 0 and not re.sub(named, "", err.decode()), (out, err)
        expect(sorted(re.findall(r"\w+", str(re.findall(named, err.decode())))), [*in_own_folder])
        return out.decode()


def expect(seen, wanted):
    assert seen == wanted, seen


def waves(tap, user):
    with tap.story("its waves lose a host, and give the picture of a task that computes alone"):
        user.sh("cd primes; cc -O2 waves.c -o waves -lgpvm3 -lm $(pkg-config --cflags --libs pvm3)")
        said = user.sh("cd primes; pvm -np 1 ./waves a && pvm -np 3 ./waves b south 2>&1 && "
                       "cmp a b")
        assert re.search(r"has recovered at commit 4: .* on south", said), said


def programs(tap, user):
    source = pathlib.Path(__file__).resolve().with_suffix("")
    with tap.story("PVM brings itself to hosts that do not see the first one's files"):
        user.sh("pvm add south east")
        for host in "south", "east":
            assert list(user.bed.home(host).glob(".cache/pvm/*/pvmd")), host
            for path in user.prefix, source.parent, user.machine.build.pvmd:
                assert not user.bed.path(host, path).exists(), (host, path)
    with tap.story("a C program spawns its workers and exchanges messages"):
        user.sh("cc '%s.c' -o sum -lgpvm3 $(pkg-config --cflags --libs pvm3)" % source)
        expect(user.result_of(sshbed.HOME + "/sum"), "222\n")
    name = "so does a Fortran program"
    if shutil.which("gfortran") and (user.prefix / "include/pvm3.mod").exists():
        with tap.story(name):
            user.sh("gfortran '%s.f90' -o fsum $(pkg-config --cflags --libs fpvm3)" % source)
            expect(user.result_of(sshbed.HOME + "/fsum", *NUMBERS), "333\n")
    else:
        tap.skip(name, "built without gfortran")
    with tap.story("pvm PROGRAM starts a group with a task on each host"):
        expect(user.result_of("pvm", "-np", 3, "./sum", "together", in_own_folder=SERVERS), "111\n")
    with tap.story("the tutorial: compile, run, edit, compile, run"):
        user.sh("cp -r '%s/examples/tutorial' primes" % user.machine.build.source)
        line = "cd primes; cc workers.c -o workers $(pkg-config --cflags --libs pvm3) && ./workers"
        expect(user.sh(line + " 2>&1"), "78498 primes below 1000000\n")
        user.sh("sed -i 's/PIECE_SIZE = 10000/PIECE_SIZE = 20000/' primes/primes.h")
        expect(user.sh(line + " 2>&1"), "148933 primes below 2000000\n")
        for host in "south", "east":
            assert len(list(user.bed.home(host).glob(".cache/pvm/programs/*/bin/workers"))) == 2
    if pvmtest.FULL:  # team_losses.py has a team that costs less
        waves(tap, user)
    with tap.story("a halt leaves no process"):
        user.sh("pvm halt")
        user.bed.await_empty(*NUMBERS)


def temporary_machines(tap, user):
    with tap.story("pvm run -H brings each job's file back"):
        user.sh("printf 'south\\neast\\n' >hosts")
        user.result_of("pvm", "run", "-H", "hosts", "-j1", "--return", "{}.out", "--shell",
                       "cat number >{}.out", ":::", "a", "b", "c", in_own_folder=SERVERS)
        expect(user.sh("sort -n a.out b.out c.out"), "1\n10\n100\n")
        user.bed.await_empty(*NUMBERS)
    name = "Python's executor takes its hosts"
    user.machine.env["PYTHONPATH"] = str(user.machine.build.folder / "python")
    if user.machine.run([sys.executable, "-c", "import pvm._core, cloudpickle"]).status:
        tap.skip(name, "no Python package in this build, or no cloudpickle")
        return
    with tap.story(name):
        expect(user.result_of(sys.executable, "-c", POOL, in_own_folder=SERVERS), "111\n")
        user.bed.await_empty(*NUMBERS)


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    missing = "" if shutil.which("pkg-config") else "pkg-config is not installed"
    if reason := sshbed.reason_not() or missing:
        pvmtest.skip_all(reason)
    if build.is_sanitized():
        pvmtest.skip_all("this build has no daemon to copy")
    tap = pvmtest.Tap()
    with pvmtest.Machine(build, name="north") as machine, sshbed.Bed(NUMBERS, machine) as bed:
        user = User(machine, bed)
        programs(tap, user)
        temporary_machines(tap, user)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
