# SPDX-License-Identifier: BSD-3-Clause
"""`pvm clean`, `pvm runs -H` and the places of detached runs. test_detach_ssh.py has them with
copied daemons and a real sshd."""
import fcntl
import json
import os
import pathlib
import shutil

import pytest

import fakessh
from detached_runs import expect_no_process

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

STORED = pathlib.Path(__file__).parent.parent / "releases/stored"
USER = "pvm-%d" % os.getuid()


def make(desk, *names):
    for name in names:
        (desk.tmp / name).parent.mkdir(0o700, parents=True, exist_ok=True)
        (desk.tmp / name).write_text("x")
    desk.sh("chmod -R go= .")


def clean(desk, words=""):
    """The state of each thing by its path below the desk, with the reason if there is one."""
    files = json.loads(desk.sh("TMPDIR=$PWD/tmp pvm clean --json " + words, err="").out)
    return {os.path.relpath(file["path"], desk.tmp): file["reason"] or file["state"]
            for file in files["files"]}


def runs(desk, words=""):
    """The same by the names of runs."""
    return {os.path.basename(path).split(".")[0]: state
            for path, state in clean(desk, words).items() if "/runs/" in path}


def test_it_removes_what_is_unused_in_every_place_and_nothing_held_new_or_unmarked(desk):
    a, b, c, d, e = (letter * 16 for letter in "abcde")
    desk.env["XDG_CACHE_HOME"] = str(desk.tmp / "big")
    unused = [f"big/pvm/{a}/used", f".cache/pvm/{a}/used", f"{USER}/agent/{a}/used",
              f".cache/pvm/programs/{a}/used", f".cache/pvm/python/{a}/.pvm-used",
              ".cache/pvm/python/pvm-package-x/.pvm-used",
              ".cache/pvm/python/new.old/a", f"{USER}/gone/north/lock", "tmp/pvm-run.a/.lock"]
    held = [f".cache/pvm/{b}/used", f".cache/pvm/python/{b}/.pvm-used", "tmp/pvm-run.b/.lock"]
    fresh = [f".cache/pvm/{c}/new.1", ".cache/pvm/python/new.busy/a"]
    foreign = [".cache/pvm/notes/used", f".cache/pvm/{a}.saved/used", "tmp/pvm-package-mine/a",
               f"{USER}/mine/notes/a", "precious/used", f"open/{e}/used", ".local/bin/pvm",
               "tmp/pvm-run.mine/a"]
    unmarked = [f"big/pvm/{e}/result", f"big/pvm/programs/{e}/used", "big/pvm/new.work/a",
                f".cache/pvm/python/{e}/a", "tmp/pvm-package-y/lock", "tmp/pvm-run.c/.lock"]
    foreign.append(f".cache/pvm/python/{c}.lock")
    marks = [os.path.dirname(name) + "/.pvm-made" for name in unused + held + fresh
             if not name.endswith(".pvm-used")]
    make(desk, *unused, *held, *fresh, *foreign, *unmarked, *marks, f"{USER}/gone/@failed.log")
    desk.sh(f"ln -s $PWD/precious .cache/pvm/{d} && ln -s $PWD/precious .cache/pvm/{a}/lib && "
            f"ln -s $PWD/open big/pvm/python && ln -s north {USER}/gone/here && "
            f"touch -d '2 days ago' .cache/pvm/python/new.old big/pvm/new.work big/pvm/{e}")
    locks = [open(desk.tmp / name) for name in held]
    for lock in locks:
        fcntl.flock(lock, fcntl.LOCK_SH)
    desk.start()

    def expected(state):
        states = {os.path.dirname(name): word for names, word in (
            (unused, state), (held, "in use"), (fresh, "may be arriving"),
            (unmarked, "has no mark of PVM; remove it unless it is yours")) for name in names}
        return {**states, f"{USER}/gone/@failed.log": state, f"{USER}/t/h0": "its daemon runs"}

    before = sorted(desk.tmp.rglob("*"))
    assert clean(desk, "-n") == expected("unused")
    assert "MB would be freed" in desk.sh("TMPDIR=$PWD/tmp pvm clean --dry-run").out
    assert sorted(desk.tmp.rglob("*")) == before
    assert clean(desk) == expected("removed")
    assert not any((desk.tmp / name).parent.exists() for name in unused)
    assert all((desk.tmp / name).exists() for name in held + fresh + foreign + unmarked)
    assert not (desk.tmp / USER / "gone").exists()
    desk.sh("pvm conf && pvm halt")


def test_a_run_goes_only_when_all_its_jobs_have_succeeded_and_are_fetched(desk):
    shutil.copytree(STORED / "cb905f9f", desk.tmp / ".local/state/pvm/runs")
    desk.sh("pvm run --detach --name bad false ::: 1; pvm runs bad wait", status=1)
    desk.sh("pvm run --detach --name good ./hold ::: a")
    seen = runs(desk)
    assert seen["good"] == "still runs"
    assert "jobs left" in seen["s"] and "failed jobs" in seen["bad"]
    desk.go()
    desk.sh("pvm runs good wait && pvm halt")
    expect_no_process(desk)
    assert "not fetched" in runs(desk)["good"]
    desk.sh("pvm runs good fetch", "a\n")
    assert runs(desk)["good"] == "removed" and "good" not in desk.sh("pvm runs").out


def test_xdg_state_home_counts_also_under_a_daemon_without_it_and_a_home_may_be_useless(desk):
    state, xdg = desk.tmp / ".local/state/pvm", "export XDG_STATE_HOME=$PWD/big; umask 0; "
    desk.sh(xdg + "pvm run --detach --name a echo ::: 1 && pvm runs a wait && pvm runs a fetch")
    assert not state.exists() and (desk.tmp / "big/pvm/runs").stat().st_mode & 0o777 == 0o700
    expect_no_process(desk)
    desk.start()
    desk.sh(xdg + "pvm run --detach --name b --results out echo ::: 2 && pvm runs b wait")
    assert desk.read("out/1/2/stdout") == "2\n"
    desk.sh("pvm runs b remove")
    assert [path.name[0] for path in desk.tmp.glob("big/pvm/runs/*")] == ["a"]
    desk.sh("rm -r .local && : >.local && pvm run --detach --name c echo ::: 3", err="may clear")
    desk.sh("pvm runs c wait && pvm runs c fetch && pvm halt", "3\n")


def test_a_run_is_found_from_any_machine_and_cleaned_from_another_home(desk):
    desk.script("rsh", fakessh.script().replace("$HOME\n", "$TOP\n", 1))
    desk.env.update(PVM_RSH=str(desk.tmp / "rsh"), TOP=str(desk.tmp))
    (desk.tmp / "hosts").write_text(fakessh.host_lines(["north"]) + "localhost\nlocal\n")
    (desk.tmp / "more").write_text(fakessh.host_lines(["lost"]))
    desk.sh("mkdir new && pvm run --detach --name near echo ::: a && pvm runs near wait")
    assert "near" in desk.sh("HOME=$PWD/new PVM_VMID=other pvm runs").out
    desk.sh("HOME=$PWD/new PVM_VMID=other pvm runs near fetch", "a\n")
    expect_no_process(desk)
    desk.sh("head -1 hosts | pvm run --detach --name far -H - --no-local --wd / true ::: a b && "
            "pvm runs far wait")
    expect_no_process(desk)
    desk.env["HOME"] = str(desk.tmp / "new")
    desk.sh("pvm runs far", status=1)
    assert "2/2" in desk.sh("pvm runs -H hosts", err="").out
    desk.sh("echo 'exit 255' >lost.env; pvm runs -H more", status=1, err='runs: more:1: host')
    assert "is on north too" in runs(desk)["far"]
    assert runs(desk, "-H hosts")["far"] == "removed"
    assert not list(desk.tmp.glob("north/home/.local/state/*"))
    desk.sh("pvm runs -H hosts", "no runs\n")
    desk.sh("pvm clean -H", status=1, err="-H needs hosts")
    desk.sh("pvm clean -H absent.txt", "", 1, "No such file")
    expect_no_process(desk)
