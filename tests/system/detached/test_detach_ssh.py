# SPDX-License-Identifier: BSD-3-Clause
"""A detached run from a laptop on servers with real sshd and homes of their own. Only the laptop
has the user's key, and nothing but ssh leads from it to the servers. Needs root.

test_detach.py and test_clean.py have the cases with the mark `full` without sshd."""
import os
import signal

import pytest

import pvmtest
import wallbed
from computers import write

pytestmark = [pytest.mark.root, pytest.mark.generic, pytest.mark.seconds(65)]

HOSTS = ["laptop", "north", "south"]
LIMIT_S = 120
JOB = """#!/bin/sh
echo "$1" >>~/starts; until [ -e ~/go ]; do sleep 0.25; done; echo "$1"; echo "$1" >"$1.txt"
"""


class User:
    def __init__(self, site):
        self.site, self.bed = site, site.bed
        self.home = site.bed.home("laptop")
        self.path = "%s:%s" % (site.machine.build.pvm.parent, os.environ["PATH"])
        write(self.home / "work/job", JOB)
        pvmtest.give(self.home / "work")
        for host in HOSTS[1:]:
            site.wall(host, ["laptop"])
            (site.bed.home(host) / ".ssh/key").unlink()

    def sh(self, line, status=0):
        outcome = self.site.machine.run(
            ["env", "-C", "work", "PATH=" + self.path, "bash", "-c", line], LIMIT_S)
        assert outcome.status == status
        return outcome.out + outcome.err

    def on(self, host, line):
        """By the copied console, unless the servers see the build."""
        return self.bed.sh(host, "PATH=~/.local/bin:%s PVM_VMID=%s %s"
                           % (self.path, self.site.machine.vmid, line))

    def files(self, name):
        return [self.bed.home(host) / name for host in HOSTS]

    def touch(self, name):
        for path in self.files(name):
            path.touch()

    def starts(self):
        return sorted(word for path in self.files("starts") if path.exists()
                      for word in path.read_text().split())

    def begin(self, name, hosts, inputs):
        said = self.sh("pvm run --detach --name %s -S %s --no-local -j1 --copy --results %s "
                       "--per-host starts --per-host go ./job "
                       "::: %s" % (name, ",".join(hosts), name, inputs))
        pvmtest.wait_until(lambda: len(self.starts()) == len(hosts), "the jobs run", LIMIT_S)
        return said

    def crash(self, host):
        while pids := self.site.bed.processes(host):
            for pid in pids:
                pvmtest.end_pid(pid, signal.SIGKILL)

    def expect_results(self, name, inputs):
        for word in inputs.split():
            assert (self.home / "work" / name / "1" / word / "stdout").read_text() == word + "\n"
            assert (self.home / "work" / (word + ".txt")).read_text() == word + "\n"


@pytest.fixture
def user():
    wallbed.require()
    with wallbed.site(HOSTS, {"PVM_DEAD_AFTER": "6"}) as site:
        yield User(site)


def test_one_server_goes_on_while_the_laptop_is_closed_which_then_gets_the_results(user):
    said = user.begin("lid", HOSTS[1:2], "a b")
    assert "controller is on north" in said and "two hosts have no majority" in said
    assert "you may close this computer" in said
    with user.site.asleep("laptop"):
        user.touch("go")
        pvmtest.wait_until(lambda: user.starts() == ["a", "b"], "the next job starts", LIMIT_S)
        user.site.expect_log('"laptop": failed', "north")
        assert "kept on north" in user.on("north", "pvm runs lid wait")
    pvmtest.wait_until((user.home / "work/lid/1/b/seq").exists, "the results come", LIMIT_S)
    user.site.expect_empty(*HOSTS)
    user.expect_results("lid", "a b")


def test_a_laptop_without_its_daemon_sees_extends_fetches_and_removes_the_run(user):
    said = user.begin("boot", HOSTS[1:], "c d")
    assert "laptop" not in said and "majority" not in said
    user.crash("laptop")
    user.site.expect_log('"laptop": failed', "north")
    assert "boot" in user.sh("pvm runs") and "running: 0 of 2" in user.sh("pvm runs boot")
    user.sh("pvm runs boot add e")
    user.touch("go")
    user.sh("pvm runs boot wait")
    user.expect_results("boot", "c d e")
    assert user.starts() == ["c", "d", "e"]
    user.site.expect_empty(*HOSTS)
    user.sh("pvm runs boot remove")
    assert not list(user.site.bed.folder.glob("home-*/.local/state/pvm/runs/boot.*"))


@pytest.mark.full
def test_each_verb_names_a_file_that_is_stored_aside_and_leaves_no_task_behind(user):
    user.begin("told", HOSTS[1:], "j k")
    user.sh("echo meanwhile >j.txt")
    user.touch("go")
    for verb in "wait", "fetch", "follow", "":
        assert "stored as j.txt.job1" in user.sh("pvm runs told " + verb)
    assert user.sh("cat j.txt j.txt.job1") == "meanwhile\nj\n"
    user.site.expect_empty(*HOSTS)
    assert not any("laptop" in row for row in user.sh("pvm runs").splitlines() if "told" in row)
    user.sh("pvm add north south && pvm runs told && timeout 60 pvm wait && pvm halt")
    user.site.expect_empty(*HOSTS)


def test_the_file_of_a_repeated_job_replaces_what_the_lost_laptop_has_begun(user):
    user.sh("printf '#!/bin/sh\\necho begin >$1.res; until [ -e ~/end ]; do sleep 0.25; done; "
            "echo end >>$1.res' >half; chmod +x half")
    user.sh("echo '*.res' >.pvmignore")  # or the copy might have the half-written file
    user.sh("pvm run --detach --name half -S :,north,south -j1 --copy ./half ::: 1 2 3")
    pvmtest.wait_until(lambda: list(user.home.glob("work/*.res")), "a job writes here", LIMIT_S)
    user.crash("laptop")
    user.touch("end")
    assert ".res.earlier1" in user.sh("pvm runs half wait")
    assert [path.read_text() for path in user.home.glob("work/*.res")] == ["begin\nend\n"] * 3
    user.site.expect_empty(*HOSTS)


@pytest.mark.full
def test_jobs_here_and_on_servers_that_return_one_name_each_keep_their_file(user):
    user.sh("pvm run --detach --name one -S :,north,south -j1 --return same "
            "'sleep .3; echo {} >same' ::: 1 2 3 4 5 6")
    assert "stored as same.job" in user.sh("pvm runs one wait")
    found = {path.name: path.read_text() for path in user.home.glob("work/same*")}
    assert found.pop("same") in found.values()
    assert found == {"same.job%d" % job: "%d\n" % job for job in range(1, 7)}, found
    user.site.expect_empty(*HOSTS)


@pytest.mark.full
def test_the_start_says_that_only_the_laptop_can_run_the_jobs_or_no_host(user):
    user.bed.run("north", "mount", "--bind", "/dev/null", "/usr/bin/tail")
    said = user.sh("pvm run --detach --name here -S :,north tail -f ::: /dev/null")
    assert "only laptop can run" in said
    user.sh("pvm runs here remove --force")
    user.site.expect_empty(*HOSTS)
    assert "60 GPUs" in user.sh("pvm run --detach -S north,south --copy --gpus 60 ./job ::: l", 255)
    user.site.expect_empty(*HOSTS)


@pytest.mark.full
def test_a_new_laptop_finds_and_fetches_a_run_and_then_cleans_its_hosts(user):
    copies = 0 if user.bed.shares_product else 2
    user.sh("cp ~/.ssh/config . && printf 'Host one\\nHostName north\\n' >>~/.ssh/config")
    user.begin("lost", ["one", "south"], "m n")
    user.crash("laptop")
    user.sh("cp config ~/.ssh; rm -r ~/.local/state lost; printf 'one ip=north\\nsouth' >hosts")
    assert "lost" in user.sh("pvm runs -H hosts")
    said = user.sh("pvm clean -H hosts")
    used = [row.split()[1] for row in said.splitlines() if "(in use)" in row]
    used = [kind for kind in used if kind != "program"]  # the controller's host keeps the build
    assert "(still runs)" in said and len(used) == 4 + 2 * copies
    assert used.count("files") == used.count("scratch") == 2, said
    user.touch("go")
    said = user.sh("pvm runs lost wait && pvm runs lost fetch")
    assert "host" not in said
    user.expect_results("lost", "m n")
    user.site.expect_empty(*HOSTS)
    said = user.sh("pvm clean -H hosts")
    assert said.count("removed  daemon") == copies and said.count("/runs/lost.") == 3
    assert "daemon" not in user.sh("pvm clean -n -S north")
    user.site.expect_empty(*HOSTS)
    for pattern in ".cache/pvm", ".local/bin/pvm", ".local/state/pvm/runs/lost.*":
        assert not list(user.bed.folder.glob("home-*/" + pattern)), (pattern, said)


@pytest.mark.full  # the next case resumes by force too
def test_servers_that_only_the_laptop_connects_are_named_and_resumed_by_force(user):
    user.site.wall("north", HOSTS[::2])
    user.site.wall("south", HOSTS[:2])
    assert "only through laptop" in user.begin("bridge", HOSTS[1:], "h i")
    user.crash("laptop")
    pvmtest.wait_until(lambda: all("waits" in user.on(host, "pvm status || :")
                                   for host in HOSTS[1:]), "the servers wait", LIMIT_S, 0.5)
    assert "cut off from most hosts" in user.sh("pvm runs bridge resume", 255)
    user.touch("go")
    user.sh("pvm runs bridge resume --force && pvm runs bridge wait")
    user.expect_results("bridge", "h i")
    user.site.expect_empty(*HOSTS)


def test_after_a_reboot_of_all_the_run_goes_on_but_warns_of_a_host_out_of_reach(user):
    user.begin("dark", HOSTS[1:], "f g")
    for host in HOSTS:
        user.crash(host)
    user.site.bed.stop_server("south")
    user.touch("go")
    assert "may still run on south" in user.sh("pvm runs dark resume", 255)
    user.sh("pvm runs dark resume --force && pvm runs dark wait")
    user.expect_results("dark", "f g")
    user.site.expect_empty(*HOSTS)
    assert "has a journal on south" in user.sh("pvm runs dark remove", 255)
    assert "keeps its journal" in user.sh("pvm runs dark remove --force")
