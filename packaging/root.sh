#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Makes and enters the Debian roots in which releases are built and tested. Needs root.
#
#   root.sh make NAME [PACKAGE...]                a minimal Debian with these packages
#   root.sh base SUITE                            the root base-SUITE, as debootstrap makes it
#   root.sh fetch [-b DIR:INSIDE]... NAME CMD...  runs CMD with the network, and keeps its changes
#   root.sh run [-b DIR:INSIDE]... NAME CMD...    runs CMD offline, and drops its changes
#   root.sh path NAME                             prints the root's folder
#
# -b shows a folder of this machine inside. No mount and no process outlives the command.
# Roots are kept in PVM_RELEASE_CACHE; `make` starts anew when the packages differ, else upgrades.
# DEBIAN_MIRROR and DEBIAN_SECURITY_MIRROR replace the mirrors of this machine's apt.
# DEBIAN_SUITE names another release than bookworm, for `make`.
set -eu
suite=${DEBIAN_SUITE:-bookworm}
base=base${DEBIAN_SUITE:+-$DEBIAN_SUITE}
roots=${PVM_RELEASE_CACHE:-/var/cache/pvm-release}/roots
PATH=$PATH:/usr/sbin:/sbin

die() {
    echo "root.sh: $*" >&2
    exit 1
}

mirror_of() { # suite
    # shellcheck disable=SC2016 # a field of apt
    apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $1" | grep -m1 . ||
        die "apt knows no mirror of $1; run apt-get update, or set DEBIAN_MIRROR and" \
            DEBIAN_SECURITY_MIRROR
}

bootstrap() {
    if [ -z "${DEBIAN_SUITE:-}" ]; then
        mirror=${DEBIAN_MIRROR:-$(mirror_of "$suite")}
        security=${DEBIAN_SECURITY_MIRROR:-$(mirror_of "$suite-security")}
    else # nothing is released from it: debootstrap's own mirror will do, without security updates
        own=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release) # its mirror has all releases
        mirror=${DEBIAN_MIRROR:-$(mirror_of "$own" 2>/dev/null)} || mirror=
        security=${DEBIAN_SECURITY_MIRROR:-$(mirror_of "$own-security" 2>/dev/null)} || security=
    fi
    new=$roots/$base.new
    rm -rf "$new"
    unshare --mount --pid --kill-child debootstrap --variant=minbase --include=eatmydata \
        "$suite" "$new" ${mirror:+"$mirror"}
    [ -z "$security" ] || echo "deb $security $suite-security main" >>"$new/etc/apt/sources.list"
    echo 'APT::Install-Recommends "false"; Acquire::Languages "none";' \
        >"$new/etc/apt/apt.conf.d/small"
    printf '#!/bin/sh\nexit 101\n' >"$new/usr/sbin/policy-rc.d" # packages start no service
    chmod +x "$new/usr/sbin/policy-rc.d"
    printf '127.0.0.1 localhost\n127.0.1.1 fresh\n' >"$new/etc/hosts"
    rm -f "$new"/var/cache/apt/archives/*.deb
    mv "$new" "$roots/$base"
}

make_base() {
    mkdir -p "$roots"
    (flock 9 && if ! [ -d "$roots/$base" ]; then bootstrap; fi) 9>"$roots/lock"
}

make_root() { # name, packages
    name=$1
    shift
    make_base
    if [ "$(cat "$roots/$name.packages" 2>/dev/null)" != "with $*" ]; then
        rm -rf "${roots:?}/$name" "$roots/$name.packages"
        cp -a "$roots/$base" "$roots/$name"
    fi
    # shellcheck disable=SC2016 # for the shell inside
    "$0" fetch "$name" eatmydata sh -ec '
        for package; do case $package in *:*) dpkg --add-architecture "${package#*:}" ;; esac; done
        apt-get -q update
        apt-get -qy upgrade
        apt-get -qy install "$@"' sh "$@"
    echo "with $*" >"$roots/$name.packages"
}

# Runs in new namespaces.
enter() { # fetch|run, then the arguments of that command
    mode=$1 binds=
    shift
    while [ "$1" = -b ]; do
        binds=$(printf '%s\n%s' "$binds" "$2")
        shift 2
    done
    root=$roots/$1 scratch=$roots/.scratch top=$roots/.scratch/top
    [ -d "$root" ] || die "there is no root $1; make it with: $0 make $1"
    shift
    mount --mkdir -t tmpfs scratch "$scratch"
    mkdir "$scratch/upper" "$scratch/work" "$top"
    if [ "$mode" = run ]; then
        mount -t overlay -o "lowerdir=$root,upperdir=$scratch/upper,workdir=$scratch/work" \
            pvm "$top"
        hostname fresh
        ip link set lo up
    else
        mount --bind "$root" "$top"
        for file in /etc/hosts /etc/resolv.conf; do mount --bind -r $file "$top$file"; done
    fi
    mount -t proc proc "$top/proc"
    mount -t sysfs -r sysfs "$top/sys" 2>/dev/null || mount --bind -r /sys "$top/sys"
    mount -t devpts -o newinstance,ptmxmode=666 devpts "$top/dev/pts"
    mount -t tmpfs shm "$top/dev/shm"
    printf '%s\n' "$binds" | while IFS= read -r bind; do
        [ -z "$bind" ] || mount --mkdir --bind "${bind%:*}" "$top${bind##*:}"
    done
    # After chroot alone the kernel would refuse user namespaces.
    cd "$top"
    pivot_root . mnt
    /bin/umount -l /mnt
    cd /
    # The shell stays as process 1, so that it collects orphans.
    exec /usr/bin/env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root LC_ALL=C.UTF-8 \
        DEBIAN_FRONTEND=noninteractive ${http_proxy:+"http_proxy=$http_proxy"} \
        ${SOURCE_DATE_EPOCH:+"SOURCE_DATE_EPOCH=$SOURCE_DATE_EPOCH"} \
        ${VERSION:+"VERSION=$VERSION"} sh -c '"$@"; exit' sh "$@"
}

[ $# -ge 2 ] || die "usage: root.sh make|base|fetch|run|path NAME ...; the top of $0 explains them"
[ "$(id -u)" = 0 ] || die "only root can make and enter a root; use sudo"
umask 022
command=$1
shift
case $command in
make) make_root "$@" ;;
base) DEBIAN_SUITE=$1 suite=$1 base=base-$1 && make_base ;;
fetch) exec unshare --mount --pid --kill-child "$0" enter fetch "$@" ;;
run) exec unshare --mount --pid --kill-child --net --uts --ipc "$0" enter run "$@" ;;
enter) [ $$ = 1 ] && enter "$@" ;;
path) echo "$roots/$1" ;;
*) die "unknown command $command; use make, base, fetch, run or path" ;;
esac
