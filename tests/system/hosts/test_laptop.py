# SPDX-License-Identifier: BSD-3-Clause
"""A laptop works with servers that it reaches by real sshd, and is closed for longer than
PVM_DEAD_AFTER. Only the laptop has the user's key, and nobody can call it. Needs root."""
import contextlib
import shutil
import signal
import subprocess
import sys

import pytest

import pvmtest

pytestmark = [pytest.mark.root, pytest.mark.seconds(45)]

HOSTS = ["laptop", "south", "east"]
SERVERS = HOSTS[1:]
LIMIT_S = 120
JOBS = 12
WALL = """table ip home { chain input { type filter hook input priority 0;
    iifname lo accept; ct state established accept; drop; }; }"""
JOB = "touch ~/began; until test -e ~/go-on; do sleep 0.25; done; echo {}"
POOL = """
import pathlib, sys, time, pvm
def job(number):
    (pathlib.Path.home() / "began").touch()
    while not (pathlib.Path.home() / "go-on").exists():
        time.sleep(0.1)
    return number
with pvm.Executor(len(sys.argv) - 1, hosts=sys.argv[2:], per_host=["began", "go-on"]) as pool:
    print(*pool.map(job, range(1, int(sys.argv[1]) + 1), chunksize=1), sep="\\n")
"""


@pytest.fixture
def site(build, make_site):
    site = make_site(HOSTS, {"PVM_DEAD_AFTER": "3", "PYTHONPATH": str(build.folder / "python")})
    for host in SERVERS:
        (site.bed.home(host) / ".ssh/key").unlink()
    site.run("laptop", "nft", WALL)
    return site


@contextlib.contextmanager
def unplugged(site):
    site.bed.in_network("switch", "ip", "link", "set", "v-laptop", "nomaster")
    yield
    site.bed.in_network("switch", "ip", "link", "set", "v-laptop", "master", "br0")


@contextlib.contextmanager
def lid_closed(site):
    asleep = site.bed.processes("laptop")
    try:
        with unplugged(site):
            for pid in asleep:
                pvmtest.end_pid(pid, signal.SIGSTOP)
            yield
    finally:
        for pid in asleep + [child.pid for child in site.machine.children if child.poll() is None]:
            pvmtest.end_pid(pid, signal.SIGCONT)  # nsenter stops with its child


class Client:
    """Jobs on |servers| that wait for let_go(). |kind| is "pool", or options of `pvm run`."""

    def __init__(self, site, kind, servers):
        self.site, self.errors = site, site.bed.home("laptop") / "errors"
        command = [site.machine.build.pvm, *kind.split(), "-k", "-j1", "-S", ",".join(servers),
                   "--per-host", "began", "--per-host", "go-on", "--shell", JOB, ":::",
                   *range(1, JOBS + 1)]
        if kind == "pool":
            if site.machine.run([sys.executable, "-c", "import pvm, cloudpickle"]).status:
                pytest.skip("no Python package in this build, or no cloudpickle")
            command = [sys.executable, "-c", POOL, JOBS, *servers]
        self.process = site.machine.popen(["sh", "-c", 'exec "$@" 2>errors', "sh", *command])
        pvmtest.wait_until(lambda: self.process.poll() is not None or all(
            (site.bed.home(host) / "began").exists() for host in servers), "jobs run", LIMIT_S)
        assert self.process.poll() is None, self.errors.read_text()

    def let_go(self):
        for host in HOSTS:
            (self.site.bed.home(host) / "go-on").touch()

    def finish(self):
        """It gives each result once, and leaves no process."""
        try:
            out = self.process.communicate(timeout=LIMIT_S)[0].decode()
        except subprocess.TimeoutExpired:
            pytest.fail("it hangs:" + self.site.logs())
        assert self.process.returncode == 0, self.errors.read_text()
        assert out.split() == [str(number + 1) for number in range(JOBS)], self.errors.read_text()
        self.site.expect_empty(*HOSTS)


def test_one_server_goes_on_while_a_mobile_laptop_is_closed_which_comes_back_by_itself(site):
    machine = site.machine
    machine.env["PVM_MOBILE"] = "1"
    machine.start()
    site.add("south")
    machine.await_voters(2)
    assert "1 successful" in site.pvm("spawn", "--host=south", shutil.which("sleep"), 600).out
    task, = pvmtest.wait_until(lambda: [
        pid for pid in site.bed.processes("south") if pvmtest.words_of(pid)[1:] == ["600"]],
        "the task has its words")
    with lid_closed(site):
        site.expect_log('"laptop": failed', "south")
        pvmtest.wait_until(lambda: not pvmtest.is_stopped(task), "the task runs")
    pvmtest.wait_until(lambda: site.log().count('"laptop": ready') == 2, "it is a host again",
                       LIMIT_S, 0.1)
    assert sorted(machine.host_names()) == HOSTS[:2] and pvmtest.is_alive(task)
    site.add("east")  # with its own key, although the server was master
    assert "has hosts to add" in site.log("south")
    machine.halt()
    site.expect_empty(*HOSTS)


@pytest.mark.parametrize("kind", ["run --no-local", pytest.param("pool", marks=pytest.mark.full)])
@pytest.mark.parametrize("servers, words, variables", [
    pytest.param(SERVERS, '"laptop": failed', {}, id="two servers remove it"),
    pytest.param(["south"], "the tasks here pause", {}, id="one server waits for it",
                 marks=pytest.mark.full),
    pytest.param(["south"], '"laptop": failed', {"PVM_MOBILE": "1"}, id="one server removes it",
                 marks=pytest.mark.full)])
def test_each_result_comes_once_after_a_closed_lid(site, kind, servers, words, variables):
    site.machine.env.update(variables)
    client = Client(site, kind, servers)
    with lid_closed(site):
        client.let_go()
        site.expect_log(words, "south")
    client.finish()


@pytest.mark.full  # test_adding.py replaces a daemon that waits, and run/test_remote.py starts anew
@pytest.mark.parametrize("kind, walled", [
    pytest.param("run --no-local", SERVERS, id="hosts that waited"),
    pytest.param("run --no-local", [], id="hosts that went on"),
    pytest.param("run", SERVERS, id="hosts that it needs no more"),
    pytest.param("pool", SERVERS, id="hosts for which the pool waits")])
def test_after_an_outage_no_old_daemon_stays_on(site, kind, walled):
    for host in walled:
        site.run(host, "nft", WALL.replace("ct state established", "tcp dport 22"))
    client = Client(site, kind, SERVERS)
    with unplugged(site):
        if kind == "pool":
            site.expect_log("here pause", "south")
        else:
            pvmtest.wait_until(lambda: "is started again" in client.errors.read_text(),
                               "the run starts anew", LIMIT_S)
    client.let_go()
    client.finish()
