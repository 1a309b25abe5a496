# SPDX-License-Identifier: BSD-3-Clause
"""Pickles, digests, failures and the messages that the parts of the package exchange."""
