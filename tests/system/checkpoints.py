#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm --checkpoint`: signals, refusals, and the same command after all hosts were killed at drawn
moments and after power cuts (lib/powercut.py). Arguments: how many kills, and a seed."""
import os
import pathlib
import random
import re
import shutil
import signal
import sys
import time

from seats_lib import HOSTS, Job, Site, pvmtest, result_of

from powercut import NO_RECORDER, Recording, frozen, recorder

JOB = "--checkpoint", "deep/saved", "-np", "2", "./seats"
LARGE = "--checkpoint=large", "--checkpoint-every", "0", "-np", "3", "./seats", "1100000"

WRAPPED = "sh", "-c", "./seats; s=$?; echo wrapper has $s; exit $s"
SAMPLE = pathlib.Path(__file__).resolve().parent / "stored/f62fb806/pvm.checkpoint"


def has_result(ended, size):
    return ended.status == 0 and re.findall("result .*", ended.out) == [result_of(size)]


def judge_restart(ended, version, size):
    assert has_result(ended, size) and "resumes from commit %d in" % version in ended.err, ended
    assert sorted(re.findall(r"seat (\d+) .* version (\d+)", ended.out)) == [
        (str(seat), str(version)) for seat in range(size)], ended


def has_gone_on(ended, told):
    """After a power cut. |told| is the version that pvm had called stored before it, or 0."""
    found = re.search(r"resumes from commit (\d+)|has succeeded", ended.err)
    return has_result(ended, 2) and (int(found[1] or told) if found else 0) >= told


def expect_restart(site, words, version, size):
    judge_restart(site.pvm(*words), version, size)


def signals(tap, site):
    saved = site.tmp / "deep/saved/pvm.checkpoint"
    with tap.story("SIGTERM stores the last version, although no commit follows"):
        job = site.start(*JOB, GATE="wait")
        job.await_gate(2)
        assert "another pvm keeps its checkpoints in deep/saved" in site.pvm(*JOB, status=1).err
        job.process.terminate()
        ended = job.end()
        assert ended.status == -signal.SIGTERM, ended
        assert re.findall("^pvm: (.*)", ended.err, re.M) == [
            "deep/saved has no checkpoint yet, so the job starts from the beginning",
            "the same command resumes from commit 3 in deep/saved"], ended
    refusals(tap, site, saved)
    with tap.story("the same command resumes, and after a good end it starts anew and says so"):
        expect_restart(site, JOB, 3, 2)
        ended = site.pvm(*JOB)
        assert "has succeeded, so this job starts from the beginning" in ended.err, ended
        assert has_result(ended, 2) and not saved.exists(), ended
    with tap.story("a warning stores a version, also through a recovery; wrappers and the job go "
                   "on, and the finished job leaves no checkpoint"):
        job = site.start(*JOB[:-1], *WRAPPED, GATE="wait")
        job.await_gate(2)
        os.kill(job.pids[1], signal.SIGKILL)
        job.await_gate(2)
        job.process.send_signal(signal.SIGUSR1)
        pvmtest.wait_until(saved.exists, "it is stored")
        site.open_gate()
        ended = job.end()
        assert has_result(ended, 2) and "commit 3 is stored" in ended.err, ended
        assert "signal 10" not in ended.err and ended.out.count("wrapper has 0") == 2, ended
        assert "the same command resumes" not in ended.err and not saved.exists(), ended
    for command in JOB[-1:], WRAPPED:
        site.pvm("reset")
        with tap.story("the handler of `%s` gets it, so its checkpoint stays" % command[0]):
            job = site.start(*JOB[:-1], *command, GATE="wait", CATCH="1")
            job.await_gate(2)
            job.process.send_signal(signal.SIGUSR1)
            assert [job.lines.next(), job.lines.next()] == ["caught"] * 2
            pvmtest.wait_until(saved.exists, "it is stored")
            site.open_gate()
            ended = job.end()
            assert ended.status == 0 and "may have stopped early" in ended.err, ended
            saved.unlink()
    site.pvm("reset")
    with tap.story("in a Slurm job the members outlive SIGTERM until it is stored"):
        job = site.start(*JOB[:-1], "env", "SLURM_JOB_ID=false", "./seats", GATE="commit")
        job.await_gate(2)
        for pid in job.pids.values():
            pvmtest.end_pid(pid, signal.SIGTERM)
        ended = job.end()
        assert ended.status == 128 + signal.SIGTERM and saved.exists(), ended
        assert "ended by signal 15" in ended.err, ended
    saved.unlink()
    with tap.story("a disk that takes nothing is named, and the job goes on"):
        job = site.start(*JOB, GATE="wait")
        job.await_gate(2)
        saved.with_suffix(".checkpoint.draft").mkdir()
        job.process.send_signal(signal.SIGUSR2)
        errors = b""
        while b"is not stored: cannot write deep/saved/" not in errors:
            errors += (line := job.process.stderr.readline())
            assert line, errors
        site.open_gate()
        assert has_result(ended := job.end(), 2), ended


def refusals(tap, site, saved):
    good = saved.read_bytes()
    shutil.copy(site.tmp / "seats", site.tmp / "other")
    (site.tmp / "built").mkdir()
    with open(shutil.copy(site.tmp / "seats", site.tmp / "built"), "ab") as program:
        program.write(b"another build")
    folder = " ".join(JOB[:2])
    with tap.story("another program, size or argument, and wrong options are refused by name"):
        for line, words in [(folder + " -np 2 ./other", "was made by `seats`, not by `other`"),
                            (folder + " -np 2 ./seats 1", "not by `seats 1`"),
                            (folder + " -np 3 --checkpoint-force ./seats", "by 2 tasks of seats"),
                            (folder + " -np 2 built/seats", "another program or build"),
                            (folder + " ./seats", "write `-np N`"),
                            ("--checkpoint -np 2 ./seats", "folder for checkpoints is missing"),
                            ("--checkpoint-every 9 -np 2 ./seats", "`--checkpoint DIR`"),
                            (folder + " --checkpoint-every soon -np 2 ./seats", "such as 90"),
                            ("--checkpoint seats/x -np 2 ./seats", "cannot write seats/x")]:
            ended = site.pvm(*line.split(), status=1)
            assert words in ended.err and not ended.out, ended
    with tap.story("forced, other regions and another team still fail"):
        for arguments, words in [(["1"], "region"), (["2", "x"], 'team "x" is refused')]:
            ended = site.pvm("--checkpoint-force", *JOB, *arguments, status=3)
            assert words in ended.err and not ended.out, ended
    with tap.story("a damaged file starts nothing, and stays"):
        assert saved.read_bytes() == good
        for content, words in [(good[:-1], "cut short"), (b"", "cut short"),
                               (good[:99] + bytes([good[99] ^ 1]) + good[100:], "damaged"),
                               (good[:11] + b"\2" + good[12:], "has format 2")]:
            saved.write_bytes(content)
            ended = site.pvm(*JOB, status=1)
            assert words in ended.err and not ended.out and saved.read_bytes() == content, ended
    saved.write_bytes(good)
    with tap.story("a program without a team is told"):
        assert "had no effect" in site.pvm("--checkpoint", "none", "-np", "1", "true").err


def stop_at_gate(site, *words, **variables):
    job = site.start(*words, GATE="wait", **variables)
    job.await_gate(2)
    job.process.terminate()
    assert "resumes from commit 3" in (ended := job.end()).err, ended


def builds(tap, site):
    (site.tmp / "bin").mkdir()
    for index, (command, path) in enumerate([("sh start.sh", site.tmp / "start.sh"),
                                             ("env A=1 ./start.sh", site.tmp / "start.sh"),
                                             ("mine", site.tmp / "bin/mine")]):
        with tap.story("the checkpoint of `%s` is refused after an edit, unless forced" % command):
            words = "--checkpoint", "build%d" % index, "-np", "2", *command.split()
            path.write_text("#!/bin/sh\nexec %s/seats\n" % site.tmp)
            path.chmod(0o755)
            stop_at_gate(site, *words)
            stop_at_gate(site, *words)
            path.write_text(path.read_text() + "# edited\n")
            ended = site.pvm(*words, status=1)
            assert re.search("another program or build.*--checkpoint-force", ended.err), ended
            expect_restart(site, ("--checkpoint-force", *words), 3, 2)


def other_library(tap, site):
    what = "a checkpoint is refused after a change of a library that `env` chooses"
    if not recorder(site.machine.build):
        return tap.skip(what, NO_RECORDER)
    with tap.story(what):
        library = site.tmp / "libextra.so"
        library.write_bytes(recorder(site.machine.build).read_bytes())
        words = ("--checkpoint", "extra", "-np", "2", "env",
                 "LD_PRELOAD=%s %s" % (os.getenv("LD_PRELOAD", ""), library), "./seats")
        stop_at_gate(site, *words)
        with library.open("ab") as file:
            file.write(b"changed")
        assert "another program or build" in site.pvm(*words, status=1).err


def larger_problem(tap, site):
    with tap.story("a smaller problem's checkpoint fills no larger region, unless forced"):
        words = "--checkpoint", "grid", "-np", "2", "sh", "-c", "exec ./seats $(cat input)"
        (site.tmp / "input").write_text("100")
        stop_at_gate(site, *words)
        (site.tmp / "input").write_text("200")
        ended = site.pvm(*words, status=3)
        assert re.search("keeps 200 .* has 100 .*--checkpoint-force", ended.err), ended
        site.pvm("--checkpoint-force", *words, status=9)  # the program finds the rest unfilled


def stored_sample(tap, site):
    what = "a checkpoint of f62fb806 goes on, and only with its own program"
    if sys.byteorder != "little":
        return tap.skip(what, "its state is in little-endian bytes")
    with tap.story(what):
        words = "--checkpoint", "sample", "-np", "2", "./start.sh"
        (site.tmp / "sample").mkdir()
        (site.tmp / "sample/pvm.checkpoint").write_bytes(SAMPLE.read_bytes())
        (site.tmp / "start.sh").write_text("#!/bin/sh\nexec ./seats # edited\n")
        assert "another program or build" in site.pvm(*words, status=1).err
        (site.tmp / "start.sh").write_text("#!/bin/sh\nexec ./seats\n")
        expect_restart(site, words, 3, 2)


def power_cuts(tap, site, count, draw):
    what = "after a power cut the job goes on, at least from the version that was told"
    if not recorder(site.machine.build):
        return tap.skip(what, NO_RECORDER)
    root, trace = site.tmp / "disk", site.tmp / "trace"
    root.mkdir()
    trace.touch()
    recording = Recording(root)
    words = "--checkpoint disk/new/saved --checkpoint-every 0.01 -np 2 ./seats 600".split()
    # A preloaded library of the user's belongs to the build, so each start needs the same one.
    untraced = ["env", "LD_PRELOAD=%s" % recorder(site.machine.build)]
    traced = [*untraced, "DISK_ROOT=%s" % root, "DISK_TRACE=%s" % trace]
    saved = root / "new/saved/pvm.checkpoint"

    def find_fault(count, is_omitted=lambda step: False):
        tried, last = set(), len(recording.steps)
        for point in [recording.point_of("said"), *draw.sample(range(1, last + 1), last)] * 50:
            state = recording.cut(point, draw, is_omitted)
            is_told = point >= recording.point_of("said")
            if (key := (frozen(recording.tree(state)), is_told)) not in tried:
                tried.add(key)
                recording.restore(state)
                ended = site.machine.run([*untraced, site.machine.build.pvm, *words])
                if not has_gone_on(ended, told if is_told else 0):
                    return "after step %d: %s" % (point, ended)
            if len(tried) == count:
                break
        return ""

    with tap.story(what):
        job = Job(site.machine, [*traced, site.machine.build.pvm, *words], GATE="commit")
        pvmtest.wait_until(lambda: saved.exists() and version_in(saved) > 4, "some are stored")
        job.process.terminate()
        told = int(re.search(r"same command resumes from commit (\d+)", job.end().err)[1])
        site.machine.run([*traced, "sh", "-c", ">disk/said"])
        assert site.machine.run([*traced, site.machine.build.pvm, *words]).status == 0
        recording.read(trace)
        assert not (fault := find_fault(count)), fault
    for name, ending in ("draft", ".draft"), ("folder", "/saved"), ("folder above", "/new"):
        with tap.story("without the sync of the %s, a state is wrong" % name):
            assert find_fault(500, lambda step: step.path.rstrip("/.").endswith(ending))
        if not pvmtest.FULL:
            break


def living_team(tap, site):
    words = "--checkpoint", "living", "-np", "2", "./seats"
    with tap.story("no second job starts beside one whose pvm was killed, also from another "
                   "virtual machine"):
        job = site.start(*words, GATE="wait")
        job.await_gate(2)
        job.process.kill()
        job.end()
        for ended in site.pvm(*words, status=1), site.start(*words, PVM_VMID="other").end():
            assert ended.status == 1 and not ended.out.strip(), ended
            assert re.search('still runs without its pvm.*on host "', ended.err), ended
    with tap.story("it does once that has ended"):
        site.open_gate()
        pvmtest.wait_until(lambda: not site.machine.tasks("seats"), "the first job ends")
        assert "has not seen the end" in site.pvm(*words).err
        assert "has not seen the end" not in site.pvm(*words).err
    site.pvm("reset")


def stop_while_writing(job, draft):
    pvmtest.wait_until(draft.exists, "a draft", step_s=0.001)
    job.process.send_signal(signal.SIGSTOP)
    pvmtest.wait_until(lambda: pvmtest.is_stopped(job.process.pid), "pvm stops", step_s=0.001)
    if not draft.exists():
        job.process.send_signal(signal.SIGCONT)
    return draft.exists() and pvmtest.is_stopped(job.process.pid)


def kills(tap, site, count, draw):
    saved, version = site.tmp / "large/pvm.checkpoint", 0
    with tap.story("all hosts are killed %d times, every other time while a checkpoint is "
                   "written; other hosts go on, with the same result" % count):
        for turn in range(count):
            job = site.start("-nlaptop", "-S", HOSTS[turn % 3], *LARGE, GATE="commit")
            assert job.await_gate(3) == version
            pvmtest.wait_until(lambda: saved.exists() and version_in(saved) > max(version, 3),
                               "a newer version is stored")
            time.sleep(draw.random() / 10)
            if turn % 2 == 0:
                pvmtest.wait_until(
                    lambda: stop_while_writing(job, saved.with_suffix(".checkpoint.draft")),
                    "it is caught writing")
            job.process.kill()
            site.machine.end_all()
            version = version_in(saved)
        expect_restart(site, ["-nlaptop", "-S", HOSTS[count % 3], *LARGE], version, 3)
        assert not re.search("draft", str(os.listdir(saved.parent)))


def version_in(path):
    """By pvm-checkpoint(5)."""
    with open(path, "rb") as file:
        head = file.read(25)
    assert head[:12] == b"PVMCKPT\n\0\0\0\1" and head[16] == 1, head
    return int.from_bytes(head[17:], "big")


def main():
    pvmtest.end_on_signals()
    tap = pvmtest.Tap()
    count = int(sys.argv[1]) if sys.argv[1:] else pvmtest.size(2, 6, 20)
    seed = int(sys.argv[2]) if sys.argv[2:] else pvmtest.size(1, random.randrange(1 << 30))
    print("# seed %d" % seed)
    with pvmtest.Machine(pvmtest.require_build()) as machine:
        site = Site(machine)
        machine.env["PVM_PATH"] = str(site.tmp / "bin")
        machine.start()
        signals(tap, site)
        site.pvm("reset")
        builds(tap, site)
        other_library(tap, site)
        larger_problem(tap, site)
        stored_sample(tap, site)
        living_team(tap, site)
        power_cuts(tap, site, 5 * count, random.Random(seed))
        machine.end_all()
        kills(tap, site, count, random.Random(seed))
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
