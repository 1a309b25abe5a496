# SPDX-License-Identifier: BSD-3-Clause
"""Draws a case of test_drawn_folders.py: hosts, a project, a command, and at most one hazard.

    lost        a job ends the daemon of its host
    cleaner     a job's host deletes the old files of its TMPDIR, before or after the job's work
    night       the same happens between two jobs
    open        a process here holds files open that jobs read, change or remove
    redirect    jobs here and in a copy append to one file by `>>`
    cancel      the user cancels the run while jobs have written their files and go on
    full host   a host has no room for a copy
    tight host  a host has room for fewer copies than it has slots
    full here   the user's disk has no room for all results"""
import os
import random
import shlex
import subprocess
import sys
import time

from folder_case import (COMMON, FOLDER, HERE, HOSTS, LOG, OWN, TABLE, TMPFS_HOST, Entry,
                         Setting, read_content, write_tree)

OF_WITNESS = '--per-host "$WITNESS"'  # it changes while jobs read it
STATES = ["lacks"] * 6 + ["shares"] * 2 + list(OWN)
# These two go round with the seed, so that each row of seeds has its share of them.
DEAR_WAYS = {1: "detached", 6: "after", 12: "detached"}  # among 20 seeds
HAZARDS = ["cleaner", "cancel", "open", "redirect", None, "full here", None, "lost", "tight host",
           "full host", "night", "cancel", None, "cleaner", None, None, None, None, None]
LEFT_OUT = {".git/HEAD": "ref\n", "big.tmp": "ignored\n", ".pvmignore": "big.tmp\n.git\n"}
LONG_AGO, DAY_S = 1_600_000_000, 86400
BALLAST_BYTES, LARGE_BYTES = 1 << 20, 1 << 16  # of a project; of a job's result

# The ways of a script to its folder, in the shell and in Python. UP leads there from the script.
BASES = {"relative": (".", "'.'"),
         "beside": ('$(dirname "$0")UP', "os.path.dirname(os.path.abspath(__file__)) + 'UP'"),
         "PWD": ("$PWD", "os.environ['PWD']")}
# These lead out of a copy, so a host that gets a copy may be refused.
WAYS_OUT = ["argument", "variable", "program", "inputs", "parent", "venv"]
# A job reads these below its base. Its key stands for KEY.
READS = ["settings", "in/KEY", "data/table", "data/link", ".hidden", "my data/ü", "logs/KEY"]
# The deeds of a job on its files. The base is b, the key k, and all that the job has read is v.
# The number of the run is r.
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
    "one name": (f'echo "$k $v $r" >>"$b/{COMMON}"', f"put('{COMMON}', 'a', f'{{k}} {{v}} {{r}}')"),
    "equal": ('echo "$r" >"$b/$k.new"; mv "$b/$k.new" "$b/index"',
              "put(f'{k}.new', text=r); os.rename(f'{b}/{k}.new', f'{b}/index')"),
    "venv": ('mkdir -p "$b/$k.env"; echo "home = /usr/bin" >"$b/$k.env/pyvenv.cfg"',
             "os.makedirs(f'{b}/{k}.env', exist_ok=True)\n"
             "put(f'{k}.env/pyvenv.cfg', text='home = /usr/bin')"),
    "large": (f'printf "%{LARGE_BYTES}s\\n" "$v $r" >"$b/state/$k.big"',
              f"put(f'state/{{k}}.big', text=(v + r).rjust({LARGE_BYTES}))")}
# The file that a deed needs, and uses up.
SUPPLIES = {"change": "state/%s", "replace": "state/%s.last", "rename": "todo/%s",
            "remove": "state/%s.old", "chmod": "state/%s.sh", "large": "state/%s.big"}

# A script that lacks a file goes on with a default, so that nothing but PVM can tell the user.
SHELL = """#!/bin/sh
k=${{1##*/}} b={base} v={version}$BUILD r=$ROUND
get() {{ line=none; [ ! -f "$1" ] || while read -r l; do line=$l; done <"$1"; v=$v,$line; }}
. "$WITNESS/begin"
model=none
[ ! -f "$b/lib/model.sh" ] || . "$b/lib/model.sh"
v=$v,$model,$("$b/lib/tool" 2>/dev/null)
for name in {reads}; do get "$name"; done
{deeds}
. "$WITNESS/end"
echo "$k $v $r"
"""
PYTHON = """#!{python} -S
import os, sys
k, b, r = os.path.basename(sys.argv[1]), {base}, os.environ['ROUND']
def get(path): return open(path).read().split()[-1] if os.path.isfile(path) else 'none'
def put(name, mode='w', text=None):
    with open(f'{{b}}/{{name}}', mode) as file: file.write((text or v) + '\\n')
def visit(name): os.system(f'k={{k}}; . "$WITNESS/{{name}}"') and sys.exit(1)
visit('begin')
sys.path.insert(0, b + '/lib')
try: from model import model
except ImportError: model = 'none'
v = ','.join(['{version}' + os.getenv('BUILD', ''), model, str(sys.prefix != sys.base_prefix),
              *map(get, [{reads}])])
{deeds}
visit('end')
print(k, v, r)
"""
NEXT = """#!/bin/sh
k=${1##*/}.next
. "$WITNESS/begin"
echo "$k $(cat "out/${1##*/}")" | tee "out/$k"
. "$WITNESS/end"
"""

# ---- the witness: jobs and the user's shell read these lines, and write the Events ----

# Which host gets a job is up to the run. So `linger` gives a hazard its chance, and then goes on.
TOOLS = """host=${PVM_TMP##*/}
tell() { echo "$1 ${2-$k} $host" >>"$WITNESS/events"; }
told() { grep -q "^$1" "$WITNESS/events"; }
once() { mkdir "$WITNESS/once" 2>/dev/null; }
linger() { n=0; until eval "$1" || [ $((n += 1)) -gt 60 ]; do sleep 0.05; done; }
"""
# Jobs wait until all detached runs are submitted, so a loss or an end never comes before that.
BEGIN = """tell begins
if [ -e .git ] || [ -e big.tmp ]; then tell sees; fi
while [ -e "$WITNESS/shut" ]; do sleep 0.05; done
"""
END = "tell written\n"
LOSE = 'read -r pid <"$WITNESS/daemon"; kill -9 "$pid"; exec sleep 1000'
CLEAN = '[ -z "$(find "$WITNESS/tmp-%s/" ! -type d -mtime +%d -delete -print)" ] || tell cleaned -'
# All that a job starts is watched, so it only calls the cleaner, which runs beside the command.
CALL_CLEANER = 'tell calls -; until told swept; do sleep 0.02; done'
CLEANER = "host=%s; until told calls; do sleep 0.02; done; %s; tell swept -\n"
# A job here has its redirect open until the file of another job has come back.
AWAIT_TABLE = (f"""linger '! [ {TABLE} -ef /dev/stdout ] || """
               f"""[ -n "$(find . -name "{TABLE}.*" -cnewer "$WITNESS/begin")" ]'""")

# ---- compiled programs ----

# `sim COMMAND` runs the command with its own version and that of its library in BUILD.
SIM = """#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
const char *model(void);
int main(int count, char **words)
{
    char build[32];
    snprintf(build, sizeof(build), "+sim-@@@@+%s", model());
    setenv("BUILD", build, 1);
    execvp(words[1], words + 1);
    return 127;
}
"""
MODEL = 'const char *model(void) { return "model-@@@@"; }\n'
# The program, its library, and the user's way to them. The program also looks in $ORIGIN/lib.
LAYOUTS = {
    "inside": ("sim", "lib/libmodel.so", None),
    "inside by a variable": ("sim", "libs/libmodel.so",
                             'LD_LIBRARY_PATH="$PWD/libs:$LD_LIBRARY_PATH"'),
    "with its library outside": ("sim", "../libs/libmodel.so",
                                 'LD_LIBRARY_PATH="${PWD%/*}/libs:$LD_LIBRARY_PATH"'),
    "outside": ("../tools/sim", "../tools/lib/libmodel.so", 'PATH="${PWD%/*}/tools:$PATH"')}


def compile_programs(folder):
    """Returns the content of the program and of its library, with a mark for the version."""
    for source, words in [(MODEL, "-shared -fPIC -o libmodel.so"),
                          (SIM, "-o sim -L. -lmodel -Wl,-rpath,$ORIGIN/lib")]:
        subprocess.run(["cc", "-xc", "-", "-Wl,--build-id=none", *words.split()], input=source,
                       cwd=folder, text=True, check=True)
    return [read_content(folder / name) for name in ("sim", "libmodel.so")]


def files(texts):
    return {name: Entry("file", text) for name, text in texts.items()}


class Case(Setting):
    def __init__(self, seed, states, programs):
        """|programs| is the result of compile_programs()."""
        self.seed, self.programs = seed, programs
        draw = self.draw = random.Random(seed)
        self.way = DEAR_WAYS.get(seed % 20, "attached")
        self.draw_hosts(states)
        self.keys = [f"k{number}" for number in range(1, len(self.hosts) + draw.randint(2, 3))]
        is_plain = self.hazard in (None, "lost")
        self.way_out = draw.choice(WAYS_OUT) if is_plain and draw.random() < 0.3 else None
        self.draw_program()
        self.has_copy = draw.random() < 0.15
        self.is_python = draw.random() < 0.15 or self.way_out == "venv"
        self.base = draw.choice(list(BASES))
        self.script = draw.choice(["", "bin/"]) + ("job.py" if self.is_python else "job.sh")
        self.reads = draw.sample(READS, draw.randint(1, 4))
        self.draw_deeds()
        self.run_count = draw.choice([1, 1, 2])
        # A loss must cut no other job short.
        slots = {"lost": "1", "redirect": "1", "tight host": "4"}.get(self.hazard)
        self.options = ["-j", slots or draw.choice("112"), *["--copy"] * self.has_copy, OF_WITNESS,
                        *["-k"] * (self.hazard != "redirect")]
        self.log = draw.choice(["", "", f"--log {LOG} "])
        self.command = self.draw_command()
        self.cleaning = CLEAN % (self.target, draw.choice([7, 30, 1000]))
        self.has_cleaner_first = draw.random() < 0.5
        self.spared_key = draw.choice(["k0", "k1"])  # its job ends before a cancel
        self.room_bytes = {"full host": draw.choice([0, BALLAST_BYTES // 2]),
                           "tight host": BALLAST_BYTES * draw.choice([5, 7]) // 2,
                           "full here": draw.randrange(len(self.keys) * LARGE_BYTES)
                           }.get(self.hazard)

    def __str__(self):
        states = [f"{host} {self.states.get(host, 'here')}" for host in self.hosts]
        traits = [self.way, self.script, self.base, self.way_out and "out by " + self.way_out,
                  self.layout and "a program " + self.layout, self.habit,
                  self.has_copy and "--copy", self.hazard, self.run_count > 1 and "twice"]
        return f"seed {self.seed}: {', '.join(states)}; " + ", ".join(filter(None, traits))

    def draw_hosts(self, states):
        """A hazard concerns the host |target|. All but a loss need a copy there."""
        draw = self.draw
        hazard = HAZARDS[self.seed % len(HAZARDS)] if self.way != "after" else None
        self.hazard = hazard = hazard if "lacks" in states or hazard == "lost" else None
        names = draw.sample(HOSTS, draw.randint(1, 3))
        if hazard in ("full host", "tight host"):
            names = list(dict.fromkeys([TMPFS_HOST, *names[1:]]))
        self.target = names[0]
        self.states = {host: "lacks" if hazard == "full here" else draw.choice(states)
                       for host in names}
        if hazard not in (None, "lost"):
            self.states[self.target] = "lacks"
        self.below_home = [host for host in names if draw.random() < 0.3]
        needs_here = hazard == "redirect" or (hazard == "lost" and len(names) == 1)
        has_here = needs_here or (hazard != "full here" and draw.random() < 0.25)
        self.hosts = names + [HERE] * has_here
        if hazard == "night":
            self.way = "attached"
        elif hazard in ("cancel", "full here") and draw.random() < 0.3:
            self.way = "detached"

    def draw_program(self):
        self.layout = self.habit = None
        if self.way_out or self.draw.random() < 0.7:
            return
        self.layout = self.draw.choice(list(LAYOUTS))
        program, library, _ = LAYOUTS[self.layout]
        habits = [] if program.startswith("..") else ["chmod +x", "checksum", "rebuilds sim"]
        habits += [] if library.startswith("..") else ["rebuilds libmodel.so"] * 2
        self.habit = self.draw.choice([None, *habits])

    def draw_deeds(self):
        draw = self.draw
        needed = {"night": "create", "cancel": "create", "full here": "large",
                  "open": draw.choice(["change", "replace", "rename", "remove"])}.get(self.hazard)
        deeds = draw.sample(list(DEEDS), draw.randint(0, 4))
        deeds += [needed, self.way == "after" and "create"]
        self.deeds = list(dict.fromkeys(filter(None, deeds)))
        if self.hazard == "open":
            names = [SUPPLIES[deed] % key for deed in self.deeds for key in self.keys
                     if deed in SUPPLIES and deed != "chmod"]
            self.open_names = ("lib/model.sh", *draw.sample(names, len(names) // 2 + 1))

    def draw_command(self):
        path = '"$PWD"/' + self.script if self.way_out == "program" else "./" + self.script
        interpreter = "python3 -S " if self.is_python else "sh "  # -S saves time, but hides a venv
        start = self.draw.choice(["", "", interpreter, "timeout 1000 "])
        if self.layout:
            start = self.draw.choice(["", "", "timeout 1000 "])
            start += "sim " if self.layout == "outside" else "./sim "
        words = ("python3 " if self.way_out == "venv" else start) + path + " {}"
        words += {"argument": ' "$PWD"', "parent": " ../outside"}.get(self.way_out, "")
        words += " >>" + TABLE if self.hazard == "redirect" else ""
        forms = ["%s && true", "cd . && %s"] if '"' not in words else []
        form = self.draw.choice(forms) if forms and self.draw.random() < 0.25 else "%s"
        form = self.habit_form() or form
        return words if form == "%s" and ">" not in words else shlex.quote(form % words)

    def habit_form(self):
        """All jobs build the same, so their order does not matter."""
        program, library, _ = LAYOUTS.get(self.layout, (None,) * 3)
        build = "cp next/%s {/}.built && mv {/}.built %s && %%s"
        return {"chmod +x": "chmod +x sim && %s",
                "checksum": 'export ROUND="$ROUND-$(cksum <sim | tr " " -)" && %s',
                "rebuilds sim": build % ("sim", program),
                "rebuilds libmodel.so": build % ("libmodel.so", library)}.get(self.habit)

    # ---- the user's commands ----

    def line(self, is_oracle=False):
        """The oracle has no hosts and no hazard, and stays attached, which costs half."""
        folder = '"$PWD"/in/' if self.way_out == "inputs" else ["", "in/"][self.seed % 2]
        inputs = [folder + key for key in self.keys]
        export = {"variable": 'PROJECT="$PWD"',
                  "venv": 'VIRTUAL_ENV="$PWD/.venv" PATH="$PWD/.venv/bin:$PATH"'}.get(self.way_out)
        export = LAYOUTS[self.layout][2] if self.layout else export
        hosts = [] if is_oracle else ["--only-hosts", "-S", ",".join(self.hosts)]
        run = " ".join(["pvm run", *hosts, *self.options])
        first, second = (f"{command} ::: {' '.join(inputs)}"
                         for command in (self.log + self.command, "./next.sh"))
        if is_oracle or (self.way == "attached" and self.hazard not in ("cancel", "night")):
            steps = [f"{run} {first}", self.way == "after" and f"{run} {second}"]
        elif self.hazard == "night":
            steps = [f"""{{ echo {inputs[0]}; linger '[ out/k1 -nt "$WITNESS/begin" ]'""",
                     self.cleaning, "printf '%s\\n' " + " ".join(inputs[1:]),
                     f"}} | {run} {self.log}{self.command}"]
        elif self.way == "attached":
            steps = [f"{run} --name a {first} & run=$!", *self.cancel_steps(), "wait $run"]
        else:
            steps = self.detached_steps(run, first, second)
        start = ["set -e", '. "$WITNESS/tools"', export and "export " + export]
        return "; ".join(filter(None, start + steps))

    def cancel_steps(self):
        return ["until told hold; do sleep 0.05; done",
                f"""linger 'told "hold .* {self.target}"'""", "pvm runs a cancel >&2"]

    def detached_steps(self, run, first, second):
        """The status is that of `wait`, unless another command fails."""
        names = ["a", "b"] if self.way == "after" else ["a"]
        wait = f"pvm runs {' '.join(names[::-1])} wait >&2"
        force = " --force" if self.hazard == "lost" else ""  # the lost host may have a journal
        between = {"cancel": self.cancel_steps(),
                   "full here": [wait + " || tell refused $?", "rm ../../filler"]}
        return [': >"$WITNESS/shut"', f"{run} --detach --name a {first} >&2",
                self.way == "after" and f"{run} --detach --name b --after a {second} >&2",
                'rm "$WITNESS/shut"', *between.get(self.hazard, []), wait + " || status=$?",
                *(f"pvm runs {name} fetch" for name in names),
                f"pvm runs {' '.join(names)} remove{force} >&2", "exit ${status-0}"]

    def witness(self, is_oracle=False):
        """A job that is lost in a copy has done all its deeds. In any other folder it has done
        none, because the next attempt would do them again."""
        hazard, early, late = None if is_oracle else self.hazard, [], []
        there = f'if [ "$host" = {self.target} ] && once; then %s; fi'
        if hazard not in (None, "lost", "night", "full host"):
            early.append(f"""linger 'told "begins .* {self.target}"'""")
        if hazard == "lost":
            is_late = self.gets_copy(self.target) and not self.way_out
            (late if is_late else early).append(there % LOSE)
        elif hazard == "cleaner":
            (early if self.has_cleaner_first else late).append(there % CALL_CLEANER)
        elif hazard == "redirect":
            early.append("""linger 'told sees'""")
            late.append(f"if [ -e .git ] && once; then {AWAIT_TABLE}; fi")
        elif hazard == "cancel":
            late.append(f'if [ "$k" != {self.spared_key} ]; then tell hold; exec sleep 1000; fi')
        cleaner = TOOLS + CLEANER % (self.target, self.cleaning) if hazard == "cleaner" else ""
        return files({"tools": TOOLS, "events": "", "cleaner": cleaner,
                      "begin": TOOLS + BEGIN + "\n".join(early),
                      "end": TOOLS + END + "\n".join(late)})

    # ---- the files ----

    def script_text(self, version):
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
        else:
            form, base = SHELL, shell_base
            reads = [f'"$b/{name.replace("KEY", "$k")}"' for name in self.reads]
            reads = " ".join(reads + [f'"${argument}"'] * bool(argument))
            deeds = [DEEDS[deed][0] for deed in self.deeds]
        return form.format(python=sys.executable, base=base, version=version, reads=reads,
                           deeds="\n".join(deeds))

    def sources(self, version):
        """The files that the user edits. Versions have one length, but those of Python's module
        do not, since Python's cache goes by size and second."""
        texts = {name.replace("KEY", key): f"{version}-{index}\n" for key in self.keys
                 for index, name in enumerate(READS) if name in self.reads and name != "data/link"}
        texts.update({"data/target": version + "\n", "lib/model.sh": f"model={version}\n",
                      "lib/model.py": f"model = '{version * int(version[1])}'\n"})
        return {**files(texts), "lib/tool": Entry("program", f"#!/bin/sh\necho {version}\n"),
                self.script: Entry("program", self.script_text(version))}

    def supplies(self, number):
        """The files that the run of this number uses up."""
        return files({name % key: f"old {number}\n" for key in self.keys
                      for deed, name in SUPPLIES.items() if deed in self.deeds})

    def builds(self, number):
        """The compiled files for the run of this number. Some lie outside the folder."""
        if not self.layout:
            return {}
        names = {f"old{number}": LAYOUTS[self.layout][:2],
                 f"new{number}": ("next/sim", "next/libmodel.so")}
        return {name: Entry("program", content.replace("@@@@", version))
                for version, pair in names.items() for name, content in zip(pair, self.programs)}

    def project(self):
        texts = {**LEFT_OUT, ".gitignore": "data\nout\nlib/tool\n", TABLE: "key value\n",
                 **{"in/" + key: key + "\n" for key in self.keys}}
        if self.hazard in ("full host", "tight host"):
            texts["data/ballast"] = "x" * BALLAST_BYTES
        tree = {**files(texts), **dict.fromkeys(["out", "done", "logs", "state"], FOLDER),
                "data/link": Entry("link", "target"), "next.sh": Entry("program", NEXT),
                **self.sources("v2"), **self.supplies(1)}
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

    def make(self, folder):
        """For a cleaner the files have several ages, so that it may take only some."""
        if self.hazard not in ("cleaner", "night"):
            return write_tree(folder, self.project(), LONG_AGO)
        for name, entry in self.project().items():
            age = self.draw.choice([LONG_AGO, time.time() - 20 * DAY_S, None])
            write_tree(folder, {name: entry}, age)

    def edit(self, folder):
        """An edited file may be older than before, or as old, as after `cp -p` or `tar x`."""
        new = self.sources("v3")
        for name in self.draw.sample(list(new), self.draw.randint(1, 3)):
            if name not in (self.script, *self.open_names) and self.draw.random() < 0.25:
                (folder / name).unlink()
            else:
                age = self.draw.choice([None, None, LONG_AGO - 1000, LONG_AGO])
                write_tree(folder, {name: new[name]}, age)
        write_tree(folder, self.supplies(2))
