# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` when nothing dies: inputs, output, limits, messages, and GNU parallel beside it."""
import json
import os
import pty
import re
import select
import shutil
import signal

import pytest

import pvmtest
from run_lines import ours, table, theirs

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

# (line with RUN for the program, output, status)
COMMON = [
    ("RUN echo {#}:{} ::: a b", "1:a\n2:b\n", 0),
    ("RUN echo {.},{/},{//},{/.} ::: a.b/c a/.rc a/b/ /a x.t.gz",
     "a.b/c,c,a.b,c\na/,.rc,a,\na/b/,,a,\n/a,a,/,a\nx.t,x.t.gz,.,x.t\n", 0),
    ("RUN echo {2}{1}{-1.} ::: a b ::: 1.x 2", "1.xa1\n2a2\n1.xb1\n2b2\n", 0),
    ("RUN echo ::: a b c :::+ 1 2 ::: x y", "a 1 x\na 1 y\nb 2 x\nb 2 y\n", 0),
    ("RUN --link echo ::: a b c ::: 1 2", "a 1\nb 2\nc 1\n", 0),
    ("seq 2 >f; echo x | RUN -a f echo :::: -", "1 x\n2 x\n", 0),
    (r"printf 'a\nb\0c' | RUN -0 printf %s.", "a\nb.c.", 0),
    (r"printf 'x\ty\r\n 1 \t2\r\n' | RUN --header : --colsep '\t' echo {y}{x}", "21\n", 0),
    ("echo 'a   b' | RUN --colsep ' +' echo {2}", "b\n", 0),
    ("RUN -j1 -I @ --tag echo @{%} ::: a b", "a\ta1\nb\tb1\n", 0),
    ("echo 'echo a | tr a b' | RUN", "b\n", 0),
    ("RUN --dry-run echo ::: \"a b'c\"", "echo 'a b'\"'\"'c'\n", 0),
    ("RUN sh -c ::: 'exit 3' : 'kill -PIPE $$'", "", 2),
    ("RUN -j1 --halt soon,fail=1 sh -c ::: 'echo a' 'exit 7' 'echo b'", "a\n", 7),
    ("RUN --retries 3 sh -c ::: 'echo x >>n; echo a; false'; wc -l <n", "a\n3\n", 0),
    ("RUN --results r echo ::: a/b; cat 'r/1/a\\_b/'{seq,stdout,stderr}", "1a/b\n", 0),
    ("RUN --results r/{} echo ::: a; ls r", "a\na.err\na.seq\n", 0),
    ("RUN --joblog l --timeout 0.1 sleep ::: 600; cut -f 1,5- l",
     "Seq\tSend\tReceive\tExitval\tSignal\tCommand\n1\t0\t0\t-1\t15\tsleep 600\n", 0),
    ("RUN --joblog l echo ::: a; pvm run --log l --resume echo ::: a b 2>&1;"
     "RUN --joblog l --resume echo ::: a b c", "a\nb\nc\n", 0),
    ("RUN echo </dev/null", "", 0),
]
# (line, output, status, part of the messages)
OWN = [
    (r"printf '\xef\xbb\xbfa\r\n\r\n \nb\rc' | RUN -r echo", "a\nb\nc\n", 0, "line 3: it"),
    (r"printf 'a\r\n\r\n' | RUN --keep-empty printf %s.", "a..", 0, ""),
    ("""echo '"a,""b", c' | RUN printf %s. {2} {1} --colsep ,""", 'c.a,"b.', 0, "--csv"),
    ("echo 'a;b' | RUN --colsep , echo {2}", "", 255, "line 1: the command needs 2 columns"),
    (r"printf 'x;y\n1;2' | RUN --csv --header : echo -y={y}", "", 255, "no column {y}"),
    (r"printf 'a\nb\0' | RUN echo", "a\n", 255, "use --null"),
    ("printf %0100000d 0 | RUN echo | wc -c", "100001\n", 0, ""),
    (r"printf '%03000000d\na' 0 | RUN echo", "a\n", 1, "pass long inputs in files"),
    (r"tr '\0' x </dev/zero | RUN echo", "", 255, "longer than 4 MiB"),
    ("RUN --dry-run x ::: {1..100000} | tail -n1", "x 100000\n", 0, ""),
    ("yes | RUN echo | head -n2", "y\ny\n", 0, ""),
    ("RUN false ::: {1..150}", "", 101, "150 failed"),
    ("RUN -j2 --halt now,success=1 sleep ::: 600 0", "", 0, None),
    ("RUN -j1 --halt-on-error sh -c ::: false 'echo b'", "", 1, "job 1 failed on h0"),
    ("RUN --memory 100M --shell ': {}; head -c 200M /dev/zero | tail | sleep 600' ::: 1", "", 1,
     "more than the 100 of --memory"),
    ("RUN -j3 seq ::: 400000 3 300000 | cmp - <(seq 400000; seq 3; seq 300000)", "", 0, ""),
    ("pvm run -j4 --shell 'yes {} | head -n 99999' ::: a b c d | uniq | wc -l", "4\n", 0, ""),
    ("mkdir d; cd d; umask 27; X=y RUN sh -c ::: 'echo $X ${PWD##*/} `umask`'",
     "y d 0027\n", 0, ""),
    ("f() { echo f$1; }; export -f f; RUN --shell f ::: 1", "f1\n", 0, ""),
    ("echo 'echo $1' >s; RUN ./s ::: 1", "", 255, "chmod +x"),
    ("echo 'echo $1' >s; chmod +x s; RUN ./s ::: 1; RUN s ::: 1", "1\n", 255, "write ./s"),
    (r"printf '#!/bin/sh\r\n' >s; chmod +x s; RUN ./s ::: 1", "", 255, "DOS line end"),
    ("RUN nosuch ::: 1", "", 255, "h0 gets no jobs: there is no program nosuch"),
    ("RUN {} ::: nosuch echo", "\n", 1, "not found"),
    ("RUN ./{} ::: nosuch", "", 1, "cannot start"),
    ("RUN 'echo {} | cat' ::: 1", "1\n", 0, ""),
    ("RUN -j x echo ::: 1", "", 255, "--jobs takes a number"),
    ("RUN -n 2 echo {}", "", 255, "takes no inputs"),
    ("RUN -n1 echo <<<a", "", 255, "--max-args 1 is the -n of xargs"),
    ("RUN --slurm 2 --dry-run nosuch ::: 1", "", 255, "Slurm is not asked"),
    ("RUN --no-local echo ::: 1", "", 255, "add one with -H"),
    ("RUN --resume echo ::: 1", "", 255, "add --log"),
    ("RUN --log k --results w echo ::: a; >w/1/a/stdout;"
     "RUN --log k --results w --resume echo ::: a; cat w/1/a/stdout", "a\n", 0, ""),
    ("RUN echo ::: 1 >/dev/full", "", 255, "No space left on device; make room"),
    ("TMPDIR=/dev/null RUN seq ::: 99999 | wc -l", "99999\n", 0, ""),
    ("cd /proc; TMPDIR=/dev/null RUN seq ::: 99999", "", 255, "or set TMPDIR"),
    ("RUN --return {}.png true ::: a", "", 1, "cannot return a.png"),
    (": >a.old; RUN --return {}.old true ::: a", "", 0, ""),
    (": >a.old; RUN --return {}.old 'echo new >{}.old' ::: a", "", 0, ""),
    ("RUN --header : --results two.csv true ::: Host a", "", 0, "two columns named Host"),
    (r"printf 'run echo ::: a\necho b\n' | pvm | grep -x '[ab]'", "a\nb\n", 0, ""),
    ("pvm complete run --resu", "--results\n--resume\n--resume-failed\n", 0, ""),
]


@table("line, out, status", COMMON)
def test_common_line(corner, line, out, status):
    ours(corner, line, out, status)


@pytest.mark.full
@table("line, out, status", COMMON)
def test_gnu_parallel_agrees(corner, line, out, status):
    theirs(corner, line, out, status)


@table("line, out, status, err", OWN)
def test_own_line(corner, line, out, status, err):
    ours(corner, line, out, status, err)


@pytest.mark.parametrize("words", [
    "--worker 5", "--worker-of-copy 5", "--rollback", "--folder-agent", "--folder-service",
    "--folder-visit 1", "--with-view a b", "--borrow a b", "--probe a b c",
    "--load-plan a b c", "--load /bin/sh a b", "--controller a 1 b", "--courier a 1 b", "--runs a",
    "--find-runs", "--clean=0", "--user-words echo ::: a"])
def test_no_command_line_selects_an_internal_role(corner, words):
    option = re.split("[ =]", words)[0]
    complaint = "--load takes" if option == "--load" else f"unknown option {option};"
    ours(corner, f"pvm run {words}", "", 255, complaint)


def test_pvm_run_takes_unmarked_words_as_from_a_released_console(corner):
    ours(corner, "pvm-run --load 10000 echo ::: a", "a\n", 0, "")
    ours(corner, "PVMFOLDERENTRY= pvm run --dry-run echo ::: a", "echo a\n", 0, "")


def test_all_options_take_the_same_spellings_of_sizes(corner):
    for size in ".5G", "8GB", "'8 gib'", "1e7":
        options = " ".join(f"--{name} {size}" for name in
                           ("memfree", "memory", "needs-memory", "gpu-memory"))
        ours(corner, f"pvm run --dry-run {options} echo ::: a", "echo a\n", 0, "")
        ours(corner, f"echo a | RUN --pipe --block {size} cat", "a\n", 0, "")
    ours(corner, "for n in 1k 1K .5kB; do seq 1100 | RUN --max-args $n echo | sed 1q | wc -w; "
         "done 2>/dev/null", "1000\n1024\n500\n", 0, "")
    ours(corner, "RUN --max-args 1.5 echo ::: a", "", 255, "a number such as 2")


def test_a_log_is_resumed_after_a_failure_a_new_order_and_a_cut(corner):
    ours(corner, "echo mine >m; RUN --log m echo ::: 1; cat m", "mine\n", 0, "not from a job log")
    ours(corner, "RUN --log l ls ::: m z; >z; RUN --log l --resume ls ::: m z", "m\n", 1,
         "--resume-failed")
    ours(corner, "RUN --log l --resume-failed ls ::: m z", "z\n", 0, "")
    ours(corner, "RUN --log l --resume ls ::: z m", "", 0, "the inputs have changed")
    ours(corner, "truncate -s -3 l; RUN --log l --resume-failed ls ::: m z; wc -l <l", "z\n4\n",
         0, "")


def test_a_folder_with_odd_names_is_resumed(corner):
    ours(corner, "RUN --results v echo ::: .. . '' $(printf %0300d 1 2); ls v/1 | wc -l", "4\n",
         0, "")
    ours(corner, "RUN --results v --resume echo new ::: .. a; cat v/1/*/stdout | grep new",
         "new a\n", 0, "whatever command made them")


def test_values_reach_the_program_as_they_are_also_inside_the_quotes_of_a_shell(desk):
    values = ["a  b", "it's", '"', "Größe", "-n", "--", "", "*", "$(echo x)", "`echo x`", "\\",
              "a\nb", "{}", ";", "~"]
    for command in (["printf", "%s."], *(["--shell", "printf %s. " + form] for form in (
            "{}", '"{}"', "'{}'", '"$(printf %s {})"', "{} # {}"))):
        command.insert(command.count("--shell"), "--")  # some values look like options
        desk.end(desk.popen(["pvm", "run", "-k", *command, ":::", *values]),
                 "".join(value + "." for value in values), err="")
    desk.expect_nothing_left()


def test_json_tells_of_hosts_retries_results_and_the_end(desk):
    desk.script("job", r"printf '\0'; yes ä€ | head -n 30000; echo e >&2; exit 4")
    lines = desk.sh("pvm run --json --quiet --retries 2 ./job ::: x", status=1, err="").out
    host, retry, done, end = map(json.loads, lines.splitlines())
    assert host["slots"] > 0 and retry["event"] == "retry" and end["failed"] == 1
    assert [done[key] for key in ("input", "exit", "stdout", "stderr")] == [
        ["x"], 4, "\0" + "ä€\n" * 30000, "e\n"]


def test_a_terminal_shows_the_progress_and_the_first_ctrl_c_waits_for_the_running_job(desk):
    terminal, its_end = pty.openpty()
    run = desk.begin("pvm run -j1 ::: : './hold a' './hold b' 2>&%d" % its_end,
                     pass_fds=[its_end], env=dict(desk.env, TERM="xterm"))
    screen = bytearray()

    def shows(pattern):
        screen.extend(os.read(terminal, 4096) if select.select([terminal], [], [], 0)[0] else b"")
        return re.search(pattern, screen)
    pvmtest.wait_until(lambda: shows(rb"\r1/3 done, 1 running, 0 failed, 0 lost, .* left, 1 host"),
                       screen)
    desk.wait_for("a.on")
    os.killpg(run.pid, signal.SIGINT)
    pvmtest.wait_until(lambda: shows(b"Ctrl-C again(?s:.*)done"), screen)
    # This answer passes the gateway behind the recall of the job that waits at the worker.
    pvmtest.wait_until(lambda: " stopping " in desk.sh("pvm runs").out, "the run is stopping")
    desk.go()
    desk.end(run, "a\n", -signal.SIGINT)


def test_copies_are_siblings_that_know_their_index_on_hosts_and_on_compute_nodes(desk):
    for start in ("pvm run -S local:2", "pvm -pool local -sz 3 run"):
        desk.sh("%s -k -n 5 %s" % (start, desk.build.helpers / "run_copy"), "40123", err="")
    run = desk.begin("pvm run -n 1 --tag --shell 'echo early; ./hold a'")
    assert pvmtest.Lines(run).next() == "0\tearly"
    desk.go()
    desk.end(run)
    desk.expect_nothing_left()


def test_each_compute_node_gets_a_worker(desk):
    run = desk.begin("pvm -pool local -sz 3 run -j1 sh -c './hold $PVM_NODE' ::: a b c")
    desk.wait_for("0.on", "1.on", "2.on")
    desk.go()
    desk.end(run, err="")


def test_runs_share_a_virtual_machine_which_the_last_halts_unless_it_is_the_users(desk):
    desk.sh("seq 3 | pvm run -k echo | pvm run -k echo", "1\n2\n3\n", err="")
    desk.sh("for i in {1..8}; do pvm run echo ::: a & done; wait", "a\n" * 8, err="")
    desk.expect_nothing_left()
    desk.start().sh("echo local:2 >hosts; pvm run -H hosts echo ::: a", "a\n", err="")
    assert desk.host_names() == ["h0"]


def test_fish_completes_options_and_files(desk):
    if not shutil.which("fish"):
        pytest.skip("fish is not installed")
    desk.sh("""fish -N -c 'source %s/src/ui/console/pvm.fish; complete -C "pvm run --ke"
            complete -C "pvm run ./ho"'""" % desk.build.source,
            "--keep-empty\n--keep-order\n./hold\n")
