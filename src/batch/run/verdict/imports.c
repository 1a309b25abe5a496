/* SPDX-License-Identifier: BSD-3-Clause */
/* Python looks at the source of a module even if it loads the compiled file. */
#include "run/verdict/imports.h"

#include "base/hash.h"
#include "base/names.h"
#include "run/util/tree.h"

bool imports_note_package(struct imports *imports, const char *path)
{
    char site[PATH_BYTES], module[PACKAGE_WORD_BYTES];
    if (!packages_split(path, site, module))
        return false;
    struct loaded_package *package = entry_make(&imports->loaded, hash_text(path_key(site), module),
                                                sizeof(*package) + strlen(site) + 1);
    str_copy(package->module, sizeof(package->module), module);
    str_copy(package->site, strlen(site) + 1, site);
    return true;
}

void imports_note_file(struct imports *imports, const char *name, const char *path,
                       bool is_executed)
{
    const char *extension = strrchr(name, '.');
    struct strbuf text = {0};
    if (!(is_executed || (extension && is_one_of(extension, NAMES(".py", ".sh")))) ||
        !set_add(&imports->scripts, path_key(name)) || !is_text_file(path))
        return;
    read_file(path, &text);
    packages_scan_imports(strbuf_text(&text), &imports->modules);
    strbuf_fini(&text);
}

const struct loaded_package *imports_take(struct imports *imports)
{
    MAP_EACH(struct loaded_package, package, &imports->loaded) {
        if (!package->is_taken && map_get(&imports->modules, path_key(package->module))) {
            package->is_taken = true;
            return package;
        }
    }
    return nullptr;
}

void imports_fini(struct imports *imports)
{
    map_free_values(&imports->modules);
    map_fini(&imports->scripts);
    map_free_values(&imports->loaded);
}
