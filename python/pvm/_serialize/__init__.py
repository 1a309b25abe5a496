# SPDX-License-Identifier: BSD-3-Clause
"""Sends the user's functions, classes, globals and modules to the workers."""
