#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks file names, identifiers and prose against tools/retired-words.txt, and prints TAP.

That file lists the retired words and the public names that may still contain them. The check
also refuses D-numbers, "he" for a process, and statements that begin with "Who" or "What".
"""
import argparse
import pathlib
import re
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

from points import Points

FOLDERS = ("src", "sim", "tests", "docs", "bench", "examples", "python", "include")
WORDS = "tools/retired-words.txt"
# These two must quote the words; the folders hold recorded or generated data.
SKIPPED_FILES = {WORDS, "tests/lint/test_check_words.py"}
SKIPPED_FOLDERS = {"corpus", "expected", "golden", "reference", "__pycache__", ".mypy_cache"}

SUFFIX = r"(?:s|ed|ing|(?<=[A-Z])(?:S|ED|ING))?"
OPENER = re.compile(r"\b[Ww](?:hoever|ho|hat)(?=\s)")
COMMENT_START = re.compile(r'(?:/\*|//|"""|\S  #)[\s*-]*\Z')
HEADING = re.compile(r"#+ |\.S[hs] ")

Findings = Iterator[tuple[int, str]]  # offset in the text, message


class Retired(NamedTuple):
    word: str
    term: str
    folders: tuple[str, ...]


def rows_of(text: str) -> list[list[str]]:
    return [re.split("  +", line) for line in text.splitlines() if line and line[0] != "#"]


class Words:
    def __init__(self, text: str) -> None:
        retired, _, public = text.partition("[public names]")
        self.retired = [Retired(word, term, tuple(f + "/" for f in " ".join(folders).split()))
                        for word, term, *folders in rows_of(retired)]
        self.exempt = [row[0] for row in rows_of(public)]

    def retired_words(self, name: str, text: str) -> Findings:
        lower = text.lower()
        for word, term, folders in self.retired:
            if word.lower() not in lower or (folders and not name.startswith(folders)):
                continue
            for found in re.finditer(f"(?i:{re.escape(word)}){SUFFIX}", text):
                if is_boundary(text, found.start()) and is_boundary(text, found.end()):
                    yield found.start(), f'"{found[0]}" is retired: the term is "{term}"'

    def without_exempt(self, text: str) -> str:
        for name in self.exempt:
            text = text.replace(name, " ")
        return text


def is_boundary(text: str, at: int) -> bool:
    """Tells whether a word begins or ends at |at|, also in snake_case, CamelCase and after \\n."""
    before, after = text[max(0, at - 2):at], text[at:at + 1]
    return (not (before[-1:].isalpha() and after.isalpha()) or before in (r"\n", r"\t")
            or (before[-1].islower() and after.isupper()))


def d_numbers(_name: str, text: str) -> Findings:
    for found in re.finditer(r"D(?<![\w.%-]D)(?:1[0-8]|[1-9])\b", text):
        yield found.start(), f"{found[0]}: give the reason, or name a note in docs/decisions"


def pronouns(_name: str, text: str) -> Findings:
    for found in re.finditer(r"[Hh](?<![A-Za-z0-9%\\].)(?:e|is|im|imself)(?![A-Za-z0-9\"])", text):
        yield found.start(), f'"{found[0]}": write "it" or "its", or name the actor'


def free_openers(name: str, text: str) -> Findings:
    """Questions and the headings of documents may begin with these words."""
    for found in OPENER.finditer(text):
        at = found.start()
        before = text[max(0, at - 200):at]
        line = before.rpartition("\n")[2]
        is_heading = (name.endswith(".md") or "/man/" in name) and HEADING.match(line)
        is_cited_heading = line.endswith(', "')
        is_question = re.match(r"(?:(?!\*/|\n\n|\.\s).)*\?", text[at:at + 300], re.S)
        is_start = found[0][0] == "W" or COMMENT_START.search(before)
        if is_start and not (is_heading or is_cited_heading or is_question):
            yield at, f'begins with "{found[0]}": name the subject'


def read_files(root: pathlib.Path, paths: list[pathlib.Path]) -> Iterator[tuple[str, str]]:
    """Yields name and text. The name is also line 0 of the text, so every rule sees it."""
    for top in paths:
        for path in sorted(top.rglob("*")) if top.is_dir() else [top]:
            name = path.relative_to(root).as_posix()
            if name in SKIPPED_FILES or SKIPPED_FOLDERS & set(name.split("/")):
                continue
            if path.is_file():
                text = path.read_text(encoding="utf-8", errors="replace")
                yield name, name + "\n" + ("" if "\0" in text else text)


def report(rule: Callable[[str, str], Findings], texts: dict[str, str]) -> Iterator[str]:
    for name, text in texts.items():
        for at, message in sorted(rule(name, text)):
            line = text.count("\n", 0, at)
            yield f"{name}:{line or 'file name'}: {message}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("paths", nargs="*", type=pathlib.Path,
                        help="files or directories (default: " + " ".join(FOLDERS) + ")")
    parser.add_argument("--root", type=pathlib.Path, help="the top of the source tree",
                        default=pathlib.Path(__file__).resolve().parent.parent)
    options = parser.parse_args()
    root = options.root.resolve()
    paths = [path.resolve() for path in options.paths]
    for path in [root / WORDS, *paths]:
        if not path.exists() or not path.is_relative_to(root):
            parser.error(f"{path}: no such file or directory in {root}")
    words = Words((root / WORDS).read_text(encoding="utf-8"))
    if not words.retired:
        parser.error(f"{WORDS} retires no word")
    texts = {name: words.without_exempt(text)
             for name, text in read_files(root, paths or [root / name for name in FOLDERS])}
    points = Points()
    points.ok(report(words.retired_words, texts), "no retired word")
    points.ok(report(d_numbers, texts), "no D-number")
    points.ok(report(pronouns, texts), 'a process is "it"')
    points.ok(report(free_openers, texts), 'no statement begins with "Who" or "What"')
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
