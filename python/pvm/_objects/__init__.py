# SPDX-License-Identifier: BSD-3-Clause
"""Keeps large objects, and brings them to the hosts whose calls need them."""
