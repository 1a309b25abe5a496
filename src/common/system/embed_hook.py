#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prints the given library, or none, as the C definitions of load_hook.h."""
import pathlib
import sys

data = pathlib.Path(sys.argv[1]).read_bytes() if sys.argv[1:] else b""
print('#include "system/load_hook.h"')
print(f"const unsigned char load_hook_bytes[] = {{{','.join(map(str, data or [0]))}}};")
print(f"const size_t load_hook_length = {len(data)};")
