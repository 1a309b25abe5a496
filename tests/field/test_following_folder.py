# SPDX-License-Identifier: BSD-3-Clause
"""The folder follows a task to nodes, through restarts and from a job; the requests of
base/folder_service.h. system/folders/folder_turns.py draws whole projects for the same."""
import os
import shlex
import shutil
import signal
import subprocess

import pytest

import fakessh
import mppbed
import pvmtest
from computers import write

pytestmark = pytest.mark.seconds(20)

STORED = "$(od -An -j24 -N1 -tu1 saved/pvm.checkpoint 2>/dev/null)"
COPIES = "pvm-work/copies"


@pytest.fixture(autouse=True)
def north(hosts):
    """The host north lacks the folder, and south has an old one."""
    hosts.make("south")
    write(fakessh.own_view(hosts.vm.home, "south", "project/factor"), "old\n")
    hosts.vm.write("factor", "7\n")
    return hosts.make("north")


class Service:
    def __init__(self, vm):
        vm.start()
        vm.sh("pvm add north south")
        self.child = vm.begin("exec pvm-run --folder-service", stdin=subprocess.PIPE)
        self.address, = (word[1:] for word in self.read("\x1f") if word[0] == "V")
        self.places = dict(word[1:].split(":") for word in self.ask("prepare north south"))

    def read(self, separator=":"):
        text = b"\0"
        while not text.endswith(b"\0\0"):
            text += self.child.stdout.read1() or b"Eit has ended\0\0"
        return sorted(text.decode().replace("\x1f", separator).split("\0")[1:-2])

    def ask(self, request):
        self.child.stdin.write(request.encode() + b"\0")
        self.child.stdin.flush()
        return self.read()

    def on(self, host, line):
        return subprocess.check_output(["sh", "-ec", line], cwd=self.places[host], text=True)


def test_a_sync_moves_each_kind_of_change_both_ways_and_spares_open_files(vm):
    vm.sh("mkdir -p gone/below kind ../one ../two; touch gone/below/x kind/x old; echo 1 >../one/v;"
          "echo 2 >../two/v; ln -s ../one data")
    service = Service(vm)
    service.on("north", "echo n >n; ln -s n link; rm old; mkdir old; echo o >old/o; echo 1 >both")
    service.on("south", "echo 2 >both")
    vm.sh("echo 8 >factor; rm -r gone kind; echo k >kind; ln -sfn ../two data; mkdir new")
    with open(service.places["north"] + "/there", "w"), open(vm.folder / "here", "w"):
        clash, *spared = [word for word in service.ask("sync") if word[0] != "B"]
    assert clash in ("Cnorth:both", "Csouth:both") and spared == ["O:here", "Onorth:there"]
    assert service.on("south", "cat factor link old/o kind data/v; ls | grep -c ere || :"
                      ) == "8\nn\no\nk\n2\n0\n"
    service.on("south", "echo s >n; rm link; echo 3 >data/v")
    service.ask("sync")
    look = "LC_ALL=C ls; cat n both data/v"
    assert service.on("north", look) == service.on("south", look) == vm.sh(look).out
    assert service.ask("end north south") == []
    vm.sh("cat n ../two/v here there; sort both*; ! ls link", "s\n3\n1\n2\n")
    vm.end(service.child)
    vm.halt()


def test_a_sync_leaves_no_old_file_in_silence(vm):
    vm.sh("mkdir v1 v2 out; echo 1 >v1/x; echo 2 >v2/x; echo out >.pvmignore; touch out/raw")
    service = Service(vm)
    service.on("north", "mkdir -p out o/e; echo old >out/r; touch o/e/z; chmod 555 o/e")
    service.ask("sync")
    vm.sh("echo new >out/r; rm -r v1; ln -s v2 v1; chmod -R u+w o; mv o o2; echo 8 >factor")
    with open(service.places["north"] + "/factor"):
        assert service.ask("sync") == ["Onorth:factor"]
    for host in service.places:
        assert service.on(host, "echo out/* o*/e/z; cat out/r v1/x") == "out/r o2/e/z\nnew\n2\n"
    vm.end(service.child)
    vm.halt()


@pytest.mark.full
def test_the_synced_versions_of_a_file_are_kept_within_a_bound(vm):
    service = Service(vm)
    for version in range(4):
        service.on("north", f"echo {version} >state")
        service.ask("sync")
        if version == 1:
            vm.sh("cd .pvm-replaced/*/synced; cat state; truncate -s 513M state", "0\n")
    service.on("north", "echo 4 >>state")
    service.ask("sync")
    vm.sh("sort .pvm-replaced/*/synced/*", "1\n2\n")
    vm.end(service.child)
    vm.halt()


@pytest.mark.full
def test_of_a_growing_file_only_the_end_goes_out_unless_its_beginning_differs(vm):
    vm.sh("seq 200000 >log")
    service = Service(vm)

    def sent_bytes():
        return int(vm.python("""
            import pvm
            tasks = pvm._base._session.inquire("tasks", pvm.lib.tidtohost(pvm.lib.mytid()))
            print(*(task["bytes"] for task in tasks if task["name"].endswith("pvm-run")))
        """).out)

    for line, is_whole in ("echo 1 >>log", False), ("seq 0 300000 >log", True):
        before = sent_bytes()
        service.on("north", line)
        service.ask("sync")
        assert (sent_bytes() - before > 100000) == is_whole
        assert service.on("south", "cksum log") == service.on("north", "cksum log")
    vm.end(service.child)
    vm.halt()


@pytest.mark.full
def test_results_do_not_count_against_the_first_late_host(vm):
    vm.sh("pvm --copy-folder -np 1 sh -c 'truncate -s 201M result; pvm add north;"
          "pvm spawn -north /bin/cp factor out' >&2; cat out", "7\n")


def test_a_program_in_a_copy_gets_the_hosts_pvm_where_its_run_path_leads_nowhere(vm, north):
    north.at_login("unset LD_LIBRARY_PATH")
    vm.write("a.c", "int pvm_mytid(void); int main(void) { return pvm_mytid() < 0; }")
    vm.sh(f"ln -s {vm.build.lib} ~/lib; cc a.c -L$HOME/lib -lpvm3 -Wl,-rpath,$HOME/lib;"
          "unset LD_LIBRARY_PATH; pvm --copy-folder -S north -np 2 ./a.out")


def test_a_console_in_a_copy_passes_the_folder_on(vm):
    vm.write("sub/each", "cp ../factor $PVM_INDEX")
    said = vm.sh("pvm --copy-folder -S north,south --no-local -np 1 sh -c "
                 "'cd sub; pvm -np 3 sh each'; cat sub/?", "7\n" * 3).err
    assert "Use --copy-folder" not in said


def test_of_a_growing_file_only_the_end_comes_unless_its_beginning_differs(vm):
    service = Service(vm)

    def fetch(line):
        service.on("north", line)
        assert service.ask("fetch") == ["Bnorth:log"]

    fetch("echo 1 >log")
    with open(vm.folder / "log") as follower:
        fetch("echo 2 >>log")
        assert follower.read() == "1\n2\n"
    fetch("seq 4 6 >log")
    vm.sh("cat log; ! ls .pvm-replaced", "4\n5\n6\n")
    vm.sh("touch -r log ../time; seq 3 >log; touch -r ../time log")
    fetch("echo 7 >>log")
    fetch("echo 8 >>log")
    vm.sh("echo $(cat log log.job*)", "1 2 3 4 5 6 7 8\n")
    vm.end(service.child)
    vm.halt()


@pytest.mark.faults
@pytest.mark.parametrize("option", ["--copy-folder",
                                    pytest.param("--same-path", marks=pytest.mark.full)])
def test_a_restart_and_a_second_command_continue_the_files_of_a_lost_host(vm, option):
    pvmtest.give(shutil.copy(vm.build.helpers / "command_team", vm.folder))
    vm.write(".pvmignore", "series.0\n")
    vm.write("step", """
        [ $FIRST_STEP$STEP != 02 ] || exit 75
        echo $(($(cat factor) * STEP)) | tee new.$PVM_INDEX >at.$PVM_INDEX.$STEP
        mv new.$PVM_INDEX last.$PVM_INDEX
        echo >snap.$PVM_INDEX.$STEP; rm -f snap.$PVM_INDEX.$((STEP - 1))
    """)
    line = (f"pvm {option} --restart --checkpoint saved --checkpoint-every 0 --no-local "
            "-S north,south -np 2 ./command_team 5 '[ $STEP != \"$STOP\" ] && . ./step' series")
    job = vm.begin("STOP=4 " + line)
    vm.sh(f'until [ "$(echo {STORED})" = 2 ]; do sleep 0.05; done; cat at.?.1', "7\n7\n")
    os.kill(vm.daemons()["north"], signal.SIGKILL)
    print(vm.end(job, status=1, err="restarts from commit 2").err)
    assert "warning: series" not in vm.sh(line, err="resumes from commit 4").err
    vm.sh("echo snap*", "snap.0.4 snap.1.4\n")
    vm.sh("echo $(cat series* last* at.*)",
          "0 1 2 3 4 " * 2 + "28 28" + " 0 7 14 21 28" * 2 + "\n")


def use_nodes(vm, hidden, size):
    """The daemon has the folders |hidden|, and its nodes lack them."""
    hide = f'hostname n$$; for name in {hidden}; do mount -t tmpfs none "$HOME/$name"; done'
    vm.env.update(mppbed.environment("far", size=size, fabric="off"), PVM_LOAD=(
        f'f() {{ shift 2; exec {shlex.join(fakessh.in_namespaces("mu", hide))} "$@"; }}; f'))


@pytest.mark.faults
def test_a_job_finds_its_files_if_its_node_had_no_time_to_send_them(vm):
    use_nodes(vm, "project", 1)
    vm.write("sim", f"""
        #!/bin/sh
        trap '' TERM
        case $TMPDIR in ~/{COPIES}/*) exit 1;; esac
        [ $PVM_ATTEMPT != 1 ] || {{ mkdir out; ln -s "$PWD/out/steps" last; rm factor; }}
        echo $PVM_ATTEMPT >>last
        [ $PVM_ATTEMPT != 3 ] || exit 0
        kill $PPID
        until [ -e ~/{COPIES}/*/left/1/*.$PVM_ATTEMPT ]; do sleep 0.02; done
        kill -9 $PPID $$
    """)
    vm.sh(f"pvm run --retries 2 --copy-folder --private-tmp ./sim ::: a; cat last; ls; "
          f"ls ~/{COPIES}",
          "1\n2\n3\nlast\nout\nsim\n")


@pytest.mark.parametrize("hidden, count", [("project", 1), ("project " + COPIES, 2)])
def test_nodes_share_one_copy_if_they_see_its_disk(vm, hidden, count):
    (vm.home / COPIES).mkdir(parents=True)
    use_nodes(vm, hidden, 2)
    vm.write("sim", '#!/bin/sh\npwd; cat "${0%/*}/factor" >out.$PVM_INDEX')
    done = vm.sh("pvm --copy-folder -np 2 ./sim")
    assert len(set(done.out.split())) == count and done.out.startswith(f"{vm.home}/{COPIES}/")
    assert "no directory" not in done.err
    vm.sh(f"cat out.*; ls ~/{COPIES}", "7\n7\n")


def test_the_children_of_a_job_get_its_folder_on_each_host(vm):
    vm.write("child", '#!/bin/sh\ncat "${0%/*}/factor" "$DATA/made.$1" >$1.$2; rm todo.$1.$2')
    vm.write("master", """
        #!/bin/sh
        echo $1 >made.$1
        for host in h0 north south; do pvm spawn '->' -$host ./child $1 $host; done
    """)
    write(fakessh.own_view(vm.home, "south", "project/child"), "#!/bin/sh\n")
    vm.start()
    vm.sh("touch todo.{a,b}.{h0,north,south}; pvm add south; pvm run --copy-folder --only-hosts "
          "-S north 'DATA=$PWD PVM_EXPORT=DATA ./master {}' ::: a b")
    vm.sh("cat a.* b.*; ls .pvm-replaced/*/removed | wc -l", "7\na\n" * 3 + "7\nb\n" * 3 + "6\n")
    vm.halt()
