# SPDX-License-Identifier: BSD-3-Clause
"""Output for programs keeps each field that a release has written, with its meaning, and the tables
of a release are resumed.

stored/cb905f9f-outputs has what that release made of the LINES. With PVM_TEST_RELEASE=PREFIX that
installation writes it anew."""
import csv
import json
import os
import pathlib
import shutil

import pytest

import pvmtest
from desk import Desk
from planting import planted

pytestmark = pytest.mark.generic

STORED = pathlib.Path(__file__).resolve().parent / "stored/cb905f9f-outputs"
JOB = "-j1 -k 'echo {}; echo é, >&2; test {} != b' :::"
TABLES = "csv", "tsv", "json"
LINES = [
    "pvm trace --out timeline.json -- hello",
    f"pvm run --json {JOB} a b | grep -v '\"progress\"' >run.jsonl",
    *(f"pvm run --log {kind}.log --results table.{kind} {JOB} a b" for kind in TABLES),
    "{ pvm run --name s -j1 'echo {}; case {} in b) false;; c) ./hold c; esac' ::: a b c & }",
    "until test -e c.on && pvm runs s --json | grep '\"done\":2.*\"running\":1'; do sleep .1; done",
    *(f"pvm {words} --json >{words.split()[0]}.jsonl"
      for words in ("conf", "mstat h0", "ps -a", "status", "runs")),
    "pvm runs s --json >runs-one.jsonl",
    "touch go; echo >.go; wait"]
# Only the type of these is compared, and that a time since 1970 has kept its unit.
CLOCKS = "start", "started", "Starttime", "ts"
VARYING = {*CLOCKS, "seconds", "JobRuntime", "silent", "elapsed", "rate", "left",
           "id", "run", "key", "tid", "parent", "pid", "tasks", "text", "arch", "dsig",
           "Host Architecture", "Message Number of Bytes",
           "Message Buffer",  # a control message takes an id too, and may come sooner or later
           *(f"Task {whose} Usage {unit}" for whose in ("User", "System")
             for unit in ("Seconds", "Microseconds"))}
VARYING_OF_HOST = {"up", "ended", "requests", "queued_bytes", "version", "level", "cpus",
                   "slots", "memory_bytes", "program", "socket", "seal"}
OPTIONAL_OF_HOST = {"gpus", "load", "ram_bytes", "ram_used_bytes"}  # see pvm_inquire(3)


def is_like(old, new, name):
    if not ({type(old), type(new)} <= {int, float} or type(old) is type(new) is str):
        return False
    return name not in CLOCKS or float(old) < 1e9 or 0.5 < float(new) / float(old) < 3


def differences(old, new, place=""):
    """|new| may have more fields, and in a list more objects and another order."""
    if isinstance(old, dict) and isinstance(new, dict):
        varying = VARYING | VARYING_OF_HOST | OPTIONAL_OF_HOST if "role" in old else VARYING
        for name, value in old.items():
            if name not in new:
                yield from [] if name in OPTIONAL_OF_HOST else [f"{place}/{name} is missing"]
            elif name not in varying or not is_like(value, new[name], name):
                yield from differences(value, new[name], f"{place}/{name}")
    elif isinstance(old, list) and isinstance(new, list) and new and type(new[0]) is dict:
        for number, member in enumerate(old):
            yield from min((list(differences(member, other, f"{place}/{number}")) for other in new),
                           key=len)
    elif old != new or type(old) is not type(new):
        yield f"{place} was {old!r}, and is {new!r}"


def rows_of(path):
    with open(path, encoding="utf-8", newline="") as file:
        if path.suffix in (".csv", ".tsv"):
            return list(csv.DictReader(file, delimiter="," if path.suffix == ".csv" else "\t"))
        return [json.loads(line) for line in file]


def events_of(path):
    """Those of a timeline, by their task and kind. The end of the second task may come too late."""
    events = json.loads(path.read_text())["traceEvents"]
    names = {event["tid"]: event["args"]["name"].split()[0] for event in events
             if event["ph"] == "M"}
    for event in events:
        event["args"] = {name: value.split()[0] if name == "name" else
                         [names.get(tid) for tid in value] if name.endswith("ID List") else
                         names.get(value) if "Task ID" in name or "Source" in name else value
                         for name, value in event.get("args", {}).items()}
    return {f"{names[event['tid']]} {event['ph']} {event['name']}": event for event in events
            if (names[event["tid"]], event["name"]) != ("hello_other", "endtask")}


def record(desk, prefix):
    desk.env.update(PATH=f"{prefix}/bin:{desk.env['PATH']}", LD_LIBRARY_PATH=f"{prefix}/lib",
                    PVM_DPATH=f"{prefix}/bin/pvmd")
    desk.sh("pvm -nh0 </dev/null; " + "; ".join(LINES) + "; pvm halt")
    STORED.mkdir(exist_ok=True)
    for pattern in "*.json*", "*.log", "table.*":
        for path in desk.tmp.glob(pattern):
            content = path.read_bytes().replace(os.fsencode(prefix), b"/usr")
            (STORED / path.name).write_bytes(content)


@pytest.fixture(scope="module")
def desk(build):
    """After the LINES."""
    with Desk(build) as desk:
        if prefix := pvmtest.setting("RELEASE", ""):
            record(desk, prefix)
            pytest.exit("the samples are written", 0)
        desk.start().sh("; ".join(LINES))
        shutil.copytree(STORED, desk.tmp / "old")
        pvmtest.give(desk.tmp / "old")
        yield desk
        desk.sh("pvm halt")


@pytest.mark.parametrize("name", sorted(path.name for path in STORED.iterdir()
                                        if path.suffix != ".log"))
def test_output_has_the_fields_of_the_release(desk, name):
    read = events_of if name == "timeline.json" else rows_of
    assert not list(differences(read(STORED / name), read(desk.tmp / name)))


@pytest.mark.parametrize("kind", TABLES)
def test_its_table_gets_the_rows_of_further_jobs(desk, kind):
    table = desk.tmp / f"old/table.{kind}"
    desk.sh(f"cd old; pvm run --resume --log {kind}.log --results {table.name} {JOB} a b c",
            status=1, err="1 of the skipped jobs had failed")
    assert table.read_bytes().startswith((STORED / table.name).read_bytes())
    first, _, last = rows_of(table)
    assert list(last) == list(first) and last["Stdout"] == "c\n"


ROW = {"seq": 1, "out": "a", "start": 1.7e9, "seconds": 0.5}


@planted(lost_row={"rows": []}, lost_field={"rows": [{"seq": 1, "out": "a", "start": 1.7e9}]},
         stale={"rows": [{**ROW, "out": "b"}]}, other_type={"rows": [{**ROW, "seconds": "1"}]},
         other_unit={"rows": [{**ROW, "start": 1.7e12}]})
def test_the_judge(change, is_right):
    rows = change.get("rows", [{**ROW, "start": 1.8e9, "seconds": 2, "more": 1}])
    assert (not list(differences([ROW], rows))) == is_right
