# SPDX-License-Identifier: BSD-3-Clause
"""Pickles the results and exceptions that go to a client. _failure.py rebuilds the exceptions.

pickle would call an exception's class with `args`, which fails or changes the text whenever
__init__ takes other arguments. So the exception is made anew without __init__, unless its class
says how to pickle it.
"""
import copyreg
import pickle
from contextlib import suppress
from types import GetSetDescriptorType, MemberDescriptorType
from typing import Any

from .._api import _pickling
from .._api._failure import Failure, Unsent, _fill, _link, _make, _with_notes
from .._api._pickling import Namespace, Reduction

CAUSES_MAX = 64


def make_pickler(*args: Any) -> Any:
    """The `to_client` of _pickling.dumps(). Most results need no cloudpickle, so it comes late."""
    from ._by_value import ToClient
    return ToClient(*args)


def _pickles_itself(kind: type) -> bool:
    owner = next(base for base in kind.__mro__ if {"__reduce__", "__reduce_ex__"} & {*vars(base)})
    return owner.__module__ != "builtins" or kind in getattr(copyreg, "dispatch_table")


def _fields(error: BaseException) -> Namespace:
    """The attributes outside __dict__: slots, and those of built-in classes, such as errno."""
    fields = {}
    for base in type(error).__mro__:
        for name, field in vars(base).items():
            if isinstance(field, (MemberDescriptorType, GetSetDescriptorType)) and name[:2] != "__":
                with suppress(AttributeError):
                    if (value := field.__get__(error)) is not None or base.__module__ != "builtins":
                        fields[name] = value
    if isinstance(error, AttributeError):
        fields.pop("obj", None)  # it may be of any size
    return fields


def _can_pickle(value: object) -> bool:
    try:
        return bool(_pickling.flat(value, make_pickler))
    except Exception:
        return False


class _Carrier:
    """Pickles as its exception. `carriers` has those of the exceptions that this refers to."""

    def __init__(self, error: BaseException, carriers: dict[int, "_Carrier"],
                 is_lenient: bool) -> None:
        self._error, self._carriers, self._is_lenient = error, carriers, is_lenient
        carriers[id(error)] = self

    def _wrap(self, value: Any) -> Any:
        if type(value) in (tuple, list) and any(isinstance(v, BaseException) for v in value):
            return type(value)(map(self._wrap, value))
        if isinstance(value, BaseException):
            known = self._carriers.get(id(value))
            return known or _Carrier(value, self._carriers, self._is_lenient)
        return value

    def _wrap_all(self, values: Namespace) -> Namespace:
        wrapped = {name: self._wrap(value) for name, value in values.items()}
        for name, value in values.items() if self._is_lenient else ():
            if wrapped[name] is value and not _can_pickle(value):
                wrapped[name] = Unsent(str(value), repr(value))
        return wrapped

    def __reduce__(self) -> Reduction:
        error = self._error
        if _pickles_itself(type(error)):
            return _with_notes, (error, vars(error).get("__notes__"))
        args = ((error.message, self._wrap(error.exceptions))
                if isinstance(error, BaseExceptionGroup) else ())
        fields = self._wrap_all(_fields(error)) | {"args": tuple(map(self._wrap, error.args))}
        return _make, (type(error), *args), (fields, self._wrap_all(vars(error))), None, None, _fill


def _dump(error: BaseException) -> bytes | None:
    for is_lenient in False, True:
        carriers: dict[int, _Carrier] = {}
        try:
            with suppress(Exception):
                return _pickling.flat(_Carrier(error, carriers, is_lenient), make_pickler)
        finally:
            carriers.clear()  # their cycle would keep the variables of the failed call
    return None


def summary_of(error: BaseException) -> str:
    import traceback
    return "".join(traceback.format_exception_only(type(error), error)).strip()


class _Chain:
    """Pickles each cause by itself, so that one which cannot travel spoils no other."""

    def __init__(self, error: BaseException) -> None:
        self._errors = [error]

    def _place(self, error: BaseException | None) -> int | None:
        places = [id(known) for known in self._errors]
        if id(error) in places:
            return places.index(id(error))
        if error is None or len(places) > CAUSES_MAX:
            return None
        self._errors.append(error)
        return len(places)

    def __reduce__(self) -> Reduction:
        return _link, ([(_dump(error), summary_of(error), self._place(error.__cause__),
                         self._place(error.__context__), error.__suppress_context__)
                        for error in self._errors],)


def failure_of(error: BaseException, place: str = "") -> Failure:
    import traceback
    text = place and f"{place}:\n" + "".join(traceback.format_exception(error)).rstrip()
    return pickle.dumps(_Chain(error), _pickling.PROTOCOL), summary_of(error), text
