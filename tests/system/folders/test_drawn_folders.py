# SPDX-License-Identifier: BSD-3-Clause
"""A run on several hosts leaves the output and the files that the same run leaves on one, and
destroys nothing.

A seed draws a project, a command, the state of the folder on each host, a hazard, and a second run
after an edit: folder_drawing.py. The oracle is the same command, attached, in a twin of the
folder and in a virtual machine that has no other host. folder_judge.py has the rules.

folder_tasks.py has the cases for `pvm -np` and the executor, and folder_turns.py those with late
hosts, restarts and nodes.

PVM_TEST_STATES has the states of hosts from which to draw, such as `shares`. With `pytest -s` each
case shows its story, and the end counts the kinds of outcome."""
import collections
import contextlib
import ctypes
import itertools
import os
import pathlib
import shlex
import shutil
import signal
import subprocess

import pytest

import fakessh
import folder_tasks as tasks
import folder_turns as turns
import pvmtest
from desk import Desk
from folder_drawing import LONG_AGO, STATES, Case, compile_programs
from folder_judge import Wrong, judge
from folder_case import HERE, HOSTS, OWN, TMPFS_HOST, Event, Result, read_tree, write_tree

pytestmark = [pytest.mark.seconds(15), pytest.mark.generic]

# Those of `make check`: both ways, each kind of host, a second run, programs, and six hazards.
FEW_SEEDS = [3, 6, 7, 11, 19, 43, 78, 129]
CHOSEN_STATES = pvmtest.setting("STATES", "").split() or STATES
LIBC = ctypes.CDLL(None, use_errno=True)
CLONE_NEWNS, CLONE_NEWUSER, MNT_DETACH = 0x20000, 0x10000000, 2


def enter_namespaces():
    """From here on this process may mount, and all that it starts sees the mounts."""
    uid, gid = os.geteuid(), os.getegid()
    if LIBC.unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0:
        return False
    for name, text in [("setgroups", "deny"), ("uid_map", f"{uid} {uid} 1"),
                       ("gid_map", f"{gid} {gid} 1")]:
        pathlib.Path("/proc/self", name).write_text(text)
    return True


def mount_tmpfs(folder):
    folder.mkdir()
    if LIBC.mount(b"none", bytes(folder), b"tmpfs", ctypes.c_ulong(0), b"size=8m,mode=755") != 0:
        raise OSError(ctypes.get_errno(), "cannot mount a tmpfs", folder)


@contextlib.contextmanager
def filled(disk, room_bytes):
    with open(disk / "filler", "wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(disk).free - room_bytes)
    try:
        yield
    finally:
        (disk / "filler").unlink(missing_ok=True)


class User(Desk):
    def __init__(self, build):
        super().__init__(build)
        self.witness = self.tmp / "site/witness"
        self.witness.mkdir(parents=True)
        self.env.update(WITNESS=str(self.witness), PYTHONUTF8="1")
        self.env.pop("PYTHONDONTWRITEBYTECODE", None)

    def run_in(self, folder, line, witness, number):
        write_tree(self.witness, witness)
        cleaner = self.popen(["sh", self.witness / "cleaner"])
        child = self.popen(["bash", "-c", line], cwd=folder, encoding="utf-8", errors="replace",
                           env={**self.env, "ROUND": str(number)})
        try:
            out, said = child.communicate(timeout=pvmtest.STEP_LIMIT_S)
        except subprocess.TimeoutExpired as late:
            os.killpg(child.pid, signal.SIGKILL)
            raise Wrong("a run hangs", line, (late.stderr or b"").decode()) from None
        finally:
            os.killpg(cleaner.pid, signal.SIGKILL)
            cleaner.communicate()
            (self.witness / "shut").unlink(missing_ok=True)
            for name in "ba" if child.returncode != 0 and "--detach" in line else "":
                self.run(["pvm", "runs", name, "remove", "--force"])
        events = (self.witness / "events").read_text().replace(self.tmp.name, HERE)
        return Result(child.returncode, out.splitlines(), said, read_tree(folder),
                      [Event(*event.split()) for event in events.splitlines()])


class Site(User):
    """For each set of hosts there is an area that these share with the user. Each other host has
    a folder of its own in that place. No host sees the user's small disk."""

    def __init__(self, build):
        super().__init__(build)
        self.small_disk, self.host_disk = self.tmp / "small", self.tmp / "tmpfs"
        mount_tmpfs(self.small_disk)
        mount_tmpfs(self.host_disk)
        ssh = fakessh.script(shared=[self.tmp / "site", self.host_disk], has_own_name=True)
        self.script("ssh", ssh.split("\n", 1)[1])
        self.env.update(PVM_RSH=str(self.tmp / "ssh"), PVMHOSTFILE=str(self.tmp / "addresses"))
        (self.tmp / "addresses").write_text(fakessh.host_lines(HOSTS, "&"))
        names = self.tmp / "site/names"
        names.write_text(" ".join(["127.0.0.1 localhost", os.uname().nodename, *HOSTS]) + "\n")
        setups = {host: [f"hostname {host}", f"mount --bind {names} /etc/hosts"] for host in HOSTS}
        for sharers in itertools.chain(*(itertools.combinations(HOSTS, n) for n in range(4))):
            area = self.area(sharers)
            (self.tmp / area).mkdir()
            for host in set(HOSTS) - set(sharers):
                (self.tmp / host / area).mkdir(parents=True)
                setups[host].append(f'mount --bind "$PVM_TMP/{area}" "$top/{area}"')
        for index, (host, lines) in enumerate(setups.items()):
            tmpdir = self.host_disk if host == TMPFS_HOST else self.tmp / f"site/tmp{index}"
            tmpdir.mkdir(exist_ok=True)
            (self.witness / f"tmp-{host}").symlink_to(tmpdir)
            lines.append(f'mount --bind -o X-mount.mkdir {tmpdir} "$HOME/{tasks.COPIES}"')
            (self.tmp / f"{host}.pool").touch()
            (self.tmp / f"{host}.env").write_text("export TMPDIR=%s\nsetup=%s\n. %s.pool\n" % (
                shlex.quote(str(tmpdir)), shlex.quote("\n".join(lines)), self.tmp / host))
        self.has_nodes = False

    def clean_up(self):
        for disk in self.small_disk, self.host_disk:
            LIBC.umount2(bytes(disk), MNT_DETACH)
        super().clean_up()

    @staticmethod
    def area(sharers):
        """The path has no name of a host, which the judge would find in a message."""
        return "site/area" + "".join(str(HOSTS.index(host)) for host in sorted(sharers))

    def place_of(self, case):
        sharers = [host for host, state in case.states.items() if state == "shares"]
        area = self.small_disk.name if case.hazard == "full here" else self.area(sharers)
        return f"{area}/w{case.seed}/" + case.draw.choice(["project", "my project"])

    def restore_hosts(self):
        def is_whole():
            missing = set(HOSTS) - (set(self.host_names()) & set(self.daemons()))
            if missing:
                self.add(*missing)
            return not missing
        pvmtest.wait_until(is_whole, "all hosts are back")

    def set_nodes(self, are_on):
        """Starts the hosts of turns.NODES anew, as login hosts or as ordinary ones."""
        if are_on == self.has_nodes:
            return
        self.has_nodes = are_on
        for host in turns.NODES:
            (self.tmp / f"{host}.pool").write_text(turns.login_with_node(host) * are_on)
        self.remove_hosts(*turns.NODES)
        self.restore_hosts()

    def remove_hosts(self, *hosts):
        self.console("delete " + " ".join(hosts))
        pvmtest.wait_until(lambda: not self.daemons().keys() & set(hosts), "the daemons end")

    def run_with_hazard(self, case, folder, number):
        with contextlib.ExitStack() as stack:
            stack.callback(shutil.rmtree, self.witness / "once", ignore_errors=True)
            self.set_nodes(case.turn == "nodes")
            if case.hazard == "lost" or case.turn in ("late", "restart"):
                (self.witness / "daemon").write_text("%d\n" % self.daemons()[case.target])
                stack.callback(self.restore_hosts)
            if case.turn == "late":
                self.remove_hosts(case.target)
            if case.room_bytes is not None:
                disk = self.small_disk if case.hazard == "full here" else self.host_disk
                stack.enter_context(filled(disk, case.room_bytes))
            held = {name: stack.enter_context(open(folder / name, case.draw.choice(["a", "r+"])))
                    for name in case.open_names}
            got = self.run_in(folder, case.line(), case.witness(), number)
            got.events.extend(Event("gone", name, HERE) for name, file in held.items()
                              if not is_at(file, folder / name))
            if (self.witness / "once").exists():
                got.events.append(Event("struck", case.hazard or case.turn, case.target))
            return got


def is_at(file, path):
    return path.exists() and os.path.samestat(os.fstat(file.fileno()), path.stat())


def run_oracle(alone, case, before, number):
    twin = alone.tmp / "twin/project"
    shutil.rmtree(twin.parent, ignore_errors=True)
    write_tree(twin, before)
    write_tree(twin, case.builds(number))
    (twin.parent / "outside").write_text("outside\n")
    wanted = alone.run_in(twin, case.line(is_oracle=True), case.witness(is_oracle=True), number)
    written = {key for what, key, _ in wanted.events if what == "written"}
    assert wanted.status == 0 and written >= set(case.keys), ("oracle", wanted.status, wanted.said)
    return wanted


def play_run(site, alone, case, folder, own_folders, number):
    """Returns the kinds of outcome."""
    write_tree(folder, case.builds(number), LONG_AGO + number)
    before = read_tree(folder)
    wanted = run_oracle(alone, case, before, number)
    owns = {host: read_tree(own) for host, own in own_folders.items()}
    got = site.run_with_hazard(case, folder, number)
    print(before[case.script].content, "before: " + " ".join(sorted(before)),
          "after: " + " ".join(sorted(got.tree)), f"run {number}: {case.line()}",
          f"status {got.status}", "events: " + ", ".join(map(" ".join, got.events)),
          f"wanted {wanted.out}", f"output {got.out}", got.said[:3000], sep="\n")
    if changed := [host for host, tree in owns.items() if read_tree(own_folders[host]) != tree]:
        raise Wrong("a host's own folder has changed", *changed)
    kinds = list((tasks.judge(site.tmp, case, before, wanted, got) if case.way in tasks.WAYS
                  else judge(case, before, wanted, got)) or ["equal"])
    if any(case.gets_copy(host) for what, _, host in got.events if what == "begins"):
        kinds += ["(runs with jobs in a copy)"] + ["(those with a program)"] * bool(case.layout)
    if any(what in ("struck", "cleaned") for what, _, _ in got.events):
        kinds.append(f"(hazard met: {case.hazard or case.turn})")
    if case.turn and any(what == "begins" and host == case.target for what, _, host in got.events):
        kinds.append(f"(turn met: {case.turn}, {case.way})")
    return kinds


def play(site, alone, counts, case):
    if case.hazard in ("open", "redirect") and not site.build.is_linux():
        pytest.skip("only Linux tells whether a file is open")
    print(case)
    place = site.place_of(case)
    folder = site.tmp / place
    own_folders = {host: site.tmp / host / ("home" if host in case.below_home else "") / place
                   for host, state in case.states.items() if state in OWN}
    try:
        case.make(folder)
        for host, own in own_folders.items():
            write_tree(own, case.own_tree(case.states[host]), LONG_AGO)
        for top in folder, *own_folders.values():
            (top.parent / "outside").write_text("outside\n")
        for number in range(1, case.run_count + 1):
            if number > 1:
                case.edit(folder)
            counts.update(play_run(site, alone, case, folder, own_folders, number))
    finally:
        for top in folder, *own_folders.values():
            shutil.rmtree(top.parent, ignore_errors=True)
        for copy in site.witness.glob("tmp-*/pvm-run.*") if case.way in tasks.WAYS else []:
            shutil.rmtree(copy, ignore_errors=True)


@pytest.fixture(scope="module")
def stage(build):
    """The arguments of play() but for the case."""
    if not fakessh.has_namespaces() or not enter_namespaces():
        pytest.skip("no user namespaces")
    counts = collections.Counter()
    with Site(build) as site, User(build) as alone:
        alone.start()
        site.start()
        site.sh("pvm add " + " ".join(HOSTS))
        yield site, alone, counts
        site.halt()
        alone.halt()
    print("", *(f"{number:5} {kind}" for kind, number in sorted(counts.items())), sep="\n")


@pytest.fixture(scope="module")
def programs(tmp_path_factory):
    return compile_programs(tmp_path_factory.mktemp("programs"))


@pytest.mark.parametrize("seed", pvmtest.seeds(0, 100, 1000) or FEW_SEEDS)
def test_run(stage, programs, seed):
    play(*stage, Case(seed, CHOSEN_STATES, programs))


@pytest.mark.parametrize("seed", pvmtest.seeds(1, 30, 500))
@pytest.mark.parametrize("way", tasks.WAYS)
def test_launch(build, stage, programs, way, seed):
    if way == "executor" and not (build.folder / "python/pvm/_core.abi3.so").exists():
        pytest.skip("the Python package is not built")
    play(*stage, tasks.TaskCase(way, seed, CHOSEN_STATES, programs))


@pytest.mark.parametrize("command", ["run", "tasks"])
@pytest.mark.parametrize("seed", sorted(pvmtest.seeds(1, 40, 500),
                                        key=lambda seed: seed % len(turns.TURNS)))
def test_turn(build, stage, programs, command, seed):
    """The seeds come by their turns, so that the hosts get nodes only once."""
    drawn = seed, CHOSEN_STATES, programs
    play(*stage, turns.RunTurn(*drawn) if command == "run"
         else turns.TaskTurn(build.helpers / "command_team", *drawn))
