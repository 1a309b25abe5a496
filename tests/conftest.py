# SPDX-License-Identifier: BSD-3-Clause
"""The fixtures `build`, `vm` and `hosts`. README.md shows their use, and lib/computers.py has their
methods. `ours` and `original` are the two sides of lib/sides.py."""
import gc
import pathlib
import signal
import sys

import pytest

import fakessh
import pvmtest
from computers import Hosts, VirtualMachine

# The asserts of the tests' other modules show their values too. Those of python/ travel to workers.
TESTS = pathlib.Path(__file__).parent
# Each name slows every import down, so only those with an assert are listed.
pytest.register_assert_rewrite(*(
    path.stem for pattern in ("*/*.py", "system/*/*.py") for path in TESTS.glob(pattern)
    if not path.stem.startswith("test_") and path.stem not in sys.modules and
    path.parent.name != "python" and b"assert " in path.read_bytes()))
gc.disable()  # while the tests are read


def pytest_configure(config):
    option = config.option
    if not (option.file_or_dir or option.markexpr or option.keyword):
        option.markexpr = "not night" if pvmtest.FULL else "not night and not full"
    for number in signal.SIGHUP, signal.SIGTERM:
        if signal.getsignal(number) == signal.SIG_DFL:
            signal.signal(number, signal.default_int_handler)  # so that the fixtures clean up


def pytest_collection_finish():
    gc.freeze()  # the imported objects stay, so no collection need look at them
    gc.enable()


@pytest.fixture(scope="session")
def build():
    found = pvmtest.Build()
    if found.missing():
        pytest.exit(f"{found.folder}: {found.missing()}; PVM_TEST_BUILD names a build directory")
    return found


@pytest.fixture
def vm(build, request):
    """The user's computer, with a virtual machine of its own that is not yet started."""
    with VirtualMachine(build, is_calm=not request.node.get_closest_marker("faults")) as machine:
        yield machine


@pytest.fixture
def hosts(vm):
    """Makes hosts that `vm` reaches by ssh, and that share no folder with it."""
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    return Hosts(vm)


@pytest.fixture(scope="session")
def compiled(tmp_path_factory):
    """The folder for the programs of both sides."""
    return pvmtest.setting("CACHE", "") or tmp_path_factory.mktemp("programs")


@pytest.fixture(scope="session")
def ours(compiled):
    import sides
    return sides.ours(compiled)


@pytest.fixture(scope="session")
def original(compiled):
    import sides
    return sides.original(compiled) or pytest.skip("the original PVM is not installed")
