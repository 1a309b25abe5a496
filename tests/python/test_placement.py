# SPDX-License-Identifier: BSD-3-Clause
"""The rules for calls with large arguments, and for the memory of their recipes."""
import math

import pytest

from pvm._pool._lineage import Lineage
from pvm._pool._placement import BYTES_PER_S, PATIENCE_S, Claim, Placement

pytestmark = pytest.mark.newer

HOSTS = "a", "b", "c"


def takers(placement):
    return "".join(host for host in HOSTS if placement.next_for(host, 0))


def test_a_call_waits_near_its_arguments_as_long_as_they_would_travel():
    for held, allowed, at_once, later, patience_s in [
            ({"b": BYTES_PER_S / 4}, (), "b", "abc", 0.25),
            ({"a": 10 * BYTES_PER_S, "b": 10}, (), "a", "abc", PATIENCE_S),
            ({"a": BYTES_PER_S, "c": 0.9 * BYTES_PER_S}, (), "ac", "abc", 1),
            ({"a": 2 * BYTES_PER_S, "b": BYTES_PER_S}, ("b", "c"), "b", "bc", 1),
            ({"a": 5}, ("b",), "b", "b", math.inf),
            ({"gone": 5}, (), "abc", "abc", math.inf),
            (dict.fromkeys(HOSTS, 5), (), "abc", "abc", math.inf)]:
        placement = Placement(keeps_order=False)
        is_choosy = placement.add(7, Claim(held, 1, 0, 100), HOSTS, allowed)
        assert is_choosy == (at_once != later) and placement.deadline() == 100 + patience_s
        assert placement.expire(100.2) == [] and takers(placement) == at_once
        assert placement.expire(200) == [7] * is_choosy and takers(placement) == later
        placement.discard(7)
        assert takers(placement) == "" and placement.deadline() == math.inf


def test_the_deepest_call_goes_first_unless_the_order_is_kept():
    for keeps_order, last_begun, expected in (False, 0, [3, 2, 1]), (True, 5, [2, 1]):
        placement, taken = Placement(keeps_order), []
        for number, depth, rank in (1, 1, 5), (2, 1, 4), (3, 2, 6):
            placement.add(number, Claim({"a": number % 2}, depth, rank, 0), HOSTS, ())
        while number := placement.next_for("a", last_begun):
            placement.discard(number)
            taken.append(number)
        assert taken == expected and placement.expire(9) == [3] * keeps_order


def kept(pins):
    return [bool(pin.things) for pin in pins]


def test_the_oldest_pins_are_released_and_shared_memory_counts_once():
    lineage = Lineage(100)
    pins = [lineage.pin(number, 10, 0, object()) for number in range(12)]
    assert all(lineage.pin(0, 10, key, object()) is pins[0] for key in range(1, 20))
    lineage.trim()
    assert kept(pins) == [True, False, False] + [True] * 9 and len(pins[0].things) == 20
    del pins[3:8]
    pins.append(lineage.pin("new", 50, 0, object()))
    lineage.trim()
    assert kept(pins) == [True, False, False] + [True] * 5


def test_data_that_the_program_holds_push_out_no_others():
    lineage, tables = Lineage(100), [object(), object()]
    pins = [lineage.pin("call", 60, 0, object()), lineage.pin("small table", 30, 0, tables[0]),
            lineage.pin("large table", 90, 0, tables[1])]
    lineage.trim()
    assert kept(pins) == [True, True, False]
    assert not lineage.pin("large table", 90, 0, tables[1]).things
