/* SPDX-License-Identifier: BSD-3-Clause */
/* The offer of the user's software to the hosts of a run (base/software.h). */
#ifndef RUN_PLAN_RUN_SOFTWARE_H
#define RUN_PLAN_RUN_SOFTWARE_H

#include "run/options/options.h"

/* Sets |error| if the hosts cannot get what --software or --ship asks for. */
void run_software_check(const struct options *options, const struct strbuf *runs,
                        struct strbuf *error);
/* Returns the offer for a worker, which may be empty. The caller does not free it. |runs| is as
 * in struct software_plan. */
struct strbuf run_software_offer(const struct options *options, const struct strbuf *runs,
                                 bool is_same_computer);

#endif
