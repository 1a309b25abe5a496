# SPDX-License-Identifier: BSD-3-Clause
"""The exit notice of a task that is killed in the middle of a send reaches another host.

The task (killed_sender.c) turns to a new receiver, so a fence precedes its message. The fence takes
the daemon's socket, and the message may take shared memory.
"""
import pytest

import pvmtest

pytestmark = pytest.mark.faults


@pytest.mark.parametrize("call", ["send", "mcast"])
def test_the_notice_does_not_wait_for_a_fence_that_was_never_written(vm, call):
    vm.env.update(pvmtest.NEVER_SILENT)
    vm.start().add("local")
    vm.sh(f"{vm.build.helpers / 'killed_sender'} watch {call} h0-1", "killed\n")
