# SPDX-License-Identifier: BSD-3-Clause
"""Generated programs compute the same on a standard pool and on pvm.Executor: generated/."""
import importlib.metadata
import platform

import pytest

import oracle
import pvmtest
from generated import compare
from helpers import HERE

KINDS = ["spawn", "loky", "spawn-hosts", "loky-hosts"]
RECORDED = 200  # seeds


def recording_of(kind):
    def version():
        try:
            found = [f"{name} {importlib.metadata.version(name)}" for name in packages]
        except importlib.metadata.PackageNotFoundError:
            return None
        return ", ".join([f"Python {platform.python_version()}", *found])

    packages = ["numpy"] + ["joblib"] * (compare.programs.reference_of(kind) == "loky")
    return oracle.Recording(HERE / f"generated/expected/{KINDS[kind]}.txt",
                            f"the Python module {packages[-1]}", version)


@pytest.mark.parametrize("kind", range(4) if pvmtest.FULL or oracle.IS_RECORDING else [1, 2],
                         ids=KINDS.__getitem__)
def test_programs_agree(box, kind):
    if compare.programs.hosts_of(kind) > 1:
        box.need_own_folders()
    bench = compare.Bench(box, recording=recording_of(kind))
    for first, end in pvmtest.size([(0, RECORDED // 8)], [(0, RECORDED)],
                                   [(0, RECORDED), (RECORDED, 400)]):
        failure = next(bench.failures(range(first + kind, end, 4)), None)
        assert not failure, bench.explain(*failure)


def test_a_failing_program_shrinks(box, monkeypatch):
    """The fault is made up, and needs two lines."""
    program = compare.programs.program_of(0)
    guilty = {line for line in program.used_lines() if line.is_optional and "ex." in line.text}
    guilty = set(sorted(guilty)[:2])
    bench = compare.Bench(box)
    monkeypatch.setattr(bench, "differences", lambda batch: [
        ([1], [2]) if guilty <= set(it.used_lines()) else None for it in batch])
    assert {line for line in bench.shrink(program).lines if line.is_optional} == guilty
