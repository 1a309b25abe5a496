# SPDX-License-Identifier: BSD-3-Clause
"""A real sshd logs in to a root that holds nothing but busybox. Needs root.

PVM_TEST_ARCHIVE names a release archive to test; `pytest -s` prints how long the host takes to
join. Without one the build folder is tested, whose dynamic daemon also needs the system's libraries
in that root."""
import time

import pytest

import pvmtest
import sshbed
import wallbed
from deployed import SOUTH, BareHost, changed, files_below, install

pytestmark = pytest.mark.root

ARCHIVE = pvmtest.setting("ARCHIVE", "")
IN_TMP = "/tmp/pvm-%d" % pvmtest.UID


def unpacked(build, folder):
    sshbed.command("tar", "xf", ARCHIVE, "-C", folder)
    prefix, = folder.iterdir()
    sshbed.command("cc", build.source / "examples/hosts.c", f"-I{prefix}/include",
                   f"-L{prefix}/lib", "-lpvm3", "-o", folder / "hosts")
    return changed(build, pvmd=prefix / "bin/pvmd", pvm=prefix / "bin/pvm", lib=prefix / "lib",
                   examples=folder)


@pytest.fixture
def site():
    wallbed.require(["busybox"])
    with wallbed.site(["north", "south"], shares_product=False) as site:
        machine, site.south = site.machine, BareHost(site.bed)
        if ARCHIVE:
            machine.build = unpacked(machine.build, machine.tmp)
        else:
            install(machine.build, machine.tmp / "installed")
            machine.build = changed(machine.build, pvmd=machine.tmp / "installed/bin/pvmd")
            site.south.add_system_libraries(machine.build.pvmd)
            site.south.add_system_libraries(machine.build.bin / "pvm-run")
        machine.start()
        yield site


def test_a_host_with_nothing_but_busybox_gets_one_copy_and_runs_programs(site):
    def join(what):
        began = time.monotonic()
        assert "1 successful" in site.pvm("add", SOUTH).out
        print("# %s: %.2f s" % (what, time.monotonic() - began))
        assert site.log().count("copied pvmd") == 1

    join("first start, with the copy")
    assert "Linux south" in site.pvm("spawn", "-south", "--follow", "/bin/uname", "-sn").out
    pvmtest.wait_until(lambda: not site.machine.tasks("ssh"), "no ssh is left")
    site.delete("south")
    join("second start")
    site.south.add_system_libraries(site.machine.build.lib / "libpvm3.so.3")
    site.south.add_program(site.machine.build.examples / "hosts")  # it needs the copied library
    assert "2 hosts" in site.pvm("spawn", "-south", "--follow", "/bin/hosts").out
    site.delete("south")


def test_folders_that_are_full_or_foreign_or_without_execution_are_named_or_passed_over(site):
    south = site.south
    south.new_home("size=200k")
    south.run(f"mkdir -p .{IN_TMP}; chown 1 .{IN_TMP}")
    said = str(site.pvm("add", SOUTH))
    assert f"{sshbed.HOME}/.cache/pvm: No space left on device" in said and "it needs" in said
    assert f"{IN_TMP}/agent: {IN_TMP} is not yours" in said
    assert not files_below(south.home)
    south.run("mount -o remount,noexec .$HOME")
    assert f"{sshbed.HOME}/.cache/pvm: programs may not run there" in str(site.pvm("add", SOUTH))
    south.run("mount -o remount,exec .$HOME; mount -t tmpfs -o noexec tmpfs tmp; "
              "mkdir -p var/tmp; chmod 1777 var/tmp")
    (hostfile := site.machine.tmp / "file").write_text(SOUTH + "\n")
    assert "Linux south" in site.pvm("run", "-H", hostfile, "--no-local", "uname", ":::", "-sn").out
    assert list(south.root.glob(f"var{IN_TMP}/agent/*/pvm-run"))
