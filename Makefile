# SPDX-License-Identifier: BSD-3-Clause
# The entry point; the build itself is meson.build. `make help` lists the targets.
#
#   make demo                a virtual machine of four hosts draws a picture and survives a loss
#   make check               builds, and tests every behaviour (TESTS='system/*' chooses)
#   make check-quick         the tests that need under a minute
#   make check-all           also long repetitions, sanitizers, other builds and systems
#   make install PREFIX=DIR  installs (DESTDIR= is honoured)
#
# OFFLINE=1 installs no packages. BUILD=DIR builds elsewhere, JOBS=N with N compilers at a time.
# MESON_OPTIONS=... goes to meson setup.
# With STRICT=1 a check fails on a skip that tests/skips.txt does not list.

PREFIX ?= /usr/local
BUILD ?= build
MESON_OPTIONS ?=
JOBS ?=
ifneq ($(words $(BUILD)),1)
$(error BUILD must name one folder, without a blank)
endif

# Root in a container may try everything: our own runs are isolated by their own PVM_TMP.
export PVM_ALLOW_ROOT = 1
export PYTHONDONTWRITEBYTECODE = 1
# What the user's own virtual machine is called is none of the tests' business.
unexport PVM_VMID PVM_TMP PVMSOCK PVMEPID MAKEFLAGS MFLAGS STRICT TESTS

.PHONY: build demo check check-quick check-all check-ci check-sanitizers check-debian13 bench \
        install uninstall asan tsan generic musl clang fuzz night dist lint format clean help

DEMO_TARGETS = src/pvmd/pvmd src/console/pvm examples/picture
SETUP = tools/setup.sh $(BUILD) $(MESON_OPTIONS)
COMPILE = JOBS=$(JOBS) tools/compile.py $(BUILD)
CHECK = tools/check.py $(BUILD) $(if $(filter 1,$(STRICT)),--skips tests/skips.txt) \
        $(foreach test,$(TESTS),'$(test)')
VARIANT = JOBS=$(JOBS) tools/variant.sh $(BUILD)

# Each target gets its packages before Meson looks for them, also under `make -j`.
define build_tree
@$(SETUP)
@$(COMPILE)
endef

build: deps-build
	$(build_tree)

demo: deps-demo
	@$(SETUP)
	@$(COMPILE) $(DEMO_TARGETS)
	@tools/demo.py $(BUILD)

check: deps-check
	$(build_tree)
	@$(CHECK)

check-quick: deps-check
	$(build_tree)
	@$(CHECK) --quick

check-all: deps-check-all
	$(build_tree)
	@$(CHECK) --all

check-ci:
	@.ci/run

# Two parts of check-all, for a job of their own.
check-sanitizers: deps-check
	@$(VARIANT) asan
	@$(VARIANT) tsan
check-debian13:
	@tools/debian.sh 13

bench: deps-bench
	$(build_tree)
	@bench/run $(BUILD)

install: export PREFIX := $(PREFIX)
install: deps-build
	@tools/install.py $(BUILD) $(MESON_OPTIONS)

uninstall:
	@tools/uninstall.py $(BUILD)

# All packages, built and tested in fresh roots (docs/releasing.md).
dist:
	@tools/release.sh $(STEPS)

# Other builds of the same tree, each with the tests that mean something there.
asan: deps-check
	@$(VARIANT) asan --suite system
tsan generic: deps-check
	@$(VARIANT) $@
musl: deps-check-all
	@$(VARIANT) musl
clang: deps-fuzz
	@$(VARIANT) clang
fuzz: deps-fuzz
	@$(VARIANT) fuzz $(SECONDS)

# As long as there is time: more seeds, more fuzzing. HOURS=8 by default; resumes where it stopped.
night: deps-fuzz
	$(build_tree)
	@tools/night.sh $(BUILD) $(HOURS)

lint: deps-lint
	$(build_tree)
	@$(CHECK) --suite lint

format: deps-format
	@tools/format.sh

# Only what a build or a check has made.
clean:
	rm -rf $(patsubst %/meson-private,%,$(wildcard $(BUILD)/meson-private build-*/meson-private)) \
	    $(wildcard build-release build-debian1[23])

deps-%:
	@tools/deps.sh $*

help:
	@sed -n '3,12s/^# *//p' Makefile
	@echo "more: build check-ci check-sanitizers check-debian13 bench dist uninstall asan tsan generic"
	@echo "      musl clang fuzz night lint format clean"
