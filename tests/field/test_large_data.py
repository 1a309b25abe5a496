# SPDX-License-Identifier: BSD-3-Clause
"""With --copy-folder, real programs leave the same files on hosts as without PVM."""
import re
import shutil

import pytest

import environment
import fakessh
import judge
import transcripts
from tool_cases import DNA

pytestmark = pytest.mark.full

STORE = """
    import numpy, xarray
    def double(row):
        part = xarray.open_zarr("in.zarr", consolidated=False).isel(y=slice(row, row + 1))
        (part * 2).to_zarr("out.zarr", region={"y": slice(row, row + 1)}, consolidated=False)
        return float(part.t.sum())
    def make(name, value):
        data = xarray.Dataset({"t": (("y", "x"), numpy.full((16, 400), value))})
        data.chunk(y=1).to_zarr(name, consolidated=False)
    if __name__ == "__main__":
        make("in.zarr", 1.0)
        make("out.zarr", 0.0)
        with POOL as pool:
            print(sum(pool.submit(double, row).result() for row in range(16)))
        print(float(xarray.open_zarr("out.zarr", consolidated=False).t.sum()))
"""
FIGURES = """
    import os, matplotlib
    matplotlib.use("agg")
    from matplotlib import pyplot
    def draw(number):
        os.makedirs("figures", exist_ok=True)
        with pyplot.style.context("./paper.mplstyle"):
            pyplot.figure().gca().plot(range(number + 2))
            pyplot.savefig(f"figures/{number}.png")
    if __name__ == "__main__":
        with POOL as pool:
            list(pool.map(draw, range(8)))
"""
# A forked worker may hang in a lock of zarr's threads.
STANDARD = ("__import__('concurrent.futures').futures.ProcessPoolExecutor("
            "1, __import__('multiprocessing').get_context('spawn'))")


@pytest.mark.parametrize("text, packages, out", [
    (STORE, "xarray zarr dask-core", "6400.0\n12800.0\n"), (FIGURES, "matplotlib-base", "")],
    ids=["xarray", "matplotlib"])
def test_python(vm, hosts, text, packages, out):
    folder = environment.folder_in(vm.build.folder)
    if absent := environment.missing(folder, packages.split()):
        pytest.skip(f"{absent[0]} of conda-forge is not installed")
    hosts.make("north")
    hosts.make("south")
    ours = ("__import__('pvm').Executor(3, hosts='north south'.split(), copy_folder=True) as ex, "
            "ex.options(host='north south')")
    trees = []
    for pool in STANDARD, ours:
        vm.sh("rm -rf -- *; echo 'lines.linewidth: 9' >paper.mplstyle")
        done = vm.python(text.replace("POOL", pool), interpreter=folder / "bin/python", limit_s=300)
        assert done.out == out
        vm.sh("rm -rf main.py .pvm-replaced")
        trees.append(judge.tree_of(vm.folder))
    assert trees[0] == trees[1] and len(trees[0]) > 8


@pytest.mark.skipif(not shutil.which("bwa"), reason="bwa is not installed")
def test_bwa_as_the_guide_shows_it(vm, hosts):
    """bwa reads only the beginning of the padded file, but all of it travels."""
    hosts.make("north")
    (vm.home / "hosts.txt").write_text(fakessh.host_lines(["north"]))
    vm.sh(DNA + """mkdir index; for n in $(seq 20); do dna $n 900; dna $n 70 >$n.fq; done >index/ref
        bwa index index/ref; truncate -s 1G index/ref.pac
        for n in $(seq 20); do bwa mem index/ref $n.fq >../$n.sam; done""")
    page = (transcripts.SOURCE / "docs/files.md").read_text()
    block, = (text for _, reason, _, text in re.findall(transcripts.BLOCK, page) if "bwa" in reason)
    vm.sh(block.replace("hosts.txt", "hosts.txt --no-local"), limit_s=300)
    vm.sh("for n in $(seq 20); do grep -q 70M $n.sam && cmp $n.sam ../$n.sam || exit; done")
