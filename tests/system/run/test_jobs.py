# SPDX-License-Identifier: BSD-3-Clause
"""The jobs of `pvm run` on this computer: their end, folders, variables, and hosts."""
import shutil
import signal
import sys

import pytest

from run_lines import ours, table

pytestmark = [pytest.mark.newer, pytest.mark.generic]

# Goes on when the first process of its job has gone.
LATE = "while kill -0 $$ 2>/dev/null; do sleep 0.01; done; sleep 0.1"
SHARER = """import os, time
data = b"x" * (30 << 20)
children = [os.fork() or os._exit(time.sleep(0.5) or 0) for _ in range(4)]
for child in children:
    os.wait()"""
# (line, output, status, part of the messages)
LINES = [
    ("RUN --linger 1h ::: '(%s; echo b) & echo a'" % LATE, "a\nb\n", 0, ""),
    ("RUN --linger 1h ::: '(%s; echo b >f) &>/dev/null &'; cat f" % LATE, "b\n", 0, ""),
    ("RUN --linger 1h ::: 'exec > >(%s; tac); seq 9999' | sed -n '1p;$p'" % LATE,
     "9999\n1\n", 0, ""),
    ("RUN --linger 0.05 ::: 'setsid sleep 600 & echo $! >p; echo a'; kill `cat p`", "a\n", 0,
     "it has left "),
    ("RUN --linger 0.05 ::: 'while echo a; do sleep 0.01; done &' >/dev/null", "", 1, "--linger"),
    ("RUN --linger 1h ::: 'setsid sh -c \"sleep 0.2; echo b >f\" &>/dev/null &'; cat f",
     "b\n", 0, ""),
    ("RUN --linger 0.05 ::: 'setsid sleep 600 &>/dev/null & echo $! >p; sleep 0.2'; kill `cat p`",
     "", 0, "it ends with the virtual machine"),
    ("RUN --memory 50M ::: 'setsid sh -c \"head -c 99M /dev/zero | tail | sleep 600\" & wait'",
     "", 1, "more than the 50 of --memory"),
    ("mkdir -p r/s; ln -s r/s l; cd l; RUN --wd d printenv ::: PWD | grep -c /l/d$", "1\n", 0, ""),
    ("RUN --term-seq TERM,soon echo ::: 1", "", 255, "--term-seq takes signals"),
    ("RUN -j2 --timeout 200% sleep ::: 600 0", "", 1, "of --timeout"),
    ("RUN --delay 0.01 echo ::: 1 2 3", "1\n2\n3\n", 0, None),
    ("pvm run -j2 --delay 1h --halt now,success=1 ::: 'sleep 0.2' '>second'; ls second",
     None, 2, None),
    ("RUN -j0 ::: ': >$PARALLEL_SEQ; until [ -e 12 ]; do sleep .05; done # '{1..12}", "", 0, ""),
    ("RUN -j1 ::: 'echo $PARALLEL_SEQ $PARALLEL_JOBSLOT $PARALLEL_SSHLOGIN $PARALLEL_SSHHOST'{,} "
     "'cat /proc/$PARALLEL_PID/comm'", "1 1 : :\n2 1 : :\npvm-run\n", 0, ""),
    ("A=1 B=2 C1=3 RUN --no-env --env 'A,C?' --env D=4,5 ::: 'echo $A$B$C1$D'", "134,5\n", 0, ""),
    ("f() { echo f; }; export -f f; RUN --no-env --env f ::: f", "f\n", 0, ""),
    ("A=1 RUN --no-env --env _ ::: 'echo $A'", "1\n", 0, ""),
    ("RUN --env NOSUCH echo ::: 1", "1\n", 0, "--env NOSUCH passes nothing"),
    ("mkdir t; RUN --tmpdir t --wd ... ::: 'pwd; echo $TMPDIR' | grep -c ^$PWD/t; ls t",
     "2\n", 0, ""),
    ("RUN --tmpdir no echo ::: 1", "", 255, "--tmpdir no: No such file"),
    ("RUN --wd 'd/{}' sh -c 'echo ${PWD##*/} >f' ::: a 'b c'; cat d/*/f", "a\nb c\n", 0, ""),
    (">d; RUN --wd {} echo ::: d e", "e\n", 1, "cannot make or enter d"),
    ("mkdir d; cp /bin/echo d/e; RUN --wd {} ./e x{} ::: d n d", "xd\nxd\n", 1, "cannot start"),
    ("RUN --wd . -- pwd ::: -P | grep -cx $PWD", "1\n", 0, ""),
    (">f; RUN --wd ... ::: 'ls; >g' ls; ls", "f\n", 0, "wrote g in its temporary directory"),
    ("mkdir -p d/e; echo a >d/e/f; ln -s e d/l; echo b >1.x; echo c >2.x;"
     "RUN --wd ... --bf d --bf '*.x' cat ::: d/l/f 2.x", "a\nc\n", 0, ""),
    ("RUN --bf '*.x' echo ::: 1", "", 255, "cannot send *.x: No such file"),
    (">f; RUN --bf $(printf ../%.0s {1..40})$PWD/f echo ::: 1", "", 255, "above the root"),
    ("echo a >f; mkdir d; cd d; RUN --wd ... --trc {}.o cp {} {}.o ::: ../f; cat ../f.o",
     "a\n", 0, ""),
    ("RUN --wd ... --return o{} 'mkdir o{} o{}/e; echo {} >o{}/f; ln -s f o{}/l' ::: 1;"
     "ls o1; cat o1/l", "e\nf\nl\n1\n", 0, ""),
    ("RUN --wd ... --return '{}.*' 'touch {}.a {}.b xy.c' ::: 'x*'; ls", "x*.a\nx*.b\n", 0, "xy.c"),
    ("mkdir i; echo a >i/f; RUN --tf i/./{} --return o/./{}.c cp {} {}.c ::: f; ls . o",
     ".:\nf.c\ni\no\n\no:\nf.c\n", 0, ""),
    ("echo a >f; RUN --wd w --trc {}.c cp {} {}.c ::: f; cat f.c; ls w", "a\nf.c\n", 0, ""),
    ("echo a >f; mkdir w; echo b >w/f; RUN --wd w --bf f cat ::: f; cat w/f", "b\n", 0,
     "it has another w/f"),
    ("RUN --json -S 7/: true ::: 1 | grep -c 'slots\":7'", "1\n", 0, ""),
    (r"printf '\xef\xbb\xbf# a\r\n\r\n6/: # b\r\n' >h; RUN --json -j50% --slf h true ::: 1 |"
     "grep -c 'slots\":3'", "1\n", 0, ""),
    ("echo 2/: >g; printf '\\nx y' >h; RUN -H g -H h echo ::: 1", "1\n", 0, "h:2: unknown option"),
    ("echo far >h; RUN --dry-run --slf h echo ::: 1", "echo 1\n", 0, "this computer gets jobs too"),
    ("RUN --nonall --tag echo a", ":\ta\n", 0, ""),
    ("RUN --nonall echo ::: a", "", 255, "--nonall runs a command once"),
]


@table("line, out, status, err", LINES)
def test_line(corner, line, out, status, err):
    ours(corner, line, out, status, err)


def test_term_seq_lets_the_child_of_a_job_save_its_state(desk):
    desk.start()
    desk.script("saver", "(trap 'sleep 1.1; seq 30000; : >saved; exit' USR1; : >a.on\n"
                         "while :; do sleep 0.02; done) & wait")
    run = desk.begin("pvm run --term-seq CONT,1,USR1,3600000 ./saver ::: 1")
    desk.wait_for("a.on")
    run.send_signal(signal.SIGTERM)
    desk.end(run, "", -signal.SIGTERM)
    desk.sh("rm saved a.on")
    desk.sh("pvm run -j2 --timeout 100% --term-seq USR1,3600000 ::: ./saver "
            "'until [ -e a.on ]; do sleep 0.02; done' | tail -n1", "30000\n", 0, "of --timeout")


def test_pages_that_a_job_shares_count_once_or_the_failure_says_that_they_do_not(desk):
    is_exact = desk.build.is_linux()
    sharer = SHARER if is_exact else SHARER.replace("0.5", "600")
    run = desk.popen(["pvm", "run", "--memory", "100M", sys.executable, "-c", ":::", sharer])
    desk.end(run, "", *(0, None) if is_exact else (1, "a shared page for each process"))


def test_a_broken_host_is_rested_and_nonall_takes_the_named_hosts(desk):
    desk.start().add("local")
    desk.script("job", """[ $PARALLEL_SSHHOST = $1 ] || : >began
        until [ -e began ]; do sleep 0.02; done
        [ $PARALLEL_SSHHOST != $1 ] || exit 3
        grep -q 'gets no jobs' err || sleep 0.1""")
    desk.sh("pvm run -j1 ./job h0-1 ::: {1..60} 2>err; cat err >&2", "", 0,
            "h0-1 gets no jobs for 1 min")
    desk.sh("pvm run -k --tag --nonall -S h0-1 'echo $PARALLEL_SSHHOST'", "h0-1\th0-1\n", 0, "")
    desk.sh("echo 'local dx=/bin/false' >h; pvm run -k --nonall -S :,h0-1 -H h echo a", "a\na\n", 1,
            "the host is missing")


def test_a_worker_of_another_release_is_named_and_left_out(desk):
    (desk.tmp / "old").mkdir()
    shutil.copy(desk.build.pvmd, desk.tmp / "old")
    (desk.tmp / "old" / "pvm-run").symlink_to(desk.build.helpers / "run_old_worker")
    desk.sh("echo local dx=$PWD/old/pvmd >h; pvm run --no-local -H h echo ::: 1", "", 255,
            "its pvm-run runs another release")
