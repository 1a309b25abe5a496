# SPDX-License-Identifier: BSD-3-Clause
"""The points of one test, and results.json, which stores them for each test that has run.

The file maps a suite to its tests. tools/check-surface.py reads their points, and the next check
their times."""
import json
import pathlib
import re
from dataclasses import dataclass, field
from typing import Any
from xml.etree import ElementTree

from runner.listing import Test

PLAN = re.compile(r"1\.\.(\d+)\s*(?:#\s*skip\S*\s*(.*))?", re.I)
POINT = re.compile(r"(not )?ok\b\s*\d*\s*(?:- )?(.*?)(?:\s*#\s*(SKIP|TODO)\b\s*(.*))?", re.I)
NOTE = "# note: "  # begins a line of TAP that the summary repeats
NO_REASON = "no reason given"
STATUS_SKIPPED = 77
PYTEST_RAN_NO_CASE = 5


@dataclass
class Result:
    test: Test
    log: pathlib.Path
    seconds: float = 0.0
    cpu_seconds: float = 0.0  # with all its descendants
    lacked_account: bool = False  # it ran as root, although it is meant for a user
    passed: list[str] = field(default_factory=list)
    failed: list[str] = field(default_factory=list)
    skipped: list[tuple[str, str]] = field(default_factory=list)  # point, reason
    notes: list[str] = field(default_factory=list)

    @property
    def cache(self) -> pathlib.Path:
        return self.log.parent / "cache" / self.log.stem

    @property
    def report(self) -> pathlib.Path:
        """pytest's, in the format of JUnit."""
        return self.cache / "report.xml"

    def judge(self, status: int) -> None:
        """Counts pytest's cases, or the TAP in the log. Any other test is one point."""
        lines = self.log.read_text(errors="replace").splitlines()
        if self.test.is_pytest:
            self._count_cases()
            if status not in (0, PYTEST_RAN_NO_CASE) and not self.failed:
                self.failed.append(f"pytest ended with {status}")
            elif any(line.startswith("no tests ran") for line in lines):
                self.failed.append("the file has no case")
        elif self.test.is_tap:
            self._count_tap(lines)
            if status not in (0, STATUS_SKIPPED) and not self.failed:
                self.failed.append(f"all points good, yet it ended with {status}")
        elif status == STATUS_SKIPPED:
            self.skipped.append((self.test.name, lines[-1] if lines else NO_REASON))
        elif status == 0:
            self.passed.append(self.test.name)
        else:
            self.failed.append(f"ended with {status}")

    def _count_cases(self) -> None:
        try:
            report = ElementTree.parse(self.report)
        except (OSError, ElementTree.ParseError):
            self.failed.append("no report of pytest: it ended before its time")
            return
        for case in report.iterfind(".//testcase[@name]"):  # an interrupted case has no name
            name, skip = case.attrib["name"], case.find("skipped")
            if case.find("failure") is not None or case.find("error") is not None:
                self.failed.append(name)
            elif skip is None:
                self.passed.append(name)
            else:  # the reason for a whole file stands only in the text
                of_file = re.search(r"Skipped: (.*).\)$", skip.text or "")
                self.skipped.append((name, of_file[1] if of_file else skip.attrib["message"]))

    def _count_tap(self, lines: list[str]) -> None:
        points, plan = 0, None
        for line in lines:
            if planned := PLAN.fullmatch(line):
                plan = int(planned[1])
                if plan == 0:
                    self.skipped.append((self.test.name, planned[2] or NO_REASON))
            elif line.startswith(NOTE):
                self.notes.append(line.removeprefix(NOTE))
            elif line.startswith("Bail out!"):
                self.failed.append(line)
            elif point := POINT.fullmatch(line):
                points += 1
                is_bad, name, directive, reason = point.groups()
                if directive:
                    self.skipped.append((name.strip(), reason.strip() or NO_REASON))
                else:
                    (self.failed if is_bad else self.passed).append(name.strip())
        if plan is None:
            self.failed.append("no TAP plan: it ended before its time")
        elif plan != points:
            self.failed.append(f"planned {plan} points, gave {points}")


def store(path: pathlib.Path, results: list[Result]) -> None:
    suites: dict[str, list[dict[str, Any]]] = {}
    for result in results:
        suites.setdefault(result.test.suite, []).append({
            "name": result.test.name, "program": result.test.program,
            "seconds": round(result.seconds, 2), "cpu_seconds": round(result.cpu_seconds, 2),
            "passed": result.passed, "failed": result.failed, "skipped": result.skipped})
    path.write_text(json.dumps(suites, indent=1))


def stored_seconds(path: pathlib.Path) -> dict[str, float]:
    """The time of each test in the last check, by its title."""
    try:
        return {f"{suite}/{test['name']}": test["seconds"]
                for suite, tests in json.loads(path.read_text()).items() for test in tests}
    except (OSError, ValueError, KeyError):
        return {}
