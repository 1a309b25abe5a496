# SPDX-License-Identifier: BSD-3-Clause
"""Drawn command lines run with GNU parallel and with `pvm run`, here and on a second host.

Status, output, files and log must agree, or the manual must state the difference. Any other line is
shrunk and printed. PVM_TEST_SEEDS=1-20000 runs those seeds; with one seed `pytest -s` shows both
results. For the lines of `make check`, GNU parallel's results are recorded (lib/oracle.py).
"""
import collections
import contextlib
import csv
import functools
import io
import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

import oracle
import pvmtest
import sshbed
from desk import Desk
from drawn_differences import DOCUMENTED, DRY, documented
from drawn_lines import SHELL_WORDS, TOOLS, VARIABLES, Line, Piece, Source, draw, same
from run_lines import gnu_recording

pytestmark = [pytest.mark.root, pytest.mark.seconds(15)]

SEEDS = [seed for seed in pvmtest.seeds(26, 101, 501) if seed]  # the recording begins with 1
AGREEING_SHARE = 0.8  # of all lines; refusals and warnings must stay the exception
VARYING = {"Host", "Starttime", "JobRuntime", "Send", "Receive"}  # columns of logs and tables
MESSAGE = re.compile(r"^pvm run: (.*)", re.M)
SHELL_MESSAGE = re.compile(r"^\S*bash: -c: .*\n", re.M)  # it quotes the script as it was run
REFUSED, FAILED_MAX = 255, 101  # statuses


def with_quoted_words(line):
    return line.but(pieces=[same(shlex.quote(piece.ours))[0] if piece.ours in SHELL_WORDS else piece
                            for piece in line.pieces])


def with_usual_string(line):
    option = next(option for option in line.options if option[0].startswith("-I"))
    mark = "".join(option)[2:]
    return line.but(options=[[word.replace(mark, "{}") for word in other]
                             for other in line.options if other != option],
                    pieces=[Piece(*(text.replace(mark, "{}") for text in piece))
                            for piece in line.pieces])


def without_blank_lines(line):
    return line.but(sources=[source if source.mark in (":::", ":::+") else
                             source._replace(values=[value for value in source.values if value])
                             for source in line.sources])


# Entries of pvm-parallel(7), and the messages with which `pvm run` then refuses a line.
REFUSALS = {
    "refuses an option or a replacement string that it lacks": (
        "unknown option .* which GNU parallel has|only GNU parallel replaces|"
        "the header has no column|--halt-on-error takes .* not .*(%|done=)"),
    "Here it counts the copies of one program": "-n starts copies|the copies of -n run together",
    "Among linked inputs it is an error": ".*a blank line before it would shift the pairs",
    "an input that could be code stops the run": ".* is refused, because it stands",
}
# Entries with a warning. Each says what a line means here, and so gives another line, with which
# GNU parallel must do the same.
WARNINGS = {
    "Here the words are arguments": ("the program gets .* as an argument", with_quoted_words),
    "Here both strings are replaced": ("columns such as .* are replaced as", with_usual_string),
    "Here a blank line is a job only": (".*blank lines are skipped", without_blank_lines),
}
SKIPPED_ENTRY = "the failures that it skips"
# The entry on lines that only GNU parallel refuses, and the pairs of options that it means.
PAIRS_ENTRY = "They are refused. Here they work."
PAIRS = [(["--pipe"], ["--bar", "--eta"]),
         (["--group"], ["--lb", "--line-buffer", "--linebuffer", "-u", "--ungroup"])]

Result = collections.namedtuple("Result", "status out err files")


def text_of(data):
    return data.decode(errors="surrogateescape")


def plain(command):
    """Without quotes, escapes and comments, in which the two programs differ."""
    command = re.sub(r"( # (block|input|env) \w+)*( # escapes[ \d]+)?$", "", command)
    command = re.sub(r" $| (?= )", "", command, flags=re.M)  # a missing column leaves its blank
    return command.translate({0: "\\n", 9: "\\t", 10: "\\n", 13: "\\r", 34: None, 39: None})


def has_one_text(line):
    return all(piece.ours == piece.theirs for piece in line.pieces)


def rows_of(name, text, has_commands):
    """A log or a table of --results, without what varies."""
    if name.endswith(".json"):
        rows = [json.loads(line) for line in text.split("\n") if line]
    elif name == "log":
        head, *lines = [line.split("\t", 8) for line in text.split("\n")[:-1]] or [[]]
        rows = [dict(zip(head, line)) for line in lines]
    else:
        rows = csv.DictReader(io.StringIO(text, newline=""), delimiter=",\t"[name.endswith("tsv")])
    hidden = VARYING if has_commands else VARYING | {"Command"}
    return sorted(str({key: plain(row[key]) if key == "Command" else row[key]
                       for key in row if key not in hidden}) for row in rows)


def files_in(folder, line):
    files = {str(path.relative_to(folder)): SHELL_MESSAGE.sub("", text_of(path.read_bytes()))
             for path in folder.rglob("*") if path.is_file() and not path.name.endswith(".failed")}
    for name, text in line.words(False)[1].items():  # a warning's line has other lists
        if files.get(name) == text:
            files[name] = "as given"
    for name in files.keys() & {"log", "out.csv", "out.tsv", "out.json"}:
        with contextlib.suppress(ValueError, csv.Error):
            files[name] = rows_of(name, files[name], has_one_text(line))
    return files


def has_said(pattern, err):
    return any(re.match(pattern, text) for text in MESSAGE.findall(err))


def as_warned(line, err):
    """The line that means for GNU parallel what the warnings say, and the last entry or None."""
    found = None
    for entry, (pattern, reword) in WARNINGS.items():
        if has_said(pattern, err):
            line, found = reword(line), entry
    return line, found


def excuse(line, theirs, ours, err):
    """The entry of the manual on the refusal or the status in one of these Results, or None."""
    if ours.status not in (*range(FAILED_MAX + 1), REFUSED, theirs.status):
        return None
    for entry, pattern in REFUSALS.items():
        if ours.status == REFUSED and has_said(pattern, err):
            return entry
    if (ours._replace(status=theirs.status) == theirs and
            has_said(f"{ours.status - theirs.status} of the skipped jobs had failed", err)):
        return SKIPPED_ENTRY
    if theirs.status == REFUSED != ours.status:
        has_pair = any(line.has(*one) and line.has(*other) for one, other in PAIRS)
        return PAIRS_ENTRY if has_pair else None
    return None


class Place:
    """A folder, and the way to run a line in it."""

    def __init__(self, desk, folder, program=None):
        self.desk, self.folder, self.program = desk, folder, program

    def call(self, words, stdin):
        child = self.desk.popen(self.program + words, cwd=self.folder, stdin=subprocess.PIPE)
        out, err = child.communicate(stdin, timeout=pvmtest.STEP_LIMIT_S)
        self.desk.children.remove(child)
        return child.returncode, out, err

    def step(self, line, is_earlier):
        words, files, stdin = line.words(bool(self.program), is_earlier)
        for name, text in {**line.files, **files}.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(os.fsencode(text))
        pvmtest.give(self.folder)
        status, out, err = self.call(words, os.fsencode(stdin))
        return status, text_of(out), text_of(err)

    def run(self, line):
        """The Result, and all of standard error."""
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(exist_ok=True)
        if line.first_values:
            self.step(line, True)
        status, out, err = self.step(line, False)
        if line.has(*DRY):
            out = has_one_text(line) and plain(out)
        has_progress = line.has("--progress", "--bar", "--eta")
        of_jobs = re.findall(r"E! .*" if has_progress else r".*E! .*", err)
        return Result(status, out, sorted(of_jobs), files_in(self.folder, line)), err


class GnuPlace(Place):
    """Perl takes longer to compile GNU parallel than to run a line, so it does that once."""

    def __init__(self, desk):
        super().__init__(desk, desk.tmp / "case")
        self.server = desk.popen(
            ["perl", "-I", desk.build.source / "tests/lib", "-MForkEach", shutil.which("parallel")],
            env=dict(desk.env, AT_END="wait", PARALLEL_SHELL=shutil.which("bash")),
            stdin=subprocess.PIPE, bufsize=0)
        self.answers = pvmtest.Lines(self.server)

    def call(self, words, stdin):
        tmp = self.desk.tmp
        (tmp / "words").write_bytes(os.fsencode("".join(word + "\0" for word in words)))
        (tmp / "in").write_bytes(stdin)
        self.server.stdin.write(b"%s\n" % bytes(tmp))
        return int(self.answers.next()), (tmp / "out").read_bytes(), (tmp / "err").read_bytes()


class Judge:
    def __init__(self, desk, bed):
        self.desk, self.recording = desk, gnu_recording(desk, "run_generated")
        self.verdicts = {}  # by seed, so that no line runs twice
        self.here = self.there = Place(desk, desk.tmp / "case", ["pvm", "run"])
        if bed:
            self.there = Place(bed.machine, bed.home("north") / "case",
                               ["env", "-C", "case", "pvm", "run", "--no-local"])
            bed.sh("south", "mkdir case")
            bed.machine.sh("pvm add south")

    @functools.cached_property
    def gnu(self):
        self.recording.need_tool()
        return GnuPlace(self.desk)

    def ours(self, line):
        return (self.there if line.is_remote else self.here).run(line)

    def theirs(self, line):
        return self.gnu.run(line)[0]

    def briefly(self, result):
        """Without the name of the home, which differs each time."""
        parts = json.loads(json.dumps(result).replace(str(self.desk.tmp), "HOME"))
        return Result(*map(oracle.brief, parts))

    def recorded(self, line):
        earlier = line.first_values and line.words(False, True)
        case = line.words(False), earlier, line.files, has_one_text(line), TOOLS, VARIABLES
        return Result(*self.recording.answer(case, lambda: self.briefly(self.theirs(line))))

    def verdict(self, line):
        """"agree", "WRONG", or the reason for which the results may differ."""
        theirs, (ours, err) = self.recorded(line), self.ours(line)
        if theirs == self.briefly(ours):
            return "agree"
        meant, warning = as_warned(line, err)
        theirs = self.recorded(meant) if warning else theirs
        if entry := (warning if theirs == self.briefly(ours) else
                     excuse(meant, theirs, self.briefly(ours), err)):
            return "pvm-parallel(7): " + entry
        if not self.recording.version():
            self.last_wrong = line, theirs, self.briefly(ours), err
            return "WRONG"
        if entries := documented(meant, self.theirs, ours):
            return "pvm-parallel(7): " + entries
        theirs = self.theirs(meant)
        if theirs == ours or (theirs != self.theirs(meant) and 0 <= ours.status <= FAILED_MAX):
            return "GNU parallel varies"
        self.last_wrong = line, theirs, ours, err
        return "WRONG"

    def shrink(self):
        """The smallest line that is wrong as the last one was, with its results."""
        while self.recording.version() and any(self.verdict(line) == "WRONG"
                                               for line in self.last_wrong[0].smaller()):
            pass
        return self.last_wrong

    @staticmethod
    def describe(line, theirs, ours, err):
        words, files, stdin = line.words(True)
        told = ["pvm run %s%s" % ("--no-local " * line.is_remote, shlex.join(words)),
                "lists %r, input %r, earlier %d" % (files, stdin, line.first_values), "said " + err]
        for name, one, other in zip(Result._fields, theirs, ours):
            if isinstance(one, dict) and isinstance(other, dict):
                one, other = ({key: these[key] for key in these if those.get(key) != these[key]}
                              for these, those in ((one, other), (other, one)))
            if one != other:
                told += ["%s of parallel: %r" % (name, one), "%s of pvm run:  %r" % (name, other)]
        return "\n".join((text if text.isprintable() else ascii(text)[1:-1])[:700] for text in told)


@pytest.fixture(scope="module")
def judge(build):
    with Desk(build) as desk, Desk(build) as north:
        for name, text in TOOLS.items():
            desk.script("bin/" + name, text)
        for each in desk, north:
            each.env.update(VARIABLES, PATH="%s:%s" % (desk.tmp / "bin", each.env["PATH"]))
        desk.start()
        # Both hosts need the lines' tools.
        with (contextlib.nullcontext() if sshbed.reason_not() else
              sshbed.Bed(["north", "south"], north, shared=[desk.tmp / "bin"])) as bed:
            yield Judge(desk, bed)


def test_the_manual_has_the_known_differences(build):
    manual = (build.source / "docs/reference/pvm-parallel.7.md").read_text()
    for entry in *REFUSALS, *WARNINGS, SKIPPED_ENTRY, PAIRS_ENTRY, *DOCUMENTED:
        assert entry in manual


@pytest.mark.parametrize("files, out, is_excused", [
    ({"out/1/\\./stdout": "a"}, "", True), ({"out/1/\\./stdout": "b"}, "", False), ({}, "", False),
    ({"out/1/\\./stdout": "a", "more": ""}, "", False), ({"out/1/\\./stdout": "a"}, "a", False)])
def test_an_entry_excuses_only_its_own_difference(files, out, is_excused):
    line = Line(False).but(options=[["--results", "out"]], sources=[Source(":::", ["."])])
    theirs = Result(0, "", [], {"out/1/stdout": "a"})
    assert bool(documented(line, lambda _: theirs, Result(0, out, [], files))) == is_excused


def test_the_second_host_is_there(judge):
    """Without it, the lines for it run here."""
    if reason := sshbed.reason_not():
        pytest.skip(reason)
    assert "south" in judge.there.desk.host_names()


@pytest.mark.parametrize("seed", SEEDS)
def test_a_line_differs_only_as_the_manual_says(judge, seed):
    line = draw(seed)
    judge.verdicts[seed] = judge.verdict(line)
    assert judge.verdicts[seed] != "WRONG", judge.describe(*judge.shrink())
    if len(SEEDS) == 1:
        print(judge.describe(line, judge.theirs(line), *judge.ours(line)))


def test_most_lines_give_the_same_result(judge):
    counts = collections.Counter(judge.verdicts.get(seed) or judge.verdict(draw(seed))
                                 for seed in SEEDS)
    print(counts)
    assert counts["agree"] >= int(AGREEING_SHARE * len(SEEDS))
