# SPDX-License-Identifier: BSD-3-Clause
"""Counts the packets and bytes of real tasks on hosts in namespaces, with bench/kernels.c.

The limits hold however busy the machine is. TCP then acknowledges every message by itself, and the
daemons' own packets, which go by the clock, add up over more time. Both are allowed for.

No step may pass the daemons, so each of its rounds is one hop. unit/library/client/tokens_test.c
counts the hops of a barrier.
"""
import shutil

import pytest

import contestants
import kernels
import network
import steps as stepping
from goals import KIB, MIB, OURS

pytestmark = pytest.mark.seconds(10)

ROUNDS = 3  # of 8 hosts
# Of one host: renewals of leases, and what the steps before and after the counted ones add.
PACKETS_PER_S, PACKETS_AT_THE_ENDS, PACKET_BYTES = 40, 40, 1500
HEADERS = 1.1
DATAGRAMS = 0.5  # for a step: after a wait of a second some barriers take the daemons
# The measure, its steps, the figure, its limit for a step, and what that means.
CASES = (
    ("barrier@8", 150, "packets", 2 * ROUNDS, "a barrier of 8 hosts has 3 messages a host"),
    ("halobarrier@8", 150, "packets", 2 * (ROUNDS + 2), "after a halo exchange it has no more"),
    ("sum@8", 150, "packets", 2 * ROUNDS, "a small sum for all has 3 messages a host"),
    ("oldsum@8", 150, "packets", 2 * 7, "by reduce and bcast its root has one for each host"),
    ("cg@8", 150, "packets", 2 * (2 * ROUNDS + 2), "a step of conjugate gradients has 8"),
    ("oldcg@8", 150, "packets", 2 * (2 * 7 + 1), "by reduce and bcast its root has 15"),
    ("vector@8", 4, "bytes", HEADERS * 2 * 7 / 8 * MIB, "a sum of 1 MiB moves 1.75 MiB a host"),
    ("transpose@8", 40, "bytes", HEADERS * 7 * 8192, "in a transpose a host moves only its parts"),
    ("barrier@apart", 300, "watched", 0, "a barrier has none at a master without a member"),
    ("lateswap@apart", 1, "bytes", HEADERS * 8 * MIB, "a late receiver gets no byte twice"),
    ("swap@2x8slow", 2, "bytes", HEADERS * 8 * MIB, "no byte crosses a full link twice"),
    ("sum24@4x16", 60, "packets", 2 * 2, "a team's short sum has 2 messages a host"),
    ("alltoall@4x16", 60, "packets", 2 * (2 + 3), "its short alltoall has 5"),
    ("sum16k@4x16", 20, "bytes", HEADERS * 32 * KIB, "its sum of 16 KiB leaves a host twice"),
    ("broadcast@4x16", 4, "bytes", HEADERS * 3 * 256 * KIB, "a broadcast goes once to each host"),
    ("reduce@4x16tree", 4, "bytes", HEADERS * 3 * 256 * KIB, "a tree has one part of each host"),
    ("sum@8x32", 40, "packets", 2 * ROUNDS, "a sum of 256 tasks has 3 messages a host"),
)
LEFT_TO_CHECK_ALL = ("cg@8", "oldcg@8", "halobarrier@8", "transpose@8", "sum@8", "swap@2x8slow",
                     "reduce@4x16tree", "sum@8x32")


@pytest.fixture(scope="module")
def run_kernel(build, tmp_path_factory, request):
    """Runs kernels on the hosts of the layout that is its parameter."""
    if not shutil.which("ip", path=network.ENVIRONMENT["PATH"]):
        pytest.skip("ip is not installed (Debian: iproute2)")
    if not (build.lib / "libpvm3seal.so").exists():
        pytest.skip("built without direct routes")
    if network.absent(request.param.links):
        pytest.skip("no user namespaces with veth")
    player = contestants.Ours(OURS, tmp_path_factory.mktemp("bench"), build)
    with stepping.job(player, request.param) as job:
        yield job.burst


@pytest.mark.parametrize("run_kernel, kernel, steps, name, limit", [
    pytest.param(*kernels.parts(key)[::-1], *case, id=point,
                 marks=pytest.mark.full if key in LEFT_TO_CHECK_ALL else ())
    for key, *case, point in CASES], indirect=["run_kernel"], scope="module")
def test_count(run_kernel, kernel, steps, name, limit):
    found = run_kernel(kernel, 0, steps, max(steps // 2, 2))
    others = PACKETS_PER_S * found["us"] / 1e6 + PACKETS_AT_THE_ENDS / steps
    assert found[name] <= limit + others * (PACKET_BYTES if name == "bytes" else 1)
    if name == "packets":
        assert found["datagrams"] <= DATAGRAMS + others, "the steps pass the daemons"
    assert found["packets"] >= 1, "the tasks did not use the network"
