# SPDX-License-Identifier: BSD-3-Clause
"""Tests Debian's group examples. The helpers are in stage.py."""
import re

from stage import Running, Wrong, expect

PROCESSORS = 4


def reductions(stage):
    """Four programs compute what anybody can check, by reduce, gather and scatter."""
    stage.tell("gexample", typed="10\n%d\n" % PROCESSORS)
    stage.tell("trsg", typed="%d\n5\n" % PROCESSORS)
    # Its first sum begins with a variable that it never sets: right by chance, on the original too.
    text = stage.program("frsg", typed="%d\n5\n" % PROCESSORS).stdout
    stage.note("frsg", re.sub(r"(Test OK|ERROR): .* 2870$", "the sum is 2870", text, flags=re.M))
    outcome = stage.program("fgexample")
    text, counted = re.subn(r"(are|Starting|using) +(\d+)",
                            lambda found: found[1] + " #", outcome.stdout)
    expect(counted, 3, "numbers of machines and tasks")
    tasks = 2 * stage.hosts
    expect(re.findall(r"(?:are|Starting|using) +(\d+)", outcome.stdout),
           [str(stage.hosts), str(tasks - 1), str(tasks)], "machines and tasks")
    # In which order the factors are multiplied shows in the last digits.
    stage.note("fgexample", re.sub(r"(\.\d{12})\d+", r"\1", text) + outcome.stderr)
    stage.expect_programs({"gexample": PROCESSORS, "trsg": PROCESSORS, "frsg": PROCESSORS,
                           "fgexample": tasks})


def meetings(stage):
    """Every task joins, knows the others by number, waits for them and tells them."""
    for name in ("ge", "gexamp", "gs.pvm", "thb"):
        outcome = stage.program(name, str(PROCESSORS))
        # They join as they come: who has which number, and how long it takes, is chance.
        text = re.sub(r"^(gid \d+ doesn't match up!|waiting on kids to join)\n", "",
                      outcome.stdout + outcome.stderr, flags=re.M)
        stage.note(name, re.sub(r"0x[0-9a-f]{5,}", "0x#", text), sort=True)
        expect(outcome.status, 0, "exit status of " + name)
    stage.expect_programs({"ge": PROCESSORS, "gexamp": PROCESSORS, "gs.pvm": PROCESSORS,
                           "thb": 1, "tnb": PROCESSORS})


def joining(stage):
    """One task joins and leaves, ten thousand times and in every order."""
    for name in ("joinleave", "tjf", "tjl", "tst"):
        stage.tell(name)
    stage.expect_programs({"joinleave": 1, "tjf": 1, "tjl": 1, "tst": 1})


def bandwidth(stage):
    """Two copies of a program find each other in a group and send each other what they have."""
    host = stage.helper("list_hosts").splitlines()[-1]
    for name in ("dbwtest", "ibwtest", "pbwtest", "rbwtest"):
        with Running(stage, name) as first:
            first.expect("myinst is 0")
            stage.helper("place", "-d", host, "1", name)
            sizes = [int(first.expect(r"Roundtrip T = \d+ \(us\).*Data size: (\d+)\n")[1])
                     for _ in range(7)]
            expect(sizes, [0] + [8 * 10 ** power for power in range(6)], "sizes of " + name)
            if first.process.wait(60) != 0:
                raise Wrong("%s ended with %s" % (name, first.process.returncode))
        stage.expect_programs({name: 2})


STORIES = [
    (reductions, ["gexample", "trsg", "frsg", "fgexample"]),
    (meetings, ["ge", "gexamp", "gs.pvm", "thb", "tnb"]),
    (joining, ["joinleave", "tjf", "tjl", "tst"]),
    (bandwidth, ["dbwtest", "ibwtest", "pbwtest", "rbwtest"]),
]
