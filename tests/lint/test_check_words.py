# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check-words.py on a small tree with retired words of its own."""
import re

WORDS = """# heap  a comment
pile   list
bag    list  src/core sim
old.c  list

[public names]
PVM_PILE  the size of a pile
"""
# File, text, the places that the check must report.
CASES = [
    ("src/names.c", 'pile_add\nMAX_PILES\nnewPileSize\n"a\\npile"', ["1", "2", "3", "4"]),
    ("src/innocent.c", "compile pileup heap list bag bold.c old.conf", []),
    ("src/core/scoped.c", "\nbag", ["2"]),
    ("src/old.c", "", ["file name"]),
    ("src/exempt.c", "PVM_PILE\nPVM_PILE, a pile", ["2"]),
    ("src/numbers.c", "(D4)\nD18.\n0xD4 1.D0 MD5 D19", ["1", "2"]),
    ("src/pronouns.c", "He waits\ntest_his_turn\nthe history of this", ["1", "2"]),
    ("src/openers.c", "/* who waits */\n/*\n * What is left.\n * So. Whoever asks. */",
     ["1", "3", "4"]),
    ("src/clauses.c", "/* Who is\n * master? It knows\n * what to do. */ int what = 1;", []),
    ("src/ternary.c", "/* what is left */ a ? b : c", ["1"]),
    ("python/comments.py", '# What is left\n"""Who waits."""\nx = 1  # who waits', ["1", "2", "3"]),
    ("docs/page.md", '## What it does\nSee a.md, "What it does".\nWhat is left goes.', ["3"]),
    ("tests/corpus/recorded", "pile", []),
    ("tests/binary", "\0 pile", []),
]
TREE = {"tools/retired-words.txt": WORDS, **{name: text for name, text, _ in CASES}}


def test_each_place_is_reported_and_no_other(run_tool):
    done = run_tool("check-words.py", TREE)
    for name, _, places in CASES:
        assert re.findall(rf"^# {name}:(.+?):", done.stdout, re.M) == places, name
    assert done.returncode == 1


def test_only_the_given_paths_are_checked(run_tool):
    assert run_tool("check-words.py", TREE, "src/innocent.c").returncode == 0


def test_a_missing_path_and_an_empty_list_are_errors(run_tool):
    assert run_tool("check-words.py", TREE, "src/absent.c").returncode == 2
    assert run_tool("check-words.py", {"tools/retired-words.txt": ""}).returncode == 2
