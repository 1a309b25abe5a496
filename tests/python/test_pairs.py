# SPDX-License-Identifier: BSD-3-Clause
"""Each pair of features does what the table of pvm-python(7) says: a call with both shows the
effect of each, or is refused for the reason given there."""
import concurrent.futures
import contextlib
import functools
import itertools
import os
import re

import pytest

import pvm
import pvmtest
import work
from helpers import SOURCE, need

pytestmark = pytest.mark.generic

REASONS = {"job": "job=", "actor": "unexpected keyword", "joblib": "reads all results"}
WAYS = "map", "joblib", "dask", "actor"
SETTINGS = dict(job=dict(job="j"), max_tasks=dict(max_tasks_per_child=1), cpus=dict(cpus=1),
                initializer=dict(initializer=work.in_buffer, initargs=["initialized"]))
OPTIONS = dict(keep=dict(keep=True), timeout=dict(timeout=3600), retry_on=dict(retry_on=KeyError),
               host=dict(host="h0-1"))
DEAR = {"max_tasks", "cpus"}  # they need workers of their own


def table():
    """Each pair of features with its key in REASONS, or "+" if the manual lets it work."""
    names = *WAYS, *SETTINGS, *OPTIONS, "reference", "future", "handle"
    marks = dict.fromkeys(map(frozenset, itertools.combinations(names, 2)), "+")
    page = (SOURCE / "docs/man/pvm-python.7").read_text().partition("FEATURES THAT COMBINE")[2]
    rows = re.findall(r"(?m)^\.It (\w+) Ta (.*) Ta ", page)
    refused = {frozenset([name, other]): name for name, cell in rows for other in cell.split(", ")}
    assert set(refused.values()) == REASONS.keys() and refused.keys() <= marks.keys()
    return marks | refused


def chosen(choices, features):
    return {name: value for feature in features & choices.keys()
            for name, value in choices[feature].items()}


class Bench:
    """Pairs share executors and actors where they can."""

    def __init__(self, stack):
        self._stack, self._joblib, self._dask = stack, need("joblib"), need("dask")
        __import__("pvm.joblib")

    @functools.cache
    def executor(self, settings):
        options = chosen(SETTINGS, settings | {"initializer"})
        if "job" in settings:
            options.update(job="-".join(sorted(settings)), store="store")
        return self._stack.enter_context(pvm.Executor(2, **options))

    @functools.cache
    def actor(self, options=()):
        return self._stack.enter_context(
            pvm.ActorOptions(restarts=1, **dict(options)).actor(work.Diary, []))

    def call(self, way, features, options, *args):
        if way == "actor":
            timeout = options.pop("timeout", None)
            run = self.actor(tuple((options | chosen(SETTINGS, features)).items())
                             if "initializer" not in features else (("initializer", abs),)).run
            return (run.options(timeout=timeout) if timeout else run)(work.probe, *args).result(60)
        ex = self.executor(features & {"job", *DEAR}).options(**options)
        if way == "map":
            return next(ex.map(work.probe, *([each] for each in args), timeout=60))
        if way == "dask":
            return self._dask.delayed(work.probe)(*args).compute(scheduler=ex)
        if way == "joblib":
            with self._joblib.parallel_backend("pvm", executor=ex):
                return self._joblib.Parallel()([self._joblib.delayed(work.probe)(*args)])[0]
        return ex.submit(work.probe, *args).result(60)

    def arguments(self, features):
        makers = dict(reference=lambda: self.executor(frozenset()).put(1),
                      future=lambda: self.executor(frozenset()).submit(abs, -1),
                      handle=lambda: self.actor((("name", "handle"),)))
        return [make() for name, make in makers.items() if name in features]

    def check(self, features):
        for way in features.intersection(WAYS) or ["submit"]:
            options, values = chosen(OPTIONS, features), self.arguments(features)
            args = dict(nested=values), "retry_on" in features
            seen = self.call(way, features, dict(options), *args)
            if "keep" in features and way != "dask":
                seen = seen.get()
            assert seen["values"] == [1] * len(values)
            assert seen["attempt"] == 1 + ("retry_on" in features)
            assert seen["is_initialized"] == (way != "actor")
            assert "host" not in features or seen["host"] == "h0-1"
            assert "cpus" not in features or seen["cpus"] == "1"
            if "max_tasks" in features:
                pvmtest.wait_until(lambda: not os.path.exists(f"/proc/{seen['pid']}"), "it ends")
            if "timeout" in features and (pvmtest.FULL or way in ("joblib", "dask")):
                with pytest.raises(TimeoutError, match="more than 0.05 s"):
                    self.call(way, features, options | dict(timeout=0.05), args[0], False, 3600)


@pytest.mark.parametrize("dear", pvmtest.size([""], ["", "max_tasks", "cpus", "max_tasks cpus"]))
def test_all_pairs(vm, dear):
    vm.add("local")
    pairs = {pair: mark for pair, mark in table().items() if pair & DEAR == set(dear.split())}
    if not pvmtest.FULL:  # test_libraries.py and test_actors.py have these ways
        pairs = {pair: mark for pair, mark in pairs.items()
                 if mark != "+" or pair.isdisjoint(["joblib", "dask", "actor"])}
    with contextlib.ExitStack() as stack:
        bench = Bench(stack)
        for pair in sorted(pairs, key=lambda pair: ("timeout" in pair, sorted(pair))):
            print(*pair)
            with (contextlib.nullcontext() if pairs[pair] == "+" else
                  pytest.raises((pvm.Error, TypeError), match=REASONS[pairs[pair]])):
                bench.check(pair)


def test_futures_in_a_callable_and_retries_for_each_call_of_joblib(vm):
    joblib, gate = need("joblib"), concurrent.futures.Future()
    __import__("pvm.joblib")
    with pvm.Executor(1) as ex:
        late = ex.submit(lambda: gate + 1)
        powers = ex.map(functools.partial(pow, gate), range(4))
        gate.set_result(2)
        assert late.result(60) == 3 and list(powers) == [1, 2, 4, 8]
        for misuse in ex.put, lambda value: pvm.Executor(1, None, len, [value]):
            with pytest.raises(TypeError, match="no call waits for a future"):
                misuse([gate])

        with joblib.parallel_backend("pvm", executor=ex.options(retry_on=KeyError)):
            joblib.Parallel()(joblib.delayed(work.fail_once)(number) for number in range(60))
        assert sorted(work.text_of("order").split()) == sorted(map(str, [*range(60)] * 2))
