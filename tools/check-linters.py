#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the usual linters over every file that tools/unlinted.txt does not list, and prints TAP.

    C        clang-format and clang-tidy
    shell    shellcheck
    Python   flake8, also for listed files; mypy --strict outside tests/
    list     the list itself names only files that exist, and has only shrunk

lint_scope.py says which of these files a run looks at. Of those, clang-format, clang-tidy and
flake8 read only what has changed since they last passed it in this build folder. clang-tidy's
analyzer also spares each file that is, with its headers, as it was in the commit of
tools/last-release.txt; with PVM_TEST_FULL=1 it spares none.
"""
import argparse
import os
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator

import sources
from clang_tidy import CLANG_TIDY, ClangTidy
from lint_scope import Scope, blobs_of, git
from points import Points
from stamps import Stamps, blob_id

LIST = "tools/unlinted.txt"
RELEASE = "tools/last-release.txt"
# cross.py gives these to clang-tidy.
OTHER_SYSTEMS = "src/common/system/darwin/", "src/common/system/bsd/"


def entries(text: str) -> dict[str, str]:
    """For each listed file, the name under which it came on the list."""
    rows = (line.split() for line in text.splitlines() if not line.startswith("#"))
    return {row[0]: row[-1] for row in rows if row}


class Tree:
    def __init__(self, root: pathlib.Path, build: pathlib.Path) -> None:
        self.root = root
        self.build = build
        self.listed = entries((root / LIST).read_text())
        self.languages = {path.relative_to(root).as_posix(): language
                          for path, language in sources.walk(root)}

    def files(self, language: str) -> list[str]:
        return [name for name, its in self.languages.items() if its == language]

    def unlisted(self, language: str) -> list[str]:
        return [name for name in self.files(language) if name not in self.listed]

    def listed_in(self, commit: str) -> dict[str, str]:
        return entries(git(self.root, "show", f"{commit}:./{LIST}"))

    def scope(self) -> Scope:
        """A file that has left the list is new to the linters."""
        scope = Scope(self.root)
        for name in self.listed_in("HEAD").keys() - self.listed.keys():
            scope.add(name)
        return scope


def run_on_changed(points: Points, tree: Tree, command: list[str], settings_file: str,
                   files: list[str]) -> None:
    """For a linter that reads nothing but each file and its own |settings_file|."""
    tool = command[0]
    if not shutil.which(tool):
        points.run(*command)
        return
    stamps = Stamps(tree.build / "stamps" / f"{tool}.json")
    version = subprocess.run([tool, "--version"], text=True, capture_output=True, check=True).stdout
    settings = " ".join([version, *command, blob_id(str(tree.root / settings_file))])
    stale = [name for name in files if not stamps.holds(name, settings)]
    for name in stale:
        stamps.add(name, settings, [str(tree.root / name)])
    if points.run(*command, *stale) if stale else points.ok([], tool + " finds no fault"):
        stamps.save()


def as_released(tree: Tree) -> Callable[[list[str]], bool]:
    """Tells whether the last release had the bytes of all these files, and analysed them. A file
    may have moved since."""
    commit = (tree.root / RELEASE).read_text().strip()
    blobs = blobs_of(tree.root, commit)
    if os.environ.get("PVM_TEST_FULL") == "1" or \
            blobs.get(".clang-tidy") != blob_id(str(tree.root / ".clang-tidy")):
        return lambda _: False
    still_listed = set(tree.listed.values())
    unread = {name for name, origin in tree.listed_in(commit).items() if origin not in still_listed}
    passed = {blob for name, blob in blobs.items() if name not in unread}
    return lambda names: all(blob_id(str(tree.root / name)) in passed for name in names)


def lint_c(points: Points, tree: Tree) -> None:
    files, scope = tree.unlisted("C"), tree.scope()
    run_on_changed(points, tree, ["clang-format-22", "--dry-run", "--Werror"], ".clang-format",
                   scope.choose(files, ".clang-format"))
    if not shutil.which(CLANG_TIDY):
        points.run(CLANG_TIDY)
        return
    scope.add_includers(tree.files("C") + tree.files("table"))
    here = [name for name in scope.choose(files, ".clang-tidy")
            if not name.startswith(OTHER_SYSTEMS)]
    findings = []
    if here:
        findings = ClangTidy(tree.root, tree.build, files).findings(here, as_released(tree))
    points.ok(findings, CLANG_TIDY + " finds no fault")


def run_on_all(points: Points, scope: Scope, command: list[str], files: list[str],
               inputs: list[str]) -> None:
    """For a linter that follows imports, so that a change in any of |inputs| can show anywhere."""
    if any(map(scope.has, inputs)):
        points.run(*command, *files)
    else:
        points.ok([], command[0] + " finds no fault")


def lint_shell(points: Points, tree: Tree) -> None:
    run_on_all(points, tree.scope(), ["shellcheck", "-x"], tree.unlisted("shell"),
               tree.files("shell"))


def generate_constants(tree: Tree) -> None:
    """Lets mypy find the module of the Python package that only a build has."""
    generator, top = tree.root / "python/constants.py", tree.build / "mypy/generated"
    if generator.exists():
        (top / "pvm/_base").mkdir(parents=True, exist_ok=True)
        (top / "pvm/_base/_constants.py").write_bytes(
            subprocess.check_output([sys.executable, generator, tree.root / "include"]))
        os.environ["MYPYPATH"] = str(top)


def lint_python(points: Points, tree: Tree) -> None:
    generate_constants(tree)
    files, scope = tree.files("Python"), tree.scope()
    run_on_changed(points, tree, ["flake8"], ".flake8",
                   scope.choose([name for name in files if not name.endswith(".pyi")], ".flake8"))
    source = [name for name in files if not name.startswith("tests/")]
    mypy = ["mypy", "--strict", "--follow-imports=silent", "--scripts-are-modules",
            f"--cache-dir={tree.build / 'mypy'}"]
    run_on_all(points, scope, mypy, [name for name in source if name not in tree.listed], source)


def additions(tree: Tree, commits: list[str]) -> Iterator[str]:
    for commit in commits:
        earlier = set(tree.listed_in(commit).values())
        for name, origin in tree.listed.items():
            if origin not in earlier:
                yield f"{name} is not on the list of {commit}: mend the file instead"
    origins = list(tree.listed.values())
    for name, origin in tree.listed.items():
        if name != origin and origins.count(origin) > 1:
            yield f"{name} has not moved: {origin} is listed twice"


def lint_list(points: Points, tree: Tree) -> None:
    points.ok((f"{name} is gone: remove its line, or write its new name before it"
               for name in tree.listed if name not in tree.languages), "listed files exist")
    commits = git(tree.root, "log", "--format=%h", "--", LIST).split()
    if commits:
        points.ok(additions(tree, commits), "the list only shrinks")
    else:
        points.skip("the list only shrinks", "no git history")


PARTS = {"C": lint_c, "shell": lint_shell, "Python": lint_python, "list": lint_list}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pathlib.Path, help="has compile_commands.json")
    parser.add_argument("part", choices=PARTS)
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).parent.parent)
    options = parser.parse_args()
    tree = Tree(options.root.resolve(), options.build.resolve())
    points = Points(tree.root)
    PARTS[options.part](points, tree)
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
