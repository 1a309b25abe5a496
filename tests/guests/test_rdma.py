# SPDX-License-Identifier: BSD-3-Clause
"""The fabric over libfabric's provider verbs, between two guests that are compute nodes. The card
is the kernel's software RoCE."""
import pytest

import guestbed
import guestimage
import pvmtest

CARD = """set -e
modprobe -a rdma_rxe rdma_ucm
rdma link add card type rxe netdev eth0
chmod 666 /dev/infiniband/*
"""
COUNTERS = "/sys/class/infiniband/card/ports/1/hw_counters"

# The scheduler's part: the node g1 is at hand, and g2 behind ssh.
LOAD = f"""#!/bin/bash
node=$2
shift 2
[ $node != g1 ] || exec "$@"
exec ssh -p {guestimage.PLAIN_PORT} $node "$(export -p); exec ${{*@Q}}"
"""
# Software RoCE has no completion queue for libfabric's usual 1,024 peers.
SETTINGS = f"""export PVM_POOL=command PVM_SIZE=2 PVM_POLICY=default PVM_LOAD=~/load \
    PVM_ALLOC='f() {{ printf "%s\\n" job g1 g2; }}; f' PVM_FREE=true \
    PVM_ROOT=/usr/local LD_LIBRARY_PATH=/usr/local/lib LD_PRELOAD=/usr/local/bin/libno_kallsyms.so \
    PVM_PATIENCE={pvmtest.PATIENCE} PVM_SPIN_US=0 FI_UNIVERSE_SIZE=16
"""
DEPARTURES = 2


def lock_at_most(guests, mebibytes):
    """Sets the limit of locked memory for all later commands."""
    for guest in guests:
        guest.root("for pid in $PPID $(systemctl show -P MainPID plain-ssh); do "
                   f"prlimit --memlock={mebibytes << 20} --pid $pid; done")


def packets(guests):
    return [int(guest.root(f"echo 0 >{COUNTERS}/lifespan; cat {COUNTERS}/sent_pkts"))
            for guest in guests]


def over_verbs(guests, words):
    """Runs `pvm WORDS` and returns its output. Both cards must have sent something."""
    before = packets(guests)
    outcome = guests[0].user(SETTINGS + "pvm -K " + words, check=False)
    assert outcome.status == 0 and not outcome.err, outcome
    assert all(new > old for new, old in zip(packets(guests), before)), "a card was not used"
    return outcome.out


@pytest.fixture(scope="module")
def guests(build):
    programs = [build.folder / "tests" / name for name in (
        "guests/leaving", "xport/battery", "system/libno_kallsyms.so")]
    if not programs[0].exists():
        pytest.skip("built without libfabric")
    with guestbed.Bed(build, 2, programs=programs) as made:
        for guest in made:
            guest.root(CARD)
        made[0].user("cat >load; chmod +x load", text=LOAD)
        yield made


def test_with_the_usual_limit_of_locked_memory_tasks_name_it_and_use_the_daemon(guests):
    lock_at_most(guests, 8)
    outcome = guests[0].user(SETTINGS + "pvm -np 2 leaving", check=False)
    assert (outcome.status, outcome.out) == (0, "left\n" * 2), outcome
    assert "128 MiB of locked memory, and `ulimit -l` allows 8)" in outcome.err


def test_with_as_much_as_they_ask_for_the_battery_of_routes_passes(guests):
    lock_at_most(guests, 128)
    said = over_verbs(guests, "-np 1 /usr/local/bin/battery fabric g1")
    assert "not ok" not in said and "\n1.." in said


def test_tasks_that_leave_with_messages_on_their_way_end_with_0(guests):
    lock_at_most(guests, 128)
    for _ in range(DEPARTURES):
        assert over_verbs(guests, "-np 2 leaving") == "left\n" * 2
