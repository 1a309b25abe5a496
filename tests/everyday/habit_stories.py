# SPDX-License-Identifier: BSD-3-Clause
"""Habits that people bring from their own computer."""
from story import Story

ALL_WAYS = "run detached pool tasks"
WAYS_WITH_FAILURES = "run detached pool"
SERIES = 'compile "$EVERYDAY/series.c"'
RESTARTED = [r"pvm: .* by signal 9.*", r"pvm: the job restarts from commit .*",
             r"pvm: \w+ is cut back to commit 1, and the rest is in .*"]
SKIPPING = """
    #!/bin/sh
    test -e $1.out && exit
    cat heading >$1.out
    case $1 in bad*) exit 1 ;; large*) sleep 1 ;; esac
    echo "rows of $1" >>$1.out
"""

STORIES = [
    # ---- skip an output that exists ----
    Story("skip_finished_outputs", ALL_WAYS, {"job": SKIPPING, "heading": "first\n"},
          ["each ./job a b c", "echo second >heading; rm b.out; each ./job a b c d"],
          quick="detached-copies"),
    Story("skip_begun_outputs", WAYS_WITH_FAILURES, {"job": SKIPPING, "heading": "first\n"},
          ["each ./job large1 a b c large2 large3 large4 bad{1..6} d e"]),
    Story("skip_where_a_host_lacks_the_tool", "run detached", {"job": """
              #!/bin/sh
              test -e $1.out || "$HOME/tool" $1 >$1.out
          """}, [r"printf '#!/bin/sh\nsleep 0.5; echo $1\n' >~/tool; chmod +x ~/tool",
                 "ATTEMPTS=2 each ./job {1..6}"], places="alone beside",
          warnings=["pvm run: north gets no jobs: job . looked for ~/tool, .*",
                    "pvm run: north gets no jobs for 1 min: they fail there and succeed .*",
                    r"pvm run: only \S+ can run the jobs, so the run pauses while .*"]),
    Story("skip_the_steps_of_a_failed_attempt", "run detached", {"job": """
              #!/bin/sh
              test -e $1.out || { echo half >$1.out; exit 1; }
              echo whole >>$1.out
          """}, ["ATTEMPTS=2 each ./job a b"]),

    # ---- tell an answer by the exit status ----
    Story("answer_by_status", WAYS_WITH_FAILURES, {"word": "1\n", "job": """
              #!/bin/sh
              seq $1 | grep -cxf word >found/$1
          """}, ["mkdir found; echo 5 >word; each ./job 2 4 6", "cat found/*",
                 "echo 3 >word; each ./job 2 4 6", "echo 7 >word; each ./job 2 4 6"],
          quick="run-copies"),

    # ---- append to a table of several runs ----
    Story("append_a_row_in_each_run", ALL_WAYS, {"job": "#!/bin/sh\necho $1 >>table\n"},
          ["each ./job a", "echo remark >>table; each ./job b", "each ./job c"],
          quick="pool-copies"),
    Story("append_the_output", WAYS_WITH_FAILURES, {},
          ["each echo a b >>table", "each echo c d >>table"]),
    Story("append_between_a_kill_and_its_resume", "tasks", {},
          [SERIES, "simulate a table 30", "simulate_until_killed b table 30",
           "simulate c table 30", "OPTIONS='--per-host table' simulate b table 30"],
          warnings=[r"pvm: the last pvm in \S+ has not seen the end of its job; .*",
                    r"pvm: warning: (table keeps its|check) bytes 6 to 10 .*"]),
    Story("append_through_a_crash", "tasks", {},
          [SERIES, "simulate a table 1", "simulate_with_crash b table 1"], warnings=RESTARTED),

    # ---- watch a file ----
    Story("watch_a_log", ALL_WAYS, {"log": "begun\n", "job": "#!/bin/sh\necho $1 >>log\n"},
          ["tail -F log >/dev/null 2>&1 & trap 'kill $!' EXIT; each ./job a && each ./job b"],
          quick="tasks-copies"),
    Story("watch_a_series_through_a_crash", "tasks", {"series": ""},
          [SERIES, """tail -F series >/dev/null 2>&1 & trap "kill $!" EXIT
                      simulate_with_crash a series 1"""], warnings=RESTARTED),

    # ---- fail, edit and repeat ----
    Story("fail_edit_and_repeat", WAYS_WITH_FAILURES, {"job": """
              #!/bin/sh
              { echo "share of $1"; echo $((60 / $1)); } >$1.out 2>/dev/null
          """}, ["each ./job 0 1 2", "sed -i 's/60/90/' job; each ./job 0 1 2",
                 "sed -i 's|/ $1|/ ($1 + 1)|' job; each ./job 0 1 2"], quick="run-beside"),
    Story("fail_edit_and_repeat_one_task", "tasks", {"job": "#!/bin/sh\nseq 2 >$1.out; exit 1\n"},
          ["each ./job a", "sed -i 's/2/3/; s/exit 1//' job; each ./job a"]),

    # ---- delete the project ----
    Story("delete_the_project_and_begin_anew", ALL_WAYS, {"job": SKIPPING, "heading": "first\n"},
          ["each ./job a b", "mv job ..; cd; rm -r project; mkdir project; mv job project",
           "echo again >heading; each ./job b c"], places="alone copies beside",
          quick="run-copies"),

    # ---- keep settings in one place ----
    Story("settings_with_an_unused_path", "pool", {"rate": "4\n", "main.py": """
              import os, pool
              def work(settings):
                  return settings["factor"] * int(open("rate").read())
              with pool.executor() as ex:
                  print(ex.submit(work, {"factor": 3, "plot": os.path.abspath("a.png")}).result())
          """}, ["python main.py"], quick="pool-copies"),
    Story("settings_in_a_module", "pool", {"setup.py": """
              import threading
              class Meter:
                  def __init__(self):
                      self.guard, self.unit = threading.Lock(), "m"
              meter = Meter()
          """, "main.py": """
              import pool
              from setup import meter
              def label(length):
                  return f"{length} {meter.unit}"
              meter.unit = "km"
              with pool.executor() as ex:
                  print(*ex.map(label, [1, 2]))
          """}, ["python main.py"], places="alone copies", error=r"Error: .*\bmeter\b"),
]
