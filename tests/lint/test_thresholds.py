# SPDX-License-Identifier: BSD-3-Clause
"""The table of thresholds in docs/dev/datapath.md has the values of the source."""
import pytest

import thresholds


@pytest.mark.parametrize("row", list(thresholds.rows()), ids=lambda row: row.name)
def test_each_row_has_the_value_of_its_constant(row):
    assert thresholds.value_of(row) == row.listed


def test_each_subject_has_a_row():
    assert {row.subject for row in thresholds.rows()} == set(thresholds.SUBJECTS)


def test_enumerators_and_macros_are_evaluated():
    text = "enum { A = 3 * 4, AB = (A - 2) << 1 };\n#define C_NS INT64_C(7)\n"
    assert [thresholds.evaluate(name, text) for name in ("A", "AB", "C_NS")] == [12, 20, 7]


def test_sizes_lie_on_both_sides_of_a_limit():
    assert thresholds.both_sides([8, 20], step=8) == [8, 16, 24]
