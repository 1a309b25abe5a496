# SPDX-License-Identifier: BSD-3-Clause
"""Draws a command line of GNU parallel from a seed, with its inputs and files. Runs nothing.

The commands use the TOOLS, which are in PATH. GNU parallel quotes a value without regard to its
place, so each Piece of a command has a second text for it that means what the first one says.
"""
import copy
import random
import re
from typing import NamedTuple

TOOLS = {
    "show": 'printf "<%s>" "$@"; echo',
    "both": 'echo "out $#"; printf "E! %s\\n" "$1" >&2; printf "%s|" "$@"; echo',
    "torn": 'printf "%s\\n\\001\\377 no end" "$*"',
    "fail": 'show "$@"; case "$*" in *b*) exit 3;; *1*) exit 1;; esac',
    "dies": 'show "$@"; case "$*" in *a*) kill -TERM $$;; esac',
    "forks": 'show child "$@" & wait; show parent',
    # GNU parallel loses what comes after the first process, so there the job waits.
    "late": 'show early; (sleep 0.01; show late "$@") & $AT_END',
    "flaky": 'show "$@"; mkdir "tried.$(echo "$*" | cksum)" 2>/dev/null && exit 5; :',
    "setting": 'show "$SETTING" "$@"',
    "upper": 'tr a-z A-Z <"$1" >"$2"',
}
VARIABLES = {"SETTING": "a  'b' $c", "BASH_FUNC_twice%%": '() { show "$@" "$@"; }'}

PLAIN = ["a", "b", "c1", "17", "0", "x.txt", "in/a.b.gz", "/abs/path.c", "dir/", ".rc", "a-b_c"]
AWKWARD = ["a b", "a  b", " a", "b ", "it's", '"q"', "Größe", "日本", "-n", "--", "*", "?", "[a]",
           "$(echo x)", "`echo x`", "$HOME", "\\", "a\\nb", "{}", "{.}", ";", "a|b", "&", ">x",
           "~", "#", "!x", "%s", "a=b", "a,b", "a.b c.d", "../up", "a//b/", ".", "..", "(", "'",
           "\udcff"]
WORDS_ONLY = ["", "a\nb", "a\tb", "\n", "a\r"]
NAMES = ["a.txt", "b c.txt", "in/d.dat", "in/e'f.dat", "in/deep/g", "é.txt", "$x.txt", "h*.txt"]
PARTS = ["", "", "", ".", "/", "//", "/."]
PLUS = ["{..}", "{...}", "{/..}", "{+/}", "{+.}", "{##}", "{:-none}", "{%.txt}", "{#a}"]
# The text before and after a replacement string, and the same with it outside all quotes.
PLACES = [("", "", "", ""), ("", "", "", ""), ("x", ".y", "x", ".y"), ('"', '"', "", ""),
          ("'", "'", "", ""), ('"<\'', '\'>"', '"<\'"', '"\'>"'), ("'\"", "$x'", "'\"'", "'$x'"),
          ("$'\\t", "'", "$'\\t'", ""), ('"$(show ', ')"', '"$(show ', ')"'),
          ('"$(show "', '")"', '"$(show ', ')"'), ("\\'", "\\\"", "\\'", "\\\""),
          ('"${unset:-', '}"', "", "")]
STATEMENTS = ["show @", "show @ @", "show @ | tr a-z A-Z", "v=@; show \"$v\"", "(show @)",
              "{ show @; }", "if fail @; then show yes; fi", "fail @ || show no", "both @ 2>&1",
              "for v in @ z; do show \"$v\"; done", "case @ in a*) show a;; *) show @;; esac",
              "cat <<<@", "twice @", "SETTING=@ setting", "f() { show @; }; f", "fail @",
              "[ -n @ ] && show set", "cat <(show @)", "show $((1 + 2)) @", "show a#b @"]
ASIDES = ["# it's a comment", "# \"", ": 'a \" b'", "cat <<'END'\nit's\nEND", ": \"it's\"",
          ": ${#SETTING}", ": \\'", "cat <<END\n\"$SETTING\nEND", ": $((1 << 2))"]
SHELL_WORDS = ["a  b", "$SETTING", "list*", "|", ";", "'x'", "a\\b", "~", ""]  # code for a shell
NO_EFFECT = [["--gnu"], ["--no-notice"], ["--will-cite"], ["--group"], ["--timeout", "600"],
             ["--tmpdir", "."], ["--env", "SETTING"], ["--delay", "0.001"], ["--timeout", "1h"],
             ["--term-seq", "TERM,200,KILL,25"], ["--progress"], ["--bar"], ["--eta"],
             ["--nice", "19"]]
FOREIGN = [["--memfree", "1k"], ["--load", "1000"], ["--compress"], ["-n1"],
           ["-n", "2"], ["--rpl", "{x} s/a/b/"], ["--arg-sep", ":::"], ["-E", "b"], ["-i"],
           ["--skip-first-line"], ["--max-chars", "999"], ["--filter", "1"], ["--ctag"], ["-x"]]


class Piece(NamedTuple):
    ours: str
    theirs: str


class Source(NamedTuple):
    mark: str  # :::, ::::, either with +, -a, or - for standard input
    values: list


class Line:
    def __init__(self, is_remote):
        self.options = []  # lists of words
        self.pieces = []  # words, or the lines of a script
        self.program_words = 0
        self.sources = []
        self.is_script = False
        self.end = "\n"  # of a value in a file
        self.lacks_last_end = False
        self.files = {}
        self.is_remote = is_remote
        self.remote_options = []  # for `pvm run` alone
        self.first_values = 0  # an earlier run has only so many of the first source

    def but(self, **changes):
        line = copy.copy(self)
        vars(line).update(changes)
        return line

    def has(self, *names):
        return any(word.split("=")[0] in names for option in self.options for word in option)

    def cells(self):
        """The values, and all that a separator of columns could make of them."""
        return [cell for source in self.sources for value in source.values
                for separator in ("\0", "[,\t:|;]", " +") for cell in re.split(separator, value)]

    def words(self, is_ours, is_earlier=False):
        """The arguments, the files that they name, and standard input."""
        texts = [piece.ours if is_ours else piece.theirs for piece in self.pieces]
        options = [word for option in self.options for word in option]
        after, files, stdin = [], {}, ""
        for number, (mark, values) in enumerate(self.sources):
            values = values[:self.first_values] if is_earlier and number == 0 else values
            text = self.end.join(values) + (self.end if values and not self.lacks_last_end else "")
            name = "list%d" % number
            if mark == "-":
                stdin = text
            elif mark in (":::", ":::+"):
                after += [mark, *values]
            else:
                files[name] = text
                (options if mark == "-a" else after).extend([mark, name])
        options += self.remote_options if is_ours and self.is_remote else []
        if not is_ours and any("\n" in word for word in after) and not self.has("--gnu"):
            options.append("--null")  # or it would divide the word
        return options + (["\n".join(texts)] if self.is_script else texts) + after, files, stdin

    def smaller(self):
        """Lines with one option, piece or value less."""
        def without(items, at):
            return items[:at] + items[at + 1:]

        if self.is_remote:
            yield self.but(is_remote=False)
        for at in range(1, len(self.options)):  # the first keeps the result from varying
            yield self.but(options=without(self.options, at))
        for at in range(self.program_words, len(self.pieces) if len(self.pieces) > 1 else 0):
            yield self.but(pieces=without(self.pieces, at))
        for number, (mark, values) in enumerate(self.sources):
            for at in range(len(values) if 1 < len(values) < 20 else 0):
                sources = list(self.sources)
                sources[number] = Source(mark, without(values, at))
                yield self.but(sources=sources)


def same(*texts):
    return [Piece(text, text) for text in texts]


class Drawer(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self.line = Line(is_remote=self.chance(0.3))
        self.slots = self.choice([1, 1, 2, 3])
        self.columns = [""]  # the beginnings of replacement strings
        self.whole = "{}"

    def chance(self, share):
        return self.random() < share

    def add(self, *choices):
        option = self.choice(choices)
        is_joined = len(option) == 2 and option[1] and self.chance(0.2)
        self.line.options.append(list(option))
        if is_joined and option[0] not in ("--joblog", "--results"):
            self.line.options[-1] = [("=" if option[0][1] == "-" else "").join(option)]

    def values(self, *more):
        pool = PLAIN if self.chance(0.3) else PLAIN + AWKWARD + list(more)
        return [self.choice(pool) for _ in range(self.randint(1, 4))]

    # ---- inputs ----

    def one_source(self):
        mark = self.choice([":::", ":::", ":::", "::::", "-a", "-", "-"])
        more = WORDS_ONLY if mark == ":::" else [""]
        if mark != ":::" and self.chance(0.3):
            self.line.end, spelt = self.choice([("\0", None), ("\0", "\\0"), ("@", "@"),
                                                ("\t", "\\t")])
            self.add(*([["-d", spelt], ["--delimiter", spelt]] if spelt else [["-0"], ["--null"]]))
            more = ["a\nb"]
        self.line.lacks_last_end = self.chance(0.1)
        self.line.sources = [Source(mark, self.values(*more))]

    def several_sources(self):
        count, has_names = self.choice([2, 2, 3]), self.chance(0.25)
        is_linked = self.chance(0.2)
        names = self.sample(["rate", "depth", "seed"], count)
        for number in range(count):
            mark = self.choice([":::", ":::", "::::"])
            mark += "+" if number and not is_linked and self.chance(0.25) else ""
            values = self.values()[:5 - count]
            self.line.sources.append(Source(mark, names[number:number + 1] * has_names + values))
        self.columns = ["", "-1", *map(str, range(1, count + 1))] + names * has_names
        if has_names:
            self.add(["--header", ":"])
        if is_linked:
            self.add(["--link"], ["--xapply"])

    def table(self):
        separator, spelt = self.choice([(",", ","), ("\t", "\\t"), (" ", " "), ("  ", " +"),
                                        (":", ":"), ("|", "\\|"), (";", "[;:]")])
        names, has_names = self.sample(["rate", "depth", "seed"], 2), self.chance(0.4)
        cells = [cell for cell in PLAIN + AWKWARD if separator[0] not in cell and '"' not in cell]
        rows = [separator.join(self.choices(cells, k=2)) for _ in range(self.randint(1, 3))]
        self.line.sources = [Source(self.choice(["-", "::::", "-a"]),
                                    [separator.join(names)] * has_names + rows)]
        self.columns = ["", "1", "2", "-1"] + names * has_names
        self.add(["--colsep", spelt], ["-C", spelt])
        if has_names:
            self.add(["--header", ":"])

    def several_for_a_job(self):
        self.one_source()
        self.line.sources[0].values.extend(self.values())
        count = self.choice("123")
        self.add(["-N", count], ["--max-args", count], ["-m"], ["-X"], ["--xargs"], ["-L", count],
                 ["--max-replace-args", count], ["-N0"])
        if self.line.options[-1] == ["-N", count]:
            self.columns += map(str, range(1, int(count) + 1))

    # ---- commands ----

    def string(self):
        if self.chance(0.1):
            return self.choice(["{#}", "{%}"]) if self.slots == 1 else "{#}"
        if self.line.has("-N0"):
            return "{#}"
        if self.line.has("--plus") and self.chance(0.5):
            return self.choice(PLUS)
        text = "{%s%s}" % (self.choice(self.columns), self.choice(PARTS))
        return self.whole if text == "{}" else text

    def program(self):
        tools = ["show"] * 6 + ["both", "torn", "fail", "fail", "dies", "forks", "late", "setting"]
        first = self.choice([[self.choice(tools)]] * 10 + [["twice"], ["SETTING=x", "setting"]])
        is_quoted = len(first) == 1 and self.chance(0.1)
        literals = ["-v", "--key=1", "{x}", "a.b"]
        if is_quoted or self.chance(0.05):
            literals += SHELL_WORDS
        words = [self.choice(literals) if self.chance(0.3) else
                 self.choice(["%s", "%s", "%s", "pre-%s", "k=%s", "%s.o"]) % self.string()
                 for _ in range(self.randint(0, 3))]
        self.line.pieces, self.line.program_words = same(*first, *words), len(first)
        if is_quoted:
            self.add(["-q"], ["--quote"])

    def statement(self, places):
        ours = theirs = self.choice(STATEMENTS)
        while "@" in ours:
            place, string = self.choice(places), self.string()
            ours = ours.replace("@", place[0] + string + place[1], 1)
            theirs = theirs.replace("@", place[2] + string + place[3], 1)
        return Piece(ours, theirs)

    def script(self, has_one_value, has_lines):
        self.line.is_script = True
        for _ in range(self.randint(1, 3) if has_lines else 1):
            if has_lines and self.chance(0.3):
                self.line.pieces += same(self.choice(ASIDES))
            self.line.pieces.append(self.statement(PLACES if has_one_value else PLACES[:3]))
        if has_lines and self.chance(0.05):
            self.line.pieces.append(Piece("show end # %s" % self.whole, "show end # {#}"))

    # ---- whole lines ----

    def common(self):
        kind = self.choices([self.one_source, self.several_sources, self.table,
                             self.several_for_a_job], [5, 2, 2, 2])[0]
        kind()
        if self.chance(0.06):
            self.whole = self.choice(["%%", "XX", "{x}"])
            self.add(["-I", self.whole])
        elif kind == self.one_source and self.chance(0.06):
            self.add(["--plus"])
        if self.chance(0.6):
            self.program()
        else:
            self.script(kind == self.one_source, kind != self.several_for_a_job)
        if self.chance(0.05):
            self.add(["--trim", self.choice(["l", "r", "lr", "n"])], ["-r"], ["--no-run-if-empty"])
        if self.chance(0.04):
            self.add(*FOREIGN)
        self.results()

    def results(self):
        if has_tags := self.chance(0.2):
            self.add(["--tag"], ["--tagstring", self.string()],
                     ["--tag-string", "t:" + self.string()])
        if self.chance(0.2):
            self.add(["--joblog", "log"])
        if self.chance(0.12):
            self.add(*(["--results", name] for name in (
                "out", "out", "out/", "out/{#}/", "out/{#}",
                *["out.csv", "out.tsv", "out.json"] * (not has_tags))))
        elif self.chance(0.1):
            self.add(["--dry-run"], ["--dryrun"], ["--verbose"], ["-t"], ["--line-buffer"],
                     ["--lb"], ["--linebuffer"], *[["-u"], ["--ungroup"]] * (self.slots == 1))
        if self.slots == 1 and self.chance(0.15):
            self.add(*(["--halt", when] for when in (
                "now,fail=1", "soon,fail=1", "now,fail=2", "now,success=1", "never", "1", "2",
                "soon,fail=50%", "now,done=2")))
        elif self.chance(0.05) and self.line.has("-k", "--keep-order"):
            self.add(["--retries", "2"])

    def commands_as_inputs(self):
        commands = ["show a", "show 'b  c' | tr b B", "fail b", "exit 4", "twice 1; both 2", "late"]
        mark = self.choice([":::", "-", "::::"])
        self.line.sources = [Source(mark, self.choices(commands, k=3))]
        self.line.pieces = same("{}") * self.chance(0.2)
        self.results()

    def arithmetic(self):
        self.line.is_script = True
        self.line.pieces = same(self.choice([
            "show $(({} * 2))", "(({} > 3)) && show big", "a=(p q r); show ${a[{}]}",
            "[[ {} -lt 2 ]] && show small", "let v={}+1; show $v", "show ${SETTING:{}}"]))
        values = ["0", "1", "2", "10"] + ["a[$(show ran >&2)]"] * self.chance(0.1)
        self.line.sources = [Source(":::", self.choices(values, k=3))]

    def files(self):
        names = self.sample(NAMES, self.randint(1, 3))
        self.line.files = {name: "in %s\n" % name * self.choice([0, 1, 9000]) for name in names}
        self.line.sources = [Source(self.choice([":::", "-"]), names)]
        target = self.choice(["{.}.up", "{}.up", "{/}.up", "job{#}", "{//}/{/.}.x"])
        self.line.is_script = self.chance(0.5)
        self.line.pieces, self.line.program_words = same("upper", "{}", target), 3
        if self.line.is_script:
            self.line.pieces = same(self.choice(["tr a-z A-Z <{} >%s", "cat {} | tee %s | wc -c",
                                                 "cp {} %s && show {}"]) % target)
        self.line.remote_options = self.choice([
            ["--trc", target], ["--transfer", "--return", target],
            ["--tf", "{}", "--return", target, "--cleanup"]])
        self.results()

    def retries(self):
        self.line.is_remote = False  # the tool counts its tries in the folder
        self.line.sources = [Source(":::", self.sample(PLAIN, 3))]
        self.line.pieces = same("flaky")
        self.add(["--joblog", "log"])
        self.add(["--retries", self.choice("123")])

    def resume(self):
        values = self.choices(PLAIN + AWKWARD + ["a", "a"], k=self.randint(2, 5))
        self.line.sources = [Source(self.choice([":::", "-", "::::"]), values)]
        self.line.first_values = self.randint(1, len(values))
        self.line.pieces = same(self.choice(["show", "fail"]), self.choice(["{}", "{.}", "{#}:{}"]))
        self.line.program_words = 1
        self.add(["--joblog", "log"])
        self.add(["--resume"], ["--resume-failed"])

    def blocks(self):
        end = self.choice(["\n", "\n", "\n", ";", "--\n"])
        start = self.choice(["", "", "", ">"])
        self.line.end, self.line.lacks_last_end = end, self.chance(0.2)
        records = ["%s%d %s" % (start, number, "x" * self.randint(0, 60))
                   for number in range(self.choice([0, 1, 5, 12, 40]))]
        is_file = self.chance(0.3)
        self.line.sources = [Source(self.choice(["-a", "::::"]) if is_file else "-", records)]
        self.add(["--pipepart"] if is_file else ["--pipe"])
        if not is_file and self.chance(0.3):
            self.add(["-N", str(self.randint(4, 20))], ["-L", str(self.randint(4, 20))])
        if self.chance(0.8):
            self.add(["--block", self.choice(["200", "333", "1k", "1M"])])
        if end != "\n" or start:
            self.add(["--recend", end])
        if start:
            self.add(["--recstart", start])
        if end == "\n" and self.chance(0.25):
            self.add(["--header", self.choice([":", "1", "2", ".*\\n"])])
        command = self.choice(["cksum", "cat", "wc -l", "head -n 1", "show {#}; cat"])
        self.line.pieces = same(command)


def draw(seed):
    drawer = Drawer(seed)
    order = [["-k"], ["--keep-order"]] + [[]] * (drawer.slots == 1)
    jobs = drawer.choice([["-j%d"], ["-j", "%d"], ["--jobs", "%d"], ["-P", "%d"], ["--jobs=%d"]])
    drawer.line.options = [[word.replace("%d", str(drawer.slots)) for word in jobs] +
                           drawer.choice(order)]
    drawer.choices([drawer.common, drawer.commands_as_inputs, drawer.arithmetic, drawer.files,
                    drawer.retries, drawer.resume, drawer.blocks], [70, 3, 2, 8, 1, 4, 12])[0]()
    if drawer.chance(0.2):
        drawer.add(*NO_EFFECT)
    return drawer.line
