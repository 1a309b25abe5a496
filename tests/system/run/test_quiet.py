# SPDX-License-Identifier: BSD-3-Clause
"""A correct run prints nothing on standard error, and a warning comes once for all hosts."""
import sys

import pytest

import pvmtest

pytestmark = [pytest.mark.generic, pytest.mark.seconds(15)]

RUN = "pvm run -S north,south --no-local"


@pytest.fixture
def pair(vm, hosts):
    made = [hosts.make(name) for name in ("north", "south")]
    vm.sh("pvm add north south")
    return made


def test_a_copy_is_no_news_whatever_it_lacks(vm, pair):
    vm.sh("mkdir .git; echo 7 >factor")
    vm.write("env/pyvenv.cfg", "")
    vm.sh(f"{RUN} cat ::: factor factor", "7\n7\n", err="")


@pytest.mark.full
def test_a_copy_does_not_lack_the_run_s_own_files(vm, pair):
    for inputs in ("1", "1 2"):
        vm.sh(f"{RUN} --log run.log --results all.csv --resume-failed echo ::: {inputs}", err="")


def test_a_column_whose_name_has_a_blank_is_no_shell_code(vm):
    vm.write("table", "Sample Name,size\nann,3\n")
    run = "pvm run --csv --header : -a table echo "
    vm.sh(run + "'{Sample Name}' 'out/{Sample Name}.txt'", "ann out/ann.txt\n", err="")
    vm.sh(run + "'{Sample Name} | wc'", "ann | wc\n", err="as an argument")


def test_a_column_that_the_shell_has_split_is_refused(vm):
    vm.write("table", "Sample Name,size\nann,3\n")
    run = "pvm run --csv --header : -a table echo "
    for column in "{Sample Name}", "out/{Sample Name.}.txt":
        vm.sh(run + column + " {size}", "", status=255, err="put it in quotes")
    vm.sh(run + "{Sample Size} {size}", "{Sample Size} 3\n", err="")


def start_held(vm, north, command):
    """Returns when the job of |command| runs in a copy on north. It ends after release()."""
    child = vm.begin(command)
    pvmtest.wait_until((north.tmp / "held").exists, "the job runs")
    return child


def release(north):
    (north.tmp / "go").touch()


@pytest.mark.parametrize("is_child", [False, pytest.param(True, marks=pytest.mark.full)])
def test_an_executor_misses_only_the_results_of_runs_that_it_has_started(vm, pair, is_child):
    vm.python("import pvm")
    vm.write("other.py", """
        import pathlib, pvm
        with pvm.Executor(1, copy_folder=True) as ex:
            for host, name in ("north", "returned"), (pvm.hosts()[0].name, "local"):
                ex.options(host=host).submit(pathlib.Path(name).write_text, "1")
        pathlib.Path("summary").write_text("2")
    """)
    other = "os.system(sys.executable + ' other.py')" if is_child else "pass"
    vm.write("main.py", f"""
        import os, pathlib, pvm, sys, time
        with pvm.Executor(1, copy_folder=True) as ex:
            north = ex.options(host="north")
            north.submit(abs, 1).result()
            {other}
            pathlib.Path("{pair[0].tmp}/held").touch()
            while not os.path.exists("{pair[0].tmp}/go"):
                time.sleep(0.02)
            pathlib.Path("settings").touch()
            north.submit(abs, 2).result()
    """)
    child = start_held(vm, pair[0], f"{sys.executable} main.py")
    if not is_child:
        vm.sh(f"{sys.executable} other.py >printed", err="")
    release(pair[0])
    said = vm.end(child).err
    assert "settings" in said or is_child
    assert ("returned" in said, "local" in said) == (is_child, is_child)
    assert is_child or not ("summary" in said or "printed" in said)
