# SPDX-License-Identifier: BSD-3-Clause
"""The Python package on the oldest, the newest and the free-threaded Python of conda-forge.

Each builds a wheel, with the programs of the build folder. The oldest and the newest then swap
theirs. With that wheel each runs the tests of the extension and of the public names; the oldest
also those of today's libraries, and the free-threaded one those of objects' lifetimes. In
`make night` the oldest and the newest also run each file of any suite that uses the package, with
the build's package and at the full size.
The environments stay in BUILD/pythons for a week.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import warnings
import zipfile

import pytest

import pvmtest

pytestmark = pytest.mark.seconds(1000)

TESTS = pathlib.Path(__file__).resolve().parents[1] / "python"
OF_THE_EXTENSION = ["lib", "messages", "public_names"]
OF_LIBRARIES = ["libraries", "science"]
OF_LIFETIMES = ["actors", "executor", "values",
                "data::test_data_travel_once_to_each_host_and_go_with_the_last_reference",
                "data::test_a_host_without_room_says_so_and_a_killed_client_leaves_nothing"]
SUITES = "anywhere", "everyday", "field", "python", "system"  # the others bring their own Python
USE = re.compile(r"\bimport (\w+, )*pvm\b|\bfrom pvm[ .]|-m\W+pvm\b|\.python\(|\bpvm\.Executor")
CASES = {"oldest": OF_THE_EXTENSION + OF_LIBRARIES, "newest": OF_THE_EXTENSION,
         "free-threaded": OF_THE_EXTENSION + OF_LIFETIMES}
PACKAGES = ["pip", "meson-python", "cloudpickle", "numpy", "pytest", "joblib"]
LIBRARIES = ["scikit-learn", "emcee", "dask-core", "pandas", "ipykernel", "nbclient"]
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


def with_libraries(python):
    """|python| and those of LIBRARIES that are built for it. A new Python lacks some for months."""
    def is_built(library):
        return not subprocess.call(["micromamba", "create", "--dry-run", "-qy", "-n", "trial",
                                    "--override-channels", "-c", "conda-forge", python, library],
                                   stdin=subprocess.DEVNULL)

    built = list(filter(is_built, LIBRARIES))
    for library in sorted({*LIBRARIES} - {*built}):
        warnings.warn(f"conda-forge has no {library} for {python}, so its cases are skipped")
    return [python, *built]


def users_of_the_package():
    """The titles of the tests that use it themselves, or through a module beside them."""
    for path in sorted(path for suite in SUITES
                       for path in (TESTS.parent / suite).rglob("test_*.py")):
        names = re.findall(r"(?m)^(?:from|import) (\w+)", path.read_text())
        files = [path, *(path.with_name(name + ".py") for name in names)]
        if any(USE.search(file.read_text()) for file in files if file.exists()):
            yield f"{path.parent.relative_to(TESTS.parent)}/{path.stem.removeprefix('test_')}"


class Python:
    """An environment, with the wheel that it builds and the one that it has installed."""

    def __init__(self, build, name):
        self.build = build
        self.folder = build.folder / "pythons" / name
        self.program = self.folder / "bin/python"
        self.work = self.folder / "work"
        self.wheel = None
        self.env = dict(os.environ, PATH=f"{self.folder}/bin:{os.environ['PATH']}",
                        PYTHONPATH=f"{self.work}/site", PVM_TEST_PACKAGE=f"{self.work}/site",
                        PVM_TEST_BUILD=str(build.folder), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")

    def run(self, *words, status=0, **variables):
        return output_of(self.program, *words, status=status, cwd=TESTS,
                         env=dict(self.env, **variables))

    def create(self, requirements):
        stamp = self.folder / "made"
        if not stamp.exists() or time.time() - stamp.stat().st_mtime > KEEP_S:
            shutil.rmtree(self.folder, ignore_errors=True)
            output_of("micromamba", "create", "-qy", "-p", self.folder, "--override-channels",
                      "-c", "conda-forge", *requirements(), *PACKAGES)
            stamp.touch()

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
        self.run("-m", "pip", "install", "--no-index", "--no-deps", "--target", self.work / "site",
                 builder.wheel)
        self.run("-c", NONE_IS_KEPT)


@pytest.fixture(scope="module")
def pythons(build):
    """Each has built a wheel without warnings, and has installed one."""
    for tool in "micromamba", "patchelf":
        if not shutil.which(tool):
            pytest.skip(f"{tool} is not installed")
    if build.is_sanitized():
        pytest.skip("the Python package needs a build without sanitizers")
    old, new, free = (Python(build, name) for name in CASES)
    for python, requirements, tag in (
            (old, lambda: ["python=3.11", *LIBRARIES], r"cp311-abi3"),
            (new, lambda: with_libraries(newest("python")), r"cp311-abi3"),
            (free, lambda: [newest("python-freethreading")], r"cp(3\d+)-cp\1t")):
        python.create(requirements)
        assert re.fullmatch(tag, python.build_wheel())
    for python, builder in (old, new), (new, old), (free, free):
        python.install(builder)
    return dict(zip(CASES, (old, new, free)))


@pytest.mark.parametrize("python, name", [(key, name) for key in CASES for name in CASES[key]])
def test_it_passes(pythons, python, name):
    selection = "test_%s.py%s%s" % name.partition("::")
    is_full = pvmtest.NIGHT or selection == "test_libraries.py"  # rare cases depend on versions
    said = pythons[python].run("-m", "pytest", "-qrs", selection, PVM_TEST_FULL=str(int(is_full)))
    for line in re.findall(r"(?m)^SKIPPED.*", said):
        warnings.warn(line)  # so that it stands in the log


# On Debian 12, the parts `tests` and `field` have the oldest.
@pytest.mark.night
@pytest.mark.parametrize("name", ["oldest", "newest"] if sys.version_info[1] > 11 else ["newest"])
def test_each_user_of_the_package_passes(build, pythons, name):
    python = pythons[name]
    # The runner reads the list of tests from this folder, and writes its logs there.
    (python.work / "meson-info").symlink_to(build.folder / "meson-info")
    output_of(build.source / "tools/check.py", python.work, "--all", *users_of_the_package(),
              env=dict(os.environ, PVM_TEST_PYTHON=str(python.program)))


def test_the_free_threaded_python_turns_its_gil_on_in_silence(pythons):
    line = "import sys; print(sys._is_gil_enabled()); import pvm; print(sys._is_gil_enabled())"
    assert pythons["free-threaded"].run("-c", line) == "False\nTrue\n"


def test_the_import_fails_where_the_gil_is_forced_off(pythons):
    said = pythons["free-threaded"].run("-c", "import pvm", status=1, PYTHON_GIL="0")
    assert "needs the GIL" in said
