# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run --pipe` and `--pipepart`. PVM_TEST_SEED chooses other streams for GNU parallel."""
import os
import random
import shlex
import signal

import pytest

import fakessh
import pvmtest
from run_lines import gnu_recording, ours, table

pytestmark = pytest.mark.generic

# (line, output, status, part of the messages); the file n has the numbers up to 400,000.
LINES = [
    ("cat n | RUN --pipe --block 300k cat | cmp - n", "", 0, ""),
    ("RUN --pipepart -a n cat :::: /dev/null n", "", 255, "/dev/null is not a plain file"),
    (">e; RUN --pipepart -a n cat :::: e n | cmp - <(cat n n)", "", 0, ""),
    ("RUN --pipe wc -c <n", "1048571\n1048572\n591752\n", 0, ""),
    ("RUN --pipe --block 1.5m wc -c <n", "1499994\n1188901\n", 0, ""),
    ("RUN -j2 --pipepart -a n --block -1 echo {#}", "1\n2\n", 0, ""),
    ("RUN --pipe head -n1 <n; RUN --pipepart -a n --block 2M true", "1\n165669\n315465\n", 0, ""),
    ("seq 4 | RUN --pipe --skip-first-line --header : -N1 xargs", "2 3\n2 4\n", 0, ""),
    ("RUN --pipepart -a n --header 2 --block 2M head -n3 | xargs", "1 2 3 1 2 315467\n", 0, ""),
    ("RUN --pipe wc </dev/null; echo | RUN --pipe --header : wc", "", 0, ""),
    ("echo | RUN --pipe test -p /dev/stdin", "", 0, ""),
    ("yes | RUN --pipe head -n1 | head -n2", "y\ny\n", 0, ""),
    ("RUN --pipe --block 9M --retries 2 'wc -l; test -e a || ! : >a' <n", "400000\n", 0, ""),
    ("seq 2 | RUN --pipe -N1 --dry-run wc {#}", "wc 1\nwc 2\n", 0, ""),
    ("seq 2 | RUN --pipe -N1 --results r cat; cat r/{1,2}/stdout", "1\n2\n", 0, ""),
    ("for i in '1 2' '1 3 2'; do printf '%s\\n' $i | RUN --pipe -N1 --log l --resume cat; done",
     "1\n2\n3\n", 0, "the inputs have changed"),
    ("cp n m; RUN --pipepart -a m --block 9M 'head -c1; >m; cat' >/dev/null",
     "", 1, "has become shorter"),
    ("TMPDIR=/dev/null RUN --pipe wc <n", "", 255, "cannot keep a block"),
    ("RUN --pipe wc <.", "", 255, "cannot read standard input"),
    ("RUN --pipe wc {} <n", "", 255, "there is no {}"),
    ("RUN --pipe wc ::: n", "", 255, "--pipe reads standard input"),
    ("RUN --pipepart wc <n", "", 255, "needs a file"),
    ("RUN --pipepart -a n -N2 wc", "", 255, "does not count records"),
    ("RUN --pipe --block 1MX wc <n", "", 255, "takes a size"),
    ("RUN --pipe --rrs wc <n", "", 255, "--rrs"),
]
RECORDED = 5  # of the drawn cases; none has --csv, for which GNU parallel needs a further package


@table("line, out, status, err", LINES)
def test_line(corner, line, out, status, err):
    ours(corner, "seq 400000 >n; " + line, out, status, err)


def random_case(rng, csv):
    """Returns options and a stream of few different bytes, in which separators overlap."""
    options = ["--block", str(rng.randint(3, 40))]
    is_part = rng.random() < 0.3
    for name, chance in (("--recend", 0.4), ("--recstart", 0.4)):
        if rng.random() < chance:
            options += [name, rng.choice(["", ">", "\\n", "\\n\\n", ">>", "a>"])]
    if rng.random() < 0.25:
        options += ["--header", rng.choice(":2")]
    if rng.random() < 0.1:
        options.append("--skip-first-line")
    count = str(rng.randint(1, 5))
    options += [] if is_part else rng.choice(
        [[], [], csv, ["-N", count], ["-L", count], ["-N", count, "-L", "2"]])
    stream = bytes(rng.choice(b'aab">>\n\n\n') for _ in range(rng.randint(0, 70)))
    return (["--pipepart", "-a", "in"] if is_part else ["--pipe"]) + options, stream


def test_gnu_parallel_cuts_streams_and_files_at_the_same_places(desk):
    def cut(*program):
        return desk.end(desk.popen(["bash", "-c", '"$@" <in', "-", *program, *words])).out

    recording = gnu_recording(desk.start(), "run_pipe")
    rng = random.Random(pvmtest.setting("SEED", "1"))
    csv = desk.sh("perl -MText::CSV -e 1 && echo --csv; :").out.split() if pvmtest.FULL else []
    for number in range(pvmtest.size(RECORDED, RECORDED + 20, 150)):
        options, stream = random_case(rng, csv if number >= RECORDED else [])
        words = ["-k", *options, "cat; echo '|'"]
        (desk.tmp / "in").write_bytes(stream)
        theirs = recording.answer([words, stream.decode()], lambda: cut("parallel"))
        assert cut("pvm", "run") == theirs, (options, stream)


def begin_far(desk):
    """Returns the start of a command whose jobs run on what their worker takes for another
    computer. That has its own empty folder `data`."""
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    far = fakessh.in_namespaces("mu", "hostname far; mount -t tmpfs none %s/data" % desk.tmp)
    desk.script("far", 'exec %s %s "$@"' % (shlex.join(far), desk.build.pvmd))
    desk.sh("mkdir data; seq 400000 >data/n; echo local dx=$PWD/far >hosts")
    return "pvm run -k -H hosts --no-local "


def test_a_host_without_the_file_gets_its_blocks_also_for_jobs_that_read_a_part(desk):
    run = begin_far(desk)
    desk.sh(run + "--pipepart -a data/n --block 1500k 'ls data; cat' | cmp - data/n", "", err="")
    desk.sh(run + "--pipe --header : head -n2 <data/n | xargs", "1 2 1 165670 1 315466\n", err="")


def test_another_host_repeats_the_block_in_which_one_is_lost(desk):
    run = begin_far(desk).replace("--no-local", "-j1 --pipe --block 2M")
    desk.script("job", 'head -c 99999; ./hold $(hostname) >/dev/null; cat')
    run = desk.begin(run + "./job <data/n")
    desk.wait_for("far.on")
    os.kill(next(pid for name, pid in desk.daemons().items() if name != "h0"), signal.SIGKILL)
    desk.go()
    desk.end(run, desk.read("data/n"), err="back in the queue")


def test_the_block_of_a_lost_worker_is_given_again(desk):
    desk.script("job", "head -c 99999; ./hold a >/dev/null; cat")
    run = desk.begin("pvm run -k -j1 --pipe ./job < <(seq 400000)")
    desk.wait_for("a.on")
    os.kill(desk.workers()[0], signal.SIGKILL)
    desk.go()
    desk.end(run, "".join("%d\n" % n for n in range(1, 400001)), err="back in the queue")


def test_no_process_holds_a_whole_block(desk):
    desk.script("job", "head -c 100M >/dev/null; ./hold a; wc -c")
    run = desk.begin("pvm run --pipe --block 1G ./job < <(yes $(seq 99) | head -c 101M)")
    desk.wait_for("a.on")
    for pid in [run.pid, *pvmtest.children_of(run.pid), *desk.spawned("pvm-run")]:
        peak = pvmtest.number_of(pid, "VmHWM")
        assert peak or pid != run.pid
        assert peak < 20_000 or desk.build.is_sanitized()
    desk.go()
    desk.end(run, "a\n1048576\n")


def test_blocks_whose_results_wait_behind_a_slow_one_take_no_room(desk):
    desk.script("job", "case $PVM_JOB in 1|200) ./hold $PVM_JOB; esac")
    run = desk.begin("pvm run -k -j2 --pipe --block 100k ./job < <(yes | head -c 20M)")
    desk.wait_for("200.on")
    sizes = [file.st_size for _, file in pvmtest.open_files(run.pid)]
    assert max(sizes) < 2_000_000
    desk.go()
    desk.end(run, "1\n200\n")
