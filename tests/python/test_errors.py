# SPDX-License-Identifier: BSD-3-Clause
"""The messages for bad input, word for word. test_job.py and test_command.py have their own."""
import contextlib
import functools
import os
import pathlib
import pickle
import re
import shutil
import sys

import numpy as np
import pytest

import fakessh
import pvm
import pvmtest
import work
from helpers import REFUSAL
from pvm._base import _launch

pytestmark = pytest.mark.newer


@contextlib.contextmanager
def refused(kind, words):
    with pytest.raises(kind) as caught:
        yield
    assert str(caught.value) == words and isinstance(caught.value, pvm.Error)


def test_no_library(box):
    if not shutil.which("patchelf"):
        pytest.skip("patchelf is not installed")
    shutil.copytree(os.path.dirname(pvm.__file__), "pvm")
    box.run(["patchelf", "--replace-needed", "libpvm3.so.3", "libpvm3.so.absent",
             "pvm/" + os.path.basename(pvm._core.__file__)])
    assert box.run([sys.executable, "-c", "import pvm"]).err.endswith(
        "ImportError: libpvm3.so.3 not found: install PVM, or the complete package by pip\n")


def test_library_of_pvm_3(box):
    os.mkdir("old")
    box.run(["cc", "-shared", "-xc", os.devnull, "-Wl,-soname,libpvm3.so.3", "-o", "old/lib.so"])
    error = box.run(["env", "LD_PRELOAD=old/lib.so", sys.executable, "-c", "import pvm"]).err
    assert "too old, such as PVM 3.4's" in error.splitlines()[-1]


def test_a_package_for_another_protocol_asks_for_pip_and_counts_as_missing_on_a_host(box):
    shutil.copytree(os.path.dirname(pvm.__file__), "pvm")
    core = pathlib.Path("pvm", os.path.basename(pvm._core.__file__))
    core.write_bytes(re.sub(rb"pvmi_protocol_\d\d", b"pvmi_protocol_00", core.read_bytes()))
    env = ["env", f"PYTHONPATH={os.getcwd()}", f"LD_LIBRARY_PATH={pvmtest.Build().lib}"]
    error = box.run([*env, sys.executable, "-c", "import pvm"]).err.splitlines()[-1]
    assert "another protocol than this package" in error and "run pip install again" in error
    done = box.run([*env, sys.executable, *_launch.python_arguments("pvm.worker", home="/absent")])
    assert _launch.lacks_package(done.out) and not done.err


def test_several_hosts_in_one_string(box):
    with pytest.raises(pvm.errors.BadParam, match="h1 h2: write a list"):
        pvm.Executor(1, hosts="h1 h2")


@pytest.mark.parametrize("value", [None, "0"])
def test_root(monkeypatch, value):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.delenv("PVM_ALLOW_ROOT")
    if value:
        monkeypatch.setenv("PVM_ALLOW_ROOT", value)
    with refused(PermissionError, "PVM does not run as root unless PVM_ALLOW_ROOT=1 is set; "
                                  "in a container that is fine"):
        pvm.Executor()


def test_options():
    with refused(ValueError, "max_workers must be greater than 0, not 0"):  # CPython's words
        pvm.Executor(max_workers=0)
    with refused(TypeError, "max_workers must be an integer, not ['node1']"):
        pvm.Executor(["node1"])
    with refused(ValueError, "retries must be at least 0, not -1"):
        pvm.Executor(retries=-1)


def test_an_open_file(ex):
    words = ("argument 'f' of fit() cannot be sent: cannot pickle '_io.TextIOWrapper'; "
             "open it inside the function")
    for mode in "w", "r":
        with open("data", mode) as file:
            with refused(TypeError, words):
                ex.submit(work.fit, 1, file)
            with refused(TypeError, words):
                list(ex.map(work.fit, [1] * 500, [None] * 400 + [file] * 100))


def test_an_item_that_kills_workers(ex):
    with pytest.raises(pvm.WorkerLost, match=r"^item 17 of fit\(\) ended its worker 3 times, last "
                       r"on h0: signal 9 at 2\d\d MiB, probably out of memory$"):
        list(ex.map(functools.partial(work.fit, mib=256), range(30)))


def test_a_misspelt_host(box):
    box.need_own_folders()
    box.wrap = fakessh.in_namespaces("n")  # without a network, no name server is asked
    outcome = box.run([sys.executable, "-c", "import pvm; pvm.Executor(hosts=['nodee1'])"])
    assert outcome.err.endswith("Error: nodee1: no such host\n")


def test_ssh_refuses(box):
    box.fake_nodes()
    box.write("node3.env", REFUSAL)
    with refused(pvm.Error,
                 'node3: ssh says "Permission denied (publickey)"; try: ssh node3 pvmd -t'):
        pvm.Executor(hosts=["node3"])


def test_another_revision_of_the_package(vm, monkeypatch):
    own = pvm._base._launch.DIALECT
    monkeypatch.setattr(pvm._base._launch, "DIALECT", "4.0.0")  # as the first revision calls itself
    with refused(pvm.Error, f"h0 has pvm {own}, this is 4.0.0; install it there or leave h0 out"):
        pvm.Executor(1)


def test_messages(vm):
    pvm.me().send(pvm.pack(np.zeros(3)))
    with refused(TypeError, "packed by type, 24 bytes: read it by m.int(), m.array(), m.str()"):
        pvm.recv().obj
    with refused(OverflowError,
                 "1099511627776 does not fit a C int; use send() for Python objects"):
        pvm.pack(2**40)
    pvm.me().send(pvm.pack(7, np.array([2**40, -1])))
    message = pvm.recv()
    assert (message.int(), message.array(2, "i8").tolist()) == (7, [2**40, -1])
    for value in [1], np.zeros(1, "f2"), np.zeros(1, np.dtype("i4").newbyteorder()):
        with pytest.raises(TypeError, match=r"use send\(\)"):
            pvm.pack(value)
    with refused(MemoryError,
                 "a mailbox entry may have 256 MiB, this has 286.1; put a file name there"):
        pvm.mailbox["large"] = np.zeros(300_000_000, "u1")


@pytest.mark.parametrize("name", ["tool", "tool.py"])
def test_program_in_path_gets_advice_that_works(vm, tmp_path, monkeypatch, name):
    (tmp_path / name).write_text("#!/bin/sh\n")
    (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    with pytest.raises(pvm.NoProgram, match="does not search PATH, so write '") as caught:
        pvm.spawn(name)
    assert len(pvm.spawn(str(caught.value).split("'")[-2])) == 1


def test_code_call_and_reason(vm):
    with pytest.raises(FileNotFoundError, match="no-such-program") as caught:
        pvm.spawn("no-such-program")
    error = pickle.loads(pickle.dumps(caught.value))
    assert (type(error), error.code, error.call) == (pvm.NoProgram, pvm.lib.PvmNoFile, "spawn")
    with pytest.raises(ValueError, match="tag"):
        pvm.me().send(1, tag=-5)


def test_the_calls_that_run_again_after_a_loss_are_named(vm, caplog):
    def crash_once():
        return pvm.attempt() > 1 or os._exit(1)
    with pvm.Executor(1) as ex:
        assert all(ex.submit(crash_once).result() for _ in range(2))
    first, others = caplog.messages
    assert first.startswith("running item 0 of crash_once() again, after the loss of a worker")
    assert others.endswith(": item 1 of crash_once()")
