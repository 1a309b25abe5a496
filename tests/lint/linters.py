#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Plants a fault of each kind in a small tree, and demands that tools/check-linters.py finds it in
a new file and leaves a listed one alone."""
import pathlib
import shutil
import subprocess
import sys
import tempfile

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests" / "lib"))
import pvmtest  # noqa: E402

CLEAN_C = "int twice(int number)\n{\n    return 2 * number;\n}\n"
REDUNDANT_C = CLEAN_C.replace("2 * number", "number == number")
UNTYPED = "def twice(number):\n    return 2 * number\n"
# Part, the linter that objects, file, its text.
FAULTS = [
    ("C", "clang-format", "src/crooked.c", "int twice(int number) {return 2*number;}\n"),
    ("C", "clang-tidy", "tests/redundant.c", REDUNDANT_C),
    ("C", "clang-tidy", "src/redundant.h", "static inline " + REDUNDANT_C),
    ("shell", "shellcheck", "tools/unquoted", "#!/bin/sh\nrm $1\n"),
    ("Python", "mypy", "tools/untyped.py", UNTYPED),
]


class Tree:
    def __init__(self, folder):
        self.root = pathlib.Path(folder)
        for name in ".clang-format", ".clang-tidy", ".flake8":
            shutil.copy(SOURCE / name, self.root)
        self.write("build/compile_flags.txt", "-xc\n")
        self.write("src/clean.c", CLEAN_C)
        self.write("tools/clean.sh", "#!/bin/sh\ntrue\n")
        self.write("tools/clean.py", "")
        self.write("tests/untyped.py", UNTYPED)
        self.list()

    def write(self, name, text):
        (self.root / name).parent.mkdir(exist_ok=True)
        (self.root / name).write_text(text)

    def list(self, *lines):
        self.write("tools/unlinted.txt", "\n".join(["# the list", *lines, ""]))

    def commit(self):
        for words in ["init"], ["add", "."], ["commit", "-m", "step"]:
            subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t", "-c",
                            "commit.gpgsign=false", *words], cwd=self.root, check=True,
                           capture_output=True)

    def objections(self, part):
        done = subprocess.run([sys.executable, SOURCE / "tools/check-linters.py", "--root",
                               self.root, self.root / "build", part], capture_output=True,
                              text=True, check=False)
        found = [line.split(" - ")[1] for line in done.stdout.splitlines()
                 if line.startswith("not ok")]
        assert not done.stderr and done.returncode == bool(found), done
        return found


def check_faults(tap, tree):
    for part, linter, name, text in FAULTS:
        what = f"{linter} objects to a new {name}, but not to a listed one"
        if not shutil.which(linter):
            tap.skip(what, linter + " is not installed")
            continue
        with tap.story(what):
            tree.write(name, text)
            assert tree.objections(part) == [linter + " finds no fault"]
            tree.list(name)
            assert tree.objections(part) == []
        tree.list()
        (tree.root / name).unlink()


def check_list(tap, tree):
    if not shutil.which("git"):
        tap.skip("the list", "git is not installed")
        return
    tree.write("src/old.c", CLEAN_C)
    tree.list("src/old.c")
    tree.commit()
    with tap.story("a listed file moves with its line"):
        (tree.root / "src/old.c").rename(tree.root / "src/moved.c")
        assert tree.objections("list") == ["listed files exist"]
        tree.list("src/moved.c src/old.c")
        assert tree.objections("list") == []
    with tap.story("one line does not serve two files"):
        tree.list("src/moved.c src/old.c", "src/clean.c src/old.c")
        assert tree.objections("list") == ["the list only shrinks"]
    with tap.story("no file comes on the list, not by a commit and not in place of another"):
        tree.list("src/clean.c")
        tree.commit()
        assert tree.objections("list") == ["the list only shrinks"]


def main():
    tap = pvmtest.Tap()
    with tempfile.TemporaryDirectory() as folder:
        tree = Tree(folder)
        check_faults(tap, tree)
        check_list(tap, tree)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
