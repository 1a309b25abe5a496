/* SPDX-License-Identifier: BSD-3-Clause */
/* Describes teams, and the seats for which they wait. */
#include "core/teams/report.h"

#include "base/report.h"

enum { NAMED_MAX = 8 };

static const char *state_of(const struct team *team)
{
    switch (team->info.state) {
    case TEAM_WHOLE:
        return "whole";
    case TEAM_CLOSED:
        return "closed";
    case TEAM_FAILED:
        return "failed";
    default:
        return team->seats[0].former ? "recovering" : "forming";
    }
}

static void describe_seat(const struct teams *teams, const struct wire_team_seat *seat,
                          struct strbuf *text)
{
    const struct host *host = host_by_number(teams->hosts,
                                             seat->tid ? tid_host_number(seat->tid) : seat->host);
    const char *name = host ? host->info.name : "a lost host";
    if (seat->tid)
        strbuf_addf(text, "%st%x on %s", seat->is_new ? "its replacement " : "", seat->tid, name);
    else if (seat->spawner)
        strbuf_addf(text, "its replacement starts on %s", name);
    else
        strbuf_addf(text, "vacant");
}

static void report_missing(const struct teams *teams, const struct team *team,
                           struct strbuf *report)
{
    struct strbuf seats = {0}, words = {0};
    uint32_t count = 0;
    for (uint32_t i = 0; i < team->info.size; i++) {
        if (team->seats[i].has_arrived)
            continue;
        strbuf_addf(&seats, "%s%u", count ? " " : "", i);
        if (count++ >= NAMED_MAX)
            continue;
        strbuf_addf(&words, "%smember %u (", count > 1 ? ", " : "", i);
        describe_seat(teams, &team->seats[i], &words);
        strbuf_addf(&words, ")");
    }
    if (count > NAMED_MAX)
        strbuf_addf(&words, " and %u more", count - NAMED_MAX);
    report_and_free(report, "missing", &seats);
    report_and_free(report, "waits_for", &words);
}

/* While the team gathers, all wait for the missing members. Else they wait for seat 0's verdict. */
uint32_t team_awaited(const struct team *team, uint32_t seat)
{
    if (team->info.state != TEAM_GATHERING)
        return seat > 0 && !team_is_over(&team->info) ? team->seats[0].tid : 0;
    for (uint32_t i = 0; team->seats[seat].has_arrived && i < team->info.size; i++) {
        if (team->seats[i].tid && !team->seats[i].has_arrived)
            return team->seats[i].tid;
    }
    return 0;
}

void teams_report(const struct teams *teams, uint64_t now_ns, struct strbuf *report)
{
    LIST_EACH_ENTRY(const struct team, team, &teams->all, link) {
        struct strbuf members = {0};
        for (uint32_t i = 0; i < team->info.size; i++)
            strbuf_addf(&members, "%st%x", i ? " " : "", team->seats[i].tid);
        report_text(report, "team", team->name);
        report_number(report, "size", team->info.size);
        report_text(report, "state", state_of(team));
        report_number(report, "version", team->info.version);
        if (team->committed_ns)
            report_us(report, "committed", (now_ns - team->committed_ns) / 1000);
        if (team->stored_ns)
            report_us(report, "stored", (now_ns - team->stored_ns) / 1000);
        report_number(report, "recoveries", team->info.recoveries);
        report_text(report, "reason", team->reason);
        report_and_free(report, "members", &members);
        if (team->info.state == TEAM_GATHERING)
            report_missing(teams, team, report);
        report_end(report);
    }
}
