/* SPDX-License-Identifier: BSD-3-Clause */
/* Repeats each look-up of the evidence on this computer, and compares the outcomes. */
#include "run/verdict/judge.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/clock.h"
#include "os/file_digest.h"
#include "os/ignore.h"
#include "os/program_files.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"
#include "run/verdict/briefing.h"
#include "run/verdict/hints.h"
#include "run/verdict/ownership.h"
#include "run/verdict/packages.h"
#include "run/verdict/plugins.h"
#include "run/verdict/sentences.h"
#include "system/clock.h"
#include "system/file.h"

#include <string.h>
#include <unistd.h>

constexpr size_t MESSAGES_MAX = 3;

struct judge {
    struct brief brief;
    struct strbuf brief_bytes;
    bool is_away;
    struct strbuf ignored; /* the patterns of .pvmignore */
    struct strbuf sites;   /* word list: where her Python finds packages */
    bool knows_sites;
    struct map digests;      /* the stamp of a file -> struct digest */
    struct map environments; /* for ownership_find_environment(), during one call */
    struct map shared;       /* the set of the directories outside that a host shares with her */
    struct hints hints;
};

/* A fact, and what this computer has at its path. */
struct trial {
    struct judge *judge;
    const struct fact *fact;
    const char *host;
    const char *name; /* below her directory, or nullptr */
    bool exists;
    struct stat status;
    uint64_t used_us;            /* since 1970 */
    char detail[PATH_BYTES];     /* of the fault */
    const struct fact *software; /* as in struct accusation, like the next */
    bool is_of_environment;
};

struct judge *judge_open(const struct judge_plan *plan)
{
    struct judge *judge = allocate(1, sizeof(*judge));
    briefing_make(&judge->brief, plan);
    brief_write(&judge->brief, &judge->brief_bytes);
    ignore_read(&judge->ignored, plan->directory);
    return judge;
}

struct judge *judge_open_away(struct rd brief, bool is_at_home)
{
    struct judge *judge = allocate(1, sizeof(*judge));
    judge->is_away = !is_at_home;
    text_add_rest(&judge->brief_bytes, brief);
    if (!brief_read(&judge->brief, brief)) {
        judge_close(judge);
        return nullptr;
    }
    if (is_at_home)
        ignore_read(&judge->ignored, judge->brief.directory.text);
    return judge;
}

void judge_close(struct judge *judge)
{
    if (!judge)
        return;
    brief_fini(&judge->brief);
    strbuf_fini(&judge->brief_bytes);
    strbuf_fini(&judge->ignored);
    strbuf_fini(&judge->sites);
    map_free_values(&judge->digests);
    map_fini(&judge->shared);
    hints_fini(&judge->hints);
    mem_free(judge);
}

bool judge_list_again(struct judge *judge)
{
    const uint64_t before = hash_bytes(HASH_BEGIN, judge->brief_bytes.text,
                                       judge->brief_bytes.length);
    briefing_list_entries(&judge->brief);
    text_cut(&judge->brief_bytes, 0);
    brief_write(&judge->brief, &judge->brief_bytes);
    return before != hash_bytes(HASH_BEGIN, judge->brief_bytes.text, judge->brief_bytes.length);
}

const struct strbuf *judge_brief(const struct judge *judge)
{
    return &judge->brief_bytes;
}

void findings_fini(struct findings *findings)
{
    strbuf_fini(&findings->messages);
    strbuf_fini(&findings->hints);
    strbuf_fini(&findings->deferred);
    *findings = (struct findings){0};
}

/* ---- whose a file is ---- */

/* Returns why a copy leaves out |name| or a directory above it, and writes that |entry|. */
static enum ignore_reason find_left_out(const struct judge *judge, const char *name,
                                        char entry[PATH_BYTES])
{
    char path[PATH_BYTES];
    struct stat status;
    for (const char *end = name; *end;) {
        end += 1 + strcspn(end + 1, "/");
        path_format(entry, "%.*s", (int)(end - name), name);
        path_format(path, "%s/%s", judge->brief.directory.text, entry);
        const bool is_directory = *end || (stat(path, &status) == 0 && S_ISDIR(status.st_mode));
        const enum ignore_reason reason = ignore_reason(&judge->ignored, path, entry, is_directory);
        if (reason != IGNORE_NOT)
            return reason;
    }
    return IGNORE_NOT;
}

/* The programs of her active venv must exist on a host; its packages are compared by version. */
static bool is_program_of_venv(const struct judge *judge, const char *path)
{
    const char *name = path_below(path, strbuf_text(&judge->brief.venv));
    return name && str_has_prefix(name, "bin/");
}

static bool is_in_environment(struct judge *judge, const char *path)
{
    char top[PATH_BYTES];
    return ownership_find_environment(&judge->environments, path, top) != ENVIRONMENT_NONE;
}

/* For a file outside the copy, which exists here. */
static bool is_hers(struct judge *judge, const char *path, const struct stat *status)
{
    char top[PATH_BYTES];
    const char *name = path_below(path, judge->brief.directory.text);
    const char *in_home = path_below(path, strbuf_text(&judge->brief.home));
    if (!brief_has_in_project(&judge->brief, path) &&
        (in_home ? ownership_in_home(in_home, S_ISDIR(status->st_mode)) == HOME_HOSTS
                 : ownership_is_systems(path, status)))
        return false;
    if (name && find_left_out(judge, name, top) == IGNORE_BY_PATTERN)
        return false;
    return !is_in_environment(judge, path);
}

/* ---- misses ---- */

/* The order of a miss and of a file that this run has made is the business of other rules, unless
 * the program has gone on without that file. */
static bool was_there(const struct trial *trial, const char *path, const struct stat *status)
{
    const struct brief *brief = &trial->judge->brief;
    const unsigned flags = trial->fact->flags;
    const bool has_order = brief->work == WORK_TASKS || brief->work == WORK_RANKS;
    const uint64_t born_us = file_birth_us(path, status);
    if (born_us < brief->began_us)
        return true;
    return born_us < trial->used_us && !(flags & FACT_WAS_MADE) &&
           !(flags & FACT_IS_INSIDE && has_order);
}

static enum fault fault_of_left_out(enum ignore_reason reason, bool is_program_of_active_venv)
{
    if (reason == IGNORE_AS_VERSION_CONTROL)
        return FAULT_LEFT_OUT;
    if (reason == IGNORE_AS_SECRET)
        return FAULT_LEFT_OUT_SECRET;
    return reason == IGNORE_AS_ENVIRONMENT && is_program_of_active_venv ? FAULT_LEFT_OUT_VENV
                                                                        : FAULT_NONE;
}

static enum fault judge_miss_inside(struct trial *trial)
{
    const struct fact *fact = trial->fact;
    const enum ignore_reason reason = find_left_out(trial->judge, trial->name, trial->detail);
    if (!trial->exists)
        return fact->flags & FACT_IN_OWN_PROJECT && !reason ? FAULT_ONLY_ON_HOST : FAULT_NONE;
    if (!was_there(trial, fact->path, &trial->status))
        return FAULT_NONE;
    if (reason)
        return fault_of_left_out(reason, trial->is_of_environment);
    if (fact->flags & FACT_IS_SERVED)
        return FAULT_NONE;
    if (fact->flags & FACT_IS_BARE)
        return FAULT_NOT_COPIED;
    return file_birth_us(fact->path, &trial->status) < trial->judge->brief.began_us
               ? FAULT_CANNOT_BE_COPIED
               : FAULT_NEWER_THAN_COPY;
}

static enum fault judge_miss(struct trial *trial)
{
    const struct fact *fact = trial->fact;
    const bool is_directory = trial->exists && S_ISDIR(trial->status.st_mode);
    trial->is_of_environment = is_program_of_venv(trial->judge, fact->path);
    if (is_directory && fact->flags & FACT_WAS_MADE)
        return FAULT_NONE;
    if (fact->flags & FACT_IS_INSIDE)
        return judge_miss_inside(trial);
    if (!trial->exists || !was_there(trial, fact->path, &trial->status))
        return FAULT_NONE;
    if (trial->is_of_environment)
        return FAULT_MISSING_VENV;
    if (!is_hers(trial->judge, fact->path, &trial->status))
        return FAULT_NONE;
    if (fact->flags & FACT_IS_BESIDE_PROGRAM)
        return FAULT_MISSING_BESIDE_PROGRAM;
    if (is_directory && fact->flags & FACT_IS_FOR_OUTPUT)
        return FAULT_MISSING_FOR_OUTPUT;
    return ignore_is_secret(fact->path, is_directory) ? FAULT_MISSING_SECRET : FAULT_MISSING;
}

/* ---- contents ---- */

/* Each host reports the same files, so their digests are kept. */
static struct digest digest_here(struct trial *trial)
{
    const struct stat *status = &trial->status;
    const uint64_t stamp = path_key(trial->fact->path) ^ (uint64_t)timespec_ns(status->st_ctim) ^
                           (uint64_t)timespec_ns(status->st_mtim) << 1;
    struct digest *digest = entry_make(&trial->judge->digests, stamp, sizeof(*digest));
    if (!digest_is_known(*digest))
        *digest = file_digest(trial->fact->path, status);
    return *digest;
}

/* A host may have its own login to a service. */
static enum fault judge_contents(struct trial *trial)
{
    const struct fact *fact = trial->fact;
    if (!trial->exists || !is_hers(trial->judge, fact->path, &trial->status) ||
        ignore_is_secret(fact->path, false))
        return FAULT_NONE;
    const bool is_newer = (uint64_t)timespec_ns(trial->status.st_ctim) / NS_PER_US >
                          MAX_OF(trial->used_us, trial->judge->brief.began_us);
    const enum fault difference = is_newer ? FAULT_CHANGED_SINCE : FAULT_DIFFERS;
    if (!S_ISREG(trial->status.st_mode) || (uint64_t)trial->status.st_size != fact->size_bytes)
        return difference;
    if (fact->kind == FACT_LOOK)
        return FAULT_NONE;
    if (!digest_is_known(fact->digest))
        return FAULT_UNCOMPARED;
    return digest_equal(digest_here(trial), fact->digest) ? FAULT_NONE : difference;
}

/* ---- listings ---- */

struct comparison {
    struct trial *trial;
    struct map theirs; /* the path_key() of each name */
};

static bool counts_in_listing(struct trial *trial, const char *path, const char *name)
{
    char entry[PATH_BYTES];
    const char *inside = path_below(path, trial->judge->brief.directory.text);
    if (*name == '.' || str_equal(name, IGNORE_PYTHON_CACHE))
        return false;
    return !inside || find_left_out(trial->judge, inside, entry) == IGNORE_NOT;
}

static void find_lacking(void *context, const char *path, const char *name,
                         const struct stat *status)
{
    const struct comparison *comparison = context;
    struct trial *trial = comparison->trial;
    const unsigned flags = trial->fact->flags;
    const bool may_be_result = flags & FACT_IS_BARE && !(flags & FACT_IS_WITHHELD);
    if (!*trial->detail && !map_get_flags(&comparison->theirs, path_key(name)) &&
        counts_in_listing(trial, path, name) &&
        file_birth_us(path, status) <
            (may_be_result ? trial->judge->brief.began_us : trial->used_us) &&
        (flags & FACT_IS_INSIDE || is_hers(trial->judge, path, status)))
        str_copy(trial->detail, sizeof(trial->detail), name);
}

static enum fault judge_listing(struct trial *trial)
{
    const struct fact *fact = trial->fact;
    const bool is_inside = fact->flags & FACT_IS_INSIDE;
    struct comparison comparison = {.trial = trial};
    char name[PATH_BYTES], path[PATH_BYTES], surplus[PATH_BYTES] = "";
    struct stat status;
    if (!trial->exists || !(is_inside || is_hers(trial->judge, fact->path, &trial->status)))
        return FAULT_NONE;
    for (const char *at = fact->detail; *at == '/'; at += 1 + strcspn(at + 1, "/")) {
        set_add(&comparison.theirs,
                path_key(path_format(name, "%.*s", (int)strcspn(at + 1, "/"), at + 1)));
        if (!(fact->flags & FACT_IS_BARE) && !*surplus &&
            lstat(path_format(path, "%s/%s", fact->path, name), &status) < 0 &&
            counts_in_listing(trial, path, name))
            str_copy(surplus, sizeof(surplus), name);
    }
    file_each(fact->path, find_lacking, &comparison);
    map_fini(&comparison.theirs);
    if (*trial->detail)
        return is_inside ? FAULT_LISTING_NOT_COPIED : FAULT_LISTING_LACKS;
    str_copy(trial->detail, sizeof(trial->detail), surplus);
    return *surplus ? FAULT_LISTING_HAS : FAULT_NONE;
}

/* ---- results ---- */

/* For a |directory| in /tmp. Work on this computer may have made a new one for itself, but no host
 * chooses the name of one that mkdtemp(3) has made here. */
static bool is_scratch(const struct judge *judge, const char *directory, const struct stat *status)
{
    const bool is_private = (status->st_mode & (S_IRWXG | S_IRWXO)) == 0;
    return status->st_uid != geteuid() || ownership_is_tools(directory) ||
           (!is_private && file_birth_us(directory, status) > judge->brief.began_us);
}

/* It has reached her if a disk is shared after all. Others may have appended to it since. */
static enum fault judge_write(struct trial *trial)
{
    const struct fact *fact = trial->fact;
    struct judge *judge = trial->judge;
    struct stat base;
    if (stat(fact->detail, &base) < 0 || !S_ISDIR(base.st_mode) || access(fact->detail, W_OK) < 0)
        return FAULT_NONE;
    if (fact->flags & FACT_IS_TEMPORARY && is_scratch(judge, fact->detail, &base))
        return FAULT_NONE;
    if (base.st_uid == 0 && geteuid() != 0)
        base.st_uid = geteuid(); /* as /data, in which all may write */
    const bool goes_by_path = trial->exists || ownership_temporary_root(fact->detail);
    if (!is_hers(judge, goes_by_path ? fact->path : fact->detail,
                 trial->exists ? &trial->status : &base))
        return FAULT_NONE;
    const bool has_arrived = trial->exists &&
                             (fact->size_bytes == 0
                                  ? trial->status.st_size == 0
                                  : file_begins_with(fact->path, fact->size_bytes, fact->digest)) &&
                             ((uint64_t)trial->status.st_size == fact->size_bytes ||
                              (uint64_t)timespec_ns(trial->status.st_ctim) / NS_PER_US >
                                  judge->brief.began_us);
    return has_arrived ? FAULT_NONE : FAULT_WRITTEN;
}

static enum fault judge_removal(struct trial *trial)
{
    const char *path = trial->fact->path;
    return trial->exists && is_hers(trial->judge, path, &trial->status) &&
                   was_there(trial, path, &trial->status)
               ? FAULT_REMOVED
               : FAULT_NONE;
}

/* ---- packages ---- */

/* An environment that the command has chosen is compared only with hers at that place. */
static enum fault judge_package(struct trial *trial)
{
    struct judge *judge = trial->judge;
    const struct fact *fact = trial->fact;
    const size_t length = strcspn(fact->detail, " ");
    char module[PACKAGE_WORD_BYTES];
    str_format(module, sizeof(module), "%.*s", (int)length, fact->detail);
    if (fact->flags & FACT_IS_APART) {
        packages_find_version(fact->path, module, trial->detail);
    } else {
        if (!judge->knows_sites && judge->brief.python.length > 0)
            packages_list_sites(judge->brief.python.text, &judge->sites);
        judge->knows_sites = true;
        WORDS_EACH(site, &judge->sites) {
            if (packages_find_version(site, module, trial->detail)) {
                trial->is_of_environment = is_in_environment(judge, site);
                break;
            }
        }
    }
    return *trial->detail && fact->detail[length] &&
                   !packages_agree(trial->detail, fact->detail + length + 1)
               ? FAULT_PACKAGE
               : FAULT_NONE;
}

/* ---- plug-ins ---- */

/* An installed program that the host has itself may have other installed plug-ins there. The
 * detail becomes the path of her file. A missing directory of her own is judged as any miss. */
static enum fault judge_plugin(struct trial *trial)
{
    struct judge *judge = trial->judge;
    const struct brief *brief = &judge->brief;
    const struct fact *fact = trial->fact;
    const char *path = trial->detail;
    const enum library_kind kind = plugins_find(fact, trial->detail);
    if ((kind != LIBRARY_PLUGIN && kind != LIBRARY_LISTED) || stat(path, &trial->status) < 0 ||
        file_birth_us(path, &trial->status) > brief->began_us)
        return FAULT_NONE;
    const char *inside = path_below(path, brief->directory.text);
    if (per_host_matches(&brief->per_host, path) ||
        (inside && per_host_matches(&brief->per_host, inside)))
        return FAULT_NONE;
    if (is_hers(judge, path, &trial->status))
        return kind == LIBRARY_LISTED ? FAULT_NONE : FAULT_OWN_PLUGIN;
    const bool is_sent = fact->flags & FACT_IS_SENT ||
                         program_files_belong_to_user(fact->path, strbuf_text(&brief->home));
    trial->is_of_environment = is_in_environment(judge, path);
    if (!is_sent || (trial->software && trial->software->flags & FACT_SEES_HER_SYSTEM))
        return FAULT_NONE;
    return trial->is_of_environment || ownership_is_software(path) ? FAULT_PLUGIN
                                                                   : FAULT_OWN_PLUGIN;
}

/* ---- the verdict ---- */

/* On a shared disk, other jobs may change a file between its use and its trial. The host shares a
 * directory if it has used a file there that is hers, and that has changed here during the run. */
static bool is_on_shared_disk(const struct trial *trial)
{
    const struct fact *fact = trial->fact;
    struct judge *judge = trial->judge;
    if (fact->flags & (FACT_IS_INSIDE | FACT_IS_BARE) || fact->kind == FACT_PACKAGE)
        return false;
    const size_t length = fact->kind == FACT_LISTING
                              ? strlen(fact->path)
                              : (size_t)(program_last_name(fact->path) - 1 - fact->path);
    const uint64_t key = hash_bytes(path_key(trial->host), fact->path, length);
    if (trial->exists &&
        (uint64_t)timespec_ns(trial->status.st_ctim) / NS_PER_US > judge->brief.began_us &&
        file_identity_matches(fact->identity, file_identity_find(fact->path)))
        set_add(&judge->shared, key);
    return map_get_flags(&judge->shared, key) != 0;
}

static enum fault judge_at_home(struct trial *trial)
{
    if (trial->fact->kind == FACT_UNLOADED)
        return judge_plugin(trial);
    trial->exists = stat(trial->fact->path, &trial->status) == 0;
    if (is_on_shared_disk(trial))
        return FAULT_NONE;
    switch (trial->fact->kind) {
    case FACT_READ:
    case FACT_LOOK:
        return judge_contents(trial);
    case FACT_MISS:
        return judge_miss(trial);
    case FACT_LISTING:
        return judge_listing(trial);
    case FACT_WRITE:
        return judge_write(trial);
    case FACT_REMOVAL:
        return judge_removal(trial);
    default:
        return judge_package(trial);
    }
}

/* The brief names the entries at the top of her directory. That decides a miss of such an entry,
 * and one below a name that she lacks. */
static enum fault judge_away(struct trial *trial, bool *is_decided)
{
    const struct brief *brief = &trial->judge->brief;
    const unsigned flags = trial->fact->flags;
    if (trial->fact->kind != FACT_MISS || !(flags & FACT_IS_INSIDE))
        return FAULT_NONE;
    WORDS_EACH(entry, &brief->entries) {
        const char *rest = *entry ? path_below(trial->name, entry + 1) : nullptr;
        const enum ignore_reason reason = (enum ignore_reason)(*entry - '0');
        if (!rest)
            continue;
        *is_decided = !*rest && !(flags & FACT_WAS_MADE) && (reason || flags & FACT_IS_BARE);
        str_copy(trial->detail, sizeof(trial->detail), entry + 1);
        if (!*is_decided)
            return FAULT_NONE;
        return reason ? fault_of_left_out(reason, false) : FAULT_NOT_COPIED;
    }
    *is_decided = brief->has_all_entries && !(flags & FACT_IN_OWN_PROJECT);
    return FAULT_NONE;
}

static enum fault try_fact(struct trial *trial, struct strbuf *deferred)
{
    struct fact dated = *trial->fact;
    bool is_decided = false;
    if (dated.kind == FACT_LACK || dated.kind == FACT_SOFTWARE)
        return FAULT_NONE;
    if (dated.kind == FACT_GAP)
        return dated.flags & FACT_IS_OF_PROGRAM ? FAULT_UNWATCHABLE : FAULT_GAP;
    const bool is_shared = dated.kind == FACT_SHARED; /* it is deferred, so that a fetch fails */
    if (!trial->judge->is_away)
        return is_shared ? FAULT_SHARED : judge_at_home(trial);
    const enum fault fault = is_shared ? FAULT_NONE : judge_away(trial, &is_decided);
    dated.flags |= FACT_IS_DATED;
    dated.time_us = trial->used_us;
    if (!is_decided)
        fact_write(&dated, deferred);
    return fault;
}

static enum verdict accuse(const struct judge *judge, const struct accusation *accusation,
                           struct findings *findings)
{
    const bool is_read = accusation->fault < FAULT_UNWATCHABLE;
    bool *has_kind = is_read ? &findings->has_bad_read : &findings->has_other;
    struct strbuf text = {0};
    sentence_write(&judge->brief, accusation, &text);
    if ((!*has_kind || words_count(&findings->messages) < MESSAGES_MAX) &&
        !words_have(&findings->messages, text.text))
        words_add(&findings->messages, text.text);
    *has_kind = true;
    strbuf_fini(&text);
    return is_read ? VERDICT_BAD_READ : VERDICT_BAD;
}

enum verdict judge_evidence_at(struct judge *judge, const char *host, struct rd evidence,
                               uint64_t given_us, struct findings *findings)
{
    enum verdict verdict = VERDICT_GOOD;
    struct fact software;
    const bool has_offer = fact_find(evidence, FACT_SOFTWARE, &software);
    if (!judge->is_away)
        hints_gather(&judge->hints, &judge->brief, host, evidence, &findings->hints);
    for (struct fact fact; fact_read(&evidence, &fact);) {
        struct trial trial = {.judge = judge,
                              .fact = &fact,
                              .host = host,
                              .software = has_offer ? &software : nullptr,
                              .name = path_below(fact.path, judge->brief.directory.text),
                              .used_us = fact.flags & FACT_IS_DATED
                                             ? fact.time_us
                                             : given_us - MIN_OF(fact.time_us, given_us)};
        if (!trial.name)
            fact.flags &= ~(unsigned)FACT_IS_INSIDE;
        const enum fault fault = try_fact(&trial, &findings->deferred);
        if (fault == FAULT_NONE)
            continue;
        if (fact.kind == FACT_UNLOADED)
            fact.path = trial.detail;
        const struct accusation accusation = {
            fault, &fact, host, trial.detail, trial.software, trial.is_of_environment};
        const enum verdict its = accuse(judge, &accusation, findings);
        verdict = verdict == VERDICT_BAD_READ ? verdict : its;
    }
    map_fini(&judge->environments);
    if (rd_ok(&evidence))
        return verdict;
    const struct fact damage = {.kind = FACT_GAP, .path = "/", .detail = "its report is damaged"};
    const struct accusation gap = {.fault = FAULT_GAP, .fact = &damage, .host = host, .detail = ""};
    return accuse(judge, &gap, findings);
}

enum verdict judge_evidence(struct judge *judge, const char *host, struct rd evidence,
                            struct findings *findings)
{
    return judge_evidence_at(judge, host, evidence, clock_wall_us(), findings);
}
