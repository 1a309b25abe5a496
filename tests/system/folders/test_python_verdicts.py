# SPDX-License-Identifier: BSD-3-Clause
"""A call on a host that lacks the user's files gets hers, runs elsewhere, or raises."""
import shlex
import sys

import pytest

import fakessh

pytestmark = pytest.mark.seconds(10)

HEAD = """
    import glob, os, pathlib, pvm, sys, time
    from subprocess import getoutput as sh
    def outcome(future):
        return str(future.exception() or future.result()).replace(os.path.expanduser("~"), "~")
    def fresh(function, *args, **options):
        with pvm.Executor(1, **options) as ex:
            return outcome(ex.options(host="south").submit(function, *args))
    pvm.add_hosts("south")
"""


@pytest.fixture(autouse=True)
def south(vm, hosts):
    vm.write("data/a.csv", "1")
    vm.write("../k.txt", "100")
    host = hosts.make("south")
    host.write("k.txt", "1")
    host.write("out.txt", "unrelated")
    return host


def test_files_come_back_from_a_private_directory_before_the_result(vm, south):
    vm.env["PYTHONPATH"] += f":{vm.folder}/data:{vm.home}"
    vm.write("own.py", "def write(name): return open(name, 'w').write('new')")
    done = vm.python(HEAD + """
    import own
    def use_libraries():
        import importlib.metadata, tempfile, traceback
        tempfile.TemporaryFile().close(), traceback.format_stack()
        return len(importlib.metadata.entry_points(group="none"))
    with pvm.Executor(2) as ex:
        there = ex.options(host="south")
        print(there.submit(own.write, "out.txt").result(), sh("cat out.txt"))
        print(there.submit(use_libraries).result())
        note = pvm.ActorOptions(host="south").actor(pathlib.Path, "note")
        print(note.write_text("x").result(), sh("cat note"))
    """)
    assert (done.out, done.err) == ("3 new\n0\n1 x\n", "")
    assert south.sh("cat out.txt").out == "unrelated"


def test_a_call_that_lacks_her_files_runs_elsewhere_and_leaves_nothing(vm):
    done = vm.python(HEAD + """
    def count(n):
        found = len(glob.glob("data/*.csv"))
        sh(f"echo {found} >>counts; touch made-{found}")
        time.sleep(0.01)
        return found
    with pvm.Executor(3) as ex:
        ex.options(host="south").submit(abs, 0).result()  # its worker is ready
        print(set(ex.map(count, range(30))))
    """)
    assert done.out == "{1}\n" and "south is left out: a call" in done.err
    assert vm.read("counts") == "1\n" * 30 and not (vm.folder / "made-0").exists()


def test_it_raises_without_another_host_and_the_remedies_work(vm):
    missed, copied, stale, waived, written, once = vm.python(HEAD + """
    print(fresh(glob.glob, "data/*"), fresh(glob.glob, "data/*", copy_folder=True), sep="\\n")
    print(fresh(sh, "cat ~/k.txt"), fresh(sh, "cat ~/k.txt", per_host="~/k.txt"), sep="\\n")
    print(fresh(sh, "echo 1 >~/total.txt"), fresh(os.path.exists, "data", retries=0), sep="\\n")
    """).out.splitlines()
    assert "copy_folder=True" in missed and copied == "['data/a.csv']"
    assert "~/k.txt" in stale and "per_host=" in stale and waived == "1"
    assert "~/total.txt" in written and "retries=0" in once


def test_an_old_project_gets_a_copy_unless_wd_chooses_it(vm):
    old = fakessh.own_view(vm.home, "south", "project/data")
    old.mkdir(parents=True)
    (old / "a.csv").write_text("old")
    assert vm.python(HEAD + """
    print(fresh(sh, "cat data/a.csv"))
    pvm.delete_hosts("south"), pvm.add_hosts(f"south wd={os.getcwd()}")
    print(fresh(sh, "cat data/a.csv"))
    """).out == "1\nold\n"


def test_a_change_without_a_sync_is_never_missed(vm):
    done = vm.python(HEAD + """
    def after(change, use, syncs=False):
        with pvm.Executor(2, copy_folder=True) as ex:
            there = ex.options(host="south")
            there.submit(sh, use).result()
            ex.options(host=pvm.me().host).submit(sh, change).result()
            if syncs:
                ex.sync_folder()
            found = outcome(there.submit(sh, use))
            print("refused" if "sync_folder()" in found else found)
    after("echo 2 >data/a.csv", "cat data/a.csv")
    after("echo 3 >data/a.csv", "cat data/a.csv", syncs=True)
    after("touch new", "test -e new")
    after("touch data/b.csv", "echo data/*")
    after("rm data/b.csv", "cat data/b.csv")
    after("touch unrelated", "cat data/a.csv")
    """)
    assert done.out.split() == ["refused", "3", "refused", "refused", "refused", "3"]


def test_calls_that_count_in_one_file_are_right_or_raise(vm):
    vm.write("count", "0\n")
    assert vm.python(HEAD + """
    with pvm.Executor(2, copy_folder=True) as ex:
        def count(host):
            future = ex.options(host=host).submit(sh, "echo $(($(cat count) + 1)) >count")
            print("raised" if future.exception() else sh("cat count"))
        for host in "south", pvm.me().host, "south", "south", pvm.me().host:
            count(host)
        ex.sync_folder()
        count("south")
    """).out.split() == ["1", "2", "raised", "raised", "3", "4"]


def test_a_call_that_uses_no_new_file_needs_no_request(vm):
    assert vm.python(HEAD + """
    with pvm.Executor(1, copy_folder=True) as ex:
        there, copies, requests = ex.options(host="south"), ex._loop.copies, []
        def read(_): return open("data/a.csv").read(), os.path.exists("none"), os.listdir("data")
        there.submit(read, 0).result()
        there.submit(exec, "import ssl").result()  # else a direct route reads openssl.cnf later
        copies.ask = lambda *words, ask=copies.ask: requests.append(words) or ask(*words)
        [there.submit(read, n).result() for n in range(20)], list(there.map(read, range(500)))
        print(requests)
    """).out == "[]\n"


def test_a_call_that_waits_for_a_file_of_hers_does_not_hang(vm):
    assert "sync_folder()" in vm.python(HEAD + """
    def wait(client):
        pvm.Task(client).send(0)
        while not os.path.exists("go"):
            time.sleep(0.05)
    with pvm.Executor(1, copy_folder=True) as ex:
        future = ex.options(host="south").submit(wait, pvm.me())
        pvm.recv(), sh("touch go")
        print(outcome(future))
    """).out


def test_a_command_of_python_is_not_watched_but_its_misses_count(vm, south):
    south.write("enter", '#!/bin/sh\ntest -z "$LD_PRELOAD" && exec "$@"')
    lines = vm.python(HEAD + f"""
    pvm.delete_hosts("south"), pvm.add_hosts("south python='sh ~/enter {sys.executable}'")
    print(fresh(sh, "echo 1 >made"), sh("cat made"))
    print(fresh(os.path.exists, "data/a.csv"))
    """).out.splitlines()
    assert lines[0] == " 1" and "copy_folder=True" in lines[1]


@pytest.mark.full
def test_matplotlib_is_no_alarm(vm):
    pytest.importorskip("matplotlib", reason="the Python module matplotlib is not installed")
    done = vm.python(HEAD + """
    def plot(name):
        import matplotlib.pyplot
        matplotlib.pyplot.plot([1, 2]), matplotlib.pyplot.savefig(name)
    plot("here.png")
    print(fresh(plot, "there.png"), os.path.exists("there.png"))
    """)
    assert done.out == "None True\n"


@pytest.mark.faults
def test_a_lost_host_fails_nothing_when_its_files_are_home(vm):
    assert vm.python(HEAD + """
    with pvm.Executor(2) as ex:
        there = ex.options(host="south", retries=0)
        there.submit(sh, "echo 1 >out").result()
        there.submit(lambda: pvm.spawn("/bin/sleep", 999, where="south") and 0).result()
        there.submit(lambda: os.kill(os.getppid(), 9)).exception()
        print(sh("cat out"), ex.submit(abs, -2).result())
    """).out == "1 2\n"


def test_calls_write_files_on_a_host_that_has_come_back(vm):
    assert vm.python(HEAD + """
    with pvm.Executor(1) as ex:
        for name in "ab":
            ex.options(host="south", retries=0).submit(sh, f"echo {name} >{name}").result()
            pvm.delete_hosts("south"), pvm.add_hosts("south")
        print(sh("cat a b"))
    """).out == "a\nb\n"


def test_a_call_runs_again_if_its_host_has_come_back_without_its_files(vm):
    assert vm.python(HEAD + """
    with pvm.Executor(1, copy_folder=True) as ex:
        there, copies = ex.options(host="south"), ex._loop.copies
        there.submit(abs, 0).result()
        def ask_late(*words):
            del copies.ask
            os.system("pvm delete south >&2; pvm add south >&2")
            return copies.ask(*words)
        copies.ask = ask_late
        there.submit(sh, "echo 1 >>out").result()
        print(sh("cat out"))
    """).out == "1\n"


def test_an_installation_without_the_service_is_named(vm):
    assert "must be installed beside pvmd" in vm.python(HEAD + """
    from pvm._base import _folder_service
    _folder_service.program = lambda: "/missing/pvm-run"
    try:
        pvm.Executor(hosts=["south"])
    except pvm.Error as error:
        print(error)
    """).out


def test_a_repeated_call_may_read_what_its_lost_worker_has_saved(vm):
    assert vm.python(HEAD + """
    print(fresh(sh, "grep -s . saved || { sleep 0.02; echo 7 >saved; kill -9 $PPID; }"))
    """).out == "7\n"


def test_a_job_leaves_a_host_on_which_it_would_need_files(vm, south):
    plain, missed, written, anywhere = vm.python(HEAD + """
    print(fresh(sh, "touch draft; rm draft; echo 1", job="a"))
    print(fresh(sh, "echo data/*", job="b"), fresh(sh, "touch out.txt", job="c"), sep="\\n")
    with pvm.Executor(3, job="d") as ex:
        print(set(ex.map(sh, ["sleep 0.02; cat data/a.csv ~/k.txt"] * 12)))
    [pvm.forget(name) for name in "abcd"]
    """).out.splitlines()
    assert plain == "1" and "has used data" in missed and "has written out.txt" in written
    assert anywhere == "{'1100'}" and south.sh("cat out.txt").out == "unrelated"
    assert "copy_folder" not in missed + written


def test_a_call_of_a_job_may_spawn_a_script_and_look_at_the_hosts_home(vm):
    """The host's home lies below the user's."""
    assert vm.python(HEAD + """
    def spawn():
        script = pathlib.Path(os.path.realpath(pathlib.Path.home()), ".cache/child.py")
        script.parent.mkdir(exist_ok=True)
        script.write_text("import pvm; pvm.parent().send(7)")
        return pvm.recv(*pvm.spawn(script, where="south")).obj
    print(fresh(spawn, job="a"))
    pvm.forget("a")
    """).out == "7\n"


@pytest.mark.parametrize("is_shared", [False, True])
def test_sync_folder_sends_read_only_data_from_outside_again(vm, south, is_shared):
    directory = south.home.with_name("shared") if is_shared else vm.folder
    vm.sh(f"mkdir -p {directory} ~/tables; echo old >~/tables/k")
    done = vm.python(HEAD + f"""
    os.chdir("{directory}")
    with pvm.Executor(1, hosts=["south"], read_only="~/tables") as ex:
        there = ex.options(host="south")
        print(there.submit(sh, "cat ~/tables/k").result())
        sh("echo newer >~/tables/k")
        ex.sync_folder()
        print(there.submit(sh, "cat ~/tables/k").result())
    """)
    assert done.out == "old\nnewer\n"


@pytest.mark.parametrize("name", ["k", "added"])
def test_sync_folder_raises_for_changed_data_beside_the_directory(vm, name):
    done = vm.python(HEAD + f"""
    sh("mkdir ../tables; echo 100 >../tables/k")
    with pvm.Executor(1, hosts=["south"], read_only="../tables") as ex:
        print(ex.options(host="south").submit(sh, "cat ../tables/k").result())
        sh("echo 7 >../tables/{name}")
        ex.sync_folder()
        print("synced")
    """, status=1)
    assert done.out == "100\n" and "running workers cannot get again" in done.err


def test_sync_folder_accepts_a_result_among_the_data_beside_the_directory(vm):
    done = vm.python(HEAD + """
    sh("mkdir ../tables; echo 1 >../tables/k")
    with pvm.Executor(1, hosts=["south"], read_only="../tables") as ex:
        there = ex.options(host="south")
        there.submit(sh, "cat ../tables/k >../tables/out").result()
        sh("mkdir ../tables/__pycache__; echo >../tables/__pycache__/m.pyc")
        ex.sync_folder()
        print(there.submit(sh, "cat ../tables/out").result())
    """)
    assert done.out == "1\n"


def test_a_job_raises_for_a_wrong_file_outside_the_home(vm, south):
    """/mnt stands for a disk that both computers have for themselves."""
    south.as_root("mount -t tmpfs -o mode=777 none /mnt; echo 1 | tee /mnt/same >/mnt/other")
    vm.write("script.py", HEAD + """
    for index, line in enumerate(["cat /mnt/same; ! test -e /mnt/none", "cat /mnt/other",
                                  "test -e /mnt/mine", "echo >/mnt/out", "ls /mnt"]):
        print(fresh(sh, line, job=f"j{index}").split(" on south")[0])
    print(fresh(sh, "cat /mnt/other", job="j1", per_host=["/mnt/other"]))
    [pvm.forget(f"j{index}") for index in range(5)]
    """)
    vm.start()
    mount = shlex.join(fakessh.in_namespaces(
        "m", "mount -t tmpfs none /mnt; echo 1 >/mnt/same; echo 2 | tee /mnt/mine >/mnt/other"))
    done = vm.python(f"import os; os.system({mount!r} + ' {sys.executable} script.py')")
    assert done.out.splitlines() == ["1", "a call has read another version of /mnt/other",
                                     "a call has missed /mnt/mine", "a call has written /mnt/out",
                                     "a call has listed other names in /mnt", "1"]


def test_a_result_below_a_new_temporary_directory_is_not_lost_silently(vm):
    done = vm.python(HEAD + """
    import tempfile
    with pvm.Executor(1) as ex, tempfile.TemporaryDirectory(dir="/tmp") as top:
        print(outcome(ex.options(host="south").submit(sh, f"mkdir -p {top}; echo 1 >{top}/part")))
    """)
    assert "/part on south, where it stays" in done.out


def test_a_second_run_writes_the_same_files_again(vm):
    """The files of one call come back while others have only emptied theirs."""
    vm.python("""
        import pvm, time
        def write(number):
            with open(f"data/{number}.txt", "w") as file:
                time.sleep(number % 2 * number / 2000)
                file.write(str(number))
        pvm.add_hosts("south slots=4")
        for _ in range(3):
            with pvm.Executor(8, copy_folder=True) as ex:
                list(ex.options(host="south").map(write, range(40)))
    """)
    vm.sh("cat data/*.txt | wc -c; ls data | wc -l", "70\n41\n")
