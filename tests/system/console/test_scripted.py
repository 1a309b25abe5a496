# SPDX-License-Identifier: BSD-3-Clause
"""The console in scripts: its start, .pvmrc, `pvm COMMAND`, exit statuses, output files, and the
deliberate differences from the original."""
import re
import shlex
import signal

import pytest

from consoles import HOST, PROMPT, Session, pvm
from pvmtest import eventually, wait_until

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

END = 'quit\n\nConsole: exit handler called\npvmd still running.\n'


def test_the_first_console_starts_a_daemon_and_halt_ends_it(vm):
    assert re.fullmatch(r'pvm> id\nt[0-9a-f]+\npvm> ' + END, vm.sh('pvm', text='id\n').out)
    vm.sh('pvm', 'pvmd already running.\npvm> ' + END, text='quit\n')
    vm.sh('pvm', 'pvmd already running.\npvm> halt\n', text='halt\necho not reached\n')
    assert vm.sh('pvm', text='halt\n').out.startswith(PROMPT)


def test_without_a_daemon(vm):
    vm.sh('pvm halt')
    assert 'List the hosts of the virtual' in vm.sh('pvm help conf', err='').out
    assert re.fullmatch(r'pvm 3\.4\.6 \(.*\d\.\d.*\)\n', vm.sh('pvm --version').out)
    assert vm.sh('pvm --help').out.startswith('usage: pvm')
    assert 'Syntax:  spawn' in vm.sh('pvm spawn --help').out
    vm.sh('pvm conf', '', 1, 'no daemon is running')


def test_a_daemon_that_cannot_start_is_an_error(vm):
    vm.sh('echo conf | PVM_TMP=/nonexistent/directory pvm', None, 1, "Console: Can't start pvmd")


def test_a_command_prints_its_answer_and_no_more(running):
    out = running.sh('pvm conf').out
    assert out.startswith('1 host, 1 data format\n') and HOST in out
    running.sh("""pvm echo 'a b' '"c"'""", 'a b "c"\n')
    running.sh('pvm mstat .', '                       .  ok\n')
    assert re.search(r'(?s)\[1:t[0-9a-f]+\] hi\n.*EOF\n\[1\] finished\n$',
                     running.sh('pvm spawn "->" /bin/echo hi').out)


@pytest.mark.parametrize('line', [
    'mstat nosuch', 'mstat . nosuch', 'pstat 40fff', 'pstat x', 'delete nosuch', 'spawn /no/such',
    'ps -q', 'setopt Foo 1', 'sig FOO 40fff', 'kill zz', 'help nosuch', 'add', 'conf x',
    'reset nosuch', 'trace nosuch'])
def test_a_failed_command_has_status_1(running, line):
    running.sh('pvm ' + line, status=1)


def test_reset_ends_tasks_and_removes_what_was_left(running):
    running.sh('pvm spawn -3 /bin/sleep 3600 && pvm put left 1 5')
    running.sh('pvm names left', '<left>:\n\tindex=0 owner=0x0/0 flags=0x1\n\n')
    running.sh('pvm reset')
    wait_until(lambda: '/bin/sleep' not in pvm(running, 'ps').out, 'the tasks end')
    assert pvm(running, 'names', 'left').out == ''


def test_sig_takes_the_name_of_a_signal(running):
    running.sh('pvm spawn /bin/sleep 3600')
    tid = re.search(r' ([0-9a-f]+) +2/f /bin/sleep', running.sh('pvm ps').out)[1]
    running.sh(f'pvm sig SIGKILL t{tid}')
    eventually(lambda: pvm(running, 'pstat', tid).status, 1, 'the task ends')


def test_an_interrupt_ends_the_wait_for_a_job(running):
    console = Session(running, 'spawn', '->', '/bin/sh', '-c', 'echo begun; exec sleep 3600')
    console.expect(r'begun\n')
    console.process.send_signal(signal.SIGINT)
    assert console.wait() == -signal.SIGINT


def test_a_word_is_a_command_and_a_path_is_a_hostfile(running):
    running.write('conf', '# a hostfile\n')
    assert running.sh('echo echo inside | pvm conf').out.startswith('1 host')
    assert 'pvm> echo inside\ninside\n' in running.sh('echo echo inside | pvm ./conf').out
    running.sh('echo echo inside | pvm cnof', '', 1, '`conf`')


def test_version_help_and_exit_work_at_the_prompt(running):
    out = pvm(running, text='--version\nconf --help\nexit\necho not reached\n').out
    assert '3.4.6' in out and 'Syntax:  conf' in out and 'reached' not in out


def test_20000_arguments(vm):
    words = ['->', '/bin/sh', '-c', 'echo got $#', 'x'] + [f'{n}.dat' for n in range(20000)]
    assert 'got 20000' in pvm(vm, 'spawn', *words).out
    assert 'got 20000' in pvm(vm, 'spawn', '--json', *words).out
    assert 'got 20000' in pvm(vm, text=f'spawn {shlex.join(words)}\nwait\n').out


def test_pvmrc_runs_first_and_is_shown_but_not_for_a_single_command(vm):
    lines = 'alias zz echo from-alias\n\n# comment\nzz'
    (vm.home / '.pvmrc').write_text(lines)
    assert lines + '\nfrom-alias\npvm> zz\nfrom-alias\n' in pvm(vm, text='zz\n').out
    vm.sh('pvm echo x', 'x\n')


@pytest.mark.parametrize('text, answer', [
    ('echo first\necho last', 'pvm> echo last\nlast\npvm> quit'),
    ("# c\necho 'x\necho after\n", 'command too long\npvm> echo after\nafter\n'),
    (f'echo {"x" * 5000000}\necho after\n', 'command too long\npvm> echo after\nafter\n'),
    (f'echo {"x" * 5000}\n', 'x' * 5000 + '\n')], ids=['unended', 'bad', 'too long', 'long'])
def test_an_unusual_line_spoils_no_other(running, text, answer):
    assert answer in pvm(running, text=text).out


def test_ps_takes_several_words(running):
    out = pvm(running, text=f'ps -a -x\nps -n {HOST}\n').out
    assert 'wrong' not in out and '(cons)' in out


def test_output_replaces_a_file_or_is_appended(running):
    for mark, count in [('->', 1), ('->', 1), ('->>', 2), ('->>', 3), ('--output=', 1),
                        ('--append=', 2)]:
        running.sh(f'pvm spawn "{mark}$PWD/out" /bin/echo line')
        text = running.read('out')
        assert text.count('] line\n') == text.count('] EOF\n') == count, mark


@pytest.mark.parametrize('mark', ['->', '-@'])
def test_a_file_that_cannot_be_written_starts_nothing(running, mark):
    running.sh(f'pvm spawn "{mark}/nonexistent/x" /bin/echo',
               '/nonexistent/x: No such file or directory\n', 1)


def test_events_are_shown_in_place_of_the_output(running):
    out = running.sh('pvm spawn -@ -2 /bin/sh -c "echo word; exec sleep 0"').out
    for event in 'newtask .*TN="/bin/sh"', 'output OS="word"', 'endtask TST=0 .*':
        assert len(re.findall(rf'(?m)^\[T1:t[0-9a-f]+\] \+\d+\.\d{{6}} s  {event}$', out)) == 2
    assert '] word\n' not in out and out.endswith('\n[1] finished\n')
    out = pvm(running, 'spawn', '-@', running.build.examples / 'hello').out
    assert re.search(r'\] \+\S+ s  spawn begins SE="hello_other" .*SC=1\n', out)


def test_events_in_a_trace_file_leave_the_terminal_to_the_output(running):
    out = running.sh('pvm spawn -@$PWD/events "->" /bin/echo word').out
    assert re.search(r'(?m)^\[1:t[0-9a-f]+\] word$', out) and 'newtask' not in out
    assert re.search(r'(?m)^"endtask\(0\)" { .* };;$', running.read('events'))


def test_no_line_of_60003_is_lost_or_torn(running):
    out = running.sh('pvm spawn -3 "->" /bin/sh -c "seq 20000; printf end"').out
    assert [out.count(f'] {word}\n') for word in ('1', '20000', 'end', 'EOF')] == [3, 3, 3, 3]
    assert out.endswith('[1] finished\n') and len(out.splitlines()) == 60012


def test_sigterm_ends_the_console_and_an_interrupt_does_not(running):
    console = Session(running)
    console.expect(PROMPT)
    console.process.send_signal(signal.SIGINT)
    console.send('echo alive\n')
    console.expect('^alive$')
    console.process.terminate()
    assert console.wait() == -signal.SIGTERM


def test_a_halt_from_elsewhere_ends_the_console(vm):
    console = Session(vm)
    console.expect(PROMPT)
    vm.sh('pvm halt')
    assert console.wait() in (-signal.SIGTERM, 1)
