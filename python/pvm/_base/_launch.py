# SPDX-License-Identifier: BSD-3-Clause
"""Spawns programs and Python processes, and routes their output."""
import os
import re
import sys
from array import array
from collections.abc import Sequence
from contextlib import suppress
from encodings.utf_8 import IncrementalDecoder
from typing import NamedTuple

from .. import _core, errors, lib
from . import _accounts, _folder, _session
from ._locks import Lock

VERSION = "5.0.0"
REVISION = 10  # of _protocol.py; the first one does not name itself
DIALECT = f"{VERSION}+r{REVISION}"  # a worker or a leader must have the client's
PYTHON = "%d.%d" % sys.version_info[:2]
PYTHON_NAME = f"python{PYTHON}{sys.abiflags}"

# Any Python can run this far. It prefers this copy of the package, if the host sees it. Opening
# the folders that lead to the client's folder and to a script makes NFS look for new names.
# A task that the folder service has placed stays there.
# If the package or the version is missing, the client looks for it and tries again. So that start
# ends with status 0, or `pvm why` would list a failed task. Only a script, run by main(), is not
# tried again. A host's own package counts as missing if it was built for another libpvm3.
_BOOTSTRAP = """import os, sys
_, module, folder, home, wanted = sys.argv[:5]
del sys.argv[:5]
if wanted not in ("", "%d.%d" % sys.version_info[:2]):
    print("pvm-other-python %d.%d" % sys.version_info[:2])
    sys.exit()
paths = [folder] + [word for word in sys.argv[:1] if word[:1] == "/"]
if "PVMFOLDERHERE" in os.environ:
    folder, paths = "", []
for path in paths:
    for resolve in str, os.path.realpath:
        names = resolve(path).split("/")
        for count in range(len(names)):
            try:
                os.close(os.open("/".join(names[:count + 1]) + "/", os.O_DIRECTORY))
            except OSError:
                pass
if os.access(folder, os.X_OK):
    os.chdir(folder)
sys.path[:] = [home] + [entry for entry in sys.path if entry]
try:
    __import__("pvm")
    del sys.path[0]
    main = __import__(module, fromlist=["main"]).main
except ImportError as error:
    if "undefined symbol" in str(error.__cause__) and not os.path.isdir(home + "/pvm"):
        error = ImportError("No module named 'pvm' for this PVM; run pip install again")
    if module == "pvm._base._launch" or not str(error).startswith("No module named 'pvm"):
        raise error
    print(error)
else:
    main(*sys.argv)
"""

SCRIPT_VARIABLE = b"PVM_SCRIPT"  # its text, for a host that lacks the file or has another
CONDA_VARIABLE = b"PVM_BROUGHT_CONDA"  # for a worker in a shipped environment, its folder
_COMMAND = os.path.basename(os.path.realpath(sys.executable))
_ABSENT = os.devnull + "/python"
_OUTPUT_OPTIONS = lib.PvmOutputTid, lib.PvmOutputContext, lib.PvmOutputCode
_options_lock = Lock()  # the options hold for all threads
os.register_at_fork(after_in_child=lambda: globals().update(_options_lock=Lock()))

Sink = tuple[int, int]  # context and tag of the messages that bring a task's output


def current_folder() -> str:
    try:
        return os.getcwd()
    except OSError:
        return ""


def home() -> str:
    return os.path.abspath(__file__).rsplit(os.sep, 3)[0]


def own_program(name: str) -> str:
    """Its path in the installation of the loaded library, or empty."""
    folder = os.path.dirname(os.path.realpath(_core.library_path()))
    paths = (os.path.normpath(f"{folder}/{place}/{name}") for place in ("../bin", "../../bin"))
    return next(filter(os.path.isfile, paths), "")


def has_travelled(folder: str) -> bool:
    return os.path.exists(folder + "/.pvm-digest")


def _is_safe_elsewhere(folder: str) -> bool:
    """An archive outside of the home has a path that another user may own on another host."""
    return "/.cache/pvm/" in folder or not has_travelled(folder)


def _home_elsewhere() -> str:
    return home() if _is_safe_elsewhere(home()) else _ABSENT


def interpreter() -> str:
    """This one, as spawn() may try it on any host."""
    return sys.executable if _is_safe_elsewhere(sys.prefix) else _ABSENT


def python_option(host: str) -> str:
    """The command of its python=, or empty. Asks the host."""
    for row in _session.host_table():
        if row.hi_name == host:
            with suppress(errors.Error):  # the host has left
                return str(_session.inquire("host", row.hi_tid)[0].get("python", ""))
    return ""


def python_arguments(module: str, *args: str, python: str = PYTHON, folder: str | None = None,
                     home: str | None = None) -> list[str]:
    """The arguments with which an interpreter calls main(*args) of `module`.

    `home` is the host's folder with the package, if that has travelled.
    """
    return ["-c", _BOOTSTRAP, module, current_folder() if folder is None else folder,
            home or _home_elsewhere(), python, *args]


def with_own_home(command: list[str]) -> list[str]:
    """Has a command of python_arguments() use this copy of the package, whatever its path."""
    place = command.index(_BOOTSTRAP) + 3
    return [*command[:place], home(), *command[place + 1:]]


def _spawn_some(program: str, args: Sequence[str], host: str | None, count: int, sink: Sink | None,
                variables: list[bytes] | None, flags: int, demand: int,
                command: str | None) -> tuple[list[int], errors.Error | None]:
    tids = array("i", [0] * count)
    with _options_lock:
        values = (lib.mytid(), *sink) if sink else ()
        previous = [lib.setopt(*pair) for pair in zip(_OUTPUT_OPTIONS, values)]
        try:
            words = program, list(args), flags | (lib.PvmTaskHost if host else 0), host, count, tids
            started = (_core.calls["spawn_with"](*words, variables or [], command, demand)
                       if variables or command or demand else lib.spawn(*words))
            reason = lib.reason().strip()
        finally:
            for pair in zip(_OUTPUT_OPTIONS, previous):
                lib.setopt(*pair)
    reason = reason or f"{program} did not start on {host or 'a host'}: error {tids[-1]}"
    error = errors.from_code(reason, "spawn", tids[-1]) if started < count else None
    return list(tids[:started]), error


def spawn(program: str, args: Sequence[str], host: str | None = None, count: int = 1,
          sink: Sink | None = None, variables: list[bytes] | None = None,
          flags: int = 0, demand: int = 0) -> list[int]:
    """Starts all tasks or none. A host that lacks this interpreter uses python3 of its PATH. In
    place of the system's interpreter, a host with setup= takes its first one of that version."""
    is_systems = program == sys.executable and os.path.dirname(program) in ("/usr/bin", "/bin")
    tids, error = _spawn_some(program, args, host, count, sink, variables, flags, demand,
                              _COMMAND if is_systems else None)
    if program in (sys.executable, _ABSENT) and isinstance(error, errors.NoProgram):
        more, error = _spawn_some("/usr/bin/env", ["python3", *args], host, count - len(tids), sink,
                                  variables, flags, demand, None)
        tids += more
    if error:
        for tid in tids:
            lib.kill(tid)
        raise error
    return tids


class Taken(NamedTuple):
    """Slurm has taken the node of a task: src/compute/pool/taken.h."""

    cause: int = 0
    is_first: bool = False
    text: str = ""


def _unpack_taken() -> Taken:
    """Reads the rest of a TO_EOF: src/common/base/owner.h."""
    lib.upkint(words := array("i", [0] * 7))
    *_, cause, _is_warning, is_first, length = words
    lib.upkbyte(text := bytearray(length))
    return Taken(cause, bool(is_first), text.rstrip(b"\0").decode(errors="replace"))


class Output:
    """Decodes the output of tasks, whose messages may end inside a character. Other bytes become
    surrogates, as in the names of files."""

    def __init__(self) -> None:
        self._decoders: dict[int, IncrementalDecoder] = {}
        self.taken: dict[int, Taken] = {}  # by task, from the end of its output

    def read(self, mid: int) -> tuple[int, str, bool]:
        """The task, the text, and whether its output ends here."""
        with _session.reading(mid):
            lib.upkint(head := array("i", [0, 0]))
            tid, length = head  # a negative length announces the task, and 0 is the end
            lib.upkbyte(data := bytearray(max(length, 0)))
            if not length:
                with suppress(errors.Error):  # mostly nothing follows
                    self.taken[tid] = _unpack_taken()
        decoder = self._decoders.pop(tid, None) or IncrementalDecoder("surrogateescape")
        if length:
            self._decoders[tid] = decoder
        return tid, decoder.decode(data, final=not length), not length


def require_version(version: str) -> None:
    """Ends as if the package were missing, so that a client of any release sends its own."""
    if version != DIALECT:
        print(f"No module named 'pvm' of {version}\nthis is pvm {DIALECT}")
        sys.exit()


def _released_dialect(output: str) -> str | None:
    """Reads the sentence with which require_version() of any release refuses a client."""
    found = re.search(r"this is pvm (\S+)", output)
    return found[1] if found else None


def lacks_package(output: str) -> bool:
    """A package of another release is as good as none."""
    return "No module named 'pvm" in output or _released_dialect(output) is not None


def lacks_python(output: str) -> bool:
    return bool(re.search(r"^pvm-other-python |env: .*python3", output, re.M))


def explain_failure(host: str, output: str) -> str:
    """Why a Python process on `host` ended at its start, judging by its output."""
    remedy = f"install it there or leave {host} out"
    ways = (f"give ship=True in a venv or conda environment, install {PYTHON_NAME} there, or name "
            "its command by the host option python=; `pvm check` shows whether it can use yours")
    if found := re.search(r"^pvm-other-python (\S+)$", output, re.M):
        return f"{host} has Python {found[1]}, this is {PYTHON}; {ways}"
    if dialect := _released_dialect(output):
        return f"{host} has pvm {dialect}, this is {DIALECT}; {remedy}"
    if found := re.search(r"version .(GLIBC_[\w.]+). not found", output):
        return (f"{host} has an older C library, which lacks {found[1]}; install the Python "
                f"package pvm there or leave {host} out")
    if re.search(r"Error (relocating|loading shared library) .*/pvm/", output):
        return (f"the Python of {host} uses the C library musl, which cannot load this build of "
                f"pvm; install the Python package pvm there from its source, or leave {host} out")
    if lacks_package(output):
        return f"{host} lacks the Python package pvm; {remedy}"
    if lacks_python(output):
        return f"{host} has neither {sys.executable} nor a python3; {ways}"
    last_line = output.strip().rpartition("\n")[2]
    return f"Python ends at its start on {host}: {last_line or 'see `pvm ps -e`'}"


def _enter_folder(folders: str) -> None:
    import json
    current, *names = json.loads(folders)
    _folder.adopt(names)
    _folder.enter(current)


def main(script: str, *args: str) -> None:
    """Runs a script that pvm.spawn() has started."""
    import runpy
    source = os.environb.pop(SCRIPT_VARIABLE, None)
    sys.stdout = open(1, "w", buffering=1, encoding="utf-8", closefd=False)
    if folders := os.environ.pop(_folder.SCRIPTS, ""):
        _enter_folder(folders)
        script = _folder.into_copy(script)
    _accounts.guard()
    sys.path.insert(0, os.path.dirname(script))
    if source is None:
        if _accounts.is_foreign(script):
            sys.exit(_accounts.explain(script))
        runpy.run_path(script, run_name="__main__")
        return
    import linecache
    from importlib.util import decode_source
    linecache.cache[script] = len(source), None, decode_source(source).splitlines(True), script
    module = sys.modules["__main__"] = type(sys)("__main__")
    module.__file__ = sys.argv[0] = script
    exec(compile(source, script, "exec"), vars(module))
