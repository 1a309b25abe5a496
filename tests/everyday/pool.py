# SPDX-License-Identifier: BSD-3-Clause
"""The executor of a story's way and place. As a script, it is `each` of verbs.sh for a pool."""
import concurrent.futures
import contextlib
import multiprocessing
import os
import subprocess
import sys

PLACES = {"alone": {},
          "shared": {"hosts": ["north"]},
          "copies": {"hosts": ["north"], "copy_folder": True},
          "beside": {"hosts": ["north"], "copy_folder": True},
          "sshfs": {"hosts": ["north"], "copy_folder": True}}


@contextlib.contextmanager
def executor(**options):
    if os.environ["WAY"] == "plain":
        with concurrent.futures.ProcessPoolExecutor(2, multiprocessing.get_context("fork")) as ex:
            yield ex
        return
    import pvm
    place = os.environ["PLACE"]
    with pvm.Executor(2, **PLACES[place], **options) as ex:
        yield ex.options(host="north") if place in ("copies", "sshfs") else ex


def each(program, *inputs):
    with executor() as ex:
        futures = [ex.submit(subprocess.check_output, [program, word]) for word in inputs]
    for future in futures:
        error = future.exception()
        is_status = isinstance(error, subprocess.CalledProcessError)
        sys.stdout.buffer.write(error.output if is_status else future.result())
    return sum(future.exception() is not None for future in futures)


if __name__ == "__main__":
    sys.exit(each(*sys.argv[1:]))
