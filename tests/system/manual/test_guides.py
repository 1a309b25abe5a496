# SPDX-License-Identifier: BSD-3-Clause
"""Each block of README.md and of the guides works as it stands, and prints what the page shows.
lib/transcripts.py has the rules for blocks.

Each page gets a fresh home, with the build folder installed in ~/.local. All hosts are on this
computer. north and south share the home, while east and west share only the installation.
"""
import re

import pytest

import fakessh
import pvmtest
import transcripts
from transcripts import SOURCE, SYSTEM_PATH, Given

pytestmark = [pytest.mark.faults, pytest.mark.seconds(25)]

ELSEWHERE = ["hosts.md"]  # hosts/test_check.py follows it, with real sshd and firewalls
PAGES = ["README.md", "python/README.md", "docs/reference/pvm_fortran.3.md#EXAMPLES",
         "docs/reference/pvm-run.1.md#Blocks of a large input",
         "docs/reference/pvm-python.7.md#EXAMPLES", "docs/reference/pvm.team.3.md#A whole program",
         "docs/reference/pvm_state.3.md#EXAMPLES", "docs/reference/pvm-porting.7.md#EXAMPLES",
         *("docs/" + path.name for path in sorted(SOURCE.glob("docs/*.md"))
           if path.name not in ELSEWHERE)]
# `make check` has python/README.md, programs in README.md, replacements in pvm_fortran(3), and the
# commands of the other pages in system/run and console/test_diagnosis.py.
DEAR = ["docs/python.md", "docs/reference/pvm-python.7.md#EXAMPLES", "docs/replacements.md",
        "docs/tutorial.md", "docs/run.md", "docs/troubleshooting.md"]
HOSTS = ["north", "south", "east", "west"]
NO_OWN_DISKS = "" if fakessh.has_namespaces() else "the kernel allows no namespaces here"
SSH = """#!/bin/sh
case " $* " in *" -l east "* | *" -l west "*) exec "$HOME/ssh-apart" "$@"; esac
exec "$HOME/ssh-sharing" "$@"
"""


def until(command, text):
    return "until %s 2>&1 | grep '%s' >/dev/null; do sleep 0.1; done" % (command, text)


GIVENS = {
    "docs/troubleshooting.md": {
        "./solver": Given(["cc '%s/tests/system/console/waits.c' -o solver -lgpvm3 "
                           "$(pkg-config --cflags --libs pvm3)" % SOURCE], 1),
        "pvm check ~/hosts.txt": Given([
            "echo 'echo Permission denied \\(publickey\\). >&2; exit 255' >~/south.env"], 1),
        "pvm spawn solver": Given(status=1),
        "pvm log": Given(["pvm spawn /bin/echo hello", until("pvm log", "] hello")]),
        "pvm why": Given(["pvm reset", "pvm spawn ./solver pair", until("pvm why", "Deadlock")]),
        "pvm status": Given([
            "pvm reset", "pvm spawn ./solver abort", until("pvm status", "signal 6"),
            "pvm add north", "pvm spawn -north /bin/sh -c 'kill -9 $PPID' || true",
            until("pvm status", "north is lost")]),
        "pvm runs gzip": Given(["pvm run --detach gzip -t ::: a.gz", "! pvm runs gzip wait"]),
    },
    "docs/run.md": {
        "pvm run -S west --no-local ./scale ::: 3": Given(
            ['old=~/west$PWD && mkdir -p "$old" && cp -r . "$old"',
             'echo factor=2 >"$old/settings.sh"'],
            obstacle=NO_OWN_DISKS),
        "pvm runs": Given([until("pvm runs slow", "sleep 600$")]),
    },
    "docs/teams.md": {"pvm --check-restart -np 3 ./wrong 2>/dev/null": Given(status=1)},
    "docs/faults.md": {
        "pvm delete laptop-1": Given([until("pvm runs trial", "[-]1 .* until test")]),
    },
}


def furnish(vm, prefix, ssh=SSH):
    """Makes the home and the variables of a user who has followed the README."""
    local = vm.home / ".local"
    for folder in local, vm.home / "bin", vm.home / "work":
        folder.mkdir()
    for name in "bin", "include", "lib", "share":
        (local / name).symlink_to(prefix / name)
    (vm.home / "bin/python").symlink_to("/usr/bin/python3")
    vm.env = dict(
        HOME=vm.home, PVM_TMP=vm.home, TMPDIR=vm.home, PVM_ALLOW_ROOT="1",
        PVM_PATIENCE=str(pvmtest.PATIENCE), PVM_SCOPE="off", OPENBLAS_NUM_THREADS="1",
        PATH="%s/bin:%s/bin:%s" % (local, vm.home, SYSTEM_PATH),
        PKG_CONFIG_PATH=local / "lib/pkgconfig", PYTHONPATH=vm.build.folder / "python",
        PYTHONDONTWRITEBYTECODE="1")
    vm.write("../ssh-sharing", fakessh.script(shares_home=True))
    vm.write("../ssh-apart", fakessh.script(shared=[prefix]))
    transcripts.give_hosts(vm, ssh, HOSTS)


@pytest.mark.parametrize("page", [pytest.param(page, marks=[pytest.mark.full] * (page in DEAR))
                                  for page in filter(transcripts.blocks_of, PAGES)])
def test_a_page_works_as_it_stands_and_leaves_nothing_running(vm, prefix, page):
    if vm.build.is_sanitized():
        pytest.skip("its programs are compiled without sanitizers")
    furnish(vm, prefix)
    reader = transcripts.Reader(vm, vm.home / "work")
    reader.follow(page, GIVENS.get(page), test=__file__)
    reader.expect_nothing_left()
    reader.skip_if_incomplete()


@pytest.mark.skipif(bool(NO_OWN_DISKS), reason=NO_OWN_DISKS)
def test_readme_prints_nothing_else_if_the_hosts_have_separate_homes(vm, prefix):
    if vm.build.is_sanitized():
        pytest.skip("its programs are compiled without sanitizers")
    furnish(vm, prefix, ssh='#!/bin/sh\nexec "$HOME/ssh-apart" "$@"\n')
    reader = transcripts.Reader(vm, vm.home / "work")
    reader.follow("README.md", test=__file__)
    reader.expect_nothing_left()
    reader.skip_if_incomplete()


def test_the_calls_that_the_guides_name_exist():
    declared = {call for header in SOURCE.glob("include/*.h")
                for call in re.findall(r"\bpvm_\w+", header.read_text())}
    named = {call for page in ("tutorial", "teams", "faults", "troubleshooting")
             for call in re.findall(r"`(pvm_\w+)`", (SOURCE / f"docs/{page}.md").read_text())}
    assert not named - declared


def test_a_line_that_is_missing_surplus_moved_or_changed_is_noticed():
    printed = ["a  t40002", "b in 0.25 s", "c"]
    right = [["a t80001", "b in 3 ms", "c"], ["...", "c"], ["a ...", "...", "... in ...", "c"]]
    wrong = [[], ["a ..."], ["...", "b ..."], ["c", "..."], ["...", "c", "d"], ["...", "C"]]
    assert [shown for shown in right + wrong if transcripts.is_shown(printed, shown)] == right
