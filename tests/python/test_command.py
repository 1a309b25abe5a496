# SPDX-License-Identifier: BSD-3-Clause
"""python -m pvm."""
import io
import json
import random
import sys
from concurrent.futures import Future
from types import SimpleNamespace

import pytest

import pvm
from helpers import REFUSAL, need
from pvm.__main__ import read_items, write_line

pytestmark = pytest.mark.newer

SCRIPT = """
    def items():
        yield from (1, 0, 4)
    def work(item):
        print("working")
        return 8 // int(item)
    if __name__ == "__main__":
        raise SystemExit("not to be run")
"""


def command(box, *words, **more):
    return box.run([sys.executable, "-m", "pvm", *words], 180, **more)


def items_in(data):
    return list(read_items(io.BufferedReader(io.BytesIO(data)), "items.txt"))


def test_a_tilde_is_the_home_in_every_path(box):
    box.write("hosts.txt", "local")
    box.write("cases.txt", "1")
    box.write("job.py", "import pvm\ndef work(item): return len(pvm.hosts())\n"
                        "if __name__ == '__main__': pvm.parent().send('spawned')")
    outcome = command(box, "map", "~/job.py", "~/hosts.txt", "-w1", "--items=~/cases.txt",
                      "--output=~/out.jsonl")
    assert json.loads((box.tmp / "out.jsonl").read_text())["result"] == 2, outcome
    assert pvm.recv(*pvm.spawn("~/job.py")).obj == "spawned"


def test_map_goes_on_after_a_failure(box):
    outcome = command(box, "map", box.write("my scripts/a-b.py", SCRIPT), "-w1")
    records = [json.loads(line) for line in outcome.out.splitlines()]
    assert [(r["item"], r.get("result")) for r in records] == [(1, 8), (0, None), (4, 2)]
    assert records[1]["error"].startswith("ZeroDivisionError") and "8 // int" in outcome.err
    assert outcome.status == 1 and outcome.err.endswith("pvm: 1 of 3 items failed\n")


def test_keys_that_json_lacks_cost_no_data():
    numpy = need("numpy")
    future, out = Future(), io.StringIO()
    future.set_result({numpy.int64(1): numpy.arange(2000), (2, 3): None})
    write_line(out, 7, future)
    assert json.loads(out.getvalue()) == {
        "item": 7, "result": {"1": list(range(2000)), "(2, 3)": None}}


def test_tables_and_long_arrays_stay_whole_and_nan_can_be_null():
    def written(value, null=False):
        future, out = Future(), io.StringIO()
        future.set_result(value)
        write_line(out, 7, future, null)
        return json.loads(out.getvalue())["result"]

    numpy = need("numpy")
    assert "1000" in written(SimpleNamespace(rows=numpy.arange(2000)))
    assert written({"a": numpy.array([numpy.nan, -numpy.inf, 1])}, True) == {"a": [None, None, 1]}
    assert written(numpy.inf) == numpy.inf
    pandas = need("pandas")
    table = pandas.DataFrame({"a": range(99), "b": 0.5}, [f"row {i}" for i in range(99)])
    assert pandas.DataFrame(**written(table)).equals(table)


def test_map_as_a_job_with_a_host(vm):
    for runs in 2, 0:
        outcome = command(vm, "map", vm.write("script.py", SCRIPT), "-w", 2, "--items", "-", "-o",
                          "out.jsonl", "--job", "j", "local", text="2\n8\n")
        assert (outcome.status, outcome.out, outcome.err) == (0, "", "working\n" * runs)
        assert (vm.tmp / "out.jsonl").read_text() == ('{"item": "2", "result": 4}\n'
                                                      '{"item": "8", "result": 1}\n')
    assert len(pvm.hosts()) == 2


def test_files_as_people_save_them():
    for encoding in "utf-8", "utf-8-sig":
        for end in "\n", "\r\n", "\r", " \n\n":
            assert items_in(end.join(["a b", "ü"]).encode(encoding)) == ["a b", "ü"]
    with pytest.raises(ValueError, match="items.txt:2: this is not UTF-8"):
        items_in("a\nü\n".encode("cp1252"))
    for encoding in "utf-16", "utf-16-le":
        with pytest.raises(ValueError, match="items.txt:1: .* save it as UTF-8"):
            items_in("a\nb\n".encode(encoding))
    draw = random.Random(1)
    for _ in range(2000):
        try:
            assert all(items_in(bytes(draw.choices(b"\xff\xfe\xef\xbb\xbf\xd8\0\r\n a", k=5))))
        except pvm.Error as error:
            assert "save it as UTF-8" in str(error)


def test_refusals(box):
    box.write("script.py", "")
    box.write("good.py", "work = abs")
    for words, message in [
            ("script.py", "script.py defines no function work(item)"),
            ("good.py", "good.py defines no function items(); add one, or give --items FILE"),
            ("good.py --items none", "none: No such file or directory"),
            ("good.py --retry-failed",
             "--retry-failed repeats the items of an earlier run; give its --job"),
            ("good.py -o good.py", "-o would overwrite good.py; choose another file")]:
        outcome = command(box, "map", *words.split())
        assert (outcome.status, outcome.err) == (2, f"pvm: {message}\n")


def test_check(box):
    box.fake_nodes()
    box.old_python_on("node2")
    box.write("node3.env", REFUSAL)
    box.write("hosts.txt", "node2 slots=2\nnode3\n")
    outcome = command(box, "check", "node1", "hosts.txt")
    lines = outcome.out.splitlines()
    assert outcome.status == 1 and [line.split()[0] for line in lines[:6]] == ["ok"] * 6
    assert lines[6].startswith("FAILED node2 has Python 3.9, this is") and lines[7:] == [
        'FAILED node3: ssh says "Permission denied (publickey)"; try: ssh node3 pvmd -t']
