# SPDX-License-Identifier: BSD-3-Clause
# Each job is a make target, which installs what it needs. The containers are Debian 12, which has
# the original PVM; they are privileged because tests make network namespaces. No system here
# has GCC 16 or clang 22 by default, so each job fetches its compiler first.
---
name: check

"on":
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

env: # in a container the checkout belongs to another user
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: "*"

jobs:
  check:
    runs-on: ubuntu-latest
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged --shm-size=2g
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/toolchain.sh /opt/toolchain all && ln -s /opt/toolchain/bin/* /usr/local/bin
      - run: make check-ci

  sanitizers:
    runs-on: ubuntu-latest
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged --shm-size=2g
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/toolchain.sh /opt/toolchain && ln -s /opt/toolchain/bin/* /usr/local/bin
      - run: make check-sanitizers

  debian13:
    name: Debian 13
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: sudo make check-debian13

  macos:
    name: macOS
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v4
      - run: brew install llvm meson ninja pkgconf libuv openssl@3 xxhash libmicrohttpd
      - run: python3 -m pip install --user --break-system-packages pytest
      - run: CC=$(brew --prefix llvm)/bin/clang .ci/elsewhere

  freebsd:
    name: FreeBSD
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: vmactions/freebsd-vm@v1
        with:
          copyback: false
          prepare: >-
            pkg install -y llvm22 meson ninja pkgconf python3 devel/py-pytest
            libuv libedit xxhash libmicrohttpd
          run: env CC=clang22 .ci/elsewhere
