/* SPDX-License-Identifier: BSD-3-Clause */
/* The topic "teams" of pvm_inquire(3). */
#ifndef CORE_TEAMS_REPORT_H
#define CORE_TEAMS_REPORT_H

#include "base/str.h"
#include "core/teams/table.h"

/* Appends a record for each team. */
void teams_report(const struct teams *teams, uint64_t now_ns, struct strbuf *report);
/* The member without which a call of the team by the member |seat| cannot end, or 0. */
uint32_t team_awaited(const struct team *team, uint32_t seat);

#endif
