#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Mistakes of newcomers, typed into a shell, and the message that each gets. A row has the line,
its exit status, and regular expressions for the cause and for the remedy. `wrong` is mistakes.c,
$FAR a second host. With --show all messages are printed."""
import os
import pathlib
import re
import sys

from console_lib import CONSOLE, Machine, done, ok

BUILD = pathlib.Path(os.environ.get('PVM_TEST_BUILD', '.')).resolve()

WITHOUT_MACHINE = [
    ('wrong enrol', 1, 'no virtual machine runs here', 'start one with `pvm`.*`pvm -np 1 '),
    ('pvm ps', 1, 'no daemon is running', 'start one with `pvm`'),
    ('tracer', 1, 'no virtual machine runs here', 'start one with `pvm`'),
    ('pvm staus', 1, '"staus" is neither a command nor a hostfile', 'did you mean `status`'),
    ('pvm exec ./script', 1, '"exec" is neither', 'did you mean `spawn`'),
    ('pvm ./script', 1, 'is a program, not a hostfile', 'pvm spawn --follow ./script'),
    ('pvm hosts.txt', 1, 'no such program or hostfile: hosts.txt', 'check the path'),
    ('pvm folder', 1, '"folder" is a directory', '`help` lists the commands'),
    ('pvm help spwan', 1, 'no command "spwan"', 'did you mean `spawn`'),
    ('pvm start', 1, '"start" is neither', '`pvm add HOST` starts'),
    ('pvm help python', 0, r'pvm\.Executor', 'man pvm-python'),
    ('pvm run -np 2 true', 255, '-np is not an option here', '`pvm -np 2 PROGRAM`'),
    ('pvm run </dev/null', 0, 'no program is named', '`pvm run --help`'),
    ('pvm add', 1, 'a word is missing', 'add hostname'),
    ('trcsort notes -o sorted', 1, 'notes: not a trace file', 'name one that tracer'),
    ('trcsort notes -O notes', 1, 'would replace the trace', 'write -o'),
]

WITH_MACHINE = [
    # at the prompt
    ('echo hlat | pvm', 0, '"hlat" is not a command', 'did you mean `halt`'),
    ('echo ./script | pvm', 0, 'is not a command', '`spawn` starts programs'),
    ('echo "echo it\'s" | pvm', 0, 'ends inside a quotation', 'close it'),
    ('echo kill | pvm', 0, 'wrong #args', '`help kill`'),
    # programs that are not found, or do not run
    ('pvm spawn worker', 1, r'no program "worker" in \S+/pvm3/bin/', 'put it there.*ep='),
    ('pvm spawn --host=$FAR /opt/none', 1, 'host "$FAR": no program /opt/none', 'copy the program'),
    ('pvm spawn script', 1, 'neither the current directory', r'write \./script'),
    ('pvm spawn sleep 1', 1, 'nor PATH', r'write /\S+/sleep'),
    ('pvm spawn "/bin/echo hi"', 1, 'is one word', 'without quotes'),
    ('pvm spawn ./notes', 1, 'notes is not executable', r'chmod \+x'),
    ('pvm spawn ./folder', 1, 'folder is a directory', 'name the program in it'),
    ('pvm spawn --follow ./dos', 127, 'interpreter is missing', 'DOS line end'),
    ('pvm spawn --follow ./bare', 127, 'Exec format error', 'begin a script with #!'),
    ('wrong no-worker', 1, r'no program "worker" in \S+/pvm3/bin/', r'path or "\./worker"'),
    ('wrong relative-worker', 1, 'the working directory of the daemon', 'give its full path'),
    ('wrong long-argument', 1, 'Argument list too long', 'pass long data in a file'),
    ('wrong huge-argument', 1, 'longer than 1 MiB', 'pass long data in a file'),
    # options and places
    ('pvm spawn -np 4 ./script', 1, '-np names a host', 'write -4'),
    ('pvm spawn --verbose ./script', 1, 'unknown option --verbose', 'go after its name'),
    ('pvm spawn -4', 1, 'needs a program', 'name it after the options'),
    ('pvm spawn -CRAY ./script', 1, 'no host .* has the architecture "CRAY', '`pvm conf`'),
    ('wrong no-host', 1, 'no host .* has the name "node7"', '`pvm add HOST`'),
    ('cp script copy; pvm spawn -> copy /bin/true', 1, 'shell took ->.*emptied', '--follow'),
    # ends
    ('pvm spawn --follow ./wrong crash', 139, r'task t\w+ on \S+ ended by signal 11', 'gdb'),
    ('pvm spawn --follow ./wrong worker-crashes', 0, 'signal 11', 'gdb'),
    ("pvm spawn --follow /bin/sh -c 'kill -9 $$'", 137, 'memory ran out', '`pvm ps -ae`'),
    ('pvm spawn --follow /bin/sh -c pyhton', 127, 'exit status 127', 'install it there'),
    # files
    ('pvm spawn --output=/dev/full ./script', 1, 'No space left', 'make room'),
    ('pvm spawn --follow ./script >/dev/full', 1, 'output could not be written', 'make room'),
    ('pvm trace --out /dev/full ./script', 1, 'No space left', 'make room'),
    ('pvm spawn --output=logs/1 ./script', 1, 'logs/1: No such file', 'make its directory'),
    ('pvm spawn --output=folder ./script', 1, 'Is a directory', 'name a file that you may write'),
    ('pvm trace --out ./script /bin/true', 1, 'script is a program', 'name another file'),
    ('pvm trace --out run.json', 1, 'which program', 'trace --out FILE PROGRAM'),
    ('tracer -T notes', 1, 'notes: File exists', 'remove it, or name another'),
    # tasks and hosts
    ('pvm kill t40999', 1, 'no task t40999', '`ps -a`'),
    ('pvm kill -c t40999', 1, 'no task t40999', '`ps -a`'),
    ('pvm sig STOP 4711', 1, 'no task t4711', '`ps -a`'),
    ('pvm kill worker', 1, 'worker is not a task id', '`ps -a`'),
    ('pvm kill -9 t40999', 1, 'unknown flag -9', '`sig KILL TID`'),
    ('pvm sig t40999 STOP', 1, 't40999 is not a signal', 'the signal comes first'),
    ('pvm why t40999', 1, 'no task t40999', '`ps -ae`'),
    ('pvm ps -aux', 1, 'unknown flag -u', '`help ps`'),
    ('pvm delete node7', 1, 'no host is called "node7"', '`conf`'),
    ('pvm mstat node7', 1, 'no host is called "node7"', '`conf`'),
    # messages
    ('wrong rank', 1, '2 is no task id', r'use one from pvm_spawn\(\)'),
    ('wrong no-parent', 1, 'was not spawned', r'start this one with pvm_spawn\(\)'),
    ('wrong unchecked-spawn', 1, '-7 is no task id but an error code', 'check the result'),
    ('wrong any-tag', 1, 'tag -1 is negative', 'use 0 or more'),
    ('wrong pack-first', 1, 'no buffer is active', r'pvm_initsend\(\) before packing'),
    ('wrong unpack-first', 1, 'no buffer is active', r'pvm_recv\(\) before unpacking'),
    ('wrong wrong-type', 1, 'holds less than is unpacked', 'unpack the types and counts'),
    ('wrong freed-buffer', 1, 'was freed', r'pvm_setsbuf\(0\) keeps it'),
    ('wrong tag-as-encoding', 1, '99 is no encoding', 'use PvmDataDefault'),
    # groups
    ('wrong not-joined', 1, 'no task has joined', r'call pvm_joingroup\(\) first'),
    ('wrong joined-twice', 1, 'a member already', 'join once'),
    ('wrong counts-from-one', 1, 'not in the group', 'count from 0'),
]


def furnish(machine):
    """The newcomer's folder, which is not the home folder, and the programs in PATH."""
    work = pathlib.Path(machine.directory, 'work')
    (work / 'folder').mkdir(parents=True)
    (work / 'notes').write_text('some notes\n')
    for name, text in (('script', b'#!/bin/sh\necho hi\n'), ('dos', b'#!/bin/sh\r\necho hi\r\n'),
                       ('bare', b'echo hi\n')):
        (work / name).write_bytes(text)
        (work / name).chmod(0o755)
    (work / 'wrong').symlink_to(BUILD / 'tests/system/mistakes')
    folders = [os.path.dirname(CONSOLE), work, machine.environment['PATH']]
    machine.environment['PATH'] = ':'.join(map(str, folders))
    machine.environment.pop('PVM_PATH', None)


def make(machine, mistakes):
    for line, wanted, cause, remedy in mistakes:
        status, out, err = machine.run('-c', 'cd work; ' + line, program='/bin/sh')
        cause = cause.replace('$FAR', machine.environment.get('FAR', ''))
        ok(status == wanted and re.search(cause, out + err) and re.search(remedy, out + err) and
           'pvm: ' not in out, line, f'status {status}\n{out}{err}')
        if '--show' in sys.argv:
            print(''.join(f'# {text}\n' for text in (out + err).splitlines()), end='')


def main():
    machine = Machine(CONSOLE)
    furnish(machine)
    make(machine, WITHOUT_MACHINE)
    machine.environment['FAR'] = machine.run('add', 'local')[1].split()[-2]
    make(machine, WITH_MACHINE)
    done()


main()
