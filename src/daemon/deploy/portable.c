/* SPDX-License-Identifier: BSD-3-Clause */
/* Changes only strings and tags in their places, so that no address of the file moves. */
#include "deploy/portable.h"

#include "base/each.h"
#include "base/elf.h"
#include "base/str.h"

#include <string.h>

bool portable_is_left_out(const char *name)
{
    static const char *const prefixes[] = {
        "ld-",         "ld64.",       "ld.",      "libc.",    "libm.",     "libdl.",   "librt.",
        "libutil.",    "libanl.",     "libasan.", "libtsan.", "libubsan.", "libgcc_s", "libresolv.",
        "libnsl.so.1", "libpthread.", "libthr.",  "libsys.",  "libkvm.",   NULL};
    return str_has_any_prefix(name, prefixes);
}

static bool is_member(const char *name)
{
    ARRAY_EACH(member, bundle_members, BUNDLE_MEMBERS)
        if (*member->suffix && str_equal(member->suffix + 1, name))
            return true;
    return false;
}

static bool is_need(const struct bundle *bundle, const char *name)
{
    for (size_t i = 0; i < bundle->need_count; i++)
        if (str_equal(bundle->needs[i].name, name))
            return true;
    return false;
}

const char *portable_add_needs(struct bundle *bundle, const char *bytes, size_t length)
{
    struct elf elf;
    if (!elf_open(&elf, bytes, length))
        return NULL;
    for (struct elf_name name = {0}; elf_next_name(&elf, &name);) {
        if (name.tag == ELF_NEEDED && !portable_is_left_out(name.text) && !is_member(name.text) &&
            !is_need(bundle, name.text) &&
            bundle_add_need(bundle, name.text, strlen(name.text)) < 0)
            return name.text;
    }
    return NULL;
}

/* The table of versions names a library by the same string as its DT_NEEDED. Unlike DT_RUNPATH,
 * DT_RPATH also serves the libraries' own needs. */
bool portable_rewrite(const struct bundle *bundle, char *bytes, size_t length, const char *run_path)
{
    struct elf elf;
    bool has_path = false;
    if (!elf_open(&elf, bytes, length))
        return false;
    for (struct elf_name name = {0}; elf_next_name(&elf, &name);) {
        if (name.tag == ELF_NEEDED || name.tag == ELF_SONAME) {
            if (is_need(bundle, name.text))
                bundle_make_private(bytes + name.text_at);
        } else if (strlen(name.text) >= strlen(run_path)) {
            memcpy(bytes + name.text_at, run_path, strlen(run_path) + 1);
            bytes[name.tag_at] = ELF_RPATH;
            has_path = true;
        }
    }
    return has_path;
}
