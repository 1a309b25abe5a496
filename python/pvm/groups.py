# SPDX-License-Identifier: BSD-3-Clause
"""Groups of tasks, and operations that all members call together.

reduce(), gather(), scatter() and bcast() take any objects. Values go up a binomial tree and the
answer comes down, so no member returns before all have called, and a failure reaches them all.
With members in C or Fortran use barrier(), send(), and the collective calls of pvm.lib.
"""
import operator
from binascii import crc32
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, suppress
from typing import Any

from . import _core, errors, lib, messages
from ._base import _lifetime, _process, _session
from .task import Task

FAILURE_CHECK_S = 1.0

Operator = Callable[[Any, Any], Any]

# By tid, for the members of this task's team. A break frees the values there, and ends the waits.
team_contexts: dict[int, int] = {}


def _talking_to(tid: int) -> AbstractContextManager[None]:
    return _session.in_context(team_contexts.get(tid, _session.GROUP_CONTEXT))


def _tag_of(name: str) -> int:
    """Of a group's values. With the last bit flipped, of a failed member's farewell."""
    return crc32(name.encode()) >> 1


def _is_member(name: str, tid: int) -> bool:
    try:
        return lib.getinst(name, tid) >= 0
    except errors.Revoked:
        raise
    except errors.Error:
        return False


def _extreme(plain: Operator, ufunc: str) -> Operator:
    """A NaN gives NaN, where min() and max() would let it hide another value."""
    def combine(a: Any, b: Any) -> Any:
        if hasattr(a, "dtype"):
            return getattr(__import__("numpy"), ufunc)(a, b)
        return b if b != b else plain(a, b)

    return combine


_OPERATORS: dict[str, Operator] = {"sum": operator.add, "product": operator.mul,
                                   "min": _extreme(min, "minimum"), "max": _extreme(max, "maximum")}
# Members compare their calls by the places in this list. An own function passes for any op.
_CALLS = ["scatter()", "gather()", "reduce()", *(f"reduce(op={op!r})" for op in _OPERATORS)]


def _are_alike(a: str, b: str) -> bool:
    return a == b or ("reduce()" in (a, b) and a.startswith("reduce") and b.startswith("reduce"))


class _Exchange:
    """One member's part in a collective operation. A failure travels in place of the values."""

    def __init__(self, name: str, root: int, size: int, call: str) -> None:
        self.name, self.root, self.size, self.call = name, root, size, call
        self.tag = _tag_of(name)
        self.failure: Exception | None = None

    def attempt(self, step: Callable[..., Any], *args: Any) -> Any:
        try:
            return step(*args)
        except Exception as error:
            self.failure = self.failure or error
            return None

    def member(self, position: int) -> int:
        rank = (position + self.root) % self.size
        try:
            return lib.gettid(self.name, rank)
        except errors.Error as error:
            if error.code != lib.PvmNoInst:
                raise
            raise errors.TaskEnded(f"rank {rank} of group {self.name!r} has ended or left",
                                   "gettid") from None

    def send(self, tid: int, value: Any) -> None:
        place = _CALLS.index(self.call)  # an empty range is no failure to earlier builds either
        with _talking_to(tid):
            if not self.failure:
                self.attempt(_core.send, tid, (range(place, place), value), self.tag)
            if self.failure:
                try:
                    _core.send(tid, (self.failure, None), self.tag)
                except Exception:  # it cannot be pickled
                    _core.send(tid, (RuntimeError(repr(self.failure)), None), self.tag)

    def _next_from(self, tid: int) -> messages.Message:
        waited_s = 0.0
        while True:
            with suppress(TimeoutError):
                return _core.recv_slice(tid, self.tag, FAILURE_CHECK_S, waited_s)
            waited_s += FAILURE_CHECK_S
            if _is_member(self.name, tid):
                continue
            if messages.try_recv(tid, self.tag ^ 1):  # so all that it sent has come
                if last := messages.try_recv(tid, self.tag):
                    return last
                raise errors.TaskEnded(f"{Task(tid)} has left group {self.name!r} by an exception",
                                       "recv")
            if not Task(tid).alive:
                return _core.recv(tid, self.tag)

    def receive(self, tid: int) -> Any:
        with _talking_to(tid):
            message = self._next_from(tid)
        failure, value = message.obj
        if failure:
            raise failure
        if failure is not None and not _are_alike(self.call, other := _CALLS[failure.start]):
            raise errors.Error(f"{Task(tid)} of group {self.name!r} has called {other} and another "
                               f"member {self.call}; all must make the same call", "recv",
                               lib.PvmMismatch)
        return value

    def run(self, rank: int, value: Any, merge: Operator, deal: Callable[[Any], list[Any]]) -> Any:
        """At the root, deal() turns the merged value into a result for each position."""
        position = (rank - self.root) % self.size
        span = min(position & -position or self.size, self.size - position)
        steps = [1 << bit for bit in range((span - 1).bit_length())]
        children = {step: tid for step in steps
                    if (tid := self.attempt(self.member, position + step))}
        for tid in children.values():
            value = self.attempt(merge, value, self.attempt(self.receive, tid))
        results = None
        if position == 0:
            results = self.attempt(deal, value)
        elif parent := self.attempt(self.member, position & position - 1):
            self.send(parent, value)
            results = self.attempt(self.receive, parent)
        for step, tid in reversed(children.items()):
            self.send(tid, results and results[step:2 * step])
        if self.failure:
            raise self.failure
        return results and results[0]


class Membership:
    """The calls that a Group and a Team share."""

    def __init__(self, name: str, rank: int, count: int) -> None:
        self.name, self.rank, self._count = name, rank, count
        self._has_failed_barrier = False

    @property
    def size(self) -> int:
        """The count of the last barrier; without one, the number of members now."""
        return self._count or lib.gsize(self.name)

    def task(self, rank: int) -> Task:
        return Task(lib.gettid(self.name, rank))

    def barrier(self, count: int | None = None) -> None:
        """Waits until `count` members have called it, by default `size`."""
        wanted = self.size if count is None else count
        try:
            _session.interruptibly(lambda: lib.barrier(self.name, wanted))
        except errors.TaskEnded:
            self._has_failed_barrier = True
            raise
        self._count, self._has_failed_barrier = max(wanted, 0), False

    def send(self, obj: object, tag: int = 0) -> None:
        """Sends a message to all other members, as pvm_bcast() does."""
        messages.multicast(map(self.task, range(self.size)), obj, tag)

    def _exchange(self, call: str, root: int, value: Any, merge: Operator,
                  deal: Callable[[Any], list[Any]], failure: Exception | None = None) -> Any:
        size = self.size
        if root < 0 or max(root, self.rank) >= size:
            raise errors.BadParam(f"root {root} and this rank {self.rank} must be among the {size} "
                                  f"members of group {self.name!r}; call barrier(n) first")
        exchange = _Exchange(self.name, root, size, call)
        exchange.failure = failure
        if self.rank == root and not self._count:  # a loss may have made `size` smaller
            exchange.attempt(_core.calls["check_group"], self.name)
        return exchange.run(self.rank, value, merge, deal)

    def reduce(self, value: Any, op: str | Operator = "sum", root: int | None = None) -> Any:
        """Combines all values by "sum", "product", "min", "max" or a function of two values.

        All members get the result. With `root`, the others get None.
        """
        if callable(op):
            return self._reduce("reduce()", value, op, root)
        if isinstance(op, str) and op in _OPERATORS:
            return self._reduce(f"reduce(op={op!r})", value, _OPERATORS[op], root)
        refusal = errors.BadParam(f"op must be {', '.join(_OPERATORS)} or a function, not {op!r}")
        return self._exchange("reduce()", root or 0, None, lambda a, b: None, lambda _: [], refusal)

    def _reduce(self, call: str, value: Any, merge: Operator, root: int | None) -> Any:
        return self._exchange(call, root or 0, value, merge, lambda total: [total] + [
            total if root is None else None] * (self.size - 1))

    def gather(self, value: Any, root: int | None = None) -> list[Any] | None:
        """The values of all members, by rank. With `root`, the others get None."""
        values = self._reduce("gather()", {self.rank: value}, operator.or_, root)
        return None if values is None else [values[rank] for rank in sorted(values)]

    def scatter(self, values: Sequence[Any] | None = None, root: int = 0) -> Any:
        """Returns values[rank] of the root's sequence."""
        def deal(_: None) -> list[Any]:
            if values is None or len(values) != self.size:
                raise errors.BadParam(f"scatter() needs {self.size} values at the root", "scatter")
            return [*values[root:], *values[:root]]

        return self._exchange("scatter()", root, None, lambda a, b: None, deal)

    def bcast(self, value: Any = None, root: int = 0) -> Any:
        """Returns the root's value."""
        return self.scatter([value] * self.size, root)


class Group(Membership):
    """This task's membership. Call barrier(n) first: it tells the others how many take part.

    >>> with group("solver") as g:
    ...     g.barrier(1)
    ...     g.rank, g.size, g.reduce(2.5, "sum"), g.gather("a")
    (0, 1, 2.5, ['a'])
    """

    def __init__(self, name: str) -> None:
        _lifetime.hold_until_exit()
        super().__init__(name, lib.joingroup(name), 0)

    def __enter__(self) -> "Group":
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        """After an exception the others fail, as if this member had died."""
        with suppress(errors.NoDaemon, errors.Revoked):  # then it is in no group
            if not _process.is_failure(error) or self._has_failed_barrier:
                self.leave()
            else:
                self._leave_as_lost()

    def _leave_as_lost(self) -> None:
        size = self.size
        steps = [sign << bit for bit in range((size - 1).bit_length()) for sign in (1, -1)]
        for rank in {(self.rank + step) % size for step in steps}:  # its neighbours in any tree
            with suppress(errors.Error), _talking_to(tid := self.task(rank)):
                _core.send(tid, None, _tag_of(self.name) ^ 1)
        self.leave()
        with suppress(errors.Error):  # it was the last
            if lib.gsize(self.name):
                _core.calls["lose_member"](self.name)
        with _session.in_context(_session.GROUP_CONTEXT):
            while messages.try_recv(None, _tag_of(self.name)):  # values that it has not taken
                pass

    def leave(self) -> None:
        lib.lvgroup(self.name)


def group(name: str) -> Group:
    """Joins a group, which a `with` block leaves again."""
    return Group(name)
