# SPDX-License-Identifier: BSD-3-Clause
"""The build backend: meson-python, whose wheel is then tagged for Python 3.11 and later, and gets
the names of its licences.

meson-python tags a wheel for the Python that builds it. Its option for the stable ABI would not
lower that version, is unknown to Debian 12's, and is an error on a free-threaded Python. There the
module is not abi3, and the wheel keeps its tag.

The licences depend on the libraries that bundle.py has put into the wheel, so pyproject.toml cannot
name them.
"""
import base64
import hashlib
import importlib
import re
import zipfile
from collections.abc import Iterable
from pathlib import Path
from typing import Any

TAG = "cp311-abi3"  # Py_LIMITED_API of core/core.h
OWN_LICENCE = "BSD-3-Clause"
LICENCES = {"libbsd": "BSD-2-Clause AND BSD-3-Clause AND ISC", "libcrypto": "Apache-2.0",
            "libedit": "BSD-3-Clause", "libfuse3": "LGPL-2.1-only",
            "libmicrohttpd": "LGPL-2.1-or-later",
            "libmd": "BSD-2-Clause AND BSD-3-Clause AND ISC AND Beerware",
            "libtinfo": "X11-distribute-modifications-variant", "libuv": "MIT"}
mesonpy = importlib.import_module("mesonpy")


def __getattr__(hook: str) -> Any:
    return getattr(mesonpy, hook)


def licences_of(names: Iterable[str]) -> str:
    """An SPDX expression. It names a library that LICENCES lacks by a reference to its text."""
    libraries = re.findall(r"/lib/([^/]+)-pvm\.so", "\n".join(names))
    expressions = [OWN_LICENCE, *(LICENCES.get(name, f"LicenseRef-{name}") for name in libraries)]
    return " AND ".join(sorted(set(" AND ".join(expressions).split(" AND "))))


def set_field(files: dict[str, bytes], name: str, field: str, value: str) -> None:
    """Replaces a field of the file `name` with its further lines, and renews the file's RECORD."""
    files[name] = re.sub(rf"(?m)^{field}: .*(\n[ \t].*)*", f"{field}: {value}",
                         files[name].decode(), count=1).encode()
    digest = base64.urlsafe_b64encode(hashlib.sha256(files[name]).digest()).decode().rstrip("=")
    record = name.rpartition("/")[0] + "/RECORD"
    files[record] = re.sub(rf"(?m)^{re.escape(name)},.*",
                           f"{name},sha256={digest},{len(files[name])}",
                           files[record].decode()).encode()


def finish(wheel: Path) -> Path:
    with zipfile.ZipFile(wheel) as archive:
        entries = archive.infolist()
        files = {entry.filename: archive.read(entry) for entry in entries}
    wheel.unlink()
    project, version, *_, platform = wheel.stem.split("-")
    about = f"{project}-{version}.dist-info"
    set_field(files, f"{about}/METADATA", "License", licences_of(files))
    if any(name.endswith("pvm/_core.abi3.so") for name in files):
        set_field(files, f"{about}/WHEEL", "Tag", f"{TAG}-{platform}")
        wheel = wheel.with_name(f"{project}-{version}-{TAG}-{platform}.whl")
    with zipfile.ZipFile(wheel, "w") as archive:
        for entry in entries:
            archive.writestr(entry, files[entry.filename])
    return wheel


def build_wheel(wheel_directory: str, config_settings: dict[str, Any] | None = None,
                metadata_directory: str | None = None) -> str:
    name = mesonpy.build_wheel(wheel_directory, config_settings, metadata_directory)
    return finish(Path(wheel_directory, name)).name
