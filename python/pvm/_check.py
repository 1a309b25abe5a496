# SPDX-License-Identifier: BSD-3-Clause
"""python -m pvm check: adds the hosts to a private virtual machine, and starts Python there as an
executor would. On a cluster it tries the login host, so it waits for no node."""
import json
import os
import re
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from importlib.util import find_spec

from . import _core, errors, lib, machine
from ._base import _launch, _lifetime, _session
from ._deploy import _cache, _hostfile
from ._deploy._archive import Environment
from ._deploy._installer import Installer, NoPython

Finding = tuple[str, str]  # a step's outcome, and its line

OK, NOTE, FAILED = "ok", "note", "FAILED"  # a note is a difference that stops no pool
HOSTS_AT_ONCE_MAX = 16


def _version(package: str) -> str:
    from importlib import metadata
    try:
        return f"{package} {metadata.version(package)}"
    except metadata.PackageNotFoundError:
        return f"no {package}"


def _probe(host: str, size: int) -> tuple[dict[str, str], str]:
    """The facts of main(), and the folder of the package if the host needs the client's."""
    installer = Installer()
    while True:
        place = installer.provide(host)
        text = installer.run(host, place, _launch.python_arguments(
            "pvm._check", _launch.DIALECT, str(size), home=place.home))
        if found := re.search(r"^pvm-check (.*)", text, re.M):
            return json.loads(found[1]), str(place.home) if installer.lacks_package(host) else ""
        if not installer.note_failure(host, text):
            raise errors.Error(_launch.explain_failure(host, text), "spawn")


def _compare_numpy(host: str, there: str, remedy: str) -> Iterator[Finding]:
    if (own := _version("numpy")) not in (there, "no numpy"):
        yield NOTE, (f"{host} has {there}, this has {own}; if calls need it, install the same "
                     f"there, or {remedy}")


def _try_python(host: str) -> Iterator[Finding]:
    facts, home = _probe(host, 0)
    if home:
        yield OK, f"{host}: Python {_launch.PYTHON}; pvm and cloudpickle were sent to {home}"
        yield from _compare_numpy(host, facts["numpy"], "send your environment by ship=True")
        return
    yield OK, f"{host}: Python {_launch.PYTHON}, pvm {_launch.VERSION}"
    there = f"{facts['cloudpickle']} and {facts['numpy']}"
    here = f"{_version('cloudpickle')} and {_version('numpy')}"
    yield ((OK, f"{host}: {here}") if there == here else
           (NOTE, f"{host} has {there}, this has {here}; install the same there if calls need it"))


def _try_shipping(host: str, environment: Environment) -> Iterator[Finding]:
    """Sends no environment. A venv travels without the system's packages."""
    load = f"pvm and {environment.title} ({environment.size // 10**6 + 1:,} MB) will be sent"
    (installer := Installer(environment)).check_processor(host)
    try:
        facts, _ = _probe(host, environment.size)
    except NoPython:
        if _launch.python_option(host):
            raise
        installer.try_interpreter(host)
        facts = {"numpy": "no numpy"}
        yield OK, f"{host}: {load}, with the interpreter"
    else:
        yield ((OK, f"{host}: Python {_launch.PYTHON}; {load} to {facts['folder']}")
               if "folder" in facts else (FAILED, f"{host} {facts['problem']}"))
    if (spec := find_spec("numpy")) and not str(spec.origin).startswith(sys.prefix + "/"):
        yield from _compare_numpy(host, facts["numpy"],
                                  "into the environment itself, since ship=True sends only that")


def _steps(wanted: _hostfile.Wanted, environment: Environment | None) -> Iterator[Finding]:
    try:
        added, table = machine.add_hosts(wanted.line), machine.hosts()
        # A name that adds no host, and is not in the table, means this computer.
        name = machine.meaning_of(wanted).name
        host = [*added, *(row for row in table if row.name == name), *table][0]
        yield OK, f"{wanted.name}: ssh"
        yield OK, f"{wanted.name}: pvmd {_session.inquire('host', host.tid)[0]['version']}"
        yield from _try_shipping(host.name, environment) if environment else _try_python(host.name)
    except errors.Error as error:
        yield FAILED, str(error)


def check_hosts(names: list[str], ships: bool = False) -> int:
    """Tries the hosts side by side, and prints the findings in their order."""
    hosts: dict[str, _hostfile.Wanted] = {}
    for wanted in _hostfile.read(names):
        hosts.setdefault(wanted.line, wanted)
    if not hosts:
        raise errors.BadParam(f"{names[0]} names no host; write one on each line")
    environment, has_failed = Environment() if ships else None, False
    for name in "PVMSOCK", "PVMEPID":
        os.environ.pop(name, None)
    os.environ.update(PVM_VMID="check-" + os.urandom(4).hex())
    _lifetime.hold()
    with ThreadPoolExecutor(HOSTS_AT_ONCE_MAX) as threads:
        try:
            for findings in threads.map(lambda host: [*_steps(host, environment)], hosts.values()):
                for outcome, line in findings:
                    print(f"{outcome:6}", line, flush=True)
                    has_failed |= outcome == FAILED
        finally:
            threads.shutdown(wait=False, cancel_futures=True)
            _lifetime.release()  # the halt ends the waits of the threads
    return 1 if has_failed else 0


def main(version: str, size: str) -> None:
    """Runs on the host."""
    _launch.require_version(version)
    lib.mytid()
    facts = {name: _version(name) for name in ("cloudpickle", "numpy")}
    try:
        if int(size):
            facts["folder"] = _cache.choose(_cache.places(_core.places()), int(size))
    except _cache.Unfit as unfit:
        facts["problem"] = str(unfit)
    print("pvm-check", json.dumps(facts))
