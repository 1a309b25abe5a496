# SPDX-License-Identifier: BSD-3-Clause
"""An OpenSSL that refuses algorithms, as in FIPS mode: what works, and what the user is told."""
import pytest

from echoes import Echoes

pytestmark = [pytest.mark.newer, pytest.mark.faults]

# Asks for approved algorithms and loads no provider that has any.
NOTHING = "openssl_conf = a\n[a]\nalg_section = b\n[b]\ndefault_properties = fips=yes\n"


def withhold(vm, names):
    vm.env.update(LD_PRELOAD=str(vm.build.helpers / "libwithhold.so"), WITHHOLD=names,
                  ASAN_OPTIONS=vm.env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")


def expect_refusal(outcome, algorithm):
    for word in "FIPS", algorithm, "OPENSSL_CONF", "default provider":
        assert word in str(outcome)


def test_without_chacha20_links_and_direct_routes_work(vm):
    withhold(vm, "ChaCha20-Poly1305")
    vm.start().add("local:1")
    route = "direct" if (vm.build.lib / "libpvm3seal.so").exists() else "daemons"
    Echoes(vm, "h0-1", route).do("3 300000", "take", "end")


def test_without_x25519_one_host_works_and_says_why_it_stays_alone(vm):
    withhold(vm, "ChaCha20-Poly1305 X25519")
    expect_refusal(vm.start().add("local:1"), "X25519")
    Echoes(vm, "h0", "daemons").do("3 300000", "take", "end")


def test_without_any_algorithm_one_host_works_and_says_why_it_stays_alone(vm):
    vm.env["OPENSSL_CONF"] = str(vm.write("openssl.cnf", NOTHING))
    expect_refusal(vm.start().add("local:1"), "AES-GCM")
    Echoes(vm, "h0", "daemons").do("3 300000", "take", "end")


def test_a_new_host_that_lacks_x25519_says_so(vm):
    withhold(vm, "")
    daemon = vm.write("strict", '#!/bin/sh\nWITHHOLD=X25519 exec "$PVM_DPATH" "$@"\n')
    expect_refusal(vm.start().add(f'"local:1 dx={daemon}"'), "X25519")
