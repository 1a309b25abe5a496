# SPDX-License-Identifier: BSD-3-Clause
"""A worker imports as the program would: rewritten modules, import hooks and modules' objects."""
import pytest

pytestmark = pytest.mark.newer

HEAD = """
    import importlib, logging, os, pathlib, sys, pvm.executor
    logging.basicConfig(stream=sys.stdout, format="%(message)s")
    pvm._serialize._saves.READ_S = 0
    def rate():
        import params
        return params.RATE
    def save(value):  # a new worker may be importing it
        pathlib.Path("saved").write_text(f"RATE = {value}")
        os.replace("saved", "params.py")
"""
HOOKS = """
    import sys
    from importlib.machinery import FileFinder, PathFinder, SourceFileLoader
    class Loader(SourceFileLoader):
        def get_code(self, name):
            return compile(self.get_data(self.path) + b"\\nK += 100", self.path, "exec")
    class Finder:
        def __init__(self, start): self.start = start
        def find_spec(self, name, path, target=None):
            if name.startswith(self.start) and (spec := PathFinder.find_spec(name, path, target)):
                spec.loader = Loader(spec.loader.name, spec.loader.path)
                return spec
    def on_path(folders):
        def hook(folder):
            if folder not in folders:
                raise ImportError
            return FileFinder(folder, (Loader, [".py"]))
        sys.path_hooks.insert(-1, hook)
        sys.path_importer_cache.clear()
"""
OLD = "params.py has changed, but calls keep the earlier text of params"


@pytest.mark.parametrize("initializer", ["None", pytest.param("rate", marks=pytest.mark.full)])
def test_a_sweep_in_new_processes_gets_each_text(vm, initializer):
    told = vm.python(HEAD + f"""
    save(0)
    with pvm.Executor(1, initializer={initializer}, max_tasks_per_child=1) as ex:
        print([save(value) or ex.submit(rate).result() for value in (1, 2, 1)])
    """)
    assert told.endswith("[1, 2, 1]\n") and told.count("params.py was saved") == 1
    assert OLD not in told


@pytest.mark.parametrize("before, options", [
    ("", ""), ("import params", "max_tasks_per_child=2"),
    pytest.param("", "job='j', max_tasks_per_child=1", marks=pytest.mark.full)])
def test_an_older_text_is_named_once(vm, before, options):
    told = vm.python(HEAD + f"""
    save(1); {before}
    with pvm.Executor(1, {options}) as ex:
        print([save(value) or ex.submit(rate).result() for value in (1, 20, 300)])
    """).splitlines()
    assert len(told) == 2 and OLD in told[0] and told[1] == "[1, 1, 1]"


def test_a_call_imports_anew_what_it_has_written(vm):
    assert vm.python(HEAD + """
    from random import random  # its generator is each worker's own, and needs no warning
    def run(value):
        save(value + int(random()))
        sys.modules.pop("params", None)
        importlib.invalidate_caches()
        return rate()
    save(1)
    with pvm.Executor(1) as ex:
        print(*ex.map(run, [1, 2, 3]))
    """) == "1 2 3\n"


def test_hooks_load_the_clients_text_on_a_host_with_an_old_one(box):
    box.use_own_directory("node1")
    box.write("hooks.py", HOOKS)
    for folder, value in (box.tmp, 2), (box.view_of("node1", ""), 1):
        box.write(folder / "by_path/__init__.py", "import hooks; hooks.on_path(__path__)")
        box.write(folder / "by_finder/__init__.py",
                  "import hooks, sys; sys.meta_path.insert(0, hooks.Finder('by_finder.'))")
        for name in "by_path/core", "by_finder/core", "by_script", "by_main", "plain":
            box.write(folder / f"{name}.py", f"K = {value}")
    lines = box.python(HEAD + """
    import hooks
    sys.meta_path[:0] = hooks.Finder("by_script"), hooks.Finder("by_main")
    import by_script, by_main
    class Own(hooks.Loader): pass
    by_main.__spec__.loader.__class__ = Own
    def load(*names): return [importlib.import_module(name).K for name in names]
    with pvm.Executor(1, hosts="node1") as executor:
        ex = executor.options(host="node1")
        print(ex.submit(load, "by_path.core", "by_finder.core", "by_script", "plain").result())
        print(ex.submit(load, "by_main").exception())
        pathlib.Path("by_script.py").write_text("K = 3")
        importlib.reload(by_script)
        pvm._sources.imports.doubt()
        print(ex.submit(load, "by_script").result())
        save(1)
        ex.submit(lambda: save(2) or rate()).exception()
    """).splitlines()
    assert len(lines) == 4 and (lines[0], lines[2]) == ("[102, 102, 102, 2]", "[103]"), lines
    assert lines[1].startswith("the client imports by_main through __main__.Own, but a worker")
    assert "params.py was written on node1, but calls there would import the client's" in lines[3]


def test_an_object_that_pickle_refuses_goes_by_its_name(vm):
    text = """
        import threading
        class Guarded:
            def __init__(self): self.lock, self.level = threading.Lock(), 1
            def get(self): return self.level
        one, table, late = Guarded(), {"lock": threading.Lock()}, None
        file = open("/dev/null", "w")
    """
    vm.write("site-packages/library.py", text)
    vm.write("own.py", text)
    vm.env["PYTHONPATH"] += f":{vm.tmp}/site-packages"
    lines = vm.python(HEAD + """
    import library, multiprocessing, own
    from library import one
    from own import file, table
    late = own.late = own.Guarded()
    queue = own.queue = multiprocessing.SimpleQueue()
    inside, get = [own.one], one.get
    def same(it): return it is one is library.one and table is own.table and inside[0] is own.one
    with pvm.Executor(1) as ex:
        print(ex.submit(same, one).result(), ex.submit(lambda: get()).result())
        for call in [lambda: late], [lambda: queue], [lambda: file], [id, own.one]:
            try:
                ex.submit(*call).result()
            except TypeError as error:
                print(str(error).partition(" cannot")[0])
    """).splitlines()
    assert lines[0].startswith("library.one cannot be pickled, so each")
    assert lines[1:] == ["True 1", "own.late", "the variable 'queue' that <lambda>() uses",
                         "the variable 'file' that <lambda>() uses", "argument 'obj' of id()"]


def test_such_an_object_gets_the_changes_of_the_script(vm):
    vm.write("own.py", """
        import os, queue, threading
        class Slim:
            __slots__ = "lock", "size"
            def __init__(self): self.lock, self.size = threading.RLock(), 1
        class Settings:
            def __init__(self):
                self.lock, self.scale, self.old, self.mode = threading.Lock(), 1, 1, 1
                self.inner = {"slim": Slim(), "rows": [threading.Lock(), 1], "top": self}
                self.queue, self.model, self.pid = queue.Queue(), None, os.getpid()
            def show(self):
                return (self.scale, hasattr(self, "old"), self.inner["slim"].size,
                        self.inner["rows"][1:], self.queue.maxsize, self.shape(1))
        settings = Settings()
        def start(): settings.mode = "the worker's"
    """)
    assert "the import gives own.settings.pid another value" in vm.python(HEAD + """
    import own, threading
    from own import settings
    def load(): settings.model = own.Slim()
    settings.shape = lambda x: x * settings.scale
    with pvm.Executor(1, initializer=own.start) as ex:
        for value in 1, 2, 1:
            settings.scale = settings.inner["slim"].size = settings.queue.maxsize = value
            settings.inner["rows"][1:] = [value] * value
            assert ex.submit(lambda: settings.show()).result() == settings.show()
            vars(settings).pop("old", None)
        assert ex.submit(lambda: settings is own.settings and settings.mode).result() != 1
        assert ex.submit(lambda: settings.pid == own.os.getpid()).result()
        load()
        assert "changed own.settings.model" in str(ex.submit(lambda: settings.scale).exception())
    with pvm.Executor(1, initializer=load) as ex:
        assert ex.submit(lambda: settings.model.size).result() == 1
    """)


@pytest.mark.full
def test_a_change_that_is_not_repeated_is_named(vm):
    vm.write("own.py", """
        import random, threading
        class Box:
            rate, limits, guard = 1, {"size": 1}, threading.Lock()
            def __init__(self, part): self.lock, self.part = threading.Lock(), part
        plain, direct, nested = Box(1), Box(random.Random(0)), Box({"noise": [random.Random(0)]})
    """)
    told = vm.python(HEAD + """
    from own import Box, direct, nested, plain
    def prepare(): type(plain).rate = 2
    prepare(), direct.part.seed(1), nested.part["noise"][0].seed(1)
    with pvm.Executor(1, initializer=prepare) as ex:
        assert ex.submit(lambda: direct.rate + nested.rate).result() == 4
        plain.limits["size"] = plain.part = 2
        assert ex.submit(lambda: plain.part + plain.limits["size"]).result() == 4
    """)
    assert sorted(line.split()[0] for line in told.splitlines()) == ["own.direct", "own.nested"]


@pytest.mark.full
def test_its_private_parts_are_right_or_refused(vm):
    vm.write("own.py", """
        import sqlite3, threading
        class Box:
            def __init__(self):
                self.lock, self.link, self._inner, self.size = threading.Lock(), None, None, 1
                self._is_open, self._is_exact, self._rate = False, False, 1
            def ask(self):
                self.link = self.link or sqlite3.connect(":memory:")
                return self.link.execute("select 1").fetchall()
            def open(self):
                self._is_open = self._is_open or bool(self.ask())
        lazy, opened, outer = Box(), Box(), Box()
    """)
    vm.python(HEAD + """
    from own import Box, lazy, opened, outer
    lazy.ask(), opened.open()
    opened._rate, opened._is_exact, outer._inner = 2, True, Box()
    with pvm.Executor(1, initializer=lambda: opened.open()) as ex:
        assert ex.submit(lambda: opened.link and opened._is_exact and opened._rate).result() == 2
        del lazy.size
        assert ex.submit(lambda: lazy.ask() and not hasattr(lazy, "size")).result()
        lazy.size = 1
        assert ex.submit(lambda: lazy.size).result() == 1
        assert "changed own.outer._inner" in str(ex.submit(lambda: outer.size).exception())
    """)


@pytest.mark.full
def test_a_flag_does_not_keep_the_initializer_from_connecting(vm):
    vm.write("own.py", """
        import sqlite3, threading
        class Base:
            def __init__(self):
                self.lock, self.link = threading.Lock(), None
                self.is_open = self.is_exact = False
            def ask(self):
                if not self.is_open:
                    self.link, self.is_open = sqlite3.connect(":memory:"), True
                return self.link.execute("select ?", [self.is_exact]).fetchone()[0]
        base = Base()
    """)
    told = vm.python(HEAD + """
    from own import base
    def ask(): return base.ask()
    def outcome(initializer):
        try:
            with pvm.Executor(1, initializer=initializer) as ex:
                return str(ex.submit(ask).result())
        except Exception as error:
            return str(error)
    ask()
    assert "'NoneType' object has no attribute 'execute'" in outcome(None)
    assert outcome(ask) == "0"
    base.is_exact = True
    assert outcome(lambda: setattr(base, "is_exact", True) or ask()) == "1"
    print("then")
    assert outcome(ask) == "1"
    """).splitlines()
    assert told[0].startswith("own.base cannot be pickled, so each worker") and told[1:] == ["then"]


def test_a_connection_of_the_script_is_left_for_the_worker_to_open(vm):
    vm.write("own.py", """
        import functools, sqlite3
        class Client:
            def __init__(self): self.link = sqlite3.connect(":memory:")
        class Store:
            def __init__(self):
                self.link = self._link = self.client = None
                self.links, self.is_open, self._is_open, self._count = {}, False, False, 0
                self.is_exact, self.output = False, "memory"
            @functools.cached_property
            def cached(self): return Client().link
            def ask(self):
                if self.link is None:
                    self.link = self._link = self.links["main"] = Client().link
                    self.client, self.is_open, self._is_open = Client(), True, True
                self._count += 1
                return [link.execute("select ?", [self._count + 10 * self.is_exact]).fetchone()[0]
                        for link in (self.links["main"], self.client.link, self.cached)]
        store = Store()
    """)
    told = vm.python(HEAD + """
    from own import Client, store
    store.ask()
    store.is_exact = True
    with pvm.Executor(1) as ex:
        assert ex.submit(lambda: store.ask()).result() == [12] * 3
        store.output = Client().link
        assert "changed own.store.output" in str(ex.submit(lambda: store.ask()).exception())
    """)
    assert told.startswith("own.store cannot be pickled") and told.count("\n") == 1


@pytest.mark.full
def test_so_does_an_object_whose_pickle_is_of_no_use(vm):
    vm.write("own.py", """
        import ctypes
        class Options:
            def __init__(self): self.values = {"rate": 3}
            def __getattr__(self, name): return self.values[name]
            def __reduce__(self): return object.__new__, (Options,), vars(self)
        options, system = Options(), ctypes.CDLL(None)
    """)
    warning, _, result = vm.python(HEAD + """
    from own import options, system
    with pvm.Executor(1) as ex:
        print(ex.submit(lambda: system.labs(options.rate)).result())
        options.values["rate"] = 4
        assert ex.submit(lambda: options.rate).result() == 4
    """).splitlines()
    assert warning.startswith("own.options cannot be unpickled (RecursionError") and result == "3"
