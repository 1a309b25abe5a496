# SPDX-License-Identifier: BSD-3-Clause
"""Follows the logs of all daemons below a folder, and finds their complaints.

A complaint is every line that is not known to be ordinary. So a new line of a run without faults
must be added here."""
import contextlib
import os
import re

ORDINARY = re.compile("|".join((
    r"\S+ \(port \d+\) \S+ 3\.4\.6, process \d+",
    r'host "[^"]*": (added, number|ready$|deleted$|left$|says goodbye|can be started|copied )',
    r'host "[^"]*": to be deleted when its tasks have stopped$',
    r'host "[^"]*"( is master|: has hosts to add)',
    r"this host is (master now|no longer the master|leaving)",
    r"the virtual machine speaks protocol",
    r"link \w+: (FRESH -> UP$|\w+ -> CLOSED)",
    r"\d+ compute nodes, |\d+ of \d+ tasks found a|allocation \S+: waiting",
    r"daemon: (CREATED -> JOINING|\w+ -> (RUNNING|HALTING|STOPPED))$",
    r"halting: |got signal |stopping with status 0$",
    r'service "[^"]*": starting',
    r"\[t\w+\] ",  # the output of a task
    r'task t\w+ "[^"]*": ended with ',  # as the test or a halt asked
    # This computer lacks something.
    r"(clone|pidfd_open) refused|UDP segmentation|.*systemd |process \d+: shares no memory",
    # On a busy computer these are true.
    r'host "[^"]*": (silent|responds again)$|lease not renewed',
    r"multicast \d+ of \w+: host \d+ does not forward it",
    r"link \w+: (now through a (relay|carrier)|new address)")))
LINE = re.compile(r"\[[^]]*\] \S+ \S+ (.*)")


def complaints(lines):
    return [line for line in lines if not ORDINARY.match(LINE.sub(r"\1", line))]


class Log:
    """One log, from the moment that it exists. |find| gives its path in a list, if there is one. A
    new log in the place of a removed one continues the text."""

    def __init__(self, find):
        self.find = find
        self.file = None
        self.text = ""

    def read(self):
        """All text so far."""
        with contextlib.suppress(IndexError, FileNotFoundError, NotADirectoryError):
            self.file = self.file or open(self.find()[0], errors="replace")
        if self.file:
            is_removed = not os.fstat(self.file.fileno()).st_nlink
            self.text += self.file.read()
            if is_removed:
                self.close()
        return self.text

    def close(self):
        if self.file:
            self.file.close()
        self.file = None


class Logs:
    """An open log can be read after its daemon has removed it."""

    def __init__(self, folder):
        self.folder = folder
        self.files = {}  # by inode
        self.lines = []

    def follow(self):
        """Opens new logs, and adds the new lines of all to |lines|."""
        for pattern in "pvm-*/*/*/log", "*/pvm-*/*/*/log":
            try:
                for path in self.folder.glob(pattern):
                    if path.stat().st_ino not in self.files:
                        file = open(path, errors="replace")
                        self.files[os.fstat(file.fileno()).st_ino] = file
            except FileNotFoundError:
                pass  # a daemon ends just now
        for inode, file in list(self.files.items()):
            self.lines += file.read().splitlines()
            if not os.fstat(file.fileno()).st_nlink:
                self.lines += file.read().splitlines()
                self.files.pop(inode).close()
        return self.lines

    def close(self):
        for file in self.files.values():
            file.close()
