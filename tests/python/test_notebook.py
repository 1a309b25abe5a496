# SPDX-License-Identifier: BSD-3-Clause
"""A notebook in a real kernel."""
import concurrent.futures
import os
import signal

import pytest

import work
from helpers import need
from pvmtest import wait_until

pytestmark = pytest.mark.full

CELLS = {
    "start": "import os, time, pvm, work\nex = pvm.Executor(2)\nwork.hold('kernel', '.')",
    "map": "def fit(x):\n    print('fitting', x)\n    return 12 // x\n"
           "list(ex.map(fit, [1, 2, 3], progress=True))",
    "error": "ex.submit(fit, 0).result()",
    "interrupt": "list(ex.map(work.hold, ['endless'] * 9))",
    "grow": "def where(i):\n    work.hold('mapping', '.')\n    return work.host_after(0.01)\n"
            "any(host != pvm.me().host for host in ex.map(where, range(10**9)))",
    "hosts": "pvm.hosts()",
    "halt": "ex.submit(work.hold, 'last').result()",
    "again": "with pvm.Executor(1) as ex:\n    print(ex.submit(abs, -5).result())",
}


def play_user(box):
    wait_until(lambda: len(work.runs("endless")) == 2, "both workers are busy", 180)
    os.killpg(work.runs("kernel")[0], signal.SIGINT)  # as Jupyter interrupts
    box.await_file("mapping")
    box.add("local")
    box.await_file("last")
    box.console("halt")


def test_notebook(box):
    nbclient, nbformat, _ = map(need, ["nbclient", "nbformat", "ipykernel"])
    box.write("work.py", open(work.__file__).read())
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, CELLS.values())))
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        user = thread.submit(play_user, box)
        nbclient.NotebookClient(notebook, timeout=180, allow_errors=True).execute()
        user.result()
    shown = {name: str(cell.outputs) for name, cell in zip(CELLS, notebook.cells)}
    for name, texts in {
            "map": ["fitting 1", "fitting 3", r"\rfit: 3/3 done", "[12, 6, 4]"],
            "error": ["ZeroDivisionError", "in task t", "return 12 // x"],
            "interrupt": ["KeyboardInterrupt"], "grow": ["'True'"], "halt": ["MachineHalted"],
            "hosts": ["<table><tr><th>name</th>", "-1</td>"], "again": [r"'5\n'"]}.items():
        assert all(text in shown[name] for text in texts), shown[name]
    assert len(work.runs("endless")) == 2
