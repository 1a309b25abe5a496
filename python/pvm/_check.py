# SPDX-License-Identifier: BSD-3-Clause
"""python -m pvm check: tries on each host what an executor needs there. It starts no daemon."""
import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from importlib.util import find_spec
from queue import SimpleQueue

from . import _core, errors, machine as _machine
from ._base import _launch, _session
from ._deploy import _archive, _cache

Finding = tuple[bool, str]  # whether a step has passed, and the line or the output

LIMIT_S = 30
# Workers get their PATH from the daemon, which reads this file.
_PROFILE = 'found=$(. "$HOME/.pvmprofile" </dev/null >/dev/null 2>&1; echo "$PATH"); ' \
           'PATH=${found:-$PATH}; '
# Prints what _cache.py makes of the host: its kind, why it has no folder, and the folder.
_SURVEY = """
try:
    print(json.dumps([kind(), "", choose(places(json.loads(sys.argv[1])), int(sys.argv[2]))]))
except Unfit as unfit:
    print(json.dumps([kind(), str(unfit), ""]))
"""
# Prints the process that holds the lock of a virtual machine's host (src/common/os/dir.h).
_OWNER = """
folder = f"{os.environ.get('PVM_TMP') or '/tmp'}/pvm-{os.geteuid()}"
with open("/".join([folder, *sys.argv[1:], "lock"]), "r+") as lock:
    try:
        fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        print("pvm-owner", lock.read().strip())
"""


def _ssh(host: str, command: str, text: str = "") -> Finding:
    """Logs in as a daemon would (src/common/os/starter_ssh.h). `text` is the command's input."""
    found = re.fullmatch(r"(?:(.+)@)?([^-].*?)(?::(\d+))?", host)
    if not found:
        return False, "Could not resolve"
    (login, name, port), variables = found.groups(), dict(os.environ)
    rsh = _core.setting("PVM_RSH") or "ssh -o BatchMode=yes -o ConnectTimeout=10"
    words = _core.calls["ssh_argv"](name, login, port, command, rsh)
    if os.path.basename(words[0]) == "ssh" and "batchmode=no" not in rsh.lower():
        variables.update(SSH_ASKPASS=_own_daemon(), SSH_ASKPASS_REQUIRE="force")
    try:
        run = subprocess.run(["sh", "-c", command] if name == "local" else words,
                             input=text, stdout=subprocess.PIPE, errors="replace",
                             stderr=subprocess.STDOUT, timeout=LIMIT_S, env=variables)
    except subprocess.TimeoutExpired:
        return False, f"no answer within {LIMIT_S} s"
    except OSError as error:
        return False, f"{words[0]}: {error.strerror}"
    return run.returncode == 0, run.stdout.strip()


def _same_or(path: str, fallback: str, *args: str) -> str:
    """A command that prefers the same path as here, as daemons and executors do."""
    profile = _PROFILE if fallback == "python3" else ""
    script = f'test -x "$0" && exec "$0" "$@"; {profile}exec env {fallback} "$@"'
    return shlex.join(["sh", "-c", script, path, *args])


def _ask_cache(host: str, code: str, *args: str) -> Finding:
    """Runs `code` behind the text of _cache.py."""
    with open(_cache.__file__, encoding="utf-8") as file:
        text = f"__name__ = ''\n{file.read()}{code}"
    return _ssh(host, _same_or(sys.executable, "python3", "-P", "-", *args), text)


def _own_daemon() -> str:
    return _launch.own_program("pvmd") or "pvmd"


def _lacking_version(host: str, files: bytes) -> str:
    """The version of glibc that `files` need, if the host's is older or no glibc."""
    def numbers(text: str) -> list[int]:
        return list(map(int, text.split(".")))

    versions = (version.decode() for version in re.findall(rb"\0GLIBC_(\d+\.\d+)", files))
    needed = max(versions, key=numbers, default="")
    found = re.search(r"^glibc (\d+\.\d+)", _ssh(host, "getconf GNU_LIBC_VERSION")[1], re.M)
    return "" if not needed or found and numbers(found[1]) >= numbers(needed) else needed


def _copied_daemon(host: str) -> Finding:
    """For a host without a daemon."""
    daemon, machine = _own_daemon(), _ssh(host, "uname -sm")[1].rpartition("\n")[2]
    remedy = (f"install PVM there, with its pvmd as {_core.setting('PVM_DPATH') or daemon} or in "
              "the PATH that ssh gives")
    is_forbidden = _core.setting("PVM_COPY") == "off"
    if _core.setting("PVM_DPATH") or is_forbidden:
        return False, f"{host}: no pvmd of this PVM; {remedy}"
    processor = machine.removeprefix("Linux ")
    bundle = subprocess.run(["env", daemon, "-bundle", processor], capture_output=True).stdout
    if not bundle:
        return False, f"{host}: no pvmd, and this installation has none for a {machine}; {remedy}"
    is_static = os.path.exists(f"{os.path.dirname(daemon)}/../lib/pvm3/agent/pvmd-{processor}")
    if not is_static and (version := _lacking_version(host, bundle)):
        return False, f"{host}: no pvmd, and this installation's needs glibc {version}; {remedy}"
    return True, f"{host}: pvmd will be copied"


def _seeded(host: str, environment: _archive.Environment) -> Finding:
    """For a host without the right Python, and a conda environment."""
    from ._deploy._seed import TOOLS
    own = f"{os.uname().sysname} {os.uname().machine}"
    if (machine := _ssh(host, "uname -sm")[1].rpartition("\n")[2]) != own:
        return False, f"{host} is a {machine}, and this environment is for {own}; make one there"
    for tool in TOOLS:
        if not _ssh(host, shlex.join(["sh", "-c", "command -v " + tool]))[0]:
            return False, f"{host} has neither Python {_launch.PYTHON} nor {tool}; install one"
    return True, f"{host}: {_load(environment)} will be sent, with the interpreter"


def _load(environment: _archive.Environment | None) -> str:
    return (f"pvm and {environment.title} ({environment.size // 10**6 + 1:,} MB)" if environment
            else "pvm and cloudpickle")


def _sent_package(host: str, environment: _archive.Environment | None) -> Finding:
    """For a host with the right Python."""
    works, text = _ask_cache(host, _SURVEY, json.dumps(_core.places()),
                             str((environment or _archive.package([])).size))
    if not works:
        return False, _launch.explain_failure(host, text)
    kind, problem, folder = json.loads(text.rpartition("\n")[2])
    remedy = "install the Python package pvm there"
    binaries = b"".join(entry.source for entry in _archive.binaries()
                        if isinstance(entry.source, bytes))
    if kind != _cache.kind():
        return False, f"{host} is a {kind}, and this package is for {_cache.kind()}; {remedy}"
    if version := _lacking_version(host, binaries):
        return False, f"{host} lacks glibc {version}, which this package needs; {remedy}"
    if problem:
        return False, f"{host} {problem}"
    return True, f"{host}: Python {_launch.PYTHON}; {_load(environment)} will be sent to {folder}"


def _missing_packages(host: str, environment: _archive.Environment | None) -> Iterator[Finding]:
    """For a host that gets the package. A venv travels without the system's packages."""
    spec, remedy = find_spec("numpy"), "send your environment by ship=True"
    if environment:
        if not spec or str(spec.origin).startswith(sys.prefix + "/"):
            return
        remedy = "into the environment itself, since ship=True sends only that"
    there = _ssh(host, _same_or(sys.executable, "python3", "-c", "from importlib import metadata; "
                                "print(metadata.version('numpy'))"))
    version, own = f"numpy {there[1].split()[-1]}" if there[0] else "no numpy", _version("numpy")
    if own not in (version, "no numpy"):
        yield False, (f"{host} has {version}, this has {own}; if calls need it, install the same "
                      f"there, or {remedy}")


def _other_machine(host: str, members: set[str]) -> Iterator[Finding]:
    """A daemon of another virtual machine may have the name that a new one would take."""
    name = re.sub(r"^([^:]+):\d+$", r"\1", host.rpartition("@")[2])
    if name in members or name == "local":
        return
    text = _ask_cache(host, _OWNER, _core.setting("PVM_VMID") or "default", name)[1]
    if found := re.search(r"^pvm-owner (\d+)$", text, re.M):
        yield True, (f"{host} is in another virtual machine (process {found[1]}); an executor "
                     "replaces that if it was left without work, and else starts beside it")


def _members() -> set[str]:
    """The hosts of the virtual machine that an executor would join."""
    try:
        return {host.hi_name for host in _session.host_table()}
    except errors.NoDaemon:
        return set()


def _steps(host: str, environment: _archive.Environment | None,
           members: set[str]) -> Iterator[Finding]:
    works, text = _ssh(host, "true")
    if not works:
        words = text.rpartition("\n")[2].rpartition(": ")[2].rstrip(".")
        yield False, (_machine.explain_unknown(host) if "Could not resolve" in text
                      else f'{host}: ssh says "{words}"; try: ssh {host} pvmd -t')
        return
    yield True, f"{host}: ssh"
    named = _core.setting("PVM_DPATH")
    query = "-s", "--version"  # without the first, the daemon of PVM 3.4 would start
    text = _ssh(host, " ".join([named, *query]) if named
                else _same_or(_own_daemon(), "pvmd", *query))[1].rpartition("\n")[2]
    yield (True, f"{host}: {text}") if "compatible with PVM" in text else _copied_daemon(host)
    yield from _other_machine(host, members)
    works, text = _ssh(host, _same_or(sys.executable, "python3",
                                      *_launch.python_arguments("pvm._check", _launch.DIALECT)))
    if _launch.lacks_package(text) or environment and works:
        yield _sent_package(host, environment)
        yield from _missing_packages(host, environment)
        return
    if not works:
        yield (_seeded(host, environment) if environment and not environment.venv else
               (False, _launch.explain_failure(host, text)))
        return
    yield True, f"{host}: Python {_launch.PYTHON}, pvm {_launch.VERSION}"
    there, here = text.rpartition("\n")[2], _versions()
    yield there == here, (f"{host}: {here}" if there == here else
                          f"{host} has {there}, this has {here}; install the same there")


def _version(package: str) -> str:
    from importlib import metadata
    try:
        return f"{package} {metadata.version(package)}"
    except metadata.PackageNotFoundError:
        return f"no {package}"


def _versions() -> str:
    return " and ".join(map(_version, ("cloudpickle", "numpy")))


def _login(line: str) -> str:
    """The login, name and port in a hostfile's line."""
    name, *words = line.split()
    options = dict(word.partition("=")[::2] for word in words)
    login, port = options.get("lo"), options.get("port")
    return (f"{login}@" if login else "") + name + (f":{port}" if port else "")


def check_hosts(names: list[str], ships: bool = False) -> int:
    """Tries the hosts side by side, and prints in their order what is known."""
    def check(host: str, told: SimpleQueue[Finding | None]) -> None:
        try:
            for step in _steps(host, environment, members):
                told.put(step)
        finally:
            told.put(None)

    hosts = list(map(_login, _machine.lines_of(names)))
    if not hosts:
        raise errors.BadParam(f"{names[0]} names no host; write one on each line")
    environment = _archive.Environment() if ships else None
    has_failed, members = False, _members()
    queues: list[SimpleQueue[Finding | None]] = [SimpleQueue() for _ in hosts]
    with ThreadPoolExecutor(16) as threads:
        ends = threads.map(check, hosts, queues)
        for told in queues:
            for works, line in iter(told.get, None):
                print("ok    " if works else "FAILED", line, flush=True)
                has_failed |= not works
            next(ends)
    return 1 if has_failed else 0


def main(version: str) -> None:
    """Runs on the host."""
    _launch.require_version(version)
    print(_versions())
