#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/compile.py, install.py, uninstall.py and `make clean` in a project of a few steps that
needs no compiler. deps.sh and ldconfig are mocks; sudo is root with SUDO_UID."""
import os
import pathlib
import pty
import pwd
import shutil
import signal
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402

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
OPTIONS = "".join(f"option('{name}', type: 'feature')\n" for name in ("web", "fabric", "fortran"))


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def compiling(tap, machine):
    folder = machine.tmp / "steps"
    write(folder / "build.ninja", STEPS)
    command = [machine.build.source / "tools/compile.py", folder]
    with tap.story("a log gets the first count and the last, and nothing if all is made"):
        outcome = machine.run(command)
        lines = outcome.out.splitlines()
        assert outcome.status == 0 and lines[0] == "compiling: 1 of 3", outcome
        assert lines[-1] == "compiling: 3 of 3", outcome
        assert str(machine.run(command)) == "ended with 0\n"
    with tap.story("a terminal gets one line that counts"):
        (folder / "a").unlink()
        (folder / "b").unlink()
        (folder / "c").unlink()
        screen, terminal = pty.openpty()
        machine.popen(command, stdout=terminal, env=dict(machine.env, TERM="xterm"))
        os.close(terminal)
        with open(screen, "rb") as shown:
            line = shown.readline()
        counts = (b"compiling: %d of 3" % n for n in (1, 2, 3))
        assert line == b"\r\x1b[K".join(counts) + b"\r\n", line
    with tap.story("the count ends even where ninja drops steps"):
        for name in "old", "new":
            (folder / name).touch()
            os.utime(folder / name, (1, 1))
        machine.run(command + ["new"])
        (folder / "c").unlink()
        assert machine.run(command + ["new"]).out.endswith("compiling: 2 of 2\n")
    with tap.story("a compiler's message comes whole, with the status"):
        outcome = machine.run(command + ["bad"])
        assert outcome.status == 1 and "\nx.c:1: error: one\n  two\n" in outcome.out, outcome
    with tap.story("JOBS goes to ninja"):
        outcome = machine.run(command, env=dict(machine.env, JOBS="many"))
        assert outcome.status == 1 and "invalid -j" in outcome.out, outcome
    for name, kill, number in (("Ctrl-C", os.killpg, signal.SIGINT),
                               ("SIGTERM", os.kill, signal.SIGTERM)):
        with tap.story(f"{name} ends it and its steps"):
            (folder / "pid").write_text("")
            child = machine.popen(command + ["long"])
            pvmtest.wait_until((folder / "pid").read_text, "the step runs")
            kill(child.pid, number)
            errors = child.communicate(timeout=pvmtest.STEP_LIMIT_S)[1]
            assert child.returncode == -number and not errors, (child.returncode, errors)
            machine.expect_nothing_left()


def removing(tap, machine, source):
    """The last installation from the build folder `staged` is in ~/x/x."""
    def make(*words):
        return machine.run(["make", "BUILD=staged", *words], cwd=source)

    header = machine.tmp / "x/x/include/pvm3.h"
    with tap.story("uninstall removes nothing where another installation is named"):
        for words in ["PREFIX=/opt/x", "DESTDIR=~/staging"], ["DESTDIR=~/staging"], ["PREFIX=/x"]:
            outcome = make("uninstall", *words)
            assert outcome.status == 2 and "nothing was removed" in outcome.err, outcome
        assert header.exists()
    with tap.story("uninstall fails if a file stays, and then finishes"):
        header.parent.rename(machine.tmp / "x/aside")
        header.parent.symlink_to("include")  # a loop, which even root cannot follow
        outcome = make("uninstall")
        assert outcome.status == 2 and "files stay" in outcome.err, outcome
        header.parent.unlink(missing_ok=True)
        os.renames(machine.tmp / "x/aside", header.parent)
        assert make("uninstall", "PREFIX=/x", "DESTDIR=~/x").status == 0 and not header.exists()
        assert "knows of no installation" in make("uninstall").err
    with tap.story("clean removes only build folders"):
        write(source / "build-notes/mine", "")
        assert make("clean", "BUILD=include").status == 0
        assert "without a blank" in make("clean", "BUILD=staged tools").err
        assert make("clean").status == 0 and not (source / "staged").exists()
        assert all((source / name).exists() for name in ("build-notes", "include", "tools"))


def other_tools(tap, machine, source):
    name = "BSD make builds, installs and removes, with the commands of busybox"
    if not shutil.which("bmake") or not shutil.which("busybox"):
        tap.skip(name, "bmake or busybox is not installed")
        return
    programs, prefix = machine.tmp / "busybox", machine.tmp / "it's there"
    programs.mkdir()
    for word in "cat dirname env id mkdir rm sed sh tail touch".split():
        (programs / word).symlink_to(shutil.which("busybox"))
    for word in "bmake", "meson", "ninja", "python3":
        (programs / word).symlink_to(shutil.which(word))
    write(source / "tools/check.py", '#!/bin/sh\necho "$@" "$PVM_ALLOW_ROOT$PVM_TMP$TESTS"\n')

    def make(*words):
        outcome = machine.run(["bmake", "BUILD=bsd", *words], cwd=source,
                              env=dict(machine.env, PATH=str(programs)))
        assert outcome.status == 0, outcome
        return outcome.out

    with tap.story(name):
        said = make("check", "STRICT=1", "TESTS=tools/* b")
        assert said.endswith("bsd --skips tests/skips.txt tools/* b 1\n"), said
        make("install", f"PREFIX={prefix}", f"DESTDIR={machine.tmp}")
        header = pathlib.Path(f"{machine.tmp}{prefix}/include/pvm3.h")
        assert header.exists()
        make("uninstall")
        make("clean")
        assert not header.exists() and not (source / "bsd").exists()


def small_project(machine):
    """Returns its folder, and a function that installs it."""
    source, home = machine.tmp / "pvm", machine.tmp
    for name in "tools/compile.py", "tools/install.py", "tools/setup.sh", "include/pvm3.h", \
                "tools/uninstall.py", "Makefile":
        write(source / name, (machine.build.source / name).read_text())
    write(source / "tools/deps.sh", "#!/bin/sh\n")
    write(source / "meson.build", PROJECT)
    write(source / "meson_options.txt", OPTIONS)
    write(home / "bin/ldconfig", f"#!/bin/sh\necho called >>{home}/ldconfig\n")
    (home / "link").symlink_to(source)

    def install(build, *options, status=0, **variables):
        outcome = machine.run([source / "tools/install.py", build, *options], 300, cwd=source,
                              env={**machine.env, "PATH": f"{home}/bin:{os.environ['PATH']}",
                                   "DESTDIR": "", "SUDO_UID": "0", **variables})
        assert outcome.status == status, outcome
        return outcome.out + outcome.err

    return source, install


def installing(tap, machine):
    home, (source, install) = machine.tmp, small_project(machine)
    for prefix, staging, reason in (
            ("~/pvm", "", "source folder"), (".", "", "source folder"), ("", "", "is empty"),
            ("~/link/", "", "source folder"), ("/pvm", "~", "source folder"),
            ("meson.build/x", "", "not a folder")):
        with tap.story(f"PREFIX={prefix} DESTDIR={staging} is refused"):
            assert reason in install("build", status=1, PREFIX=prefix, DESTDIR=staging)
            assert not (source / "build").exists()
    with tap.story("it says that it configures and compiles, and last what was left out"):
        said = install("staged", "-Dfabric=disabled", PREFIX="/opt/x", DESTDIR="~/staging")
        assert "configuring" in said and "compiling" in said and said.count("left out") == 1, said
        assert "left out: `pvm web`; install libmicrohttpd-dev" in said.splitlines()[-1], said
        assert (home / "staging/opt/x/include/pvm3.mod").exists()
        assert not (home / "ldconfig").exists(), "DESTDIR needs no ldconfig"
    with tap.story("a build folder takes new options, and refuses wrong ones"):
        assert "left out" not in install("staged", "-Dweb=disabled", PREFIX="/x", DESTDIR="~/x")
        assert "nonsense" in install("staged", "-Dnonsense=1", status=1, PREFIX="/x", DESTDIR="~/x")
    removing(tap, machine, source)
    if pvmtest.FULL:
        other_tools(tap, machine, source)


def with_sudo(tap, machine):
    name = "sudo leaves no file of root in a new or an old build folder, and runs ldconfig"
    if os.geteuid() != 0:
        tap.skip(name, "needs root")
        return
    with tap.story(name):
        home, (source, install) = machine.tmp, small_project(machine)
        machine.as_user = []
        user = pwd.getpwnam("nobody").pw_uid
        home.chmod(0o755)
        subprocess.run(["chown", "-R", str(user), source], check=True)
        for count in 1, 2:
            install("build", PREFIX=f"{home}/prefix", SUDO_UID=str(user),
                    PATH=f"{home}/bin:/usr/local/bin:/usr/bin:/bin")
            of_root = [path for path in source.rglob("*") if path.lstat().st_uid != user]
            assert not of_root, of_root
            assert (home / "prefix/include/pvm3.mod").stat().st_uid == 0
            assert (home / "ldconfig").read_text() == "called\n" * count
            os.chown(source / "build/.ninja_log", 0, 0)  # as after `sudo make`


def main():
    pvmtest.end_on_signals()
    for tool in "meson", "ninja":
        if not shutil.which(tool):
            pvmtest.skip_all(f"{tool} is not installed")
    tap = pvmtest.Tap()
    with pvmtest.Machine(pvmtest.Build()) as machine:
        with_sudo(tap, machine)
    pvmtest.become_user()
    with pvmtest.Machine(pvmtest.Build()) as machine:
        compiling(tap, machine)
        installing(tap, machine)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
