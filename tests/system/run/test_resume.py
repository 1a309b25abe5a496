# SPDX-License-Identifier: BSD-3-Clause
"""The log and the results of `pvm run`: resuming, and the files that GNU parallel writes."""
import csv
import json
import re
import sys

import pytest

import pvmtest
from run_lines import gnu_recording, table

pytestmark = pytest.mark.generic

# R resumes by the log l. `log NUMBER STATUS COMMAND ...` adds lines to it, with printf's escapes.
PRELUDE = r"""R() { pvm run -k -q --log l --resume "$@"; }
log() { printf '%s\th0\t1.000\t     0.001\t0\t0\t%s\t0\t%b\n' "$@" >>l; }
"""
PEAK = sys.executable + """ -Sc 'import os, sys
_, status, usage = os.wait4(os.spawnvp(os.P_NOWAIT, "pvm", sys.argv[1:]), 0)
print(usage.ru_maxrss, file=open("kib", "w")); sys.exit(status != 0)'"""
# (what, line, output, part of the messages)
OWN = [
    ("a new first line", "log 1 0 'echo a' 2 0 'echo b'; R echo ::: x a b c; R echo ::: x a b c",
     "x\nc\n", "2 of the jobs in l had another number"),
    ("a removed line, and another order", "log 1 0 'echo a' 2 0 'echo b' 3 0 'echo c';"
     "R echo ::: c d b", "d\n", "this run lacks 1 of the jobs"),
    ("equal inputs are jobs of their own", "R echo ::: a a; R echo ::: a b a a", "a\na\nb\na\n",
     "had another number"),
    ("of equal jobs the missing ones run", "log 2 0 'printenv PVM_JOB' 4 0 'printenv PVM_JOB';"
     "seq 5 | R -N0 printenv PVM_JOB | sort; cut -f1 l | sort | xargs", "1\n3\n5\n1 2 3 4 5\n", ""),
    ("with their own input", "log 2 0 'echo x'; R --tag echo {/} ::: a/x b/x", "a/x\tx\n", ""),
    ("an input that only chooses the folder", "mkdir a b; for i in a 'b a'; do"
     " R --workdir {} sh -c 'echo ${PWD##*/}' {%} ::: $i; done", "a\nb\n", "had another number"),
    ("results that are named by the number", "for i in a 'b a'; do R --results r/{#} echo ::: $i;"
     "done; cat r/1 r/2", "b\na\n", "have changed"),
    ("a changed command", "log 1 0 'echo a' 2 0 'echo b'; R echo new ::: a b", "new a\nnew b\n",
     "other commands than the first jobs"),
    ("other values of --env", "for a in 1 1 2; do A=$a R --env A,B=x printenv ::: A 2>&1; done;"
     "A=1 R --env B=x --env A printenv ::: A B",
     "1\npvm run: 1 of the jobs in l ran with other values "
     "of --env, and keep their results; to repeat them, remove their lines\nx\n", ""),
    ("but another niceness is none", "R --nice 19 true ::: a; R true ::: a b 2>&1; cut -f9 l",
     "Command\ntrue a\ntrue b\n", ""),
    ("cells like formulas are told once", "R --results t.csv printf %s ::: =1 @a 2>&1 | wc -l;"
     "cut -d, -f10,11 t.csv; pvm run --results u.csv echo ::: -1.5e3 - +7 a=",
     "1\nV1,Stdout\n=1,=1\n@a,@a\n", ""),
    ("or escaped", "R --results t.csv --escape-formulas printf %s ::: =1 '-a b' +1+1 -1;"
     "cut -d, -f11 t.csv", "Stdout\n'=1\n\"'-a b\"\n'+1+1\n-1\n", ""),
    ("no inputs at all", "R -r echo </dev/null 2>&1; R echo ::: </dev/null 2>&1; R echo </dev/null",
     "", "nothing ran, because standard input has no inputs; --once"),
    ("the slot is no part of a job", "log 1 0 'echo a 7' 2 0 'echo b 2';"
     "R -j1 echo {} {%} ::: b a c", "c 1\n", "had another number"),
    ("a torn last line", "log 1 0 'echo 1' 2 0 'echo 12'; truncate -s -2 l; R echo ::: 1 12 1;"
     "wc -l <l", "12\n1\n3\n", ""),
    ("a whole one without its end", "log 1 0 'echo a' 2 0 'echo b'; truncate -s -1 l;"
     "R echo ::: a b c; cut -f9 l", "c\necho a\necho b\necho c\n", ""),
    ("a log saved on Windows", r"R echo ::: a; sed -i 's/$/\r/; 1s/^/\xef\xbb\xbf/; G' l;"
     "R echo ::: a b", "a\nb\n", ""),
    ("awkward values", r"""set -- $'a\nb' 'a\nb' $'\t' "'" '' ; R printf %s. ::: "$1" "$3";"""
     r"""R printf %s. ::: "$@" 2>&-""", "a\nb.\t.a\\nb.'..", ""),
    ("a line keeps its nine columns", r"R true ::: $'a\tb\n' 'c\n # escapes 1'; cut -f9- l",
     "Command\ntrue 'a\\tb\\n' # escapes 7 10\ntrue 'c\\n # escapes 1'\n", ""),
    ("a log of release ad275017", r"""log 1 0 "echo 'a\\\\nb'" 2 0 "echo ''\"'\"'c'";"""
     r"""R echo ::: $'a\nb' "'c" d""", "d\n", ""),
    ("also with a script of two lines", r"""log 1 0 ': 3\\necho a'; R $': {%}\necho {}' ::: a b""",
     "b\n", ""),
    ("a failure that has moved is mended once", "log 1 1 'echo a'; R --resume-failed echo ::: x a;"
     "R --retry-failed; R --resume-failed echo ::: a x", "x\na\n", "had another number"),
    ("--retry-failed runs the log's commands", r"""pvm run --quiet --log l -q cat ::: a $'b\n$c';"""
     r"""echo 1 >a; R --retry-failed --quiet; echo $?; echo 2 >$'b\n$c';"""
     "R --retry-failed other ::: x; R --retry-failed; cut -f1 l | tail -n1", "1\n1\n2\n2\n", None),
    ("but not without their blocks", "echo | R --pipe false; R --retry-failed; echo $?", "255\n",
     "give the first command with --resume-failed"),
    ("nor without a log", "R --retry-failed; echo $?", "255\n", "l has no jobs to retry"),
    ("+ appends, and - prints", "for i in 1 2; do pvm run --log +l true ::: a; done; wc -l <l;"
     "pvm run --log - true ::: a | cut -f1,9", "3\nSeq\tCommand\n1\ttrue a\n", ""),
    ("a folder remembers failures", "f() { pvm run --results r --resume test 1 = ::: 1 2; };"
     "f 2>&-; f; echo $?", "1\n", "1 of the skipped jobs had failed"),
    ("until they are mended", "f() { pvm run --results r/{} $1 ls ::: a; }; f 2>&-; >a; f;"
     "f --resume 2>&1 | grep failed; ls -A r", "a\na.err\na.seq\n", ""),
    ("long values that begin alike keep apart", "v=$(printf %0300d 0);"
     "f() { pvm run --results r --resume echo ::: $@; }; f ${v}a; f ${v}b ${v}a; f ${v}{a,b,c};"
     "cat r/1/*/stdout | cut -c301 | sort", "a\nb\nc\n", "kept their results"),
    ("folders of release ad275017 are found", r"""old() { mkdir -p "$1"; >"$1/stdout";"""
     r"""printf 1 >"$1/seq"; }; old $'r.csv/z/a\tb/y/1'; old r.csv/z/c/y/1;"""
     r"""pvm run --results r.csv --resume --header : echo ::: z $'a\tb' c d ::: y 1;"""
     "find r.csv/y -name stdout", "r.csv/y/1/z/d/stdout\n", "kept their results"),
    ("a table grows with its log", "R --results t.tsv true ::: a; R --results t.tsv true ::: a b;"
     "cut -f10 t.tsv; rm t.tsv; R --results t.tsv true ::: a b", "V1\na\nb\n",
     "put the table back"),
    ("a torn row is ended, also at a line end in a cell", "f() { R --results t.csv echo ::: $@; };"
     "f a; truncate -s -3 t.csv; f a b; f a b 2>&1; grep -c '^\"$' t.csv", "1\n",
     "the last row of t.csv was cut short"),
    ("missing rows are told", "f() { R --results t.json echo ::: a b; }; f; f 2>&1;"
     "sed -i 2d t.json; f", "", "t.json lacks the rows of 1 of the jobs"),
    ("so is output that the shell has emptied", "R echo ::: a >o; R echo ::: a b 2>&1 >>o;"
     "R echo ::: a b c >o; cat o", "c\n", ">> keeps that"),
    ("and a returned file that is gone", "f() { R --return {}.o touch {}.o ::: 1 2; }; f; f 2>&1;"
     "rm 2.o; f", "", "1 of the files that skipped jobs returned cannot be found, first 2.o"),
    ("a row that a stopped run has not logged is not repeated", "f() { R --results t.csv seq ::: "
     "$@; }; f 1; (ulimit -f 20; f 1 9999); f 1 9999; grep -c seq t.csv", "2\n",
     "cannot write t.csv"),
    ("a table needs a log", "pvm run --resume --results t.csv true ::: a", "", "add --log"),
]
# Both programs must leave the same: (line with RUN for the program, what shows it).
FILES = "find r -type f ! -name '.*' | sort | while read -r f; do echo \"$f\"; cat \"$f\"; done"
COMMON = [
    (r"RUN --header : --results r echo ::: z 'c\/' ::: 10 1 ::: 9x 2 ::: B/c 3", FILES),
    (r"RUN --results r echo ::: $'a\tb'", FILES),
    ("RUN --results r -N2 echo ::: a b c ::: 1; RUN --results r/{/}-{#}/ echo ::: a/b", FILES),
    ("RUN --results r echo ::: a $(printf %0300d 1)", FILES),
    (r"""RUN --results -.csv echo ::: 'a b' 'x,"' '' ::: 1""", None),
    ("RUN --results t.TSV --header : 'echo {b} >&2; exit 3' ::: b 1 ::: a 2", "cut -f1,5- t.TSV"),
    ("RUN --joblog l 'echo {}; exit 2' ::: 'a b' c", "cut -f1,5- l"),
]
# One program ends the run that the other began: (the lines, of which GNU parallel has every other
# from the second on and leaves only its log, their output).
SHARED = [
    ([r"""printf "a=b\n\n'c\n" >i""", "parallel -k -j1 --joblog l echo -x={} <i",
      "echo d >>i; R echo -x={} <i"], "-x=a=b\n-x=\n-x='c\n-x=d\n"),
    ([":", r"parallel -0 --joblog l cat ::: $'a\nb' 2>&-", r"echo 1 >$'a\nb'; R --retry-failed"],
     "1\n"),
    (["R cat ::: 'a b' 2>&-; echo 1 >'a b'", "parallel --joblog l --retry-failed"], "1\n"),
    ([":", "seq 2 | parallel -k -j1 --joblog l --pipe -N1 cat", "seq 3 | R --pipe -N1 cat",
      "seq 4 | parallel -k --joblog l --resume --pipe -N1 cat | cat"], "1\n2\n3\n4\n"),
    ([":", "parallel -k --joblog l echo ::: a", "pvm run --log l --resume echo ::: a b 2>&1",
      "parallel -k --joblog l --resume echo ::: a b c"], "a\nb\nc\n"),
]


def sh(desk, line, out=None, err=None):
    return desk.sh(PRELUDE + line + "\n:", out, 0, err).out


@table("what, line, out, err", OWN)
def test_resuming(corner, what, line, out, err):
    sh(corner, line, out, err)


def test_output_of_any_size_and_kind_stands_in_a_table_as_it_was(corner):
    job = r"""sh -c 'yes "\"ä," | head -n 40000; echo $0 >&2' ::: 'a b'"""
    sh(corner, "for name in t.csv t.json; do pvm run -q --results $name %s; done" % job, "", "")
    csv.field_size_limit(1 << 20)
    with open(corner.folder / "t.csv", newline="", encoding="utf-8") as file:
        row, = csv.DictReader(file)
    other = json.loads((corner.folder / "t.json").read_bytes())
    assert row["Stdout"] == other["Stdout"] == '"ä,\n' * 40000
    assert [row["V1"], row["Stderr"], other["V"], other["Exitval"]] == ["a b", "a b\n", ["a b"], 0]


def test_a_long_log_takes_little_memory_also_when_all_its_jobs_have_moved(corner):
    count = pvmtest.size(200_000, 1_000_000)
    with open(corner.folder / "long", "w") as log:
        log.writelines("%d\th0\t1\t1\t0\t0\t0\t0\techo %d\n" % (n, n) for n in range(1, count))
    # The peak of a child of pytest would begin at pytest's own size.
    corner.sh("seq 2 %d | %s pvm run --dry-run --log long --resume echo" % (count, PEAK),
              "echo %d\n" % count)
    assert int(corner.read("kib")) < 30_000 + count * 50 // 1024 or corner.build.is_sanitized()


@table("line, shown", COMMON)
def test_gnu_parallel_leaves_the_same_files(corner, line, shown):
    def leaves(program):
        text = sh(corner, "cd $(mktemp -dp .); %s; %s" % (line.replace("RUN", program),
                                                          shown or ":"))
        return text if shown else [row[:1] + row[4:]  # without host and times
                                   for row in csv.reader(text.splitlines(keepends=True))]

    ours = leaves("pvm run -k")
    recording = gnu_recording(corner, "run_resume")
    assert ours and ours == recording.answer([line, shown], lambda: leaves("parallel -k"))


def steady(log):
    """The text of |log| with the same times in each line."""
    text = log.read_text() if log.exists() else ""
    return re.sub(r"\t\d+\.\d{3}\t[ \d]{6}\.\d{3}\t", "\t1700000000.000\t     0.001\t", text)


def turn_of_gnu(desk, lines):
    """The output of the last of |lines|, whose log is then in the folder."""
    def ask():
        log.unlink(missing_ok=True)
        if before:
            log.write_text(before)
        return sh(desk, lines[-1]), steady(log)

    log = desk.folder / "l"
    before = steady(log)
    out, after = gnu_recording(desk, "run_resume").answer([lines, before], ask)
    log.write_text(after)
    return out


@pytest.mark.parametrize("lines, out", SHARED, ids=[lines[1] for lines, _ in SHARED])
def test_one_program_ends_the_run_that_the_other_began(corner, lines, out):
    assert out == "".join(turn_of_gnu(corner, lines[:turn + 1]) if turn % 2 else sh(corner, line)
                          for turn, line in enumerate(lines))
