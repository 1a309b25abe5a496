# SPDX-License-Identifier: BSD-3-Clause
"""A PVM without static daemons sends its own, by a real sshd, to a root that holds nothing but
busybox and the C library. Needs root. test_deploy.py has the rules that all copies share."""
import contextlib
import os
import re
import runpy
import shutil
import subprocess

import pytest

import installing
import pvmtest
import sshbed
import wallbed
from deployed import SOUTH, BareHost, changed, files_below

pytestmark = [pytest.mark.root, pytest.mark.generic]


def from_build(build, prefix):
    return build.pvmd


def from_source(build, prefix):
    prefix = installing.install(build, prefix)
    installing.strip(prefix)
    return prefix / "bin" / "pvmd"


def from_wheel(build, prefix):
    make_runtime = runpy.run_path(str(build.source / "python" / "bundle.py"))["make_runtime"]
    if not pvmtest.FULL:  # for each licence dpkg reads the lists of all packages
        make_runtime.__globals__["copy_licence"] = lambda library, folder: None
    make_runtime(build.folder, prefix)
    return prefix / "bin" / "pvmd"


def like_conda(build, prefix):
    """Its libuv lies in the prefix, and needs a further library that only a run path finds."""
    daemon = from_wheel(build, prefix)
    inner = prefix / "deep" / "libinner.so.1"
    inner.parent.mkdir()
    sshbed.command("cc", "-shared", "-xc", "/dev/null", "-Wl,-soname," + inner.name, "-o", inner)
    libuv, = (prefix / "lib").glob("libuv*")
    sshbed.command("patchelf", "--add-needed", inner.name, libuv)
    sshbed.command("patchelf", "--set-rpath", inner.parent, libuv)
    return daemon


@pytest.fixture(scope="module")
def site(build):
    wallbed.require(["busybox", "patchelf"])
    if build.is_sanitized():
        pytest.skip("this build has no daemon to copy")
    with wallbed.site(["north", "south"], shares_product=False) as site:
        south = site.south = BareHost(site.bed)
        for program in build.helpers / "direct", build.examples / "hosts":
            south.add_system_libraries(program)
            south.put(program, str(program))
        if not pvmtest.FULL:  # to compress is dear, and busybox may have gzip without its file
            site.run("north", "mount", "--bind", "/dev/null", shutil.which("gzip"))
        assert subprocess.getoutput("find %s/ -xdev -name 'libcrypto*'" % south.root) == ""
        yield site


@pytest.fixture(scope="module")
def conda(build, site):
    return like_conda(build, site.machine.tmp / "conda")


@contextlib.contextmanager
def running(site, daemon):
    """A virtual machine whose master runs on north, with an empty home on south."""
    site.south.new_home()
    site.machine.build = changed(site.machine.build, pvmd=daemon)
    site.machine.start()
    try:
        yield
    finally:
        site.machine.halt()
        site.expect_empty("south")
        site.south.run("umount -l .$HOME; chmod 1777 tmp")


def join(site, copies):
    assert "1 successful" in site.pvm("add", SOUTH).out
    assert site.log().count("copied pvmd") == copies
    bundle, = (daemon.parent for daemon in site.south.home.glob(".cache/pvm/*/pvmd"))
    assert not list(bundle.glob("new.*"))
    return bundle


def work(site):
    """The worker, a spawned program with libpvm3.so, and the module of direct routes."""
    assert "Linux south" in site.pvm("run", "-S", "south", "--no-local", "uname", ":::", "-sn").out
    direct = site.machine.build.helpers / "direct"
    assert "routes 1\ntheirs 1\n" in site.machine.run([direct, "asked", "south"]).out


@pytest.mark.full
@pytest.mark.parametrize("install", [from_build, from_source, from_wheel])
def test_it_serves_a_bare_host(build, site, install):
    with running(site, install(build, site.machine.tmp / install.__name__)):
        join(site, 1)
        work(site)


def test_one_copy_serves_tasks_and_commands_until_clean_removes_it(build, site, conda):
    def clean(*words):
        return str(site.machine.run([conda.with_name("pvm"), "clean", "-S", SOUTH, *words], 90,
                                    env=dict(site.machine.env, LD_LIBRARY_PATH="")))

    with running(site, conda):
        bundle = join(site, 1)
        work(site)
        # Tasks see no library of ours under a name that other programs ask for.
        said = site.pvm("spawn", "-south", "--follow", "/bin/sh", "-c", "echo =$LD_LIBRARY_PATH=")
        assert f"={sshbed.HOME}/.cache/pvm/{bundle.name}/lib=" in said.out
        names = files_below(bundle / "lib")
        assert all("pvm" in name for name in names) and "pvmcrypto-pvm.so.3" in names, names
        # The copy runs by its path alone, and the console by its script.
        as_user = f"$(which chroot) --userspec={pvmtest.UID}:{pvmtest.UID} ."
        site.south.run(f"env -i {as_user} $HOME/.cache/pvm/{bundle.name}/pvmd --version")
        site.south.run(f"env -i PVM_VMID={site.machine.vmid} {as_user} $HOME/.local/bin/pvm conf")
        outcome = site.pvm("-np", "2", build.examples / "hosts")
        assert outcome.status == 0 and outcome.out.count("2 hosts") == 2, outcome
        assert sorted(site.pvm("-np", "2", "/bin/uname", "-n").out.split()) == ["north", "south"]
        site.delete("south")
        join(site, 1)
        said = clean()
        assert f"/{bundle.name} (in use)" in said and "/.local/bin/pvm (in use)" in said
        site.delete("south")
        said = clean()  # it needs the copy that it removes
        assert "removed  daemon" in said and "removed  script" in said
        assert not files_below(site.south.home)
        if pvmtest.FULL:
            assert "daemon " not in clean("-n").replace("its daemon runs", "")
            assert not files_below(site.south.home)


@pytest.mark.full  # test_deploy.py and test_bare_host.py have both with a smaller daemon
def test_a_damaged_library_is_replaced_and_a_home_without_room_for_the_parts_is_named(site, conda):
    with running(site, conda):
        bundle = join(site, 1)
        site.delete("south")
        os.truncate(bundle / "lib/pvmcrypto-pvm.so.3", 100)
        join(site, 2)
        work(site)
        size = (bundle / "pvmd").stat().st_size
        site.delete("south")
        site.south.run("rm -r .$HOME/.cache .$HOME/.local; mount -o remount,size=%d .$HOME; "
                       "chmod 755 tmp" % (size * 3 // 2))
        said = str(site.pvm("add", SOUTH))
        assert "No space left on device" in said
        assert not files_below(site.south.home)
        needed = int(re.search(r"it needs (\d+) MB", said)[1]) * 10**6
        site.south.run("mount -o remount,size=%d .$HOME; chmod 1777 tmp" % needed)
        join(site, 3)


def test_a_program_that_no_c_library_suits_is_explained_and_nothing_stays(site, conda, request):
    """The worker, which north does not run, stands for a program from another system."""
    worker = conda.with_name("pvm-run")
    content = worker.read_bytes()
    request.addfinalizer(lambda: worker.write_bytes(content))
    worker.write_bytes(re.sub(rb"GLIBC_2\.\d\d", b"GLIBC_2.99", content))
    with running(site, conda):
        said = str(site.pvm("add", SOUTH))
        assert "does not run on south, not even with this host's C library" in said
        assert "GLIBC_2.99" in said and "build pvm there" in said
        assert not files_below(site.south.home)
