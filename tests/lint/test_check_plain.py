# SPDX-License-Identifier: BSD-3-Clause
"""Demands that tools/check-plain.py objects to exactly the lines that end in `bad`."""
import re
import shutil

import pytest

C = """#define LEAST(a, b) ((a) < (b) ? (a) : (b))
int f(int a, int b, _Bool is_set, const int *row)
{
    a = a ? 1 : b ? 2 : 3; // bad
    a += !b; // bad
    a = row[is_set]; // bad
    a = 2 * (int)(a < b); // bad
    a = is_set ? LEAST(a, b) : row[b - 1];
    is_set |= a < b;
    return a && b;
}
"""
PYTHON = """a = 1 if a else 2 if b else 3  # bad
a = "s" * (b > 1)  # bad
a += not b  # bad
a = row[self.is_last()]  # bad
a: list[bool] = [a < b, row[b - 1] if is_set else 0]
"""


@pytest.mark.parametrize("name, text", [("f.c", C), ("f.py", PYTHON)], ids=["C", "Python"])
def test_the_compressed_lines_are_found_and_no_others(run_tool, tmp_path, name, text):
    if name == "f.c" and not shutil.which("clang-query-22"):
        pytest.skip("clang-tools-22 is not installed")
    done = run_tool("check-plain.py", {name: text, "compile_flags.txt": "-xc\n"}, tmp_path, name)
    found = [int(line) for line in re.findall(rf"^# {name}:(\d+):", done.stdout, re.M)]
    assert found == [n for n, line in enumerate(text.splitlines(), 1) if line.endswith("bad")]
    assert done.returncode == 1
