/* SPDX-License-Identifier: BSD-3-Clause */
/* A starter has two functions that describe its program, `describe` and `library`, and then the
 * fixed text. */
#include "run/worker/starter.h"

#include "base/each.h"
#include "os/program_files.h"
#include "run/options/script.h"
#include "system/file.h"

#include <string.h>

/* Only subshells set variables, so the program gets those of the job. Without PVM_SLOT the job has
 * cleared them, and wants no LD_LIBRARY_PATH. */
static const char fixed_text[] =
    "find_copy() {\n"
    "  describe; top=$trees/" SLOT_TREE "$PVM_SLOT sent=${cached%/*}/../" PROGRAM_ORIGINALS "\n"
    "  [ \"$name\" -ef \"$top$folder/$name\" ] || name=$top$folder/$name\n"
    "}\n"
    "library_path() {\n"
    "  find_copy; path= IFS=:; set -f\n"
    "  for each in $folders; do\n"
    "    [ \"$each\" = \"$0" STARTER_LINKS "\" ] || each=$top$each\n"
    "    path=${path:+$path:}$each\n"
    "  done\n"
    "  printf %s \"$path${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}\"\n"
    "}\n"
    "wrong_libraries() {\n"
    "  listed=$(LD_LIBRARY_PATH=$(library_path) /usr/bin/ldd \"$name\" 2>&1) || echo ldd fails\n"
    "  printf '%s\\n' \"$listed\" | while read -r line; do\n"
    "    line=${line% (0x*}; file=${line#* => }\n"
    "    ! library \"${line%% => *}\" || [ \"$file\" -ef \"$top$source\" ] ||\n"
    "      [ \"$file\" -ef \"$sent/$index\" ] || printf '%s\\n' \"$line\"\n"
    "  done\n"
    "}\n"
    "sum() { command -p cksum <\"$1\"; }\n"
    "is_built() { [ -f \"$1\" ] && [ \"$(sum \"$1\")\" != \"$(sum \"$sent/$2\")\" ]; }\n"
    "program() {\n"
    "  find_copy; wrong=$(wrong_libraries) index=0\n"
    "  if [ ! \"$wrong\" ] || [ ! -x \"$name\" ] || is_built \"$name\" 0; then\n"
    "    printf %s \"$name\"; return\n"
    "  fi\n"
    "  while library $((index + 1)); do\n"
    "    is_built \"$top$source\" \"$index\" || continue\n"
    "    printf >&2 'pvm run: the job has changed %s, but %s would miss it (%s); %s\\n' \\\n"
    "      \"$source\" \"$name\" \"$wrong\" 'link the program in the job too, or use $ORIGIN'\n"
    "    return\n"
    "  done\n"
    "  printf %s \"$cached\"\n"
    "}\n"
    "[ \"$PVM_SLOT\" ] || exec \"$(describe; printf %s \"$name\")\" \"$@\"\n"
    "set -- \"$(program)\" \"$@\"\n"
    "[ \"$1\" ] || exit 126\n"
    "LD_LIBRARY_PATH=$(library_path); export LD_LIBRARY_PATH\n"
    "exec \"$@\"\n";

const char *library_in_folder(const struct workplace *place, const struct program_file *library)
{
    const char *path = strstr(library->source, place->folders.text);
    return path && path[strlen(place->folders.text)] == '/' ? path : NULL;
}

bool starter_has_namesakes(const struct folder_copy *copy)
{
    struct strbuf system = {0};
    struct map names = {0};
    bool has_namesakes = false;
    file_read(LOADER_CACHE, SIZE_MAX, &system);
    WORDS_EACH(path, &system)
        set_add(&names, path_key(program_last_name(path)));
    INVENTORY_EACH(entry, &copy->inventory) {
        const char *name = program_last_name(entry.name);
        has_namesakes |= strstr(name, ".so") && !set_add(&names, path_key(name));
    }
    strbuf_fini(&system);
    map_fini(&names);
    return has_namesakes;
}

static void add_value(struct strbuf *script, const char *before, const char *value)
{
    text_addf(script, "%s", before);
    script_quote(script, value ? value : "");
}

void starter_write(struct workplace *place, const struct program *described, const char *name,
                   const char *cached, const char *folders, const char *path)
{
    struct strbuf script = {0};
    add_value(&script, "#!/bin/sh\ndescribe() { name=", name);
    add_value(&script, " cached=", cached);
    add_value(&script, " folders=", folders);
    add_value(&script, " folder=", place->folders.text);
    add_value(&script, " trees=", scratch_trees(&place->scratch));
    text_addf(&script, "; }\nlibrary() { case $1 in\n");
    for (size_t i = 1; i < described->count; i++) {
        text_addf(&script, "%zu | ", i);
        script_quote(&script, described->files[i].name);
        add_value(&script, ") source=", library_in_folder(place, &described->files[i]));
        text_addf(&script, " index=%zu ;;\n", i);
    }
    text_addf(&script, "*) false ;; esac; }\n%s", fixed_text);
    if (file_replace(path, script.text, script.length, FILE_EXECUTABLE) < 0)
        fail_to_write(&place->problem, path);
    words_add(&place->kept_paths, path);
    strbuf_fini(&script);
}
