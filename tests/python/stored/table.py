# SPDX-License-Identifier: BSD-3-Clause
"""The script whose job ad275017 has begun, in the directory of that name. It must not change.

It ran on Python 3.11 until it had printed its first line, and all three calls were stored."""
import dataclasses
import os
import time

import pvm

table = None


def start():
    global table
    table = 10


@dataclasses.dataclass
class Case:
    x: int


def simulate(case):
    while case.x > 0 and not os.path.exists("go"):
        time.sleep(0.05)
    with open("ran", "a") as file:
        print(case.x, file=file)
    return Case(table // (2 - case.x))


with pvm.Executor(1, initializer=start, job="table", store="store") as ex:
    futures = [ex.submit(simulate, Case(x)) for x in range(3)]
    print(futures[0].result() == Case(5), flush=True)
    print(futures[1].result() == Case(10), type(futures[2].exception()).__name__,
          ex.submit(lambda: table).result())
