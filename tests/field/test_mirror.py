# SPDX-License-Identifier: BSD-3-Clause
"""Large folders: the mirror on a host, and the bare copy without --copy-folder.
system/hosts/test_mirror_link.py counts the bytes on a link."""
import contextlib
import ctypes
import fcntl
import mmap
import os
import pty
import random
import re
import select
import shlex
import shutil
import signal
import sys
import zlib

import pytest

import pvmtest
import sites

pytestmark = pytest.mark.seconds(15)
full = pytest.mark.full

RUN = "pvm run -kj1 --no-local -S north"
DETACH = f"{RUN} --detach --name a"
DATA = "head -c 2M /dev/urandom >data; cksum data"
LIBC, IN_ACCESS = ctypes.CDLL(None), 1


@pytest.fixture(autouse=True)
def north(hosts):
    return hosts.make("north")


def mirror_of(host):
    mirror, = host.home.glob(".cache/pvm/folders/*")
    return mirror


@contextlib.contextmanager
def stalled(vm, north):
    """Makes a large file, and holds the mirror's turn as a slow run would. Yields two functions:
    to start a command on a terminal and return when it shows a text, and to await its end."""
    def begin_until(line, text):
        child, shown = vm.begin(line, stderr=terminal), ""
        while text not in shown:
            assert child.poll() is None, shown
            os.utime(turn.fileno())
            if select.select([screen], [], [], 0.2)[0]:
                shown += os.read(screen, 4096).decode()
        return child

    def wait(child):
        while child.poll() is None:
            os.utime(turn.fileno())
            if select.select([screen], [], [], 0.2)[0]:
                os.read(screen, 4096)
        return child.returncode

    screen, terminal = pty.openpty()
    vm.env["TERM"] = "xterm"
    vm.sh(f"pvm add north; truncate -s 9M large; {RUN} --copy-folder true ::: 1")
    max((mirror_of(north) / "files").iterdir(), key=os.path.getsize).unlink()
    with open(mirror_of(north) / "turn", "w") as turn, open(screen), open(terminal):
        fcntl.flock(turn, fcntl.LOCK_EX)
        yield begin_until, wait


# ---- without the option ----

def test_a_job_that_needs_more_of_a_large_directory_names_the_option(vm):
    vm.sh("mkdir 'my data' out; truncate -s 3G 'my data/raw'; echo 7 >settings")
    vm.write("job", "#!/bin/sh\ncat settings >out/a; wc -c <'my data/raw'\n")
    said = vm.sh(f"{RUN} ./job ::: 1", "", status=255).err
    assert not (vm.folder / "out/a").exists()
    advice = re.search(r"send your directory with (--[\w-]+)", said)[1]
    size = pvmtest.size(1, 201) << 20
    os.truncate(vm.folder / "my data/raw", size)
    vm.sh(f"{RUN} {advice} ./job ::: 1; cat out/a", f"{size}\n7\n")


@pytest.mark.parametrize("job", [
    "'cat {} | wc -l' ::: \"ann's data/a\"",
    *[pytest.param(job, marks=full) for job in ["'cat {} | wc -l' ::: in/a",
                                                "'cat $PWD/in/{} | wc -l' ::: a"]]])
def test_a_job_gets_what_it_names_of_a_large_directory(vm, job):
    vm.sh("d=ann\\'s\\ data; mkdir \"$d\" in; echo | tee \"$d\"/{a,b}; ln -s \"../$d/a\" in;"
          'truncate -s 3G "$d/raw"')
    vm.sh(f"{RUN} {job}", "1\n", err="")


def test_no_job_succeeds_without_a_file_that_is_too_large(vm):
    vm.sh(f"truncate -s 3G raw; {RUN} 'cat {{}} | wc -c' ::: raw", "", 255, "was not sent")


@full
def test_jobs_may_write_into_a_large_entry(vm):
    vm.sh(f"mkdir out; truncate -s 3G out/old; {RUN} 'mkdir -p out; echo $(({{}} * 2)) >out/{{}}'"
          " ::: 1 2 && cat out/?", "2\n4\n")


@full
@pytest.mark.parametrize("job", ["./build/job", "sh build/job", "'build/job {} | cat'"])
def test_a_program_in_a_large_entry_still_runs(vm, job):
    vm.write("build/job", "#!/bin/sh\necho $1\n")
    vm.sh(f"truncate -s 3G build/raw; {RUN} {job} ::: 7", "7\n")


def make_small(host):
    for folder in "$HOME/.cache", "$HOME/pvm-work", "$HOME/.local", "/dev/shm/var/tmp":
        host.as_root(f"mount -t tmpfs -o X-mount.mkdir,size=20m,mode=700 none {folder}")
    for ours in map(str, (host.vm.build.source, host.vm.build.folder)):
        if ours.startswith("/var/tmp/"):
            host.as_root("mount --rbind -o X-mount.mkdir " + shlex.join([ours, "/dev/shm" + ours]))
    host.as_root("mount --rbind /dev/shm/var/tmp /var/tmp")
    host.as_root(sites.NEW_TMP % "size=20m")


@full
def test_a_detached_run_announces_a_large_first_transfer_once(vm):
    said = vm.sh(f"truncate -s 201M raw; {DETACH} ls ::: raw").err
    assert said.count("sending 201.0 MiB to the controller's host") == 1, said
    vm.sh("pvm runs a wait")


@full
def test_a_host_without_room_leaves_the_jobs_to_one_with_room(vm, hosts, north):
    make_small(north)
    hosts.make("south")
    said = vm.sh(f"truncate -s 201M raw; {RUN},south 'hostname; ls {{}}' ::: raw raw",
                 "south\nraw\n" * 2, err="north gets no jobs: it needs").err
    assert said.count("sending 201.0 MiB to south") == 1 and "wrong" not in said
    assert "sending" not in vm.sh(f"echo >>raw; {RUN},south ls ::: raw", "raw\n").err


@full
def test_a_quota_leaves_no_partial_mirror(vm, north):
    """Like a quota, a limit on files does not show as a lack of free space."""
    north.as_root("mount -t tmpfs -o X-mount.mkdir,nr_inodes=200,mode=700 none $HOME/.cache")
    vm.sh("pvm add north; mkdir ../empty; for n in $(seq 400); do echo $n >$n; done")
    vm.sh(f"{RUN} --copy-folder true ::: 1", status=255, err="make room on that disk")
    left = vm.sh(f"cd ../empty; {RUN} --shell 'ls ~/.cache/pvm/folders/*/{{}}' ::: files").out
    assert len(left.split()) < 9


# ---- read-only data ----

@pytest.mark.parametrize("end", ["chmod u-w $1", pytest.param(":", marks=full),
                                 pytest.param("chmod u-w $1; mv $1 away", marks=full)])
def test_later_runs_read_the_users_bytes_whatever_a_job_has_done(vm, end):
    vm.write("spoil", f"#!/bin/sh\ntouch -r $1 t; chmod u+w $1; echo b >$1; touch -r t $1; {end}")
    vm.sh(f"echo a >data; {RUN} --read-only data ./spoil ::: data", status=1, err="read-only file")
    vm.sh(f"{RUN} --read-only data cat ::: data", "a\n")


def test_only_files_that_jobs_have_added_below_that_path_are_writable(vm):
    def writable(path):
        return vm.sh(f"{RUN} --read-only {path} 'find {{}} -type f -perm -u+w | sort' ::: data").out

    vm.sh(f"pvm add north; mkdir -p data/index; : >data/old; {RUN} touch ::: data/plain\n"
          f"{RUN} --read-only data touch ::: data/index/away\n"
          "pvm run -S : --only-hosts --read-only data 'touch data/old {}' ::: data/here\n"
          ": >data/new")
    assert writable("./data/") == "data/here\ndata/index/away\n"
    assert writable("data --read-only data/index") == "data/here\n"


@full
def test_a_detached_run_can_rewrite_the_files_that_its_jobs_have_added(vm):
    vm.write("job", "#!/bin/sh\ncat settings >$1.out; ! grep -q old settings")
    vm.sh(f"mkdir data; echo old >settings; {DETACH} --read-only data ./job ::: data/a\n"
          "pvm runs a wait", status=1)
    for text, verb in ("new", "retry"), ("newer", "add data/a"):
        vm.sh(f"echo {text} >settings; pvm runs a {verb} >&2 && pvm runs a wait >&2 && "
              "cat data/a.out", f"{text}\n")
    vm.sh("pvm runs a remove --force")


# ---- with --copy-folder ----

def test_a_later_run_reads_no_unchanged_file(vm, north):
    if vm.sh("stat -f -c %T .").out == "tmpfs\n":
        pytest.skip("files in memory are read in each run")
    want = vm.sh(f"{DATA}; pvm add north >&2; sleep 0.05").out
    for is_read in True, False:
        with open(LIBC.inotify_init1(os.O_NONBLOCK), "rb", buffering=0) as events:
            assert LIBC.inotify_add_watch(events.fileno(), bytes(vm.folder / "data"), IN_ACCESS) > 0
            vm.sh(f"{RUN} --copy-folder cksum ::: data", want)
            assert bool(events.read(4096)) == is_read


@full
def test_no_edit_hides_behind_size_and_time(vm):
    line = f"sleep 0.05; {RUN} --copy-folder cat ::: data"
    vm.sh(f"pvm add north >&2; printf a >data; touch -d @1 data; {line}", "a")
    vm.sh(f"printf b >data; touch -d @1 data; {line}", "b")
    with open(vm.folder / "data", "r+b") as file, mmap.mmap(file.fileno(), 1) as mapped:
        for letter in "cd":
            mapped[:] = letter.encode()
            vm.sh(line, letter)


@full
def test_tasks_get_a_folder_of_any_size(vm):
    vm.sh("truncate -s 201M raw; pvm add north >&2; pvm --copy-folder -np 2 wc -c raw",
          f"{201 << 20} raw\n" * 2)


@full
def test_a_long_transfer_is_shown_and_holds_up_nothing(vm, north):
    with stalled(vm, north) as (begin_until, wait):
        run = begin_until("pvm run -j1 -S :,north --copy-folder "
                          "'until [ -e ../go ]; do sleep 0.1; done; exit {}' ::: 1 1 1 0",
                          "north has 0.0 MiB of 9.0 MiB")
        (vm.home / "go").touch()
        assert wait(run) == 3


@full
@pytest.mark.parametrize("way", ["", "--detach --name a"])
def test_neither_jobs_nor_the_end_wait_for_a_large_first_transfer(vm, north, way):
    end = " && pvm runs a wait && pvm runs a remove" * bool(way)
    vm.sh("truncate -s 201M raw")
    with stalled(vm, north) as (begin_until, wait):
        run = begin_until(f"pvm run -j1 -S :,north {way} 'until [ -e ../go ]; do sleep 0.1; done; "
                          f"hostname >{{}}' ::: x y z{end}", "of 201.0 MiB")
        (vm.home / "go").touch()
        assert wait(run) == 0
    vm.sh("cat x y z", vm.sh("hostname").out * 3)


@full
@pytest.mark.parametrize("line", ["pvm --copy-folder -np 2 true",
                                  f"{RUN} --copy-folder true ::: 1"])
def test_ctrl_c_ends_a_long_transfer(vm, north, line):
    with stalled(vm, north) as (begin_until, wait):
        run = begin_until(f"exec {line}", "north has 0.0 MiB of 9.0 MiB")
        run.send_signal(signal.SIGINT)
        assert wait(run) != 0


@full
def test_a_detached_run_shows_a_long_transfer(vm, north):
    with stalled(vm, north) as (begin_until, wait):
        run = begin_until(f"{DETACH} --copy-folder true ::: 1", "has 0.0 MiB of 9.0 MiB")
    assert run.wait() == 0
    vm.sh("pvm runs a wait && pvm runs a remove")


@full
@pytest.mark.parametrize("seed", pvmtest.seeds(1, 4, 100))
def test_two_runs_get_whole_versions_of_a_file_that_is_edited_on_its_way(vm, north, seed):
    draw = random.Random(seed)
    first = draw.randbytes(draw.randrange(10 << 20, 30 << 20))
    second = first[draw.randrange(1, 5000):draw.randrange(5000, len(first))] + draw.randbytes(9999)
    vm.write("job", f"#!{sys.executable}\nimport sys, zlib\n"
                    "print(zlib.crc32(open('data', 'rb').read()), file=open(sys.argv[1], 'w'))")
    (vm.folder / "data").write_bytes(first)
    (vm.home / "data").write_bytes(second)
    vm.sh("pvm add north")
    ways = [RUN + " ./job ::: N",
            RUN + " --detach --name N ./job ::: N && pvm runs N wait && pvm runs N remove",
            "pvm --copy-folder --no-local -S north -np 1 ./job N"]
    runs = [vm.begin(draw.choice(ways).replace("N", name)) for name in "ab"]
    pvmtest.wait_until(lambda: len(list(north.home.glob(".cache/pvm/folders/*/files/*"))) > 1,
                       "files are coming", step_s=0.002)
    os.rename(vm.home / "data", vm.folder / "data")
    for name, run in zip("ab", runs):
        vm.end(run)
        assert int(vm.read(name)) in (zlib.crc32(first), zlib.crc32(second))
    vm.sh(f"{RUN} ./job ::: c; cat c", f"{zlib.crc32(second)}\n")


# ---- detached runs ----

def test_a_detached_run_keeps_large_files_out_of_its_journal(vm, north):
    first = vm.sh(DATA).out
    vm.sh(f"{DETACH} 'cksum data >{{}}' ::: x && pvm runs a wait")
    second = vm.sh("echo more >>data; cksum data").out
    vm.sh("pvm runs a add y >&2 && pvm runs a wait >&2 && cat x y", first + second)
    assert int(vm.sh(f"du -sk {north.home}/.local/state").out.split()[0]) < 1000
    vm.sh("pvm runs a remove")


@full
@pytest.mark.faults
@pytest.mark.parametrize("is_edited", [False, True])
def test_a_lost_mirror_is_filled_again_but_only_with_the_same_files(vm, north, is_edited):
    want = vm.sh(DATA).out
    vm.sh(f"{DETACH} 'until [ -e $HOME/go ]; do echo $PPID >$HOME/worker; sleep 0.1; done;"
          "cksum data >{}' ::: x")
    worker = pvmtest.wait_until(lambda: north.sh("cat ~/worker || :").out.strip(), "the job")
    shutil.rmtree(mirror_of(north))
    if is_edited:
        want = vm.sh(DATA).out
    north.sh(f"kill -9 {worker}; : >~/go")
    if is_edited:
        vm.sh("pvm runs a wait", status=255, err="data has changed since it was sent")
        vm.sh("pvm runs a resume")
    vm.sh("pvm runs a wait >&2 && pvm runs a remove >&2 && cat x", want)


@full
@pytest.mark.faults
def test_the_next_controller_serves_a_late_host_from_its_own_mirror(vm, hosts):
    hosts.make("south")
    hosts.make("east").write("go", "")
    want = vm.sh(f"{DATA}; pvm add north south >&2").out
    said = vm.sh("pvm run -j1 --no-local --detach --name a 'until [ -e ~/go ]; do sleep 0.1; done;"
                 "cksum data >{}' ::: x y z").out
    controller = re.search(r"the controller is on (\w+)", said)[1]
    vm.sh(f"rm data; pvm delete {controller}; pvm add east")
    pvmtest.wait_until((vm.folder / "z").exists, "east has run a job")
    assert vm.read("z") == want
    vm.sh("pvm runs a remove --force")
