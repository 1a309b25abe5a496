# SPDX-License-Identifier: BSD-3-Clause
"""Measures a project on four hosts that lack its folder, beside rsync with GNU parallel.

The hosts have real sshd (tests/lib/sshbed.py), so both contestants log in and encrypt, and the
measures need root. Each turn has new hosts, on which the contestant is installed.

A sending run begins without a virtual machine or an open login, and ends when the results of one
job for each host are here. One input is edited before the second run. The short jobs run in a
virtual machine that stands, and after a run that has made the copies.
"""
# mypy: allow-untyped-calls
import contextlib
import os
import pathlib
import random
import re
import shlex
import shutil
import tempfile
import time
from typing import Any, Iterator, Sequence

import large_folders
import network
from contestants import STEP_S, Failed, Lacking, failure_of, run, values
from goals import FLOOR, FLOOR_LIMIT, MIB, OURS, Base, Goal, Measure, Scale, Topic
import pvmtest  # type: ignore  # contestants has put it on the path
import sshbed  # type: ignore

PEER, SSHFS = "rsync, parallel", "sshfs"
HERE, HOSTS = "desk", ["north", "south", "east", "west"]
FILES_IN_FOLDER = 50
PVM_RUN = f"pvm run -j 1 --only-hosts -S {','.join(HOSTS)}"
# The jobs wait for each other in a shared folder, so that no host can do the job of another.
SURVEY = """#!/bin/sh -e
: >"{meeting}/$1"
until [ "$(ls "{meeting}" | wc -l)" = {count} ]; do sleep 0.01; done
echo "$(cat version) $(find data -type f -size +0 | wc -l)" >"out/$1"
"""
SHORT = {"print": '#!/bin/sh -e\nread -r version <version\necho "$version"\n',
         "write": '#!/bin/sh -e\nread -r version <version\necho "$version" >"out/$1"\n'}
# It prints the bytes and nanoseconds of reading $1 in blocks of $2.
READER = """#!/bin/sh -e
[ "$(hostname)" != {here} ] || exit 0
began=$(date +%s%N)
bytes=$(LC_ALL=C dd if="$1" of=/dev/null bs="$2" 2>&1 | sed -n 's/ bytes.*//p')
echo "$bytes $(($(date +%s%N) - began))"
"""
BLOCKS = {"128K": "reads of 128 KiB", "1M": "reads of 1 MiB", "8K": "reads of 8 KiB"}


class Project:
    """The user's folder on the first host of a bed."""

    def __init__(self, bed: Any, folder: pathlib.Path, path: str) -> None:
        """|folder| is how this process sees it, and |path| how the user does."""
        self.bed, self.machine, self.folder, self.path = bed, bed.machine, folder, path

    def fill(self, files: int, mib: int, scripts: dict[str, str]) -> None:
        draw = random.Random(0)
        for number in range(files):
            path = self.folder / f"data/{number // FILES_IN_FOLDER}/{number}"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(b"".join(draw.randbytes(MIB // files) for _ in range(mib)))
        (self.folder / "out").mkdir()
        for name, text in scripts.items():
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)
        (self.folder / "version").write_text("first\n")
        pvmtest.give(self.folder)

    def output(self, line: str) -> str:
        script = f"cd {self.path}; PATH={shlex.quote(str(self.machine.build.bin))}:$PATH; {line}"
        outcome = self.machine.run(["sh", "-ec", script], STEP_S)
        if outcome.status != 0:
            raise failure_of(line.split()[0], outcome.status, outcome.err)
        return str(outcome.out)

    def seconds(self, line: str, results: list[str]) -> float:
        """|results| are the lines that the command must print, or write into the files of out."""
        begin = time.monotonic()
        printed = self.output(line)
        seconds = time.monotonic() - begin
        written = "".join(path.read_text() for path in (self.folder / "out").iterdir())
        if (printed + written).splitlines() != results:
            raise Failed("the jobs have left other results than on one computer")
        return seconds


@contextlib.contextmanager
def on_hosts(is_shared: bool, build: Any,
             hosts: Sequence[str] = HOSTS) -> Iterator[tuple[Project, pathlib.Path]]:
    """Yields an empty project, and an empty folder that all hosts share."""
    if reason := sshbed.reason_not():
        raise Lacking(reason)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as shared, \
            pvmtest.Machine(build, name=HERE) as machine, \
            sshbed.Bed([HERE, *hosts], machine, shared=[shared], shares_product=True) as bed:
        meeting = pathlib.Path(shared, "meeting")
        meeting.mkdir()
        pvmtest.give(shared)
        if is_shared:
            yield Project(bed, pathlib.Path(shared, "project"), shared + "/project"), meeting
        else:
            yield Project(bed, bed.home(HERE) / "project", sshbed.HOME + "/project"), meeting


def by_rsync(jobs: str) -> str:
    """Each host is served at the same time as the others."""
    program = shutil.which("rsync")
    rsync = f"parallel -j 0 {program} -a --rsync-path={program}"
    hosts = "::: " + " ".join(HOSTS)
    return (f"{rsync} ./ {{}}:project/ {hosts}; "
            f"parallel -j 1 -S {','.join(HOSTS)} --workdir project {jobs}; "
            f"{rsync} --update {{}}:project/out/ out/ {hosts}")


def play_sending(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    files, mib = map(int, measure.command(scale))
    jobs = "./survey ::: " + " ".join(map(str, range(len(HOSTS))))
    line = f"{PVM_RUN} {jobs}" if player.name == OURS else by_rsync(jobs)
    figures = {}
    with on_hosts(False, player.build) as (project, meeting):
        project.fill(files, mib, {"survey": SURVEY.format(meeting=meeting, count=len(HOSTS))})
        for version in "first", "second":
            (project.folder / "version").write_text(version + "\n")
            figures[version] = project.seconds(line, [f"{version} {files}"] * len(HOSTS))
            for path in meeting.iterdir():
                path.unlink()
    return figures


def play_short_jobs(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    place, *sizes = measure.command(scale)
    files, mib, count = map(int, sizes)
    with on_hosts(place == "shared", player.build) as (project, _):
        project.fill(files, mib, SHORT)
        project.machine.start()
        project.machine.add(*HOSTS)
        few = 4 * len(HOSTS)
        project.seconds(f"{PVM_RUN} ./print ::: $(seq {few})", ["first"] * few)
        return {name: project.seconds(f"{PVM_RUN} ./{name} ::: $(seq {count})", ["first"] * count)
                for name in SHORT}


def play_fanning(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    """The hosts get so many MiB in all. Counts the processor time of `pvm run` and its gateway."""
    count, mib = map(int, measure.command(scale))
    hosts = [f"h{number}" for number in range(count)]
    with on_hosts(False, player.build, hosts) as (project, meeting):
        project.fill(1, mib // count, {})
        project.machine.start()
        project.machine.add(*hosts)
        line = (f"pvm run --nonall --copy-folder -j 1 -S {','.join(hosts)} cat version; "
                f"LC_ALL=C; times >{meeting}/times")  # dash would count only whole ticks
        project.seconds("bash -ec " + shlex.quote(line), ["first"] * count)
        children = (meeting / "times").read_text().splitlines()[1]
    return {"s": sum(60 * int(minutes) + float(seconds)
                     for minutes, seconds in re.findall(r"(\d+)m([\d.]+)s", children))}


def floor_of_transfer(player: Any, files: large_folders.Project) -> dict[str, float]:
    if reason := network.absent():
        raise Lacking(reason)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        large_folders.make_project(folder, files)
        os.chown(folder, os.geteuid(), -1)  # the floor runs as the caller, not as the hosts' user
        command, environment = stack.enter_context(network.by_tcp(
            player, network.Network(stack, 2, player), "floor_transfer", "floor_transfer.c",
            "../src/common/os/digest.c", "../src/common/os/old_digest.c"))
        text = run([*command, folder / "data/0/0", folder / "copy"],
                   env={**environment, **network.with_cipher(player)})
    return dict(values(text))


def play_transfer(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    """One file of so many MB goes to one host. Counts the processor time of both hosts."""
    files = large_folders.Project(1, int(measure.command(scale)[0]) * large_folders.MB, 1)
    if reason := sshbed.reason_not():
        raise Lacking(reason)
    if player.name == FLOOR:
        return floor_of_transfer(player, files)
    with on_hosts(False, player.build, [large_folders.HOST]) as (project, _):
        large_folders.make_project(project.folder, files)
        began_s = large_folders.cpu_seconds(project.bed)
        project.seconds(large_folders.PVM_RUN.format(slots=1) +
                        " --read-only data stat -c %s ::: data/0/0", [str(files.file_bytes)])
        project.bed.await_empty(HERE, large_folders.HOST)
        return {"s": large_folders.cpu_seconds(project.bed) - began_s}


def play_reading(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    """Another host reads a file of so many MB, each time through a new mount."""
    files = large_folders.Project(1, int(measure.command(scale)[0]) * large_folders.MB, 1)
    host, figures = HOSTS[0], {}
    with on_hosts(False, player.build, [host]) as (project, _):
        large_folders.make_project(project.folder, files)
        (project.folder / "job").write_text(READER.format(here=HERE))
        project.bed.run(host, "sh", "-ec",
                        "mknod -m 666 /tmp/fuse c 10 229; mount --bind /tmp/fuse /dev/fuse")
        for block in BLOCKS:
            job = f"./job data/0/0 {block}"
            if player.name == OURS:
                text = project.output(f"pvm mpirun --share-folder --host localhost,{host} {job}")
            else:
                text = project.bed.sh(host, (
                    f"mkdir -p mount; sshfs {HERE}:{project.path} mount && (cd mount; {job}); "
                    "fusermount3 -u mount"))
            size, nanoseconds = map(int, text.split()[-2:])
            if size != files.file_bytes:
                raise Failed("the reader has got another size than the file has")
            figures[block] = nanoseconds / 1e9
    return figures


SIZE = "{folder_files} {folder_mib}"
RUNS = {"first": "the first run", "second": "the second run, after an edit"}
JOBS = {"print": "1,000 short jobs that print", "write": "1,000 short jobs that write a file"}

TOPIC = Topic("folders", "A folder of 2,000 files and 50 MiB on 4 hosts", (
    Measure("folder_sent", "one job on each host", play_sending, SIZE,
            {metric: title + ", s" for metric, title in RUNS.items()}, (OURS, PEER), rounds=3),
    *(Measure("folder_" + place, title, play_short_jobs, f"{place} {SIZE} {{folder_jobs}}",
              {metric: jobs + ", s" for metric, jobs in JOBS.items()}, (OURS,), rounds=3)
      for place, title in (("copy", "in a copy"), ("shared", "in a shared folder"))),
    *(Measure("folder_" + key, "256 MiB in all to " + title, play_fanning, hosts + " {fan_mib}",
              {"s": "processor time, s"}, (OURS,), rounds=3)
      for key, title, hosts in (("one", "one host", "1"), ("many", "16 hosts", "{fan_hosts}"))),
    Measure("folder_first", "a file of 2 GB to one host", play_transfer, "{transfer_mb}",
            {"s": "processor time, s"}, (OURS,), floor="transfer", rounds=3),
    Measure("folder_read", "a file of 500 MB in a shared directory", play_reading, "{read_mb}",
            {block: title + ", s" for block, title in BLOCKS.items()}, (OURS, SSHFS), rounds=5),
), (
    *(Goal(title, "folder_sent", metric, 1, (PEER,), "s") for metric, title in RUNS.items()),
    *(Goal(title + ", in a copy", "folder_copy", metric, 1.5, Base("folder_shared", "shared"), "s")
      for metric, title in JOBS.items()),
    Goal("256 MiB in all to 16 hosts, processor time of pvm run", "folder_many", "s", 1.5,
         Base("folder_one", "one host"), "s"),
    Goal("a file of 2 GB to one host, processor time of both", "folder_first", "s", FLOOR_LIMIT,
         (FLOOR,), "s"),
    *(Goal("500 MB under --share-folder, " + title, "folder_read", block, 1, (SSHFS,), "s")
      for block, title in BLOCKS.items()),
))
