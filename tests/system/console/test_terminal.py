# SPDX-License-Identifier: BSD-3-Clause
"""The console on a terminal: editing, history, completion, interrupts, text that comes while a line
is being typed, and the ways to leave."""
import os
import re
import signal
import termios

import pytest

from consoles import CTRL_A, CTRL_C, CTRL_D, CTRL_E, CTRL_U, HOST, PROMPT, Terminal, need_editor

pytestmark = [pytest.mark.newer, pytest.mark.generic]

UP, LEFT, BACKSPACE = '\x1b[A', '\x1b[D', '\x7f'
# On a terminal that can do nothing there is no editor, and the terminal shows what is typed.
with_and_without_editor = pytest.mark.parametrize('console', ['xterm', 'dumb'], indirect=True)


@pytest.fixture
def console(vm, request):
    """It starts the daemon. A task can wait by `read x <gate`."""
    need_editor(vm.build)
    os.mkfifo(vm.home / 'gate')
    vm.env['TERM'] = getattr(request, 'param', 'xterm')
    return Terminal(vm)


@with_and_without_editor
def test_a_typed_line_runs_and_is_shown_once(console):
    console.type('echo once-only\r')
    assert console.expect('^once-only$').count('echo once-only') == 1


def test_lines_are_edited_killed_and_recalled(console):
    console.type('cho begin-ends' + CTRL_A + 'e' + CTRL_E + LEFT + BACKSPACE + '\r')
    console.expect('^begin-ens$')
    console.type('nonsense' + CTRL_U + 'echo kept\r')
    console.expect('^kept$')
    console.type(UP + UP + '\r')
    console.expect('^begin-ens$')


@pytest.mark.parametrize('keys, answer', [
    ('ech\tfull-name\r', '^full-name$'), ('un\t', 'unalias +unexport'),
    ('getopt PvmAuto\t\r', '^PvmAutoErr Currently Set to 1$'),
    (f'mstat {HOST[0]}\t\r', f'^ *{HOST}  ok$')], ids=['command', 'choices', 'option', 'host'])
def test_tab_completes(console, keys, answer):
    console.type(keys)
    console.expect(answer)


def test_tab_completes_a_task(console):
    console.type('spawn /bin/sleep 3600\r')
    tid = console.expect(r't[0-9a-f]+$').split('t')[-1]
    console.type('pstat \t\r')
    console.expect(f'^t *{tid}  run$')


@with_and_without_editor
def test_an_interrupt_discards_the_line(console):
    console.type('echo discarded')
    console.expect('discarded')
    console.send(CTRL_C)
    console.type('echo after\r')
    assert 'discarded' not in console.expect('^after$')


def test_output_appears_above_the_line_being_typed(vm, console):
    console.type("spawn -> /bin/sh -c 'read x <gate; echo from-the-task'\r")
    console.expect(r'^\[1\]$')
    console.type('echo half')
    console.expect('half')
    (vm.home / 'gate').write_text('\n')
    console.expect(r'\[1:t[0-9a-f]+\] from-the-task$')
    console.expect(r'\[1\] finished$')
    console.expect('pvm> echo half')
    console.send('-done\r')
    console.expect('^half-done$')


def test_a_line_of_three_rows_leaves_the_screen_and_comes_back_whole(vm, console):
    console.resize(24, 40)
    console.type("spawn -> /bin/sh -c 'read x <gate; echo out'\r")
    console.expect(r'^t[0-9a-f]+$')
    console.type('echo ' + 'x' * 100)
    # All of it must stand there, else the output comes between two rows.
    console.expect(r'(?:x[ \r\n\x08]*){100}$')
    (vm.home / 'gate').write_text('\n')
    assert '\x1b[2A\r\x1b[J[1:t' in console.expect('finished')
    console.send('y\r')
    console.expect(r'^x{40}\s*x{40}\s*x{20}y$|^x{100}y$')


def test_the_line_is_drawn_anew_for_another_width(console):
    """The way to the start of a line of 110 columns shows which width the editor believes in."""
    console.type('echo ' + 'x' * 99 + 'y')
    console.expect('y')
    for columns, rows in (30, 3), (200, 0):
        console.resize(24, columns)
        console.send(CTRL_E + 'z')
        console.expect(r'pvm> #?echo x[^z]*z')
        console.send(BACKSPACE + CTRL_A + '#')
        ups = re.findall(r'\x1b\[(\d*)A', console.expect('#'))
        assert sum(int(count or 1) for count in ups) == rows


def test_a_console_sees_itself_and_a_second_one_comes_and_goes(vm, console):
    console.type('ps -ax\r')
    console.expect(r'\(cons\).*\n')
    vm.sh('echo quit | pvm')


@with_and_without_editor
def test_end_of_file_is_quit(console):
    console.type(CTRL_D)
    console.expect(r'quit\n\nConsole: exit handler called\npvmd still running\.$')
    assert console.wait() == 0


def test_sigterm_leaves_the_terminal_as_it_was(console):
    console.expect(PROMPT)
    assert termios.tcgetattr(console.output) != console.settings
    console.process.terminate()
    assert console.wait() == -signal.SIGTERM
    assert termios.tcgetattr(console.output) == console.settings


def test_halt_ends_the_console_with_status_0(console):
    console.type('halt\r')
    assert console.wait() == 0
