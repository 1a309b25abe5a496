# SPDX-License-Identifier: BSD-3-Clause
"""A worker runs what the client would run at that moment, or the user is told."""
import importlib.util
import logging
import os
import subprocess
import sys
import sysconfig

import pytest

import pvm
import pvmtest
from helpers import HERE, need, only_in_full
from pvm._base import _logs
from pvm._serialize import _modules, _sources

pytestmark = pytest.mark.newer

HEAD = """
    import importlib, logging, os, sys, pvm
    logging.basicConfig(stream=sys.stdout, format="%(message)s")
    sys.path.insert(0, os.path.abspath("project"))
    def write(name, text):
        changed_s = os.stat(name).st_mtime + 2
        open(name, "w").write(text)
        os.utime(name, (changed_s, changed_s))
"""
AGAIN = ("new workers take over after the change of %s; the initializer runs again in each, so a "
         "fixed seed in it repeats the random numbers")
OLD = ("/project/{0}.py has changed, but calls keep the earlier text of {0}; to run the new one, "
       "import it in the script, and importlib.reload({0}) after each change")
EXTENSION = """
    #include <Python.h>
    int library(void);
    static struct PyModuleDef definition = {PyModuleDef_HEAD_INIT, "fast"};
    PyObject *PyInit_fast(void)
    {
        PyObject *module = PyModule_Create(&definition);
        PyModule_AddIntConstant(module, "K", K + 10 * library());
        return module;
    }
"""


@pytest.fixture
def other(box):
    """The folder that node1 sees in the place of the current one."""
    box.use_own_directory("node1")
    return box.view_of("node1", "")


@pytest.mark.parametrize("tool", pvmtest.size([[]], [[], ["ipython"]]), ids=str)
def test_generated_sessions(box, other, tool):
    if tool:
        need("IPython")
    outcome = box.run([sys.executable, HERE / "generated/sessions.py", "0",
                       str(pvmtest.size(1, 20, 60)), "node1", other, *tool], 280)
    assert outcome.status == 0, outcome.err


def test_after_a_change_a_worker_is_a_new_one_and_an_actor_stays(box):
    box.write("project/model.py", "DATA = None\nK = 0\ndef f(): return DATA, 1\n"
                                  "class Counter:\n    def get(self): return 1\n")
    box.write("project/user.py", "import model\nSEEN = []\n")
    assert box.python(HEAD + """
    import model, user
    class Own(model.Counter): pass
    def note(): return user.SEEN.append(0) or len(user.SEEN), Own().get()
    with (pvm.Executor(1, initializer=setattr, initargs=[model, "DATA", 7]) as ex,
          pvm.actor(model.Counter) as actor):
        print(ex.submit(model.f).result(), actor.get().result(), ex.submit(note).result())
        write(model.__file__, text := open(model.__file__).read().replace("1", "g()") +
              "def g(): return 2")
        exec(text, new := {})
        model.f.__code__ = new["f"].__code__
        model.Counter.get.__code__ = new["Counter"].get.__code__
        exec("def g(): return 2", vars(model))
        print(ex.submit(model.f).result(), actor.get().result(), ex.submit(note).result())
        write(model.__file__, text.replace("K = 0", "K = 5"))
        model.K = 5
        print(ex.submit(lambda: model.K).result(), ex.submit(note).result())
        model.g.__code__ = (lambda: 3).__code__
        print(ex.submit(note).result())
        importlib.reload(model)
        print(model.g(), ex.submit(model.g).result())
    with pvm.Executor(1, job="j") as ex:
        print(ex.submit(model.f).result())
    pvm.forget("j")
    """).replace(str(box.tmp), "").splitlines() == [
        "(7, 1) 1 (1, 1)", AGAIN % "model",
        "an actor keeps the modules that it has imported, so it does not run your new model; make "
        "a new actor", "(7, 2) 1 (1, 2)", AGAIN % "model", "5 (1, 2)",
        "model.g has other code in the client than in /project/model.py, and a worker has that of "
        "the file; importlib.reload(model)", "(2, 2)", AGAIN % "model", "2 2", "(None, 2)"]


@only_in_full
def test_each_cell_of_a_notebook_begins_with_a_look(box):
    """A new constant frees no code. From some release on, IPython has get_ipython only lazily."""
    need("IPython")
    box.write("project/model.py", "K = 1\n")
    assert box.python(HEAD + """
    import IPython.core.interactiveshell, model
    shell = IPython.core.interactiveshell.InteractiveShell.instance()
    vars(IPython).pop("get_ipython", None)
    pvm._sources.LOOK_PAUSE_S = 3600
    with pvm.Executor(1) as ex:
        print(ex.submit(lambda: model.K).result())
        write(model.__file__, "K = 2\\n")
        model.K = 2
        shell.run_cell("pass")
        print(ex.submit(lambda: model.K).result())
    """) == "1\n2\n"


@only_in_full  # a further case of test_after_a_change_a_worker_is_a_new_one
def test_a_decorator_is_applied_anew_and_a_failed_initializer_runs_again(box):
    box.write("project/model.py", "def scaled(f): return lambda: f() * 10\n"
                                  "@scaled\ndef score(): return 1\ndef run(): return score()\n")
    assert box.python(HEAD + """
    import model
    def start():
        global READY
        READY = model.run(), open("input").read()
    open("input", "w").close()
    with pvm.Executor(1, initializer=start) as ex:
        print(ex.submit(lambda: READY[0]).result())
        write(model.__file__, open(model.__file__).read().replace("10", "20"))
        importlib.reload(model)
        os.rename("input", "gone")
        print(type(ex.submit(model.run).exception()).__name__)
        os.rename("gone", "input")
        print(ex.submit(lambda: READY[0]).result())
    """) == f"10\n{AGAIN % 'model'}\nFileNotFoundError\n20\n"


@only_in_full  # a further case of test_after_a_change_a_worker_is_a_new_one
def test_kept_objects_and_returned_actors_are_like_others(box):
    text = "class Model:\n    def __init__(self, n): self.n = bytes(n)\n    def get(self): return 1"
    box.write("project/model.py", text)
    assert box.python(HEAD + f"""
    import model
    class Point: pass
    class Runner:
        def run(self, function, *_): return function(), Point()
    class Boss:
        def hire(self): return pvm.actor(Runner)
    exec({text!r})
    with pvm.Executor(1) as ex, pvm.actor(Boss) as boss:
        kept = [ex.options(keep=True).submit(kind, size).result()
                for kind in (Model, model.Model) for size in (1, 1 << 19)]
        hired = boss.hire().result()
        for version in 1, 2:
            exec(f"RATE = {{version}}; score = lambda: RATE")
            print(hired.run(score, Point()).result()[0])
        exec({text.replace("1", "2")!r})
        write(model.__file__, {text.replace("1", "2")!r})
        importlib.reload(model)
        print(*ex.map(lambda it: it.get(), kept), *(it.get().get() for it in kept))
        hired.run(int).result()
        print(pvm.actor(model.Model, 1).get().result())
    """).splitlines() == [
        "1", "2", "1 1 1 1 1 1 1 1", "an actor keeps the modules that it has imported, so it does "
        "not run your new model; make a new actor", "2"]


def test_a_save_changes_nothing_until_the_program_asks(box):
    box.write("project/late.py", "V = 1\n")
    box.write("project/early.py", "V, count = 1, 0\ncount = 0\n")
    assert box.python(HEAD + """
    import early
    early.count += 1
    def read(load=lambda module: module):
        import late
        return load(late).V, early.V, early.__file__
    with pvm.Executor(1, retries=0) as ex:
        for value in 2, 3, 4:
            if value == 4:
                ex.submit(os._exit, 1).exception()
            print(*ex.submit(read).result())
            write("project/late.py", f"V = {value}\\n")
            write("project/early.py", f"V, count = {value}, 0\\n")
            pvm._sources.imports.doubt()
        print(ex.submit(read, importlib.reload).result()[0])
    with pvm.Executor(1) as ex:
        print(ex.submit(read).result()[0], "late" in sys.modules)
    """).replace(str(box.tmp), "").splitlines() == [
        same := "1 1 /project/early.py", OLD.format("late"), same, OLD.format("early"), same, "4",
        OLD.format("early"), "/project/late.py was saved after earlier calls had imported it, and "
        "new workers run the new text; to keep one text, import the module in the script",
        "4 False"]


@pytest.mark.full  # test_pool.py has the turns of old and new calls
def test_old_and_new_calls_keep_their_code_and_workers_change_once(box):
    box.write("project/model.py", "import os\ndef f(_): return 1, os.getpid()\n")
    assert box.python(HEAD + """
    import concurrent.futures, model
    logging.disable()  # a worker may import between the save and the reload
    def versions(results):
        results = set(results)
        return {version for version, _ in results}, len(results) <= 2
    with pvm.Executor(2) as ex:
        gate = concurrent.futures.Future()
        late = [ex.submit(model.f, gate) for _ in range(3)]
        hosts = ex.options(host=[pvm.me().host, "absent"], retries=0)
        old = hosts.map(model.f, range(300))
        write(model.__file__, open(model.__file__).read().replace("1", "2"))
        new = hosts.map(importlib.reload(model).f, range(300))
        print(*map(versions, zip(*zip(old, new))))
        gate.set_result(0)
        print(versions(future.result() for future in late))
    """) == "({1}, True) ({2}, True)\n({1}, True)\n"


@pytest.mark.full  # the next case reads a sent module's file too
def test_a_module_that_was_sent_is_a_real_file(box, other):
    text = "def f(): return 2\ndef own(): return open(__file__).read()\n"
    beside = "import os\ndef f(): return open(os.path.dirname(__file__) + '/../top').read()\n"
    for name in "only/lacking", "project/stale", "project/package/__init__", "project/package/in":
        box.write(f"{name}.py", text)
        if name.startswith("project"):
            box.write(other / f"{name}.py", "old")
    box.write("project/beside.py", beside)
    box.write(other / "project/beside.py", "old")
    box.write(other / "top", "the host's")
    for folder in box.tmp, other:
        box.write(folder / "project/package/data", "data")
    lines = box.python(HEAD + f"""
    import inspect
    sys.path.append(os.path.abspath("only"))
    def look(name):
        module = importlib.import_module(name)
        file = inspect.getfile(module.f)
        return module.own() == open(file).read() == inspect.getsource(module) == {text!r}
    def neighbours():
        import beside, package
        return (open(os.path.dirname(package.__file__) + "/data").read(), beside.f(),
                open(inspect.getfile(beside.f)).read() == {beside!r})
    with pvm.Executor(1, hosts="node1") as ex:
        there = ex.options(host="node1")
        print(*there.map(look, ["lacking", "stale", "package", "package.in"]))
        print(*there.submit(neighbours).result())
    """).replace(str(box.tmp), "").splitlines()
    assert lines == ["True True True True", "data the host's True"]
    assert (other / "project/stale.py").read_text() == "old"


def test_a_private_copy_hides_no_file_and_loses_none(box, other):
    writes = "import os\ndef f(): open(%s, 'w').write('result')\n"
    box.write("project/sliced.py", writes % "__file__[:-2] + 'out'")
    box.write("only/lacking.py",
              writes % "os.makedirs(os.path.dirname(__file__)) or __file__ + '1'")
    box.write("project/reader.py", "def f(): return open(__file__).read().split()[0]")
    for name in "plain", "package/__init__":
        box.write(f"project/{name}.py", "")
    for name in "sliced", "reader", "plain", "package/__init__":
        box.write(other / f"project/{name}.py", "old")
    for folder in box.tmp, other:
        box.write(folder / "project/package/data/a.csv", "")
        box.write(folder / "project/package/data/b.csv", "")
    lines = box.python(HEAD + """
    import importlib.resources, pathlib
    sys.path.append(os.path.abspath("only"))
    import lacking, package, plain, reader, sliced
    def look():
        sliced.f(), lacking.f()
        folder = pathlib.Path(plain.__file__).parent
        for name in "new", "../above", "new.tmp":
            (folder / name).write_text("result")
        os.replace(folder / "new.tmp", folder / "reader.py")
        return (reader.f(), len([*importlib.resources.files(package).rglob("*.csv")]),
                os.path.exists("project/sliced.out"), os.path.exists("only/lacking.py1"))
    with pvm.Executor(1, hosts="node1") as ex:
        print(*ex.options(host="node1").submit(look).result())
    """).splitlines()
    assert lines[-2] == "def 2 True True" and "into a private copy of" in lines[-1], lines
    second, = other.glob("project/reader.py.*")
    names = "project/new", "above", second, "project/reader.py"
    assert [(other / name).read_text() for name in names] == ["result"] * 3 + ["old"]


@only_in_full  # a further case of test_a_private_copy_hides_no_file
def test_a_file_that_a_sent_package_writes_stays_on_the_host(box, other):
    box.write("project/package/__init__.py", "open(__file__ + '.result', 'w').write('kept')")
    box.write("project/package/data", "")
    other.mkdir(parents=True, exist_ok=True)
    told = box.python(HEAD + """
    with pvm.Executor(1, hosts="node1") as ex:
        ex.options(host="node1").submit(exec, "import package", {}).result()
    """)
    kept, = [path for path in other.rglob("package/*") if path.is_file()]
    assert kept.read_text() == "kept" and told.endswith(f"/{kept.relative_to(other)}\n")


def test_code_from_before_a_save_is_not_named_after_the_saved_file(box):
    """numba would cache that code under the name and time of the file."""
    box.write("model.py", "def f(): return 1, f.__code__.co_filename")
    box.env.pop("PYTHONDONTWRITEBYTECODE", None)
    assert box.python("""
        import model
        open("model.py", "w").write("def f(): return 200, f.__code__.co_filename")
        import pvm
        with pvm.Executor(1) as ex:
            value, file = ex.submit(model.f).result()
            print(value, file == model.__file__)
    """) == "1 False\n"


def test_a_package_that_looks_above_itself_gets_a_verdict(box, monkeypatch):
    box.need_own_folders()
    box.fake_nodes()
    ways = dict(a="Path(__file__).parent.parent", b="Path(__file__).resolve().parents[1]",
                c="os.path.dirname(os.path.dirname(__file__))")
    box.write("project/package/__init__.py", "")
    box.write("project/conf", "")
    for name, way in ways.items():
        box.write(f"project/package/{name}.py",
                  f"import os\nfrom pathlib import Path\nHAS = os.path.exists(f'{{{way}}}/conf')")
    monkeypatch.chdir("project")
    monkeypatch.syspath_prepend(os.getcwd())
    for name in pvmtest.size("a", "abc"):
        with pvm.Executor(1, hosts="node1") as ex:
            future = ex.options(host="node1").submit(exec, f"import package.{name}", {})
            assert "copy_folder=True" in str(future.exception())


@only_in_full  # a further case of test_a_module_that_was_sent_is_a_real_file
def test_inspect_and_joblibs_pool_have_the_clients_text(box, other):
    need("joblib")
    box.write("project/model.py", "def f(): return 2")
    box.write(other / "project/model.py", "def f(): return 1")
    box.write(other / "script.py", "class Own: old = 1")
    assert box.python(HEAD + """
    import inspect, model
    class Own: pass
    def look():
        import joblib
        return inspect.getsource(Own), joblib.Parallel(2)([joblib.delayed(model.f)()])
    with pvm.Executor(1, hosts="node1") as ex:
        print(ex.options(host="node1").submit(look).result())
    """).splitlines()[-1] == r"('class Own: pass\n', [2])"


def test_a_module_whose_import_needs_itself_in_a_worker_is_refused(box):
    box.write("eager.py", "import pvm\ndef one(): return 1\nwith pvm.Executor(1) as ex:\n"
                          "    try: ex.submit(one).result()\n"
                          "    except KeyError as error: pass\n")
    box.write("modest.py", "import pvm\ndef one(): return N\nwith pvm.Executor(1) as ex:\n"
                           "    N = ex.submit(abs, -1).result()\n")
    refusal, result = box.python("""
    try:
        import eager
    except ImportError as error:
        print(error)
    import modest, pvm
    with pvm.Executor(1) as ex:
        print(ex.submit(modest.one).result())
    """).splitlines()
    assert "eager: its import" in refusal and "__main__" in refusal and result == "1"


def test_what_cannot_be_repeated_is_told(box):
    box.write("project/model.py", "K = 1\ndef f(): return 1\n")
    box.write("project/user.py", "from model import K\ndef get(): return K\n")
    assert box.python(HEAD + """
    import model, user
    write(model.__file__, "K = 2\\ndef f(): return 1\\n")
    importlib.reload(model).f = lambda: 3
    with pvm.Executor(1, initializer=int) as ex:
        ex.submit(user.get).result()
        importlib.reload(user)
        print(user.get(), *ex.submit(lambda: (user.get(), model.f())).result())
    """).replace(str(box.tmp), "").splitlines() == [
        "user.K is from before the change of model, and a worker has the new one; "
        "importlib.reload(user)", AGAIN % "user", "2 2 3"]


def test_editable_layouts_and_installed_versions(box, other):
    for top, version in (box.tmp, 2), (other, 1):
        for name in "flat/__init__", "elsewhere/__init__", "plugin", "linked/__init__", "linked/in":
            box.write(top / f"checkout/{name}.py", f"K = {version}")
        box.write(top / "checkout/elsewhere/data", str(version))
        for name, release in ("host", 1), ("unused", version):
            box.write(top / f"site-packages/{name}/__init__.py", "")
            box.write(top / f"site-packages/Py_{name}-{release}.0.dist-info/RECORD",
                      f"{name}/__init__.py,,")
        os.symlink(box.tmp / "checkout/linked", top / "site-packages/linked")
        box.write(top / "site-packages/sitecustomize.py", f"""
            import importlib.util, sys
            FILES = {{"flat": "flat/__init__.py", "flat.sub": "elsewhere/__init__.py",
                     "host.plugin": "plugin.py"}}
            class Finder:
                def find_spec(name, *_):
                    if name in FILES:
                        return importlib.util.spec_from_file_location(
                            name, "{box.tmp}/checkout/" + FILES[name])
            sys.meta_path.append(Finder)
        """)
    box.write(other / "project/removed.py", "")
    box.env["PYTHONPATH"] += f":{box.tmp}/site-packages"
    assert box.python(HEAD + """
    def use():
        import flat.sub
        return ([importlib.import_module(name).K
                 for name in ("flat", "flat.sub", "host.plugin", "linked", "linked.in")],
                open(flat.sub.__path__[0] + "/data").read())
    with pvm.Executor(1, hosts="node1", max_tasks_per_child=1) as ex:
        print(*[ex.options(host="node1").submit(use).result() for _ in range(2)][1])
        ex.options(host="node1").submit(exec, "import removed", {}).exception()
    """).replace(str(box.tmp), "").splitlines() == [
        "[2, 2, 2, 2, 2] 2", "node1 is left out: a call has imported /project/removed.py on node1, "
        "which your computer lacks; remove it there"]


def test_compiled_modules(box, other):
    def build(path, *words, text):
        path.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(["cc", "-shared", "-fPIC", "-o", path, box.write("source.c", text), *words],
                       check=True)

    for top, version in (box.tmp, 2), (other, 1):
        build(top / "libown.so", text=f"int library(void) {{ return {version}; }}")
        build(top / "project/fast.so", f"-DK={version}", "-I" + sysconfig.get_path("include"),
              box.tmp / "libown.so", text=EXTENSION)
        box.write(top / "project/alien/__init__.py", "")
    box.write("project/alien/fast.so", "for another processor")
    os.link(other / "project/fast.so", other / "project/alien/fast.so")
    lines = box.python(HEAD + """
    import fast
    os.remove(fast.__file__)
    open(fast.__file__, "w").write("built again")
    for name in "fast", "alien.fast":
        with pvm.Executor(1, hosts="node1") as ex:
            ex.options(host="node1").submit(lambda: importlib.import_module(name).K).exception()
    with pvm.Executor(1, hosts="node1", per_host=["fast", "alien"]) as ex:
        for name in "fast", "alien.fast":
            print(ex.options(host="node1").submit(lambda: importlib.import_module(name).K).result())
    """).replace(str(box.tmp), "").splitlines()
    assert lines[0].endswith("earlier text of fast; to run the new one, start the script again")
    first, second = (line for line in lines if line.startswith("node1 is left out: "))
    assert "fast uses /libown.so, which on node1 is not the client's" in first
    assert "build of alien.fast does not run on node1 (" in second and 'per_host="alien"' in second
    assert lines[-2:] == ["12", "11"]


def test_an_unreadable_compiled_module_does_not_pass_for_a_missing_one(box):
    path = box.tmp / "closed.so"
    path.mkdir()  # not even root can read that
    spec = importlib.util.spec_from_file_location("closed", path)
    with pytest.raises(IsADirectoryError):
        _ = _sources.Version("closed", spec, str(path)).source


# ---- hosts from one image: a file that is changed in place keeps all inodes ----

def test_an_inode_vouches_for_no_file_on_another_host(box):
    for name in "same", "newer":
        box.write("package/" + name, "1")
    listing = _modules.list_files("package")
    digests = _modules.digests_in("package", listing.files)
    os.utime(box.write("package/newer", "2"), ns=(0, listing.files["newer"][1] + 10**10))
    assert listing.equal_files("package", False, lambda _: digests) == {"same"}
    assert listing.equal_files("package", True, lambda _: digests) == {"same", "newer"}


def test_a_record_in_another_hosts_log_file_reaches_the_clients(box):
    logger, handler = logging.getLogger("cloned"), logging.FileHandler("log")
    logger.addHandler(handler)
    logger.warning("there")
    record = logger.makeRecord("cloned", logging.WARNING, "", 0, "there", (), None)
    content = _logs._fields(record), [_logs._place(handler), *_logs._proofs([handler])]
    _logs.handle(content)
    assert open("log").read() == "there\n"
    box.write("log", "the client's own\n")
    _logs.handle(content)
    logger.removeHandler(handler)
    handler.close()
    assert open("log").read() == "the client's own\nthere\n"
