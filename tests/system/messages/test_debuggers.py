# SPDX-License-Identifier: BSD-3-Clause
"""The tools programmers use on their programs work on programs that share memory: valgrind, the
address sanitizer, gdb. The program is wordsize.c: two tasks, every type, large messages."""
import re
import shutil

import pytest

pytestmark = pytest.mark.generic

ROUNDS = 5
LIMIT_S = 300


@pytest.fixture(autouse=True)
def plain_library(build):
    if build.is_sanitized():
        pytest.skip("the library is sanitized")


def run_under(vm, tool, program):
    """Returns all that was printed."""
    done = vm.start().sh(f"{tool} {program} {program} {ROUNDS}", limit_s=LIMIT_S)
    found = re.search(r"twin \d+ maps (\d+) own (\d+)", done.out)
    assert found, done
    assert min(map(int, found.groups())) >= 2, "memory was not shared"
    vm.halt()
    vm.expect_nothing_left()
    return done.out + done.err


@pytest.mark.full
@pytest.mark.skipif(not shutil.which("valgrind"), reason="valgrind is not installed")
def test_valgrind_finds_no_error_and_nothing_lost(vm):
    tool = "valgrind --error-exitcode=9 --leak-check=full --errors-for-leak-kinds=definite"
    assert "ERROR SUMMARY: 0 errors" in run_under(vm, tool, vm.build.helpers / "wordsize")


def test_address_sanitizer_in_the_program_alone(vm, build):
    source = build.source / "tests/system/releases/wordsize.c"
    if vm.sh(f"cc -g -O1 -fsanitize=address -o sanitized {source} -I{build.include} "
             f"-L{build.lib} -lpvm3", status=None).status:
        pytest.skip("libasan is not installed")
    run_under(vm, "", vm.folder / "sanitized")


@pytest.mark.skipif(not shutil.which("gdb"), reason="gdb is not installed")
def test_gdb_runs_it(vm):
    tool = "gdb -nx -batch -ex run --args"
    assert "exited normally" in run_under(vm, tool, vm.build.helpers / "wordsize")
