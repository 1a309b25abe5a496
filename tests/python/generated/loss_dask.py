# SPDX-License-Identifier: BSD-3-Clause
"""Drawn operations on dask's arrays and dataframes for losses.py.

The oracle is dask's synchronous scheduler. The executor must give the same, although a host is lost
after a drawn part of the tasks. Chunks and partitions are large enough to stay on their hosts.
"""
import contextlib
import random
import threading
import time
import warnings
from collections import Counter

import dask
import dask.array as da
import dask.dataframe as dd
import numpy
import pandas
from dask.callbacks import Callback

ROUND = 2  # an array and a dataframe
SIDE, CHUNK, ROWS = 570, 190, 60_000

tally = Counter()

# Each takes the present collection and an earlier one, and keeps the shape or the columns.
ARRAY_STEPS = {
    "(x @ x.T) @ y": lambda x, y: (x @ x.T) @ y / SIDE**2,
    "x @ y": lambda x, y: x @ y / SIDE,
    "x + y.T": lambda x, y: x + y.T,
    "centre": lambda x, y: x - y.mean(axis=0),
    "rechunk": lambda x, y: x.rechunk((SIDE, CHUNK // 2)).rechunk(CHUNK),
    "cumsum": lambda x, y: x.cumsum(axis=1) / SIDE,
    "reverse": lambda x, y: x[::-1] * y,
    "where": lambda x, y: da.where(x > x.mean(), x, y),
    "gaps": lambda x, y: da.nancumsum(da.where(y > y.mean(), numpy.nan, x), axis=0) / SIDE,
    "overlap": lambda x, y: x.map_overlap(numpy.roll, depth=1, boundary="reflect", shift=1, axis=0),
    "fft": lambda x, y: abs(da.fft.fft(x.rechunk((CHUNK // 2, SIDE)))).rechunk(CHUNK) / SIDE,
    "stack": lambda x, y: da.stack([x, y]).max(axis=0),
}
FRAME_STEPS = {
    "assign": lambda f, g: f.assign(x=f.x * 2 + f.key),
    "centre": lambda f, g: f.assign(x=f.x - g.x.mean()),
    "filter": lambda f, g: f[f.id % 11 != 3],
    "join": lambda f, g: f.merge(g[["id", "x"]].rename(columns={"x": "y"}), on="id").eval(
        "x = x + y").drop(columns="y"),
    "group": lambda f, g: f.drop(columns="x").merge(g.groupby("key").x.sum().reset_index(),
                                                    on="key"),
    "set_index": lambda f, g: f.set_index("id").reset_index(),
    "sort": lambda f, g: f.sort_values("id", ascending=False),
    "shuffle": lambda f, g: f.shuffle("key"),
    "unique": lambda f, g: dd.concat([f, f]).drop_duplicates("id", split_out=3),
    "text": lambda f, g: f.assign(name=f.name.str.upper() + "x"),
    "repartition": lambda f, g: f.repartition(npartitions=3),
}


def partition(number, seed):
    draw = numpy.random.default_rng([number, seed])
    keys = draw.integers(50, size=ROWS // 4)
    return pandas.DataFrame(dict(id=draw.permutation(ROWS // 4) * 4 + number, key=keys,
                                 x=draw.random(ROWS // 4), name=[f"n{key}" for key in keys]))


def drawn(seed):
    """A collection, and the names of its steps."""
    draw = random.Random(seed)
    if seed % 2:
        steps = FRAME_STEPS
        made = [dd.from_delayed([dask.delayed(partition)(number, seed) for number in range(4)],
                                meta=partition(0, 0)[:0])]
    else:
        steps, made = ARRAY_STEPS, [da.random.RandomState(seed).random_sample((SIDE, SIDE), CHUNK)]
    names = draw.choices(list(steps), k=draw.randint(2, 4))
    for name in names:
        made.append(steps[name](made[-1], draw.choice(made)))
    return made[-1], names


def require_same(found, expected):
    if isinstance(expected, numpy.ndarray):
        numpy.testing.assert_allclose(found, expected, atol=1e-9)
    else:
        pandas.testing.assert_frame_equal(*(frame.sort_values("id").reset_index(drop=True)
                                            for frame in (found, expected)))


@contextlib.contextmanager
def losing(stage, calls):
    """Loses the host once the executor has taken so many calls, or at the end."""
    def watch():
        while pool.last_number < first + calls and not is_over.is_set():
            time.sleep(0.002)
        stage.lose()

    pool, is_over = stage.ex._loop.pool, threading.Event()
    first, thread = pool.last_number, threading.Thread(target=watch)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
        tally["calls"] += pool.last_number - first


@contextlib.contextmanager
def player(stage):
    def play(seeds):
        tasks = []
        with dask.config.set(scheduler="synchronous"):
            collections, names = zip(*map(drawn, seeds))
            with Callback(pretask=lambda key, *_: tasks.append(key)):
                expected = dask.compute(*collections)
        tally["tasks"] += len(tasks)
        try:
            with losing(stage, random.Random(seeds[0]).uniform(0.2, 0.9) * len(tasks)):
                found = dask.compute(*collections, scheduler=stage.ex)
        except Exception as error:
            return [(seed, f"{names}: {error!r}") for seed in seeds]
        return [(seed, fault_of(*rest)) for seed, *rest in zip(seeds, names, found, expected)]

    def fault_of(names, found, expected):
        try:
            require_same(found, expected)
        except AssertionError as error:
            return f"{names}: {error}"

    with warnings.catch_warnings(action="ignore"):  # dask's advice on speed
        yield play
