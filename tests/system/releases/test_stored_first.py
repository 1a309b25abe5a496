# SPDX-License-Identifier: BSD-3-Clause
"""The trace file, the join token and the farm's ledger of 0.1.0 still open.

stored/7c5368b was recorded on a host named north, which had only a loopback interface:

    trace    `tracer -T trace`, during `farm -j traced -n 2 -w 1 -s 1`
    token    the file of `pvm add 'south so=tk'`
    ledger   `mailboxes 'farm.farm.*' | grep -v leader`, during `farm -n 40 -t 50 -w 2 -s 1`"""
import pathlib

import farm_client

STORED = pathlib.Path(__file__).resolve().parent / "stored/7c5368b"


def test_the_trace_file_keeps_all_its_events(vm):
    def events(text):
        return sorted(line for line in text.splitlines() if line.startswith('"'))

    stored = events((STORED / "trace").read_text())
    assert any(line.startswith('"spawn') for line in stored)
    assert events(vm.sh(f"trcsort {STORED}/trace", err="").out) == stored


def test_the_token_is_read(vm):
    """With -t the daemon only prints what it has read."""
    vm.sh(f"install -m 600 {STORED}/token token; head -n -1 token >cut; chmod 600 cut")
    assert 'name "south"' in vm.sh("pvmd -t -J token").out
    vm.sh("pvmd -t -J cut", status=1, err="it is cut off")


def test_the_farm_goes_on_with_its_ledger(vm):
    vm.env["PVM_PATH"] = str(vm.build.examples / "farm")
    vm.start()
    vm.sh(f"{vm.build.helpers}/mailboxes <{STORED}/ledger")
    out = vm.sh("$PVM_PATH/farm -o results").out
    assert "going on with farm: 40 items\n40 results, 2 leaders, 0 written twice" in out
    farm_client.check(vm.read("results"), 40)
