# SPDX-License-Identifier: BSD-3-Clause
"""Sends this environment to a host for the option --ship: src/batch/run/software/shipping.h.

Without arguments it prints the directory of this package. As a task with HOST and TAG, it sends its
parent the host's path of the environment. Any other text is the reason for a failure.
"""
import sys

from .. import errors, lib
from .._base import _launch
from ._archive import Environment
from ._installer import Installer


def _locate_package() -> str:
    Environment()  # which refuses one that is too large
    return _launch.home()


def _send_environment(host: str) -> str:
    parent = lib.parent()
    installer = Installer(Environment(), heeds_python_option=False)
    return installer.provide(host, lambda: lib.pstat(parent) == lib.PvmOk).prefix or sys.prefix


def main(host: str = "", tag: str = "") -> None:
    try:
        answer = _send_environment(host) if host else _locate_package()
    except errors.Error as error:
        answer = str(error).replace("ship=True", "--ship")
    except OSError as error:
        answer = f"--ship cannot read {error.filename}: {error.strerror}; repair or remove it"
    if not host:
        print(answer, end="")
        return
    lib.initsend(lib.PvmDataDefault)
    lib.pkstr(answer)
    lib.send(lib.parent(), int(tag))


if __name__ == "__main__":
    main(*sys.argv[1:])
