# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154,SC2030,SC2031
# The fixed text of a starter (starter.h). starter.c puts two functions before it:
#
#   describe      sets word, name, variable, cached, notes, warning, sent, links, folder and trees
#   library KEY   sets source and index of the library with this name or index, or fails
#
# Only subshells set variables, so the program gets those of the job.

find_copy() {
    describe
    top=$trees$PVM_SLOT index=0
    word=${word#[\"\']}
    word=${word%[\"\']}
    case $word in [/~]*) word=$top$folder/$name ;; esac
}

# Not if the word names another file here, or the job has chosen its own libraries.
is_in_charge() {
    find_copy
    variable=${variable#*=}
    [[ $word -ef $top$folder/$name && $LD_LIBRARY_PATH == "${variable%%:*}":* ]]
}

library_path() {
    find_copy
    path=:
    while library $((index + 1)); do
        [[ ! $source || $path == *":$top${source%/*}:"* ]] || path+=$top${source%/*}:
    done
    printf %s "${path#:}$links:$LD_LIBRARY_PATH"
}

differ() {
    [[ -f $1 && $(command -p cksum <"$1") != "$(command -p cksum <"$2")" ]]
}

# It is the user's library, has its bytes, or the job has made it. A look into the host's own
# directory would count against the job.
is_right() {
    [[ $1 != "$folder"/* || $1 == "$top"/* || $folder -ef $top$folder ]] || return
    wanted=$top$source
    [[ -f $wanted ]] || wanted=$sent/$index
    [[ $1 -ef $wanted || ($1 == "$top"/* && $1 -nt $0) ]] ||
        { [[ -f $1 ]] && ! differ "$1" "$wanted"; }
}

wrong_libraries() {
    LD_LIBRARY_PATH=$(library_path) /usr/bin/ldd "$word" 2>&1 | while read -r line; do
        line=${line% (0x*}
        ! library "${line%% => *}" || is_right "${line#* => }" || printf '%s\n' "$line"
    done
}

# Prints the file to run, or tells why there is none.
program() {
    find_copy
    wrong=$(wrong_libraries)
    if [[ ! $wrong || ! -x $word ]] || differ "$word" "$sent/0"; then
        printf %s "$word"
        return
    fi
    while library $((index + 1)); do
        differ "$top$source" "$sent/$index" || continue
        echo >&2 "pvm run: the job has changed $source, so $word must run in the copy, but there" \
            "it finds another library ($wrong); link the program in the job too"
        return
    done
    [[ -e $0.told ]] || { printf '%s\0' "$name$warning" >>"$notes" && : >"$0.told"; }
    printf %s "$cached"
}

(is_in_charge) || exec "$(find_copy; printf %s "$word")" "$@"
set -- "$(program)" "$@"
[[ $1 ]] || exit 126
LD_LIBRARY_PATH=$(library_path)
exec "$@"
