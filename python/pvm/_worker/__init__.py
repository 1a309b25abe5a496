# SPDX-License-Identifier: BSD-3-Clause
"""The parts of a worker: its resources, its surroundings, and the running of calls."""
