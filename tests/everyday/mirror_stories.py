# SPDX-License-Identifier: BSD-3-Clause
"""Projects with data that are edited, moved and swapped between runs."""
from story import Story

WAYS = "run detached pool tasks"
JOB = {"job": "#!/bin/sh\ncat settings data/* | cksum >$1.out\n", "settings": "1\n"}
DATA = "mkdir data; seq 300000 >data/a; seq 300000 | tac >data/b"

STORIES = [
    Story("correct_a_line_of_the_data", WAYS, JOB,
          [f"{DATA}; each ./job x", "sed -i '7d; 200000s/$/ remark/' data/a; each ./job y"],
          places="copies"),
    Story("swap_two_files_of_one_size_and_time", WAYS, JOB,
          [f"{DATA}; touch -d @9 data/*; each ./job x",
           "mv data/a a; mv data/b data/a; mv a data/b; each ./job y"], places="copies"),
    Story("count_in_a_large_reference", "run detached",
          {"job": "#!/bin/sh\ncat ref/*.txt | grep -c $1 >$1.out\n:", "ref/a.txt": "cat\n"},
          ["./job cat; truncate -s 201M ref/index; each ./job cat; rm ref/index"],
          places="unasked",
          warnings=[r"pvm run: (sending 201.0 MiB to|To send less,|the slots have copied) .*"]),
    Story("grow_by_a_large_result", "run",
          {"job": "#!/bin/sh\ntruncate -s $1 $1.out; ls\n"},
          ["each ./job 201M; each ./job 1; rm 201M.out"], places="unasked"),
    Story("switch_settings_on_a_file_server", "run pool tasks",
          {"job": "#!/bin/sh\ncat settings >$1.out\n", "slow": "1\n", "fast": "2\n"},
          ["touch -d @9 slow fast; cp -p slow settings; each ./job x",
           "cp -p fast settings; each ./job y"], places="sshfs", quick="run-sshfs"),
    Story("compress_until_the_disk_is_full", "run", {"job": "#!/bin/sh\ngzip -n $1\n"},
          ["seq 50000 | tee a >b; each ./job a", "touch ~/full; each ./job b"], places="sshfs",
          warnings=["pvm run: jobs have removed 1 file; .*"],
          error="No space.*Backups .* 0.3 MiB; `pvm clean --backups`"),
    Story("send_a_script_to_a_named_folder", "run detached", {"job": "#!/bin/sh\necho $1 >&2\n"},
          ["OPTIONS='--basefile job --workdir named' each ./job x y"], places="unasked",
          warnings=["x|y"], quick="run-unasked"),
    Story("lack_the_data_on_one_host", "run",
          {"job": "#!/bin/sh\ncat data && sleep 0.1\n", "data": "good\n"},
          ["[ $(OPTIONS=-j2 each ./job $(seq 40) 2>&1 | grep -cx good) -ge 30 ] && echo most"],
          places="outdated"),
]
