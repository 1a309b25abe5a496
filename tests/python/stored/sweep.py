# SPDX-License-Identifier: BSD-3-Clause
"""The script whose job the releases have begun, in the folders beside it. It must not change.

To record one, run it on Python 3.11 in an empty folder, halt the virtual machine when it has
printed three results, and keep store/sweep."""
import dataclasses
import enum
import functools
import os
import time

import pvm

SCALE = 3


class Parity(enum.Enum):
    EVEN = 0
    ODD = 1


@dataclasses.dataclass
class Case:
    number: int
    parity: Parity


@functools.cache
def scaled(number):
    return number * SCALE


def simulate(case):
    while case.number > 2 and not os.path.exists("go"):
        time.sleep(0.05)
    with open("ran", "a") as file:
        print(case.number, file=file)
    return Case(scaled(6 // (case.number - 1)), case.parity)


with pvm.Executor(1, job="sweep", store="store") as ex:
    for future in [ex.submit(simulate, Case(n, Parity(n % 2))) for n in range(5)]:
        print(repr(future.exception() or future.result()), flush=True)
