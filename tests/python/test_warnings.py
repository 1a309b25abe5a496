# SPDX-License-Identifier: BSD-3-Clause
"""A warning about results reaches the terminal exactly once, however the program logs."""
import sys

import pytest

TO_FILE = "logging.basicConfig(filename='log')"
BY_DICT = ("logging.config.dictConfig(dict(version=1, root=dict(handlers=['file']), handlers=dict("
           "file={'class': 'logging.FileHandler', 'filename': 'log'})))")
FULL = pytest.mark.full


@pytest.mark.parametrize("in_script, in_module, on_stderr, in_file", [
    (TO_FILE, "", 1, 1),
    (TO_FILE + "; logging.root.addHandler(logging.StreamHandler())", "", 1, 1),
    pytest.param("", TO_FILE, 1, 1, marks=FULL),
    pytest.param("", "logging.basicConfig()", 1, 0, marks=FULL),
    pytest.param(BY_DICT, "", 1, 0, marks=FULL),
    pytest.param(TO_FILE + "; logging.getLogger('pvm').setLevel('ERROR')", "", 0, 0, marks=FULL)])
def test_warnings_of_the_client_and_of_a_worker(vm, in_script, in_module, on_stderr, in_file):
    log = vm.write("log", "")
    vm.write("own.py", f"import logging, queue\nwaiting = queue.SimpleQueue()\n{in_module}")
    done = vm.run([sys.executable, vm.write("script.py", f"""
        import logging.config, random, pvm.executor
        from own import waiting
        {in_script}
        generator = random.Random()
        with pvm.Executor(1) as ex:
            ex.submit(lambda: logging.warning("of the user") or generator.random()).result()
            ex.submit(lambda: waiting.qsize()).result()
    """)])
    assert done.status == 0, done
    for words in "a copy of the generator", "own.waiting cannot be pickled":
        assert (done.err.count(words), log.read_text().count(words)) == (on_stderr, in_file), done
    assert not in_file or "Stream" in in_script or "of the user" not in done.err


def test_a_notice_goes_only_to_the_log(vm):
    done = vm.run([sys.executable, vm.write("script.py", f"""
        import logging, pvm
        {TO_FILE}
        with pvm.Executor(1, job="j", store="store") as ex:
            print(*ex.map(abs, [-1], chunksize=2))
    """)])
    assert (done.status, done.out, done.err) == (0, "1\n", ""), done
    assert "have no effect with job=" in (vm.tmp / "log").read_text()
