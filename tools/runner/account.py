# SPDX-License-Identifier: BSD-3-Clause
"""Gives a test an ordinary user's account when root has started the check.

Root is exempt from limits that users meet, such as that of descriptors in flight. The kernel counts
those for each user, so each test that runs has an account of its own. The account exists only in
the test's mount namespace, which also opens the way to a tree below /root. Without namespaces all
tests share the user nobody, or stay root's if that user cannot read the tree."""
import contextlib
import ctypes
import os
import pathlib
import pwd
import resource
import shutil
import socket
import stat
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass

DESCRIPTORS = 1024
UMASK = 0o022
NAME = "pvmtest"
UIDS = range(61184, 65520)  # no account of /etc/passwd is made in this range
NOBODY = 65534
CLONE_NEWNS = 0x20000
MS_BIND, MS_REC, MS_SLAVE = 0x1000, 0x4000, 0x80000
OF_THE_CALLER = "XDG_", "SUDO_", "SSH_", "DBUS_", "TMPDIR", "MAIL"


@dataclass(frozen=True)
class Account:
    uid: int  # and gid
    home: pathlib.Path

    def environment(self, callers: dict[str, str]) -> dict[str, str]:
        name = pwd.getpwuid(self.uid).pw_name
        path = [folder for folder in callers.get("PATH", os.defpath).split(":")
                if os.path.isdir(folder) and not closed_folder(pathlib.Path(folder))]
        kept = {key: value for key, value in callers.items() if not key.startswith(OF_THE_CALLER)}
        return dict(kept, HOME=str(self.home), USER=name, LOGNAME=name, PATH=":".join(path),
                    PVM_TEST_UID=str(self.uid), GIT_CONFIG_COUNT="1",
                    GIT_CONFIG_KEY_0="safe.directory", GIT_CONFIG_VALUE_0="*")

    def become(self) -> None:
        os.setgroups([])
        os.setgid(self.uid)
        os.setuid(self.uid)


def take_usual_limits() -> None:
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    limit = DESCRIPTORS if hard == resource.RLIM_INFINITY else min(hard, DESCRIPTORS)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    os.umask(UMASK)


def closed_folder(path: pathlib.Path) -> pathlib.Path | None:
    """The first folder on the way to |path| that other users cannot enter."""
    path = path.resolve()
    return next((folder for folder in [*reversed(path.parents), path]
                 if not folder.stat().st_mode & stat.S_IXOTH), None)


def give(path: pathlib.Path, uid: int, gid: int) -> None:
    """chown -R"""
    for each in path, *(path.rglob("*") if path.is_dir() else []):
        os.chown(each, uid, gid, follow_symlinks=False)


@contextlib.contextmanager
def lent(paths: list[pathlib.Path], user: Account | None) -> Iterator[None]:
    """|paths| belong to |user| meanwhile, and then to the owner of the folder above them."""
    if not user:
        yield
        return
    for path in paths:
        give(path, user.uid, user.uid)
    try:
        yield
    finally:
        for path in paths:
            give(path, path.parent.stat().st_uid, path.parent.stat().st_gid)


def call(function: str, *arguments: object) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), function)(*arguments):
        raise OSError(ctypes.get_errno(), f"{function}: {os.strerror(ctypes.get_errno())}")


def mount(source: object, target: object, flags: int, kind: bytes | None = None) -> None:
    call("mount", os.fsencode(str(source)), os.fsencode(str(target)), kind, ctypes.c_ulong(flags),
         kind and b"mode=755")


def open_ways(trees: list[pathlib.Path]) -> None:
    """Covers each closed folder above |trees| with an open one that holds only them."""
    hidden = {tree: closed for tree in sorted(trees) if (closed := closed_folder(tree.parent))}
    handles = {tree: os.open(tree, os.O_RDONLY) for tree in hidden}
    for closed in set(hidden.values()):
        mount("tmpfs", closed, 0, b"tmpfs")
    for tree, handle in handles.items():
        if not tree.exists():
            tree.mkdir(parents=True)
            mount(f"/proc/self/fd/{handle}", tree, MS_BIND | MS_REC)
        os.close(handle)


def free_uid(stack: contextlib.ExitStack) -> int:
    """An abstract socket reserves the number against other tests, also those of other checks."""
    for uid in UIDS:
        with contextlib.suppress(OSError):
            stack.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0{NAME}-{uid}")
            try:
                pwd.getpwuid(uid)
            except KeyError:
                return uid
    raise OSError("no free user id")


def lend_fuse(folder: pathlib.Path, uid: int) -> None:
    """Distributions open /dev/fuse to all users by udev, which a minimal system lacks."""
    with contextlib.suppress(OSError):
        os.mknod(folder / "fuse", stat.S_IFCHR | 0o600, os.stat("/dev/fuse").st_rdev)
        os.chown(folder / "fuse", uid, uid)
        os.close(os.open(folder / "fuse", os.O_RDWR))
        mount(folder / "fuse", "/dev/fuse", MS_BIND)


def make_user(stack: contextlib.ExitStack, folder: pathlib.Path, trees: list[pathlib.Path]) -> int:
    call("unshare", CLONE_NEWNS)
    mount("none", "/", MS_REC | MS_SLAVE)
    uid = free_uid(stack)
    for name, line in (("passwd", f"{NAME}:*:{uid}:{uid}::{folder}/home:/bin/bash"),
                       ("group", f"{NAME}:x:{uid}:")):
        lines = pathlib.Path("/etc", name).read_text().splitlines()
        others = [other for other in lines if not other.startswith(NAME + ":")]
        (folder / name).write_text("\n".join([*others, line, ""]))
        mount(folder / name, f"/etc/{name}", MS_BIND)
    lend_fuse(folder, uid)
    open_ways(trees)
    return pwd.getpwuid(uid).pw_uid


@contextlib.contextmanager
def ordinary(trees: list[pathlib.Path]) -> Iterator[Account | None]:
    """An account that can read |trees|, or None if the caller must run the test itself. The calling
    process stays in the new namespace."""
    if os.geteuid() != 0 or sys.platform != "linux":
        yield None
        return
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="pvm-user-", dir="/var/tmp"))
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        folder.chmod(0o755)
        (folder / "home").mkdir(0o700)
        try:
            uid = make_user(stack, folder, trees)
        except (OSError, KeyError):
            uid = NOBODY
        try:
            give(folder / "home", pwd.getpwuid(uid).pw_uid, uid)
            is_usable = not any(map(closed_folder, trees))
        except (OSError, KeyError):  # a user namespace that maps root alone
            is_usable = False
        yield Account(uid, folder / "home") if is_usable else None
