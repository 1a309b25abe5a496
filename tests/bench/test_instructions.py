# SPDX-License-Identifier: BSD-3-Clause
"""Hot calls need no more instructions than icount.json says for their compiler.

Growth by more than GROWTH_PERCENT fails: either it is not wanted, or the baseline is renewed in the
commit that explains it, by running this file with PVM_TEST_RECORD=1. How it is counted, and that it
is exact: icount.c. Builds of other compilers, architectures or options have no baseline.
"""
import json
import pathlib

import pytest

import pvmtest

BASELINE = pathlib.Path(__file__).with_name("icount.json")
GROWTH_PERCENT = 10
SKIPPED = 77
LIMIT_S = 100


def key_of(build):
    """The baseline's key: the build properties that affect the count."""
    path = build.folder / "tests" / "bench" / "icount.key"
    if not path.exists():
        pytest.skip("this platform has no stepping by instructions")
    return path.read_text().strip()


def count(build, placement="together"):
    """{call: [instructions, departures]} as measured in a machine of its own."""
    with pvmtest.Machine(build) as machine:
        machine.start()
        outcome = machine.run([build.folder / "tests" / "bench" / "icount", placement], LIMIT_S)
        machine.halt()
    if outcome.status == SKIPPED:
        pytest.skip("processes may not be traced here")
    assert outcome.status == 0
    rows = [line.split(" ", 2) for line in outcome.out.splitlines()]
    return {name: [float(instructions), float(departures)]
            for instructions, departures, name in rows}


def renew(build):
    stored = json.loads(BASELINE.read_text())
    stored[key_of(build)] = count(build)
    lines = []
    for key, calls in sorted(stored.items()):
        rows = ",\n".join("  %s: %s" % (json.dumps(name), json.dumps(both))
                          for name, both in calls.items())
        lines.append("%s: {\n%s\n }" % (json.dumps(key), rows))
    BASELINE.write_text("{\n " + ",\n ".join(lines) + "\n}\n")


def grown(baseline, found):
    """The calls that need more than their baseline allows, with both figures."""
    return {name: (was, found.get(name)) for name, was in baseline.items()
            if name not in found or
            any(a > b * (1 + GROWTH_PERCENT / 100) for a, b in zip(found[name], was))}


@pytest.mark.parametrize("placement", [
    "together", *(pytest.param(other, marks=pytest.mark.full) for other in ("apart", "unbound"))])
def test_no_call_has_grown_wherever_the_peer_runs(build, placement):
    if pvmtest.setting("RECORD", 0) and placement == "together":
        renew(build)
    baseline = json.loads(BASELINE.read_text()).get(key_of(build))
    if not baseline:
        pytest.skip("no baseline for " + key_of(build))
    assert not grown(baseline, count(build, placement))


@pytest.mark.parametrize("found", [{"send": [111, 2]}, {"send": [100, 3]}, {"other": [1, 1]}])
def test_a_planted_growth_or_a_lost_call_is_noticed(found):
    assert grown({"send": [100, 2]}, found)
