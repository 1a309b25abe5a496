#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The recorded answers of the tools that tests compare with: GNU parallel, mpirun and the pools.

    PVM_TEST_BUILD=build tests/lib/oracle.py     records all of them anew

A file in a folder `expected` names the tool's version, and has a line for each case of
`make check`: a digest of the case, and the answer. The tool is asked for a case without a line.
`make check-all` asks it for every case, and fails if an answer is not the recorded one."""
import functools
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import unittest

import pvmtest

TESTS = pathlib.Path(__file__).resolve().parent.parent
USERS = ["system/run/test_drawn.py", "system/run/test_resume.py", "system/mpi/test_mpirun_drawn.py",
         "system/run/test_pipe.py::test_gnu_parallel_cuts_streams_and_files_at_the_same_places",
         "python/test_generated.py::test_programs_agree"]
IS_RECORDING = os.environ.get("PVM_TEST_RECORD") == "1"
BRIEF_CHARACTERS = 48


class Absent(unittest.SkipTest):
    """The tool must be asked, and is not installed. pytest skips the test with these words."""


def _text(value):
    return json.dumps(value, sort_keys=True, separators=(",", ":"))


def _digest(value):
    return hashlib.sha256(_text(value).encode()).hexdigest()[:12]


def brief(value):
    """|value| as a file would give it back, or its digest if it is long."""
    text = _text(value)
    return json.loads(text) if len(text) <= BRIEF_CHARACTERS else "#" + _digest(value)


class Recording:
    """version() gives the tool's name and version, or nothing if |package| is not installed. Cases
    and answers are values of JSON; a case holds all on which its answer depends."""

    def __init__(self, path, package, version):
        self.path, self.package, self.version = path, package, functools.cache(version)
        lines = [] if IS_RECORDING or not path.exists() else path.read_text().splitlines()[1:]
        self.known = dict(line.split(" ", 1) for line in lines)

    def need_tool(self):
        if not self.version():
            raise Absent("%s is not installed" % self.package)

    def answer(self, case, ask):
        return self.answers([case], lambda: [ask()])[0]

    def answers(self, cases, ask):
        """ask() gives the tool's answers to all |cases|."""
        keys = list(map(_digest, cases))
        if not pvmtest.FULL and all(key in self.known for key in keys):
            return [json.loads(self.known[key]) for key in keys]
        self.need_tool()
        texts = list(map(_text, ask()))
        if IS_RECORDING:
            self._store(zip(keys, texts))
        elif any(self.known.get(key, text) != text for key, text in zip(keys, texts)):
            self._expect_chance(keys, texts, map(_text, ask()))
        return list(map(json.loads, texts))

    def _expect_chance(self, keys, texts, again):
        """The tools have races of their own, so only another answer that stays counts."""
        for key, text, second in zip(keys, texts, again):
            if self.known.get(key, text) != text == second:
                raise pvmtest.Failure("%s is stale, so run tests/lib/oracle.py: for %s %s gives "
                                      "%.500s" % (self.path.name, key, self.version(), text))

    def _store(self, pairs):
        self.known.update(pairs)
        self.path.parent.mkdir(exist_ok=True)
        self.path.write_text("# %s; made by tests/lib/oracle.py\n" % self.version() +
                             "".join("%s %s\n" % pair for pair in self.known.items()))


def main():
    environment = dict(os.environ, PVM_TEST_RECORD="1", PVM_TEST_FULL="0",
                       PYTHONDONTWRITEBYTECODE="1")
    return any([subprocess.call([sys.executable, "-m", "pytest", TESTS / test], env=environment)
                for test in USERS])


if __name__ == "__main__":
    sys.exit(main())
