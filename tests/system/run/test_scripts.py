# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` with a shell: a value reaches the program exactly, or it is refused."""
import shlex

import pytest

import pvmtest
from run_lines import table

pytestmark = [pytest.mark.sanitize, pytest.mark.newer]

LINE = ["a  b", "it's", '"', "k=1", "", "*", "$(touch ran)", "`touch ran`", "\\", "x\\", "#", "7",
        ";touch ran", "')\"}", "ä", "$HOME"]
VALUES = LINE + ["a\nb", "a\nEND\ntouch ran\nb", "a[$(touch ran)]", "\tx"]
HARMLESS = ["k=1", "ä", "a.b"]
SAY = "printf '<%s>' "
TEXT = "; printf '<%s>' \"$x\""

# Each script prints <value>.
EXACT = [
    "# it's a comment {}\n" + SAY + "{}",
    ": a#b $# ${#1}; " + SAY + '{} # "',
    SAY + "$'{}'",
    ": $'\\''; " + SAY + "{}",
    ": \\' \\\"; " + SAY + "{}",
    'x="`printf %s {}`"' + TEXT,
    'x=`printf %s "\\`printf %s \'{}\'\\`"`' + TEXT,
    SAY + '"$(: ")"; printf %s "$(printf %s \'{}\')")"',
    SAY + '"$(case a in a) printf %s {};; (b) :;; esac)"',
    SAY + '"$( (: a); printf %s {} # )\n)"',
    SAY + '"${none:-{}}"',
    'x={}x; x=${x%x}; y=${x#{}}; ' + SAY + '"$x$y"',
    'x=$(cat <<END\n{}\nEND\n)' + TEXT,
    'x=$(cat <<-END\n\t$(printf %s "{}")\n\tEND\n)' + TEXT,
    ": <<A <<'B'\nit's\nA\n\"(\nB\n" + SAY + "{}",
    "x=$(cat <<<{})" + TEXT,
    "case zzz in {}) ;; *) " + SAY + "{};; esac",
    "list=({}); x=$list" + TEXT,
    "cat <(" + SAY + "{})",
    "{ " + SAY + "{}>&3; } 3>&1",
    "for x in {}; do :; done" + TEXT,
    "[[ {} == {} && -n x ]] && " + SAY + "{}",
    "((: a) ; " + SAY + "{})",
    'x={}; trap ": $y" EXIT' + TEXT,
    'f() { ' + SAY + '"${4#a }"; }; f -s /bin/sh -c "a {}"',
    'ssh() { sh -c "$2"; }; ssh host "' + SAY + '{}"',
    "bash -c $'# a\\nprintf \"<%s>\" {}'",
]
NESTED = [
    "bash -c " + shlex.quote(script) for script in EXACT if "<<" not in script] + [
    'sh -c "' + SAY + '{}"',
    "env A=1 /bin/bash -e -o pipefail -c " + shlex.quote("sh -c " + shlex.quote(SAY + '"{}"')),
    "sh -c 'printf \"<%s>\" \"$1\"' sh {}",
]
# (script, values that it prints, a value that is refused, part of the message)
LIMITED = [
    ("x=$(cat <<'END'\n{}\nEND\n)" + TEXT, LINE, "a\nEND\ntouch ran", "takes one line"),
    ("cat <<A\n$(cat <<'B'\n{}\nB\n)\nA", [], "a\\", "takes one line"),
    ("x=$(cat <<END\n{}\nEND\n)" + TEXT, ["EN"], "END", "would end"),
    ("eval \"" + SAY + "{}\"", HARMLESS, "$(touch ran)", "after eval"),
    ("trap \"" + SAY + "{}\" EXIT", HARMLESS, "a;touch ran", "after eval"),
    ("bash <<END\n" + SAY + "{}\nEND", HARMLESS, "a;touch ran", "as code"),
    ("sh <<<\"" + SAY + "{}\"", HARMLESS, "a;touch ran", "as code"),
    ("x={}; eval \"" + SAY + "$x\"", HARMLESS, "a;touch ran", "in a variable"),
    (SAY + "\\{}", HARMLESS, "a b", "after a backslash"),
    ("x=1; " + SAY + "${}", [], "(touch ran)", "name of a variable"),
    (SAY + "{} \"", [], "a b", "do not pair up"),
    ("declare -A t; t[{}]={}; x=${t[{}]}" + TEXT, HARMLESS, "$(touch ran)", "subscript"),
    ("x={}; y=$((1))" + TEXT, LINE, "a[$(touch ran)]", "could run it"),
    ("declare -i x={}" + TEXT, ["7"], "a[`touch ran`]", "could run it"),
    ("printf -v {} 1", [], "a[$(touch ran)]", "could run it"),
] + [(script + TEXT, ["7", "-7"], value, "takes only numbers") for script, value in (
    ("x=$(({} + 0))", "a[$(touch ran)]"), ("x=$[{}]", "HOME"), ("((x = {}))", ""),
    ("let x={}", "1;2"), ("[[ 1 && {} -ne 0 ]] && x={}", "n"), ("[[ 0 -ne {} ]] && x={}", "n"),
    (": ${PWD:0:1+{}*{}}; x={}", "n"), ("x=$(sh -c 'echo $(({}))')", "1))"))]
# (words, output)
COMMANDS = [
    (["echo $(({}))", ":::", "2 * (3 + 0x4)"], "14\n"),
    (["echo $(($(wc -c <<<{}) + 1))", ":::", "a b"], "5\n"),
    (["--shell", "sh -c {}", ":::", "echo a; echo b"], "a\nb\n"),
    (["sh -c 'cd /; {}'", ":::", "echo $PWD"], "/\n"),
    (["eval {}", ":::", "echo a; echo b"], "a\nb\n"),
    (["{} | tr a b", ":::", "echo a"], "b\n"),
    (["echo {1..{}}", ":::", "3"], "1 2 3\n"),
]


def run(desk, words, *expected):
    out = desk.end(desk.popen(["pvm", "run", "-k", *words]), *expected).out
    assert not (desk.folder / "ran").exists(), "a value has run as code"
    return out


def prints(desk, script, values):
    expected = "".join("<%s>" % value for value in values)
    run(desk, ["--shell", script, ":::", *values], expected, 0, "")


@pytest.mark.parametrize("script", EXACT + [
    pytest.param(script, marks=pytest.mark.full) if number % 3 else script
    for number, script in enumerate(NESTED)])
def test_a_value_arrives_exactly(corner, script):
    """The lines of --dry-run do the same, unless they have to show a line break."""
    prints(corner, script, pvmtest.size(["".join(LINE) + "\nEND\n.", "7"], VALUES))
    if "\n" not in script:
        values = pvmtest.size(["".join(LINE)], LINE)
        lines = run(corner, ["--dry-run", "--shell", script, ":::", *values])
        corner.sh(lines, "".join("<%s>" % value for value in values), 0, "")
        assert not (corner.folder / "ran").exists()


@table("script, values, refused, reason", LIMITED)
def test_a_value_that_could_be_code_is_refused(corner, script, values, refused, reason):
    prints(corner, script, values)
    run(corner, ["--shell", script, ":::", refused], "", 255, reason)


@pytest.mark.parametrize("words, out", COMMANDS, ids=[" ".join(words) for words, _ in COMMANDS])
def test_a_value_that_is_meant_as_code_runs(corner, words, out):
    run(corner, words, out, 0, "")
