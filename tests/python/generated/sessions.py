#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Plays sessions from seeds that edit, reload, patch and redefine code between their calls.

    sessions.py FIRST END HOST FOLDER [ipython]

Each call runs on the host and in this process, and both must give the same, without a warning.
FOLDER is what the host sees in the place of the current folder; it gets older copies of everything.
With `ipython` the steps are cells of a shell, whose %autoreload 2 does the patching.
"""
import importlib
import importlib.util
import logging
import os
import pathlib
import random
import sys

import pvm

LIBRARY = """\
import functools, math
K = {K}
def plain(x, extra={extra}):
    return [K, {plain}, extra, math.floor(x)]
def scaled(inner):
    @functools.wraps(inner)
    def outer(x):
        return 2 * inner(x)
    return outer
@scaled
def wrapped(x):
    return x + {wrapped}
class Base:
    def predict(self, x):
        return x
class Model(Base):
    rate = {rate}
    def predict(self, x):
        return [super().predict(x), self.rate, {predict}, self.size]
    @property
    def size(self):
        return {size}
"""
USER = """\
import {0} as lib
from {0} import Model, plain, wrapped
def use(x):
    return plain(x), wrapped(x), Model().predict(x)
"""
PARTS = "K", "extra", "plain", "wrapped", "rate", "predict", "size"
CALLS = ["lib.plain", "lib.wrapped", "lib.Model().predict", "user.use", "own", "Own().predict",
         "kept.predict", "lambda x: __import__(late).K"]
FILES = {}  # by a module's name: as the finder of an editable install has them


class Finder:
    @staticmethod
    def find_spec(name, path=None, target=None):
        return importlib.util.spec_from_file_location(name, FILES[name]) if name in FILES else None


class Session:
    def __init__(self, seed, shell):
        self.seed, self.draw, self.shell = seed, random.Random(seed), shell
        self.steps, self.count = [], 1
        self.values = dict.fromkeys(PARTS, 1)  # in the file
        layout = self.draw.choice(["module", "package", "inner", "hook", "hook inner"])
        self.name = f"lib{seed}" + ".core" * layout.endswith("inner")
        top = f"src{seed}" if layout.startswith("hook") else f"lib{seed}"
        self.path = top + {"module": ".py", "package": "/__init__.py",
                           "hook": "/__init__.py"}.get(layout, "/core.py")
        if layout.startswith("hook"):
            FILES[f"lib{seed}"] = os.path.abspath(top + "/__init__.py")
        user = USER.format(self.name)
        if shell:  # IPython 8 leaves the old function in a wrapper, of which we warn
            user = user.replace(", wrapped\n", "\n").replace("wrapped(", "lib.wrapped(")
        for folder, value in (".", 1), (sys.argv[4], 0):
            for path, text in {top + "/__init__.py": "" if "/" in self.path else None,
                               self.path: LIBRARY.format(**dict.fromkeys(PARTS, value)),
                               f"user{seed}.py": user + "use = abs" * (not value),
                               f"late{seed}.py": f"K = {value}"}.items():
                if text is not None:
                    pathlib.Path(folder, path).parent.mkdir(parents=True, exist_ok=True)
                    pathlib.Path(folder, path).write_text(text)
        importlib.invalidate_caches()
        self.run(f"import {self.name} as lib, user{seed} as user; late = 'late{seed}'")
        self.redefine()
        self.put()

    def run(self, text):
        self.steps.append(text)
        if self.shell:
            self.shell.run_cell(text + "\npass").raise_error()
        else:
            exec(text, globals())

    def edit(self, with_part=None):
        """Under %autoreload the next cell loads it."""
        self.count += 1
        parts = self.draw.sample(PARTS, self.draw.choice([1, 1, 2, 7]))
        parts += [with_part] if with_part else []
        self.values |= dict.fromkeys(parts, self.count)
        self.steps.append(f"# edit {parts}")
        changed_s = os.stat(self.path).st_mtime + 2  # a .pyc tells only whole seconds apart
        pathlib.Path(self.path).write_text(LIBRARY.format(**self.values))
        os.utime(self.path, (changed_s, changed_s))

    def reload(self):
        self.edit()
        self.run("import importlib; importlib.reload(lib); importlib.reload(user)")

    def patch(self):
        """Takes the file in, without an import."""
        self.edit(with_part="plain")  # only %autoreload says that it has read another default
        self.run(f"""\
new = {{}}; exec(compile(open({self.path!r}).read(), lib.__file__, "exec"), new)
for path in "plain", "wrapped.__wrapped__", "Model.predict", "Model.size.fget":
    old, fresh = eval(path, vars(lib)), eval(path, new)
    old.__code__, old.__defaults__ = fresh.__code__, fresh.__defaults__
lib.K, lib.Model.rate = new["K"], new["Model"].rate
new["Model"].predict = new["Model"].size = fresh = None; new.clear()""")
        self.call()  # a further edit before any call would hide this text, which gives a warning

    def redefine(self):
        self.count += 1
        self.run(f"def own(x): return {self.count}, lib.plain(x)\n"
                 f"class Own:\n    def predict(self, x): return {self.count}, own(x)")

    def put(self):
        self.run(f"kept = {self.draw.choice(['Own', 'lib.Model'])}(); reference = ex.put(kept)")

    def lose_worker(self):
        self.run("ex.options(retries=0).submit(os._exit, 1).exception()")

    def call(self):
        if self.chance(25):
            self.run("here = kept.predict(3)\n"
                     "there = ex.submit(lambda it: it.predict(3), reference).result()")
        else:
            call = self.draw.choice(CALLS)
            self.run(f"there, here = ex.submit({call}, 3).result(), ({call})(3)")
        assert globals()["here"] == globals()["there"], (globals()["here"], globals()["there"])

    def chance(self, percent):
        return self.draw.random() * 100 < percent

    def play(self):
        changes = ([self.edit] * 4 if self.shell else
                   [self.edit, self.reload, self.patch, self.patch])
        for _ in range(self.draw.randrange(3, 8)):
            for change in self.draw.choices([*changes, self.redefine, self.put],
                                            k=self.draw.choice([0, 1, 1, 2])):
                change()
            if self.chance(3):
                self.lose_worker()
            for _ in range(3):
                self.call()


def make_shell():
    from IPython.core.interactiveshell import InteractiveShell
    shell = InteractiveShell.instance(user_module=sys.modules["__main__"])
    shell.run_cell("%load_ext autoreload\n%autoreload 2").raise_error()
    return shell


def main(first, end, host, _, *ipython):
    global ex
    shell, warnings = make_shell() if ipython else None, []
    logging.getLogger("pvm").addFilter(warnings.append)
    sys.path.insert(0, os.getcwd())
    sys.meta_path.append(Finder)
    with pvm.Executor(1, hosts=host) as executor:
        ex = executor.options(host=host)
        for seed in range(int(first), int(end)):
            session = Session(seed, shell)
            try:
                session.play()
                told = [record.getMessage() for record in warnings]
                assert all(text.endswith("it holds your home") for text in told), told
            except Exception:
                print(f"seed {seed}:", *session.steps, sep="\n", file=sys.stderr)
                raise


if __name__ == "__main__":
    main(*sys.argv[1:])
