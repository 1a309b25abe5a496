# SPDX-License-Identifier: BSD-3-Clause
# The entry point; the build itself is meson.build. `make help` lists the targets.
#
#   make demo                a virtual machine of four hosts draws a picture and survives a loss
#   make check               builds, and tests every behaviour (TESTS='system/*' chooses)
#   make check-quick         the tests that need under a minute
#   make check-changed       the tests that uncommitted changes can affect (SINCE=COMMIT for more)
#   make check-all           also long repetitions, sanitizers, other builds and systems
#                            (PARTS='tests asan' chooses, RESUME=1 keeps valid passes)
#   make field               real tools and Python packages, with PVM and without; in check-all too
#   make check-debian13      all of `make check` on a bare Debian 13; check-all has what differs
#   make generic             the product's tests with POSIX alone; check-all has what differs
#   make cross               compiles for macOS and the BSDs; check-all leaves out the Intel Mac
#   make install PREFIX=DIR  installs (DESTDIR= is honoured)
#   make agents PREFIX=DIR   adds to it what aarch64 hosts need (on aarch64: x86_64 hosts)
#
# OFFLINE=1 installs no packages. BUILD=DIR builds elsewhere, JOBS=N with N compilers at a time.
# MESON_OPTIONS=... goes to meson setup.
# With STRICT=1 a check fails on a skip that tests/skips.txt does not list.

# GNU make and BSD make both read this file. Both put the variables of their command line into the
# environment of a command.
BUILD ?= build
GUARD = case '$(BUILD)' in ''|*' '*) \
        echo 'make: BUILD must name one directory, without a blank' >&2; exit 2;; esac

# Root in a container may try everything: our own runs are isolated by their own PVM_TMP.
# What the user's own virtual machine is called is none of the tests' business.
RUN = $(GUARD); set -f; export PVM_ALLOW_ROOT=1 PYTHONDONTWRITEBYTECODE=1; \
      unset PVM_VMID PVM_TMP PVMSOCK PVMEPID MAKEFLAGS MFLAGS STRICT TESTS SINCE PARTS \
            RESUME; exec

DEPS = deps-build deps-demo deps-check deps-check-all deps-bench deps-fuzz deps-lint deps-format \
       deps-cross deps-field deps-agents
.PHONY: build demo check check-quick check-changed check-all check-ci check-sanitizers \
        check-debian13 bench install uninstall asan tsan generic musl clang fuzz cross night dist \
        agents field lint format clean help $(DEPS)

DEMO_TARGETS = pvmd.staged pvm.staged libpvm3.staged examples/picture
SETUP = $(RUN) tools/setup.sh $(BUILD) $(MESON_OPTIONS)
COMPILE = $(RUN) tools/compile.py $(BUILD)
CHECK = $(RUN) tools/check.py $(BUILD) \
        $$([ '$(STRICT)' != 1 ] || echo --skips tests/skips.txt) $(TESTS)
FIELD = $(RUN) tests/field/environment.py $(BUILD)
VARIANT = $(RUN) tools/variant.sh $(BUILD)

# Each target gets its packages before Meson looks for them, also under `make -j`.
build: deps-build
	@$(SETUP)
	@$(COMPILE)

demo: deps-demo
	@$(SETUP)
	@$(COMPILE) $(DEMO_TARGETS)
	@$(RUN) tools/demo.py $(BUILD)

check: deps-check
	@$(SETUP)
	@$(COMPILE)
	@$(CHECK)

check-quick: deps-check
	@$(SETUP)
	@$(COMPILE)
	@$(CHECK) --quick

check-changed: deps-check
	@$(SETUP)
	@$(COMPILE)
	@$(CHECK) --changed "$$(echo '$(SINCE)' | grep . || echo HEAD)"

check-all: deps-check-all
	@$(SETUP)
	@$(COMPILE)
	@case ' $(PARTS) ' in '  ' | *' field '*) $(FIELD);; esac
	@$(CHECK) --all $$([ '$(RESUME)' != 1 ] || echo --resume) \
	    $$(for part in $(PARTS); do echo --part=$$part; done)

field: deps-field
	@$(SETUP)
	@$(COMPILE)
	@$(FIELD)
	@$(CHECK) --all --part=field

check-ci:
	@$(RUN) .ci/run

# Two parts of check-all, for a job of their own.
check-sanitizers: deps-check
	@$(VARIANT) asan
	@$(VARIANT) tsan

check-debian13:
	@$(RUN) tools/debian.sh 13

bench: deps-bench
	@$(SETUP)
	@$(COMPILE)
	@$(RUN) bench/run $(BUILD)

install: deps-build
	@$(RUN) env "PREFIX=$${PREFIX-/usr/local}" tools/install.py $(BUILD) $(MESON_OPTIONS)

agents: deps-agents
	@$(RUN) env "PREFIX=$${PREFIX-/usr/local}" tools/install.py $(BUILD) --agents

uninstall:
	@$(RUN) tools/uninstall.py $(BUILD)

# All packages, built and tested in fresh roots (docs/dev/releasing.md).
dist:
	@$(RUN) tools/release.sh $(STEPS)

# Other builds of the same tree, each with the tests that mean something there.
asan: deps-check
	@$(VARIANT) asan --suite unit --suite sim --suite xport --suite system
tsan: deps-check
	@$(VARIANT) tsan
generic: deps-check
	@$(VARIANT) generic $$(printf ' --suite %s' generic anywhere unit xport kill abi conformance \
	    debian system python)
musl: deps-check-all
	@$(VARIANT) musl
clang: deps-fuzz
	@$(VARIANT) clang
fuzz: deps-fuzz
	@$(VARIANT) fuzz $(SECONDS)
cross: deps-cross
	@$(RUN) tools/cross.py $(BUILD)

# The largest sizes of the tests, then seeds and fuzzing for HOURS=8; resumes where it stopped.
night: deps-check-all deps-fuzz
	@$(SETUP)
	@$(COMPILE)
	@$(FIELD)
	@$(RUN) tools/night.sh $(BUILD) $(HOURS)

lint: deps-lint
	@$(SETUP)
	@$(COMPILE)
	@$(CHECK) --suite lint --all

format: deps-format
	@$(RUN) tools/format.sh

# Only what a build or a check has made.
clean:
	@$(GUARD); rm -rf build-release build-debian1[23]; for folder in $(BUILD) build-*; do \
	    [ ! -d "$$folder/meson-private" ] || { echo "removing $$folder"; rm -rf "$$folder"; }; done

$(DEPS):
	@$(RUN) tools/deps.sh $(@:deps-%=%)

help:
	@sed -n '3,19s/^# *//p' Makefile
	@echo "more: build check-ci check-sanitizers bench dist uninstall asan tsan musl clang fuzz"
	@echo "      night lint format clean"
