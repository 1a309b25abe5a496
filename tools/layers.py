#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Reads tools/layers.txt for the checks. As a program it prints the pure layers in src."""
import pathlib

TABLE = pathlib.Path(__file__).resolve().with_name("layers.txt")


def read() -> tuple[dict[str, set[str]], set[str]]:
    """The layers that each layer may use, and the pure ones."""
    allowed, pure = {}, set()
    for line in TABLE.read_text().splitlines():
        head, _, used = line.split("#", 1)[0].partition(":")
        name = head.strip().rstrip("*")
        if name:
            allowed[name] = {name, *used.split()}
        if head.strip().endswith("*"):
            pure.add(name)
    return allowed, pure


def folders() -> dict[str, pathlib.Path]:
    """The folder of each layer in src, whichever its group."""
    return {path.name: path for path in TABLE.parent.parent.glob("src/*/*") if path.is_dir()}


def pure_in_src() -> list[str]:
    """Without the simulator, which is a program and prints."""
    return sorted(read()[1] & set(folders()))


if __name__ == "__main__":
    print(*pure_in_src())
