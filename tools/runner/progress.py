# SPDX-License-Identifier: BSD-3-Clause
"""Keeps the results of the tests that have passed in `make check-all`, so that it can be resumed.

They count only for the source that they were run on. The file has one line of JSON for each."""
import contextlib
import hashlib
import json
import pathlib
import subprocess
from typing import Any

from runner import changes
from runner.listing import Test
from runner.result import Result

KEPT = "seconds", "cpu_seconds", "lacked_account", "passed", "skipped"


def state_of(source: pathlib.Path) -> str:
    """A digest of the commit and of all changes to it; "" without git."""
    try:
        head = changes.output(source, "git", "-c", f"safe.directory={source}", "rev-parse", "HEAD")
        state = hashlib.sha256(head.encode())
        for path in (source / name for name in changes.changed_files(source, "HEAD")):
            state.update(bytes(path) + (path.read_bytes() if path.is_file() else b""))
    except (OSError, subprocess.CalledProcessError):
        return ""
    return state.hexdigest()


class Progress:
    def __init__(self, path: pathlib.Path, source: pathlib.Path) -> None:
        self.path = path
        self.state = state_of(source)
        self.last: dict[str, tuple[str, str, dict[str, Any]]] = {}  # state, log and result
        for line in path.read_text().splitlines() if path.exists() else []:
            with contextlib.suppress(ValueError):  # an interrupted check may write half a line
                title, state, log, entry = json.loads(line)
                self.last[title] = state, log, entry

    def add(self, done: Result) -> None:
        """A failure voids an earlier pass."""
        entry = {name: getattr(done, name) for name in KEPT}
        with self.path.open("a") as file:
            state = "" if done.failed else self.state
            print("\n" + json.dumps([done.test.title, state, str(done.log), entry]), file=file)

    def passed(self, tests: list[Test]) -> list[Result]:
        known = ((test, *self.last[test.title]) for test in tests if test.title in self.last)
        return [Result(test, pathlib.Path(log), **entry) for test, state, log, entry in known
                if state and state == self.state]

    def seconds(self) -> dict[str, float]:
        """The last time of each test at its full size, on whatever source."""
        return {title: entry["seconds"] for title, (_, _, entry) in self.last.items()}
