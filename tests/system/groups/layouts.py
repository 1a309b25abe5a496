# SPDX-License-Identifier: BSD-3-Clause
"""Where the members of a group run."""
from typing import NamedTuple

import mppbed


class Layout(NamedTuple):
    hosts: int = 1
    nodes: int = 0
    kind: str = "local"
    fabric: str = "tcp"

    def __str__(self):
        return (f"{self.nodes} {self.kind} nodes with fabric {self.fabric}" if self.nodes else
                f"{self.hosts} hosts")

    def start(self, vm):
        if self.nodes:
            vm.env.update(mppbed.environment(self.kind, size=self.nodes, fabric=self.fabric))
        vm.start()
        if self.hosts > 1:
            vm.add(f"local:{self.hosts - 1}")
        return vm
