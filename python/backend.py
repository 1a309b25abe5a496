# SPDX-License-Identifier: BSD-3-Clause
"""The build backend: meson-python, whose wheel is then tagged for Python 3.11 and later.

meson-python tags a wheel for the Python that builds it. Its option for the stable ABI would not
lower that version, is unknown to Debian 12's, and is an error on a free-threaded Python. There the
module is not abi3, and the wheel keeps its tag.
"""
import base64
import hashlib
import importlib
import re
import zipfile
from pathlib import Path
from typing import Any

TAG = "cp311-abi3"  # Py_LIMITED_API of core/core.h
mesonpy = importlib.import_module("mesonpy")


def __getattr__(hook: str) -> Any:
    return getattr(mesonpy, hook)


def retag(wheel: Path) -> Path:
    with zipfile.ZipFile(wheel) as archive:
        entries = archive.infolist()
        files = {entry.filename: archive.read(entry) for entry in entries}
    if not any(name.endswith("pvm/_core.abi3.so") for name in files):
        return wheel
    project, version, *_, platform = wheel.stem.split("-")
    about, record = (f"{project}-{version}.dist-info/{name}" for name in ("WHEEL", "RECORD"))
    files[about] = re.sub(rb"(?m)^Tag: .*", f"Tag: {TAG}-{platform}".encode(), files[about])
    digest = base64.urlsafe_b64encode(hashlib.sha256(files[about]).digest()).decode().rstrip("=")
    files[record] = re.sub(rf"(?m)^{re.escape(about)},.*",
                           f"{about},sha256={digest},{len(files[about])}",
                           files[record].decode()).encode()
    wheel.unlink()
    wheel = wheel.with_name(f"{project}-{version}-{TAG}-{platform}.whl")
    with zipfile.ZipFile(wheel, "w") as archive:
        for entry in entries:
            archive.writestr(entry, files[entry.filename])
    return wheel


def build_wheel(wheel_directory: str, config_settings: dict[str, Any] | None = None,
                metadata_directory: str | None = None) -> str:
    name = mesonpy.build_wheel(wheel_directory, config_settings, metadata_directory)
    return retag(Path(wheel_directory, name)).name
