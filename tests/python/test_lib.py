# SPDX-License-Identifier: BSD-3-Clause
"""pvm.lib beside pvm3.h, and the calls that convert arguments or results."""
import re
import time
from array import array

import numpy as np
import pytest

import pvm
from helpers import SOURCE
from pvm import lib

pytestmark = [pytest.mark.generic, pytest.mark.newer]

HEADER = re.sub(r"(?s)/\*.*?\*/", "", (SOURCE / "include/pvm3.h").read_text() +
                (SOURCE / "include/pvmall.h").read_text())


def test_every_call_and_constant_of_the_header_is_there():
    calls = re.findall(r"^(?:int|char|void) [(*]*(?:pvm_?)?(\w+)\(", HEADER, re.M)
    assert len(calls) > 100 and [name for name in calls if not hasattr(lib, name)] == []
    for name, value in re.findall(r"^#define (Pvm\w+|PVM_\w+|PVM\w+CLASS) +(.+)", HEADER, re.M):
        if name != "PVM_CONST":
            assert getattr(lib, name) == eval(value.replace("1u", "1"), dict(vars(lib))), name


def test_packing_with_strides_and_formats(vm):
    lib.packf("%+ %d %*.2lf %s %2hud", lib.PvmDataInPlace, 7, 3, np.arange(6.0), "text", [1, 2])
    lib.pkdcplx(1 + 2j)
    pvm.me().send("between", 2)
    lib.send(lib.mytid(), 1)
    mid = lib.trecv(-1, 1, 60)
    assert lib.bufinfo(mid)[1:] == (1, lib.mytid()) and pvm.recv().obj == "between"
    one, three, two, pair = array("i", [0]), np.zeros(3), np.zeros(2, "u2"), np.zeros(2)
    assert lib.unpackf("%d %3lf %s %2uhd %lx", one, three, two, pair) == ["text"]
    assert [*one, *three, *two, *pair] == [7, 0, 2, 4, 1, 2, 1, 2]
    lib.setminfo(mid, lib.getminfo(mid)._replace(wid=9))
    assert lib.getminfo(mid).wid == 9
    lib.psend(lib.mytid(), 3, [5.0, 6.0], 2, lib.PVM_DOUBLE)
    assert lib.precv(-1, -1, pair, 2, lib.PVM_DOUBLE) == (lib.mytid(), 3, 16) and pair[1] == 6


def test_c_never_leaves_an_array(vm):
    small = array("i", [0, 0])
    for call, *args in [
            (lib.pkint, small, 3), (lib.upkint, small, 2, 2), (lib.upkint, small, 2, -1),
            (lib.upkdouble, small), (lib.upkbyte, b"fixed"), (lib.mcast, small, 3, 0),
            (lib.spawn, "x", None, 0, "", 3, small), (lib.addhosts, ["local"], 2),
            (lib.precv, -1, -1, small, 3, lib.PVM_INT), (lib.notify, lib.PvmTaskExit, 1, 3, small),
            (lib.packf, "%q", 1), (lib.packf, "%d"), (lib.kill,), (lib.pkstr, "a\0b")]:
        with pytest.raises((ValueError, TypeError, BufferError)):
            call(*args)


def test_tables(vm):
    me = lib.mytid()
    assert lib.config()[:2] == (1, 1) and lib.config()[2][0].hi_name == "h0"
    assert [task.ti_tid for task in lib.tasks(0)] == lib.siblings() == lib.getnoresets() == [me]
    assert (lib.parent(), lib.mstat("other"), lib.pstat(me)) == (lib.PvmNoParent, lib.PvmNoHost, 0)
    assert time.time() - 0.001 < lib.hostsync(lib.tidtohost(me))[0] < time.time() + 0.001
    assert lib.insert("name", 4, 42) == 4 and lib.lookup("name", -1) == (4, 42)
    assert lib.getmboxinfo("name")[0][:2] == ("name", [4])
    assert (lib.version(), lib.gettmp()) == (lib.PVM_VER, str(vm.tmp))


def test_handlers_and_matchers(vm):
    seen = []
    handlers = [lib.addmhf(-1, tag, 0, lambda mid, tag=tag: seen.append(tag)) for tag in (1, 2)]
    for tag in 2, 1, 3, 4:
        pvm.me().send(None, tag)
    lib.recvf(lambda mid, tid, tag: lib.bufinfo(mid)[1] == 4)
    assert pvm.recv().tag == 4 and callable(lib.recvf(None))
    assert pvm.recv().tag == 3 and seen == [2, 1]
    assert [lib.delmhf(handler) for handler in handlers] == [0, 0]


def test_a_matcher_is_not_asked_about_the_output_of_tasks(vm):
    assert "tag 4" in vm.python("""
        import pvm
        pvm.spawn("/bin/echo", "said")
        pvm.me().send(None, 4)
        pvm.lib.recvf(lambda mid, tid, tag: 1)
        print("tag", pvm.recv().tag)
    """)


def test_a_group_name_has_at_most_4096_bytes(vm):
    assert vm.python("""
        import pvm
        from pvm import lib
        for name in "g" * 257, "g" * 4096:
            print(lib.joingroup(name), lib.gsize(name), lib.barrier(name, 1), lib.lvgroup(name))
        try:
            lib.joingroup("g" * 4097)
        except pvm.errors.BadParam:
            print("refused")
    """).split() == "0 1 0 0 0 1 0 0 refused".split()


def test_calls_that_give_all_a_result(vm):
    assert vm.python("""
        import numpy as np, pvm
        from pvm import lib
        def subtract(x, y):
            x[0] = abs(x[0] - y[0])
        rank = lib.joingroup("g")
        if rank == 0:
            pvm.spawn(__file__, output=False)
        lib.barrier("g", 2)
        most, gap = np.full(9000, rank << 63, np.uint64), np.array([5.0 * rank + 1])
        both, dealt = np.zeros(2, np.int64), np.zeros((2, 2), np.uint16)
        lib.allreduce(lib.PvmMax, most, most.size, lib.PVM_UINT64, 1, "g")
        lib.allreduce(subtract, gap, 1, lib.PVM_DOUBLE, 1, "g")
        lib.allgather(both, rank - 2**40, 1, lib.PVM_INT64, 1, "g")
        lib.alltoall(dealt, np.arange(4, dtype=np.uint16) + 10 * rank, 2, lib.PVM_USHORT, 1, "g")
        uneven, turned = np.zeros(3), np.zeros(3 - rank, np.int32)
        lib.fixorder("g")
        lib.allgatherv(uneven, [0, 3], [1.0, 2.0, 3.0][:3 * rank], 3 * rank, lib.PVM_DOUBLE, 1, "g")
        lib.alltoallv(turned, np.array([[1, 2], [2, 0]])[rank], [7 + rank, 8, 9],
                      [[1, 2], [2, 0]][rank], lib.PVM_INT, 1, "g")
        assert uneven.tolist() == [1, 2, 3] and turned.tolist() == [[7, 8, 8], [8, 9]][rank]
        try:
            lib.allgather(both[:1], 1, 1, lib.PVM_INT64, 1, "g")
        except pvm.errors.BadParam:
            if rank == 0:
                print(most[-1] == 2**63, gap, both + 2**40, dealt.tolist())
        lib.exit()
    """).strip() == "True [5.] [0 1] [[0, 1], [10, 11]]"


def test_collective_calls_and_catchout(vm):
    assert "[1] [3] [1, 2] [7]" in vm.python("""
        import sys, pvm
        from array import array
        from pvm.lib import *
        def subtract(x, y):
            x[0] = abs(x[0] - y[0])
        rank = joingroup("g")
        if rank == 0:
            catchout(sys.stdout)
            pvm.spawn(__file__, output=False)
        barrier("g", 2)
        gap, total, both, part = (array("i", [rank + 1] * n) for n in (1, 1, 2, 1))
        reduce(subtract, gap, 1, PVM_INT, 1, "g", 1)
        reduce(PvmSum, total, 1, PVM_INT, 1, "g", 1)
        gather(both, rank + 1, 1, PVM_INT, 1, "g", 1)
        scatter(part, [6, 7] if rank == 0 else None, 1, PVM_INT, 1, "g", 0)
        barrier("g", 2)
        if rank == 1:
            print(*map(list, (gap, total, both, part)))
        exit()
    """)
