# SPDX-License-Identifier: BSD-3-Clause
"""A test and its jobs signal each other by files in ~/.signals. A hidden directory in the home is
each host's own, whereas a job that left a file in the home itself would get a bad verdict."""


def prepare(vm, host):
    for home in vm.home, host.home:
        (home / ".signals").mkdir(exist_ok=True)
    return host
