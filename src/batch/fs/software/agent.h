/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agent serves the user's software to the programs of one launch or run on a host. Its holder
 * is run/software/borrowed.h. When that lets go, it goes on until the last program has left.
 */
#ifndef FS_SOFTWARE_AGENT_H
#define FS_SOFTWARE_AGENT_H

/* For both, |words| is the offer. They return the exit status. */
int software_agent_main(char **words);
/* SOFTWARE_TRIAL_OPTION: the agent's first steps, as far as they need no other computer. */
int software_trial_main(char **words);
/* The same for a holder, which is told only what has hindered it. */
int software_check_main(char **words);

#endif
