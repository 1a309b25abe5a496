# SPDX-License-Identifier: BSD-3-Clause
"""Puts PVM itself into the Python distributions. meson.build runs this.

bundle.py source PVM                             copies PVM's source into the source package
bundle.py runtime PVM OUTPUT [BUILD [ARCHIVE]]   makes bin/ and lib/ of the complete wheel

On Linux the wheel also gets libuv and the other libraries of PVM. Elsewhere it uses the installed
ones, and so serves the computer that builds it.
"""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

LEFT_OUT = "python/", "tests/", "bench/", "examples/", "docs/", "tools/", "."
NEEDED = r"tests/abi/.*\.symbols|docs/python\.md|tools/compiler\.sh"
IS_LINUX = sys.platform == "linux"
SHARED = ".3.dylib" if sys.platform == "darwin" else ".so.3"
# Each file of the wheel, by the target that stages it.
FILES = {"pvmd": "bin/pvmd", "pvm": "bin/pvm", "pvm-run": "bin/pvm-run",
         "libpvm3": "lib/libpvm3" + SHARED, "libgpvm3": "lib/libgpvm3" + SHARED,
         "libpvm3seal": "lib/pvm3/libpvm3seal.so", "libpvmjobs.a": "lib/libpvmjobs.a"}
OPTIONAL = {"pvmweb": "bin/pvmweb", "pvm-fs": "bin/pvm-fs"}  # only with libmicrohttpd; libfuse
MPI = "lib/pvm3/mpi"  # only on 64-bit Linux
AGENTS = "lib/pvm3/agent"
INSTALLED_BY = "Python wheel; update it with pip"  # for `pvm version`
COMMON_LICENCES = Path("/usr/share/common-licenses")
NOT_FOREIGN = r"ld|lib(c|m|dl|rt|pthread|util|resolv|gcc_s|g?pvm3)\."


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True)


def copy_source(source: Path) -> None:
    target = Path(os.environ["MESON_DIST_ROOT"], "runtime")
    for name in output_of("git", "-C", source, "ls-files", "-z").split("\0")[:-1]:
        if not name.startswith(LEFT_OUT) or re.fullmatch(NEEDED, name):
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source / name, target / name)


def targets_of(build: Path) -> set[str]:
    targets = json.loads((build / "meson-info/intro-targets.json").read_text())
    return {target["name"] for target in targets}


def files_of(build: Path) -> dict[str, str]:
    return FILES | {name: OPTIONAL[name] for name in OPTIONAL.keys() & targets_of(build)}


def compile_pvm(source: Path, build: Path) -> None:
    options = ("-Ddebug=false", "-Dtests=false", "-Ddaemon=enabled", "-Dfabric=disabled")
    if subprocess.call(["meson", "setup", build, source, *options]):
        sys.exit("PVM needs pkg-config, libuv, OpenSSL 3 and xxHash; on Debian and Ubuntu: "
                 "apt-get install pkg-config libuv1-dev libssl-dev libxxhash-dev libedit-dev "
                 "libmicrohttpd-dev libfuse3-dev")
    subprocess.check_call(["ninja", "-C", build, *(name + ".staged" for name in files_of(build)),
                           *(targets_of(build) & {"mpi-staged"})])


def copy_licence(library: str, folder: Path) -> None:
    name = Path(library).resolve().name
    owner = shutil.which("dpkg") and subprocess.run(["dpkg", "-S", "*/" + name], text=True,
                                                    capture_output=True).stdout.partition(":")[0]
    licence = Path(f"/usr/share/doc/{owner}/copyright")
    if licence.exists():
        shutil.copy(licence, folder / f"{owner}.txt")
        for text in COMMON_LICENCES.iterdir():  # Debian's files only refer to these
            if re.search(re.escape(str(text)) + r"(?![.-]?\w)", licence.read_text("utf-8")):
                shutil.copy(text, folder / f"{text.name}.txt")
    else:
        print(f"no licence text found for {name}; add it before you pass the wheel on")


def make_self_contained(file: Path, target: Path) -> None:
    """Copies the libraries that `file` uses. New names keep them apart from the interpreter's."""
    paths = dict(re.findall(r"(\S+) => (/.*) \(0x", output_of("ldd", file)))
    unused = subprocess.run(["ldd", "-u", file], text=True, capture_output=True).stdout.split()
    for name in output_of("patchelf", "--print-needed", file).split():
        copy = target / "lib" / name.replace(".so", "-pvm.so", 1)
        if re.match(NOT_FOREIGN, name):
            continue
        if paths[name] in unused:  # Debian's libuv would bring Kerberos along
            output_of("patchelf", "--remove-needed", name, file)
            continue
        if not copy.exists():
            shutil.copy(paths[name], copy)
            output_of("patchelf", "--set-soname", copy.name, copy)
            copy_licence(paths[name], target / "licenses")
            make_self_contained(copy, target)
        output_of("patchelf", "--replace-needed", name, copy.name, file)
    output_of("patchelf", "--set-rpath", "$ORIGIN/../lib", file)


def copy_mpi(staged: Path, target: Path) -> None:
    """A wheel has no symbolic links, so a linker script takes the place of libmpi.so."""
    shutil.copytree(staged, target, ignore=lambda folder, names: [
        name for name in names if Path(folder, name).is_symlink()])
    (target / "libmpi.so").write_text("INPUT(libmpi.so.40)\n")
    for library in set(target.rglob("lib*.so*")) - {target / "libmpi.so"}:
        output_of("strip", "--strip-unneeded", library)


def make_runtime(build: Path, target: Path, files: dict[str, str] = FILES) -> None:
    shutil.rmtree(target, ignore_errors=True)
    for folder in "bin", "lib/pvm3", "licenses":
        (target / folder).mkdir(parents=True)
    (target / "lib/pvm3/installed_by").write_text(INSTALLED_BY + "\n")
    for staged in files.values():
        name = staged.replace("/pvm3/", "/")
        shutil.copy(build / "stage" / staged, target / name)
        if not IS_LINUX:
            continue
        output_of("strip", "--strip-unneeded", target / name)
        if not name.endswith(".a"):
            make_self_contained(target / name, target)
    copy_licence("libxxhash.pc", target / "licenses")  # it is compiled in from its header
    if (build / "stage" / MPI).is_dir():
        copy_mpi(build / "stage" / MPI, target / MPI)


def add_agents(archive: Path, target: Path) -> None:
    """A host with the wheel's own processor gets the wheel's own programs."""
    shutil.copytree(archive / AGENTS, target / AGENTS,
                    ignore=shutil.ignore_patterns("*-" + os.uname().machine))
    shutil.copytree(archive / "share/doc/pvm/licenses", target / "licenses/agent")


def main(action: str, source: str, target: str = "", prebuilt: str = "", archive: str = "") -> None:
    if action == "source":
        return copy_source(Path(source))
    build = Path(prebuilt or target + ".build")
    if not prebuilt:
        compile_pvm(Path(source), build)
    make_runtime(build, Path(target), files_of(build))
    if archive:
        add_agents(Path(archive), Path(target))


if __name__ == "__main__":
    main(*sys.argv[1:])
