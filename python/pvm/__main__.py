# SPDX-License-Identifier: BSD-3-Clause
"""Calls a script's function for many items, or checks that hosts can run Python workers."""
import argparse
import importlib.util
import io
import json
import math
import os
import signal
import sys
import time
from collections import deque
from collections.abc import Iterable, Iterator
from concurrent.futures import Future
from contextlib import ExitStack, nullcontext, redirect_stdout
from importlib.machinery import SourceFileLoader
from types import ModuleType
from typing import Any, TextIO

from . import _check, errors
from ._pool._map import AHEAD_PER_WORKER, Progress
from ._serialize._code import Packer
from ._serialize._to_client import summary_of
from .executor import Executor
from .job import Client

SCRIPT_MODULE = "__pvm_script__"  # workers fetch it under this name
ATOMS = str, int, float, type(None)


def load_script(path: str) -> ModuleType:
    loader = SourceFileLoader(SCRIPT_MODULE, os.path.abspath(path))
    spec = importlib.util.spec_from_loader(SCRIPT_MODULE, loader)
    assert spec
    module = sys.modules[SCRIPT_MODULE] = importlib.util.module_from_spec(spec)
    sys.path.insert(0, os.path.dirname(loader.path))
    loader.exec_module(module)
    if not callable(getattr(module, "work", None)):
        raise errors.BadParam(f"{path} defines no function work(item)")
    return module


def read_items(file: io.BufferedReader, name: str) -> Iterator[str]:
    """The lines that are not blank, without the blanks around them."""
    lines = io.TextIOWrapper(file, encoding="utf-8-sig", errors="replace")
    for number, line in enumerate(lines, 1):
        if "\0" in line or "\ufffd" in line:
            raise errors.BadParam(f"{name}:{number}: this is not UTF-8 text; save it as UTF-8")
        if line.strip():
            yield line.strip()


def text_of(value: object) -> str:
    """numpy would leave out the middle of a long array."""
    numpy = sys.modules.get("numpy")
    with numpy.printoptions(threshold=sys.maxsize) if numpy else nullcontext():
        return str(value)


def plain(value: Any, null: bool = False) -> Any:
    """In the types of JSON. Any other value becomes text, and so does a key such as a tuple."""
    if isinstance(value, getattr(sys.modules.get("pandas"), "DataFrame", ())):
        value = value.to_dict("split")
    value = value.tolist() if hasattr(value, "tolist") and not isinstance(value, type) else value
    if isinstance(value, dict):
        return {plain(key) if isinstance(plain(key), ATOMS) else str(key): plain(member, null)
                for key, member in value.items()}
    if isinstance(value, (list, tuple)):
        return [plain(member, null) for member in value]
    if null and isinstance(value, float) and not math.isfinite(value):
        return None
    return value if isinstance(value, ATOMS) else text_of(value)


def to_json(value: Any, null: bool) -> Any:
    try:
        return plain(value, null)
    except RecursionError:  # it contains itself
        return str(value)


def write_line(out: TextIO, item: object, future: Future[Any], null: bool = False) -> bool:
    """True if the item has failed."""
    error = future.exception()
    record = {"item": item}
    if error is not None:
        record["error"] = summary_of(error)
        print(f"pvm: item {item!r} failed: {error.__cause__ or error}", file=sys.stderr)
    else:
        record["result"] = future.result()
    print(json.dumps({name: to_json(value, null) for name, value in record.items()}), file=out,
          flush=True)
    return error is not None


def futures_of(ex: Executor, work: Any, items: Iterable[Any]) -> Iterator[tuple[Any, Future[Any]]]:
    """In the order of the items. map() would stop at the first failure."""
    if isinstance(ex._loop, Client):
        items = list(items)
        packer = Packer(ex._functions, work)
        yield from zip(items, ex._loop.submit(packer, ex._functions.get(packer),
                                              (((item,), {}) for item in items), ex._options))
        return
    pending: deque[tuple[Any, Future[Any]]] = deque()
    for item in items:
        pending.append((item, ex.submit(work, item)))
        while len(pending) >= AHEAD_PER_WORKER * ex._max_workers:
            yield pending.popleft()
    yield from pending


def items_of(options: argparse.Namespace, script: ModuleType, stack: ExitStack) -> Iterable[Any]:
    if options.items:
        return read_items(stack.enter_context(open(0 if options.items == "-" else options.items,
                                                   "rb")), options.items)
    if not callable(getattr(script, "items", None)):
        raise errors.BadParam(f"{options.script} defines no function items(); add one, or give "
                              "--items FILE")
    items: Iterable[Any] = script.items()
    return items


def run_map(options: argparse.Namespace) -> int:
    out, done, failed = sys.stdout, 0, 0
    if options.output and os.path.realpath(options.output) in map(
            os.path.realpath, (options.script, options.items or options.script)):
        raise errors.BadParam(f"-o would overwrite {options.output}; choose another file")
    if options.retry_failed and not options.job:
        raise errors.BadParam("--retry-failed repeats the items of an earlier run; give its --job")
    with redirect_stdout(sys.stderr), ExitStack() as stack:
        script = load_script(options.script)
        items = items_of(options, script, stack)
        ex = Executor(options.workers, hosts=options.hosts, job=options.job, store=options.store,
                      retry_failed=options.retry_failed, ship=options.ship,
                      copy_folder=options.copy_folder, same_path=options.same_path,
                      read_only=options.read_only, per_host=options.per_host, env=options.env,
                      stored_values=options.stored_values)
        stack.callback(ex._abort)
        if options.output:
            out = stack.enter_context(open(options.output, "w", encoding="utf-8"))
        shows = sys.stderr.isatty() and not out.isatty()
        progress = Progress("work", None, ex._loop)
        for done, (item, future) in enumerate(futures_of(ex, script.work, items), 1):
            if future.exception() is not None:
                ex._loop.check_open()
            if write_line(out, item, future, options.null):
                failed += 1
            if shows and time.monotonic() >= progress.due:
                progress.show(done)
        if shows:
            progress.show(done, is_last=True)
    if not done:
        print(f"pvm: {options.items or options.script} has no items", file=sys.stderr)
    if failed:
        print(f"pvm: {failed:,} of {done:,} items failed", file=sys.stderr)
    return 1 if failed else 0


def parse(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m pvm", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    about = "call work(item) of a script for each item, and write a line of JSON for each"
    mapper = commands.add_parser("map", help=about, description=about)
    mapper.set_defaults(run=run_map)
    path: Any = os.path.expanduser  # a shell leaves the ~ of --items=~/cases.txt
    mapper.add_argument("script", type=path, help="defines work(item), and optionally items()")
    mapper.add_argument("hosts", nargs="*", metavar="HOST", default=[], help="hosts to add")
    mapper.add_argument("-w", "--workers", type=int, metavar="N", help="default: all processors")
    mapper.add_argument("--items", type=path, metavar="FILE",
                        help="read one item per line from FILE, or - for standard input")
    mapper.add_argument("-o", "--output", type=path, metavar="OUT.jsonl",
                        help="default: standard output")
    mapper.add_argument("--job", metavar="NAME", help="keep running if this command is killed")
    mapper.add_argument("--store", metavar="DIR", help="store the job in DIR")
    mapper.add_argument("--stored-values", action="store_true",
                        help="resume the job although its variables or input files have changed")
    mapper.add_argument("--env", action="append", metavar="NAME",
                        help="send this variable to other computers, even if it is a secret")
    mapper.add_argument("--per-host", action="append", metavar="PATTERN",
                        help="let hosts differ in these files, or in this package")
    mapper.add_argument("--retry-failed", action="store_true",
                        help="rerun the job's failed items")
    mapper.add_argument("--null", action="store_true",
                        help="write NaN and infinity as null, for strict JSON parsers")
    mapper.add_argument("--ship", action="store_true", help="send this environment to the hosts")
    mapper.add_argument("--copy-folder", action="store_true",
                        help="copy this directory to hosts that do not share it")
    mapper.add_argument("--same-path", action="store_true",
                        help="like --copy-folder, but keep the same path")
    mapper.add_argument("--read-only", action="append", metavar="PATH",
                        help="like --copy-folder, with PATH as read-only data")
    about = "test ssh, pvmd, Python and the package on each host"
    checker = commands.add_parser("check", help=about, description=about)
    checker.set_defaults(run=lambda options: _check.check_hosts(options.hosts, options.ship))
    checker.add_argument("--ship", action="store_true", help="test with ship=True")
    checker.add_argument("hosts", nargs="+", metavar="HOST")
    if words[:1] == ["map"]:  # only this method takes hosts behind the options
        return mapper.parse_intermixed_args(words[1:])
    return parser.parse_args(words)


def main() -> int:
    options = parse(sys.argv[1:])
    try:
        return int(options.run(options))
    except KeyboardInterrupt:
        return 128 + signal.SIGINT
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
        return 128 + signal.SIGPIPE
    except errors.Error as error:
        print(f"pvm: {error}", file=sys.stderr)
    except OSError as error:
        print(f"pvm: {error.filename or options.output or 'output'}: {error.strerror}",
              file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main())
