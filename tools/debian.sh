#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Tries the commit HEAD as a newcomer does: on a bare Debian (minbase, make, git, sudo), in a fresh
# clone, as a user who has sudo for apt-get alone. Prints each step's time and installed megabytes.
# GCC 16, CMake 4.4 and Node.js 26 come from toolchain.sh, and are not counted.
#
#   debian.sh [12|13 [STEP...]]    Debian 13 by default; the steps:
#
#   demo    make demo
#   check   make check, and its last lines
#   newer   the same, but only the tests that meet the compiler, Python, libraries and tools of the
#           system; only if named
#   readme  the other lines of README.md, with `pip install ./python` but without PyPI
#   build   make build; only if named
#   ci      .ci/run, as root, and its last lines; only if named. If PVM_TEST_BUILD names a build
#           folder, clang-tidy borrows its stamps (clang_tidy.py)
#
# A warning of the compiler fails its step.
# It needs root and micromamba, and ends with 77 and the reason where it cannot try. The bare root
# and the fetched packages stay in PVM_RELEASE_CACHE (packaging/root.sh); each run works in a copy,
# and leaves no mount and no process. The logs are in build-debianRELEASE/.
set -eu

NEWER='--suite newer --suite abi --suite xport --suite anywhere conformance/sample'
NEWER="$NEWER lint/runner unit/system_* unit/os_* unit/pvmd_* unit/crypto_*"
README='PVM_TEST_HERE=1 python3 -B -m pytest -rs tests/system/manual/test_readme.py'

cannot() {
    echo "$*"
    exit 77
}

installed_kib() { dpkg-query -Wf '${Installed-Size}\n' | awk '{ sum += $1 } END { print sum }'; }

# Runs in the copy of the root, as root.
inside() { # steps
    useradd -M -s /bin/bash user
    echo 'user ALL=(root) NOPASSWD:SETENV: /usr/bin/apt-get' >/etc/sudoers.d/user
    chown -R user: /home/user
    failed=0 first_kib=$(installed_kib)
    for step; do
        who=user home=/home/user path=/usr/local/bin:/usr/bin:/bin
        case $step in
        readme) line="tools/deps.sh python && $README" ;;
        newer) line="make check TESTS='$NEWER'" ;;
        ci) line=.ci/run who=root home=/root path=$path:/usr/sbin:/sbin ;;
        *) line="make $step" ;;
        esac
        chown -R "$who:" /home/user/pvm
        start_s=$(date +%s) start_kib=$(installed_kib) verdict=ok
        setpriv --reuid=$who --regid=$who --init-groups env -C /home/user/pvm HOME=$home \
            USER=$who LOGNAME=$who PATH=$path sh -c "$line" \
            </dev/null >"/logs/$step.log" 2>&1 || verdict='not ok' failed=1
        case $verdict/$step in
        not* | */check | */newer | */ci) tail -n 40 "/logs/$step.log" | sed 's/^/# /' ;;
        esac
        if grep ': warning: .*\[-W' "/logs/$step.log"; then verdict='not ok' failed=1; fi
        echo "$verdict - $step: $(($(date +%s) - start_s)) s," \
            "$((($(installed_kib) - start_kib) * 1024 / 1000000)) MB installed"
    done
    echo "# $((($(installed_kib) - first_kib) * 1024 / 1000000)) MB installed in all"
    return $failed
}

if [ "${1:-}" = inside ] && [ -e /logs/debian.sh ]; then
    shift
    inside "$@"
    exit
fi
release=${1:-13}
[ $# = 0 ] || shift
[ $# != 0 ] || set -- demo check readme
case $release in 12) suite=bookworm ;; 13) suite=trixie ;; *) suite= ;; esac
for step; do
    case $step in demo | build | check | newer | readme | ci) ;; *) suite= ;; esac
done
if [ -z "$suite" ]; then
    sed -n '3,21s/^# \?//p' "$0" >&2
    exit 2
fi

cd "$(dirname "$0")/.."
[ "$(id -u)" = 0 ] || cannot "only root can make a Debian root; use sudo"
unshare --mount --pid --fork true || cannot "this system gives root no namespaces"
tools/deps.sh debian || cannot "debootstrap or git is missing"
command -v micromamba >/dev/null || cannot "micromamba is not in PATH"

root=packaging/root.sh name=bare-$suite logs=$PWD/build-debian$release
bare=$($root path "$name")
copy=$bare.copy toolchain=$bare.toolchain
umask 022
mkdir -p "$bare.archives"
exec 9>"$bare.lock"
flock -n 9 || { echo "# waiting for another run" && flock 9; }
# Whatever ends the run, the logs belong to the owner of the source.
trap 'trap "" HUP INT TERM; rm -rf "$copy"; chown -hR --reference=. "$logs"' EXIT
trap 'stop 129' HUP
trap 'stop 130' INT
trap 'stop 143' TERM

# Runs a command so that a signal is handled at once. The namespace ends all that it has started.
stoppable() {
    # shellcheck disable=SC2016 # unshare itself would complain of a child that was killed
    unshare --pid --kill-child --mount-proc sh -c 'exec "$@" 2>&3 3>&-' sh "$@" 3>&2 2>/dev/null &
    child=$!
    status=0
    wait $child || status=$?
    child=
    return $status
}

# shellcheck disable=SC2317 # called by the traps
stop() { # status
    if [ -n "${child:-}" ]; then
        # With its first process killed, unshare returns once the namespace is empty.
        # shellcheck disable=SC2046
        kill -KILL $(cat "/proc/$child/task/$child/children" || echo "$child") || true
        wait "$child" || true
    fi 2>/dev/null
    exit "$1"
}

rm -rf "$logs" "$copy"
mkdir "$logs"
echo "# Debian $release; the logs are in ${logs#"$PWD"/}"
stoppable env DEBIAN_SUITE="$suite" $root make "$name" make git sudo >"$logs/root.log" 2>&1 || {
    tail -n 20 "$logs/root.log"
    exit 1
}
stoppable tools/toolchain.sh "$toolchain" all >/dev/null
cp -a "$bare" "$copy"
ln -s "$toolchain"/bin/* "$copy/usr/local/bin"
mkdir -p "$copy/home/user" "$copy/dev/net"
[ ! -c /dev/net/tun ] || cp -a /dev/net/tun "$copy/dev/net" # debootstrap makes only a few devices
# Not a local clone: git refuses the repository of another user.
git -c safe.directory="$PWD" bundle create -q "$copy/pvm.bundle" HEAD
git -c advice.detachedHead=false clone -q "$copy/pvm.bundle" "$copy/home/user/pvm"
if [ -n "${PVM_TEST_BUILD:-}" ] && [ -e "$PVM_TEST_BUILD/stamps/to-lend.json" ]; then
    install -Dm 644 "$PVM_TEST_BUILD/stamps/to-lend.json" \
        "$copy/home/user/pvm/build/stamps/borrowed.json"
fi
cp tools/debian.sh "$logs"
stoppable $root fetch -b "$logs:/logs" -b "$bare.archives:/var/cache/apt/archives" \
    -b "$toolchain:$toolchain" "$name.copy" /logs/debian.sh inside "$@"
