# SPDX-License-Identifier: BSD-3-Clause
"""Hosts as they really are. Each trait changes a plain Host, and none may change a result.

PVM_TEST_SEED and the name of a case draw its traits."""
import os
import pathlib
import random
import sysconfig

SEED = os.environ.get("PVM_TEST_SEED", "0")
CHANCE = 1 / 3  # of each trait
CLEANER = pathlib.Path(__file__).with_name("cleaner.py")
LIBRARIES = f"/usr/lib/{sysconfig.get_config_var('MULTIARCH')}"
# The folders that are in /tmp at this point are the host's view of the test.
NEW_TMP = """mount -t tmpfs -o X-mount.mkdir,%s none /dev/shm/new
for each in /tmp/*/; do mount --rbind -o X-mount.mkdir "$each" "/dev/shm/new${each#/tmp}"; done
mount --rbind /dev/shm/new /tmp"""


def tmpfs(host):
    """/tmp is in memory."""
    host.as_root(NEW_TMP % "size=1g")


def full_disk(host):
    """/tmp has 16 MiB left."""
    host.as_root(NEW_TMP % "size=96m" + "; fallocate -l 80M /tmp/of-others")


def cleaner(host):
    """Old files in /tmp are removed while work is under way, when the test runs CLEANER."""


def other_name(host):
    """The account has another name, and a home at another depth."""
    host.home = host.home.parent / "users/physics/a.byron"
    host.home.mkdir(parents=True)
    rows = pathlib.Path("/etc/passwd").read_text().splitlines(True)
    own = f"a.byron:*:{os.geteuid()}:{os.getegid()}::{host.home}:/bin/sh\n"
    host.as_root(f"mount --bind {host.write('.passwd', own + ''.join(rows))} /etc/passwd")
    host.at_login(f"export HOME={host.home} USER=a.byron LOGNAME=a.byron")


def site_software(host):
    """The profile loads programs and libraries of an installer's account. They are the system's:
    to a login, which has a user namespace, root is an account like any other."""
    site = host.home.parent / "apps"
    host.as_root(f"mount --rbind -o X-mount.mkdir /usr {site}")
    libraries = site.with_name("libraries")  # the user's computer must not see its files
    host.as_root(f"mount -t tmpfs -o X-mount.mkdir,mode=755 none {libraries}")
    for name in "libm.so.6", "libz.so.1":
        host.as_root(f": >{libraries}/{name}; mount --bind {LIBRARIES}/{name} {libraries}/{name}")
    host.write(".pvmprofile", f"""
        export PATH={site}/bin:$PATH
        export LD_LIBRARY_PATH={libraries}
    """)


def banner(host):
    """The login shell prints on both streams."""
    host.at_login(r"printf '*** Welcome to the cluster ***\n\nQuota: 93%% used\n'; "
                  "echo 'Maintenance on Friday' >&2")
    host.vm.ordinary.append(r".* std(out|err)@\w+: (.*Welcome|Quota|Maintenance)")


def abroad(host):
    """The login has another umask, locale and time zone."""
    host.at_login("umask 077; export TZ=IST-5:30 LANG=de_DE.UTF-8 LC_NUMERIC=de_DE.UTF-8 "
                  "LC_COLLATE=de_DE.UTF-8")


TRAITS = [tmpfs, full_disk, cleaner, other_name, site_software, banner, abroad]


def drawn(case):
    draw = random.Random(f"{SEED} {case}")
    return [trait for trait in TRAITS if draw.random() < CHANCE]


def make(hosts, name, traits):
    host = hosts.make(name)
    for trait in traits:
        trait(host)
    print(f"{name} has:", *(trait.__name__ for trait in traits))
    return host
