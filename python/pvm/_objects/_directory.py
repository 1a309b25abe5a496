# SPDX-License-Identifier: BSD-3-Clause
"""The rules by which blobs travel: once to each place, and from another place if one has them.

A place is where workers can map the same memory: a host, or a compute node. Each place but the
client's has an object cache, which holds the copies there. Directory has no I/O, thread or clock;
it acts through Effects. Each want() gets one answer.
"""
from collections import Counter
from typing import Protocol

from .._base._memory import Location

FETCHES_PER_SOURCE = 2  # of one blob at a time: more would share its link, and one may be stalled

Address = tuple[int, int]  # task and context


class Effects(Protocol):
    """None of these may call the directory."""

    def fetch(self, cache: Address, key: int, source: Address | None) -> None:
        """None is the client. fetched() or not_fetched() must follow, unless the object cache
        ends."""

    def answer(self, worker: Address, outcome: Location | Exception | None) -> None:
        """None tells the worker to ask again."""

    def drop(self, cache: Address, key: int) -> None: ...


class Place:
    def __init__(self) -> None:
        self.cache: Address | None = None  # while it starts
        self.held: dict[int, Location] = {}
        self.sources: dict[int, Place | None] = {}  # of the fetches that run
        self.waiting: dict[int, list[Address]] = {}


class Directory:
    def __init__(self, effects: Effects) -> None:
        self._effects = effects
        self.places: dict[str, Place] = {}

    def want(self, name: str, key: int, worker: Address) -> bool:
        """True if the place needs an object cache: porter_ready() or porter_ended() must follow."""
        is_new = name not in self.places
        place = self.places.setdefault(name, Place())
        if key in place.held:
            self._effects.answer(worker, place.held[key])
        else:
            place.waiting.setdefault(key, []).append(worker)
            self._start_fetches(key)
        return is_new

    def cache_ready(self, name: str, cache: Address) -> None:
        place = self.places[name]
        place.cache = cache
        for key in place.waiting:
            self._start_fetches(key)

    def cache_ended(self, name: str) -> None:
        place = self.places.pop(name)
        place.held.clear()
        for key in list(place.waiting):
            self._finish(place, key, None)

    def fetched(self, name: str, key: int, location: Location) -> None:
        place = self.places[name]
        if key in place.sources:
            place.held[key] = location
            self._finish(place, key, location)
        elif place.cache:
            self._effects.drop(place.cache, key)

    def not_fetched(self, name: str, key: int, error: Exception | None) -> None:
        """Without an error it was the source that failed."""
        place = self.places[name]
        if error is None and (source := place.sources.pop(key, None)):
            if source.held.pop(key, None) and source.cache:
                self._effects.drop(source.cache, key)
            self._start_fetches(key)
        else:
            self._finish(place, key, error)

    def drop(self, key: int) -> None:
        for place in self.places.values():
            if place.held.pop(key, None) and place.cache:
                self._effects.drop(place.cache, key)
            self._answer_all(place, key, None)

    def _answer_all(self, place: Place, key: int, outcome: Location | Exception | None) -> None:
        place.sources.pop(key, None)
        for worker in place.waiting.pop(key, ()):
            self._effects.answer(worker, outcome)

    def _finish(self, place: Place, key: int, outcome: Location | Exception | None) -> None:
        self._answer_all(place, key, outcome)
        self._start_fetches(key)

    def _start_fetches(self, key: int) -> None:
        places = self.places.values()
        loads = Counter(place.sources[key] for place in places if key in place.sources)
        sources = [*(place for place in places if key in place.held), None]
        for place in places:
            if place.cache and key in place.waiting and key not in place.sources:
                free = [source for source in sources if loads[source] < FETCHES_PER_SOURCE]
                if not free:
                    return
                source = min(free, key=lambda source: (source is None, loads[source]))
                loads[source] += 1
                place.sources[key] = source
                self._effects.fetch(place.cache, key,
                                    source.cache if source else None)
