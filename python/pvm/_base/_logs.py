# SPDX-License-Identifier: BSD-3-Clause
"""Logging in a worker: its own handlers work as in any process, and the client's get each record
too, unless they would write it to the same place again.

The worker wraps Logger.callHandlers, since a handler on the root logger would turn basicConfig()
off. It creates no logger, since a library may choose the class of its own. So the client's levels
count by Logger.getEffectiveLevel.

warn() is for anything that may affect results, so its text also reaches stderr if the program logs
to a file. notify() is for waits, speed and hosts, and goes only where the log goes.
"""
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import wraps
from typing import TYPE_CHECKING, Any, NamedTuple

from . import _folder

if TYPE_CHECKING:
    from logging import Handler, Logger, LogRecord

TAIL_BYTES = 512

Content = tuple[dict[str, Any], list[object]]  # a record's attributes, and where it has gone

told: set[str] = set()  # in the client: the topics of warn_once()
_is_worker = False


class _Written(NamedTuple):
    """The end of a log file after a record. Hosts from one image have equal paths and inodes, so
    only this shows that the client's file is the same."""

    path: str
    size: int
    changed_ns: int
    tail: bytes

    def is_here(self) -> bool:
        with suppress(OSError), open(self.path, "rb") as file:
            status = os.fstat(file.fileno())
            tail = os.pread(file.fileno(), len(self.tail), self.size - len(self.tail))
            return tail == self.tail and (status.st_size > self.size or
                                          status.st_mtime_ns == self.changed_ns)
        return False


class _Joined(NamedTuple):
    """The client's log file, to which the lines that are appended in a copy come back."""

    path: str


def _handlers(logger: "Logger | None", record: "LogRecord") -> Iterator["Handler"]:
    while logger:
        yield from (handler for handler in logger.handlers if record.levelno >= handler.level)
        logger = logger.parent if logger.propagate else None


def _place(handler: "Handler") -> object:
    """Equal for two handlers that write to the same place. For files see also _Written."""
    if path := getattr(handler, "baseFilename", None):
        with suppress(OSError):
            return path, os.stat(path).st_ino
    stream = getattr(handler, "stream", None)
    for name in "stdout", "stderr":
        if stream is not None and stream in (getattr(sys, name), getattr(sys, f"__{name}__")):
            return name
    return type(handler).__name__ if stream is None else (os.getpid(), id(stream))


# ---- in the worker ----

def _fields(record: "LogRecord") -> dict[str, Any]:
    import logging
    logging.Formatter().format(record)  # sets message and exc_text
    fields = {name: value if type(value) in (int, float, bool, type(None)) else str(value)
              for name, value in vars(record).items()}
    return fields | dict(msg=record.message, args=None, exc_info=None)


def _proofs(handlers: "list[Handler]") -> Iterator[_Written]:
    for path in filter(None, (getattr(handler, "baseFilename", "") for handler in handlers)):
        with suppress(OSError):
            if os.path.isfile(path):  # not a pipe
                with open(path, "rb") as file:
                    status = os.fstat(file.fileno())
                    length = min(status.st_size, TAIL_BYTES)
                    yield _Written(path, status.st_size, status.st_mtime_ns,
                                   os.pread(file.fileno(), length, status.st_size - length))


@_folder.unrecorded
def _places(handlers: "list[Handler]") -> set[object]:
    places = {*map(_place, handlers), *_proofs(handlers)}
    for handler in handlers:
        path = getattr(handler, "baseFilename", "")
        if path and getattr(handler, "mode", "").startswith("a") and _folder.is_in_copy(path):
            places.add(_Joined(os.environ[_folder.ORIGIN] + path.removeprefix(_folder.top())))
    return places


def _reaches_root(logger: "Logger") -> bool:
    return logger.parent is None or (logger.propagate and _reaches_root(logger.parent))


def notify(text: str) -> None:
    import logging  # late, so that a worker which logs nothing starts faster
    logging.getLogger("pvm").warning("%s", text)


def warn(text: str, *args: object, **extra: object) -> None:
    import logging
    logger = logging.getLogger("pvm")
    _emit(logger, logger.makeRecord("pvm", logging.WARNING, "", 0, text, args, None, extra=extra),
          [])


def warn_once(text: str, topic: str = "") -> None:
    """The client shows each text, or the first text of a topic, only once, however many workers
    and executors send it."""
    warn(text, pvm_once=topic or text)


def forward(levels: dict[str, int], shows_output: bool, process_name: str,
            send: Callable[[Content], bool], logging: Any) -> None:
    """Adapts the module `logging`. send() returns False in a process that has no client."""
    global _is_worker
    _is_worker = True
    call_handlers, configure = logging.Logger.callHandlers, logging.basicConfig
    unseen = set() if shows_output else {"stdout", "stderr"}

    def call_all(logger: "Logger", record: "LogRecord") -> None:
        if record.processName == "MainProcess" and "multiprocessing" not in sys.modules:
            record.processName = process_name
        if has_handlers := logger.hasHandlers():
            call_handlers(logger, record)
        places = _places(list(_handlers(logger, record))) - unseen
        is_sent = False
        if _reaches_root(logger) and "QueueHandler" not in places:  # its listener has the record
            with suppress(Exception):  # logging's own handlers report a faulty record
                if has_handlers:  # then the client's last resort must not print the record
                    places.add("lastResort")
                is_sent = send((_fields(record), list(places)))
        if not is_sent and not has_handlers:
            call_handlers(logger, record)

    @wraps(configure)
    def configure_if_asked(**options: Any) -> None:
        """logging.info() and its kin call this by themselves; the client's format is better."""
        if sys._getframe(1).f_globals is not vars(logging):
            configure(**options)

    def effective_level(logger: "Logger") -> int:
        """Between a logger and its parent there may be names that only the client has."""
        if logger.level or not logger.parent:
            return logger.level
        name = logger.name
        while name and name != logger.parent.name:
            if name in levels:
                return levels[name]
            name = name.rpartition(".")[0]
        return effective_level(logger.parent)

    logging.Logger.callHandlers, logging.basicConfig = call_all, configure_if_asked
    logging.Logger.getEffectiveLevel = effective_level
    logging.root.setLevel(levels.get("", logging.NOTSET))


# ---- in the client ----

def levels() -> dict[str, int]:
    import logging
    loggers: dict[str, object] = {"": logging.root, **logging.root.manager.loggerDict}
    return {name: level for name, logger in loggers.items()
            if (level := getattr(logger, "level", 0))}


def handle(content: Content) -> None:
    import logging
    record = logging.makeLogRecord(content[0])
    if topic := getattr(record, "pvm_once", ""):
        if topic in told:
            return
        told.add(topic)
    _emit(logging.getLogger(record.name), record, content[1])


def _emit(logger: "Logger", record: "LogRecord", places: list[object]) -> None:
    """Passes the record to the handlers, except to those for the `places` that already have it."""
    import logging
    is_seen = False  # dictConfig() disables existing loggers without being asked to
    if not logger.disabled:
        if not (logger.isEnabledFor(record.levelno) and (kept := logger.filter(record))):
            return
        record = kept if isinstance(kept, logging.LogRecord) else record
        handlers = list(_handlers(logger, record))
        is_seen = (_is_worker or not (places or logger.hasHandlers()) or
                   not {"stdout", "stderr"}.isdisjoint([*places, *map(_place, handlers)]))
        if not places:
            logger.callHandlers(record)
        others = {it.path for it in places if isinstance(it, _Written) and not it.is_here()}
        joined = {os.path.realpath(it.path) for it in places if isinstance(it, _Joined)}
        for handler in handlers if places else ():
            path = getattr(handler, "baseFilename", "")
            if (_place(handler) not in places or path in others) and not (
                    joined and path and os.path.realpath(path) in joined):
                handler.handle(record)
    if record.name == "pvm" and not is_seen and logging.lastResort:
        logging.lastResort.handle(record)
