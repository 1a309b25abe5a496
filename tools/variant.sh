#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Builds the tree in another way, in BUILD/KIND, and runs the tests that mean something there.
#
#   variant.sh BUILD KIND [arguments of check.py]
#
#   asan      address and undefined behaviour sanitizers: unit tests, stories, the tag `sanitize`
#   tsan      thread sanitizer: the tests with the tag `threads`
#   generic   src/common/system/posix alone, with the faults of other systems: the tag `generic`
#   musl      another C library: pure layers and the library
#   clang     the other compiler: it builds without warnings, and simulates the same as BUILD
#   fuzz [SECONDS]   each fuzzer for so long (60)
set -eu
cd "$(dirname "$0")/.."
plain=${1:-} kind=${2:-}
build=$plain/$kind
[ $# -lt 2 ] || shift 2

# Reports need no more than the numbers of lines, which saves a fifth of the compiler's time.
configure() {
    tools/setup.sh "$plain"
    tools/setup.sh "$build" -Ddebug=false -Dc_args=-g1 "$@"
}

setup() {
    configure "$@"
    tools/compile.py "$build"
}

# Builds and runs the tests that the arguments choose. PVM survives the death of a daemon or worker,
# so a test might pass it over. Therefore all processes report into a folder, which must stay empty.
check_sanitized() {
    tools/compile.py "$build" build.ninja
    targets=$(tools/check.py "$build" --targets "$@")
    # shellcheck disable=SC2086 # a list of names
    tools/compile.py "$build" $targets
    reports=$(mktemp -d /var/tmp/sanitizer-reports.XXXXXX) # for all users and hosts of the tests
    trap 'rm -rf "$reports"' EXIT
    chmod 1777 "$reports"
    into=log_path=$reports/report:log_exe_name=1 status=0
    ASAN_OPTIONS=${ASAN_OPTIONS:-}:$into UBSAN_OPTIONS=${UBSAN_OPTIONS:-}:$into \
        TSAN_OPTIONS=${TSAN_OPTIONS:-}:$into tools/check.py "$build" --patience 5 "$@" || status=$?
    for report in "$reports"/*; do
        grep -qs '^SUMMARY: ' "$report" || continue # a process was killed in its search for leaks
        echo "failed: ${report##*/}"
        cat "$report"
        status=1
    done
    return $status
}

case $kind in
asan)
    # -Og compiles in three fifths of the time of -O1.
    configure -Db_sanitize=address,undefined -Db_lundef=false -Doptimization=g
    # A small quarantine: the system tests hold the daemons to bounds of memory.
    export ASAN_OPTIONS=detect_leaks=1:abort_on_error=1:quarantine_size_mb=1
    ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 # tests preload libraries of their own
    # GCC's UBSan writes only to stderr, so ASan reports its abort(), and that of a failed CHECK.
    ASAN_OPTIONS=$ASAN_OPTIONS:handle_abort=1
    # The search for leaks guesses the bounds of a module's thread-local memory, and may crash.
    ASAN_OPTIONS=$ASAN_OPTIONS:intercept_tls_get_addr=0
    export UBSAN_OPTIONS=halt_on_error=1:abort_on_error=1:print_stacktrace=1
    export LSAN_OPTIONS="print_suppressions=0:suppressions=$PWD/tests/leaks.supp"
    # The simulator's other tests measure, repeat these, or are about itself.
    [ $# -gt 0 ] || set -- --suite unit --suite xport --suite sanitize \
        'sim/story_*' 'sim/seeds_*' sim/sim_jobs
    check_sanitized "$@" ;;
tsan)
    configure -Db_sanitize=thread -Db_lundef=false -Doptimization=0
    # Programs call pvm_exit() in signal handlers.
    export TSAN_OPTIONS=halt_on_error=1:report_signal_unsafe=0
    [ $# -gt 0 ] || set -- --suite threads
    check_sanitized "$@" ;;
generic)
    # An optimiser drops dead calls, and so hides that their functions are missing.
    setup -Dplatform=generic -Doptimization=0
    tools/compile.py "$plain" pvmd.staged pvm.staged libpvm3.staged libgpvm3.staged \
        libpvm3seal.staged tests/system/releases
    # The other unit tests are of pure layers.
    [ $# -gt 0 ] || set -- --suite generic --suite anywhere --suite xport --suite kill --suite abi \
        conformance/sample debian/some_examples 'unit/system_*' 'unit/os_*' 'unit/settings_*' \
        'unit/share-*' 'unit/pvmd_*' 'unit/libpvm-*' 'unit/run_*' 'unit/console/*'
    export ASAN_OPTIONS=verify_asan_link_order=0
    folder=$(mktemp -d /var/tmp/generic-shim.XXXXXX) # all users and hosts of the tests share it
    trap 'rm -rf "$folder"' EXIT
    chmod 755 "$folder"
    # The shim is a part of the system, and must not travel as a library of the tests' programs. So
    # it has the name of one of PVM's libraries, with the _test by which it spares its own calls.
    shim=$folder/libpvm3.so.shim_test
    install -m 644 "$build/tests/generic/shim.so" "$shim"
    PVM_TEST_LINUX_BUILD=$(realpath "$plain") LD_PRELOAD=$shim tools/check.py "$build" "$@" ;;
musl)
    command -v musl-gcc >/dev/null || { echo "make: musl-gcc is not installed" >&2; exit 1; }
    export REALGCC=gcc # musl-gcc would call the system's own, which may be too old
    CC=musl-gcc setup -Ddaemon=disabled -Dconsole=disabled -Dplatform=generic
    tools/check.py "$build" --suite unit --suite sim --patience 2 "$@" ;;
clang)
    command -v clang-22 >/dev/null || { echo "clang-22 is not installed"; exit 77; }
    CC=clang-22 setup -Dwerror=true -Doptimization=0 # its warnings do not depend on the optimiser
    tools/compile.py "$plain" sim/pvmsim
    PVM_TEST_OTHER_BUILD=$(realpath "$plain") tools/check.py "$build" --all sim/runs_alike ;;
fuzz)
    CC=clang-22 setup -Dfuzz=true -Db_sanitize=address,undefined -Db_lundef=false
    found=0
    for fuzzer in "$build"/tests/fuzz/fuzz_*; do
        if [ ! -f "$fuzzer" ] || [ ! -x "$fuzzer" ]; then continue; fi
        found=1
        name=$(basename "$fuzzer")
        corpus=$build/corpus/$name
        mkdir -p "$corpus"
        seeds=tests/fuzz/corpus/${name#fuzz_}
        [ -d "$seeds" ] || seeds=
        echo "$name for ${1:-60} s"
        "$fuzzer" -max_total_time="${1:-60}" -verbosity=0 -print_final_stats=0 "$corpus" \
            ${seeds:+"$seeds"}
    done
    [ $found = 1 ] || { echo "make: no fuzzers were built" >&2; exit 1; } ;;
*)
    sed -n '3,12s/^# *//p' "$0"
    exit 2 ;;
esac
