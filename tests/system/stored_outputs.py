#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Output for programs keeps each field that a release has written, with its meaning, and the tables
of a release are resumed.

stored/cb905f9f-outputs has what that release made of the LINES. `stored_outputs.py --record PREFIX`
writes it anew from an installation."""
import csv
import json
import os
import pathlib
import shutil
import sys

from run_lib import Desk, pvmtest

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


def expect_same(desk, name, read=rows_of):
    found = list(differences(read(STORED / name), read(desk.tmp / name)))
    assert not found, found


def resumed(desk, kind):
    table = desk.tmp / f"old/table.{kind}"
    desk.sh(f"cd old; pvm run --resume --log {kind}.log --results {table.name} {JOB} a b c")
    assert table.read_bytes().startswith((STORED / table.name).read_bytes())
    first, _, last = rows_of(table)
    assert list(last) == list(first) and last["Stdout"] == "c\n", last


def record(desk, prefix):
    desk.env.update(PATH=f"{prefix}/bin:{desk.env['PATH']}", LD_LIBRARY_PATH=f"{prefix}/lib",
                    PVM_DPATH=f"{prefix}/bin/pvmd")
    desk.sh("pvm -nh0 </dev/null; " + "; ".join(LINES) + "; pvm halt")
    STORED.mkdir(exist_ok=True)
    for pattern in "*.json*", "*.log", "table.*":
        for path in desk.tmp.glob(pattern):
            content = path.read_bytes().replace(os.fsencode(prefix), b"/usr")
            (STORED / path.name).write_bytes(content)


def main():
    pvmtest.end_on_signals()
    tap = pvmtest.Tap()
    with Desk(pvmtest.require_build()) as desk:
        if sys.argv[1:2] == ["--record"]:
            return record(desk, sys.argv[2])
        desk.start()
        desk.sh("; ".join(LINES))
        for path in sorted([*STORED.glob("*.jsonl"), *STORED.glob("table.*")]):
            with tap.story(path.name + " has the fields of the release"):
                expect_same(desk, path.name)
        with tap.story("so has a timeline"):
            expect_same(desk, "timeline.json", events_of)
        shutil.copytree(STORED, desk.tmp / "old")
        pvmtest.give(desk.tmp / "old", *(desk.tmp / "old").iterdir())
        for kind in TABLES:
            with tap.story(f"its table.{kind} gets the rows of further jobs"):
                resumed(desk, kind)
        desk.sh("pvm halt")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
