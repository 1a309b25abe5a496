# SPDX-License-Identifier: BSD-3-Clause
"""`pvm mpirun` on hosts that share nothing with the user's computer."""
import re

import pytest

from mpi_tools import HERE, library_of, need
from mpirun_programs import build_for_other_library, build_rank
from processes import await_end

pytestmark = pytest.mark.faults


@pytest.fixture
def pair(vm, hosts):
    library_of(vm.build)
    return hosts.make("north"), hosts.make("south")


def test_files_come_back_after_a_failure_and_its_host_is_named(vm, pair):
    build_rank(vm)
    vm.sh("pvm mpirun --host north,south:2 ./rank abort", out="last words\n", status=7,
          err="rank 1 on south called MPI_Abort with code 7")
    assert [vm.read(f"out.{rank}") for rank in range(3)] == ["0\n", "1\n", "2\n"]


def test_a_lost_host_ends_the_run(vm, pair):
    build_rank(vm)
    vm.sh("pvm add north south")
    run = vm.begin("pvm mpirun --host north,south ./rank hang")
    assert run.stdout.readline() == b"last words\n"
    vm.sh("pvm spawn -south /bin/sh -c 'kill -9 $PPID' || true")
    assert re.search("rank 1 on south (was lost|ended)", vm.end(run, status=1).err)


@pytest.mark.parametrize("loss", ["launcher", "computer"])
def test_the_ranks_end_with_their_launcher(vm, hosts, pair, loss):
    hosts.make("west")
    vm.env["PVM_DEAD_AFTER"] = "2"
    vm.sh("pvm add north south west")
    run = vm.begin("exec pvm mpirun --host north,south sh -c 'trap \"\" TERM; echo $$; sleep 999'")
    ranks = [int(run.stdout.readline()) for _ in pair]
    if loss == "computer":
        vm.sh("pvm spawn -. /bin/sh -c 'kill -9 $PPID' || true")
    else:
        run.kill()
    await_end(*ranks)
    run.communicate()


def test_the_users_own_open_mpi_is_not_sent(vm, pair):
    build_for_other_library(vm, "program")
    vm.sh("pvm mpirun --host north,south ./program", out="size 2 sum 1\n")
    assert not [path for host in pair for path in host.home.rglob("*")
                if path.is_file() and b"decoy" in path.read_bytes()]


def test_an_installed_program_is_sent_to_a_host_that_lacks_it(vm, pair):
    pair[0].as_root("mount --bind /dev/null /usr/bin/factor")
    vm.sh("pvm mpirun --host north,south factor 6", out="6: 2 3\n" * 2)
    assert [len(list(host.home.rglob("bin/factor"))) for host in pair] == [1, 0]
    vm.sh("pvm -np 1 -S north --no-local factor 6", out="", status=1)


def test_no_rank_starts_unless_all_hosts_join_and_get_the_directory(vm, pair):
    pair[1].at_login("exit 255")
    vm.sh("pvm mpirun --host north,south echo ran", out="", status=1, err="south has not joined")
    vm.sh("cd && pvm mpirun --host north,localhost echo ran", out="", status=1,
          err="--copy-folder")
    vm.sh("cd && pvm mpirun -n 1 echo ran", out="ran\n")


def test_the_home_is_sent_when_asked_for(vm, pair):
    vm.write("data", "mine\n")
    vm.sh("pvm add north && HOME=$PWD pvm mpirun --copy-folder --host north cat data >out")
    assert vm.read("out").endswith("mine\n")


@pytest.mark.parametrize("home", [".", "ann"])
def test_the_hidden_entries_of_the_home_stay_here(vm, pair, home):
    for name in ".ssh/id_ed25519", ".netrc", "code/.settings":
        vm.write(f"{home}/{name}", "text\n")
    vm.sh("pvm add north")
    done = vm.sh(f"HOME=$PWD/{home} pvm mpirun --copy-folder --host north find {home} -type f",
                 out=f"{home}/code/.settings\n", err="hidden entries of your home directory")
    assert done.err.count("\n") == 1


def test_a_program_in_a_hidden_directory_of_the_home_runs(vm, pair):
    build_rank(vm)
    vm.sh("mkdir -p .local/bin && mv rank .local/bin && pvm add north")
    vm.sh("HOME=$PWD PATH=$PWD/.local/bin:$PATH pvm mpirun --copy-folder --host north:2 rank",
          out="size 2 sum 1\n")


def test_a_directory_above_the_limit_is_not_sent_unasked(vm, pair):
    vm.sh("truncate -s 3G large && pvm mpirun --host north echo ran", out="", status=1,
          err="--copy-folder")


def test_an_unreadable_pvmignore_is_not_blamed_on_the_size(vm, pair):
    done = vm.sh("echo a | iconv -t UTF-16 >.pvmignore && pvm mpirun --host north echo ran", out="",
                 status=1, err="UTF-8")
    assert "smaller" not in done.err


def test_a_running_daemon_does_not_log_in_by_another_pvm_rsh(vm, pair):
    vm.sh("pvm add north")
    other = 'PVM_RSH="env $PVM_RSH" pvm mpirun --host'
    vm.sh(f"{other} south echo ran", out="", status=1, err="PVM_VMID")
    vm.sh(f"{other} north echo ran", out="ran\n")
    vm.sh(f"PVM_VMID=own {other} south echo ran", out="ran\n")


def test_x_sends_a_variable_that_describes_this_computer(vm, pair):
    vm.sh("DISPLAY=:7 pvm mpirun -H north:2 -n 1 -x DISPLAY sh -c 'echo 1$DISPLAY' : "
          "-n 1 sh -c 'echo 2$DISPLAY' | sort", out="1:7\n2\n")


def test_a_parameter_about_logins_is_refused_only_if_the_run_logs_in(vm, pair):
    vm.write("../.openmpi/mca-params.conf", "plm_rsh_args = -l bob\n")
    vm.sh("pvm mpirun --host north echo ran", out="", status=1,
          err='mca-params.conf sets plm_rsh_args to "-l bob"')
    vm.sh("pvm mpirun --host localhost echo ran", out="ran\n")
    vm.sh("pvm mpirun --mca plm_rsh_args '' --host north echo ran", out="ran\n")


def test_a_detached_run_has_the_users_parameters_and_not_the_hosts(vm, pair):
    vm.write("../.prte/mca-params.conf", "-x A=mine\nrmaps_base_n_pernode = 2\n")
    pair[0].write(".openmpi/mca-params.conf", "orte_rankfile = ranks\n")
    assert run_detached(vm, "--host north:4 printenv A").count("mine\n") == 2


def test_a_detached_run_has_the_same_ranks(vm, pair):
    build_rank(vm)
    vm.write("hosts", "north slots=1\nsouth slots=2\n")
    vm.sh("pvm mpirun --detach --name sum --hostfile hosts -n 1 ./rank : -n 2 ./rank </dev/null")
    vm.sh("pvm runs sum wait")
    assert "size 3 sum 3\n" in vm.sh("pvm runs sum fetch").out


def run_detached(vm, words):
    """Returns all that the user sees."""
    return vm.sh(f"exec 2>&1; pvm mpirun --detach --name sum {words} </dev/null && "
                 "pvm runs sum wait && pvm runs sum fetch").out


def test_a_detached_run_does_not_send_the_users_own_open_mpi(vm, pair):
    build_for_other_library(vm, "program")
    vm.sh("""set -e; cd ~/other
        echo 'char needed[] = "decoy";' | cc -shared -fPIC -xc - -o libneeded.so
        cc -w -shared -fPIC -Wl,-soname,libmpi.so.40,--no-as-needed,-rpath,$PWD decoy.c \\
            -L. -lneeded -o libmpi.so.40""")
    assert "size 2 sum 1\n" in run_detached(vm, "-n 2 --host north,south ./program")
    assert not [path for host in pair for path in host.home.rglob("*")
                if path.is_file() and b"decoy" in path.read_bytes()]


def test_a_detached_run_sends_the_libraries_that_hosts_lack_except_open_mpi(vm, hosts, pair):
    need("mpicc.openmpi")
    vm.write("rank.c", (HERE / "rank.c").read_text())
    vm.sh("mpicc.openmpi rank.c -o rank -Wl,--no-as-needed -lgfortran && cp rank unused")
    three = [*pair, hosts.make("west")]
    for host in three:
        host.as_root("for name in libmpi.so.40 libgfortran.so.5; do "
                     "mount --bind /dev/null /usr/lib/*/$name; done")
    seen = run_detached(vm, "-n 3 --host north,south,west ./rank")
    assert "size 3 sum 3\n" in seen and "LD_PRELOAD" not in seen and "libmpi" not in seen
    assert not [path for host in three for path in host.home.rglob("libopen-*")
                if path.parent.name != "stubs"]


def test_a_detached_run_sends_an_installed_program_and_counts_the_slots(vm, pair):
    for host in pair:
        host.as_root("mount --bind /dev/null /usr/bin/factor")
    assert run_detached(vm, "--host north,south:2 factor 6").count("6: 2 3\n") == 3


@pytest.mark.full
def test_a_detached_run_takes_any_option(vm, pair):
    seen = run_detached(vm, "--nolocal --host north -x 'A=1\n2' --mca b '' sh -c 'echo \"<$A>\"'")
    assert "<1\n2>\n" in seen
