#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An OpenSSL that refuses algorithms, as in FIPS mode: what works, and what the user is told."""
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
from echoes_lib import Echoes  # noqa: E402

# Asks for approved algorithms and loads no provider that has any.
NOTHING = "openssl_conf = a\n[a]\nalg_section = b\n[b]\ndefault_properties = fips=yes\n"


def without(build, names):
    return pvmtest.Machine(build, {
        "LD_PRELOAD": str(build.helpers / "libwithhold.so"), "WITHHOLD": names,
        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})


def expect_refusal(outcome, algorithm):
    for word in ("FIPS", algorithm, "OPENSSL_CONF", "default provider"):
        assert word in str(outcome), outcome


def expect_alone(machine, algorithm):
    expect_refusal(machine.start().add("local:1"), algorithm)
    Echoes(machine, "h0", "daemons").do("3 300000", "take", "end")


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    tap = pvmtest.Tap()
    with tap.story("without ChaCha20 links and direct routes work"), \
            without(build, "ChaCha20-Poly1305") as machine:
        machine.start().add("local:1")
        route = "direct" if (build.lib / "libpvm3seal.so").exists() else "daemons"
        Echoes(machine, "h0-1", route).do("3 300000", "take", "end")
    with tap.story("without X25519 one host works, and says why it stays alone"), \
            without(build, "ChaCha20-Poly1305 X25519") as machine:
        expect_alone(machine, "X25519")
    with tap.story("so it does without any algorithm"), pvmtest.Machine(build) as machine:
        (machine.tmp / "openssl.cnf").write_text(NOTHING)
        machine.env["OPENSSL_CONF"] = str(machine.tmp / "openssl.cnf")
        expect_alone(machine, "AES-GCM")
    with tap.story("a new host that lacks X25519 says so"), without(build, "") as machine:
        daemon = machine.tmp / "strict"
        daemon.write_text('#!/bin/sh\nWITHHOLD=X25519 exec "$PVM_DPATH" "$@"\n')
        daemon.chmod(0o755)
        expect_refusal(machine.start().add('"local:1 dx=%s"' % daemon), "X25519")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
