# SPDX-License-Identifier: BSD-3-Clause
"""The conformance programs, the places at which they run, and the text of a run that is compared.
See README.md."""
import collections
import os
import re
import shutil

import pytest

from sides import CONFORMANCE, MODULE

PROGRAM_LIMIT_S = 200  # behind the program's own limit in conf.h
# core/mbox_test and core/mailbox_test have the limits, and message_64_mb is the same in raw bytes.
DEAR = ["mbox_limits", "message_64_mb_default"]
Place = collections.namedtuple("Place", "side hosts nodes")
PLACES = {"one_host": Place("ours", 1, None), "three_hosts": Place("ours", 3, None),
          "local_nodes": Place("ours", 1, "local"), "far_nodes": Place("ours", 1, "far"),
          "original": Place("original", 1, None)}


class Program:
    """One source file and what its head comment asks of the driver."""

    def __init__(self, source):
        self.source = source
        self.name = source.stem
        text = source.read_text()
        head = text.split("*/", 1)[0] if source.suffix == ".c" else text
        self.limit_s = PROGRAM_LIMIT_S
        self.spawns = bool(re.search(r"spawn|(group|box)_start|group_meet", text))
        self.needs = self._field(head, "needs", "vm")
        self.stderr = self._field(head, "stderr", "compared")
        self.one_host = self._field(head, "hosts", "")  # why only on one
        self.no_nodes = self._field(head, "nodes", "")  # why not on compute nodes
        self.not_far = self._field(head, "far", "")  # why not where a scheduler loads tasks
        self.unshared = self._field(head, "unshared", "")  # the same where memory is not shared
        self.later = self._field(head, "later", "")
        self.is_ours = source.parent.name == "ours"  # we answer differently on purpose
        self.expected = (source.with_suffix(".expect") if self.is_ours else
                         CONFORMANCE / "expected" / (self.name + ".txt"))

    @staticmethod
    def _field(head, name, default):
        found = re.search(r"^(?: \*|!) %s: *(.*)$" % name, head, re.M)
        return found.group(1).strip() if found else default


def masked_errors(text):
    """Keeps the lines the library prints for a failing call, without the changing numbers."""
    lines = [line for line in text.splitlines() if line.startswith("libpvm [")]
    return [re.sub(r"\[(t|pid)-?[0-9a-f]+\]", "[#]", line) for line in lines]


def story(program, outcome):
    """The text of one run that is compared: output, library's error lines, end."""
    lines = outcome.stdout.splitlines()
    if program.stderr == "compared":
        errors = masked_errors(outcome.stderr)
        if errors:
            lines.append("--- printed to stderr")
            lines += errors
    if outcome.status != 0:
        lines.append("--- ended with %s" % outcome.status)
    if outcome.left_behind:
        lines.append("--- left behind %d process(es)" % outcome.left_behind)
    if outcome.daemon_broken:
        lines.append("--- the daemon no longer answers")
    return "\n".join(lines) + "\n"


def reason_not(program, place):
    """Why |program| does not run there, or nothing."""
    if program.source.suffix != ".c" and not shutil.which("gfortran"):
        return "gfortran is not installed"
    if program.source.suffix != ".c" and not (MODULE / "pvm3.mod").exists():
        return f"no pvm3.mod in {MODULE}"
    if program.later and place.side == "ours":
        return "not in this version: " + program.later
    if place.nodes and (why := program.no_nodes or place.nodes == "far" and program.not_far):
        return "not on compute nodes: " + why
    needs_memory = os.environ.get("PVM_SHM_LIMIT") == "0" and not program.is_ours
    if place.hosts > 1 and (why := program.one_host or needs_memory and program.unshared):
        return "on one host only: " + why
    return ""


def part(number, parts, condition=bool):
    """Every so manyth of the programs that meet |condition|, here and in ours/."""
    chosen = []
    for folder in CONFORMANCE, CONFORMANCE / "ours":
        sources = [path for path in sorted(folder.iterdir()) if path.suffix in (".c", ".f", ".f90")]
        chosen += list(filter(condition, map(Program, sources)))[number - 1::parts]
    return chosen


def at(where, programs, marks=()):
    """Parameters for each(): |programs| at the place of that name."""
    return [pytest.param(PLACES[where], program, marks=marks,
                         id=f"{where}-{'ours/' * program.is_ours}{program.name}")
            for program in programs if not (program.is_ours and where == "original")]


def everywhere(programs):
    """`make check` has them on one host but for the DEAR ones, and `make check-all` has all."""
    return [case for where in PLACES for program in programs
            for case in at(where, [program],
                           [pytest.mark.full] * (where != "one_host" or program.name in DEAR))]


def each(cases):
    """Cases that follow each other at one place share its daemon."""
    return pytest.mark.parametrize("place, program", cases, indirect=["place"], scope="module")
