# SPDX-License-Identifier: BSD-3-Clause
"""Whatever comes back from a host, all that was in the user's folder can still be found."""
import os
import re
import subprocess
import sys

import pytest

import pvmtest
import signals

pytestmark = pytest.mark.seconds(30)

RUN = "pvm run -kj1 --no-local -S north"
DAY_S = 86400


@pytest.fixture(autouse=True)
def north(vm, hosts):
    return signals.prepare(vm, hosts.make("north"))


def kept(vm, kind):
    """The contents of the files that runs have kept, by name."""
    return {str(path.relative_to(top)): path.read_text()
            for top in vm.folder.glob(f".pvm-replaced/*/{kind}")
            for path in top.rglob("*") if path.is_file()}


@pytest.mark.parametrize("way", ["", "--detach --name a"])
def test_changed_and_removed_files_are_kept_and_hidden_from_git(vm, way):
    vm.sh("mkdir d; echo 1 >d/one; echo 2 >two; echo 3 >three")
    done = vm.sh(f"{RUN} {way} 'eval {{}}' ::: 'rm -r d two' 'echo new >three'" +
                 " && pvm runs a wait && pvm runs a remove" * bool(way))
    assert kept(vm, "removed") == {"d/one": "1\n", "two": "2\n"}
    assert kept(vm, "changed") == {"three": "3\n"}
    place, = re.findall(r"jobs have removed 2 files; they are kept in (.*)", done.err)
    assert vm.read(place + "/two") == "2\n"
    assert vm.sh("ls; cat three .pvm-replaced/.gitignore").out == "three\nnew\n*\n"


def test_old_runs_go_but_not_the_files_that_no_job_saw(vm):
    vm.sh(f"echo seen >a; echo unseen | tee b >/dev/null; echo b >.pvmignore; {RUN} cp .pvmignore"
          " ::: a b")
    old, = vm.folder.glob(".pvm-replaced/2*")
    for path in old, old / "used", vm.folder / ".pvm-replaced/b.earlier1":
        os.utime(path, (0, path.stat().st_mtime - 31 * DAY_S))
    vm.sh(f"{RUN} 'echo {{}} >a' ::: newer")
    assert kept(vm, "changed") == {"a": "b\n"}
    assert vm.read(".pvm-replaced/b.earlier1") == "unseen\n"


@pytest.mark.parametrize("options", ["", "--return {}.csv"])
def test_no_search_meets_a_backup(vm, options):
    vm.sh(f"echo stale >1.csv; {RUN} {options} 'echo fresh >{{}}.csv' ::: 1")
    vm.sh("grep -r stale .; find . -name '*.csv'", "./1.csv\n")
    vm.sh("mv ../project ../moved; grep -Rh stale .pvm-replaced; mv ../moved ../project", "stale\n")


def test_a_backup_whose_link_has_moved_stays_and_clean_names_it(vm):
    vm.sh(f"echo 0 >a; for n in 1 2; do {RUN} 'echo {{}} >a' ::: $n; done")
    first, second = sorted(vm.folder.glob(".pvm-replaced/2*"))
    expired = second.resolve()
    vm.sh(f"touch -d 2001-01-01 .pvm-replaced/*/used; mv {first} ~/saved; {RUN} rm ::: a")
    assert not expired.exists() and not second.is_symlink()
    assert vm.sh("pvm clean").out.count("has moved or gone") == 1
    assert vm.read("../saved/changed/a") == "0\n"


def test_a_run_in_a_copied_project_leaves_the_backups_of_the_first(vm):
    vm.sh(f"""echo 0 | tee a >b; {RUN} rm ::: a; touch -d 2001-01-01 .pvm-replaced/*/used
        cp -a . ../second; (cd ../second; {RUN} rm ::: b); cat .pvm-replaced/*/removed/a""", "0\n")


@pytest.mark.parametrize("mode, found", [("755", 0), ("777", 2)])
def test_backups_without_a_place_for_state(vm, mode, found):
    """They go to the folder above, unless others may write there."""
    done = vm.sh(f"""mkdir -m {mode} disk; mkdir disk/work; cd disk/work; : >~/.local; echo stale >a
        for n in stale. fresh; do {RUN} 'echo {{}} >a' ::: $n; done; grep -r stale . | wc -l
        cat .pvm-replaced/*/changed/a""", f"{found}\nstale\nstale.\n")
    assert done.err.count("where find and grep meet them") == min(found, 1)


def test_a_reader_changes_nothing(vm):
    vm.sh(f"echo old | tee log >b; exec 7<log 8<b; {RUN} 'echo {{}} >>log; rm b' ::: new; cat *",
          "old\nnew\n")


@pytest.mark.parametrize("files", ["7>>db 8>>db-wal", pytest.param("7<db 8<db-wal 9<>db-shm",
                                                                   marks=pytest.mark.full)])
def test_an_open_file_is_left_alone(vm, files):
    vm.sh("echo old | tee db >db-wal")
    done = vm.sh(f"exec {files}; {RUN} 'echo {{}} >db; rm db-wal' ::: new", status=255)
    assert vm.sh("cat db db-wal db.job1").out == "old\nold\nnew\n"
    assert "has the file of that name open, so it is stored as db.job1" in done.err
    assert "removed db-wal on north, but it cannot be removed here" in done.err


LATE_WRITER = """
    #define _GNU_SOURCE
    #include <dlfcn.h>
    #include <stdio.h>
    #include <stdlib.h>
    int CALL(long a, long b, long c, long d, long e)
    {
        if (remove("../trigger") == 0 && system("echo late >>log") != 0)
            abort();
        int (*real)(long, long, long, long, long) = dlsym(RTLD_NEXT, __func__);
        return real(a, b, c, d, e);
    }
"""


@pytest.mark.parametrize("call, place", [("fsync", "log"), ("linkat", "changed/log")])
def test_a_line_written_during_the_return_is_not_put_away_in_silence(vm, call, place):
    vm.write("../late.c", LATE_WRITER)
    vm.sh(f"cc -shared -fPIC -DCALL={call} -o ../late.so ../late.c")
    vm.sh("echo old >log; pvm add north")
    done = vm.sh(f": >../trigger; LD_PRELOAD=~/late.so {RUN} --no-env 'echo {{}} >log' ::: new")
    other, = re.findall(r"job 1 wrote log on north.* (?:stored as|is now) (\S+)", done.err)
    ours, theirs = ("log", other) if place == "log" else (other, "log")
    assert ours.endswith(place) and vm.read(ours) == "old\nlate\n"
    assert vm.read(theirs) == "new\n"


def test_no_old_file_moves_if_the_new_ones_do_not_fit(vm):
    vm.sh("echo old | tee a >b; pvm add north")
    done = vm.sh(f"trap '' XFSZ; ulimit -f 40; {RUN} 'echo new >a; rm b; seq {{}} >z' ::: 10000",
                 status=255)
    assert "cannot write z" in done.err
    assert vm.sh("ls -A; cat a b").out == "a\nb\nold\nold\n"


def test_a_folder_whose_name_is_taken_is_stored_beside(vm):
    vm.sh(f"echo g | tee g >.pvmignore; {RUN} 'mkdir -m 750 g; echo {{}} >g/f; false' ::: new",
          status=1)
    assert vm.sh("cat g g.failed1/*; stat -c %a g.failed1").out == "g\nnew\n750\n"


def test_the_edit_of_a_file_that_one_task_writes_gets_fitting_advice(vm, north):
    vm.write("job", "#!/bin/sh\necho a >>notes; : >~/.signals/came; "
             "until [ -e ~/.signals/go ]; do sleep .02; done")
    vm.sh(f"""echo old >notes
        pvm --copy-folder -S north --no-local -np 1 ./job &
        until [ -e {north.home}/.signals/came ]; do sleep .02; done
        echo b >>notes; : >{north.home}/.signals/go
        wait $!""", status=1, err="notes has changed both here and on north")


def test_an_equal_file_is_no_conflict(vm):
    done = vm.sh(f"{RUN} 'seq 9 >index; : {{}}' ::: 1 2 3; ls -A")
    assert (done.out, done.err) == ("index\n", "")


def test_venvs_and_caches_stay_and_a_repository_comes_only_where_none_is(vm):
    vm.sh("mkdir .venv .git; echo hers | tee .venv/pyvenv.cfg >.git/HEAD")
    vm.write("job", """
        #!/bin/sh
        test -e .venv || { echo making; mkdir .venv; : >.venv/pyvenv.cfg; }
        mkdir -p .git __pycache__ clone$1/.git
        echo job | tee .git/HEAD __pycache__/m.pyc >clone$1/.git/HEAD
        test $1 != 1
    """)
    done = vm.sh(f"{RUN} ./job ::: 1 2 3", status=1)
    assert done.out == "making\nmaking\n", "a venv serves the next job, unless its own has failed"
    assert vm.sh("cat .venv/* .git/* clone2/.git/HEAD; ls").out == (
        "hers\nhers\njob\nclone1\nclone2\nclone3\njob\n")
    for name in "made .venv, which stays", ".git on north, which":
        assert done.err.count(name) == 1


def test_each_repository_of_a_job_is_stored_whole(vm):
    vm.sh(f"{RUN} 'mkdir .git; echo {{}} >.git/HEAD; test {{}} != 1' ::: 1 2 3", status=1)
    assert vm.sh("cat .git.earlier1/HEAD .git/HEAD .git.job3/HEAD").out == "1\n2\n3\n"


@pytest.mark.parametrize("order, rows", [("clean dirty", "clean"), ("dirty clean", "dirty")])
def test_a_journal_of_sqlite_meets_no_other_jobs_database(vm, order, rows):
    vm.write("add.py", """
        import os, sqlite3, sys
        base = sqlite3.connect("r.db")
        base.executescript("pragma journal_mode=wal; create table if not exists t(x)")
        if sys.argv[1:]:
            base.execute("insert into t values(?)", sys.argv[1:])
            base.commit()
        if sys.argv[1:] == ["dirty"]:
            os._exit(0)
        print(*(row for row, in base.execute("select x from t")))
    """)
    add = f"{sys.executable} add.py"
    done = vm.sh(f"{add}; sleep 0.1; {RUN} {add} ::: {order} >/dev/null; {add}")
    assert done.out.split() == [rows] and re.search(r"stored as r.db(-wal)?.job2", done.err)


@pytest.mark.parametrize("way", pvmtest.size([""], ["", "--detach --name a"]))
def test_files_of_a_repeated_attempt_are_kept(vm, way):
    vm.sh(f"{RUN} {way} --retries 2 'echo $PVM_ATTEMPT >{{}}; test $PVM_ATTEMPT = 2' ::: out" +
          " && pvm runs a wait && pvm runs a remove" * bool(way))
    assert kept(vm, "failed") == {"out": "1\n"} and vm.sh("ls; cat out").out == "out\n2\n"


@pytest.mark.parametrize("way", pvmtest.size([""], ["", "--detach --name a"]))
def test_an_edit_during_the_job_keeps_its_name(vm, north, way):
    done = vm.sh(f"""echo old >notes
        {RUN} {way} ': >~/.signals/started; until [ -e ~/.signals/go ]; do sleep .02; done
            echo job >{{}}' ::: notes &
        until [ -e {north.home}/.signals/started ]; do sleep .02; done
        echo mine >notes; : >{north.home}/.signals/go; wait $!""" +
                 " && pvm runs a wait && pvm runs a remove" * bool(way))
    assert vm.sh("cat notes notes.job1").out == "mine\njob\n" and "changed meanwhile" in done.err


def test_a_file_without_permissions_comes_back(vm):
    assert vm.sh(f"{RUN} 'echo z >{{}}; chmod 0 {{}}' ::: z; stat -c '%a %s' z").out == "0 2\n"


def test_the_log_stays_locked_beside_a_copy(vm, north):
    run = (f"{RUN} --log log --resume ': >~/.signals/started; "
           "until [ -e ~/.signals/go ]; do sleep .02; done; :' ::: 1")
    vm.sh(f"""{run} & until [ -e {north.home}/.signals/started ]; do sleep .02; done
        timeout 20 {run}; status=$?; : >{north.home}/.signals/go; wait; exit $status""", status=255)


CHECKPOINTS = """
    #!/bin/sh
    test ! -e ~/.signals/again || exit 0
    echo work >checkpoint.$1; : >~/.signals/started; exec sleep 1000
"""


@pytest.mark.parametrize("end, status", [("pvm runs a cancel", 255), ("kill $!", 143),
                                         ("pvm runs a cancel 1", 1)])
def test_files_of_an_ended_job_come_back(vm, north, end, status):
    vm.write("job", CHECKPOINTS)
    vm.sh(f"{RUN} --name a ./job ::: 1 & "
          f"until [ -e {north.home}/.signals/started ]; do sleep .02; done;"
          f"{end}; wait $!", status=status)
    assert vm.read("checkpoint.1") == "work\n"


def test_a_cancelled_detached_run_keeps_the_files_and_resumes_the_job(vm, north):
    vm.write("job", CHECKPOINTS)
    vm.sh(f"{RUN} --detach --name a ./job ::: 1")
    pvmtest.wait_until((north.home / ".signals/started").exists, "the job has its checkpoint")
    vm.sh("pvm runs a cancel; pvm runs a wait", status=255, err="1 job left: it was cancelled")
    assert vm.read("checkpoint.1") == "work\n"
    north.write(".signals/again", "")
    vm.sh("pvm runs a resume && pvm runs a wait && pvm runs a remove")


@pytest.mark.parametrize("way", ["", "--detach --name a"])
def test_a_halt_keeps_the_files_and_the_status(vm, way):
    vm.write("job", CHECKPOINTS)
    vm.sh(f"{RUN} -j2 {way} --halt-on-error now,fail=1 'eval {{}}' ::: './job 1'"
          " 'until [ -e ~/.signals/started ]; do sleep .02; done; exit 7'" +
          "; pvm runs a wait; status=$?; pvm runs a remove --force; exit $status" * bool(way),
          status=7)
    assert vm.read("checkpoint.1") == "work\n"


def test_a_fetch_neither_revives_nor_outdates(vm):
    job = "--log log --results out 'echo $V | tee {}' ::: a b"
    vm.sh(f"V=older {RUN} --detach --name a {job} && pvm runs a wait; V=new {RUN} {job}; rm b")
    assert "such as b, are gone" in vm.sh("pvm runs a wait; pvm runs a fetch; test ! -e b").err
    done = vm.sh("pvm runs a fetch --all; pvm runs a remove --force; cat a a.job1 b out/*/*/stdout")
    assert done.out == "new\nolder\nolder\nnew\nnew\n"
    assert kept(vm, "changed")["log"].count("\n") == 3, "the later run's log"


@pytest.mark.faults
@pytest.mark.parametrize("files", ["", "--basefile data"])
def test_a_job_whose_files_a_cleaner_took_is_repeated(vm, north, files):
    vm.sh("echo thesis >data; touch -d '30 days ago' data")
    job = vm.begin(f"{RUN} {files} 'pwd >~/.signals/started; "
                   "until [ -e ~/.signals/go ]; do sleep .02; done;"
                   " cat data >{}; :' ::: copy", stderr=subprocess.PIPE, text=True)
    pvmtest.wait_until((north.home / ".signals/started").exists, "the job runs")
    scratch, = north.home.glob("pvm-work/copies/pvm-run.*")
    assert vm.sh(f"flock -n {scratch} true", status=None).status == 1, "systemd-tmpfiles leaves it"
    cleaned = vm.sh(f"find {scratch} -type f -mtime +7 -print -delete").out.split()
    assert cleaned[0].endswith("decoy")
    north.write(".signals/go", "")
    assert "a cleaner has removed files" in job.communicate()[1] and job.returncode == 0
    place = (north.home / ".signals/started").read_text()
    assert ".cache/pvm/folders" in place, "out of the cleaner's way"
    assert vm.sh("cat data copy; ls -A").out == "thesis\nthesis\ncopy\ndata\n"
