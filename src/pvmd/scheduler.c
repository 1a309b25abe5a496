/* SPDX-License-Identifier: BSD-3-Clause */
/* The shell scripts for the providers `slurm` and `command`. */
#include "pvmd/scheduler.h"

#include "base/str.h"

#define SECONDS_NS(n) (UINT64_C(1000000000) * (n))

static const struct scheduler by_commands = {
    .name = "command",
    .check = "for id; do (eval \"${PVM_CHECK:-:} \\\"\\$id\\\"\") >&2 || printf '%s\\n' \"$id\"; "
             "done",
    .check_every_ns = SECONDS_NS(10),
};

/* --immediate limits the wait in the queue; --no-kill keeps the job when one node fails. */
static const struct scheduler slurm = {
    .name = "slurm",
    .list = "if [ \"$PVM_POOL_GIVEN\" ]; then scontrol show hostnames \"$SLURM_JOB_NODELIST\"; "
            "else sinfo -h -N -o %N ${PVM_PARTITION:+-p \"$PVM_PARTITION\"} | uniq; fi",
    .check = "all=$(squeue -h -u \"$(id -u)\" -o ' %A %t ') || exit\n"
             "for id; do\n"
             "  case $all in *\" $id CG \"*) ;; *\" $id \"*) continue;; esac; echo \"$id\"\n"
             "done",
    .check_every_ns = SECONDS_NS(60), /* squeue(1) asks not to be run in tight loops */
    /* salloc names the job, and then waits until the nodes have booted and run their prolog. */
    .allocate = "f() { n=$1; shift; w=$(IFS=,; echo \"$*\"); job= said= ready=\n"
                "{ salloc --no-shell --no-kill --immediate=10 --exclusive -J pvm "
                "-N \"$PVM_MIN_NODES-$n\" ${PVM_PARTITION:+-p \"$PVM_PARTITION\"} "
                "${w:+-w \"$w\"} 2>&1 && echo :ready; } | {\n"
                "  while read -r line; do case $line in\n"
                "    *'Granted job allocation '*)\n"
                "      job=${line##*Granted job allocation }; job=${job%%[!0-9]*}\n"
                "      echo \"$job\";;\n"
                "    :ready) ready=$job;;\n"
                "    *) said=$line;;\n"
                "  esac; done\n"
                "  [ \"$ready\" ] || { echo \"$said\" >&2; exit 1; }\n"
                "  scontrol show hostnames \"$(squeue -h -j \"$job\" -o %N)\"\n"
                "}; }; f",
    .load = "f() { job=$1 node=$2; shift 2; exec srun --jobid=\"$job\" --overlap --no-kill "
            "--kill-on-bad-exit=0 -N1 -n1 -w \"$node\" --mpi=none -Q \"$@\"; }; f",
    .free = "scancel -Q",
};

const struct scheduler *scheduler_find(const char *provider)
{
    static const struct scheduler *const all[] = {&by_commands, &slurm};
    for (size_t i = 0; provider && i < ARRAY_LEN(all); i++) {
        if (str_equal(all[i]->name, provider))
            return all[i];
    }
    return NULL;
}

/* The allocator and the daemon's input write into one pipe, so that one loop waits for both. The
 * last line ends the writers. */
const char scheduler_hold_script[] =
    "{\n"
    "  { (eval \"$PVM_ALLOC \\\"\\$@\\\"\"); printf '\\n:exit %s\\n' $?; } &\n"
    "  cat; printf '\\n:released\\n'; sleep 300; echo " SCHEDULER_LOST "\n"
    "} | {\n"
    "  trap '' PIPE; id= released=\n"
    "  until [ \"$id\" ] && [ \"$released\" ]; do\n"
    "    read -r line || break\n"
    "    case $line in\n"
    "    ':exit 0') [ \"$id\" ] || break; echo " SCHEDULER_GRANTED ";;\n"
    "    :exit*) break;;\n"
    "    :released) released=1;;\n"
    "    " SCHEDULER_LOST ") id=; break;;\n"
    "    *) id=${id:-$line}; printf '%s\\n' \"$line\";;\n"
    "    esac\n"
    "  done\n"
    "  [ -z \"$id\" ] || (eval \"$PVM_FREE \\\"\\$id\\\"\") < /dev/null > /dev/null 2>&1\n"
    "  kill 0\n"
    "}\n";
