/* SPDX-License-Identifier: BSD-3-Clause */
/* Linux reports another path for a program whose file was deleted, replaced or moved. */
#include "pvmd/upgrade.h"

#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/hosts/bundle_file.h"
#include "pvmd/hosts/bundle_make.h"
#include "pvmd/hosts/deploy.h"
#include "pvmd/tasks/rank_libraries.h"
#include "system/self.h"

static struct bundle_originals originals;
static bool is_holding;

void upgrade_hold_files(const char *own_path)
{
    bundle_originals_open(&originals, own_path);
    is_holding = true;
}

static void move_to_cache(struct daemon *daemon)
{
    static char copy[PATH_MAX];
    struct strbuf problem = {0};
    if (bundle_file_store(&originals, copy, &problem)) {
        log_line(daemon->log, LOG_LEVEL_INFO, "%s was replaced; continuing with the copy %s",
                 daemon->own_path, copy);
        daemon->own_path = copy;
        bundle_cache_adopt(copy);
        rank_libraries_locate(copy);
        deploys_renew_bundle(daemon);
    } else {
        log_line(daemon->log, LOG_LEVEL_WARN,
                 "%s was replaced, and no copy can be kept (%s); new tasks may be refused until "
                 "this host is added again",
                 daemon->own_path, strbuf_text(&problem));
    }
    strbuf_fini(&problem);
}

void upgrade_check(struct daemon *daemon)
{
    char path[PATH_MAX];
    if (!is_holding || !self_program(path, sizeof(path)) || str_equal(path, daemon->own_path))
        return;
    is_holding = false;
    move_to_cache(daemon);
    bundle_originals_close(&originals);
}
