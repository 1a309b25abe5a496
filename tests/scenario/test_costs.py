# SPDX-License-Identifier: BSD-3-Clause
"""Costs in the simulator grow no faster with the number of hosts than they must."""
import math

import pytest

from pvmtest import size

pytestmark = pytest.mark.seconds(4)

SHORT, LONG, WIDTH = 16, 1 << 20, 16
MPI_PACKETS_AT_8, NOISE = 4, 0.5
LARGE, LARGE_SLACK = 256, 1.5  # measured: up to 1.36
FEW, MANY, SMALL_NUMBERS_SLACK = 20, 200, 1.5


def limits(hosts, each):
    """(operation, bytes of a part, most rounds, most messages, most bytes)"""
    members, log = hosts * each, math.ceil(math.log2(hosts))
    odd = hosts & hosts - 1 != 0  # some hosts join a neighbour first, and get the result from it
    inner = 2 * (each > 1)
    rounds = log + odd + inner
    yield "allreduce", SHORT, rounds, log, log * SHORT
    if members * SHORT <= 1024:
        yield "ordered", SHORT, rounds, log, members * SHORT
    yield "allreduce", LONG, log + rounds, 2 * log, (2 + odd) * LONG
    yield "allgather", SHORT, rounds, log, (1 + 2 * odd) * members * SHORT
    if each == 1 and hosts > WIDTH:
        yield "alltoall", SHORT, rounds + log, 2 * log, log * members * SHORT // 2
    if each == 1 and hosts <= 256:
        yield "alltoall", LONG, rounds + 1, members + log, members * LONG


def rows_of(table):
    """The rows of a table in Markdown, each with its numbers by their headings."""
    heads, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")]
                       for line in table.splitlines() if line.startswith("|"))
    return [dict(zip(heads, map(float, row))) for row in rows]


@pytest.mark.parametrize("hosts, each, operation, part, most", [
    (hosts, each, operation, part, most)
    for hosts, each in ((8, 1), (8, 4), (256, 1), (64, 4), *size([], [(1000, 1)]))
    for operation, part, *most in limits(hosts, each)])
def test_a_collective_costs_the_logarithm_or_its_data(pvmsim, hosts, each, operation, part, most):
    counts = pvmsim("plan-cost", operation, hosts, each, part).split()[::2]
    for found, limit in zip(counts[:3], most, strict=True):
        assert int(found) <= limit


@pytest.mark.parametrize("hosts", (2, 7, 8, 24, 64, *size((), (256,), (256, 1000))))
def test_a_barrier_costs_the_logarithm_and_nothing_at_the_master(pvmsim, hosts):
    row, = rows_of(pvmsim("rounds", hosts))
    _, rounds, busiest, master = row.values()
    steps = math.ceil(math.log2(hosts)) * (LARGE_SLACK if hosts >= LARGE else 1)
    assert rounds <= steps + NOISE
    # A token and an acknowledgement in each round.
    assert busiest <= (MPI_PACKETS_AT_8 if hosts == 8 else 2 * steps + NOISE)
    assert master <= NOISE


@pytest.mark.parametrize("members", (4, 32, *size((), (64,), (64, 256))))
def test_a_team_recovers_in_rounds_that_grow_with_the_logarithm(pvmsim, members):
    row, = rows_of(pvmsim("recovery", members))
    assert list(row.values())[1] <= 20 + 4 * math.log2(members)


@pytest.fixture(scope="module")
def few_and_many(pvmsim):
    return rows_of(pvmsim("scale", "--tasks", 1, FEW, MANY))


@pytest.mark.parametrize("column, growth", [
    ("datagrams of the master per add", 1), ("idle datagrams/s: mean", 1),
    ("of one more host", MANY / FEW), ("master", MANY / FEW),
    ("memory per daemon, KB", MANY / FEW), ("when the master falls silent", MANY / FEW)])
def test_the_cost_of_a_host_does_not_depend_on_their_number(few_and_many, column, growth):
    """To send the whole table to each host would cost the square."""
    few, many = few_and_many
    assert many[column] <= few[column] * growth * SMALL_NUMBERS_SLACK


@pytest.mark.parametrize("column, most", [
    ("of the busiest in the spawn", 6 * MANY),  # only the parts of a spawn ask for credit
    ("when the master falls silent", 12 * MANY),  # renewals avoid a silent master
    ("then of each", 120)])  # relays that are asked for it seek no relays
def test_datagrams_among_many_hosts(few_and_many, column, most):
    assert few_and_many[1][column] <= most
