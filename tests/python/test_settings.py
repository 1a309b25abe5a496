# SPDX-License-Identifier: BSD-3-Clause
"""A script's changes to its modules and packages reach the workers, as with ProcessPoolExecutor."""
import random

import pytest

import pvmtest

pytestmark = pytest.mark.newer

CFG = """
import argparse, configparser, dataclasses, pathlib, numpy
K, SCALE, NAME, HOOK, GONE = 1, 2 * len("ab"), "a", None, 0
FAST, SLOW = object(), object()
MODE, OUT = SLOW, pathlib.Path("out")
TABLE, ROWS, SEEN, _level = {"a": 1, "inner": {"b": [1]}}, [1, [2]], {1}, 0
GRID, OPTIONS, PARSER = numpy.zeros(3), argparse.Namespace(rate=1), configparser.ConfigParser()
class Model:
    rate = 1
    def cost(self): return self.rate
@dataclasses.dataclass
class Config:
    size: int = 1
CONFIG, PLUGINS = Config(), []
def set_level(level):
    global _level
    _level = level
def scale(x): return K * x
def show():
    return repr([scale(1), SCALE, NAME, HOOK and HOOK(1), MODE is FAST, OUT, TABLE, ROWS,
                 sorted(SEEN), _level, GRID, OPTIONS, PARSER.sections(), Model().cost(), CONFIG,
                 PLUGINS, globals().get("GONE"), globals().get("NEW")])
"""
USER = """
import cfg$
from cfg$ import K, TABLE
DOUBLE = 2 * cfg$.TABLE["a"]
def show(): return repr([K, DOUBLE, TABLE])
"""
# These are noticed even if they come before `import pvm`.
PLAIN = ["cfg$.K = #", "cfg$.SCALE = #", "cfg$.NAME += 'x'", "cfg$.TABLE['a'] = #",
         "cfg$.ROWS.append(#)", "cfg$.SEEN.add(#)", "cfg$.Model.rate = #", "cfg$.CONFIG.size = #",
         "cfg$.set_level(#)", "cfg$.GRID[1] = #", "cfg$.OPTIONS.rate = #", "cfg$.NEW = [#]",
         "cfg$.OUT = cfg$.OUT / 'x'", "cfg$.HOOK = lambda x: x + #", "cfg$.MODE = cfg$.FAST",
         "cfg$.TABLE['inner']['b'].append(#)", "setattr(cfg$, 'K', #)"]
OTHERS = ["cfg$.scale = shifted", "cfg$.TABLE = dict(cfg$.TABLE, c=#)", "cfg$.ROWS[1].append(#)",
          "cfg$.Model.cost = lambda self: #", "cfg$.PARSER.read_string('[s#]')",
          "vars(cfg$).pop('GONE', 0)", "cfg$.CONFIG = cfg$.Config(#)", "import plugin$",
          "cfg$.TABLE.pop('b', 0); cfg$.TABLE['b'] = (#, None)", "cfg$.K = 1"]
END = """
if __name__ == "__main__":
    import concurrent.futures, multiprocessing
    spawn = multiprocessing.get_context("spawn")
    for pool in concurrent.futures.ProcessPoolExecutor(1, spawn), pvm.Executor(1):
        with pool:
            print([pool.submit(show).result() for show in SHOWS])
"""


@pytest.mark.parametrize("is_pvm_first", [True, False])
def test_drawn_settings_agree_with_the_standard_pool(vm, is_pvm_first):
    lines = ["import pvm"] * is_pvm_first + ["SHOWS, SHIFT = [], 7",
                                             "def shifted(x): return x + SHIFT"]
    for seed in range(pvmtest.size(30, 120)):
        draw = random.Random(seed)
        steps = draw.sample(PLAIN + OTHERS * is_pvm_first, draw.randint(1, 4))
        steps.insert(draw.randint(0, len(steps)) if is_pvm_first else 0, "import user$")
        shows = draw.sample(["cfg$.show", "user$.show"], 2)
        for name, text in ("cfg", CFG), ("user", USER), (
                "plugin", "import cfg$\ncfg$.PLUGINS.append('plugin')"):
            vm.write(f"{name}{seed}.py", text.replace("$", str(seed)))
        lines += [line.replace("$", str(seed)).replace("#", str(draw.randint(2, 10**6)))
                  for line in ("import cfg$", *steps, f"SHOWS += {', '.join(shows)}")]
    expected, got = map(eval, vm.python("\n".join([*lines, "import pvm", END])).splitlines())
    assert got == expected and len(set(got)) > 10


def test_each_call_has_the_settings_of_its_submit(vm):
    vm.write("cfg.py", CFG)
    assert vm.python("""
        import cfg, pvm
        def start(): cfg.NAME += str(cfg.SCALE)
        cfg.SCALE = 5
        with pvm.Executor(2, initializer=start) as ex:
            futures = []
            for cfg.K in 10, 1, 30:
                futures.append(ex.submit(cfg.scale, 2))
            cfg.GRID[0] = 4
            print(*[future.result() for future in futures],
                  *ex.map(lambda _: (cfg.NAME, float(cfg.GRID[0])), [0]))
        with pvm.Executor(1, job="j", store="store") as ex:
            print(ex.submit(cfg.scale, 3).result(), pvm.actor(cfg.Model).cost().result())
    """) == "20 2 60 ('a5', 4.0)\n90 1\n"


def test_settings_in_installed_packages_reach_the_workers(vm):
    vm.write("site-packages/tool/__init__.py", "K, HOOK, LOG = 1, None, None")
    vm.write("site-packages/tool/config.py",
             "import threading; TABLE, LOCK = {'a': 1}, threading.Lock()")
    vm.env["PYTHONPATH"] += f":{vm.tmp}/site-packages"
    assert vm.python("""
        import decimal, numpy, pvm, sys, tool
        from tool.config import TABLE
        def show(_):
            import decimal, numpy, tool.config
            with tool.config.LOCK:
                return (tool.K, tool.HOOK(), tool.config.TABLE, str(decimal.Decimal(1) / 3),
                        numpy.geterr()["divide"])
        def start(): tool.K = 7
        tool.K, tool.HOOK, tool.LOG = 100, lambda: 2, open("log", "w")
        if len(sys.argv) > 1:
            tool.config.LOCK = None
        else:
            TABLE["a"] += 1
        decimal.getcontext().prec = 3
        numpy.seterr(divide="raise")
        with pvm.Executor(1) as ex:
            print(*ex.submit(show, 0).result())
            numpy.seterr(divide="warn")
            print(*next(ex.map(show, [0])))
            print(ex.submit(lambda: tool.LOG.write("x")).exception())
        with pvm.Executor(1, initializer=start) as ex:
            print(*[next(ex.map(show, [0]))[0] for _ in "12"])
    """) == (
        "100 2 {'a': 2} 0.333 raise\n100 2 {'a': 2} 0.333 warn\nthe script has changed tool.LOG, "
        "which cannot be pickled; make that change in the initializer\n7 7\n")


def test_settings_of_packages_fail_no_call_that_does_not_use_them(vm):
    vm.write("site-packages/space/tool/__init__.py", """
        import decimal, threading
        LOCK, ITEM, SCREEN = threading.Lock(), None, None
        class Box:
            size = property(lambda self: 1, lambda self, size: SIZES.remove(size))
            def twice(): pass
        box, SIZES, K = Box(), [], 1
    """)
    vm.write("site-packages/space/tool/data", "text")
    vm.write("client/site-packages/screen.py", "HOOK = None\nclass Window: pass")
    vm.env["PYTHONPATH"] += f":{vm.tmp}/site-packages"
    assert vm.python(f"""
        import decimal, pvm, sys
        sys.path.append("{vm.tmp}/client/site-packages")
        import screen, space.tool as tool
        def show():
            import pkgutil
            data = pkgutil.get_data("space.tool", "data").strip()
            import decimal, space.tool as tool
            with tool.LOCK:
                return data, tool.K, tool.box.twice(2), decimal.getcontext().prec
        decimal.getcontext().prec = 3
        screen.HOOK = lambda: screen.Window
        tool.SIZES.append(2)
        tool.K, tool.box.size, tool.SCREEN = 5, 2, screen.Window()
        tool.Box.twice = staticmethod(lambda x: 2 * x)
        with pvm.Executor(1) as ex:
            print(*ex.submit(show).result())
            print(str(ex.submit(lambda: tool.SCREEN.size).exception())[:66])
        tool.LOCK = None
    """) == "b'text' 5 4 3\nthe script has changed space.tool.SCREEN, which a worker cannot re\n"


def test_options_of_pandas_wait_for_the_end_of_its_import(vm):
    pytest.importorskip("pandas")
    assert vm.python("""
        import numpy, pandas, pvm, threading
        def show():
            import pandas
            return pandas.get_option("display.max_rows"), str(pandas.Series([1 / 3]).values)
        numpy.set_printoptions(precision=2)
        pandas.set_option("display.max_rows", 7)
        pandas.set_option("display.float_format", threading.Lock().acquire)
        with pvm.Executor(1) as ex:
            print(*ex.submit(show).result())
    """) == "7 [0.33]\n"


@pytest.mark.full
def test_the_default_colormap_travels_with_its_colors(vm):
    pytest.importorskip("matplotlib", "3.6")
    assert vm.python("""
        import matplotlib, pvm
        def show():
            return matplotlib.colormaps.get_cmap(None)(0), matplotlib.rcParams["interactive"]
        matplotlib.colormaps.register(matplotlib.colors.ListedColormap(["red"], "own"))
        matplotlib.rcParams["image.cmap"], matplotlib.rcParams["interactive"] = "own", True
        with pvm.Executor(1) as ex:
            color, is_interactive = ex.submit(show).result()
        print(*color, is_interactive)
    """) == "1.0 0.0 0.0 1.0 False\n"


def test_what_each_process_makes_for_itself_stays_there(vm):
    vm.write("db.py", """
        import os, sqlite3
        PID, LOG, _connection, _is_ready = os.getpid(), None, None, False
        def query():
            global _connection, _is_ready
            if _connection is None:
                _connection = sqlite3.connect(":memory:")
            if not _is_ready:
                _connection.execute("create table t (x)")
                _is_ready = True
            return _connection.execute("select count(*) from t").fetchone()[0], PID == os.getpid()
        def log(): return LOG.write("x") if LOG else 0
    """)
    assert vm.python("""
        import db, pvm
        def start(): db.LOG = open("worker.log", "w")
        db.query()
        db.LOG = open("log", "w")
        with pvm.Executor(1) as ex:
            print(*ex.submit(db.query).result(), ex.submit(db.log).exception(), sep="\\n")
        with pvm.Executor(1, initializer=start) as ex:
            print(ex.submit(db.log).result())
    """).splitlines() == ["0", "True", "the script has changed db.LOG, which cannot be pickled; "
                          "make that change in the initializer", "1"]
