# SPDX-License-Identifier: BSD-3-Clause
"""Finds this package's compiled files for a Linux host with the other processor.

They lie in lib/pvm3/agent of the installation or the wheel, beside the daemon for such a host.
"""
import os
import shlex

from .. import errors
from .._base import _launch, _session

_BY_ARCH = {"LINUX64": "x86_64", "LINUXARM64": "aarch64"}  # src/common/base/processor.h


def foreign(host: str) -> str:
    """The processor of `host`, if this computer has another one. Otherwise empty."""
    arch = next((row.hi_arch for row in _session.host_table() if row.hi_name == host), "")
    processor, own = _BY_ARCH.get(arch.removesuffix("MPP"), ""), os.uname()
    return processor if own.sysname == "Linux" and processor != own.machine else ""


def extension(processor: str) -> str:
    """Its path. PVM's libraries lie in the same folder."""
    prefix = os.path.dirname(os.path.dirname(_launch.own_program("pvmd")))
    path = f"{prefix}/lib/pvm3/agent/lib-{processor}/python-{_launch.VERSION}.so"
    if prefix and os.path.isfile(path):
        return path
    build = f"run `make agents PREFIX={shlex.quote(prefix)}` in PVM's source directory, or "
    raise errors.BadParam(f"this package has no extension for {processor}; "
                          f"{build if prefix else ''}install the Python package pvm there")
