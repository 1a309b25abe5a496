# SPDX-License-Identifier: BSD-3-Clause
"""Mistakes of newcomers, typed into a shell, and the message that each gets. A row has the line,
its exit status, and regular expressions for the cause and for the remedy. `wrong` is mistakes.c,
$FAR a second host. The advice of further messages is followed. `pytest -rP` shows all
messages."""
import pathlib
import re
import tempfile

import pytest

from computers import SYSTEM_PATH, write
from consoles import add_host

TOOL = '#!/bin/sh\necho "${0##*/}" "$@"\n'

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
    ('pvm echo {} ::: a', 0, 'only `pvm run` reads inputs', 'write `pvm run '),
    ('pvm -k echo ::: a', 1, 'unknown option -k', 'with all options after `run`'),
    ('pvm -j 2 run true', 1, '-j cannot take effect', 'options of `run` go after its name'),
    ('pvm -np 2', 1, 'the program is missing', 'name it after the options'),
    ('pvm -np conf', 1, '-np gives this host its name', '`pvm -np N PROGRAM`'),
    ('pvm --help spawn', 0, 'Start tasks', '-COUNT'),
    ('echo "print(1)" >s.py; pvm s.py', 1, 's.py is a script', '-np N INTERPRETER s.py'),
    ('cat script >text; pvm text', 1, 'text is a script', 'run INTERPRETER text'),
    ('pvm add', 1, 'a word is missing', 'add hostname'),
    ('trcsort notes -o sorted', 1, 'notes: not a trace file', 'name one that tracer'),
    ('trcsort notes -O notes', 1, 'would replace the trace', 'write -o'),
]

WITH_MACHINE = [
    # at the prompt
    ('echo hlat | pvm', 0, '"hlat" is not a command', 'did you mean `halt`'),
    ('echo ./script | pvm', 0, 'is not a command', 'to start a program, use .*`spawn`'),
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
    ('pvm spawn -np 3 ./script', 1, '-np names a host', 'write -3'),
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
    (r"printf '#!hosts\n* sp=9 # a b\n&a , b\n' >all.pl; pvm all.pl", 0, '0 hosts added', 'pvm>'),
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
    ('wrong rank', 1, '2 is not a task id', r'use one from pvm_spawn\(\)'),
    ('wrong no-parent', 1, 'was not spawned', r'start this one with pvm_spawn\(\)'),
    ('wrong unchecked-spawn', 1, '-7 is an error code, not a task id', 'check the result'),
    ('wrong any-tag', 1, 'tag -1 is negative', 'use 0 or more'),
    ('wrong pack-first', 1, 'no buffer is active', r'pvm_initsend\(\) before packing'),
    ('wrong unpack-first', 1, 'no buffer is active', r'pvm_recv\(\) before unpacking'),
    ('wrong wrong-type', 1, 'holds less than is unpacked', 'unpack the types and counts'),
    ('wrong freed-buffer', 1, 'was freed', r'pvm_setsbuf\(0\) keeps it'),
    ('wrong tag-as-encoding', 1, '99 is not an encoding', 'use PvmDataDefault'),
    # groups
    ('wrong not-joined', 1, 'no task has joined', r'call pvm_joingroup\(\) first'),
    ('wrong joined-twice', 1, 'a member already', 'join once'),
    ('wrong counts-from-one', 1, 'not in the group', 'count from 0'),
]

# A line, a regular expression for the advice that it gets, the line that follows the advice, and a
# part of that line's output. {0} is the first group of the expression. `local-tool` is only in the
# current folder, `path-tool` only in PATH, and `spawn-tool` only where daemons look.
RUN_FIRST = r'write `(pvm run) \[-H HOSTFILE\] PROGRAM ::: INPUTS`'
ADVICE = [
    # a forgotten or misplaced `run`
    ('pvm ./local-tool {} ::: 1', RUN_FIRST, '{0} ./local-tool {{}} ::: 1', 'local-tool 1'),
    ('pvm -j 2 path-tool :::: notes', RUN_FIRST, '{0} -j 2 path-tool :::: notes', 'some notes'),
    ('pvm list run path-tool ::: 1', RUN_FIRST, '{0} -H list path-tool ::: 1', 'path-tool 1'),
    ('pvm -H list run path-tool ::: 1', RUN_FIRST, '{0} -H list path-tool ::: 1', 'path-tool 1'),
    ('pvm -np 1 path-tool ::: 1', RUN_FIRST, '{0} path-tool ::: 1', 'path-tool 1'),
    ('pvm -H list run path-tool <notes', 'go after its name; begin with `(.*)`',
     '{0} -H list path-tool <notes', 'path-tool some notes'),
    ('pvm -j2 run path-tool ::: 1', 'option (-j2); the options of `run` go after its name',
     'pvm run {0} path-tool ::: 1', 'path-tool 1'),
    ('pvm -np 2 run path-tool', r'\A.*begin with `(.*)`', '{0} -n 2 path-tool', 'path-tool'),
    ('pvm echo {} ::: a', RUN_FIRST, '{0} echo {{}}! ::: a', 'a!'),
    ('pvm text.sh', 'write `(.*) N INTERPRETER (.*)` for N', '{0} 1 sh {1}', 'text.sh'),
    ('pvm path-tool', 'to start a program, use .*`(pvm -np) N`', '{0} 1 path-tool', 'path-tool'),
    ('pvm local-tool', '`(pvm spawn .*)`', '{0}', 'local-tool'),
    ('pvm run -S list.txt path-tool ::: 1', 'for a hostfile write `(.*)`',
     'pvm run {0} path-tool ::: 1', 'path-tool 1'),
    ('pvm -np 1 -S ./list path-tool', 'for a hostfile write `(.*)`', 'pvm -np 1 {0} path-tool',
     'path-tool'),
    # each command searches for a bare name in its own way; -np searches all three places
    *((f'pvm run {name} ::: 1', r'is not in PATH; write (\S+)', 'pvm run {0} ::: 1', name + ' 1')
      for name in ('local-tool', 'spawn-tool')),
    *((f'pvm spawn {name}', r'nor PATH; write (\S+)', 'pvm spawn --follow {0}', name)
      for name in ('local-tool', 'path-tool')),
    ('pvm spawn cat notes', r'write (\S+)\n.*unless you write (\S+) before',
     'pvm spawn --follow {1} {0} notes', 'some notes'),
    ('pvm run --copy local-tool ::: 1', r'as in (\S+)program',
     'pvm run --copy {0}local-tool ::: 1', 'local-tool 1'),
    ('pvm run greet ::: 1', '`(export -f) NAME`',
     "bash -c 'greet() {{ echo hi $1; }}; {0} greet; pvm run greet ::: 1'", 'hi 1'),
    ('pvm run text.sh ::: 1', 'not executable; .*write its interpreter before it',
     'pvm run sh text.sh ::: 1', 'text.sh 1'),
    ('pvm run text.sh ::: 1', 'try `(chmod .*)`', '{0} text.sh; pvm run ./text.sh ::: 1', 'sh 1'),
    # options of `pvm run`
    ('pvm run --no-such', '`(pvm run .*)` lists', '{0}', '--pipepart'),
    ('pvm run -help', r'two dashes: write (\S+)', 'pvm run {0}', '--jobs'),
    ('pvm run -hosts localhost echo ::: 1', r'two dashes: write (\S+)',
     'pvm run {0} localhost echo ::: 1', '1'),
    ('pvm run --keep-o echo ::: 1', r'in full, as (\S+)', 'pvm run {0} echo ::: 1', '1'),
    ('pvm run -np 2 path-tool', '`(pvm run -n 2) PROGRAM`', '{0} path-tool </dev/null', 'tool'),
    ('pvm run -n 2 echo <notes', r'(--max-args 2) is the -n', 'pvm run {0} echo <notes', 'notes'),
    ('pvm run --resume echo ::: 1', 'add (--log) FILE', 'pvm run {0} log --resume echo ::: 1', '1'),
    ('pvm run path-tool </dev/null', '(--once) runs', 'pvm run {0} path-tool </dev/null', 'tool'),
    ('pvm run --pipepart wc <notes', 'needs a file: (-a) FILE', 'pvm run --pipepart {0} notes wc',
     '11'),
    ('pvm run -H localhost echo ::: 1', '(-S) takes names', 'pvm run {0} localhost echo ::: 1',
     '1'),
    # commands
    ('pvm add ./list', '`(pvm .*)` adds the hosts of a file', '{0}', 'pvmd already running'),
    ('pvm list conf', 'write `(.*)` first, and then `(.*)`', '{0}; {1}', 'HOST'),
    ('pvm spawn -np 4 ./script', 'write (-4)', 'pvm spawn --follow {0} ./script', '4 successful'),
]


def rows(names, table):
    return pytest.mark.parametrize(names, table, ids=[row[0] for row in table])


def furnish(vm, programs):
    """Gives the newcomer a new folder, which is not her home. |programs| comes into PATH."""
    vm.folder = pathlib.Path(tempfile.mkdtemp(dir=vm.home))
    (vm.folder / 'folder').mkdir()
    (vm.folder / 'wrong').symlink_to(vm.build.helpers / 'mistakes')
    vm.write('notes', 'some notes\n')
    vm.write('script', '#!/bin/sh\necho hi\n')
    vm.write('dos', '#!/bin/sh\r\necho hi\r\n')
    vm.write('bare', 'echo hi\n').chmod(0o755)
    vm.write('local-tool', TOOL)
    vm.write('text.sh', TOOL).chmod(0o644)
    for name in 'list', 'list.txt':
        vm.write(name, '# no other hosts\n')
    vm.env['PATH'] = f'{vm.build.bin}:{vm.folder / programs}:{SYSTEM_PATH}'


@pytest.fixture(scope='module')
def running(running):
    running.env['FAR'] = add_host(running)
    arch = running.sh('pvm conf').out.splitlines()[2].split()[2]
    write(running.home / 'bin/path-tool', TOOL)
    write(running.home / f'pvm3/bin/{arch}/spawn-tool', TOOL)
    return running


@pytest.fixture
def with_tools(running):
    """The current folder is not in PATH."""
    furnish(running, running.home / 'bin')
    return running


def make_mistake(vm, line, status, cause, remedy):
    furnish(vm, '.')
    seen = vm.sh(line, status=status)
    print(line, seen)
    assert re.search(cause.replace('$FAR', vm.env.get('FAR', '')), seen.out + seen.err)
    assert re.search(remedy, seen.out + seen.err)
    assert 'pvm: ' not in seen.out


@rows('line, status, cause, remedy', WITHOUT_MACHINE)
def test_without_a_machine(idle, line, status, cause, remedy):
    make_mistake(idle, line, status, cause, remedy)


@rows('line, status, cause, remedy', WITH_MACHINE)
def test_with_a_machine(running, line, status, cause, remedy):
    make_mistake(running, line, status, cause, remedy)


@rows('line, pattern, corrected, output', ADVICE)
def test_the_advice_works(with_tools, line, pattern, corrected, output):
    found = re.search(pattern, with_tools.sh(line, status=None).err)
    assert found
    assert output in with_tools.sh(corrected.format(*found.groups())).out


@pytest.mark.parametrize('name', ['local-tool', 'path-tool', 'spawn-tool'])
def test_np_searches_all_places(with_tools, name):
    with_tools.sh(f'pvm -np 1 {name}', name + '\n', err='')


def test_an_empty_part_of_path_is_the_current_folder(with_tools):
    with_tools.sh('cp local-tool path-tool; pvm -np 1 path-tool', err='./path-tool is started, not')
    with_tools.sh('PATH=:$PATH pvm -np 1 path-tool', err='')
