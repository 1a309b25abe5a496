#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check-reference.py and the check of links on a small tree."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
sys.path.insert(0, str(TOOLS))
from points import Points  # noqa: E402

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


def reference(root, expect):
    def outdated():
        return [pathlib.Path(line.split(":")[0]).name for line in run(root, "check-reference.py")]

    source, copy = root / "docs/man/one.1", root / "docs/reference/one.1.md"
    expect(outdated(), ["one.1.md", "README.md"], "missing files are found")
    run(root, "check-reference.py", "--write")
    expect(outdated(), [], "written files are current")
    expect([part for part in MARKDOWN if part not in copy.read_text()], [],
           "lists, tables, references and special characters become Markdown")
    for path in source, copy:
        path.write_text(path.read_text().replace("Not", "Never", 1).replace("see", "see also"))
        expect(outdated(), ["one.1.md"], f"a change of {path.name} is found")
        run(root, "check-reference.py", "--write")
    source.rename(source.with_name("two.1"))
    expect(outdated(), ["two.1.md", "one.1.md", "README.md"], "a renamed page is found")
    run(root, "check-reference.py", "--write")
    expect(outdated(), [], "writing removes its former file")


def main():
    points = Points()

    def expect(got, wanted, name):
        points.ok([] if got == wanted else [f"got {got}, wanted {wanted}"], name)

    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        shutil.copytree(TOOLS, root / "tools")
        links = "".join(f"[a]({target})\n" for target in GOOD_LINKS + BAD_LINKS)
        for name, text in {"docs/man/one.1": PAGE, "docs/compatibility.md": "",
                           "tests/README.md": "", "examples/page.md": HEADINGS + links,
                           "build/page.md": links}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        expect([line.split(": ")[1] for line in run(root, "check-docs.py")], BAD_LINKS,
               "a link needs its file and its heading")
        (root / "examples/page.md").unlink()
        if shutil.which("mandoc"):
            reference(root, expect)
        else:
            points.skip("manual pages become Markdown", "mandoc is not installed")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
