# SPDX-License-Identifier: BSD-3-Clause
"""Measures the hosts of an engine, and starts workers there.

Each method that takes a channel is a request of the engine, and returns an Event for its receiver.
A host that needs an installation gets a thread of its own, so that the other hosts work meanwhile.
"""
import os
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from .. import _core, errors
from .._api import _protocol as p
from .._base import _launch, _session
from .._deploy._installer import Place, Unfit, is_local
from .._worker._origin import Origin, for_worker, without_secrets
from ._cluster import Cluster
from ._pool import Spawn
from ._records import Host

if TYPE_CHECKING:
    from ._engine import Engine

Event = Callable[[], None]  # the outcome of a request, which the receiver applies with the lock


class Spawner:
    def __init__(self, engine: "Engine") -> None:
        self._engine, self._pool, self._installer = engine, engine.pool, engine.installer
        self._suppliers: list[threading.Thread] = []
        self._on_client: set[str] = set()  # the hosts on the client's computer
        self._facts: dict[str, dict[str, Any]] = {}  # by host, from its daemon
        self._is_on_login_node = False  # one of them has slurm=
        self._task_cpus: dict[str, int] = {}  # by host: what a batch job gives each of its tasks

    def join(self) -> None:
        for thread in self._suppliers:
            thread.join()

    def _slots_of(self, facts: dict[str, Any]) -> int:
        """On the client's computer the client's allowance limits them, unless slots= is set."""
        allowed = _core.allowed_processors(self._engine.origin.allowance,
                                           facts.get("allowance", ""))
        return int(facts.get("slots_given") or
                   min(facts.get("slots", 0) or facts.get("cpus", 1), allowed))

    def _is_on_client(self, facts: dict[str, Any]) -> bool:
        """An allowance begins with its computer. This also holds in a job's leader."""
        return bool(os.fsencode(facts.get("allowance", "")).split()[:1] ==
                    self._engine.origin.allowance.split()[:1])

    def count_cpus(self, channel: p.Channel, hosts: dict[int, str]) -> Event:
        cpus, clusters = dict.fromkeys(hosts.values(), 1), {}
        for tid, name in hosts.items():
            channel.check()
            with suppress(errors.Error):
                facts, host = _session.inquire("host", tid)[0], self._pool.hosts[name]
                if pooled := facts.get("job_tasks") or facts.get("nodes"):
                    host.has_nodes = True
                cpus[name] = max(pooled or self._slots_of(facts), 1)
                if facts.get("policy") == "parts":
                    cpus[name] = 0
                    clusters[name] = Cluster(self._engine, host, tid, facts.get("size", 0))
                self._facts[name] = facts
                if self._is_on_client(facts):
                    self._on_client.add(name)
                given = os.getenv("SLURM_CPUS_PER_TASK", "")
                if facts.get("job_tasks") and given.isdigit():
                    self._task_cpus[name] = int(given)
        return partial(self._take_counts, cpus, clusters)

    def _take_counts(self, cpus: dict[str, int], clusters: dict[str, Cluster]) -> None:
        if not any(b"=SLURM_JOB_ID=" in entry for entry in self._engine.origin.variables):
            self._is_on_login_node |= not self._on_client.isdisjoint(clusters)
        for name in list(self._on_client) if self._is_on_login_node else ():
            host = self._pool.hosts[name]
            self._engine.mark_login(host, not (name in clusters or host.cluster or host.has_nodes))
        self._pool.set_cpus(cpus, clusters)

    def spawn(self, channel: p.Channel, spawn: Spawn) -> Event | None:
        if place := self._installer.place(spawn.host.name):
            return self._spawn_in(channel, spawn, place)
        thread = threading.Thread(target=self._engine.make_request, name="pvm.Executor supply",
                                  args=(self._install_and_spawn, channel, spawn))
        thread.start()
        self._suppliers = [*filter(threading.Thread.is_alive, self._suppliers), thread]
        return None

    def _install_and_spawn(self, channel: p.Channel, spawn: Spawn) -> Event:
        def is_wanted() -> bool:
            with self._engine.lock:
                return channel is self._engine.channel and spawn.host.wanted() > 0

        try:
            return self._spawn_in(channel, spawn,
                                  self._installer.provide(spawn.host.name, is_wanted))
        except Unfit as error:
            return partial(self._pool.unfit, spawn, str(error))
        except errors.Error as error:
            return partial(self._not_spawned, spawn, str(error))

    def has_own_directory(self, host: str) -> bool:
        """By wd= or PVM_WD."""
        return bool(self._facts.get(host, {}).get("has_wd"))

    def _origin_for(self, host: str) -> Origin:
        facts = self._facts.get(host, {})
        origin = self._engine.origin_on(host)._replace(
            keeps_packages=bool(facts.get("python") or facts.get("setup")))
        return origin if is_local(host) else without_secrets(origin)

    def _spawn_in(self, channel: p.Channel, spawn: Spawn, place: Place) -> Event:
        name = spawn.host.name
        try:
            origin = self._origin_for(name)
        except errors.Error as error:
            return partial(self._not_spawned, spawn, str(error))
        channel.check()
        needs = spawn.special.needs if spawn.special else None
        origin = for_worker(origin, needs)
        arguments = _launch.python_arguments("pvm.worker", _launch.DIALECT, home=place.home,
                                             folder=origin.folder)
        unbound = [b"PVM_BIND=none"] if origin.needs else []  # the account divides a node
        demand = spawn.host.cluster.of_workers(needs).key if spawn.host.cluster else 0
        try:
            tids = place.spawn(channel, origin.flags + arguments, name, spawn.size,
                               self._installer.variables(origin.variables, place) + unbound,
                               demand=demand)
        except errors.Error as error:
            self._installer.doubt(name, place)
            return partial(self._not_spawned, spawn, f"{name}: {error}")
        return partial(self._engine.set_up, spawn, tids, place, origin)

    def threads_on(self, host: Host) -> int:
        """For each worker."""
        return max(host.cpus * self._task_cpus.get(host.name, 1) // max(host.wanted(), 1), 1)

    def _not_spawned(self, spawn: Spawn, problem: str) -> None:
        self._engine.read_hosts()
        self._pool.spawned(spawn, [], problem)
