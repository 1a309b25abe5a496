#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Plays sessions from seeds with Ctrl-C in them, on ProcessPoolExecutor and on pvm.Executor.

    interrupts.py FIRST END

The initializer sets a seed and opens a file, which only an exit handler flushes. Short calls draw
samples and write them there. Between them, endless calls are interrupted as a terminal does it,
while they wait in a drawn way. Both pools must leave the same rows, draw the same samples and run
the same cleanups, and PVM must warn of nothing. All workers are busy at each Ctrl-C, since it would
break a standard pool with an idle one.
"""
import asyncio
import atexit
import concurrent.futures
import contextlib
import functools
import logging
import multiprocessing
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time

SEED = 7  # of each worker
SHELL = ["sh", "-c", 'mkdir "$0"; while :; do sleep 0.05; done']


# ---- in a worker ----

def prepare(folder):
    global rows
    os.chdir(folder)
    random.seed(SEED)
    rows = open(f"{os.getpid()}.rows", "w")
    atexit.register(rows.close)


def sample(label):
    print("sample", label, value := random.random(), file=rows)
    return value


def sleeping(mark):
    os.mkdir(mark)
    while True:
        time.sleep(0.05)


def holding_the_gil(mark):
    pattern = re.compile("(a+)+b")
    os.mkdir(mark)
    while not os.path.exists(mark.partition(".")[0] + ".over"):  # a call may wait behind this one
        time.sleep(0.001)
    pattern.match("a" * 99)


def in_a_program(mark):
    subprocess.run([*SHELL, mark])


def in_asyncio(mark):
    async def wait():
        os.mkdir(mark)
        while True:
            await asyncio.sleep(0.05)
    asyncio.run(wait())


def endless(wait, reaction, step):
    if os.path.exists(f"{step}.over"):  # a pool may run what it has handed out
        return
    try:
        with open(f"{step}.{os.getpid()}.part", "w") as part:
            print(step, file=part)
            wait(f"{step}.{os.getpid()}.begun")
    except KeyboardInterrupt:
        if reaction:
            raise reaction
    finally:
        print("cleanup", step, file=rows)


# ---- in the client ----

def press_ctrl_c(folder, step, workers, results):
    while not results.gi_running or len(list(folder.glob(f"{step}.*.begun"))) < workers:
        time.sleep(0.02)
    (folder / f"{step}.over").touch()
    os.killpg(0, signal.SIGINT)


def interrupted_map(pool, draw, folder, step, workers):
    wait = draw.choice([sleeping, holding_the_gil, in_a_program, in_asyncio])
    call = functools.partial(endless, wait, draw.choice([KeyboardInterrupt, OSError, None]))
    results = pool.map(call, [step] * (workers + draw.choice([0, 0, 5])))
    threading.Thread(target=press_ctrl_c, args=(folder, step, workers, results)).start()
    list(results)


def play(seed, make_pool):
    draw, samples = random.Random(seed), {}
    workers, steps = draw.choice([1, 2]), draw.randint(1, 3)
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        with (contextlib.suppress(KeyboardInterrupt),
              make_pool(workers, initializer=prepare, initargs=[name]) as pool):
            for step in range(steps + 1):
                labels = [f"{step}.{n}" for n in range(draw.choice([1, 20, 300]))]
                samples.update(zip(labels, pool.map(sample, labels, chunksize=draw.choice([1, 4]))))
                if step < steps:
                    with contextlib.suppress(KeyboardInterrupt):
                        interrupted_map(pool, draw, folder, step, workers)
                elif draw.random() < 0.5:
                    interrupted_map(pool, draw, folder, step, workers)
        return summary([path.read_text() for path in folder.glob("*.rows")], samples,
                       [path.read_text() for path in folder.glob("*.part")])


def summary(files, samples, parts):
    """All that does not depend on which worker got which call."""
    rows = []
    for text in files:
        numbers = random.Random(SEED)
        for kind, label, *value in map(str.split, text.splitlines()):
            is_next = not value or float(*value) == numbers.random() == samples[label]
            rows.append((kind, label, is_next))
    return dict(initializers=len(files), rows=sorted(rows), results=sorted(samples),
                parts=sorted(parts))


def judge(wanted, got, warnings):
    assert any(kind == "cleanup" for kind, *_ in wanted["rows"]), "nothing was interrupted"
    assert got == wanted, [name for name in wanted if got[name] != wanted[name]]
    assert not warnings, warnings


def main(first, end):
    import pvm
    if os.getpgrp() != os.getpid():
        os.setpgid(0, 0)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    logging.getLogger("pvm").addFilter((warnings := []).append)
    standard = functools.partial(concurrent.futures.ProcessPoolExecutor,
                                 mp_context=multiprocessing.get_context("spawn"))
    for seed in range(int(first), int(end)):
        print("seed", seed, file=sys.stderr)
        judge(play(seed, standard), play(seed, pvm.Executor), warnings)


if __name__ == "__main__":
    main(*sys.argv[1:])
