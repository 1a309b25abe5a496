# SPDX-License-Identifier: BSD-3-Clause
"""`pvm mpirun` on one computer: its command line, the ranks' libraries, and their failures."""
import re

import pytest

from mpi_tools import library_of, mpich_library, need
from mpirun_programs import LOADER, build_for_other_library, build_rank
from processes import await_end
from waiting import wait_until


@pytest.fixture(autouse=True)
def has_library(vm):
    library_of(vm.build)


def test_a_program_runs_with_ranks_in_turn_and_alone(vm):
    build_rank(vm)
    vm.sh("pvm mpirun -n 3 ./rank", out="size 3 sum 3\n")
    vm.sh("pvm mpiexec -n 1 rank : -np 3 ./rank", out="size 4 sum 6\n")
    vm.sh("pvm mpirun -n 2 sh -c './rank && ./rank'", out="size 2 sum 1\n" * 2)
    vm.sh("./rank", out="size 1 sum 0\n")
    vm.sh("pvm -np 2 ./rank", status=1, err="start it with `pvm mpirun`")


@pytest.mark.parametrize("command, status, message", [
    ("./rank abort", 7, "called MPI_Abort with code 7"),
    ("./rank abort0", 1, "called MPI_Abort with code 0"),
    ("./rank crash", 134, "ended by signal 6"),
    ("./rank exit", 1, "ended without calling MPI_Finalize"),
    ("sh -c './rank crash 2>/dev/null; exit 0' 2>&1 | grep -v Abort >&2; exit $PIPESTATUS", 1,
     "ended without calling MPI_Finalize")])
def test_all_ranks_end_when_one_fails_and_that_one_is_named(vm, command, status, message):
    build_rank(vm)
    done = vm.sh(f"pvm mpirun -n 3 {command}", status=status)
    assert re.search(rf"pvm: rank 1 on \S+ {message}", done.err)
    assert not re.search("rank [02]", done.err)
    assert "last words\n" in done.out + done.err


@pytest.mark.parametrize("script", [
    "./rank stay; echo done", "trap '' TERM; ./rank stay & trap - TERM; wait"])
def test_sigterm_ends_programs_that_outlive_their_script(vm, script):
    build_rank(vm)
    vm.write("script", script)
    vm.start()
    run = vm.begin("exec pvm mpirun -n 2 bash script")
    pid = [run.stdout.readline() for _ in range(2)][1]
    run.terminate()
    vm.end(run, status=None, err="so they are killed")
    await_end(int(pid))


def test_ranks_have_time_to_save_until_a_second_signal(vm):
    vm.write("script", "trap 'trap \"\" TERM; sleep 6; echo saved' TERM; echo up\n"
             "sleep 999 & wait; sleep 999")
    vm.start()
    run = vm.begin("exec pvm mpirun -n 1 bash script")
    for line in b"up\n", b"saved\n":
        assert run.stdout.readline() == line
        run.terminate()
    vm.end(run, status=None, err="so they are killed")


def test_ranks_do_not_wait_for_one_that_never_calls_mpi_init(vm):
    build_rank(vm)
    done = vm.sh("pvm mpirun -n 2 ./rank : -n 1 true", status=1)
    assert re.search(r"rank 2 on \S+ ended without calling MPI_Init", done.err)


def test_each_program_has_its_own_variables_and_the_last_value_counts(vm):
    vm.sh("A=0 pvm mpirun --mca mca_base_env_list B=1 -x A=1 -x A=2 -x B=3 -n 1 "
          "sh -c 'echo a$A$B' : -n 1 sh -c 'echo b$A$B' | sort", out="a23\nb01\n",
          err="-x A is only for the first program")


def test_the_files_of_the_users_open_mpi_have_parameters(vm):
    vm.write("mpi/bin/ompi_info", "#!/bin/sh\n")
    vm.write("mpi/etc/openmpi-mca-params.conf", "\ufeff-x A=1\r\n-x B=1\r\nplm = isolated\r\n")
    vm.write("more", "-x B=2\n")
    vm.sh("PATH=$PWD/mpi/bin:$PATH pvm mpirun -am more -n 1 sh -c 'echo $A$B'", out="12\n")
    vm.sh("iconv -t UTF-16 more >wide && pvm mpirun --mca mca_base_param_files wide echo ran",
          out="", status=1, err="UTF-8")


def test_parameters_that_cannot_take_effect_are_refused(vm):
    vm.sh("pvm mpirun --mca orte_output_filename logs echo ran", out="", status=1,
          err="also pass --mca orte_output_filename ''")
    vm.write("hosts", "localhost\n")
    vm.sh("pvm mpirun --detach --mca orte_default_hostfile $PWD/hosts echo ran", out="", status=1,
          err="copy the default hostfile")


def test_the_record_of_a_spawn_passes_through_a_resource_manager(vm):
    vm.env["PVM_RM"] = f"{vm.build.examples}/services/manager"
    vm.start()
    wait_until(lambda: "###_PVM_RM_###" in vm.sh("pvm names").out, "the manager has registered")
    vm.sh("pvm mpirun -n 2 sh -c 'echo $OMPI_COMM_WORLD_RANK$PVMCALLER' | sort", out="0\n1\n")


def test_only_rank_0_reads_the_input_and_lines_can_be_tagged(vm):
    done = vm.sh("echo hello | pvm mpirun --tag-output -n 1 cat : -n 2 sh -c 'cat; echo end >&2'",
                 out="[1,0]<stdout>:hello\n")
    assert sorted(done.err.split()) == ["[1,1]<stderr>:end", "[1,2]<stderr>:end"]
    vm.sh("echo hello | pvm mpirun --stdin none -n 1 cat", out="")


@pytest.mark.parametrize("words, message", [
    ("--rankfile ranks true", "--rankfile is not supported; place"),
    ("-configfile ranks", "-configfile is not supported; put its lines"),
    ("--output tag true", "--output is not supported; use --tag-output"),
    ("--display=map true", "--display=map is not supported; use --display-map"),
    ("--frobnicate true", "unknown option --frobnicate"),
    ("-H ./hosts.txt true", "write `--hostfile ./hosts.txt`"),
    ("--wdir nowhere true", "--wdir nowhere: there is no such directory"),
    ("-n 1 true : -n 1 ./absent", "there is no such program: ./absent"),
    ("-K0 true", "-K0 is not supported")])
def test_a_mistake_is_refused_by_name(vm, words, message):
    vm.write("hosts.txt", "north\n")
    vm.sh(f"pvm mpirun {words}", out="", status=1, err=message)


@pytest.mark.parametrize("name, ours", [("mpic++", "mpicxx"), ("mpif77", "mpifort"),
                                        ("mpif90", "mpifort")])
def test_another_name_of_a_compiler_leads_to_ours(vm, name, ours):
    vm.sh(f"pvm {name} -O2 source -o program", out="", status=1, err=f"did you mean `{ours}`?")


def test_every_option_of_open_mpi_is_known(vm):
    need("mpirun.openmpi")
    page = vm.sh("mpirun.openmpi --allow-run-as-root --help all").out
    names = {name for line in re.findall(r"(?m)^ {0,3}(-\S+)", page) for name in line.split("|")}
    assert len(names) > 100
    done = vm.sh(f"for name in {' '.join(sorted(names))}; do pvm mpirun $name; done >/dev/null",
                 status=1)
    assert "unknown option" not in done.err


def test_the_options_of_mpich_choose_the_variables_of_the_ranks(vm):
    vm.env |= {"A": "a", "B": "b"}
    show = "sh -c 'echo $PMI_RANK/$MPI_LOCALRANKID $A $B $C'"
    vm.sh(f"pvm mpiexec -genv A 1 -n 1 -env C=3 {show} : -n 1 {show} | sort",
          out="0/0 1 b 3\n1/1 1 b\n")
    vm.sh(f"pvm mpiexec -genvlist B -n 1 {show}", out="0/0 b\n")
    vm.sh("HYDRA_LAUNCHER_EXTRA_ARGS='-l bob' pvm mpiexec -hosts north true", status=1,
          err="sets HYDRA_LAUNCHER_EXTRA_ARGS")


def test_the_system_keeps_its_own_mpirun(vm):
    vm.write("../bin/mpirun", "#!/bin/sh\necho system")
    vm.sh("PATH=~/bin:$PATH; pvm -np 1 mpirun; pvm -n 1 mpirun x; pvm run mpirun ::: x",
          out="system\n" * 3)


def test_a_run_path_does_not_lead_a_rank_to_another_library(vm):
    build_for_other_library(vm, "program")
    vm.sh("./program", out="decoy\n")
    vm.sh("pvm mpirun -n 2 ./program", out="size 2 sum 1\n")
    vm.sh("pvm mpirun -n 2 sh -c 'LD_LIBRARY_PATH= ./program'", out="size 2 sum 1\n")


def test_nor_does_that_of_a_library_for_dlopen(vm):
    build_for_other_library(vm, "module.so", "-shared", "-fPIC")
    vm.write("loader.c", LOADER)
    vm.sh("cc -w loader.c -o loader -ldl && ./loader ./module.so", out="decoy\n")
    vm.sh("pvm mpirun -n 2 ./loader ./module.so", out="size 2 sum 1\n")


@pytest.mark.parametrize("path", ["$HOME/other:$LD_LIBRARY_PATH", "$HOME/other"])
def test_nor_does_a_search_path_that_a_script_has_changed(vm, path):
    """module.so needs the library directly, and outer.so through another one. The directory has
    another libpvm3 too, as /usr/lib may."""
    build_for_other_library(vm, "program")
    vm.write("loader.c", LOADER)
    vm.sh(f"""set -e; cc -w loader.c -o loader -ldl
        cc -I{library_of(vm.build)}/include -shared -fPIC rank.c ~/other/libmpi.so.40 -o module.so
        cp module.so ~/other/libinner.so
        cc -shared -xc /dev/null -Wl,-soname,libpvm3.so.3 -o ~/other/libpvm3.so.3
        cc -shared -xc /dev/null -Wl,--no-as-needed -L ~/other -linner -o outer.so""")
    for module in "./module.so", "./outer.so", "libinner.so":
        script = f"sh -c 'LD_LIBRARY_PATH={path} ./loader {module}'"
        vm.sh(script, out="decoy\n")
        vm.sh(f"pvm mpirun -n 2 {script}", out="size 2 sum 1\n")


def test_a_module_keeps_its_own_functions_and_fortran_its_special_arguments(vm):
    need("gfortran")
    vm.write("loader.c", LOADER)
    vm.write("own.c", """
        #include <mpi.h>
        int mpi_comm_rank(void) { return 0; }
        int main(void) { return MPI_Init(0, 0) + mpi_comm_rank() + MPI_Finalize(); }
    """)
    vm.write("sum.f90", """
        use mpi
        call MPI_Init(ierr)
        n = 2
        call MPI_Allreduce(MPI_IN_PLACE, n, 1, MPI_INTEGER, MPI_SUM, MPI_COMM_WORLD, ierr)
        if (n /= 4) error stop
        call MPI_Finalize(ierr)
        end
    """)
    vm.sh("cc -w loader.c -o loader -ldl && pvm mpicc -shared -fPIC own.c -o own.so && "
          "pvm mpifort -shared -fPIC sum.f90 -o sum.so")
    for module in "own", "sum":
        vm.sh(f"pvm mpirun -n 2 sh -c 'LD_LIBRARY_PATH= ./loader ./{module}.so'")


def test_a_program_that_the_loader_starts_gets_the_library_too(vm):
    build_for_other_library(vm, "program")
    loader = re.search(r"interpreter: (.*)]", vm.sh("readelf -l program").out)[1]
    vm.sh(f"pvm mpirun -n 2 {loader} --library-path /nowhere ./program", out="size 2 sum 1\n")


def test_other_programs_of_a_rank_load_no_mpi_and_the_compiler_of_open_mpi_works(vm):
    need("mpicc.openmpi")
    vm.sh("pvm mpirun -n 1 grep -c 'libmpi\\|libpvm3' /proc/self/maps", out="0\n", status=1)
    vm.sh("pvm mpirun -n 1 sh -c 'mpicc.openmpi --showme:libs'", out="mpi\n")


def test_no_other_launcher_turns_a_program_into_separate_ranks(vm):
    build_rank(vm)
    refusal = "each process would run alone as rank 0"
    vm.sh("pvm -np 2 env ./rank", out="", status=1, err=refusal)
    for variables in ("SLURM_STEP_NUM_TASKS=2", "PMI_SIZE=2 PMI_FD=5",
                      "OMPI_COMMAND=rank OMPI_COMM_WORLD_SIZE=2"):
        vm.sh(f"{variables} ./rank", out="", status=1, err=refusal)
    vm.sh("SLURM_NTASKS=8 SLURM_PROCID=0 ./rank", out="size 1 sum 0\n")


def test_an_mpi_that_pvm_does_not_replace_fails_in_a_rank(vm):
    vm.write("init.c", """
        #include <dlfcn.h>
        int main(void)
        {
            int (*init)(void *, void *) = dlsym(dlopen("./other.so", RTLD_NOW), "MPI_Init");
            return init(0, 0) + 42;
        }
    """)
    vm.sh(f"cc init.c -o init -ldl && ln -s {mpich_library(vm)}/libmpich.so other.so")
    vm.sh("./init", status=42)
    vm.sh("pvm mpirun -n 2 sh -c './init; test $? != 42'")
