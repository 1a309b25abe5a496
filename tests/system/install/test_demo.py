# SPDX-License-Identifier: BSD-3-Clause
"""`make demo` does what it says: four hosts, one killed, a whole picture, nothing left."""
import os
import re
import shlex
import struct
import subprocess
import sys
import zlib

import pytest

import pvmtest
from computers import write

pytestmark = pytest.mark.generic


def rows_of(path):
    """Checks every chunk of the PNG and returns (width, height, raw rows)."""
    data = path.read_bytes()
    assert data[:8] == b"\x89PNG\r\n\x1a\n", "no PNG"
    at, packed, size = 8, b"", (0, 0)
    while at < len(data):
        length = struct.unpack(">I", data[at:at + 4])[0]
        kind, body = data[at + 4:at + 8], data[at + 8:at + 8 + length]
        crc = struct.unpack(">I", data[at + 8 + length:at + 12 + length])[0]
        assert crc == zlib.crc32(kind + body), "a chunk is damaged"
        if kind == b"IHDR":
            size = struct.unpack(">II", body[:8])
        elif kind == b"IDAT":
            packed += body
        at += 12 + length
    return size[0], size[1], zlib.decompress(packed)


def with_fewer_rays(build, folder):
    """A build folder whose picture costs a sixteenth of the time."""
    (folder / "stage").symlink_to(build.stage)
    picture = shlex.quote(str(build.examples / "picture"))
    write(folder / "examples/picture", f'#!/bin/sh\nexec {picture} -q 9 "$@"\n')
    return folder


def test_the_demo_loses_a_host_and_draws_a_whole_picture(build, tmp_path):
    # In `make check-all` test_readme.py draws the whole picture.
    tree = build.folder if pvmtest.NIGHT else with_fewer_rays(build, tmp_path)
    run = subprocess.run([sys.executable, build.source / "tools/demo.py", tree], text=True,
                         env=dict(os.environ, PICTURE=tmp_path / "picture.png"),
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    print(run.stdout)
    assert run.returncode == 0  # so it has found nothing left
    assert re.search(r"(?m)^\S+ +lost ", run.stdout) and "4 hosts" in run.stdout
    width, height, rows = rows_of(tmp_path / "picture.png")
    assert (width, height) == (960, 640)
    for top in range(0, height, 32):
        line = rows[top * (width * 3 + 1) + 1:(top + 1) * (width * 3 + 1)]
        black = [(x, top) for x in range(0, width, 32) if not any(line[x * 3:x * 3 + 96])]
        assert not black


def test_the_file_of_the_progress_is_never_empty_again(vm):
    """The demo kills by this line, so it must be there at every look after the first."""
    status, lines = vm.start().write("status", ""), []
    job = vm.popen([vm.build.examples / "picture", "-q", "1", "-s", status, "-o", "picture.png"])
    while job.poll() is None:
        if (line := status.read_text()) or lines:
            lines.append(line)
    assert job.returncode == 0 and status.read_text() == "600 600\n"
    assert lines.count("") == 0
    vm.halt()
