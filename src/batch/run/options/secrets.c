/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the line of each host again, for the options of its login. */
#include "run/options/secrets.h"

#include "base/each.h"
#include "hostfile/hostfile.h"
#include "os/ignore.h"
#include "os/ssh_identities.h"
#include "settings/settings.h"

static void remember_keys_of(const struct host_spec *spec, struct strbuf *error)
{
    const struct starter_target target = {.address = spec->address ? spec->address : spec->name,
                                          .login = spec->login,
                                          .port = spec->port,
                                          .via = spec->via,
                                          .options = spec->ssh};
    if (host_spec_starter(spec) == HOST_STARTER_SSH)
        ssh_identities_remember(&target, settings_text(SETTING_PVM_RSH), nullptr, error);
    need_memory(!error->failed);
}

/* The daemon does not log in to a host with &, and seeks a relative key in its own directory. */
static bool may_escape_daemon(const struct host_spec *spec)
{
    const char *rsh = settings_text(SETTING_PVM_RSH);
    return spec->deferred || spec->ssh || (rsh && strchr(rsh, ' '));
}

static void remember_keys(const struct strbuf *lines, bool wants_all, struct strbuf *error)
{
    struct hostfile_cursor cursor = {.rest = strbuf_text(lines)};
    for (int found; (found = hostfile_next(&cursor)) != 0;) {
        need_memory(found > 0);
        ARRAY_EACH(spec, cursor.line.specs, cursor.line.count)
            if (*spec->name != '*' && (wants_all || may_escape_daemon(spec)))
                remember_keys_of(spec, error);
    }
    hostfile_cursor_fini(&cursor);
}

void secrets_prepare(const struct options *options, bool may_copy, struct strbuf *error)
{
    struct strbuf patterns = {0};
    const char *problem = may_copy ? ignore_read(&patterns, ".") : nullptr;
    if (problem)
        text_fail(error, IGNORE_UNREADABLE "%s", problem);
    strbuf_fini(&patterns);
    const struct host_list *list = &options->host_list;
    const bool wants_all = options->is_dry ||
                           options->basefiles.length + options->transfers.length > 0;
    if (!wants_all && !may_copy)
        return;
    remember_keys(&list->text, wants_all, error);
    ARRAY_EACH(host, list->hosts, list->count)
        if (host->kind == LISTED_NAMED && !host->is_of_file)
            remember_keys(&host->line, wants_all, error);
}
