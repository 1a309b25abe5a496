# SPDX-License-Identifier: BSD-3-Clause
"""`pvm -np` without --copy-folder, on hosts that do not share the user's directory."""
import pytest

import fakessh
import pvmtest

pytestmark = pytest.mark.faults

THERE = "pvm -np 1 -S north --no-local"


@pytest.fixture
def north(hosts):
    return hosts.make("north")


def test_tasks_get_the_named_files_and_leave_the_home_alone(vm, north):
    north.write("out", "thesis\n")
    vm.sh("echo 7 | tee in unused")
    assert vm.sh(f"{THERE} sh -c 'cat in >out'").err == ""
    assert (vm.read("out"), (north.home / "out").read_text()) == ("7\n", "thesis\n")
    north.sh('[ -z "$(find pvm-work -type f)" ]')


def test_missing_a_file_of_the_user_fails_and_names_the_option(vm, north):
    vm.write("factor", "7\n")
    vm.write("job", "#!/bin/sh\ncat factor >result 2>/dev/null || echo 1 >result\n")
    done = vm.sh(f"{THERE} ./job", status=1, err="--copy-folder")
    assert "factor" in done.err and "north" in done.err and vm.read("result") == "1\n"
    assert vm.sh(f"{THERE} --per-host factor ./job").err == ""
    assert vm.sh(f"{THERE} --copy-folder ./job && cat result", out="7\n").err == ""


def test_a_host_with_an_old_project_gets_a_copy_unless_wd_names_it(vm, north):
    north.write("project/factor", "1\n")
    vm.write("factor", "100\n")
    vm.write("job", "#!/bin/sh\ncat factor\n")
    assert vm.sh(f"{THERE} ./job", out="100\n").err == ""
    project = north.sh("cd project; pwd").out.strip()
    vm.sh(f"pvm add 'north wd={project}'")
    assert vm.sh(f"{THERE} ./job", out="1\n").err == ""
    assert vm.sh("pvm mpirun --host north ./job", out="1\n").err == ""


def test_a_late_host_gets_a_directory_too(vm, north):
    vm.write("job", """
        #!/bin/sh
        pvm add north >/dev/null
        pvm spawn --follow -north /bin/sh -c 'echo late >out' >/dev/null
    """)
    vm.sh("pvm -np 1 ./job")
    assert vm.read("out") == "late\n" and not (north.home / "out").exists()


def test_tasks_that_share_a_file_fail_and_none_waits_for_ever(vm, north):
    vm.write("job", """
        #!/bin/sh
        if [ $PVM_INDEX = 0 ]; then echo 1 >ready; fi
        until [ -e ready ]; do sleep 0.05; done
    """)
    done = vm.sh("pvm -np 2 -S north ./job", status=1, err="ready")
    assert "north" in done.err and vm.read("ready") == "1\n"


def test_a_file_that_a_task_writes_outside_is_named(vm, north):
    vm.sh("mkdir ~/results")
    vm.write("job", "#!/bin/sh\nmkdir -p ~/results; echo 1 >~/results/total\n")
    vm.sh(f"{THERE} ./job", status=1, err="results/total")


@pytest.mark.full
def test_an_argument_may_name_the_directory_by_its_path(vm, north):
    vm.write("in", "7\n")
    assert vm.sh(f"{THERE} cp $PWD/in $PWD/out && cat out", out="7\n").err == ""


@pytest.mark.full
def test_it_works_in_the_home(vm, north):
    assert vm.sh(f"cd; echo 7 >in; {THERE} cp in out && cat out", out="7\n").err == ""
    assert not (north.home / "out").exists()


def test_files_from_outside_are_lent_to_the_host(vm, north):
    vm.sh("mkdir ~/data; echo 1 >~/data/k; echo 2 >../beside")
    vm.write("job", "#!/bin/sh\ncat ~/data/k\n")
    vm.sh(f"{THERE} ./job", status=1, err="--read-only ~/data/k")
    assert vm.sh(f"{THERE} --read-only ~/data/k ./job", out="1\n").err == ""
    assert vm.sh(f"{THERE} cat ../beside", out="2\n").err == ""
    assert not (north.home / "data/k").exists()


def test_they_are_lent_to_a_host_that_shares_the_directory_too(vm, north):
    shared = north.home.with_name("shared")
    vm.sh(f"mkdir ~/data {shared}; echo 1 >~/data/k")
    line = f"cd {shared}; {THERE} --read-only ~/data/k sh -c 'cat ~/data/k'"
    assert vm.sh(line, out="1\n").err == ""
    vm.sh(f"cd {shared}; {THERE.replace('1', '4')} cat ~/data/k", out="1\n" * 4)
    assert not (north.home / "data/k").exists()


@pytest.mark.parametrize("launcher", ["-np 1 -S north --no-local", "mpirun --host north:1"])
def test_detached_tasks_in_a_shared_directory_get_read_only_data(vm, north, launcher):
    """The first time north lacks the file, and the controller moves there while it is offered."""
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    shared = north.home.with_name("shared")
    vm.sh(f"mkdir {shared}; echo new >~/k")
    line = f"""cd {shared}; pvm {launcher} --detach --name a --read-only ~/k sh -c 'cat ~/k' >&2
               pvm runs a wait >&2; pvm runs a fetch; pvm runs a remove >&2"""
    vm.sh(line, out="new\n")
    pvmtest.wait_until(lambda: not (north.home / "k").exists(), "the loan ends")
    north.write("k", "older\n")
    vm.sh(line, out="new\n")


def test_detached_tasks_get_read_only_data_by_its_absolute_path(vm, north):
    vm.sh("""echo 1 >in; echo 2 >~/k; echo 3 >~/l
             pvm -np 1 -S north --no-local --detach --name a --read-only $PWD/in \\
                 --read-only=$HOME/k --read-only $PWD/../l sh -c 'cat in ~/k ~/l' >&2
             pvm runs a wait >&2; pvm runs a fetch; pvm runs a remove >&2""", out="1\n2\n3\n")


def test_read_only_data_covers_the_version_of_the_host(vm, north):
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    vm.sh("mkdir ~/data; echo new >~/data/k")
    (north.home / "data").mkdir()
    (north.home / "data/k").write_text("older\n")
    vm.write("job", "#!/bin/sh\ncat ~/data/k; readlink /proc/self/ns/user >ns$PVM_INDEX\n"
                    "until test -s ns0 -a -s ns1; do sleep 0.01; done\n")
    vm.sh("pvm -np 2 -S north --no-local ./job", status=1, err="--read-only ~/data/k")
    vm.sh("rm -f ns?; pvm -np 2 -S north --no-local --read-only ~/data ./job && cmp ns0 ns1",
          out="new\nnew\n")
    assert (north.home / "data/k").read_text() == "older\n"


@pytest.mark.full
def test_a_detached_launch_keeps_its_verdicts_for_wait_and_fetch(vm, north, hosts):
    hosts.make("south")
    vm.sh("echo 1 >~/k; echo old >deck")
    vm.write("misses", "#!/bin/sh\ncat ~/k 2>/dev/null; true\n")
    vm.write("shares", "#!/bin/sh\necho $PVM_INDEX >>deck\n")
    for name, said in ("misses", "--read-only ~/k"), ("shares", "--per-host 'deck'"):
        vm.sh(f"pvm --detach -np 2 -S north,south ./{name}")
        vm.sh(f"! pvm runs {name} wait && ! pvm runs {name} fetch", err=said)


@pytest.mark.parametrize("has_written", [False, True])
def test_a_lost_host_fails_the_run_only_if_it_has_written(vm, north, hosts, has_written):
    hosts.make("south")
    vm.write("job", f"""
        #!/bin/sh
        pvm spawn --follow -north /bin/sh -c '{"echo 1 >out; " * has_written}echo begun; sleep 600'
        true
    """)
    child = vm.begin("pvm -np 1 -S north,south ./job")
    while b"begun" not in child.stdout.readline():
        assert child.poll() is None
    if has_written:  # the agent reports a change within a tenth of a second
        vm.sh("sleep 1")
    pvmtest.end_pid(vm.daemons()["north"])
    done = vm.end(child, status=int(has_written))
    assert ("north is lost, and the files" in done.err) == has_written
