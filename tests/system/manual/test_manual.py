# SPDX-License-Identifier: BSD-3-Clause
"""Programs and their manual pages (sections 1, 5, 7 and 8) agree.

Every form of a synopsis and every listed option, keyword and command is run from an installation,
and must succeed. Each has a virtual machine of its own, but in `make check` those of SHARING take
turns in one, and only the shortest and the longest spelling of a form run. An argument such as
`Ar file` gets its value from VALUES. Options, commands and variables found in the source must be on
a page.
"""
import pathlib
import re
import shlex
import shutil
import subprocess

import pytest

import manual_forms
import pvmtest

pytestmark = pytest.mark.seconds(20)

SOURCE = pvmtest.Build().source
MANUAL = SOURCE / "docs/man"
PAGES = sorted(MANUAL.glob("*.[1578]"))

VALUES = {
    "addresses": "0", "argument": "all", "bytes": "100", "class": "box", "command": "echo",
    "count": "2", "dir": "/", "directory": "/", "event": "send", "file": "new", "flags": "0",
    "function": "1", "group": "all", "host": "h0-1", "hostfile": "hosts", "identity": "0",
    "index": "0", "kind": "local", "lines": "5", "login": "guest", "mask": "0x10",
    "mode": "integrity", "name": "word", "nodes": "16", "number": "1", "option": "PvmAutoErr",
    "options": "-C", "outfile": "out", "partition": "main", "path": "pvmd", "pattern": "box",
    "ports": "41000-41999", "commands": "true",
    "program": "/bin/true", "seconds": "30", "signal": "CONT", "sortedfile": "sorted",
    "tracefile": "trace", "value": "1", "vmid": "t", "word": "echo",
    "hosts": "local", "input": "1", "list": "hosts", "separator": ",",
    "size": "1G", "when": "now", "tasks": "2", "text": "x", "time": "0.01", "sides": "lr",
    "gateways": "ann@outer,inner", "load": "1000", "names": "HOME",
}
# Where a name means something else, or a form needs more than it shows: (pattern, replacement).
SPECIAL = [
    (r"^(pvm mpi(?:run|exec)).* : .*", r"\1 -n 1 {program} : -n 1 {program}"),
    (r"^(pvm mpi(?:run|exec)) \{option\}", r"\1 -q"),
    (r"(mpirun -\S+) \{(list|lines)\}", r"\1 localhost"), (r"\{policy\}", "node"),
    (r"(mpirun -\S+) \{file\}", r"\1 hosts"), (r"\{directories\}", "/bin"),
    (r"mpirun --nolocal", "mpirun -S local --nolocal"),
    (r"run \{option\}", "run -k"), (r"run --resume", "run --log log --resume"),
    (r"run --no-local", "run -S local --no-local"), (r"run --slurm", "run --dry-run --slurm"),
    (r"(run --(basefile|transferfile|return|trc)) \{(file|path)\}", r"\1 hosts"),
    (r"run --gpus", "run --dry-run --gpus"), (r"run --cpus \{count\}", "run --cpus 1"),
    (r"run --only-hosts", "run -S local --only-hosts"),
    (r"run --escape-formulas", "run --results x.csv --escape-formulas"),
    (r"run (--after\S*) \{runs\}", r"run --dry-run \1 word"),
    (r"run --gpu-m", "run --dry-run --gpu-m"),
    (r"run --needs-memory \{size\}", "run --needs-memory 10M"),
    (r"run --memfree \{size\}", "run --memfree 1M"),
    (r"run --pipepart", "run -a hosts --pipepart"),
    (r"run --tmpdir \{directory\}", "run --tmpdir ."),
    (r"(--checkpoint|--workdir|pvm run --wd|fetch(?: --all)?) \{directory\}", r"\1 out"),
    (r"run (--rec|--header \{lines)", r"run --pipe \1"), (r"-seq \{list\}", "-seq TERM,50,KILL"),
    (r"--read-only \{path\}", "--read-only hosts"),
    (r"run --retry-failed", "run --log done --retry-failed"),
    (r"^pvm (-np \S+ )?\{option\}", r"pvm \1-l"),
    (r"^pvm (--?no-?local) ", r"pvm -S local \1 "),
    (r"^pvm (--checkpoint \S+ )?--restart.*", "pvm --checkpoint out --restart -np 1 {program}"),
    (r"^pvm -- -np 1", "pvm -np 1 --"),
    (r"^pvm --name", "pvm --detach --name"), (r"--input \{file\}", "--input hosts"),
    (r"^pvm --check-.*", "pvm help options"),  # they need a team: teams/test_check_restart.py
    (r"^pvm (run )?--ship.*", "pvm help options"),  # it needs a venv: test_lacking_software.py
    (r"local (partition|account|time|salloc)=", r"local slurm=1 \1="),
    (r"^pvm (-l )?\{program\}", r"pvm \1-np 1 {program}"),  # outside of a job
    (r"^(pvm -[dn].*) \{command\}", r"\1 spawn {program}"),  # it starts the daemon
    (r"^pvm[ -](mpicc|mpicxx|mpifort)", r"pvm \1 --showme"),  # mpi/test_mpi_wrappers.py compiles
    (r"daemon-option \{word\}", "daemon-option -d0"),
    (r"(add|check.*) \{host\}", r"\1 local"), (r"spawn \{option\}", "spawn -2"),
    (r"(-pn \{partition\} -pool) \{kind\}", r"\1 slurm"),
    (r"-policy \{name\}", "-policy cube"), (r"ip=\{name\}", "ip=127.0.0.1"),
    (r"id=\{name\}", "id=t"), (r"~\{ARCH\}", "~VAX"),
    (r"^pvmd (-policy \w+)$", r"pvmd -pool local -sz 16 \1"),
    (r"^pvm ((?:un)?alias \{name\})$", r"pvm <alias {name} echo\n\1"),
    (r"cancel \{job\}", "cancel 2"), (r"retry \{job\}", "retry 1"),
    (r"follow \{job\}", "follow 1"), (r"\{detached\} resume", "{cancelled} resume"),
    (r"jobs \{job\}", "jobs 1"), (r"run --print-name.*", "run --detach --print-name --once true"),
    (r"settings \{name\}", "settings PVM_TMP"),
    (r"setenv \{name\}$", "setenv HOME"), (r"(wait.*)\{tid\}", r"\1t5ffff"), ("='$", "=2'"),
]
# Forms that leave nothing in a virtual machine that disturbs the next one.
SHARING = (r"pvm (run (?!.*(--detach|--slurm|-S|-H|\{hosts\}))|(spawn|ps|conf|status|log|why|echo|"
           r"help|version|id|mstat|pstat|settings|sig|kill|trace|getopt|jobs)\b)")
# Where the options of a program are parsed, and its pages.
PARSERS = [
    ("src/daemon/pvmd/state/config.c src/daemon/pvmd/state/poolconf.c src/daemon/pvmd/main.c",
     "pvmd.8"),
    ("src/ui/console/startup.c src/ui/console/commands/cmds*.c src/ui/console/tasks/record.c "
     "src/ui/console/common/usage.c src/ui/console/common/launch_options.def",
     "pvm.1 pvm-np.1 pvm-mpp.7 pvm-run.1 pvm-runs.1 pvm-checkpoint.5"),
    ("src/ui/web/main.c", "pvmweb.1"),
    ("src/ui/tracer/tracer.c", "tracer.1"), ("src/ui/tracer/trcsort.c", "trcsort.1"),
    ("src/library/libgpvm/gstat.c src/library/libgpvm/groups.c", "pvm_gstat.1"),
    ("classic/pvmgetarch.c", "pvmgetarch.1"), ("classic/aimk", "aimk.1"),
]


# ---- from the pages to the programs ----

def template_of(form):
    """(command line with %s for the rest, the rest). Text behind " <" is typed in."""
    program, rest = form.page.split(".")[0], form.tokens[2:]
    if form.kind == "Nm":
        return form.tokens[1] + " %s", rest
    if form.kind == "Ic":
        return "pvm %s %%s" % form.tokens[1], rest
    if form.heading == "Commands":
        return "%s <%s %%s" % (program, form.tokens[1]), rest
    if form.command == "spawn":
        return "pvm spawn %s {program}", form.tokens
    if form.command:
        return "pvm %s %%s" % form.command, form.tokens
    if form.heading == "Policies":
        return "pvmd -policy %s", form.tokens
    others = {"pvm-mpp": "pvmd %s", "pvm_hostfile": "pvm add 'local %s'",
              "pvm-np": "pvm %s -np 1 {program}", "pvm-run": "pvm run %s {program}",
              "pvm-mpirun": "pvm mpirun %s {program}"}
    return others.get(program, program + " %s"), form.tokens


def command_lines():
    """{command line: its form}, and the lines that are the shortest or longest of a form."""
    lines, outer = {}, set()
    for form in (form for page in PAGES for form in manual_forms.forms_of(page)):
        template, tokens = template_of(form)
        spellings = manual_forms.spellings(tokens)
        for spelling in spellings:
            line = (template % spelling).strip()
            for pattern, replacement in SPECIAL:
                line = re.sub(pattern, replacement, line)
            lines.setdefault(line, form)
            if spelling in (spellings[0], spellings[-1]):
                outer.add(line)
    return lines, outer


LINES, OUTER_LINES = command_lines()


class Stage(pvmtest.Machine):
    """The surroundings that the values name. Its `ssh` and Slurm's commands only fail, and it asks
    no name server."""

    def __init__(self, build, programs):
        super().__init__(build, {"PVM_RSH": "false", "PVM_DEBUGGER": "/bin/true",
                                 "RES_OPTIONS": "attempts:0"})
        self.env["PATH"] = "%s:%s:%s" % (programs, self.tmp, self.env["PATH"])
        for name in ("salloc", "sbatch", "scancel", "scontrol", "sinfo", "squeue", "srun"):
            (self.tmp / name).symlink_to("/bin/false")
        self.lasting = {*self.tmp.iterdir(), self.host_folder("h0").parents[1]}
        self.has_host = False

    def renew_files(self):
        for path in set(self.tmp.iterdir()) - self.lasting:
            (shutil.rmtree if path.is_dir() else pathlib.Path.unlink)(path)
        for name, text in (("hosts", "local\n"), ("Makefile", "all:\n"),
                           ("done", "1\th0\t0\t0\t0\t0\t1\t0\ttrue\n")):
            (self.tmp / name).write_text(text)

    def succeeds(self, *command, text=None):
        outcome = self.run(command, 60, text)
        assert outcome.status == 0, outcome
        return outcome

    def __getitem__(self, name):
        """The value of an argument."""
        if name == "tid":
            return self.succeeds("pvm", "spawn", "/bin/sleep", "600").out.split()[-1]
        if name == "run":  # whose first job has failed, and whose second runs
            self.popen(["pvm", "run", "-j1", "sleep", ":::", "x", "600"])
            pvmtest.wait_until(lambda: re.search("(?s)sleep 600.*sleep x",
                                                 self.run(["pvm", "runs", "sleep"]).out), "a run")
            return "sleep"
        if name == "detached":  # which has finished
            self.succeeds("sh", "-c", "pvm run --detach true ::: 1 && pvm runs true wait")
            return "true"
        if name == "cancelled":
            self.succeeds("sh", "-c", "pvm run --detach sleep ::: 600 && pvm runs sleep cancel")
            return "sleep"
        if name == "ARCH":
            return self.succeeds("pvmgetarch").out.strip()
        assert name in VALUES, "add a value for %s to VALUES" % name
        return VALUES[name]

    def join_by_token(self, add, join):
        console = self.popen(add)
        tokens = pvmtest.wait_until(lambda: [
            path for path in self.host_folder("h0").glob("join-*") if path.read_bytes()], "a token")
        self.popen([tokens[0] if word == VALUES["file"] else word for word in join])
        assert console.wait(pvmtest.STEP_LIMIT_S) == 0, console.communicate()

    def run_daemon(self, words):
        daemon = self.popen(words, stderr=subprocess.STDOUT)
        first_line = pvmtest.Lines(daemon).next()
        if first_line.endswith("/sock"):
            self.succeeds("pvm", "halt")
        assert daemon.wait(pvmtest.STEP_LIMIT_S) == 0, first_line

    def try_line(self, line, form):
        self.renew_files()
        if re.search("--slurm|slurm=", line):
            self.env["SLURM_CONF"] = "/dev/null"
        if re.match(r"pvm [a-z<]|pvmweb|tracer|trcsort|pvm_gstat|pvmgroups|pvmd -J", line):
            if not self.master:
                self.start()
            if "{host}" in line and not self.has_host:
                self.has_host = self.add("local").status == 0
        command, _, typed = line.format_map(self).partition(" <")
        words = shlex.split(command)
        if form.heading == "Internal options":  # only another daemon can give their values
            assert "unknown option" not in self.run(words + ["-t"] * ("relay" not in line)).err
        elif "-J" in words:
            self.join_by_token(["pvm", "add", "guest so=tk"], words)
        elif "so=tk" in line:
            self.join_by_token(words[:2] + [words[2].replace("local", "guest")],
                               ["pvmd", "-J", VALUES["file"]])
        elif words[0] == "pvmd":
            self.run_daemon(words)
        elif re.match("pvm ?web(?! -h| --help| --version)", line):
            lines = pvmtest.Lines(self.popen(words + ["--no-browser"]))
            pvmtest.wait_until(lambda: "/#k=" in lines.next(), "an address")
        elif "stack" in words:  # the system may lack a debugger, or forbid it
            outcome = self.run(words, 60)
            assert outcome.status == 0 or re.search("gdb: is not|ptrace", str(outcome)), outcome
        elif words[0] == "trcsort":
            self.succeeds("tracer", "-T", VALUES["tracefile"], text="quit\n")
            self.succeeds(*words, text=(self.tmp / VALUES["tracefile"]).read_text())
        else:
            outcome = self.succeeds(*words, text=typed + "\nquit\n")
            assert not typed or not re.search("is called|is no|unknown", str(outcome)), outcome


@pytest.fixture
def stage(build, prefix):
    with Stage(build, prefix / "bin") as stage:
        yield stage


@pytest.fixture(scope="module")
def common_stage(build, prefix):
    with Stage(build, prefix / "bin") as stage:
        yield stage


@pytest.mark.parametrize("line, form", [
    pytest.param(line, form, id=f"{form.page}: {line}",
                 marks=[pytest.mark.full] * (line not in OUTER_LINES))
    for line, form in LINES.items()])
def test_a_form_succeeds(request, prefix, line, form):
    if form.page == "aimk.1" and not (prefix / "bin/aimk").exists():
        pytest.skip("built with -Dclassic=false")
    if re.match("pvm ?web", line) and not (prefix / "bin/pvmweb").exists():
        pytest.skip("built without libmicrohttpd")
    is_sharing = re.match(SHARING, line) and not pvmtest.FULL
    request.getfixturevalue("common_stage" if is_sharing else "stage").try_line(line, form)


def test_each_program_has_a_page_help_and_both_versions(stage, prefix):
    version = re.search(r"version: '(.*?)'", (SOURCE / "meson.build").read_text())[1]
    for name in sorted(path.name for path in prefix.glob("bin/*")):
        assert list(prefix.glob(f"share/man/man[18]/{name}.*")), name
        typed = name.replace("pvm-run", "pvm run")
        assert stage.succeeds(name, "--help").out.startswith("usage: " + typed)
        said = stage.succeeds(name, "--version").out
        assert said.startswith(name) and version in said and "3.4.6" in said


def test_pvm_gstat_and_pvmgroups_say_whether_they_found_a_group(stage):
    assert stage.start().succeeds("pvm_gstat").out == "no groups exist\n"
    for command, out in (["pvm_gstat", "crew"], "no groups exist\n"), (["pvmgroups"], ""):
        outcome = stage.succeeds(*command)
        assert outcome.out == out and "no group" in outcome.err
    stage.popen([stage.build.helpers / "waits", "meet", "0"])
    pvmtest.wait_until(lambda: "size: 1" in stage.succeeds("pvm_gstat").out, "a member")
    assert "1 group written" in stage.succeeds("pvmgroups").err


# ---- from the source to the pages ----

def text_of(patterns, folder=SOURCE):
    """The files that match, without C comments."""
    texts = []
    for pattern in patterns.split():
        assert any(folder.glob(pattern)), f"no file matches {pattern}"
        texts += [path.read_text() for path in folder.glob(pattern)]
    return "".join(re.sub(r"(?s)/\*\s.*?\*/", "", text) for text in texts)


def options_in(source):
    letters = re.findall(r"case '(\w)':", source) + re.findall(r'getopt\(.*?"(.*?)"', source)
    return (set("".join(letters).replace(":", ""))
            | set(re.findall(r'(?:(?<!sh", )"|= )-(-?[a-z][a-z-]*)=?(?:"| \])', source)))


def options_on(pages):
    lines = [manual_forms.tokens_of(line) for line in pages.splitlines() if "Fl " in line]
    words = {word for line in lines for word in re.findall(r"(?:Fl|[,|](?! Fl)) (\S+)",
                                                           " ".join(line))}
    bundles = re.findall(r"O[op] Fl ([a-z]+)(?: Oc|\n)", pages)
    return {word.rstrip("=") for word in words} | set("".join(bundles))


@pytest.mark.parametrize("sources, pages", PARSERS, ids=[pages for _, pages in PARSERS])
def test_every_option_is_on_a_page(sources, pages):
    assert not options_in(text_of(sources)) - options_on(text_of(pages, MANUAL))


def test_every_option_of_run_is_on_its_page():
    listed = re.findall(r'OPTION\("(.*?)".*[^"]"\)', text_of("src/batch/run/options/options.def"))
    assert not {"-" + name for name in listed} - options_on(text_of("pvm-run.1", MANUAL))


def test_every_command_and_every_long_option_of_spawn_is_on_the_consoles_page():
    page = text_of("pvm.1", MANUAL)
    spawn = set(re.findall(r'"(-[a-z]+)=?"', text_of("src/ui/console/tasks/spawnopts.c")))
    assert not spawn - options_on(page)
    commands = set(re.findall(r"(?m)^COMMAND\((\w+)", text_of("src/ui/console/commands/cmds.def")))
    assert not commands - set(re.findall(r"(?:Ic|,) (\w+)", page))


def test_every_option_of_a_host_is_on_the_hostfiles_page():
    # Entries of the form {"speed=", "sp"} are misspellings that the parser only explains.
    keys = set(re.findall(r'"([a-z_-]+=)"(?!, "\w+"})',
                          text_of("src/common/hostfile/host[sl]*.c")))
    assert not keys - set(re.findall(r"(?:Cm|,) ([a-z_-]+=)", text_of("pvm_hostfile.5", MANUAL)))


def test_every_variable_is_on_a_page_and_every_variable_of_a_page_exists():
    source = text_of("src/**/*.[ch] src/**/*.sh src/ui/console/mpirun/parameters.def classic/aimk")
    used = set(re.findall(r'(?:getenv\("|"(?=PVM))([A-Z_]{3,}[A-Z])["=]', source))
    lines = " ".join(re.findall(r"\bEv (.*)", text_of("*.[1-8]", MANUAL)))
    documented = set(re.findall(r"\b[A-Z][A-Z_]{3,}\b", lines))
    assert not used - documented
    rows = re.findall(r"(?m)^\w+\((\w+),", text_of("src/common/base/settings.def"))
    assert not documented - set(re.findall(r'["${]([A-Z_]+)', source) + rows)
