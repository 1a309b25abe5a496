#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm PROGRAM`: streams, process, signals and failures, on two local hosts and on the nodes of a
fake Slurm. launch_peers.py has real ones. Arguments select stories by function."""
import hashlib
import os
import re
import signal
import subprocess
import sys
import threading

import launch_lib
import mppbed
from fakeslurm import Cluster, run_at_once
from pvmtest import (STEP_LIMIT_S, Lines, Machine, Peaks, Tap, await_end, end_on_signals,
                     is_stopped, require_build, size, wait_until)

STORIES = []
# The rows of the table in docs/mpp.md.
OF_PVM = (r"variable:PVM.*", r"descriptor:[012]", "terminal")
OF_NODES = (r"variable:(SLURM|FI_OFI_).*", r"hard:.*", "Cpus_allowed:")


def story(*places):
    def add(function):
        STORIES.extend((function, place) for place in places)
        return function
    return add


def start(site, *words, **more):
    return site.popen([site.build.pvm, *words], **more)


def pvm(site, *words, **more):
    return site.run([site.build.pvm, *words], **more)


def launched(site):
    return site.build.helpers / "launched"


# ---- the process ----

@story("hosts", "nodes")
def as_by_hand(site):
    """tasks observe what the program does when the script starts it by hand"""
    bound = ["taskset", "-c", min(os.sched_getaffinity(0))] if site.build.is_linux() else []
    known = OF_PVM + (OF_NODES if isinstance(site, Cluster) else ())
    known += () if site.build.is_linux() else (r"limit:([568]|1\d)",)  # not of POSIX
    for streams in launch_lib.STREAMS:
        ours = launch_lib.observe(site, [*bound, site.build.pvm, "-np", 2], streams)
        launch_lib.expect_same(ours, launch_lib.observe(site, bound, streams) * 2, *known)
        assert [[facts["descriptor:%d" % fd] for fd in range(3)] for facts in ours] == [
            ["pipe", "pipe", "pipe"], ["null", "pipe", "pipe"]]
        assert [facts["variable:PVM_COUNT"] for facts in ours] == ["=2|"] * 2


@story("hosts", "nodes")
def parents(site):
    """a single task is a master, and PVM_INDEX is a task's place among its siblings"""
    assert pvm(site, "-np", 1, launched(site), "family").out == "master, 1 siblings, in order\n"
    assert pvm(site, "-np", 5, launched(site), "family").out == "hidden, 5 siblings, in order\n" * 5


@story("hosts", "nodes")
def second_program(site):
    """a script's second program is told that it has no siblings; a console does not count"""
    script = "$0 conf >/dev/null; $1 family; $1 family"
    outcome = pvm(site, "-np", 2, "sh", "-c", script, site.build.pvm, launched(site))
    assert (outcome.status, outcome.out) == (3, "hidden, 2 siblings, in order\n" * 2), outcome
    assert outcome.err.count("start each program by a `pvm` of its own") == 2, outcome


@story("hosts", "nodes")
def shared_group(site):
    """two runs in one group are both told, across hosts and behind a member without an owner"""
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
                                r'PVM_VMID\n', err), err
            assert status == 0
        assert any("another `pvm`" in err for err, _ in ends), ends
    members = [member("by-hand", 2, -1), member("by-hand", 2, 1, *two)]
    assert list(map(end, members)) == [("", 0)] * 2
    first = member("left", 2, 1, *two)
    first.kill()
    first.wait()
    err, status = end(member("left", 2, 0, *two))
    assert status == 0 and re.search("a `pvm` that has ended.*`pvm kill`", err), err


@story("hosts")
def first_here(site):
    """the first task runs on the host of pvm"""
    for _ in range(2):
        assert pvm(site, "-np", 1, "printenv", "PVMSOCK").out.strip() == site.socket


@story("nodes")
def slurm_numbers(site):
    """the variables of Slurm number the tasks too, and describe the job"""
    script = "echo $PVM_INDEX $SLURM_PROCID $SLURM_NTASKS $SLURM_JOB_NODELIST"
    assert sorted(pvm(site, "-np", 3, "sh", "-c", script).out.splitlines()) == [
        "%d %d 3 c1,c2" % (i, i) for i in range(3)]


@story("hosts", "nodes")
def workers(site):
    """workers are found and start in the script's folder, with its process and their own streams"""
    folder = launch_lib.new_folder(site)
    (folder / "solver").write_text("#!/bin/sh\necho $(pwd) $(umask) $PVM_INDEX; echo $X >&2\n")
    (folder / "solver").chmod(0o755)
    for mode, errors in (("plain", "x\nx\n"), ("own-export", "\n\n")):
        outcome = pvm(site, "-np", 1, launched(site), "master", mode, "./solver", cwd=folder,
                      umask=0o17, env=dict(site.env, X="x"))
        assert (outcome.out, outcome.err) == ("%s 0017\n" % folder * 2, errors), outcome


@story("alone")
def no_fallback(site):
    """a worker is not taken from the home folder, and a missing folder is told once"""
    site.env["HOME"] = str(site.tmp)
    (site.tmp / "solver").write_text("#!/bin/sh\necho stale\n")
    (site.tmp / "solver").chmod(0o755)
    folder = launch_lib.new_folder(site)
    outcome = pvm(site, "-np", 1, launched(site), "master", "plain", "./solver", cwd=folder)
    assert (outcome.status, outcome.out) == (1, "") and "%s/solver" % folder in outcome.err, outcome
    outcome = pvm(site, "-np", 1, "sh", "-c", 'rmdir "$PWD"; exec "$@"', "sh", launched(site),
                  "master", "plain", "/bin/true", cwd=folder)
    assert outcome.err.count("host %s has no directory %s, so its tasks read and write relative "
                             "paths in /" % (os.uname()[1], folder)) == 1, outcome


@story("hosts", "nodes")
def nested(site):
    """a task may be a script that calls pvm"""
    script = "$0 -l -np 2 sh -c 'cat; echo $PVM_INDEX' | sort; $0 echo end"
    outcome = pvm(site, "-np", 1, "sh", "-c", script, site.build.pvm, text="in\n")
    assert (outcome.status, outcome.out) == (0, "0: 0\n0: in\n1: 1\nend\n"), outcome


@story("alone")
def variables_of_site(site):
    """variables of PVM_LOAD reach the tasks, below the script's; the daemon's own do not"""
    site.env.update(mppbed.environment("far", size=1, fabric="off"))
    site.env["PVM_LOAD"] = "export SCRATCH=site CHANGED=site BOTH=site; " + mppbed.LOAD
    script = dict(site.env, BOTH="script")
    site.env.update(STALE="daemon", CHANGED="daemon")
    site.start()
    outcome = pvm(site, "-np", 1, "sh", "-c", "echo $SCRATCH $CHANGED $BOTH $STALE", env=script)
    assert (outcome.status, outcome.out) == (0, "site site script\n"), outcome


@story("alone")
def poorer_daemon(site):
    """a limit that the daemon cannot give is named, and a given working directory holds"""
    site.env["PVM_WD"] = "/usr"
    site.wrap = ["sh", "-c", 'ulimit -t 5000; exec "$@"', "sh"] + (
        ["setpriv", "--bounding-set=-sys_resource"] if os.getuid() == 0 else [])
    site.start()
    site.wrap = []
    outcome = pvm(site, "-np", 1, launched(site), "master", "plain", "/bin/pwd")
    assert outcome.out == "/usr\n" * 2 and outcome.err.count("RLIMIT_CPU") == 1, outcome


# ---- streams ----

@story("hosts", "nodes")
def whole_lines(site):
    """slow and long lines stay whole, and nothing is added"""
    script = ("for i in 1 2; do printf $PVM_INDEX; sleep 0.2; "
              "head -c 300000 /dev/zero | tr '\\0' $PVM_INDEX; echo; done")
    assert sorted(pvm(site, "-np", 3, "sh", "-c", script).out.split("\n")) == [""] + [
        digit * 300001 for digit in "001122"]
    assert pvm(site, "-np", 3, "printf", "x").out == "xxx"


@story("hosts", "nodes")
def filters(site):
    """the output of a filter that outlives its task arrives; a daemon is named and left"""
    outcome = pvm(site, "-np", 2, "sh", "-c", "(sleep 0.3; echo a; echo b >&2) & exit 0")
    assert (outcome.status, outcome.out, outcome.err) == (0, "a\na\n", "b\nb\n"), outcome
    outcome = pvm(site, "-np", 1, "sh", "-c", "sleep 999 & echo $!")
    os.kill(int(outcome.out), signal.SIGKILL)
    assert outcome.status == 0 and "has left sleep running" in outcome.err, outcome


@story("hosts")
def labels(site):
    """--label numbers the lines of both streams, and one file for both keeps their order"""
    outcome = pvm(site, "--label", "-np", 11, "sh", "-c", "echo a$PVM_INDEX; printf b >&2")
    assert sorted(outcome.out.splitlines()) == ["%2d: a%d" % (i, i) for i in range(11)], outcome
    assert sorted(outcome.err.splitlines()) == ["%2d: b" % i for i in range(11)], outcome
    script = "for i in $(seq 50); do echo $i; echo -$i >&2; done"
    out, _ = start(site, "-np", 1, "sh", "-c", script, stderr=subprocess.STDOUT).communicate()
    assert list(map(int, out.split())) == [sign * i for i in range(1, 51) for sign in (1, -1)]


@story("hosts")
def prompt(site):
    """a prompt is shown before its answer, also while other tasks run"""
    script = '[ $PVM_INDEX = 0 ] || exec sleep 999; printf "n? "; read n; echo $n; exit 4'
    program = start(site, "-K", "-np", 2, "sh", "-c", script, stdin=subprocess.PIPE)
    assert program.stdout.read(3) == b"n? "
    out, err = program.communicate(b"5\n", STEP_LIMIT_S)
    assert (program.returncode, out) == (4, b"5\n") and b"so all other tasks are ended" in err, err


@story("hosts", "nodes")
def much_data(site):
    """much data passes through exactly, in flat memory, also while its reader waits"""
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


@story("hosts")
def odd_streams(site):
    """closed, unreadable and unread input and a full disk end in a defined way"""
    def shell(line):
        return site.run(["sh", "-c", line, site.build.pvm])
    assert shell("$0 -np 1 wc -c <&-").out == "0\n"
    assert shell("yes | $0 -np 2 head -n 1").out == "y\n"
    for line, words in (("$0 -np 1 cat </", "input could not be read: Is a directory"),
                        ("$0 -np 1 echo >/dev/full", "output could not be written: No space"),
                        ("$0 -np 1 echo >&-", "output could not be written")):
        outcome = shell(line)
        assert outcome.status == 1 and words in outcome.err, outcome


@story("hosts")
def background(site):
    """in the background of a terminal it leaves the keyboard to the shell"""
    shell, keyboard = launch_lib.at_terminal(site, [
        "sh", "-mc", "$0 -np 1 sleep 0.5 & wait $! && read line && test $line = typed",
        site.build.pvm])
    with keyboard:
        keyboard.write(b"typed\n")
        assert shell.wait(STEP_LIMIT_S) == 0


# ---- signals ----

def waiting_probes(site, count=2):
    folder = launch_lib.new_folder(site)
    program = start(site, "-np", count, site.build.helpers / "probe", folder, "wait")
    launch_lib.await_waiting(folder, count)
    return program, folder


@story("hosts", "nodes")
def passes_signals(site):
    """each signal reaches each task once, and their output is shown until they end"""
    program, folder = waiting_probes(site)
    lines = Lines(program)
    numbers = [signal.SIGUSR1, signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGUSR2]
    for number in numbers:
        program.send_signal(number)
        assert [lines.next(), lines.next()] == ["got %d" % number] * 2, number
    assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM
    assert launch_lib.signals(folder) == [numbers] * 2


@story("hosts")
def keys(site):
    """Ctrl-Z stops the tasks; Ctrl-C reaches what a script has started, and a second one kills"""
    folder = launch_lib.new_folder(site)
    script = 'trap "" INT; echo $$; "$@"; sleep 999'
    program = start(site, "-np", 1, "sh", "-c", script, "sh", site.build.helpers / "probe", folder,
                    "wait", start_new_session=False, preexec_fn=os.setpgrp)
    lines = Lines(program)
    shell = int(lines.next())
    launch_lib.await_waiting(folder, 1)
    program.send_signal(signal.SIGTSTP)
    wait_until(lambda: is_stopped(shell) and is_stopped(program.pid), "all have stopped")
    program.send_signal(signal.SIGCONT)
    program.send_signal(signal.SIGINT)
    assert lines.next() == "got %d" % signal.SIGINT
    wait_until(lambda: program.send_signal(signal.SIGINT) or program.poll(), "it ends", step_s=2)
    await_end(shell)


@story("hosts")
def flood(site):
    """SIGTERM ends the tasks and pvm while nobody reads their flood of output"""
    program = start(site, "-np", 2, "sh", "-c", "echo $$; exec yes")
    task = int(next(line for line in program.stdout if line != b"y\n"))
    program.terminate()
    assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM
    await_end(task)


@story("hosts")
def signals_rest(site):
    """a signal reaches what holds the output of a task that has ended"""
    script = ('(trap "echo got; exit" TERM; while kill -0 $$; do sleep 0.05; done 2>&-; '
              'while echo; do sleep 0.1; done) &')
    program = start(site, "-np", 1, "sh", "-c", script)
    program.stdout.readline()
    program.terminate()
    assert program.communicate(timeout=STEP_LIMIT_S)[0].split() == [b"got"]


@story("nodes")
def killed(site):
    """the input of the first task ends when pvm is killed"""
    folder = launch_lib.new_folder(site)
    program = start(site, "-np", 1, "sh", "-c", "echo; cat; touch ended", stdin=subprocess.PIPE,
                    cwd=folder)
    program.stdout.readline()
    program.kill()
    wait_until((folder / "ended").exists, "the task finds the end")


@story("alone")
def halted(site):
    """a halt gives the tasks one SIGTERM, and ends pvm by that signal"""
    site.start()
    program, folder = waiting_probes(site)
    site.halt()
    assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM, program.returncode
    assert launch_lib.signals(folder) == [[signal.SIGTERM]] * 2


@story("alone")
def halts_itself(site):
    """all output before pvm_halt() arrives, and the halt is named"""
    for _ in range(size(6, 20, 100)):
        outcome = pvm(site, "-np", 1, launched(site), "halt")
        assert (outcome.status, outcome.out) == (-signal.SIGTERM, "flushed\nbuffered\n"), outcome
        assert "pvm_halt()" in outcome.err and outcome.err.count("\n") == 1, outcome


# ---- failures ----

@story("nodes")
def stuck(site):
    """tasks that wait for good after a failure are named with their nodes, and ended"""
    outcome = pvm(site, "-np", 3, launched(site), "failure", "barrier")
    assert outcome.status == 3, outcome
    assert re.search(r"task t\w+ on c\d \(number 2\) has failed, and all other tasks", outcome.err)
    assert len(re.findall(r'on c\d \(number [01]\) waits in pvm_barrier .* "all"',
                          outcome.err)) == 2, outcome


@story("hosts")
def survivors(site):
    """a master that waits for dead workers is ended; tasks that may still go on are not"""
    folder = launch_lib.new_folder(site)
    others = [start(site, *option, "-np", 3, launched(site), "failure", mode, cwd=folder)
              for *option, mode in (["computes"], ["notice"], ["timed"], ["-K0", "waits"])]
    for program in others:
        assert b"exit status 3" in program.stderr.readline()
    # It begins to wait later, so the others have been judged by its end.
    outcome = pvm(site, "-np", 1, "sh", "-c", 'sleep 3; exec "$@"', "sh", launched(site), "master",
                  "collects", "/bin/sh", "-c", "exit 5")
    assert outcome.status == 5 and "waits for a message from anybody, tag 7" in outcome.err, outcome
    (folder / "go").touch()
    for program in others[1:]:
        program.terminate()
    ends = [(other.communicate(timeout=STEP_LIMIT_S)[1], other.returncode) for other in others]
    assert ends == [(b"", 3)] + [(b"", -signal.SIGTERM)] * 3, ends


@story("hosts")
def late_failure(site):
    """with -K a worker that fails last gives the status, also if its output goes elsewhere"""
    for *option, mode, status in (["plain", 0], ["-K", "plain", 5], ["-K", "deaf", 5]):
        outcome = pvm(site, *option, "-np", 1, launched(site), "master", mode, "/bin/sh", "-c",
                      "sleep 0.3; mkdir $0 2>/dev/null || { sleep 0.3; exit 5; }",
                      launch_lib.new_folder(site) / "first")
        assert outcome.status == status and "exit status 5" in outcome.err, outcome


@story("hosts", "nodes")
def waits_after_end(site):
    """without a failure, tasks that nothing can wake are ended, and others are named"""
    others = [start(site, "-np", 3, launched(site), "end", mode)
              for mode in ("anybody", "barrier", "thread", "alarm", "child")]
    outcome = pvm(site, "-np", 3, launched(site), "end", "sibling")
    assert outcome.status == 1 and re.search(r"for ever.*(\n.*[01]\) waits.*){2}", outcome.err)
    for program in others:
        lines = program.stderr.readline() + program.stderr.readline()
        assert re.search(rb"are not ended.*\n.*\(number [01]\) waits", lines), lines
        program.terminate()
        assert program.wait(STEP_LIMIT_S) == -signal.SIGTERM


@story("hosts")
def deadlocks(site):
    """while none has ended, a deadlock is named or ended by the same rule, and servers are not"""
    servers, calls, few = [start(site, "-np", 3, launched(site), "hang", mode)
                           for mode in ("servers", "calls", "few")]
    # It begins to wait later, so the others have been judged by its end.
    outcome = pvm(site, "-np", 3, "sh", "-c", 'sleep 2; exec "$@"', "sh", launched(site), "hang",
                  "roots")
    assert outcome.status == 1, outcome
    assert re.search(r"deadlock.*for ever.*(\n.* waits in pvm_reduce.*){3}", outcome.err), outcome
    lines = b"".join(calls.stderr.readline() for _ in range(4))
    assert re.search(rb"deadlock.*they are not ended", lines), lines
    assert (lines.count(b"in pvm_allreduce"), lines.count(b"in pvm_barrier")) == (2, 1), lines
    lines = b"".join(few.stderr.readline() for _ in range(4))
    assert re.search(rb'needs 4 members, its group has 3.*not ended(.*\n.*"few"){3}', lines), lines
    for program in servers, calls, few:
        program.terminate()
        assert program.communicate(timeout=STEP_LIMIT_S)[1] == b""
        assert program.returncode == -signal.SIGTERM


@story("alone")
def under_way(site):
    """no task is named or ended while a stopped daemon holds the message of a task that ended"""
    site.start().add("local")
    holder, = (pid for name, pid in site.daemons().items() if name != site.name)
    go = site.tmp / "go"
    alone, *pairs = [start(site, "-np", count, launched(site), "late", mode, go)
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
        assert (program.returncode, said) == (0, b""), said
    assert alone.wait(STEP_LIMIT_S) == 1


@story("nodes")
def command_lines(site):
    """a count may be attached; a colon and a program that hides one of PATH get a warning"""
    for option, count in (("-n1", 1), ("-np3", 3)):
        assert pvm(site, option, "printenv", "PVM_COUNT").out == "%d\n" % count * count
    folder = launch_lib.new_folder(site)
    (folder / "true").symlink_to("/bin/echo")
    for words, said in (("/bin/echo : -np 2 b", "only /bin/echo"), ("true", "./true is started")):
        outcome = pvm(site, "-np", 1, *words.split(), cwd=folder)
        assert outcome.status == 0 and said in outcome.err, outcome
    assert pvm(site, "-np", 1, "/bin/echo", ":", "-f1").err == ""
    (folder / "list").write_text("c1\n")
    (folder / "plain").write_text("#!/bin/sh\n")
    for words, said in (("-np ./true", "-np gives no number"), ("-n=2 ./true", "gives no number"),
                        ("-n2 -d0 ./true", "gives no number"), ("--np 2 ./true", "--np .*-np N"),
                        ("-N 2 ./true", "-N .*-np N"), ("--ntasks=2 ./true", "-np N"),
                        ("./plain", "chmod"), ("-np 1 ./plain", r"\A.*chmod \+x`$"),
                        ("list -np 2 ./true", "-H before"), ("list ./true", "-H before"),
                        ("-np 2 -host a ./true", "-S NAME"),
                        ("-np 2 -H a,b ./true", "-S takes names"), ("-np 2 -H", "-H FILE"),
                        ("-np 2 list ./true", "-H before")):
        outcome = pvm(site, *words.split(), cwd=folder)
        assert outcome.status == 1 and re.search(said, outcome.err), outcome


@story("alone")
def refusals(site):
    """a missing program, a misplaced option and an MPI program start no daemon"""
    (site.tmp / "main.c").write_text("int main(void) { return 0; }\n")
    link = ["cc", "main.c", "-Wl,--no-as-needed", "-L.", "-L%s" % site.build.lib, "-Wl,-rpath,."]
    for words in (["cc", "-shared", "-fPIC", "main.c", "-o", "libmpi.so"],
                  [*link, "-lmpi", "-o", "ranks"]):
        assert site.run(words).status == 0
    for words, said in (("./typo", "no such program"), ("-np 2 ./typo", "no such program: ./typo"),
                        ("--label", "program is missing"), ("-np 2 --slurm 8 true", "go first"),
                        ("./ranks", "-np N"), ("--slurm 2 ./ranks", "-np N"),
                        ("-np 2 ./ranks", "is an MPI program.*mpirun")):
        outcome = pvm(site, *words.split())
        assert outcome.status == 1 and re.search(said, outcome.err), outcome
    assert not list(site.tmp.glob("pvm-*"))
    if not site.build.is_sanitized():
        assert site.run([*link, "-lmpi", "-lpvm3", "-o", "both"]).status == 0
        assert pvm(site, "-np", 1, "./both").status == 0


def run(function, site):
    if isinstance(site, Machine):
        function(site)
        return
    with Machine(site) as machine:
        function(machine)


def main():
    build, tap = require_build(), Tap()
    end_on_signals()
    with Machine(build, {"STALE": "1"}) as hosts, Cluster(build) as nodes:
        hosts.start().add("local")
        del nodes.env["PVM_POOL"]
        nodes.occupy("c1", "c2", job="11")
        nodes.env.update(SLURM_JOB_ID="11", SLURM_JOB_NODELIST="c1,c2", STALE="1",
                         PVM_NODE_TASKS="32")
        nodes.start()
        sites = {"hosts": hosts, "nodes": nodes, "alone": build}
        chosen = [("%s: %s" % (place, function.__doc__), function, sites[place])
                  for function, place in STORIES
                  if function.__name__ in sys.argv or len(sys.argv) == 1]
        run_at_once(tap, run, [entry for entry in chosen[::-1] if entry[1] is not much_data])
        for name, function, site in chosen:  # alone, because it measures the daemons
            if function is much_data:
                with tap.story(name):
                    function(site)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
