# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` on hosts by ssh with disks of their own: files, variables, and hosts that go."""
import signal
import tempfile

import pytest

import pvmtest
import sshbed
from desk import Desk
from run_lines import require_system_of, table

pytestmark = [pytest.mark.root, pytest.mark.generic, pytest.mark.seconds(25)]

HOSTS = ["north", "south", "east"]
EDIT = """edit() { sleep .02; for f; do t=$(stat -c %y $f)
        printf X | dd of=$f conv=notrunc status=none; touch -d "$t" $f; done; }; export -f edit;"""
# (line, output, status, part of the messages); each begins in an empty folder that only north has.
LINES = [
    ("""echo 'cd "${0%/*}"; mkdir -p d e; echo $1 >d/$1; echo $1 >all; echo x >same >../up' >sim
        chmod +x sim; echo mine >all; RUN --copy ./sim ::: a b; cat d/* all* ../up; ls""",
     "a\nb\na\nb\nx\nall\nall.job2\nd\ne\nsame\nsim\n", 0,
     "stored as all.job2"),
    ("echo a >f; RUN --transfer sed -i s/a/b/ ::: f; cat f*", "b\n", 0, ""),
    ("echo a >f; RUN --trc {}.o cp {} {}.o ::: $PWD/f; cat f.o; ssh south ls $PWD",
     "a\nf.o\n", 0, ""),
    ("echo a >f; RUN --bf $PWD/./f cat ::: f $PWD/f", "a\na\n", 0, ""),
    ("echo a >f; RUN --wd . --bf f 'cat f; pwd; :' ::: 1 | sed s,$PWD,here,; ssh south ls $PWD",
     "a\nhere\n", 0, ""),
    ("RUN -j1 --wd . --return '*.o' 'echo {} >{}.o' ::: a b; cat *", "a\nb\n", 0, ""),
    ("""cd; f() { echo $A $B $DISPLAY.; }; export -f f; export A=1 B=2 DISPLAY=:7
        RUN f ::: 1
        RUN --env B,DISPLAY f ::: 1; RUN --no-env --env f f ::: 1
        mkdir .parallel; echo A >.parallel/ignored_vars; RUN --env _ f ::: 1""",
     "1 host .\n1 2 :7.\nhost .\nhost .\n", 0, ""),
    ("""cd; mkdir -p .parallel; echo LANGUAGE >.parallel/ignored_vars
        LANGUAGE=fr RUN --env _ printenv ::: LANGUAGE""", "fr\n", 0, ""),
    ("""cd; ssh south 'echo "export A=rc; echo Welcome" >.bashrc'; export A=mine
        RUN 'echo $A;:' ::: 1; RUN bash -c ::: 'echo $A'; ssh south rm .bashrc >/dev/null""",
     "mine\nmine\n", 0, ""),
    ("echo echo new >s; RUN --copy --bf s sh s ::: 1", "new\n", 0, ""),
    ("mkdir r; ln -s r l; cd l; ssh south mkdir -p $PWD; RUN --wd . pwd ::: -P | grep -c /l$",
     "1\n", 0, None),
    ("pvm run -k --tag --nonall -S ada@south 'echo $PARALLEL_SSHLOGIN `hostname`'",
     "ada@south\tada@south south\n", 0, ""),
    # Sent files under other names, and edits that keep size and time.
    ("""mkdir d; for f in a b d/c e g; do echo $f >$f; done
        RUN --tf a --tf b --tf d --bf e --bf g 'mkdir s; mv a s; ln b b2; mv d d2; mv e e2; :' ::: 1
        cat s/a b2 d2/c e2; ls""", "a\nb\nd/c\ne\na\nb\nb2\nd\nd2\ne\ne2\ng\ns\n", 0, "or renamed"),
    ("echo a >f; RUN -j1 --transfer rm ::: f f 2>&1 | grep -c 'copy of f'; ls", "1\nf\n", 0, ""),
    ("""EDIT echo a >f; echo a >g; seq 9999 | tee big >big2
        RUN -j1 --tf f --bf 'big*' --bf g 'test {} != 2 || edit f g big' ::: 1 2 3
        head -qn1 *""", "X\n1\nX\nX\n", 0, ""),
    ("EDIT echo a >f; RUN --transfer edit ::: $PWD/f; ssh south cat $PWD/f", "X\n", 0, "f stays"),
    # One name for several jobs.
    ("echo old >all; RUN --return all 'echo {} >>all' ::: a b b; cat all*",
     "old\na\nb\nb\n", 0, ""),
    ("""pvm run -j1 -S :,south --return all "echo {} >>all; sleep .1" ::: {1..6}; sort all*""",
     "1\n2\n3\n4\n5\n6\n", 0, None),
    ("echo 1 >n; : >f; RUN --bf f 'echo 1 >>n; :' ::: a b; cat n*", "1\n1\n1\n", 0, ""),
    ("for n in a 'a b'; do RUN --log l --resume --return o 'echo {} >o' ::: $n; done; cat o*",
     "a\nb\n", 0, "as o.job2"),
    ("RUN --wd w{} --return o 'echo x >o; : {}' ::: 1 2; cat o*", "x\n", 0, ""),
    ("RUN -j1 --wd . --return all 'echo {} >>all' ::: {1..70}; ls; wc -l <all", "all\n70\n", 0, ""),
    ("""mkdir d; echo a >d/f; RUN -j1 --tf d --return ./d --return 'd/*' \\
        'echo {} >d/{}; test {} = 2 || echo b >d/f' ::: 1 2; cat d/*""", "1\n2\nb\n", 0, ""),
    ("(sleep .3; echo a >f; echo f) | RUN --trc {} sed -i s/a/b/; cat f*", "b\n", 0, ""),
    ("RUN -j3 --wd SHARED --return SHARED/n 'echo {} >>n' ::: 1 2 3; sort SHARED/n*",
     "1\n2\n3\n", 0, ""),
    # Results beside absolute inputs.
    ("echo a >f; RUN --transfer cp {} {}.o ::: $PWD/f", "", 1, "where it stays"),
    ("mkdir d; echo a | tee f >d/g; RUN --transfer cat ::: $PWD/f $PWD/d/g", "a\na\n", 0, ""),
    # Several inputs in a job.
    ("""echo a >a; echo b >'b c'; RUN -N2 --transfer cat ::: a 'b c'
        RUN --transfer cat ::: a ::: 'b c'
        RUN -X -j1 --trc 'o/{}/*' 'for f in {} ; do cp "$f" "o/$f"; done' ::: a 'b c'
        cat o/*/*""", "a\nb\n" * 3, 0, ""),
    ("RUN --return {}.o 'echo x >\"{}.o\"' ::: a ::: b; ls", "a b.o\n", 0, ""),
    ("RUN -N2 --return {}.o touch {1}.o ::: a b", "", 1, "cannot return b.o"),
    # Failed jobs.
    (""": >f; for a in half whole; do export a
        RUN --bf f --log l --resume-failed 'echo $a >o; test $a = {}' ::: whole
        done; cat o* .pvm-replaced/*/failed/o""", "whole\nhalf\n", 0, "job 1 failed"),
    ("echo good >o; RUN --retries 2 --return o 'echo bad >o; false' ::: 1; cat o*",
     "bad\n", 0, "failed jobs have replaced files of yours, which are kept as .pvm-replaced/"),
]


@pytest.fixture(scope="module")
def bed(build):
    if reason := sshbed.reason_not():
        pytest.skip(reason)
    # One line shows that a file in a shared folder is not sent back. The copy of the daemon costs
    # more than all lines, and test_separate_hosts.py has it.
    with (Desk(build) as desk, tempfile.TemporaryDirectory(prefix="pvmt-") as shared,
          sshbed.Bed(HOSTS, desk, shared=[shared], shares_product=not pvmtest.FULL) as bed):
        pvmtest.give(shared)
        yield bed


@pytest.fixture(scope="module")
def desk(bed):
    return bed.machine


class TestWithSouthAdded:
    @pytest.fixture(scope="class", autouse=True)
    def south(self, desk):
        desk.sh("ssh south 'echo export B=host >.pvmprofile'; pvm add south; mkdir -p ~/w")
        yield
        desk.sh("pvm halt")

    @table("line, out, status, err", LINES)
    def test_line(self, desk, bed, line, out, status, err):
        require_system_of(line, desk.build)
        line = line.replace("SHARED", bed.shared[0]).replace("RUN", "pvm run -k --no-local")
        desk.sh("cd $(mktemp -d ~/w/XXXXXX); " + line.replace("EDIT", EDIT), out, status, err)


def test_a_run_waits_for_a_host_that_another_is_adding(desk, bed):
    bed.await_empty(*HOSTS)
    slow = desk.tmp / "slow"
    desk.script(slow, f': >{slow}.on; until [ -e {slow}.go ]; do sleep 0.02; done; exec ssh "$@"')
    line = "cd; PVM_RSH=%s pvm run --no-local -S south echo ::: " % slow
    first = desk.popen(["bash", "-c", line + "a"])
    desk.wait_for(desk.tmp / "slow.on")
    second = desk.popen(["bash", "-c", line + "b"])
    pvmtest.wait_until(lambda: desk.sh("pvm ps -a").out.count("pvm run") == 2, "both have joined")
    (desk.tmp / "slow.go").touch()
    desk.end(first, "a\n")
    desk.end(second, "b\n", err="")


def begin_jobs(desk, bed, hosts, dead_after_s):
    """A run with a job on each of the hosts, which waits for the file `go`."""
    bed.await_empty(*HOSTS)
    for host in hosts:
        bed.sh(host, "rm -f go on")
    job = ": >~/on; until [ -e ~/go ]; do sleep .2; done; echo"
    run = desk.popen(["bash", "-c", "cd; PVM_DEAD_AFTER=%d pvm run -k --no-local --per-host on "
                      "--per-host go -S %s '%s' ::: a b"
                      % (dead_after_s, ",".join("1/" + host for host in hosts), job)])
    desk.wait_for(*(bed.home(host) / "on" for host in hosts))
    return run


def signal_all(bed, hosts, *numbers):
    for number in numbers:
        for pid in [pid for host in hosts for pid in bed.processes(host)]:
            pvmtest.end_pid(pid, number)


def await_line(run, text):
    assert any(text.encode() in line for line in run.stderr), "the run has ended"


def test_the_only_host_is_taken_again_after_it_shuts_down_but_not_after_a_deletion(desk, bed):
    run = begin_jobs(desk, bed, ["south"], 20)
    (bed.home("south") / "on").unlink()
    signal_all(bed, ["south"], signal.SIGTERM)
    await_line(run, "south is back")
    desk.wait_for(bed.home("south") / "on")
    desk.sh("pvm delete south")
    desk.end(run, "", 255, "no host can run the jobs; fix the problems of the named hosts")


def test_a_lost_host_that_refuses_the_login_is_left_alone_until_the_user_adds_it(desk, bed):
    run = begin_jobs(desk, bed, ["south"], 20)
    keys = bed.home("south") / ".ssh/authorized_keys"
    aside = keys.rename(keys.with_name("aside"))
    try:
        signal_all(bed, ["south"], signal.SIGTERM)
        await_line(run, "when ssh works, type `pvm add south`")
    finally:
        aside.rename(keys)
    (bed.home("south") / "go").touch()
    desk.sh("pvm add south")
    desk.end(run, "a\nb\n")


def test_when_most_hosts_die_silently_the_run_takes_them_into_a_new_machine(desk, bed):
    run = begin_jobs(desk, bed, ["south", "east"], 2)
    signal_all(bed, ["south", "east"], signal.SIGSTOP, signal.SIGKILL)
    for host in HOSTS:
        (bed.home(host) / "go").touch()
    desk.end(run, "a\nb\n")
