# SPDX-License-Identifier: BSD-3-Clause
"""Programs that store absolute paths give with --same-path what they give on one computer.

Both runs have one path, so files with paths in them are compared too. The host has an old state of
the project at that path, which must stay as it is."""
import pathlib
import shlex
import shutil

import pytest

import environment
import fakessh
import judge
import pvmtest
import sites
from test_tools import require
from tool_cases import ALWAYS, Case

pytestmark = [pytest.mark.full, pytest.mark.seconds(30)]

SOURCE = r"""cat >sim.c <<'END'
#include <stdio.h>
int main(int argc, char **argv)
{
    if (argc > 1)
        puts(argv[1]);
    return puts("old") < 0;
}
END
"""
EDIT = "sed -i s/old/new/ sim.c"
# Each project is configured here, built or run there, and then used here again.
TOOLS = [
    Case("meson", "meson ninja:ninja-build cc:gcc", SOURCE + """
         printf '%s\\n' "project('sim', 'c')" "executable('sim', 'sim.c', install: true)" \
           >meson.build; CC=cc meson setup --prefix $PWD/usr b
         mkdir quiet; echo 'raise ImportError' >quiet/tqdm.py  # its progress bar prints a rate""",
         "PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$PWD/quiet meson install -C b >/dev/null && "
         "usr/bin/sim a && usr/bin/two", "",
         EDIT + """; echo "executable('two', 'sim.c', install: true)" >>meson.build""",
         "b/.ninja_* b/meson-logs/meson-log.txt b/meson-private/*.dat*", "ninja -C b; b/two"),
    Case("autotools", "autoreconf:autoconf automake make cc:gcc", SOURCE + """
         printf '%s\\n' 'AC_INIT(sim, 1)' 'AM_INIT_AUTOMAKE(foreign)' AC_PROG_CC \
           'AC_CONFIG_FILES(Makefile)' AC_OUTPUT >configure.ac
         echo 'bin_PROGRAMS = sim' >Makefile.am; autoreconf -i
         top=$PWD; mkdir b; cd b; $top/configure --prefix $top/usr""",
         "make -C b install && usr/bin/sim a", "", EDIT, "", "make -C b; b/sim"),
    Case("gcov", "gcov:gcc", SOURCE + "cc --coverage $PWD/sim.c -o sim",
         "./sim a && ./sim && gcov sim.c", "", "./sim", "", "gcov -t sim.c"),
]
WAYS = {"run": "pvm run --same-path --no-local -S north --once %s",
        "np": "pvm --same-path --no-local -S north -np 1 bash -c %s"}
ACCEPTED = ALWAYS

MAIN = """
import concurrent.futures, multiprocessing, sys, dask, numpy, pandas, pvm, xarray
import dask.array, dask.dataframe

def make(factor):
    values = numpy.arange(24.0).reshape(6, 4) * factor
    xarray.Dataset({"t": (("x", "y"), values)}).to_netcdf("field.nc")
    for number, part in enumerate(values):
        pandas.DataFrame({"v": part}).to_csv(f"part{number}.csv")

def compute(pool):
    with dask.config.set(scheduler=pool):
        print(float(xarray.open_dataset("field.nc", chunks={"x": 2}).t.sum()))
        print(dask.dataframe.read_csv("part*.csv").v.sum().compute())
        (dask.array.arange(12, chunks=3) ** 2).to_zarr("squares.zarr")

if __name__ == "__main__":
    if sys.argv[1].isdigit():
        sys.exit(make(int(sys.argv[1])))
    if sys.argv[1] == "pvm":
        with pvm.Executor(2, hosts=["north"], same_path=True) as ex:
            compute(ex.options(host="north"))
    else:
        with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as ex:
            compute(ex)
    print(dask.array.from_zarr("squares.zarr").sum().compute())
"""


def compare(vm, hosts, case, here, there):
    """Returns the output."""
    def result_of(line):
        vm.sh("find . -mindepth 1 -delete; cp -a ../edited/. .")
        done = vm.sh(line, limit_s=300)
        tree = judge.tree_of(vm.folder, case.varying)
        return judge.Result(done.status, done.out + vm.sh(case.reader).out, done.err, tree)

    # A build names the files of its compiler, which that trait moves.
    traits = [trait for trait in sites.drawn(case.name) if trait is not sites.site_software]
    sites.make(hosts, "north", traits)
    old = fakessh.own_view(vm.home, "north", "project")
    vm.sh("set -e\n" + case.project)
    shutil.copytree(vm.folder, old, symlinks=True)
    before = judge.tree_of(old)
    vm.sh(f"{case.edit} && cp -a . ../edited")
    wanted = result_of(here)
    assert not (found := judge.differences(wanted, result_of(there), ACCEPTED)), "\n".join(found)
    assert judge.tree_of(old) == before
    return wanted.out


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("case", TOOLS, ids=lambda case: case.name)
def test_tool(vm, hosts, case, way):
    require(vm.build, case)
    compare(vm, hosts, case, case.job, WAYS[way] % shlex.quote(case.job))


def test_xarray_with_chunks_and_dasks_read_csv_and_to_zarr(vm, hosts):
    folder = pathlib.Path(pvmtest.setting("CONDA", "") or environment.folder_in(vm.build.folder))
    if absent := environment.missing(folder, sorted(environment.SAME_PATH)):
        pytest.skip(f"{absent[0]} of conda-forge is not installed")
    vm.write("main.py", MAIN)
    main = f"{folder}/bin/python main.py"
    case = Case("dask", "", f"{main} 1000", "", "", f"{main} 1")
    assert compare(vm, hosts, case, f"{main} here", f"{main} pvm") == "276.0\n276.0\n506\n"
