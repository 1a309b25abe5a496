# SPDX-License-Identifier: BSD-3-Clause
"""--copy-folder for `pvm run` and `pvm -np`."""
import os
import re
import signal
import tempfile

import pytest

import fakessh
import pvmtest
from computers import write

pytestmark = pytest.mark.seconds(40)

RUN = "pvm run -kj1 --no-local -S north --copy-folder"
TASKS = "pvm --copy-folder --no-local -S north,south"
# Member 1 is killed once.
TEAM = r"""
    #include <pvmteam.h>
    #include <signal.h>
    #include <stdio.h>
    int main(void)
    {
        int step = 0, factor, me, status = -1;
        char name[32];
        if (fscanf(fopen("factor", "r"), "%d", &factor) != 1)
            return 1;
        pvm_keep("sim", &step, 1, PVM_INT);
        while (status < 0 && (me = pvm_recover("sim", 2, NULL)) >= 0)
            for (int first = step; step < 3; ) {
                sprintf(name, "snapshot.%d.%d", me, step++);
                FILE *file = fopen(name, "w");
                fprintf(file, "%d\n", step * factor);
                fclose(file);
                if (first == 0 && me == 1 && step == 2)
                    raise(SIGKILL);
                if ((status = pvm_commit("sim")) < 0)
                    break;
            }
        return pvm_exit();
    }
"""


@pytest.fixture(autouse=True)
def north(hosts):
    """The host north lacks the folder, and south has an old one."""
    hosts.make("south")
    write(fakessh.own_view(hosts.vm.home, "south", "project/factor"), "old\n")
    return hosts.make("north")


def test_jobs_run_in_a_copy_also_beside_an_own_folder(vm):
    vm.sh("echo 7 >factor; pvm run --no-local -S south --copy-folder cp factor ::: out")
    assert vm.read("out") == "7\n"


@pytest.mark.parametrize("way", ["", pytest.param("--detach --name a", marks=pytest.mark.full)])
def test_named_files_do_not_count_for_the_limit(vm, way):
    size = pvmtest.size(1, 100)
    vm.sh(f"truncate -s 201M old.out; truncate -s {size + 1}M index; truncate -s {size}M unused;"
          "echo c >code; echo a >a; echo b >b")
    done = vm.sh(f"{RUN} {way} --basefile index --transfer --return '*.out' "
                 "'echo $(ls) >{}.out; cat code {} >{}.new' ::: a b" +
                 " && pvm runs a wait && pvm runs a remove" * bool(way))
    assert "copy lacks" not in done.err
    assert vm.sh("cat a.out a.new b.new").out == "a code index unused\nc\na\nc\nb\n"


@pytest.mark.parametrize("size", ["1K", pytest.param("201M", marks=pytest.mark.full)])
def test_a_link_stays_one_where_its_target_is_seen(vm, size):
    """The hosts share /var/tmp with the user, but not her home."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as shared:
        vm.sh(f"truncate -s {size} {shared}/raw ../raw; ln -s {shared} data; ln -s ../raw own")
        done = vm.sh(f"echo data/raw | {RUN} --transfer 'readlink data own; ls data; : {{}}'")
        way = os.path.relpath(f"/pvm-linked{vm.home}/raw", vm.folder)
        own = f"{way}\n"  # it leads to a copy of its target
        assert done.out == f"{shared}\n{own}raw\n" and os.listdir(shared) == ["raw"]


# ---- pvm -np ----

def test_tasks_share_their_hosts_copy_and_their_files_come_back(vm, hosts):
    write(fakessh.own_view(vm.home, "south", "project/bin/sim"), "#!/bin/sh\necho old")
    vm.write("bin/sim", """
        #!/bin/sh
        . "$(dirname "$0")/../factor"
        echo $((PVM_INDEX * factor)) >out/$PVM_INDEX
        until [ $(ls out | wc -l) = 2 ]; do sleep 0.05; done
        [ $PVM_INDEX != 0 ] || mv todo done
        exit 3
    """)
    vm.sh(f"echo factor=7 >factor; mkdir out; echo x >todo; {TASKS} -K0 -np 4 bin/sim '{{2}}'",
          status=3)
    vm.sh("cat out/* done .pvm-replaced/*/removed/todo", "0\n7\n14\n21\nx\nx\n")
    assert not any(os.listdir(host.home / "pvm-work/copies") for host in hosts.values())


def test_files_come_back_after_ctrl_c(vm):
    child = vm.begin(f"exec {TASKS} -np 2 sh -c 'echo >$PVM_INDEX; echo; exec sleep 1000'")
    assert child.stdout.readline() and child.stdout.readline()
    os.killpg(child.pid, signal.SIGINT)
    vm.end(child, status=-signal.SIGINT)
    assert sorted(os.listdir(vm.folder)) == ["0", "1"]


@pytest.mark.faults
def test_a_descendant_works_in_a_copy_also_on_a_late_host(vm, hosts):
    hosts.make("late")
    vm.sh("echo 7 >factor; pvm --copy-folder -S south -np 1 sh -c 'pvm add late; for h in late "
          """south; do pvm spawn "->" -$h:$PWD /bin/cp factor $h; done'""")
    vm.sh("cat late south", "7\n7\n")


def test_a_script_imports_from_the_copy_and_a_variable_leads_there(vm):
    vm.sh("mkdir lib; echo 'import near, far' >main.py;"
          "echo 'print(7)' | tee near.py >lib/far.py;"
          f"PYTHONPATH=$PWD/lib {TASKS} -np 2 python3 main.py", "7\n" * 4)


def test_a_program_of_the_folder_runs_in_the_copy_also_by_its_absolute_path(vm):
    for place in vm.folder, fakessh.own_view(vm.home, "south", "project"):
        write(place / "bin/sim", '#!/bin/sh\ncat "$(dirname "$0")/../factor"')
    vm.sh(f"echo 7 >factor; {TASKS} -np 2 $PWD/bin/sim ::: a", "7\n7\n")
    vm.sh(f"PATH=$PWD/bin:$PATH {TASKS} -np 2 sim", "7\n7\n")


def test_a_copy_stays_until_its_files_are_stored(vm, north):
    vm.sh("mkdir -m 555 closed; echo closed >.pvmignore")
    said = vm.sh(f"{TASKS} -np 2 sh -c 'mkdir closed; echo 1 >closed/a'", status=1).err
    place, = re.findall(r"north: .* its copy stays in (\S+)", said)
    assert north.sh(f"cat {place}/closed/a").out == "1\n"


def test_the_files_of_a_task_without_output_and_of_a_busy_child_come_back(vm):
    vm.write("late", "#!/bin/sh\nwhile kill -0 $1; do :; done 2>/dev/null; seq 99999 >$2")
    vm.sh(f"{TASKS} -np 1 sh -c './late $$ child >/dev/null 2>&1 & "
          "pvm spawn -$(hostname):$PWD ./late $$ task'")
    vm.sh("tail -qn1 child task", "99999\n99999\n")


def test_a_child_that_stays_is_named_and_keeps_its_copy(vm, north):
    said = vm.sh("pvm --copy-folder --no-local -S north -np 1 sh -c 'sleep 999 >&- 2>&- &'",
                 status=1).err
    place, = re.findall(r"sleep still runs in the copy.* stays in (\S+) until", said)
    north.sh(f"test -d {place}")


def test_a_refusal_starts_nothing(vm):
    vm.sh(f"cd; {TASKS} -np 1 touch project/x", status=1, err="because it holds your home")
    assert not os.listdir(vm.folder)


@pytest.mark.faults
def test_a_team_reads_an_input_and_writes_snapshots(vm):
    vm.write("sim.c", TEAM)
    stage = vm.build.folder / "stage"
    vm.sh(f"echo 7 >factor; cc sim.c -o sim -I{vm.build.source}/include -L{stage}/lib -lgpvm3 "
          f"-lpvm3 -Wl,-rpath,{stage}/lib; {TASKS} -np 2 ./sim", err="ended by signal 9")
    vm.sh("cat snapshot.*", "7\n14\n21\n" * 2)


@pytest.mark.full
def test_a_host_with_this_computers_name_gets_a_private_directory(vm, north):
    north.as_root("hostname " + os.uname().nodename)
    assert not vm.sh("pvm -S north -np 2 sh -c 'pwd >place$PVM_INDEX'").err
    here, there = sorted((vm.read("place0"), vm.read("place1")), key=len)
    assert here == f"{vm.folder}\n" and "/pvm-work/copies/" in there
