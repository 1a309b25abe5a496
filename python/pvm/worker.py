# SPDX-License-Identifier: BSD-3-Clause
"""A worker of pvm.Executor: runs its parent's calls one at a time, and ends with its parent."""
import atexit
import codecs
import io
import itertools
import os
import sys
from contextlib import suppress
from functools import partial
from time import perf_counter_ns
from typing import TYPE_CHECKING, Any, NoReturn

from . import _core, errors, lib
from ._admission import _thresholds
from ._api import _protocol as p
from ._api._failure import Failure, ValueLost, class_names
from ._api._pickling import Parts
from ._base import _folder, _imported, _launch, _logs, _process, _session
from ._base._locks import Lock
from ._serialize import _sources
from ._worker import _children, _instance, _origin, _uses
from ._worker._eviction import Eviction
from ._worker._needs import IDLE_S, SCOUT, Tenancy, change_variables, measure
from ._worker._runner import INITIALIZER, Runner

if TYPE_CHECKING:
    from ._worker._in_copy import InCopy
    from ._worker._in_job import InJob

LONG_CALL_MS = 50
PARENT_CHECK_MS = 100
LOOK_TURNS = 20  # of LONG_CALL_MS, between two looks at the files of a running call
HINT_REQUESTS_MAX = 3
LACKS_LIBRARY = ": cannot open shared object file"  # the words of glibc's loader


class Parent(p.Channel):
    def __init__(self) -> None:
        super().__init__(lib.setcontext(lib.PvmBaseContext))
        os.environ.pop("PVMCTX", None)
        self.parent = lib.parent()

    def tell(self, tag: int, *fields: object) -> bool:
        """False in a forked child, which is not this task."""
        is_task = _core.enrolment() == self.enrolment
        if is_task:
            self.send(self.parent, tag, fields)
        return is_task

    def take_items(self) -> list[int]:
        """Drops the items that wait, and returns their numbers."""
        return [p.ITEM_HEAD.unpack(item._parts[0])[0]
                for item in self.receive(tag=p.ITEM, timeout=0)]

    def expect(self, tag: int) -> Any:
        return self.next_object(self.parent, tag)


class Stream(io.FileIO):
    """Sends output the way of the results, so that a call's output arrives before its result."""

    def __init__(self, descriptor: int, channel: Parent) -> None:
        super().__init__(descriptor, "w", closefd=False)
        self._tell = partial(channel.tell, p.TEXT)
        atexit.register(setattr, self, "_tell", lambda _: False)  # the modules go next

    def write(self, data: Any) -> int:
        data = bytes(data)
        return len(data) if self._tell((self.fileno(), data)) else super().write(data)


def _escape(error: UnicodeError) -> tuple[str | bytes, int]:
    """The name of a file is printed as it is, and no text fails."""
    try:
        return codecs.lookup_error("surrogateescape")(error)
    except UnicodeError:
        return codecs.backslashreplace_errors(error)


def _replace_streams(channel: Parent) -> None:
    codecs.register_error("pvm", _escape)
    for descriptor, name, handling in (1, "stdout", "pvm"), (2, "stderr", "backslashreplace"):
        raw = Stream(descriptor, channel)
        raw.name = f"<{name}>"
        stream = io.TextIOWrapper(io.BufferedWriter(raw), "utf-8", handling, line_buffering=True)
        setattr(stream, "mode", "w")
        vars(sys).update({name: stream, f"__{name}__": stream})


def _missing_module(error: BaseException | None) -> str | None:
    """Libraries wrap the error of an optional import in one of their own."""
    for _ in range(8):
        if not isinstance(error, ImportError):
            break
        if isinstance(error, ModuleNotFoundError) and error.name:
            return error.name
        error = error.__cause__ or error.__context__
    return None


def _may_lack_software(error: BaseException) -> bool:
    return (isinstance(error, (FileNotFoundError, ImportError)) or type(error) is OSError or
            "subprocess:CalledProcessError" in class_names(type(error)))


def _has_left_import(error: BaseException) -> bool:
    from traceback import walk_tb
    return any(frame.f_code.co_name == "<module>" and frame.f_globals.get("__spec__")
               for frame, _ in walk_tb(error.__traceback__))


class HostRunner(Runner):
    """Leaves a call to other hosts if they have a module that this one lacks:
    _verdicts.py."""

    has_failed = False  # also within a chunk
    _hints: list[str] = []
    _hint_requests = 0

    def reject(self, problem: str) -> NoReturn:
        """The client ends this worker, also if the call catches the error."""
        self.reject_quietly(problem)
        raise errors.Error(problem, "submit")

    def reject_quietly(self, problem: str) -> None:
        self.channel.tell(p.REJECTED, problem, self.has_begun)

    def _add_hints(self, error: BaseException) -> None:
        """A function may raise such errors for many items, so only the first ones wait."""
        if self._hint_requests < HINT_REQUESTS_MAX and self.channel.tell(p.HINTS):
            self._hint_requests += 1
            self._hints = self.channel.expect(p.HINTS)
        for hint in self._hints:
            error.add_note(hint)

    def failure(self, error: BaseException) -> Failure:
        self.has_failed = True
        if _core.was_interrupted() and _has_left_import(error):
            self.channel.tell(p.HALF_IMPORTED)
        if isinstance(error, (OSError, ImportError)) and LACKS_LIBRARY in str(error):
            error.add_note(f"install that library on {os.uname().nodename}; with copy_folder=True, "
                           "PVM sends the libraries that a .so file of your directory needs")
        if withheld := _origin.withheld_names():
            error.add_note(f"PVM has not sent the secrets {', '.join(withheld)} to "
                           f"{os.uname().nodename}; if the call needs one, name it in env=")
        module = _missing_module(error)
        if module and self.channel.tell(p.LACKS, module) and self.channel.expect(p.VERDICT):
            _process.end_now()
        if module and not (self.importer.is_with_client or _launch.has_travelled(sys.prefix)):
            maker = "ActorOptions" if self.setup.is_actor else "Executor"
            error.add_note(f"install it on that host, or give ship=True to pvm.{maker}")
        if _folder.is_watched and _may_lack_software(error):
            self._add_hints(error)
        return super().failure(error)


class Worker:
    number = INITIALIZER  # of the present call
    attempt = 0  # as in the environment
    is_in_call = False  # only then are waiting items a backlog; `backlog_lock` guards its end

    def __init__(self) -> None:
        self.channel = _session.to_parent = channel = Parent()
        host, index, threads, self.setup, origin, self.defers_initializer = channel.expect(p.SETUP)
        _session.worker_index = index
        self.eviction = Eviction(self.setup.is_actor) if _core.setting("PVMAGENT") else None
        allowance, unkept = _origin.enter_allowance(origin)
        channel.watch(channel.parent)
        if index == SCOUT:
            channel.tell(p.MEASURED, measure(origin.needs, allowance))
            channel.expect(p.GO)  # the pool kills it first
        self.thresholds = None if self.setup.is_actor else _thresholds.of_host(
            channel, host, _origin.is_here(origin))
        self.tenancy = origin.needs and Tenancy(origin.needs, channel, origin.pid, allowance,
                                                self.setup.is_actor, _origin.this_computer())
        change_variables(*_core.divide_slurm(origin.needs or None))
        for name in "OMP_NUM_THREADS", *self.setup.thread_variables:
            os.environ.setdefault(name, str(threads))
        _origin.adopt_settings(origin)
        self.runner = HostRunner(channel, self.setup, host)
        self.runner.importer.is_with_client = _origin.is_here(origin)
        self.runner.importer.versions.waivers = [*origin.per_host, *["*"] * origin.keeps_packages]
        self.runner.importer.reject = self.runner.reject
        self.files = self._watch_files(host, origin)
        _children.adapt(origin, index, self.runner.importer)
        _imported.on_import("logging", partial(
            _logs.forward, self.setup.log_levels, self.setup.output, _children.process_name(index),
            partial(channel.tell, p.RECORD)))
        if unkept:
            _logs.warn_once(unkept)
        if self.setup.output:
            _replace_streams(channel)
        self.backlog_lock = Lock()
        os.register_at_fork(after_in_child=lambda: setattr(self, "backlog_lock", Lock()))
        _process.start_thread(self.watch_parent)
        _process.start_thread(self.return_backlog)

    def _watch_files(self, host: str, origin: _origin.Origin) -> "InCopy | InJob | None":
        """None if this worker has the user's own files, or nobody can be told."""
        files: InCopy | InJob | None = None
        if origin.job_files:
            from ._worker._in_job import InJob
            files = InJob(host, origin, self.runner.reject_quietly)
        elif origin.is_watched and (_folder.COPY in os.environ or _folder.RECORD in os.environ):
            from ._worker._in_copy import InCopy
            files = InCopy(self.runner, host, "*" in origin.per_host)
        if files:
            self.runner.report = files.report
        _uses.hide_imports()
        return files

    def watch_parent(self) -> None:
        """The parent's end is an abort. A living parent kills the worker first, and says so."""
        _core.watch_until_abort(self.channel.context, p.INTERRUPT, p.ABORT, p.TASK_END,
                                PARENT_CHECK_MS, (_process.ABORT_S + 1) * _process.patience())
        _process.end_after(_process.CLEANUP_S * _process.patience())  # the call may be deaf

    def return_backlog(self) -> None:
        """Gives back the items that wait behind a long one, and answers questions meanwhile."""
        with suppress(errors.Error):
            for turn in itertools.count(1):
                _core.await_long_call(LONG_CALL_MS)
                with self.backlog_lock:
                    if self.is_in_call:  # the call may have ended while this thread woke up
                        self.return_items()
                self.runner.give_back()
                if self.files and turn % LOOK_TURNS == 0:
                    self.files.report(self.number, has_ended=False)
                for question in self.channel.receive(tag=p.SEEK, timeout=0):
                    self.seek(question.obj)

    def return_items(self) -> None:
        if numbers := self.channel.take_items():
            self.channel.tell(p.RETURNED, *numbers)

    def seek(self, module: str) -> None:
        self.channel.tell(p.SOUGHT, module, _sources.find(module) is not None)

    def run(self, parts: Parts) -> None:
        number, key, flags, attempt = p.ITEM_HEAD.unpack(parts[0])
        if attempt != self.attempt:
            self.attempt, os.environ["PVM_ATTEMPT"] = attempt, str(attempt)
        began_ns, raised = perf_counter_ns(), b""
        self.is_in_call, self.number = True, number
        if self.files:
            self.files.begin()
        try:
            result = self.runner.run(parts, number, key, flags)
        except BaseException as error:
            if _core.is_aborted():
                return _flush()
            result = _core.dumps(self.runner.failure(error))
            raised = "\n".join(class_names(type(error))).encode()
        finally:
            with self.backlog_lock:
                self.is_in_call = False
        if result is None:
            return
        if is_interrupted := _core.was_interrupted():  # the next items are probably withdrawn too
            self.return_items()
        _flush()
        run_us = (perf_counter_ns() - began_ns) // 1000
        if self.eviction and self.eviction.has_cut(run_us):
            _process.end_now()
        head = p.RESULT_HEAD.pack(number, run_us, not raised) + raised
        if self.files:
            self.files.report(number)
            head += self.files.take_inputs(not raised)
        if self.tenancy:
            if not is_interrupted:
                self.tenancy.tell_outcome(not self.runner.has_failed)
            self.runner.has_failed = False
            self.tenancy.offer_back(is_idle=False)
        self.channel.send_parts(self.channel.parent, p.RESULT, (head, *result))

    def run_if_admitted(self, parts: Parts) -> None:
        assert self.thresholds
        if self.thresholds.admit_call():
            return self.run(parts)
        self.channel.tell(p.RETURNED, p.ITEM_HEAD.unpack(parts[0])[0], *self.channel.take_items())

    def get_ready(self) -> None:
        _core.toggle_busy()
        _resume_record()
        try:
            with suppress(ValueLost):  # the first call then waits for the value, and initializes
                if not self.defers_initializer:
                    self.runner.initialize()
            if self.tenancy:
                self.tenancy.begin_work()
            if self.thresholds:
                self.thresholds.admit_call()  # so that no call travels to a busy host
            self.runner.report(INITIALIZER)
            self.channel.tell(p.READY)
        except BaseException as error:
            if _core.is_aborted():
                return
            import logging
            failure = self.runner.failure(error)
            logging.getLogger("concurrent.futures").critical("Exception in initializer:",
                                                             exc_info=True)
            self.runner.report(INITIALIZER)
            self.channel.tell(p.FAILED, failure)
        finally:
            _core.toggle_busy()

    def serve(self) -> None:
        wanted = (self.channel.enrolment, self.channel.context, self.channel.parent, -1,
                  IDLE_S if self.tenancy or self.thresholds else _process.SLEEP_S, 1)
        run, toggle_busy = self.run_if_admitted if self.thresholds else self.run, _core.toggle_busy
        while not _core.is_aborted():
            while not (messages := _core.receive(*wanted, [])):
                if self.thresholds:
                    self.thresholds.review()
                if self.tenancy:
                    self.tenancy.offer_back(is_idle=True)
                elif self.channel.receive(tag=p.TASK_END, timeout=0, limit=1):
                    return  # a receive with a timeout does not notice the parent's end
            message = messages.pop()
            if message.tag == p.ITEM:
                toggle_busy()
                run(message._parts)
                toggle_busy()
            elif message.tag == p.FUNCTION:
                self.runner.take_function(message._parts)
            elif message.tag == p.GO:
                return
            elif message.tag == p.ABORT:
                _core.note_abort()
            elif message.tag == p.SEEK:
                self.seek(message.obj)
            elif message.tag == p.SYNCED and self.files:
                self.files.watch_anew()
            del message  # frees the arguments before the wait


def _resume_record() -> None:
    """The start of Python and of this worker is no use of the user's files."""
    os.environ.pop(_folder.PAUSED, None)
    _core.pause_record(False)


def _flush() -> None:
    try:
        sys.stdout.flush()
        sys.stderr.flush()
    except (ValueError, AttributeError):  # a call has closed or removed them
        pass


def main(version: str) -> None:
    """Returns to the interpreter, which runs the exit handlers and closes the files."""
    _launch.require_version(version)
    _origin.adopt_environment()
    _process.prepare_end()
    place = ""
    with suppress(errors.TaskEnded, errors.HostLost, errors.NoDaemon):
        worker = Worker()
        place = worker.runner.place
        worker.get_ready()
        worker.serve()
        if worker.setup.is_actor and _core.is_aborted():  # its __del__ might save half a state
            _process.end_after(0)
    _core.toggle_busy()  # an exit handler that hangs must not outlive the parent
    _instance.finalise()
    _process.await_threads(place)
