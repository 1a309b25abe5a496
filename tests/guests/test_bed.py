# SPDX-License-Identifier: BSD-3-Clause
"""The guests are what the other tests here take them for."""
import pytest

import guestbed

OWN = "hostname; cat /proc/sys/kernel/random/{boot_id,uuid}"


@pytest.fixture(scope="module")
def guests(build):
    with guestbed.Bed(build, 2) as made:
        yield made


def test_each_has_its_own_name_boot_and_random_numbers(guests):
    first, second = (set(guest.user(OWN).split()) for guest in guests)
    assert not first & second


def test_logind_sees_a_login_and_no_other_command(guests):
    assert "/session-" in guests[0].login("cat /proc/self/cgroup")
    assert "/system.slice/" in guests[0].user("cat /proc/self/cgroup")


def test_run_on_one_has_jobs_on_the_other(guests):
    said = guests[0].user("pvm run -S g2 --no-local 'echo {} $USER $(hostname)' ::: a")
    assert said == "a user g2\n"


def test_cut_loses_what_was_not_synchronised_and_nothing_else(guests):
    g1 = guests[0]
    before = set(g1.user(OWN).split())
    g1.user("echo kept >kept; sync kept; echo lost >lost")
    g1.cut_power()
    g1.boot()
    assert g1.user("cat kept lost", check=False).out == "kept\n"
    assert before & set(g1.user(OWN).split()) == {"g1"}
