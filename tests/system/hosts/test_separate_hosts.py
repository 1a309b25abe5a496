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

import pytest

import installing
import pvmtest
import sshbed
import wallbed

pytestmark = [pytest.mark.root, pytest.mark.generic]

NUMBERS = {"north": 1, "south": 10, "east": 100}
SERVERS = ["east", "south"]
SOURCE = pathlib.Path(__file__).resolve().with_name("separate_hosts")
POOL = """
import os, pvm
def read(_):
    return int(open(os.path.expanduser("~/number")).read())
with pvm.Executor(3, hosts=["south", "east"], per_host="~/number") as pool:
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

    def result_of(self, *command):
        """The output of a command whose work reads the number of each host once, in silence."""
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
        assert work.returncode == 0 and not err, (out, err)
        return out.decode()


@pytest.fixture(scope="module")
def user(build):
    wallbed.require(["pkg-config"])
    if build.is_sanitized():
        pytest.skip("this build has no daemon to copy")
    with pvmtest.Machine(build, name="north") as machine, sshbed.Bed(NUMBERS, machine) as bed:
        yield User(machine, bed)


@pytest.fixture
def added(user):
    """The user has added the servers. At the end a halt must leave no process."""
    user.sh("pvm add south east")
    yield user
    user.sh("pvm halt")
    user.bed.await_empty(*NUMBERS)


def test_pvm_brings_itself_to_the_hosts_where_c_programs_spawn_or_start_as_a_group(added):
    for host in SERVERS:
        assert list(added.bed.home(host).glob(".cache/pvm/*/pvmd"))
        for path in added.prefix, SOURCE.parent, added.machine.build.pvmd:
            assert not added.bed.path(host, path).exists()
    added.sh(f"cc '{SOURCE}.c' -o sum -lgpvm3 $(pkg-config --cflags --libs pvm3)")
    assert added.result_of(sshbed.HOME + "/sum") == "222\n"
    assert added.result_of("pvm", "-np", 3, "--per-host", "number", "./sum", "together") == "111\n"


def test_a_fortran_program_spawns_its_workers_and_exchanges_messages(added):
    if not shutil.which("gfortran") or not (added.prefix / "include/pvm3.mod").exists():
        pytest.skip("built without gfortran")
    added.sh(f"gfortran '{SOURCE}.f90' -o fsum $(pkg-config --cflags --libs fpvm3)")
    assert added.result_of(sshbed.HOME + "/fsum", *NUMBERS) == "333\n"


@pytest.mark.full  # test_travel_projects.py sends programs too
def test_the_tutorial_is_compiled_and_run_and_again_after_an_edit(build, added):
    added.sh(f"cp -r '{build.source}/examples/tutorial' primes")
    line = "cd primes; cc workers.c -o workers $(pkg-config --cflags --libs pvm3) && ./workers 2>&1"
    assert added.sh(line) == "78498 primes below 1000000\n"
    added.sh("sed -i 's/PIECE_SIZE = 10000/PIECE_SIZE = 20000/' primes/primes.h")
    assert added.sh(line) == "148933 primes below 2000000\n"
    for host in SERVERS:
        assert len(list(added.bed.home(host).glob(".cache/pvm/programs/*/bin/workers"))) == 2


@pytest.mark.full  # test_team_losses.py has a team that costs less
def test_the_waves_of_the_tutorial_lose_a_host_and_give_the_picture_of_one_task(build, added):
    added.sh(f"cp -r '{build.source}/examples/tutorial' sea; cd sea; "
             "cc -O2 waves.c -o waves -lgpvm3 -lm $(pkg-config --cflags --libs pvm3)")
    said = added.sh("cd sea; pvm -np 1 ./waves a && pvm -np 3 ./waves b south 2>&1 && cmp a b")
    assert re.search(r"has recovered at commit 4: .* on south", said)


def test_pvm_run_with_a_hostfile_brings_the_file_of_each_job_back(user):
    user.sh("printf 'south\\neast\\n' >hosts")
    user.result_of("pvm", "run", "-H", "hosts", "-j1", "--return", "{}.out", "--shell",
                   "--per-host", "number", "cat ~/number >{}.out", ":::", "a", "b", "c")
    assert user.sh("sort -n a.out b.out c.out") == "1\n10\n100\n"
    user.bed.await_empty(*NUMBERS)


@pytest.mark.full  # python/test_bare.py has hosts without PVM that cost less
def test_the_executor_of_python_takes_its_hosts(build, user):
    # Without bytecode each process on a server would compile the package that has travelled.
    python = ["env", "-u", "PYTHONDONTWRITEBYTECODE", f"PYTHONPATH={build.folder}/python",
              sys.executable, "-c"]
    if user.machine.run([*python, "import pvm._core, cloudpickle"]).status:
        pytest.skip("no Python package in this build, or no cloudpickle")
    assert user.result_of(*python, POOL) == "111\n"
    user.bed.await_empty(*NUMBERS)
