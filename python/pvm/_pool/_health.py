# SPDX-License-Identifier: BSD-3-Clause
"""Tells a broken host from bad arguments, by the rule of src/batch/run/controller/health.h.

After three failures in a row a host is suspected, and one of its failed calls gets a trial on a
host whose calls succeed. If it succeeds there, the suspect rests, and its failed calls run again.
If two trials fail, all failures count, and the next suspicion needs twice as many.

A program waits for its exceptions, so one is set aside only on a suspect, or on a host that has had
no success yet, and not beyond a deadline. Calls that name their hosts prove nothing.

A call with retries=0 can have no trial, so the next calls take its place: the suspect pauses while
they go to other hosts. If one fails there too, the arguments are to blame. If three succeed, the
suspect gets calls again, and rests only if its streak goes on. The engine's receiver owns all this.
"""
import math
import time
from collections import defaultdict
from contextlib import suppress
from typing import TYPE_CHECKING

from .. import _core, errors
from .._api import _protocol as p
from .._api._pickling import Parts
from .._deploy._installer import is_local
from ..task import how_ended
from ._call import Call
from ._placement import Claim

if TYPE_CHECKING:
    from ._engine import Engine

SUSPICIOUS_STREAK = 3
TRIALS_MAX = 2
ASIDE_S = 1
VERDICT_S = 30  # a pause or the wait for a trial lasts so long, and the time of three calls
FAILURE_BYTES_MAX = 1 << 18  # a larger result of a chunk has values
REST_S, REST_DOUBLINGS_MAX = 60, 6

Outcome = tuple[Call, Parts, bool, int, str]  # call, parts, succeeded, run_us, host


class Standing:
    def __init__(self) -> None:
        self.streak = self.failed_trials = self.rests = 0
        self.tolerance = SUSPICIOUS_STREAK
        self.has_succeeded = self.has_just_rested = self.is_resting = self.lacks_trial = False
        self.aside: list[Outcome] = []
        self.trial: Call | None = None
        self.due = 0.0  # the end of its rest, or of the wait for more failures
        self.error = ""
        self.tried: Outcome | None = None  # the failure of `trial`
        self.held_since = 0.0  # of the oldest exception that is set aside
        self.newest = 0  # the number of its last failed call
        self.is_pausing = False
        self.crashed: set[int] = set()  # the calls that have ended a worker since its last result
        self.witnessed = 0  # later calls that have succeeded elsewhere during its pauses

    def is_suspect(self) -> bool:
        return self.streak >= (1 if self.has_just_rested else self.tolerance)

    def is_thriving(self) -> bool:
        return self.has_succeeded and not (self.streak or self.has_just_rested)


def _error_of(call: Call, parts: Parts, succeeded: bool) -> str:
    """Empty for a success. A chunk has failed if its first item has."""
    if not succeeded:
        failure = _core.loads(parts, 1)
    elif call.flags & p.CHUNK and 0 < sum(map(len, parts[1:])) < FAILURE_BYTES_MAX:
        values, failure = _core.loads(parts, 1)
        failure = None if values else failure
    else:
        failure = None
    return str(failure[1].partition("\n")[0]) if failure else ""


class Health:
    def __init__(self, engine: "Engine") -> None:
        self._engine, self._pool = engine, engine.pool
        self._hosts = defaultdict[str, Standing](Standing)
        self._counted: list[Outcome] = []  # and not yet delivered
        self._has_doubts = False
        self._longest_us = 0  # of the successes that _take() has seen

    def resting(self) -> list[tuple[str, str]]:
        """Each with its last error."""
        return [(name, host.error) for name, host in self._hosts.items() if host.is_resting]

    # ---- results; with the lock ----

    def judge(self, outcomes: list[Outcome]) -> list[Outcome]:
        """Returns the outcomes that count now, which may include earlier ones."""
        if len(self._pool.hosts) == 1 or self._engine.setup.is_actor:
            return outcomes
        for outcome in outcomes:
            self._hosts[outcome[4]].crashed.clear()
            if (outcome[2] and not self._has_doubts and not outcome[0].flags & p.CHUNK and
                    self._hosts[outcome[4]].is_thriving()):
                self._counted.append(outcome)
            else:
                self._take(outcome)
        counted, self._counted = self._counted, []
        return counted

    def take_crash(self, call: Call, tid: int, name: str) -> None:
        """The queue repeats such a call by itself, so the host is only named."""
        def tell(_: p.Channel) -> None:
            with suppress(errors.Error):
                if (how := how_ended(tid).how) != "host lost":
                    self._engine.post(self._engine.warn_once, ("crash", name), (
                        f"{SUSPICIOUS_STREAK} calls in a row have ended their workers on {name} "
                        f"({how}); if their arguments are right, check its memory, files and "
                        "packages, or leave it out"))

        crashed = self._hosts[name].crashed
        if len(self._pool.hosts) > 1 and len(crashed) < SUSPICIOUS_STREAK:
            crashed.add(call.number)
            if len(crashed) == SUSPICIOUS_STREAK:
                self._engine.request(tell)

    def _take(self, outcome: Outcome) -> None:
        call, parts, succeeded, run_us, name = outcome
        host, error = self._hosts[name], _error_of(call, parts, succeeded)
        if call.host or call.hosts:
            for suspect in [other for other, each in self._hosts.items() if each.trial is call]:
                self._end_trial(suspect, not error)
        elif not error:
            self._longest_us = max(self._longest_us, run_us)
            self._witness_success(name, call)
            self._settle(host)
            host.has_succeeded, host.has_just_rested, host.streak = True, host.is_resting, 0
        elif not all(map(is_local, self._pool.hosts)):  # hosts of one computer do not differ
            self._has_doubts, host.error = True, error
            self._engine.wake()
            self._witness_failure(name)
            host.newest = max(host.newest, call.number)
            if not (host.is_resting or host.is_pausing):
                host.streak += 1
                host.due = time.monotonic() + ASIDE_S
            host.lacks_trial = not call.options.retries
            if call.attempt <= call.options.retries and (
                    host.is_resting or host.is_suspect() or not host.has_succeeded):
                if not (host.aside or host.trial):
                    host.held_since = time.monotonic()
                host.aside.append(outcome)
                self._engine.held.add(call)
                return
        self._counted.append(outcome)

    # ---- calls without retries; with the lock ----

    def _witness_success(self, name: str, call: Call) -> None:
        self._hosts[name].witnessed = 0
        self._end_pause(name)
        for other, host in self._hosts.items():
            if host.is_pausing and call.number > host.newest:
                host.witnessed += 1
                if host.witnessed >= SUSPICIOUS_STREAK:
                    self._end_pause(other)

    def _witness_failure(self, name: str) -> None:
        """A host that has had no success may be broken too."""
        for other, host in self._hosts.items():
            if (other != name and self._hosts[name].has_succeeded and
                    (host.is_pausing or host.witnessed)):
                self._end_pause(other)
                host.witnessed, host.tolerance = 0, 2 * host.tolerance

    def _end_pause(self, name: str) -> None:
        if (host := self._hosts[name]).is_pausing:
            host.is_pausing, host.streak = False, 0
            self._pool.set_resting(name, False)

    def _judge_untried(self, name: str, now: float) -> None:
        host = self._hosts[name]
        if host.witnessed >= SUSPICIOUS_STREAK:
            self._convict(name)
        else:
            self._settle(host)
            host.is_pausing, host.due = True, now + self._patience_s()
            self._pool.set_resting(name, True)

    # ---- verdicts; with the lock ----

    def _patience_s(self) -> float:
        return VERDICT_S + SUSPICIOUS_STREAK * self._longest_us / 1e6

    def _give_up_waiting(self, host: Standing) -> None:
        """A trial that has begun goes on."""
        trial = host.trial
        self._settle(host)
        if not (trial and host.tried and self._pool.calls.get(trial.number) is trial):
            return
        if self._pool.queue.worker_of(trial.number):
            host.trial = trial
        else:
            self._pool.withdraw(trial.number, True)
            self._counted.append(host.tried)

    def _reclaim(self, call: Call) -> bool:
        """False if it was withdrawn meanwhile."""
        is_held = call in self._engine.held
        self._engine.held.discard(call)
        return is_held

    def _settle(self, host: Standing) -> None:
        self._counted += [outcome for outcome in host.aside if self._reclaim(outcome[0])]
        host.aside, host.trial, host.failed_trials = [], None, 0

    def _end_trial(self, name: str, has_succeeded: bool) -> None:
        host = self._hosts[name]
        host.trial = None
        if has_succeeded:
            return self._convict(name)
        host.failed_trials += 1
        if host.failed_trials == TRIALS_MAX:
            self._settle(host)
            host.streak = 0
            host.tolerance *= 1 if host.has_just_rested else 2

    def _convict(self, name: str) -> None:
        host = self._hosts[name]
        rest_s = REST_S << min(host.rests, REST_DOUBLINGS_MAX)
        host.rests, host.due = host.rests + 1, time.monotonic() + rest_s
        host.streak = host.failed_trials = 0
        host.has_just_rested = True
        self._set_resting(name, True)
        self._engine.post(self._engine.warn, f"{name} gets no calls for {rest_s // 60} min: they "
                          f"fail there ({host.error}); if their arguments are right, check its "
                          "files and packages")

    def _set_resting(self, name: str, is_resting: bool) -> None:
        self._hosts[name].is_resting = is_resting
        self._pool.set_resting(name, is_resting)

    # ---- the review ----

    def advance(self) -> float:
        """Returns the seconds until it is due again."""
        if not self._has_doubts:
            return math.inf
        with self._engine.lock:
            now = time.monotonic()
            sound = [name for name, host in self._pool.hosts.items() if host.target and
                     not (self._hosts[name].is_resting or self._hosts[name].is_suspect())]
            due = min(self._review(name, sound, now) for name in self._hosts)
            self._has_doubts = any(host.streak or host.is_resting for host in self._hosts.values())
            counted, self._counted = self._counted, []
        self._engine.deliver(counted)
        return max(due - now, 0)

    def _review(self, name: str, sound: list[str], now: float) -> float:
        host = self._hosts[name]
        if not (host.streak or host.is_resting):
            return math.inf
        others = [other for other in sound if other != name]
        witnesses = [other for other in others if self._hosts[other].is_thriving()]
        may_succeed = bool(witnesses) or any(not self._hosts[other].error for other in others)
        if host.is_pausing and not (may_succeed and now < host.due):
            self._end_pause(name)
        elif may_succeed and host.lacks_trial and host.is_suspect() and not host.is_pausing:
            self._judge_untried(name, now)
        if host.is_pausing:
            return host.due
        if host.is_resting:
            for call, *_ in host.aside:
                if self._reclaim(call):
                    self._engine.enter(call)
            host.aside = []
            if others and now < host.due:
                return host.due
            self._set_resting(name, False)
        elif others and host.is_suspect() and (witnesses or self._pool.calls):
            if now < (deadline := host.held_since + self._patience_s()):
                self._seek_trial(name, witnesses)
                return deadline
            self._give_up_waiting(host)
        elif others and now < host.due and any(map(self._pool.call_of,
                                                   self._pool.hosts[name].workers)):
            return host.due
        else:
            self._settle(host)
        return math.inf

    def _seek_trial(self, name: str, witnesses: list[str]) -> None:
        """The second trial is of the newest call, whose arguments are least like the first's."""
        host = self._hosts[name]
        while witnesses and host.aside and (host.trial is None or host.trial.done()):
            host.tried = host.aside.pop(-1 if host.failed_trials else 0)
            if self._reclaim(call := host.tried[0]):
                host.trial, call.hosts = call, tuple(witnesses)
                self._engine.enter(call, Claim({}, 0, 0, 0))
                self._engine.post(self._engine.warn_once, ("trial", name), (
                    f"{host.streak} calls in a row have failed on {name}, so {call.title} runs "
                    "again on another host; retries=0 forbids that"))
