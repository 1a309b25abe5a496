#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A run on several hosts leaves the output and the files that the same run leaves on one.

A seed draws a project, a command, the state of the folder on each host, a host that is lost, and a
second run after an edit. The oracle is the same command, attached, in a twin of the folder and in a
virtual machine that has no other host. A run must equal the oracle, or announce its exception, or
fail. Where the rule of the folder promises success, the run must not fail.

Each job has a key such as k3, which is in its output and in the names of its files. Each job also
tells a witness outside the project on which host it runs. So an exception for one host excuses only
the jobs of that host.

`run_folders.py FIRST COUNT` runs only the cases of these seeds, and shows the project if COUNT is
1. Further arguments are the STATES from which to draw, such as `shares`."""
import collections
import itertools
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys

from run_lib import Desk, pvmtest
import fakessh

HOSTS, HERE = ["north", "south", "east"], ":"
# The last three have a folder of their own: a true copy, an old copy, or one without files.
STATES = ["lacks"] * 6 + ["shares"] * 2 + ["same", "stale", "empty"]
OWN = ("same", "stale", "empty")
DEAR_WAYS = {1: "detached", 6: "after", 12: "detached"}  # among 20 seeds
COMMON, LOG = "all.log", "run.log"
LEFT_OUT = {".git/HEAD": "ref\n", "big.tmp": "ignored\n", ".pvmignore": "big.tmp\n"}
LONG_AGO = 1_600_000_000

# The ways of a script to its folder, in the shell and in Python. UP leads there from the script.
BASES = {"relative": (".", "'.'"),
         "beside": ('$(dirname "$0")UP', "os.path.dirname(os.path.abspath(__file__)) + 'UP'"),
         "PWD": ("$PWD", "os.environ['PWD']")}
# These lead out of a copy, so a host that gets a copy may be refused.
WAYS_OUT = ["argument", "variable", "program", "inputs", "parent", "venv"]
# A job reads these below its base. Its key stands for KEY.
READS = ["settings", "in/KEY", "data/table", "data/link", ".hidden", "my data/ü", "logs/KEY"]
# The deeds of a job on its files. The base is b, the key k, and all that the job has read is v.
DEEDS = {
    "create": ('echo "$v" >"$b/out/$k"', "put(f'out/{k}')"),
    "odd name": ('echo "$v" >"$b/.$k ü"', "put(f'.{k} ü')"),
    "folders": ('mkdir -p "$b/$k.d/a" "$b/$k.d/empty"; echo "$v" >"$b/$k.d/a/f"',
                "for d in 'a', 'empty': os.makedirs(f'{b}/{k}.d/{d}', exist_ok=True)\n"
                "put(f'{k}.d/a/f')"),
    "change": ('echo new >"$b/state/$k"', "put(f'state/{k}', text='new')"),
    "replace": ('echo "$v" >"$b/$k.part"; mv "$b/$k.part" "$b/state/$k.last"',
                "put(f'{k}.part'); os.rename(f'{b}/{k}.part', f'{b}/state/{k}.last')"),
    "append": ('echo "$k" >>"$b/logs/$k"', "put(f'logs/{k}', 'a', k)"),
    "rename": ('mv "$b/todo/$k" "$b/done/$k"', "os.rename(f'{b}/todo/{k}', f'{b}/done/{k}')"),
    "remove": ('rm -f "$b/state/$k.old"', "os.remove(f'{b}/state/{k}.old')"),
    "chmod": ('chmod +x "$b/state/$k.sh"', "os.chmod(f'{b}/state/{k}.sh', 0o755)"),
    "link": ('ln -sf "../in/$k" "$b/out/$k.link"',
             "os.path.lexists(f'{b}/out/{k}.link') or os.symlink(f'../in/{k}', "
             "f'{b}/out/{k}.link')"),
    "one name": (f'echo "$k $v" >>"$b/{COMMON}"', f"put('{COMMON}', 'a', k + ' ' + v)")}

# A script that lacks a file goes on with a default, so that nothing but PVM can tell the user.
SHELL = """#!/bin/sh
k=${{1##*/}} b={base} v={version}
get() {{ line=none; [ ! -f "$1" ] || while read -r l; do line=$l; done <"$1"; v=$v,$line; }}
{early}
model=none
[ ! -f "$b/lib/model.sh" ] || . "$b/lib/model.sh"
v=$v,$model,$("$b/lib/tool" 2>/dev/null)
for name in {reads}; do get "$name"; done
{deeds}
{late}
echo "$k $v"
"""
PYTHON = """#!{python} -S
import os, sys
k, b = os.path.basename(sys.argv[1]), {base}
def get(path): return open(path).read().split()[-1] if os.path.isfile(path) else 'none'
def put(name, mode='w', text=None):
    with open(f'{{b}}/{{name}}', mode) as file: file.write((text or v) + '\\n')
{early}
sys.path.insert(0, b + '/lib')
try: from model import model
except ImportError: model = 'none'
v = ','.join(['{version}', model, str(sys.prefix != sys.base_prefix), *map(get, [{reads}])])
{deeds}
{late}
print(k, v)
"""
NEXT = '#!/bin/sh\nk=${1##*/}\necho "$k after $(cat "out/$k")" | tee "out/$k.next"\n'
# The job of key $k notes its host, and whether it sees what no copy has. It may end its daemon.
# Jobs wait until all detached runs are submitted, so a loss or an end never comes before that.
VISIT = """host=${PVM_TMP##*/} sees=
if [ -e .git ] || [ -e big.tmp ]; then sees=all; fi
echo "$k $host $sees" >>"$WITNESS/visits"
while [ -e "$WITNESS/shut" ]; do sleep 0.05; done
if [ -e "$WITNESS/victim-$host" ] && read -r pid <"$WITNESS/victim-$host" &&
    rm "$WITNESS/victim-$host"; then
    kill -9 "$pid"
    exec sleep 1000
fi
"""


class Wrong(AssertionError):
    """The arguments are the kind of fault, and the details."""

    def __str__(self):
        return "\n".join(map(str, self.args))


def is_announced(said, host=None, files=None):
    """Whether one line of standard error names |host|, and one of |files|."""
    def has(line, name):
        return re.search(r"(?<![\w-])%s(?![\w-])" % re.escape(name), line)

    other_news = "controller|standby|no majority|journal|results are kept on|: lost"
    lines = [line for line in said.splitlines() if not re.search(other_news, line)]
    return any((host is None or has(line, host)) and
               (files is None or any(has(line, name) for name in files)) for line in lines)


# ---- trees: {path: Entry} ----

Entry = collections.namedtuple("Entry", "kind content", defaults=[""])
FOLDER = Entry("folder")


def read_tree(top, below=""):
    """Leaves out the run's log and Python's caches, but not numbered copies of a cache."""
    tree = {}
    for found in os.scandir(top / below):
        name = below + found.name
        if found.is_symlink():
            tree[name] = Entry("link", os.readlink(found))
        elif found.is_dir():
            tree.update(read_tree(top, name + "/"))
            if found.name != "__pycache__":
                tree[name] = FOLDER
        elif name != LOG and not name.endswith(".pyc"):
            tree[name] = Entry("program" if found.stat().st_mode & 0o100 else "file",
                               pathlib.Path(found).read_text())
    return tree


def write_tree(top, tree, time=None):
    top.mkdir(parents=True, exist_ok=True)
    for name, (kind, content) in tree.items():
        path = top / name
        if not path.parent.exists():
            path.parent.mkdir(parents=True)
        if kind == "folder":
            path.mkdir(exist_ok=True)
        elif kind == "link":
            path.symlink_to(content)
        else:
            path.write_text(content)
            path.chmod(0o755 if kind == "program" else 0o644)
            if time:
                os.utime(path, (time, time))


def differences(one, other):
    return sorted(name for name in {*one, *other} if one.get(name) != other.get(name))


def stale_names(ours, theirs):
    """A folder gets a slash, or else a name such as `in` would be found in any message. Files that
    only the host has are announced all together."""
    return [name + "/" * (FOLDER in (ours[name], theirs.get(name))) if name in ours
            else "only the host has" for name in differences(ours, theirs)]


def key_of(text):
    found = re.search(r"\bk\d+\b", text)
    return found and found[0]


# ---- drawing ----

class Case:
    def __init__(self, seed, states):
        self.seed = seed
        draw = self.draw = random.Random(seed)
        self.states = {host: draw.choice(states) for host in draw.sample(HOSTS, draw.randint(1, 3))}
        self.below_home = [host for host in self.states if draw.random() < 0.3]
        self.hosts = [*self.states, *[HERE] * (draw.random() < 0.25)]
        self.way = DEAR_WAYS.get(seed % 20, "attached")
        has_own = any(state in OWN for state in self.states.values())
        self.has_copy = draw.random() < 0.15 or (has_own and self.way == "after")
        self.way_out = draw.choice(WAYS_OUT) if draw.random() < 0.2 else None
        self.is_python = draw.random() < 0.15 or self.way_out == "venv"
        self.base = draw.choice(list(BASES))
        self.script = draw.choice(["", "bin/"]) + ("job.py" if self.is_python else "job.sh")
        self.keys = [f"k{number}" for number in range(1, len(self.hosts) + draw.randint(2, 3))]
        self.reads = draw.sample(READS, draw.randint(1, 4))
        self.deeds = draw.sample(list(DEEDS), draw.randint(0, 4))
        if self.way == "after" and "create" not in self.deeds:
            self.deeds.append("create")
        can_lose = len(self.hosts) > 1 and self.way != "after"
        self.lost = draw.choice(list(self.states)) if can_lose and draw.random() < 0.12 else None
        self.run_count = draw.choice([1, 1, 2])
        slots = "1" if self.lost else draw.choice("112")  # a loss must cut no other job short
        self.options = ["-k", "-j", slots, *["--copy"] * self.has_copy]
        self.log = draw.choice(["", "", f"--log {LOG} "])
        self.command = self.draw_command()

    def __str__(self):
        states = ", ".join(f"{host} {state}" for host, state in self.states.items())
        traits = [self.way, self.script, self.base, self.way_out and "out by " + self.way_out,
                  self.has_copy and "--copy", self.lost and self.lost + " is lost",
                  self.run_count > 1 and "twice"]
        return f"seed {self.seed}: {states}; " + ", ".join(filter(None, traits))

    def gets_copy(self, host):
        state = self.states.get(host)
        return state == "lacks" or (state in OWN and self.has_copy)

    def uses_own(self, host):
        return self.states.get(host) in OWN and not self.has_copy

    def draw_command(self):
        path = '"$PWD"/' + self.script if self.way_out == "program" else "./" + self.script
        interpreter = "python3 -S " if self.is_python else "sh "  # -S saves time, but hides a venv
        starts = ["", "", interpreter, "timeout 1000 "]
        words = ("python3 " if self.way_out == "venv" else self.draw.choice(starts)) + path + " {}"
        words += {"argument": ' "$PWD"', "parent": " ../outside"}.get(self.way_out, "")
        if '"' not in words and self.draw.random() < 0.25:
            return shlex.quote(self.draw.choice(["%s && true", "cd . && %s"]) % words)
        return words

    def line(self, is_oracle=False):
        """The user's command. The oracle has no hosts, and stays attached, which costs half."""
        folder = '"$PWD"/in/' if self.way_out == "inputs" else ["", "in/"][self.seed % 2]
        inputs = " ::: " + " ".join(folder + key for key in self.keys)
        exports = {"variable": 'export PROJECT="$PWD"',
                   "venv": 'export VIRTUAL_ENV="$PWD/.venv" PATH="$PWD/.venv/bin:$PATH"'}
        steps = ["set -e", exports.get(self.way_out)]
        hosts = [] if is_oracle else ["--only-hosts", "-S", ",".join(self.hosts)]
        run = " ".join(["pvm run", *hosts, *self.options])
        first, second = self.log + self.command + inputs, "./next.sh" + inputs
        if is_oracle or self.way == "attached":
            steps += [f"{run} {first}", self.way == "after" and f"{run} {second}"]
        else:
            names = ["a", "b"] if self.way == "after" else ["a"]
            force = " --force" if self.lost else ""  # the lost host may have a journal
            steps += [': >"$WITNESS/shut"', f"{run} --detach --name a {first} >&2",
                      self.way == "after" and f"{run} --detach --name b --after a {second} >&2",
                      'rm "$WITNESS/shut"', f"pvm runs {' '.join(names[::-1])} wait >&2",
                      *(f"pvm runs {name} fetch" for name in names),
                      f"pvm runs {' '.join(names)} remove{force} >&2"]
        return "; ".join(filter(None, steps))

    def script_text(self, version):
        """A job that is lost in a copy has done all its deeds. In any other folder it has done
        none, because the next attempt would do them again."""
        shell_base, python_base = (base.replace("UP", "/.." * self.script.count("/"))
                                   for base in BASES[self.base])
        shell_base, python_base = {"argument": ("$2", "sys.argv[2]"), "variable": (
            "$PROJECT", "os.environ['PROJECT']")}.get(self.way_out, (shell_base, python_base))
        argument = {"inputs": 1, "parent": 2}.get(self.way_out)
        if self.is_python:
            form, base = PYTHON, python_base
            reads = [f"f'{{b}}/{name.replace('KEY', '{k}')}'" for name in self.reads]
            reads = ", ".join(reads + [f"sys.argv[{argument}]"] * bool(argument))
            deeds = [DEEDS[deed][1] for deed in self.deeds]
            visit = """if os.system(f'k={k}; . "$WITNESS/visit"'): sys.exit(1)"""
        else:
            form, base = SHELL, shell_base
            reads = [f'"$b/{name.replace("KEY", "$k")}"' for name in self.reads]
            reads = " ".join(reads + [f'"${argument}"'] * bool(argument))
            deeds = [DEEDS[deed][0] for deed in self.deeds]
            visit = '. "$WITNESS/visit"'
        is_late = self.gets_copy(self.lost) and not self.way_out
        return form.format(python=sys.executable, base=base, version=version, reads=reads,
                           deeds="\n".join(deeds), early="" if is_late else visit,
                           late=visit if is_late else "")

    def sources(self, version):
        """The files that the user edits. Versions have one length, but those of Python's module
        do not, since Python's cache goes by size and second."""
        texts = {name.replace("KEY", key): f"{version}-{index}\n" for key in self.keys
                 for index, name in enumerate(READS) if name in self.reads and name != "data/link"}
        texts.update({"data/target": version + "\n", "lib/model.sh": f"model={version}\n",
                      "lib/model.py": f"model = '{version * int(version[1])}'\n"})
        return {**{name: Entry("file", text) for name, text in texts.items()},
                "lib/tool": Entry("program", f"#!/bin/sh\necho {version}\n"),
                self.script: Entry("program", self.script_text(version))}

    def supplies(self):
        """The files that a run uses up."""
        names = {"rename": "todo/%s", "remove": "state/%s.old", "change": "state/%s",
                 "chmod": "state/%s.sh"}
        return {name % key: Entry("file", "old\n") for key in self.keys
                for deed, name in names.items() if deed in self.deeds}

    def project(self):
        texts = {**LEFT_OUT, ".gitignore": "data\nout\nlib/tool\n",
                 **{"in/" + key: key + "\n" for key in self.keys}}
        tree = {**{name: Entry("file", text) for name, text in texts.items()},
                **dict.fromkeys(["out", "done", "logs", "state"], FOLDER),
                "data/link": Entry("link", "target"), "next.sh": Entry("program", NEXT),
                **self.sources("v2"), **self.supplies()}
        if self.way_out == "venv":
            python = os.path.realpath(sys.executable)
            tree[".venv/pyvenv.cfg"] = Entry("file", f"home = {os.path.dirname(python)}\n")
            tree[".venv/bin/python3"] = Entry("link", python)
        return tree

    def own_tree(self, state):
        tree, old = self.project(), self.sources("v1")
        for name in self.draw.sample(list(old), 2) if state == "stale" else []:
            tree[name] = old[name]
            if self.draw.random() < 0.3:
                del tree[name]
        return {} if state == "empty" else tree

    def edit(self, folder):
        """An edited file may be older than before, or as old, as after `cp -p` or `tar x`."""
        new = self.sources("v3")
        for name in self.draw.sample(list(new), self.draw.randint(1, 3)):
            if name != self.script and self.draw.random() < 0.25:
                (folder / name).unlink()
            else:
                time = self.draw.choice([None, None, LONG_AGO - 1000, LONG_AGO])
                write_tree(folder, {name: new[name]}, time)
        write_tree(folder, self.supplies())


# ---- judging ----

Result = collections.namedtuple("Result", "status out said tree visits")


def judge_one_name(case, wanted, got, stayed):
    """Jobs that append to one file do so in any order, or each leaves a numbered copy."""
    def lines(tree, names):
        return sorted(line for name in names if name in tree
                      for line in tree[name].content.splitlines() if key_of(line) not in stayed)

    names = [name for name in got.tree if name.startswith(COMMON)]
    if all(lines(got.tree, [name]) == lines(wanted.tree, [name]) for name in [COMMON, *names]):
        return set()
    if missing := set(lines(wanted.tree, [COMMON])) - set(lines(got.tree, names)):
        raise Wrong("lines of a common file are lost", sorted(missing))
    if not any(map(case.gets_copy, case.states)) or not is_announced(got.said, files=[COMMON]):
        raise Wrong("a common file differs in silence", names)
    return {"announced: several jobs write one name"}


def judge_job(key, host, wanted, got, own):
    """A job that ran in a host's own folder. |own| has the names that differed there before the
    run, and the tree afterwards."""
    stale, tree = own
    outcomes = set()
    if [line for line in got.out if key_of(line) == key] != [
            line for line in wanted.out if key_of(line) == key]:
        if not is_announced(got.said, host, stale):
            raise Wrong("a host's own files give another output in silence", host, stale)
        outcomes.add("announced: a host's own files differ")
    names = [name for name in differences(wanted.tree, got.tree) if key_of(name) == key]
    if names:
        if not is_announced(got.said, host):
            raise Wrong("results stay on a host in silence", host, names)
        if any(tree.get(name) != wanted.tree.get(name) for name in names) and not is_announced(
                got.said, host, stale):
            raise Wrong("results are neither here nor on their host", host, names)
        outcomes.add("announced: results stay on a host")
    return outcomes


def judge(case, wanted, got, owns):
    """Returns the kinds of loud outcome, or raises Wrong."""
    if got.status != 0:
        if not got.said.strip():
            raise Wrong("a failure without a message")
        if case.way_out and any(state != "shares" for state in case.states.values()):
            return {"failed: a path leads out by " + case.way_out}
        if any(stale for stale, _ in owns.values()):
            return {"failed: a host's own files differ"}
        raise Wrong("a failure where success is promised")
    places = {key: host for key, host, *_ in got.visits}  # the last attempt counts
    stayed = {key: host for key, host in places.items() if host in owns}
    if case.way_out == "venv" and any(
            case.gets_copy(host) and is_announced(got.said, host, ["lacks your venv"])
            for host in places.values()):
        return {"announced: a host lacks the venv"}
    if [line for line in got.out if key_of(line) not in stayed] != [
            line for line in wanted.out if key_of(line) not in stayed]:
        raise Wrong("another output with status 0")
    if names := [name for name in differences(wanted.tree, got.tree)
                 if key_of(name) not in stayed and not name.startswith(COMMON)]:
        raise Wrong("other files with status 0", *(
            f"{name}: {got.tree.get(name)}, not {wanted.tree.get(name)}" for name in names[:6]))
    outcomes = judge_one_name(case, wanted, got, stayed)
    for key, host in stayed.items():
        outcomes |= judge_job(key, host, wanted, got, owns[host])
    if sorted(places) != sorted(case.keys) or not set(places.values()) <= set(case.hosts):
        raise Wrong("jobs have not run on the chosen hosts")
    for _, host, *sees in got.visits:
        if case.gets_copy(host) and sees:
            raise Wrong("a job that should run in a copy sees what is left out", host)
        if (case.gets_copy(host) or host in owns) and not is_announced(got.said, host):
            raise Wrong("a host that does not share the folder is not named", host)
    return outcomes


# ---- running ----

class User(Desk):
    def __init__(self, build):
        super().__init__(build)
        self.witness = self.tmp / "site/witness"
        write_tree(self.witness, {"visit": Entry("file", VISIT)})
        self.env.update(WITNESS=str(self.witness), PYTHONUTF8="1")
        self.env.pop("PYTHONDONTWRITEBYTECODE", None)

    def run_in(self, folder, line):
        (self.witness / "visits").write_text("")
        child = self.popen(["bash", "-c", line], cwd=folder, encoding="utf-8", errors="replace")
        try:
            out, said = child.communicate(timeout=pvmtest.STEP_LIMIT_S)
        except subprocess.TimeoutExpired as late:
            os.killpg(child.pid, signal.SIGKILL)
            raise Wrong("a run hangs", line, late.stderr) from None
        finally:
            (self.witness / "shut").unlink(missing_ok=True)
            for name in "ba" if child.returncode != 0 and "--detach" in line else "":
                self.run(["pvm", "runs", name, "remove", "--force"])
        visits = (self.witness / "visits").read_text().replace(self.tmp.name, HERE)
        return Result(child.returncode, out.splitlines(), said, read_tree(folder),
                      [visit.split() for visit in visits.splitlines()])


class Site(User):
    """For each set of hosts there is an area that these share with the user. Each other host has
    a folder of its own in that place."""

    def __init__(self, build):
        super().__init__(build)
        self.script("ssh", fakessh.script(shared=[self.tmp / "site"]).split("\n", 1)[1])
        self.env.update(PVM_RSH=str(self.tmp / "ssh"), PVMHOSTFILE=str(self.tmp / "addresses"))
        (self.tmp / "addresses").write_text(fakessh.host_lines(HOSTS, "&"))
        mounts = {host: [] for host in HOSTS}
        for sharers in itertools.chain(*(itertools.combinations(HOSTS, n) for n in range(4))):
            area = self.area(sharers)
            (self.tmp / area).mkdir()
            for host in set(HOSTS) - set(sharers):
                (self.tmp / host / area).mkdir(parents=True)
                mounts[host].append(f'mount --bind "$PVM_TMP/{area}" "$top/{area}"')
        for host, lines in mounts.items():
            (self.tmp / f"{host}.env").write_text("setup=%s\n" % shlex.quote("\n".join(lines)))

    @staticmethod
    def area(sharers):
        """The path has no name of a host, which is_announced() would find in a message."""
        return "site/area" + "".join(str(HOSTS.index(host)) for host in sorted(sharers))

    def restore_hosts(self):
        for path in self.witness.glob("victim-*"):
            path.unlink()

        def is_whole():
            missing = set(HOSTS) - (set(self.host_names()) & set(self.daemons()))
            if missing:
                self.add(*missing)
            return not missing
        pvmtest.wait_until(is_whole, "all hosts are back")


def play(site, alone, case, counts, is_shown):
    place = site.area(host for host, state in case.states.items() if state == "shares")
    place += f"/w{case.seed}/" + case.draw.choice(["project", "my project"])
    folder, twin = site.tmp / place, alone.tmp / "twin/project"
    own_folders = {host: site.tmp / host / ("home" if host in case.below_home else "") / place
                   for host, state in case.states.items() if state in OWN}
    trees = {own: case.own_tree(case.states[host]) for host, own in own_folders.items()}
    line = case.line()
    try:
        for top, tree in {folder: case.project(), twin: {}, **trees}.items():
            write_tree(top, tree, LONG_AGO)
            (top.parent / "outside").write_text("outside\n")
        if case.lost:
            (site.witness / f"victim-{case.lost}").write_text("%d\n" % site.daemons()[case.lost])
        for number in range(1, case.run_count + 1):
            if number > 1:
                case.edit(folder)
            before = read_tree(folder)
            shutil.rmtree(twin)
            write_tree(twin, before)
            wanted = alone.run_in(twin, case.line(is_oracle=True))
            assert wanted.status == 0 and len(wanted.out) >= len(case.keys), ("oracle", wanted)
            stale = {host: stale_names(before, read_tree(own))
                     for host, own in own_folders.items() if case.uses_own(host)}
            for host in stale.keys() & case.below_home if case.way_out else []:
                stale[host].append(str(folder))  # the host has nothing at that path
            got = site.run_in(folder, line)
            story = (f"run {number}: {line}", f"status {got.status}", f"hosts {got.visits}",
                     f"wanted {wanted.out}", f"output {got.out}", got.said[:2000])
            if is_shown:
                note(before[case.script].content, " ".join(sorted(before)), *story)
            try:
                counts.update(judge(case, wanted, got, {
                    host: (names, read_tree(own_folders[host])) for host, names in stale.items()
                }) or ["equal"])
            except Wrong as wrong:
                counts["WRONG: " + wrong.args[0]] += 1
                raise Wrong(*wrong.args, *story) from None
            if any(case.gets_copy(host) for _, host, *_ in got.visits):
                counts["(runs with jobs in a copy)"] += 1
        if case.lost and not (site.witness / f"victim-{case.lost}").exists():
            counts["(hosts lost)"] += 1
    finally:
        if case.lost:
            site.restore_hosts()
        for top in folder, twin, *trees:
            shutil.rmtree(top.parent, ignore_errors=True)


def note(*texts):
    for line in "\n".join(texts).splitlines():
        print("# " + line)


def main():
    pvmtest.end_on_signals()
    build, tap = pvmtest.require_build(), pvmtest.Tap()
    if not fakessh.has_namespaces():
        pvmtest.skip_all("no user namespaces")
    first, count = map(int, sys.argv[1:3] or (0, pvmtest.size(8, 100, 1000)))
    states, counts = sys.argv[3:], collections.Counter()
    if not set(states) <= set(STATES):
        sys.exit("the states are " + ", ".join(dict.fromkeys(STATES)))
    with Site(build) as site, User(build) as alone:
        alone.start()
        site.start()
        site.sh("pvm add " + " ".join(HOSTS))
        for seed in range(first, first + count):
            case, failed = Case(seed, states or STATES), tap.failed
            with tap.story(str(case)):
                play(site, alone, case, counts, count == 1)
            if tap.failed > failed:
                note(f"  to repeat: PVM_TEST_BUILD={build.folder} " +
                     shlex.join([sys.argv[0], str(seed), "1", *states]))
        site.halt()
        alone.halt()
    note(*(f"{number:5} {kind}" for kind, number in sorted(counts.items())))
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
