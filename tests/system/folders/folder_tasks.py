# SPDX-License-Identifier: BSD-3-Clause
"""The cases of test_drawn_folders.py with `tasks` or an `executor`, and their judge.

Each key is a task of `pvm -np`, or a call. They run on all hosts, and those of one host share a
copy. The oracle and the contract are those of `pvm run`. But a host that is lost keeps the files of
its finished work, and the end must fail and name their place."""
import shlex
import sys

import folder_judge as rules
from folder_drawing import Case
from folder_judge import Wrong
from folder_case import COMMON, HERE, HOSTS, TMPFS_HOST, Entry, differences, key_of, read_tree

WAYS = "tasks", "executor"
COPIES = "pvm-work/copies"  # below the home; the site mounts the host's TMPDIR there
HAZARDS = [None, "lost", None, "open", "lost", None, "cleaner", None, "lost", None, "full host"]
# Each host gets a call of its own first.
CALLS = """import subprocess, sys, pvm
def call(key):
    return subprocess.check_output([*sys.argv[2:], key], text=True)
with pvm.Executor(4, hosts=HOSTS, copy_folder=True) as ex:
    places = [ex.options(host=host) for host in HOSTS]
    keys = sys.argv[1].split()
    futures = [place.submit(call, key) for place, key in zip(places + [ex] * 9, keys)]
    for key, future in zip(keys, futures):
        is_lost = isinstance(future.exception(), pvm.HostLost)
        print((ex.submit(call, key) if is_lost else future).result(), end="")
""".replace("HOSTS", repr(HOSTS))


class TaskCase(Case):
    def __init__(self, way, *arguments):
        self.task_way = way
        super().__init__(*arguments)
        self.log = ""

    def draw_hosts(self, states):
        self.way, self.hazard = self.task_way, HAZARDS[self.seed % len(HAZARDS)]
        self.states = {host: self.draw.choice(states) for host in HOSTS}
        self.target = TMPFS_HOST if self.hazard == "full host" else self.draw.choice(HOSTS)
        if self.hazard and self.states[self.target] == "shares":
            self.states[self.target] = "lacks"
        self.below_home = [host for host in HOSTS if self.draw.random() < 0.3]
        self.hosts = [*HOSTS, HERE]

    def draw_program(self):
        """A program that a script starts travels only in the folder. No path leads out."""
        self.layout = self.draw.choice([None, None, "inside"])
        self.habit = self.way_out = None

    def draw_command(self):
        return "./sim " * bool(self.layout) + "./" + self.script

    def line(self, is_oracle=False):
        if is_oracle:
            command = f"for k in {' '.join(self.keys)}; do {self.command} $k; done"
        elif self.way == "tasks":
            command = (f"set -o pipefail; pvm --copy-folder -K0 -np {len(self.keys)} "
                       f"sh -c '{self.command} k$((PVM_INDEX + 1))' | sort")
        else:
            command = shlex.join([sys.executable, "-c", CALLS, " ".join(self.keys)])
            command += " " + self.command
        return "set -e; " + command

    def witness(self, is_oracle=False):
        """A host is lost in its first work, or in its second if it gets one."""
        files = super().witness(is_oracle)
        if self.hazard == "lost" and self.seed % 2 and not self.turn and not is_oracle:
            again = f'[ $(grep -c "^begins .* {self.target}" "$WITNESS/events") -gt 1 ] && once;'
            files["end"] = Entry("file", files["end"].content.replace("once;", again))
        return files


def tree_left_on(site, trial, host):
    """Reads the copy that the end has named."""
    place = trial.expect(rf"{host} is lost, .* stay in (.*?) until `pvm clean --force`",
                         "a failure with another message")[1]
    return read_tree(site / f"site/witness/tmp-{host}" / place.split(COPIES + "/")[1])


def check_others(trial, host):
    """All other hosts have brought back their files, and |host| has taken no name."""
    keys = trial.keys_where(lambda place: place == host)
    trial.written -= keys
    rules.check_new_contents(trial)
    if taken := [name for name in differences(trial.before, trial.got.tree) if key_of(name) in keys
                 and name in trial.before]:
        raise Wrong("a lost or damaged copy has changed a file", *taken[:6])
    return keys


def judge_shared(trial):
    """pvm-mpirun(1): the run "fails if one host changes a path that another uses in any way"."""
    rules.check_strangers(trial)
    return {"failed: several hosts have written a file"}


def judge(site, case, before, wanted, got):
    """Returns the kinds of loud outcome, or raises Wrong. All copies lie below |site|."""
    trial = rules.Trial(case, before, wanted, got)
    rules.check_old_contents(trial)
    written = set(trial.written)
    is_shared = COMMON in trial.changes and f"--per-host '{COMMON}'" in got.said
    if got.status != 0 and is_shared and not trial.events("cleaned"):
        return judge_shared(trial)
    if got.status == 0:
        # pvm-files(7): a call with a bad verdict "runs elsewhere, and that host gets no more work".
        if (trial.events("cleaned") and case.way != "executor") or case.hazard == "full host":
            raise Wrong("a damaged or missing copy is no failure")
        rules.check_new_contents(trial)
        rules.check_strangers(trial)
        return rules.judge_whole_run(trial)
    if case.hazard == "full host":
        trial.expect(f"{TMPFS_HOST} gets no copy of this directory: {rules.NO_ROOM}",
                     "a failure with another message")
        if trial.places or got.tree != before:
            raise Wrong("a start that is refused has done something")
        return {"failed: a host has no room"}
    if trial.events("cleaned"):
        trial.expect(f"{case.target}: a cleaner has removed files", "a cleaner is not announced")
        check_others(trial, case.target)
        return {"failed: a cleaner"}
    if case.way == "executor" and case.open_names and trial.says("has the file of that name open"):
        rules.check_strangers(trial)
        return {"failed: a call has changed an open file"}
    if case.hazard != "lost" or not trial.events("struck"):
        raise Wrong("an unexpected failure")
    keys = written & check_others(trial, case.target)
    rules.check_strangers(trial)
    left = tree_left_on(site, trial, case.target)
    if lost := [name for name in trial.changes if key_of(name) in keys and
                left.get(name) != wanted.tree.get(name)]:
        raise Wrong("a lost host's files are not in the place that is named", *lost[:6])
    if case.way == "executor" and got.out != wanted.out:
        raise Wrong("another output")
    return {"failed: a host was lost with its files"}
