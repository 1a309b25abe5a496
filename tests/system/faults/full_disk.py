# SPDX-License-Identifier: BSD-3-Clause
"""test_injection_limits.py runs this file with pytest, in a mount namespace of its own."""
import contextlib
import re
import subprocess

import pytest

from test_injection_limits import HOSTS, Work

pytestmark = pytest.mark.faults


def test_a_full_disk(vm, tmp_path):
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=512k,nr_inodes=200,mode=700", "tmpfs",
                    vm.tmp], check=True)
    vm.folder.mkdir()
    work = Work(vm, tmp_path)
    with open(vm.tmp / "filler", "wb", buffering=0) as filler, contextlib.suppress(OSError):
        while filler.write(b"x" * 4096):
            pass
    for _ in range(10):
        vm.console("conf\nspawn no-such-program\nversion")
    work.expect_unharmed()
    work.expect_exchange(1 << 20)
    said = vm.add("local").out
    if "1 successful" in said:  # a host still fitted
        work.ended = 2
        vm.console("delete " + next(name for name in vm.host_names() if name not in work.daemons))
    else:
        assert re.search(r"space|disk|ENOSPC|[Cc]an't start", said + vm.log())
    work.expect_unharmed()
    (vm.tmp / "filler").unlink()
    assert "1 successful" in vm.add("local").out
    work.await_steady(HOSTS + 1)
    work.end()
