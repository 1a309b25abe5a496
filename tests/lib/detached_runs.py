# SPDX-License-Identifier: BSD-3-Clause
"""Finds the processes and files of a detached run, for its tests."""
import pvmtest

ROLES = "--controller", "--standby"


def with_role(desk, *roles):
    """The tasks that a daemon has started in one of |roles|, by host."""
    return {host: pid for host, daemon in desk.daemons().items()
            for pid in pvmtest.children_of(daemon) if set(pvmtest.words_of(pid)[1:2]) & set(roles)}


def stored(desk, name):
    """Whether the run has a controller, its host, that of the standby, and the jobs that are done.

    This asks the journal (src/batch/jobs/stored_run.c), where `pvm runs` would ask the run."""
    words = desk.run(["pvm-run", "--runs", name]).out.split("\0")
    return (words[1] == "3", words[2], words[3], int(words[4])) if words[1:] else (False, "", "", 0)


def places(desk, name):
    """The hosts of controller and standby, once the run has both."""
    def ask():
        is_live, controller, standby, _ = stored(desk, name)
        return is_live and standby and (controller, standby)
    return pvmtest.wait_until(ask, "the run has a standby", 90, 0.05)


def kill_controller(desk, name):
    """Returns when another one leads."""
    host, _ = places(desk, name)
    pid = with_role(desk, *ROLES)[host]
    pvmtest.end_pid(pid)
    pvmtest.await_end(pid)
    places(desk, name)


def journals(desk):
    return sorted((desk.tmp / ".local/state/pvm/runs").glob("*/*.journal"))


def lines(desk, name):
    path = desk.tmp / name
    return path.read_text().splitlines() if path.exists() else []


def expect_no_process(desk):
    pvmtest.wait_until(lambda: not desk.processes(), "the virtual machine halts")


def prepare(desk):
    """`./mark NAME` is `./hold NAME` that notes each start in the file `starts`."""
    desk.script("mark", 'echo "$1" >>starts; echo "begin $1"; exec ./hold "$1"')
    return desk
