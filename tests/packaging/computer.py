# SPDX-License-Identifier: BSD-3-Clause
"""The fresh root from inside: shells of root and of an ordinary user, its files, its processes."""
import contextlib
import os
import pathlib
import re
import subprocess
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/lib"))
import pvmtest  # noqa: E402

DIST = pathlib.Path("/srv/dist")
WORK = pathlib.Path("/srv/work")  # the user's own files
HOME = pathlib.Path("/home/user")
UID = 1000
LIMIT_S = 600
WATCHED = "/usr /etc /opt /home /tmp /var/tmp /run /dev/shm"


class Shell:
    def __init__(self, uid, folder, **variables):
        self.uid, self.folder, self.env = uid, folder, variables

    def start(self, script):
        return subprocess.Popen(["bash", "-eo", "pipefail", "-c", script], user=self.uid,
                                group=self.uid, extra_groups=[], cwd=self.folder, env=self.env,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, errors="replace")

    def __call__(self, script, pattern=""):
        return finish(self.start(script), pattern)


root = Shell(0, DIST, **os.environ)
user = Shell(UID, WORK, HOME=HOME, USER="user", PATH="/usr/bin", PYTHONDONTWRITEBYTECODE="1")


def finish(process, pattern=""):
    """The output of a script, which must succeed and print the pattern."""
    said = process.communicate(timeout=LIMIT_S)[0]
    assert process.returncode == 0 and re.search(pattern, said), (
        f"{process.args[-1]}: status {process.returncode}, wanted {pattern!r}:\n{said[-4000:]}")
    return said


def set_up():
    assert os.uname().nodename == "fresh" and DIST.is_dir(), "only test_forms.py may run this"
    root(f"useradd -m -u {UID} user; install -d -o user {WORK}; "
         "echo 'APT::Get::Assume-Yes true;' >/etc/apt/apt.conf.d/yes")
    user(f"mkdir -p ~/pvm3/bin; ln -s {WORK} ~/pvm3/bin/LINUX64")


def files():
    """A line for each file, link and folder."""
    lines = root(rf"find {WATCHED} -type f -printf '%p %m %s\n' -o -printf '%p %y %l\n'")
    return set(lines.splitlines())


def expect_files(before, may_change="$"):
    changed = [("- " if line in before else "+ ") + line for line in sorted(before ^ files())
               if not re.match(may_change, line)]
    assert not changed, "\n".join(changed[:40])


def processes():
    """The pids of the user's processes."""
    return [pid for pid in pvmtest.pids()
            if pvmtest.number_of(pid, "Uid") == UID and pvmtest.is_alive(pid)]


def expect_no_process():
    pvmtest.wait_until(lambda: not processes(), "the user's processes end")


@contextlib.contextmanager
def virtual_machine(commands="add local:2"):
    try:
        user(f"echo {commands} | pvm")
        yield
    finally:
        user("pvm halt")
    expect_no_process()


def documented(page, word, language="sh"):
    """The first block in that language on the page that has the word."""
    blocks = re.findall(rf"(?ms)^```{language}\n(.*?)^```", (SOURCE / page).read_text())
    return next(block for block in blocks if word in block)
