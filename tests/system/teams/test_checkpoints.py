# SPDX-License-Identifier: BSD-3-Clause
"""`pvm --checkpoint`: signals, refusals, and the same command after all hosts were killed at drawn
moments and after power cuts (lib/powercut.py). PVM_TEST_SEED repeats the draws."""
import os
import random
import re
import shutil
import signal
import sys
import time

import pytest

import pvmtest
from computers import VirtualMachine
from planting import CRASH, TESTS, accepts, planted
from powercut import NO_RECORDER, Recording, frozen, recorder
from seated import HOSTS, Job, at_gate, open_gate, provide, result_of, version_in

pytestmark = [pytest.mark.sanitize, pytest.mark.newer, pytest.mark.generic, pytest.mark.faults]

KILLS = pvmtest.size(2, 6, 20)
SEED = pvmtest.setting("SEED", pvmtest.size(1, random.randrange(1 << 30)))
STORE, FORCE = "pvm --checkpoint deep/saved", "pvm --checkpoint-force --checkpoint deep/saved"
JOB = f"{STORE} -np 2 ./seats"
SAVED = "deep/saved/pvm.checkpoint"
WRAPPED = "sh -c './seats; s=$?; echo wrapper has $s; exit $s'"


@pytest.fixture
def running(vm):
    vm.env.update(PVM_PATH=str(vm.folder / "bin"))
    return provide(vm).start()


@pytest.fixture
def saved(vm):
    return vm.folder / SAVED


@pytest.fixture
def draw():
    print("seed", SEED)
    return random.Random(SEED)


def has_result(ended, size):
    return ended.status == 0 and re.findall("result .*", ended.out) == [result_of(size)]


def judge_restart(ended, version=3, size=2):
    assert has_result(ended, size) and f"resumes from commit {version} in" in ended.err, ended
    assert sorted(re.findall(r"seat (\d+) .* version (\d+)", ended.out)) == [
        (str(seat), str(version)) for seat in range(size)]


def has_gone_on(ended, told):
    """After a power cut. |told| is the version that pvm had called stored before it, or 0."""
    found = re.search(r"resumes from commit (\d+)|has succeeded", ended.err)
    return has_result(ended, 2) and (int(found[1] or told) if found else 0) >= told


def stop_at_gate(vm, line):
    job = at_gate(vm, line)
    job.process.terminate()
    assert "resumes from commit 3" in job.end().err


# ---- signals ----

def test_sigterm_stores_the_last_version_and_the_same_command_resumes(running, saved):
    job = at_gate(running, JOB)  # no commit follows
    running.sh(JOB, status=1, err="another pvm keeps its checkpoints in deep/saved")
    job.process.terminate()
    ended = job.end()
    assert ended.status == -signal.SIGTERM, ended
    assert re.findall("^pvm: (.*)", ended.err, re.M) == [
        "deep/saved has no checkpoint yet, so the job starts from the beginning",
        "the same command resumes from commit 3 in deep/saved"]
    judge_restart(running.sh(JOB))
    anew = running.sh(JOB, err="has succeeded, so this job starts from the beginning")
    assert has_result(anew, 2) and not saved.exists()


def test_warning_stores_a_version_through_a_recovery_and_wrappers_and_job_go_on(running, saved):
    job = at_gate(running, f"{STORE} -np 2 {WRAPPED}")
    job.kill(1)
    job.await_gate(2)
    job.process.send_signal(signal.SIGUSR1)
    pvmtest.wait_until(saved.exists, "it is stored")
    open_gate(running)
    ended = job.end()
    assert has_result(ended, 2) and "commit 3 is stored" in ended.err, ended
    assert "signal 10" not in ended.err and ended.out.count("wrapper has 0") == 2, ended
    assert "the same command resumes" not in ended.err and not saved.exists()


@pytest.mark.parametrize("command", ["./seats", WRAPPED], ids=["program", "wrapped"])
def test_handler_gets_the_warning_so_the_checkpoint_stays(running, saved, command):
    job = at_gate(running, f"CATCH=1 {STORE} -np 2 {command}")
    job.process.send_signal(signal.SIGUSR1)
    assert [job.lines.next(), job.lines.next()] == ["caught"] * 2
    pvmtest.wait_until(saved.exists, "it is stored")
    open_gate(running)
    ended = job.end()
    assert ended.status == 0 and "may have stopped early" in ended.err, ended
    assert saved.exists()


def test_in_a_slurm_job_the_members_outlive_sigterm_until_it_is_stored(running, saved):
    job = at_gate(running, f"{STORE} -np 2 env SLURM_JOB_ID=false ./seats", gate="commit")
    for pid in job.pids.values():
        pvmtest.end_pid(pid, signal.SIGTERM)
    ended = job.end()
    assert ended.status == 128 + signal.SIGTERM and saved.exists(), ended
    assert "ended by signal 15" in ended.err


def test_a_held_sigterm_also_ends_a_member_whose_calls_fail(running):
    """The second member is in no call of PVM until the end of the first has broken the team."""
    running.write("step", """
        #!/bin/sh
        trap '' TERM
        touch at.$PVM_INDEX
        until [ $PVM_INDEX = 0 ] || [ -e go ]; do sleep 0.05; done
        exit 75
    """)
    job = running.begin(f"exec {STORE} -np 2 env SLURM_JOB_ID=false "
                        f"{running.build.helpers}/command_team 1 'exec ./step'")
    running.sh("until [ -e at.0 ] && [ -e at.1 ]; do sleep 0.05; done")

    def has_ended_the_first():
        job.terminate()  # a second signal gives up the checkpoint
        return ": ended with " in running.sh("pvm log").out

    pvmtest.wait_until(has_ended_the_first, "the first member has ended")
    running.write("go", "")
    running.end(job, status=-signal.SIGTERM)


def test_a_held_sigterm_leaves_the_report_of_errors_to_all_threads(running):
    ended = running.sh(f"{STORE} -np 1 env SLURM_JOB_ID=false "
                       f"{running.build.helpers}/refused_threads")
    assert ended.out == "0 changes\n", ended


def test_disk_that_takes_nothing_is_named_and_the_job_goes_on(running, saved):
    job = at_gate(running, JOB)
    saved.with_suffix(".checkpoint.draft").mkdir()
    job.process.send_signal(signal.SIGUSR2)
    assert any(b"is not stored: cannot write deep/saved/" in line for line in job.process.stderr)
    open_gate(running)
    assert has_result(job.end(), 2)


# ---- refusals ----

@pytest.fixture(scope="module")
def stopped_job(build):
    """A machine with the checkpoint of JOB, and the bytes of that."""
    with VirtualMachine(build) as vm:
        stop_at_gate(provide(vm).start(), JOB)
        vm.sh("cp seats other; mkdir built; cp seats built; echo another build >>built/seats")
        yield vm, (vm.folder / SAVED).read_bytes()


def expect_refusal(vm, content, line, status, words):
    """It starts nothing, and the checkpoint stays."""
    (vm.folder / SAVED).write_bytes(content)
    vm.sh(line, "", status, words)
    assert (vm.folder / SAVED).read_bytes() == content


@pytest.mark.parametrize("line, status, words", [
    (f"{STORE} -np 2 ./other", 1, "was made by `seats`, not by `other`"),
    (f"{STORE} -np 2 ./seats 1", 1, "not by `seats 1`"),
    (f"{STORE} -np 3 --checkpoint-force ./seats", 1, "by 2 tasks of seats"),
    (f"{STORE} -np 2 built/seats", 1, "another program or build"),
    (f"{STORE} ./seats", 1, "write `-np N`"),
    ("pvm --checkpoint -np 2 ./seats", 1, "directory for checkpoints is missing"),
    ("pvm --checkpoint-every 9 -np 2 ./seats", 1, "`--checkpoint DIR`"),
    (f"{STORE} --checkpoint-every soon -np 2 ./seats", 1, "such as 90"),
    ("pvm --checkpoint seats/x -np 2 ./seats", 1, "cannot write seats/x"),
    (f"{FORCE} -np 2 ./seats 1", 3, "region"),
    (f"{FORCE} -np 2 ./seats 2 x", 3, 'team "x" is refused')])
def test_other_job_or_wrong_option_is_refused_by_name(stopped_job, line, status, words):
    expect_refusal(*stopped_job, line, status, words)


@pytest.mark.parametrize("damage, words", [
    (lambda good: good[:-1], "cut short"), (lambda good: b"", "cut short"),
    (lambda good: good[:99] + bytes([good[99] ^ 1]) + good[100:], "damaged"),
    (lambda good: good[:11] + b"\2" + good[12:], "has format 2")],
    ids=["a byte less", "empty", "a wrong bit", "a later format"])
def test_damaged_file_is_refused(stopped_job, damage, words):
    vm, good = stopped_job
    expect_refusal(vm, damage(good), JOB, 1, words)


def test_program_without_a_team_is_told(stopped_job):
    stopped_job[0].sh("pvm --checkpoint none -np 1 true",
                      err="had no effect, because the program has made no commit")


@pytest.mark.parametrize("command, name", [
    ("sh start.sh", "start.sh"), ("env A=1 ./start.sh", "start.sh"), ("mine", "bin/mine")])
def test_checkpoint_is_refused_after_an_edit_unless_forced(running, command, name):
    script, line = f"#!/bin/sh\nexec {running.folder}/seats\n", f"{STORE} -np 2 {command}"
    running.write(name, script)
    stop_at_gate(running, line)
    stop_at_gate(running, line)
    running.write(name, script + "# edited\n")
    assert re.search("another program or build.*--checkpoint-force", running.sh(line, status=1).err)
    judge_restart(running.sh(f"{FORCE} -np 2 {command}"))


@pytest.fixture
def preload(build):
    """The library that records what a disk is told."""
    return recorder(build) or pytest.skip(NO_RECORDER)


def test_checkpoint_is_refused_after_a_change_of_a_library_that_env_chooses(running, preload):
    library = shutil.copyfile(preload, running.folder / "libextra.so")
    line = f'{STORE} -np 2 env LD_PRELOAD="$LD_PRELOAD {library}" ./seats'
    stop_at_gate(running, line)
    running.sh(f"echo changed >>{library}; {line}", status=1, err="another program or build")


def test_checkpoint_of_a_smaller_problem_fills_no_larger_region_unless_forced(running):
    job = "-np 2 sh -c 'exec ./seats $SIZE'"  # a changed file would be refused before the start
    running.env["SIZE"] = "100"
    stop_at_gate(running, f"{STORE} {job}")
    running.env["SIZE"] = "200"
    assert re.search("keeps 200 .* has 100 .*--checkpoint-force",
                     running.sh(f"{STORE} {job}", status=3).err)
    running.sh(f"{FORCE} {job}", status=9)  # the program finds the rest unfilled


@pytest.mark.skipif(sys.byteorder != "little", reason="its state is in little-endian bytes")
@pytest.mark.parametrize("release", ["f62fb806", "a97ca6ee-team", "e3ef5487-team"])
def test_released_checkpoint_goes_on_and_only_with_its_own_program(running, saved, release):
    saved.parent.mkdir(parents=True)
    shutil.copyfile(TESTS / f"system/releases/stored/{release}/pvm.checkpoint", saved)
    running.write("start.sh", "#!/bin/sh\nexec ./seats # edited\n")
    running.sh(f"{STORE} -np 2 ./start.sh", status=1, err="another program or build")
    running.write("start.sh", "#!/bin/sh\nexec ./seats\n")
    judge_restart(running.sh(f"{STORE} -np 2 ./start.sh"))


def test_no_second_job_starts_until_one_whose_pvm_was_killed_has_ended(running):
    job = at_gate(running, JOB)
    job.process.kill()
    job.end()
    for line in JOB, "PVM_VMID=other " + JOB:
        assert re.search('still runs without its pvm.*on host "', running.sh(line, "", 1).err)
    open_gate(running)
    pvmtest.wait_until(lambda: not running.tasks("seats"), "the first job ends")
    running.sh(JOB, err="has not seen the end")
    assert "has not seen the end" not in running.sh(JOB).err


@pytest.mark.full
def test_the_refusal_has_the_command_that_ends_a_job_whose_pvm_was_killed(running):
    job = at_gate(running, JOB)
    job.process.kill()
    job.end()
    running.sh(re.search(r"pvm kill -c \w+", running.sh(JOB, "", 1).err)[0])
    pvmtest.wait_until(lambda: not running.tasks("seats"), "the job ends")


# ---- power cuts and kills ----

@pytest.fixture
def find_fault(running, preload, draw):
    """Records a job that is stopped and resumed. Gives the function that tries |count| states of
    the disk after a power cut, and returns words about the first wrong one."""
    root, trace = running.folder / "disk", running.write("trace", "")
    root.mkdir()
    recording = Recording(root)
    # A preloaded library of the user's belongs to the build, so each start needs the same one.
    untraced = f"env LD_PRELOAD={preload}"
    traced = f"{untraced} DISK_ROOT={root} DISK_TRACE={trace}"
    line = "pvm --checkpoint disk/new/saved --checkpoint-every 0.01 -np 2 ./seats 600"
    saved = root / "new/saved/pvm.checkpoint"
    job = Job(running, f"{traced} {line}", gate="commit")
    pvmtest.wait_until(lambda: saved.exists() and version_in(saved) > 4, "some are stored")
    job.process.terminate()
    told = int(re.search(r"same command resumes from commit (\d+)", job.end().err)[1])
    running.sh(f"{traced} sh -c '>disk/said'; {traced} {line}")
    recording.read(trace)

    def find(count, is_omitted=lambda step: False):
        tried, last = set(), len(recording.steps)
        for point in [recording.point_of("said"), *draw.sample(range(1, last + 1), last)] * 50:
            state = recording.cut(point, draw, is_omitted)
            is_told = point >= recording.point_of("said")
            if (key := (frozen(recording.tree(state)), is_told)) not in tried:
                tried.add(key)
                recording.restore(state)
                ended = running.sh(f"{untraced} {line}", status=None)
                if not has_gone_on(ended, told if is_told else 0):
                    return f"after step {point}: {ended}"
            if len(tried) == count:
                break
        return ""
    return find


def test_after_a_power_cut_the_job_goes_on_at_least_from_the_version_that_was_told(find_fault):
    assert find_fault(5 * KILLS) == ""


@pytest.mark.parametrize("ending", [".draft", pytest.param("/saved", marks=pytest.mark.full),
                                    pytest.param("/new", marks=pytest.mark.full)])
def test_without_one_sync_a_state_is_wrong(find_fault, ending):
    assert find_fault(500, lambda step: step.path.rstrip("/.").endswith(ending))


def stop_while_writing(job, draft):
    pvmtest.wait_until(draft.exists, "a draft", step_s=0.001)
    job.process.send_signal(signal.SIGSTOP)
    pvmtest.wait_until(lambda: pvmtest.is_stopped(job.process.pid), "pvm stops", step_s=0.001)
    if not draft.exists():
        job.process.send_signal(signal.SIGCONT)
    return draft.exists() and pvmtest.is_stopped(job.process.pid)


def test_all_hosts_are_killed_and_others_go_on_with_the_same_result(vm, hosts, saved, draw):
    """Every other time it happens while a checkpoint is written."""
    def line(turn):
        return (f"pvm -nlaptop -S {HOSTS[turn % 3]} --checkpoint=deep/saved --checkpoint-every 0 "
                "-np 3 ./seats 1100000")

    for name in HOSTS:
        hosts.make(name)
    provide(vm)
    version, draft = 0, saved.with_suffix(".checkpoint.draft")
    for turn in range(KILLS):
        job = Job(vm, line(turn), gate="commit")
        assert job.await_gate(3) == version
        pvmtest.wait_until(lambda: saved.exists() and version_in(saved) > max(version, 3),
                           "a newer version is stored")
        time.sleep(draw.random() / 10)
        if turn % 2 == 0:
            pvmtest.wait_until(lambda: stop_while_writing(job, draft), "it is caught writing")
        job.process.kill()
        vm.end_all()
        version = version_in(saved)
    judge_restart(vm.sh(line(KILLS)), version, 3)
    assert "draft" not in str(os.listdir(saved.parent))


# ---- the judges ----

MEMBERS = "seat 0 index 0 pid 7 version 3\nseat 1 index 1 pid 8 version 3\n"
WRONG_ENDS = dict(lost_line={"out": MEMBERS}, repeated_line={"out": MEMBERS + "{0}\n{0}\n"},
                  longer_value={"out": MEMBERS + "{0}0\n"}, crash={"status": CRASH},
                  unexpected_error={"status": 1}, from_the_beginning={"err": "no checkpoint yet"},
                  older_checkpoint={"err": "resumes from commit 2 in saved"})


def end_of_a_restart(change):
    return pvmtest.Outcome(change.get("status", 0),
                           change.get("out", MEMBERS + "{0}\n").format(result_of(2)),
                           change.get("err", "resumes from commit 3 in saved"))


@planted(**WRONG_ENDS, stale_member={"out": MEMBERS.replace("3", "2", 1) + "{0}\n"},
         one_member_twice={"out": MEMBERS.replace("1", "0") + "{0}\n"})
def test_judge_of_a_restart(change, is_right):
    assert accepts(judge_restart, end_of_a_restart(change)) == is_right


@planted(**WRONG_ENDS)
def test_judge_of_a_power_cut(change, is_right):
    assert has_gone_on(end_of_a_restart(change), 3) == is_right
