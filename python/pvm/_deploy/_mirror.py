# SPDX-License-Identifier: BSD-3-Clause
"""Brings the files of an archive into a host's mirror, so that a later version sends only changes.

The folder service (src/common/base/folder_service.h) copies one folder, by the rules for projects.
So it gets a folder with a link to each file, under a name that no rule leaves out, and with a list
of the entries. That folder has the same path each time, by which the host finds its mirror.
"""
import fcntl
import json
import os
import select
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from .. import _core
from .._base import _folder_service
from . import _cache
from ._archive import Archive

POLL_MS = 100
OPTIONS = "--folder-service", "--any-size", "--read-only", ".", "--"


@contextmanager
def _held_folder(archive: Archive) -> Iterator[str]:
    """All senders of this archive share the folder, and the last one removes it."""
    cache = _cache.choose_temporary(_core.places(), 0)
    folder = f"{cache}/{_cache.PRIVATE}{_cache.name_in_mirror(archive.title)}"
    while True:
        with suppress(FileNotFoundError):
            os.makedirs(folder, 0o700, exist_ok=True)
            used = os.open(f"{folder}/{_cache.USED}", os.O_CREAT | os.O_RDWR, 0o600)
            fcntl.flock(used, fcntl.LOCK_SH)
            if os.fstat(used).st_nlink:
                break
            os.close(used)
    try:
        os.makedirs(folder + "/links", 0o700, exist_ok=True)
        yield folder + "/links"
    finally:
        os.close(used)
        _cache.remove_deserted(cache)


def _link_files(archive: Archive, folder: str) -> None:
    descriptor, draft = tempfile.mkstemp(dir=os.path.dirname(folder))
    with open(descriptor, "w", encoding="ascii") as listing:
        print(archive.digest(), file=listing)
        for entry in archive.entries():
            print(json.dumps(entry[:3]), file=listing)
            if isinstance(entry.source, str):
                link = f"{folder}/{_cache.name_in_mirror(entry.path)}"
                with suppress(FileExistsError):
                    os.symlink(entry.source, link)
                    os.utime(link, (1, 1), follow_symlinks=False)  # a new time would be a change
    os.rename(draft, f"{folder}/{_cache.LISTING}")


def _ask_for_copy(service: subprocess.Popen[bytes], host: str, check: Callable[[], None]) -> str:
    """The first answer comes unasked."""
    assert service.stdin and service.stdout
    answers, ready = b"", select.poll()
    ready.register(service.stdout, select.POLLIN)
    with suppress(BrokenPipeError):
        service.stdin.write(os.fsencode(f"prepare {host}\0"))
    while not (b"\0" + answers.partition(b"\0\0")[2]).endswith(b"\0\0"):
        check()
        if ready.poll(POLL_MS):
            if not (more := service.stdout.read(1 << 16)):
                return ""
            answers += more
    return next((text.partition("\x1f")[2] for text in os.fsdecode(answers).split("\0")
                 if text.startswith(_folder_service.HOST)), "")


@contextmanager
def copy_on(host: str, archive: Archive, check: Callable[[], None]) -> Iterator[str]:
    """Gives the host's folder with the files, or "" if the host takes none. An exception of
    `check` ends the transfer."""
    with _held_folder(archive) as folder:
        _link_files(archive, folder)
        with subprocess.Popen([_folder_service.program(), *OPTIONS], cwd=folder,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, bufsize=0) as service:
            try:
                copy = _ask_for_copy(service, host, check)
                yield copy if archive.is_unchanged() else ""
            except BaseException:
                service.kill()
                raise
