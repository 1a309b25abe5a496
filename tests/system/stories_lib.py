# SPDX-License-Identifier: BSD-3-Clause
"""Stories that run side by side, and figures that a test measures for bench/faults.py."""
import re
import threading

import pvmtest

# A PVM_DEAD_AFTER that outlasts every deadline: a host that goes was not removed for silence.
NEVER_SILENT = {"PVM_DEAD_AFTER": "3600"}
VOTERS_MAX = 7


def figure(name, value):
    """Prints a measured value. Only the benchmark judges it."""
    print("# figure %s %g" % (name, value), flush=True)


def await_voters(machine, hosts):
    """A new host votes a moment after it was added. `status` calls one voter the master."""
    pvmtest.wait_until(lambda: len(re.findall(r"\bvoter\b", machine.console("status").out)) >=
                       min(hosts, VOTERS_MAX) - 1, "the hosts vote", step_s=0.1)


def await_sleep(pids):
    """A process that spins counts no wake-ups, but it is never seen asleep."""
    for pid in pids:
        pvmtest.wait_until(lambda: pvmtest.is_asleep(pid), "%s sleeps" % pvmtest.words_of(pid))


def side_by_side(tap, stories, at_once=None):
    """Runs each (name, function) in a thread. For stories that mostly wait and share nothing."""
    problems, turns = {}, threading.Semaphore(at_once or len(stories))

    def run(function):
        with turns:
            try:
                function()
            except Exception as problem:
                problems[function] = problem

    threads = [threading.Thread(target=run, args=[function]) for _, function in stories]
    for thread in threads:
        thread.start()
    for thread, (name, function) in zip(threads, stories):
        thread.join()
        with tap.story(name):
            if function in problems:
                raise problems[function]
