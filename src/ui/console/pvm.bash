# SPDX-License-Identifier: BSD-3-Clause
# Completion of pvm(1) for bash: the console itself knows its commands, hosts and tasks.
_pvm()
{
    local word line="${COMP_WORDS[*]:1:COMP_CWORD}" lead=
    # Bash makes three words of --host=north, and replaces only the last.
    line=${line// = /=}
    line=${line/% =/=}
    [[ ${line##* } == *=* ]] && lead='*='
    COMPREPLY=()
    while IFS= read -r word; do
        word=${word#$lead}
        [[ $word == *[=:] ]] && compopt -o nospace 2>/dev/null
        [[ $word == *[\ \'\"\\\$\&\;\(]* && ${COMP_WORDS[COMP_CWORD]} != [\'\"]* ]] &&
            printf -v word %q "$word"
        COMPREPLY+=("$word")
    done < <("${COMP_WORDS[0]}" complete "$line" 2>/dev/null)
}
complete -o bashdefault -o default -F _pvm pvm
