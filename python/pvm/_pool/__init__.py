# SPDX-License-Identifier: BSD-3-Clause
"""The client's side of an executor: its queue, its rules and its thread."""
