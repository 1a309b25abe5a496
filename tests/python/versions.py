#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The Python package on the oldest, the newest and the free-threaded Python of conda-forge.

    PVM_TEST_BUILD=build tests/python/versions.py [FILE[::TEST]...]

Each builds a wheel, with the programs of the build folder. The oldest and the newest then swap
theirs. The newest runs most tests of this folder, at the size of `make check`. The others run those
of the extension; the oldest, which is Debian 12's too, also those of today's libraries, and the
free-threaded one those of objects' lifetimes. The environments stay in BUILD/pythons for a week.
Prints TAP.
"""
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import zipfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
import pvmtest  # noqa: E402

OF_THE_EXTENSION = ["lib", "messages"]
OF_LIBRARIES = ["libraries", "science"]
OF_LIFETIMES = ["actors", "executor", "values",
                "data::test_data_travel_once_to_each_host_and_go_with_the_last_reference",
                "data::test_a_host_without_room_says_so_and_a_killed_client_leaves_nothing"]
NOT_FOR_THE_NEWEST = [
    *OF_LIBRARIES, "cpython", "notebook", "types",  # it lacks their packages
    "packaging", "status", "temporary",  # they depend little on the interpreter
    "bare", "ship", "sshd"]  # their hosts hide the package's folder, where a wheel has the daemon
OF_THE_NEWEST = [name for path in sorted(HERE.glob("test_*.py"))
                 if (name := path.stem.removeprefix("test_")) not in NOT_FOR_THE_NEWEST]
AT_FULL_SIZE = "test_copies.py", "test_libraries.py"  # their rarer cases depend on versions
PACKAGES = ["pip", "meson-python", "cloudpickle", "numpy", "pytest", "joblib"]
KEEP_S = 7 * 24 * 3600
# Where None is mortal, each call that returns it without a reference brings its end nearer.
NONE_IS_KEPT = """import sys, pvm._core
before = sys.getrefcount(None)
for _ in range(1000):
    pvm._core.register()
assert sys.getrefcount(None) > before - 100"""


def output_of(*command, status=0, **more):
    done = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **more)
    assert done.returncode == status, done.stdout[-8000:]
    return done.stdout


def newest(package):
    """As a requirement. Left to itself, the solver may prefer an older Python."""
    found = output_of("micromamba", "search", "--override-channels", "-c", "conda-forge", package)
    version = re.search(r"(?m)^\s*Version\s+(3\.\d+)", found)
    assert version, found
    return f"{package}={version[1]}"


class Python:
    """An environment, with the wheel that it builds and the one that it has installed."""

    def __init__(self, build, name):
        self.build = build
        self.folder = build.folder / "pythons" / name
        self.program = self.folder / "bin/python"
        self.work = self.folder / "work"
        self.wheel = None
        self.env = dict(os.environ, PATH=f"{self.folder}/bin:{os.environ['PATH']}",
                        PYTHONPATH=f"{self.work}/site:{HERE.parent / 'lib'}",
                        PVM_TEST_BUILD=str(build.folder), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
                        OPENBLAS_NUM_THREADS="1")

    def run(self, *words, status=0, **variables):
        return output_of(self.program, *words, status=status, cwd=HERE,
                         env=dict(self.env, **variables))

    def create(self, requirements):
        stamp = self.folder / "made"
        if not stamp.exists() or time.time() - stamp.stat().st_mtime > KEEP_S:
            shutil.rmtree(self.folder, ignore_errors=True)
            output_of("micromamba", "create", "-qy", "-p", self.folder, "--override-channels",
                      "-c", "conda-forge", *requirements(), *PACKAGES)
            stamp.touch()
        print("# " + self.run("-VV"), end="")

    def build_wheel(self):
        """Returns its tag, without the platform."""
        shutil.rmtree(self.work, ignore_errors=True)
        options = ["-Druntime=bundled", f"-Dprebuilt={self.build.folder}", "-Dwerror=true",
                   "-Dwarning_level=3", "-Dc_args=-Wno-unused-parameter"]
        self.run("-m", "pip", "wheel", "--no-index", "--no-deps", "--no-build-isolation",
                 "--no-cache-dir", "-w", self.work, self.build.source / "python",
                 f"-Cbuild-dir={self.work}/build", *(f"-Csetup-args={o}" for o in options))
        self.wheel, = self.work.glob("*.whl")
        _, version, tag = self.wheel.stem.split("-", 2)
        with zipfile.ZipFile(self.wheel) as archive:
            assert f"Tag: {tag}" in archive.read(f"pvm-{version}.dist-info/WHEEL").decode()
        return tag.rsplit("-", 1)[0]

    def install(self, builder):
        assert builder.wheel, "there is no wheel"
        self.run("-m", "pip", "install", "--no-index", "--no-deps", "--target", self.work / "site",
                 builder.wheel)
        self.run("-c", NONE_IS_KEPT)

    def pytest(self, selection):
        is_full = pvmtest.NIGHT or selection.startswith(AT_FULL_SIZE)
        said = self.run("-m", "pytest", "-q", "-rs", "--tb=short", "-p", "no:cacheprovider",
                        selection, PVM_TEST_FULL=str(int(is_full)))
        return "".join(f"# {selection}: {line}\n"
                       for line in re.findall(r"(?m)^SKIPPED.*|^\d+ passed.*", said))

    def run_tests(self, tap, names):
        """Each file in a process of its own, as in run.py. They mostly wait."""
        selections = sys.argv[1:] or ["test_%s.py%s%s" % name.partition("::") for name in names]
        with concurrent.futures.ThreadPoolExecutor(2) as threads:
            runs = [threads.submit(self.pytest, selection) for selection in selections]
            for selection, run in zip(selections, runs):
                with tap.story(f"the {self.folder.name} Python passes {selection}"):
                    print(run.result(), end="")


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    for tool in "micromamba", "patchelf":
        if not shutil.which(tool):
            pvmtest.skip_all(f"{tool} is not installed")
    if build.is_sanitized():
        pvmtest.skip_all("the Python package needs a build without sanitizers")
    tap = pvmtest.Tap()
    old, new, free = (Python(build, name) for name in ("oldest", "newest", "free-threaded"))
    for python, requirements, tag in (
            (old, lambda: ["python=3.11", "scikit-learn", "emcee", "dask-core"], r"cp311-abi3"),
            (new, lambda: [newest("python")], r"cp311-abi3"),
            (free, lambda: [newest("python-freethreading")], r"cp(3\d+)-cp\1t")):
        with tap.story(f"the {python.folder.name} Python builds a wheel without warnings"):
            python.create(requirements)
            made = python.build_wheel()
            assert re.fullmatch(tag, made), f"its tag is {made}"
    for python, builder, names in ((old, new, OF_THE_EXTENSION + OF_LIBRARIES),
                                   (new, old, OF_THE_NEWEST),
                                   (free, free, OF_THE_EXTENSION + OF_LIFETIMES)):
        with tap.story(f"the {python.folder.name} Python takes the wheel of the "
                       f"{builder.folder.name}"):
            python.install(builder)
            python.run_tests(tap, names)
    with tap.story("the free-threaded Python turns its GIL on in silence"):
        assert free.run("-c", "import sys; print(sys._is_gil_enabled()); import pvm; "
                              "print(sys._is_gil_enabled())") == "False\nTrue\n"
    with tap.story("the import fails where the GIL is forced off"):
        assert "needs the GIL" in free.run("-c", "import pvm", status=1, PYTHON_GIL="0")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
