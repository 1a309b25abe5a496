# SPDX-License-Identifier: BSD-3-Clause
"""Named jobs, which outlive their client: their store and their leader."""
