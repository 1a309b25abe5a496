# SPDX-License-Identifier: BSD-3-Clause
"""The archives run anywhere: under glibc 2.17, on aarch64, with any name service, in any folder.
`tools/release.sh portable` runs this in the build root, which has qemu and the old compilers.
PVM_TEST_DIST names the folder of the release, and VERSION its version."""
import json
import os
import pathlib
import re
import shlex
import subprocess

import pytest

import pvmtest
from computer import SOURCE
from echoes import Echoes
from elf_needs import elf_files, needs_of_the_compiler
from forms import OPENSSL_WITH_VAES, openssl_in

DIST = pathlib.Path(pvmtest.setting("DIST", str(SOURCE / "dist"))).resolve()
OLD_CC = "/opt/compilers/bin/%s-conda-linux-gnu-gcc"
OLD_ROOT = "/opt/compilers/%s-conda-linux-gnu/sysroot"
PROGRAMS = ("pvm pvm-fs pvm-run pvm_gstat pvmd pvmgetarch pvmgroups pvmgs pvmweb tracer "
            "trcsort").split()
GETENT = """#!/bin/sh
case $* in
"ahosts in-ldap") printf '127.0.0.7 STREAM in-ldap\\n127.0.0.7 DGRAM\\n::1 STREAM\\n' ;;
"passwd 4711") echo ada:x:4711:4711::/:/bin/sh ;;
"group 4711") echo lab:x:4711: ;;
*) exit 2 ;;
esac
"""
QEMU = {"x86_64": "", "aarch64": "qemu-aarch64"}
on_each_processor = pytest.mark.parametrize("processor", QEMU)


def sh(line, status=0, **options):
    done = subprocess.run(["sh", "-ec", line], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=120, **options)
    assert done.returncode == status, f"{line}\n{done.stdout}"
    return done.stdout


def machine_of(tree):
    build = pvmtest.Build()
    build.pvmd, build.pvm, build.helpers = tree / "bin/pvmd", tree / "bin/pvm", pathlib.Path.cwd()
    machine = pvmtest.Machine(build)
    del machine.env["LD_LIBRARY_PATH"]
    return machine


def flags_of(tree):
    return sh(f"pkg-config --cflags --libs {tree}/lib/pkgconfig/pvm3.pc").strip()


@pytest.fixture(scope="module")
def trees(tmp_path_factory):
    """The unpacked archives, by processor."""
    folder = tmp_path_factory.mktemp("archives")
    found = {name: folder / f"pvm-{os.environ['VERSION']}-linux-{name}" for name in QEMU}
    for tree in found.values():
        sh(f"tar xf {DIST}/{tree.name}.tar.gz -C {folder}")
    return found


@pytest.fixture
def tree(trees):
    return trees["x86_64"]


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    """It lies in the working folder."""
    (made := tmp_path / "a home").mkdir()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(made))
    return made


@on_each_processor
def test_each_program_is_static_and_starts(trees, processor):
    for name in PROGRAMS:
        program = trees[processor] / "bin" / name
        assert not re.search("NEEDED|INTERP", sh(f"readelf -dl {program}")), name
        assert os.environ["VERSION"] in sh(f"{QEMU[processor]} {program} --version")


@on_each_processor
def test_libraries_need_glibc_2_17_and_no_folder_of_the_build_machine(trees, processor):
    for name in "libpvm3", "libgpvm3", "libfpvm3", "pvm3/libpvm3seal", "pvm3/libpvm3fabric":
        said = sh(f"readelf -dV {trees[processor]}/lib/{name}.so")
        assert all(int(minor) <= 17 for minor in re.findall(r"GLIBC_2\.(\d+)", said)), said
        assert set(re.findall(r"PATH.*\[(.*)\]", said)) <= {"$ORIGIN"}, name
        assert not re.search(r"NEEDED.*(/|crypto|fortran)", said), name


@on_each_processor
def test_mpi_libraries_need_no_more_than_that_and_are_among_the_agents(trees, processor):
    folder = trees[processor] / "lib/pvm3/mpi"
    agents = trees["x86_64"] / f"lib/pvm3/agent/lib-{processor}/pvm3/mpi"
    stubs = [f"stubs/libopen-{name}.so.40" for name in ("pal", "rte")]
    companions = [path.name for path in folder.glob("libmpi?*.so.[14][02]")]
    for name in ("libmpi.so.40", "libmpi.so.12", "libpvm-rank.so", "libpvm-opens.so", *companions,
                 *stubs):
        said = sh(f"readelf -dV {folder}/{name} {agents}/{name}")
        said = re.sub(r"Version (symbols|definition) section.*?(\n\n|$)", "", said, flags=re.S)
        assert all(int(minor) <= 17 for minor in re.findall(r"GLIBC_2\.(\d+)", said)), said
        assert not re.search(r"PATH.*[\[:]/|NEEDED.*(/|crypto|libgfortran)", said), said


@on_each_processor
def test_nothing_needs_the_compiler_or_a_feature_of_a_newer_loader(trees, processor):
    files = elf_files(trees[processor])
    assert f"pvmd-{processor}" in {path.name for path in files}
    assert not needs_of_the_compiler(files)
    assert "GLIBC_ABI_" not in sh(shlex.join(["readelf", "-V", *map(str, files)]))


@on_each_processor
def test_sbom_agrees_with_the_daemon_and_each_part_has_its_licence(trees, processor):
    tree = trees[processor]
    listed = json.loads((tree / "SBOM.spdx.json").read_text())["packages"][1:]
    parts = {part["name"]: part["versionInfo"].partition("-")[0] for part in listed}
    said = sh(f"{QEMU[processor]} {tree}/lib/pvm3/agent/pvmd-{processor} -t")
    assert "OpenSSL {openssl}, libuv {libuv1}".format(**parts) in said
    assert openssl_in(said) >= OPENSSL_WITH_VAES
    assert all((tree / "share/doc/pvm/licenses" / name).stat().st_size for name in parts)


@pytest.mark.parametrize("daemon", ["bin/pvmd", "lib/pvm3/agent/pvmd-x86_64"])
def test_openssl_for_x86_64_can_use_vaes(tree, daemon):
    assert openssl_in(sh(f"{tree}/{daemon} -t")) >= OPENSSL_WITH_VAES


def test_sources_under_the_lgpl_unpack_in_the_versions_of_the_sbom(tree):
    sh(f"tar xf {DIST}/pvm-*-lgpl-sources.tar")
    parts = {part["name"]: part["versionInfo"]
             for part in json.loads((tree / "SBOM.spdx.json").read_text())["packages"]
             if "pkg:deb/" in part["externalRefs"][0]["referenceLocator"]}
    for name in "fuse3", "glibc", "libmicrohttpd":
        sh(f"dpkg-source --skip-patches -x lgpl-sources/{name}_{parts[name]}.dsc {name}")


@pytest.mark.parametrize("library", ["this glibc", "glibc 2.17", "libpvm3.a"])
def test_program_has_a_direct_route(tree, library):
    old = OLD_ROOT % "x86_64" + "/lib64"
    under_old = f"-Wl,--dynamic-linker={old}/ld-linux-x86-64.so.2,--disable-new-dtags,-rpath,{old}"
    compiler, flags, variables, mapped = {
        "this glibc": ("cc", flags_of(tree), {}, f"{tree}/lib/libpvm3.so"),
        "glibc 2.17": (OLD_CC % "x86_64", f"{flags_of(tree)} {under_old}", {}, "libc-2.17"),
        "libpvm3.a": ("cc", f"-I{tree}/include -L{tree}/lib/LINUX64 -lpvm3",
                      {"PVM_ROOT": str(tree)}, f"{tree}/lib/pvm3/libpvm3seal.so")}[library]
    sh(f"{compiler} -o echoes {SOURCE}/tests/system/messages/echoes.c {flags}")
    with machine_of(tree) as machine:
        machine.env.update(variables)
        machine.start().add("local:1")
        echoes = Echoes(machine, "h0-1", "direct")
        assert mapped.encode() in pvmtest.read_proc(echoes.far, "maps")
        echoes.do("3 300000", "take", "end")


def test_aarch64_daemon_joins_and_serves_a_program_under_glibc_2_17(trees, tree):
    other = trees["aarch64"]
    sh(f"{OLD_CC % 'aarch64'} -o hosts {SOURCE}/examples/hosts.c {flags_of(other)}")
    sh(f"echo '#!/bin/sh\nexec qemu-aarch64 {other}/bin/pvmd \"$@\"' >arm; chmod +x arm")
    with machine_of(tree) as machine:
        added = machine.start().add(f'"local:1 dx={os.getcwd()}/arm"')
        said = sh(f"PVMSOCK={machine.host_folder('h0-1')}/sock "
                  f"qemu-aarch64 -L {OLD_ROOT % 'aarch64'} ./hosts || true", env=machine.env)
    assert "2 hosts" in said, added


@pytest.fixture
def names():
    sh(f"cc -D_GNU_SOURCE -static -o names {SOURCE}/tests/packaging/names.c "
       f"{SOURCE}/src/common/system/linux/static_libc.c "
       "-Wl,--wrap=getaddrinfo,--wrap=getpwuid,--wrap=getgrgid")


def test_static_programs_get_hosts_users_and_groups_from_getent(names):
    sh("cat >getent; chmod +x getent", input=GETENT)
    assert sh("PATH=. ./names in-ldap 4711") == "127.0.0.7 ::1 lab ada\n"
    assert sh("PATH=. ./names fresh 4712") == "- -\n"
    assert sh("PATH=. ./names 127.0.0.9 0") == "127.0.0.9 root root\n"
    assert sh("./names fresh 0") == "127.0.1.1 root root\n"


def test_without_getent_they_read_etc_hosts_and_load_no_module_of_the_system(names):
    said = sh("echo hosts: hesiod >nsswitch; PATH=/none /usr/bin/unshare -m /bin/sh -ec "
              "'/bin/mount --bind nsswitch /etc/nsswitch.conf; ./names fresh 4711'")
    assert said == "127.0.1.1 - -\n"


def test_installer_refuses_another_processor_and_a_folder_in_use_before_it_copies(trees, home):
    assert "this is for aarch64, you have x86_64" in sh(f"{trees['aarch64']}/install.sh", 1)
    assert "holds other files" in sh(f"touch mine; {trees['x86_64']}/install.sh .", 1)
    assert "no installed copy" in sh(f"{trees['x86_64']}/install.sh --uninstall", 1)
    assert not list(home.iterdir())


def test_full_disk_is_named_and_no_half_copy_stays(tree):
    said = sh("unshare -m sh -ec 'mount --mkdir -t tmpfs -o size=1m small small; "
              f"{tree}/install.sh small || find small -type f -size +0'")
    assert said.endswith("/small; make room, or name another directory\n")


def test_update_replaces_a_running_daemons_files_and_removal_leaves_the_users_own(tree, home):
    sh("mkdir -p ~/.local/bin; echo mine >~/.local/bin/tracer")
    assert "kept" in sh(f"touch {tree}/bin/old; {tree}/install.sh ~/pvm; rm {tree}/bin/old")
    with machine_of(home / "pvm") as machine:
        machine.start()
        sh(f"{tree}/install.sh ~/pvm; diff -r --no-dereference -x .installed {tree} ~/pvm")
        sh("~/.local/bin/pvm add local:1", env=dict(machine.env, HOME=str(home)))
        assert machine.host_names() == ["h0", "h0-1"]
    left = sh("cd; touch pvm/lib/pvm3/bin/LINUX64/mine; pvm/install.sh --uninstall >/dev/null; "
              "find . ! -type d ! -name .installed | sort")
    assert left.split() == ["./.local/bin/tracer", "./pvm/lib/pvm3/bin/LINUX64/mine"]
