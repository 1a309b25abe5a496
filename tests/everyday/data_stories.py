# SPDX-License-Identifier: BSD-3-Clause
"""Projects whose data the jobs only read."""
from story import Story

DATA = "mkdir -p data/2024; seq 5 >data/2024/a; seq 7 >data/b"
EACH = "OPTIONS='--read-only data' each"

STORIES = [
    Story("search_data_that_grow_between_runs", "run detached tasks",
          {"job": "#!/bin/sh\nfind data -type f | sort | xargs grep -c $1 >$1.out\n"},
          [f"{DATA}; {EACH} ./job 1 2",
           f"seq 20 >>data/b; mv data/2024 data/old; {EACH} ./job 1 2"]),
    Story("index_data_and_then_correct_them", "run detached tasks",
          {"index": "#!/bin/sh\ncksum $1 >$1.sum\n", "correct": "#!/bin/sh\necho 0 >>$1\n"},
          [f"{DATA}; {EACH} ./index data/b", "each ./correct data/b",
           f"rm data/b.sum; {EACH} ./index data/b"]),
    Story("rerun_with_results_beside_the_data", "run detached tasks",
          {"job": "#!/bin/sh\ncat settings $1 >$1.out\n:", "settings": "old\n"},
          [f"{DATA}; {EACH} ./job data/b data/2024/a",
           f"echo new >settings; {EACH} ./job data/2024/a data/b"], quick="run-copies"),
]
