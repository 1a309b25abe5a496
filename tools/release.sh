#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Builds all forms of the commit HEAD into dist/, and tests them, as root (docs/dev/releasing.md).
#
#   release.sh [STEP...]              the packaging test; it signs with a throw-away key
#   release.sh VERSION KEY [STEP...]  a release, signed with this ssh key
set -eu
forms='archive debian rpm image python' # each is built offline by packaging/FORM/build.sh
steps="fetch source $forms conda lgpl again sign portable install"

die() {
    echo "release.sh: $*" >&2
    exit 2
}

# shellcheck disable=SC2046 # lists of packages
step_fetch() {
    $root make archive python3-pytest $(cat packaging/archive/packages.txt)
    $root fetch -b "$PWD/packaging/archive:/src" archive /src/prepare.sh
    $root make forms xz-utils $(cat packaging/packages.txt)
    cmp -s packaging/archive/compilers.txt "$compilers/compilers.txt" && return
    rm -rf "$compilers"
    micromamba create -qy -p "$compilers" --override-channels -c conda-forge \
        $(cat packaging/archive/compilers.txt)
    # Otherwise each library would search the compilers' folder on the user's machine.
    sed -i 's/%{!static:-rpath [^}]*}//' "$compilers"/lib/gcc/*/*/specs
    cp packaging/archive/compilers.txt "$compilers"
}

step_source() {
    rm -rf "$dist"
    mkdir "$dist"
    git -c tar.umask=022 archive --prefix="pvm-$VERSION/" -o "$dist/pvm-$VERSION.tar" "$commit" \
        ':!.ci'
    xz -T1 "$dist/pvm-$VERSION.tar"
}

# Runs a command offline, in the unpacked source archive. The roots have no compiler cache.
in_source() { # root, command
    name=$1
    shift
    # shellcheck disable=SC2016 # for the shell inside
    $root run -b "$dist:/dist" -b "$compilers:/opt/compilers" \
        -b "$($root path archive)/opt/pvm:/opt/pvm" "$name" sh -ec '
        mkdir -p "$0/work"
        tar -C "$0" -xf "/dist/pvm-$VERSION.tar.xz"
        cd "$0/pvm-$VERSION"
        "$@"' "$folder" "$@"
}

# Debian 12 has no GCC 16, so conda-forge's compiles against the root's headers and libraries.
build_form() {
    [ "$1" = archive ] && name=archive || name=forms
    in_source "$name" env CC='/opt/compilers/bin/x86_64-conda-linux-gnu-gcc --sysroot=/' \
        "packaging/$1/build.sh" /dist "$folder/work"
}

step_conda() { packaging/conda/build.sh "$dist" "$work"; }

step_lgpl() {
    $root fetch -b "$dist:/dist" -b "$PWD/packaging/archive:/src" archive /src/lgpl.py /dist
}

step_again() {
    dist=$work/again folder=/srv/another/folder
    step_source
    for form in $forms; do build_form "$form"; done
    diff -qs -x '*.conda' -x '*-lgpl-*' -x 'SHA256SUMS*' -x allowed_signers dist "$dist"
}

step_sign() {
    if [ -z "$key" ]; then
        key=$work/key
        trap 'rm -f "$work/key"' EXIT
        ssh-keygen -q -t ed25519 -N '' -C throw-away -f "$key"
    fi
    cd "$dist"
    rm -f SHA256SUMS SHA256SUMS.sig allowed_signers
    sha256sum -- * >"$work/sums"
    mv "$work/sums" SHA256SUMS
    ssh-keygen -Y sign -n file -f "$key" SHA256SUMS
    echo "pvm $(cat "${key%.pub}.pub")" >allowed_signers
    ssh-keygen -Y verify -f allowed_signers -I pvm -n file -s SHA256SUMS.sig <SHA256SUMS
}

step_portable() {
    in_source archive env PVM_TEST_DIST=/dist python3 -B -m pytest -rpfE \
        tests/packaging/test_portable.py
}

step_install() {
    PVM_TEST_DIST=$dist /usr/bin/python3 -B -m pytest -rpfE tests/packaging/test_forms.py
}

# A step counts as one test, besides the cases that pytest lists. Later steps run after a
# failure too, since most forms do not depend on each other.
run_step() {
    log=$work/$1.log start_s=$(date +%s)
    set +e # as a condition, the step would ignore its own -e
    (
        set -e
        case " $forms " in *" $1 "*) build_form "$1" ;; *) "step_$1" ;; esac
    ) >"$log" 2>&1
    status=$?
    set -e
    sed -En 's/^PASSED /ok - /p; s/^(FAILED|ERROR) tests/not ok - tests/p' "$log"
    [ $status = 0 ] || tail -n 20 "$log" | sed 's/^/# /'
    [ $status = 0 ] || printf 'not '
    echo "ok - step $1, $(($(date +%s) - start_s)) s, ${log#"$PWD"/}"
}

wanted='' key=''
case ${1:-} in
-h | --help) sed -n '3,6s/^# \?//p' "$0" && echo "steps: $steps" && exit ;;
[0-9]*)
    key=${2:-}
    [ -f "${key%.pub}.pub" ] || die "name an ssh key, with its .pub file beside it: $0 $1 KEY"
    wanted=$1 key=$(realpath -s "$key")
    shift 2 ;;
esac
for step; do
    case " $steps " in *" $step "*) ;; *) die "there is no step $step; use: $steps" ;; esac
done
[ "$(id -u) $(uname -m)" = '0 x86_64' ] || die "run this as root on an x86_64 machine"

cd "$(dirname "$0")/.."
commit=$(git rev-parse HEAD)
VERSION=$(git show "$commit:meson.build" | sed -n "1s/.* version: '\([^']*\)'.*/\1/p")
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct "$commit")
export VERSION SOURCE_DATE_EPOCH PVM_RELEASE_CACHE="${PVM_RELEASE_CACHE:-/var/cache/pvm-release}"
[ "${wanted:-$VERSION}" = "$VERSION" ] || die "meson.build says $VERSION; commit $wanted there"
if ! git diff --quiet HEAD; then
    [ -z "$wanted" ] || die "some changes are not committed; commit or drop them"
    echo "# changes that are not committed are left out"
fi
tools/deps.sh dist
command -v micromamba >/dev/null || die "micromamba is not in PATH; install it from conda-forge"

root=packaging/root.sh compilers=$PVM_RELEASE_CACHE/compilers
dist=$PWD/dist work=$PWD/build-release folder=/build
umask 022
mkdir -p "$work"
chosen=${*:-$steps}
for step in $chosen; do run_step "$step"; done | tee "$work/results"
awk '/^not ok/ { failed++ } /^ok/ { if (/# SKIP/) skipped++; else passed++ }
     END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped; exit (failed > 0) }
    ' "$work/results"
