# SPDX-License-Identifier: BSD-3-Clause
"""Simulated daemons log why they refused a vote or lost a lease, and do not repeat it."""
import re

import pytest


@pytest.fixture
def reasons(pvmsim, tmp_path):
    """Runs commands on five hosts, and returns why h2 refused a vote or lost its lease, sorted."""
    def run(*commands):
        story = tmp_path / "story.txt"
        story.write_text("\n".join(["hosts 5", "run 10000", "show log", *commands, ""]))
        pvmsim("scenario", "--accept", story)
        return sorted(re.findall(r"\] h2 +info: (.*(?:not renewed|vote refused).*)",
                                 story.read_text()))
    return run


def test_a_host_that_slept_names_only_itself(reasons):
    assert reasons("suspend h2", "run 4650", "resume h2", "run 1000") == [
        'lease not renewed: host "h2" was itself stopped, asleep or overloaded']


def test_a_host_that_hears_nobody_is_refused_once(reasons):
    assert reasons(*(f"cut-one-way h{n} h3" for n in (1, 2, 4, 5)), "run 6000") == [
        'host "h3": vote refused in term 1, because this host still has a master']


def test_five_minutes_without_a_majority_name_each_unreachable_voter_once(reasons):
    lines = reasons("partition h1,h2 h3,h4 h5", "run 300000")
    assert [line for line in lines if "lease" in line] == [
        f'lease not renewed: host "h{n}" does not answer' for n in (3, 4, 5)]
    assert len(lines) <= 5
