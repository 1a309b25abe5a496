# SPDX-License-Identifier: BSD-3-Clause
"""Some programs that spawn, at the places where `make check` has no others. With three hosts most
messages cross a link. Compute nodes are on this computer, or where a scheduler loads tasks."""
from types import SimpleNamespace

from comparing import at, each, part, story
from planting import CRASH, planted
from pvmtest import size
from sides import Outcome

ERROR = "libpvm [t40002]: pvm_send(): Bad parameter\n"


def runs_anywhere(program):
    return program.spawns and not (program.one_host or program.no_nodes or program.not_far or
                                   program.unshared)


@each([case for number, where in enumerate(["three_hosts", "local_nodes", "far_nodes"], 1)
       for case in at(where, part(number, size(48, 24), runs_anywhere))])
def test_program(compare, program):
    compare(program)


@planted(lost_line={"stdout": "a\n"}, repeated_line={"stdout": "a\nb\nb\n"},
         stale={"stdout": "a\na\n"}, crash={"status": CRASH}, other_status={"status": 1},
         unexpected_error={"stderr": ERROR * 2}, lost_error={"stderr": ""},
         left_process={"left_behind": 1}, broken_daemon={"daemon_broken": True})
def test_the_compared_text_shows_each_difference(change, is_right):
    program, right = SimpleNamespace(stderr="compared"), Outcome("a\nb\n", ERROR, 3)
    assert (story(program, Outcome(**vars(right) | change)) == story(program, right)) == is_right
