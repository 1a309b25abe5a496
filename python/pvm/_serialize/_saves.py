# SPDX-License-Identifier: BSD-3-Clause
"""Notices that the file of a module was saved after its text was taken for the workers."""
from collections.abc import Collection
from time import monotonic

from .._base import _logs
from ._data_watch import pay_for_look
from ._sources import LOOK_SHARE, Version

READ_S = 50e-6  # the cost of a look at one file


class Saves:
    """Of one executor, which warns once for each file."""

    def __init__(self) -> None:
        self.due_s = 0.0
        self._told: set[str] = set()

    def is_due(self, files: Collection[object]) -> bool:
        """Whether the caller may look at them now. Dense calls spend only LOOK_SHARE on it."""
        if monotonic() < self.due_s:
            return False
        self.due_s = pay_for_look(self.due_s, len(files) * READ_S / LOOK_SHARE)
        return True

    def warn(self, version: Version, text: str) -> None:
        if version.path not in self._told:
            self._told.add(version.path)
            _logs.warn(f"{version.path} {text}")

    def warn_if_old(self, version: Version) -> None:
        name, is_saved = version.name, version.is_saved()
        if not (is_saved or version.source.has_other_code):
            return
        if not version.is_python:
            remedy = "start the script again"
        elif is_saved:
            remedy = f"import it in the script, and importlib.reload({name}) after each change"
        else:  # Python takes a .pyc for current if the size and the second are the same
            remedy = f"remove its file in __pycache__, and importlib.reload({name})"
        self.warn(version, f"has changed, but calls keep the earlier text of {name}; to run the "
                  f"new one, {remedy}")
