# SPDX-License-Identifier: BSD-3-Clause
"""Executor(job="name"): calls and results that outlive the client and its host.

The client writes its calls to the store (_store.py), sees to it that a leader runs (_leader.py),
and reads the results from the store. The same script, run again, finds its calls there by their
order, gets the finished results at once, and waits for the rest. The tasks of dask come in no fixed
order, and are found by their content. So a call's index in a run need not be its number in the job.
"""
import os
import time
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import CancelledError
from contextlib import suppress
from typing import Any, NamedTuple, final

from . import errors, lib, machine
from ._api import _protocol as p
from ._api._digest import digest
from ._api._failure import exception_of
from ._base import _folder, _host_marks, _launch, _lifetime, _logs, _session
from ._base._locks import Lock
from ._deploy._installer import Installer
from ._job import _files
from ._job._leader import POLL_S, Candidates, Streak, is_foreign
from ._job._store import CALLS, RESULTS, Batch, Result, Unclaimed, enter, open_store
from ._pool._call import Call, Options
from ._pool._loop import Broken, Loop, explain_new_workers, log
from ._serialize import _code
from ._serialize._data_watch import DataWatch, Files
from ._serialize._modules import folder_of, is_apart, list_files, name_some, read_package
from ._serialize._object_refs import ObjectRefs
from ._serialize._sources import Source, imports
from ._worker._origin import Origin
from .messages import Message

SAMPLE_ITEMS = 10_000  # of a batch, in which it looks for the user's code


def _changed(old: Mapping[str, bytes], new: Mapping[str, bytes]) -> set[str]:
    return {name for name, known in old.items() if new.get(name, known) != known}


def _explain_items(stored: Batch, batch: Batch) -> str:
    return (f"was started with other items for {stored.name}() ({len(stored.items):,} of them, and "
            f"now {len(batch.items):,}). To collect its results, run it with the old items")


class Unordered(NamedTuple):
    """For a call that may come at another place in the next run."""

    content: bytes  # a digest of its arguments
    lineage: bytes  # see Batch
    refs: ObjectRefs
    convert: Callable[[Any], Any]  # see Call


@final
class Client(Loop):
    def __init__(self, job: str, folder: str | os.PathLike[str] | None, max_workers: int | None,
                 setup: p.Setup, origin: Origin, initializer: object,
                 initargs: tuple[object, ...], installer: Installer, retry_failed: bool,
                 stored_values: bool) -> None:
        super().__init__(installer)
        self._store = open_store(job, folder)
        self._max_workers, self._setup, self.origin = max_workers, setup, origin
        self._submit_lock = Lock()
        from ._serialize._reachable_code import Code  # with cloudpickle
        self._code = Code(initializer, initargs)
        self._keeps_values = stored_values
        self._outside = _files.OutsideFiles(self.origin.per_host)
        self._inputs: _files.StoredInputs | None = None  # once the first batch is written
        self._count = 0
        self._batches: list[Batch] = []  # all, because a new machine needs them again
        self._calls: dict[int, Call] = {}  # by their indices
        self._must_withdraw_failures = retry_failed
        self._streak, self._data = Streak(), DataWatch()
        self._is_detached = False

    @property
    def size(self) -> int:
        return self._max_workers or len(self.hosts) * (os.cpu_count() or 1)

    # ---- for other threads ----

    def prepare(self, hosts: machine.Hosts) -> None:
        """The job may have outlived one of its hosts."""
        try:
            super().prepare(hosts)
        except errors.Error as error:
            if error.code not in (lib.PvmCantStart, lib.PvmNoHost) or not self._store.is_here():
                raise
            log.warning("job %r goes on without a host: %s", self._store.job, error)
        self.origin = self.origin._replace(
            job_files=_files.describe(self.origin.folder, self._store.job),
            folder_names=_folder.names_of(self.origin.folder))

    def submit(self, packer: _code.Packer, function: _code.Function,
               arguments: Iterable[tuple[tuple[Any, ...], Mapping[str, Any]]],
               options: Options, wait: bool = True,
               unordered: Unordered | None = None) -> list[Call]:
        """With `wait` it returns when the store has the calls."""
        items, digests, sample = [], bytearray(), list[object]()
        for item in arguments:
            packed = packer.arguments(*item, True, unordered.refs if unordered else None)
            items.append(bytes(packed.joined()[0]))
            digests += unordered.content if unordered else digest(item)
            if len(sample) < SAMPLE_ITEMS:
                sample.append(item)
        with self._submit_lock:
            self.check_open()
            helpers, values, modules = self._code.of(function.key, packer.fn, sample)
            batch = Batch(self._count, items, digest(digests), function.name, function.data,
                          digest(packer.fn), options, self._setup, modules, {}, helpers, values,
                          is_unordered=bool(unordered),
                          lineage=unordered.lineage if unordered else b"")
            calls = [Call(function, (), options, batch.first + i) for i in range(len(items))]
            for call in calls:
                call.convert = unordered.convert if unordered else None
                call._condition.thread = self._thread
                call.begin()
            with self.lock:
                self.check_open()
                self._count += len(calls)
                self._calls.update((call.index, call) for call in calls)
                self._batches += [batch] if items else []
        if wait:
            self.wait_until(lambda: self._stored_count >= batch.first + len(items))
        else:
            self.wake()
        if self.failure:
            raise self.failure
        return calls

    # ---- in the receiving thread ----

    def _rewind(self) -> None:
        self._store.rewind()
        self._unclaimed = Unclaimed()
        self._changed_options: dict[int, Options] = {}  # by the `first` of a stored batch
        self._stored_modules: dict[str, Source] = {}
        self._stored_batches = self._stored_count = 0
        self._indices: dict[int, int] = {}  # of the calls that wait, by their numbers in the job
        self._early_results: dict[int, Result] = {}  # of calls that this run has not made yet
        self._has_news = True

    def connected(self) -> None:
        self._rewind()
        self._leader = self._foreign_leader = 0
        self._candidates = Candidates(self.channel, self._store, self._max_workers, self.origin,
                                      self.installer)
        self._doubts_position = False  # in the ledger
        self._kills: set[int] = set()
        self._stored_files: dict[str, tuple[int, Files]] = {}  # with the serial number of edits

    def _read_batches(self) -> None:
        for batch in self._store.new_pages(CALLS):
            if not batch.items:
                self._changed_options[batch.first] = batch.options
            elif self._unclaimed.add(batch):
                self._stored_modules.update(batch.modules)

    def _append(self, batch: Batch) -> None:
        """Leaves out the modules that the store has, and adds the files of the others."""
        modules = {name: source for name, source in batch.modules.items()
                   if (known := self._stored_modules.get(name)) is not source and
                   (known is None or Source(*known).digest != source.digest or
                    Source(*known).warnings != source.warnings)}
        folders = [folder_of(source) for name, source in modules.items()
                   if source.is_package and
                   is_apart(source, batch.modules.get(name.rpartition(".")[0]))]
        is_next = self._store.append(CALLS, batch._replace(
            first=self._unclaimed.end, modules=modules,
            packages={folder: read_package(folder) for folder in folders}))
        if is_next:
            self._stored_modules.update(modules)
            self._follow_data(folders)
            self._unclaimed.add(batch._replace(first=self._unclaimed.end))

    def _follow_data(self, stored_now: list[str]) -> None:
        """The store has a package's files as they were when its code last changed."""
        for folder in stored_now:
            self._stored_files[folder] = self._data.add(folder), list_files(folder).files
            imports.follow(self._data)
        for folder, (since, files) in list(self._stored_files.items()):
            serial, names = self._data.edits(folder, since)
            now = list_files(folder).files if files.keys() & names else files
            self._stored_files[folder] = serial, files
            if names := [name for name in names if name in files and files[name] != now.get(name)]:
                del self._stored_files[folder]
                self._refuse_values({f"{name_some(names)} in {folder}"})

    def _write_batch(self, batch: Batch) -> None:
        self._read_batches()
        while not (stored := self._unclaimed.claim(batch)):
            self._append(batch)
            self._read_batches()
        self._compare_batches(stored, batch)
        self._refuse_values(self._stored_inputs().changed_for(
            range(stored.first, stored.first + len(batch.items))))
        if self._changed_options.get(stored.first, stored.options).needs != batch.options.needs:
            self._change_needs(stored, batch.options)
        for offset in range(len(batch.items)):
            self._indices[stored.first + offset] = batch.first + offset
            self._deliver(stored.first + offset)

    def _stored_inputs(self) -> _files.StoredInputs:
        if not self._inputs:
            self._inputs = _files.StoredInputs()
            self._read_results()
            for result in self._early_results.values():
                self._inputs.add(result)
        return self._inputs

    def _change_needs(self, stored: Batch, options: Options) -> None:
        self._store.append(CALLS, Batch(stored.first, [], b"", stored.name, b"", b"", options,
                                        self._setup._replace(initializer=None, versions={}), {}))
        self.notify_once("needs", (
            f"job {self._store.job!r} takes the new needs of {stored.name}(), except for calls "
            "that it has already queued or finished; if those fail, run the script again with "
            "retry_failed=True"))

    def _compare_batches(self, stored: Batch, batch: Batch) -> None:
        if stored.items_digest != batch.items_digest:
            difference = _explain_items(stored, batch)
        elif stored.function_digest != batch.function_digest:
            difference = f"was started with another function {stored.name}()"
        elif changed := _changed(stored.helpers, batch.helpers):
            difference = f"was started with other code in {min(changed)}"
        else:
            return self._refuse_values(_changed(stored.values, batch.values))
        raise errors.BadParam(f"job {self._store.job!r} {difference}; to start again, "
                              f"{self._store.remedy()}", "submit")

    def _refuse_values(self, changed: set[str]) -> None:
        if changed and not self._keeps_values:
            raise errors.BadParam(
                f"job {self._store.job!r} was started with other values of "
                f"{', '.join(sorted(changed))}. To collect its results and go on with the old "
                f"values, pass stored_values=True; to start again, {self._store.remedy()}",
                "submit")

    def _deliver(self, number: int) -> None:
        if number in self._indices and number in self._early_results:
            _, succeeded, parts = self._early_results.pop(number)
            if call := self._calls.pop(self._indices.pop(number), None):
                if succeeded and self._outside.problem:
                    call.fail(errors.Error(f"{self._outside.problem}; to start again, "
                                           f"{self._store.remedy()}"))
                else:
                    call.deliver(parts, bool(succeeded), 0)

    def _withdraw_failures(self) -> None:
        self._read_results()
        if page := [(number, None, ()) for number, succeeded, _ in self._early_results.values()
                    if not succeeded]:
            self._store.append(RESULTS, page)
            self._rewind()

    def _read_results(self) -> None:
        """A failure is delivered last, since a later page may withdraw it."""
        known, failed = len(self._store.damaged), []
        for page in self._store.new_pages(RESULTS):
            for result in page:
                enter(self._early_results, result)
                self._outside.add(result)
                if result[1]:
                    self._deliver(result[0])
                else:
                    failed.append(result[0])
        for number in failed:
            self._deliver(number)
        for number in self._store.damaged[known:]:
            _logs.warn_once(f"{self._store.name_damage(RESULTS, number)}; its items run again, "
                            "unless they have done so already")
            self._greet_leader()

    def _note_news(self, first_page: int | None) -> None:
        """A reset may remove old pages between this client's reading and a new leader's."""
        self._has_news = True
        if first_page is not None:
            self._streak.reset()
        if first_page and self._setup.initializer:
            self.warn_once("initializer", explain_new_workers("an earlier controller of the job"))
        if self._doubts_position and first_page is not None:
            self._doubts_position = False
            self._read_results()
            self._store.seek(RESULTS, first_page)

    def _tell_leader(self, tag: int, obj: object = None) -> None:
        if self._leader:
            self.channel.send(self._leader, tag, obj, _session.JOB_CONTEXT)

    def _greet_leader(self) -> None:
        self._tell_leader(p.HELLO, (self.channel.context, _launch.DIALECT, *self._store.damaged))

    def _awaits_foreign_leader(self) -> bool:
        """A leader of another release does the calls that it has, and then ends."""
        leader = 0 if self._leader else self._store.leader()
        if leader and leader != self._foreign_leader and is_foreign(leader):
            log.warning("job %r runs under another release of pvm; waiting for its end",
                        self._store.job)
            self._foreign_leader = leader
            self.channel.watch(leader)
        return leader == self._foreign_leader != 0

    def advance(self) -> float:
        self.channel.check()
        for _ in self._candidates.ended():
            self._leader = 0
            self._streak.note_end(self._candidates.has_begun)
            self._read_again()
        if self._awaits_foreign_leader():
            return 1.0  # its entry goes a moment after its notice
        if self._must_withdraw_failures:
            self._withdraw_failures()
            self._must_withdraw_failures = False
        for batch in self._batches[self._stored_batches:]:
            self._write_batch(batch)
            self._stored_batches += 1
            self._stored_count += len(batch.items)
            self._greet_leader()
        if self._has_news:
            self._has_news = False
            self._read_results()
        if not self._leader and self._calls and self._stored_batches == len(self._batches):
            if self._streak.is_hopeless:
                raise Broken(self._streak.explain(self._store.job, self._candidates.last_words),
                             "submit")
            self._leader = self._store.leader() or self._candidates.spawn(is_standby=False)
            if not self._leader:
                raise Broken(self._candidates.problem, "spawn")
            self.channel.watch(self._leader)
            self._greet_leader()
        if self._kills and self._stored_batches == len(self._batches):
            kills, self._kills = self._kills, set()
            for number in [number for number, index in self._indices.items() if index in kills]:
                self._tell_leader(p.KILL, number)
        return self._candidates.sleep_s()

    def handle(self, messages: list[Message]) -> None:
        for message in messages:
            if message.tag == p.NEWS:
                self._note_news(message.obj)
            elif message.tag == p.TASK_END:
                self._candidates.note_end(message.int())
            elif message.tag == p.FAILED:
                raise exception_of(message.obj)
            else:
                self._candidates.handle(message)
                self.handle_common(message)

    def _read_again(self) -> None:
        """After a leader's end, since `pvm reset` may have removed the pages with it."""
        time.sleep(POLL_S)  # lets the standby take over
        self._rewind()
        self._doubts_position = True

    def kill(self, call: Call) -> None:
        if self._calls.get(call.index) is call:
            self._kills.add(call.index)

    def cancel_all(self) -> None:
        self._is_detached = True

    def try_to_end(self) -> bool:
        return self._is_detached or not self._calls

    def ended(self) -> None:
        imports.file_watches.discard(self._data)
        with suppress(errors.NoDaemon):
            self.channel.check()
            if not (self.failure or self._calls) and self._count >= self._unclaimed.end:
                self._store.note_fetched()
            self._tell_leader(p.BYE, self.channel.context)
        with self.lock:
            calls, self._calls = self._calls, {}
        for call in calls.values():
            call.fail(self.failure or CancelledError(f"job {self._store.job!r} continues by "
                                                     "itself"))


def forget(job: str, store: str | os.PathLike[str] | None = None) -> None:
    """Stops a job, and removes its calls and results."""
    pages = open_store(job, store)
    _lifetime.hold()
    try:
        while leader := pages.leader():
            p.Channel(_session.JOB_CONTEXT).send(leader, p.FORGET)
            time.sleep(POLL_S)
        pages.remove()
        _host_marks.forget(job)
    finally:
        _lifetime.release()
