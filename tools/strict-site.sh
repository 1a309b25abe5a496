#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Runs tests against the Slurm of Debian 13, with the programs of build/. Needs root.
#
#   strict-site.sh make          makes the root of Debian 13 (packaging/root.sh), once
#   strict-site.sh [WORD...]     runs pytest there; by default tests/field/test_strict_site.py
set -eu
cd "$(dirname "$0")/.."
if [ "${1:-}" = make ]; then
    tools/deps.sh slurm13
    DEBIAN_SUITE=trixie packaging/root.sh make slurm13 slurmctld slurmd slurm-client slurmdbd \
        munge mariadb-server-core environment-modules openssh-server openssh-client iproute2 \
        python3-pytest python3-cloudpickle gcc libc6-dev procps libsodium23 libxxhash0 libzstd1 \
        libedit2 libuv1
    # With libmariadb 11.8.10 slurmdbd fails its first query (error 5027). Debian 12's works.
    library=/usr/lib/$(uname -m)-linux-gnu/libmariadb.so.3
    exec cp "$library" "$(packaging/root.sh path slurm13)$library"
fi
[ $# != 0 ] || set -- tests/field/test_strict_site.py
exec packaging/root.sh run -b "$PWD:$PWD" slurm13 env -C "$PWD" PVM_TEST_FULL=1 PVM_TEST_UID=61000 \
    python3 -B -m pytest -p no:cacheprovider -rsP "$@"
