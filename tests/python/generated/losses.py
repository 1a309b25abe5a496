#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs drawn programs while one host is lost, and checks that each future has one value.

    PVM_TEST_BUILD=build tests/python/generated/losses.py graphs 0 5000
    PVM_TEST_BUILD=build tests/python/generated/losses.py dask 0 200

loss_graphs.py and loss_dask.py draw the programs, and have their oracles. The programs of a round
share an executor with retries=1 and one loss, after which a new host joins. It needs a Python with
cloudpickle and numpy, and for dask's operations with dask and pandas.
"""
import argparse
import importlib
import os
import pathlib
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = str(HERE), str(HERE.parent.parent / "lib")
import pvmtest  # noqa: E402


class Stage:
    """An executor on h0 and two other hosts. Of those, the older is lost in each round."""

    def __init__(self, box, ex):
        self.box, self.ex, self.others = box, ex, []

    def renew(self):
        import pvm
        pvmtest.wait_until(lambda: len(pvm.hosts()) == 1 + len(self.others), "the host is gone")
        self.others += [host.name for host in pvm.add_hosts(f"local:{2 - len(self.others)}")]
        for host in self.others:
            self.ex.options(host=host).submit(abs, 1).result(120)

    def lose(self):
        pvmtest.end_pid(self.box.daemons()[self.others.pop(0)])


def failures(box, kind, seeds):
    """Yields (seed, fault or None) for each seed."""
    import pvm
    generator = importlib.import_module(f"loss_{kind}")
    with pvm.Executor(3, retries=1) as ex, generator.player(stage := Stage(box, ex)) as play:
        try:
            for at in range(0, len(seeds), generator.ROUND):
                stage.renew()
                yield from play(seeds[at:at + generator.ROUND])
        finally:
            ex.kill_workers()


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kind", choices=["graphs", "dask"])
    parser.add_argument("first", type=int, help="the first seed")
    parser.add_argument("end", type=int, help="the seed behind the last")
    parser.add_argument("--seconds", type=float, default=float("inf"), help="when to stop")
    parser.add_argument("--package", type=os.path.abspath, help="the folder that has pvm")
    options, build = parser.parse_args(), pvmtest.Build()
    package, deadline = options.package or build.folder / "python", time.time() + options.seconds
    sys.path.insert(0, str(package))
    count = failed = 0
    with pvmtest.Machine(build, dict(PYTHONPATH=str(package), OPENBLAS_NUM_THREADS="1")) as box:
        os.environ.clear()
        os.environ.update(box.env)
        os.chdir(box.start().tmp)
        outcomes = failures(box, options.kind, range(options.first, options.end))
        for seed, fault in outcomes:
            count += 1
            if fault:
                failed += 1
                print(f"seed {seed}: {fault}", flush=True)
            if time.time() > deadline:
                outcomes.close()
    print(f"{count} programs, of which {failed} failed;",
          dict(sys.modules[f"loss_{options.kind}"].tally))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
