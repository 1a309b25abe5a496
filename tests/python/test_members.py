# SPDX-License-Identifier: BSD-3-Clause
"""Mistakes between tasks are loud: a member that raises, and an array of another type."""
import array
import inspect

import numpy as np
import pytest

import pvm
from pvmtest import size

pytestmark = pytest.mark.newer


def member(name, step, fails):
    import pvm
    with pvm.group(name) as group:
        group.barrier(3)
        if fails:
            pvm.recv(tag=5), pvm.recv(tag=5)
            raise ValueError("a bug")
        group.send("on my way", 5)
        group.barrier() if step == "barrier" else group.reduce(1)


@pytest.mark.parametrize("options, step", [((), "reduce"), *size([], [
    ((), "barrier"), (("-sz", "3", "-pool", "local"), "barrier")])])
def test_an_exception_fails_the_other_members_though_the_task_lives(box, options, step):
    box.start(*options)
    box.write("members.py", inspect.getsource(member))
    assert box.python(f"""
        import pvm
        from members import member
        with pvm.Executor(3, retries=0) as ex:
            futures = [ex.submit(member, "g", {step!r}, fails) for fails in (True, False, False)]
            print(*(type(future.exception()).__name__ for future in futures))
    """) == "ValueError TaskEnded TaskEnded\n"


def erring_member(name):
    import pvm
    import threading

    def fail(a, b):
        raise ValueError(threading.Lock())

    outcomes = []
    with pvm.group(name) as group:
        group.barrier(3)
        for usual, odd in ("sum", "max"), ("sum", None), ("sum", "median"), (fail, fail):
            op = odd if group.rank == 2 else usual
            try:
                group.reduce(1, op) if op else group.gather(1)
            except Exception as error:
                outcomes.append(repr(error))
        return outcomes, group.reduce(1, (lambda a, b: a + b) if group.rank else "sum")


def test_all_members_hear_of_one_that_errs_and_the_next_call_is_right(box):
    box.start()
    box.write("members.py", inspect.getsource(erring_member))
    box.python("""
        import pvm
        from members import erring_member
        with pvm.Executor(3, retries=0) as ex:
            for future in [ex.submit(erring_member, "g") for _ in range(3)]:
                outcomes, total = future.result()
                words = "op='max'", "gather()", "median", "ValueError"
                assert len(outcomes) == 4 and total == 3, (outcomes, total)
                assert all(word in text.replace("\\\\", "") for word, text in zip(words, outcomes))
    """)


@pytest.mark.parametrize("count", [4, 100_000])
def test_recv_into_refuses_another_type(vm, count):
    me, target = pvm.me(), np.zeros(count)
    for dtype in "i8", "f4", "u1", "c8", np.dtype("f8").newbyteorder(), "f4,f4":
        pvm.send_array(me, np.zeros(count, dtype))
        with pytest.raises(TypeError, match=r"has sent items of type \w+, the array has f8"):
            pvm.recv_into(target)
    for content, words in (pvm.pack(np.ones(count, "i8")), "type i8"), (target, "Python object"):
        me.send(content)
        with pytest.raises(TypeError, match=words):
            pvm.recv_into(target)
    pvm.send_array(me, bytes(12))
    with pytest.raises(TypeError, match="12 bytes, which are not whole items"):
        pvm.recv_into(target)
    for same in array.array("d", range(count)), np.arange(count, dtype="f8").tobytes():
        target[:] = 0
        pvm.send_array(me, same)
        assert (pvm.recv_into(target).obj == np.arange(count)).all()
    pvm.send_array(me, target)
    assert pvm.recv_into(bytearray(8 * count)).obj == target.tobytes() and not pvm.try_recv()
