# SPDX-License-Identifier: BSD-3-Clause
"""Debian's MPI programs in C, C++, Fortran, Python and R, on hosts with separate homes. Each must
print the numbers that it prints under Open MPI."""
import os
import shutil
import textwrap

import pytest

pytestmark = pytest.mark.full

MELT = """
    lattice fcc 0.8442
    region box block 0 6 0 6 0 6
    create_box 1 box
    create_atoms 1 box
    mass 1 1.0
    velocity all create 3.0 87287 loop geom
    pair_style lj/cut 2.5
    pair_coeff 1 1 1.0 1.0
    fix 1 all nve
    run 100
    print "result $(pe:%.8f) $(temp:%.8f)"
"""

SILICON = """
    &control
      pseudo_dir = '/usr/share/espresso/pseudo', disk_io = 'none'
    /
    &system
      ibrav = 2, celldm(1) = 10.2, nat = 2, ntyp = 1, ecutwfc = 12
    /
    &electrons
    /
    ATOMIC_SPECIES
    Si 28.086 Si.pz-vbc.UPF
    ATOMIC_POSITIONS alat
    Si 0 0 0
    Si 0.25 0.25 0.25
    K_POINTS automatic
    2 2 2 1 1 1
"""

OBJECTS = """
    from mpi4py import MPI

    world = MPI.COMM_WORLD
    half = world.Split(world.rank % 2)
    words = world.gather(half.allreduce([world.rank]))
    squares = world.alltoall([world.rank * other for other in range(world.size)])
    if world.rank == 0:
        print("result", words, squares)
"""

HYDROGEN_FLUORIDE = """
    geometry
      F 0 0 0
      H 0 0 0.92
    end
    basis
      * library 6-31g
    end
    task mp2
"""

POOL = """
    import math
    from mpi4py.futures import MPIPoolExecutor

    def digits(n):
        return len(str(math.factorial(n)))

    if __name__ == "__main__":
        with MPIPoolExecutor(3) as pool:
            print("result", *pool.map(digits, range(30)))
"""

SLAVES = """
    library(Rmpi)
    mpi.spawn.Rslaves(nslaves = 3, needlog = FALSE, quiet = TRUE)
    squares <- mpi.parSapply(1:10, function(n) n * n)
    cat("result", squares, unlist(mpi.remote.exec(mpi.comm.rank())), "\\n")
    mpi.close.Rslaves(dellog = FALSE)
    mpi.quit()
"""

HPCC_INPUT = "/usr/share/doc/hpcc/examples/_hpccinf.txt"
# The program or file that a case needs, its input, its command, and a filter for the result.
CASES = {
    "hpcc": (HPCC_INPUT, "", "hpcc", "grep -E '^(Success|CommWorldProcs)=' hpccoutf.txt"),
    "lammps": ("lmp", MELT, "lmp -log none -in input", "grep ^result out"),
    "espresso": ("/usr/share/espresso/pseudo/Si.pz-vbc.UPF", SILICON, "pw.x -in input",
                 "grep '^!' out"),
    "mpi4py": ("/usr/lib/python3/dist-packages/mpi4py", OBJECTS, "/usr/bin/python3 input",
               "grep ^result out"),
    "nwchem": ("nwchem.openmpi", HYDROGEN_FLUORIDE, "nwchem.openmpi ./input",
               r"grep -Eo 'Total MP2 energy +-[0-9]+\.[0-9]{6}' out"),
    "pool": ("/usr/lib/python3/dist-packages/mpi4py", POOL, "/usr/bin/python3 input",
             "grep ^result out"),
    "rmpi": ("/usr/lib/R/site-library/Rmpi", SLAVES, "Rscript input", "grep ^result out")}
SPAWNING = POOL, SLAVES

FLOW = """
    2 2 GfsSimulation GfsBox GfsGEdge {} {
      Time { iend = 5 }
      Refine 4
      Source V 1
      OutputScalarNorm { istep = 1 } norms { v = Velocity }
    }
    GfsBox { pid = 0 }
    GfsBox { pid = 1 }
    1 2 right
    2 1 right
"""

FOURIER = """
    import numpy
    from mpi4py import MPI
    from mpi4py_fft import PFFT, newDistArray

    world = MPI.COMM_WORLD
    plan = PFFT(world, [16, 16, 16], dtype=float, planner_effort="FFTW_ESTIMATE")
    values = newDistArray(plan, False)
    values[:] = numpy.random.default_rng(world.rank).random(values.shape)
    total = world.allreduce(float(abs(plan.forward(values)).sum()))
    if world.rank == 0:
        print(f"result {total:.8f}")
"""

PYTHON_PACKAGES = "/usr/lib/python3/dist-packages"
# As CASES, but the hosts lack what the case needs, and so use the user's.
LACKED = {"gerris": ("/usr/bin/gerris2D", FLOW, "gerris2D input", "cat norms"),
          "fft": (f"{PYTHON_PACKAGES}/mpi4py_fft", FOURIER, "/usr/bin/python3 input",
                  "grep ^result out")}


def prepare(vm, needed, text):
    if not (vm.build.lib / "pvm3/mpi").is_dir() or vm.build.is_sanitized():
        pytest.skip("the MPI library needs 64-bit Linux and a build without sanitizers")
    if not shutil.which(needed) and not os.path.exists(needed):
        pytest.skip(f"{needed} is not installed")
    vm.write("input", textwrap.dedent(text))
    vm.env |= {"OMP_NUM_THREADS": "1", "OPENBLAS_NUM_THREADS": "1"}


def result_of_open_mpi(vm, command, result):
    peer = "mpirun.openmpi --allow-run-as-root --oversubscribe --mca mpi_yield_when_idle 1"
    return vm.sh(f"cp -r . ../peer && cd ../peer && {peer} {command} >out && {result}").out


@pytest.mark.parametrize("needed, text, command, result", CASES.values(), ids=CASES)
def test_a_program_gives_the_result_of_open_mpi(vm, hosts, needed, text, command, result):
    prepare(vm, needed, text)
    if command == "hpcc":  # a smaller matrix and smaller blocks
        vm.sh(f"sed -e '6s/^[0-9]*/200/' -e '8s/^[0-9]*/20/' {HPCC_INPUT} >hpccinf.txt")
    command = f"-n {1 if text in SPAWNING else 4} {command}"
    expected = result_of_open_mpi(vm, command, result)
    hosts.make("north")
    hosts.make("south")
    vm.sh(f"pvm mpirun --host localhost,north:2,south {command} >out && {result}", out=expected)


@pytest.mark.parametrize("needed, text, command, result", LACKED.values(), ids=LACKED)
def test_a_program_runs_on_hosts_that_lack_it(vm, hosts, needed, text, command, result):
    prepare(vm, needed, text)
    expected = result_of_open_mpi(vm, f"-n 2 {command}", result)
    for host in hosts.make("north"), hosts.make("south"):
        host.allow_fuse()
        host.as_root(f"mount -t tmpfs none {PYTHON_PACKAGES}" if os.path.isdir(needed) else
                     f"mount --bind /dev/null {needed}")
    vm.sh(f"pvm mpirun --host north,south -n 2 {command} >out && {result}", out=expected)
