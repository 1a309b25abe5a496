# SPDX-License-Identifier: BSD-3-Clause
"""Installs this package and the client's environment on a host, from archives (_archive.py).

The package is sent only after its import has failed there; an environment is sent before any worker
starts. Both go through the virtual machine, so it does not matter how the host has joined:

1. `python3 -c` runs _cache.py, which looks for the package. If it is absent, a second spawn brings
   it in environment variables.
2. With that package a task runs main(), which stores a larger archive. An environment comes through
   the host's mirror (_mirror.py). The task asks for the pieces of the package with joblib or dask,
   and for those of an environment where the mirror fails.

With an environment a host needs no Python. Then both steps run in the interpreter of an earlier
copy, or in a seed (_seed.py), and a venv gets its interpreter too (_interpreter.py).
"""
import base64
import json
import logging
import os
import re
import signal
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from .. import _core, errors, lib
from .._api import _protocol as p
from .._api._starts import Starts
from .._base import _folder, _launch, _session
from .._base._locks import Lock
from . import _processors

if TYPE_CHECKING:
    from ._archive import Environment, Archive
    from ._interpreter import Interpreter

COPIES_AT_ONCE_MAX = 4
PIECES_AHEAD = 16
VARIABLE_BYTES = 96 * 1024 - 48  # encoded, it stays below the 128 KiB that Linux allows
TOLD_BYTES = 50 * 10**6  # the user hears of a larger copy, which takes a while
POLL_S = 0.1

# Any Python can run this far. Another version is no failed task, since a seed may serve instead.
_FIRST = """import os, sys
if sys.argv.pop(1) != "%d.%d" % sys.version_info[:2]:
    print("pvm-other-python %d.%d" % sys.version_info[:2])
    sys.exit()
sys.path[:] = [entry for entry in sys.path if entry]
exec(os.environ["PVM_SHIPMENT"])
"""
# Behind the command of python=, so that the copy of an environment runs in the same container.
_EXECUTE = " -c 'import os, sys; os.execv(sys.argv[1], sys.argv[1:])'"

# For a conda environment these replace the host's own. An empty one counts as unset.
_NO_PATHS = b"PYTHONHOME=", b"PYTHONPATH="
_NO_USER_PACKAGES = b"PYTHONNOUSERSITE=1"

log = logging.getLogger("pvm")
IsWanted = Callable[[], object]
MODULE = __name__


class Unfit(errors.Error):
    """Another attempt would fail too."""


class NoPython(Unfit):
    """The interpreter has ended before it could say anything."""


class Place(NamedTuple):
    """How Python starts on a host."""

    python: str  # empty if `command` has the interpreter
    home: str | None = None  # the folder that has the package, if that is known
    prefix: str = ""  # the host's folder of the client's environment
    variables: tuple[bytes, ...] = ()  # for the spawn
    command: str = ""  # of the shell, which gets the interpreter's words behind it

    def call(self, words: list[str]) -> tuple[str, list[str]]:
        """The program to spawn, and its arguments."""
        if not self.command:
            return self.python, words
        return "/bin/sh", ["-c", self.command + ' "$@"', "sh", *filter(None, [self.python]), *words]

    def spawn(self, channel: p.Channel, words: list[str], host: str, count: int = 1,
              variables: Iterable[bytes] = (), flags: int = 0, demand: int = 0) -> list[int]:
        """The tasks begin in the channel's context, where their output arrives too."""
        with _session.in_context(channel.context):
            return _launch.spawn(*self.call(words), host, count, (channel.context, p.OUTPUT),
                                 _folder.only_if_named([*variables, *self.variables]), flags,
                                 demand)


class Installer:
    """Any thread may call."""

    def __init__(self, environment: "Environment | None" = None,
                 heeds_python_option: bool = True) -> None:
        self.environment, self._heeds_python_option = environment, heeds_python_option
        self._places: dict[str, Place] = {}
        self._commands: dict[str, str] = {}  # of python=, by host
        self._lacking: set[str] = set()
        self._locks: dict[str, AbstractContextManager[bool]] = {}
        self._room = threading.Semaphore(COPIES_AT_ONCE_MAX)
        self._is_stopped = False

    @cached_property
    def _interpreter(self) -> "Interpreter":
        from ._interpreter import Interpreter
        return Interpreter()

    def _own_python(self, host: str) -> Place:
        """The first call for a host asks that host."""
        if (command := self._commands.get(host)) is None:
            command = _launch.python_option(host) if self._heeds_python_option else ""
            self._commands[host] = command
        return Place("", command=command) if command else Place(_launch.interpreter())

    def place(self, host: str) -> Place | None:
        """None if provide() must come first."""
        if place := self._places.get(host):
            return place
        if host in self._lacking:
            return None
        if (own := self._own_python(host)).command or not is_local(host):
            return None if self.environment else own
        if self.environment and self.environment.mark.prefix != sys.prefix:  # a leader's copy
            from ._seed import command_for
            return self._place_in(sys.prefix, _launch.home(), command_for(sys.base_prefix))
        return Place(sys.executable, _launch.home())

    def _place_in(self, prefix: str, home: str, command: str = "") -> Place:
        assert self.environment
        variables: tuple[bytes, ...] = ()
        if not self.environment.venv:
            variables = *_NO_PATHS, _launch.CONDA_VARIABLE + b"=" + os.fsencode(prefix)
            variables += (_NO_USER_PACKAGES,) if prefix != self.environment.mark.prefix else ()
        return Place(prefix + "/bin/python", home, prefix, variables, command)

    def note_failure(self, host: str, output: str) -> bool:
        """A process has not started. True if provide() may yet mend or explain that."""
        if not (_launch.lacks_package(output) or _launch.lacks_python(output) or
                self._commands.get(host)):
            return False
        is_new = host not in self._lacking
        self._lacking.add(host)
        return is_new

    def run(self, host: str, place: Place, words: list[str]) -> str:
        """Blocks, and returns the output."""
        return _Visit(host, lambda: True, place).run_task(place, words)[0]

    def survey(self, host: str) -> None:
        """Blocks. Finds out whether `host` lacks the package, by a process that only imports it."""
        if (own := self._own_python(host)).command or not is_local(host):
            words = _launch.python_arguments(MODULE, "exit", python="", folder="/")
            if output := self.run(host, own, words):
                self.note_failure(host, output)

    def command_of(self, host: str) -> str:
        """That of its python=, or empty."""
        return self._commands.get(host, "")

    def lacks_package(self, host: str) -> bool:
        return host in self._lacking

    def doubt(self, host: str, place: Place) -> None:
        """A process has failed in `place`, so its files may have gone."""
        if self._places.get(host) is place:
            self._places.pop(host, None)

    def forget(self, host: str) -> None:
        self._places.pop(host, None)
        self._commands.pop(host, None)
        self._lacking.discard(host)

    def advice(self, host: str) -> str:
        """Ends the sentence about a module that `host` lacks."""
        can_ship = host in self._lacking and not _processors.foreign(host)
        return ", or send your environment by ship=True" if can_ship else ""

    def stop(self) -> None:
        """Makes all running and later copies fail."""
        self._is_stopped = True

    def variables(self, variables: list[bytes], place: Place) -> list[bytes]:
        """The client's, with the host's folder of the environment in PATH and the like."""
        if not self.environment or not place.prefix:
            return variables
        old = re.compile(rb"(?:(?<=[=:])|(?<=file://))%s(?![^/:])" %
                         re.escape(os.fsencode(self.environment.mark.prefix)))
        return [old.sub(lambda _: os.fsencode(place.prefix), variable) for variable in variables]

    def provide(self, host: str, is_wanted: IsWanted = lambda: True) -> Place:
        """Blocks. Raises Unfit, or another Error if the copy was interrupted or is not wanted."""
        visit = _Visit(host, lambda: not self._is_stopped and is_wanted(), self._own_python(host))
        with self._locks.setdefault(host, Lock()):
            if place := self.place(host):
                return place
            self.check_processor(host)
            try:
                with self._room:
                    place = self._places[host] = self._bring(visit)
            except errors.BadParam as error:
                raise Unfit(f"{host} cannot get Python's files: {error}", "spawn") from error
            except OSError as error:
                if isinstance(error, errors.Error):
                    raise
                raise Unfit(f"{error.filename} cannot be sent to {host}: {error.strerror}; repair "
                            "or remove it", "spawn") from error
            return place

    def check_processor(self, host: str) -> None:
        if self.environment and (processor := _processors.foreign(host)):
            raise Unfit(f"{host} cannot get Python's files: its processor is {processor}, and your "
                        f"environment is for {os.uname().machine}; install your packages there, "
                        "and leave out ship=True", "spawn")

    def try_interpreter(self, host: str) -> None:
        """Raises Unfit unless this interpreter runs on the host."""
        with _Visit(host, lambda: True, Place("")).seeded(self._with_interpreter()):
            pass

    def _with_interpreter(self) -> "Archive":
        assert self.environment
        return self._interpreter if self.environment.venv else self.environment

    def _bring(self, visit: "_Visit") -> Place:
        """Tries the host's python= alone; or its python3, its python3.N and our interpreter."""
        if visit.python.command:
            return self._bring_by_python(visit)
        try:
            return self._bring_by_python(visit)
        except NoPython:
            with suppress(NoPython):
                if visit.use_named_version():
                    return self._bring_by_python(visit)
            if not self.environment:
                raise
        with suppress(NoPython):  # the copy is damaged
            if visit.use_copy(self._with_interpreter()):
                return self._bring_with_interpreter(visit)
        with visit.seeded(self._with_interpreter()):
            return self._bring_with_interpreter(visit)

    def _bring_by_python(self, visit: "_Visit") -> Place:
        from . import _archive
        home = visit.bring_first(package := _archive.package([], visit.processor))
        if command := visit.python.command:
            visit.ask(home, package, "enrol")
        if environment := self.environment:
            # A host that sees the client's own folder spares us reading all its files.
            prefix = (visit.ask(home, environment, "look", json.dumps(environment.mark)) or
                      visit.mirror(home, environment, sys.prefix, environment.venv))
            return self._place_in(prefix, home, command and command + _EXECUTE)
        if modules := _archive.companions():
            home = visit.bring(home, _archive.package(modules, visit.processor))
        return visit.python._replace(home=home)

    def _bring_with_interpreter(self, visit: "_Visit") -> Place:
        from . import _archive
        assert self.environment
        home, venv = visit.bring_first(_archive.package([])), self.environment.venv
        if venv:
            visit.use_interpreter("complete",
                                  visit.mirror(home, self._interpreter, self._interpreter.prefix))
        prefix = visit.mirror(home, self.environment, sys.prefix, venv)
        return self._place_in(prefix, home, visit.python.command if venv else "")


def is_local(host: str) -> bool:
    return host == _session.state.host_names.get(_session.state.host) or (
        host in _session.local_sockets())


class _Visit:
    """The tasks that bring archives to one host, one after the other. They need no compute node."""

    def __init__(self, host: str, is_wanted: IsWanted, python: Place) -> None:
        self._host, self._is_wanted = host, is_wanted
        self.processor = _processors.foreign(host)
        self.python = python
        self._full: dict[str, str] = {}  # places in which writing has failed, with the reasons

    def bring_first(self, archive: "Archive") -> str:
        """Returns its folder on the host, as does bring()."""
        from . import _cache
        with open(_cache.__file__, "rb") as file:
            variables = [b"PVM_SHIPMENT=" + file.read()]

        def run() -> str:
            return self._run(archive, ["-c", _FIRST, _launch.PYTHON, _cache.kind(self.processor),
                                       *self._describe(archive)], variables)

        if folder := run():
            return folder
        data = b"".join(self._pieces(archive))
        for number, start in enumerate(range(0, len(data), VARIABLE_BYTES)):
            variables.append(f"{_cache.PIECE_VARIABLE % number}=".encode() +
                             base64.b64encode(data[start:start + VARIABLE_BYTES]))
        return self._in_any_place(run)

    def ask(self, home: str, archive: "Archive", *words: str) -> str:
        """Runs a verb of main()."""
        return self._run(archive, _launch.python_arguments(MODULE, *words, folder="/", home=home))

    def bring(self, home: str, archive: "Archive", *more: str) -> str:
        return self._in_any_place(
            lambda: self.ask(home, archive, "obtain", *self._describe(archive), *more))

    def mirror(self, home: str, archive: "Archive", *more: str) -> str:
        """As bring(), but sends only the files that the host's mirror lacks."""
        from . import _cache, _mirror
        if folder := self.ask(home, archive, "take", "", *self._describe(archive), *more):
            return folder
        self._announce(archive, ", or its changes,")
        with (suppress(_cache.Unfit, Unfit, FileNotFoundError),
              _mirror.copy_on(self._host, archive, self._require_wanted) as copy):
            folder = copy and self.ask(home, archive, "take", copy, *self._describe(archive), *more)
        return folder or self.bring(home, archive, *more)

    def _in_any_place(self, run: Callable[[], str]) -> str:
        while True:
            count = len(self._full)
            if (folder := run()) or count == len(self._full):
                return folder

    def use_named_version(self) -> bool:
        """Goes on with the host's python3.N, if it has one."""
        with suppress(Unfit):
            self.python = Place(self._shell("find_python", _launch.PYTHON_NAME))
            return True
        return False

    def use_copy(self, archive: "Archive") -> bool:
        """Goes on with this interpreter in any copy that the host has, but prefers `archive`."""
        from ._archive import interpreter_mark
        from ._cache import NAME_DIGITS
        with suppress(Unfit):
            name = archive.digest(self._require_wanted)[:NAME_DIGITS]
            self.use_interpreter("find_copy", name, interpreter_mark())
            return True
        return False

    @contextmanager
    def seeded(self, archive: "Archive") -> Iterator[None]:
        """Goes on with the interpreter of a seed."""
        from . import _seed
        data, size = _seed.pack(archive)
        draft = self._shell("make_draft", "new.seed." + os.urandom(8).hex(),
                            str(size // _seed.PROBE_BYTES + 1))
        try:
            for variables in _seed.parts(data, VARIABLE_BYTES):
                self._shell("append", draft, variables=variables)
            self.use_interpreter("unpack", draft)
            yield
        finally:
            with suppress(errors.Error):  # else it expires
                self._shell("remove", draft)

    def use_interpreter(self, *words: str) -> None:
        """Goes on with the one in the folder that a verb of _seed.py names."""
        from ._seed import command_for
        base = self._shell(*words)
        self.python = Place(base + "/bin/python", variables=(*_NO_PATHS, _NO_USER_PACKAGES),
                            command=command_for(base))

    def _shell(self, *words: str, variables: Iterable[bytes] = ()) -> str:
        """Returns the folder that a verb of _seed.py names."""
        from . import _seed
        text, _ = self.run_task(Place("/bin/sh"), ["-c", _seed.script(), "sh", *words], variables)
        if found := re.search(r"^pvm-seed (.*)", text, re.M):
            return found[1]
        lines = [line for line in text.splitlines() if not re.match(r"\d|$", line)]  # not dd's
        cause, remedy = "; ".join(lines[-5:]) or "it was interrupted", "repair that"
        if found := re.search(r"version .(GLIBC_[\w.]+). not found", text):
            cause, remedy = f"it lacks {found[1]}", "make your venv with a Python of uv or conda"
        raise Unfit(f"{self._host} has no Python {_launch.PYTHON}, and cannot take this "
                    f"environment's ({cause}); {remedy}, or install {_launch.PYTHON_NAME} there",
                    "spawn")

    def _describe(self, archive: "Archive") -> tuple[str, str, str]:
        return (json.dumps([_core.places(), self._full]), archive.digest(self._require_wanted),
                str(archive.size))

    def _announce(self, archive: "Archive", part: str = "") -> None:
        log.log(logging.WARNING if archive.size > TOLD_BYTES else logging.INFO,
                "sending %s (%d MB)%s to %s, which keeps it", archive.title,
                archive.size // 10**6 + 1, part, self._host)

    def _pieces(self, archive: "Archive") -> Iterator[bytes]:
        self._announce(archive)
        yield from archive.pieces()

    def _require_wanted(self) -> None:
        if not self._is_wanted():
            raise errors.Error(f"the copy to {self._host} was given up", "spawn")

    def run_task(self, place: Place, words: list[str], variables: Iterable[bytes] = (),
                 pieces: Iterable[bytes] = ()) -> tuple[str, bool]:
        """Returns the task's output, and whether the task has got one of the `pieces`."""
        self._require_wanted()
        channel, tid = p.Channel(), 0
        try:
            tid, = place.spawn(channel, words, self._host, 1, variables, lib.PvmMppFront)
            channel.watch(tid)
            return self._serve_task(channel, tid, iter(pieces))
        except BaseException:
            with suppress(errors.Error):
                channel.check()
                if tid:
                    lib.kill(tid)
            raise
        finally:
            with suppress(errors.Error):
                channel.close()

    def _serve_task(self, channel: p.Channel, tid: int,
                    pieces: Iterator[bytes]) -> tuple[str, bool]:
        starts, has_begun = Starts(), False
        while True:
            self._require_wanted()
            for message in channel.receive(timeout=POLL_S, limit=1):
                if message.tag == p.OUTPUT:
                    starts.read(message._mid)
                elif message.tag == p.TASK_END:
                    starts.note_end(tid)
                elif piece := next(pieces, None):
                    has_begun = True
                    channel.send(tid, p.SHIPMENT, piece)
            for _, text in starts.over():
                return text, has_begun

    def _run(self, archive: "Archive", words: list[str], variables: Iterable[bytes] = ()) -> str:
        """Returns the folder that the task has named by _cache.report()."""
        text, has_begun = self.run_task(self.python, words, variables, self._pieces(archive))
        if found := re.search(r"^pvm-shipment (.*)", text, re.M):
            folder, problem, full = json.loads(found[1])
            self._full |= full
            if problem:
                raise Unfit(f"{self._host} {problem}", "spawn")
            return str(folder)
        if not (has_begun or self.python.python):
            raise NoPython(_explain_command(self._host, self.python.command, text), "spawn")
        if has_begun or not text.strip():
            raise errors.Error(f"sending {archive.title} to {self._host} was interrupted; "
                               "try again, and see `pvm ps -e`", "spawn")
        raise NoPython(_launch.explain_failure(self._host, text), "spawn")


def _explain_command(host: str, command: str, output: str) -> str:
    found = re.search(r"^pvm-other-python (\S+)$", output, re.M)
    last_line = output.strip().rpartition("\n")[2] or "no output"
    cause = f"is Python {found[1]}" if found else f"fails ({last_line})"
    return (f"python={command!r} of {host} {cause}; name a command that runs Python "
            f"{_launch.PYTHON}, passes on its arguments and variables, and sees your home there")


# ---- on the host ----

def _ask_for_pieces() -> Iterator[bytes]:
    channel, parent = p.Channel(lib.getcontext()), lib.parent()
    channel.watch(parent)
    for _ in range(PIECES_AHEAD):
        channel.send(parent, p.WANT_SHIPMENT)
    while messages := channel.receive(limit=1):
        if messages[0].tag != p.SHIPMENT:
            break
        channel.send(parent, p.WANT_SHIPMENT)
        yield messages[0].obj


def _look(text: str) -> str:
    from ._archive import Mark
    mark = Mark(*json.loads(text))
    is_venv = os.path.exists(mark.prefix + "/pyvenv.cfg")  # it may lead to another version here
    has_python = not is_venv or _folder.is_same(mark.prefix + "/bin/python", sys.executable)
    return mark.prefix if has_python and mark.is_here() else ""


def _enrol() -> str:
    from . import _cache
    try:
        lib.mytid()
    except errors.NoDaemon:
        raise _cache.Unfit("has a python= that hides its daemon; bind the directory "
                           f"{os.getenv('PVMSOCK', '').rsplit('/', 3)[0]} into the container"
                           ) from None
    return ""


def _obtain(where: str, digest: str, size: str, *more: str) -> str:
    from . import _cache
    wanted = _cache.Wanted(where, digest, int(size), *more)
    if not wanted.is_there:
        wanted.store(_ask_for_pieces())
    return wanted.folder


def _take(mirror: str, where: str, digest: str, size: str, *more: str) -> str:
    """Without a `mirror` it only looks for the archive."""
    from . import _cache
    wanted = _cache.Wanted(where, digest, int(size), *more)
    return wanted.folder if wanted.is_there or (mirror and wanted.store_from(mirror)) else ""


def main(verb: str, *arguments: str) -> None:
    if verb == "exit":
        return
    from . import _cache
    verbs: dict[str, Callable[..., str]] = {"look": _look, "enrol": _enrol, "obtain": _obtain,
                                            "take": _take}
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that it removes its draft
    _cache.report(lambda: verbs[verb](*arguments))
