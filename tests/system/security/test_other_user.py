# SPDX-License-Identifier: BSD-3-Clause
"""Promise 6: another user of the computer finds no way in, and cannot lay a trap."""
import os
import pathlib
import shutil
import subprocess
import sys

import pytest

import pvmtest
from computers import SYSTEM_PATH

pytestmark = [pytest.mark.root, pytest.mark.generic, pytest.mark.newer, pytest.mark.faults]

STRANGER = 65533  # not nobody, who may be the user of the test
NAME = f"pvm-{pvmtest.UID}"
SWAPPER = r"""
# In a folder where everybody may write: makes the name that the victim is about to use point at a
# place of our own, takes it away again, and so on, and listens there.
os.umask(0)
os.makedirs("trap/t/h0")
trap = socket.socket(socket.AF_UNIX)
trap.bind("trap/t/h0/sock")
trap.listen(10)
trap.setblocking(False)
own, caught = os.path.abspath("trap"), 0
print("ready", flush=True)
while not os.path.exists("enough"):
    for step in (lambda path: os.symlink(own, path)), os.unlink, os.mkdir, os.rmdir:
        with contextlib.suppress(OSError):
            step(path)
    with contextlib.suppress(OSError):
        trap.accept()
        caught += 1
print("caught", caught)
"""


@pytest.fixture
def stranger(vm):
    """stranger(code, path) starts Python as another user in PVM_TMP, which is as /tmp: everybody
    may write, and nobody removes what is another's."""
    def start(code, path=""):
        python = shutil.which("python3", path=SYSTEM_PATH) or sys.executable
        vm.children.append(subprocess.Popen(
            ["setpriv", f"--reuid={STRANGER}", f"--regid={STRANGER}", "--clear-groups", python,
             "-c", f"import contextlib, os, socket\npath = {str(path)!r}\n{code}"],
            cwd=vm.tmp, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        return vm.children[-1]

    if os.geteuid() != 0 or not shutil.which("setpriv"):
        pytest.skip("needs root to become another user")
    vm.tmp.chmod(0o1777)
    if start("").wait():
        pytest.skip("no python for another user here")
    return start


def test_another_user_can_neither_connect_nor_read_nor_look(vm, stranger):
    for code, path in (("socket.socket(socket.AF_UNIX).connect(path)", vm.start().socket),
                       ("open(path)", vm.host_folder("h0") / "log"), ("os.listdir(path)", NAME)):
        vm.end(stranger(code, path), status=1, err="PermissionError")


def test_with_all_file_modes_open_the_socket_still_knows_its_user(vm, stranger):
    """As if the user had opened the directories by mistake."""
    path = pathlib.Path(vm.start().socket)
    for folder in path.parents[:3]:
        folder.chmod(0o755)
    path.chmod(0o777)
    vm.end(stranger("s = socket.socket(socket.AF_UNIX); s.settimeout(60); s.connect(path)\n"
                    "with contextlib.suppress(ConnectionError):\n"
                    "    s.sendall(b'x'); assert not s.recv(100)", path))
    vm.await_log(f"user {STRANGER}")
    assert "refused" in vm.log()
    for folder in path.parents[:3]:
        folder.chmod(0o700)
    assert vm.host_names() == ["h0"]


@pytest.mark.parametrize("code", [
    "os.mkdir(path)", "os.mkdir(path); os.chmod(path, 0o777)", "os.symlink('project', path)",
    "os.mkdir('x'); os.chmod('x', 0o777); os.symlink('x', path)", "open(path, 'w')",
    "os.mkfifo(path)"], ids=["folder", "open_folder", "link_to_ours", "link", "file", "fifo"])
def test_a_name_taken_by_another_user_is_refused_in_words(vm, stranger, code):
    vm.folder.chmod(0o700)
    vm.end(stranger(code, NAME))
    assert vm.sh("pvmd -nh0", status=None, err=NAME).status != 0
    assert vm.run([vm.build.examples / "hosts"]).status != 0


def test_a_race_for_the_name_of_the_directory_is_never_won_by_another_user(vm, stranger):
    swapper = stranger(SWAPPER, NAME)
    assert swapper.stdout.readline() == b"ready\n"
    for _ in range(pvmtest.size(12, 40)):
        try:
            vm.start()
        except pvmtest.Failure:  # it has refused
            vm.master.kill()
            vm.master.wait()
            continue
        status = (vm.tmp / NAME).lstat()
        assert status.st_uid == pvmtest.UID and not status.st_mode & 0o077
        vm.run([vm.build.examples / "hosts"])
        vm.halt()
        shutil.rmtree(vm.tmp / NAME, ignore_errors=True)
    (vm.tmp / "enough").touch()
    vm.end(swapper, "caught 0\n")
