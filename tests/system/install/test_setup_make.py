# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/compile.py, install.py, uninstall.py and `make clean` in a project of a few steps that
needs no compiler. deps.sh and ldconfig are mocks; sudo is root with SUDO_UID."""
import os
import pty
import pwd
import shutil
import signal
import subprocess

import pytest

import pvmtest

pytestmark = [pytest.mark.root, pytest.mark.newer,
              pytest.mark.skipif(not shutil.which("meson"), reason="meson is not installed"),
              pytest.mark.skipif(not shutil.which("ninja"), reason="ninja is not installed")]

STEPS = r"""
rule touch
  command = touch $out
rule fail
  command = printf 'x.c:1: error: one\n  two\n'; false
rule hang
  command = echo $$$$ >pid; exec sleep 600
build a: touch
build b: touch a
build c: touch b
build bad: fail
build long: hang
rule look
  command = true
  restat = 1
build old: look c
build new: touch old
default c
"""
PROJECT = """project('small')
install_data('include/pvm3.h', install_dir: 'include')
custom_target('pvm3.mod', output: 'pvm3.mod', command: ['touch', '@OUTPUT@'], install: true,
              install_dir: 'include')
"""
OPTIONS = "".join(f"option('{name}', type: 'feature')\n"
                  for name in ("web", "fabric", "fuse", "fortran"))
COPIED = ["tools/compile.py", "tools/install.py", "tools/uninstall.py", "tools/setup.sh",
          "include/pvm3.h", "Makefile"]


@pytest.fixture(autouse=True)
def project(vm):
    """~/project is the source, and ~/project/steps a build folder of STEPS."""
    files = {"steps/build.ninja": STEPS, "meson.build": PROJECT, "meson_options.txt": OPTIONS,
             "tools/deps.sh": "#!/bin/sh\n",
             "../bin/ldconfig": f"#!/bin/sh\necho called >>{vm.home}/ldconfig\n"}
    for name, text in files.items():
        vm.write(name, text)
    for name in COPIED:
        (vm.folder / name).parent.mkdir(exist_ok=True)
        shutil.copy(vm.build.source / name, vm.folder / name)
    pvmtest.give(vm.folder)
    vm.env.update(PATH=f"{vm.home}/bin:{vm.env['PATH']}:{os.environ['PATH']}")


# ---- compile.py ----

def test_a_log_gets_the_first_count_and_the_last_and_nothing_if_all_is_made(vm):
    lines = vm.sh("tools/compile.py steps").out.splitlines()
    assert (lines[0], lines[-1]) == ("compiling: 1 of 3", "compiling: 3 of 3")
    vm.sh("tools/compile.py steps", "", err="")


def test_a_terminal_gets_one_line_that_counts(vm):
    screen, terminal = pty.openpty()
    vm.begin("TERM=xterm tools/compile.py steps", stdout=terminal)
    os.close(terminal)
    counts = (b"compiling: %d of 3" % n for n in (1, 2, 3))
    with open(screen, "rb") as shown:
        assert shown.readline() == b"\r\x1b[K".join(counts) + b"\r\n"


def test_the_count_ends_even_where_ninja_drops_steps(vm):
    vm.sh("touch -d @1 steps/old steps/new && tools/compile.py steps new && rm steps/c")
    assert vm.sh("tools/compile.py steps new").out.endswith("compiling: 2 of 2\n")


def test_a_compilers_message_comes_whole_with_the_status(vm):
    assert "\nx.c:1: error: one\n  two\n" in vm.sh("tools/compile.py steps bad", status=1).out


def test_jobs_goes_to_ninja(vm):
    assert "invalid -j" in vm.sh("JOBS=many tools/compile.py steps", status=1).out


@pytest.mark.parametrize("kill, number", [(os.killpg, signal.SIGINT), (os.kill, signal.SIGTERM)],
                         ids=["ctrl_c", "sigterm"])
def test_a_signal_ends_it_and_its_steps(vm, kill, number):
    vm.sh("touch steps/pid")
    child = vm.popen(["tools/compile.py", "steps", "long"])
    pvmtest.wait_until(lambda: vm.read("steps/pid"), "the step runs")
    kill(child.pid, number)
    vm.end(child, status=-number, err="")
    vm.expect_nothing_left()


# ---- install.py, uninstall.py and the Makefile ----

def install(vm, *arguments, status=0, **variables):
    outcome = vm.run(["tools/install.py", *arguments], 300,
                     env={**vm.env, "DESTDIR": "", "SUDO_UID": "0", **variables})
    assert outcome.status == status, outcome
    return outcome.out + outcome.err


@pytest.mark.parametrize("prefix, staging, reason", [
    ("~/project", "", "source directory"), (".", "", "source directory"), ("", "", "is empty"),
    ("~/link/", "", "source directory"), ("/project", "~", "source directory"),
    ("meson.build/x", "", "not a directory")])
def test_a_bad_prefix_is_refused(vm, prefix, staging, reason):
    (vm.home / "link").symlink_to(vm.folder)
    assert reason in install(vm, "build", status=1, PREFIX=prefix, DESTDIR=staging)
    assert not (vm.folder / "build").exists()


def test_a_build_folder_from_its_first_installation_to_make_clean(vm):
    said = install(vm, "staged", "-Dfabric=disabled", "-Dfuse=disabled", PREFIX="/opt/x",
                   DESTDIR="~/staging")
    assert "configuring" in said and "compiling" in said and said.count("left out") == 1
    assert "left out: `pvm web`; install libmicrohttpd-dev" in said.splitlines()[-1]
    assert (vm.home / "staging/opt/x/include/pvm3.mod").exists()
    assert not (vm.home / "ldconfig").exists(), "DESTDIR needs no ldconfig"

    # It takes new options, and refuses wrong ones.
    assert "left out" not in install(vm, "staged", "-Dweb=disabled", PREFIX="/x", DESTDIR="~/x")
    assert "nonsense" in install(vm, "staged", "-Dnonsense=1", status=1, PREFIX="/x", DESTDIR="~/x")

    # Uninstall removes nothing where another installation is named.
    make, header = "make BUILD=staged", vm.home / "x/x/include/pvm3.h"
    for words in "PREFIX=/opt/x 'DESTDIR=~/staging'", "'DESTDIR=~/staging'", "PREFIX=/x":
        vm.sh(f"{make} uninstall {words}", status=2, err="nothing was removed")
    assert header.exists()

    # It fails if a file stays, and then finishes.
    header.parent.rename(vm.home / "x/aside")
    header.parent.symlink_to("include")  # a loop, which even root cannot follow
    vm.sh(f"{make} uninstall", status=2, err="files stay")
    vm.sh("rm -f ~/x/x/include && mkdir -p ~/x/x && mv ~/x/aside ~/x/x/include")
    vm.sh(f"{make} uninstall PREFIX=/x 'DESTDIR=~/x'")
    assert not header.exists()
    vm.sh(f"{make} uninstall", status=None, err="knows of no installation")

    # Clean removes only build folders.
    vm.sh(f"mkdir build-notes && touch build-notes/mine && {make} clean BUILD=include")
    vm.sh(f"{make} clean 'BUILD=staged tools'", status=None, err="without a blank")
    vm.sh(f"{make} clean")
    assert not (vm.folder / "staged").exists()
    assert {"build-notes", "include", "tools"} <= set(os.listdir(vm.folder))


@pytest.mark.full
@pytest.mark.skipif(not shutil.which("bmake") or not shutil.which("busybox"),
                    reason="bmake or busybox is not installed")
def test_bsd_make_builds_installs_and_removes_with_the_commands_of_busybox(vm):
    programs, prefix = vm.home / "busybox", vm.home / "it's there"
    programs.mkdir()
    for word in "cat dirname env id mkdir rm sed sh tail touch".split():
        (programs / word).symlink_to(shutil.which("busybox"))
    for word in "bmake", "meson", "ninja", "python3":
        (programs / word).symlink_to(shutil.which(word, path=vm.env["PATH"]))
    vm.write("tools/check.py", '#!/bin/sh\necho "$@" "$PVM_ALLOW_ROOT$PVM_TMP$TESTS"\n')
    make = f"PATH={programs} bmake BUILD=bsd"
    said = vm.sh(f"{make} check STRICT=1 'TESTS=tools/* b'").out
    assert said.endswith("bsd --skips tests/skips.txt tools/* b 1\n")
    vm.sh(f'{make} install "PREFIX={prefix}" DESTDIR={vm.home}')
    header = f"{vm.home}{prefix}/include/pvm3.h"
    assert os.path.exists(header)
    vm.sh(f"{make} uninstall && {make} clean")
    assert not os.path.exists(header) and not (vm.folder / "bsd").exists()


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_sudo_leaves_no_file_of_root_in_a_new_or_an_old_build_folder_and_runs_ldconfig(vm):
    vm.as_user, user = [], pwd.getpwnam("nobody").pw_uid
    vm.home.chmod(0o755)
    subprocess.run(["chown", "-R", str(user), vm.folder], check=True)
    for count in 1, 2:
        install(vm, "build", PREFIX=f"{vm.home}/prefix", SUDO_UID=str(user))
        assert not [path for path in vm.folder.rglob("*") if path.lstat().st_uid != user]
        assert (vm.home / "prefix/include/pvm3.mod").stat().st_uid == 0
        assert (vm.home / "ldconfig").read_text() == "called\n" * count
        os.chown(vm.folder / "build/.ninja_log", 0, 0)  # as after `sudo make`
