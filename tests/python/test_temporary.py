# SPDX-License-Identifier: BSD-3-Clause
"""Python, `pvm run` and `pvm PROGRAM` share a temporary virtual machine, and the last halts it.

Each test also fails if a daemon stays (conftest.py).
"""
import os
import signal
import subprocess
import sys

import pytest

import pvm
import pvmtest
from pvmtest import wait_until

pytestmark = [pytest.mark.generic, pytest.mark.seconds(35)]

JOB = ': >{0}.on; until [ -e {0}.go ]; do sleep 0.02; done; echo done'
SCRIPT = """import subprocess, sys, pvm
with pvm.Executor(1, hosts=sys.argv[2:]) as ex:
    print(ex.submit(subprocess.getoutput, sys.argv[1]).result())"""
KINDS = ["python", "run", "program"]


def command(box, kind, job, *hosts):
    return {"python": [sys.executable, "-c", SCRIPT, job, *hosts],
            "run": [box.build.pvm, "run", *(f"--hosts={host}" for host in hosts), ":::", job],
            "program": [box.build.pvm, "-np", "1", "sh", "-c", job]}[kind]


def begin(box, kind, *hosts):
    holder = box.popen(command(box, kind, JOB.format(kind), *hosts), text=True)
    box.await_file(kind + ".on")
    return holder


def finish(box, kind, holder):
    box.write(kind + ".go", "")
    out, err = holder.communicate(timeout=120)
    assert (holder.returncode, out) == (0, "done\n"), err
    return err


@pytest.mark.parametrize("first", range(pvmtest.size(1, 3)))
def test_the_starter_ends_first_and_each_kind_last(box, first):
    kinds = KINDS[first:] + KINDS[:first]
    holders = {kind: begin(box, kind) for kind in kinds}
    daemons = box.daemons()
    assert "holders have gone: this console, 3 other tasks" in box.run(
        [box.build.pvm, "status"]).out
    for kind, holder in holders.items():
        assert box.daemons() == daemons
        assert finish(box, kind, holder) == ""
    assert not box.daemons()


def test_holders_that_come_while_others_start_and_halt(box):
    rounds = pvmtest.size(2, 4)
    loop = f'for i in $(seq {rounds}); do "$@" || exit; done'
    loops = [box.popen(["sh", "-c", loop, "sh", *command(box, kind, "echo done")], text=True)
             for kind in KINDS + ["program"] * pvmtest.size(1, 8)]
    for each in loops:
        out, err = each.communicate(timeout=180)
        assert (each.returncode, out) == (0, "done\n" * rounds), err


def test_a_machine_that_was_started_by_hand_stays(vm):
    for kind in KINDS:
        assert vm.run(command(vm, kind, "echo done")).out == "done\n"
    assert "Temporary" not in vm.run([vm.build.pvm, "status"]).out and len(pvm.hosts()) == 1


def test_a_console_and_its_task_hold(box):
    holder = begin(box, "run")
    console = box.popen([box.build.pvm], stdin=subprocess.PIPE, text=True)
    assert "this virtual machine is temporary" in console.stderr.readline()
    finish(box, "run", holder)
    task = box.write("task", "#!/bin/sh\n" + JOB.format(box.tmp / "t"), 0o755)
    console.communicate(f"spawn {task}\n", 60)
    box.await_file("t.on")
    assert "1 other task" in box.run([box.build.pvm, "status"]).out
    box.write("t.go", "")


@pytest.mark.parametrize("is_last", [True, False])
def test_quit_says_whether_the_daemon_stays(box, is_last):
    holder = begin(box, "program")
    console = box.popen([box.build.pvm], stdin=subprocess.PIPE, text=True)
    assert "this virtual machine is temporary" in console.stderr.readline()
    if is_last:
        finish(box, "program", holder)
    out, err = console.communicate("quit\n", 60)
    assert out.endswith("pvmd still running.\n") and console.returncode == 0
    assert err.endswith("have gone: this console" + ("" if is_last else ", 1 other task") + "\n")
    box.write("program.go", "")


def test_a_killed_holder_takes_its_machine_along(box):
    begin(box, "program").kill()


def test_the_leader_of_a_job_holds_after_its_client_was_killed(box):
    client, _ = box.background(f"""
        import os, pvm
        with pvm.Executor(1, job="j", store="store") as ex:
            ex.submit(os.system, {JOB.format("job")!r}).result()
    """)
    box.await_file("job.on")
    client.kill()
    wait_until(lambda: "this console, 1 other task" in box.run([box.build.pvm, "status"]).out,
               "only the leader is left")
    assert box.run(command(box, "program", "true")).status == 0 and box.daemons()
    box.write("job.go", "")
    box.await_file("store/j/results.0")


def test_a_killed_starter_leaves_no_daemon(box):
    box.env["PVM_DPATH"] = str(box.write(
        "slow", f'#!/bin/sh\n: >slow.on; until [ -e slow.go ]; do sleep 0.02; done\n'
        f'exec {box.build.pvmd} "$@" >out 2>&1', 0o755))
    starter = box.popen(command(box, "program", "true"))
    box.await_file("slow.on")
    starter.kill()
    starter.wait()
    box.write("slow.go", "")
    box.await_file("out")
    wait_until(lambda: "/sock" in (box.tmp / "out").read_text(), "the daemon runs")


@pytest.mark.parametrize("kind", pvmtest.size(["python"], ["python", "run"]))
def test_a_holder_whose_host_was_removed_comes_back_to_its_machine(box, kind):
    box.env["PVM_DEAD_AFTER"] = "5"
    holder = begin(box, kind, "local:2")
    daemons = box.daemons()
    other = dict(box.env, PVMSOCK=str(box.host_folder(max(set(daemons) - {"h0"})) / "sock"))
    os.kill(daemons["h0"], signal.SIGSTOP)
    wait_until(lambda: box.run([box.build.pvm, "conf"], env=other).out.startswith("2 hosts"),
               "the host is removed", 60, 0.3)
    wait_until(lambda: "1 unreachable host" in box.run([box.build.pvm, "status"], env=other).out,
               "it still holds")
    (box.tmp / f"{kind}.on").unlink()
    os.kill(daemons["h0"], signal.SIGCONT)
    box.await_file(kind + ".on")
    assert box.daemons() == daemons
    finish(box, kind, holder)


def test_a_submitted_job_does_not_use_the_machine_of_the_script(box):
    script = """import os, sys, pvm
with pvm.Executor(1):
    os.system(f"SLURM_JOB_ID=12 {sys.argv[1]} status")"""
    box.start()
    outcome = box.run([sys.executable, "-c", script, box.build.pvm])
    box.halt()
    assert "job-12" in outcome.err, outcome


def test_a_script_names_the_tasks_that_end_with_it(box):
    box.write("waits.py", "import pvm; pvm.recv()")
    box.env["PVM_PATIENCE"] = "100"
    assert box.python("import pvm; pvm.spawn('/bin/sh', '-c', 'sleep 0.2; echo late')") == "late\n"
    box.env["PVM_PATIENCE"] = "1"
    ended = box.run([sys.executable, "-c", "import pvm; pvm.spawn('waits.py', count=2)"])
    assert ended.status == 0 and "ends before 2 of its spawned tasks" in ended.err
    awaited = box.run([sys.executable, "-c",
                       "import pvm; pvm.watch(pvm.spawn('/bin/true')); pvm.recv()"])
    assert (awaited.status, awaited.err) == (0, "")
    started = box.run([sys.executable, "-c", "import pvm; pvm.start(); pvm.spawn('waits.py')"])
    tasks = box.python("import pvm; print(len(pvm.lib.tasks(0))); pvm.halt()")
    assert (started.status, started.err, tasks) == (0, "", "2\n")
