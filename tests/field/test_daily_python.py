# SPDX-License-Identifier: BSD-3-Clause
"""Import hooks of real libraries, and an interrupt in a real Jupyter kernel, beside
ProcessPoolExecutor."""
import pytest

import environment
from computers import VirtualMachine

pytestmark = [pytest.mark.full, pytest.mark.seconds(30)]

LIMIT_S = 300
STANDARD = "from concurrent.futures import ProcessPoolExecutor as Pool; place = lambda pool: pool"
HERE = "from pvm import Executor as Pool; place = lambda pool: pool"
ON_HOST = ("import functools, pvm; Pool = functools.partial(pvm.Executor, hosts='north'); "
           "place = lambda pool: pool.options(host='north')")
HOOKS = {
    "beartype": "import beartype.claw; beartype.claw.beartype_package("
                "'model', conf=beartype.BeartypeConf(violation_type=TypeError))",
    "typeguard": "import typeguard; typeguard.install_import_hook('model')"}
CHECKS = """
{hook}
{pool}
import model.early
def late(x):
    import model.late
    return model.late.twice(x)
with Pool(1) as pool:
    for function in model.early.twice, late:
        calls = [place(pool).submit(function, x) for x in (2, "a")]
        print(calls[0].result(), type(calls[1].exception()).__name__)
"""
FIRST_CELL = """
import os, random, time
from loguru import logger
def prepare():
    random.seed(1)
    logger.remove()
    logger.add("rows.log", format="{message}", buffering=1 << 16)
def draw(_):
    logger.info(random.random())
def endless(_):
    try:
        os.mkdir("begun")
        while True:
            time.sleep(0.05)
    finally:
        logger.info("finally")
def close():
    logger.remove()
pool = Pool(1, initializer=prepare)
list(pool.map(draw, range(3)))
"""
NOTEBOOK = """
import os, subprocess, threading, time
from jupyter_client.manager import start_new_kernel
kernel, client = start_new_kernel(startup_timeout=200, stderr=subprocess.DEVNULL)
def press_stop():
    while not os.path.exists("begun"):
        time.sleep(0.05)
    kernel.interrupt_kernel()
def show(message):
    print(message["content"].get("ename") or message["content"].get("text", ""), end="")
threading.Thread(target=press_stop, daemon=True).start()
for cell in ({!r}, "list(pool.map(endless, [0]))",
             "list(pool.map(draw, range(3))); pool.submit(close); pool.shutdown()"):
    client.execute_interactive(cell, output_hook=show, stop_on_error=False)
client.stop_channels()
kernel.shutdown_kernel()
print("", *open("rows.log").read().split())
"""


def output_of(vm, packages, text):
    folder = environment.folder_in(vm.build.folder)
    if absent := environment.missing(folder, packages):
        pytest.skip(f"{absent[0]} of conda-forge is not installed")
    vm.env.pop("LD_LIBRARY_PATH", None)
    vm.env["PATH"] = f"{folder}/bin:{vm.env['PATH']}"
    return vm.python(text, 0, folder / "bin/python", limit_s=LIMIT_S).out


@pytest.mark.parametrize("is_in_script", [False, True], ids=["package", "script"])
@pytest.mark.parametrize("library", HOOKS)
def test_an_import_hook_checks_the_types(vm, hosts, library, is_in_script):
    hosts.make("north")
    vm.write("model/__init__.py", "" if is_in_script else HOOKS[library])
    for name in "early", "late":
        vm.write(f"model/{name}.py", "def twice(x: int) -> int: return 2 * x")
    vm.start()
    hook = HOOKS[library] if is_in_script else ""
    wanted, *got = (output_of(vm, [library], CHECKS.format(hook=hook, pool=pool))
                    for pool in (STANDARD, HERE, ON_HOST))
    assert wanted.count("4 Type") == 2 and got == [wanted] * 2


def test_an_interrupt_in_jupyter_loses_no_row_and_repeats_no_sample(build, vm):
    packages = ["ipykernel", "loguru"]
    with VirtualMachine(build) as plain:
        wanted = output_of(plain, packages, NOTEBOOK.format(STANDARD + FIRST_CELL))
    assert wanted.startswith("KeyboardInterrupt") and len(set(wanted.split())) == 8
    told, got = output_of(vm.start(), packages, NOTEBOOK.format(HERE + FIRST_CELL)).split("\n", 1)
    assert got == wanted and told.startswith("loguru.logger cannot be pickled")
