# SPDX-License-Identifier: BSD-3-Clause
"""Runs clang-tidy in two passes, each only for files that have no valid stamp (stamps.py).

The fast checks read every such file, and tell which headers it includes. The static analyzer takes
nine times as long, so the caller may spare files whose text and headers it has passed elsewhere.

The stamps in to-lend.json are for files that have passed both. They count only the bytes of the
source and the linter's version and settings, so they hold in another copy of the source too. A
build folder that has them as borrowed.json leaves those files out. But its fast pass reads each
source that Meson does not compile, since nothing else shows that its headers are installed."""
import collections
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
from collections.abc import Callable

from stamps import Stamps, blob_id

CLANG_TIDY = "clang-tidy-22"
# Programs that Meson does not compile have no command of their own in the build folder.
INCLUDED_FOLDERS = "include", "src/*", "tests/lib"
ANALYZER = "clang-analyzer-"
HEADER = re.compile(r"^\.+ (.*)\n", re.M)  # what -H prints
FILES_PER_SAVE = 50  # a pass may take an hour, and an interrupted one keeps its stamps
DATABASE = "compile_commands.json"
MACRO = re.compile(r"(?<!\S)'?(-(?:D|U|include) ?\S+)")
# check-portable.py ensures that these files do not test these macros.
PORTABLE = re.compile(r"src/(?!common/system/)")
PLATFORM_MACROS = {"-DPLATFORM_LINUX=1", "-D_GNU_SOURCE"}


class ClangTidy:
    """Shows findings in |files| only, which are named from |root|."""

    def __init__(self, root: pathlib.Path, build: pathlib.Path, files: list[str]) -> None:
        self.root, self.build = root, build
        self.headers = {os.path.basename(name) for name in files}
        self.flags = ["-H", "-Wno-unknown-warning-option", "-Wno-ignored-optimization-argument",
                      *(f"-I{folder}" for pattern in INCLUDED_FOLDERS
                        for folder in sorted(root.glob(pattern)) if folder.is_dir()),
                      f"-I{build / 'src/mpi/interface'}"]  # the generated mpi.h
        self.version = self._run("--version").stdout + blob_id(str(root / ".clang-tidy"))
        self.commands: dict[str, list[str]] = collections.defaultdict(list)
        self.database_directory = build
        if (build / DATABASE).exists():
            self._choose_commands()

    def _choose_commands(self) -> None:
        """clang-tidy reads a file once for each of its commands, so it gets a database without
        those that only repeat another."""
        chosen: dict[tuple[str, frozenset[str]], dict[str, str]] = {}
        for entry in json.loads((self.build / DATABASE).read_text()):
            path = os.path.normpath(self.build / entry["file"])
            macros = frozenset(MACRO.findall(entry["command"]))
            if PORTABLE.match(os.path.relpath(path, self.root)):
                macros -= PLATFORM_MACROS
            if chosen.setdefault((path, macros), entry) is entry:
                self.commands[path].append(entry["command"])
        self.database_directory = self.build / "stamps"
        self.database_directory.mkdir(exist_ok=True)
        (self.database_directory / DATABASE).write_text(json.dumps([*chosen.values()]))

    def _run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([CLANG_TIDY, *words], cwd=self.root, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def _flags(self, name: str) -> list[str]:
        """bench/contestants.py and the generic build compile their programs with one more."""
        return self.flags + ["-D_GNU_SOURCE"] * name.startswith(("bench/", "tests/generic/"))

    def _settings(self, name: str) -> str:
        """A header borrows the command of the source beside it."""
        own = self.commands[str((self.root / name).with_suffix(".c"))]
        return "\n".join([self.version, *self._flags(name), *own])

    def _pass(self, stamps: Stamps, checks: str, files: list[str]) -> dict[str, list[str]]:
        """The findings in each file that has any. Stamps the others."""
        shown = "|".join(map(re.escape, sorted(self.headers)))

        def read(name: str) -> subprocess.CompletedProcess[str]:
            blob_id(str(self.root / name))  # an edit during the run must not get the stamp
            return self._run("--quiet", f"-p={self.database_directory}", f"--checks={checks}",
                             f"--header-filter=/({shown})$",
                             *(f"--extra-arg={flag}" for flag in self._flags(name)), name)

        findings = {}
        stale = [name for name in files if not stamps.holds(name, self._settings(name))]
        print(f"# {stamps.path.stem} reads {len(stale)} files", flush=True)
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            for count, (name, done) in enumerate(zip(stale, pool.map(read, stale)), 1):
                if count % FILES_PER_SAVE == 0:
                    stamps.save()
                if done.returncode:
                    findings[name] = (HEADER.sub("", done.stdout) or "it failed").splitlines()
                    continue
                inputs = {os.path.normpath(self.build / path)
                          for path in [self.root / name, *HEADER.findall(done.stdout)]}
                stamps.add(name, self._settings(name), sorted(inputs))
        stamps.save()
        return findings

    def _in_source(self, paths: list[str]) -> list[str]:
        """Without the files of the system and of the build folder, and named from the root."""
        return [path.removeprefix(f"{self.root}/") for path in paths
                if path.startswith(f"{self.root}/") and not path.startswith(f"{self.build}/")]

    def _is_uncompiled(self, name: str) -> bool:
        return name.endswith(".c") and not self.commands[str(self.root / name)]

    def findings(self, files: list[str], is_spared: Callable[[list[str]], bool]) -> list[str]:
        """|is_spared| gets the names of a file and of all that it includes from the source."""
        fast, deep, borrowed, to_lend = (
            Stamps(self.build / "stamps" / f"{name}.json", str(self.root))
            for name in ("clang-tidy", "clang-analyzer", "borrowed", "to-lend"))
        passed = {name for name in files if borrowed.holds(name, self.version)}
        findings = self._pass(fast, f"-{ANALYZER}*", [
            name for name in files if name not in passed or self._is_uncompiled(name)])
        files = [name for name in files if name not in passed and name not in findings]
        analyzer = [word for word in self._run("--list-checks").stdout.split()
                    if word.startswith(ANALYZER)]
        findings |= self._pass(deep, ",".join(["-*", *analyzer]), [
            name for name in files if not is_spared(self._in_source(fast.inputs(name)))])
        for name in files:
            if deep.holds(name, self._settings(name)):
                to_lend.add(name, self.version, self._in_source(deep.inputs(name)))
        to_lend.save()
        return [line for lines in findings.values() for line in lines]
