# SPDX-License-Identifier: BSD-3-Clause
"""The daemon copies itself to hosts without PVM. A script stands in for ssh; test_bare_host.py has
the real one."""
import hashlib
import os
import shutil
import time

import pytest

import pvmtest
from computers import VirtualMachine, write
from deployed import PROCESSOR, TRAVELLING, changed, files_below, install

pytestmark = [pytest.mark.newer, pytest.mark.generic]

TOOLS = "sh uname id ls dd mkdir chmod rm rmdir".split()  # with gzip a copy costs twice as much
FILES = [".pvm-made", "lib/libgpvm3.so.3", "lib/libpvm3.so.3", "lib/pvm3/libpvm3seal.so", "pvm",
         "pvm-run", "pvmd", "used"]

# The login selects the host's folder. The master's installation does not exist there.
RSH = r"""#!/bin/sh
PATH=$TEST_PATH host=$TEST_HOSTS/$3 shell=/bin/sh
command=$(printf %s "$4" | sed 's|/installed/|/absent/|')
# On a busy computer the master also logs in for a carrier, at any time.
case $4 in *" -carry") is_carrier=1;; "exit 0") ;; *) echo >>"$host/logins"; esac
unset LD_LIBRARY_PATH LD_PRELOAD PVM_COPY PVMSOCK
export HOME="$host/home" PVM_TMP="$host/tmp"
. "$host/setup"
# Like ssh it ends with the command, and does not wait for the end of its input.
test -z "$is_carrier" && test "$(command -v line)" = line ||
    PATH=$host/bin exec "$shell" -c "$command"
line | PATH=$host/bin "$shell" -c "$command"
"""

# It takes an unknown word for a hostfile, unless it starts as a new host.
PVMD_3_4 = """#!/bin/sh
test "$1" = -s || { echo >"$HOME/started"; exit; }
echo "[pvmd pid7] slave_config: bad args" >&2; echo "[pvmd pid7] pvmbailout(0)" >&2
"""

PVMD_4_5 = """#!/bin/sh
test "$2" = --version || echo >"$HOME/started"
echo "pvmd 4.5.0, compatible with PVM 3.4.6"
"""
PVMD_LATER = PVMD_4_5.replace("4.5.0", "99.0.0").replace("3.4.6", "3.4.6 (protocol 1500)")


class Host:
    def __init__(self, machine, name, setup="", compresses=pvmtest.FULL):
        self.machine, self.name = machine, name
        self.folder = machine.tmp / name
        self.cache = self.folder / "home" / ".cache" / "pvm"
        self.in_tmp = self.folder / "tmp" / ("pvm-%d" % os.getuid())
        for part in "home", "tmp", "bin":
            (self.folder / part).mkdir(parents=True)
        for tool in TOOLS + ["gzip"] * compresses:
            (self.folder / "bin" / tool).symlink_to(shutil.which(tool))
        self.set_up(setup)

    def set_up(self, text):
        (self.folder / "setup").write_text(text + "\n")

    def pretend(self, system):
        replace_program(self.folder / "bin" / "uname", b"#!/bin/sh\necho %s\n" % system.encode())
        return self

    def line(self, options=""):
        return "$%s ip=127.0.0.1 lo=%s %s\n" % (self.name, self.name, options)

    def add(self, options=""):
        (self.folder / "logins").write_text("")
        return load(self.machine, self.line(options))

    def join(self, logins):
        said = self.add()
        assert self.name in self.machine.host_names(), said + self.machine.log()
        assert len((self.folder / "logins").read_text()) == logins, self.machine.log()
        return self

    def leave(self):
        assert "1 successful" in self.machine.console("delete " + self.name).out
        pvmtest.wait_until(lambda: self.name not in self.machine.daemons(), "its daemon ends")

    def bundle(self):
        folder, = self.cache.iterdir()
        return folder

    def shell(self, command, exported=""):
        line = f"PVM_EXPORT={exported} pvm spawn -{self.name} --follow /bin/sh -c '{command}'"
        return self.machine.sh(line).out


def load(machine, hostfile):
    machine.write("hostfile", hostfile)
    return str(machine.sh("pvm ./hostfile", status=None))


def make_old(*paths, days=31):
    for path in paths:
        os.utime(path, (time.time() - days * 86400,) * 2)


def replace_program(path, content):
    """The old file cannot be written while the last process of a deleted host is still ending."""
    path.unlink()
    path.write_bytes(content)
    path.chmod(0o700)


@pytest.fixture(scope="module")
def stripped(build, tmp_path_factory):
    install(build, prefix := tmp_path_factory.mktemp("stripped"))
    return prefix


@pytest.fixture
def vm(build, stripped):
    """It has an installation of its own, whose files for other hosts lie in |travelling|."""
    with VirtualMachine(build, folder="") as vm:
        prefix = shutil.copytree(stripped, vm.tmp / "installed")
        vm.build, vm.travelling = changed(build, pvmd=prefix / "bin/pvmd"), prefix / TRAVELLING
        vm.env.update(PVM_RSH=str(vm.write("rsh", RSH)), PVM_DPATH="", TEST_HOSTS=str(vm.tmp),
                      TEST_PATH=os.environ["PATH"])
        yield vm


@pytest.fixture
def machine(vm):
    return vm.start()


def test_a_host_without_pvm_gets_a_private_copy_which_later_starts_keep_whole(machine):
    host = Host(machine, "north", "umask 002; export BLOCK_SIZE=1M")
    bundle = host.join(2).bundle()
    daemon = bundle / "pvmd"
    content = daemon.read_bytes()
    assert files_below(bundle) == FILES
    assert hashlib.sha256(content).hexdigest()[:16] == bundle.name
    assert not any(path.stat().st_mode & 0o77 for path in host.cache.parent.rglob("*"))
    assert f"pvmd-{PROCESSOR} ({len(content)} bytes) to {bundle}" in machine.log()
    # Tasks have the login's umask and the libraries, behind exported ones.
    assert f"002={bundle}/lib=" in host.shell("echo $(umask)=$LD_LIBRARY_PATH=")
    assert f"={machine.build.lib}:{bundle}/lib=" in host.shell("echo =$LD_LIBRARY_PATH=",
                                                               "LD_LIBRARY_PATH")
    host.leave()
    # A second start copies nothing, and restores damaged members.
    shutil.rmtree(bundle / "lib")
    os.truncate(bundle / "pvm-run", 100)
    assert files_below(host.join(1).bundle()) == FILES
    machine.sh("pvm run --no-local echo a ::: b", "a b\n")
    host.leave()
    # A truncated daemon is replaced, and a changed one removes itself.
    replace_program(daemon, content[:-1000])
    host.join(2).leave()
    assert daemon.read_bytes() == content
    replace_program(daemon, content[:-1000] + b"?" * 8 + content[-992:])
    assert "was damaged" in host.add()
    assert not daemon.exists()


@pytest.mark.parametrize("name", ["csh", "fish", pytest.param("zsh", marks=pytest.mark.full),
                                  pytest.param("bash", marks=pytest.mark.full)])
def test_a_login_shell_with_a_banner_and_a_home_with_blanks_and_quotes(machine, name):
    shell = shutil.which(name) or pytest.skip(name + " is not installed")
    Host(machine, name, f"""shell={shell}; HOME="$HOME/it's *"; mkdir -p "$HOME"
                            printf 'Hello\\r\\nno line end'""").join(2).leave()


@pytest.mark.parametrize("has_gzip, magic", [(True, b"\x1f\x8b"), (False, b"\x7fELF")])
def test_the_copy_is_compressed_only_where_gzip_exists(machine, has_gzip, magic):
    host = Host(machine, "north", 'line() { tee "$host/sent"; }', compresses=has_gzip)
    host.join(2).leave()
    assert (host.folder / "sent").read_bytes().startswith(magic)


def test_a_daemon_at_the_same_path_or_in_path_is_preferred(machine):
    hosts = Host(machine, "same", "command=$4"), Host(machine, "inpath")
    (hosts[1].folder / "bin/pvmd").symlink_to(machine.build.pvmd)
    for host in hosts:
        host.join(1).leave()
        assert not host.cache.exists()


def test_a_daemon_at_the_same_path_that_cannot_run_there_is_passed_over(machine):
    machine.write("absent/bin/pvmd", "\x7fELF" + "\0" * 100).chmod(0o755)
    Host(machine, "foreign").join(2).leave()


@pytest.mark.parametrize("daemon", [PVMD_3_4, PVMD_4_5, PVMD_LATER], ids=["3.4", "4.5", "later"])
def test_a_daemon_of_another_protocol_is_passed_over_in_all_three_places(machine, daemon):
    host = Host(machine, "other")
    for folder in machine.tmp / "absent", host.folder, host.folder / "home/.local":
        write(folder / "bin/pvmd", daemon)
    host.join(2).leave()
    assert not (host.folder / "home/started").exists()


def test_the_library_of_a_copy_goes_before_that_of_another_protocol(machine):
    host = Host(machine, "module", "export LD_LIBRARY_PATH=/first:$host/lib")
    write(host.folder / "lib/libpvm3.so.3", "of another release")
    said = host.join(2).shell("echo =$LD_LIBRARY_PATH=")
    assert f"=/first:{host.bundle()}/lib:{host.folder}/lib:" in said


def test_where_no_daemon_can_be_sent_both_releases_are_named(machine):
    ours = machine.sh("pvmd --version").out.split()[1].rstrip(",")
    mac = Host(machine, "mac").pretend("Darwin arm64")
    other = write(mac.folder / "bin/pvmd", PVMD_4_5)
    said = mac.add()
    assert f"it has PVM 4.5.0 at {other}, but needs {ours}" in said and "install pvm there" in said
    write(machine.travelling / "pvmd-m68k", PVMD_4_5)
    said = Host(machine, "stale").pretend("Linux m68k").add()
    assert f"pvmd-m68k is of PVM 4.5.0; replace it with that of {ours}" in said


def test_hosts_that_share_a_home_and_start_together_keep_one_copy(machine):
    hosts = [Host(machine, "s%d" % i, "HOME=$TEST_HOSTS/s0/home") for i in range(6)]
    said = load(machine, "".join(host.line() for host in hosts))
    assert len(machine.host_names()) == 7, said
    assert machine.log().count("to %s" % hosts[0].cache) <= 4, machine.log()
    assert files_below(hosts[0].bundle()) == FILES
    running = {pvmtest.executable_of(machine.daemons()[host.name]) for host in hosts}
    assert running == {str(hosts[0].bundle() / "pvmd")}
    assert "6 successful" in machine.console("delete s0 s1 s2 s3 s4 s5").out


def test_without_a_home_it_takes_the_runtime_folder_then_a_private_one_in_tmp(machine):
    host = Host(machine, "homeless", "export XDG_RUNTIME_DIR=$host/run")
    host.cache.parent.write_text("no folder")
    for cache in host.folder / "run/pvm", host.in_tmp / "agent":
        host.join(2).leave()
        host.join(1).leave()
        assert list(cache.glob("*/pvmd"))
        host.set_up("")
    host.in_tmp.chmod(0o707)
    of_open_folder = host.add()
    host.in_tmp.chmod(0o700)
    host.in_tmp.symlink_to(host.in_tmp.rename(host.folder / "moved"))
    for said in of_open_folder, host.add():
        assert str(host.cache) in said and f"{host.in_tmp} is not yours alone" in said


def test_xdg_cache_home_comes_first_but_not_on_an_open_level_and_pvm_there_is_the_copy(machine):
    host = Host(machine, "roomy", "export XDG_CACHE_HOME=$host/big")
    host.join(2).leave()
    daemon, = host.folder.glob("big/pvm/*/pvmd")
    for level in pvmtest.size([daemon.parent], [daemon, *daemon.parents[:3]]):
        shutil.rmtree(host.cache, ignore_errors=True)
        level.chmod(0o707)
        host.join(2)
        assert pvmtest.executable_of(machine.daemons()["roomy"]) == str(host.bundle() / "pvmd")
        host.leave()
        level.chmod(0o700)
    # `pvm` is the copy, unless another follows in PATH, or has that name.
    script = host.folder / "home/.local/bin/pvm"
    pvm = f"PATH={script.parent}:{host.folder}/bin {script} "
    (host.folder / "bin/pvm").symlink_to(shutil.which("echo"))  # as that of PVM 3.4
    assert str(host.bundle() / "pvm") in str(machine.sh(pvm + "version", status=None))
    machine.sh(pvm + "./hosts", "./hosts\n")
    (host.folder / "bin/pvm-run").symlink_to("pvm")
    machine.sh(pvm + "installed", "installed\n")
    script.write_text("the user's")
    host.join(1).leave()
    assert script.read_text() == "the user's"


@pytest.mark.parametrize("setup, phrases", [
    ("line() { head -c 100000; }", ["stopped after", "add the host again"]),
    ("line() { :; }", ["stopped after 0 of", "pass its input on"]),
    ("ulimit -f 100", [".cache/pvm: File too", "agent: File too", "it needs"]),
], ids=["cut", "no input", "limited"])
def test_a_failed_copy_is_explained_and_leaves_nothing(machine, setup, phrases):
    host = Host(machine, "north", setup, compresses=True)
    said = host.add()
    assert all(phrase in said for phrase in phrases), said
    assert not list(host.cache.iterdir())
    machine.halt()
    machine.expect_nothing_left()


def test_a_processor_without_a_daemon_is_named(machine):
    said = Host(machine, "odd").pretend("Linux m68k").add()
    assert "odd is a m68k; install pvm there, or name it by dx=" in said


def test_dx_forbids_copying(machine):
    host = Host(machine, "named")
    assert "not found" in host.add("dx=pvmd")
    assert not host.cache.exists()


def test_an_upgrade_is_copied_and_removes_expired_copies_but_no_running_one(machine):
    old = Host(machine, "old").join(2)
    running = old.bundle()
    expired, recent, other = (old.cache / name for name in ("a" * 16, "b" * 16, "notes"))
    for folder in expired, recent, other:
        shutil.copytree(running, folder)
    make_old(*old.cache.rglob("*"))
    make_old(recent / "used", days=29)
    with open(machine.travelling / f"lib-{PROCESSOR}/libgpvm3.so.3", "ab") as library:
        library.write(b"newer")
    with open(expired / "used") as going:
        Host(machine, "new", "HOME=$TEST_HOSTS/old/home").join(2).leave()
        # Another host must never find a part of a copy under its name.
        assert "/new." in os.readlink("/proc/self/fd/%d" % going.fileno())
    assert not expired.exists()
    assert [files_below(folder) for folder in (running, recent, other)] == [FILES] * 3


def test_a_master_with_nothing_to_copy_says_why_and_a_copy_that_succeeds_it_copies_itself(machine):
    old = Host(machine, "old").join(2)
    static = machine.travelling / f"pvmd-{PROCESSOR}"
    static.unlink()
    static.mkdir()
    said = Host(machine, "bare").add()
    assert "has none to copy" in said and "build pvm there" in said
    assert f"{static.name}: Is a directory" in said
    machine.env["PVM_TMP"] = str(old.folder / "tmp")
    assert "1 successful" in machine.console("delete h0").out
    assert Host(machine, "third").join(2).bundle().name == old.bundle().name
    machine.halt()
    machine.expect_nothing_left()


@pytest.fixture
def freebsd(vm):
    """The master believes that it runs on FreeBSD."""
    vm.env["LD_PRELOAD"] = str(vm.build.helpers / "libfalse_uname.so")
    vm.start().env["LD_PRELOAD"] = ""
    return vm


def test_a_master_on_another_system_sends_the_daemon_for_linux_or_says_how_to_get_one(freebsd):
    Host(freebsd, "static").join(2).leave()
    (freebsd.travelling / f"pvmd-{PROCESSOR}").unlink()
    host, line = Host(freebsd, "linux"), f"pvmd -bundle {PROCESSOR} >pvmd-{PROCESSOR}"
    assert f"`{line}` makes that file" in host.add()
    freebsd.sh(line, cwd=freebsd.travelling)
    assert "lib/pvmuv.so.1" in files_below(host.join(2).bundle())
    host.leave()


def test_a_host_of_the_masters_own_system_gets_its_daemon_which_the_next_start_finds(freebsd):
    host = Host(freebsd, "same").pretend("FreeBSD amd64")
    host.join(2).leave()
    host.join(1).leave()


def test_a_file_with_the_name_of_another_system_is_not_sent(freebsd, build):
    freebsd.sh(f"LD_PRELOAD={build.helpers}/libfalse_uname.so pvmd -bundle FreeBSD-amd64 "
               ">pvmd-m68k", cwd=freebsd.travelling)
    said = Host(freebsd, "misnamed").pretend("Linux m68k").add()
    assert "pvmd-m68k must be named pvmd-FreeBSD-amd64" in said


def test_pvm_copy_forbids_copying_and_new_hosts_inherit_it_like_pvm_carry(vm):
    vm.env.update(PVM_COPY="0", PVM_CARRY="0")
    host = Host(vm.start(), "north")
    said = host.add()
    assert "not found" in said and "dx=" in said
    assert not host.cache.exists()
    host.set_up("command=$4")
    assert "=0=" in host.join(1).shell("echo =$PVM_COPY=")
    host = Host(vm, "south", "command=$4; unset PVM_CARRY")
    host.add("dx=%s" % vm.build.pvmd)
    assert "=0=0=" in host.shell("echo =$PVM_COPY=$PVM_CARRY=")


@pytest.mark.night
def test_a_copy_may_take_100_s_while_it_advances_and_a_fifth_may_wait_that_long(machine):
    setup = """case $4 in *pvm-received*) test $(ls $TEST_HOSTS/slow*/done | wc -l) = 0 &&
               line() { for i in $(seq 100); do dd bs=12k count=1 status=none; sleep 1; done
                        touch "$host/done"; cat; };; esac"""
    hosts = [Host(machine, "slow%d" % i, setup) for i in range(5)]
    assert "5 hosts added" in load(machine, "".join(host.line() for host in hosts))
    assert len(list(machine.tmp.glob("slow*/done"))) == 4
