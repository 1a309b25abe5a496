#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Refuses two compressed forms in the product's C and Python, and prints TAP.

    a conditional expression inside another     a ? b : c ? d : e
    a truth value as a number or an index       count += !is_done, names[a < b], "s" * (n > 1)

clang-query finds them in C. The insides of macros are not judged.
Without FILE it reads the files of the product that lint_scope.py chooses, unless
tools/unlinted.txt or OLDER lists them."""
import argparse
import ast
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator

import sources
from lint_scope import Scope
from points import Points

CLANG_QUERY = "clang-query-22"
PRODUCT = "src/", "python/", "include/"
OTHER_SYSTEMS = "src/common/system/darwin/", "src/common/system/bsd/"
# These files are older than this check, and stay outside it.
OLDER = {*(f"src/batch/run/input/{name}.c" for name in ("cutter", "source", "splitter")),
         "src/batch/run/options/field.c", "src/batch/run/options/separator.c",
         "src/ui/console/commands/syntax.c", "src/ui/console/edit/candidates.c",
         "src/ui/console/tasks/drain.c"}
NESTED = "a conditional inside another: write if statements, or a function"
NUMBER = "a truth value as a number: write the condition out"

TRUTH = ('ignoringParenCasts(expr(anyOf(hasType(booleanType()), '
         'unaryOperator(hasOperatorName("!")), binaryOperator(isComparisonOperator()), '
         'binaryOperator(hasAnyOperatorName("&&", "||")))).bind("number"))')
MATCHERS = [
    'conditionalOperator(hasDescendant(conditionalOperator().bind("nested")))',
    'binaryOperator(hasAnyOperatorName("+", "-", "*", "<<", "+=", "-=", "*=", "<<="), '
    f'hasEitherOperand({TRUTH}))',
    f'arraySubscriptExpr(hasIndex({TRUTH}))',
]
PLACE = re.compile(r'^.*?:(\d+):\d+: note: "(nested|number)" binds here', re.M)


def faults_in_c(path: pathlib.Path, build: pathlib.Path) -> Iterator[tuple[int, str]]:
    query = f"match expr(isExpansionInMainFile(), anyOf({', '.join(MATCHERS)}))"
    done = subprocess.run([CLANG_QUERY, f"-p={build}", "--extra-arg=-w", "-c", query, path],
                          text=True, capture_output=True, check=False)
    if done.returncode:
        yield 1, "clang-query failed: " + done.stdout + done.stderr
    for match in done.stdout.split("\nMatch #"):
        if (place := PLACE.search(match)) and "expanded from macro" not in match:
            yield int(place[1]), NESTED if place[2] == "nested" else NUMBER


def is_truth(node: ast.expr) -> bool:
    """Python has no types to ask, so a name counts if it begins like a predicate."""
    if isinstance(node, ast.Call):
        return is_truth(node.func)
    if isinstance(node, ast.UnaryOp):
        return isinstance(node.op, ast.Not)
    name = getattr(node, "id", "") or getattr(node, "attr", "")
    return isinstance(node, ast.Compare) or bool(re.match(r"_?(is_|has_)|bool$", name))


def numbers_in(node: ast.AST) -> list[ast.expr]:
    """The operands that |node| takes as numbers."""
    arithmetic = ast.Add, ast.Sub, ast.Mult
    if isinstance(node, ast.BinOp) and isinstance(node.op, arithmetic):
        return [node.left, node.right]
    if isinstance(node, ast.AugAssign) and isinstance(node.op, arithmetic):
        return [node.value]
    if isinstance(node, ast.Subscript) and not isinstance(node.slice, ast.Name):
        return [node.slice]  # a name may be the type bool, as in list[bool]
    return []


def faults_in_python(path: pathlib.Path) -> Iterator[tuple[int, str]]:
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.IfExp):
            yield from ((inner.lineno, NESTED) for inner in ast.walk(node)
                        if inner is not node and isinstance(inner, ast.IfExp))
        yield from ((operand.lineno, NUMBER) for operand in numbers_in(node) if is_truth(operand))


def new_files(root: pathlib.Path) -> list[str]:
    listed = {line.split(" ")[0] for line in (root / "tools/unlinted.txt").read_text().splitlines()}
    listed |= OLDER
    names = (path.relative_to(root).as_posix() for path, _ in sources.walk(root))
    return Scope(root).choose([name for name in names if name.startswith(PRODUCT)
                               and not name.startswith(OTHER_SYSTEMS) and name not in listed],
                              "tools/check-plain.py")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pathlib.Path, help="has compile_commands.json")
    parser.add_argument("files", nargs="*", metavar="FILE", help="named from the root")
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).parent.parent)
    options = parser.parse_intermixed_args()
    root = options.root.resolve()
    files = options.files or new_files(root)

    def judge(name: str) -> list[str]:
        faults = (faults_in_python(root / name) if name.endswith(".py")
                  else faults_in_c(root / name, options.build))
        return [f"{name}:{line}: {words}" for line, words in sorted(set(faults))]

    points = Points(root)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for language, suffixes in ("C", (".c", ".h")), ("Python", (".py",)):
            what = f"the {language} is plain"
            if language == "C" and not shutil.which(CLANG_QUERY):
                points.skip(what, "clang-tools-22 is not installed")
                continue
            found = pool.map(judge, [name for name in files if name.endswith(suffixes)])
            points.ok((line for lines in found for line in lines), what)
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
