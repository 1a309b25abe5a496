# SPDX-License-Identifier: BSD-3-Clause
"""Draws a working day for test_histories.py: a job, and the steps of its user.

The job of a key counts its starts in a checkpoint, and fails until that reaches the number in the
file KEY.need. If its home has .gates/hold.KEY, it waits after its work."""
import random
from typing import NamedTuple

KEYS = ["k1", "k2", "k3"]
HERE, AWAY, BOTH = ":", "north", "north,:"
# A deed is repeatable. It has the key k, the count n, and all that the job has read in v.
DEEDS = {
    "result": 'echo "$v" >$k.csv',
    "series": 'echo "$v" >>"out/$k series"',
    "rotation": 'echo "$v" >$k.$n.dump; rm -f $k.$((n - 1)).dump',
    "rename": 'echo "$v" >$k.part; mv $k.part out/$k.last',
    "build": 'mkdir -p $k.t/deps; rm -f $k.t/sim $k.t/deps/sim; echo "$v" >$k.t/deps/sim\n'
             'ln $k.t/deps/sim $k.t/sim',
    "write through a hard link": 'echo "$v" >>$k.one; cat out/$k.two >$k.seen',
    "new hard link": 'ln -f $k.need out/$k.need',
    "absolute link": 'mkdir $k.run$n; cat $k.latest/v >$k.run$n/v; echo "$v" >>$k.run$n/v\n'
                     'ln -sfn "$PWD/$k.run$n" $k.latest',
    "write through outward links": 'cat $k.far/v $k.note >$k.read\n'
                                   'echo "$v" | tee -a $k.far/v >>$k.note',
    "move an outward link": 'mkdir $k.in$n; cat $k.away/v $k.need >$k.in$n/v\n'
                            'ln -sfn $k.in$n $k.away',
    "mode": 'stat -c %a $k.d >>$k.d/modes; chmod 7$((n % 8))$((n % 2)) $k.d',
    "closed folder": 'mkdir -p $k.ro; chmod u+w $k.ro; echo "$v" >$k.ro/f; chmod a-w $k.ro',
}
JOB = """#!/bin/sh -e
k=$1 n=$(($(cat $1.state 2>/dev/null || echo 0) + 1))
v="$n $(cat settings)"
%s
echo $n >$k.state
mkdir -p ~/.gates; : >~/.gates/came.$k
while [ -e ~/.gates/hold.$k ]; do sleep 0.02; done
[ $n -ge $(cat $k.need) ]
"""
PROJECT = f"""mkdir out; echo first >settings
for k in {" ".join(KEYS)}; do
    echo 0 >$k.need; echo start >$k.one; ln $k.one out/$k.two; mkdir -m 770 $k.d $k.run0
    echo start >$k.run0/v; ln -s "$PWD/$k.run0" $k.latest
    o=$PWD.outside/$k; mkdir -p $o.far $o.away; echo start | tee $o.far/v $o.away/v >$o.note
    ln -s $o.* .
done"""
EDITS = ["echo %d >settings", "echo %d >>settings", "echo %d >new; mv new settings",
         "sed -i s/$/%d/ settings"]
FAIL = "echo $(($(cat {0}.state 2>/dev/null || echo 0) + {1})) >{0}.need"


class Run(NamedTuple):
    hosts: str
    is_detached: bool
    tries: int = 1
    held: tuple = ()  # the run is cancelled while these jobs wait


class LateHost(NamedTuple):
    """The first job waits here. The user edits, and adds the host that runs the others."""
    edit: str
    is_detached: bool


class Resume(NamedTuple):
    """Goes on with the last run: first with its cancelled jobs, else with its failed ones."""


class Edit(NamedTuple):
    line: str


def draw_run(draw, edit):
    is_detached = draw.random() < 0.25
    if draw.random() < 0.15:
        return [Edit("for k in *.need; do echo 0 >$k; done"), LateHost(edit(), is_detached)]
    hosts = draw.choice([AWAY] * 4 + [BOTH, HERE])
    # A host with several failures is suspected, and its jobs get a further attempt.
    steps = [Edit("for k in *.need; do echo 0 >$k; done")] * (hosts == BOTH)
    failing = draw.sample(KEYS, draw.randint(0, 1 if hosts == BOTH else 2))
    steps += [Edit(FAIL.format(key, draw.randint(2, 4))) for key in failing]
    held = tuple(draw.sample(KEYS, draw.choice([0, 0, 0, 1, 2])))
    tries = draw.choice([1, 1, 2])
    steps.append(Run(hosts, is_detached, tries, held))
    for _ in range(draw.randint(0, 2) if failing or held else 0):
        steps += [Edit(edit())] * draw.randint(0, 1) + [Resume()]
    return steps


def draw_history(seed):
    """Returns the text of the job, and the steps."""
    draw = random.Random(seed)

    def edit():
        return draw.choice(EDITS) % draw.randrange(1000)

    deeds = draw.sample(list(DEEDS.values()), draw.randint(2, 5))
    steps = [Edit(PROJECT), *draw_run(draw, edit), Edit(edit()), *draw_run(draw, edit)]
    return JOB % "\n".join(deeds), steps
