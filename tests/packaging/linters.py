# SPDX-License-Identifier: BSD-3-Clause
"""Runs Debian's own checks of the packages, and prints TAP. run.py starts it inside a root."""
from computer import pvmtest, root


def main():
    tap = pvmtest.Tap()
    root("test -d /srv/base; mount -t tmpfs tmp /tmp")  # this root is kept
    with tap.story("lintian finds no error"):
        root("lintian --fail-on error *.deb")
    with tap.story("piuparts installs, upgrades from Debian's version, and purges"):
        root("piuparts --existing-chroot /srv/base --keep-sources-list -d bookworm "
             "--log-level info *.deb", "PASS: All tests")
    with tap.story("systemd accepts the user service"):
        said = root("dpkg -x pvm_*.deb /tmp/pvm; cd /tmp/pvm; "
                    "sed 's|/usr/bin|/tmp/pvm&|' usr/lib/systemd/user/* >pvm@.service; "
                    "XDG_RUNTIME_DIR=/tmp systemd-analyze --user --man=no verify ./pvm@.service")
        assert "pvm" not in said, said
    tap.done()


if __name__ == "__main__":
    main()
