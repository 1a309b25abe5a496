# SPDX-License-Identifier: BSD-3-Clause
"""Debian's examples for messages, groups, mailboxes, contexts and handlers, and NPpvm."""
import contextlib
import os
import re

import pytest

from stage import STORY_LIMIT_S, Running

PROCESSORS = 4


@pytest.mark.programs("hello.pvm", "hello_other")
def test_hello(stage):
    outcome = stage.program("hello.pvm")
    text = re.sub(r"\bt[0-9a-f]+\b", "t#", outcome.stdout)
    assert text == "i'm t#\nfrom t#: hello, world from %s\n" % os.uname().nodename
    assert outcome.status == 0
    stage.expect_programs({"hello.pvm": 1, "hello_other": 1})


@pytest.mark.programs("master1", "slave1")
def test_master_slave(stage):
    outcome = stage.program("master1")
    workers = 3 * stage.hosts
    lines = outcome.stdout.splitlines()
    assert lines[0] == "Spawning %d worker tasks ... SUCCESSFUL" % workers
    seen = set()
    for line in lines[1:]:
        found = re.match(r"I got ([\d.]+) from (\d+); \(expecting ([\d.]+)\)$", line)
        assert found and found[1] == found[3], line
        seen.add(int(found.group(2)))
    assert seen == set(range(workers))
    assert len(lines) == workers + 1
    assert outcome.status == 0
    stage.expect_programs({"master1": 1, "slave1": workers})


@pytest.mark.programs("spmd")
def test_token_ring(stage):
    text = stage.helper("place", "-", "6", "spmd")
    lines = text.splitlines()
    assert lines[0] == "Pass a token through the   6 tid ring:"
    ring = [int(word) for word in lines[1].split(" -> ")]
    assert (len(ring), len(set(ring)), ring[0]) == (7, 6, ring[-1])
    assert lines[2:] == ["token ring done"]
    hosts = {tid & 0x3ffc0000 for tid in ring}
    assert len(hosts) == min(6, stage.hosts)
    stage.expect_programs({"spmd": 6})


@pytest.mark.programs("spmd")
def test_alone_in_ring(stage):
    outcome = stage.program("spmd")
    text = re.sub(r"^(\d+) -> \1 $", "# -> # ", outcome.stdout, flags=re.M)
    assert text == "Pass a token through the   1 tid ring:\n# -> # \ntoken ring done\n"
    assert outcome.status == 1
    stage.expect_programs({"spmd": 1})


TIMING_ROUND_TRIP = """i'm t#
slave is task t#
Doing Round Trip test, minimal message size

 N     uSec
""" + "#\n" * 20 + """RTT Avg uSec #

Doing Bandwidth tests

"""

TIMING_SIZE = """
Message size %d
 N  Pack uSec  Send uSec
""" + "#\n" * 20 + """Avg uSec
#
Avg Byte/uSec
#
"""


@pytest.mark.programs("timing", "timing_slave")
def test_timing(stage):
    outcome = stage.program("timing")
    text = re.sub(r"\bt[0-9a-f]{5,}\b", "t#", outcome.stdout)
    text = re.sub(r"^ *[\d.infa-]+( +[\d.infa-]+)* *$", "#", text, flags=re.M)
    text = re.sub(r"RTT Avg uSec \d+", "RTT Avg uSec #", text)
    sizes = "".join(TIMING_SIZE % 10 ** power for power in range(2, 7))
    assert text == TIMING_ROUND_TRIP + sizes + "\ndone\n"
    assert outcome.status == 1
    stage.expect_programs({"timing": 1, "timing_slave": 1})


@pytest.mark.programs("hitc", "hitc_slave")
def test_heterogeneous(stage):
    """hitc sends all types in all encodings to one worker a host until the work is done."""
    outcome = stage.program("hitc")
    lines = [line.strip() for line in outcome.stdout.splitlines()]
    assert re.sub(r" +", " ", lines[0]) == "%d hosts detected in configuration" % stage.hosts
    assert lines[-1] == "Program Finished"
    results = [line for line in lines if line.startswith("I got result from tid:")]
    sent = [line for line in lines if line.startswith("sent ")]
    last = [line for line in sent if line.split()[-1] == "-1"]
    assert len(results) + len(sent) + 2 == len(lines)
    assert len(results) == len(sent), outcome
    if stage.hosts == 1:
        assert len(results) == 10
    assert len(last) == stage.hosts, outcome
    assert len({line.split()[-1] for line in results}) == stage.hosts
    assert outcome.status == 0
    stage.expect_programs({"hitc": 1, "hitc_slave": stage.hosts})


def netpipe(stage, options, check_line):
    """NPpvm between a receiver, on the last host, and a transmitter on the first."""
    output = stage.vm.tmp / ("netpipe%s.out" % "".join(options))
    host = stage.helper("list_hosts").splitlines()[-1]
    bounds = ["-n", "10", "-l", "1", "-u", "100000"]
    stage.helper("place", "-d", host, "1", "NPpvm", *options, *bounds, "-o",
                 str(stage.vm.tmp / "netpipe-receiver.out"))
    # It wants no third task; a helper that has just left may still be in the table for a moment.
    for attempt in range(1, 1001):
        outcome = stage.program("NPpvm", "-h", host, *options, *bounds, "-o", str(output))
        if "Start a clean machine" not in outcome.stdout:
            break
    assert output.exists(), outcome
    lines = output.read_text().splitlines()
    sizes = [int(line.split()[0]) for line in lines]
    assert sizes == sorted(set(sizes)) and sizes[0] == 1 and 60000 < sizes[-1] <= 100003
    for line in lines:
        check_line(line.split())
    assert outcome.status == 0
    assert f"Sending output to {output}\n" in outcome.stdout
    stage.expect_programs({"NPpvm": 1 + attempt})
    return outcome.stderr


@pytest.mark.programs("NPpvm")
def test_netpipe_speed(stage):
    def rate(words):
        assert len(words) == 3 and float(words[1]) > 0 and float(words[2]) > 0
    assert "Now starting the main loop" in netpipe(stage, [], rate)


@pytest.mark.programs("NPpvm")
def test_netpipe_integrity(stage):
    def repeats(words):
        assert words[1:] == ["10"]
    text = netpipe(stage, ["-i"], repeats)
    checked = re.findall(r"-->\s+(.*)", text)
    assert set(checked) == {"Integrity check passed"}, text


# ---- groups ----

@pytest.mark.programs("gexample", "trsg", "frsg", "fgexample", groups=True)
def test_reductions(stage):
    """Four programs compute what anybody can check, by reduce, gather and scatter."""
    stage.tell("gexample", typed="10\n%d\n" % PROCESSORS)
    stage.tell("trsg", typed="%d\n5\n" % PROCESSORS)
    # Its first sum begins with a variable that it never sets: right by chance, on the original too.
    text = stage.program("frsg", typed="%d\n5\n" % PROCESSORS).stdout
    stage.note("frsg", re.sub(r"(Test OK|ERROR): .* 2870$", "the sum is 2870", text, flags=re.M))
    outcome = stage.program("fgexample")
    text, counted = re.subn(r"(are|Starting|using) +(\d+)",
                            lambda found: found[1] + " #", outcome.stdout)
    assert counted == 3
    tasks = 2 * stage.hosts
    assert re.findall(r"(?:are|Starting|using) +(\d+)", outcome.stdout) == [
        str(stage.hosts), str(tasks - 1), str(tasks)]
    # In which order the factors are multiplied shows in the last digits.
    stage.note("fgexample", re.sub(r"(\.\d{12})\d+", r"\1", text) + outcome.stderr)
    stage.expect_programs({"gexample": PROCESSORS, "trsg": PROCESSORS, "frsg": PROCESSORS,
                           "fgexample": tasks})


@pytest.mark.programs("ge", "gexamp", "gs.pvm", "thb", "tnb", groups=True)
def test_meetings(stage):
    """Every task joins, knows the others by number, waits for them and tells them."""
    for name in ("ge", "gexamp", "gs.pvm", "thb"):
        outcome = stage.program(name, str(PROCESSORS))
        # They join as they come: who has which number, and how long it takes, is chance.
        text = re.sub(r"^(gid \d+ doesn't match up!|waiting on kids to join)\n", "",
                      outcome.stdout + outcome.stderr, flags=re.M)
        stage.note(name, re.sub(r"0x[0-9a-f]{5,}", "0x#", text), sort=True)
        assert outcome.status == 0
    stage.expect_programs({"ge": PROCESSORS, "gexamp": PROCESSORS, "gs.pvm": PROCESSORS,
                           "thb": 1, "tnb": PROCESSORS})


@pytest.mark.programs("joinleave", "tjf", "tjl", "tst", groups=True)
def test_joining(stage):
    """One task joins and leaves, ten thousand times and in every order."""
    for name in ("joinleave", "tjf", "tjl", "tst"):
        stage.tell(name)
    stage.expect_programs({"joinleave": 1, "tjf": 1, "tjl": 1, "tst": 1})


@pytest.mark.programs("dbwtest", "ibwtest", "pbwtest", "rbwtest", groups=True)
def test_bandwidth(stage):
    """Two copies of a program find each other in a group and send each other what they have."""
    host = stage.helper("list_hosts").splitlines()[-1]
    for name in ("dbwtest", "ibwtest", "pbwtest", "rbwtest"):
        with Running(stage, name) as first:
            first.expect("myinst is 0")
            stage.helper("place", "-d", host, "1", name)
            sizes = [int(first.expect(r"Roundtrip T = \d+ \(us\).*Data size: (\d+)\n")[1])
                     for _ in range(7)]
            assert sizes == [0] + [8 * 10 ** power for power in range(6)]
            assert first.process.wait(60) == 0
        stage.expect_programs({name: 2})


# ---- mailboxes, contexts and handlers ----

@pytest.mark.programs("lmbi", "gmbi")
def test_mailboxes(stage):
    """Persistent entries are listed; the others ended with their owner."""
    for flags in ("m", "p", "mp"):
        stage.tell("lmbi", "3", flags, "e")
        stage.tell("gmbi", "*lmbi*")
    with Running(stage, "lmbi", "2", "o", "w") as waits:
        waits.expect("waiting for exit request")
        stage.tell("gmbi", "*lmbi1")
    stage.expect_programs({"lmbi": 4, "gmbi": 4})


@pytest.mark.programs("task0", "task1", "rme", "task_end")
def test_service_in_mailbox(stage):
    """A server is found by its name, serves, keeps its entry from others, and is ended."""
    with Running(stage, "task0", "counter", "m") as server:
        said = server.expect(r"(?s).*waiting for service request\.\n")[0]
        for _ in range(2):
            stage.tell("task1", "counter", "0", "d")
        stage.tell("rme", "counter", "0")
        stage.tell("task_end", "counter", "0")
        said += server.expect(r"(?s).*handled 3 service requests\.\n")[0]
        stage.note("task0 counter m", said)
        server.process.wait(STORY_LIMIT_S)
    stage.tell("task1", "counter", "0", "d")
    stage.expect_programs({"task0": 1, "task1": 3, "rme": 1, "task_end": 1})


@pytest.mark.programs("inherita", "inheritb", "inherit1", "inherit2", "inherit3")
def test_contexts(stage):
    """Tasks begin in the context of who started them, and leave it, and hear only their own."""
    for child in ("inherit1", "inherit3"):
        stage.tell("inherita", child)
    stage.tell("inheritb")
    stage.expect_programs({"inherita": 2, "inheritb": 1, "inherit1": 1, "inherit2": 4,
                           "inherit3": 1})


LOAD, DELETE, HIT, SERVER_ENDS = "1", "2", "4", "9"


@pytest.mark.programs("mhf_server", "mhf_tickle")
def test_handlers(stage):
    """A server adds a message handler for its client, is called by it, deletes it, and ends."""
    with contextlib.ExitStack() as both:
        server = both.enter_context(Running(stage, "mhf_server"))
        server.expect(r"startup\.\.\.")
        client = both.enter_context(Running(stage, "mhf_tickle"))

        def choose(*answers):
            for question, answer in answers:
                client.expect(question)
                client.type(answer)
        choose(("Selection: ", LOAD), ("tag: ", "7"), ("ctx: ", "5"), ("Selection: ", "3"))
        server.expect("loaded SC3")
        choose(("Selection: ", HIT), ("tag: ", "7"), ("ctx: ", "5"), ("Selection: ", "3"),
               ("string_catcher3: ", "well"))
        server.expect(r"string_catcher3 received message -->> <well>")
        server.expect(r"strings match <well>")
        choose(("Selection: ", DELETE), ("id: ", "9"))
        server.expect("DMH: AFTER delete")
        choose(("Selection: ", HIT), ("tag: ", "7"), ("ctx: ", "5"), ("Selection: ", "3"),
               ("string_catcher3: ", "gone"))
        server.expect(r"NO HIT.*local <gone>")
        choose(("Selection: ", SERVER_ENDS))
        assert [one.process.wait(STORY_LIMIT_S) for one in (server, client)] == [0, 0]
    stage.expect_programs({"mhf_server": 1, "mhf_tickle": 1})
