# SPDX-License-Identifier: BSD-3-Clause
"""Tests Debian's messaging examples and NPpvm. The helpers are in stage.py."""
import os
import re

from stage import Wrong, expect


def hello(stage):
    outcome = stage.program("hello.pvm")
    text = re.sub(r"\bt[0-9a-f]+\b", "t#", outcome.stdout)
    expect(text, "i'm t#\nfrom t#: hello, world from %s\n" % os.uname().nodename, "hello.pvm")
    expect(outcome.status, 0, "exit status")
    stage.expect_programs({"hello.pvm": 1, "hello_other": 1})


def master_slave(stage):
    outcome = stage.program("master1")
    workers = 3 * stage.hosts
    lines = outcome.stdout.splitlines()
    expect(lines[0], "Spawning %d worker tasks ... SUCCESSFUL" % workers, "first line")
    seen = set()
    for line in lines[1:]:
        found = re.match(r"I got ([\d.]+) from (\d+); \(expecting ([\d.]+)\)$", line)
        if not found or found.group(1) != found.group(3):
            raise Wrong("master1 says: " + line)
        seen.add(int(found.group(2)))
    expect(seen, set(range(workers)), "workers heard of")
    expect(len(lines), workers + 1, "lines")
    expect(outcome.status, 0, "exit status")
    stage.expect_programs({"master1": 1, "slave1": workers})


def token_ring(stage):
    text = stage.helper("place", "-", "6", "spmd")
    lines = text.splitlines()
    expect(lines[0], "Pass a token through the   6 tid ring:", "first line")
    ring = [int(word) for word in lines[1].split(" -> ")]
    expect((len(ring), len(set(ring)), ring[0]), (7, 6, ring[-1]), "ring " + lines[1])
    expect(lines[2:], ["token ring done"], "last line")
    hosts = {tid & 0x3ffc0000 for tid in ring}
    expect(len(hosts), min(6, stage.hosts), "hosts in the ring")
    stage.expect_programs({"spmd": 6})


def alone_in_ring(stage):
    outcome = stage.program("spmd")
    text = re.sub(r"^(\d+) -> \1 $", "# -> # ", outcome.stdout, flags=re.M)
    expect(text, "Pass a token through the   1 tid ring:\n# -> # \ntoken ring done\n", "spmd")
    expect(outcome.status, 1, "exit status")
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


def timing(stage):
    outcome = stage.program("timing")
    text = re.sub(r"\bt[0-9a-f]{5,}\b", "t#", outcome.stdout)
    text = re.sub(r"^ *[\d.infa-]+( +[\d.infa-]+)* *$", "#", text, flags=re.M)
    text = re.sub(r"RTT Avg uSec \d+", "RTT Avg uSec #", text)
    sizes = "".join(TIMING_SIZE % 10 ** power for power in range(2, 7))
    expect(text, TIMING_ROUND_TRIP + sizes + "\ndone\n", "timing")
    expect(outcome.status, 1, "exit status")
    stage.expect_programs({"timing": 1, "timing_slave": 1})


def heterogeneous(stage):
    """hitc sends all types in all encodings to one worker a host until the work is done."""
    outcome = stage.program("hitc")
    lines = [line.strip() for line in outcome.stdout.splitlines()]
    expect(re.sub(r" +", " ", lines[0]), "%d hosts detected in configuration" % stage.hosts,
           "first line")
    expect(lines[-1], "Program Finished", "last line")
    results = [line for line in lines if line.startswith("I got result from tid:")]
    sent = [line for line in lines if line.startswith("sent ")]
    last = [line for line in sent if line.split()[-1] == "-1"]
    expect(len(results) + len(sent) + 2, len(lines), "lines")
    expect(len(results), len(sent), "results and tasks\n" + outcome.stdout)
    if stage.hosts == 1:
        expect(len(results), 10, "results")
    expect(len(last), stage.hosts, "workers told to stop\n" + outcome.stdout)
    expect(len({line.split()[-1] for line in results}), stage.hosts, "workers heard of")
    expect(outcome.status, 0, "exit status")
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
    if not output.exists():
        raise Wrong("no output: %s\n%s%s" % (outcome.status, outcome.stdout, outcome.stderr))
    lines = output.read_text().splitlines()
    sizes = [int(line.split()[0]) for line in lines]
    if sizes != sorted(set(sizes)) or sizes[0] != 1 or not 60000 < sizes[-1] <= 100003:
        raise Wrong("sizes %s\n%s" % (sizes, outcome.stdout))
    for line in lines:
        check_line(line.split())
    expect(outcome.status, 0, "exit status")
    if "Sending output to %s\n" % output not in outcome.stdout:
        raise Wrong("stdout:\n" + outcome.stdout)
    stage.expect_programs({"NPpvm": 1 + attempt})
    return outcome.stderr


def netpipe_speed(stage):
    def rate(words):
        if len(words) != 3 or float(words[1]) <= 0 or float(words[2]) <= 0:
            raise Wrong("a size without a rate: %s" % words)
    text = netpipe(stage, [], rate)
    if "Now starting the main loop" not in text:
        raise Wrong(text)


def netpipe_integrity(stage):
    def repeats(words):
        expect(words[1:], ["10"], "repeats")
    text = netpipe(stage, ["-i"], repeats)
    checked = re.findall(r"-->\s+(.*)", text)
    expect(set(checked), {"Integrity check passed"}, "checks\n" + text)


STORIES = [
    (hello, ["hello.pvm", "hello_other"]),
    (master_slave, ["master1", "slave1"]),
    (alone_in_ring, ["spmd"]),
    (token_ring, ["spmd"]),
    (timing, ["timing", "timing_slave"]),
    (heterogeneous, ["hitc", "hitc_slave"]),
    (netpipe_integrity, ["NPpvm"]),
    (netpipe_speed, ["NPpvm"]),
]
