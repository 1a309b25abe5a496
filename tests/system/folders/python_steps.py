# SPDX-License-Identifier: BSD-3-Clause
"""python_steps.py SEED...: the client of test_python_folders.py, which runs and judges its cases.

A case has a drawn folder, and steps with a sync between them. A step is some lines of sh, each of
which reads a few files and changes others. A case uses each of the WAYS. The oracle runs the
same lines one after the other in a twin of the folder.

- Outputs and files equal the oracle's, without a warning. If a host is lost with the changes of a
  task, there is an error.
- If a sync is left out, a line may instead raise an error that names sync_folder() or the file. The
  case ends there. Such cases spawn no tasks, whose files move only at a sync.
- Nothing is destroyed: each file of the user's folder that a copy replaces is kept. A lost host's
  files lie where the error says."""
import collections
import logging.handlers
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import traceback

import pvm
from folder_case import FOLDER, REPLACED, Entry, differences, read_tree, write_tree
from pvm._base import _session
from pvm._base._folder import lies_in
from waiting import wait_until

HAZARDS = [None, "late", "lost writer", "no sync", "node", "lost reader", None, "no sync"]
WAYS = ["call", "actor", "task", "nested"]
NAMES = ["a", "b.csv", "my notes", "größe", ".hidden", "in/1", "in/2", "in/deep/3", "out/x", "-n"]
CHANGES = ["echo {word} >{name}", "echo {word} >>{name}", "rm -f {name}", ": >{name}",
           "touch {name}; mv {name} {word}", "touch {name}; chmod +x {name}",
           "mkdir -p {word}/empty; echo {word} >{word}/new", "ln -s {name} {word}",
           "rm -f {name}; mkdir {name}; echo {word} >{name}/part",
           "echo {word} >{word}; mv {word} {name}", "echo {word} >{word}; rm {word}"]
Line = collections.namedtuple("Line", "way host text name word reads", defaults=["", "", ()])
REFUSAL = r"sync_folder\(\)|has also written|per_host="
HOME = pathlib.Path.home()


def shell(text):
    return subprocess.getoutput(text)


class Shell:
    def run(self, text):
        return shell(text)


def nested(host, text):
    with pvm.Executor(1) as inner:
        return inner.options(host=host).submit(shell, text).result()


def spawned(host, text, wanted):
    """The task's status tells whether it has printed what is wanted."""
    task, = pvm.spawn("/bin/sh", "-c", '[ "$(sh -c "$0" 2>&1)" = "$1" ]', text, wanted, where=host)
    wait_until(lambda: task.ended and task.ended.how != "unknown", "the task has ended")
    return wanted if task.ended.how == "exit 0" else task.ended.how


def host_names():
    return [host.name for host in pvm.hosts()]


def users_part(tree):
    return {name: entry for name, entry in tree.items() if not name.startswith(REPLACED)}


class Case:
    def __init__(self, seed):
        self.draw = draw = random.Random(seed)
        self.hazard, self.same_path = HAZARDS[seed % len(HAZARDS)], draw.random() < 0.3
        self.here, self.target = pvm.me().host, "gate" if self.hazard == "node" else "south"
        self.folder = HOME / f"cases/{seed}" / draw.choice(["project", "my project"])
        self.twin = self.folder.with_name("twin")
        self.own = pathlib.Path(f"{HOME}/north{self.folder}")  # north has it at that path
        self.kept = set()  # the contents that copies have replaced
        self.left_out = 0  # syncs
        tree = {name: Entry("file", f"first {name}\n") for name in draw.sample(NAMES, 7)}
        for top in self.folder, self.twin:
            write_tree(top, tree | dict.fromkeys(["in", "in/deep", "out"], FOLDER))
        self.stale = draw.choice([{}, dict.fromkeys(NAMES[:5], Entry("file", "stale\n"))])
        if self.stale:
            write_tree(self.own, self.stale)

    def draw_lines(self, places):
        """No line reads or changes a file that another one changes."""
        names = self.draw.sample(NAMES, len(NAMES))
        top = f"{self.folder}/" if self.same_path else "./"
        lines = []
        for (way, host), name in zip(places, names):
            quoted = shlex.quote("./" + name)
            read = shlex.join(top + each for each in names[len(places):])
            form, word = self.draw.choice(CHANGES), f"w{self.draw.getrandbits(32):08x}"
            change = form.format(name=quoted, word=word)
            text = f"cat {read} 2>&-; [ ! -d {quoted} ] || rm -r {quoted}; {change}"
            lines.append(Line(way, host, text, name, word, names[len(places):]))
        return lines

    def ask_oracle(self, line):
        print(*line[:3])
        before, ours = read_tree(self.twin), read_tree(self.folder)
        output = shell(f"cd {self.twin}; " + line.text.replace(f"{self.folder}/", "./"))
        if line.host == self.here:  # it overwrites or renames the user's file itself
            self.kept = {each for each in self.kept if not lies_in(each[0], line.name)}
        for name in differences(before, read_tree(self.twin)):
            if line.host != self.here and ours.get(name, FOLDER) != FOLDER:
                self.kept.add((name, ours[name].content))
        return output

    def begin(self, ex, line, wanted):
        """Returns what waits for the output."""
        if line.way == "call":
            return ex.options(host=line.host).submit(shell, line.text).result
        if line.way == "actor":
            return pvm.actor(Shell, host=line.host).run(line.text).result
        if line.way == "nested":
            return ex.options(host="north").submit(nested, line.host, line.text).result
        if line.way == "task" and self.draw.random() < 0.5:
            return ex.options(host="north").submit(spawned, line.host, line.text, wanted).result
        return lambda: (spawned(line.host, line.text, wanted) if line.way == "task" else
                        shell(line.text))

    def step(self, ex, lines):
        wanted = list(map(self.ask_oracle, lines))
        waits = [self.begin(ex, *pair) for pair in zip(lines, wanted)]
        for line, wait, output in zip(lines, waits, wanted):
            assert (got := wait()) == output, (line, got, output)

    def compare(self):
        tree = read_tree(self.folder)
        found = {(origin, entry.content) for name, entry in tree.items() for origin, _ in self.kept
                 if origin in re.sub(r"\.earlier\d+", "", name)}
        found |= {(name, old) for name, old in self.kept  # an append replaces nothing
                  if name in tree and tree[name].content.startswith(old)}
        assert self.kept <= found, ("destroyed", self.kept - found)
        self.kept = set()
        assert not (wrong := differences(users_part(tree), read_tree(self.twin))), wrong

    def lose_target(self, ex):
        """After a sync. The last work there writes a file, or only reads."""
        writes = self.hazard == "lost writer"
        way = self.draw.choice(WAYS if writes else ["call", "actor", "nested"])
        if writes and way != "task":
            shell(f"echo only >{shlex.quote(str(self.twin))}/last")
        line = Line(way, "south", "echo only >last" if writes else "ls >/dev/null")
        assert self.begin(ex, line, "")() == ""
        tid, = [host.hi_tid for host in _session.host_table() if host.hi_name == "south"]
        os.kill(_session.inquire("host", tid)[0]["pid"], signal.SIGKILL)
        wait_until(lambda: "south" not in host_names(), "south is lost")
        try:
            self.draw.choice([ex.sync_folder, ex.shutdown])()
        except pvm.Error as error:
            assert way == "task", error
            place = re.search(r"south .* in (/.*?) until", str(error))[1]
            assert pathlib.Path(place, "last").read_text() == "only\n"
        else:
            assert way != "task", "files are lost in silence"

    def work(self, ex):
        draw, hosts = self.draw, ["north", self.target]
        ways = [way if way != "task" or self.hazard != "no sync" else "call"
                for way in draw.sample(WAYS, len(WAYS))]
        for number in range(3):
            places = [("call", draw.choice(["north", self.here]))]
            if number == 1 and self.hazard == "late":
                pvm.add_hosts("south")
            if number:
                places += [(ways.pop(), host) for host in hosts]
            self.step(ex, self.draw_lines(places))
            self.sync(ex)
            if draw.random() < 0.5:
                self.step(ex, self.draw_lines([("client", self.here)]))
                self.sync(ex)
        if self.hazard in ("lost writer", "lost reader"):
            self.lose_target(ex)

    def sync(self, ex):
        if self.hazard == "no sync" and self.draw.random() < 0.4:
            self.left_out += 1
            return
        print("sync")
        ex.sync_folder()
        self.compare()

    def set_hosts(self):
        wanted = {self.here, "north"} | (set() if self.hazard == "late" else {self.target})
        for name in set(host_names()) - wanted:
            pvm.delete_hosts(name)
        for name in wanted - set(host_names()):
            pvm.add_hosts(name + " slurm=6" * (name == "gate"))

    def misses_file_of_host(self, said):
        """pvm-files(7): the verdict is bad if a program misses a file that "only the host's own
        version of your directory has"."""
        found = re.search("looked for (.*), which only the directory of that name on north ", said)
        return found and found[1] in self.stale and not os.path.lexists(found[1])

    def has_placeholder(self):
        """pvm-files(7): north has one for the same path, until its own processes end."""
        return any(os.path.lexists(path) and not os.access(path, os.X_OK)
                   for path in [*reversed(self.own.parents), self.own])

    def play(self, warnings):
        """Returns the kind of outcome."""
        os.chdir(self.folder)
        self.set_hosts()
        is_refused = False
        try:
            with pvm.Executor(3, copy_folder=True, same_path=self.same_path) as ex:
                self.work(ex)
            self.compare()
        except pvm.Error as error:
            is_refused = bool(self.left_out and re.search(REFUSAL, str(error)) or
                              self.misses_file_of_host(str(error)))
            assert is_refused, error
        told = [record.getMessage() for record in warnings.buffer]
        assert is_refused or not told, told
        wait_until(lambda: not self.has_placeholder(), "north has removed its placeholder")
        assert (read_tree(self.own) if self.own.exists() else {}) == self.stale
        os.chdir(HOME)
        shutil.rmtree(self.folder.parent)
        return f"{self.hazard or 'plain'}: " + ("refused" if is_refused else "equal")


def main():
    logging.getLogger("pvm").addHandler(warnings := logging.handlers.BufferingHandler(1000))
    for seed in sorted(map(int, sys.argv[1:]), key=lambda seed: seed % len(HAZARDS)):
        case = Case(seed)
        print("seed", seed, case.hazard, "with the same path" * case.same_path)
        warnings.flush()
        try:
            print("outcome", case.play(warnings))
        except (AssertionError, pvm.Error):
            traceback.print_exc()


if __name__ == "__main__":
    main()
