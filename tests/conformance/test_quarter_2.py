# SPDX-License-Identifier: BSD-3-Clause
"""Every fourth program, from the second on. The four files run side by side."""
from comparing import each, everywhere, part


@each(everywhere(part(2, 4)))
def test_program(compare, program):
    compare(program)
