#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Compiles and links this tree for other systems, without a warning, and prints TAP.

    cross.py BUILD [TARGET...]     macos-arm64, macos-x86_64, freebsd, netbsd; by default all

clang and lld do the work, without optimisation, in BUILD/cross/TARGET. The systems' headers and the
names in their C libraries come with zig from conda-forge; OFFLINE=1 does not fetch it. Libraries
such as libuv have the headers of this computer, and empty functions. So the results cannot run.
clang-tidy, if it is installed, reads the system's folder in src/common/system.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path
from typing import NamedTuple

from points import Points

SOURCE = Path(__file__).resolve().parent.parent
ZIG = "zig=0.15.2"
CLANG, CLANG_TIDY = "clang-22", "clang-tidy-22"


class Target(NamedTuple):
    system: str  # as Meson calls it
    processor: str
    triple: str
    arch: str  # PVM_ARCH
    options: str
    zig_triple: str = ""


# zig has taken the versions out of the BSDs' headers.
TARGETS = {
    "macos-arm64": Target("darwin", "aarch64", "arm64-apple-macos13", "DARWINARM64",
                          "-mlinker-version=609"),
    "macos-x86_64": Target("darwin", "x86_64", "x86_64-apple-macos13", "DARWIN64",
                           "-mlinker-version=609"),
    "freebsd": Target("freebsd", "x86_64", "x86_64-unknown-freebsd14.0", "FREEBSD64",
                      "-D__FreeBSD_version=1400500", "x86_64-freebsd.14.0"),
    "netbsd": Target("netbsd", "x86_64", "x86_64-unknown-netbsd10.1", "NETBSD64",
                     "-D__NetBSD_Version__=1001000000", "x86_64-netbsd.10.1"),
}
# The names in pkg-config, and their headers.
LIBRARIES = {"libuv": ["uv.h", "uv"], "libcrypto": ["openssl"], "libfabric": ["rdma"],
             "libedit": ["histedit.h", "editline"], "libmicrohttpd": ["microhttpd.h"],
             "libxxhash": ["xxhash.h"]}
# The compiler's runtime and the start of a program, as far as the linker asks for them.
RUNTIME = '__attribute__((visibility("hidden"))) unsigned __cpu_model[4];'
START = "char **environ, *__progname; int main(); void _start(void) { main(); }"


class Missing(Exception):
    """Something that this computer lacks; the words are the reason of a skip."""


def run(*command: str | Path, text: str = "", folder: Path | None = None) -> str:
    return subprocess.run(command, input=text, cwd=folder, text=True, check=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout


def llvm_tool(name: str) -> str:
    """Debian has some of them only in the folder of clang."""
    path = shutil.which(CLANG) and shutil.which(run(CLANG, "-print-prog-name=" + name).strip())
    if not path:
        raise Missing(f"{name} is not installed (Debian: clang-22, lld-22 and llvm-22)")
    return path


def fetch_zig(folder: Path) -> Path:
    if not (folder / "bin/zig").exists():
        if os.environ.get("OFFLINE") == "1" or not shutil.which("micromamba"):
            raise Missing("no headers of other systems: they need micromamba, and no OFFLINE=1")
        try:
            run("micromamba", "create", "-qy", "-p", folder, "--override-channels", "-c",
                "conda-forge", ZIG)
        except subprocess.CalledProcessError as failure:
            raise Missing(f"no headers of other systems: conda-forge gave no {ZIG}") from failure
    return folder


class Root:
    """The stand-in for the / of one target."""

    def __init__(self, target: Target, folder: Path, zig: Path) -> None:
        self.target, self.folder, self.zig = target, folder, zig
        self.include, self.lib = folder / "usr/include", folder / "usr/lib"
        self.libc = zig / "lib/zig/libc"
        self.is_darwin = target.system == "darwin"
        headers = (["any-macos-any"] if self.is_darwin else
                   [f"{target.processor}-{target.system}-none", f"generic-{target.system}"])
        self.compiler = [
            CLANG, "--target=" + target.triple, f"--sysroot={folder}", "-Qunused-arguments",
            "-fuse-ld=lld", f"-L{self.lib}", *target.options.split(),
            *(f"-isystem{self.libc}/include/{name}" for name in headers)]

    def compile(self, name: str, code: str, *options: str) -> None:
        run(*self.compiler, "-w", "-fPIC", "-nostdlib", *options, "-xc", "-", "-o", self.lib / name,
            text=code)

    def add_darwin_libc(self) -> None:
        for name in "System", "m", "pthread", "dl":
            shutil.copy(self.libc / "darwin/libSystem.tbd", self.lib / f"lib{name}.tbd")
        self.compile("runtime.o", RUNTIME, "-c")

    def add_bsd_libc(self) -> None:
        """zig writes libraries of empty functions into its cache when it links."""
        cache = self.folder / "cache"
        (self.folder / "empty.c").write_text("int empty;\n")
        run(self.zig / "bin/zig", "build-lib", "-dynamic", "-lc", "-target", self.target.zig_triple,
            "-fno-compiler-rt", "-fno-ubsan-rt", "--cache-dir", cache, "--global-cache-dir", cache,
            "empty.c", folder=self.folder)
        for path in cache.glob("o/*/lib*.so.*"):
            shutil.copy(path, self.lib / (path.name.split(".")[0].replace("libthr", "libpthread") +
                                          ".so"))
        self.compile("runtime.o", RUNTIME, "-c")
        self.compile("crt1.o", START, "-c")
        for name in "crt0", "Scrt1":
            shutil.copy(self.lib / "crt1.o", self.lib / f"{name}.o")
        for name in "crti", "crtn", "crtbegin", "crtend", "crtbeginS", "crtendS":
            self.compile(name + ".o", "", "-c")
        for name in "libgcc.a", "libgcc_s.a":
            (self.lib / name).write_text("!<arch>\n")

    def describe(self, module: str, flags: str) -> None:
        version = run("pkg-config", "--modversion", module)
        (self.lib / f"pkgconfig/{module}.pc").write_text(
            f"Name: {module}\nDescription: empty\nVersion: {version}{flags}\n")

    def add_library(self, module: str) -> None:
        include, lib = (Path(run("pkg-config", "--variable=" + name, module).strip())
                        for name in ("includedir", "libdir"))
        for folder in include, include / sysconfig.get_config_var("MULTIARCH"):
            for name in LIBRARIES[module]:
                if (folder / name).exists():
                    run("cp", "-RL", folder / name, self.include)
        symbols = run(llvm_tool("llvm-nm"), "-D", "--defined-only", lib / f"{module}.so")
        code = "".join(f"void {name}(void) {{}}\n"
                       for name in set(re.findall(r" T ([a-zA-Z]\w+)", symbols)))
        self.compile(module + (".dylib" if self.is_darwin else ".so"), code, "-shared")
        self.describe(module, f"Libs: -l{module[3:]}")

    def add_python(self) -> None:
        """Its configuration is that of Linux, without the feature macros."""
        folder = self.include / "python"
        shutil.copytree(sysconfig.get_path("include"), folder)
        text = run(CLANG, "-E", "-dM", "-undef", "-D__linux__", "-D__LP64__",
                   f"-D__{os.uname().machine}__", folder / "pyconfig.h")
        (folder / "pyconfig.h").write_text("".join(
            re.findall(r"(?m)^#define (?!_[A-Z_]+SOURCE|__)\w+ .*\n", text)))
        self.describe("python3", f"Cflags: -I{folder}")

    def cross_file(self) -> str:
        tools = {"c": self.compiler, "pkgconfig": "pkg-config",
                 "ld": llvm_tool("ld64.lld" if self.is_darwin else "ld.lld"),
                 **{name: llvm_tool("llvm-" + name) for name in ("ar", "nm", "objcopy", "strip")}}
        return "\n".join([
            "[binaries]", *(f"{name} = {words!r}" for name, words in tools.items()),
            "[built-in options]", f"c_link_args = ['{self.lib}/runtime.o']",
            "[properties]", f"pkg_config_libdir = '{self.lib}/pkgconfig'", "has_python = true",
            "needs_exe_wrapper = true",
            "[host_machine]", f"system = '{self.target.system}'", "endian = 'little'",
            f"cpu_family = '{self.target.processor}'", f"cpu = '{self.target.processor}'", ""])

    def make(self) -> None:
        for module in *LIBRARIES, "python3":
            if subprocess.call(["pkg-config", "--exists", module]):
                raise Missing(f"the headers of {module} are not installed")
        text = self.cross_file()
        shutil.rmtree(self.folder, ignore_errors=True)
        self.include.mkdir(parents=True)
        (self.lib / "pkgconfig").mkdir(parents=True)
        (self.add_darwin_libc if self.is_darwin else self.add_bsd_libc)()
        for module in LIBRARIES:
            self.add_library(module)
        self.add_python()
        (self.folder / "cross.ini").write_text(text)


def build(target: Target, folder: Path) -> list[str]:
    """Returns the complaints."""
    root, tree = folder / "root", folder / "build"
    try:
        if not (root / "cross.ini").exists():
            Root(target, root, fetch_zig(folder.parent / "zig")).make()
        run(SOURCE / "tools/setup.sh", tree, "--cross-file", root / "cross.ini", "-Dwerror=true",
            "-Dbuildtype=plain", "-Dfortran=disabled",
            *(f"-D{part}=enabled" for part in ("daemon", "console", "web", "fabric")))
        run("ninja", "-C", tree, "build.ninja")
        jobs = ["-j" + os.environ["JOBS"]] if os.environ.get("JOBS") else []
        said = run("ninja", "-C", tree, "--quiet", "-k0", *jobs, "all", "python-package")
        if shutil.which(CLANG_TIDY):  # the lint of this system lacks their headers
            own = SOURCE / "src/common/system" / ("darwin" if target.system == "darwin" else "bsd")
            run(CLANG_TIDY, "--quiet", f"-p={tree}", *own.glob("*.c"))
    except subprocess.CalledProcessError as failure:
        said = failure.output + "failed\n"
    complaints = [line[:300] for line in said.splitlines()
                  if not re.match(rf"ninja: (Entering|no work)|\S*{CLANG} ", line)]
    if not complaints and not (tree / f"classic/{target.arch}.def").exists():
        return [f"its PVM_ARCH is not {target.arch}"]
    return complaints


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("targets", nargs="*", metavar="target", help=", ".join(TARGETS))
    arguments = parser.parse_args()
    if unknown := set(arguments.targets) - set(TARGETS):
        parser.error(f"there is no target {min(unknown)}, only {', '.join(TARGETS)}")
    points = Points()
    for name in arguments.targets or TARGETS:
        title = f"everything compiles and links for {name}"
        try:
            points.ok(build(TARGETS[name], arguments.build.resolve() / "cross" / name), title)
        except Missing as reason:
            points.skip(title, str(reason))
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
