#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A receiver may fetch a large message from the sender's memory (libpvm/memory/single_copy.c). The
message is right or absent whatever happens meanwhile, and the sender never depends on it."""
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import STEP_LIMIT_S, Machine, Tap, number_of, require_build  # noqa: E402

# The case of single_copy.c, PVM_SINGLE_COPY, rounds, the least and the most fetches, the claim.
CASES = (
    ("plain", "1", 5, 5, 5, "messages are fetched"),
    ("scatter", "1", 5, 5, 5, "so are the parts of a scatter, also one in place"),
    ("plain", "0", 20, 0, 0, "PVM_SINGLE_COPY=0 forbids that"),
    ("scatter", "0", 20, 0, 0, "also for a scatter"),
    ("plain", "", 100, 1, 90, "messages are right while the sender tries both ways"),
    ("scatter", "", 100, 0, 90, "and so are scatters"),
    ("absent", "", 30, 0, 0, "a send returns although the receiver stays away"),
    ("slow", "1", 1, 1, 1, "a copy that outlasts the send is replaced by the right bytes"),
    ("forbidden", "1", 5, 1, 1, "a call that the system refuses is not tried again"),
    ("stranger", "1", 5, 1, 1, "the memory of another process with that pid is not delivered"),
    ("killed", "1", 1, 1, 1, "a sender that is killed meanwhile leaves no message"),
)


def is_restricted():
    """Yama or a seccomp filter may refuse the first fetch, which is then the last."""
    scope = pathlib.Path("/proc/sys/kernel/yama/ptrace_scope")
    return (scope.exists() and scope.read_text().strip() != "0" or
            number_of(os.getpid(), "Seccomp") == 2)


def has_two_processors():
    """With one, a sender never waits for its receiver."""
    path = pathlib.Path("/sys/fs/cgroup/cpu.max")
    quota, period = path.read_text().split() if path.exists() else ("max", "")
    return len(os.sched_getaffinity(0)) > 1 and (quota == "max" or int(quota) >= 2 * int(period))


def run(build, case, setting, rounds):
    with Machine(build, {"PVM_SINGLE_COPY": setting}, is_calm=True) as machine:
        machine.start()
        return machine.run([build.helpers / "single_copy", case, str(rounds)]), machine.log()


def main():
    tap, build = Tap(), require_build()
    for case, setting, rounds, least, most, claim in CASES:
        if not setting and not (build.is_linux() and has_two_processors()):
            least = 0
        if least and not build.is_linux():
            tap.skip(claim, "only Linux reads the memory of another process")
            continue
        end = time.monotonic() + STEP_LIMIT_S
        outcome, log = run(build, case, setting, rounds)
        # On a busy computer the receiver may come too late for every trial of a run.
        while least and not setting and outcome.out == f"{rounds} 0\n" and time.monotonic() < end:
            print("# no fetch yet")
            outcome, log = run(build, case, setting, rounds)
        fetches = range(min(least, 1) if is_restricted() else least, most + 1)
        tap.ok(outcome.out in [f"{rounds} {count}\n" for count in fetches], claim, outcome, log)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
