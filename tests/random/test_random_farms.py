# SPDX-License-Identifier: BSD-3-Clause
"""Draws farms with collectors for three hosts with addresses of their own, and judges by vector
clocks that all which one task sends to one host keeps its order. They run on ours and on PVM 3.4.6,
on fast and on slow links. In further farms a link or a neighbour stands still, and the others must
not wait for it. See README.md."""
import functools
import random

import pytest

import netbed
import order
import pvmtest
import thresholds
from planting import accepts

HOST_OF_TASK = [0, 0, 0, 1, 1, 1, 2]
MASTER_ADDRESS = "10.79.0.1"  # on the bridge
OTHER_HOSTS = netbed.HOSTS[1:3]
SLOW_MBIT = 100
SCENES = 12
FIRST_OWN_TAG = 10  # each scene with a named finish has a tag of its own
SILENT_BYTES = 1 << 20  # on a slow link they take longer than pvm_exit() waits
UNREAD_MESSAGES = 7  # of that size fill all windows
HEARTBEAT, RESULT = order.OPEN_TAGS
WAYS = {"a barrier": order.BY_BARRIER, "a barrier with the collector": order.BY_LATE_BARRIER,
        "a frozen reduction": order.BY_REDUCE, "joining": order.BY_JOIN, "leaving": order.BY_LEAVE,
        "a mailbox": order.BY_BOX, "an exit": order.BY_EXIT}
# How a collector awaits the word to finish.
FORMS = "any", "any", "polls afterwards", "polls in turn", "handler"
# Under PVM 3.4.6 a barrier, joining and leaving overtake a long result.
KEPT_BY_ORIGINAL = order.BY_REDUCE, order.BY_BOX, order.BY_EXIT


class Farm(order.Program):
    """In each scene, workers send results to collectors on another host, and then report to a
    master beside those. After the last report the master tells the collectors to finish."""

    def __init__(self, seed, scale):
        rng = random.Random(f"tasks {seed}")
        usual = [0] * 4 + [order.DONT_ROUTE, order.NO_MEMORY_SHARED, order.HANDLER, order.MATCHER]
        manners = [order.ENDS_EARLY | (rng.choice(usual) if seed % 2 else 0) for _ in HOST_OF_TASK]
        if seed % 4 == 3:
            manners = [order.ENDS_EARLY | order.DONT_ROUTE] * len(HOST_OF_TASK)
        super().__init__(f"{seed} {scale}", scale, HOST_OF_TASK, manners)
        if seed % 4 == 0:  # then most fences travel with the messages
            self.open_routes(share=1)
        elif self.rng.random() < 0.5:
            self.open_routes()
        for scene in range(SCENES):
            self.add_scene(FIRST_OWN_TAG + scene)
        for task in self.tasks:
            self.receive_all(task)

    def is_ordered_through(self, task, receiver):
        return self.hosts[task] == self.hosts[receiver]

    def open_routes(self, share=0.6):
        pairs = [(task, peer) for task in self.tasks for peer in self.tasks
                 if self.hosts[task] < self.hosts[peer] and self.rng.random() < share]
        for task, peer in pairs:
            for _ in range(thresholds.value("OFTEN_MESSAGES") + 4):
                self.tell(task, peer)
                self.tell(peer, task)

    def tell(self, task, peer):
        self.send(task, peer, order.NAMED_TAG)
        self.receive_last(peer)

    def cue(self, task, *others):
        for other in others:
            flag = len(self.steps)
            self.steps += [order.Step(task, order.POST, flag, order.CUE),
                           order.Step(other, order.WAIT, flag, order.CUE)]

    def send_results(self, worker, collectors, tag):
        for _ in range(self.rng.choice([1, 1, 2, 5])):
            is_multicast = self.rng.random() < 0.25
            self.send(worker, collectors if is_multicast else self.rng.choice(collectors), tag,
                      is_sized=self.rng.random() < 0.6)

    def add_scene(self, own_tag):
        rng, site = self.rng, self.rng.randrange(2)
        master, *others = rng.sample([task for task in self.tasks if self.hosts[task] == site], 3)
        collectors = others[:rng.randint(1, 2)]
        form = rng.choice(FORMS)
        tag = rng.choice(order.OPEN_TAGS) if form == "any" else own_tag
        workers = rng.sample([task for task in self.tasks if self.hosts[task] != site], 2)
        for collector in collectors if form == "handler" else []:
            self.steps.append(order.Step(collector, order.HANDLE, tag=tag))
            self.cue(collector, *workers)
        for worker in workers:
            self.send_results(worker, collectors, tag)
            self.tell(worker, master)
        for collector in collectors:
            if form == "polls afterwards":
                self.poll_after_finish(master, collector, tag)
            elif form != "any":
                self.take_until_finish(master, collector, tag)
            else:
                self.send(master, collector, tag)
                self.receive_all(collector, rng.choice([order.RECV] * 3 + order.OTHER_RECEIVES))

    def poll_after_finish(self, master, collector, tag):
        """The collector waits for the master's word, and then polls once for each result."""
        self.tell(master, collector)
        while self.owed[collector] and self.owed[collector][-1][1] == tag:
            self.receive_last(collector, order.POLL_ONCE)

    def take_until_finish(self, master, collector, tag):
        """The collector names the master, and takes no result after the master's word."""
        while self.owed[collector] and self.owed[collector][-1][1] == tag:
            self.receive_last(collector, order.TAKEN)
        self.send(master, collector, order.NAMED_TAG)
        self.steps.append(order.Step(collector, order.FINISH, *self.owed[collector].pop(), tag))


class LastWordFarm(Farm):
    """The master ends right after its word to finish, while a result is still on its way."""

    def __init__(self, seed, scale):
        order.Program.__init__(self, seed, scale, [1, 1, 0], [order.ENDS_EARLY] * 3)
        master, collector, worker = self.tasks
        self.steps.append(order.Step(collector, order.HANDLE, tag=RESULT))
        self.cue(collector, worker)
        self.send(worker, collector, RESULT, is_sized=True)
        self.tell(worker, master)
        self.take_until_finish(master, collector, RESULT)


class SilentFarm(Farm):
    """The workers report in another |way| than by a message."""

    def __init__(self, way, seed, scale):
        manners = [order.ENDS_EARLY | (order.DONT_ROUTE if seed % 2 else 0)] * len(HOST_OF_TASK)
        order.Program.__init__(self, f"{seed} {way}", scale, HOST_OF_TASK, manners)
        if seed % 2 == 0:
            self.open_routes(share=0.6 if seed % 4 else 1)
        # Before its exit a task sends its log to host 0.
        site = 1 if way == order.BY_EXIT else self.rng.randrange(2)
        master, collector = self.sample_of(site)
        workers = self.sample_of(1 - site)
        bystanders = [collector] if way == order.BY_LATE_BARRIER else []
        if way in (order.BY_BARRIER, order.BY_LATE_BARRIER, order.BY_REDUCE, order.BY_LEAVE):
            self.steps += [order.Step(task, order.MEET, tag=way)
                           for task in (master, *workers, *bystanders)]
        # The leader of a host's reduction has the lowest tid, and its own part brings a fence.
        for _ in range(self.rng.randint(1, 2)):
            self.send(max(workers), collector, FIRST_OWN_TAG, is_sized=True)
        if way == order.BY_REDUCE:
            self.send(max(workers), master, FIRST_OWN_TAG, is_sized=True)
        first = len(self.steps)
        self.steps += [order.Step(task, order.POST, 0, way, master)
                       for task in (*workers, *bystanders)]
        self.steps += [order.Step(master, order.WAIT, first, way, master),
                       order.Step(master, order.WAIT, first + 1,
                                  way if way == order.BY_EXIT else order.NOTHING)]
        self.send(master, collector, FIRST_OWN_TAG)
        self.receive_all(master, order.POLL_ONCE)
        self.receive_all(collector)
        for task in workers if way != order.BY_EXIT else []:
            self.tell(master, task)

    def sample_of(self, host):
        return self.rng.sample([task for task in self.tasks if self.hosts[task] == host], 2)


class RelayedFarm(Farm):
    """The master passes the report on in another |way| than by a message."""

    def __init__(self, way, seed, scale):
        manners = [order.ENDS_EARLY | order.DONT_ROUTE] * 5
        order.Program.__init__(self, seed, scale, [1, 1, 1, 1, 0], manners)
        master, relay, collector, _, worker = self.tasks
        members = self.tasks[:4] if way == order.BY_LATE_BARRIER else [master, relay]
        if way == order.BY_LATE_BARRIER:
            self.steps += [order.Step(task, order.MEET, tag=way) for task in members]
        self.tell(relay, worker)
        self.send(worker, collector, RESULT, is_sized=True)
        self.tell(worker, master)
        post = len(self.steps)
        self.steps.append(order.Step(master, order.POST, tag=way))
        self.steps += [order.Step(task, order.WAIT, post, way) for task in members[1:]]
        self.send(relay, collector, RESULT)
        self.receive_all(collector)


class HeldFarm(Farm):
    """A collector on host 0 takes heartbeats and polls, while the link of host 1 or some neighbours
    stand still. These go on only after its last round, so a needless wait never ends."""

    def __init__(self, seed, scale):
        rng = random.Random(f"held {seed}")
        counts = [rng.choice([1, 3, 4, 5, 6, 8, 14, rng.randint(15, 40)]),
                  *(rng.choice([1, 1, 1, 2, 2, 3, 4, rng.randint(5, 40)]) for _ in OTHER_HOSTS)]
        hosts = [host for host, count in enumerate(counts) for _ in range(count)]
        near = [0] * 4 + [order.NO_MEMORY_SHARED, order.HANDLER, order.MATCHER]
        far = [0, 0, order.DONT_ROUTE]
        manners = [order.ENDS_EARLY | rng.choice(far if host else near) for host in hosts]
        order.Program.__init__(self, seed, scale, hosts, manners)
        self.bytes_left = 1 << 30
        self.near, self.slow, self.third = (
            [task for task in self.tasks if hosts[task] == host] for host in range(3))
        self.collector, *self.neighbours = self.near
        if len(self.neighbours) >= 2:
            rng.choice([self.let_neighbours_sleep, self.stop_neighbour])()
        self.hold_link()

    def talk(self, task, peers, times):
        for peer in peers * times:
            self.tell(task, peer)
            self.tell(peer, task)

    def make_rounds(self, beaters, tag, looked_for):
        """A heartbeat may answer the collector, or a task that turns among the beaters."""
        rng, collector = self.rng, self.collector
        self.cue(collector, *beaters)
        for _ in range(rng.randint(2, 4)):
            for beater in beaters:
                asker = rng.choice([beater, collector, self.third[0]])
                if asker != beater:
                    self.tell(asker, beater)
                self.send(beater, collector, tag)
                self.receive_last(collector, rng.choice([order.RECV, *order.OTHER_RECEIVES]))
            self.steps.append(order.Step(collector, order.LOOK, tag=looked_for))

    def let_neighbours_sleep(self):
        rng, sender = self.rng, self.third[0]
        sleepers = self.neighbours[1:][:rng.choice([1, 2, 12])]
        if rng.random() < 0.5:
            receivers = [[*sleepers[:2], *[self.collector] * rng.randrange(2)]]
        else:
            receivers = sleepers
        for peers in receivers * UNREAD_MESSAGES:
            self.send(sender, peers, FIRST_OWN_TAG, is_sized=True)
        self.send(sender, self.near[:2], FIRST_OWN_TAG)
        self.tell(sender, self.neighbours[0])
        self.make_rounds([self.neighbours[0], *self.third, *self.slow], HEARTBEAT, FIRST_OWN_TAG)
        self.receive_all(self.collector)
        self.cue(self.collector, *sleepers)
        for task in self.neighbours:
            self.receive_all(task)

    def stop_neighbour(self):
        *others, stopped = self.near[:6]
        self.talk(stopped, others, 4)
        self.collector = others.pop()  # it gets each multicast last
        flag = len(self.steps)
        self.steps += [order.Step(stopped, order.STAND, (1 << stopped) - 1,
                                  amount=self.rng.randint(10, 100)),
                       order.Step(self.collector, order.WAIT, flag, order.CUE)]
        self.make_rounds([*others, *self.third], HEARTBEAT, HEARTBEAT)
        self.steps.append(order.Step(self.collector, order.POST, flag + 1, order.CUE))
        self.collector = self.near[0]

    def hold_link(self):
        """A worker's result is on that link. The master has its report, and says so at once."""
        rng, collector, worker = self.rng, self.collector, self.slow[0]
        master, *beaters = self.neighbours or [self.third[0]]
        if rng.random() < 0.5:
            self.talk(worker, self.near, thresholds.value("OFTEN_MESSAGES") + 4)
        self.send(worker, collector, HEARTBEAT)
        self.receive_all(collector)
        for task in self.tasks:  # the link has carried all that is needed
            if task != worker:
                self.cue(task, worker)
        self.send(worker, rng.choice([collector, [collector]]), RESULT, is_sized=True)
        if self.neighbours and rng.random() < 0.5:
            self.tell(worker, master)
        else:
            self.steps += [order.Step(worker, order.POST, tag=order.BY_EXIT),
                           order.Step(master, order.WAIT, len(self.steps), order.BY_EXIT)]
        self.cue(master, collector)
        self.steps.append(order.Step(collector, order.LINK, 1, amount=0))
        if self.neighbours and not self.manners[collector] & order.MATCHER and rng.random() < 0.3:
            self.tell(master, collector)  # now only the result is worth a wait
            self.make_rounds([master, *beaters, *self.third], HEARTBEAT, HEARTBEAT)
            last = order.POLL_ONCE
        else:
            self.send(master, collector, RESULT)
            tag = rng.choice([HEARTBEAT, RESULT, order.ANY])
            if tag == order.ANY:
                self.takes_any_tag.add(collector)
                self.owed[collector] = [(order.ANY, order.ANY)] * 2
            self.make_rounds([*beaters, *self.third], max(tag, HEARTBEAT), RESULT)
            last = order.RECV
        self.steps.append(order.Step(collector, order.LINK, 1, amount=1))
        self.receive_all(collector, last)


@pytest.fixture
def network():
    if reason := netbed.reason_not():
        pytest.skip(reason)
    with netbed.Network(OTHER_HOSTS) as found:
        # Else the bridge borrows the hardware address of a cable, and loses it when that is cut.
        found.ip(netbed.SWITCH, "link set br0 address 02:00:00:00:00:01",
                 f"address add {MASTER_ADDRESS}/24 dev br0")
        yield found


def slow_down(network, hosts=OTHER_HOSTS):
    shape = ["root", "tbf", "rate", f"{SLOW_MBIT}mbit", "burst", "32kb", "latency", "50ms"]
    for host in hosts:
        for place, device in (host, "eth0"), (netbed.SWITCH, "v-" + host):
            netbed.command(*network.enter(place), "tc", "qdisc", "add", "dev", device, *shape)


def play(side, network, kind, cases, **variables):
    order.play(side, kind, cases, network.enter(netbed.SWITCH), host_name=MASTER_ADDRESS,
               environment=network.environment() | variables,
               hosts=[*map(netbed.address_of, OTHER_HOSTS)])


@pytest.mark.parametrize("links", [pytest.param("fast", marks=pytest.mark.full), "slow"])
def test_results_come_before_the_word_to_finish(side, network, links):
    scales = [scale for scale in order.scales(min(order.BYTES_MAX, order.BYTES_PER_PROGRAM))
              if scale.bytes > order.WORD_BYTES]
    if links == "slow":
        slow_down(network)
    play(side, network, Farm, order.cases_of(scales, order.SHARE * order.SHARE))


FURTHER_WAYS = "a barrier with the collector", "leaving", "an exit"


@pytest.mark.parametrize("name, way", [
    *(pytest.param("ours", way, marks=[pytest.mark.full] * (way in FURTHER_WAYS)) for way in WAYS),
    *(pytest.param("original", way, marks=pytest.mark.full) for way in WAYS
      if WAYS[way] in KEPT_BY_ORIGINAL)])
def test_results_come_before_a_report_by(request, network, name, way):
    seeds = order.SEEDS[:max(2, len(order.SEEDS) // order.SHARE)]
    slow_down(network)
    play(request.getfixturevalue(name), network, functools.partial(SilentFarm, WAYS[way]),
         [(seed, order.Scale(bytes=SILENT_BYTES)) for seed in seeds])


@pytest.mark.parametrize("way", ["a barrier with the collector", "an exit"])
def test_results_come_before_a_report_that_is_passed_on_by(ours, network, way):
    slow_down(network)
    play(ours, network, functools.partial(RelayedFarm, WAYS[way]),
         [(0, order.Scale(bytes=SILENT_BYTES))])


def test_a_held_word_outlasts_its_sender(ours, network):
    slow_down(network)
    play(ours, network, LastWordFarm, [(0, order.Scale(bytes=SILENT_BYTES))])


def test_collectors_that_lag_behind_their_master_miss_no_result(ours, network):
    """In these farms the reports overtake long results to collectors that poll in turn."""
    slow_down(network)
    play(ours, network, Farm, [(3, order.Scale(bytes=131068))] * 4 +
         [(3, order.Scale(bytes=65536))] * pvmtest.size(2, 30))


def test_others_go_on_while_a_link_or_a_neighbour_stands_still(side, network):
    slow_down(network, OTHER_HOSTS[:1])
    play(side, network, HeldFarm,
         [(seed, order.Scale(bytes=SILENT_BYTES)) for seed in pvmtest.seeds(4, 100, 1000)])


@pytest.mark.parametrize("hosts, is_ordered", [([1, 0, 0], True), ([1, 2, 0], False)])
def test_the_judge_follows_a_chain_only_on_the_host_of_the_receiver(hosts, is_ordered):
    """Task 0 sends a result to task 2, and its report reaches that by task 1."""
    farm = Farm.__new__(Farm)
    order.Program.__init__(farm, 0, order.Scale(), hosts, [0] * 3)
    farm.send(0, 2, order.OPEN_TAGS[0])
    farm.tell(0, 1)
    farm.send(1, 2, order.OPEN_TAGS[0])
    farm.receive_all(2)
    order.judge(farm, [[], [1], [0, 3]])
    assert accepts(order.judge, farm, [[], [1], [3, 0]]) != is_ordered
