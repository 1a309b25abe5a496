# SPDX-License-Identifier: BSD-3-Clause
"""Messages for C and Fortran, packed by type."""
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from . import _core, errors, lib
from ._api import _pickling
from ._base import _arrays
from ._base._arrays import TYPES

_SCALARS = (int, TYPES["int"]), (float, TYPES["double"]), (complex, TYPES["dcplx"])


def _field(value: Any) -> tuple[Any, ...]:
    """The name of the call that packs `value`, and its arguments."""
    if isinstance(value, str):
        return "pkstr", value
    for python_type, kind in _SCALARS:
        if isinstance(value, python_type):
            return "pk" + kind.name, _arrays.from_numbers(kind, [value]), 1, 1
    try:
        view = memoryview(value)
    except (TypeError, ValueError):
        raise errors.BadType(f"pack() takes numbers, strings and arrays of numbers, not this "
                             f"{type(value).__name__}; use send() for Python objects",
                             "pack") from None
    kind = _arrays.type_of(view)
    items = view if view.c_contiguous else view.tobytes()
    return "pk" + kind.name, items, view.nbytes // kind.size, 1


class Packed:
    """The result of pack(). It refers to the arrays, and reads them each time it is sent."""

    def __init__(self, values: tuple[object, ...], raw: bool) -> None:
        self._fields = [_field(value) for value in values]
        types = {0 if isinstance(value, (str, int, float, complex)) else _core.items_type(value)
                 for value in values}
        self._type = types.pop() if len(types) == 1 else 0  # for recv_into()
        self._encoding = lib.PvmDataRaw if raw else lib.PvmDataDefault

    def _pack(self) -> None:
        for call, *args in self._fields:
            try:
                _core.calls[call](*args)
            except errors.Overflow:
                raise errors.Overflow("a typed message holds less than 2 GiB; use send() for "
                                      "Python objects", call) from None

    def _send(self, task: int, tag: int) -> None:
        with buffer_of(self):
            lib.send(task, tag)


def pack(*values: object, raw: bool = False) -> Packed:
    """Makes a message that C and Fortran can unpack.

    An int is a C int, a float a double, a complex a dcplx, a str a string. An array follows its
    dtype, in row-major order. raw=True chooses PvmDataRaw, which only equal hosts can read.
    For a STRING of Fortran, which has no length in front, give bytes.

    >>> import pvm
    >>> pvm.send(pvm.me(), pvm.pack(3, 0.5, "name"))
    >>> m = pvm.recv()
    >>> m.int(), m.float(), m.str()
    (3, 0.5, 'name')
    """
    return Packed(values, raw)


@contextmanager
def buffer_of(content: Packed | _pickling.Parts) -> Iterator[int]:
    """Makes `content` the active send buffer for a while."""
    mid = lib.mkbuf(content._encoding) if isinstance(content, Packed) else _core.pack_parts(content)
    previous = lib.setsbuf(mid)
    try:
        if isinstance(content, Packed):
            lib.setminfo(mid, lib.getminfo(mid)._replace(wid=content._type))
            content._pack()
        yield mid
    finally:
        lib.setsbuf(previous)
        lib.freebuf(mid)


_core.register(Packed=Packed)
