#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Jobs from a shell: how their ends are told, relative paths, files that outlive a slip, and
consoles whose hosts go or stand still."""
import os
import pathlib
import re
import signal

from console_lib import CONSOLE, Machine, Session, done, ok

TRACER = pathlib.Path(CONSOLE).parent
PARENT = ('/bin/sh', '-c', 'echo daemon $PPID; exec sleep 3600')


def add_host(machine):
    return machine.run('add', 'local')[1].split()[-2]


def follow_on(machine, host):
    """A console that follows a sleeping task, and the process id of that task's daemon."""
    session = Session(machine, 'spawn', '--follow', '--host=' + host, *PARENT)
    return session, int(session.expect(r'daemon \d+\n').split()[-1])


def statuses(machine, far):
    def job(*options, script):
        return machine.run('spawn', *options, '/bin/sh', '-c', script)

    status, _, err = job('->', script='true')
    ok(status == 0 and not err, 'success needs no words', err)
    status, out, err = job('->', '--host=' + far, script='exit 3')
    ok(status == 3 and f'on {far} ended with exit status 3\n' in err, 'a failure is told', err)
    ok(re.fullmatch(r'\[1\]\n1 successful\n(t\w+)\n\[1:\1\] EOF\n\[1\] finished\n', out),
       'standard output has only the lines of PVM 3', out)
    for options in (['--output=out'], ['-@'], ['--json', '->']):
        ok(job(*options, script='kill $$')[0] == 128 + signal.SIGTERM, f'a signal, with {options}')
    ok(job('->', script='exec >&- 2>&-; sleep 0.1; exit 4')[0] == 4,
       'the status of a task that closed its output before')
    status, _, err = job('->', '-.', '-300', script='mkdir first && exit 5; exit 0')
    ok(status == 5 and err.count('\n') == 1, 'one failure among more tasks than ps -e keeps', err)


def relative_paths(machine, far):
    work = pathlib.Path(machine.directory, 'my work').resolve()
    (work / 'sub').mkdir(parents=True)
    (work / 'show').write_text('#!/bin/sh\npwd\n')
    (work / 'show').chmod(0o755)
    for line, folder in ((f'"$0" spawn --follow --host={far} ./show', work),
                         ('printf "spawn -> ./show\\nwait\\n" | "$0"', work),
                         ('cd sub; "$0" spawn --follow ../show', work / 'sub'),
                         ('"$0" spawn --follow -:sub ./show', work / 'sub'),
                         ('"$0" spawn --follow /bin/pwd', work.parent),
                         ('"$0" spawn --follow "my work/show"', work.parent)):
        _, out, err = machine.run('-c', 'cd "my work"; ' + line, CONSOLE, program='/bin/sh')
        ok(f'] {folder}\n' in out, line, out + err)


def slips(machine):
    folder = pathlib.Path(machine.directory, 'results')
    folder.mkdir()
    old = folder / 'old'
    old.write_text('the last run\n')
    for path in ('results/old', 'results/new'):
        for program, *words in ((CONSOLE, 'trace', '--out', path, 'typo'),
                                (CONSOLE, 'spawn', '->' + path, 'typo'),
                                (CONSOLE, 'spawn', '-@' + path, 'typo'),
                                (TRACER / 'trcsort', '-O', path, 'typo'),
                                (TRACER / 'trcsort', '-o', path),
                                (TRACER / 'tracer', '-T', path, '-O', 'typo/out')):
            status, _, err = machine.run(*words, program=program)
            ok(status == 1 and os.listdir(folder) == ['old'] and
               old.read_text() == 'the last run\n', f'{words} changes no file', err)
    status, _, err = machine.run('-c', 'trap "" XFSZ; ulimit -f 0; exec "$0" "$@"', CONSOLE,
                                 'trace', '--out', old, '/bin/true', program='/bin/sh')
    ok(status == 1 and 'make room' in err and old.read_text() == 'the last run\n',
       'nor does a trace that finds no room', err)
    old.chmod(0o640)
    (folder / 'link').symlink_to('old')
    _, out, _ = machine.run('trace', '--out', 'results/link', '/bin/cat', old)
    ok(out == 'the last run\n' and 'endtask' in old.read_text(), 'a trace replaces when whole', out)
    ok(old.stat().st_mode & 0o777 == 0o640 and sorted(os.listdir(folder)) == ['link', 'old'],
       'with the same mode, and nothing beside it')
    machine.run('spawn', '-@results/old', '/bin/echo', 'word')
    status, _, err = machine.run(old, '-o', old, '-O', folder / 'text', program=TRACER / 'trcsort')
    ok(status == 0 and 'endtask' in old.read_text() and '] word\n' in (folder / 'text').read_text(),
       'trcsort sorts in place', err)


def interrupt(machine, far):
    session, daemon = follow_on(machine, far)
    os.kill(session.pid, signal.SIGINT)
    session.wait()
    told = re.search(r'1 task still runs; `pvm (kill t\w+)`', session.text)
    ok(told and machine.run(*told[1].split())[0] == 0, 'an interrupt tells how to end the job',
       session.text)
    return daemon


def blocked(machine, daemon):
    """ps -a waits in the library for a host that stands still."""
    sessions = {number: Session(machine) for number in (signal.SIGINT, signal.SIGTERM)}
    for session in sessions.values():
        session.expect('pvm> ')
    os.kill(daemon, signal.SIGSTOP)
    try:
        for number, session in sessions.items():
            session.send('ps -a\n')
            session.expect('ps -a\n')
            os.kill(session.pid, number)
        ok(sessions[signal.SIGINT].expect('a second interrupt'), 'a blocked console says so')
        os.kill(sessions[signal.SIGINT].pid, signal.SIGINT)
        for number, session in sessions.items():
            ok(session.wait() == -number and 'HOST' not in session.text,
               f'and ends by {number.name}', session.text)
    finally:
        os.kill(daemon, signal.SIGCONT)


def lost_host(machine):
    host = add_host(machine)
    session, daemon = follow_on(machine, host)
    os.kill(daemon, signal.SIGKILL)
    ok(session.wait() == 1 and f'on {host} was lost with its host' in session.text,
       'a job fails when its host is lost', session.text)


def own_host(machine):
    own, other = os.uname().nodename, add_host(machine)
    status, out, err = machine.run('delete', own, other)
    ok(status == 0 and out.startswith('2 successful\n') and out.count(' deleted\n') == 2 and
       'ends with its host' in err, 'a console deletes its own host', out + err)
    status, out, err = machine.run(text='conf\n')
    ok('1 host,' in out and ' 80000 ' in out, 'and the remaining host goes on', out + err)


def main():
    machine = Machine(CONSOLE)
    far = add_host(machine)
    statuses(machine, far)
    relative_paths(machine, far)
    slips(machine)
    blocked(machine, interrupt(machine, far))
    lost_host(machine)
    own_host(machine)
    done()


main()
