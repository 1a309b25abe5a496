# SPDX-License-Identifier: BSD-3-Clause
# Completion of pvm(1) for fish: the console itself knows its commands, hosts and tasks.
function __pvm_candidates
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    $words[1] complete $words[2..] "$typed" 2>/dev/null
end
complete -c pvm -n '__pvm_candidates | string length -q' -f -a '(__pvm_candidates)'
