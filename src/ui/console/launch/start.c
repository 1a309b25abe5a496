/* SPDX-License-Identifier: BSD-3-Clause */
/* Each part is one spawn, whose record (wire/caller.h) makes the console the owner of the tasks. */
#include "console/launch/start.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/owner.h"
#include "base/program.h"
#include "console/commands/cmds.h"
#include "console/common/out.h"
#include "console/launch/inherit.h"
#include "tracer/outfile.h"
#include "libpvm/private.h"
#include "system/file.h"

#include <string.h>
#include <unistd.h>

#pragma weak pvmi_spawn_with /* the original's library lacks it */

void start_explain_unfit(const char *path)
{
    out_explain("%s is not an executable file; compile it, or allow it with `chmod +x`%s", path,
                file_is_program(path) ? "" : "; if it is a hostfile, " LAUNCH_HOSTFILE_REMEDY);
}

void start_explain_late_command(const char *name)
{
    out_explain("the options of a command go after its name; begin with `pvm %s`", name);
}

/* Makes |program| relative if it lies in |folder|. No venv is copied, so its Python stays. */
static void lead_into_copy(char *program, const char *folder)
{
    const char *rest = program + strlen(folder);
    if (str_has_prefix(program, folder) && *rest == '/' && !program_interpreter_folder(program)) {
        *program = '.';
        memmove(program + 1, rest, strlen(rest) + 1);
    }
}

static void explain_unstarted(const struct launch *launch, const struct launch_part *part,
                              int started, int error)
{
    out_explain("%s: %d of %u %s did not start, so none runs: %s", part->program,
                (int)part->count - started, part->count, launch->has_ranks ? "ranks" : "tasks",
                pvm_text(error));
    if (error == PvmNoFile && launch->hosts.users_host && program_interpreter_folder(part->program))
        out_explain("a detached run does not use your software; install %s on each host",
                    program_last_name(part->program));
    else if (error == PvmNoFile && program_interpreter_folder(part->program) &&
             str_has_prefix(program_last_name(part->program), "python"))
        out_explain("PVM does not copy Python as a program; activate its environment and pass "
                    "--ship, or install it on each host");
    if (started == 0 && !strchr(part->program, '/') && access(part->program, F_OK) == 0)
        start_explain_unfit(part->program);
}

/* As pvm_spawn(). |folder| is the console's, or "" if each daemon knows the folder. */
static int request_spawn(const struct launch *launch, struct launch_part *part, const char *folder,
                         struct wire_caller caller, int *tids)
{
    char where[2 * SPAWN_WHERE_BYTES_MAX], path[2 * SPAWN_WHERE_BYTES_MAX];
    const char *left_out = launch->has_ranks ? NULL : job_hosts_left_out(&launch->hosts);
    const int flags = PvmNoSpawnParent | (left_out ? PvmTaskHost | PvmHostCompl : 0);
    const char *directory = part->directory ? part->directory : "";
    const char *base = *directory == '/' ? "" : folder;
    str_format(where, sizeof(where), "%s:%s%s%s", left_out ? left_out : ".", base,
               *base && *directory ? "/" : "", directory);
    const bool is_relative = program_is_relative_path(part->program) && !launch->copies_folder;
    str_format(path, sizeof(path), "%s/%s", folder, part->program);
    char *file = is_relative ? path : part->program;
    struct strbuf words = {0};
    inherit_list_variables(&part->variables, part->argv, &words);
    char **variables = words_array(&words), **nodes = words_array(&part->nodes);
    caller.slots = (struct wire_span_list){part->slots.count, part->slots.items};
    caller.nodes = (struct wire_texts){words_count(&part->nodes), (const char *const *)nodes};
    caller.command = paths_is_command(part->argv[-1], part->program) ? part->argv[-1] : NULL;
    const int started = pvmi_spawn_with(file, part->argv, flags, where, (int)part->count, tids,
                                        variables, &caller);
    mem_free((void *)variables);
    mem_free((void *)nodes);
    strbuf_fini(&words);
    return started;
}

/* Returns how many tasks have started. If some have not, their first error follows in |tids|. */
static int spawn_part(const struct launch *launch, struct launch_part *part, const char *folder,
                      const struct wire_caller *caller, int *tids)
{
    if (launch->copies_folder)
        lead_into_copy(part->program, folder);
    /* A program may have the name of a command, and only the daemons can find that out. */
    const bool is_command = !launch->has_ranks && command_find(part->program);
    pvm_setopt(PvmAutoErr, is_command ? 0 : 1);
    int started = request_spawn(launch, part, launch->copies_folder ? "" : folder, *caller, tids);
    if (started < 0) {
        *tids = started;
        started = 0;
    }
    if (is_command && started == 0 && *tids == PvmNoFile)
        start_explain_late_command(part->program);
    else if (is_command)
        reasons_explain();
    if (started < (int)part->count)
        explain_unstarted(launch, part, started, tids[started]);
    return started;
}

/* Completes |caller|, and does as spawn_part() for each part in turn. */
static int spawn_parts(const struct console *console, const struct launch *launch,
                       const struct start *start, struct wire_caller caller, int *tids)
{
    char folder[SPAWN_WHERE_BYTES_MAX];
    int started = 0;
    if (!getcwd(folder, sizeof(folder)))
        *folder = '\0';
    struct wire_owner owner = {.tid = (uint32_t)console->tid,
                               .ends_tasks = launch->policy.ends_with_console,
                               .directory = launch->copies_folder ? strbuf_text(&launch->folders)
                                                                  : folder};
    inherit_describe_owner(&owner);
    caller.owner = (struct wire_owner_list){1, &owner};
    caller.is_first = true;
    caller.has_ranks = launch->has_ranks;
    caller.computers = (struct wire_span_list){start->computers.count, start->computers.items};
    pvm_setopt(PvmOutputTid, console->tid);
    pvm_setopt(PvmOutputContext, 0);
    pvm_setopt(PvmOutputCode, OWNER_TAG);
    for (size_t i = 0; i < start->part_count && started == (int)caller.first_index; i++) {
        caller.part = start->first_part + (uint32_t)i;
        started += spawn_part(launch, &start->parts[i], folder, &caller, tids + started);
        caller.first_index += start->parts[i].count;
    }
    pvm_setopt(PvmAutoErr, 0); /* the daemon may get the same signal as we */
    return started;
}

int start_first_tasks(const struct console *console, struct launch *launch, int *tids)
{
    const struct start start = {
        .parts = launch->parts, .part_count = launch->part_count, .computers = launch->computers};
    struct wire_caller caller = {.has_input = inherit_has_input()};
    if (launch->saver)
        inherit_set_resumed(saver_has_checkpoint(launch->saver));
    need_memory(!launch->always_copies || paths_copy_always() == 0);
    if (launch->has_loss && launch->saver) {
        const struct strbuf *build = saver_build(launch->saver);
        caller.build = (struct wire_bytes){(const uint8_t *)build->text, build->length};
    }
    launch->has_loss = false;
    if (!launch->has_ranks)
        job_hosts_list_slots(&launch->hosts, &launch->parts->slots);
    return spawn_parts(console, launch, &start, caller, tids);
}

int start_more_tasks(const struct console *console, const struct launch *launch,
                     const struct start *start, int *tids)
{
    return spawn_parts(console, launch, start, (struct wire_caller){0}, tids);
}

void start_free_parts(struct launch_part *parts, size_t count)
{
    ARRAY_EACH(part, parts, count) {
        strbuf_fini(&part->variables);
        strbuf_fini(&part->nodes);
        mem_free(part->slots.items);
    }
    mem_free(parts);
}
