# SPDX-License-Identifier: BSD-3-Clause
"""--same-path and its namespace. test_same_path_tools.py has the real programs."""
import os
import re

import pytest

import fakessh
import pvmtest
import signals
from computers import write

THERE = "--same-path --no-local -S north"
RUN = f"pvm run -kj2 {THERE}"


@pytest.fixture(autouse=True)
def north(vm, hosts):
    if not vm.build.is_linux():
        pytest.skip("needs the build for Linux")
    vm.write("factor", "7\n")
    return signals.prepare(vm, hosts.make("north"))


def own(vm, name=""):
    """The file that north has at that path in the user's home."""
    return fakessh.own_view(vm.home, "north", name)


def lose_home(host):
    host.write(".pvmprofile", "export HOME=/no-such-top/ann")
    host.vm.ordinary.append('.*working directory "/no-such-top')


def test_jobs_see_their_copies_under_all_names_and_the_hosts_folders_stay(vm, north):
    old = [write(own(vm, "project/factor"), "old\n"), north.write("project/factor", "old\n")]
    vm.write("job", f"""
        #!/bin/sh
        echo $0 $PWD $(pwd -P) $DATA $(readlink link) $(id -u)
        cat {vm.folder}/factor ~/project/factor $DATA link >$1
        ls *.out
    """)
    seen = f"./job {vm.home}/way {vm.folder} {vm.home}/way/factor {vm.folder}/factor {pvmtest.UID}"
    done = vm.sh("ln -s $PWD/factor link; ln -s project ../way; cd ../way; "
                 f"DATA=$PWD/factor {RUN} ./job ::: $PWD/a.out $PWD/b.out",
                 f"{seen}\na.out\n{seen}\nb.out\n")
    assert not done.err
    assert vm.read("a.out") == vm.read("b.out") == "7\n" * 4
    assert all(os.listdir(file.parent) == ["factor"] and file.read_text() == "old\n"
               for file in old)
    pvmtest.wait_until(lambda: not own(vm, "way").exists(), "the stub is gone")


def test_a_missing_path_leaves_the_home_writable_and_misleads_no_other_run(vm, north):
    vm.write("job", "#!/bin/sh\n: >~/.signals/came; "
             "until [ -e ~/.signals/go ]; do sleep 0.02; done; cat $1")
    first = vm.start().begin(f"{RUN} ./job ::: $PWD/factor")
    pvmtest.wait_until((north.home / ".signals/came").exists, "the job runs")
    vm.sh(f"{RUN} cat ::: $PWD/factor; pvm run --no-local -S north cat ::: factor", "7\n7\n")
    north.write(".signals/go", "")
    vm.end(first, "7\n")
    pvmtest.wait_until(lambda: not own(vm, "project").exists() and
                       not (north.home / "project").exists(), "the stubs are gone")


def test_a_folder_without_room_for_the_path_keeps_its_entries_and_takes_no_file(vm, north):
    """So does the root, where the host's home is missing."""
    write(own(vm, "project/file"), "a\n")
    write(own(vm, "project/folder/file"), "b\n")
    write(own(vm, "project/deep"), "in the way\n")
    own(vm, "project/link").symlink_to("file")
    lose_home(north)
    vm.write("deep/er/job", """
        #!/bin/sh
        cd ../.. && cat file folder/file link ~/project/deep/er/$1 && echo c >folder/new
        for lost in lost deep/lost; do touch $lost 2>&1 | grep -c Read-only; done
        unshare -r true
    """)
    vm.sh(f"cd deep/er; echo 7 >in; {RUN} ./job ::: in", "a\nb\na\n7\n1\n1\n")
    assert own(vm, "project/folder/new").exists() and own(vm, "project/deep").is_file()


def test_a_shared_folder_at_another_path_gets_the_users_path(vm, north):
    (north.home / "project").symlink_to(north.home / "shared")
    vm.folder.rename(north.home / "shared")
    vm.folder.symlink_to(north.home / "shared")
    vm.sh(f"cd {vm.folder}; {RUN} cp $PWD/factor ::: $PWD/out; cat out", "7\n", err="")


def test_options_name_files_by_the_users_path(vm):
    write(own(vm, "project/factor"), "old\n")
    write(own(vm, "project/out/a"), "old\n")
    vm.sh(f"{RUN} --transfer --return $PWD/out/'*' cp {{}} $PWD/out/b ::: $PWD/factor; "
          "ls out; cat out/b", "b\n7\n")
    vm.sh(f"echo >../data; {RUN} --basefile ../data true ::: 1", status=255,
          err="jobs would not find ../data")


@pytest.mark.parametrize("start, status", [(f"{RUN} ./job ::: 1", 1), pytest.param(
    f"pvm {THERE} -np 1 ./job 1", 1, marks=pytest.mark.full)])
def test_a_result_beside_the_directory_stays_there_and_fails(vm, start, status):
    write(own(vm, "out/old"), "")
    vm.write("../out/old", "")
    vm.write("job", "#!/bin/sh\necho 7 >../out/$1")
    vm.sh(start, status=status, err="out/1 on north, where it stays")


def test_a_hidden_venv_is_not_taken_for_present(vm):
    write(own(vm, "project/.venv/bin/python3"), "#!/bin/sh")
    vm.write(".venv/pyvenv.cfg", "")
    vm.write(".venv/bin/python3", "#!/bin/sh")
    vm.sh(f"VIRTUAL_ENV=$PWD/.venv PATH=$PWD/.venv/bin:$PATH {RUN} 'python3 -c {{}}' ::: 1",
          status=255, err="your active venv")


def test_a_host_that_forbids_it_is_refused_and_check_tells(vm, hosts, north):
    hosts.make("south")
    north.as_root("echo 1 >/proc/sys/user/max_user_namespaces")  # the login takes that one
    remedy = "make `unshare -rm true` work, or use --copy-folder"
    vm.sh(f"{RUN} touch ::: ran", status=255, err=remedy)
    vm.sh(f"pvm {THERE} -np 1 touch ran", status=1, err=remedy)
    assert os.listdir(vm.folder) == ["factor"]
    said = vm.sh("pvm check north south").out
    assert re.search(f"north +mount +note .*{remedy}", said) and re.search("south +mount +ok", said)


def test_the_tasks_of_a_copy_reach_each_others_descriptors(vm):
    """Python's workers share their objects in this way."""
    vm.write("task", """
        #!/bin/sh
        meet() { echo $$ >$1.$PVM_INDEX; until [ -s $1.0 -a -s $1.1 ]; do sleep 0.02; done; }
        exec 5<$1
        meet pid; cat /proc/$(cat pid.$((1 - PVM_INDEX)))/fd/5; meet end
    """)
    vm.sh(f"pvm {THERE} -np 2 ./task $PWD/factor", "7\n7\n")


@pytest.mark.parametrize("start", [f"pvm {THERE},south -np 1",
                                   pytest.param(f"{RUN} --once", marks=pytest.mark.full)])
def test_what_a_task_starts_is_the_copys_build_with_the_copys_library(vm, hosts, start):
    hosts.make("south")
    vm.write("main.c", '#include <stdio.h>\nint get(void); int main() { printf("=%d%d\\n", N, '
             "get()); }")
    build = ("echo 'int get(void) { return N; }' | cc -DN=$N -shared -xc - -o libget.so; "
             "cc -DN=$N main.c -o main -L. -lget -Wl,-rpath,$PWD")
    vm.write("task", """
        #!/bin/sh
        pvm add south
        pvm spawn --follow -north ./main; pvm spawn --follow -south $PWD/main
        pvm run -j1 --only-hosts -S : --once './main >out'
    """)
    own(vm).mkdir(parents=True)
    done = vm.sh(f"N=1; {build}; cp -r . {own(vm, 'project')}; N=2; {build}; "
                 f"{start} ./task; cat out")
    assert re.findall(r"=(\d\d)\n", done.out) == ["22"] * 3, done


@pytest.mark.full
def test_a_replica_of_the_root_leaves_the_systems_files_trusted(vm, north):
    lose_home(north)
    assert vm.python("""
        import os, pvm
        with pvm.Executor(2, hosts=["north"], same_path=True) as ex:
            print(*ex.options(host="north").submit(lambda: (
                os.stat("/").st_uid == os.getuid(), pvm._core.calls["is_trusted"]("/usr/bin/env")
            )).result())
    """).out == "True True\n"
