# SPDX-License-Identifier: BSD-3-Clause
"""Which two results of a call count as the same value."""
import pickle

import numpy
import pytest

from helpers import need
from pvm._objects._fingerprint import fingerprint_of

pytestmark = pytest.mark.newer

DRAW = numpy.random.default_rng(1)
LEFT, RIGHT = DRAW.standard_normal((2, 150, 150))
ROW = DRAW.standard_normal(50_001)
WORDS = [f"word {number}" for number in range(3000)]


class Tensor:
    """Its pickle differs for each object, as that of PyTorch's does."""

    def __init__(self, numbers):
        self.numbers, self.address = numbers, id(self)

    def __dlpack__(self, **options):
        return self.numbers.__dlpack__(**options)

    def __dlpack_device__(self):
        return self.numbers.__dlpack_device__()


def changed(values, place, value):
    values = values.copy()
    values[place] = value
    return values


def product(dtype, order):
    return LEFT[:, ::order].astype(dtype) @ RIGHT[::order].astype(dtype)


def dated(column):
    return numpy.column_stack([numpy.full(len(column), 1.7e15), column])


def padded(column, filler):
    records = numpy.full(16 * len(column), filler, "u1").view(numpy.dtype("u1,f8", align=True))
    records["f0"], records["f1"] = 1, column
    return records


def masked(column, filler):
    return numpy.ma.array(numpy.where(ROW > 0, filler, column), mask=ROW > 0)


GAPS = changed(changed(ROW, 5, numpy.nan), 9000, 1e36)
SAME = {
    **{f"another order of sums in {dtype}": (product(dtype, 1), product(dtype, -1))
       for dtype in ("f4", "f8", "c16")},
    "noise beside zero": (changed(ROW, 3, 1e-17), changed(ROW, 3, -1e-17)),
    "gaps": (GAPS, changed(GAPS, 6, ROW[6] * (1 + 1e-15))),
    "floats": (ROW.tolist(), (ROW * (1 + 4e-16)).tolist()),
    "scalars": ({"loss": 0.1 + 0.2, "mean": numpy.float32(1)},
                {"loss": 0.3, "mean": numpy.float32(1 + 1e-7)}),
    "padding": (padded(ROW, 0), padded(ROW * (1 + 4e-16), 255)),
    "masked items": (masked(ROW, 1), masked(ROW, 2)),
    "the order of a set": ({0, 8, 16, "a"}, {16, 8, 0, "a"}),
    "identical strings": ([WORDS[0], WORDS[0]], [WORDS[0], "word " + str(0)]),
    "tensors": (Tensor(ROW), Tensor(ROW * (1 + 4e-16))),
}
DIFFERENT = {
    "another order": (ROW, ROW[::-1].copy()),
    "a tiny scale": (ROW * 1e-30, ROW[::-1] * 1e-30),
    "half precision": ((ROW * 500).astype("f2"), (ROW[::-1] * 500).astype("f2")),
    "beside a large column": (dated(ROW), dated(ROW[::-1])),
    "beside a large row": (dated(ROW[:4000]).T.copy(), dated(-ROW[:4000]).T.copy()),
    "in Fortran's order": (dated(ROW[:4000]).copy("F"), dated(-ROW[:4000]).copy("F")),
    "beside gaps": (GAPS, changed(GAPS, slice(9001, 9999), 0)),
    "a field": (padded(ROW, 0), padded(-ROW, 0)),
    "beside masked items": (masked(ROW, 1), masked(-ROW, 1)),
    "the mask": (masked(ROW * 0, 0), numpy.ma.array(ROW * 0, mask=ROW < 0)),
    "the shape": (ROW[:600].reshape(20, 30), ROW[:600].reshape(30, 20)),
    "transposed": (LEFT, LEFT.T),
    "words": (WORDS, WORDS[::-1]),
    "a member": ({*WORDS}, {*WORDS[1:]}),
    "beside a large float": ([1e300, 0.5], [1e300, 0.6]),
    "tensors": (Tensor(ROW), Tensor(-ROW)),
    "one number": (ROW, changed(ROW, 50_000, ROW[50_000] + 1e-6)),
    "one number of single precision": (ROW.astype("f4"), changed(ROW, 7, 0).astype("f4")),
    "two numbers swapped": (ROW, changed(ROW, [1, 2], ROW[[2, 1]])),
    "the place of a gap": (changed(ROW * 0, 1, numpy.nan), changed(ROW * 0, 2, numpy.nan)),
    "one integer": (numpy.arange(50_000), changed(numpy.arange(50_000), 7, 8)),
    "one float": (ROW.tolist(), changed(ROW, 7, ROW[7] * (1 + 1e-7)).tolist()),
    "one word": (WORDS, changed(WORDS, 7, "")),
}


def are_same(first, second):
    kept = pickle.dumps(fingerprint_of(first, (), False))
    return fingerprint_of(second, (), True).matches(pickle.loads(kept))


def test_rounding_is_no_difference_and_all_else_is():
    assert [name for name, pair in SAME.items() if not are_same(*pair)] == []
    assert [name for name, pair in DIFFERENT.items()
            if are_same(*pair) or not are_same(pair[0], pair[0])] == []


def test_no_column_of_a_data_frame_hides_another():
    pandas = need("pandas")
    for rows, columns in (4000, 3), (10, 300), (300, 300):
        table = 1e12 * DRAW.random((rows, columns))
        first, rounded, other = (
            pandas.DataFrame(numpy.column_stack([table, column[:rows]]))
            for column in (ROW, ROW * (1 + 4e-16), -ROW))
        assert are_same(first, rounded) and not are_same(first, other)


def test_a_value_that_needs_cloudpickle_counts_by_its_bytes():
    first, same, other = (fingerprint_of(lambda: 0, (b"pickle", data), True)
                          for data in (b"a", b"a", b"b"))
    assert same.matches(first) and not other.matches(first)
