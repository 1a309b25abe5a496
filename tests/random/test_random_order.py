# SPDX-License-Identifier: BSD-3-Clause
"""No message overtakes one that was sent before it. order.py draws and judges the programs."""
import os

import pytest

import order
import thresholds
from order import SHARE, cases_of, scales
from planting import accepts, planted


@pytest.mark.parametrize("processors", [pytest.param(1, marks=pytest.mark.full), 2])
def test_delivery_on_one_host_is_causal(side, processors):
    talks = cases_of([*scales(order.BYTES_MAX)], SHARE)
    allowed = sorted(os.sched_getaffinity(0))
    chosen = [allowed[os.getpid() % len(allowed)]] if processors == 1 else allowed[:processors]
    order.play(side, order.Talk, talks if SHARE == 1 else talks[processors - 1::2],
               ["taskset", "-c", ",".join(map(str, chosen))])


def test_reports_are_taken_in_the_order_of_their_arrival(side):
    # A busy receiver's socket has no room for long reports, which then do not reach its host.
    messages_max = 2 * thresholds.value("OFTEN_MESSAGES")
    short = [scale for scale in scales(2 * thresholds.value("DIRECT_SHORT_BYTES"))
             if scale.bytes > order.WORD_BYTES or 1 < scale.messages <= messages_max]
    hosts = 3 if side.name == "ours" else 1  # the original has one host on a computer
    order.play(side, order.Reports, cases_of(short, SHARE * SHARE), hosts=hosts)


@planted(overtaken={"log": [3, 0]}, lost={"log": [0]}, repeated={"log": [0, 3, 3]},
         doubled={"log": [0, 0]}, spoilt={"log": [0, order.WRONG_BODY]})
def test_the_judge(change, is_right):
    program, tag = order.Program(0, order.Scale(), [0] * 3, [0] * 3), order.OPEN_TAGS[0]
    program.send(0, 2, tag)
    program.send(0, 1, tag)
    program.receive_all(1)
    program.send(1, 2, tag)
    program.receive_all(2)
    assert accepts(order.judge, program, [[], [1], change.get("log", [0, 3])]) == is_right
