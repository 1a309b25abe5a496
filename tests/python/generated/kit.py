# SPDX-License-Identifier: BSD-3-Clause
"""The helpers of the generated programs. This lies beside their script, as an own module.

A standard pool pickles a call some time after submit(), and its workers do not follow the client's
modules. Where a program relies on the call's moment, this makes the standard pool keep to it.
"""
import collections
import concurrent.futures
import copy
import enum
import importlib
import json
import os
import pathlib
import sys
import time
import traceback

is_reference = sys.argv[1:2] != ["pvm"]
outstanding = []
NOTHING = object()


def _is_array(box):
    return type(box).__name__ == "ndarray"


def peek(box):
    """A number that depends on all that is in the box."""
    if _is_array(box):
        return int(box.sum()) + 7 * int(box[0]) + box.size
    if isinstance(box, dict):
        return peek([box[key] for key in sorted(box)])
    if isinstance(box, (list, tuple, bytearray, collections.deque)):
        return sum((place + 2) * peek(item) for place, item in enumerate(box)) % 1000003 + len(box)
    if isinstance(box, set):
        return peek(sorted(box))
    if isinstance(box, enum.Enum):
        return box.value
    return peek(box.content) + 1 if hasattr(box, "content") else box or 0


def touch(box, x):
    """Changes the innermost part of the box in place."""
    if hasattr(box, "content"):
        touch(box.content, x)
    elif isinstance(box, set):
        box.add(len(box) + x % 5 + 100)
    elif isinstance(box, tuple):
        touch(box[0], x)
    elif box is not None and not isinstance(box, (int, enum.Enum)):
        key = min(box) if isinstance(box, dict) else 0
        if isinstance(box[key], int) or _is_array(box):
            box[key] = (3 * int(box[key]) + x + 1) % 251
        else:
            touch(box[key], x)
    return peek(box)


def dawdle(x):
    """-2 is long enough to cut a chunk, and -3 to end it early."""
    time.sleep({-2: 0.11, -3: 0.03}.get(x, 0))


def show(value):
    """As JSON, with the class, and whether that is the one that the client has."""
    if value is None or type(value) in (int, str, bool):
        return value
    kind = type(value)
    title = [kind.__name__, getattr(sys.modules.get(kind.__module__), kind.__name__, 0) is kind]
    if _is_array(value):
        return [*title, str(value.dtype), value.flags.writeable, peek(value)]
    if isinstance(value, BaseException):
        return [*title, str(value), show(vars(value))]
    if isinstance(value, dict):
        return [*title, *([key, show(item)] for key, item in value.items())]
    if isinstance(value, (list, tuple, collections.deque)):
        return [*title, *map(show, value)]
    return [*title, peek(value)]


def outcome(pending):
    """Of a future, or of a map up to its first exception."""
    values = []
    try:
        for value in [pending.result()] if hasattr(pending, "result") else pending:
            values.append(show(value))
            touch(value, 1)  # no other result may notice
    except Exception as error:
        values.append(show(error))
    return values


def settle():
    """Comes before the client changes what it has given to a call."""
    concurrent.futures.wait(outstanding)
    outstanding.clear()


def as_yielded(items):
    return map(copy.deepcopy, items) if is_reference else items


def _write(name, text):
    path = pathlib.Path(__file__).parent / name
    later = path.stat().st_mtime + 2  # Python's .pyc files tell only whole seconds apart
    path.write_text(text)
    os.utime(path, (later, later))


def edit(name, text):
    """An edit that the client does not load, so no worker may."""
    if not is_reference:
        _write(name, text)


def reload(ex, module, name, text):
    """For an executor with one worker, which has imported the module. Our worker then begins anew,
    so the reference gets a new worker."""
    settle()
    _write(name, text)
    importlib.reload(module)
    if is_reference:
        ex.begin_anew()


def lose_worker(ex):
    if not is_reference:
        ex.options(retries=0).submit(os._exit, 1).exception()


def start(starts):
    for function, args in starts:
        function(*args)


def _executor(side, workers, starts):
    options = dict(initializer=start, initargs=[starts])
    if side == "pvm":
        import pvm
        return pvm.Executor(workers, hosts=sys.argv[2:], **options)
    if side == "spawn":
        import multiprocessing
        base = concurrent.futures.ProcessPoolExecutor
        options["mp_context"] = multiprocessing.get_context("spawn")
    else:
        from joblib.externals.loky import ProcessPoolExecutor as base

    class Reference(base):
        def submit(self, *args, **kwargs):
            outstanding.append(super().submit(*args, **kwargs))
            return outstanding[-1]

        def begin_anew(self):
            self.shutdown()
            self.__init__(workers, **options)

    return Reference(workers, **options)


def run(programs):
    """Prints a line for each (tag, workers, main, start, its arguments)."""
    for workers in sorted({program[1] for program in programs}):
        chosen = [program for program in programs if program[1] == workers]
        with _executor(sys.argv[1], workers, [program[3:] for program in chosen]) as ex:
            if workers == 1 and sys.argv[2:]:
                ex = ex.options(host=sys.argv[2])
            for tag, _, main, _, _ in chosen:
                results = []
                try:
                    main(ex, results)
                    results = [item if type(item) is list else outcome(item) for item in results]
                except Exception:
                    results = ["the program has failed", sys.argv[1], traceback.format_exc()]
                settle()
                print(json.dumps([tag, results]), flush=True)
