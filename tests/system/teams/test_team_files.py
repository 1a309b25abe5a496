# SPDX-License-Identifier: BSD-3-Clause
"""A job that goes on from a checkpoint names its changed input, and tears and loses no output.
test_team_losses.py draws the moments of losses."""
import os
import re
import shutil
import signal
import sys

import pytest

import processes
import pvmtest
from planting import TESTS

pytestmark = [pytest.mark.sanitize]

PVM = "pvm --restart --checkpoint saved"
ONE, TWO = f"{PVM} -np 1 ./team_files", f"{PVM} -np 2 ./team_files"
TORN = "4 whole\n5 to"
FSTREAM = """#include <fstream>
             #include <iostream>
             int main() { std::cout << (new std::fstream("deck"))->rdbuf(); }"""


def lines(first=1, last=9, times=1):
    return "".join(f"{step} whole\n" * times for step in range(first, last + 1))


@pytest.fixture(autouse=True)
def program(vm):
    if not vm.build.is_linux():
        pytest.skip("only Linux tells which files a member has open")
    pvmtest.give(shutil.copy(vm.build.helpers / "team_files", vm.folder))


def fail(vm, line, step=5):
    """Returns when the clock of files has passed the job's end."""
    done = vm.sh(f"export FAIL={step}; {line}", status=75)
    vm.sh("until touch ../now; [ ../now -nt saved/pvm.checkpoint.lock ]; do :; done")
    return done


def changes(done):
    return re.findall(r"before a change of (.*); add --checkpoint-force", done.err)


def visible(vm):
    return set(vm.sh("ls").out.split()) - {"saved", "team_files"}


# ---- input ----

def reading(script, options=""):
    return f"{PVM} {options} -np 1 sh -c '{script}; exec ./team_files a series' ../far"


def test_a_changed_input_is_refused_and_both_remedies_work(vm):
    vm.sh("mkdir deep; for name in deck deep/table gone same notes ../far; do echo 1 >$name; done")
    script = "cat deck deep/* gone same wanted >/dev/null 2>&1"
    fail(vm, reading(script))
    vm.sh("echo 2 | tee notes plot >/dev/null; touch same deck~")
    assert "warning" not in fail(vm, reading(script), step=8).err, "the job has read none of these"
    vm.sh("cp -p deck ../old; echo 2 | tee deck deep/table deep/new wanted >>../far; "
          "touch -r ../old deck; rm gone")
    before = vm.read("series")
    done = vm.sh(reading(script), status=1)
    assert set(changes(done)[0].split(", ")) == {"deck", "deep/table", "deep/new", "gone", "wanted",
                                                 "../far"}
    assert vm.read("series") == before and "resumes" not in done.err
    vm.sh("cp -r saved ../saved; cp series ..")
    vm.sh(reading(script, "--checkpoint-force"), err="resumes from commit")
    advice = re.search("`(.*)`", done.err)[1]
    vm.sh(f"cp ../saved/pvm.checkpoint saved; {advice}; {reading(script)}",
          err="starts from the beginning")


@pytest.mark.parametrize("source, is_other", [
    ("seq 30000 |", False), ("seq 30000 | tr 5 6 |", True), ("seq 30001 |", True),
    ("</dev/null", True)])
def test_other_standard_input_is_refused(vm, source, is_other):
    fail(vm, f"seq 30000 | {ONE}")
    done = vm.sh(f"{source} {ONE}", status=int(is_other))
    assert changes(done) == ["standard input"] * is_other


@pytest.mark.faults
@pytest.mark.parametrize("reader, editor, later", [
    ("cat deck", "echo 2 >deck", ":"),
    ("read line <>deck; echo $line", "echo 2 >deck", ":"),
    ("read line <>deck; echo $line", "echo 2 >deck", "read line <>deck"),
    ("exec 3<>deck; cat <&3", "sed -i s/1/2/ deck", ":"),
    ("chmod +x deck; read line <>deck; echo $line", "echo 2 >deck", "chmod -x deck"),
    ("touch deck; cat deck", "echo 2 >deck", ":"),
    ("read line <>../far; echo $line", "echo 2 >../far", ":"),
    ("exec 3<>../far; cat <&3", "sed -i s/1/2/ ../far", ":"),
    ("../fstream", "echo 2 >deck", ":")])
def test_a_restart_refuses_an_input_that_was_edited_during_the_run(vm, reader, editor, later):
    if "fstream" in reader:
        if not shutil.which("c++"):
            pytest.skip("c++ is not installed")
        vm.write("../fstream.cc", FSTREAM)
        vm.sh("cd ..; c++ -o fstream fstream.cc")
    vm.sh("echo 1 | tee deck ../far")
    script = (reader + "; [ -e ../failed ] || { FAIL=5 ./team_files a series; touch ../failed; "
              f"until [ -e ../edited ]; do sleep 0.05; done; {later}; kill -9 $$; }}")
    job = vm.begin(reading(script))
    pvmtest.wait_until((vm.home / "failed").exists, "the fault")
    vm.sh(f"{editor}; touch ../edited")
    vm.end(job, "1\n", status=1, err=f"before a change of {editor.split()[-1].lstrip('>')}")


@pytest.mark.faults
@pytest.mark.parametrize("place", [".", "../data"])
@pytest.mark.parametrize("writer", [
    "echo 2 >>deck", "echo 22 1<>deck", "expr 22 1<>deck", "touch -d 2001-01-01 deck",
    *(f"{sys.executable} ../write.py {way}" for way in ("pwritev", "dprintf", "fallocate", "map"))])
def test_an_unusual_write_is_no_edit(vm, writer, place):
    vm.write("../write.py", """
        import ctypes, mmap, os, sys
        fd = os.open("deck", os.O_RDWR)
        {"pwritev": lambda: os.pwritev(fd, [b"222"], 0),
         "dprintf": lambda: ctypes.CDLL(None).dprintf(fd, b"222"),
         "map": lambda: mmap.mmap(fd, 0).write(b"2"),
         "fallocate": lambda: os.posix_fallocate(fd, 0, 3)}[sys.argv[1]]()
    """)
    vm.sh(f"mkdir ../data; echo 1 >{place}/deck")
    vm.sh(reading(f'[ -e ../failed ] || {{ (cd {place}; cat deck; bash -c "{writer}"); '
                  "touch ../failed; FAIL=5 ./team_files a series; kill -9 $$; }"),
          "1\n", err="from commit 1")


@pytest.mark.faults
@pytest.mark.parametrize("command, is_kept", [
    ("./shell", True), ("env A=1 ./shell", True), ("../env A=1 ./shell", False), ("./job", False)])
def test_a_restart_runs_the_first_build_or_is_refused(vm, command, is_kept):
    """The first version of a script would run from the cache, without the files beside it."""
    vm.write("job", """
        #!/bin/sh
        exec sh "$@"
    """)
    vm.sh("cp /bin/sh shell; cp /usr/bin/env ..")
    script = """[ -e ../failed ] && { echo first; exec ./team_files a series; }
        FAIL=5 ./team_files a series; touch ../failed
        until [ -e ../edited ]; do sleep 0.05; done; kill -9 $$"""
    job, program = vm.begin(f"{PVM} -np 1 {command} -c '{script}'"), command.split("/")[-1]
    pvmtest.wait_until((vm.home / "failed").exists, "the fault")
    vm.sh(f"cp /bin/false ../new; mv ../new {program}; touch ../edited" if program == "shell" else
          "echo '# a comment' >>job; touch ../edited")
    if is_kept:
        vm.end(job, "first\n", err="from commit 1")
    else:
        assert changes(vm.end(job, "", status=1)) == [program]


@pytest.mark.faults
def test_a_large_input_that_the_job_touches_is_no_changed_input(vm):
    vm.sh("truncate -s 70M large; touch -d 2001-01-01 large")
    vm.sh(reading("[ -e ../failed ] || { head -c1 large >/dev/null; touch large ../failed; "
                  "FAIL=5 ./team_files a series; kill -9 $$; }"), err="from commit 1")


@pytest.mark.faults
def test_a_write_by_another_name_is_no_edit(vm):
    vm.sh("""mkdir ../scratch old run1 run2; ln -s ../scratch out; ln -s run1 current
             echo 1 | tee out/log out/gone ../far old/deck run1/deck real; echo 2 >run2/deck
             echo 1 | tee alone swapped; ln -s swapped near; ln real twin; ln -s ../far log""")
    vm.sh(reading("[ -e ../failed ] || { cat out/* log old/deck current/deck twin >/dev/null; "
                  "cat alone near >/dev/null; ln alone new; echo 2 >>new; sed -i s/1/2/ swapped; "
                  "echo 2 | tee -a out/log log >>real; rm out/gone; mv old bak; "
                  "ln -sfn run2 current; touch ../failed; FAIL=5 ./team_files a series; "
                  "kill -9 $$; }"), err="from commit 1")


@pytest.mark.parametrize("link, reader", [("ln -sf ../data/deck fort.5", "cat fort.5"),
                                          ("ln -f ../data/deck fort.5", "cat fort.5 ../data/deck"),
                                          ("ln -sfn ../data data", "cat data/deck")])
def test_a_link_that_the_job_makes_again_does_not_hide_an_edit(vm, link, reader):
    vm.sh(f"mkdir ../data; echo 1 >../data/deck; {link}")
    job = reading(f"rm -f fort.5; {link}; {reader}")
    fail(vm, job)
    vm.sh("echo 2 >../data/deck")
    assert "../data/deck" in changes(vm.sh(job, status=1))[0]


@pytest.mark.faults
def test_a_restart_on_the_same_hosts_keeps_its_service_and_knows_the_input_of_both_starts(vm):
    vm.sh("echo 1 | tee deck later notes")
    job = reading("echo $PVMFOLDER | cksum >>../services; if [ -e ../failed ]; then cat later; "
                  "else cat deck; FAIL=5 ./team_files a series; touch ../failed; kill -9 $$; fi")
    assert "restarts from commit" in fail(vm, job, step=8).err
    first, second = (vm.home / "services").read_text().splitlines()
    assert first == second != vm.sh("echo | cksum").out.strip()
    vm.sh("echo 2 | tee deck later notes")
    assert set(changes(vm.sh(job, status=1))[0].split(", ")) == {"deck", "later"}


@pytest.mark.faults
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_signal_between_two_starts_ends_the_job(vm, number):
    """The launcher waits for its stopped service after the task has ended."""
    job = vm.begin("exec env --default-signal=INT " + reading(
        "echo $$ >../own; mv ../own ../task; exec sleep 1000"))
    pvmtest.wait_until((vm.home / "task").exists, "the first start")
    task = int((vm.home / "task").read_text())
    service, = (pid for pid in processes.children_of(job.pid)
                if "--folder-service" in processes.words_of(pid))
    os.kill(service, signal.SIGSTOP)
    processes.end_pid(task)
    while b"ended by signal" not in job.stderr.readline():
        assert job.poll() is None
    job.send_signal(number)
    os.kill(service, signal.SIGCONT)
    assert vm.end(job, status=None).status in (-number, 128 + number)


def test_an_input_that_is_missing_outside_is_named_as_such(vm):
    vm.sh("echo 1 >../far")
    fail(vm, reading("cat ../far"))
    vm.sh("rm ../far")
    assert changes(vm.sh(reading("cat ../far"), status=1)) == ["../far (missing on this host)"]


def test_unwatched_tasks_are_taken_to_read_every_old_file(vm):
    vm.sh("echo 1 >deck")
    job = f"{PVM} --per-host '*' -np 1 ./team_files"
    fail(vm, job)
    vm.sh("echo 1 >plot")
    assert "could not watch whether the job reads plot" in fail(vm, job, step=8).err
    vm.sh("echo 2 >deck")
    assert changes(vm.sh(job, status=1)) == ["deck"]


def test_outputs_and_logs_are_no_changed_input(vm):
    job = f"{ONE} a series closed steps"
    vm.sh("echo earlier | tee series >log")
    fail(vm, f"{job} >>log 2>&1")
    fail(vm, f"set -o pipefail; {job} 2>&1 | tee -a piped", step=8)
    vm.sh(f"{job} >>log 2>&1")
    assert "warning" not in vm.read("log") + vm.read("piped")


# ---- output ----

def test_grown_files_are_cut_and_the_rest_is_kept(vm):
    job = f"{TWO} a common a+ own%"
    fail(vm, job)
    with open(vm.folder / "own1"):  # a reader changes nothing
        assert "warning" not in vm.sh(job, err="own1 is cut back to commit 1").err
    assert [vm.read(name) for name in sorted(visible(vm))] == [lines(times=2), lines(), lines()]
    vm.sh("cat .pvm-replaced/*/failed/own1", TORN)


def test_a_finished_job_is_extended_with_each_line_once(vm):
    vm.sh(f"STEPS=5 {ONE} a series && mv saved/pvm.checkpoint{{.ended,}} && {ONE} a series")
    assert vm.read("series") == lines()


def test_a_job_that_has_ended_at_its_commit_keeps_what_it_wrote_last(vm):
    vm.sh(f"STEPS=6 TRAILER=1 {TWO} a own% && mv saved/pvm.checkpoint{{.ended,}} && {TWO} a own%",
          err="own1 keeps the 10 bytes")
    assert vm.read("own1") == lines(last=6) + "held back\n" + lines(7)


def test_a_file_that_is_emptied_after_the_next_checkpoint_is_kept_too(vm):
    fail(vm, f"{ONE} a first a second")
    vm.sh(f"{PVM} --checkpoint-force --checkpoint-every 0 -np 1 ./team_files a first lazy second")
    vm.sh("cat second.commit1 second", lines(last=3) + lines(8))


def doubtful_bytes(vm, done):
    """The part of the series that the job names, both at its start and in its last line."""
    first, last = re.search(r"bytes (\d+) to (\d+) of series;", done.err.splitlines()[-1]).groups()
    assert f"keeps its bytes {first} to {last} from" in done.err
    return vm.read("series")[int(first) - 1:int(last)]


UNSEEN_END = "printf 'the mark of a job' >saved/pvm.checkpoint.lock"  # as a power cut leaves it


@pytest.mark.parametrize("event", [
    UNSEEN_END, "touch -d '-2 hours' series", *(
        pytest.param(line, marks=pytest.mark.full) for line in [
            "true", "rm saved/*.lock", "cp series new; mv new series",
            f"mv saved/pvm.checkpoint ..; {ONE}; mv ../pvm.checkpoint saved"])])
def test_lines_of_another_job_are_named_and_no_later_start_cuts_them(vm, event):
    job = f"{ONE} a series"
    fail(vm, job)
    vm.sh(f"echo other >>series; {event}")
    for done in fail(vm, job), vm.sh(job, status=1):
        assert doubtful_bytes(vm, done) == TORN + "other\n"
    assert vm.read("series") == lines(last=3) + TORN + "other\n" + lines(4)


def test_a_later_checkpoint_does_not_hide_torn_lines(vm):
    job = f"{ONE} a series"
    fail(vm, job)
    fail(vm, f"{UNSEEN_END}; {job}", step=8)
    assert "keeps its bytes" not in vm.sh(job, status=1, err="bytes 25 to 36 of series;").err


@pytest.mark.faults
def test_a_restart_cuts_only_what_was_written_since_the_job_resumed(vm):
    job = (f"{PVM} -np 1 sh -c 'rm ../fault && {{ FAIL=5 ./team_files a series; kill -9 $$; }}; "
           "exec ./team_files a series'")
    fail(vm, job)
    done = vm.sh(f"{UNSEEN_END}; touch ../fault; {job}", status=1, err="restarts from commit 1")
    assert doubtful_bytes(vm, done) == TORN
    assert vm.read("series") == lines(last=3) + TORN + lines(4)


def test_lines_that_do_not_come_again_are_named(vm):
    job = f"""{PVM} -np 1 sh -c './team_files a series 7>>unflushed; sed -i "$EDIT" series'"""
    vm.sh(f"STEPS=4 EDIT='s/4 whole/3 later/' {job}; mv saved/pvm.checkpoint{{.ended,}}")
    assert "unflushed was empty at commit 1" in vm.sh(job, err="series may lack a line").err


def test_other_changed_files_are_named_and_never_cut(vm):
    job = f"{ONE} counted table closed steps locked guarded a short a gone a packed"
    fail(vm, f"echo | gzip >packed; {job}")
    err = vm.sh(f"truncate -s 8 short; rm gone; {job}", status=1).err
    for words in ("table has changed since commit 1", "place from the step",
                  "left as found: steps;", "short is shorter",
                  "guarded has changed", "gone is missing", "it is compressed"):
        assert words in err
    for name in "table", "steps", "guarded":
        assert vm.read(name).endswith(lines(last=3) + TORN + lines(4))


def test_a_file_that_another_process_may_write_is_not_cut(vm):
    fail(vm, f"{ONE} a series")
    with open(vm.folder / "series", "a"):
        vm.sh(f"PVM_PATIENCE=1 {ONE} a series", status=1, err="another process has it open")
    assert vm.read("series") == lines(last=3) + TORN + lines(4)


def test_the_committed_parts_of_an_emptied_file_stay_beside_it(vm):
    job = f"{ONE} w series"
    vm.sh("echo mine >series.commit1")
    for step in 5, 5, 8:
        fail(vm, job, step)
    vm.sh(job, err="stays beside it as series.commit2")
    assert {name: vm.read(name) for name in visible(vm)} == {
        "series.commit1": lines(1, 3), "series.commit2": lines(4, 6), "series": lines(7),
        "series.commit1.earlier1": "mine\n"}


def test_a_closed_file_that_the_setup_empties_is_kept_too(vm):
    job = f"{PVM} -np 1 sh -c ': >steps; exec ./team_files closed steps'"
    fail(vm, job, step=7)
    vm.sh(f"{job}; cat steps.commit2 steps", lines(last=6) + "7 to" + lines(7), err="steps.commit2")


def test_a_copy_of_the_project_leaves_the_original_alone(vm):
    fail(vm, f"{ONE} a series")
    assert not changes(vm.sh(f"cp -r . ../copy; cd ../copy; {ONE} a series"))
    assert (vm.read("../copy/series"), vm.read("series")) == (lines(), lines(last=3) + TORN)


@pytest.mark.skipif(sys.byteorder != "little", reason="its state is in little-endian bytes")
@pytest.mark.parametrize("release, later", [
    ("7646cfd9", ""), ("d4f1ba1f", ""),
    pytest.param("d4f1ba1f", "other\n", marks=pytest.mark.full)])
def test_a_project_of_a_release_goes_on_with_its_outputs_and_inputs(vm, release, later):
    """That release has run `FAIL=5` and this command. Its lock tells the end only by its time."""
    vm.write("start", "#!/bin/sh\nexec ../team_files a own%\n")
    vm.sh(f"mv team_files ..; cp -r {TESTS}/system/releases/stored/{release}-team/* .; "
          "chmod -R u+w .; touch -d '-2 hours' *; touch -d '-1 hour' saved/*; "
          f"echo 2 >deck; printf '{later}' >>own1")
    assert changes(vm.sh(f"{PVM} -np 2 ./start", status=1)) == ["deck"]
    vm.sh(f"{PVM} --checkpoint-force -np 2 ./start", status=int(bool(later)),
          err="own0 is cut back to commit 1")
    assert vm.read("own0") == lines()
    assert vm.read("own1") == lines(last=3) + (later and TORN + later) + lines(4)


def test_each_host_cuts_its_own_files_and_parts_are_named(vm, hosts):
    north, south = hosts.make("north"), hosts.make("south")
    for host in north, south:
        host.at_login("export PVM_WD=$HOME")
    job = PVM + " -S {} -np 2 ./team_files a series a own%"
    fail(vm, job.format("north"))
    fail(vm, job.format("north"), step=8)
    err = vm.sh(job.format("south,north")).err
    assert vm.read("series") == lines()
    parts = [host.sh("cat own1 || true").out for host in (north, south)]
    assert "".join(parts) == lines()
    assert ("commit 2 on north, and goes on at south" in err) == bool(parts[1])


def test_a_file_of_a_lost_host_is_named(vm, hosts):
    hosts.make("north").at_login(f"export PVM_WD={vm.folder}")
    job = "-np 2 ./team_files a own%"
    hosts["north"].sh(f"mkdir -p {vm.folder}")
    fail(vm, f"{PVM} -S north {job}")
    vm.sh(f"echo other >own1; {PVM} {job}", err="own1 on north is missing or out of reach")
    assert vm.read("own1") == "other\n" + lines(4)


def test_python(vm):
    vm.python("import pvm")
    vm.write("walk.py", """
        import os, pvm
        team = pvm.team("walk")
        def solve(done):
            with open("series", "a") as series, open("anew", "w") as anew:
                for step in range(done + 1, int(os.getenv("STEPS", 9)) + 1):
                    for file in series, anew:
                        print(step, "whole", file=file)
                    if str(step) == os.getenv("FAIL"):
                        exit(75)
                    if step % 3 == 0:
                        team.commit(step)
        team.run(solve, 0)
    """)
    job = f"{PVM} -np 1 python3 walk.py"
    fail(vm, job)
    vm.sh(f"STEPS=6 {job} && mv saved/pvm.checkpoint{{.ended,}} && {job}")
    vm.sh("cat series anew.commit? anew", lines() * 2)


def test_fortran(vm):
    if not shutil.which("gfortran") or vm.build.is_sanitized():
        pytest.skip("it needs gfortran, and a build without sanitizers")
    vm.write("walk.f90", """
        program walk
          include 'fpvm3.h'
          integer :: step, tids(1), info, fault
          common step
          open (10, file='deck')
          read (10, *) fault
          open (11, file='series', position='append')
          open (12, file='anew', status='replace')
          step = 0
          call pvmfrecover('walk', 1, tids, info)
          call pvmfkeep('walk', step, 1, INTEGER4, info)
          do while (step < 9)
            step = step + 1
            write (11, '(i0, a)') step, ' whole'
            write (12, '(i0, a)') step, ' whole'
            if (step == fault) stop 75
            if (mod(step, 3) == 0) call pvmfcommit('walk', info)
          end do
          call pvmfexit(info)
        end program
    """)
    lib, job = vm.build.bin.parent / "lib", f"{PVM} -np 1 ./walk"
    vm.sh(f"gfortran walk.f90 -o walk -I{vm.build.source}/include -L{lib} -Wl,-rpath,{lib} "
          "-lfpvm3 -lgpvm3 -Wl,--no-as-needed -lpvm3; printf 5 >deck")
    fail(vm, job)
    assert changes(vm.sh(f"echo 0 >>deck; {job}", status=1)) == ["deck"]
    vm.sh(job.replace("-np", "--checkpoint-force -np"))
    vm.sh("cat series anew.commit1 anew deck", lines() * 2 + "50\n")


# ---- regions ----

def test_rotating_arrays_are_reported_once_in_the_undisturbed_run(vm):
    assert vm.sh(f"{TWO} rotate -").err.count("a restart would exchange the arrays") == 1


def test_a_freed_region_is_named(vm):
    vm.sh(f"FREED=1 {ONE}", status=1, err="has freed or moved the array of region 4")
