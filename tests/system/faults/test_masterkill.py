# SPDX-License-Identifier: BSD-3-Clause
"""Five hosts in mid-job, and the master is killed with -9: hosts can be added and tasks started
again without waiting for silence, no task is lost but those of that host, mailboxes have what was
written, pending notices come exactly once. Also with another host killed at the same time, and
while the master adds hosts.

`PVM_TEST_SEEDS=0-29 pytest -s test_masterkill.py -k 'drawn and alone'` prints 30 times.
"""
import random
import subprocess
import time

import pytest

import injection
import pvmtest

pytestmark = [pytest.mark.faults, pytest.mark.sanitize, pytest.mark.generic]

HOSTS, PER_HOST = 5, 2
HOME, OTHERS = "h0-1", ["h0-2", "h0-3", "h0-4"]
STEADY_LIMIT_S = 60
MESSAGES_BEFORE = 400  # by then the members have also written to their mailboxes
STARTER = '#!/bin/sh\nmkdir "$0.hung" 2>&- && exec sleep 600\nexec "$PVM_DPATH" "$@"\n'


class Run:
    """The |variant| is "alone", "two" or "adding"."""

    def __init__(self, vm, variant):
        self.vm, self.variant, self.adder = vm, variant, None
        if variant != "adding":  # only silence removes a host that was half added
            vm.env.update(pvmtest.NEVER_SILENT)
        injection.start_hosts(vm, HOSTS).await_voters(HOSTS)
        self.daemons = vm.daemons()
        vm.env["PVMSOCK"] = injection.socket_of(vm, HOME)
        self.job = injection.Job(vm, PER_HOST)
        self.job.wait_until_steady(HOSTS, 0, STEADY_LIMIT_S)
        self.again = vm.popen([vm.build.helpers / "again", HOSTS], stdin=subprocess.PIPE, bufsize=0)
        self.lines = pvmtest.Lines(self.again)
        self.lines.next()

    def begin_adding(self, hosts):
        self.adder = self.vm.begin(f'exec pvm <<<"add {hosts}"')

    def kill(self, other):
        """Checks the state afterwards. Returns the seconds until add and spawn worked."""
        victims = ["h0", other] if self.variant == "two" else ["h0"]
        begin = time.monotonic()
        for name in victims:
            pvmtest.end_pid(self.daemons[name])
        self.again.stdin.write(b"go\n")
        answer = self.lines.next()
        took_s = time.monotonic() - begin
        assert answer.startswith("ok")
        if self.adder:
            self.vm.end(self.adder, status=None)  # it may succeed or fail, but must not hang
        # A host that was being added may end with the master, and is then removed as silent.
        hosts = pvmtest.wait_until(self.true_hosts, "the table has the hosts that live", step_s=0.2)
        # Until then it may be given a task, which no other host may lose.
        half_added = self.vm.log(HOME).count('": failed') - len(victims)
        assert int(answer.split()[-1]) <= half_added, "too many tasks got PvmHostFail"
        self.job.wait_until_steady(hosts, self.job.status()[0], STEADY_LIMIT_S)
        self.job.stop()
        assert self.job.status().ended == len(victims) * PER_HOST
        injection.finish(self.vm)
        return took_s

    def true_hosts(self):
        """Number of hosts, when there is one for each daemon."""
        names = set(self.vm.host_names())
        return len(names) if names == set(self.vm.daemons()) else 0


@pytest.fixture(params=["alone", "two", "adding"])
def run(vm, request):
    return Run(vm, request.param)


def test_all_goes_on_after_a_kill_at_a_chosen_moment(vm, run):
    """Of two hosts that are added, one has a daemon, and the starter of the other hangs. It works
    when the next master gets the request."""
    pvmtest.wait_until(lambda: run.job.status().messages >= MESSAGES_BEFORE, "the job is at work")
    if run.variant == "adding":
        run.begin_adding(f"local 'local dx={vm.write('starter', STARTER)}'")
        pvmtest.wait_until(lambda: len(vm.daemons()) > HOSTS and vm.tasks("sleep"),
                           "the master is adding both")
    run.kill(OTHERS[0])


@pytest.mark.full
@pytest.mark.parametrize("seed", pvmtest.seeds(1, 2))
def test_all_goes_on_after_a_kill_at_a_drawn_moment(run, seed):
    chance = random.Random(seed)
    time.sleep(chance.random())
    if run.variant == "adding":
        run.begin_adding("local local")
        time.sleep(chance.random() * 0.4)
    pvmtest.figure("again_s", run.kill(chance.choice(OTHERS)))
