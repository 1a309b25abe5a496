# SPDX-License-Identifier: BSD-3-Clause
"""--copy-folder for `pvm run`, `pvm -np` and the executor."""
import os
import re
import signal
import sys
import tempfile

import pytest

import fakessh
import pvmtest
from computers import write

RUN = "pvm run -kj1 --no-local -S north --copy-folder"
TASKS = "pvm --copy-folder --no-local -S north,south"
EXECUTOR = """
    import os, pathlib, subprocess, sys, pvm
    def sh(line):
        return subprocess.run(line, shell=True, check=True, text=True, stdout=-1).stdout
    ex = pvm.Executor(3, hosts=["north", "south"], copy_folder=True)
    def on(host, line):
        return ex.options(host=host).submit(sh, line).result()
"""


@pytest.fixture(autouse=True)
def north(hosts):
    """The host north lacks the folder, and south has an old one."""
    hosts.make("south")
    write(fakessh.own_view(hosts.vm.home, "south", "project/factor"), "old\n")
    return hosts.make("north")


def leftovers(hosts):
    return [path for host in hosts.values() for path in host.tmp.glob("pvm-run.*")]


# ---- pvm run ----

def test_jobs_run_in_a_copy_also_beside_an_own_folder(vm):
    vm.sh("echo 7 >factor; pvm run --no-local -S south --copy-folder cp factor ::: out")
    assert vm.read("out") == "7\n"


@pytest.mark.parametrize("way", ["", "--detach --name a"])
def test_named_files_do_not_count_for_the_limit(vm, way):
    vm.sh("truncate -s 201M old.out; truncate -s 101M index; echo c >code; echo a >a; echo b >b;"
          "truncate -s 100M unused")
    done = vm.sh(f"{RUN} {way} --basefile index --transfer --return '*.out' "
                 "'echo $(ls) >{}.out; cat code {} >{}.new' ::: a b" +
                 " && pvm runs a wait && pvm runs a remove" * bool(way))
    assert "(2 files, 100.0 MiB)" in done.err and "lacks" not in done.err
    assert vm.sh("cat a.out a.new b.new").out == "a code index unused\nc\na\nc\nb\n"


def test_the_line_on_a_large_folder_has_a_command_that_works(vm):
    vm.sh("mkdir 'my data'; truncate -s 201M 'my data/raw'; echo c >code")
    job = "'cat code; wc -c <{}' ::: 'my data/raw'"
    said = vm.sh(f"{RUN} {job}", status=255).err
    command, = re.findall(r"north gets no jobs: .* write `(pvm run .*) \.\.\.`", said)
    assert vm.sh(f"{command} --no-local -S north {job}").out == f"c\n{201 << 20}\n"


@pytest.mark.parametrize("size", ["1K", "201M"])
def test_a_link_stays_one_where_its_target_is_seen(vm, size):
    """The hosts share /var/tmp with the user, but not her home."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as shared:
        vm.sh(f"truncate -s {size} {shared}/raw ../raw; ln -s {shared} data; ln -s ../raw own")
        if size == "201M":
            said = vm.sh(f"{RUN} true ::: 1", status=255).err
            assert "does not see" in said and "the link own leads" in said
            vm.sh("rm own; echo >own")
        done = vm.sh(f"echo data/raw | {RUN} --transfer 'readlink data own; ls data; : {{}}'")
        assert done.out == f"{shared}\nraw\n" and os.listdir(shared) == ["raw"]


# ---- pvm -np ----

def test_tasks_share_their_hosts_copy_and_their_files_come_back(vm, hosts):
    vm.write("bin/sim", """
        #!/bin/sh
        . "$(dirname "$0")/../factor"
        echo $((PVM_INDEX * factor)) >"$OUT/$PVM_INDEX"
        until [ $(ls out | wc -l) = 2 ]; do sleep 0.05; done
        [ $PVM_INDEX != 0 ] || mv todo done
        exit $1
    """)
    vm.sh(f"echo factor=7 >factor; mkdir out; echo x >todo; OUT=$PWD/out {TASKS} -np 4 bin/sim 3",
          status=3)
    assert vm.sh("cat out/* done .pvm-replaced/*/removed/todo").out == "0\n7\n14\n21\nx\nx\n"
    assert not leftovers(hosts)


def test_files_come_back_after_ctrl_c(vm):
    child = vm.begin(f"exec {TASKS} -np 2 sh -c 'echo >$PVM_INDEX; echo; exec sleep 1000'")
    assert child.stdout.readline() and child.stdout.readline()
    child.send_signal(signal.SIGINT)
    child.communicate()
    assert sorted(os.listdir(vm.folder)) == ["0", "1"]


def test_a_path_out_of_the_copy_is_loud(vm):
    assert "leads out of the copy" in vm.sh(f"{TASKS} -np 1 touch $PWD/x", status=255).err
    vm.write("sim", "#!/bin/sh\nmkdir -p ~/project; date >~/project/x")
    said = vm.sh(f"{TASKS} -np 2 ./sim", status=1).err
    assert re.search(r"north: \S+ was written outside the copy", said)


@pytest.mark.faults
def test_a_lost_host_is_a_failure_and_keeps_its_files(vm, north):
    vm.write("sim", """
        #!/bin/sh
        hostname >$(hostname)
        if [ -e south ]; then echo; until [ -e ~/go ]; do sleep 0.05; done; fi
    """)
    child = vm.begin(f"pvm add north south >/dev/null; exec {TASKS} -np 2 ./sim")
    child.stdout.readline()
    pvmtest.wait_until(lambda: vm.sh("pvm ps -a").out.count("sim") == 1, "one task has ended")
    os.kill(vm.daemons()["north"], signal.SIGKILL)
    (vm.home / "south/home/go").touch()
    said = child.communicate()[1].decode()
    assert child.returncode == 1 and sorted(os.listdir(vm.folder)) == ["sim", "south"]
    place, = re.findall(r"north: .* have not come back; its copy stays in (\S+)", said)
    assert north.sh(f"cat {place}/north").out == "north\n"


TEAM = """
    #include <pvm3.h>
    #include <signal.h>
    #include <stdio.h>
    #include <unistd.h>
    int main(void)
    {
        int tids[2], step = 0, factor, me = pvm_recover("sim", 2, tids);
        char name[32];
        if (fscanf(fopen("factor", "r"), "%d", &factor) != 1)
            return 1;
        pvm_keep("sim", &step, 1, PVM_INT);
        while (step < 4) {
            sprintf(name, "snapshot.%d.%d", me, step++);
            FILE *file = fopen(name, "w");
            fprintf(file, "%d\\n", step * factor);
            fclose(file);
            pvm_commit("sim");
            if (step == 2 && access("snapshot.0.0", F_OK) + access("snapshot.1.0", F_OK) < 0)
                pause(); /* only after a restart does a copy have both */
        }
        return pvm_exit();
    }
"""


@pytest.mark.faults
def test_a_restart_has_the_files_of_its_checkpoint(vm):
    vm.write("sim.c", TEAM)
    stage = vm.build.folder / "stage"
    vm.sh(f"echo 7 >factor; cc sim.c -o sim -I{vm.build.source}/include -L{stage}/lib -lgpvm3 -lpvm3"
          f" -Wl,-rpath,{stage}/lib; pvm add north south")
    child = vm.begin(f"exec {TASKS} --restart --checkpoint saved --checkpoint-every 0 -np 2 ./sim")
    pvmtest.wait_until((vm.folder / "saved/pvm.checkpoint").exists, "a checkpoint is stored")
    assert len(list(vm.folder.glob("snapshot.?.0"))) == 2
    os.kill(vm.daemons()["north"], signal.SIGKILL)
    said = child.communicate()[1].decode()
    assert child.returncode == 0 and "the job restarts from commit" in said, said
    assert vm.sh("cat snapshot.*").out == "7\n14\n21\n28\n" * 2


def test_one_line_names_the_option_for_all_hosts(vm):
    vm.write("factor", "new\n")
    tasks = vm.sh("pvm -S north,south -np 6 true").err
    calls = vm.python(EXECUTOR.replace("copy_folder=True", "")).err
    for said, remedy in (tasks, "--copy-folder"), (calls, "copy_folder=True"):
        line, = said.splitlines()
        assert "north: this folder is missing" in line and "factor differs" in line
        assert line.endswith("do not come back; if they use files, give " + remedy)


# ---- the executor ----

def test_sync_folder_goes_both_ways(vm, hosts):
    vm.sh("echo 1 >factor; mkdir -p old/a; echo >old/a/b; echo >.pvmignore 'log'")
    done = vm.python(EXECUTOR + """
    on("north", "cp factor result; echo 1 >>log")
    assert not os.path.exists("result")
    sh("echo 2 >factor; rm -r old")
    ex.sync_folder()
    print(sh("cat result log"), on("south", "cat factor result; ls"), sep="", end="")
    on("north", "cat factor >>result; echo 2 >>log")
    """)
    assert done.out == "1\n1\n2\n1\nfactor\nmain.py\nresult\n"
    assert vm.sh("cat result log; ls -d .pvm*").out == "1\n2\n1\n2\n.pvmignore\n"
    assert not leftovers(hosts)


@pytest.mark.parametrize("way", ["open(name, 'a', 1)", "FILES.setdefault(0, open(name, 'a', 1))"])
@pytest.mark.parametrize("here", ["", "watcher = open('log')", "append('here')"])
def test_no_sync_loses_a_line(vm, way, here):
    vm.write("log", "")
    vm.python(EXECUTOR + f"""
    FILES = {{}}
    def append(line, name="log"):
        print(line, file={way})
    def note(host, line):
        ex.options(host=host).submit(append, line).result()
    for turn in "123":
        note("north", "n" + turn)
        {here}
        note("south", "s" + turn)
        ex.sync_folder()
    """)
    assert set(vm.sh("cat log*").out.split()) >= {"n1", "n2", "n3", "s1", "s2", "s3"}


def test_large_results_and_vanishing_files_do_not_fail_a_sync(vm):
    done = vm.python(EXECUTOR + """
    on("north", "echo >trace")
    ex.sync_folder()
    on("north", "truncate -s 201M trace; echo 1 >small; echo >z; (until [ -e stop ]; do "
                "seq 9 >a.$$; rm a.$$; done; rm z) >/dev/null 2>&1 &")
    ex.sync_folder()
    on("north", ": >stop; while [ -e z ]; do sleep 0.05; done; test -s trace")
    print(on("south", "cat small"), end="")
    """)
    assert done.out == "1\n" and "lack trace" in done.err and "stays" not in done.err
    assert vm.sh("ls").out == "main.py\nsmall\nstop\ntrace\n"


def test_a_late_host_gets_the_first_state(vm):
    vm.write("factor", "first\n")
    done = vm.python(EXECUTOR.replace(', "south"', "") + """
    sh("echo later >factor")
    pvm.add_hosts("south")
    print(on("south", "cat factor"), end="")
    """)
    assert done.out == "first\n"


@pytest.mark.faults
@pytest.mark.parametrize("before, end, status", [
    ("pass", "", 0), ("on('north', 'true'); ex.sync_folder()", "", 0),
    ("on('north', 'true')", "", 1), ("on('north', 'true')", "ex.shutdown()", 1)])
def test_a_loss_fails_the_executor_unless_the_work_is_repeated(vm, before, end, status):
    done = vm.python(EXECUTOR + f"""
    {before}
    ex.options(host="north", retries=0).submit(lambda: os.kill(os.getppid(), 9)).exception()
    {end}
    """, status=status)
    assert ("north: the link to it was lost" in done.err) == bool(status)


def test_map_takes_the_option(vm):
    vm.write("work.py", "def items(): return range(9)\ndef work(n): open(f'{n}.out', 'w').close()")
    vm.python("import pvm")  # skips the test without the package
    vm.sh(f"{sys.executable} -m pvm map --copy-folder work.py north")
    assert len(list(vm.folder.glob("*.out"))) == 9
