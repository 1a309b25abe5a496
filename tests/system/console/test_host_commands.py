# SPDX-License-Identifier: BSD-3-Clause
"""The console with several hosts: adding, listing, spawning on them, deleting, what other consoles
are told, and hosts that do not come."""
import os
import re
import signal

import pytest

from consoles import PROMPT, Session, Terminal, add_host
from pvmtest import eventually, wait_until

ADD = 'add local:2 "local sp=77"'


def hosts(text):
    """Names by task id, from the rows of conf, ps or add."""
    return {tid: name for name, tid in re.findall(r'(?m)^ *(\S+) +([0-9a-f]{5,7}) *', text)}


def host_numbers(tids):
    return {int(tid, 16) >> 18 for tid in tids}


def started(text):
    return re.findall(r'(?m)^t([0-9a-f]+)$', text)


def prompting(vm):
    console = Session(vm)
    console.expect(PROMPT)
    return console


@pytest.fixture
def console(vm):
    return prompting(vm)


@pytest.fixture
def last(console):
    """The tid and the name of the last of three added hosts."""
    return max(hosts(console.command(ADD)).items())


def test_added_hosts_are_listed_and_other_consoles_are_told(vm, console):
    other = prompting(vm)
    text = console.command(ADD)
    added = hosts(text)
    assert text.startswith(ADD + '\n3 successful\n                    HOST     DTID\n')
    assert len(added) == len(set(added.values()) - {'local'}) == 3
    text = console.command('conf')
    assert text.startswith('conf\n4 hosts, 1 data format\n')
    assert added.items() <= hosts(text).items()
    assert re.search(r'(?m) 77 0x[0-9a-f]{8}$', text)
    text = other.expect(r'Console: \d new hosts? added\n.*\n(?: +\S+ +[0-9a-f]+ +\S+ +\d+\n)+')
    assert '\nConsole: 3 new hosts added\n' + ' ' * 20 + 'HOST     DTID     ARCH   SPEED\n' in text
    assert len(re.findall(r'(?m) (?:1000|77)$', text)) == 3
    assert 'Console:' not in console.text


def test_a_task_on_each_host_prints(console, last):
    console.send("spawn -4 -> /bin/sh -c 'echo $PVM_ARCH'\n")
    text = console.expect(r'\[1\] finished\n')
    assert len(host_numbers(re.findall(r'(?m)^\[1:t([0-9a-f]+)\] [A-Z]\w+$', text))) == 4


def test_a_host_is_chosen_by_its_name(console, last):
    tid, name = last
    [task] = started(console.command(f'spawn -{name} /bin/sleep 3600'))
    assert host_numbers([task]) == host_numbers([tid])
    for option in '-a', f'-n{name}', f'-h{tid}', f'-h{task}':
        assert hosts(console.command(f'ps {option}'))[task] == name
    assert task not in console.command('ps')
    assert console.command(f'mstat {name}').startswith(f'mstat {name}\n{name:>24}  ok\n')


def test_a_tilde_uses_all_other_hosts(vm, last):
    tid, name = last
    used = host_numbers(started(vm.sh(f'pvm spawn -~{name} -6 "->" /bin/true').out))
    assert len(used) == 3 and not used & host_numbers([tid])


def test_a_deleted_host_goes_with_its_tasks_their_job_and_its_daemon(vm, console, last):
    _, name = last
    [task] = started(console.command(f'spawn -{name} -> /bin/sleep 3600'))
    assert console.command(f'delete {name} nosuch').startswith(
        f'delete {name} nosuch\n1 successful\n                    HOST  STATUS\n'
        f'{name:>24}  deleted\n{"nosuch":>24}  No such host\n')
    console.expect(r'\[1:t[0-9a-f]+\] EOF\npvm: task .*\n\[1\] finished\n')
    text = console.command('conf')
    assert text.startswith('conf\n3 hosts') and name not in text
    assert 'No such task' in console.command(f'pstat {task}')
    wait_until(lambda: all(name not in folders for _, folders, _ in os.walk(vm.tmp)),
               'the daemon of the host ends')
    assert 'Bad parameter' in vm.sh('pvm delete .', status=1).out


@pytest.mark.faults
def test_each_host_that_does_not_come_has_its_line_and_reason(vm):
    line = 'pvm add nosuch.invalid "x bogus=1" '
    assert 'must be 1 to 4095' in vm.sh(line + 'local:0', status=1).out
    out = vm.sh(line + 'local', status=1).out
    assert out.startswith('1 successful\n')
    assert '          nosuch.invalid No such host\n' in out
    assert '               x bogus=1 Bad parameter\n' in out
    assert '\nhost "x": unknown option "bogus=' in out


def test_local_hosts_need_no_remote_shell(vm):
    vm.sh('PVM_RSH=/bin/false pvm add local')


def test_hosts_come_and_go_above_the_line_being_typed(vm):
    console = Terminal(vm)
    console.type('echo ha')
    console.expect('echo ha')
    name = add_host(vm)
    console.expect(rf'Console: 1 new host added\n.*HOST.*\n.*{name} ')
    console.expect('pvm> echo ha')
    vm.sh(f'pvm delete {name}')
    console.expect(rf'Console: host "{name}" is gone\n')
    console.expect('pvm> echo ha')
    console.send('lf\r')
    console.expect('^half$')


def test_halt_ends_the_other_consoles_and_leaves_nothing(vm, console, last):
    other = prompting(vm)
    vm.sh('pvm halt')
    assert {console.wait(), other.wait()} <= {-signal.SIGTERM, 1}
    eventually(lambda: list(vm.tmp.rglob('*')), [vm.folder], 'its files go')
