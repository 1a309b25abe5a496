/* SPDX-License-Identifier: BSD-3-Clause */
/* The tool interface, MPI_T. */
#ifndef CALLS_TOOL_H
#define CALLS_TOOL_H

/* Is the whole of a call about a variable, of which there are none. Returns |class|, unless the
 * interface is not initialised. */
int tool_fail(int class);

#endif
