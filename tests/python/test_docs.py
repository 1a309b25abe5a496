# SPDX-License-Identifier: BSD-3-Clause
"""Runs the doctests, and the script with which test_packaging.py tries each package.
tests/system/manual/test_guides.py runs the examples of the guides."""
import doctest
import importlib

from helpers import GALLERY, SOURCE, only_in_full


@only_in_full
def test_pool_hosts_and_c(box):
    box.fake_nodes(shares_home=True)  # for the solver, and the files at which the calls meet
    box.compile("solver.c")
    box.python(GALLERY)


def test_doctests(vm):
    names = [f"pvm.{path.stem}".removesuffix(".__init__")
             for path in SOURCE.glob("python/pvm/**/*.py") if ">>>" in path.read_text()]
    results = [doctest.testmod(importlib.import_module(name)) for name in names]
    assert results and all(tried and not failed for failed, tried in results)
