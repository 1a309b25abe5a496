# SPDX-License-Identifier: BSD-3-Clause
"""A correct run prints nothing on standard error, and a warning comes once for all hosts."""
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
