#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the cases of direct.c on two hosts and checks their counts."""
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
from stories_lib import figure  # noqa: E402

LIMIT_S = 200
NEAR = "h0"
ONE, NONE = (1, 1), (0, 0)
# case, words, environment, and for "name number" lines what the number must at least and at most be
STORIES = (
    ("opens", "two who say much have a route of their own", {}, {"routes": ONE, "theirs": ONE}),
    ("asked", "who asks for one has it, sealed", {}, {"routes": ONE, "theirs": ONE}),
    ("asked", "the same, not encrypted", {"PVM_SEAL": "integrity"}, {"routes": ONE}),
    ("asked", "the same, not sealed", {"PVM_SEAL": "off"}, {"routes": ONE}),
    ("asked", "without the module that seals there is none", {"LD_LIBRARY_PATH": "alone"},
     {"routes": NONE, "theirs": NONE}),
    ("asked", "where memory is not shared there are routes, too", {"PVM_SHM_LIMIT": "0"},
     {"routes": ONE, "theirs": ONE}),
    ("one_way", "who only listens has one", {}, {"routes": ONE, "theirs": ONE}),
    ("refused", "who is asked may refuse", {}, {"routes": NONE, "theirs": NONE}),
    ("forbidden", "who forbids it is not talked into one", {}, {"routes": NONE, "theirs": NONE}),
    ("crossing", "both ask at once, and send before they read", {}, {"routes": ONE, "theirs": ONE}),
    ("sleeper", "who does not read does not hold up who sends", {}, {}),
    ("strangers", "calls of strangers cost only themselves", {}, {"routes": ONE, "port": NONE}),
    ("ends", "all of who left, ended or was killed arrives, then the notice", {},
     {"added": (1, 99), "routes": NONE}),
    ("breaks", "connections cut again and again lose and double nothing", {}, {"cuts": (5, 99)}),
    ("lands", "a message lies where pvm_precv waits for it", {}, {"routes": ONE}),
    ("lands", "also when a relay drops the connection in the middle", {"CUT_BYTES": "6000000"}, {}),
    ("relayed", "nor do those that a relay drops in the middle of messages",
     {"CUT_BYTES": "6000000"}, {"added": (5, 999)}),
    ("notices", "the program is told of routes", {}, {}),
)
# The same for direct_calls.c, which counts system calls.
CALL_STORIES = (
    ("replies", "a reply leaves before the socket is emptied", {}, {"peeks": (90, 100)}),
    ("getfds", "unless the program has called pvm_getfds", {}, {"peeks": NONE, "readable": NONE}),
    ("notified", "or has the descriptor from a notice", {}, {"peeks": NONE}),
    ("arrived", "a message that has come costs no yield", {}, {"yields": NONE}),
    ("distant", "a long round trip diverts nothing to the daemons", {}, {"percent": (100, 100)}),
)
# The same for direct_often.c. These count routes, the others packets for 100 messages.
OFTEN_STORIES = (
    ("often", "tasks that talk often get a route", {}, {"first": NONE, "early": ONE}),
    ("watching", "one that has its descriptors only after many messages", {},
     {"early": NONE, "late": ONE}),
    ("crowd", "a master keeps half of its 80 descriptors", {}, {"early": (5, 5), "late": (20, 20)}),
)
PACKET_STORIES = tuple(
    (name, "TCP acknowledges every fourth message", {}, {"percent": (100, 130)})
    for name in pvmtest.size(["doubling"], ["doubling", "dissemination", "halo"])
    if sys.platform == "linux")
PROGRAMS = (("direct", STORIES), ("direct_calls", CALL_STORIES),
            ("direct_often", OFTEN_STORIES + PACKET_STORIES))


def check(outcome, numbers):
    assert outcome.status == 0 and outcome.out.strip().endswith("ok"), outcome
    for name, (least, most) in numbers.items():
        found = re.search(r"^%s (\d+)$" % name, outcome.out, re.MULTILINE)
        assert found and least <= int(found.group(1)) <= most, outcome


def leave_alone(machine):
    """The library in a folder where nothing else is."""
    folder = machine.tmp / "lib"
    folder.mkdir()
    (folder / "libpvm3.so.3").symlink_to(machine.build.lib / "libpvm3.so.3")
    machine.env.update(LD_LIBRARY_PATH=str(folder), LACKS_MODULE="1")


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    if not (build.lib / "libpvm3seal.so").exists():
        pvmtest.skip_all("no direct routes on this platform")
    tap = pvmtest.Tap()
    only = sys.argv[1:]
    for program, story in ((name, one) for name, stories in PROGRAMS for one in stories):
        name, words, environment, numbers = story
        others = [f"{NEAR}-{i}" for i in range(1, 5 if story in PACKET_STORIES else 2)]
        if only and name not in only:
            continue
        with pvmtest.Machine(build, environment, NEAR, is_calm=True) as machine:
            with tap.story("%s: %s" % (name, words)):
                if "CUT_BYTES" in environment:
                    machine.env["LD_PRELOAD"] = str(build.helpers / "libcutter.so")
                if "LD_LIBRARY_PATH" in environment:
                    leave_alone(machine)
                machine.start()
                machine.add(*(f"local:{i + 1}" for i in range(len(others))))
                outcome = machine.run([build.helpers / program, name, *others], LIMIT_S)
                check(outcome, numbers)
                if name == "sleeper":
                    figure("sleeper_ms", int(re.search(r"ms (\d+)", outcome.out).group(1)))
                machine.halt()
                machine.expect_nothing_left()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
