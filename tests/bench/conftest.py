# SPDX-License-Identifier: BSD-3-Clause
"""Lets these tests import the modules of bench/."""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
