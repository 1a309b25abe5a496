# SPDX-License-Identifier: BSD-3-Clause
"""Calls that write the same file on several hosts end as on one computer, or raise."""
import pytest

pytestmark = pytest.mark.seconds(10)

HEAD = """
    import logging, os, pvm
    def write(name, mode, text):
        with open(name, mode) as file:
            print(text, file=file)
    def lines(name):
        return " ".join(sorted(open(name).read().split()))
    pvm.add_hosts("north", "south")
    def on_each(ex, function, *args, hosts=("north", "south")):
        futures = [ex.options(host=host).submit(function, *args) for host in hosts]
        return [str(future.exception()) for future in futures if future.exception()]
"""


@pytest.fixture(autouse=True)
def two_hosts(hosts):
    hosts.make("north")
    hosts.make("south")


def test_appends_are_joined_between_syncs_and_at_the_end(vm):
    done = vm.python(HEAD + """
    def log(text):
        logging.basicConfig(filename="log", format="%(message)s")
        logging.error(text)
    log("here")
    with pvm.Executor(3, copy_folder=True) as ex:
        ex.options(host="north").submit(write, "r", "w", "head").result()
        for turn in "abc":
            errors = on_each(ex, write, "r", "a", turn, hosts=[host.name for host in pvm.hosts()])
            errors += on_each(ex, log, turn)
            assert not errors, (turn, errors)
            if turn == "b":
                ex.sync_folder()
        list(ex.map(write, ["many"] * 200, "a" * 200, range(200)))
    print(lines("r"), lines("log"), sorted(map(int, open("many"))) == list(range(200)), sep="\\n")
    """)
    assert done.out == "a a a b b b c c c head\na a b b c c here\nTrue\n"
    assert not list(vm.folder.glob("*.job*"))


def test_overwrites_pass_and_a_claim_of_two_hosts_raises(vm):
    done = vm.python(HEAD + """
    def note_host():
        write("note", "w", os.uname()[1])
    with pvm.Executor(3, copy_folder=True) as ex:
        print(on_each(ex, note_host))
        print(*on_each(ex, write, "lock", "x", "taken"))
    with pvm.Executor(3, copy_folder=True, per_host="own") as ex:
        print(on_each(ex, write, "own", "x", "taken"))
    """)
    overwritten, claimed, waived = done.out.splitlines()
    assert overwritten == waived == "[]" and len(list(vm.folder.glob("note*"))) == 2
    assert "exclusively created lock" in claimed and 'per_host="lock"' in claimed
