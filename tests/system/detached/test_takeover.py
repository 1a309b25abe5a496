# SPDX-License-Identifier: BSD-3-Clause
"""A detached simulation outlives its first host: the standby takes over, or the run waits."""
import shutil
import signal

import pytest

import fakessh
import pvmtest

pytestmark = [pytest.mark.sanitize, pytest.mark.faults, pytest.mark.seconds(40)]

JOB = "--restart --checkpoint state --checkpoint-every 0 --input steps -np 2 ./simulation"
DETACH = "pvm --detach --name sim -S north,south,west"
DIFF = "diff -r -x .pvm-replaced -x '*.ended' -x '*.lock' -x '*.commit?' ../alone . >&2"


@pytest.fixture
def servers(vm, hosts):
    """../alone has the results of an undisturbed run. On each server the job stops at step 3."""
    pvmtest.give(shutil.copy(vm.build.helpers / "simulation", vm.folder))
    vm.write("steps", "9\n")
    vm.sh(f"cp -a . ../alone; cd ../alone; pvm {JOB}")
    vm.env["PVM_DEAD_AFTER"] = "3"
    for name in "north", "south", "west":
        hosts.make(name).at_login(f"test ! -e {vm.home}/{name}.off || exit 255")
    go_to(hosts, 3)
    return hosts


def go_to(servers, step):
    for host in servers.values():
        host.write("next", f"{step}\n").rename(host.home / "limit")


def switch_off(host):
    vm = host.vm
    (vm.home / f"{host.name}.off").touch()
    mark = b"PVM_TMP=%s\0" % bytes(host.home.parent)
    pids = [pid for pid in vm.processes() if mark in pvmtest.read_proc(pid, "environ")]
    for number in signal.SIGSTOP, signal.SIGKILL:
        for pid in pids:
            pvmtest.end_pid(pid, number)
    pvmtest.await_end(*pids)


def switch_on(host):
    (host.vm.home / f"{host.name}.off").unlink()


def await_standby(step, *candidates):
    """Returns the host that holds the files of this step, and no longer those of another."""
    def holds(host):
        try:
            texts = [path.read_bytes() for path in host.home.glob("pvm-work/**/standby/[!.]*")]
        except FileNotFoundError:
            return False
        steps = {text.split()[0] for text in texts if len(text) < 12 and text.count(b"\n") == 1}
        return steps == {b"%d" % step}
    return pvmtest.wait_until(lambda: next(filter(holds, candidates), None),
                              f"a standby holds step {step}", 90, 0.1)


def await_launch_record(host):
    """Waits until the journal on |host| has the record of type 28: dev/journal.md."""
    record = bytes.fromhex("00000000 1c 0000000000000000 939a173c6b97604b")
    pvmtest.wait_until(
        lambda: any(record in path.read_bytes() for path in host.home.rglob("*.journal")),
        "the start is recorded", 60)


def fetch_step(vm, step):
    def has_come():
        vm.sh("pvm runs sim fetch", status=None)
        return (vm.folder / f"dump0-{step}.out").exists()
    pvmtest.wait_until(has_come, f"step {step} is fetched", 60, 0.3)


def await_message(vm, words):
    seen = [""]

    def has_come():
        seen[0] = vm.sh("pvm runs sim fetch ../look", status=None).err
        return words in seen[0]
    try:
        pvmtest.wait_until(has_come, words, 60, 0.5)
    finally:
        print(seen[0])


def finish(vm, servers):
    """Returns the messages."""
    go_to(servers, 9)
    vm.sh("pvm runs sim wait")
    done = vm.sh("pvm runs sim fetch", "".join(f"{step}\n" for step in range(1, 10)))
    vm.sh(DIFF)
    return done.err


def test_the_standby_continues_from_the_last_checkpoint(vm, servers):
    vm.sh(f"{DETACH} {JOB}")
    await_standby(3, servers["south"])
    switch_off(servers["north"])
    messages = finish(vm, servers)
    assert "resumes from commit 3" in messages and "series" not in messages


@pytest.mark.full
def test_ranks_keep_their_number_on_the_hosts_that_are_left(vm, servers):
    vm.sh(f"pvm mpirun --detach --name sim --host north,south {JOB.replace('-np 2', '')}")
    await_standby(3, servers["south"])
    switch_off(servers["north"])
    assert "resumes from commit 3" in finish(vm, servers)


@pytest.mark.full
def test_ranks_keep_their_number_before_the_first_checkpoint(vm, servers):
    (vm.home / "login").write_text(fakessh.script(shared=[vm.folder], has_own_name=True))
    vm.write("job", """
        #!/bin/sh
        [ $OMPI_COMM_WORLD_RANK != 0 ] || echo $OMPI_COMM_WORLD_SIZE >>sizes
        exec sleep 600
    """)
    sizes = vm.write("sizes", "")
    vm.sh("pvm mpirun --detach --name sim --restart --checkpoint state "
          "--host north:2,south:1,west:1 ./job")
    pvmtest.wait_until(sizes.read_text, "the ranks run", 60)
    await_message(vm, "no checkpoint yet")
    switch_off(servers["north"])
    pvmtest.wait_until(lambda: sizes.read_text().count("\n") == 2, "the ranks run again", 60)
    assert sizes.read_text() == "4\n4\n"


def test_a_retry_does_not_count_the_ranks_without_a_missing_host(vm, servers):
    (vm.home / "south.off").touch()
    vm.sh("pvm mpirun --detach --name sim --restart --checkpoint state --host north:1,south:1 "
          "touch ran")
    vm.sh("pvm runs sim wait", status=1)
    vm.sh("pvm runs sim retry; pvm runs sim wait", status=1)
    vm.sh("pvm runs sim fetch", err="south has not joined")
    assert not (vm.folder / "ran").exists()


@pytest.mark.full
def test_servers_that_share_the_directory_need_no_copy(vm, servers):
    """The job has read a file in north's home, which south lacks."""
    (vm.home / "login").write_text(fakessh.script(shared=[vm.folder], has_own_name=True))
    vm.sh(f"{DETACH} {JOB}")
    pvmtest.wait_until((vm.folder / "state/pvm.checkpoint").exists, "a checkpoint", 60)
    switch_off(servers["north"])
    await_message(vm, "south takes over from north")
    go_to(servers, 9)
    vm.sh(f"pvm runs sim wait && {DIFF}")


@pytest.mark.full
def test_a_host_that_returns_never_brings_back_its_outdated_files(vm, servers):
    vm.sh(f"{DETACH} {JOB}")
    fetch_step(vm, 3)
    go_to(servers, 4)
    await_standby(4, servers["south"])
    switch_off(servers["north"])
    go_to(servers, 5)
    await_standby(5, servers["west"])
    fetch_step(vm, 5)
    switch_on(servers["north"])
    pvmtest.wait_until(lambda: "north" in vm.sh("pvm conf").out, "north is back", 90, 0.5)
    switch_off(servers["west"])
    go_to(servers, 7)
    await_standby(7, servers["north"])
    switch_off(servers["south"])
    assert "resumes from commit 7" in finish(vm, servers)


@pytest.mark.full
def test_without_restart_the_run_stops_and_resume_ends_the_tasks_of_the_lost_console(vm, servers):
    vm.write("job", """
        #!/bin/sh
        [ $(cat ~/limit) = 9 ] || { touch ~/started; exec sleep 600; }
    """)
    vm.sh(f"{DETACH} -np 3 ./job")
    pvmtest.wait_until((servers["west"].home / "started").exists, "the tasks run", 60)
    switch_off(servers["north"])
    go_to(servers, 9)
    vm.sh("pvm runs sim wait", status=255, err="lost its first host, north")
    switch_on(servers["north"])
    vm.sh("pvm add north; pvm runs sim resume && pvm runs sim wait")
    assert not [pid for pid in vm.processes() if b"sleep\0" in pvmtest.read_proc(pid, "cmdline")]


@pytest.mark.full
def test_without_room_on_the_standby_the_run_warns_once_and_waits_for_its_host(vm, servers):
    servers["south"].at_login("ulimit -f 12000")
    vm.write("job", """
        #!/bin/sh
        [ $PVM_INDEX = 1 ] || [ $(cat ~/limit) != 3 ] || truncate -s 16M large
        exec ./simulation
    """)
    vm.sh(f"{DETACH} {JOB.replace('./simulation', './job')}")
    await_message(vm, "south cannot keep a copy")
    for path in servers["north"].home.glob("pvm-work/**/slot0/**/large"):
        path.write_text("south has room for this\n")
    go_to(servers, 4)
    fetch_step(vm, 4)
    switch_off(servers["north"])
    await_message(vm, "north is missing")
    go_to(servers, 9)
    switch_on(servers["north"])
    vm.sh("pvm runs sim wait")
    assert vm.sh("pvm runs sim fetch").err.count("cannot keep") == 1
    vm.sh(f"rm job large && {DIFF}")


@pytest.mark.full
def test_a_silent_command_is_not_run_again_until_the_user_resumes_it(vm, servers):
    """Its own files were in a copy on the lost host, so a restart would begin from nothing."""
    vm.write("job", """
        #!/bin/sh
        echo "start ${PVM_RESUMED:-0}" >>~/starts
        [ -n "$PVM_RESUMED" ] || exec sleep 600
    """)
    vm.sh("pvm mpirun --detach --name sim --restart --host north,south,west --per-host starts "
          "-n 1 ./job")
    starts = servers["north"].home / "starts"
    pvmtest.wait_until(starts.exists, "the rank runs", 60)
    await_launch_record(servers["south"])
    switch_off(servers["north"])
    switch_on(servers["north"])
    vm.sh("pvm runs sim wait", status=255, err="lost its first host, north")
    assert starts.read_text() == "start 0\n"
    vm.sh("pvm add north; pvm runs sim resume && pvm runs sim wait")
    assert starts.read_text() == "start 0\nstart 1\n"


def test_ranks_are_not_repeated_when_only_their_worker_is_lost(vm, hosts):
    north = hosts.make("north")
    vm.write("job", """
        #!/bin/sh
        echo "start ${PVM_RESUMED:-0}" >>~/starts
        [ -n "$PVM_RESUMED" ] || exec sleep 600
    """)
    vm.sh("pvm mpirun --detach --name sim --restart --host north --per-host starts ./job",
          err="stops if its first host is lost")
    pvmtest.wait_until((north.home / "starts").exists, "the rank runs", 60)
    console, = [pid for pid in vm.processes()
                if b"mpirun\0--detached-copy" in pvmtest.read_proc(pid, "cmdline")]
    worker = int(pvmtest.read_proc(console, "stat").rsplit(b")")[-1].split()[1])
    pvmtest.end_pid(worker, signal.SIGKILL)
    vm.sh("pvm runs sim wait", status=255, err="copy any files that the job needs")
    vm.sh("pvm runs sim resume && pvm runs sim wait", err="without any files that a loss has left")
    assert (north.home / "starts").read_text() == "start 0\nstart 1\n"


def test_the_remedy_for_files_in_a_copy_suits_a_detached_run(vm, hosts):
    hosts.make("north")
    vm.write("job", """
        #!/bin/sh
        touch written
        exec sleep 600
    """)
    vm.sh("pvm mpirun --detach --name sim --restart --host north:1 ./job")
    await_message(vm, "or leave out --detach")
