# SPDX-License-Identifier: BSD-3-Clause
"""No call, whatever its arguments, costs a program its daemon or hurts another task."""
import pathlib
import re

import pytest

import pvmtest

CALLS = 3000


def public_calls(path):
    return set(re.findall(r"\b(pvm_\w+)\(", re.sub(r"(?s)/\*.*?\*/", "", path.read_text())))


def test_every_public_call_but_halt_is_tried(build):
    headers = [build.include / name for name in ("pvm3.h", "pvmall.h", "pvmtev.h")]
    tried = public_calls(pathlib.Path(__file__).with_name("wrong_numbers.c"))
    assert set().union(*map(public_calls, headers)) - tried == {"pvm_halt"}


@pytest.mark.faults
@pytest.mark.parametrize("seed", range(1, 1 + pvmtest.size(1, 6, 12)))
def test_drawn_calls(vm, seed):
    vm.start().add("local")
    program = vm.build.helpers / "wrong_numbers"
    outcome = vm.run(["timeout", "-s", "KILL", 120, program, seed, CALLS], 130)
    errors = re.sub(r"(?m)^libpvm.*\n", "", outcome.err)
    assert (outcome.status, outcome.out[-5:]) == (0, "done\n"), outcome.out[-400:] + errors[:2000]
    assert len(hosts := vm.host_names()) == 2
    for host in hosts:
        # t0 is a task that has already left by pvm_exit().
        assert not re.findall(r".*(?:(?<!t0): closed, |using its socket).*", vm.log(host))
