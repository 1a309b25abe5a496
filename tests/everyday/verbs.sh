#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# The commands of a story's steps. day.py sets WAY and HOSTS. The way "plain" is the oracle: a
# loop, ProcessPoolExecutor, or a simulation that nothing disturbs.
# shellcheck disable=SC2086 # HOSTS and OPTIONS are lists of words

# [ATTEMPTS=N] [OPTIONS=...] each PROGRAM INPUT...: the status counts the inputs that have failed.
each() { "each_$WAY" "$@"; }

each_plain() {
    local input failed=0
    for input in "${@:2}"; do
        for _ in $(seq "${ATTEMPTS:-1}"); do "$1" "$input" && continue 2; done
        failed=$((failed + 1))
    done
    return $failed
}

each_run() { pvm run -k -j1 $HOSTS ${ATTEMPTS:+--retries $ATTEMPTS} $OPTIONS "$1" ::: "${@:2}"; }

each_detached() {
    OPTIONS="--detach --name sweep $OPTIONS" each_run "$@" >/dev/null || return
    pvm runs sweep wait >/dev/null
    local failed=$?
    pvm runs sweep fetch
    pvm runs sweep remove >/dev/null && return $failed
}

each_pool() { "$PYTHON" "$EVERYDAY/pool.py" "$@"; }

# A task that fails ends the others, so this way suits only inputs that succeed.
# shellcheck disable=SC2016
each_tasks() { pvm $HOSTS $OPTIONS -np $(($# - 1)) sh -c 'shift $PVM_INDEX; exec "$0" "$1"' "$@"; }

# python SCRIPT: the script may import pool.executor().
python() { PYTHONPATH=$PYTHONPATH:$EVERYDAY "$PYTHON" "$@"; }

# compile FILE: makes ~/simulation.
compile() { cc -o ~/simulation "$1" -lgpvm3 -lpvm3; }

# [OPTIONS=...] simulate NAME ARGUMENT...: runs or resumes ~/simulation, with the checkpoint NAME.
simulate() { (exec_simulation "$@"); }

exec_simulation() {
    exec pvm $HOSTS $OPTIONS --restart --checkpoint ~/"saved-$1" --checkpoint-every 0 -np 2 \
        ~/simulation "$@"
}

# Starts a simulation, and returns when both members wait behind a stored commit, as in series.c.
# Sets launcher and members to the pids.
hold_simulation() {
    : >~/said
    HOLD=1 exec_simulation "$@" 2>>~/said &
    launcher=$!
    until [ "$(grep -c '^held ' ~/said)" = 2 ] && [ -e ~/"saved-$1/pvm.checkpoint" ]; do
        kill -0 $launcher || { cat ~/said >&2 && exit 1; }
        sleep 0.05
    done
    mapfile -t members < <(sed -n 's/^held //p' ~/said)
}

# As simulate, but a member dies on the way.
simulate_with_crash() {
    [ $WAY != plain ] || { simulate "$@"; return; }
    hold_simulation "$@"
    kill -KILL "${members[0]}"
    wait $launcher
    local status=$?
    grep -v '^held ' ~/said >&2
    return $status
}

# As simulate, but `pvm` and the members die on the way. The oracle does not even begin.
simulate_until_killed() {
    [ $WAY != plain ] || return 0
    hold_simulation "$@"
    { kill -KILL $launcher "${members[@]}"; wait $launcher; } 2>/dev/null
    # The process that serves the copies ends a moment later.
    while grep -qsz "^PVMCHECKPOINT=.*[.]$launcher " /proc/[0-9]*/environ; do sleep 0.05; done
}
