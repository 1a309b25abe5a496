# SPDX-License-Identifier: BSD-3-Clause
"""Measures a warm start of Python with numpy on a host that gets the user's software."""
# mypy: allow-untyped-calls
import pathlib
import statistics
from typing import Any, Optional

import folders
from contestants import Failed, Lacking, run
from goals import OURS, Goal, Measure, Scale, Topic
import sshbed  # type: ignore  # contestants has put it on the path

HOST = folders.HOSTS[0]
PYTHON, SCRIPT = "/usr/bin/python3", "import numpy"
FUSE = pathlib.Path("/dev/fuse")
# Distributions open the device to all users by udev, which a minimal system lacks. This does the
# same in the namespace of the host alone.
OPEN_FUSE = f"cp -a {FUSE} /run/fuse; chmod 666 /run/fuse; mount --bind /run/fuse {FUSE}"


def absent(build: Any) -> Optional[str]:
    """Returns the reason why the measure cannot run here, or None."""
    if not (build.bin / "pvm-fs").exists():
        return "built without pvm-fs"
    if not FUSE.exists():
        return f"no {FUSE}"
    try:
        run([PYTHON, "-c", SCRIPT])
    except (Failed, OSError):
        return f"{PYTHON} has no numpy"
    return sshbed.reason_not() or None


def play(player: Any, _: Measure, scale: Scale) -> dict[str, float]:
    """The first start of each kind fills the caches, and does not count."""
    if reason := absent(player.build):
        raise Lacking(reason)
    local = f"env OPENBLAS_NUM_THREADS=1 {PYTHON} -c '{SCRIPT}'"
    lines = {"local": local, "warm": f"pvm mpirun --software mine -H {HOST} -n 1 {local}"}
    with folders.on_hosts(False, player.build, [HOST]) as (project, _meeting):
        project.bed.run(HOST, "sh", "-ec", OPEN_FUSE)
        project.fill(1, 0, {})
        project.machine.start()
        project.machine.add(HOST)
        starts = {name: [project.seconds(line, []) for _start in range(1 + scale["mpi_starts"])]
                  for name, line in lines.items()}
    figures = {name: statistics.median(seconds[1:]) for name, seconds in starts.items()}
    return {**figures, "extra": figures["warm"] - figures["local"]}


TOPIC = Topic("software", "The user's software on another host", (
    Measure("numpy_start", "a start of Python with numpy", play, "",
            {"local": "without PVM, s", "warm": "on the host, s", "extra": "the difference, s"},
            (OURS,), rounds=3),
), (
    Goal("a warm start of numpy, beyond a local one", "numpy_start", "extra", 0.3, unit="s"),
))
