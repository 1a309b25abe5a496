# SPDX-License-Identifier: BSD-3-Clause
"""The diagnostic commands (status, why, stack, log, ps -e, wait), --json, and shell completion."""
import json
import re
import shutil
import time

import pytest

from consoles import CTRL_C, HOST, Terminal, add_host, pvm, see, spawn

pytestmark = pytest.mark.generic

COMMANDS = [
    ('add', 'local'), ('alias',), ('conf',), ('delete', 'nosuch'), ('echo', 'a', 'b'), ('export',),
    ('getopt',), ('getopt', 'PvmRoute'), ('help',), ('help', 'ps'), ('id',), ('idump',), ('jobs',),
    ('jobs', '-l'), ('kill', '40fff'), ('log',), ('mstat', '.', 'nosuch'), ('names',), ('ps', '-a'),
    ('ps', '-ae'), ('pstat', '40fff', 'x'), ('put', 'box', '0', '7'), ('names',), ('quit',),
    ('reset',), ('setenv',), ('setenv', 'HOME'), ('setopt', 'PvmRoute', '2'), ('settings',),
    ('sig', '0', 't40fff'), ('spawn', '/bin/true'), ('spawn', '/no/such'), ('status',),
    ('tickle', '5'), ('trace',), ('trace', 'buf'), ('trace', 'opt'), ('unalias', 'x'),
    ('unexport', 'x'), ('version',),
    ('wait', '40fff'), ('why', '40fff'), ('stack', '40fff'), ('complete', 'st'), ('check', 'local'),
]
ZSH = '''
compadd() { print -r -- ${(P)@[-1]} }
compset() { }
_files() { print files }
for typed in st "delete $2" "spawn /nosuch"; do
    words=($1 ${=typed}); CURRENT=$#words; source $3
done'''
BASH = """. $3
for words in st "delete $2" "getopt PvmTraceO" "spawn /nosuch" "spawn --host = $2"; do
    COMP_WORDS=($1 $words); COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
    _pvm; echo "${COMPREPLY[*]}"
done; complete -p pvm"""


@pytest.fixture
def far(vm):
    """A second host."""
    vm.env.update(PVM_PATIENCE='1')  # so a task that cannot answer costs half a second
    return add_host(vm)


@pytest.fixture
def waits(vm, far):
    """Spawns waits.c, and returns its tid."""
    return lambda *words, host='.': spawn(vm, '-' + host, vm.build.helpers / 'waits', *words)


def why(vm, tid, pattern):
    seen = see(vm, 'why ' + tid, pattern)
    return seen.out + seen.err


def test_why_a_task_of_another_host_waits_and_then_is_stopped(vm, far, waits):
    tid = waits('anybody', host=far)
    assert re.fullmatch(rf'{tid} ".*waits" on {far} waits for a message from anybody, any tag, '
                        r'for \d+\.\d s\n', why(vm, tid, 'waits for'))
    vm.sh(f'pvm sig STOP {tid}')
    why(vm, tid, 'runs code of its own')


def test_why_names_a_mailbox(vm, waits):
    why(vm, waits('mailbox'), 'waits for something in mailbox "letters"')


def test_why_tells_a_deadlock_but_not_of_waits_that_have_just_begun(vm, waits):
    out = why(vm, waits('pair'), 'These wait for each other: none of them can continue.')
    assert len(out.splitlines()) == 3 and 'tag 7' in out and 'tag 8' in out
    assert not re.search(r'for 0\.[01] s', out)


def test_why_names_who_is_missing_at_a_barrier(vm, waits):
    missing, come = waits('meet', 3), waits('meet', 9)
    assert re.fullmatch(
        rf'{come} .* waits in pvm_barrier for others of group "crowd", for \d+\.\d s\n'
        rf'    1 of 2 have arrived, not yet {missing}\n'
        rf'{missing} .* waits for a message from anybody, .*\n',
        why(vm, come, r'not yet .*\n.* any tag'))


def test_why_lists_unread_messages(vm, far, waits):
    deaf = waits('unread', host=far)
    assert re.search(rf'tag 1, for \S+ s; 4 messages of {deaf} with tag 2, 1 message of {deaf} '
                     r'with tag 3, .* tag 5 and 2 more wait unread\n', why(vm, deaf, '4 messages'))


def test_why_of_nobody(running):
    running.sh('pvm why 40fff x', 'why: t40fff: No such task\n', 1, 'x is not a task id')


def test_stack_shows_a_task_that_computes_and_lets_it_go_on(vm, waits):
    tid = waits('spin')
    why(vm, tid, 'runs code of its own')
    seen = pvm(vm, 'stack', tid)
    if not shutil.which('gdb'):
        assert seen.status == 1 and 'gdb: is not on this host' in seen.out
    elif 'not permitted' in seen.out:
        assert 'ptrace' in seen.out
    else:
        assert seen.status == 0 and 'main (' in seen.out
    why(vm, tid, 'runs')


def test_ps_log_and_status_tell_how_tasks_ended(vm, far, waits):
    waits('abort', host=far)
    spawn(vm, '/bin/sh', '-c', 'exit 3')
    seen = see(vm, 'ps -ae', r'exit 3[^$]*signal 6|signal 6[^$]*exit 3')
    assert re.search(rf'(?m)^ *{far} +[0-9a-f]+ +signal 6 +\d+\.\d s +\d\.\d\d +\d\.\d\d +\d+ '
                     '.*waits$', seen.out)
    # A small task is not given its daemon's memory.
    assert ' 0 /bin/sh\n' in seen.out and 'pvm: 0 KIB means unknown' in seen.err
    assert re.search(r'task t[0-9a-f]+ ".*waits": ended with signal 6 after ',
                     vm.sh(f'pvm log -0 {far}').out)
    assert re.search(r'(?m)^(Failed:| {7}) t.* signal 6, ', vm.sh('pvm status').out)


def test_status_lists_hosts_and_programs(vm, far, waits):
    waits('anybody')
    out = vm.sh('pvm status').out
    rows = re.findall(r'(?m)^ +(\S+) +[0-9a-f]+ +(master|voter|member) +[\d.]+ +\d+ +\d+ ', out)
    assert [name for name, _ in rows] == [HOST, far]
    assert [role for _, role in rows].count('master') == 1
    assert re.search(r'(?m)^Tasks: .*waits  x \d+$', out)


def test_log_shows_the_last_lines_of_hosts(vm, far):
    assert re.fullmatch(r'(\[(t8|pvmd pid)\w+\] \d\d/\d\d \d\d:.*\n){4}',
                        vm.sh(f'pvm log -2 . {far}').out)
    vm.sh('pvm log nosuch', status=1, err='no host is called "nosuch"')
    vm.sh('pvm log -1x', status=1, err='not a number')


def test_wait(vm, far):
    spawn(vm, '/bin/sleep', 3600)
    short = spawn(vm, '/bin/sleep', 0.3)
    vm.sh(f'pvm wait {short}', '')
    vm.sh(f'pvm pstat {short}', status=1)
    vm.sh(f'pvm wait {short}')
    vm.sh('pvm wait -1', 'wait: not all have ended within 1 s\n', 1)
    console = Terminal(vm)
    console.type('spawn -> /bin/echo meanwhile\r')
    console.expect(r'\[1\] finished')
    console.send('wait\r')
    console.expect(r'wait\n')
    time.sleep(0.2)  # so that the interrupt meets the wait and not the editor; both are right
    console.send(CTRL_C)
    console.type('echo still here\r')
    console.expect(r'^still here$')
    vm.sh('pvm reset')
    vm.sh('pvm wait')


@pytest.mark.faults
def test_every_command_speaks_json_and_ends_as_ever(vm, far):
    for name, *words in COMMANDS:
        seen = pvm(vm, name, '--json', *words)
        answer = json.loads(seen.out)
        assert (answer['command'], answer['status']) == (name, seen.status)
        assert name == 'add' or pvm(vm, name, *words).status == seen.status
    assert json.loads(vm.sh('pvm halt --json').out) == {'command': 'halt', 'status': 0}


def test_the_output_of_a_job_is_json(running):
    out = pvm(running, 'spawn', '--json', '->', '/bin/echo', 'a "b"').out
    first, *lines = map(json.loads, out.splitlines())
    tid = first['tasks'][0]['tid']
    assert lines == [{'output': f'[1:{tid}] a "b"'}, {'output': f'[1:{tid}] EOF'},
                     {'output': '[1] finished'}]


def test_json_among_the_arguments_is_passed_on(running):
    running.sh('pvm echo a --json', 'a --json\n')


def completions(vm, shell, script, far, file):
    if not shutil.which(shell[0]):
        pytest.skip(f'{shell[0]} is not installed')
    seen = vm.run([*shell, '-c', script, shell[0], vm.build.pvm, far[:-1],
                   vm.build.source / 'src/ui/console' / file])
    assert not seen.err
    return seen.out.splitlines()


def test_zsh_completes_and_takes_files_where_the_console_knows_nothing(vm, far):
    """The script has stubs for the functions of zsh."""
    commands, hosts, others = completions(vm, ['zsh', '-f'], ZSH, far, '_pvm')
    assert (commands, others) == ('stack status', 'files') and far in hosts.split()


def test_bash_completes(vm, far):
    commands, hosts, options, others, after_sign, rule = completions(
        vm, ['bash', '--norc'], BASH, far, 'pvm.bash')
    assert (commands, options, others) == ('stack status', 'PvmTraceOptions', '')
    assert far in hosts.split() and far in after_sign.split()
    assert '-F _pvm' in rule
