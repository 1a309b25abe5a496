# SPDX-License-Identifier: BSD-3-Clause
"""Records the results of `make check-all`, so that a later run can resume it.

The journal has one line of JSON for each result. A pass names a snapshot of the source, and stays
valid until a file changes that can affect the test. Snapshots are files in a directory beside the
journal. They describe contents and not commits, so a commit or a rebase discards no pass."""
import contextlib
import hashlib
import json
import os
import pathlib
import subprocess
from typing import Any

from runner import changes
from runner.listing import Test
from runner.result import Result

KEPT = "seconds", "cpu_seconds", "lacked_account", "passed", "skipped"
FAILED = ""  # in place of a snapshot's name

Snapshot = dict[str, str]  # the digest of each file


def digest_of(path: pathlib.Path) -> str:
    content = os.fsencode(os.readlink(path)) if path.is_symlink() else path.read_bytes()
    return hashlib.sha256(content).hexdigest() + "x" * os.access(path, os.X_OK)


def take_snapshot(source: pathlib.Path) -> Snapshot:
    """Describes all files that git does not ignore. The result is empty without git."""
    try:
        paths = {name: source / name for name in changes.all_files(source)}
        return {name: digest_of(path) for name, path in paths.items()
                if path.is_file() or path.is_symlink()}
    except (OSError, subprocess.CalledProcessError):
        return {}


class Progress:
    def __init__(self, journal: pathlib.Path, source: pathlib.Path, build: pathlib.Path) -> None:
        self.journal, self.source, self.build = journal, source, build
        self.snapshots = journal.with_suffix(".snapshots")
        self.last: dict[str, tuple[str, str, dict[str, Any]]] = {}  # snapshot, log and result
        for line in journal.read_text().splitlines() if journal.exists() else []:
            with contextlib.suppress(ValueError):  # an interrupted check may write half a line
                title, snapshot, log, entry = json.loads(line)
                self.last[title] = snapshot, log, entry
        self.files = take_snapshot(source)
        self.snapshot = self._store_snapshot()

    def _store_snapshot(self) -> str:
        """Stores self.files, and returns the name of that snapshot."""
        text = json.dumps(self.files, sort_keys=True)
        name = hashlib.sha256(text.encode()).hexdigest()
        self.snapshots.mkdir(exist_ok=True)
        (self.snapshots / name).write_text(text)
        return name

    def _unaffected(self, tests: list[Test], snapshot: str) -> list[Test]:
        """Returns those of |tests| that no change since |snapshot| can affect."""
        try:
            before: Snapshot = json.loads((self.snapshots / snapshot).read_text())
        except (OSError, ValueError):
            return []
        if not before or not self.files:
            return []
        names = sorted({name for name, _ in before.items() ^ self.files.items()})
        affected = changes.choose(tests, names, self.source, self.build) if names else []
        titles = {test.title for test in affected}
        return [test for test in tests if test.title not in titles]

    def add(self, done: Result) -> None:
        """Records a result, which replaces the earlier ones of its test."""
        entry = {name: getattr(done, name) for name in KEPT}
        snapshot = FAILED if done.failed else self.snapshot
        with self.journal.open("a") as file:
            print("\n" + json.dumps([done.test.title, snapshot, str(done.log), entry]), file=file)

    def passed(self, tests: list[Test]) -> list[Result]:
        """Returns the passes of |tests| that are still valid."""
        by_snapshot: dict[str, list[Test]] = {}
        for test in tests:
            if test.title in self.last and not self.has_failed(test):
                by_snapshot.setdefault(self.last[test.title][0], []).append(test)
        return [Result(test, pathlib.Path(self.last[test.title][1]), **self.last[test.title][2])
                for snapshot, its_tests in by_snapshot.items()
                for test in self._unaffected(its_tests, snapshot)]

    def has_failed(self, test: Test) -> bool:
        """Whether the last run of |test| failed, on whatever source."""
        return test.title in self.last and self.last[test.title][0] == FAILED

    def seconds(self) -> dict[str, float]:
        """The last time of each test at its full size, on whatever source."""
        return {title: entry["seconds"] for title, (_, _, entry) in self.last.items()}
