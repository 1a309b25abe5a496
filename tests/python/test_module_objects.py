# SPDX-License-Identifier: BSD-3-Clause
"""An object that belongs to a module is that module's own in a worker too."""
import pytest

import pvm
from helpers import need, only_in_full

pytestmark = pytest.mark.newer

SETTINGS = """
    import array, collections, random, threading, numpy
    class Model:
        def __init__(self): self.rate, self.rng = 1, random.Random()
    class Packed:
        size = 1
        def __getstate__(self): return [self.size]
        def __setstate__(self, state): self.size, = state
    class Slim:
        __slots__ = "size",
    FIRST = SECOND = [1]
    SLIM, HOLDER = Slim(), {"a": FIRST}
    TABLE, ROWS, SEEN = {"a": 1, "b": 1, "c": 1, "inner": [1]}, [[1], 2], {1}
    GRID, LARGE, COUNTS = numpy.zeros(4), numpy.zeros(200_000), collections.Counter("a")
    HALF, MODEL, PACKED, CODES = GRID[:2], Model(), Packed(), array.array("i", [1])
    RNG, LOCKED, LATE = numpy.random.default_rng(), [threading.Lock()], None
    def read(text): return eval(text)
    def start(): TABLE["b"] = "started"
    def setter(): return lambda value: TABLE.update(a=value)
    def drawer(): return lambda: RNG.random()
"""


def test_generators_and_the_environment_are_the_workers(box):
    box.write("settings.py", SETTINGS)
    box.python("""
        import functools, operator, os, random, numpy, pvm, settings
        from numpy.random import rand, seed
        from os import environ
        from settings import RNG
        settings.ADDED = ADDED = random.Random(5)
        unit, from_module = functools.partial(random.uniform, 0, 1), settings.drawer()
        def make(own):
            def draw(number, default=random.random, *, table=[numpy.random.normal]):
                seed(number), random.seed(number)
                RNG.bit_generator.state = numpy.random.PCG64(number).state
                return rand(), own(), default(), table[0](), unit(), from_module(), RNG.random()
            return draw
        def set_variable():
            environ["OF_THE_CALL"] = "1"
            return os.getenv("OF_THE_CALL")
        def call_last(*functions): return functions[-1]()
        with pvm.Executor(1) as ex:
            draw = make(random.random)
            assert list(ex.map(draw, range(4))) == list(map(draw, range(4)))
            assert ex.submit(set_variable).result() == "1"
            assert ex.submit(lambda: ADDED.random()).result() == ADDED.random()
            for call in [rand], [operator.call, rand], [call_last, lambda: 0, rand]:
                assert ex.submit(*call).result() == rand()  # a copy, as in the standard pool
    """)


def test_a_generator_of_the_script_is_copied_with_a_warning(box):
    box.write("settings.py", SETTINGS)
    box.python("""
        import logging.handlers, numpy, pvm, random
        from settings import RNG
        log = logging.handlers.BufferingHandler(9)
        logging.getLogger("pvm").addHandler(log)
        rng = numpy.random.default_rng()
        own, table = random.Random(), {"inner": [random.Random()]}
        def renew():
            global own
            own = random.Random()
        with pvm.Executor(2, initializer=renew) as ex:
            ex.submit(lambda: (RNG.random(), random.random(), own.random())).result()
            assert not log.buffer, log.buffer
            for _ in range(2):
                ex.submit(lambda: (rng.random(), table["inner"][0].random())).result()
                rng.random()
        assert sorted(record.args for record in log.buffer) == [("rng",), ("table",)], log.buffer
    """)


def test_a_module_sees_what_calls_and_the_client_do_to_its_objects(box):
    box.write("settings.py", SETTINGS)
    box.python("""
        import logging.handlers, pvm, settings
        from settings import *
        from warnings import filters
        settings.LATE = LATE = ["the client's"]
        inner, log = TABLE["inner"], logging.handlers.BufferingHandler(9)
        logging.getLogger("pvm").addHandler(log)
        def change(value):
            TABLE["a"] = inner[0] = value
            return read("TABLE['a'], TABLE['inner']")
        def both(text):
            mine = eval(text, dict(TABLE=TABLE, ROWS=ROWS, SEEN=SEEN, GRID=GRID, LARGE=LARGE,
                                   COUNTS=COUNTS, MODEL=MODEL, PACKED=PACKED))
            assert mine == read(text)
            return mine
        def local(table): return lambda value: table.update(a=value)
        with pvm.Executor(1, initializer=start) as ex:
            def run(*call): return ex.submit(*call).result()
            run(read, "MODEL.rng.seed(1)")
            assert list(ex.map(change, [2, 3])) == [(2, [2]), (3, [3])]
            for value, call in enumerate([setter(), local(TABLE), lambda v, t=TABLE: t.update(a=v),
                                          lambda v, *, t=TABLE: t.update(a=v)]):
                run(call, value)
                assert run(read, "TABLE['a']") == value
            run(dict.clear, TABLE)
            for value in 7, 8:
                TABLE["new"] = ROWS[0][0] = GRID[0] = LARGE[-1] = COUNTS["a"] = value
                MODEL.rate = PACKED.size = value
                TABLE.pop("c", None), SEEN.add(value)
                table = run(both, "TABLE")
                assert table == dict(a=3, b="started", inner=[3], new=value), table
                assert run(both, "{ROWS[0][0], GRID[0], LARGE[-1], COUNTS['a'], MODEL.rate, "
                                 "PACKED.size, max(SEEN)}") == {value} == {run(read, "HALF[0]")}
            assert run(both, "MODEL.rng.getstate()") == random.Random(1).getstate()
            assert run(lambda: filters is __import__("warnings").filters)
            assert run(lambda: LATE) == LATE and run(lambda: CODES is settings.CODES)
            SLIM.size, HOLDER["a"], settings.SECOND = 2, [3], (SECOND := [4])
            __import__("colorsys")  # the client looks at its modules again
            assert run(lambda: (SLIM.size, HOLDER, SECOND)) == (2, {"a": [3]}, [4])
            assert run(read, "SLIM.size, HOLDER, FIRST, SECOND") == (2, {"a": [3]}, [1], [4])
            assert not log.buffer
            CODES[0] = 2
            assert run(lambda: (CODES[0], read("CODES[0]"))) == (2, 2) and not log.buffer
            assert run(lambda: LOCKED is settings.LOCKED)
    """)


def test_an_executor_inside_a_call_is_refused(ex):
    with pytest.raises(pvm.Error, match="an executor works only in the process that made it"):
        ex.submit(lambda: ex.submit(abs, 1))


@only_in_full
def test_globals_in_a_query_of_pandas(box):
    need("pandas")
    box.python("""
        import pandas, pvm
        LOW, HIGH, frame = 1, 2, pandas.DataFrame({"a": range(4)})
        with pvm.Executor(1) as ex:
            assert ex.submit(lambda: len(frame.query("a > @LOW"))).result() == 2
            error = ex.submit(lambda text: frame.query(text), "a > @HIGH").exception()
            assert "pass the variable as an argument" in error.__notes__[0]
    """)
