# SPDX-License-Identifier: BSD-3-Clause
"""Jobs from a shell: how their ends are told, relative paths, files that outlive a slip, a closed
output, and consoles whose hosts go or stand still."""
import json
import os
import re
import signal

import pytest

from consoles import HOST, PROMPT, Session, add_host
from pvmtest import NEVER_SILENT

pytestmark = [pytest.mark.generic, pytest.mark.seconds(18)]

OLD = 'the last run\n'


@pytest.fixture(scope='module')
def running(running):
    running.env['FAR'] = add_host(running)
    return running


@pytest.fixture
def results(running):
    """A folder with one file, `old`."""
    running.sh('rm -rf results')
    return running.write('results/old', OLD).parent


def follow_on(vm, host):
    """A console that follows a sleeping task, and the process id of that task's daemon."""
    console = Session(vm, 'spawn', '--follow', '--host=' + host,
                      '/bin/sh', '-c', 'echo daemon $PPID; exec sleep 3600')
    return console, int(console.expect(r'daemon \d+\n').split()[-1])


def test_success_needs_no_words(running):
    running.sh('pvm spawn "->" /bin/sh -c true', err='')


def test_a_failure_is_told_apart_from_the_lines_of_pvm_3(running):
    seen = running.sh('pvm spawn "->" --host=$FAR /bin/sh -c "exit 3"', status=3,
                      err=f'on {running.env["FAR"]} ended with exit status 3\n')
    assert re.fullmatch(r'\[1\]\n1 successful\n(t\w+)\n\[1:\1\] EOF\n\[1\] finished\n', seen.out)


@pytest.mark.parametrize('options', ['--output=out', '-@', '--json "->"'])
def test_a_signal_gives_the_status(running, options):
    running.sh(f"pvm spawn {options} /bin/sh -c 'kill $$'", status=128 + signal.SIGTERM)


def test_the_status_of_a_task_that_has_closed_its_output(running):
    running.sh('pvm spawn "->" /bin/sh -c "exec >&- 2>&-; sleep 0.1; exit 4"', status=4)


def test_one_failure_among_more_tasks_than_ps_keeps(running):
    seen = running.sh('pvm spawn "->" -. -300 /bin/sh -c "mkdir first && exit 5; exit 0"', status=5)
    assert seen.err.count('\n') == 1


@pytest.mark.parametrize('line, folder', [
    ('pvm spawn --follow --host=$FAR ./show', 'my work'),
    (r'printf "spawn -> ./show\nwait\n" | pvm', 'my work'),
    ('cd sub; pvm spawn --follow ../show', 'my work/sub'),
    ('pvm spawn --follow -:sub ./show', 'my work/sub'),
    ('pvm spawn --follow /bin/pwd', ''),
    ('pvm spawn --follow "my work/show"', '')])
def test_relative_paths(running, line, folder):
    running.write('../my work/show', '#!/bin/sh\npwd\n')
    out = running.sh('cd ~/"my work"; mkdir -p sub; ' + line).out
    assert f'] {running.home.resolve() / folder}\n' in out


@pytest.mark.parametrize('path', ['results/old', 'results/new'])
@pytest.mark.parametrize('line', [
    'pvm trace --out %s typo', 'pvm spawn "->%s" typo', 'pvm spawn -@%s typo', 'trcsort -O %s typo',
    'trcsort -o %s', 'tracer -T %s -O typo/out'])
def test_a_slip_changes_no_file(running, results, line, path):
    running.sh(line % path, status=1)
    assert os.listdir(results) == ['old'] and (results / 'old').read_text() == OLD


def test_a_trace_that_finds_no_room_changes_no_file(running, results):
    running.sh('trap "" XFSZ; ulimit -f 0; exec pvm trace --out results/old /bin/true',
               status=1, err='make room')
    assert (results / 'old').read_text() == OLD


def test_a_trace_replaces_a_file_when_it_is_whole(running, results):
    old = results / 'old'
    old.chmod(0o640)
    (results / 'link').symlink_to('old')
    running.sh(f'pvm trace --out results/link /bin/cat {old}', OLD)
    assert 'endtask' in old.read_text()
    assert old.stat().st_mode & 0o777 == 0o640 and sorted(os.listdir(results)) == ['link', 'old']


def test_trcsort_sorts_in_place(running, results):
    running.sh('pvm spawn -@results/old /bin/echo word')
    running.sh('trcsort results/old -o results/old -O results/text')
    assert 'endtask' in running.read('results/old') and '] word\n' in running.read('results/text')


def test_an_interrupt_tells_how_to_end_the_job(running):
    console, _ = follow_on(running, running.env['FAR'])
    console.process.send_signal(signal.SIGINT)
    console.wait()
    running.sh(re.search(r'1 task still runs; `(pvm kill t\w+)`', console.text)[1])


def test_a_closed_output_ends_pvm_program_and_its_tasks(vm):
    vm.sh('pvm add local:3')
    program = Session(vm, '-np', '2', 'yes')
    program.expect('^y$')
    program.output.close()
    assert program.process.wait(60) == -signal.SIGPIPE
    vm.sh('pvm wait -30')


@pytest.mark.faults
@pytest.mark.parametrize('number', [signal.SIGINT, signal.SIGTERM], ids=lambda number: number.name)
def test_a_signal_ends_a_console_that_waits_in_the_library(vm, number):
    _, daemon = follow_on(vm, add_host(vm))
    console = Session(vm)
    console.expect(PROMPT)
    os.kill(daemon, signal.SIGSTOP)
    console.send('ps -a\n')
    console.expect('ps -a\n')
    console.process.send_signal(number)
    if number == signal.SIGINT:
        console.expect('a second interrupt')
        console.process.send_signal(number)
    assert console.wait() == -number and 'HOST' not in console.text


@pytest.mark.faults
def test_a_job_fails_when_its_host_is_lost(vm):
    host = add_host(vm)
    console, daemon = follow_on(vm, host)
    os.kill(daemon, signal.SIGKILL)
    assert console.wait() == 1 and f'on {host} was lost with its host' in console.text


@pytest.mark.faults
def test_a_console_deletes_its_own_host_and_the_remaining_one_goes_on(vm):
    add_host(vm)
    out = vm.sh(f'pvm delete {HOST} {add_host(vm)}', err='ends with its host').out
    assert out.startswith('2 successful\n') and out.count(' deleted\n') == 2
    out = vm.sh('echo conf | pvm').out
    assert '1 host,' in out and ' 80000 ' in out


@pytest.fixture
def hanging(vm):
    """The row of `status` for one of four hosts, whose daemon is stopped."""
    vm.env.update(NEVER_SILENT, PVM_PATIENCE='1')
    vm.sh('pvm add local:3')
    host = json.loads(vm.sh('pvm status --json').out)['hosts'][3]
    os.kill(host['pid'], signal.SIGSTOP)
    return host


@pytest.mark.faults
def test_delete_says_what_it_waits_for_and_goes_on(vm, hanging):
    console = Session(vm, 'delete', hanging['host'])
    console.expect('^pvm: delete waits .* killing that pvmd shortens it$')
    os.kill(hanging['pid'], signal.SIGKILL)
    assert console.wait() == 0 and '1 successful' in console.text


@pytest.mark.faults
def test_halt_names_the_host_that_hangs_and_no_other(vm, hanging):
    err = vm.sh('pvm halt', '').err
    assert err.startswith(f'pvm: host {hanging["host"]} does not answer') and err.count('\n') == 1
