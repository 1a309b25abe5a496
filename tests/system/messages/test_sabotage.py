# SPDX-License-Identifier: BSD-3-Clause
"""The programs of tests/system and tests/kill that check their own messages complain, if a call
below them loses, repeats or spoils one."""
import re

import pytest

import pvmtest

pytestmark = pytest.mark.full

LIMIT_S = 180  # chaos.c waits a minute for an echo
# It passes on eight words, which is enough for each call. The first two calls go well.
SABOTEUR = """
    #define _GNU_SOURCE
    #include <dlfcn.h>
    #define REAL ((int (*)(long, long, long, long, long, long, long, long)) \\
                  dlsym(RTLD_NEXT, "{call}"))(a, b, c, d, e, f, g, h)
    int {call}(long a, long b, long c, long d, long e, long f, long g, long h)
    {{
        static int count;
        {body}
    }}
"""


def sent(times, call, tag):
    return call, f"if ((int)b == {tag} && ++count == 3) return {times}; return REAL;"


def lost(call, tag):
    return sent("0", call, tag)


def repeated(call, tag):
    return sent("REAL, REAL", call, tag)


def spoilt(call, data, at=0):
    """|data| is the letter of the argument, and |at| a byte of it."""
    return call, (f"int status = REAL; if (status >= 0 && {data} && ++count >= 3) "
                  f"((char *){data})[{at}] += 16; return status;")


SOAK, INJECTION = "soak $PWD/status stop 4", "injection $PWD/status stop 3 1"
ACROSS, CHAOS, BACKLOG = "across h0-1 2 800 9", "chaos status", "backlog h0-1 enrolled 9"
DRAWN, OVERLAP, GROUPS = "collectives drawn 3 1 30", "overlap 5 0 120", "groups right 3 150"
PLANTED = {
    "soak lost": (SOAK, lost("pvm_send", 1), "a message lost, doubled or out of order"),
    "soak repeated": (SOAK, repeated("pvm_send", 1), "a message lost, doubled or out of order"),
    "injection lost": (INJECTION, lost("pvm_send", 4), "message . of t.* after"),
    "injection repeated": (INJECTION, repeated("pvm_send", 4), "message . of t.* after"),
    "across lost": (ACROSS, lost("pvm_send", 3), "message 2: 24 bytes, number 3"),
    "across last lost": ("across h0-1 0 0 3", lost("pvm_send", 3), "message 2: 0 bytes"),
    "across repeated": (ACROSS, repeated("pvm_send", 3), "message 3: 24 bytes, number 2"),
    "across last repeated": ("across h0-1 0 0 3", repeated("pvm_send", 3), "one message too many"),
    "across spoilt": (ACROSS, spoilt("pvm_upkbyte", "a", 23), "changed at word 2"),
    "chaos lost": (CHAOS, lost("pvm_send", 2), "round 2: stuck"),
    "chaos repeated": (CHAOS, repeated("pvm_send", 2), "echo 2 of"),
    "chaos spoilt": (CHAOS, spoilt("pvm_upkbyte", "a"), "changed byte 0"),
    "gauss repeated": ("gauss 60", repeated("pvm_bcast", 1), r"^[1-9]\d* wrong"),
    "gauss spoilt": ("gauss 60", spoilt("pvm_upkdouble", "a", 8 * 60 + 5), r"^[1-9]\d* wrong"),
    "backlog lost": (BACKLOG, lost("pvm_psend", 2), "^wrong"),
    "backlog repeated": (BACKLOG, repeated("pvm_psend", 2), "^wrong"),
    "rounds": ("rounds $PWD 9 h0 h0-1", repeated("pvm_psend", 2), 'rounds": ended with exit 1'),
    "lent": ("lent sizes h0-1", spoilt("pvm_upkbyte", "a"), r"^first messages \("),
    "wordsize": ("wordsize wordsize 5; echo status $?", spoilt("pvm_upkdouble", "a"), "^status 4"),
    "short_tasks": ("short_tasks short_tasks 99 1 -", spoilt("pvm_upkint", "a"), "^failed.*result"),
    "releases": ("releases talk releases", spoilt("pvm_upkbyte", "a"), "failed: .*memcmp"),
    "wrong_numbers": ("wrong_numbers 1 9", ("pvm_psend", "return (int)b == 4242 ? -14 : REAL;"),
                      "^expected: "),
    "roll": ("roll", spoilt("pvm_reduce", "b"), "^failed: line .* has 23, not 7"),
    **{f"{line.split()[0]} {call}": (line, spoilt("pvm_" + call, data), "failed: ")
       for line in (DRAWN, OVERLAP, GROUPS)
       for call, data in [("reduce", "b"), ("allreduce", "b"), ("gather", "a"), ("scatter", "a")]
       if (line, call) != (GROUPS, "allreduce")}}


@pytest.mark.faults
@pytest.mark.parametrize("name", PLANTED)
def test_program_complains(vm, name):
    line, (call, body), complaint = PLANTED[name]
    vm.write("saboteur.c", SABOTEUR.format(call=call, body=body))
    vm.sh("cc -shared -fPIC saboteur.c -o saboteur.so -ldl; touch $PVM_TMP/awake")
    vm.env["LD_PRELOAD"] = str(vm.folder / "saboteur.so")
    vm.start().add("local")
    vm.begin(f"exec >out 2>&1; {vm.build.helpers}/{line}")

    def said():
        return vm.sh("cat out status*", status=None).out + vm.log()

    pvmtest.wait_until(lambda: re.search(complaint, said(), re.M), complaint, LIMIT_S, 0.3)


@pytest.mark.faults
@pytest.mark.parametrize("wrong, complaint", [
    ("lost", "lost, doubled"), ("repeated", "lost, doubled"), ("spoilt", "torn body|body torn")])
@pytest.mark.parametrize("program", ["kill_pair", "hostile"])
def test_peer_complains(vm, program, wrong, complaint):
    """The other peers may wait for the one that has complained, until their time is up."""
    out = vm.write("out", "")
    vm.begin(f"PLANTED={wrong} exec {vm.build.folder}/tests/kill/{program}_planted >out 2>&1")
    pvmtest.wait_until(lambda: re.search(complaint, out.read_text()), complaint)
