# SPDX-License-Identifier: BSD-3-Clause
"""The script whose checkpoints the releases have stored, in the folders beside it.

To record one, start it as test_teams.py does, with HOLD=1, and send `pvm` SIGTERM after "held"."""
import dataclasses
import os
import pickle
import time

import pvm


@dataclasses.dataclass
class State:
    step: int
    names: list


def solve(kept):
    state, large = kept[0], bytearray(kept[1])
    print(f"member {team.rank} from {state}, {len(large)} bytes, sum {sum(large)}", flush=True)
    state.step, state.names = 7, ["é", team.rank]
    large += bytes(range(100)) * 700 * team.rank  # too large for the pickle itself
    team.commit((state, pickle.PickleBuffer(large)))
    while "HOLD" in os.environ:
        team.barrier()
        print("held", flush=True)
        time.sleep(0.05)


team = pvm.team("stored")
team.run(solve, (State(0, []), b""))
