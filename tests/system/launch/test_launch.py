# SPDX-License-Identifier: BSD-3-Clause
"""`pvm PROGRAM`: streams, process, signals and failures, on two local hosts and on the nodes of a
fake Slurm. test_launch_peers.py has real ones."""
import hashlib
import os
import re
import signal
import subprocess
import threading

import pytest

import mppbed
import probing
from computers import VirtualMachine, checked, write
from fakeslurm import Cluster
from planting import CRASH, accepts, planted
from pvmtest import STEP_LIMIT_S, Lines, Peaks, await_end, is_stopped, size, wait_until

pytestmark = [pytest.mark.sanitize, pytest.mark.newer, pytest.mark.generic, pytest.mark.seconds(90)]

# The rows of the table in pvm-mpp(7).
OF_PVM = (r"variable:PVM.*", r"descriptor:[012]", "terminal")
# Nodes may have separate disks, so their tasks get the recorder, which needs an option of ASan.
OF_NODES = (r"variable:(SLURM|FI_OFI_).*", "variable:ASAN_OPTIONS", r"hard:.*", "Cpus_allowed:")
FACTS = {"status": 0, "exact": True, "Umask:": "0027"}


@pytest.fixture(scope="module")
def pair(build):
    """Two local hosts."""
    with VirtualMachine(build, {"STALE": "1"}) as vm:
        vm.start().add("local")
        yield vm


@pytest.fixture(scope="module")
def nodes(build):
    with Cluster(build) as cluster:
        del cluster.env["PVM_POOL"]
        cluster.occupy("c1", "c2", job="11")
        cluster.env.update(SLURM_JOB_ID="11", SLURM_JOB_NODELIST="c1,c2", STALE="1",
                           PVM_NODE_TASKS="32")
        yield cluster.start()


@pytest.fixture(params=["pair", "nodes"])
def site(request):
    return request.getfixturevalue(request.param)


def start(site, *words, **more):
    return site.popen([site.build.pvm, *words], **more)


def pvm(site, *words, **more):
    return site.run([site.build.pvm, *words], **more)


def launched(site):
    return site.build.helpers / "launched"


# ---- the process ----

def test_tasks_observe_what_the_program_does_when_started_by_hand(site):
    bound = ["taskset", "-c", min(os.sched_getaffinity(0))] if site.build.is_linux() else []
    known = OF_PVM + (OF_NODES if isinstance(site, Cluster) else ())
    known += () if site.build.is_linux() else (r"limit:([568]|1\d)",)  # not of POSIX
    for streams in probing.STREAMS:
        ours = probing.observe(site, [*bound, site.build.pvm, "-np", 2], streams)
        probing.expect_same(ours, probing.observe(site, bound, streams) * 2, *known)
        assert [[facts["descriptor:%d" % fd] for fd in range(3)] for facts in ours] == [
            ["pipe", "pipe", "pipe"], ["null", "pipe", "pipe"]]
        assert [facts["variable:PVM_COUNT"] for facts in ours] == ["=2|"] * 2


@planted(lost_task={"ours": [FACTS]}, stale={"ours": [FACTS, {**FACTS, "Umask:": "0022"}]},
         further_variable={"ours": [FACTS, {**FACTS, "variable:STALE": "1"}]},
         crash_of_both={"both": {"status": CRASH}}, lost_input_of_both={"both": {"exact": False}})
def test_the_judge(change, is_right):
    theirs = [{**FACTS, **change.get("both", {})}] * 2
    ours = change.get("ours", [{**facts, "variable:PVM_COUNT": "2"} for facts in theirs])
    assert accepts(probing.expect_same, ours, theirs, "variable:PVM.*") == is_right


def test_a_single_task_is_a_master_and_siblings_are_in_order(site):
    assert pvm(site, "-np", 1, launched(site), "family").out == "master, 1 siblings, in order\n"
    assert pvm(site, "-np", 5, launched(site), "family").out == "hidden, 5 siblings, in order\n" * 5


def test_the_second_program_of_a_script_is_told_that_it_has_no_siblings(site):
    """A console does not count."""
    script = "$0 conf >/dev/null; $1 family; $1 family"
    outcome = pvm(site, "-np", 2, "sh", "-c", script, site.build.pvm, launched(site))
    assert (outcome.status, outcome.out) == (3, "hidden, 2 siblings, in order\n" * 2)
    assert outcome.err.count("start each program by a `pvm` of its own") == 2


def test_two_runs_in_one_group_both_fail(site):
    """Also across hosts, and behind a member without an owner."""
    def member(group, count, who, *launcher):
        program = site.popen([*launcher, launched(site), "meet", group, who, count])
        assert int(program.stdout.readline()) >= 0
        return program

    def end(program):
        return program.communicate(timeout=STEP_LIMIT_S)[1].decode(), program.returncode

    two = (site.build.pvm, "-K0", "-np", 2)
    for who in (0, 1):
        members = [member("g", 3, -1), member("g", 3, 1, *two), member("g", 3, who, *two)]
        assert end(members[0]) == ("", 0)
        ends = list(map(end, members[1:]))
        for err, status in ends:  # the faster run may be over when the other one is told
            assert re.fullmatch(r'.*group "g" .* (another `pvm`|a `pvm` that has ended).*'
                                r'PVM_VMID.*\n', err)
            assert status == 1
        assert any("another `pvm`" in err for err, _ in ends)
    members = [member("by-hand", 2, -1), member("by-hand", 2, 1, *two)]
    assert list(map(end, members)) == [("", 0)] * 2
    first = member("left", 2, 1, *two)
    first.kill()
    first.wait()
    err, status = end(member("left", 2, 0, *two))
    assert status == 1 and "a `pvm` that was killed" in err, "also if the old task ends by then"
    checked(pvm(site, *re.search("`pvm (kill .*)`", err)[1].split()))


def test_a_run_that_meets_the_tasks_of_a_killed_pvm_fails_with_the_command_that_ends_them(site):
    """Only one of the old tasks is in the group, and it is not on the host of `pvm`."""
    script = 'echo $$; [ $PVM_INDEX = 1 ] && exec "$0" meet old 1 9; exec sleep 3600'
    first = start(site, "-K0", "-np", 2, "sh", "-c", script, launched(site))
    _, *pids = sorted(int(first.stdout.readline()) for _ in range(3))
    first.kill()
    first.wait()
    failed = checked(pvm(site, "-np", 1, launched(site), "meet", "old", 0, 9), status=1)
    checked(pvm(site, "-np", 1, launched(site), "meet", "new", 0, 1), "0\n", err="")
    checked(pvm(site, *re.search("`pvm (kill .*)`", failed.err)[1].split()))
    await_end(*pids)


@pytest.mark.parametrize("prefix, who", [("", 1), ("pvm run -n 1 env -u PVM_INDEX", 0)])
def test_a_task_without_a_pvm_is_told_of_the_tasks_of_a_killed_one(pair, prefix, who):
    """The old task is on the host of both, or on the other."""
    first = start(pair, "-K0", "-np", 2, launched(pair), "meet", f"old{who}", who, 2)
    assert first.stdout.readline() == b"0\n"
    first.kill()
    first.wait()
    done = pair.sh(f"{prefix} {launched(pair)} meet old{who} -1 2", "1\n", err="that was killed")
    pair.sh(re.search("`(pvm kill .*)`", done.err)[1])


@pytest.mark.full
def test_the_tasks_of_a_killed_pvm_are_named_also_if_their_group_is_frozen(pair):
    first = start(pair, "-np", 1, launched(pair), "freeze", "ice")
    assert first.stdout.readline() == b"frozen\n"
    first.kill()
    first.wait()
    failed = checked(pvm(pair, "-np", 1, launched(pair), "freeze", "ice"), status=1)
    pair.sh(re.search("`(pvm kill .*)`", failed.err)[1])


def test_a_server_that_a_run_has_left_may_be_met_only_by_hand(pair):
    pair.sh(f"pvm -np 1 {launched(pair)} leave meet service -1 2")
    assert pair.sh(f"{launched(pair)} meet service 0 2").err == ""
    pair.sh(f"pvm -np 1 {launched(pair)} leave meet other -1 2")
    pair.sh(f"pvm -np 1 {launched(pair)} meet other 0 2", status=1, err="a `pvm` that has ended")


@pytest.mark.full
@pytest.mark.faults
@pytest.mark.parametrize("is_lost", [False, True])
def test_old_tasks_fail_a_run_if_the_host_of_their_pvm_was_lost_or_deleted(vm, is_lost):
    vm.start().add("local")
    host = vm.host_names()[1]
    there = f"PVMSOCK={vm.host_folder(host)}/sock pvm -np 1"
    if is_lost:
        assert vm.begin(f"{there} --no-local {launched(vm)} meet g 0 2").stdout.readline()
        os.kill(vm.daemons()[host], signal.SIGKILL)
    else:
        vm.sh(f"{there} {launched(vm)} leave meet g -1 2 && pvm delete {host}")
    wait_until(lambda: host not in vm.host_names(), "the host has gone")
    vm.sh(f"pvm -np 1 {launched(vm)} meet g 0 2", status=1, limit_s=60,
          err="was killed or lost" if is_lost else "that has ended")


def test_the_first_task_runs_on_the_host_of_pvm(pair):
    for _ in range(2):
        assert pvm(pair, "-np", 1, "printenv", "PVMSOCK").out.strip() == pair.socket


def test_the_variables_of_slurm_number_the_tasks_and_describe_the_job(nodes):
    script = "echo $PVM_INDEX $SLURM_PROCID $SLURM_NTASKS $SLURM_JOB_NODELIST"
    assert sorted(pvm(nodes, "-np", 3, "sh", "-c", script).out.splitlines()) == [
        "%d %d 3 c1,c2" % (i, i) for i in range(3)]


def test_workers_start_in_the_folder_and_with_the_process_of_the_script(site):
    folder = probing.new_folder(site)
    write(folder / "solver", "#!/bin/sh\necho $(pwd) $(umask) $PVM_INDEX; echo $X >&2\n")
    for mode, errors in (("plain", "x\nx\n"), ("own-export", "\n\n")):
        outcome = pvm(site, "-np", 1, launched(site), "master", mode, "./solver", cwd=folder,
                      umask=0o17, env=dict(site.env, X="x"))
        assert (outcome.out, outcome.err) == ("%s 0017\n" % folder * 2, errors)


def test_no_worker_is_taken_from_the_home(vm):
    write(vm.home / "solver", "#!/bin/sh\necho stale\n")
    folder = probing.new_folder(vm)
    outcome = pvm(vm, "-np", 1, launched(vm), "master", "plain", "./solver", cwd=folder)
    assert (outcome.status, outcome.out) == (1, "") and "%s/solver" % folder in outcome.err


def test_a_task_may_be_a_script_that_calls_pvm(site):
    script = "$0 -l -np 2 sh -c 'cat; echo $PVM_INDEX' | sort; $0 echo end"
    outcome = pvm(site, "-np", 1, "sh", "-c", script, site.build.pvm, text="in\n")
    assert (outcome.status, outcome.out) == (0, "0: 0\n0: in\n1: 1\nend\n")


def test_variables_of_pvm_load_reach_the_tasks(vm):
    """They rank below the script's. The daemon's own do not reach them."""
    vm.env.update(mppbed.environment("far", size=1, fabric="off"))
    vm.env["PVM_LOAD"] = "export SCRATCH=site CHANGED=site BOTH=site; " + mppbed.LOAD
    script = dict(vm.env, BOTH="script")
    vm.env.update(STALE="daemon", CHANGED="daemon")
    vm.start()
    outcome = pvm(vm, "-np", 1, "sh", "-c", "echo $SCRATCH $CHANGED $BOTH $STALE", env=script)
    assert (outcome.status, outcome.out) == (0, "site site script\n")


def test_a_limit_that_the_daemon_cannot_give_is_named_and_pvm_wd_holds(vm):
    vm.env["PVM_WD"] = "/usr"
    vm.wrap = ["sh", "-c", 'ulimit -t 5000; exec "$@"', "sh"] + (
        ["setpriv", "--bounding-set=-sys_resource"] if os.getuid() == 0 else [])
    vm.start()
    vm.wrap = []
    outcome = pvm(vm, "-np", 1, launched(vm), "master", "plain", "/bin/pwd")
    assert outcome.out == "/usr\n" * 2 and outcome.err.count("RLIMIT_CPU") == 1


# ---- streams ----

def test_slow_and_long_lines_stay_whole_and_nothing_is_added(site):
    script = ("for i in 1 2; do printf $PVM_INDEX; sleep 0.2; "
              "head -c 300000 /dev/zero | tr '\\0' $PVM_INDEX; echo; done")
    assert sorted(pvm(site, "-np", 3, "sh", "-c", script).out.split("\n")) == [""] + [
        digit * 300001 for digit in "001122"]
    assert pvm(site, "-np", 3, "printf", "x").out == "xxx"


def test_a_filter_may_outlive_its_task_and_a_daemon_is_named_and_left(site):
    outcome = pvm(site, "-np", 2, "sh", "-c", "(sleep 0.3; echo a; echo b >&2) & exit 0")
    assert (outcome.status, outcome.out, outcome.err) == (0, "a\na\n", "b\nb\n")
    outcome = pvm(site, "-np", 1, "sh", "-c", "sleep 999 & echo $!")
    os.kill(int(outcome.out), signal.SIGKILL)
    assert outcome.status == 0 and "has left sleep running" in outcome.err


def test_both_streams_are_labelled_and_keep_their_order_in_one_file(pair):
    outcome = pvm(pair, "--label", "-np", 11, "sh", "-c", "echo a$PVM_INDEX; printf b >&2")
    assert sorted(outcome.out.splitlines()) == ["%2d: a%d" % (i, i) for i in range(11)]
    assert sorted(outcome.err.splitlines()) == ["%2d: b" % i for i in range(11)]
    script = "for i in $(seq 50); do echo $i; echo -$i >&2; done"
    out, _ = start(pair, "-np", 1, "sh", "-c", script, stderr=subprocess.STDOUT).communicate()
    assert list(map(int, out.split())) == [sign * i for i in range(1, 51) for sign in (1, -1)]


def test_a_prompt_is_shown_before_its_answer_while_other_tasks_run(pair):
    script = '[ $PVM_INDEX = 0 ] || exec sleep 999; printf "n? "; read n; echo $n; exit 4'
    program = start(pair, "-K", "-np", 2, "sh", "-c", script, stdin=subprocess.PIPE)
    assert program.stdout.read(3) == b"n? "
    out, err = program.communicate(b"5\n", STEP_LIMIT_S)
    assert (program.returncode, out) == (4, b"5\n") and b"so all other tasks are ended" in err


def test_much_data_passes_exactly_and_in_flat_memory_while_its_reader_waits(site):
    block, count = os.urandom(1 << 20), size(40, 128, 1024)
    program = start(site, "-np", 1, "cat", stdin=subprocess.PIPE)
    sent, got = hashlib.sha1(), hashlib.sha1()

    def write():
        with program.stdin:
            for i in range(count):
                sent.update(block[i:])
                program.stdin.write(block[i:])

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    got.update(program.stdout.read(1))
    with Peaks([program.pid, *site.tasks("pvmd")]) as peaks:
        writer.join(1)
        while piece := program.stdout.read(1 << 16):
            got.update(piece)
    assert program.wait() == 0 and got.digest() == sent.digest(), program.stderr.read()
    assert site.build.is_sanitized() or max(map(peaks.grown, peaks.most)) < 16 << 20, peaks.most


@pytest.mark.parametrize("line, out, status, err", [
    ("pvm -np 1 wc -c <&-", "0\n", 0, None), ("yes | pvm -np 2 head -n 1", "y\n", 0, None),
    ("pvm -np 1 cat </", None, 1, "input could not be read: Is a directory"),
    ("pvm -np 1 echo >/dev/full", None, 1, "output could not be written: No space"),
    ("pvm -np 1 echo >&-", None, 1, "output could not be written")])
def test_closed_unreadable_unread_and_full_streams(pair, line, out, status, err):
    pair.sh(line, out, status, err)


def test_in_the_background_it_leaves_the_keyboard_to_the_shell(pair):
    shell, keyboard = probing.at_terminal(pair, [
        "sh", "-mc", "$0 -np 1 sleep 0.5 & wait $! && read line && test $line = typed",
        pair.build.pvm])
    with keyboard:
        keyboard.write(b"typed\n")
        assert shell.wait(STEP_LIMIT_S) == 0


# ---- signals ----

def waiting_probes(site, count=2):
    folder = probing.new_folder(site)
    program = start(site, "-np", count, site.build.helpers / "probe", folder, "wait")
    probing.await_waiting(folder, count)
    return program, folder


def test_each_signal_reaches_each_task_once_and_their_output_is_shown(site):
    program, folder = waiting_probes(site)
    lines = Lines(program)
    numbers = [signal.SIGUSR1, signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGUSR2]
    for number in numbers:
        program.send_signal(number)
        assert [lines.next(), lines.next()] == ["got %d" % number] * 2, number
    assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM
    assert probing.signals(folder) == [numbers] * 2


def test_ctrl_z_and_ctrl_c(pair):
    """Ctrl-Z stops the tasks; Ctrl-C reaches what a script has started, and a second one kills."""
    folder = probing.new_folder(pair)
    script = 'trap "" INT; echo $$; "$@"; sleep 999'
    program = start(pair, "-np", 1, "sh", "-c", script, "sh", pair.build.helpers / "probe", folder,
                    "wait", start_new_session=False, preexec_fn=os.setpgrp)
    lines = Lines(program)
    shell = int(lines.next())
    probing.await_waiting(folder, 1)
    program.send_signal(signal.SIGTSTP)
    wait_until(lambda: is_stopped(shell) and is_stopped(program.pid), "all have stopped")
    program.send_signal(signal.SIGCONT)
    program.send_signal(signal.SIGINT)
    assert lines.next() == "got %d" % signal.SIGINT
    wait_until(lambda: program.send_signal(signal.SIGINT) or program.poll(), "it ends", step_s=2)
    await_end(shell)


def test_sigterm_ends_tasks_and_pvm_while_nobody_reads_their_flood(pair):
    program = start(pair, "-np", 2, "sh", "-c", "echo $$; exec yes")
    task = int(next(line for line in program.stdout if line != b"y\n"))
    program.terminate()
    assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM
    await_end(task)


def test_a_signal_reaches_what_holds_the_output_of_an_ended_task(pair):
    script = ('(trap "echo got; exit" TERM; while kill -0 $$; do sleep 0.05; done 2>&-; '
              'while echo; do sleep 0.1; done) &')
    program = start(pair, "-np", 1, "sh", "-c", script)
    program.stdout.readline()
    program.terminate()
    assert program.communicate(timeout=STEP_LIMIT_S)[0].split() == [b"got"]


def test_the_input_of_the_first_task_ends_when_pvm_is_killed(nodes):
    folder = probing.new_folder(nodes)
    program = start(nodes, "-np", 1, "sh", "-c", "echo; cat; touch ended", stdin=subprocess.PIPE,
                    cwd=folder)
    program.stdout.readline()
    program.kill()
    wait_until((folder / "ended").exists, "the task finds the end")


def test_a_halt_gives_the_tasks_one_sigterm_and_ends_pvm_by_it(vm):
    vm.start()
    program, folder = waiting_probes(vm)
    vm.halt()
    assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM
    assert probing.signals(folder) == [[signal.SIGTERM]] * 2


def test_all_output_before_pvm_halt_arrives_and_the_halt_is_named(vm):
    for _ in range(size(6, 20, 100)):
        outcome = pvm(vm, "-np", 1, launched(vm), "halt")
        assert (outcome.status, outcome.out) == (-signal.SIGTERM, "flushed\nbuffered\n")
        assert "pvm_halt()" in outcome.err and outcome.err.count("\n") == 1


# ---- failures ----

def test_tasks_that_wait_for_good_after_a_failure_are_named_and_ended(nodes):
    outcome = pvm(nodes, "-np", 3, launched(nodes), "failure", "barrier")
    assert outcome.status == 3
    assert re.search(r"task t\w+ on c\d \(number 2\) has failed, and all other tasks", outcome.err)
    assert len(re.findall(r'on c\d \(number [01]\) waits in pvm_barrier .* "all"',
                          outcome.err)) == 2


def test_a_master_of_dead_workers_is_ended_but_no_task_that_may_go_on(pair):
    folder = probing.new_folder(pair)
    others = [start(pair, *option, "-np", 3, launched(pair), "failure", mode, cwd=folder)
              for *option, mode in (["computes"], ["notice"], ["timed"], ["-K0", "waits"])]
    for program in others:
        assert b"exit status 3" in program.stderr.readline()
    # It begins to wait later, so the others have been judged by its end.
    outcome = pvm(pair, "-np", 1, "sh", "-c", 'sleep 3; exec "$@"', "sh", launched(pair), "master",
                  "collects", "/bin/sh", "-c", "exit 5")
    assert outcome.status == 5 and "waits for a message from anybody, tag 7" in outcome.err
    (folder / "go").touch()
    for program in others[1:]:
        program.terminate()
    ends = [(other.communicate(timeout=STEP_LIMIT_S)[1], other.returncode) for other in others]
    assert ends == [(b"", 3)] + [(b"", -signal.SIGTERM)] * 3


def test_with_k_a_worker_that_fails_last_gives_the_status(pair):
    """Also if its output goes elsewhere."""
    for *option, mode, status in (["plain", 0], ["-K", "plain", 5], ["-K", "deaf", 5]):
        outcome = pvm(pair, *option, "-np", 1, launched(pair), "master", mode, "/bin/sh", "-c",
                      "sleep 0.3; mkdir $0 2>/dev/null || { sleep 0.3; exit 5; }",
                      probing.new_folder(pair) / "first")
        assert outcome.status == status and "exit status 5" in outcome.err


def test_tasks_that_nothing_can_wake_are_ended_and_others_are_named(site):
    others = [start(site, "-np", 3, launched(site), "end", mode)
              for mode in ("anybody", "barrier", "thread", "alarm", "child")]
    outcome = pvm(site, "-np", 3, launched(site), "end", "sibling")
    assert outcome.status == 1 and re.search(r"for ever.*(\n.*[01]\) waits.*){2}", outcome.err)
    for program in others:
        lines = program.stderr.readline() + program.stderr.readline()
        assert re.search(rb"are not ended.*\n.*\(number [01]\) waits", lines)
        program.terminate()
        assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM


def test_while_none_has_ended_a_deadlock_is_named_or_ended_but_no_server(pair):
    servers, calls, few = [start(pair, "-np", 3, launched(pair), "hang", mode)
                           for mode in ("servers", "calls", "few")]
    # It begins to wait later, so the others have been judged by its end.
    outcome = pvm(pair, "-np", 3, "sh", "-c", 'sleep 2; exec "$@"', "sh", launched(pair), "hang",
                  "roots")
    assert outcome.status == 1
    assert re.search(r"deadlock.*for ever.*(\n.* waits in pvm_reduce.*){3}", outcome.err)
    lines = b"".join(calls.stderr.readline() for _ in range(4))
    assert re.search(rb"deadlock.*they are not ended", lines)
    assert (lines.count(b"in pvm_allreduce"), lines.count(b"in pvm_barrier")) == (2, 1)
    lines = b"".join(few.stderr.readline() for _ in range(4))
    assert re.search(rb'needs 4 members, its group has 3.*not ended(.*\n.*"few"){3}', lines)
    for program in servers, calls, few:
        program.terminate()
        assert program.communicate(timeout=STEP_LIMIT_S)[1] == b""
        assert program.returncode == -signal.SIGTERM


@pytest.mark.faults
def test_no_task_is_named_while_a_stopped_daemon_holds_its_message(vm):
    vm.start().add("local")
    holder, = (pid for name, pid in vm.daemons().items() if name != vm.name)
    go = vm.tmp / "go"
    alone, *pairs = [start(vm, "-np", count, launched(vm), "late", mode, go)
                     for count, mode in ((1, "named"), (2, "named"), (2, "anybody"))]
    for program in pairs:
        assert program.stdout.read(4) == b"sent"
    os.kill(holder, signal.SIGSTOP)
    go.touch()
    # It begins to wait later, so the others have been judged by its end.
    assert b"for ever" in alone.stderr.readline()
    os.kill(holder, signal.SIGCONT)
    for program in pairs:
        said = program.communicate(timeout=STEP_LIMIT_S)[1]
        assert (program.returncode, said) == (0, b"")
    assert alone.wait(STEP_LIMIT_S) == 1


def test_a_count_may_be_attached_and_doubtful_programs_get_a_warning(nodes):
    for option, count in (("-n1", 1), ("-np3", 3)):
        assert pvm(nodes, option, "printenv", "PVM_COUNT").out == "%d\n" % count * count
    folder = probing.new_folder(nodes)
    (folder / "true").symlink_to("/bin/echo")
    outcome = pvm(nodes, "-np", 1, "true", cwd=folder)
    assert outcome.status == 0 and "./true is started" in outcome.err


def test_a_second_program_after_a_colon_is_refused(nodes):
    words = "/bin/echo : -np 2 b".split()
    outcome = pvm(nodes, "-np", 1, *words)
    assert (outcome.status != 0, outcome.out) == (True, "") and "write -- before" in outcome.err
    assert checked(pvm(nodes, "-np", 1, "--", *words)).out == ": -np 2 b\n"
    assert pvm(nodes, "-np", 1, "/bin/echo", ":", "-f1").err == ""


@pytest.mark.parametrize("words, said", [
    ("-np ./true", "-np gives no number"), ("-n=2 ./true", "gives no number"),
    ("-n2 -d0 ./true", "gives no number"), ("--np 2 ./true", "--np .*-np N"),
    ("-N 2 ./true", "-N .*-np N"), ("--ntasks=2 ./true", "-np N"), ("./plain", "chmod"),
    ("-np 1 ./plain", r"\A.*chmod \+x`$"), ("list -np 2 ./true", "-H before"),
    ("list ./true", "-H before"), ("-np 2 list ./true", "-H before"), ("-np 2 -H", "-H FILE"),
    ("-np 2 -host a ./true", "-S NAME"), ("-np 2 -H a,b ./true", "-S takes names")])
def test_a_wrong_command_line_is_explained(nodes, words, said):
    folder = probing.new_folder(nodes)
    (folder / "true").symlink_to("/bin/echo")
    (folder / "list").write_text("c1\n")
    (folder / "plain").write_text("#!/bin/sh\n")
    assert re.search(said, checked(pvm(nodes, *words.split(), cwd=folder), status=1).err)


def test_a_missing_program_a_misplaced_option_and_an_mpi_program_start_no_daemon(vm):
    vm.write("main.c", "int main(void) { return 0; }\n")
    link = f"cc main.c -Wl,--no-as-needed -L. -L{vm.build.lib} -Wl,-rpath,. -lmpi"
    vm.sh(f"cc -shared -fPIC main.c -o libmpi.so && {link} -o ranks")
    for words, said in (("./typo", "no such program"), ("-np 2 ./typo", "no such program: ./typo"),
                        ("--label", "program is missing"), ("-np 2 --slurm 8 true", "go first"),
                        ("./ranks", "-np N"), ("--slurm 2 ./ranks", "-np N"),
                        ("-np 2 ./ranks", "is an MPI program.*mpirun")):
        assert re.search(said, vm.sh("pvm " + words, status=1).err)
    assert not list(vm.tmp.glob("pvm-*"))
    if not vm.build.is_sanitized():
        vm.sh(f"{link} -lpvm3 -o both && pvm -np 1 ./both")
