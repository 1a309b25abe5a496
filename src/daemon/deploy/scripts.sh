#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Finds or stores the daemon of a new host; scripts.h has the arguments, and dialog.h the output.
#
# scripts.c sends the first part and one of the others, replaces each @NAME@, and joins the lines.
# So a comment needs a line of its own, and no string or backslash may continue a line. It then
# calls the last function of that part.

# This ends a banner that has no line end.
echo
uid=$(id -u)

# Takes a row of base/places.def, as OTHERWISE:VALUE:BELOW. Fails if that names no new cache.
pick_cache() {
    cache=${1#*:}
    cache=${cache%:*}
    case $cache in /*) ;; *) return 1 ;; esac
    cache=${cache%/}${1##*:}
    directory=$cache/$hash
    case $1 in :*) follow=L ;; *) follow= ;; esac
    case $tried in *":$cache:"*) false ;; *) tried=$tried:$cache: ;; esac
}

# Applies the rule of settings/places.h to the file $2. It follows a link if $1 is L.
is_mine() {
    # shellcheck disable=SC2046
    set -- "$2" $(ls -ldn"$1" "$2")
    case $2 in l* | ????????w*) false ;; ?????w*) test "$5" = "$uid" ;; esac &&
        test "$4" = "$uid" && return
    echo "$1 is not yours alone"
    false
}

is_private() {
    is_mine "$follow" "${cache%/*}" && is_mine "$follow" "$cache" && is_mine "" "$directory"
}

# Sets $size. It asks ls, because `wc -c` of busybox reads the whole file.
measure() {
    # shellcheck disable=SC2046
    set -- $(LS_BLOCK_SIZE=1 ls -ln "$1")
    size=$5
}

is_whole() {
    test -f "$1" && measure "$1" && test "$size" = "$bytes"
}

runs() {
    "$@" --version >/dev/null </dev/null
}

# Sets $daemon to the one that runs here. Another host that shares the cache may need the other.
choose_daemon() {
    daemon=$directory/@FITTED@/pvmd
    if runs "$directory/pvmd" && if test -f "$daemon"; then runs "$directory/pvm-run"; fi; then
        daemon=$directory/pvmd
    else
        runs "$daemon"
    fi
} 2>/dev/null

is_cached() {
    is_whole "$directory/pvmd" && is_private && is_mine "" "$directory/pvmd" && choose_daemon
} >/dev/null

# ---- find ----

# Runs its arguments if they name a daemon that works here and has our protocol. Without -s, the
# daemon of PVM 3.4 would take the option for a hostfile, and start.
try_installed() {
    test -x "$1" || return
    version=$("$1" -s --version 2>/dev/null </dev/null)
    case $version in
    *"@PROTOCOL@"*) exec "$@" ;;
    *", compatible with PVM"*)
        version=${version##*pvmd }
        echo "pvm-other ${version%%,*} at $1"
        ;;
    esac
}

find_daemon() {
    same_path=$1 bundles=$2
    shift 2
    try_installed "$same_path" "$@"
    in_path=$(command -v pvmd)
    # shellcheck disable=SC3013
    test "$in_path" -ef "$same_path" || try_installed "$in_path" "$@"
    machine=$(uname -sm)
    for bundle in $bundles; do
        kind=${bundle%%/*} bundle=${bundle#*/}
        test "Linux $kind" = "$machine" || test "$kind" = "${machine% *}-${machine#* }" || continue
        hash=${bundle%/*} bytes=${bundle#*/} tried=
        # shellcheck disable=SC2043
        for row in @PLACES@; do
            pick_cache "$row" && is_cached && exec "$daemon" "$@"
        done
    done
    # The PATH of ssh lacks this directory.
    try_installed "$HOME/.local/bin/pvmd" "$@"
    command -v gzip >/dev/null && echo pvm-gzip
    echo "pvm-agent? $machine"
    exit 127
}

# ---- store ----

clean() {
    rm -rf "$draft" "$draft.d"
    test -f "$directory/pvmd" || rm -f "$directory/@MARK@"
    rmdir "$directory" 2>/dev/null
}

# Running an empty file detects noexec, which `test -x` of busybox does not.
can_execute() {
    true >"$draft" && chmod 700 "$draft" || return
    "$draft" </dev/null && return
    echo ": programs may not run there"
    false
}

prepare() {
    for level in "${cache%/*}" "$cache"; do
        mkdir -p "$level" && is_mine "$follow" "$level" || return
    done
    mkdir -p "$directory" && is_mine "" "$directory" || return
    if test -f "$directory/pvmd"; then is_mine "" "$directory/pvmd" || return; fi
    true >"$directory/@MARK@" && can_execute && return
    clean
    false
}

# It works in pieces, so that the master can tell a slow line from a dead one.
append_input() {
    size=0
    while error=$(dd bs=65536 count=8 2>&1 >>"$1"); do
        before=$size
        measure "$1"
        test "$size" -gt "$before" || return 0
        echo "pvm-received $size"
    done
    echo "pvm-unwritten ${error##*: }"
    false
}

receive() {
    if test "$coding" = gzip; then gzip -dc | append_input "$1"; else append_input "$1"; fi
}

write_parts() {
    mkdir -p "$trial/lib/@STUBS@" "$trial/@LIBC@" || return
    for part in $parts; do
        blocks=${part#*:}
        dd if="$1" of="$trial/${part%%:*}" bs=4096 skip="${blocks%:*}" count="${blocks#*:}" ||
            return
    done
}

split_file() {
    error=$(umask 077 && write_parts "$1" 2>&1) && return
    echo "pvm-unwritten ${error##*: }"
    false
}

# The arguments are the words of a loader. A host can do without the console.
try_programs() {
    for program in "$trial"/pvm?*; do
        chmod 700 "$program"
        error=$(export LC_ALL=C && runs "$@" "$program" 2>&1) && continue
        echo "status $?${error:+: }${error#*"$program": }" | {
            read -r error
            echo "pvm-unfit $error"
        }
        test "$step" = first && trap - EXIT
        return 1
    done
}

store_bundle() {
    daemon=$draft
    receive "$draft" && is_whole "$draft" || return
    if test -n "$parts"; then
        split_file "$draft" && try_programs || return
        daemon=$trial/pvmd
    fi
    "$daemon" -bundle unpack "$draft"
}

store_libc() {
    libc=$trial/@LIBC@
    set -- "$libc/@LOADER@" --library-path "$libc"
    receive "$trial/all" && read -r bytes parts <"$trial/all" && is_whole "$trial/all" &&
        split_file "$trial/all" && chmod 700 "$1" && try_programs "$@" &&
        "$@" "$trial/pvmd" -bundle fit "$draft" "$libc"
}

store() (
    trap clean EXIT
    trap "exit 1" HUP INT PIPE TERM
    trap "" XFSZ
    echo "pvm-folder $directory"
    if test "$step" = libc; then store_libc; else store_bundle; fi && echo pvm-stored
)

store_daemon() {
    hash=$1 bytes=$2 unique=$3 coding=$4 parts=$5 to_skip=$6 step=$7 tried=
    shift 7
    # shellcheck disable=SC2043
    for row in @PLACES@; do
        to_skip=$((to_skip - 1))
        pick_cache "$row" || {
            test "$to_skip" -ge 0 || echo pvm-refused
            continue
        }
        test "$to_skip" -lt 0 || continue
        draft=$directory/new.$unique
        trial=$draft.d
        if is_cached; then
            echo pvm-cached
            test "$step" = libc && clean
        elif test "$step" = libc; then
            is_private && store && choose_daemon || exit
        elif error=$(umask 077 && prepare 2>&1); then
            store || exit
            daemon=$directory/pvmd
        else
            echo "pvm-refused $cache: ${error##*: }"
            continue
        fi
        # shellcheck disable=SC2093
        exec "$daemon" "$@" </dev/null
    done
    exit 1
}
