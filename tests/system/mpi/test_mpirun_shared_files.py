# SPDX-License-Identifier: BSD-3-Clause
"""Ranks that share files, on hosts that share no disk."""
import re

import pytest

from mpi_tools import HERE, library_of, need


def run(command, options=""):
    """Runs |command| as rank 0 on north, rank 1 on the user's computer, and rank 2 on south."""
    return f"pvm mpirun {options} " + " : ".join(
        f"-n 1 --host {host} {command}" for host in ("north", "localhost", "south"))


@pytest.fixture
def compilers(vm, hosts):
    directory = library_of(vm.build) / "bin"
    hosts.make("north")
    hosts.make("south")
    vm.write("steps.c", (HERE / "file_steps.c").read_text())
    vm.sh(f"{directory}/mpicc steps.c -o steps && pvm add north south")
    return directory


def stale_files(errors):
    """The files of the failures, each with its reader and its writer."""
    return {name: (reader, writer) for name, writer, reader in re.findall(
        r"^pvm: (\S+) was \w+ on (\S+), but [a-z ]+ on (\S+);", errors, re.M)}


def test_stale_reads_fail_and_the_files_come_back(vm, compilers):
    vm.sh("echo old | tee deck removed by-shell")
    steps = ("./steps 0:w:deck 0:w:new 0:empty:flag 0:mkdir:out 0:rm:removed "
             "'0:sh:echo new >by-shell' - "
             "2:r:./deck 2:r:new 2:stat:flag 2:w:out/2 2:r:removed '2:sh:cat by-shell'")
    done = vm.sh(run(steps), status=1, err="the program itself succeeded")
    assert stale_files(done.err) == dict.fromkeys(
        ["deck", "new", "flag", "out", "removed", "by-shell"], ("south", "north"))
    assert "shared disk" in done.err and "--per-host 'deck'" in done.err
    assert vm.read("deck") == "rank 0\n"
    assert vm.sh(run("./steps 1:w:deck - 02:r:deck", "--per-host 'd*'")).err == ""


def test_correct_uses_print_nothing(vm, compilers):
    vm.sh("echo old | tee input restart other log equal blank here")
    done = vm.sh(run("""./steps 012:r:input 012:r:restart 012:r:other 012:stat:stop 1:w:log \\
        012:same:equal 012:r:equal 012:empty:blank 01:empty:fresh 012:empty:here - \\
        1:w:restart 2:w:other 2:w:blank 2:a:fresh 1:w:here 012:w:scratch 012:rm:scratch"""))
    assert done.err == ""
    assert [vm.read(name) for name in ("restart", "blank", "fresh", "here", "equal")] == [
        "rank 1\n", "rank 2\n", "rank 2\n", "rank 1\n", "same\n"]
    assert not list(vm.folder.glob("*.job*"))


def test_the_lowest_rank_names_a_file_that_several_hosts_wrote(vm, compilers):
    done = vm.sh(run("./steps 012:w:all 12:w:two"), status=1, err="program itself succeeded")
    assert "the version of north is in all, that of" in done.err
    assert (vm.read("all"), vm.read("two")) == ("rank 0\n", "rank 1\n")
    assert sorted(path.read_text() for path in vm.folder.glob("all.job*")) == [
        "rank 1\n", "rank 2\n"]
    assert vm.sh(run("./steps 012:w:own.log", "--per-host '*.log'")).err == ""
    assert len(list(vm.folder.glob("own.log*"))) == 3


def test_a_rank_that_waits_for_a_file_gets_the_error(vm, compilers):
    vm.sh(run("./steps 0:w:ready - '2:sh:until [ -e ready ]; do sleep 0.05; done'"), status=1,
          err="ready was created on north, but found missing on south")
    assert vm.read("ready") == "rank 0\n"


def test_a_listing_that_lacks_the_files_of_other_hosts_fails(vm, compilers):
    vm.sh(run("./steps 0:w:part.0 1:w:part.1 2:w:part.2 - '0:glob:part.*'"), status=1,
          err="part.2 was created on south, but a listing of its directory on north")


@pytest.mark.full
def test_each_way_to_list_a_directory_is_seen(vm, compilers):
    vm.sh("mkdir -p out/deep && touch out/deep/old")
    for n, listing in enumerate(["scandir:out/deep", "nftw:.", "fts:out", "glob:out/*/*",
                                 "sh:echo out/deep/*", "sh:find out"]):
        vm.sh(run(f"./steps 2:w:out/deep/{n} - '0:{listing}' - 2:rm:out/deep/{n}"), status=1,
              err=f"out/deep/{n} was created on south, but a listing")
    vm.sh(run("./steps 2:w:draft '2:sh:mv draft out/final' - 1:scandir:out"), status=1,
          err="out/final was created")
    vm.sh(run("./steps 2:rm:out/deep/old - 0:nftw:out"), status=1, err="out/deep/old was removed")


@pytest.mark.full
def test_listings_that_are_right_print_nothing(vm, compilers):
    vm.sh("mkdir out && echo old | tee log gone")
    assert vm.sh(run("""./steps 012:scandir:out - 2:w:out/late 2:w:log 012:mkdir:all 012:rm:gone \
        2:w:scratch 2:rm:scratch 2:w:own - 0:scandir:.""", "--per-host own")).err == ""


@pytest.mark.full
def test_an_import_of_python_is_no_listing(vm, compilers):
    vm.write("late.py", "")
    vm.write("job.py", """
        import glob, os, sys
        with open(sys.argv[1] + os.environ["OMPI_COMM_WORLD_RANK"], "w") as part:
            part.write("7")
        os.system("./steps")
        import late
        if sys.argv[2:]:
            print([open(name).read() for name in glob.glob(os.path.abspath(sys.argv[2]))])
    """)
    assert vm.sh(run("python3 job.py a")).err == ""
    vm.sh(run("python3 job.py b 'b*'"), status=1, err="a listing of its directory")


@pytest.mark.full
def test_fortran_appends_by_seeking(vm, compilers):
    need("gfortran")
    vm.write("put.f90", """
        character(9) :: place
        call get_command_argument(1, place)
        open(10, file='log', position=place)
        write(10, *) 'a line that is longer than the old one'
        end
    """)
    vm.sh("gfortran put.f90 -o put && echo old >log")
    vm.sh(run("./steps 0:empty:log - '2:sh:./put append'"), status=1, err="log was emptied")


def test_an_edit_is_no_write_of_the_ranks_that_had_the_file_open_both_ways(vm, compilers):
    vm.write("job", """
        #!/bin/sh
        read line <>input; echo $line
        [ $OMPI_COMM_WORLD_RANK = 1 ] || exit 0
        until [ -e ~/edited ]; do sleep 0.01; done
    """)
    vm.sh("echo old >input")
    child = vm.begin(run("./job"))
    assert [child.stdout.readline() for _ in range(3)] == [b"old\n"] * 3
    vm.sh("echo new | tee input ~/edited")
    assert vm.end(child).err == ""


@pytest.mark.full
def test_an_edit_counts_only_if_the_ranks_get_different_versions(vm, compilers):
    def edit_during(steps):
        vm.sh("echo old | tee input notes; rm -f ~/begun ~/edited")
        child = vm.begin(run("./steps '1:sh:touch ~/begun; until [ -e ~/edited ]; do sleep 0.01; "
                             f"done' - {steps}"))
        vm.sh("until [ -e ~/begun ]; do sleep 0.01; done; echo new | tee input notes ~/edited")
        return child

    assert vm.end(edit_during("02:r:input")).err == ""
    vm.end(edit_during("012:r:input"), status=1, err="input was edited during the run")
    vm.end(edit_during("0:w:notes"), status=1, err="notes has changed both here and on north")
    assert vm.read("notes") == "new\n"


@pytest.mark.full
def test_a_rewrite_with_equal_bytes_is_no_change(vm, compilers):
    vm.sh("echo same | tee here there")
    assert vm.sh(run("./steps 1:same:here 0:same:there - 012:r:here 012:r:there")).err == ""


@pytest.mark.full
def test_scripts_without_the_library_and_static_children_are_watched(vm, compilers):
    vm.write("put.c", """
        #include <stdio.h>
        int main(void) { return fputs("new", fopen("deck", "w")) < 0; }
    """)
    vm.sh("cc -static put.c -o put")
    for steps in "env -u LD_PRELOAD ./steps 1:w:deck", "./steps 1:sh:./put", "./steps 2:sh:./put":
        vm.sh("echo old >deck; " + run(f"{steps} - 0:r:deck"), status=1, err="deck was changed")


@pytest.mark.full
def test_appending_to_a_file_that_another_host_has_cleared_fails(vm, compilers):
    vm.sh("echo old | tee emptied removed")
    done = vm.sh(run("./steps 0:empty:emptied 1:rm:removed - 2:a:emptied 2:a:removed"), status=1)
    assert done.err.count("was emptied or removed") == 2


@pytest.mark.full
def test_a_program_may_have_its_own_defaults_for_the_address_sanitizer(vm, compilers):
    vm.write("own.c", 'const char *__asan_default_options(void) { return "detect_leaks=0"; }\n')
    vm.sh(f"{compilers}/mpicc -fsanitize=address steps.c own.c -o checked")
    assert vm.sh(run("./checked 0:w:log")).err == ""


@pytest.mark.full
def test_the_file_is_named_when_the_program_fails_for_want_of_it(vm, compilers):
    script = "./steps 0:w:deck && cat deck"
    done = vm.sh(f"pvm mpirun --host north,south sh -c '{script}'", status=1)
    assert stale_files(done.err) == {"deck": ("south", "north")}
    assert "succeeded" not in done.err


@pytest.mark.full
def test_many_files(vm, compilers):
    vm.sh(run("./steps '2:sh:for n in $(seq 3000); do test -e $n; done; true' - "
              "0:w:last - 2:stat:last"),
          status=1, err="last was created on north, but found missing")


FORTRAN = """
    program shares
      use mpi
      integer :: rank, error, number
      call MPI_Init(error)
      call MPI_Comm_rank(MPI_COMM_WORLD, rank, error)
      open(10, file='restart')
      read(10, *) number
      open(11, file='log')
      if (rank == 2) write(11, *) number
      call MPI_Barrier(MPI_COMM_WORLD, error)
      rewind(10)
      if (rank == 0) write(10, *) number + 1
      close(10)
      call MPI_Barrier(MPI_COMM_WORLD, error)
      if (command_argument_count() > 0) then
        open(10, file='restart')
        read(10, *) number
      end if
      call MPI_Finalize(error)
    end program
"""
CXX = """
    #include <fstream>
    #include <mpi.h>
    int main(int argc, char **argv)
    {
        int rank, number;
        MPI_Init(&argc, &argv);
        MPI_Comm_rank(MPI_COMM_WORLD, &rank);
        std::fstream("restart") >> number;
        std::ofstream log("log");
        if (rank == 2)
            log << number;
        MPI_Barrier(MPI_COMM_WORLD);
        if (rank == 0)
            std::ofstream("restart") << number + 1;
        MPI_Bcast(&number, 1, MPI_INT, 0, MPI_COMM_WORLD);
        if (argc > 1)
            std::ifstream("restart") >> number;
        return MPI_Finalize();
    }
"""


@pytest.mark.full
@pytest.mark.parametrize("tool, wrapper, name, text", [
    ("gfortran", "mpif90", "shares.f90", FORTRAN), ("c++", "mpicxx", "shares.cc", CXX)],
    ids=["fortran", "cxx"])
def test_other_languages(vm, compilers, tool, wrapper, name, text):
    need(tool)
    vm.write(name, text)
    vm.sh(f"{compilers}/{wrapper} {name} -o shares && echo 5 >restart")
    assert vm.sh(run("./shares")).err == ""
    assert (int(vm.read("restart")), int(vm.read("log"))) == (6, 5)
    assert list(stale_files(vm.sh(run("./shares again"), status=1).err)) == ["restart"]


@pytest.mark.full
def test_python(vm, compilers):
    vm.write("module.py", "")
    vm.write("write.py", """
        import module, os, pathlib
        if os.environ["OMPI_COMM_WORLD_RANK"] == "0":
            pathlib.Path("draft").write_text("new")
            os.replace("draft", "deck")
    """)
    script = "python3 write.py; ./steps; python3 -c \"import module, os; os.path.exists('deck')\""
    vm.write("job", script + "\n")
    done = vm.sh(run("sh job"), status=1)
    assert list(stale_files(done.err)) == ["deck"] and "warning" not in done.err
