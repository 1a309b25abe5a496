# SPDX-License-Identifier: BSD-3-Clause
"""Programs run on hosts that lack their libraries, whatever the defaults of the user's linker."""
import shutil
import struct

import pytest

import systems
from test_other_systems import SENT, THERE, lack_libuv, old  # noqa: F401

pytestmark = [pytest.mark.newer, pytest.mark.seconds(5)]

# It needs the newest C++ library, and the unwinder finds its frames by the table of segments.
RANK = r"""
    #include <mpi.h>
    #include <iostream>
    #include <stdexcept>
    int main()
    {
        int rank, sum;
        MPI_Init(nullptr, nullptr);
        MPI_Comm_rank(MPI_COMM_WORLD, &rank);
        MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
        try {
            throw std::runtime_error("sum " + std::to_string(sum));
        } catch (const std::exception &error) {
            std::cout << error.what() << std::endl;
        }
        return MPI_Finalize();
    }
"""


def remove_notes(path):
    """As in a program for musl, whose start files have no note."""
    content = bytearray(path.read_bytes())
    (table,), (step, count) = struct.unpack_from("Q", content, 32), struct.unpack_from(
        "HH", content, 54)
    for at in range(table, table + step * count, step):
        if struct.unpack_from("I", content, at) == (4,):
            struct.pack_into("I", content, at, 0)
    path.write_bytes(content)


@pytest.mark.parametrize("kind, flags", [
    ("enable", ""), ("disable", "-no-pie"),
    pytest.param("enable", "-no-pie -s", marks=pytest.mark.full),
    pytest.param("disable", "-s -z norelro", marks=pytest.mark.full)])
def test_files_without_a_note_are_fitted(vm, old, kind, flags):  # noqa: F811
    systems.older_libc(old, "GLIBC_2.35")
    lack_libuv(old)
    linker = f"-Wl,--build-id=none,--{kind}-new-dtags,-rpath,$PWD"
    vm.write("zeros.c", "char zeros[1 << 20];")
    vm.sh(f"""cc -shared -fPIC -s m.c -o libown.so -luv {linker} &&
              cc {flags} zeros.c -o outer -L. -lown {linker} && pvm add old""")
    for name in "libown.so", "outer":
        remove_notes(vm.folder / name)
    vm.sh("pvm -np 1 -S old --no-local ./outer 1", "ENOENT 1\n", err=SENT)
    vm.sh(f"{THERE} ./outer ::: 2", "ENOENT 2\n")


@pytest.mark.parametrize("kind", ["enable", pytest.param("disable", marks=pytest.mark.full)])
def test_ranks_get_a_newer_cpp_library(vm, old, kind):  # noqa: F811
    if not shutil.which("c++") or not (vm.build.lib / "pvm3/mpi").exists():
        pytest.skip("needs c++ and the MPI library")
    vm.write("rank.cpp", RANK)
    vm.sh(f"pvm mpicxx rank.cpp -o rank -Wl,--build-id=none,--{kind}-new-dtags")
    library = systems.libraries_of(vm.folder / "rank")["libstdc++.so.6"]
    assert systems.change_version(old, library, "definition", "GLIBCXX_3.4.21", 8)
    remove_notes(vm.folder / "rank")
    vm.sh("pvm mpirun --host old:2 ./rank", "sum 1\n" * 2, err=SENT)
