# SPDX-License-Identifier: BSD-3-Clause
"""Runs the cases of threads.c under a daemon, each with a time limit."""
import re
import shutil

import pytest

import pvmtest
from direct_cases import check

pytestmark = [pytest.mark.newer, pytest.mark.threads, pytest.mark.generic]

ROUNDS = pvmtest.size({"storm": [50], "signals": [20], "leaving": [20]}, {})  # else as in threads.c


@pytest.mark.skipif(not shutil.which("readelf"), reason="no readelf")
def test_library_may_be_loaded_late(vm):
    """With this flag it could only be loaded where its thread-local memory fits by chance."""
    assert "STATIC_TLS" not in vm.sh(f"readelf -d {vm.build.lib}/libpvm3.so.3").out


@pytest.mark.parametrize("case", [
    "first: many first calls at once enrol one task",
    "own: contexts, active buffers and errors belong to a thread",
    "tags: each thread gets what is for it, while another looks without waiting",
    "share: of what is for all, nothing is taken twice or lost",
    "handover: when the thread that polls leaves, another polls",
    "times: time-outs hold beside threads that wait for ever",
    "storm: eight threads of each of two tasks send to all: once, in order",
    "large: eight threads send more than the link takes at once",
    "handlers: message handlers send, whichever thread takes the message in",
    "matcher: a matcher is asked in all threads",
    "beginning: a thread begins while the only other one is inside",
    "leaving: pvm_exit ends the waiting of all",
    "signals: a signal handler leaves, whatever its thread was doing",
    "forks: children of a threaded task are tasks of their own",
    "cancel: a cancelled thread takes nothing with it",
    "ends: what a thread leaves active is freed at its end"])
def test_case(vm, case):
    name = case.split(":")[0]
    outcome = vm.start().run([vm.build.helpers / "threads", name, *ROUNDS.get(name, [])], 120)
    if outcome.out.startswith("skip "):
        pytest.skip(outcome.out[5:].strip())
    check(outcome, {})
    if name == "times":
        pvmtest.figure("late_ms", max(map(float, re.findall(r"late (\S+)", outcome.out))))
