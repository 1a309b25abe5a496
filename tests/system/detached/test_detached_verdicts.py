# SPDX-License-Identifier: BSD-3-Clause
"""A detached run stores what its jobs have used outside their directory, and the user's computer
judges that. Hidden directories in a home are each host's own, so they hold the
gates."""
import os
import signal

import pytest

import detached_runs
import pvmtest
from computers import write

pytestmark = [pytest.mark.seconds(25)]

DETACH = "pvm run --detach --name r -k"
SCALE = """
    #!/bin/sh
    until [ -e ~/.gates/go ]; do sleep 0.02; done
    echo $(($1 * $(cat ~/data/k))) | tee out.$1
"""
RIGHT = {"out.1": "10\n", "out.2": "20\n", "out.3": "30\n"}


@pytest.fixture
def north(vm, hosts):
    if not vm.build.is_linux():
        pytest.skip("only Linux has a recorder")
    hosts.make("south").write("data/k", "10\n")
    hosts.make("north").write("data/k", "1\n")
    write(vm.home / "data/k", "10\n")
    vm.write("scale", SCALE)
    for home in vm.home, *(host.home for host in hosts.values()):
        (home / ".gates").mkdir()
    return hosts["north"]


def results(vm):
    return {path.name: path.read_text() for path in vm.folder.glob("out.*")}


def journal_of(host):
    return b"".join(path.read_bytes() for path in host.home.glob(".local/**/*.journal"))


def await_loss(holder):
    pvmtest.wait_until(lambda: b"gets no jobs" in journal_of(holder), "the run has lost a host")


def finish_before_the_verdict(vm, host, count):
    """A verdict on a running job ends it, and would leave no result to reject."""
    couriers = pvmtest.wait_until(lambda: detached_runs.with_role(vm, "--courier"), "a courier")
    courier, = couriers.values()
    os.kill(courier, signal.SIGSTOP)
    host.write(".gates/go", "")
    pvmtest.wait_until(lambda: detached_runs.stored(vm, "r")[3] == count, "the jobs have ended")
    os.kill(courier, signal.SIGCONT)


@pytest.mark.parametrize("verb", ["wait", "follow"])
def test_a_wrong_file_fails_the_verbs_until_a_retry(vm, north, verb):
    vm.sh(f"{DETACH} --no-local -S north --log log ./scale ::: 1 2 3")
    finish_before_the_verdict(vm, north, 3)
    vm.sh(f"pvm runs r {verb}", "", 255, "data/k")
    vm.sh("pvm runs r fetch", "", 255, "data/k")
    assert not results(vm) and "scale" not in vm.read("log")
    north.write("data/k", "10\n")
    vm.sh("pvm runs r retry >&2 && pvm runs r wait && pvm runs r fetch", "10\n20\n30\n")
    assert results(vm) == RIGHT
    write(vm.home / "data/k", "for the next run\n")
    vm.sh("pvm runs r wait && pvm runs r fetch && pvm runs r remove >&2", "10\n20\n30\n")


def test_the_jobs_of_a_lost_host_run_elsewhere(vm, hosts, north):
    vm.sh(f"{DETACH} --no-local -S north,south -j 1 --results kept ./scale ::: 1 2 3")
    north.write(".gates/go", "")
    await_loss(north)
    hosts["south"].write(".gates/go", "")
    done = vm.sh("pvm runs r wait && cat kept/1/*/stdout", "10\n20\n30\n")
    assert results(vm) == RIGHT and "gone" not in done.err
    vm.sh("pvm runs r remove")


def test_a_result_that_stays_on_the_host_fails_its_job(vm, north):
    vm.write("job", """
        #!/bin/sh
        echo $1 >out.$1
        test $1 = 1 -o -e ~/.gates/fixed || date >~/data/t
    """)
    vm.sh(f"{DETACH} --no-local -S north ./job ::: 1 2")
    vm.sh("pvm runs r wait", status=1, err="data/t")
    vm.sh("pvm runs r fetch", status=255, err="data/t")
    assert results(vm) == {"out.1": "1\n", "out.2": "2\n"}
    north.write(".gates/fixed", "")
    vm.sh("pvm runs r retry && pvm runs r wait && pvm runs r fetch && pvm runs r remove")


@pytest.mark.parametrize("line, output", [("!.git", "found\n"), (".git", "")])
def test_the_controller_judges_the_directory(vm, north, line, output):
    vm.write(".git/HEAD", "main\n")
    vm.write("job", """
        #!/bin/sh
        until [ -e ~/.gates/go ]; do sleep 0.02; done
        test ! -e .git || echo found
    """)
    vm.sh(f"{DETACH} --no-local -S north --once ./job")
    north.write(".gates/go", "")
    vm.sh("pvm runs r wait", status=255, err=".git")
    assert bytes([30, *8 * [0], 2]) in journal_of(north), "a verdict without evidence, of kind 2"
    vm.write(".pvmignore", line + "\n")
    vm.sh("pvm runs r retry >&2 && pvm runs r wait && pvm runs r fetch && pvm runs r remove >&2",
          output)


def open_gates_after_a_takeover(vm, hosts):
    for pid in vm.processes():
        if pvmtest.words_of(pid)[1:2] in (["--controller"], ["--standby"]):
            pvmtest.end_pid(pid)
    detached_runs.places(vm, "r")
    for host in hosts.values():
        host.write(".gates/go", "")


@pytest.mark.faults
def test_a_verdict_survives_a_takeover(vm, hosts, north):
    vm.write("scale", SCALE.replace("until", "k=$(cat ~/data/k); until"))
    vm.sh(f"{DETACH} --no-local -S north,south -j 1 ./scale ::: 1 2 3")
    await_loss(north)
    open_gates_after_a_takeover(vm, hosts)
    vm.sh("pvm runs r wait && pvm runs r fetch && pvm runs r remove >&2", "10\n20\n30\n")


@pytest.mark.faults
def test_a_takeover_leaves_data_on_a_shared_disk_writable(vm, hosts, north):
    log = north.home.with_name("shared") / "log"
    write(log, "")
    vm.write("add", "#!/bin/sh\necho >>$1 || exit\n"
                    "until [ -e ~/.gates/go ]; do sleep 0.02; done\n")
    vm.sh(f"{DETACH} --no-local -S north -j 1 --per-host {log} --read-only {log.parent} "
          f"./add {log} ::: 1 2 3")
    pvmtest.wait_until(log.read_text, "the first job runs")
    open_gates_after_a_takeover(vm, hosts)
    vm.sh("pvm runs r wait && pvm runs r remove")
    assert log.read_text() == "\n" * 3


def test_an_edit_does_not_reach_some_of_the_jobs(vm, north):
    vm.write("setting", "old\n")
    vm.write("job", """
        #!/bin/sh
        if [ $(hostname) = north ]; then
            cat setting; test -e ~/.gates/first || { : >~/.gates/first; exit; }
        fi
        : >~/.gates/waiting; until [ -e ~/.gates/go ]; do sleep 0.02; done
        test $(hostname) = north || cat setting
    """)
    vm.sh(f"{DETACH} -S north -j 1 ./job ::: 1 2 3 4")
    for home in vm.home, north.home:
        pvmtest.wait_until((home / ".gates/waiting").exists, "a job waits")
    vm.write("setting", "newer\n")
    write(vm.home / ".gates/go", "")
    await_loss(north)
    north.write(".gates/go", "")
    vm.sh("pvm runs r wait && pvm runs r fetch && pvm runs r remove >&2", 4 * "old\n")
