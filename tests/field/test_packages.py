# SPDX-License-Identifier: BSD-3-Clause
"""Python's packages do the same in a worker of PVM, here and on another host, as in one of
ProcessPoolExecutor or loky. The work is defined once in the script and once in a module."""
import os
import textwrap

import pytest

import environment
import judge
import sites
from computers import VirtualMachine
from package_cases import CASES

pytestmark = [pytest.mark.full, pytest.mark.seconds(30)]

LIMIT_S = 300
LONG_AGO = 1_600_000_000
MAIN = """
import os, subprocess, study
{pool}
with pool:
    for function in study.work, work:
        for place in places:
            value = place.submit(function).result()
            print(type(value).__module__, type(value).__qualname__, repr(({shown})))
        {between}
    if "share" in globals():
        print(repr(share(pool, backend)))
"""
STANDARD = """
from {} import ProcessPoolExecutor
pool = ProcessPoolExecutor(1)
places, backend = [pool, pool], "loky"
"""
OURS = """
import pvm
pool = pvm.Executor(2, hosts=["north"], {})
places, backend = [pool.options(host=host) for host in ("h0", "north")], "pvm"
"""
CLEANING = f"subprocess.check_call(['{sites.CLEANER}', str(place.submit(os.getpid).result())])"
ACCEPTED = [judge.Accepted("reference/pvm-python.7.md",
                           "a worker uses the object that its own import has made, and one warning",
                           said="loguru.logger cannot be pickled, so each worker uses its own.*"),
            judge.Accepted("reference/pvm-python.7.md", "numba keeps no cache for a function of "
                           "the script", files="__pycache__/main.*.nb[ci]")]


def result_of(vm, case, pool, between=""):
    text = textwrap.dedent(case.text)
    os.utime(vm.write("study.py", text), (LONG_AGO, LONG_AGO))
    if "pvm.Executor" in pool and "joblib" in text:
        pool += "import pvm.joblib\n"
    for name in "LC_ALL", "LD_LIBRARY_PATH":
        vm.env.pop(name, None)
    vm.env.update(LANG="C.UTF-8", TZ="UTC", PYTHONHASHSEED="0")
    done = vm.python(text + MAIN.format(pool=pool, between=between, shown=case.shown), None,
                     environment.folder_in(vm.build.folder) / "bin/python", limit_s=LIMIT_S)
    (vm.folder / "main.py").unlink()
    return judge.Result(done.status, done.out, done.err, judge.tree_of(vm.folder, "__pycache__/*"))


@pytest.mark.full
@pytest.mark.parametrize("case", CASES, ids=lambda case: case.conda.split()[0])
def test_package(build, vm, hosts, case):
    if absent := environment.missing(environment.folder_in(build.folder), case.conda.split()):
        pytest.skip(f"{absent[0]} of conda-forge is not installed")
    with VirtualMachine(build) as plain:
        wanted = result_of(plain, case, STANDARD.format(case.oracle))
    assert wanted.status == 0 and wanted.out.startswith(case.kind), wanted.err or wanted.out
    traits = sites.drawn(case.conda.split()[0])
    sites.make(hosts, "north", traits)
    got = result_of(vm.start(), case, OURS.format(case.options),
                    CLEANING * (sites.cleaner in traits))
    if found := judge.differences(wanted, got, ACCEPTED):
        pytest.fail("\n".join(found[:40]), pytrace=False)
