# SPDX-License-Identifier: BSD-3-Clause
"""The user's programs travel to hosts with files of their own (pvm_spawn(3)).

Cases are drawn from seeds: the way to start it, its kind, what each host has, and a fault during
the copy. Every result must come from the new build, unless PVM_COPY=on lets a host keep its own.
PVM_TEST_SEEDS=FIRST-LAST chooses the seeds."""
import fcntl
import os
import random
import re
import shutil
import signal
import sys
import time

import pytest

import fakessh
import pvmtest
from desk import Desk
from planting import CRASH, accepts, planted

pytestmark = [pytest.mark.sanitize, pytest.mark.newer, pytest.mark.threads, pytest.mark.generic]

HOSTS = ["north", "south"]
MARK = b"0123456789abcdef"  # the name of a build takes its place
BUILD_C = 'const char *build(void) { return "%s"; }' % MARK.decode()
MAIN_C = r"""#include <stdio.h>
#include <stdlib.h>
const char *build(void);
int main(void) { return printf("%s=%s\n", getenv("PVM_TMP"), build()) < 0; }"""
SCRIPT = b'#!/bin/sh\necho "$PVM_TMP=%s"\n' % MARK
KEEP_OWN = "export PVM_COPY=on; "
# COPY stands for --copy or nothing.
WAYS = {
    "pvm_spawn": "travel spawn 3 ./prog",
    "spawn": "pvm spawn --follow COPY -3 ./prog",
    "launch": "pvm COPY -np 3 ./prog",
    "run": "pvm run COPY -n 3 $PWD/prog",
    "shell": "pvm run COPY --no-local -j1 './prog {} | cat' ::: 1 2 3",
    # `follow` has the warnings, but also the lines of an attempt that a hand-over has cut off.
    "detached": "pvm run COPY --detach --name d --no-local -j1 ./prog ::: 1 2 3 && "
                "pvm runs d follow >/dev/null; s=$?; pvm runs d fetch; "
                "pvm runs d remove --force >/dev/null 2>&1; exit $s",
    "python": "PYTHON -c 'import pvm, time\n"
              "for task in pvm.hosts() and pvm.spawn(\"./prog\", count=3):\n"
              "    while not (ended := task.ended): time.sleep(0.01)\n"
              "    if ended.how == \"host lost\": raise SystemExit(task.host + \" was lost\")'"}
KINDS = ["static", "library", "script"]
STATES = ["absent", "same", "stale", "other user"]
FAULTS = [None, None, None, "power cut", "read-only cache", "compiled again", "host killed"]
# These faults may end a command, with these words.
ERRORS = {"compiled again": "it has changed meanwhile", "host killed": 'south"? was lost'}
# pvm-files(7): the verdict is bad if a program reads a file that you have with other contents.
STALE = r"it uses its own \S+/libbuild.so .* differs from yours"


class User(Desk):
    def __init__(self, build):
        super().__init__(build)
        self.env.update(PVM_RSH=str(self.write("ssh", fakessh.script())),
                        PATH="%s:%s" % (build.helpers, self.env["PATH"]),
                        PVMHOSTFILE=str(self.tmp / "addresses"))
        self.names = HOSTS + ["foreign"] + ["h%d" % i for i in range(16)]
        (self.tmp / "addresses").write_text(fakessh.host_lines(self.names, "&"))
        self.folders = 0
        self.kinds = {}

    def compile(self):
        self.write("main.c", MAIN_C)
        self.write("build.c", BUILD_C)
        self.sh("cc -c main.c; cc -fPIC -c build.c; cc -shared build.o -o libbuild.so; "
                "cc main.o -L. -lbuild -Wl,-rpath,'$ORIGIN/lib' -o library; "
                "cc -static main.o build.o -o static || cc main.o build.o -o static")
        static, program, library = ((self.tmp / name).read_bytes()
                                    for name in ("static", "library", "libbuild.so"))
        self.kinds = {"static": {"prog": static}, "script": {"prog": SCRIPT},
                      "library": {"prog": program, "lib/libbuild.so": library}}

    def new_folder(self):
        self.folders += 1
        return "w%d" % self.folders

    def view(self, host, folder):
        path = fakessh.own_view(self.tmp, host, folder) if host else self.tmp / folder
        path.mkdir(parents=True, exist_ok=True)
        return path

    def put(self, host, folder, kind, build, padding=b""):
        """As a linker does, it makes new files."""
        for name, content in self.kinds[kind].items():
            path = self.view(host, folder) / name
            path.parent.mkdir(exist_ok=True)
            draft = path.with_suffix(".new")
            draft.write_bytes(content.replace(MARK, build.ljust(len(MARK)).encode()) + padding)
            draft.chmod(0o755)
            draft.replace(path)

    def place(self, kind, build):
        folder = self.new_folder()
        self.put(None, folder, kind, build)
        return folder

    def entries(self, host):
        return set((self.tmp / host).glob("home/.cache/pvm/programs/*"))

    def start_in(self, folder, line):
        return self.popen(["bash", "-c", line], cwd=self.tmp / folder)

    def outcome_of(self, child):
        """Its status, [(host or "here", build)], and all else that it has printed."""
        said = b"".join(child.communicate(timeout=pvmtest.STEP_LIMIT_S)).decode()
        result = re.escape(str(self.tmp)) + r"/?(\w*)=(\w+)"
        return (child.returncode, [(host or "here", build) for host, build in
                                   re.findall(result, said)], re.sub(result, "", said))

    def run_in(self, folder, line):
        return self.outcome_of(self.start_in(folder, line))


@pytest.fixture(scope="module")
def user(build):
    if not fakessh.has_namespaces() or not shutil.which("cc"):
        pytest.skip("no user namespaces, or cc is not installed")
    with User(build) as desk:
        desk.compile()
        desk.start().sh("pvm add " + " ".join(HOSTS))
        yield desk
        desk.sh("pvm halt")


# ---- drawn cases ----

def with_flag(line, flag):
    if flag == KEEP_OWN:
        return flag + line.replace(" COPY", "")
    return line.replace(" COPY", " " + flag)


def disturb(user, child, before, act):
    """Calls |act| when a host has begun to copy."""
    while child.poll() is None:
        if any(user.entries(host) - before for host in HOSTS):
            return act()
        time.sleep(0.002)


def run_with_fault(user, fault, folder, line, compile_again):
    before = {entry for host in HOSTS for entry in user.entries(host)}
    caches = [user.tmp / host / "home/.cache/pvm/programs" for host in HOSTS]
    if fault == "power cut":
        user.run_in(folder, "pvm spawn --follow -3 --copy ./prog")
        for path in (path for host in HOSTS for entry in user.entries(host) - before
                     for path in entry.glob("[bls]*/*")):
            path.chmod(0o700)
            path.write_bytes(bytes(path.stat().st_size))
    for cache in caches:
        cache.mkdir(parents=True, exist_ok=True)
        cache.chmod(0o500 if fault == "read-only cache" else 0o700)
    child = user.start_in(folder, line)
    has_killed = False
    if fault == "compiled again":
        disturb(user, child, before, compile_again)
    if fault == "host killed":
        has_killed = disturb(user, child, before,
                             lambda: not os.kill(user.daemons()["south"], signal.SIGKILL))
    outcome = user.outcome_of(child)
    for cache in caches:
        cache.chmod(0o700)
    if has_killed:
        pvmtest.wait_until(lambda: "south" not in user.sh("pvm conf").out, "the host is removed")
        pvmtest.wait_until(lambda: not user.run(["pvm", "add", "south"]).status, "it is back")
    return outcome


def judge(outcome, keeps_own, states, fault, new):
    status, results, said = outcome
    for host, build in results:
        if build == "old":
            assert keeps_own and re.search(host + r'(, \w+)*"?: it uses its own ', said), outcome
        else:  # here the task may have begun before the compiler, and read its files later
            assert build == new or (host, fault) == ("here", "compiled again"), outcome
    if status and fault in ERRORS and re.search(ERRORS[fault], said):
        assert status in (1, 255) and len(results) <= 3, outcome
    elif status and keeps_own and "stale" in states.values() and re.search(STALE, said):
        assert status == 255 and len(results) < 3, outcome
    else:
        assert status == 0 and len(results) == 3, outcome
    if fault not in ERRORS:
        assert ("differs" in said) <= ("stale" in states.values() and keeps_own), outcome


RESULTS = [("here", "new"), ("north", "new"), ("south", "new")]
LOST = 'host "south" was lost'


@planted(stale={"results": [*RESULTS[:2], ("south", "old")]}, lost_line={"results": RESULTS[:2]},
         repeated_line={"results": RESULTS * 2, "fault": "host killed"}, crash={"status": CRASH},
         crash_after_a_loss={"status": CRASH, "fault": "host killed", "said": LOST},
         loss_in_silence={"results": RESULTS[:2], "fault": "host killed"},
         loss_with_status_0={"results": RESULTS[:2], "fault": "host killed", "said": LOST},
         unexpected_error={"status": 1, "fault": "compiled again", "said": "out of memory"},
         needless_warning={"said": "it differs"})
def test_the_judge(change, is_right):
    outcome = change.get("status", 0), change.get("results", RESULTS), change.get("said", "")
    assert accepts(judge, outcome, True, {"north": "absent"}, change.get("fault"),
                   "new") == is_right


def test_the_judge_lets_a_host_report_a_stale_library_before_it_is_lost():
    stale = "south: it uses its own lib/libbuild.so of today, which differs from yours\n"
    for said, is_right in (stale + LOST, True), (stale, False):
        assert accepts(judge, (1, RESULTS[:2], said), True, {"south": "stale"}, "host killed",
                       "new") == is_right


@pytest.mark.parametrize("seed", pvmtest.seeds(7, 56, 280))
def test_drawn_case(user, seed):
    draw = random.Random(seed)
    way, fault = list(WAYS)[seed % len(WAYS)], draw.choice(FAULTS)
    if way == "python" and user.run([sys.executable, "-c", "import pvm._core"]).status:
        pytest.skip("no Python package in this build")
    kind, flag = draw.choice(KINDS), draw.choice(["", KEEP_OWN, "--copy"])
    states = {host: draw.choice(STATES) for host in HOSTS}
    new = "new%d" % seed
    print(f"{way} {flag}, {kind}, {states}, fault: {fault}")
    folder = user.place(kind, new)
    for host, state in states.items():
        if state != "other user":
            user.view(host, folder)
        if state in ("same", "stale"):
            user.put(host, folder, kind, new if state == "same" else "old")
    own = {path: path.read_bytes() for host in HOSTS
           for path in fakessh.own_view(user.tmp, host, folder).rglob("*") if path.is_file()}
    line = with_flag(WAYS[way], flag).replace("PYTHON ", sys.executable + " ")
    outcome = run_with_fault(user, fault, folder, line,
                             lambda: user.put(None, folder, kind, "newer"))
    assert all(path.read_bytes() == content for path, content in own.items()), "overwritten"
    judge(outcome, flag == KEEP_OWN, states, fault, new)


# ---- stories ----

def test_a_spawn_whose_program_cannot_be_opened_yet_holds_up_no_other(user):
    if not hasattr(fcntl, "F_SETLEASE"):
        pytest.skip("only Linux has leases")
    held, free = user.place("script", "held"), user.place("script", "free")
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    for count in 1, 3:  # in exec, and while it is described
        with open(user.tmp / held / "prog") as program:
            fcntl.fcntl(program, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            child = user.start_in(held, "pvm spawn --follow %s $PWD/prog"
                                  % ("-." if count == 1 else "-3"))
            pvmtest.wait_until(lambda: fcntl.fcntl(program, fcntl.F_GETLEASE) != fcntl.F_WRLCK,
                               "the daemon opens the program")
            assert len(user.run_in(free, "pvm spawn --follow -3 ./prog")[1]) == 3
            assert child.poll() is None
        assert len(user.outcome_of(child)[1]) == count


def test_a_host_with_another_build_gets_hers_or_is_named_once_with_both_dates(user):
    folder = user.place("script", "new")
    user.put("south", folder, "script", "old")
    os.utime(user.view("south", folder) / "prog", (1e9, 1e9))
    assert {build for _, build in user.run_in(folder, "travel spawn 3 ./prog")[1]} == {"new"}
    status, results, said = user.run_in(folder, KEEP_OWN + "travel spawn 9 ./prog")
    assert status == 0 and results.count(("south", "old")) == 3 and len(results) == 9
    warnings = re.findall(r'"south".*/prog of 2001-09-.*yours of 20.*unset PVM_COPY', said)
    assert len(warnings) == 1, said


def test_nothing_travels_to_a_host_with_the_same_bytes_nor_with_pvm_copy_0(user):
    folder = user.place("library", "same")
    before = [user.entries(host) for host in HOSTS]
    user.put("north", folder, "library", "same")
    status, results, said = user.run_in(folder, "PVM_COPY=0 travel spawn 3 ./prog")
    assert status == 1 and sorted(results) == [("here", "same"), ("north", "same")]
    assert re.search('"south": no program .*PVM_COPY=0', said)
    user.put("south", folder, "library", "same")
    assert user.run_in(folder, "travel spawn 3 ./prog")[0] == 0
    assert before == [user.entries(host) for host in HOSTS]


def test_a_copy_spawns_itself(user):
    """By argv[0] and by a relative path, also where an old build lies."""
    if not user.build.is_linux():
        pytest.skip("POSIX does not tell a shared library the path of its program")
    folder = user.new_folder()
    shutil.copy(user.build.helpers / "travel", user.view(None, folder))
    user.put("south", folder, "script", "old")
    (user.view("south", folder) / "prog").rename(user.view("south", folder) / "travel")
    status, _, said = user.run_in(folder, "./travel chain north south north north h0")
    paths = re.findall(r"runs (\S+)", said)
    assert status == 0 and len(paths) == 6, said
    assert sum("/.cache/pvm/programs/" in path for path in paths) == 4, said
    assert str(user.tmp / folder / "travel") in paths, said


def test_a_program_that_cannot_start_says_why_to_its_spawner(user):
    folder = user.place("library", "lost")
    shutil.rmtree(user.tmp / folder / "lib")
    said = user.run_in(folder, "travel watch south ./prog")[2]
    assert re.search('"south": ./prog cannot start: .*libbuild.so', said)
    (user.tmp / folder / "prog").write_text("#!/no/such/shell\n")
    said = user.run_in(folder, "travel watch north ./prog")[2]
    assert re.search('"north": ./prog cannot start: .*interpreter is missing', said)


def test_a_run_keeps_its_build_when_the_program_is_compiled_again(user):
    folder = user.place("script", "first")
    user.put(None, folder + "/next", "script", "second")
    child = user.start_in(
        folder, "pvm run -S : -j1 --per-host prog './prog; touch $PVM_TMP/ran; "
                "until test -e $PVM_TMP/replace; do sleep 0.01; done; "
                "cp next/prog new; mv new prog; : {}' ::: $(seq 9)")
    user.wait_for("ran")
    for host in "", *HOSTS:
        (user.tmp / host / "replace").touch()
    status, results, said = user.outcome_of(child)
    assert status == 0 and [build for _, build in results] == ["first"] * 9, (results, said)


def test_a_run_tells_of_a_build_that_comes_while_a_job_starts(user):
    folder = user.place("script", "first")
    user.put(None, folder + "/next", "script", "second")
    (user.tmp / folder / "startup").write_text("mv next/prog prog")
    _, results, said = user.run_in(
        folder, "BASH_ENV=startup pvm run --only-hosts -S : './prog; : {}' ::: 1")
    assert results == [("here", "second")] and "prog has changed" in said, (results, said)


def test_a_program_behind_the_first_word_travels(user):
    folder = user.place("script", "new")
    user.put(None, folder + "/x", "library", "new")
    user.put("south", folder, "script", "old")
    user.put("south", folder + "/x", "library", "old")
    for host in None, "south":
        (user.view(host, folder) / "prog").chmod(0o644)
    run = "pvm run -n 3 "
    lines = [run + "sh -e prog", run + "'cd x && A=1 timeout 9 ./prog | cat'",
             "pvm -np 3 sh prog"]
    lines += [run + "sh -c 'sh \"prog\"'", run + "env A=1 nice -n 1 x/prog",
              "pvm spawn --follow -3 $(which nice) $PWD/x/prog"] if pvmtest.FULL else []
    for line in lines:
        status, results, said = user.run_in(folder, line)
        assert status == 0 and "uses its own" not in said, (line, said)
        assert sorted(results) == RESULTS, (line, results, said)
    said = user.run_in(folder, "pvm spawn -south nice $PWD/x/prog")[2]
    assert 'no program "nice" in' in said, "a runner is searched as ever: " + said


def test_a_program_that_the_job_may_make_or_only_reads_stays_that_of_the_host(user):
    folder = user.place("script", "new")
    user.view("north", folder)
    user.put("south", folder, "script", "old")
    user.put("north", folder + "/next", "script", "made")
    _, results, said = user.run_in(
        folder, "pvm run --workdir . -n 3 'cp next/prog .; ./prog; wc ./prog'")
    assert sorted(results) == [("here", "new"), ("north", "made"), ("south", "old")], said
    assert said.count("uses its own") == 1


def test_a_venv_does_not_travel_and_the_message_says_what_does(user):
    folder = user.new_folder()
    (user.view(None, folder) / "python").symlink_to(sys.executable)
    status, _, said = user.run_in(folder, "pvm -np 3 ./python -c pass")
    assert status == 1 and said.count("--ship") == 1


def test_a_module_that_only_other_hosts_lack_gets_one_remedy(user):
    folder = user.new_folder()
    (user.view(None, folder) / "rows.py").touch()
    remedy = "--copy-folder for a local module"
    python = f"{os.path.realpath(sys.executable)} -SB -c"
    status, _, said = user.run_in(folder, f"pvm -np 3 {python} 'import rows'")
    assert status == 1 and said.count(remedy) == 1, said
    assert user.run_in(folder, f"pvm -np 3 --copy-folder {python} 'import rows'")[0] == 0
    said = user.run_in(folder, f"pvm -np 3 --copy-folder {python} 'import absent'")[2]
    assert "install the missing one" in said and remedy not in said, said
    said = user.run_in(folder, f"pvm -np 1 {python} 'import absent'; pvm -np 3 sh -c "
                               "'printf \"ModuleNotFoundError\\nOSError\" >&2; exit 1'")[2]
    assert "OSError" in said and "install the missing one" not in said, said
    wrapped = "try: import rows\nexcept ImportError as cause: raise ImportError('no') from cause"
    assert remedy in user.run_in(folder, f'pvm -np 3 {python} "{wrapped}"')[2]


def test_a_library_that_is_linked_by_its_path_travels(user):
    folder = user.place("library", "new")
    user.put("south", folder, "library", "old")
    _, results, said = user.run_in(folder, "cc ../main.o lib/libbuild.so -o prog; "
                                   "pvm run --copy -n 3 ./prog; pvm spawn --follow -north ./prog")
    assert [build for _, build in results] == ["new"] * 4, (results, said)


def test_a_hostfile_without_a_host_is_warned_of(user):
    for command in "pvm -np 1 -H none true", "pvm run -H none true ::: 1":
        status, _, said = user.run_in(".", "echo '# north' >none; " + command)
        assert status == 0 and "hostfile none names no host" in said


def test_a_new_copy_removes_old_ones_but_none_that_is_locked(user):
    user.run_in(user.place("script", "young"), "pvm spawn --follow -north ./prog")
    young = max(user.entries("north"), key=lambda entry: (entry / "used").stat().st_mtime_ns)
    old, locked = (shutil.copytree(young, young.with_name(digit * 16)) for digit in "01")
    for entry in old, locked:
        os.utime(entry / "used", (1e9, 1e9))
    draft = shutil.copytree(young, young.with_name("new.1"))
    os.utime(draft, (1e9, 1e9))
    with open(locked / "used") as used, open(old / "used") as going:
        fcntl.flock(used, fcntl.LOCK_SH)
        user.run_in(user.place("script", "next"), "pvm spawn --follow -north ./prog")
        # Another host must never find a part of an entry under its name.
        assert "/new." in os.readlink("/proc/self/fd/%d" % going.fileno())
    assert young.exists() and locked.exists() and not old.exists() and not draft.exists()
    assert young.stat().st_mode & 0o777 == 0o700


def test_clean_keeps_the_copy_of_a_living_task_and_not_that_of_an_ended_one(user):
    def spawn_others():
        for _ in range(5):
            folder = user.place("script", "other%d" % user.folders)
            user.run_in(folder, "pvm spawn --follow -north ./prog")

    def clean():
        user.sh("HOME=$PWD/north/home PVM_TMP=$PWD/north/tmp TMPDIR=$PWD/north/tmp pvm clean")

    folder, before = user.new_folder(), user.entries("north")
    user.view(None, folder)
    user.script(folder + "/long", "exec sleep 600")
    tid = re.search(r"\bt[0-9a-f]+\b", user.run_in(folder, "pvm spawn -north ./long")[2])[0]
    entry, = user.entries("north") - before
    spawn_others()
    clean()
    assert (entry / "bin/long").exists()
    user.sh("pvm kill " + tid)
    pvmtest.wait_until(lambda: tid not in user.sh("pvm ps -a").out, "the task ends")
    spawn_others()
    clean()
    assert not entry.exists()


def test_another_kind_of_host_gets_scripts_and_runs_its_own_programs(user):
    (user.tmp / "foreign.env").write_text("export LD_PRELOAD=%s\n"
                                          % (user.build.helpers / "libfalse_uname.so"))
    if user.build.is_sanitized():
        pytest.skip("a sanitizer must be loaded first")
    user.sh("pvm add foreign")
    line = "pvm spawn --follow -foreign --copy ./prog"
    assert user.run_in(user.place("script", "any"), line)[1] == [("foreign", "any")]
    folder = user.place("static", "ours")
    status, _, said = user.run_in(folder, line)
    assert status == 1 and "compile one for this FreeBSD-amd64 host" in said
    user.put("foreign", folder, "static", "own")
    _, results, said = user.run_in(folder, line)
    assert results == [("foreign", "own")] and "differs" not in said
    user.sh("pvm delete foreign")


def test_hosts_pass_a_program_on_so_its_origin_sends_two_copies(user):
    more, size = user.names[4:pvmtest.size(8, 18)], pvmtest.size(2, 20) << 20
    if not user.build.is_linux():
        pytest.skip("only Linux counts what a process reads")
    user.sh("pvm add " + " ".join(more))
    folder, count = user.new_folder(), len(HOSTS + more)
    user.put(None, folder, "static", "large", bytes(size))

    def bytes_read():
        counts = pvmtest.read_proc(user.daemons()[user.name], "io").decode()
        return int(re.search(r"rchar: (\d+)", counts)[1])
    before = bytes_read()
    status, results, said = user.run_in(folder, "pvm spawn --follow -~. -%d ./prog" % count)
    assert status == 0 and len(set(results)) == count, (results, said)
    copies = (bytes_read() - before) / (user.tmp / folder / "prog").stat().st_size
    user.sh("pvm delete " + " ".join(more))
    assert copies < 3.5  # one is for its digest
