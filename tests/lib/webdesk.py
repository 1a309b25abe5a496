# SPDX-License-Identifier: BSD-3-Clause
"""The desk of the tests of `pvm run`, with `pvm web`. It is apart from webbed.py, which a benchmark
imports without pytest."""
import webbed
from desk import Desk


class WebDesk(webbed.Serving, Desk):
    pass
