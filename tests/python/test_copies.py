# SPDX-License-Identifier: BSD-3-Clause
"""Each call has its own copies, and the script has one namespace in a worker."""
import concurrent.futures
import functools
import itertools
import shutil
import sys

import numpy as np
import pytest

import pvm
import work
from generated import compare
from generated.specialities import SPECIALITIES
from helpers import HERE, only_in_full
from pvm._serialize import _sharing
from pvmtest import wait_until

pytestmark = pytest.mark.newer


def test_calls_have_their_own_copies(ex, monkeypatch, caplog):
    tally, bump = [0], work.bump
    assert [ex.submit(tally.pop).result() for _ in "abc"] == [0] * 3
    assert set(ex.map(work.Tally(tally).bump, [None] * 900)) == {1}
    assert set(ex.map(bump, [tally] * 900)) == {1}
    assert list(ex.map(bump, [tally] * 4, chunksize=2)) == [1, 2, 1, 2]  # as the standard pool
    assert list(ex.map(work.in_buffer, range(900))) == [[i] for i in range(900)]
    owner = work.Tally(tally)
    assert ex.submit(owner.has, tally).result() and all(ex.map(owner.has, [tally] * 99))

    held = [ex.submit(work.hold, name, "go") for name in "ab"]
    array, rows, factor = np.ones(10**6), [[i] for i in range(300)], 1
    total, firsts = ex.submit(np.sum, array), ex.map(bump, rows)
    scaled = ex.map(abs, (i * factor for i in range(300)))
    refilled = ex.map(sum, (tally.__setitem__(0, i) or tally for i in range(300)))
    monkeypatch.setattr("pvm._pool._items.AT_CALL_BYTES", 2000)
    many = ex.map(bump, rows), ex.map(owner.has, itertools.repeat(tally), range(300))
    assert not caplog.text
    late = ex.map(abs, iter(range(300)))
    assert "later changes reach them; give it a list, or buffersize=" in caplog.text
    array[:], factor, owner.count = 0, 0, None
    for row in rows:
        row[0] = -9
    work.hold("go", ".")
    assert total.result() == 1e6 and all(future.result() for future in held)
    assert list(firsts) == list(many[0]) == list(range(1, 301)) and all(many[1])
    assert list(scaled) == list(refilled) == list(late) == list(range(300))


def test_map_goes_on_beside_a_slow_item(ex):
    for name, slow, items in [("list", 0, list(range(200))), ("chunk", 1500, range(3000)),
                              ("endless", 1, itertools.count())]:
        results = ex.map(functools.partial(work.relay, name, slow, slow + 199), items)
        if name != "endless":
            wait_until(lambda: work.runs(name + ".last"), "it goes on though nobody waits")
            assert list(itertools.islice(results, slow)) == list(range(slow))
        work.hold(name + ".go", ".")
        assert slow + 199 in itertools.islice(results, slow + 200)
        results.close()


def test_one_worker_runs_the_calls_in_their_order(vm):
    with pvm.Executor(1) as ex:
        first, second = ex.map(work.number, [0] * 300 + [0.03] * 2), ex.map(work.number, [0] * 300)
        assert [ex.submit(work.number, 0).result(), *first, *second] == [602, *range(602)]


def test_the_script_has_one_namespace(box):
    box.python("""
        import functools, operator, threading, xml.dom.minidom, pvm
        lock, table, calls, NONE, kinds = threading.Lock(), {"a": []}, 0, object(), []
        row, other_lock = table["a"], threading.Lock()
        def start():
            global lock
            lock = "the worker's"
            Case.size = Limits.size
        class Limits:
            size = 7
        class Case:
            def __init_subclass__(cls): kinds.append(cls)
            def look(self): return lock, self.size, len(kinds)
        class Special(Case): pass
        def count():
            global calls
            calls += 1
            row.append(calls)
            return calls
        @functools.lru_cache
        def fib(n): return n if n < 2 else fib(n - 1) + fib(n - 2)
        @functools.singledispatch
        def kind(value): return "any"
        kind.register(Case, lambda value: "case")
        def local():
            class Local:
                def read(self): return calls
            return Local()
        with pvm.Executor(1, initializer=start) as ex:
            def run(*call): return ex.submit(*call).result()
            assert run(lambda case: case.look(), Special()) == ("the worker's", 7, 1)
            assert [run(count), run(operator.call, count)] == [1, 2] == run(lambda: table)["a"]
            calls, lock = 10, "the client's"
            assert run(count) == 11 and run(lambda: lock) == "the worker's"
            Limits.size = 8
            assert run(lambda: (Limits.size, Case.size)) == (8, 7)
            assert run(fib, 80) == fib(80) and run(lambda: fib.cache_info().currsize) == 81
            assert [run(kind, 1), run(kind, Special())] == ["any", "case"]
            assert run(lambda value=NONE: value is NONE) and run(lambda: fib) is fib
            assert run(lambda: xml.dom.minidom.__name__)
            assert run(lambda value: value, local()).read() == 10
            try:
                run(lambda: other_lock)
            except TypeError as error:
                assert "the variable 'other_lock' that <lambda>() uses" in str(error)
            else:
                raise AssertionError
    """)


@only_in_full
def test_rarer_definitions(box):
    cases = [f"{text}\ndef use@@(x): return {number}\nuses.append(use@@)\n".replace("@@", f"It{n}")
             for n, (text, number) in enumerate(SPECIALITIES)]
    shutil.copy(HERE / "generated/kit.py", ".")
    box.python(compare.programs.HEAD + "import pvm\nuses = []\n" + "".join(cases) + """
with pvm.Executor(1) as ex:
    for use in uses:
        assert list(ex.map(use, [1, 3])) == [use(1), use(3)], use
""")


@only_in_full
def test_annotations_that_name_what_does_not_exist(box):
    """From Python 3.14 on they need no import from __future__."""
    box.python(f"""
        {"from __future__ import annotations" * (sys.version_info < (3, 14))}
        import dataclasses, typing, pvm
        @dataclasses.dataclass
        class Point:
            x: int
            near: Point | Unknown = None
        def shift(point: Unknown) -> Point: return Point(point.x + 1)
        def hints(x: int): return typing.get_type_hints(hints)
        with pvm.Executor(1) as ex:
            assert ex.submit(shift, Point(1)).result() == Point(2)
            assert ex.submit(hints, 0).result() == dict(x=int)
    """)


def test_the_search_for_shared_objects_stops_at_a_future():
    """Or each link of a chain of calls would look through all links before it."""
    future = concurrent.futures.Future()
    future.set_result([])
    assert list(_sharing.objects_in(future)) == []


def test_a_start_method_that_only_the_client_knows(box):
    assert box.python("""
        import multiprocessing, pvm
        multiprocessing.get_start_method = lambda allow_none: "loky"
        with pvm.Executor(1) as ex:
            print(ex.submit(exec, "import multiprocessing").exception())
    """) == "None\n"


def test_type_variables_with_defaults_arrive_as_one_object_each(box):
    """Before Python 3.13, typing_extensions provides defaults by attributes of the instances."""
    assert box.python("""
        import sys, typing, pvm
        if sys.version_info >= (3, 13):
            T, P = typing.TypeVar("T", default=int), typing.ParamSpec("P", default=...)
        else:
            T, P = typing.TypeVar("T"), typing.ParamSpec("P")
            for it, default in (T, int), (P, ...):
                it.has_default, it.__default__ = lambda: True, default
                vars(it)["__infer_variance__"] = False
        class Box(typing.Generic[T]): pass
        def wrap(function: typing.Callable[P, T]) -> T:
            return Box.__parameters__[0] is wrap.__annotations__["return"] is T
        with pvm.Executor(1) as ex:
            print(ex.submit(wrap, abs).result())
    """) == "True\n"


if sys.version_info >= (3, 12):
    def test_only_an_alias_that_contains_itself_goes_as_text(box):
        assert box.python("""
            import pvm
            class Rows: pass
            type Row = list[Rows]
            type Tree = list[Forest | int]
            type Forest = list[Tree]
            with pvm.Executor(1) as ex:
                print(*ex.submit(lambda: (Row.__value__ == list[Rows], Tree.__value__)).result())
        """).replace("__main__.", "") == "True list[Forest | int]\n"  # 3.15 prints the module


if sys.version_info >= (3, 15):
    def test_the_newest_syntax_works_as_in_the_standard_pool(box):
        box.write("tables.py", "TABLE = {'a': 1}")
        box.write("own.py", """
            lazy from tables import TABLE
            UNSET, OPTIONS = sentinel("UNSET"), frozendict(size=1)
            def table(): return TABLE
        """)
        script = box.write("newest.py", """
            import concurrent.futures, multiprocessing, sys, typing, pvm
            lazy import xml.dom.minidom, absent, own
            lazy from statistics import mean
            lazy from own import OPTIONS, TABLE, UNSET
            MISSING, OTHER = sentinel("MISSING"), sentinel("another name")
            type Pair[T = int] = tuple[T, T]
            type Late = list[Undefined]
            class Node[T: Node, U = int]:
                NONE = sentinel("Node.NONE")
                def first[V: Undefined](self, value: V = NONE): return value is Node.NONE
            def imports():
                try:
                    absent.run()
                except ImportError:
                    return mean([1, 3]), xml.dom.minidom.parseString("<a/>").firstChild.tagName
            def objects(): return TABLE is own.table(), OPTIONS is own.OPTIONS, UNSET is own.UNSET
            def sentinels(given, other=OTHER): return given is MISSING, other is OTHER, Node.NONE
            def generics():
                return (Node().first(), typing.get_args(Node[str]), typing.get_args(Pair[str]),
                        Late.__name__, len(Node.first.__type_params__))
            def template(x): return t"{x}".values, [*row for row in ([1], [2])]
            if __name__ == "__main__":
                spawn = multiprocessing.get_context("spawn")
                with eval(sys.argv[1]) as ex:
                    for call in ([imports], [objects], [sentinels, MISSING], [generics],
                                 [template, frozendict(a=MISSING)]):
                        print(ex.submit(*call).result())
                    print(ex.submit(sentinels, 0).result()[2] is Node.NONE)
        """)
        wanted, *ours = (box.run([sys.executable, script, pool]) for pool in (
            "concurrent.futures.ProcessPoolExecutor(1, spawn)", "pvm.Executor(1)",
            "pvm.Executor(1, job='j', store='store')"))
        assert wanted.status == 0, wanted
        for got in ours:
            assert (got.status, got.out, got.err) == (0, wanted.out, ""), got
