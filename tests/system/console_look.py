#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The diagnostic commands (status, why, stack, log, ps -e, wait), --json, and shell completion."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import time

from console_lib import CONSOLE, DEADLINE_S, Machine, Session, done, ok, skip

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
WAITS = os.path.join(os.environ.get('PVM_TEST_BUILD', '.'), 'tests/system/waits')


def spawn(machine, *words):
    """Starts |words|; the tid as the console names it."""
    answer = json.loads(machine.run('spawn', '--json', *words)[1])
    return answer['tasks'][0]['tid']


def until(machine, words, pattern):
    """Runs a command until its output has |pattern|; the output."""
    deadline = time.monotonic() + DEADLINE_S
    while True:
        _, out, err = machine.run(*words)
        if re.search(pattern, out) or time.monotonic() > deadline:
            return out + err
        time.sleep(0.05)


def why(machine, hosts):
    tid = spawn(machine, '-' + hosts[1], WAITS, 'anybody')
    out = until(machine, ('why', tid), 'waits for')
    ok(re.fullmatch(rf'{tid} ".*waits" on {hosts[1]} waits for a message from anybody, any tag, '
                    r'for \d+\.\d s\n', out), 'why: a task of another host that waits', out)
    letter = spawn(machine, WAITS, 'mailbox')
    out = until(machine, ('why', letter), 'mailbox')
    ok('waits for something in mailbox "letters"' in out, 'why: one that waits for a mailbox', out)
    one = spawn(machine, WAITS, 'pair')
    out = until(machine, ('why', one), 'each other')
    ok(len(out.splitlines()) == 3 and 'tag 7' in out and 'tag 8' in out and
       'These wait for each other: none of them can continue.' in out, 'why: a deadlock is told',
       out)
    ok(not re.search(r'for 0\.[01] s', out), 'why: but not of waits that have just begun', out)
    missing = spawn(machine, WAITS, 'meet', '3')
    come = spawn(machine, WAITS, 'meet', '9')
    out = until(machine, ('why', come), r'not yet .*\n.* any tag')
    ok(re.fullmatch(rf'{come} .* waits in pvm_barrier for others of group "crowd", for \d+\.\d s\n'
                    rf'    1 of 2 have arrived, not yet {missing}\n'
                    rf'{missing} .* waits for a message from anybody, .*\n', out),
       'why: who is missing at a barrier, and why', out)
    deaf = spawn(machine, '-' + hosts[1], WAITS, 'unread')
    out = until(machine, ('why', deaf), '4 messages')
    ok(re.search(rf'tag 1, for \S+ s; 4 messages of {deaf} with tag 2, 1 message of {deaf} with '
                 r'tag 3, .* tag 5 and 2 more wait unread\n', out), 'why: unread messages', out)
    machine.run('kill', deaf)
    machine.run('wait', deaf)
    status, out, err = machine.run('why', '40fff', 'x')
    ok(status == 1 and 'why: t40fff: No such task\n' == out and 'x is not a task id' in err,
       'why: who is not there', out)
    spinning = spawn(machine, WAITS, 'spin')
    out = until(machine, ('why', spinning), 'runs')
    ok('runs code of its own' in out, 'why: one that computes', out)
    return tid, spinning


def stopped_is_no_hang(machine, tid):
    """A task that cannot answer costs half a second."""
    machine.run('sig', 'STOP', tid)
    out = until(machine, ('why', tid), 'runs')
    ok('runs code of its own' in out, 'why: a stopped task does not hang it', out)
    machine.run('sig', 'CONT', tid)


def ended(machine, hosts):
    machine.run('spawn', '-' + hosts[1], WAITS, 'abort')
    machine.run('spawn', '/bin/sh', '-c', 'exit 3')
    out = until(machine, ('ps', '-ae'), r'exit 3[^$]*signal 6|signal 6[^$]*exit 3')
    row = rf'^ *{hosts[1]} +[0-9a-f]+ +signal 6 +\d+\.\d s +\d\.\d\d +\d\.\d\d +\d+ .*waits$'
    ok(re.search(row, out, re.M), 'ps -e: how tasks ended, and what they used', out)
    ok(re.search(r' 0 /bin/sh$', out, re.M) and 'pvm: 0 KIB means unknown' in out,
       "a small task is not given its daemon's memory", out)
    _, out, _ = machine.run('log', '-0', hosts[1])
    ok(re.search(r'task t[0-9a-f]+ ".*waits": ended with signal 6 after ', out),
       'the log of their host has it too', out)
    _, out, _ = machine.run('status')
    ok(re.search(r'^Failed: t.* signal 6, ', out, re.M) or
       re.search(r'^        t.* signal 6, ', out, re.M), 'and status', out)


def status(machine, hosts):
    code, out, _ = machine.run('status')
    rows = re.findall(r'^ +(\S+) +[0-9a-f]+ +(master|voter|member) +[\d.]+ +\d+ +\d+ ', out, re.M)
    ok(code == 0 and [name for name, _ in rows] == hosts, 'status: a row for each host', out)
    ok([role for _, role in rows].count('master') == 1, 'status: one is master', out)
    ok(re.search(r'^Tasks: .*waits  x \d+$', out, re.M), 'status: tasks by program', out)


def log(machine, hosts):
    _, out, _ = machine.run('log', '-2', '.', hosts[1])
    lines = out.splitlines()
    ok(len(lines) == 4 and all(re.match(r'\[(t8|pvmd pid)\w+\] \d\d/\d\d \d\d:', line)
                               for line in lines), 'log: the last lines of two hosts', out)
    code, _, err = machine.run('log', 'nosuch')
    ok(code == 1 and 'no host is called "nosuch"' in err, 'log: an unknown host', err)
    code, _, err = machine.run('log', '-1x')
    ok(code == 1 and 'not a number' in err, 'log: no number', err)


def stack(machine, tid):
    code, out, _ = machine.run('stack', tid)
    if not shutil.which('gdb'):
        ok(code == 1 and 'gdb: is not on this host' in out, 'stack: says what is missing', out)
    elif 'not permitted' in out:
        ok('ptrace' in out, 'stack: says why not', out)
    else:
        ok(code == 0 and 'main (' in out, 'stack: where a task is', out)
    out = until(machine, ('why', tid), 'runs')
    ok('runs' in out, 'and it goes on', out)


def wait(machine):
    short = spawn(machine, '/bin/sleep', '0.3')
    code, out, _ = machine.run('wait', short)
    ok(code == 0 and out == '' and machine.run('pstat', short)[0] == 1, 'wait: for a task', out)
    ok(machine.run('wait', short)[0] == 0, 'wait: it has ended already')
    code, out, _ = machine.run('wait', '-1')
    ok(code == 1 and out == 'wait: not all have ended within 1 s\n', 'wait: so long at most', out)
    session = Session(machine, terminal=True)
    session.expect('pvm> ')
    session.send('spawn -> /bin/echo meanwhile\r')
    session.expect(r'\[1\] finished')
    session.send('wait\r')
    session.expect(r'wait\n')
    time.sleep(0.2)  # so that the interrupt meets the wait and not the editor; both are right
    session.send('\x03')
    ok(session.expect('pvm> '), 'wait: an interrupt ends it', session.text)
    session.send('echo still here\r')
    ok(session.expect(r'^still here$'), 'and not the console', session.text)
    session.close()
    machine.run('reset')
    code, out, _ = machine.run('wait')
    ok(code == 0, 'wait: for all that were spawned', out)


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


def for_programs(machine):
    bad = []
    for words in COMMANDS:
        code, out, _ = machine.run(words[0], '--json', *words[1:])
        plain, _, _ = machine.run(*words) if words[0] != 'add' else (code, '', '')
        try:
            answer = json.loads(out)
            good = answer['command'] == words[0] and answer['status'] == code == plain
        except (ValueError, KeyError):
            good = False
        if not good:
            bad.append('%s: %s, %s: %s' % (words, code, plain, out))
    ok(not bad, 'every command speaks JSON and ends as ever', '\n'.join(bad))
    _, out, _ = machine.run('spawn', '--json', '->', '/bin/echo', 'a "b"')
    lines = [json.loads(line) for line in out.splitlines()]
    tid = lines[0]['tasks'][0]['tid']
    ok(lines[1:] == [{'output': f'[1:{tid}] a "b"'}, {'output': f'[1:{tid}] EOF'},
                     {'output': '[1] finished'}], 'so does the output of a job', out)
    _, out, _ = machine.run('echo', 'a', '--json')
    ok(out == 'a --json\n', 'arguments are passed on unchanged', out)


def halt(machine):
    _, out, _ = machine.run('halt', '--json')
    ok(json.loads(out) == {'command': 'halt', 'status': 0}, 'halt too', out)


ZSH = '''
compadd() { print -r -- ${(P)@[-1]} }
compset() { }
_files() { print files }
for typed in st "delete $2" "spawn /nosuch"; do
    words=($1 ${=typed}); CURRENT=$#words; source $3
done'''


def completion_zsh(machine, hosts):
    """The completions for zsh, with stubs for its functions."""
    if not shutil.which('zsh'):
        skip('completion of zsh', 'zsh is not installed')
        return
    out = subprocess.run(['zsh', '-f', '-c', ZSH, 'zsh', CONSOLE, hosts[1][:-1],
                          SOURCE / 'src/ui/console/_pvm'], env=machine.environment,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE_S,
                         text=True).stdout.splitlines()
    ok(len(out) == 3 and out[0] == 'stack status' and hosts[1] in out[1].split() and
       out[2] == 'files', 'zsh completes commands, hosts, and files where the console knows none',
       out)


def completion(machine, hosts):
    if not shutil.which('bash'):
        skip('completion of bash', 'bash is not installed')
        return
    script = f'''. {SOURCE}/src/ui/console/pvm.bash
        for words in "st" "delete {hosts[1][:-1]}" "getopt PvmTraceO" "spawn /nosuch" \\
                     "spawn --host = {hosts[1][:-1]}"; do
            COMP_WORDS=({CONSOLE} $words); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
            _pvm; echo "${{COMPREPLY[*]}}"
        done; complete -p pvm'''
    out = subprocess.run(['bash', '--norc', '-c', script], env=machine.environment,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE_S,
                         text=True).stdout.splitlines()
    ok(out[0] == 'stack status' and out[2] == 'PvmTraceOptions' and out[3] == '',
       'bash completes commands and options', out)
    ok(hosts[1] in out[1].split(), 'and hosts', out)
    ok(hosts[1] in out[4].split(), 'also behind an equals sign', out)
    ok('-F _pvm' in out[5], 'for pvm', out)


def main():
    if not os.access(WAITS, os.X_OK):
        skip('looking at tasks', 'not built: waits')
        done()
    machine = Machine(CONSOLE)
    machine.run('add', 'local')
    hosts = [host['host'] for host in json.loads(machine.run('conf', '--json')[1])['hosts']]
    waiting, spinning = why(machine, hosts)
    stack(machine, spinning)
    machine.run('kill', spinning)
    stopped_is_no_hang(machine, waiting)
    ended(machine, hosts)
    status(machine, hosts)
    log(machine, hosts)
    completion(machine, hosts)
    completion_zsh(machine, hosts)
    wait(machine)
    for_programs(machine)
    halt(machine)
    done()


main()
