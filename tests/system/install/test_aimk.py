# SPDX-License-Identifier: BSD-3-Clause
"""A project of the nineties (the folder classic) is built by aimk from an installed tree, with
nothing set but PVM_ROOT, and runs: in C of that time, in Fortran and in C++."""
import pathlib
import shutil

import pytest

from computers import SYSTEM_PATH

pytestmark = pytest.mark.newer

# Compilers of the nineties took all of this.
OLD_C = """
    int work();
    stop() { return; }
    main() { char *text = 1; int *number = text; return work(1, 2) + undeclared(); }
"""
OLD_RULE = "\nold:\n\t$(CC) $(ARCHCFLAGS) -fsyntax-only $(HOME)/project/old.c\n"


def need(compiler):
    if not shutil.which(compiler, path=SYSTEM_PATH):
        pytest.skip(f"{compiler} is not installed")


@pytest.fixture(autouse=True)
def arch(vm, prefix):
    """Makes the project and the variables, and returns this computer's PVM_ARCH."""
    if vm.build.is_sanitized() or not shutil.which("make"):
        pytest.skip("no make, or the library is sanitized")
    root = next(prefix.glob("**/lib/pvm3"), None) or pytest.skip("built with -Dclassic=false")
    shutil.copytree(pathlib.Path(__file__).parent / "classic", vm.folder, dirs_exist_ok=True)
    for name in "LD_LIBRARY_PATH", "PVM_DPATH", "PVM_PATH":
        del vm.env[name]
    vm.env.update(PVM_ROOT=str(root), PATH=f"{root}/lib:{SYSTEM_PATH}")
    return vm.sh("pvmgetarch").out.strip()


def test_the_project_is_built_and_runs(vm, arch):
    """aimk finds PVM_ROOT by itself. The last two programs need the workers of the first."""
    programs = vm.home / "pvm3/bin" / arch
    assert f"making in {arch}/ for {arch}" in vm.sh("env -u PVM_ROOT aimk").out
    assert (vm.folder / arch).is_dir()
    said = vm.sh("pvm", text="conf\nquit\n").out
    assert "1 host" in said and arch in said
    vm.sh(f"{programs}/master", "3 workers, sum 30, done\n", None)
    vm.sh("aimk group")
    vm.run([programs / "group"], cwd=vm.home)
    assert (vm.home / "group.sum").read_text() == "sum 3, info 0\n"
    others = {"gfortran": ("fmaster", "3 workers, sum 60\n"), "c++": ("counter", "sum 5050\n")}
    for compiler in filter(shutil.which, list(others)):
        name, expected = others.pop(compiler)
        vm.sh(f"aimk {name}")
        vm.sh(f"{programs}/{name}", expected, None)
    vm.sh("pvm", status=None, text="halt\n")
    vm.expect_nothing_left()
    if others:
        pytest.skip(" or ".join(others) + " is not installed")


@pytest.mark.parametrize("compiler", ["gcc", "gcc-12", "clang-22"])
def test_each_compiler_builds_old_c_and_gets_no_option_of_another(vm, arch, compiler):
    need(compiler)
    vm.write("old.c", OLD_C)
    with open(vm.folder / "Makefile.aimk", "a") as makefile:
        makefile.write(OLD_RULE)
    assert "-fpermissive" not in vm.sh(f"aimk CC={compiler} old master worker").err
    vm.sh("pvm", text="quit\n")
    vm.sh(f"~/pvm3/bin/{arch}/master", "3 workers, sum 30, done\n", None)
    vm.sh("pvm halt")


@pytest.mark.parametrize("makefile, setting, arguments, builds", [
    ("Makefile.aimk", "CC = gcc-12", "CC=clang-22 old", True),
    ("Makefile.aimk", "CC = clang-22 $(ARCHCFLAGS)", "", True),
    ("Makefile", "include $(PVM_ROOT)/conf/$(PVM_ARCH).def\nCC = clang-22", "-here", True),
    ("Makefile.aimk", "CC = clang-22", "ARCHOLDC=", False)],
    ids=["argument", "makefile", "included", "without_the_options"])
def test_the_options_are_those_of_the_compiler_that_make_uses(
        vm, makefile, setting, arguments, builds):
    need("clang-22")
    vm.write("old.c", OLD_C)
    vm.write(makefile, setting + OLD_RULE)
    for make in filter(shutil.which, ["make", "bmake"]):
        assert (vm.sh(f"MAKE={make} aimk {arguments}", status=None).status == 0) == builds


def test_the_prefix_serves_as_pvm_root_and_another_installation_is_named(vm):
    root = pathlib.Path(vm.env["PVM_ROOT"])
    assert "aimk:" not in vm.sh(f"PVM_ROOT={root.parent.parent} aimk").err
    vm.sh("PVM_ROOT=$PWD aimk", status=None, err=f"export PVM_ROOT={root.resolve()}")


def test_a_makefile_of_its_own_comes_first(vm, arch):
    vm.write(f"{arch}/Makefile", "all:\n\t@echo own $(PVM_ARCH)\n")
    assert "own " + arch in vm.sh("aimk").out


def test_with_here_it_stays(vm):
    assert "making in . for" in vm.sh("aimk -here", status=2, err="no makefile found").out


def test_an_unknown_machine_is_refused(vm):
    vm.sh("PVM_ARCH=VAX aimk", status=1, err="conf/VAX.def: set PVM_ROOT")
