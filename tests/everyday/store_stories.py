# SPDX-License-Identifier: BSD-3-Clause
"""Stories about the room that PVM takes on disks."""
from story import Story

SQUARE = {"job": "#!/bin/sh\necho $(($1 * $1 * $(cat factor))) >$1.out\n", "factor": "1\n"}

STORIES = [
    Story("free_room_between_two_runs", "run detached pool tasks", SQUARE,
          ["each ./job 2 3", "echo 2 >factor; each ./job 2 3",
           "pvm clean --backups >/dev/null && echo 3 >factor && each ./job 2 3"]),
    Story("delete_the_backups_by_hand", "run detached pool tasks", SQUARE,
          ["each ./job 2", "echo 2 >factor; each ./job 2",
           "rm -rf .pvm-replaced ~/.local/state/pvm/replaced; echo 3 >factor; each ./job 2"],
          places="copies"),
]
