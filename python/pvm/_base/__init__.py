# SPDX-License-Identifier: BSD-3-Clause
"""The session with the daemon, the start of Python processes, and shared memory."""
