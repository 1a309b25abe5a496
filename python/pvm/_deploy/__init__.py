# SPDX-License-Identifier: BSD-3-Clause
"""Brings this package and the environment to hosts that lack them."""
