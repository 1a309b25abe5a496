#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Simulated daemons log why they refused a vote or lost a lease, and do not repeat it."""
import pathlib
import re
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402


def reasons(*commands):
    """Runs the commands on five hosts and returns the reasons that h2 logs, sorted."""
    with tempfile.TemporaryDirectory() as folder:
        story = pathlib.Path(folder, "story.txt")
        story.write_text("\n".join(["hosts 5", "run 10000", "show log", *commands, ""]))
        subprocess.run([sys.argv[1], "scenario", "--accept", story], check=True,
                       capture_output=True)
        return sorted(re.findall(r"\] h2 +info: (.*(?:not renewed|vote refused).*)",
                                 story.read_text()))


def main():
    tap = pvmtest.Tap()
    with tap.story("a host that slept names only itself"):
        lines = reasons("suspend h2", "run 4650", "resume h2", "run 1000")
        assert lines == [
            'lease not renewed: host "h2" was itself stopped, asleep or overloaded'], lines
    with tap.story("a host that hears nobody is refused, once"):
        lines = reasons(*(f"cut-one-way h{n} h3" for n in (1, 2, 4, 5)), "run 6000")
        assert lines == [
            'host "h3": vote refused in term 1, because this host still has a master'], lines
    with tap.story("five minutes without a majority name each unreachable voter once"):
        lines = reasons("partition h1,h2 h3,h4 h5", "run 300000")
        assert [line for line in lines if "lease" in line] == [
            f'lease not renewed: host "h{n}" does not answer' for n in (3, 4, 5)], lines
        assert len(lines) <= 5, lines
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
