# SPDX-License-Identifier: BSD-3-Clause
"""Waits for a state that another process makes. A deadline only ends a wait that will not end by
itself; it judges no time."""
import time

STEP_LIMIT_S = 60
PAUSE_S_MAX = 0.25


class Failure(Exception):
    """A step of a test did not come to its end; the words are for people."""


def wait_until(condition, what, limit_s=STEP_LIMIT_S, step_s=0.02):
    """Returns the first true value of condition(); Failure with |what| after |limit_s|. A long wait
    looks less often, because a look costs CPU time."""
    begin = time.monotonic()
    while not (value := condition()):
        waited_s = time.monotonic() - begin
        if waited_s > limit_s:
            raise Failure("not within %g s: %s" % (limit_s, what))
        time.sleep(max(step_s, min(waited_s / 10, PAUSE_S_MAX)))
    return value


def eventually(look, expected, what, limit_s=STEP_LIMIT_S, step_s=0.02):
    """`assert look() == expected` for a state that may still be on its way."""
    seen = [None]

    def is_there():
        seen[0] = look()
        return seen[0] == expected
    try:
        wait_until(is_there, what, limit_s, step_s)
    except Failure as failure:
        raise Failure("%s: expected %r, got %r" % (failure, expected, seen[0])) from None
