#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Snakemake drives pvm run as the guide shows."""
import shutil
import sys

from run_lib import Skip, tell
from run_queue import drives


def snakemake(desk):
    """the guide's Snakefile stops at a job that fails, and then goes on"""
    if not shutil.which("snakemake"):
        raise Skip("install snakemake")
    drives(desk, "snakemake --cores 50", "Snakefile", 1)


if __name__ == "__main__":
    sys.exit(tell([snakemake]))
