#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Builds the conda package. It needs micromamba, and fetches its tools from conda-forge.
set -eu
# shellcheck source=packaging/form.sh
. "$(dirname "$0")/../form.sh"

unpack "$source_archive" source
micromamba create -qy -p "$work/tools" --override-channels -c conda-forge rattler-build
micromamba run -p "$work/tools" rattler-build build --recipe source/packaging/conda/recipe.yaml \
    --channel conda-forge --output-dir output --no-build-id --log-style plain
install -m 644 output/linux-*/pvm-*.conda "$dist"
rm -rf "$work" # it holds a second copy of the source
