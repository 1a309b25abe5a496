# SPDX-License-Identifier: BSD-3-Clause
"""Notices that the file of a module was saved after its text was taken for the workers."""
from collections.abc import Collection
from time import monotonic

from .._base import _logs
from ._data_watch import SHARE, pay_for_look
from ._sources import Version

READ_S = 20e-6  # the cost of a look at one file


class Saves:
    """Of one executor, which warns once for each file."""

    def __init__(self) -> None:
        self._paid_until_s = 0.0
        self._told: set[str] = set()

    def is_due(self, files: Collection[object]) -> bool:
        """Whether the caller may look at them now. Dense calls have only SHARE of the time."""
        if monotonic() < self._paid_until_s:
            return False
        self._paid_until_s = pay_for_look(self._paid_until_s, len(files) * READ_S / SHARE)
        return True

    def warn(self, version: Version, text: str) -> None:
        if version.path not in self._told:
            self._told.add(version.path)
            _logs.warn(f"{version.path} {text}")

    def warn_if_old(self, version: Version) -> None:
        if version.path not in self._told and (version.is_saved() or version.source.has_other_code):
            self.warn(version, f"has changed, but calls keep the earlier text of {version.name}; to "
                      f"run the new one, import it in the script, and importlib.reload("
                      f"{version.name}) after each change")
