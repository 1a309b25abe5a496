# SPDX-License-Identifier: BSD-3-Clause
"""The form of a story, and the judge of the ways in which it went."""
import re
from typing import NamedTuple

import judge

RIGHT, LOUD, WRONG = "right", "loud", "wrong"
BACKUPS = judge.Accepted("files.md", "PVM moves your old file into the directory `.pvm-replaced`",
                         files=".pvm-replaced .pvm-replaced/*")
# These lines say where work starts and where its results are. Others are warnings.
NOTICES = [
    r"pvm run: sweep: (\d+) of \1 jobs have ended, 0 failed(; their .*)?",
    r"pvm run: the results are kept on [\w, ]+; `pvm runs sweep fetch` brings them",
    r"pvm run: the run continues without this terminal, but this computer must stay on; .*",
    r"pvm run: two hosts have no majority after a loss: .*; you may close this computer",
    r"pvm: \S+ has no checkpoint yet, so the job starts from the beginning",
    r"pvm: the job resumes from commit \d+ in \S+, which is [\d.]+ \w+ old",
]


class Story(NamedTuple):
    name: str
    ways: str  # some of the words run, detached, pool and tasks
    files: dict[str, str]  # the project
    steps: list[str]  # lines of bash in the project's folder, with the functions of verbs.sh
    places: str = "alone shared copies beside"  # words of day.PLACES
    warnings: list[str] = []  # patterns of the lines that a step with status 0 may print
    error: str = ""  # a pattern of the message with which PVM may fail in place of the result
    quick: str = ""  # WAY-PLACE of the case that `make check` runs


def quick_cases(stories):
    """Returns the name, way and place of each case that `make check` runs of one file's stories.

    These are the cases named in `quick`, and the first story for each other way. A story that may
    fail is not chosen, because its judge would have to build the last release."""
    cases = {(story.name, *story.quick.split("-")) for story in stories if story.quick}
    for story in (story for story in stories if not story.error):
        places = story.places.split()
        ways = set(story.ways.split()) - {way for _, way, _ in cases}
        cases |= {(story.name, way, "copies" if "copies" in places else places[-1]) for way in ways}
    return cases


def differences(wanted, got):
    return judge.differences(wanted._replace(err=""), got._replace(err=""), [BACKUPS])


def verdict(story, wanted, got):
    """RIGHT, LOUD or WRONG, and the reasons. Both lists have a judge.Result for each step. The user
    stops at an error, so the first step that differs decides."""
    for step, plain, ours in zip(story.steps, wanted, got, strict=True):
        if found := differences(plain, ours):
            has_failed = 0 < ours.status < 128 or ours.status == 255  # and not by a signal
            is_loud = story.error and has_failed and re.search(story.error, ours.err)
            return LOUD if is_loud else WRONG, [f"after `{step}`:", *found, ours.err]
    return RIGHT, []


def unexpected_warnings(story, wanted, got):
    return [f"`{step}` warns: {line}" for step, plain, ours in zip(story.steps, wanted, got)
            if ours.status == 0 for line in judge.one_remark_a_line(ours.err).splitlines()
            if line not in plain.err.splitlines() and
            not any(re.fullmatch(pattern, line) for pattern in NOTICES + story.warnings)]


def faults(story, wanted, got, with_last_release):
    """A line for each reason to fail the story. with_last_release() gives that release's results.
    It is called only after an error, since no release can do better than a right result."""
    ours, reasons = verdict(story, wanted, got)
    if ours == WRONG:
        return ["it differs from one computer", *reasons]
    if ours == LOUD and verdict(story, wanted, with_last_release())[0] == RIGHT:
        return ["the last release gave the result", *reasons]
    return unexpected_warnings(story, wanted, got)
