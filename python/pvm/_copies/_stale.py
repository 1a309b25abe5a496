# SPDX-License-Identifier: BSD-3-Clause
"""Finds the calls that have used a copy's file when the user's directory had a newer one.

The files of each call come home before its result, so that directory is always up to date. The
service judges everything else: what a copy never had, and the paths outside it.
"""
import os
from collections.abc import Iterable
from contextlib import suppress

from .._api import _protocol as p
from .._base._folder import Version, version_of


def _changed_ns(path: str) -> int:
    """Of the file, or of a link that leads to it."""
    with suppress(OSError):
        return max(os.stat(path).st_ctime_ns, os.lstat(path).st_ctime_ns)
    return 0


class Copy:
    """The client's knowledge of one host's copy."""

    def __init__(self, folder: str, made_ns: int, is_bare: bool) -> None:
        """The copy has the files that `folder` had at the time `made_ns`."""
        self._folder, self._made_ns, self.is_bare = folder, made_ns, is_bare
        self.unsettled: set[str] = set()  # written there, and not yet brought home
        self._returned: dict[str, Version] = {}  # the user's files, just after that

    def note_settled(self, names: Iterable[str]) -> None:
        for name in self.unsettled.union(names):
            self._returned[name] = version_of(os.path.join(self._folder, name))
        self.unsettled = set()

    def _is_stale(self, name: str, there: Version, since_ns: int) -> bool:
        here = version_of(path := os.path.join(self._folder, name))
        if here == there:
            return False
        if name in self._returned:  # another size shows that appends were joined
            return here != self._returned[name] or (
                name not in self.unsettled and here[:1] != there[:1])
        if here:
            return _changed_ns(path) > since_ns
        # A lost worker has not reported its files. One that the user has removed is older than the
        # last change of its directory.
        is_newer = len(there) > 1 and 0 < _changed_ns(os.path.dirname(path)) < there[1]
        return name not in self.unsettled and not is_newer

    def _find_unlisted(self, folder: str, names: list[str] | None, since_ns: int,
                       submit_ns: int) -> str:
        """Calls that run side by side cannot rely on each other's files on one computer either."""
        top = os.path.join(self._folder, folder)
        if not since_ns < _changed_ns(top):
            return ""
        with suppress(OSError):
            for entry in sorted(set(os.listdir(top)).symmetric_difference(names or ())):
                name, changed_ns = os.path.join(folder, entry), _changed_ns(f"{top}/{entry}")
                if entry.startswith(".") or entry == "__pycache__" or name in self.unsettled:
                    continue
                if (since_ns < changed_ns < submit_ns if changed_ns else
                        self._returned.get(name, True) and entry in (names or ())):
                    return name
        return ""

    def find_stale(self, used: p.Used, submit_ns: int) -> str:
        """The name of such a file, or "". Without a record, the service has not seen what a bare
        copy lacks."""
        since_ns = 0 if self.is_bare and not used.is_recorded else self._made_ns
        for name, there in used.reads.items():
            if self._is_stale(name, there, since_ns):
                return name
        return max((self._find_unlisted(*pair, since_ns, submit_ns)
                    for pair in used.listings.items()), default="")
