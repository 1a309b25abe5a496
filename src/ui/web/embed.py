#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prints the files of the page as the C table page_files (server.h)."""
import pathlib
import sys

TYPES = {".html": "text/html", ".css": "text/css", ".js": "text/javascript"}

print('#include "web/server.h"\nconst struct page_file page_files[] = {')
for path in map(pathlib.Path, sys.argv[1:]):
    data = path.read_bytes()
    name = "" if path.suffix == ".html" else path.name
    print(f'{{"/{name}", "{TYPES[path.suffix]}; charset=utf-8",')
    print(f' (const unsigned char[]){{{",".join(map(str, data))}}}, {len(data)}}},')
print("{0}};")
