#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the recipes in packaging/ against the source without building them, and prints TAP."""
import ast
import pathlib
import re
import sys
from collections.abc import Iterator

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
RECIPES = "debian/rules", "conda/recipe.yaml", "clusters/*.py", "clusters/*.eb"


def text_of(glob: str) -> str:
    path, = ROOT.glob(glob)
    return path.read_text()


def wrong_symbols() -> Iterator[str]:
    name = "packaging/debian/libpvm3.symbols"
    for library, lines in re.findall(r"(?m)^(\w+)\.so.*\n((?:[ *].*\n)+)", text_of(name)):
        exported = re.findall(r"(?m)^(?!pvmi_)\w+", text_of(f"tests/abi/{library}.symbols"))
        for symbol in sorted(set(exported) ^ set(re.findall(r"(\w+)@Base", lines))):
            yield f"{symbol} is in only one of {name} and tests/abi/{library}.symbols"


def unknown_options() -> Iterator[str]:
    known = {"auto_features", "debug", "optimization",
             *re.findall(r"option\('(\w+)'", text_of("meson_options.txt"))}
    for glob in RECIPES:
        for option in set(re.findall(r"-D(\w+)=", text_of("packaging/" + glob))) - known:
            yield f"packaging/{glob}: meson_options.txt has no option {option}"


def missing_packages() -> Iterator[str]:
    field = re.findall(r"(?s)Build-Depends:(.*?)\n\S", text_of("packaging/debian/control"))[0]
    listed = {"debhelper-compat", "python3:any", *text_of("packaging/packages.txt").split()}
    for package in {entry.split()[0] for entry in field.split(",")} - listed:
        yield f"add {package} to packaging/packages.txt"


def syntax_errors() -> Iterator[str]:
    for glob in "packaging/clusters/*.py", "packaging/clusters/*.eb":
        try:
            ast.parse(text_of(glob))
        except SyntaxError as error:
            yield f"{glob}: {error}"


def main() -> int:
    points = Points()
    points.ok(wrong_symbols(), "Debian's symbols file agrees with tests/abi")
    points.ok(unknown_options(), "recipes use options that exist")
    points.ok(missing_packages(), "the root of a release has Debian's build dependencies")
    points.ok(syntax_errors(), "the files for Spack and EasyBuild parse")
    points.run("yamllint", "-d", "relaxed", "--no-warnings", "packaging/conda")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
