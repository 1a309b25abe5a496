# SPDX-License-Identifier: BSD-3-Clause
"""The daemon's reasons with their codes, as in src/common/wire/reason.h."""
from typing import NamedTuple

from .. import _core

HOST_IS_OCCUPIED = 23
HOST_IS_BESIDE = 24
HOST_IS_BESIDE_JOB = 25
HOST_WARNS = 26


class Reason(NamedTuple):
    code: int
    text: str

    def split(self) -> tuple[str, str]:
        """For a reason about a host: its name, and the rest."""
        name, _, rest = self.text.removeprefix('host "').partition('": ')
        return name, rest


def of_last_call() -> list[Reason]:
    lines = _core.calls["reason"]().split("\n")[:-1]
    return [Reason(_core.calls["reason_code"](index), line) for index, line in enumerate(lines)]
