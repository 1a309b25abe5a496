# SPDX-License-Identifier: BSD-3-Clause
"""Jobs that write the same file end as they could have on one computer, or the run fails."""
import os
import re
import shutil
import signal
import sys

import pytest

import fakessh
import pvmtest
from computers import Hosts
from desk import Desk
from run_lines import table

pytestmark = [pytest.mark.seconds(15)]

QUIET = ""
COUNT = "n=$(cat n); echo $((n + {})) >n"
SQL = "import sqlite3; sqlite3.connect('db').execute('create table t (x)')"
ROWS = "import sys\\nwith open('r', 'a') as f: %s; print(sys.argv[1], file=f)\\n"
BYTES = ("import sys\\nwith open('r', 'ab') as f: "
         "f.write(bytes([48, 10] * (%s) + [ord(sys.argv[1]), 10]))\\n")
ROTATING = ('import sys, logging.handlers as h; log = h.logging.getLogger(); '
            'log.addHandler(h.RotatingFileHandler("r", maxBytes=999)); log.error(sys.argv[1])')
BY_TELL, BY_SIZE = "ftell(file) == 0", "!fstat(fileno(file), &s) && !s.st_size"
RMTREE = 'import shutil; shutil.rmtree("o", ignore_errors=True)'
# (line, output, status, part of the messages). RUN uses copies alone, and one job at a time.
LINES = [
    # Appends.
    ("echo 0 >r; i=$(ls -i r); RUN 'echo {} >>r' ::: 1 2 3; cat r; ls; [[ $(ls -i r) = $i ]]",
     "0\n1\n2\n3\nr\n", 0, QUIET),
    ("RUN 'echo same >>r; : {}' ::: 1 2 3; cat r", "same\n" * 3, 0, QUIET),
    ("echo 0 >r; echo r >.pvmignore; RUN 'echo {} >>r' ::: 1 2; cat r", "0\n1\n2\n", 0, None),
    ("mkdir o; echo 0 >o/r; echo 'o/*' >.pvmignore; RUN 'echo {} >>o/r' ::: 1 2; cat o/r",
     "0\n1\n2\n", 0, None),
    ("echo 0 >r; ln -s r link; RUN 'echo {} >>link' ::: 1 2; cat r", "0\n1\n2\n", 0, QUIET),
    ("echo 0 >../r; ln -s ../r .; RUN 'echo {} >>r' ::: 1 2; cat ../r", "0\n1\n2\n", 0, QUIET),
    ("RUN 'touch r; echo {} >>r; ls -l >/dev/null' ::: 1 2; cat r", "1\n2\n", 0, QUIET),
    ("RUN 'flock lock -c \"echo {} >>r\"' ::: 1 2; cat r", "1\n2\n", 0, QUIET),
    ("echo h >r; RUN '[ -s r ] || echo h >r; echo {} >>r' ::: 1 2; cat r", "h\n1\n2\n", 0, QUIET),
    ("RUN 'echo {} | grep 2 >>r; :' ::: 1 2 3; cat r; ls", "2\nr\n", 0, QUIET),
    ("echo 0 >r; RUN --return r 'echo {} >>r' ::: 1 2; cat r", "0\n1\n2\n", 0, QUIET),
    (f"""printf "{ROWS.replace("%s", "print(0, file=f)")}" >s; RUN python3 -S s ::: 1 2; cat r""",
     "0\n1\n0\n2\n", 0, QUIET),
    (f"""printf "{ROWS.replace("%s", "f.tell()")}" >s; RUN python3 -S s ::: 1 2; cat r""",
     "1\n2\n", 0, QUIET),
    ("echo 'open F, q(>>r); print F qq(0\\n@ARGV\\n)' >s; RUN perl s ::: 1 2; cat r",
     "0\n1\n0\n2\n", 0, QUIET),
    (f"""printf "{BYTES.replace("%s", "1")}" >s; RUN python3 -S s ::: 1 2; cat r""",
     "0\n1\n0\n2\n", 0, QUIET),
    (f"echo '{ROTATING}' >s; RUN python3 -S s ::: 1 2; cat r", "1\n2\n", 0, QUIET),
    # Each attempt adds its lines once, and the next finds its files.
    ("RUN --retries 2 'echo {} >>r; [ -s m{} ] || ! echo 1 >m{}' ::: 1 2 3; sort r",
     "1\n1\n2\n2\n3\n3\n", 0, None),
    # Overwriting, and what never conflicts.
    ("RUN 'echo {} >log' ::: 1 2; cat log log.job2", "1\n2\n", 0, "stored as log.job2"),
    ("RUN 'rm -f log; echo {} >>log' ::: 1 2; cat log", "1\n", 0, "stored as log.job2"),
    ("mkdir o; echo 0 >o/r; echo o >.pvmignore; RUN 'rm -rf o; mkdir o; echo {} >>o/r' ::: 1"
     "; cat o/r", "1\n", 0, None),
    ("echo 0 >r.txt; echo r.txt >.pvmignore; RUN 'rm -f *.txt; echo {} >>r.txt' ::: 1; cat r.txt",
     "1\n", 0, None),
    ("RUN 'echo {} >o{}; cp o{} last' ::: 1 2; cat last", "1\n", 0, "stored as last.job2"),
    ("RUN '[ -e a.o ] || { cat /bin/true; echo {}; } >a.o' ::: 1 2", "", 0, "stored as a.o.job2"),
    ("RUN 'mkdir -p o; [ -e index ] || echo i >index; touch stamp; echo {} >t; mv t o/{}' ::: 1 2"
     "; ls . o", ".:\nindex\no\nstamp\n\no:\n1\n2\n", 0, QUIET),
    ("mkdir d; echo 1 >d/f; : >d/e; touch -d 2020-01-01 d/*; tar cf a.tar d; mv d in"
     "; RUN 'tar xf a.tar; cp -r in copy; cp in/f g; : {}' ::: 1 2; cat d/f copy/f g",
     "1\n1\n1\n", 0, QUIET),
    ("echo 0 >n; RUN '[ {} = 1 ] || { " + COUNT + "; }' ::: 1 2; cat n", "2\n", 0, QUIET),
    ("RUN '[ -d o ] || mkdir o; echo {} >>o/r' ::: 1 2; cat o/r", "1\n2\n", 0, QUIET),
    ("RUN '[ -e n ] || echo 7 >n; cat n; : {}' ::: 1 2", "7\n7\n", 0, QUIET),
    ("RUN 'echo 0 >status; : {}' ::: 1 2", "", 0, QUIET),
    ("RUN '[ -e n ] || echo 7 >n; : {}' ::: 1 2; cat n", "7\n", 0, QUIET),
    # Reading and then changing.
    (f"""printf "{BYTES.replace("%s", "not f.tell()").replace(", 10", "")}" >s
         RUN python3 -S s ::: 1 2""", "", 255, "header line"),
    (f"RUN '{COUNT}' ::: 7 7", "", 255, "read and then changed n"),
    ("RUN '[ -e n ] && n=$(cat n); echo $((n + 1)) >n; : {}' ::: 1 2", "", 255, "changed n"),
    (f"RUN '{COUNT}' ::: 1 1", "", 255, "read and then changed n"),
    (f"RUN '[ -e n ] || echo 0 >n; {COUNT}' ::: 1 1", "", 255, "read and then changed n"),
    (f"""printf "{BYTES.replace("%s", "not f.tell()")}" >s; RUN python3 -S s ::: 1 2""", "", 255,
     "header line"),
    (f"mkdir o; echo 0 >o/r; echo o >.pvmignore; echo '{RMTREE}' >s"
     "; RUN 'python3 -S s; mkdir o; echo {} >>o/r' ::: 1; echo $?; cat o/r", "255\n0\n", 0,
     "without having your version"),
    ("mkdir o; echo 0 >o/r; echo o >.pvmignore"
     "; RUN '[ -d o ] && rm -r o; mkdir o; echo {} >>o/r' ::: 1; echo $?; cat o/r", "255\n0\n", 0,
     "without having your version"),
    ("echo 0 >r.txt; : >a.txt; echo r.txt >.pvmignore; RUN 'rm *.txt; echo {} >>r.txt' ::: 1"
     "; echo $?; cat r.txt", "255\n0\n", 0, "without having your version"),
    (f"""printf "{ROWS.replace("%s", "f.tell() or print(0, file=f)")}" >s
         RUN python3 -S s ::: 1 2; echo $?; cat r""", "255\n0\n1\n", 0, "header line"),
    (f"echo 0 >n; RUN '{COUNT}' ::: 1 1; echo $?; cat n n.job2", "255\n1\n1\n", 0,
     "job 2 on north read and then changed n, which job 1 has changed too; its version is stored "
     "as n.job2. Give each job a file of its own; if the versions may differ, pass --per-host 'n'"),
    (f"echo 0 >n; RUN --per-host n '{COUNT}' ::: 1 2; cat n n.job2", "1\n2\n", 0, "as n.job2"),
    ("RUN '[ -e r ] || echo h >r; echo same >>r; : {}' ::: 1 2", "", 255, "header line"),
    (": >r; RUN '[ -s r ] || echo h >>r; echo {} >>r' ::: 1 2", "", 255, "header line"),
    ("echo 0 >r; RUN 'grep -q x r || echo x >>r; : {}' ::: 1 2", "", 255, "then changed r"),
    ("RUN 'touch r; [ -s r ] || echo h >>r; echo {} >>r' ::: 1 2", "", 255, "header line"),
    ("RUN 'echo x >>r; wc -l <r >/dev/null; : {}' ::: 1 2", "", 255, "read and then changed r"),
    ("RUN 'set -C; : >lock; : {}' ::: 1 2", "", 255, "exclusively created lock"),
    ("RUN 'echo {} >o{}; ln o{} lock' ::: 1 2", "", 255, "exclusively created lock"),
    ("RUN 'echo {} >o{}; [ -e best ] || cp o{} best' ::: 1 2", "", 255, "then wrote best"),
    (f'echo "{SQL}" >s; RUN python3 s ::: 1 2', "", 255, " db, which"),
    ("echo 0 >r; RUN eval ::: 'echo 1 >>r' 'echo 2 >r'; echo $?; cat r r.job2", "255\n0\n1\n2\n", 0,
     "job 2 on north overwrote r"),
    ("echo 1 >item; RUN 'mv i*m done{}' ::: 1 2", "", 255, "read and then removed item"),
    ("echo h >r; echo r >.pvmignore; RUN '[ -e r ] || echo h >r; echo {} >>r' ::: 1; cat r", "h\n",
     0, "without having your version"),
    # --resume does not hide a conflict, and repeats no line.
    (f"echo 0 >n; for i in 1 2; do RUN --log l --resume-failed 'echo {{}} >>r; {COUNT}' ::: 1 2"
     "; echo $?; done; cat n r", "255\n0\n3\n1\n2\n", 0, "conflict"),
    (f"echo 0 >n; for i in 1 2; do RUN --results o --resume 'echo {{}} >>r; {COUNT}' ::: 1 2"
     "; echo $?; rm -r o/1/2; done; cat r; ls -A o", "255\n0\n1\n2\n1\n", 0, "conflict"),
    # Detached.
    ("""echo 0 >r; RUN --detach --name a 'echo same >>r; : {}' ::: 1 2 >/dev/null
        runs() { pvm runs a "$@" >/dev/null; }; runs wait; runs fetch; runs fetch --all; xargs <r
        runs fetch new; xargs <new/r; rm r; runs fetch --all; xargs <r
        sed -i 1d r; runs fetch --all; echo $?; runs remove --force""",
     "0 same same\n" * 3 + "255\n", 0, "r has become shorter"),
    (f"""echo 0 >n; RUN --detach --name a '{COUNT}' ::: 1 2 >/dev/null
        for verb in wait fetch 'fetch --all'; do pvm runs a $verb >/dev/null || echo failed; done
        cat n*; pvm runs a remove --force >/dev/null""", "failed\n" * 3 + "1\n2\n", 0,
     "read and then changed n"),
    (f"""echo 0 >n; RUN --detach --name a 'echo {{}} >>r; {COUNT}' ::: 1 2 >/dev/null
        RUN --detach --name b --after a 'echo {{}} >later' ::: 1 >/dev/null
        pvm runs b wait >/dev/null || echo held; pvm runs b remove --force >/dev/null
        for verb in retry wait remove; do pvm runs a $verb >/dev/null || echo failed; done
        cat n r""", "held\n3\n1\n2\n", 0, None),
]


@pytest.fixture(scope="module")
def common_desk(build):
    if not fakessh.has_namespaces() or not build.is_linux():
        pytest.skip("it needs user namespaces, and the record of Linux")
    with Desk(build) as desk:
        hosts = Hosts(desk)
        for name in "north", "south":
            hosts.make(name)
        desk.start().sh("pvm add north south")
        yield desk
        desk.sh("pvm halt")


@table("line, out, status, err", LINES)
def test_line(corner, line, out, status, err):
    line = line.replace("RUN", "pvm run -kj1 --only-hosts -S north")
    corner.sh("mkdir p; cd p; " + line, out, status, err)


def test_numpy_appends_equal_arrays(corner):
    pytest.importorskip("numpy")
    corner.write("s.py", """
        import numpy
        with open("r", "ab") as file:
            numpy.arange(20, dtype="i1").tofile(file)""")
    corner.sh(f"pvm run -kj1 --only-hosts -S north {sys.executable} s.py ::: 1 2; wc -c <r", "40\n",
              err="")


def test_fortran_overwrites_and_appends(corner):
    if not shutil.which("gfortran"):
        pytest.skip("it needs gfortran")
    corner.write("w.f90", """
        character :: job
        call get_command_argument(1, job)
        open(11, file='new'); open(12, file='old'); open(13, file='lines', position='Append')
        open(14, file='more', access='append', action='write')
        do i = 10, 14
            write(i, '(a)') job
        end do
        if (job < '3') stop
        open(15, file='table', access='direct', recl=1)
        write(15, rec=ichar(job)) job
        end""")
    run = "pvm run -kj1 --only-hosts -S north ./w :::"
    corner.sh(f"gfortran w.f90 -o w; echo before >old; {run} 1 2 && cat fort.10 new old lines more",
              "1\n1\n1\n1\n2\n1\n2\n", err="stored as new.job2")
    corner.sh(f"{run} 3 4", status=255, err="changed table")


def test_r_appends_unless_it_checks_for_a_header(corner):
    if not shutil.which("Rscript"):
        pytest.skip("it needs R")
    corner.write("s.R", """
        for (i in 1:2) cat("x\\n", file="r", append=TRUE)
        if (!file.exists("h")) cat("header\\n", file="h", append=TRUE)""")
    corner.sh("pvm run -kj1 --only-hosts -S north Rscript --default-packages=base s.R ::: 1 2; "
              "echo $?; cat r h", "255\n" + "x\n" * 4 + "header\n", err="and then wrote h")


def test_r_appends_binary_numbers(corner):
    if not shutil.which("Rscript"):
        pytest.skip("it needs R")
    corner.write("s.R", """
        f <- file("r", "ab"); writeBin(as.numeric(commandArgs(TRUE)), f); close(f)""")
    corner.sh("pvm run -kj1 --only-hosts -S north Rscript --default-packages=base s.R ::: 1 2 && "
              "wc -c <r", "16\n")


def test_r_overwrites_unless_it_checks_for_the_file(corner):
    if not shutil.which("Rscript"):
        pytest.skip("it needs R")
    corner.write("s.R", """
        job <- commandArgs(TRUE)
        cat(job, file="a"); writeLines(job, "b"); saveRDS(job, "c")
        if (!file.exists("d")) made <- file.create("d")
        cat(job, file="d", append=TRUE)""")
    done = corner.sh("pvm run -kj1 --only-hosts -S north Rscript --default-packages=base s.R "
                     "::: 1 2; echo $?; cat a b", "255\n11\n", err="stored as a.job2")
    assert re.findall(r"(\w+), which job", done.err) == ["d"]


@pytest.mark.parametrize("compiler, is_empty", [
    ("cc", BY_TELL), ("cc", BY_SIZE), ("cc -static", BY_TELL), ("cc -static", BY_SIZE),
    pytest.param("musl-gcc -static", BY_SIZE, marks=pytest.mark.full)])
def test_a_header_for_an_empty_file_is_not_repeated(corner, compiler, is_empty):
    """Equal first lines alone are no header."""
    if not shutil.which(compiler.split()[0]):
        pytest.skip("it needs musl-tools")
    corner.write("w.c", """
        #include <stdio.h>
        #include <sys/stat.h>
        int main(int count, char **words) {
            struct stat s;
            FILE *file = fopen("r", "a");
            fprintf(file, "%%s%%s\\n", %s ? "h\\n" : "", words[1]);
            fputs("same\\n", fopen("log", "a"));
        }""" % is_empty)
    run = "pvm run -kj1 --only-hosts -S north ./w :::"
    corner.sh(f"{compiler} w.c -o w; {run} 1 2", status=255, err="write the header line beforehand")
    corner.sh(f"{run} 3 4; cat r log", "h\n1\n3\n4\n" + "same\n" * 4)


def test_jobs_here_and_in_copies_append_at_once(corner):
    corner.sh("seq 120 | pvm run -j2 -S :,north,south 'echo {} >>r; hostname' | sort -u | wc -l; "
              "sort -n r | cmp - <(seq 120); ls", "3\nr\n", err=QUIET)


def meet(corner, here, there, is_stored=lambda: True):
    """Runs a job on north while one in the directory itself waits for its files."""
    corner.write("job", f"""
        #!/bin/sh
        if [ $(hostname) = north ]; then
            while kill -0 $GATE 2>/dev/null; do sleep 0.02; done
            {there}; echo 1 >zback
        else
            {here.replace("WAIT", "kill $GATE; " + corner.passing("met"))}
        fi""")
    corner.shut("met")
    run = corner.begin("bash -c 'sleep 999 & GATE=$! pvm run -j1 --only-hosts -S :,north ./job "
                       "::: 1 2; exit $?'")
    pvmtest.wait_until((corner.folder / "zback").exists, "the files of north")
    pvmtest.wait_until(is_stored, "those that replace a file, which are stored last")
    corner.go("met")
    return run


def test_a_job_here_that_overwrites_a_returned_count_fails(corner):
    corner.write("n", "0\n")
    run = meet(corner, "n=$(cat n); WAIT; echo $((n + 1)) >n", COUNT.format(1),
               lambda: corner.sh("cat n", status=None, err=None).out == "1\n")
    corner.end(run, status=255, err="read and then changed n, which job")


def test_a_job_here_that_repeats_a_returned_header_fails(corner):
    corner.write("rows.py", """
        import os
        with open("r", "a") as file:
            header = "" if file.tell() else "h\\n"
            os.system(os.getenv("PAUSE", ""))
            print(header + str(os.getpid()), file=file)""")
    run = meet(corner, "mkfifo in out; PAUSE='echo >out; cat in' "
               "python3 -S rows.py & cat out >/dev/null; WAIT; : >in; wait; rm in out",
               "python3 -S rows.py", lambda: corner.read("r"))
    corner.end(run, status=255, err="write the header line beforehand")


def test_a_job_here_may_make_the_index_that_has_come_back(corner):
    run = meet(corner, "[ -e index ] || { WAIT; echo i >index; }", "[ -e index ] || echo i >index")
    corner.end(run, err=QUIET)


def test_a_retry_that_begins_anew_repeats_no_line(corner):
    corner.write("job", """
        #!/bin/sh
        [ -e marker ] || { echo step >>r; touch marker; }
        [ -e tried ] || ! echo 1 >tried""")
    corner.sh("pvm run -j1 --retries 4 --only-hosts -S north,south ./job ::: 1; cat r", "step\n")


@pytest.mark.parametrize("line, status", [("$1", 0), ("$1 $$", 255)])
def test_a_job_that_a_crash_repeats_adds_its_lines_once(corner, line, status):
    """The log loses its last line, as after a power cut."""
    corner.write("job", f"#!/bin/sh\necho {line} >>r; [ $1 != 3 ] || [ -e go ] || sleep 999\n")
    command = "pvm run -j1 --only-hosts -S north --log log --resume ./job ::: 1 2 3"
    run, log = corner.begin(command), corner.folder / "log"
    pvmtest.wait_until(lambda: log.exists() and log.read_text().count("\n") == 3, "two jobs")
    os.kill(run.pid, signal.SIGKILL)
    run.communicate()
    pvmtest.wait_until(lambda: not (corner.folder / "log.pending").exists(), "the log is closed")
    corner.sh(f"sed -i 3d log; touch go; {command}", status=status,
              err="has appended different lines to r" if status else None)
    assert status or corner.read("r") == "1\n2\n3\n"
