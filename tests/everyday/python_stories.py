# SPDX-License-Identifier: BSD-3-Clause
"""Habits of Python's users."""
import sys

from story import Story

CONF = """
    import pathlib, threading
    class Settings:
        def __init__(self):
            self.lock, self.scale = threading.Lock(), 1
            self.table = pathlib.Path(__file__).with_name("table")
    settings = Settings()
"""

VENV = "$PYTHON -m venv --without-pip --system-site-packages ~/venv; PYTHON=~/venv/bin/python"
IN_VENV = "PYTHON=~/venv/bin/python; python"
INSTALL = """
    import pathlib, shutil, sys, sysconfig
    def install(version):
        site = pathlib.Path(sysconfig.get_path("purelib"))
        for old in site.glob("tariffs-*"):
            shutil.rmtree(old)
        (site / f"tariffs-{version}.dist-info").mkdir()
        (site / "tariffs.py").write_text(f"RATE = {version}")
    if __name__ == "__main__":
        install(sys.argv[1])
"""


def warns(command, words):
    """A step that fails unless PVM prints these words on stderr, and only once."""
    return f"{command} 2>~/err && {{ [ $WAY = plain ] || [ $(grep -c '{words}' ~/err) = 1 ]; }}"


STORIES = [
    Story("set_up_the_settings_of_a_module", "pool", {"conf.py": CONF, "table": "7", "main.py": """
              import sys, pool
              from conf import settings
              settings.scale = int(sys.argv[1])
              def scaled(x):
                  return x * settings.scale * int(settings.table.read_text())
              with pool.executor() as ex:
                  print(*ex.map(scaled, range(4)))
          """}, ["python main.py 1", "python main.py 100"]),
    Story("pass_options_with_the_reports_path", "pool", {"table": "7", "main.py": """
              import pathlib, pool
              options = {"scale": 2, "report": pathlib.Path("report").resolve()}
              def scaled(options):
                  return options["scale"] * int(open("table").read())
              with pool.executor() as ex:
                  total = sum(ex.map(scaled, [options] * 4))
              options["report"].write_text(str(total))
          """}, ["python main.py"] * 2),
    Story("give_one_step_more_memory", "pool", {"table": "7", "main.py": """
              import pathlib, pool
              def fit(x):
                  pathlib.Path(f"{x}.fit").write_text(x * open("table").read())
              with pool.executor() as ex:
                  large = ex.options(cpus=1, memory="200M") if hasattr(ex, "options") else ex
                  print(*large.map(fit, list(ex.map(abs, range(-4, 0)))))
          """}, ["python main.py", "echo 8 >table; python main.py"]),
    Story("try_one_item_before_the_map", "pool", {"shop.py": """
              import sqlite3
              class Prices:
                  def __init__(self):
                      self._link, self._seen, self.is_open = None, {}, False
                  def of(self, item):
                      if self._link is None:
                          self._link, self.is_open = sqlite3.connect(":memory:"), True
                      self._seen[item] = self._link.execute("select 3 * ?", [item]).fetchone()
                      return self._seen[item]
              prices = Prices()
          """, "main.py": """
              import pool
              from shop import prices
              def price(item):
                  return prices.of(item)
              print(price(1))
              with pool.executor() as ex:
                  print(*ex.map(price, range(4)))
          """}, ["python main.py"], warnings=["shop.prices cannot be pickled, so each worker .*"]),
    Story("log_to_a_file", "pool", {"main.py": """
              import logging, os, random, pool
              logging.basicConfig(filename=os.path.expanduser("~/log"))
              generator = random.Random()
              def draw(_):
                  return generator.random() < 1
              with pool.executor() as ex:
                  print(*ex.map(draw, range(4)))
          """}, [warns("python main.py", "all draw the same numbers")], places="alone copies"),
    Story("raise_an_empty_list_of_problems", "pool", {"main.py": """
              import os, pool
              class Problems(Exception):
                  def __len__(self):
                      return len(self.args)
              def check(item):
                  if item == 2:
                      raise Problems
                  return item
              results = []
              with pool.executor() as ex:
                  # The standard pool of some Pythons breaks on such an exception.
                  each = map if os.environ["WAY"] == "plain" else ex.map
                  try:
                      results += each(check, range(4))
                  except Problems:
                      print(results, "and then problems")
          """}, ["python main.py"], places="alone copies"),
    Story("upgrade_a_package_during_a_session", "pool", {"install.py": INSTALL, "main.py": """
              import install, pool
              def rate():
                  import tariffs
                  return tariffs.RATE
              with pool.executor(ship=True, per_host="tariffs") as ex:
                  ex.submit(int).result()
                  install.install(20)
                  print(*ex.map(abs, range(4)))
              with pool.executor(ship=True) as ex:
                  print(ex.submit(rate).result())
          """}, [f"{VENV}; python install.py 1", f"{IN_VENV} main.py"], places="copies"),
    Story("start_again_with_the_same_environment", "pool", {"install.py": INSTALL, "main.py": """
              import pool
              def rate():
                  import tariffs
                  return tariffs.RATE
              with pool.executor(ship=True) as ex:
                  print(ex.submit(rate).result())
          """}, [f"{VENV}; python install.py 1; python main.py", f"{IN_VENV} main.py",
                 f"{IN_VENV} install.py 2; python main.py"], places="copies"),
    Story("count_numbas_threads_under_joblib", "pool", {"main.py": """
              import os, joblib
              def is_limited():
                  return os.environ["NUMBA_NUM_THREADS"] == os.environ["OMP_NUM_THREADS"]
              if is_pvm := os.environ["WAY"] != "plain":
                  import pvm.joblib
              with joblib.parallel_backend("pvm" if is_pvm else "loky", 2):
                  print(joblib.Parallel()(joblib.delayed(is_limited)() for _ in range(2)))
          """}, ["env -u OMP_NUM_THREADS $PYTHON main.py"], places="alone"),
]

if sys.version_info >= (3, 15):
    STORIES.append(Story("import_lazily_and_mark_gaps_with_a_sentinel", "pool", {"main.py": """
              import pool
              lazy from statistics import mean
              GAP = sentinel("GAP")
              def average(row):
                  return GAP if row is GAP else mean(row.values())
              with pool.executor() as ex:
                  print([it is GAP or it for it in ex.map(average, [frozendict(a=1, b=3), GAP])])
          """}, ["python main.py"], places="alone copies"))
