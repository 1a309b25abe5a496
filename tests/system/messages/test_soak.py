# SPDX-License-Identifier: BSD-3-Clause
"""Sixteen tasks on four hosts send each other messages of 0 bytes to 4 MiB in all forms, while some
of them are killed and others leave: nothing is lost or doubled between the living (the job, soak.c,
looks at every byte and number), and the memory of daemons and of tasks that live throughout stays
flat. A task of the master's host is killed, then one of another, then drawn ones.

PVM_TEST_SECONDS=1800 makes it longer, and PVM_TEST_SEED repeats the draws."""
import collections
import random
import statistics
import time

import pytest

import pvmtest
from pvmtest import proportional_bytes

pytestmark = [pytest.mark.full, pytest.mark.generic, pytest.mark.faults]

SECONDS = pvmtest.setting("SECONDS", pvmtest.size(3, 8, 20))
SEED = pvmtest.setting("SEED", int(time.time()))
HOSTS = 4
PER_HOST = 4
WARM_UP = 0.4          # of the run: until then memory may grow
MESSAGES_MIN = 5000    # a run on a slow computer lasts until it has so many
GROWTH_MAX = 1.35      # the last part against the one after the warm-up
SLACK_BYTES = 24 << 20  # allows for data in flight
REST_BYTES = 24 << 20   # more than a daemon had before may stay when its tasks have ended

Status = collections.namedtuple("Status", "messages bytes tasks ended left words")


def status(vm):
    try:
        *numbers, words = vm.read("status").split(None, 5)
        return Status(*map(int, numbers), words.strip())
    except (OSError, ValueError, TypeError):
        return Status(0, 0, 0, 0, 0, "no status yet")


def tasks_of(vm, kind, host=None):
    return [pid for pid in vm.spawned("soak", host) if pvmtest.words_of(pid)[1:] == [kind]]


def soak(vm, job, chance):
    """Kills and measures until the time is over and a task has left. Returns for each process that
    lives throughout its samples: (part of the time, bytes)."""
    begin, passed, next_sample = time.monotonic(), 0.0, 0.0
    samples, elders, script = collections.defaultdict(list), {}, ["h0", "h0-1"]
    while passed < SECONDS or script or not status(vm).left:
        passed = min(time.monotonic() - begin, SECONDS * status(vm).messages / MESSAGES_MIN)
        assert job.poll() is None, status(vm)
        if passed >= next_sample:
            next_sample = passed + max(0.25, SECONDS / 200)
            if len(elders) < HOSTS:
                elders = {f"elder {i}": pid for i, pid in enumerate(tasks_of(vm, "elder"))}
            for name, pid in (elders | vm.daemons()).items():
                samples[name].append((passed / SECONDS, proportional_bytes(pid)))
        time.sleep(chance.random() * 0.6)
        now = status(vm)
        if now.messages and now.tasks == HOSTS * PER_HOST and (
                victims := tasks_of(vm, "other", *script[:1])):
            pvmtest.end_pid(victims[0] if script else chance.choice(victims))
            script = script[1:]
    return samples


def median(samples, low, high):
    return statistics.median_high([size for at, size in samples if low <= at < high and size]
                                  or [0])


def test_nothing_is_lost_and_memory_stays_flat(vm):
    def busy_daemons():
        """With all tasks gone a daemon holds no memory of theirs, and its own came back."""
        held = proportional_bytes if vm.build.is_linux() else pvmtest.own_bytes
        found = {name: (pvmtest.read_proc(pid, "maps").count(b"pvm-segment"), held(pid))
                 for name, pid in vm.daemons().items()}
        return {name: (segments, size) for name, (segments, size) in found.items()
                if segments > 1 or size > at_first[name] + REST_BYTES}

    print("seed", SEED)
    vm.start().add(f"local:{HOSTS - 1}")
    at_first = {name: proportional_bytes(pid) for name, pid in vm.daemons().items()}
    job = vm.popen([vm.build.helpers / "soak", vm.folder / "status", vm.folder / "stop", PER_HOST])
    pvmtest.wait_until(lambda: status(vm).tasks == HOSTS * PER_HOST or job.poll() is not None,
                       "all tasks run")
    memory = soak(vm, job, random.Random(SEED))
    vm.write("stop", "")
    job.wait(100)
    print(status(vm))
    assert status(vm).words == "done"
    assert memory
    middle = (1 + WARM_UP) / 2
    for name, samples in memory.items():
        before, after = median(samples, WARM_UP, middle), median(samples, middle, 2)
        print(f"memory of {name}: {before / 1e6:.1f} MB, later {after / 1e6:.1f} MB")
        assert not before or after <= before * GROWTH_MAX + SLACK_BYTES
    pvmtest.eventually(busy_daemons, {}, "the daemons rest", step_s=0.2)
    vm.halt()
    vm.expect_nothing_left()
    if not vm.build.is_linux():
        pytest.skip("only Linux takes pages of a daemon's segment back; all else has passed")
