/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and writes the files of bundles. */
#include "pvmd/hosts/bundle_file.h"

#include "base/copies.h"
#include "base/loader.h"
#include "base/mem.h"
#include "base/processor.h"
#include "base/str.h"
#include "crypto/crypto.h"
#include "deploy/bundle.h"
#include "os/cache.h"
#include "os/starter_ssh.h"
#include "pvmd/hosts/bundle_libc.h"
#include "pvmd/hosts/bundle_make.h"
#include "settings/places.h"
#include "system/file.h"
#include "system/memfile.h"
#include "system/rand.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { USUAL_BYTES_MAX = 32 << 20 }; /* a larger bundle only takes longer to assemble */

/* True if the name of this program's folder is a |hash|. */
static bool is_in_cache(const char *own_path, char hash[BUNDLE_HASH_DIGITS + 1])
{
    const char *slash = strrchr(own_path, '/');
    if (!slash || slash - own_path <= BUNDLE_HASH_DIGITS || slash[-BUNDLE_HASH_DIGITS - 1] != '/')
        return false;
    str_copy(hash, BUNDLE_HASH_DIGITS + 1, slash - BUNDLE_HASH_DIGITS);
    return bundle_is_hash(hash);
}

/* Fills in |bundle| with its hash. Returns false if |content| is no bundle. */
static bool describe(struct bundle *bundle, const struct strbuf *content)
{
    const struct seal_crypto *crypto = crypto_openssl();
    uint8_t digest[SEAL_HASH_BYTES];
    if (!crypto || bundle_index_read(bundle, content->text, content->length) < 0)
        return false;
    crypto->hash(crypto->context, content->text, content->length, "", 0, digest);
    str_to_hex(bundle->hash, digest, BUNDLE_HASH_DIGITS / 2);
    return true;
}

/* ---- sending ---- */

/* Every new host waits for the list, and page faults would take most of its time. */
static void reserve(struct strbuf *content)
{
    if (MEM_GROW(&content->text, &content->capacity, USUAL_BYTES_MAX) < 0)
        return;
    memfile_prefer_large_pages(content->text, content->capacity);
    content->text[content->length] = '\0';
}

static bool assemble(struct strbuf *content, const char *own_path, const char *processor,
                     struct strbuf *problem)
{
    char hash[BUNDLE_HASH_DIGITS + 1];
    reserve(content);
    if (!is_in_cache(own_path, hash))
        return bundle_make(content, own_path, processor, problem);
    const int failure = file_read(own_path, BUNDLE_BYTES_MAX, content);
    if (failure)
        strbuf_addf(problem, "%s: %s", own_path, strerror(failure));
    return !failure;
}

static void list_one(const char *own_path, const char *processor)
{
    struct strbuf content = {0}, problem = {0};
    struct bundle bundle;
    char index[BUNDLE_INDEX_BYTES];
    if (!assemble(&content, own_path, processor, &problem)) {
        printf("none %s\n", strbuf_text(&problem));
    } else if (describe(&bundle, &content)) {
        bundle_index_write(&bundle, index);
        printf("%s %s\n", bundle.hash, index);
    }
    strbuf_fini(&content);
    strbuf_fini(&problem);
}

static void list_agents_command(const char *own_path)
{
    char above[PATH_MAX], prefix[PATH_MAX], own[BUNDLE_PROCESSOR_BYTES];
    struct strbuf word = {0};
    if (!bundle_own_processor(own) || !processor_of_kind(own) ||
        !realpath(bundle_beside(own_path, "..", above), prefix))
        return;
    shell_quote(&word, prefix);
    printf("agents make agents PREFIX=%s\n", strbuf_text(&word));
    strbuf_fini(&word);
}

static int list_all(const char *own_path)
{
    char hash[BUNDLE_HASH_DIGITS + 1], own[BUNDLE_PROCESSOR_BYTES];
    if (bundle_own_processor(own) && !strchr(own, '-')) /* only Linux keeps its system calls */
        printf("libc %s\n", own);
    if (is_in_cache(own_path, hash)) {
        list_one(own_path, "");
    } else {
        bundle_each_processor(own_path, list_one);
        list_agents_command(own_path);
    }
    return 0;
}

static int send_one(const char *own_path, const char *processor)
{
    struct strbuf content = {0}, problem = {0};
    const bool is_sent = assemble(&content, own_path, processor, &problem) &&
                         fwrite(content.text, content.length, 1, stdout) == 1;
    if (problem.length)
        fprintf(stderr, "pvmd: %s; name the right kind, or install PVM again\n", problem.text);
    strbuf_fini(&content);
    strbuf_fini(&problem);
    return !is_sent;
}

static int send_libc(const char *own_path)
{
    struct strbuf content = {0};
    const int failure = bundle_libc_pack(&content, own_path);
    const bool is_sent = !failure && fwrite(content.text, content.length, 1, stdout) == 1;
    if (failure)
        fprintf(stderr, "pvmd: the C library cannot be read: %s; install pvm on that host\n",
                strerror(failure));
    strbuf_fini(&content);
    return is_sent ? 0 : 1;
}

/* ---- unpacking; these functions return 0 or an errno value ---- */

static bool is_intact(const char *path, const char *bytes, size_t length)
{
    struct strbuf found = {0};
    const bool is_equal = access(path, X_OK) == 0 && file_read(path, length, &found) == 0 &&
                          found.length == length && memcmp(found.text, bytes, length) == 0;
    strbuf_fini(&found);
    return is_equal;
}

/* Never replaces an intact file, because a host that shares the folder may be running it. */
static int publish(const char *temporary, const char *path, const char *bytes, size_t length)
{
    const bool is_there = link(temporary, path) == 0 || is_intact(path, bytes, length) ||
                          rename(temporary, path) == 0;
    return is_there ? 0 : errno;
}

static int write_new(const char *path, const char *bytes, size_t length)
{
    FILE *file = fopen(path, "wbx");
    if (!file)
        return errno;
    const int failure =
        fchmod(fileno(file), 0700) == 0 && fwrite(bytes, length, 1, file) == 1 ? 0 : errno;
    return fclose(file) == 0 ? failure : errno;
}

static int unpack_member(const char *own_path, const char *name, const char *bytes, size_t length)
{
    char path[PATH_MAX], temporary[PATH_MAX], unique[32];
    if (is_intact(bundle_beside(own_path, name, path), bytes, length))
        return 0;
    if (file_make_parents(path, 0700) < 0)
        return errno;
    str_format(unique, sizeof(unique), CACHE_DRAFT_PREFIX "%" PRIx64, rand_u64());
    int failure = write_new(bundle_beside(own_path, unique, temporary), bytes, length);
    if (!failure)
        failure = publish(temporary, path, bytes, length);
    unlink(temporary);
    return failure;
}

/* The daemon gets its name last. Nothing is synced, since each start checks all files again. */
static int unpack_all(const char *own_path, const struct bundle *bundle, const char *content)
{
    char path[PATH_MAX];
    struct bundle_part part = {0};
    bundle_next_part(bundle, &part);
    while (bundle_next_part(bundle, &part)) {
        const int failure = unpack_member(own_path, part.path, content + part.offset, part.bytes);
        if (failure)
            return failure;
    }
    bundle_beside(own_path, bundle_members[0].unpacked, path);
    return str_equal(path, own_path) ? 0 : publish(own_path, path, content, bundle_bytes(bundle));
}

/* ---- entry points ---- */

int bundle_file_unpack(const char *own_path)
{
    char hash[BUNDLE_HASH_DIGITS + 1];
    struct strbuf content = {0};
    struct bundle bundle;
    int result = -1, failure;
    if (!is_in_cache(own_path, hash) || file_read(own_path, BUNDLE_BYTES_MAX, &content) != 0 ||
        !describe(&bundle, &content)) {
        result = 0;
    } else if (!str_equal(bundle.hash, hash)) {
        unlink(own_path);
        fprintf(stderr, "pvmd: %s was damaged and is removed; add the host again\n", own_path);
    } else if ((failure = unpack_all(own_path, &bundle, content.text)) != 0) {
        printf("pvm-unwritten %s\n", strerror(failure)); /* deploy/dialog.h */
        fprintf(stderr, "pvmd: %s cannot be unpacked: %s; make room there\n", own_path,
                strerror(failure));
    } else {
        result = 1;
    }
    strbuf_fini(&content);
    return result;
}

const char *bundle_file_original(const char *own_path, char path[PATH_MAX])
{
    static const char ending[] = "/" COPY_FITTED "/pvmd";
    char hash[BUNDLE_HASH_DIGITS + 1];
    const int length = (int)strlen(own_path) - (int)strlen(ending);
    if (length <= 0 || !str_equal(own_path + length, ending))
        return own_path;
    str_format(path, PATH_MAX, "%.*s/pvmd", length, own_path);
    return is_in_cache(path, hash) ? path : own_path;
}

static int unpack_and_fit(const char *bundle, const char *libc)
{
    if (bundle_file_unpack(bundle) != 1)
        return 1;
    const int failure = bundle_libc_install(bundle, libc);
    if (failure)
        printf("pvm-unwritten %s\n", strerror(failure)); /* deploy/dialog.h */
    return failure ? 1 : 0;
}

/* Writes the |path| of the daemon. Returns 0 or an errno value. */
static int store_bundle(const struct bundle *bundle, const struct strbuf *content,
                        const char *folder, char path[PATH_MAX])
{
    str_format(path, PATH_MAX, "%s/pvmd", folder);
    cache_mark(folder);
    const int failure = unpack_member(path, "pvmd", content->text, content->length);
    return failure ? failure : unpack_all(path, bundle, content->text);
}

bool bundle_file_store(struct bundle_originals *originals, char path[PATH_MAX],
                       struct strbuf *problem)
{
    char folder[PLACE_PATH_BYTES];
    struct strbuf content = {0};
    struct bundle bundle;
    size_t place = 0;
    int failure = ENOENT;
    if (bundle_make_of(&content, originals, problem) && describe(&bundle, &content) &&
        places_make(PLACE_COPIES, &place, bundle.hash, bundle_disk_bytes(&bundle), folder, problem))
        failure = store_bundle(&bundle, &content, folder, path);
    if (failure && problem->length == 0)
        strbuf_addf(problem, "%s", strerror(failure));
    strbuf_fini(&content);
    return !failure;
}

/* Returns 0 or an errno value. A static daemon needs no C library. */
static int store_with_libc(const char *own_path, const struct bundle *bundle,
                           const struct strbuf *content, const char *folder)
{
    char path[PATH_MAX], libc[PATH_MAX];
    const bool is_dynamic = bundle->need_count > 0;
    int failure = store_bundle(bundle, content, folder, path);
    if (!failure && is_dynamic && !file_exists_in(folder, COPY_FITTED "/pvmd")) {
        failure = bundle_libc_copy(bundle_beside(path, LOADER_LIBC_FOLDER, libc), own_path);
        if (!failure)
            failure = bundle_libc_install(path, libc);
    }
    if (!failure)
        printf("%s%s/pvmd\n", folder, is_dynamic ? "/" COPY_FITTED : "");
    return failure;
}

static int store_for_nodes(const char *own_path, const char *original)
{
    char own[BUNDLE_PROCESSOR_BYTES], folder[PLACE_PATH_BYTES];
    struct strbuf content = {0}, problem = {0};
    struct bundle bundle;
    size_t place = 0;
    int failure = ENOENT;
    if (bundle_own_processor(own) && assemble(&content, original, own, &problem) &&
        describe(&bundle, &content) &&
        places_make(PLACE_COPIES, &place, bundle.hash, bundle_disk_bytes(&bundle), folder,
                    &problem))
        failure = store_with_libc(own_path, &bundle, &content, folder);
    if (failure)
        fprintf(stderr, "pvmd: no copy for the nodes can be stored (%s); build PVM on a node\n",
                problem.length ? problem.text : strerror(failure));
    strbuf_fini(&content);
    strbuf_fini(&problem);
    return failure ? 1 : 0;
}

int bundle_file_main(const char *own_path, char *const *words)
{
    char path[PATH_MAX];
    const char *word = words[0], *original = bundle_file_original(own_path, path);
    if (str_equal(word, "unpack"))
        return bundle_file_unpack(words[1] ? words[1] : original) != 1;
    if (str_equal(word, "fit") && words[1] && words[2])
        return unpack_and_fit(words[1], words[2]);
    if (str_equal(word, "nodes"))
        return store_for_nodes(own_path, original);
    if (str_equal(word, "libc"))
        return send_libc(own_path);
    return str_equal(word, "list") ? list_all(original) : send_one(original, word);
}
