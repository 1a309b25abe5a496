#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the manual pages and prints TAP: mandoc accepts them, their references exist, and each
function of the built libraries has exactly one page and a declaration."""
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "src" / "library" / "libfpvm"))
import module  # noqa: E402
from points import Points  # noqa: E402

PAGES = sorted(p for p in (ROOT / "docs" / "man").glob("*.[13578]"))
OTHERS = {"abort", "busctl", "editline", "fork", "fusermount", "gdb", "getrlimit", "make", "poll",
          "pthreads", "ssh", "sudo"}
# English words that are also callable macros of mdoc. The pages use only these two as macros:
# In before a header file, and No to end the style of an earlier macro.
WORD_AS_MACRO = re.compile(r"^\.[A-Z]\w+(?: .*)? (?:Ad|An|At|Do|Ms|So|In(?! \S+\.h\b))(?= |$)|"
                           r"^\.(?:(?:It|Sh|Ss|D1|Dl)|.* Ta) No(?= |$)")


def names_of(text):
    """Names in the NAME section."""
    section = text.split(".Sh NAME", 1)[1].split(".Sh ", 1)[0]
    return [line.split()[1] for line in section.splitlines() if line.startswith(".Nm ")]


def declared():
    headers = "pvm3.h", "pvmall.h", "pvmcoll.h", "pvmstate.h", "pvmteam.h", "pvmtev.h"
    text = "".join((ROOT / "include" / name).read_text() for name in headers)
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
    return set(re.findall(r"\b(pvm_\w+|Pvm[A-Z][a-z]+)\s*\(", text))


def fortran_differences(texts):
    """Fortran routines without documentation, and documented ones that do not exist."""
    table = (ROOT / "src" / "library" / "libfpvm" / "fpvm.def").read_text()
    lines = {"%s(%s)" % (name, ", ".join(word for _, word in parameters))
             for name, parameters in module.routines(table) if name.startswith("pvmf")}
    listed = set(re.findall(r"^pvmf.*$", texts["pvm_fortran.3"], re.M))
    yield from ("pvm_fortran.3 lacks " + line for line in lines - listed)
    for page, text in texts.items():
        called = set(re.findall(r"^\.Li call (pvmf\w+\(\w.*)$", text, re.M)) - lines
        yield from ("%s has %s" % (page, line) for line in called if page != "pvm_fortran.3")


def words_taken_for_macros(texts):
    """Macro lines on which mandoc would drop or restyle an ordinary word. Nd takes no macros."""
    for page, text in texts.items():
        for number, line in enumerate(text.splitlines(), 1):
            if not line.startswith(".Nd") and WORD_AS_MACRO.match(re.sub(r'".*?"', "x", line)):
                yield "%s:%d: put \\& before the word that is a macro: %s" % (page, number, line)


def exported():
    """pvm_ functions of the built libraries, or None when they are not built."""
    build = pathlib.Path(os.environ.get("PVM_TEST_BUILD", "build"), "stage", "lib")
    libraries = [build / "libpvm3.so.3", build / "libgpvm3.so.3"]
    if not all(library.exists() for library in libraries) or not shutil.which("nm"):
        return None
    table = subprocess.run(["nm", "-D", "--defined-only"] + [str(p) for p in libraries],
                           stdout=subprocess.PIPE, text=True).stdout
    return set(re.findall(r" T (pvm_\w+)", table))


def main():
    points = Points()
    texts = {page.name: page.read_text() for page in PAGES}
    for page in PAGES:
        if not shutil.which("mandoc"):
            points.skip(page.name + " is in order", "mandoc is not installed")
            continue
        run = subprocess.run(["mandoc", "-T", "lint", "-W", "warning", str(page)],
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        points.ok(run.stdout.splitlines(), page.name + " is in order")
    points.ok(words_taken_for_macros(texts), "no ordinary word is taken for a macro")
    pages = {}
    for name, text in texts.items():
        for function in names_of(text):
            pages.setdefault(function, []).append(name)
    functions = declared()
    groups = {name.rsplit(".", 1)[0] for name in texts} | {"pvm_unpack", "pvm", "pvmd"}
    groups |= {program for name, text in texts.items() if name.endswith(".1")
               for program in names_of(text)}
    points.ok(["%s is in %s but not in pvm3.h" % (f, p) for f, p in sorted(pages.items())
               if f not in functions and f not in groups], "every function named exists")
    points.ok(["%s is in %s" % (f, p) for f, p in sorted(pages.items()) if len(p) > 1],
              "every function is in one page")
    built = exported()
    if built is None:
        points.skip("every function has a page", "the library is not built")
    else:
        points.ok(["%s has none" % f for f in sorted(functions & built) if f not in pages],
                  "every function has a page")
    points.ok(fortran_differences(texts), "Fortran calls are those of the table")
    known = set(pages) | groups | OTHERS
    points.ok(["%s refers to %s" % (name, word) for name, text in texts.items()
               for word in re.findall(r"\bXr (\w+) \d", text) if word not in known],
              "every reference leads somewhere")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
