# SPDX-License-Identifier: BSD-3-Clause
"""Drawn graphs of futures, references and actors, while workers, caches and hosts are killed.

Each value is the serial one. Only what depends on an actor, a named host or retries=0 may fail
instead, after a loss and with an error of pvm. Afterwards no task, thread or shared byte is left.
--seeds=25 is the long form. generated/losses.py draws unrepeatable calls and dask's operations.
"""
import concurrent.futures
import contextlib
import functools
import gc
import os
import random
import threading
from typing import NamedTuple

import pytest

import pvm
import pvmtest
import work
from generated import losses
from helpers import need
from pvm._base import _blob

STEPS = 60
SIZES = 4, 70_000, 300_000, 300_000
KINDS = [*["submit"] * 5, "keep", "keep", "read", "put", "partial", "map", "named", "once", "actor",
         "actor", "lent"]
LOSSES = "pvm.worker", "pvm.worker", "pvm._porter", "host"


class Node(NamedTuple):
    handle: object  # a future or a reference
    value: bytearray
    may_fail: bool


class Graph:
    def __init__(self, box, seed, ex, mixers):
        self.box, self.draw, self.ex = box, random.Random(seed), ex
        self.mixers = [(mixer, work.Mixer()) for mixer in mixers]
        self.nodes, self.has_lost = [], False

    def inputs(self):
        """Most are dropped, so that their values stay on the hosts."""
        taken = self.draw.sample(self.nodes, min(self.draw.randrange(4), len(self.nodes)))
        dropped = {id(node) for node in taken if self.draw.random() < 0.6}
        self.nodes = [node for node in self.nodes if id(node) not in dropped]
        return taken

    def step(self, label):
        draw, ex, kind = self.draw, self.ex, self.draw.choice(KINDS)
        inputs = [] if kind == "put" else self.inputs()
        head = label, draw.choice(SIZES), draw.choice([0, 0, 0.003])
        handles, values = [node.handle for node in inputs], [node.value for node in inputs]
        args = *head, *handles[:1], handles[1:]
        value = work.mix(*head, *values)
        may_fail = kind in ("named", "once", "actor", "lent") or any(n.may_fail for n in inputs)
        mixer, serial = draw.choice(self.mixers)
        if kind == "put":
            handle = ex.put(value)
        elif kind == "partial":
            handle = ex.submit(functools.partial(work.mix, *args))
        elif kind == "map":
            with self.allowing(may_fail):
                assert list(ex.map(work.mix, *([each] * 3 for each in args), timeout=120)) == [
                    value] * 3
            return
        elif kind == "actor" and any(node.may_fail for node in inputs):
            handle = mixer.pure(*args)  # a failed argument would leave the state behind
        elif kind == "actor":
            handle, value = mixer.add(*args), serial.add(*head, *values)
        elif kind == "lent":
            handle = ex.submit(work.mix_by, mixer, *args)
        else:
            options = dict(keep=dict(keep=True), read=dict(keep=True), once=dict(retries=0),
                           named=dict(host=f"h0-{1 + label % 2}"))
            handle = ex.options(**options.get(kind, {})).submit(work.mix, *args)
        if kind == "read" and not handle.exception(120):
            handle = handle.result()
        self.nodes.append(Node(handle, value, may_fail))

    @contextlib.contextmanager
    def allowing(self, may_fail):
        try:
            yield
        except (pvm.WorkerLost, pvm.HostLost):
            if not (may_fail and self.has_lost):
                raise

    def check(self, node):
        with self.allowing(node.may_fail):
            found = node.handle if isinstance(node.handle, pvm.Ref) else node.handle.result(120)
            is_right = (found.get() if isinstance(found, pvm.Ref) else found) == node.value
            assert is_right

    def lose(self):
        kind, place = self.draw.choice(LOSSES), self.draw.randrange(60)
        futures = [node.handle for node in self.nodes if isinstance(node.handle, pvm.Future)]
        concurrent.futures.wait(futures[:self.draw.randrange(len(self.nodes) + 1)], 120)
        pids = ([pid for name, pid in sorted(self.box.daemons().items()) if name != "h0"]
                if kind == "host" else self.box.started(kind))
        print("losing a", kind, "of", pids)
        if pids:
            self.has_lost = True
            pvmtest.end_pid(pids[place % len(pids)])

    def run(self):
        losses = self.draw.sample(range(STEPS // 4, STEPS), self.draw.randint(1, 4))
        for label in range(STEPS):
            self.step(label)
            if label in losses:
                self.lose()
        while self.nodes:
            self.check(self.nodes.pop())


def left_behind(box):
    gc.collect()
    shared = {file.st_ino: file.st_blocks for pid in [os.getpid(), *box.processes()]
              for name, file in pvmtest.open_files(pid) if "pvm-data" in name}
    return dict(blobs=len(_blob.by_key), blocks=sum(shared.values()), tasks=len(pvm.tasks()),
                workers=len(box.running("pvm.worker") + box.running("pvm._porter")),
                threads=sum(each.name == "pvm.Executor" for each in threading.enumerate()))


def pytest_generate_tests(metafunc):
    if "seed" in metafunc.fixturenames:
        count = pvmtest.size(1, 2) + 4 * metafunc.config.getoption("seeds")
        metafunc.parametrize("seed", range(count))


@pytest.mark.full  # the next case draws graphs too
def test_the_serial_result_or_a_loud_failure(vm, seed):
    def play():
        with (pvm.actor(work.Mixer) as one, pvm.actor(work.Mixer) as two,
              pvm.Executor(3, retries=12) as ex):
            try:
                Graph(vm, seed, ex, [one, two]).run()
            except BaseException:
                ex.kill_workers()
                raise

    def is_clean():
        now.update(left_behind(vm))
        return all(now[name] <= before[name] for name in now)

    vm.add("local:2")
    before, now = left_behind(vm), {}
    play()
    try:
        pvmtest.wait_until(is_clean, "nothing is left")
    finally:
        print(before, now)


@pytest.mark.parametrize("kind, count", [("graphs", pvmtest.size(2, 200, 2000)),
                                         *[("dask", pvmtest.size(0, 6, 60))] * pvmtest.FULL])
def test_a_future_has_one_value_and_one_loss_is_survived(vm, kind, count):
    if kind == "dask":
        need("dask.dataframe")
    assert [outcome for outcome in losses.failures(vm, kind, range(count)) if outcome[1]] == []
