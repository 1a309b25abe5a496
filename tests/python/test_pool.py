# SPDX-License-Identifier: BSD-3-Clause
"""The pool's rules by themselves, under drawn submits, results, reloads, ends and new hosts."""
import collections
import itertools
import random
import types

import pytest

import pvmtest
from pvm._pool._call import Options
from pvm._pool._mixed_pool import MixedPool
from pvm._pool._placement import PATIENCE_S, Claim
from pvm._pool._pool import Pool
from pvm._worker._needs import NOTHING, SCOUT, Needs

pytestmark = pytest.mark.newer

NAMES = "a", "b", "c"


class World:
    """The effects of a pool, and the workers and hosts that answer them."""

    def __init__(self, seed):
        self.draw = random.Random(seed)
        self.limit = self.draw.choice([None, 1, 2, 5])
        self.rooms = {name: self.draw.randrange(4) for name in NAMES} if seed % 2 else None
        self.parked = {}  # by worker: whether it is wanted
        self.pool = Pool(self, self.limit, has_needs=bool(self.rooms))
        self.tids = itertools.count(1)
        self.calls, self.spawns, self.starting, self.stopping = [], [], [], []
        self.hands, self.places, self.hosts = {}, {}, {"a": 2}
        self.spared = {}  # withdrawn calls whose workers stay: whether an interrupt may come
        self.answers = collections.Counter()
        self.epoch, self.codes = 0, {}  # by worker: the epoch of the first call that it has run
        self.tell_hosts()

    def assign(self, call, tid):
        assert not self.answers[call.number] and tid not in self.starting + self.stopping
        assert not any(call.number in hand for hand in self.hands.values())
        assert not call.hosts or self.places[tid] in call.hosts
        assert call.host in (None, self.places[tid]) and call.losses <= call.allowed
        assert (call.allowed and self.limit != 1) or not self.hands[tid]
        if self.draw.random() < 0.03:  # cancelled
            self.answers[call.number] += 1
            return False
        self.hands[tid].append(call.number)
        return True

    def lost(self, call, tid, host):
        assert call.losses == call.allowed + 1
        self.answers[call.number] += 1

    def refuse(self, call, reason):
        assert all(name not in self.hosts or self.pool.hosts[name].problem
                   for name in call.hosts or [call.host])
        self.answers[call.number] += 1

    def spawn(self, spawn):
        self.spawns.append(spawn)
        assert len(self.hands) + sum(each.size for each in self.spawns) <= (self.limit or 999)

    def stop(self, tid, by_force):
        assert not self.hands[tid] or (by_force and self.answers[self.hands[tid][0]])
        assert self.spared.keys().isdisjoint(self.hands[tid][:1])
        self.stopping.append(tid)

    def interrupt(self, tid, number):
        assert self.hands[tid][0] == number and self.spared[number]
        self.spared[number] = False

    def replaced(self, end):
        assert len(self.places) > len(self.hands)

    def demand(self, tid, is_wanted):
        assert self.parked[tid] != is_wanted
        self.parked[tid] = is_wanted

    def give_up(self, host):
        assert host.problem

    def tell_hosts(self):
        self.pool.set_hosts(self.hosts)
        self.pool.set_cpus(self.hosts)

    def draw_needs(self):
        return None

    def submit(self):
        for _ in range(self.draw.choice([1, 1, 6])):
            call = types.SimpleNamespace(retries=self.draw.randrange(3), losses=0,
                                         host=self.draw.choice([None] * 12 + list(NAMES)))
            call.allowed, call.hosts, call.epoch = call.retries, (), self.epoch
            if not call.host and self.draw.random() < 0.2:
                call.hosts = tuple(self.draw.sample(NAMES, 2))
            call.options = Options(0, needs=self.draw_needs())
            self.calls.append(call)
            claim = Claim({self.draw.choice(NAMES): 10**8}, self.draw.randrange(3),
                          self.pool.last_number, len(self.calls) / 4)
            self.pool.add(call, self.draw.choice([None, None, claim]))
            self.pool.expire(claim.now)

    def forget(self, tid):
        hand = self.hands.pop(tid)
        if hand and tid not in self.stopping:
            self.calls[hand[0] - 1].losses += 1
        for tids in self.starting, self.stopping:
            if tid in tids:
                tids.remove(tid)

    def end(self, tid=None):
        if self.hands:
            tid = tid or self.draw.choice(list(self.hands))
            self.forget(tid)
            self.pool.ended(tid)

    def note_spawn(self, tid, special):
        assert not special

    def answer_spawn(self, request):
        self.spawns.remove(request)
        host, count = request.host.name, request.size
        tids = [next(self.tids) for _ in range(count) if host in self.hosts]
        for tid in tids:
            self.hands[tid], self.places[tid] = [], host
            self.note_spawn(tid, request.special)
        self.starting += tids
        self.pool.spawned(request, tids)

    def get_ready(self, tid):
        if self.rooms and tid not in self.parked:
            self.parked[tid] = False
            return self.pool.parked(tid, self.rooms[self.places[tid]], "little")
        self.starting.remove(tid)
        self.pool.ready(tid)

    def give_way(self):
        if self.rooms and (ready := [tid for tid in self.hands if tid not in self.starting]):
            self.pool.retire(self.draw.choice(ready))

    def finish(self, tid):
        hand = self.hands[tid]
        epoch = self.calls[hand[0] - 1].epoch
        if epoch != self.codes.setdefault(tid, epoch):
            self.pool.outdated(tid, epoch, epoch > self.codes[tid])
            self.pool.returned(tid, [hand.pop(0)])
        elif len(hand) > 1 and self.draw.random() < 0.2:
            self.hands[tid] = hand[:1]
            self.pool.returned(tid, hand[1:])
        elif self.draw.random() < 0.1:
            self.pool.repeat(tid, hand[0])
            assert not self.pool.result(tid, hand.pop(0), 1)
        elif call := self.pool.result(tid, hand.pop(0), self.draw.choice([1, 1, 1, 3000])):
            self.answers[call.number] += 1
        self.pool.dispatch()

    def progress(self):
        if self.pool.undecided or self.pool.winding_down or self.pool.is_mixed:
            self.pool.renew()
            self.pool.dispatch()
        busy = [tid for tid, hand in self.hands.items() if hand]
        starting = [tid for tid in self.starting if self.parked.get(tid, True)]
        steps = [step for step in [(self.answer_spawn, self.spawns), (self.end, self.stopping),
                                   (self.get_ready, starting), (self.finish, busy)] if step[1]]
        if steps:
            action, subjects = self.draw.choice(steps)
            action(self.draw.choice(subjects))
        return bool(steps)

    def settle(self):
        assert not all(self.progress() for _ in range(20_000)), "it never ends"

    def reload(self):
        self.epoch += 1

    def withdraw(self):
        if self.pool.calls:
            number = self.draw.choice(list(self.pool.calls))
            self.answers[number] += 1
            if self.draw.random() < 0.5:
                self.spared[number] = True
            assert self.pool.withdraw(number, keeps_worker=number in self.spared)

    def hurry(self):
        for call in self.calls[-6:]:
            if not call.losses:
                self.pool.hurry(call, self.draw.choice(NAMES))
        self.pool.dispatch()

    def change_hosts(self):
        name = self.draw.choice(NAMES[1:])
        if not self.hosts.pop(name, None):
            self.hosts[name] = self.draw.randint(1, 3)
        self.tell_hosts()
        self.pool.set_leaving(self.draw.choice(["", "", "b"]))

    def disconnect(self):
        self.spawns.clear()
        for tid in list(self.hands):
            self.forget(tid)
        self.pool.disconnected()
        self.tell_hosts()

    def check_size(self):
        room = sum(self.rooms[name] for name in self.hosts
                   if not self.pool.hosts[name].problem) if self.rooms else self.pool.size
        assert len(self.hands) == min(self.pool.size, room)

    def run(self):
        for step in self.draw.choices([self.progress, self.submit, self.end, self.withdraw,
                                       self.change_hosts, self.disconnect, self.give_way,
                                       self.hurry, self.reload],
                                      [40, 8, 3, 2, 3, 0.5, 2, 4, 3], k=30):
            step()
        self.pool.set_leaving("")
        self.pool.expire(len(self.calls) + PATIENCE_S)
        self.settle()
        if not self.pool.is_hopeless():
            assert self.answers == dict.fromkeys(range(1, len(self.calls) + 1), 1)
            self.check_size()
            while not self.pool.close():
                assert self.progress()


def cover(have, *wants):
    return all(sum(want[kind] for want in wants) <= have[kind] for kind in range(3))


class MixedWorld(World):
    """Its calls have needs, and each host grants what is free. Host c has compute nodes."""

    KINDS = Needs(1, 0, 0), Needs(2, 0, 0), Needs(0, 1, 0), Needs(1, 0.5, 2**20), Needs(3, 2, 0)

    def __init__(self, seed):
        super().__init__(seed)
        self.usual = Needs(0, 1, 0) if self.rooms else NOTHING
        self.sizes = {name: Needs(self.draw.randint(1, 4), (self.rooms or {}).get(name, 2), 2**21)
                      for name in NAMES}
        self.needs, self.scouts = {}, set()
        self.pool._host("c").has_nodes = True
        MixedPool.convert(self.pool, self.usual)

    def draw_needs(self):
        needs = self.draw.choice([None, None, NOTHING, *self.KINDS])
        return None if needs == self.usual else needs

    def assign(self, call, tid):
        assert cover(self.needs[tid], call.options.needs or self.usual) and tid not in self.scouts
        assert self.pool.workers[tid].index in range(self.limit or 999)
        return super().assign(call, tid)

    def refuse(self, call, reason):
        if not call.options.needs:
            return super().refuse(call, reason)
        for name in self.hosts.keys() & (call.hosts or call.host or NAMES):
            host = self.pool.hosts[name]
            assert (host.problem and not host.is_too_small or
                    not cover(self.sizes[name], call.options.needs))
        self.answers[call.number] += 1

    def spawn(self, spawn):
        self.spawns.append(spawn)
        coming = [each.size for each in self.spawns if getattr(each.special, "index", 0) != SCOUT]
        assert sum(coming) + len([tid for tid in self.hands if tid not in self.scouts]) <= (
            self.limit or 999)

    def rescue(self, tid):
        return True

    def wake(self):
        pass

    def note_spawn(self, tid, special):
        self.needs[tid] = special.needs if special else self.usual
        if special and special.index == SCOUT:
            self.scouts.add(tid)

    def get_ready(self, tid):
        needs, size = self.needs[tid], self.sizes[place := self.places[tid]]
        taken = [self.needs[other] for other in self.hands
                 if self.places[other] == place and other not in self.starting]
        if tid in self.scouts:
            self.parked[tid] = False
            self.pool.measured(tid, size)
        elif any(needs) and tid not in self.parked:
            self.parked[tid] = False
            room = max(count for count in range(9) if cover(size, *[needs] * count))
            self.pool.parked(tid, room, "little")
        elif not cover(size, needs, *taken):
            self.pool.denied(tid, place)
        else:
            self.starting.remove(tid)
            if any(needs):
                self.pool.granted(tid, place)
            self.pool.ready(tid)

    def check_size(self):
        assert not self.spawns and self.scouts.isdisjoint(self.hands)


class OnLoginNode:
    """Host a is a login node, and the other hosts stand for its cluster."""

    def tell_hosts(self):
        self.pool._host("a").is_login = True
        self.hosts.setdefault("b", 2)
        super().tell_hosts()

    def assign(self, call, tid):
        assert self.places[tid] != "a" or "a" in (call.hosts or [call.host])
        return super().assign(call, tid)

    def spawn(self, spawn):
        assert spawn.host.name != "a" or any("a" in (call.hosts or [call.host])
                                             for call in self.calls)
        super().spawn(spawn)

    def check_size(self):
        assert not self.spawns


class LoginWorld(OnLoginNode, World):
    pass


class MixedLoginWorld(OnLoginNode, MixedWorld):
    def refuse(self, call, reason):
        if call.host or call.hosts:
            return super().refuse(call, reason)
        call.hosts = NAMES[1:]
        super().refuse(call, reason)


def test_calls_with_two_kinds_of_needs_take_turns_and_workers_do_not():
    for seed in range(0, 40, 2):
        world = MixedWorld(seed)
        for needs in [None, Needs(1, 0, 0), Needs(0, 1, 0)] * 20:
            world.pool.add(call := types.SimpleNamespace(
                epoch=0, retries=1, allowed=1, losses=0, host=None, hosts=(),
                options=Options(0, needs=needs)))
            world.calls.append(call)
        world.settle()
        assert not world.pool.calls and len(world.places) <= 3 * world.pool.size + 1, seed


def test_workers_are_replaced_once_although_old_and_new_calls_take_turns():
    for seed in range(0, 200, 2):
        world = World(seed)
        for epoch in [0] * 10 + [1, 0] * 20:
            world.pool.add(call := types.SimpleNamespace(
                epoch=epoch, retries=1, allowed=1, losses=0, host=None, hosts=()))
            world.calls.append(call)
        while world.progress():
            pass
        assert not world.pool.calls and len(world.places) <= 2 * world.pool.size, seed


def start_lone_worker(claims, retries=1):
    """Submits a call for each claim. Returns the world, and the worker that runs call 1."""
    world = next(world for world in map(World, itertools.count(0, 2)) if world.limit == 1)
    world.settle()
    world.draw.random = lambda: 1  # no call is cancelled
    for claim in claims:
        world.calls.append(types.SimpleNamespace(epoch=0, retries=retries, allowed=retries,
                                                 losses=0, host=None, hosts=()))
        world.pool.add(world.calls[-1], claim)
        world.pool.dispatch()
    return world, *world.hands


def next_call(world):
    world.pool.dispatch()
    while not any(world.hands.values()):
        assert world.progress()
    (number,), = world.hands.values()
    return number


def give_back(world, tid):
    world.pool.returned(tid, [world.hands[tid].pop()])


def fail(world, tid):
    world.pool.repeat(tid, world.hands[tid][0])
    world.pool.result(tid, world.hands[tid].pop(), 1)


@pytest.mark.parametrize("requeue", [give_back, fail, World.end])
def test_a_call_of_a_lone_worker_keeps_its_turn_when_it_runs_again(requeue):
    world, tid = start_lone_worker([None, Claim({}, 1, 1, 0)])
    requeue(world, tid)
    assert next_call(world) == 1


@pytest.mark.parametrize("retries", [0, 1], ids=["lost", "cancelled"])
def test_a_call_that_will_not_run_again_holds_back_no_other(retries):
    world, tid = start_lone_worker([None, None, Claim({}, 1, 1, 0)], retries)
    world.end(tid)
    if retries:
        world.pool.withdraw(1)
    assert next_call(world) == 3  # it was submitted before call 2, but entered the pool later


@pytest.mark.parametrize("kind", [World, MixedWorld, LoginWorld, MixedLoginWorld])
def test_each_item_is_answered_once(kind):
    for number in range(pvmtest.size(40, 3000, 10_000)):
        try:
            kind(number).run()
        except Exception as error:
            raise AssertionError(f"seed {number}") from error
