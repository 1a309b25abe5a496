# SPDX-License-Identifier: BSD-3-Clause
"""The code that the client has is the code that runs, also in a job."""
import os
import pathlib
import shutil
import sys

import pytest

from pvmtest import size

pytestmark = pytest.mark.newer

DATA = """
    import importlib.resources, pathlib
    def read():
        return (importlib.resources.files(__package__).joinpath("data/g.txt").read_text(),
                (pathlib.Path(__file__).parent / "data/g.txt").read_text())
"""


def model(version):
    return f"K = {version}\ndef f(): return K, {version}\n"


def test_another_host_with_older_files(box):
    box.use_own_directory("node1")
    box.env.pop("PYTHONDONTWRITEBYTECODE", None)
    for folder, version in ("project", 2), (box.view_of("node1", "project"), 1):
        for name in "early", "edited", "stale", "late", "lost", "forked", "physics/gone":
            box.write(f"{folder}/{name}.py", model(version))
        for package, g in ("physics", version), ("same", 2):
            box.write(f"{folder}/{package}/__init__.py", DATA)
            box.write(f"{folder}/{package}/data/g.txt", str(g))
    os.remove("project/physics/gone.py")
    box.python(f"""
        import concurrent.futures, importlib.util, multiprocessing, os, py_compile, shutil, sys
        sys.path.insert(0, os.path.abspath("project"))
        def write(name, text, later_s=5):
            path = f"project/{{name}}.py"
            times = os.stat(path)
            with open(path, "w") as file:
                file.write(text)
            os.utime(path, (times.st_atime, times.st_mtime + later_s))
        py_compile.compile("project/stale.py")
        write("stale", {model(3)!r}, 0)
        import early, stale, lost
        write("early", {model(2).replace("K = 2", "K = 3")!r})
        write("lost", {model(3)!r})
        os.remove(importlib.util.cache_from_source(lost.__file__))
        import pvm, edited, physics, same
        write("edited", {model(3)!r})
        os.remove(importlib.util.cache_from_source(edited.__file__))
        def use(name): return importlib.import_module(name).f()
        def in_fork():
            with multiprocessing.get_context("fork").Pool(1) as pool:
                return pool.apply(use, ["forked"])
        with pvm.Executor(1, hosts="node1") as executor:
            ex = executor.options(host="node1", retries=0)
            def run(*call): return ex.submit(*call).result()
            for _ in range(2):
                for name in "early", "edited", "stale", "late":
                    assert run(use, name) == (2, 2), name
                assert run(physics.read) == run(same.read) == ("2", "2")
                write("late", {model(3)!r})
                ex.submit(os._exit, 1).exception()
            assert run(in_fork) == (2, 2) and run(lambda: same.__file__) == same.__file__
            assert "lost.py has changed since the client" in str(ex.submit(lost.f).exception())
            assert type(ex.submit(use, "physics.gone").exception()) is ModuleNotFoundError
            assert run(edited.f) == (2, 2)
            assert run(importlib.reload(edited).f) == (3, 3)
    """)
    assert os.listdir(f"node1/pvm-{os.getuid()}/agent/python") == []


def test_data_files_that_are_edited_between_calls(box):
    box.use_own_directory("node1")
    other = box.view_of("node1", "project")
    for folder, packages in ("project", ["sent", "same"]), (other, ["same"]):
        for package in packages:
            box.write(f"{folder}/{package}/__init__.py", DATA)
            box.write(f"{folder}/{package}/data/g.txt", "0")
    said = box.python("""
        import logging, os, pathlib, sys, pvm
        logging.basicConfig(stream=sys.stdout, format="%(message)s")
        sys.path.append(os.path.abspath("project"))
        import sent, same
        def write(name, text): pathlib.Path("project", name).write_text(text)
        with pvm.Executor(1, hosts="node1") as ex:
            def run(f): return ex.options(host="node1").submit(f).result()
            run(same.read)
            for text in "012345":
                write("sent/data/g.txt", text)
                assert run(sent.read) == (text, text)
            os.rename("project/sent/data/g.txt", "project/sent/data/h.txt")
            assert run(lambda: os.listdir(sent.__path__[0] + "/data")) == ["h.txt"]
            write("same/data/g.txt", "1")
            ex.options(host="node1").submit(same.read).exception()
        try:
            with pvm.Executor(1, job="j") as ex:
                for text in "345":
                    write("same/data/g.txt", text * int(text))
                    ex.submit(same.read).result()
        except ValueError as error:
            print(error)
        pvm.forget("j")
    """).splitlines()
    assert len(said) == 2 and "node1 is left out: the client has changed data/g.txt" in said[0]
    assert "other values of data/g.txt in" in said[1]
    assert (other / "same/data/g.txt").read_text() == "0"


VALUES = """
    import logging, sys, pvm, own
    logging.basicConfig(stream=sys.stdout, format="%(message)s")
    SCALE, UNUSED, NAMES, log = {0}, {0}, set("abcdef"), logging.getLogger("mine")
    class Settings:
        rate, fixed = {0}, 1
    def make(offset):
        def cost(x, weights=[{0}]): return x * SCALE * Settings.rate * own.K + offset
        return cost
    cost = make({0})
    def simulate(x):
        log.debug(NAMES, own.lock)
        return cost(x)
    with pvm.Executor(1, initializer=abs, initargs=[{0}], job="j", store="store", {1}) as ex:
        try:
            print(*[ex.submit(simulate, x).result() for x in (1, 2)])
        except ValueError as error:
            print(error)
"""


def test_a_job_refuses_changed_values_unless_told_to_go_on(vm):
    def run(value, options=""):
        vm.write("own.py", f"import threading\nK, lock = {value}, threading.Lock()")
        shutil.rmtree("__pycache__", ignore_errors=True)
        return vm.python(VALUES.format(value, options))

    assert run(1) == run(1) == "2 3\n"
    assert run(2) == (
        "job 'j' was started with other values of SCALE, Settings.rate, initargs, offset in "
        "make.<locals>.cost, own.K, the defaults of make.<locals>.cost. To collect its results and "
        "go on with the old values, pass stored_values=True; to start again, choose another name, "
        f'or pvm.forget("j", store="{vm.tmp}/store")\n')
    assert run(2, "stored_values=True") == "2 3\n"


JOB = """
    import sys, pvm, own
    class Case:
        def cost(self): return {method}
    def helper(x): return x + {helper}
    def simulate(case):
        import late
        return helper(case.cost()) + own.f() + late.K
    def unused(): return {unused}
    try:
        with pvm.Executor(1, job="j", store="store") as ex:
            print(*ex.map(simulate, [Case()]))
    except ValueError as error:
        print(str(error).partition(";")[0])
"""


def test_a_job_notices_changed_helpers(vm):
    def run(own=1, late=1, **changes):
        vm.write("own.py", f"def f(): return g()\ndef g(): return {own}\n")
        vm.write("late.py", f"K = {late}")
        shutil.rmtree("__pycache__", ignore_errors=True)
        return vm.python(JOB.format(**dict(method=1, helper=1, unused=1) | changes)).strip()

    assert run() == run(unused=2) == "4"
    for change, name in dict(method="Case.cost", own="own.g",
                             **size({}, dict(helper="helper", late="the module late"))).items():
        assert run(**{change: 2}) == f"job 'j' was started with other code in {name}"


STORED = pathlib.Path(__file__).with_name("stored")
of_python_3_11 = pytest.mark.skipif(sys.version_info[:2] != (3, 11),
                                    reason="the store has code of Python 3.11")


@of_python_3_11
def test_the_first_store_goes_on_with_its_initializer(box):
    shutil.copytree(STORED / "ad275017", "store")
    shutil.copy(STORED / "table.py", ".")
    box.write("go", "")
    outcome = box.run([sys.executable, "table.py"], 120)
    assert outcome.out == "True\nTrue ZeroDivisionError 10\n", outcome
    assert pathlib.Path("ran").read_text() == "1\n2\n"


@of_python_3_11
@pytest.mark.parametrize("release", [
    "cb905f9f", *(pytest.param(name, marks=pytest.mark.full) for name in ("e3ef5487", "7646cfd9"))])
def test_the_store_that_a_release_has_left(box, release):
    """Its pickles name private modules of that release."""
    shutil.copytree(STORED / release, "store")
    shutil.copy(STORED / "sweep.py", ".")
    box.write("go", "")
    outcome = box.run([sys.executable, "sweep.py"], 120)
    assert [line.split(",")[0].split("('")[0] for line in outcome.out.splitlines()] == [
        "Case(number=-18", "ZeroDivisionError", "Case(number=18", "Case(number=9",
        "Case(number=6"], outcome
    assert pathlib.Path("ran").read_text() == "3\n4\n" and not outcome.err
