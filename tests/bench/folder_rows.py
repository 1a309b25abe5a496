#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The rows of bench/folders.py run. They need root, so quick.py leaves them out."""
import pathlib
import re
import sys
import tempfile

from quick import bench, folders, pvmtest, sshbed
import contestants


def main():
    pvmtest.end_on_signals()
    build, tap = pvmtest.require_build(), pvmtest.Tap()
    if reason := sshbed.reason_not() or contestants.missing("rsync", "parallel"):
        pvmtest.skip_all(reason)
    with tap.story("each row has a verdict"), tempfile.TemporaryDirectory() as out:
        text = bench(build, pathlib.Path(out), "--only", folders.TOPIC.key)
        for goal in folders.TOPIC.goals:
            assert re.search(re.escape(goal.title) + " .*(met|MISSED)$", text, re.M), text
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
