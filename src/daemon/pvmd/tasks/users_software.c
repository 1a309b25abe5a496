/* SPDX-License-Identifier: BSD-3-Clause */
/* A trial of pvm-fs tells what the host will mount. All tasks of a launch share one trial. */
#include "pvmd/tasks/users_software.h"

#include "base/folder_service.h"
#include "base/hash.h"
#include "os/software_files.h"
#include "pvmd/hosts/bundle_make.h"
#include "settings/settings.h"
#include "system/capture.h"

#include <limits.h>
#include <pthread.h>
#include <stdlib.h>

enum { TRIALS_KEPT = 16, TRIAL_LIMIT_S = 60 };

static char program[PATH_MAX];

void users_software_locate(const char *own_path)
{
    bundle_beside(own_path, FS_PROGRAM, program);
}

static enum software_use run_trial(const char *offer)
{
    struct strbuf output = {};
    char *const argv[] = {program, SOFTWARE_TRIAL_OPTION, (char *)offer, nullptr};
    struct capture capture = {
        .argv = argv, .is_detached = true, .output = &output, .limit_s = TRIAL_LIMIT_S};
    const long use = capture_run(&capture) == 0 ? strtol(strbuf_text(&output), nullptr, 10) : 0;
    strbuf_fini(&output);
    return (enum software_use)use;
}

/* An offer names the task that has made it, and so differs from launch to launch. */
static enum software_use use_of(const char *offer)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct {
        uint64_t key;
        enum software_use use;
    } trials[TRIALS_KEPT];
    const uint64_t key = hash_text(HASH_BEGIN, offer);
    pthread_mutex_lock(&lock);
    auto trial = &trials[key % TRIALS_KEPT];
    if (trial->key != key)
        trial->use = run_trial(offer);
    trial->key = key;
    const enum software_use use = trial->use;
    pthread_mutex_unlock(&lock);
    return use;
}

/* A bare name stands for her command on a host that may have its own in PATH. */
static const char *find_covered(const struct software_offer *offer, enum software_use use,
                                const char *file)
{
    if (*file == '/')
        return software_find_root(offer, use, file) ? file : nullptr;
    return strchr(file, '/') ? nullptr : software_find_command(offer, use, file);
}

bool users_software_find(const char *address, const char *file, bool is_for_node, char *path,
                         size_t size_bytes)
{
    struct folder_address parsed;
    struct software_offer offer;
    const char *text = folder_address_parse(&parsed, address) ? parsed.software : "";
    software_offer_parse(&offer, text);
    const char *found = software_find_shipped(&offer, file);
    if (found && found != file && strchr(file, '/'))
        found = nullptr;
    if (!found && !is_for_node && find_covered(&offer, SOFTWARE_USES_SYSTEM, file) &&
        software_may_be_taken(&offer, settings_text(SETTING_PVM_HOST_SOFTWARE)))
        found = find_covered(&offer, use_of(text), file);
    const bool is_found = found && str_copy(path, size_bytes, found) == 0;
    software_offer_fini(&offer);
    folder_address_fini(&parsed);
    return is_found;
}
