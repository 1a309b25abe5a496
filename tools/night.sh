#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Runs all tests at their largest sizes and on the other Pythons, and CI in a bare Debian 12. Then
# runs simulator seeds, fuzzers, random kills and soak tests for hours, and reports the time spent.
# The state stays in the build directories, so the next run resumes.
#
#   night.sh BUILD [HOURS]
set -u
cd "$(dirname "$0")/.." || exit 1
build=$1
hours=${2:-8}
begin=$(date +%s)
end=$((begin + hours * 3600))
failed=0
state=$build/night
mkdir -p "$state"
seed=$(cat "$state/seed" 2>/dev/null || echo 1)

# As in tests/meson.build: the system's Python has its package of pytest.
python=$(command -v /usr/bin/python3 || echo python3)

# system_test LOG FILE SETTING...
system_test() {
    log=$state/$1.log file=tests/system/$2
    shift 2
    env PVM_TEST_BUILD="$build" "$@" "$python" -B -m pytest -qs "$file" >"$log" 2>&1 || {
        failed=1
        tail -n 20 "$log"
        cp "$log" "${log%.log}-$seed.log"
    }
}

tools/check.py "$build" --night --part tests --part pythons --part debian12 --resume || failed=1

while [ "$(date +%s)" -lt "$end" ]; do
    if [ -x "$build/sim/pvmsim" ]; then
        # Each failure prints the command that repeats it.
        "$build/sim/pvmsim" seeds 1 100000000 --minutes 20 --jobs "$(nproc)" \
            --state "$state/seeds" >"$state/sim.log" 2>&1 || {
            failed=1
            tail -n 20 "$state/sim.log"
            cp "$state/sim.log" "$state/sim-$seed.log"
        }
        "$build/sim/pvmsim" soak --hosts 100 --minutes 20 --seed "$seed" \
            >"$state/quiet.log" 2>&1 || {
            failed=1
            tail -n 20 "$state/quiet.log"
            cp "$state/quiet.log" "$state/quiet-$seed.log"
        }
        tail -n 2 "$state/quiet.log"
        seed=$((seed + 200))
        echo $seed >"$state/seed"
    fi
    tools/variant.sh "$build" fuzz 120 >"$state/fuzz.log" 2>&1 || {
        failed=1
        tail -n 20 "$state/fuzz.log"
    }
    system_test chaos faults/test_chaos.py PVM_TEST_SEEDS="$seed"
    for name in injection injection_links masterkill workload; do
        system_test $name faults/test_$name.py PVM_TEST_SEEDS="$seed" PYTEST_ADDOPTS="-k drawn"
    done
    system_test farm faults/test_farm.py PVM_TEST_SEEDS="$seed" PVM_TEST_FULL=1
    system_test short messages/test_short_tasks.py PVM_TEST_TASKS=300000
    for shared in "model/orders_pair 1" "kill/kill_pair 120" "kill/hostile 60 $seed" \
        "kill/hostile_asan 60 $seed"; do
        name=${shared%% *}
        [ -x "$build/tests/$name" ] || continue
        # shellcheck disable=SC2086
        "$build/tests/"$shared >"$state/$(basename "$name").log" 2>&1 || {
            failed=1
            tail -n 20 "$state/$(basename "$name").log"
        }
    done
    system_test soak messages/test_soak.py PVM_TEST_SECONDS=1800 PVM_TEST_SEED="$seed"
    tail -n 20 "$state/soak.log"
done
echo "night: $((($(date +%s) - begin) / 360)) tenths of an hour, seeds up to $seed, failed: $failed"
exit $failed
