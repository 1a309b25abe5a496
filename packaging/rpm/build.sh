#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Builds the RPM package.
set -eu
# shellcheck source=packaging/form.sh
. "$(dirname "$0")/../form.sh"

rpmbuild -bb --define "_topdir $work" --define "_sourcedir $dist" --define '_buildhost localhost' \
    --define 'use_source_date_epoch_as_buildtime 1' --define 'clamp_mtime_to_source_date_epoch 1' \
    "$here/pvm.spec"
cp RPMS/*/*.rpm "$dist"
