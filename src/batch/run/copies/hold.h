/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The service as the Python package of release 4.2.0 calls it, with one socket as standard input
 * and output:
 *
 *     pvm-run --hold -S HOST,HOST,...
 *
 * It writes the table of base/owner.h and shuts its output; without a table it has failed. At the
 * end of its input the files come back. The status is 0 if all have come.
 */
#ifndef RUN_COPIES_HOLD_H
#define RUN_COPIES_HOLD_H

#define HOLD_OPTION "--hold"

int hold_main(char *hosts);

#endif
