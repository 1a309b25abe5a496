# SPDX-License-Identifier: BSD-3-Clause
"""Plants a fault of each kind in a small tree, and demands that tools/check-linters.py finds it in
a new file and leaves a listed one alone, that no stamp hides one, and that only CI reads what is
committed."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

pytestmark = pytest.mark.seconds(10)

SOURCE = pathlib.Path(__file__).resolve().parents[2]
CLEAN_C = "int twice(int number)\n{\n    return 2 * number;\n}\n"
REDUNDANT_C = CLEAN_C.replace("2 * number", "number == number")
# Only the analyzer finds the division by zero, and only in a source that includes the header.
DIVIDES = '#include "parts.h"\n\nint share(int number)\n{\n    return number / parts();\n}\n'
PARTS = "static inline int parts(void)\n{\n    return %d;\n}\n"
UNTYPED = "def twice(number):\n    return 2 * number\n"
# Part, the linter that objects, file, its text.
FAULTS = [
    ("C", "clang-format-22", "src/crooked.c", "int twice(int number) {return 2*number;}\n"),
    ("C", "clang-tidy-22", "tests/redundant.c", REDUNDANT_C),
    ("C", "clang-tidy-22", "src/redundant.h", "static inline " + REDUNDANT_C),
    ("shell", "shellcheck", "tools/unquoted", "#!/bin/sh\nrm $1\n"),
    ("Python", "mypy", "tools/untyped.py", UNTYPED),
]
DEAR = "src/redundant.h", "tools/untyped.py"


class Tree:
    def __init__(self, folder):
        self.root = folder
        for name in ".clang-format", ".clang-tidy", ".flake8":
            shutil.copy(SOURCE / name, self.root)
        self.write("build/compile_flags.txt", "-xc\n")
        if "PVM_TEST_CACHE" in os.environ:  # mypy takes seconds to read Python's own library
            (self.root / "build/mypy").symlink_to(os.environ["PVM_TEST_CACHE"])
        self.write("src/clean.c", CLEAN_C)
        self.write("tools/clean.sh", "#!/bin/sh\ntrue\n")
        self.write("tools/clean.py", "")
        self.write("tests/untyped.py", UNTYPED)
        self.write("tools/last-release.txt", "release\n")
        self.list()

    def write(self, name, text):
        (self.root / name).parent.mkdir(exist_ok=True)
        (self.root / name).write_text(text)

    def list(self, *lines):
        self.write("tools/unlinted.txt", "\n".join(["# the list", *lines, ""]))

    def commit(self, is_release=True):
        tag = "release" if is_release else "later"
        for words in (["init"], ["add", "."], ["commit", "--allow-empty", "-m", "step"],
                      ["tag", "-f", tag]):
            subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t", "-c",
                            "commit.gpgsign=false", *words], cwd=self.root, check=True,
                           capture_output=True)

    def objections(self, part, full="0", lint="all"):
        """Sets |read| to the numbers of files that the two passes of clang-tidy have read."""
        done = subprocess.run([sys.executable, SOURCE / "tools/check-linters.py", "--root",
                               self.root, self.root / "build", part], capture_output=True,
                              text=True, check=False,
                              env=dict(os.environ, PVM_TEST_FULL=full, PVM_TEST_LINT=lint))
        found = [line.split(" - ")[1] for line in done.stdout.splitlines()
                 if line.startswith("not ok")]
        assert not done.stderr and done.returncode == bool(found), done
        self.read = [int(count) for count in re.findall(r"reads (\d+) files", done.stdout)]
        assert ("# note: " in done.stdout) == (lint != "all"), done
        return found

    def forget_stamps(self):
        shutil.rmtree(self.root / "build/stamps", ignore_errors=True)


def needs(*tools):
    missing = [tool for tool in tools if not shutil.which(tool)]
    return pytest.mark.skipif(bool(missing), reason=" and ".join(missing) + " is not installed")


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


@pytest.mark.parametrize("part, linter, name, text", [
    pytest.param(*row, id=row[2], marks=[needs(row[1]), *[pytest.mark.full] * (row[2] in DEAR)])
    for row in FAULTS])
def test_a_linter_objects_to_a_new_file_but_not_to_a_listed_one(tree, part, linter, name, text):
    tree.write(name, text)
    assert tree.objections(part) == [linter + " finds no fault"]
    tree.list(name)
    assert tree.objections(part) == []


@pytest.mark.full
@needs("git", "clang-tidy-22", "flake8")
def test_no_stamp_hides_a_finding(tree, tmp_path_factory):
    copy = Tree(tmp_path_factory.mktemp("copy"))
    finding = ["clang-tidy-22 finds no fault"]
    tree.write("src/transport/share.c", DIVIDES)
    tree.write("src/common/parts.h", PARTS % 2)
    # A file that has passed is read again only when it or its header changes.
    assert tree.objections("C") == [] and tree.read == [3, 3]
    assert tree.objections("C") == [] and tree.read == [0, 0]
    tree.commit()
    tree.write("src/common/parts.h", PARTS % 0)
    assert tree.objections("C") == finding and tree.read == [2, 2]
    assert tree.objections("C") == finding and tree.read == [0, 1]
    # A copy borrows stamps, but not for other bytes or for a file with a finding.
    copy.write("build/stamps/borrowed.json",
               (tree.root / "build/stamps/to-lend.json").read_text())
    (copy.root / "build/compile_flags.txt").unlink()
    copy.write("build/compile_commands.json", json.dumps([dict(
        directory=str(copy.root / "build"), file="../src/transport/share.c",
        command="cc -c ../src/transport/share.c")]))
    copy.write("src/transport/share.c", DIVIDES)
    copy.write("src/common/parts.h", PARTS % 0)
    # The fast pass reads clean.c too, which has no command.
    assert copy.objections("C") == finding and copy.read == [2, 1]
    copy.write("src/common/parts.h", PARTS % 2)
    assert copy.objections("C") == [] and copy.read == [1, 1]  # only the header
    # Without stamps the analyzer reads what differs from the release.
    tree.forget_stamps()
    assert tree.objections("C") == finding and tree.read == [3, 2]
    tree.write("src/common/parts.h", PARTS % 2)
    tree.write("src/transport/share.c", DIVIDES.replace("parts()", "(parts() - 2)"))
    tree.forget_stamps()
    assert tree.objections("C") == finding and tree.read == [3, 1]
    # The full check analyses what is released, too.
    tree.list("src/clean.c")
    tree.commit()
    assert tree.objections("C") == [] and tree.read == [0, 0]
    assert tree.objections("C", full="1") == finding
    # A file that leaves the list is analysed, and new settings void all stamps.
    tree.list()
    assert tree.objections("C") == [] and tree.read == [0, 1]
    tree.write(".clang-tidy", (SOURCE / ".clang-tidy").read_text() + "# more\n")
    assert tree.objections("C") == finding and tree.read == [3, 3]
    # flake8 gives no stamp to a file with a finding.
    tree.write("tests/unused.py", "import os\n")
    assert tree.objections("Python") == tree.objections("Python") == ["flake8 finds no fault"]


@needs("git", "clang-tidy-22", "shellcheck")
def test_only_ci_reads_what_is_committed(tree):
    finding = ["clang-tidy-22 finds no fault"]
    tree.write("src/transport/share.c", DIVIDES.replace("parts.h", "between.h"))
    tree.write("src/common/between.h", '#include "parts.h"\n')
    tree.write("src/common/parts.h", PARTS % 0)
    # A source archive and a fresh clone run no clang-tidy.
    assert tree.objections("C", lint="") == [] and tree.read == []
    tree.write("src/common/parts.h", PARTS % 2)
    tree.commit()
    assert tree.objections("C", lint="") == [] and tree.read == []
    for name, text, read in [("src/common/parts.h", PARTS % 0, [3, 3]),
                             ("src/clean.c", REDUNDANT_C, [1, 0])]:
        # A finding fails at once, and after its commit only in CI.
        tree.write(name, text)
        assert tree.objections("C", lint="") == finding and tree.read == read
        tree.commit(is_release=False)
        assert tree.objections("C", lint="") == [] and tree.read == []
        tree.forget_stamps()
        assert tree.objections("C") == finding
        tree.write("src/common/parts.h", PARTS % 2)
        tree.commit(is_release=False)
    # A file that leaves the list is read, and so is a new file.
    tree.list("src/clean.c")
    tree.commit(is_release=False)
    tree.list()
    assert tree.objections("C", lint="") == finding
    tree.write("tools/unquoted", "#!/bin/sh\nrm $1\n")
    assert tree.objections("shell", lint="") == ["shellcheck finds no fault"]


@needs("clang-tidy-22")
def test_a_file_is_read_with_each_set_of_macros_and_va_start_is_understood(tree):
    tree.write("src/share.c", """#include <stdarg.h>

int share(int count, ...)
{
    va_list list;
    va_start(list, count);
    const int number = va_arg(list, int), parts = PARTS;
    va_end(list);
    return number / parts;
}
""")
    (tree.root / "build/compile_flags.txt").unlink()
    for last, findings in ("2", []), ("0", ["clang-tidy-22 finds no fault"]):
        tree.write("build/compile_commands.json", json.dumps([
            dict(directory=str(tree.root / "build"), file="../src/share.c",
                 command=f"cc -std=c2x -w -DPARTS={parts} -c ../src/share.c")
            for parts in ("2", "2", last)]))
        assert tree.objections("C") == findings


@needs("git")
def test_the_list_only_shrinks(tree):
    tree.write("src/old.c", CLEAN_C)
    tree.list("src/old.c")
    tree.commit()
    # A listed file moves with its line.
    (tree.root / "src/old.c").rename(tree.root / "src/moved.c")
    assert tree.objections("list") == ["listed files exist"]
    tree.list("src/moved.c src/old.c")
    assert tree.objections("list") == []
    # One line does not serve two files.
    tree.list("src/moved.c src/old.c", "src/clean.c src/old.c")
    assert tree.objections("list") == ["the list only shrinks"]
    # No file comes on the list, not by a commit and not in place of another.
    tree.list("src/clean.c")
    tree.commit()
    assert tree.objections("list") == ["the list only shrinks"]
