#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The archives run anywhere: under glibc 2.17, on aarch64, with any name service, in any folder.
`tools/release.sh portable` runs this in the build root, which has qemu and the old compilers.

    portable.py DIST
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(SOURCE / "tests/lib"), str(SOURCE / "tests/system")]
import pvmtest  # noqa: E402
from echoes_lib import Echoes  # noqa: E402

OLD_CC = "/opt/compilers/bin/%s-conda-linux-gnu-gcc"
OLD_ROOT = "/opt/compilers/%s-conda-linux-gnu/sysroot"
PROGRAMS = "pvm pvm-run pvm_gstat pvmd pvmgetarch pvmgroups pvmgs pvmweb tracer trcsort".split()
GETENT = """#!/bin/sh
case $* in
"ahosts in-ldap") printf '127.0.0.7 STREAM in-ldap\\n127.0.0.7 DGRAM\\n::1 STREAM\\n' ;;
"passwd 4711") echo ada:x:4711:4711::/:/bin/sh ;;
*) exit 2 ;;
esac
"""
tap = pvmtest.Tap()


def sh(line, status=0, **options):
    done = subprocess.run(["sh", "-ec", line], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=120, **options)
    assert done.returncode == status, f"{line}: {done.returncode}\n{done.stdout}"
    return done.stdout


def machine_of(tree):
    build = pvmtest.Build()
    build.pvmd, build.pvm, build.helpers = tree / "bin/pvmd", tree / "bin/pvm", pathlib.Path.cwd()
    machine = pvmtest.Machine(build)
    del machine.env["LD_LIBRARY_PATH"]
    return machine


def flags_of(tree):
    return sh(f"pkg-config --cflags --libs {tree}/lib/pkgconfig/pvm3.pc").strip()


def contents(tree, processor):
    qemu = "" if processor == "x86_64" else "qemu-" + processor
    with tap.story(f"{processor}: each program is static, and starts"):
        for name in PROGRAMS:
            assert not re.search("NEEDED|INTERP", sh(f"readelf -dl {tree}/bin/{name}")), name
            assert os.environ["VERSION"] in sh(f"{qemu} {tree}/bin/{name} --version")
    with tap.story(f"{processor}: libraries need glibc 2.17, and no folder of the build machine"):
        for name in ("libpvm3", "libgpvm3", "libfpvm3", "pvm3/libpvm3seal", "pvm3/libpvm3fabric"):
            said = sh(f"readelf -dV {tree}/lib/{name}.so")
            assert all(int(minor) <= 17 for minor in re.findall(r"GLIBC_2\.(\d+)", said)), said
            assert set(re.findall(r"PATH.*\[(.*)\]", said)) <= {"$ORIGIN"}, said
            assert not re.search(r"NEEDED.*(/|crypto|fortran)", said), said
    with tap.story(f"{processor}: the SBOM agrees with pvmd -t, and each part has its licence"):
        listed = json.loads((tree / "SBOM.spdx.json").read_text())["packages"][1:]
        source = "conda" if processor == "x86_64" else "deb"  # of its OpenSSL
        parts = {part["name"]: part["versionInfo"].partition("-")[0] for part in listed
                 if part["name"] != "openssl" or part["SPDXID"].startswith("SPDXRef-" + source)}
        said = sh(f"{qemu} {tree}/lib/pvm3/agent/pvmd-{processor} -t")
        assert "OpenSSL {openssl}, libuv {libuv1}".format(**parts) in said, (said, parts)
        assert processor != "x86_64" or "OpenSSL 3.0." not in said, said
        assert all((tree / "share/doc/pvm/licenses" / name).stat().st_size for name in parts)


def direct_routes(tree):
    old = OLD_ROOT % "x86_64" + "/lib64"
    under_old = f"-Wl,--dynamic-linker={old}/ld-linux-x86-64.so.2,--disable-new-dtags,-rpath,{old}"
    for name, compiler, flags, variables, mapped in (
            ("this glibc", "cc", flags_of(tree), {}, f"{tree}/lib/libpvm3.so"),
            ("glibc 2.17", OLD_CC % "x86_64", f"{flags_of(tree)} {under_old}", {}, "libc-2.17"),
            ("libpvm3.a", "cc", f"-I{tree}/include -L{tree}/lib/LINUX64 -lpvm3",
             {"PVM_ROOT": str(tree)}, f"{tree}/lib/pvm3/libpvm3seal.so")):
        with tap.story(f"a program with {name} has a direct route"), machine_of(tree) as machine:
            sh(f"{compiler} -o echoes {SOURCE}/tests/system/messages/echoes.c {flags}")
            machine.env.update(variables)
            machine.start().add("local:1")
            echoes = Echoes(machine, "h0-1", "direct")
            assert mapped.encode() in pvmtest.read_proc(echoes.far, "maps")
            echoes.do("3 300000", "take", "end")


def two_processors(tree, other):
    with tap.story("an aarch64 daemon joins, and serves a program under glibc 2.17"), \
            machine_of(tree) as machine:
        sh(f"{OLD_CC % 'aarch64'} -o hosts {SOURCE}/examples/hosts.c {flags_of(other)}")
        sh(f"echo '#!/bin/sh\nexec qemu-aarch64 {other}/bin/pvmd \"$@\"' >arm; chmod +x arm")
        added = machine.start().add(f'"local:1 dx={os.getcwd()}/arm"')
        said = sh(f"PVMSOCK={machine.host_folder('h0-1')}/sock "
                  f"qemu-aarch64 -L {OLD_ROOT % 'aarch64'} ./hosts || true", env=machine.env)
        assert "2 hosts" in said, (said, str(added))


def names():
    with tap.story("static programs get hosts and users from getent"):
        sh(f"cc -D_GNU_SOURCE -static -o names {SOURCE}/tests/packaging/names.c "
           f"{SOURCE}/src/common/system/linux/static_libc.c -Wl,--wrap=getaddrinfo,--wrap=getpwuid")
        sh("cat >getent; chmod +x getent", input=GETENT)
        assert sh("PATH=. ./names in-ldap 4711") == "127.0.0.7 ::1 ada\n"
        assert sh("PATH=. ./names fresh 4712") == "-\n"
        assert sh("PATH=. ./names 127.0.0.9 0") == "127.0.0.9 root\n"
        assert sh("./names fresh 0") == "127.0.1.1 root\n"
    with tap.story("without getent they read /etc/hosts, and load no module of the system"):
        assert sh("echo hosts: hesiod >nsswitch; PATH=/none /usr/bin/unshare -m /bin/sh -ec "
                  "'/bin/mount --bind nsswitch /etc/nsswitch.conf; ./names fresh 4711'"
                  ) == "127.0.1.1 -\n"


def installer(tree, other):
    home = pathlib.Path("a home").resolve()
    home.mkdir()
    os.environ["HOME"] = str(home)
    with tap.story("install.sh refuses another processor and a folder in use, before it copies"):
        assert "this is for aarch64, you have x86_64" in sh(f"{other}/install.sh", 1)
        assert "holds other files" in sh(f"{tree}/install.sh .", 1)
        assert "no installed copy" in sh(f"{tree}/install.sh --uninstall", 1)
        assert not list(home.iterdir())
    with tap.story("a full disk is named, and no half copy stays"):
        said = sh("unshare -m sh -ec 'mount --mkdir -t tmpfs -o size=1m small small; "
                  f"{tree}/install.sh small || find small -type f -size +0'")
        assert said.endswith("/small; make room, or name another folder\n"), said
    with tap.story("an update replaces a running daemon's files, and drops the outdated ones"), \
            machine_of(home / "pvm") as machine:
        sh("mkdir -p ~/.local/bin; echo mine >~/.local/bin/tracer")
        assert "kept" in sh(f"touch {tree}/bin/old; {tree}/install.sh ~/pvm; rm {tree}/bin/old")
        machine.start()
        sh(f"{tree}/install.sh ~/pvm; diff -r --no-dereference -x .installed {tree} ~/pvm")
        sh("~/.local/bin/pvm add local:1", env=dict(machine.env, HOME=str(home)))
        assert machine.host_names() == ["h0", "h0-1"]
    with tap.story("removing it leaves only the user's own files"):
        left = sh("cd; touch pvm/lib/pvm3/bin/LINUX64/mine; pvm/install.sh --uninstall >/dev/null; "
                  "find . ! -type d ! -name .installed | sort")
        assert left.split() == ["./.local/bin/tracer", "./pvm/lib/pvm3/bin/LINUX64/mine"], left


def lgpl_sources(dist, tree):
    with tap.story("the sources of glibc and libmicrohttpd unpack, in the versions of the SBOM"):
        sh(f"tar xf {dist}/pvm-*-lgpl-sources.tar")
        parts = {part["name"]: part["versionInfo"]
                 for part in json.loads((tree / "SBOM.spdx.json").read_text())["packages"]
                 if "pkg:deb/" in part["externalRefs"][0]["referenceLocator"]}
        for name in "glibc", "libmicrohttpd":
            sh(f"dpkg-source --skip-patches -x lgpl-sources/{name}_{parts[name]}.dsc {name}")


def main():
    dist = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        trees = []
        for processor in ("x86_64", "aarch64"):
            trees.append(pathlib.Path(folder, f"pvm-{os.environ['VERSION']}-linux-{processor}"))
            sh(f"tar xf {dist}/{trees[-1].name}.tar.gz")
            contents(trees[-1], processor)
        lgpl_sources(dist, trees[0])
        direct_routes(trees[0])
        two_processors(*trees)
        names()
        installer(*trees)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
