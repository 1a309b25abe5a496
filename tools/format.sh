#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Formats by .clang-format the C files given. Without any, it formats every file that
# tools/unlinted.txt does not list, and in the listed ones the lines changed since the last commit.
set -eu
cd "$(dirname "$0")/.."
if [ $# -eq 0 ]; then
    # Its status is 1 when it changed something.
    git clang-format-22 --quiet --force --extensions c,h HEAD -- ':!include' || true
    # shellcheck disable=SC2046
    set -- $(git ls-files --cached --others --exclude-standard '*.[ch]' |
        awk 'NR == FNR { listed[$1]; next } !($0 in listed)' tools/unlinted.txt -)
fi
[ $# -eq 0 ] || clang-format-22 -i "$@"
