# SPDX-License-Identifier: BSD-3-Clause
"""The bare hosts of test_bare.py with a real sshd, for which this test stays root."""
import sys

import pytest

import sshbed
from bare_hosts import HIDDEN, make_venv, ship

pytestmark = [pytest.mark.full, pytest.mark.root]


def test_two_hosts_with_only_sshd_and_python(box):
    if reason := sshbed.reason_not():
        pytest.skip(reason)
    make_venv(box)
    box.env.pop("PYTHONDONTWRITEBYTECODE", None)  # as in bare()
    with sshbed.Bed(["north", "south", "east"], box) as bed:
        for host in "south", "east":
            for folder in HIDDEN:
                bed.run(host, "sh", "-c", 'test ! -d "$0" || mount -t tmpfs none "$0"', folder)
            if sys.base_prefix != "/usr":  # the host needs the client's version
                bed.run(host, "mount", "-t", "tmpfs", "none", "/usr/local/bin")
                bed.run(host, "ln", "-s", sys.executable, "/usr/local/bin/python3")
        told = box.run([sys.executable, "-m", "pvm", "check", "south"]).out
        assert "ok     south: pvmd " in told and "cloudpickle were sent" in told
        assert "note   south has no numpy, this has numpy" in told and "ship=True" in told
        ship(box, """
            import pvm, sys
            def where(data):
                import _hashlib, ssl
                return pvm.__file__, len(data), open("/proc/self/maps").read(), sys.prefix
            pvm.add_hosts("south", "east")
            for ship in False, True:
                with pvm.Executor(3, ship=ship) as ex:
                    data = ex.put(bytes(8 << 20))
                    for host in "south", "east":
                        call = ex.options(host=host).submit(where, data)
                        file, size, maps, prefix = call.result()
                        assert file.startswith("/home/ada/.cache/pvm/python/") and size == 8 << 20
                        assert "/libcrypto.so" in maps and ship == prefix.startswith("/home/ada/")
        """)
