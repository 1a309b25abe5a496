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


def costs(pvmsim, operation, hosts, parts, options=()):
    """|hosts| has that of each member."""
    return rows_of(pvmsim("plan-cost", *options, operation, ",".join(map(str, hosts)), *parts))


@pytest.mark.parametrize("hosts, each, operation, part, most", [
    (hosts, each, operation, part, most)
    for hosts, each in ((8, 1), (8, 4), (256, 1), (64, 4), *size([], [(1000, 1)]))
    for operation, part, *most in limits(hosts, each)])
def test_a_collective_costs_the_logarithm_or_its_data(pvmsim, hosts, each, operation, part, most):
    row, = costs(pvmsim, operation, [*range(hosts)] * each, [part])
    for column, limit in zip(("rounds", "messages", "bytes"), most, strict=True):
        assert row[column] <= limit


# ---- several members on each host ----

KIB = 1024
HEAD_BYTES = 170  # of a message on a link, with its acknowledgement
# The members of each host, which have consecutive numbers.
EQUAL = [(16,) * 4, *size([], [(1, 1), (2, 2), (4,) * 4, (128,) * 2, (32,) * 8, (4,) * 16])]
UNEQUAL = [(1, 7, 7), (3, 2, 5, 1, 3), *size([], [
    (1, 2), (11, 21), (16,) * 3, (10,) * 4, (12,) * 4, (1, 16, 16, 16), (4, 32, 8, 20), (1, 64, 1),
    (24,) * 5, (28,) * 6, (6,) * 7, (3,) * 12])]
SHORT_PARTS = size((32, 4 * KIB), (8, 32, 256, 512, 4 * KIB))
LONG_PARTS = size((32 * KIB, 256 * KIB), (32 * KIB, 64 * KIB, 256 * KIB, LONG, 8 * LONG))
shapes = pytest.mark.parametrize("shape", EQUAL + UNEQUAL, ids=str)


def costs_on(pvmsim, operation, shape, parts, options=()):
    """Each row also has the "load" of the busiest link, in parts."""
    hosts = [host for host, members in enumerate(shape) for _ in range(members)]
    return [row | {"load": (row["bytes"] + HEAD_BYTES * row["messages"]) / row["part"]}
            for row in costs(pvmsim, operation, hosts, parts, options)]


@shapes
def test_a_short_call_has_the_hops_and_messages_of_one_member_on_each_host(pvmsim, shape):
    alone, = costs_on(pvmsim, "allreduce", (1,) * len(shape), [8])
    for operation, parts in dict(ordered=SHORT_PARTS, allgather=[8]).items():
        for row in costs_on(pvmsim, operation, shape, parts):
            assert (row["hops"], row["messages"]) == (alone["hops"], alone["messages"]), operation
    rows = costs_on(pvmsim, "alltoall", shape, [8, 4 * KIB])
    assert max(row["hops"] for row in rows) <= alone["hops"]
    assert rows[0]["messages"] == alone["messages"] or 2 * max(shape) > sum(shape)


@pytest.mark.parametrize("shape", [*EQUAL, *UNEQUAL, (3,) * 7], ids=str)
def test_a_short_broadcast_or_uneven_exchange_has_the_hops_of_a_barrier(pvmsim, shape):
    hops = math.ceil(math.log2(len(shape)))
    by_shortcut = 0 if len(shape) == 2 ** hops else 1
    for row in costs_on(pvmsim, "broadcast", shape, SHORT_PARTS):
        assert row["hops"] <= hops and row["messages"] <= hops + by_shortcut
    for operation in "alltoallv", "gatherv", "scatterv":
        for row in costs_on(pvmsim, operation, shape, [8, 4 * KIB]):
            assert row["hops"] <= hops, operation


@shapes
def test_a_long_call_loads_a_link_as_with_one_member_on_each_host(pvmsim, shape):
    for row in costs_on(pvmsim, "broadcast", shape, LONG_PARTS):
        assert row["load"] <= (1.05 if row["part"] >= 16 * KIB * len(shape) else 2)
    for row in costs_on(pvmsim, "allgather", shape, LONG_PARTS):
        assert row["load"] <= 1.2 * (sum(shape) - min(shape))


@shapes
def test_a_long_ordered_sum_pays_only_for_subtrees_that_span_hosts(pvmsim, shape):
    least = 2 - 2 / len(shape)  # of any allreduce
    for row in costs_on(pvmsim, "ordered", shape, LONG_PARTS):
        assert row["load"] <= (1.1 if shape in EQUAL else 3.1) * least


@pytest.mark.parametrize("operation", ["allreduce", "ordered"])
@pytest.mark.parametrize("shape", [(64, 64), (48, 48), (16,) * 4, (4, 32, 8, 20), (1, 7, 7),
                                   *size([], [(100,), (3,) * 12, (24,) * 5])], ids=str)
def test_members_with_a_core_each_share_a_long_sum(pvmsim, operation, shape):
    crowded, = costs_on(pvmsim, operation, shape, [LONG])
    row, = costs_on(pvmsim, operation, shape, [LONG], ["--cores"])
    assert row["most work"] <= 1.5 * row["mean work"]
    assert row["mean work"] <= 1.25 * crowded["mean work"]
    assert row["load"] <= 1.03 * crowded["load"]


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
