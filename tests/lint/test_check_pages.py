# SPDX-License-Identifier: BSD-3-Clause
"""Runs the checks of links, manual pages and their copies on a small tree."""
import pathlib
import re
import runpy
import shutil
import subprocess
import sys

import pytest

from computers import write

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
PAGE = """.Dd January 1, 2026
.Dt ONE 1
.Os
.Sh NAME
.Nm one ,
.Nm uno
.Nd a page
.Sh DESCRIPTION
.Bl -tag -width Ds
.It Fl n Ar count
Not <b> or *; see
.Xr uno 1
and
.Xr ssh 1 .
.El
.Bl -column a
.It a|b Ta c
.El
"""
MARKDOWN = ["- `-n` *count*\n\n  Not \\<b> or \\*; see [uno(1)](one.1.md) and ssh(1).\n",
            "\n| a\\|b | c |\n"]
GOOD_LINKS = ["#pvm-run-a-b", "#twice-1", "../docs", "../tests/README.md", "https://example.org/x"]
BAD_LINKS = ["absent.md", "#absent", "#comment", "../tests/README.md#twice", "../docs/man/one.1"]
HEADINGS = "# `pvm run`: a, b\n## Twice\n## Twice\n```\n# comment\nx[0](code)\n```\n`x[0](code)`\n"


def run(root, tool, *arguments):
    """The findings of the tool."""
    done = subprocess.run([sys.executable, root / "tools" / tool, *arguments], text=True,
                          stdout=subprocess.PIPE, check=False)
    findings = re.findall(r"(?m)^# (.*)", done.stdout)
    assert done.returncode == bool(findings), done
    return findings


@pytest.fixture
def root(tmp_path):
    shutil.copytree(TOOLS, tmp_path / "tools")
    write(tmp_path / "docs/man/one.1", PAGE)
    write(tmp_path / "tests/README.md", "")
    return tmp_path


def test_a_link_needs_its_file_and_its_heading(root):
    write(root / "docs/man/pvm-differences.7", "")
    links = "".join(f"[a]({target})\n" for target in GOOD_LINKS + BAD_LINKS)
    write(root / "examples/page.md", HEADINGS + links)
    write(root / "build/page.md", links)
    assert [line.split(": ")[1] for line in run(root, "check-docs.py")] == BAD_LINKS


def test_an_ordinary_word_must_not_be_taken_for_a_macro(monkeypatch):
    monkeypatch.syspath_prepend(TOOLS)
    find = runpy.run_path(str(TOOLS / "check-man.py"))["words_taken_for_macros"]
    bad = [".It In a copy", ".Ss At the end", ".It a Ta An error", ".It No host", ".It a Ta No",
           ".Dq Do not", ".Ss So far"]
    good = [r".It \&In a copy", ".In pvm3.h", ".It In pvm3.h", "In a copy", ".It Fl n No or Fl m",
            '.It "In a copy"', ".Nd An overview", ".Ss Inputs", ".No a"]
    assert [line for line in bad + good if list(find({"one.1": line}))] == bad


@pytest.mark.skipif(not shutil.which("mandoc"), reason="mandoc is not installed")
def test_the_reference_follows_the_manual_pages(root):
    def renew():
        """Returns the names of the files that were outdated."""
        names = [pathlib.Path(line.split(":")[0]).name for line in run(root, "check-reference.py")]
        run(root, "check-reference.py", "--write")
        return names

    source, copy = root / "docs/man/one.1", root / "docs/reference/one.1.md"
    assert renew() == ["one.1.md", "README.md"]
    assert renew() == []
    assert [part for part in MARKDOWN if part not in copy.read_text()] == []
    for path in source, copy:
        path.write_text(path.read_text().replace("Not", "Never", 1).replace("see", "see also"))
        assert renew() == ["one.1.md"]
    source.rename(source.with_name("two.1"))
    assert renew() == ["two.1.md", "one.1.md", "README.md"]
    assert renew() == []
