#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An installation is complete: it starts a virtual machine, builds and runs a program with
pkg-config, and has its manual pages. The folder is not the configured prefix, so this also tests a
moved one."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import installing  # noqa: E402
import pvmtest  # noqa: E402

FILES = ["bin/pvm", "bin/pvmd", "include/pvm3.h", "include/fpvm3.h", "include/pvm3.f90",
         "include/pvmall.h", "include/pvmteam.h",
         "share/man/man1/pvm.1", "share/man/man3/pvm_mcast.3", "share/man/man3/pvmfsend.3",
         "share/man/man5/pvm_hostfile.5", "share/man/man8/pvmd.8",
         "share/man/man1/pvm-runs.1", "share/man/man1/pvm-web.1"]
LIBRARIES = ["lib%s.%s" % (name, kind) for name in ("pvm3", "gpvm3", "fpvm3")
             for kind in ("so", "so.3", "a")] + ["pkgconfig/pvm3.pc", "pkgconfig/fpvm3.pc"]


def option_of(build, name):
    options = json.loads((build.folder / "meson-info/intro-buildoptions.json").read_text())
    return next(o["value"] for o in options if o["name"] == name)


def compiled(libraries, source, target, static=False):
    """Compiles a program as a user would."""
    module, compiler = "pvm3", os.environ.get("CC", "cc")
    if source.suffix == ".f90":
        module, compiler = "fpvm3", "gfortran"
    environment = dict(os.environ, PKG_CONFIG_PATH=str(libraries / "pkgconfig"))
    words = subprocess.run(["pkg-config", "--cflags", "--libs", module], env=environment,
                           check=True, stdout=subprocess.PIPE, text=True).stdout.split()
    if static:
        words = [str(libraries / "libpvm3.a") if w == "-lpvm3" else w for w in words]
    subprocess.run([compiler, str(source), "-o", str(target)] + words, check=True)


def succeeds(machine, *command, **variables):
    outcome = machine.run(command, 60, env=dict(machine.env, **variables))
    assert outcome.status == 0, outcome
    return outcome.out


def other_builds(tap, machine, root, libraries):
    """The ways of docs/building.md."""
    compile_hosts = ["cc", machine.build.source / "examples/hosts.c", "-I", root / "include"]
    with tap.story("a binary without a run path gets the library by LD_LIBRARY_PATH"):
        succeeds(machine, *compile_hosts, "-L", libraries, "-lpvm3")
        assert "1 hosts" in succeeds(machine, "pvm", "spawn", "--follow", machine.tmp / "a.out",
                                     LD_LIBRARY_PATH=libraries, PVM_EXPORT="LD_LIBRARY_PATH")
    if option_of(machine.build, "classic"):
        with tap.story("-L$(PVM_ROOT)/lib/$(PVM_ARCH) links it when PVM_ROOT is the prefix"):
            arch = succeeds(machine, root / "lib/pvmgetarch").strip()
            succeeds(machine, *compile_hosts, "-L", root / "lib" / arch, "-lgpvm3", "-lpvm3")
            assert "1 hosts" in succeeds(machine, "./a.out")
        with tap.story("the programs that configure scripts look for are in their old places"):
            for name in ("pvm", "pvmd", "pvmgs", arch + "/pvm", arch + "/pvmd3", arch + "/pvmgs"):
                succeeds(machine, root / "lib" / name, "--version")
                succeeds(machine, root / "lib/pvm3/lib" / name, "--version")
            succeeds(machine, root / "lib/pvm3/bin" / arch / "pvmgs")
            succeeds(machine, root / "bin/pvmgs")
    name = "CMake finds it, and C++ with string literals compiles with -Wall -Werror"
    if not shutil.which("cmake") or not shutil.which("c++"):
        tap.skip(name, "cmake or c++ is not installed")
        return
    with tap.story(name):
        succeeds(machine, "cmake", "-S", machine.build.source / "tests/system/install/cmake",
                 "-B", "cmake",
                 "-DCMAKE_PREFIX_PATH=%s" % root)
        succeeds(machine, "cmake", "--build", "cmake")
        assert succeeds(machine, "cmake/literals") == "instance 0\n"


def stories(tap, machine, root):
    build = machine.build
    libraries = root / option_of(build, "libdir")
    with tap.story("everything is there"):
        missing = [name for name in FILES if not (root / name).exists()]
        missing += [name for name in LIBRARIES if not (libraries / name).exists()]
        assert not missing, missing
    if shutil.which("zsh"):
        with tap.story("zsh finds the completion by the line of pvm(1), also through a link"):
            line = re.search(r"(?m)^fpath.*", (root / "share/man/man1/pvm.1").read_text())[0]
            links = machine.tmp / "links"
            links.mkdir()
            (links / "pvm").symlink_to(root / "bin/pvm")
            found = succeeds(machine, "zsh", "-fc", f"fpath=(); {line}; head -1 $^fpath/_pvm",
                             PATH="%s:%s" % (links, machine.env["PATH"]))
            assert found == "#compdef pvm\n", found
    else:
        tap.skip("zsh finds the completion", "zsh is not installed")
    with tap.story("no two names differ only in case"):
        names = [str(path).lower() for path in root.rglob("*")]
        assert len(set(names)) == len(names), [name for name in names if names.count(name) > 1]
    with tap.story("modules have their folder, and a link where programs of 0.1.0 look"):
        for module in build.lib.glob("libpvm3?*.so"):
            assert (libraries / module.name).resolve(True) == (
                libraries.resolve() / "pvm3" / module.name)
    with tap.story("the installed console starts the installed daemon"):
        machine.env.pop("LD_LIBRARY_PATH")
        machine.env.pop("PVM_DPATH")
        machine.env["PATH"] = "%s:%s" % (root / "bin", machine.env["PATH"])
        machine.env["PVM_PATH"] = str(machine.tmp / "bin")
        outcome = machine.run([root / "bin" / "pvm"], 30, text="conf\nquit\n")
        assert "1 host" in outcome.out, outcome
        daemons = list(machine.daemons().values())
        assert len(daemons) == 1, daemons
        assert pvmtest.executable_of(daemons[0]) == str((root / "bin" / "pvmd").resolve())
    if not shutil.which("pkg-config") or machine.build.is_sanitized():
        tap.skip("a program is compiled against it and runs",
                 "pkg-config is not installed, or the library is sanitized")
        return
    for name, static in (("hello", False), ("hello-static", True)):
        with tap.story("%s is compiled against it and runs" % name):
            programs = machine.tmp / "bin"
            programs.mkdir(exist_ok=True)
            source = build.source / "examples"
            compiled(libraries, source / "hosts.c", programs / name, static)
            outcome = machine.run([programs / name])
            assert outcome.status == 0 and "1 hosts" in outcome.out, outcome
    if (root / "include" / "pvm3.mod").exists():
        with tap.story("a Fortran program is compiled against it and runs"):
            compiled(libraries, source / "hello.f90", programs / "hello_fortran")
            outcome = machine.run([programs / "hello_fortran"])
            assert outcome.out == "hello, world\n", outcome
    else:
        tap.skip("a Fortran program is compiled against it and runs", "built without gfortran")
    other_builds(tap, machine, root, libraries)
    with tap.story("nothing is left after halt"):
        machine.run([root / "bin" / "pvm"], 30, text="halt\n")
        machine.expect_nothing_left()
    if option_of(build, "pvm_root") == "lib/pvm3":
        with tap.story("without PVM_ROOT the daemon finds programs in its own lib/pvm3/bin"):
            machine.env.pop("PVM_PATH")
            machine.env.pop("PVM_ROOT", None)
            folder = root / "lib/pvm3/bin" / succeeds(machine, "pvmgetarch").strip()
            folder.mkdir(parents=True, exist_ok=True)
            (programs / "hello").rename(folder / "worker")
            machine.run(["pvm"], 30, text="quit\n")
            assert "1 hosts" in succeeds(machine, "pvm", "spawn", "--follow", "worker")
            succeeds(machine, "pvm", "halt")


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    tap = pvmtest.Tap()
    with pvmtest.Machine(build) as machine:
        target = machine.tmp / "root"
        with tap.story("it installs into a folder"):
            installing.install(build, target)
        if not tap.failed:
            stories(tap, machine, pathlib.Path(str(target) + option_of(build, "prefix")))
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
