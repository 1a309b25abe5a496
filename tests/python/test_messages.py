# SPDX-License-Identifier: BSD-3-Clause
"""Layer one: tasks, messages, notices, groups, mailboxes, and signals to a Python task."""
import os
import random
import shutil
import signal
import subprocess
import struct
import threading

import numpy as np
import pytest

import pvm
from helpers import only_in_full
from pvm import lib
from pvmtest import wait_until

pytestmark = [pytest.mark.generic, pytest.mark.newer]

ECHO = """
    import pvm
    while True:
        m = pvm.recv(pvm.parent())
        m.source.send(m.obj, m.tag)
"""


@pytest.mark.parametrize("where", ["h0", "h0-1"])
def test_objects_come_back(vm, where):
    pvm.add_hosts("local")
    task, = pvm.spawn(vm.write("echo.py", ECHO), where=where)
    assert task.host == where and task.alive and task.ended is None and str(task) == f"t{task:x}"

    def echo(obj):
        task.send(obj, tag=5)
        message = pvm.recv(source=task, timeout=60)
        assert (message.source, message.tag, message.event) == (task, 5, None)
        return message.obj

    for obj in None, 2**80, "ü", {"a": [1.5]}, {1}, *(os.urandom(n) for n in range(4040, 4100)):
        assert echo(obj) == obj
    assert all(echo(bytes(n)) == bytes(n) for n in range(2**17 - 40, 2**17 - 25))
    assert echo(lambda x: x + 1)(1) == 2
    grid = np.arange(600_000.0).reshape(600, -1)
    for array in grid, grid.T, grid[::2, 1:], grid[:0], *(grid.ravel()[:n] for n in (64, 65, 8193)):
        for back in echo(array), *echo([array, array.copy()]):
            assert np.array_equal(back, array) and back.flags.writeable


def test_a_cancelled_watch_does_not_wait_for_a_direct_route(vm):
    pvm.add_hosts("local")
    task, = pvm.spawn(vm.write("echo.py", ECHO), where="h0-1")
    lib.notify(lib.PvmRouteAdd, 1, 1)
    while not pvm.try_recv(tag=1):
        task.send(bytes(100_000))
        pvm.recv(task)
    pvm.watch(task, 2)
    lib.notify(lib.PvmTaskExit | lib.PvmNotifyCancel, 2, 1, task)
    assert pvm.recv(tag=2, timeout=60).int() == task


@only_in_full
def test_an_object_of_more_than_2_gib(vm):
    with open("/proc/meminfo") as file:
        if int(file.read().split("MemAvailable:")[1].split()[0]) < 10 << 20:
            pytest.skip("needs 10 GiB of free memory")
    task, = pvm.spawn(vm.write("large.py", """
        import pvm
        pvm.parent().send(None)
        a = pvm.recv().obj
        pvm.parent().send((a.size, a[::2**27 - 1].tolist(), pvm.recv().obj))
    """))
    array = np.zeros(2**31 + 5, "u1")
    array[::2**27 - 1] = range(17)
    pvm.recv(task)
    task.send(array)
    task.send("next")
    assert pvm.recv(task).obj == (array.size, list(range(17)), "next")


def test_mutated_objects_are_objects_or_typed_messages(vm):
    draw, kinds = random.Random(1), set()
    whole = b"\x93PyObj\n\x01" + struct.pack("<IIQQ", 2, 0, 3, 5) + b"abcdefgh"
    for _ in range(3000):
        data = bytearray(whole[:draw.choice([len(whole), draw.randrange(1, len(whole))])])
        for _ in range(draw.randrange(3)):
            data[draw.randrange(len(data))] = draw.choice([0, 1, 127, 255, draw.randrange(256)])
        pvm.send_array(pvm.me(), data)
        message = pvm.recv()
        kinds.add(message._parts is None)
        if message._parts is None:
            assert message.into(bytearray(len(data))) == data
        else:
            assert b"".join(message._parts) == data[16 + 8 * len(message._parts):]
    assert kinds == {False, True}


@pytest.mark.parametrize("language", ["c", "f"])
def test_every_type_goes_to_c_and_fortran(vm, language):
    dtypes = "i1 i2 i4 f4 f8 c8 c16".split()
    if language == "c":
        vm.compile("types_c.c")
        dtypes += "l u2 u4 L".split()
    elif shutil.which("gfortran"):
        vm.compile("types_f.f90", "gfortran -w -fallow-argument-mismatch", "libfpvm3.a",
                   "libgpvm3.a")
    else:
        pytest.skip("gfortran is not installed")
    last = {"i": -7, "u": 20000, "f": 0.25, "c": 1 - 2j}
    arrays = [np.array([3, 0, last[np.dtype(dtype).kind]], dtype)[::2] for dtype in dtypes]
    for raw in False, True:
        task, = pvm.spawn("types_" + language)
        task.send(pvm.pack(*arrays, "grüße" if language == "c" else "grüße".encode(), raw=raw), 1)
        message = pvm.recv(task, 2)
        for array in arrays:
            assert message.array(2, array.dtype).tolist() == (2 * array).tolist()
        assert message.str(None if language == "c" else 7) == "grüße"
        with pytest.raises(EOFError):
            message.int()


def test_arrays_without_pickling(vm):
    source, target = np.arange(20.0), np.zeros(12)
    pvm.send_array(pvm.me(), source[::2], tag=4)
    message = pvm.recv_into(target)
    assert (message.tag, message.nbytes, target.tolist()) == (4, 80, [*source[::2], 0, 0])
    pvm.send(pvm.me(), pvm.pack(source[:12]))
    pvm.recv_into(target)
    assert target.tolist() == list(range(12))
    pvm.send_array(pvm.me(), source)
    with pytest.raises(OverflowError, match="has 160 bytes, the array only 96"):
        pvm.recv_into(target)
    with pytest.raises(TypeError, match="holds Python objects"):
        pvm.recv_into(np.array([None]))


def test_long_arrays_land_in_place(box):
    box.python("""
        import random, pvm
        peer, target = pvm.parent() or pvm.spawn(__file__)[0], bytearray(3_000_000)
        for size in range(100_000, 3_000_000, 150_001):
            data = random.Random(size).randbytes(size)
            if not pvm.parent():
                pvm.send_array(peer, data[::-1])
            assert pvm.recv_into(target, peer).nbytes == size
            if pvm.parent():
                pvm.send_array(peer, target[:size][::-1])
            assert pvm.parent() or target[:size] == data
    """)


def test_polls_and_multicast(vm):
    assert pvm.try_recv() is None and pvm.probe() is None
    tasks = pvm.spawn(vm.write("echo.py", ECHO), count=2)
    with pytest.raises(TimeoutError):
        pvm.recv(tasks[0], timeout=0.1)
    for tag in range(5):
        pvm.multicast(tasks, [tag], tag)
    for task in tasks:
        wait_until(lambda: pvm.probe(task, 4), "the last message is there")
        assert pvm.probe(task, 4)[:2] == (task, 4) and pvm.try_recv(task, 4).obj == [4]
        assert [pvm.recv(task).obj for _ in range(4)] == [[0], [1], [2], [3]]


def test_a_task_prints_and_ends(box, capsys):
    task, = pvm.spawn(box.write("a b.py", """
        import sys, pvm
        print(__name__, sys.argv[1:])
        pvm.parent().send("last")
        sys.exit(3)
    """), "x y", 2)
    pvm.watch(task)
    assert pvm.recv().obj == "last" and pvm.recv().event == pvm.Event("task ended", task)
    assert not task.alive and task.ended.how == "exit 3"
    for _ in range(2):
        with pytest.raises(pvm.TaskEnded):
            pvm.recv(task)
    assert capsys.readouterr().out == "__main__ ['x y', '2']\n"


def test_signals_and_tables(vm):
    first, second = tasks = pvm.spawn("/bin/sleep", 3600, count=2)
    assert {row.task: row.parent for row in pvm.tasks()}[first] == pvm.me()
    assert repr(pvm.hosts()).split()[:6] == ["name", "tid", "arch", "speed", "h0", "t40000"]
    first.kill()
    second.signal(9)
    wait_until(lambda: not first.alive and not second.alive, "both end")
    assert [task.ended.how for task in tasks] == ["signal 15", "signal 9"]


def test_notices_of_hosts(vm):
    pvm.watch_hosts()
    assert [host.name for host in pvm.add_hosts("local:2")] == ["h0-1", "h0-2"]
    assert pvm.recv().event == pvm.Event("hosts added", hosts=("h0-1", "h0-2"))
    pvm.delete_hosts("h0-2")
    assert pvm.recv().event == pvm.Event("host lost", hosts=("h0-2",))


def test_groups(vm):
    pvm.add_hosts("local")
    script = vm.write("member.py", """
        import os, pvm
        with pvm.group("g") as g:
            g.barrier(5)
            seen = [g.reduce(2**40 + g.rank), g.reduce(g.rank, "max", root=3), g.gather(g.rank),
                    g.scatter("abcde" if g.rank == 2 else None, root=2), g.bcast(g.rank, root=4),
                    g.send("hello", 9) if g.rank == 1 else pvm.recv(tag=9).obj]
            assert str(g.reduce([1, 2, float("nan"), 900, 3][g.rank], "max")) == "nan"
            for fault in lambda: "text", lambda: os._exit(0):
                try:
                    g.reduce(fault() if g.rank == 2 else 1)
                except (TypeError, pvm.TaskEnded) as error:
                    seen.append(type(error).__name__)
            pvm.parent().send((g.rank, seen))
    """)
    pvm.spawn(script, count=5)
    assert dict(pvm.recv(timeout=60).obj for _ in range(4)) == {
        rank: [5 * 2**40 + 10, 4 if rank == 3 else None, [0, 1, 2, 3, 4], "abcde"[rank], 4,
               None if rank == 1 else "hello", "TypeError", "TaskEnded"] for rank in (0, 1, 3, 4)}


def test_a_group_without_a_count_misses_a_lost_member(vm):
    script = vm.write("mortal.py", """
        import os, pvm
        pvm.group("g")
        pvm.parent().send(None)
        pvm.recv()
        os._exit(0)
    """)
    with pvm.group("g") as g:
        for operation in lambda: g.reduce(1), lambda: lib.reduce(
                lib.PvmSum, np.ones(1, "i4"), 1, lib.PVM_INT, 1, "g", 0):
            task, = pvm.spawn(script)
            pvm.recv(task)
            task.send(None)
            wait_until(lambda: g.size == 1, "the member is lost")
            with pytest.raises(pvm.TaskEnded, match="was lost"):
                operation()
            operation()


def test_mailboxes(vm):
    task, = pvm.spawn(vm.write("put.py", """
        import pvm
        pvm.mailbox["brief"] = 1
        pvm.mailbox.put("lasting", len(pvm.mailbox.wait("large")), persistent=True)
    """))
    pvm.mailbox["large"] = bytes(7_000_000)
    assert pvm.mailbox.wait("lasting") == 7_000_000
    del pvm.mailbox["large"]
    wait_until(lambda: list(pvm.mailbox) == ["lasting"], "the entry ends with its owner")
    pvm.mailbox["lasting"] = pvm.pack(5)
    assert pvm.mailbox["lasting"].int() == 5 and pvm.mailbox.get("none") is None
    with pytest.raises(TimeoutError):
        pvm.mailbox.wait("none", timeout=0.02)


@pytest.mark.parametrize("wait", [
    pvm.recv, lambda: pvm.recv_into(bytearray(1)), lambda: lib.recv(-1, -1),
    lambda: pvm.group("g").barrier(2), lambda: pvm.mailbox.wait("none")])
def test_ctrl_c_ends_a_wait(vm, wait):
    me = pvm.me()
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        threading.Timer(0.1, os.kill, (os.getpid(), signal.SIGINT)).start()
        wait()
    me.send("still here")
    assert pvm.recv().obj == "still here"


@pytest.mark.parametrize("command", ["halt", "kill"])
def test_python_survives_reset_and_halt_but_not_kill(vm, command):
    process, lines = vm.background("""
        import pvm
        print(pvm.me())
        try:
            pvm.recv()
        except pvm.MachineHalted:
            print("halted")
    """)
    tid = lines.next()
    vm.console("reset\n" + {"halt": "halt", "kill": "kill " + tid}[command])
    assert process.wait(60) == (0 if command == "halt" else -signal.SIGTERM)
    assert command == "kill" or lines.next() == "halted"


@pytest.mark.parametrize("command", ["halt", "term"])
def test_a_halt_spares_a_script_that_just_enrols_but_other_signals_do_not(vm, command):
    if command == "term" and not vm.build.is_linux():
        pytest.skip("only Linux tells a signal handler the name of the sender")
    process, lines = vm.background("""
        import os, pvm
        def wait(*arguments, inquire=pvm._base._session.inquire):
            print("enrolled")
            os.read(0, 1)
            return inquire(*arguments)
        pvm._base._session.inquire = wait
        try:
            pvm.me()
        except pvm.Error:
            pass
    """, stdin=subprocess.PIPE)
    lines.next()
    if command == "halt":
        vm.halt()
        process.stdin.close()
    else:
        process.terminate()  # it must end although its enrolment does not
    assert process.wait(60) == (0 if command == "halt" else -signal.SIGTERM)


def test_a_halt_spares_a_script_although_the_next_daemon_is_there_already(vm):
    process, lines = vm.background("import pvm; print(pvm.me()); input()", stdin=subprocess.PIPE)
    lines.next()
    process.send_signal(signal.SIGSTOP)
    vm.halt()
    vm.start()
    process.send_signal(signal.SIGCONT)
    process.communicate(b"\n", 60)
    assert process.returncode == 0


def test_kill_ends_a_script_although_its_daemon_has_made_the_socket_anew(vm):
    process, lines = vm.background("import pvm; print(pvm.me()); input()", stdin=subprocess.PIPE)
    tid, socket = lines.next(), vm.host_folder("h0") / "sock"
    socket.unlink()
    wait_until(lambda: socket.exists() and vm.run([vm.build.pvm, "conf"]).status == 0,
               "the socket is there again, and listens")
    vm.console("kill " + tid)
    assert process.wait(60) == -signal.SIGTERM


def test_start_outlives_the_script_and_counts_local_hosts(box):
    box.python("import pvm; pvm.start('local:2')")
    pvm.start(["local:2"])
    assert len(pvm.hosts()) == 3
    pvm.halt()
    with pytest.raises(pvm.NoDaemon):
        pvm.hosts()
