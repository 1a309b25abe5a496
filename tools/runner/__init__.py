# SPDX-License-Identifier: BSD-3-Clause
"""The parts of tools/check.py.

    listing   which tests a build has, and which of them a check runs
    changes   which of them a change can affect
    order     which of them run first
    pool      when each test starts
    process   one test from its start to the end of all its processes, and their CPU seconds
    account   the ordinary user who runs a test that root has started
    result    the points of a test, and the file that stores them
    progress  what `make check-all` has passed, so that it can be resumed
    skips     the skips that CI expects
    summary   what the check prints, and its budget
"""
