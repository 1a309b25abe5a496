# SPDX-License-Identifier: BSD-3-Clause
"""For every row of src/ui/console/commands/cmds.def: no word is ignored, help lists the command,
its options complete, and a mistake has the wording that it has elsewhere. Also the help of pvm
itself."""
import collections
import json
import pathlib
import re

import pytest

from consoles import CTRL_A, HOST, Terminal, need_editor, pvm

SOURCE = pathlib.Path(__file__).resolve().parents[3]
Row = collections.namedtuple("Row", "name fewest most group need kind manner options")
ROW = (r"(?m)^COMMAND\((\w+),\s+\w+,\s+(\d+),\s+(\w+),\s+GROUP_(\w+),\s+COMMAND_(\w+),\s+"
       r'WORDS_(\w+),\s+(\w+)(?:\(((?:\s*"[^"]*")+)\))?,')
TABLE = (SOURCE / "src/ui/console/commands/cmds.def").read_text()
RUN_TABLE = (SOURCE / "src/batch/run/options/options.def").read_text()
ROWS = [Row(*found) for found in re.findall(ROW, TABLE)]


def fewest_words(row):
    return [row.name] + ["1"] * (int(row.fewest) - 1)


def options_of(row):
    return [word.split("=")[0] for word in row.options.replace('"', "").split() if word != "-N"]


def each(condition):
    """Runs the test for the rows that meet |condition|."""
    chosen = list(filter(condition, ROWS))
    assert chosen
    return pytest.mark.parametrize("row", chosen, ids=lambda row: row.name, indirect=True)


def need_web(build):
    if not (build.bin / "pvmweb").exists():
        pytest.skip("pvmweb is not built: it needs libmicrohttpd")


@pytest.fixture
def row(request, build):
    if request.param.name == "web":
        need_web(build)
    return request.param


@pytest.fixture(scope="module")
def running(running):
    """It works in its home, where there is something to complete."""
    running.folder = running.home
    for name in "bin/zebra-tool", "pvm3/bin/ANY/worker", "simzzz":
        running.write(name, "").chmod(0o755)
    for name in "my folder/notes 1", "grüße", ".pvmrc":
        running.write(name, "")
    running.write(".ssh/config", "Host north nor*\n  HostName northern\n")
    running.env.update(PATH=f"{running.home}/bin:{running.env['PATH']}", ZEBRA="1",
                       LC_ALL="C.UTF-8")
    return running


def offers(vm, line):
    return pvm(vm, "complete", line).out.splitlines()


def test_every_row_is_read():
    assert len(ROWS) == len(re.findall(r"(?m)^COMMAND\(", TABLE))


@each(bool)
def test_help_has_each_option_and_an_example(idle, row):
    page = pvm(idle, "help", row.name)
    assert (page.status, page.err) == (0, "")
    for word in options_of(row):
        assert word in page.out or (len(word) == 2 and re.search(r"-\w*" + word[1], page.out))
    assert re.search(rf"(?m)^Example:  pvm>? {row.name}\b", page.out)
    if row.name not in ("echo", "complete"):
        assert vars(pvm(idle, row.name, "--help")) == vars(page)


def test_the_help_of_run_has_the_usual_options_and_leads_to_all(idle):
    page, whole = idle.sh("pvm help run").out, idle.sh("pvm run --help-all").out
    usual, listed = (re.findall(r"(?m)^(?:-., | {4})--(\S+)", text) for text in (page, whole))
    assert len(usual) == 18 and "no-local" in usual and "`pvm run --help-all`" in page
    assert listed == re.findall(r'(?m)^OPTION\("(.*?)".*[^"]"\)', RUN_TABLE)
    assert len(re.findall(r"\n\n[A-Z][\w ]+:\n(?:-., | {4})--", whole)) == 10  # headings
    assert {"--" + name for name in listed} <= set(offers(idle, "run --"))
    lines = json.loads(idle.sh("pvm help run --json").out)["text"]
    assert lines == list(filter(None, page.splitlines()))


def test_the_help_of_run_has_each_option_that_a_message_names(idle):
    of_other_commands = {"--force", "--all", "--no-after", "--exclusive", "--parsable",
                         "--backups", "--input", "--per-host", "--restart", "--checkpoint",
                         "--share-folder"}
    folders = "batch/run", "batch/runs", "ui/health", "ui/console/check"
    code = "".join(path.read_text() for folder in folders
                   for path in (SOURCE / "src" / folder).rglob("*.[ch]"))
    texts = re.findall(r"""/\*.*?\*/|'(?:\\.|[^'])'|"((?:\\.|[^"\\])*)\"""", code, re.S)
    named = set(re.findall(r"--[a-z][a-z-]+", " ".join(text for text in texts if " " in text)))
    shown = set(re.findall(r"--[a-z-]+", idle.sh("pvm run --help").out))
    assert "--copy-folder" in named and not named - shown - of_other_commands


def test_help_lists_the_commands_by_group(running):
    out = running.sh("pvm help all").out
    parts = [re.findall(r"(?m)^  (\w+)", part) for part in out.split("\n\n")[1:]]
    wanted = collections.defaultdict(list)
    for row in ROWS:
        wanted[row.group] += [row.name] * (row.group != "HIDDEN")
    assert sorted(parts) == sorted(filter(None, wanted.values()))
    everything = [name for part in parts for name in part]
    out = running.sh("pvm help").out
    assert out.startswith("help        Print helpful information about a command\n"
                          "Syntax:  help [ command ]\nCommands are:\n")
    described = re.findall(r"(?m)^  (\w+)", out)
    named = " ".join(re.findall(r"(?m)^[A-Z][\w ]+: (\w.*)", out)).split()
    assert len(described) == 18 and described[:2] == ["mpirun", "run"]
    assert described + named == everything
    listed = json.loads(running.sh("pvm help --json").out)["commands"]
    assert [row["name"] for row in listed] == everything


def test_the_help_of_pvm_begins_with_five_lines_to_type(idle):
    lines = idle.sh("pvm --help").out.split("\n\n")[1].splitlines()
    assert [line.split()[:2] for line in lines] == [
        ["pvm", word] for word in ("run", "-np", "add", "status", "halt")]


def test_help_options_has_the_options_of_pvm(idle):
    page, offered = idle.sh("pvm help options").out, offers(idle, "-")
    assert offered
    assert not [word for word in ["-dMASK", "-nNAME", "-K0", *offered] if word not in page]


@pytest.mark.parametrize("short, long", [("-h", "--help"), ("-help", "--help"),
                                         ("-v", "--version"), ("-V", "--version")])
def test_short_forms(idle, short, long):
    assert vars(pvm(idle, short)) == vars(pvm(idle, long))


@pytest.mark.parametrize("line, remedy", [
    ("--hlep", "did you mean --help?"), ("--slrum 4 conf", "did you mean --slurm?"),
    ("--lable -np 2 true", "did you mean --label?"),
    ("-np 2 --hostfle=list true", "did you mean --hostfile?"),
    ("--no-such", "`pvm help options`"), ("-d0 -V", "`pvm help options`"),
    ("run --jbos 2 true", "did you mean --jobs?"), ("run --no-such true", "`pvm run --help-all`"),
    ("web --prot 1", "did you mean --port?")])
def test_a_slip_gets_one_line(idle, line, remedy):
    if line.startswith("web"):
        need_web(idle.build)
    seen = idle.sh("pvm " + line, "", 255 if line.startswith("run") else 1, remedy)
    assert seen.err.count("\n") == 1


@each(lambda row: row.manner != "FREE")
def test_its_options_complete_and_an_unknown_one_is_named(running, row):
    offered = {word.rstrip("=") for word in offers(running, row.name + " -")}
    assert offered >= {"--help", *options_of(row)}
    for word in ["--no-such"] if row.manner == "OWN" else ["--no-such", "-Q"]:
        seen = pvm(running, row.name, word, *fewest_words(row)[1:])
        assert f"unknown option {word}" in seen.err
        is_name = row.manner == "NAMES" and "taken as a name" in seen.err
        assert seen.status == (255 if row.kind == "RUN" else 1) or is_name and seen.status == 0


@each(lambda row: row.manner != "OWN" and (row.most != "ANY" or row.kind == "NONE"))
def test_a_word_too_many_is_named(running, row):
    count = int(row.most) if row.most != "ANY" else 1
    seen = pvm(running, row.name, *["1"] * (count - 1), "surplus")
    assert seen.status == 1 and re.search(r"\w+ is a word too many; write `", seen.err)


@each(lambda row: row.fewest != "1")
def test_a_missing_word_has_one_wording_in_a_shell_and_at_the_prompt(running, row):
    seen = running.sh("pvm " + row.name, status=1, err="a word is missing")
    prompted = pvm(running, text=row.name)
    assert prompted.err == seen.err and f"{row.name}: wrong #args" in prompted.out


@each(lambda row: row.kind != "RUN")
def test_an_option_for_the_daemon_is_refused_if_one_runs(running, row):
    seen = pvm(running, "-nother", *fewest_words(row))
    assert seen.status == 1 and "-nother cannot take effect" in seen.err


@each(lambda row: row.kind in ("TASKS", "SIGNAL"))
def test_a_word_that_is_no_task_id_has_one_wording(running, row):
    seen = pvm(running, row.name, *["0"] * (row.kind == "SIGNAL"), "zz")
    assert (seen.status, seen.err) == (1, "pvm: zz is not a task id; `ps -a` lists them\n")


@each(lambda row: row.kind == "HOSTS")
def test_an_unknown_host_has_one_wording(running, row):
    seen = running.sh(f"pvm {row.name} nosuch", status=1)
    assert seen.err == 'pvm: no host is called "nosuch"; `conf` lists the names\n'


@pytest.mark.parametrize("line, sentence", [
    ("wait -5x", "-5x is not a number from -1 to"),
    ("put box zz 1", "zz is not a number from -2147483648 to 2147483647"),
    ("unalias nosuch", 'no alias is called "nosuch"'), ("conf --jsno", "did you mean --json?"),
    ("--json conf", "go after its name"), (".pvmrc conf", "a command cannot follow the hostfile")])
def test_wording(running, line, sentence):
    running.sh("pvm " + line, status=None, err=sentence)


def test_ps_goes_on_and_json_has_the_mistake(running):
    answer = json.loads(running.sh("pvm ps aux --json", status=1).out)
    assert "tasks" in answer and "aux is" in answer["text"][0]


@pytest.mark.parametrize("line, wanted", [
    ("run -j 2 zeb", "zebra-tool"), ("-np 2 zeb", "zebra-tool"), ("-H list zeb", "zebra-tool"),
    ("spawn -2 zeb", "~/bin/zebra-tool"), ("spawn work", "worker"), ("run cat zeb", ""),
    ("sig ST", "STOP"), ("add nor", "north"), ("run -S a,nor", "a,north"), ("conf ", ""),
    ("--slurm 4 con", "conf"), ("spawn --host=", "--host=" + HOST), ("ps -n ", HOST),
    ("export ZEB", "ZEBRA"), ("help op", "options"), ("help al", "alias all")])
def test_a_shell_completes(running, line, wanted):
    assert offers(running, line) == wanted.replace("~", str(running.home)).split()


@pytest.mark.parametrize("typed, wanted", [
    ("run cat my\tn\t", "run cat my folder/notes 1 end"),
    ('run cat "my f\t\t', "run cat my folder/notes 1 end"),
    ("run cat ~/my\t", "run cat ~/my folder/end"),
    ("run zeb\t", "run zebra-tool end"),
    ("run cat grü\t", "run cat grüße end"),
    ("spawn simz\t", "spawn ./simzzz end"),
    ("spawn ./bin/\t", "spawn ./bin/zebra-tool end"),
    ("spawn ->my\t", "spawn ->my folder/end"),
    ("run --results my\t\t", "run --results my folder/end"),
    ("trace --out f ./sim\t", "trace --out f ./simzzz end")])
def test_tab_completes(running, typed, wanted):
    need_editor(running.build)
    console = Terminal(running)
    console.type(typed + "end" + CTRL_A + "echo :\r")
    console.expect("^:" + re.escape(wanted.replace("~", str(running.home))) + "$")
    console.type("quit\r")
    console.wait()
