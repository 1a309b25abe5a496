# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check-rooms.py on a small tree that is in order, and then with one fault at a time."""
import json
import re
import subprocess

import pytest

from computers import write

TREE = {
    "tools/rooms.txt": """
src/a: low left left/gate
       .  # a line goes on
src/a: low right .
src/daemon/core: [.]
interfaces: src/a/all.h
shells: node
python/pvm: _low,errors _high
small: python/pvm
node->lead: master
""",
    "src/a/all.h": "int for_all(void);",
    "src/a/main.c": '#include "a/left/gate.h"\n#include "a/right/r.h"\n#include "core/node.h"\n'
                    "int main(void)\nint for_all(void)\nstatic int own(void)",
    "src/a/low/one.h": "/*\nint in_comment(void); */\nint one(void);\nvoid (*hook)(void);",
    "src/a/low/one.c": '#include "a/low/one.h"\n#include "a/low/two.h"\nint one(void)',
    "src/a/low/two.h": "static inline int two(void)",
    "src/a/left/l.h": '#include "a/low/one.h"',
    "src/a/left/gate.h": '#include "a/left/l.h"',
    "src/a/right/r.h": '#include "a/low/two.h"\nint get_long(void);\nCOLD char *rare(void);',
    "src/a/right/r.c": "#define GET(type) int get_##type(void)\nchar *rare(void)",
    "src/daemon/core/node.h": '#include "core/master.h"',
    "src/daemon/core/master.h": '#include "core/node.h"\nnode->lead',
    "python/pvm/_low/a.py": "from .. import errors\nif TYPE_CHECKING:\n    from .._high import b",
    "python/pvm/_high/b.py": "from .._low import a",
    **{f"python/pvm/_high/m{number}.py": "" for number in range(19)},
}
# The fault, its file, the line that is added, and words of the report.
FAULTS = [
    ("an include of a higher room", "src/a/low/two.h", '#include "a/left/l.h"',
     "low/two.h includes left/l.h"),
    ("an include of the rest", "src/a/left/l.h", '#include "a/all.h"', "left/l.h includes all.h"),
    ("an include between rooms that share no line", "src/a/right/r.h", '#include "a/left/l.h"',
     "right/r.h includes left/l.h"),
    ("an include of a higher room that is one file", "src/a/left/new.c",
     '#include "a/left/gate.h"', "left/gate does not stand before left"),
    ("a circle through a source", "src/a/low/two.h", '#include "a/low/one.h"',
     "low/one -> low/two"),
    ("a function of another source", "src/a/low/two.h", "int one(void);",
     "two.h has one(), but low/two.c has not"),
    ("a function of an interface in another header", "src/a/low/one.h", "int for_all(void);",
     "one.h has for_all()"),
    ("a function that its header lacks", "src/a/low/one.c", "_Noreturn void more(void)",
     "one.c has more(), but low/one.h has not"),
    ("a function with an attribute", "src/a/low/two.h", "[[nodiscard]] int more(void);",
     "two.h has more(), but low/two.c has not"),
    ("a room that does not exist", "tools/rooms.txt", "src/a: lwo .", "the room lwo has no file"),
    ("a field of another file", "src/daemon/core/node.h", "x->lead", "node.h touches node->lead"),
    ("a private header of the core", "src/a/main.c", '#include "core/master.h"',
     "core/master.h is private"),
    ("an import of a higher subpackage", "python/pvm/_low/a.py", "from .._high.m0 import c",
     "a.py imports _high.m0"),
    ("the same in a function", "python/pvm/_low/a.py", "def late():\n    from .._high import m0",
     "a.py imports _high.m0"),
    ("a circle of imports in one rank", "python/pvm/errors.py", "from ._low.a import c",
     "a circle of imports"),
    ("a room of 21 modules", "python/pvm/_high/more.py", "", "_high has 21 modules"),
]


def test_a_tree_in_order_passes(run_tool):
    done = run_tool("check-rooms.py", TREE)
    assert done.returncode == 0 and "\n#" not in done.stdout


@pytest.mark.parametrize("name, line, words",
                         [pytest.param(*row, id=what) for what, *row in FAULTS])
def test_it_refuses(run_tool, name, line, words):
    done = run_tool("check-rooms.py", {**TREE, name: f"{TREE.get(name, '')}\n{line}\n"})
    problem, = re.findall(r"(?m)^#.*", done.stdout)
    assert done.returncode == 1 and words in problem


@pytest.mark.parametrize("bound, status", [(0, 1), (1, 0)])
def test_it_counts_a_call_upwards_that_has_no_include(run_tool, tmp_path, bound, status):
    files = {"src/b/low/a.c": "int b(void); int a(void) { return b(); }",
             "src/b/b.c": "int b(void) { return 0; }"}
    commands = [{"file": name, "output": name + ".o"} for name in files]
    for name, text in files.items():
        write(tmp_path / name, text)
        subprocess.run(["cc", "-c", name, "-o", name + ".o"], cwd=tmp_path, check=True)
    files = {"tools/rooms.txt": f"calls: src/b {bound} low .",
             "compile_commands.json": json.dumps(commands)}
    assert run_tool("check-rooms.py", files, "--build", tmp_path).returncode == status
