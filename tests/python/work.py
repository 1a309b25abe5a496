# SPDX-License-Identifier: BSD-3-Clause
"""Functions for workers. They are not in the tests, so that workers need not import pytest."""
import os
import pathlib
import time

import pvm


def hold(name, until="never"):
    """Notes its pid in the file `name`, and runs until the file `until` is there."""
    with open(name, "a") as file:
        print(os.getpid(), file=file)
    while not os.path.exists(until):
        time.sleep(0.01)
    return name


def runs(name):
    path = pathlib.Path(name)
    return [int(word) for word in path.read_text().split()] if path.exists() else []


def host_after(seconds):
    time.sleep(seconds)
    return pvm.me().host


def fit(x, f=None, fatal=17, mib=0):
    if x == fatal:
        hold("fatal", ".")
        memory = b"x" * (mib << 20)  # noqa: F841
        os.kill(os.getpid(), 9)
    return x
