# SPDX-License-Identifier: BSD-3-Clause
"""A user who looks at the output of a simulation while it suffers."""
from habit_stories import RESTARTED, SERIES
from story import Story

STORIES = [
    Story("keep_a_table_open_in_a_pager_through_two_crashes", "tasks", {"table": "name step\n"},
          [SERIES, "exec 7<table; simulate_with_crash a table 1 && simulate_with_crash b table 1"],
          warnings=RESTARTED),
    Story("add_a_remark_between_a_kill_and_its_resume", "tasks", {"table": "name step\n"},
          [SERIES, "simulate_until_killed a table 30", "echo remark >>table",
           "OPTIONS='--per-host table' simulate a table 30"], places="alone copies",
          warnings=[r"pvm: the last pvm in \S+ has not seen the end of its job; .*",
                    r"pvm: warning: (table keeps its|check) bytes 11 to 17 .*"]),
    Story("test_the_restarts_and_then_simulate", "tasks", {"table": "name step\n"},
          [SERIES, "pvm $HOSTS --check-restart -np 2 ~/simulation a table 1 >/dev/null",
           "simulate a table 1"], places="alone copies",
          warnings=[r"pvm: the test runs the program several times, .*"]),
]
