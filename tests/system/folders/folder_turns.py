# SPDX-License-Identifier: BSD-3-Clause
"""The cases of test_drawn_folders.py in which the folder must follow the work.

    late     a host joins when the work has begun. Below `pvm -np` a task adds it, and spawns all.
    lost     as that hazard
    restart  `pvm run` resumes from its log; a team loses a host, and restarts from its checkpoint
    nodes    the hosts of NODES are login hosts, each with a compute node; one may be lost"""
import shlex

import fakessh
import mppbed
from folder_case import HERE, HOSTS, LOG, Entry
from folder_drawing import LOSE, TOOLS, Case
from folder_tasks import COPIES, TaskCase

TURNS = ["late", "restart", "lost", "nodes"]
# The node of south does not see the copies of its login host.
NODES = {"north": ":", "south": f'mount -t tmpfs none "$HOME/{COPIES}"'}
# After the restart each member prints what another has written before it.
STEP = """case $FIRST_STEP$STEP in
00) {command} k$((PVM_INDEX + 1)) >said.k$((PVM_INDEX + 1));;
01) [ $host = {target} ] || exit 0
    [ -e "$WITNESS/saved/pvm.checkpoint" ] && once || exit 75
    {lose};;
11) cat said.k$(((PVM_INDEX + 1) % PVM_COUNT + 1));;
esac
"""


def login_with_node(host):
    """A line for the login of |host|."""
    node = shlex.join(fakessh.in_namespaces("m", NODES[host]))
    variables = {**mppbed.environment("far", size=1, fabric="off"),
                 "PVM_LOAD": f'f() {{ shift 2; exec {node} "$@"; }}; f'}
    return shlex.join(["export", *(f"{name}={value}" for name, value in variables.items())])


class Turning:
    def draw_hosts(self, states):
        draw = self.draw
        self.turn = TURNS[self.seed % len(TURNS)]
        self.way = getattr(self, "task_way", "attached")
        is_lost = self.turn == "lost" or (self.turn == "nodes" and draw.random() < 0.25)
        self.hazard = "lost" if is_lost else None
        self.states = {host: draw.choice(states) for host in HOSTS}
        self.target = "north" if self.turn == "nodes" else draw.choice(HOSTS)
        if self.states[self.target] == "shares":
            self.states[self.target] = "lacks"
        self.below_home = [host for host in HOSTS if draw.random() < 0.3]
        self.hosts = [*HOSTS, HERE]

    def __str__(self):
        return f"{super().__str__()}; {self.turn} {self.target}"


class RunTurn(Turning, Case):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.run_count = 1

    def draw_program(self):
        self.way_out = None
        super().draw_program()

    def line(self, is_oracle=False):
        """A late host gets the input that is left for it, while the others linger."""
        start = super().line(is_oracle=True).split("pvm run")[0]
        run = "pvm run -kj1 --copy-folder"
        first, rest = " ".join(self.keys[:3]), " ".join(self.keys[3:])
        if self.turn == "late" and not is_oracle:
            return (f"{start}{{ printf '%s\\n' {first}; linger 'told begins'; pvm add "
                    f"{self.target} >&2; printf '%s\\n' {rest}; }} | {run} {self.command}")
        if self.turn == "restart" and not is_oracle:
            run += f" --resume --log {LOG}"
            start += f"{run} {self.command} ::: {first}; "
        return f"{start}{run} {self.command} ::: {first} {rest}"

    def witness(self, is_oracle=False):
        files = super().witness(is_oracle)
        if self.turn != "restart" and not is_oracle:
            wait = f"""\nlinger 'told "begins .* {self.target}"'"""
            files["begin"] = Entry("file", files["begin"].content + wait)
        return files


class TaskTurn(Turning, TaskCase):
    def __init__(self, team, *arguments):
        super().__init__("tasks", *arguments)
        self.team, self.run_count = team, 1

    def line(self, is_oracle=False):
        if self.turn == "restart" and is_oracle:
            return super().line(is_oracle).replace("$k; done", "$k | tee said.$k; done")
        if self.turn == "restart":
            return ('rm -rf "$WITNESS/saved"; set -o pipefail; pvm --copy-folder --restart '
                    f'--checkpoint "$WITNESS/saved" -np {len(self.keys)} {self.team} 2 '
                    """'. "$WITNESS/step"' | sort""")
        if self.turn == "late" and not is_oracle:
            return ("""pvm --copy-folder -np 1 sh -c '. "$WITNESS/spawns"' >&2 && """
                    'sort "$WITNESS/out"')
        return super().line(is_oracle)

    def witness(self, is_oracle=False):
        early = [".", *(host for host in HOSTS if host != self.target)]
        spawns = [f'pvm spawn -{host} /bin/sh "$WITNESS/child" {key}'
                  for key, host in zip(self.keys, early + [self.target] * 9)]
        spawns.insert(len(early), f"pvm add {self.target}")
        texts = {"step": TOOLS + STEP.format(command=self.command, target=self.target, lose=LOSE),
                 "spawns": "\n".join(spawns), "out": "",
                 "child": f'{self.command} $1 >>"$WITNESS/out"'}
        return {**super().witness(is_oracle),
                **{name: Entry("file", text) for name, text in texts.items()}}
