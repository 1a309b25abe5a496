# SPDX-License-Identifier: BSD-3-Clause
"""An exception arrives with its class, text, attributes and causes."""
import dataclasses
import gc
import json
import pickle
import subprocess
import sys
import threading
import urllib.error
import weakref

import pytest

import pvm
from pvm._api._failure import exception_of
from pvm._serialize._to_client import failure_of

pytestmark = pytest.mark.newer


class Stalled(Exception):
    def __init__(self, step, *, residual):
        super().__init__(f"stalled at {step}")
        self.residual = residual


class Prefixed(KeyError):
    def __init__(self, name):
        super().__init__(f"no column {name}")


class Slotted(OSError):
    __slots__ = "disk", "spare"

    def __init__(self, disk):
        super().__init__(28, "full", "/data")
        self.disk, self.spare = disk, None


@dataclasses.dataclass(frozen=True)
class Frozen(Exception):
    limit: int


class Batch(ExceptionGroup):
    def __new__(cls, failures, size):
        self = super().__new__(cls, f"{len(failures)} of {size}", failures)
        self.size = size
        return self


def carried(error):
    return exception_of(pickle.loads(pickle.dumps(failure_of(error, "there"))))


def raised(action, *args):
    with pytest.raises(BaseException) as caught:
        action(*args)
    return caught.value


@pytest.mark.parametrize("error, names", [
    (Stalled(3, residual=0.5), "residual"), (Prefixed("x"), ""), (Frozen(4), "limit"),
    (Slotted("sda"), "disk spare errno filename"), (BlockingIOError(11, "wait", 7), "errno"),
    (raised(open, "/none/such"), "errno filename filename2"), (SystemExit(3), "code"),
    (raised(b"\xff".decode), "object start"), (raised(compile, "1 +", "f", "exec"), "lineno text"),
    (raised(__import__, "none_such"), "name"), (raised(getattr, 1, "x"), "name"),
    (raised(json.loads, "[1,"), "pos doc"), (StopIteration(5), "value"),
    (subprocess.CalledProcessError(returncode=2, cmd="ls", output=b"x"), "returncode output"),
    (urllib.error.HTTPError("u", 404, "gone", {}, None), "code reason"),
    (pvm.NoProgram("none", "spawn"), "code call"), (MemoryError(), "")], ids=lambda v: type(v))
def test_class_text_and_attributes(error, names):
    vars(error)["__notes__"] = ["a note"]
    copy = carried(error)
    assert (type(copy), str(copy), copy.args) == (type(error), str(error), error.args)
    for name in "__notes__", *names.split():
        assert getattr(copy, name) == getattr(error, name)


def test_groups_and_exceptions_in_attributes():
    inner = Stalled(1, residual=threading.Lock())
    inner.itself = inner
    copy = carried(Batch([inner, ExceptionGroup("more", [Prefixed("y")])], 9))
    assert (type(copy), copy.message, copy.size) == (Batch, "2 of 9", 9)
    first, second = copy.exceptions
    assert first.itself is first and str(second.exceptions[0]) == "'no column y'"
    assert repr(first.residual) == repr(inner.residual)
    with pytest.raises(AttributeError, match="cannot be pickled"):
        first.residual.acquire()


def test_causes_follow_the_remote_traceback():
    error, cause, unsendable = ValueError(), Stalled(2, residual=1), KeyError(threading.Lock())
    error.__cause__ = error.__context__ = cause
    cause.__context__, unsendable.__context__ = unsendable, error
    copy = carried(error)
    assert str(copy.__cause__).startswith("there:") and copy.__context__.residual == 1
    assert copy.__cause__.__cause__ is copy.__context__
    assert isinstance(copy.__context__.__context__, pvm.RemoteError)


def test_a_failure_in_the_store_of_an_earlier_release():
    assert exception_of((pickle.dumps(KeyError(1)), "KeyError: 1", "there")).args == (1,)


def test_a_failure_keeps_no_variable_of_its_call():
    def fail(data):
        raise ValueError
    gc.disable()
    try:
        try:
            fail(data := set())
        except ValueError as error:
            failure_of(error, "there")
        data = weakref.ref(data)
        assert data() is None
    finally:
        gc.enable()


def test_a_result_that_exits_when_it_is_unpickled_fails_only_its_future(ex):
    class Exits(Exception):
        def __reduce__(self):
            return sys.exit, (0,)

    def fail():
        raise ValueError(Exits())

    assert type(ex.submit(Exits).exception(60).__cause__) is SystemExit
    assert isinstance(ex.submit(fail).exception(60), Exception)
    with pytest.raises(Exception, match="unpickling has raised SystemExit"):
        list(ex.map(lambda n: Exits() if n == 700 else n, range(900), timeout=60))
    assert ex.submit(abs, -1).result(60) == 1


def test_an_exception_that_is_falsy_is_raised(ex):
    class Problems(Exception):
        def __len__(self):
            return 0

    def check(number):
        if number == 500:
            raise Problems
        return number

    with pytest.raises(Problems):
        ex.submit(check, 500).result()
    for numbers in range(499, 502), range(1000):  # single calls, and chunks
        taken = []
        with pytest.raises(Problems):
            taken += ex.map(check, numbers)
        assert taken == list(range(numbers.start, 500))
