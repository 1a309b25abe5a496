# SPDX-License-Identifier: BSD-3-Clause
"""Every fourth program, from the first on. The four files run side by side."""
from comparing import each, everywhere, part


@each(everywhere(part(1, 4)))
def test_program(compare, program):
    compare(program)
