# SPDX-License-Identifier: BSD-3-Clause
"""A large global is cheap to look at and each change still arrives, or a warning names it."""
import random

import pvmtest
from pvm._api._tables import SlowGlobals, table_of

ATOMS = 0, 0.0, -0.0, False, 1, True, "a", None


def drawn(draw, depth, mutable):
    kind = draw.choice([dict, list, set, tuple])
    if kind is set:
        value = set(draw.sample(ATOMS, 2))
    else:
        parts = [drawn(draw, depth - 1, mutable) if depth else draw.choice(ATOMS) for _ in "ab"]
        value = dict(zip("ab", parts)) if kind is dict else kind(parts)
    mutable += [value] * (kind is not tuple)
    return value


def change(draw, it):
    new = draw.choice([*ATOMS, it])
    draw.choice({
        dict: [lambda: it.update(a=new), lambda: it.update(a=it.pop("a")), lambda: it.pop("b"),
               lambda: it.update(c=it.pop("b"))],
        list: [lambda: it.__setitem__(1, new), lambda: it.append(new), it.pop],
        set: [it.pop, lambda: it.add(draw.choice(ATOMS))]}[type(it)])()


def test_a_table_sees_each_change():
    for seed in range(pvmtest.size(300, 5000)):
        draw, mutable = random.Random(seed), []
        mutable.append(value := [drawn(draw, 2, mutable), 0])
        table, before = table_of(value), repr(value)
        change(draw, draw.choice(mutable))
        assert table.is_unchanged() == (repr(value) == before), seed
        assert table_of(value).is_unchanged() and table_of([value, (bytearray(),)]) is None


def test_only_a_series_of_slow_looks_is_told(caplog):
    slow = SlowGlobals()
    for cpu_s in 1, 1, 0, 1, 1:
        slow.note_look("SELDOM", cpu_s)
        slow.note_look("ALWAYS", 0.05)
    assert len(caplog.messages) == 1 and "50 ms to see whether the variable 'ALWAYS'" in caplog.text


def test_a_submit_pickles_no_table_again_and_names_what_it_must(vm):
    lines = vm.python("""
        import collections, logging, sys, pvm
        from pvm._serialize import _script
        logging.basicConfig(stream=sys.stdout, format="%(message)s")
        PLAIN, OTHER = {n: (n, [n]) for n in range(9)}, collections.deque([5])
        clock_s, fingerprint = [0], _script.fingerprint
        def slowly(value, inside):
            clock_s[0] += value is PLAIN or value is OTHER
            return fingerprint(value, inside)
        _script.fingerprint, _script.thread_time = slowly, lambda: clock_s[0]
        def read(): return PLAIN[1][1][-1] + OTHER[0]
        with pvm.Executor(1) as ex:
            print(*[ex.submit(read).result() for _ in range(5)])
            PLAIN[1][1].append(2)
            OTHER = ex.put(OTHER)
            print(*[ex.submit(read).result() for _ in range(5)])
    """).splitlines()
    assert "'OTHER'" in lines[0] and "put()" in lines[0] and lines[1:] == ["6 6 6 6 6", "7 7 7 7 7"]
