/* SPDX-License-Identifier: BSD-3-Clause */
/* The process `pvmd -carry`, which a login runs. It reads the greeting (carry/record.h), finds the
 * daemon with that key among those of its user, and passes it the login's input and output. Then it
 * only waits until the daemon has closed them, because the login ends with its command. */
#ifndef PVMD_CARRY_HANDOVER_H
#define PVMD_CARRY_HANDOVER_H

/* Returns the exit status. */
int handover_main(void);

#endif
