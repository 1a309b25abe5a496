# SPDX-License-Identifier: BSD-3-Clause
"""A user whose virtual machine stays up for weeks."""
from story import Story

STANDING = "echo quit | pvm >/dev/null 2>&1"
JOB = {"job": "#!/bin/sh\necho $1 >$1.out\n"}

STORIES = [
    Story("work_on_beside_the_tasks_of_a_killed_pvm", "run tasks", JOB,
          [STANDING, "pvm -np 1 sh -c 'touch ~/begun; exec sleep 3600' & "
           "until [ -e ~/begun ]; do sleep 0.05; done; { kill -KILL $!; wait; } 2>/dev/null",
           "each ./job a b"], places="alone"),
    Story("sweep_with_thresholds_that_are_met", "run detached", JOB,
          ["OPTIONS='--load 10000 --memfree 1M' each ./job a b c"]),
    Story("fetch_deleted_results_again", "detached",
          {"job": "#!/bin/sh\necho $1 | tee $1.out\n"},
          ["""[ $WAY != plain ] || { each ./job a b; exit; }
              OPTIONS='--detach --name sweep --return {}.out' each_run ./job a b >/dev/null &&
              pvm runs sweep wait >/dev/null && rm a.out b.out && pvm runs sweep fetch --all &&
              pvm runs sweep remove >/dev/null"""], quick="detached-alone"),
    Story("remove_a_python_job_and_run_it_again", "pool", {"factor": "2", "main.py": """
              import pool
              def scaled(x):
                  return x * int(open("factor").read())
              with pool.executor(job="monday") as ex:
                  print(*ex.map(scaled, range(4)))
          """},
          [STANDING, "python main.py",
           "[ $WAY = plain ] || pvm runs | grep -q monday",
           "[ $WAY = plain ] || pvm runs monday remove >/dev/null",
           "echo 3 >factor; python main.py"], places="alone shared"),
    Story("watch_the_status_while_runs_come_and_go", "run detached pool", JOB,
          [STANDING, "until [ -e ~/over ]; do pvm status; done | grep -E '^(Problem|Failed)' & "
           "for input in a b c d; do each ./job $input; done; touch ~/over; wait"],
          places="alone beside",
          warnings=[r"pvm run: the hosts stay in the virtual machine, .*",
                    r"pvm run: two hosts have no majority after a loss: .*"]),
]
