# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that lack the user's software see hers through FUSE."""
import contextlib
import os
import shlex
import signal
import sys

import pytest

import pvmtest
import systems
from computers import write

LICENCES = "/usr/share/common-licenses"
RUN = "pvm run -S north --no-local"
TASKS = "pvm -np 1 -S north --no-local"
RANKS = "pvm mpirun --host north -n 1"
STARTERS = pytest.mark.parametrize("start", [f"{RUN} --once", TASKS, RANKS],
                                   ids=["jobs", "tasks", "ranks"])
BLOCK_BYTES = 4 << 20


@pytest.fixture
def north(hosts):
    host = hosts.make("north")
    host.allow_fuse()
    return host


def hide_tac(host):
    """It lacks the program tac, and data in /usr/share."""
    host.as_root(f"mount --bind /dev/null /usr/bin/tac; mount -t tmpfs none {LICENCES}")


def licence_backwards():
    with open(f"{LICENCES}/BSD") as file:
        return "".join(reversed(file.readlines()))


def conda(vm, **tools):
    """Activates an environment in her home with these scripts of sh."""
    top = vm.home / "envs/work"
    write(top / "conda-meta/history", "")
    write(top / "share/k", "100\n")
    for name, text in {"tool": 'cat "$CONDA_PREFIX/share/k"', **tools}.items():
        write(top / "bin" / name, f"#!/bin/sh\n{text}\n")
    vm.env.update(CONDA_PREFIX=str(top), PATH=f"{top}/bin:{vm.env['PATH']}")
    return top


def add_package(site, name, version):
    write(site / name / "__init__.py", f"version = {version!r}\n")
    write(site / f"{name}-{version}.dist-info/RECORD", f"{name}/__init__.py,,\n")


def venv(vm, top):
    """Activates a venv with the package `units` 2.0, and returns its directory of packages."""
    vm.sh(f"{sys.executable} -m venv --without-pip --system-site-packages {top}")
    site = next(top.glob("lib/*/site-packages"))
    add_package(site, "units", "2.0")
    vm.env.update(VIRTUAL_ENV=str(top), PATH=f"{top}/bin:{vm.env['PATH']}")
    return site


def processes_of(vm, option):
    def has_option(pid):
        with open(f"/proc/{pid}/cmdline") as file:
            return file.read().split("\0")[1:2] == [option]
    return sorted(pid for pid in vm.processes()
                  if pvmtest.program_of(pid) == "pvm-fs" and has_option(pid))


def begin_until_ready(vm, north, line):
    """The command's tool calls `pause`, which ends at resume()."""
    vm.env["PAUSE"] = 'touch ~/.ready; until test -e ~/.go; do sleep 0.05; done'
    child = vm.begin(line)
    pvmtest.wait_until((north.home / ".ready").exists, "the program is ready")
    return child


def resume(north):
    (north.home / ".go").touch()


# ---- who gets it ----

@STARTERS
def test_a_host_without_her_command_uses_her_usr(vm, north, start):
    hide_tac(north)
    vm.sh(f"{start} tac {LICENCES}/BSD", licence_backwards(), err="")
    north.sh(f"test ! -e {LICENCES}/BSD")
    vm.expect_nothing_left()


@STARTERS
def test_a_host_without_her_environment_gets_only_that(vm, north, start):
    north.as_root(f"mount -t tmpfs none {LICENCES}")
    conda(vm, look=f"tool; ls {LICENCES}")
    vm.sh(f"{start} look", "100\n", err="")
    assert not list(north.tmp.glob("*/envs")), "the mount point is gone"


@STARTERS
def test_a_host_that_lacks_nothing_gets_no_namespace(vm, north, start):
    vm.sh(f"{start} sh -c 'grep -c fuse.pvm /proc/mounts; true'", "0\n")


def test_the_interpreter_of_her_script_counts(vm, north):
    hide_tac(north)
    vm.write("backwards", "#!/usr/bin/env tac\none\n")
    vm.sh(f"{RUN} --once ./backwards; {RANKS} ./backwards", "one\n#!/usr/bin/env tac\n" * 2)


@pytest.mark.parametrize("start", [f"{RUN} --once", RANKS], ids=["jobs", "ranks"])
def test_her_venv_in_the_project_runs(vm, north, start):
    venv(vm, vm.folder / ".venv")
    vm.write("s.py", "import sys, units\nprint(sys.prefix, units.version)\n")
    vm.sh(f"{start} python s.py", f"{vm.folder}/.venv 2.0\n", err="")


@STARTERS
def test_her_venv_in_the_project_runs_under_the_same_path(vm, north, start):
    venv(vm, vm.folder / ".venv")
    vm.write("s.py", "import units\nopen('out', 'w').write(units.version)\n")
    vm.sh(f"{start} --same-path python $PWD/s.py && cat out", "2.0", err="")


def test_a_project_that_is_her_venv_keeps_its_ignored_files(vm, north):
    venv(vm, vm.folder)
    vm.write(".pvmignore", "private.csv\nlib/\nbin/\n")
    vm.write("private.csv", "1\n")
    vm.write("s.py", "import os, sys, units\n"
                     "print(units.version, os.path.exists(sys.prefix + '/private.csv'))\n")
    vm.sh(f"{RUN} --once --per-host '*' python s.py", "2.0 False\n")


def test_her_software_leaves_the_data_of_the_host_in_view(vm, north):
    hide_tac(north)
    share = north.tmp.parent / "share"
    for name in "pvm-db/a", "pvm-list":
        write(share / name, "1\n2\n")
    north.as_root(f"mount --bind {share} /usr/local/share; mount --bind {share} /usr/share")
    for top in "/usr/local/share", "/usr/share":
        vm.sh(f"{RUN} --once 'tac {top}/pvm-db/* {top}/pvm-l*; find {top}/pvm-db -type f; "
              f"touch {top}/pvm-db/new'", f"2\n1\n2\n1\n{top}/pvm-db/a\n")
        (share / "pvm-db/new").unlink()


def test_the_programs_of_the_host_come_behind_hers(vm, north):
    """One of them needs a library that only the host has."""
    hide_tac(north)
    site = north.tmp.parent
    vm.write("k.c", 'char *k(void) { return "north"; }')
    vm.write("m.c", "char *k(void); int puts(const char *); int main(void) { puts(k()); }")
    vm.sh(f"mkdir {site}/bin {site}/lib && "
          f"cc -shared -fPIC k.c -o {site}/lib/libsite.so.1 -Wl,-soname,libsite.so.1 && "
          f"cc m.c -o {site}/bin/nl {site}/lib/libsite.so.1 -Wl,-rpath,/usr/local/lib && "
          f"cp {site}/bin/nl {site}/bin/own")
    north.as_root(f"for d in bin lib; do mount --bind {site}/$d /usr/local/$d; done")
    vm.write("job", "#!/bin/sh\nPATH=/usr/local/bin:$PATH; own 2>/dev/null; nl /dev/null\n")
    vm.sh(f"{RUN} --once 'tac /dev/null; ./job'", "north\n")
    vm.sh(f"{RUN} --once --software mine ./job", "")


def test_workers_of_python_run_in_her_venv(vm, north):
    venv(vm, vm.home / "venv")
    done = vm.python("""
        import socket, pvm, units
        def look():
            return socket.gethostname(), units.version
        with pvm.Executor(hosts=["north slots=1", "localhost slots=1"]) as pool:
            seen = set()
            while ("north", "2.0") not in seen:
                seen.update(future.result() for future in [pool.submit(look) for _ in range(20)])
    """, interpreter=vm.home / "venv/bin/python")
    assert done.err == ""


@pytest.mark.parametrize("start", [f"{RUN} --once", RANKS], ids=["jobs", "ranks"])
def test_other_packages_are_replaced_by_hers(vm, north, start):
    top = vm.home / "venv"
    site = venv(vm, top)
    vm.sh(f"mkdir -p {north.tmp.parent}{top.parent} && cp -a {top} {north.tmp.parent}{top}")
    own = north.tmp.parent / site.relative_to("/")
    vm.sh(f"rm -r {own}/units*")
    add_package(own, "units", "1.5")
    vm.write("s.py", "import helper\n")
    vm.write("helper.py", "import units\nprint(units.version)\n")
    vm.sh(f"{start} python s.py", "2.0\n", err="")
    vm.sh(f"{start} --per-host units python s.py", "1.5\n")


def test_the_option_and_the_flag_override_the_choice(vm, hosts, north):
    hosts.make("south").allow_fuse()
    for host in hosts.values():
        host.as_root(f"mount -t tmpfs none {LICENCES}")
    vm.write("job", f"#!/bin/sh\nls {LICENCES} | grep -c '^BSD$'; true\n")
    vm.sh("pvm add north && pvm add south software=MINE")
    vm.sh(f"{RUN} --once ./job; {RUN} --software mine --once ./job", "0\n1\n")
    vm.sh(f"{RANKS} ./job; {RANKS} --software=mine ./job", "0\n1\n")
    vm.sh("pvm delete north")
    vm.sh("pvm run -S south --no-local --software host --once ./job", "1\n")
    vm.sh(f"{RUN} --software theirs --once ./job", status=255, err="mine or host")
    vm.sh(f"{TASKS} --software theirs ./job", status=1, err="mine or host")
    vm.write("hosts", "east software=theirs\n")
    vm.sh("pvm run -H hosts --once ./job", err="software=mine or software=host")


@pytest.mark.parametrize("line", [
    "pvm add 'north software=host'", "pvm add 'north setup=true'", "pvm add 'north gpus=1'"])
def test_some_hosts_keep_their_usr(vm, north, line):
    hide_tac(north)
    vm.sh(line)
    vm.sh(f"{RUN} --once tac /dev/null", status=255, err="there is no program tac")


def test_a_detached_run_never_uses_it(vm, north):
    conda(vm)
    vm.write("job", "#!/bin/sh\ngrep -c fuse.pvm /proc/mounts; true\n")
    vm.sh(f"{RUN} --detach --name a --once ./job >&2 && pvm runs a follow", "0\n")
    for line in RUN + " --once", TASKS:
        done = vm.sh(f"{line} --detach --software mine ./job", status=None, err="a detached run")
        assert done.status != 0


def test_a_host_that_forbids_fuse_says_so(vm, hosts):
    hide_tac(hosts.make("north"))
    vm.sh(f"{RUN} --once tac /dev/null", status=255, err="forbids FUSE")
    vm.sh(f"{RUN} --software mine --once true", status=255, err="forbids FUSE")
    vm.sh(f"{RANKS} --software mine true", status=1, err="forbids FUSE")


# ---- what it sees ----

def test_software_is_read_only_and_has_no_secrets(vm, north):
    top = conda(vm, look='cd "$CONDA_PREFIX/share"; ls -A; touch new 2>&1; cat link; ./k 2>&1; :')
    write(top / "share/.env", "TOKEN=1\n")
    write(top / "share/.ssh/config", "")
    (top / "share/link").symlink_to("../share/k")
    lines = vm.sh(f"LC_ALL=C {RUN} --once look").out.splitlines()
    assert lines[:2] == ["k", "link"] and lines[3] == "100"
    assert "Read-only file system" in lines[2] and "Permission denied" in lines[4]


def test_links_into_etc_lead_to_her_settings_but_not_to_her_accounts(vm, north):
    hide_tac(north)
    top = conda(vm)
    for name in "debian_version", "hosts":
        (top / name).symlink_to(f"/etc/{name}")
    north.as_root("mount --bind /dev/null /etc/debian_version")
    vm.write("job", "#!/bin/sh\ncd $CONDA_PREFIX; cat debian_version /etc/debian_version; "
                    "grep -c north hosts\n")
    with open("/etc/debian_version") as file:
        vm.sh(f"{RUN} --once 'tac /dev/null; ./job'", file.read() + "1\n")


def test_her_settings_fill_the_gaps_of_the_hosts_etc(vm, north):
    etc = north.tmp.parent / "etc"
    vm.sh(f"mkdir {etc} && cp -a /etc/passwd /etc/group /etc/ld.so.cache /etc/alternatives {etc}")
    write(etc / "issue", "north's\n")
    north.as_root(f"cp /etc/hosts {etc}; mount --bind {etc} /etc")
    vm.write("job", "#!/bin/sh\ncat /etc/issue /etc/debian_version; ! test -e /etc/fstab\n")
    with open("/etc/debian_version") as file:
        vm.sh(f"{RUN} --software mine --once ./job", "north's\n" + file.read())


def test_her_fonts_come_with_her_settings_for_them(vm, north):
    if not os.path.exists("/etc/fonts/fonts.conf"):
        pytest.skip("fontconfig is not installed")
    north.as_root("mount -t tmpfs none /etc/fonts")
    vm.sh(f"{RUN} --software mine --once test -s /etc/fonts/fonts.conf")


@pytest.mark.parametrize("option", ["", "--software mine"], ids=["lacked", "asked"])
def test_the_packages_of_pip_user_come_too(vm, north, option):
    vm.env["PYTHONUSERBASE"] = str(vm.home / "user")
    site = vm.sh("/usr/bin/python3 -m site --user-site", status=None).out.strip()
    add_package(vm.home / site, "units", "2.0")
    vm.write("s.py", "import units\nprint(units.version)\n")
    vm.sh(f"{RUN} {option} --once /usr/bin/python3 s.py", "2.0\n")


def test_all_ranks_of_a_host_share_one_namespace(vm, north):
    conda(vm, names="readlink /proc/self/ns/user /proc/self/ns/mnt")
    vm.sh("pvm mpirun --host north:3 -n 3 names | sort -u | wc -l", "2\n")


def test_the_same_path_works_with_it(vm, north):
    conda(vm, look="tool; pwd; echo made >out")
    for start in f"{RUN} --once", RANKS:
        vm.sh(f"{start} --same-path look && cat out && rm out", f"100\n{vm.folder}\nmade\n")


# ---- the cache ----

def test_a_later_run_takes_the_cache_and_sees_changes(vm, north):
    top = conda(vm, sum='cksum <"$CONDA_PREFIX/share/large"; tool')
    (top / "share/large").write_bytes(os.urandom(BLOCK_BYTES + 1000))
    line = f"test \"$({RUN} --once sum)\" = \"$(sum)\""
    vm.sh("pvm add north; " + line)
    for block in north.home.glob(".cache/pvm/software/*/" + "?" * 16):
        with open(block, "r+b") as file:
            file.write(b"damaged")
    vm.sh(line)
    vm.sh(f"cd {top}/share && cp -p k old && echo 200 >k && touch -r old k && cd - && {line}")
    vm.sh("pvm clean -S north")
    assert not list(north.home.glob(".cache/pvm/software/*"))


def test_a_host_without_room_for_the_cache_works(vm, north):
    conda(vm)
    north.as_root("mkdir -p $HOME/.cache/pvm/software; "
                  "mount -t tmpfs -o size=4k,mode=700 none $HOME/.cache/pvm/software")
    vm.sh(f"{RUN} --once tool", "100\n")


# ---- failures ----

def test_an_upgrade_does_not_disturb_an_open_file(vm, north):
    top = conda(vm, slow='exec 3<"$CONDA_PREFIX/share/large" 4<"$CONDA_PREFIX/share/k"; '
                         'ls "$CONDA_PREFIX/conda-meta" >/dev/null; eval "$PAUSE"; '
                         'tr -d o <&3; cat <&4')
    (top / "share/large").write_text("o" * (BLOCK_BYTES + 1000))
    child = begin_until_ready(vm, north, f"{RANKS} slow")
    vm.sh(f"cd {top}/share && echo new | tee large.new >k.new && mv large.new large && mv k.new k")
    resume(north)
    vm.end(child, "100\n")


@STARTERS
def test_software_that_changes_before_it_is_opened_fails_the_run(vm, north, start):
    top = conda(vm, late='ls "$CONDA_PREFIX/share" >/dev/null; eval "$PAUSE"; tool; true')
    child = begin_until_ready(vm, north, f"{start} late")
    write(top / "share/k", "2000\n")
    resume(north)
    done = vm.end(child, status=None, err=f"{top}/share/k, which has changed on your computer")
    assert done.status != 0


@pytest.mark.parametrize("option, message", [("--software-server", "your computer was lost"),
                                             ("--software-agent", "pvm-fs was killed")])
def test_a_lost_server_or_agent_fails_the_run(vm, north, option, message):
    conda(vm, late='eval "$PAUSE"; cat "$CONDA_PREFIX/share/k"; true')
    vm.write("job", '#!/bin/sh\neval "$PAUSE"; cat "$CONDA_PREFIX/share/k"; true\n')
    child = begin_until_ready(vm, north, f"{RANKS} ./job")
    for pid in processes_of(vm, option):
        with contextlib.suppress(ProcessLookupError):  # the anchor ends with its agent
            os.kill(pid, signal.SIGKILL)
    resume(north)
    vm.end(child, status=1, err=message)


def test_a_process_that_waits_for_a_silent_server_can_be_killed(vm, north):
    conda(vm)
    reader = shlex.quote('exec ls "$CONDA_PREFIX/conda-meta"')
    vm.write("job", f"""
        #!/bin/sh
        ls "$CONDA_PREFIX" >/dev/null; ls "$CONDA_PREFIX/bin" >/dev/null; eval "$PAUSE"
        sh -c {reader} &
        until grep -q '^State:.[DS]' /proc/$!/status && ls -l /proc/$!/fd | grep -q conda-meta
        do sleep 0.05; done
        kill -KILL $!; wait $!; echo $? >~/.status
    """)
    child = begin_until_ready(vm, north, f"{RANKS} ./job")
    (server,) = processes_of(vm, "--software-server")
    os.kill(server, signal.SIGSTOP)
    resume(north)
    status = north.home / ".status"
    pvmtest.wait_until(lambda: status.exists() and status.read_text(), "the reader has ended")
    os.kill(server, signal.SIGCONT)
    vm.end(child)
    assert status.read_text() == "137\n"


# ---- other systems ----

@pytest.mark.parametrize("is_older", [False, True], ids=["same", "older"])
def test_a_host_without_pvm_and_libfuse_runs_her_ranks(vm, north, is_older):
    """The daemon brings pvm-fs, and ranks load her PVM's libraries."""
    if is_older:
        systems.older_libc(north)
    systems.without_library(north, vm.build.bin / "pvm-fs", next(
        name for name in systems.libraries_of(vm.build.bin / "pvm-fs") if "fuse" in name))
    north.as_root(f"mount -t tmpfs none {vm.build.bin.parent}")
    del vm.env["PVM_DPATH"]
    hide_tac(north)
    vm.write("job", "#!/bin/sh\necho $LD_LIBRARY_PATH | cut -d: -f1\n")
    vm.sh(f"{RANKS} tac {LICENCES}/BSD", licence_backwards())
    vm.sh(f"{RANKS} --software mine ./job", f"{vm.build.bin.parent}/lib/pvm3/mpi\n")


def test_an_account_from_a_directory_service_keeps_its_name(vm, north):
    """Here a preloaded library stands for the service."""
    vm.write("service.c", """
        #include <pwd.h>
        struct passwd *getpwuid(uid_t uid)
        {
            static struct passwd ann = {"ann", "x", 0, 0, "", "/", "/bin/sh"};
            ann.pw_uid = uid;
            return &ann;
        }
    """)
    library = north.home / "service.so"
    vm.sh(f"cc -shared -fPIC service.c -o {library}")
    accounts = north.write("passwd", "nobody:x:65534:1::/:/bin/sh")
    north.as_root(f"mount --bind {accounts} /etc/passwd")
    north.at_login(f"export LD_PRELOAD={library}")
    vm.sh(f"{RUN} --software mine --once env -u LD_PRELOAD id -un", "ann\n")
