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

static void remember_keys(const struct host_list *list, struct strbuf *error)
{
    char problem[HOSTFILE_ERROR_BYTES];
    struct host_line line;
    ARRAY_EACH(host, list->hosts, list->count) {
        if (host->kind != LISTED_NAMED ||
            host_line_parse(strbuf_text(&host->line), &line, problem, sizeof(problem)) < 0)
            continue;
        ARRAY_EACH(spec, line.specs, line.count)
            remember_keys_of(spec, error);
        host_line_fini(&line);
    }
}

void secrets_prepare(const struct options *options, bool may_copy, struct strbuf *error)
{
    struct strbuf patterns = {0};
    const char *problem = may_copy ? ignore_read(&patterns, ".") : nullptr;
    if (problem)
        text_fail(error, IGNORE_UNREADABLE "%s", problem);
    strbuf_fini(&patterns);
    if (options->is_dry || options->basefiles.length + options->transfers.length > 0)
        remember_keys(&options->host_list, error);
}
