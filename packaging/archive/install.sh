#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
set -eu
# shellcheck disable=SC2088 # text
usage='install.sh [DIR]             copies PVM to DIR (default ~/.local/share/pvm), or updates it
                             there, and links its programs into ~/.local/bin
DIR/install.sh --uninstall   removes that copy and its links'
processor=@processor@
unset CDPATH
here=$(cd "$(dirname "$0")" && pwd -P)
links=${HOME:?set it to your home directory}/.local/bin
list=.installed # the paths that this script has made in DIR, each folder after its contents

die() {
    printf 'install.sh: %s\n' "$*" >&2
    exit 1
}

# Removes the paths on standard input from $target. A folder with files of the user stays.
remove() {
    while IFS= read -r path; do
        path=$target/${path#./}
        link=$links/${path##*/}
        if [ -L "$link" ] && [ "$(readlink "$link")" = "$path" ]; then rm "$link"; fi
        if [ -d "$path" ] && ! [ -L "$path" ]; then
            rmdir "$path" 2>/dev/null || true
        else
            rm -f "$path"
        fi
    done
}

uninstall() {
    target=$here
    [ -f "$target/$list" ] ||
        die "$here is no installed copy; run ~/.local/share/pvm/install.sh --uninstall, or that" \
            "of the directory you named"
    remove <"$target/$list"
    rm "$target/$list"
    if rmdir "$target" 2>/dev/null; then
        printf 'removed %s\n' "$target"
    else
        : >"$target/$list"
        printf 'removed PVM; your own files are still in %s\n' "$target"
    fi
}

# Copies all files before it renames them, so a full disk leaves the old version whole, and running
# programs keep their files.
copy() {
    new=$target/.new
    touch "$target/$list" || die "cannot write to $target; name another directory"
    trap 'rm -rf "$new"' EXIT
    trap 'exit 1' HUP INT TERM
    rm -rf "$new"
    cp -RP "$here" "$new" ||
        die "cannot copy $(du -sk "$here" | cut -f1) KiB to $target; make room, or name another" \
            directory
    (cd "$new" && find . -depth ! -name '.*' >$list)
    grep -vxFf "$new/$list" "$target/$list" | remove
    mv "$new/$list" "$target/$list"
    while IFS= read -r path; do
        if [ -d "$new/$path" ] && ! [ -L "$new/$path" ]; then continue; fi
        [ -d "$target/${path%/*}" ] || mkdir -p "$target/${path%/*}"
        mv -f "$new/$path" "$target/${path%/*}/"
    done <"$target/$list"
}

link_programs() {
    mkdir -p "$links"
    for program in "$target"/bin/*; do
        link=$links/${program##*/}
        if grep -qs '^# Runs the console that PVM has copied' "$link"; then rm "$link"; fi
        if [ -e "$link" ] && ! [ -f "$(readlink "$link" | sed 's|/bin/[^/]*$||')/$list" ]; then
            printf 'install.sh: kept %s; remove it and run this again for a link\n' "$link" >&2
        else
            ln -sf "$program" "$link"
        fi
    done
}

install_in() {
    [ "$(uname -m)" = $processor ] ||
        die "this is for $processor, you have $(uname -m); take the archive for that, or the source"
    mkdir -p "$1" || die "cannot make $1; name another directory"
    target=$(cd "$1" && pwd -P)
    case $target in "$here"/*) die "$target is inside the archive; name another directory" ;; esac
    [ -f "$target/$list" ] || [ -z "$(ls -A "$target")" ] ||
        die "$target holds other files; name a new or empty directory"
    [ "$target" = "$here" ] || copy
    link_programs
    printf 'installed in %s\n' "$target"
    case :$PATH: in
    *:"$links":*) ;;
    *) echo "to use it: export PATH=\"\$HOME/.local/bin:\$PATH\"" ;;
    esac
    case ${SHELL:-} in
    *zsh) printf 'for completion, before compinit in ~/.zshrc: fpath+=("%s")\n' \
        "$target/share/zsh/site-functions" ;;
    esac
}

case $#:${1:-} in
0:) install_in "$HOME/.local/share/pvm" ;;
1:--uninstall) uninstall ;;
1:--help | 1:-h) echo "$usage" ;;
1:[!-]*) install_in "$1" ;;
*) die "unknown arguments; use one of
$usage" ;;
esac
