/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the shell about the programs of waits, and hands the answers on. */
#include "core/tasks/programs.h"

#include "base/command_words.h"
#include "base/folder_service.h"
#include "base/locales.h"
#include "core/state/lenders.h"
#include "core/state/reason.h"
#include "core/tables/place.h"
#include "core/tasks/copy.h"
#include "core/tasks/spawn.h"
#include "core/tasks/start.h"
#include "core/tasks/terminal.h"

#include <string.h>

enum { FETCHES_MAX = 3 }; /* a program, the system's libraries, and the C library */

/* ---- questions ---- */

static struct wire_bytes keep_bytes(struct arena *arena, struct wire_bytes bytes)
{
    uint8_t *copy = bytes.length > 0 ? arena_alloc(arena, bytes.length) : NULL;
    return copy ? (struct wire_bytes){memcpy(copy, bytes.data, bytes.length), bytes.length}
                : (struct wire_bytes){0};
}

struct program_query *programs_query(struct node *node, struct wire_bytes description)
{
    struct program_query *query = arena_calloc(&node->effects->arena, 1,
                                               sizeof(*query) + description.length);
    if (!query) {
        node_fatal(node, "no memory for the description of a program");
        return NULL;
    }
    query->caller = caller_in((struct wire_caller_list){0});
    if (description.length > 0)
        query->description = (struct wire_bytes){
            memcpy(query + 1, description.data, description.length), description.length};
    return query;
}

/* The fields that the requests of the three kinds of waits have in common. */
struct command_line {
    const char *file;
    const char *directory; /* of the tasks; "" = not given */
    const struct wire_texts *environment;
    struct wire_texts argv;
    const struct wire_caller *caller;
};

static struct command_line command_of(const struct wait *wait)
{
    const struct wire_tm_spawn *spawn = &wait->request.tm_spawn;
    const struct wire_dm_spawn *start = &wait->request.dm_spawn;
    const struct wire_tm_program *program = &wait->request.tm_program;

    if (wait->kind == WAIT_SPAWN)
        return (struct command_line){spawn->file, place_directory(spawn->where),
                                     &spawn->environment, spawn->argv, caller_in(spawn->caller)};
    if (wait->kind == WAIT_START)
        return (struct command_line){start->file, start->directory, &start->environment,
                                     start->argv, caller_in(start->caller)};
    return (struct command_line){
        program->file, "", &program->environment, {0}, caller_in(program->caller)};
}

/* Returns the argument that the spawn's program runs, or NULL. */
static const char *const *script_of(const struct wait *wait)
{
    const struct command_line command = command_of(wait);
    const size_t index = command_find_code(command.file, command.argv.items, command.argv.count);
    return index < command.argv.count ? &command.argv.items[index] : NULL;
}

/* True if the description is of the script among the arguments, and not of the program. The origin
 * describes the script unless the program is the user's own too. */
static bool is_script_described(const struct wait *start)
{
    const struct wire_bytes description = start->program.description;
    const char *const *script = start->kind == WAIT_START ? script_of(start) : NULL;
    struct program program;
    return script && program_read(&program, description.data, description.length) &&
           str_equal(program_last_name(program.files[0].name), program_last_name(*script));
}

/* The spawner's variables. The command's own assignments for the loader come first, and so hide
 * them. */
static const char *const *environment_for(struct node *node, const struct wait *wait)
{
    static const char *const of_loader[] = {LOADER_PATH, LOADER_PRELOAD};
    const struct command_line command = command_of(wait);
    const struct wire_texts *given = command.environment;
    const char **items = arena_calloc(&node->scratch, given->count + ARRAY_LEN(of_loader),
                                      sizeof(*items));
    size_t count = 0;

    if (!items) {
        node_fatal(node, "no memory for an environment");
        return NULL;
    }
    for (size_t i = 0; i < ARRAY_LEN(of_loader); i++) {
        items[count] = command_find_assignment(command.file, command.argv.items, command.argv.count,
                                               of_loader[i]);
        if (items[count])
            count++;
    }
    for (size_t i = 0; i < given->count; i++)
        items[count++] = given->items[i];
    return start_list(node, &(struct wire_texts){count, items});
}

/* The spawner's record, with two more facts for the shell: the directory of the tasks, from which
 * the loader reads a library's relative path, and the script among the arguments. */
static const struct wire_caller *caller_for(struct node *node, const struct wait *wait,
                                            bool has_script)
{
    const struct command_line command = command_of(wait);
    const char *directory = command.directory;
    struct wire_caller caller = *command.caller;
    if (*directory == '/' && *command.file == '/' && !*caller.directory)
        caller.directory = directory;
    if (has_script) {
        const char *script = *script_of(wait);
        const bool is_below = *script != '/' && *directory;
        caller.script = start_require_text(
            node, is_below ? arena_format(&node->scratch, "%s/%s", directory, script) : script);
    }
    return start_copy_caller(node, &caller,
                             wait->kind == WAIT_START && wait->program.description.length == 0 &&
                                 start_is_foreign(node, &wait->request.dm_spawn));
}

/* All members of a restarted team count. */
static bool is_replacement(const struct wait *wait)
{
    const struct wire_dm_spawn *spawn = &wait->request.dm_spawn;
    return wait->kind == WAIT_START &&
           (spawn->vacancy.count > 0 || caller_in(spawn->caller)->build.length > 0);
}

/* A spawn's description is of the file for compute nodes only if no other host could get it. */
static bool is_for_nodes(const struct node *node, const struct wait *wait)
{
    if (wait->kind == WAIT_SPAWN)
        return node->hosts.count == 1 && mpp_is_meant(node, wait->request.tm_spawn.flags);
    return wait->kind == WAIT_START && mpp_is_meant(node, wait->request.dm_spawn.flags);
}

/* Tasks with siblings may form a team, whose replacements need the description. */
static bool is_compared(const struct wait *wait, bool is_for_others)
{
    return is_for_others || (wait->kind == WAIT_SPAWN && wait->tid_count > 1);
}

static void ask_shell(struct node *node, struct wait *wait, enum effect_kind kind,
                      bool is_for_others)
{
    struct program_query *query = programs_query(node, wait->program.description);
    wait->program.state = PROGRAM_ASKED;
    if (!query)
        return;
    query->offer = keep_bytes(&node->effects->arena, wait->program.lender.offer);
    query->has_asked_lenders = wait->program.lender.round > 0;
    query->is_origin = wait->program.origin == node->config.epoch;
    query->is_other_build = wait->program.is_other_build;
    query->file = node_text(node, command_of(wait).file);
    query->is_compared = is_compared(wait, is_for_others);
    query->environment = environment_for(node, wait);
    query->caller = caller_for(
        node, wait, (query->is_compared && script_of(wait)) || is_script_described(wait));
    query->is_for_others = is_for_others;
    query->is_for_task = wait->kind == WAIT_PROGRAM;
    query->is_for_team = is_replacement(wait) || (query->is_for_task && wait->spawned);
    query->is_for_nodes = is_for_nodes(node, wait);
    struct effect *effect = node_effect(node, kind);
    effect->ticket = wait->number;
    effect->query = query;
}

bool programs_describe(struct node *node, struct wait *spawn, bool is_for_others)
{
    const struct wire_tm_spawn *request = &spawn->request.tm_spawn;
    const struct wire_caller *caller = caller_in(request->caller);
    const bool has_caller = *caller->directory || *caller->view || *caller->copy ||
                            *caller->command || caller->slots.count > 0;

    if (spawn->program.state == PROGRAM_ASKED)
        return true;
    if (!node->config.has_files || spawn->program.description.length > 0 ||
        (spawn->program.state == PROGRAM_KNOWN && !is_for_others))
        return false;
    const bool needs_look = (is_compared(spawn, is_for_others) && script_of(spawn)) ||
                            (is_for_others && caller->has_ranks) ||
                            program_needs_look(request->file, has_caller, is_for_others,
                                               (uint32_t)spawn->tid_count);

    if (needs_look)
        ask_shell(node, spawn, EFFECT_PROGRAM_DESCRIBE, is_for_others);
    return needs_look;
}

/* An invalid description counts as none. */
static void take_description(struct wait *wait, struct wire_bytes description, uint64_t origin)
{
    struct program program;
    if (!program_read(&program, description.data, description.length))
        return;
    wait->program.description = description;
    wait->program.origin = origin;
}

/* A program for compute nodes is searched even without a description: the nodes need its whole
 * path, and a misspelt name must fail before the wait in a scheduler's queue. The host that has
 * just described the program need not compare it, unless it has found no file that its loader
 * accepts. */
static bool provide_program(struct node *node, struct wait *start)
{
    const struct wire_dm_spawn *spawn = &start->request.dm_spawn;
    if (start->asker.peer != node->config.epoch || is_replacement(start) ||
        (!start->program.found.path && !script_of(start)))
        take_description(start, spawn->program, start->asker.peer);
    if (is_script_described(start) && mpp_is_meant(node, spawn->flags) && !is_replacement(start))
        start->program.description = (struct wire_bytes){0};
    if (!node->config.has_files || start->program.found.path ||
        (start->program.description.length == 0 && !mpp_is_meant(node, spawn->flags)))
        return false;
    ask_shell(node, start, EFFECT_PROGRAM_PROVIDE, false);
    return true;
}

static bool provide_locales(struct node *node, struct wait *start)
{
    const struct wire_texts *environment = &start->request.dm_spawn.environment;
    const struct locales locales = locales_named(environment->items, environment->count);
    struct strbuf text = {0};
    if (locales.count == 0)
        return false;
    locales_describe(&locales, true, &text);
    const struct wire_bytes description = {(const uint8_t *)text.text, text.length};
    take_description(start, keep_bytes(&start->arena, description), start->asker.peer);
    strbuf_fini(&text);
    start->program.is_for_locales = start->program.description.length > 0;
    if (start->program.is_for_locales)
        ask_shell(node, start, EFFECT_PROGRAM_PROVIDE, false);
    return start->program.is_for_locales;
}

bool programs_provide(struct node *node, struct wait *start)
{
    if (node->config.has_files && node->hosts.count > 1 && provide_locales(node, start))
        return true;
    return provide_program(node, start);
}

void program_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct asker asker = {.conn = conn, .wait = message->tm_program.wait};
    const struct host *origin = host_by_tid(&node->hosts, message->tm_program.origin);
    struct wait *wait = node->config.has_files ? wait_create(node, WAIT_PROGRAM, asker) : NULL;
    if (!wait || wait_keep_request(node, wait) < 0) {
        wait_destroy(node, wait);
        node_answer_done(node, conn, asker.wait, STATUS_NO_MEM);
        return;
    }
    take_description(wait, wait->request.tm_program.program, origin ? origin->info.epoch : 0);
    if (wait->program.description.length > 0) {
        ask_shell(node, wait, EFFECT_PROGRAM_PROVIDE, false);
        return;
    }
    ask_shell(node, wait, EFFECT_PROGRAM_DESCRIBE, true);
}

bool programs_store(struct node *node, struct asker asker,
                    void (*stored)(struct node *node, const struct wait *wait, int32_t status))
{
    const struct task *task = asker.conn->task;
    const struct slice recipe = task->recipe;
    struct message message;
    struct wait *wait = recipe.buf ? wait_create(node, WAIT_PROGRAM, asker) : NULL;
    if (wait && wait_keep_request(node, wait) == 0 &&
        message_decode(recipe.data, recipe.length, &wait->arena, &message) == 0)
        take_description(wait, message.dm_spawn.program, task->origin);
    if (!wait || wait->program.description.length == 0) {
        wait_destroy(node, wait);
        return false;
    }
    wait->spawned = stored;
    wait->answer = wait->request;
    wait->request = (struct message){.type = TM_PROGRAM, .tm_program.file = ""};
    ask_shell(node, wait, EFFECT_PROGRAM_PROVIDE, false);
    return true;
}

/* ---- answers ---- */

static void answer_task(struct node *node, struct wait *wait, const struct event *event)
{
    const struct program_found found = event->found ? *event->found : (struct program_found){0};
    const struct wire_bytes described = {event->bytes.data, event->bytes.length};
    const struct message answer = {.type = TM_PROGRAM_FOUND,
                                   .tm_program_found = {.wait = wait->asker.wait,
                                                        .status = event->status,
                                                        .program = wait->program.is_other_build
                                                                       ? wait->program.description
                                                                       : described,
                                                        .path = found.path,
                                                        .libraries = found.libraries,
                                                        .files = found.files,
                                                        .stamp = found.stamp,
                                                        .text = event->text}};
    if (wait->spawned)
        wait->spawned(node, wait, event->status);
    else
        node_answer(node, wait->asker.conn, &answer);
    wait_destroy(node, wait);
}

static void fail_wait(struct node *node, struct wait *wait, int32_t status, const char *cause)
{
    if (wait->kind == WAIT_PROGRAM) {
        answer_task(node, wait, &(struct event){.status = status, .text = cause});
        return;
    }
    wait->program.state = PROGRAM_KNOWN;
    node_log(node, LOG_LEVEL_INFO, "task \"%s\": not started, %s", command_of(wait).file, cause);
    reason_tell_wait(node, wait->number, "host \"%s\": %s", node->config.name, cause);
    if (wait->kind == WAIT_SPAWN)
        spawn_described(node, wait, status);
    else
        start_provided(node, wait, status);
}

/* Other hosts take the tasks of `pvm PROGRAM`. A pvm_spawn() gets PvmNoFile, as in PVM 3.4. */
static void leave_host_out(struct node *node, struct wait *wait, const char *cause)
{
    const struct wire_dm_spawn *spawn = &wait->request.dm_spawn;
    const uint32_t owner = caller_owner(command_of(wait).caller)->tid;
    if (wait->kind != WAIT_START || !owner || owner != spawn->spawner || spawn->vacancy.count > 0) {
        fail_wait(node, wait, STATUS_NO_FILE, cause);
        return;
    }
    terminal_tell(node, owner, "it is left out: %s", cause);
    wait->program.state = PROGRAM_KNOWN;
    wait->tid_count = 0;
    wait_start(node, wait);
}

/* Returns false without memory. */
static bool set_locale_path(struct wait *start, const char *path)
{
    struct wire_texts *environment = &start->request.dm_spawn.environment;
    const char **items = arena_calloc(&start->arena, environment->count + 1, sizeof(*items));
    const char *variable = arena_format(&start->arena, LOCALES_PATH "%s", path);
    size_t count = 0;
    if (!items || !variable)
        return false;
    for (size_t i = 0; i < environment->count; i++)
        if (!str_has_prefix(environment->items[i], LOCALES_PATH))
            items[count++] = environment->items[i];
    items[count++] = variable;
    *environment = (struct wire_texts){count, items};
    return true;
}

/* As in PVM 3.4, a plain pvm_spawn() starts its tasks also without their locales. */
static bool needs_locales(const struct wait *start)
{
    return caller_owner(command_of(start).caller)->tid ||
           start_find_variable(&start->request.dm_spawn.environment, FOLDER_VARIABLE "=");
}

/* |found| and |warning| may be NULL. */
static void finish_locales(struct node *node, struct wait *start, const struct program_found *found,
                           const char *warning)
{
    start->program = (struct wait_program){.is_cancelled = start->program.is_cancelled,
                                           .found = start->program.found};
    if (warning && needs_locales(start)) {
        leave_host_out(node, start, warning);
        return;
    }
    if (warning)
        terminal_tell(node, start->request.dm_spawn.spawner, "%s", warning);
    if (found && !set_locale_path(start, found->path))
        fail_wait(node, start, STATUS_NO_MEM, "no memory");
    else if (!provide_program(node, start))
        start_provided(node, start, STATUS_OK);
}

static void fail_to_copy(struct node *node, struct wait *wait, const char *cause)
{
    if (wait->program.is_for_locales) {
        finish_locales(node, wait, NULL,
                       arena_format(&node->scratch,
                                    "your locale cannot be copied here (%s)" LOCALES_REMEDY,
                                    cause));
        return;
    }
    const char *what = is_replacement(wait) ? "the build with which the team has started"
                                            : "your program";
    const char *text = arena_format(&node->scratch, "%s cannot be copied here: %s", what, cause);
    fail_wait(node, wait, STATUS_NO_FILE, text ? text : cause);
}

/* Fetches these |libraries| from the lender, or without any the program from its origin. */
static void fetch_program(struct node *node, struct wait *wait, struct wire_bytes libraries)
{
    const bool is_lent = libraries.length > 0;
    const uint64_t origin = is_lent ? wait->program.lender.host : wait->program.origin;
    wait->program.fetch.from = origin;
    wait->program.state = PROGRAM_FETCHING;
    if (wait->program.fetch.count++ == FETCHES_MAX || origin == node->config.epoch)
        fail_to_copy(node, wait, "its copy is gone from the cache; start it again");
    else if (!host_by_epoch(&node->hosts, origin))
        fail_to_copy(node, wait, "the host that had it was lost; start it again");
    else if (!copy_begin(node, is_lent ? libraries : wait->program.description, origin,
                         &wait->program.fetch.id))
        fail_to_copy(node, wait, "no memory");
}

void programs_fetched(struct node *node, uint64_t id, uint64_t origin, const char *cause)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        struct wait_program *program = &wait->program;
        if (program->state != PROGRAM_FETCHING || program->fetch.id != id ||
            program->fetch.from != origin)
            continue;
        if (cause)
            fail_to_copy(node, wait, cause);
        else
            ask_shell(node, wait, EFFECT_PROGRAM_PROVIDE, false);
    }
}

static void seek_lender(struct node *node, struct wait *wait)
{
    if (wait->program.lender.offer.length > 0 || !lenders_ask(node, &wait->program))
        ask_shell(node, wait, EFFECT_PROGRAM_PROVIDE, false);
}

void programs_offered(struct node *node, uint64_t host, const struct wire_dm_copy_piece *offer)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (!lenders_await(&wait->program, host) || wait->program.lender.ticket != offer->ticket)
            continue;
        wait->program.lender.offer = keep_bytes(&wait->arena, offer->bytes);
        seek_lender(node, wait);
    }
}

void programs_lender_gone(struct node *node, uint64_t host)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link)
        if (lenders_await(&wait->program, host))
            seek_lender(node, wait);
}

bool programs_keep(struct wait *wait, const struct program_found *found)
{
    struct arena *arena = &wait->arena;
    const struct program_found copy = {arena_format(arena, "%s", found->path),
                                       arena_format(arena, "%s", found->libraries),
                                       arena_format(arena, "%s", found->files), found->stamp};
    if (copy.path && copy.libraries && copy.files)
        wait->program.found = copy;
    return wait->program.found.path != NULL;
}

static bool keep_description(struct wait *wait, struct slice bytes)
{
    const struct wire_bytes copy = keep_bytes(&wait->arena,
                                              (struct wire_bytes){bytes.data, bytes.length});
    if (copy.length > 0)
        wait->program.description = copy;
    return copy.length == bytes.length;
}

/* A copy of the script takes the place of its argument, and the program is searched as usual. */
static bool keep_found(struct wait *wait, const struct program_found *found)
{
    struct wire_dm_spawn *spawn = &wait->request.dm_spawn;
    if (!programs_keep(wait, found))
        return false;
    if (!is_script_described(wait))
        return true;
    if (program_is_copy(found->path)) {
        const char **items = arena_calloc(&wait->arena, spawn->argv.count, sizeof(*items));
        if (!items)
            return false;
        for (size_t i = 0; i < spawn->argv.count; i++)
            items[i] = spawn->argv.items[i];
        items[script_of(wait) - spawn->argv.items] = wait->program.found.path;
        spawn->argv.items = items;
    }
    wait->program.found.path = spawn->file;
    wait->program.found.files = "";
    return true;
}

static void resume_wait(struct node *node, struct wait *wait, const char *warning)
{
    wait->program.state = PROGRAM_KNOWN;
    if (wait->kind == WAIT_SPAWN) {
        spawn_described(node, wait, STATUS_OK);
        return;
    }
    if (warning)
        terminal_tell(node, wait->request.dm_spawn.spawner, "%s", warning);
    start_provided(node, wait, STATUS_OK);
}

static void seek_build(struct node *node, struct wait *wait)
{
    wait->program.lender.wants_build = true;
    seek_lender(node, wait);
}

/* The lender becomes the origin. */
static void take_build(struct node *node, struct wait *wait, struct slice description)
{
    const uint64_t lender = wait->program.lender.host;
    wait->program = (struct wait_program){.is_cancelled = wait->program.is_cancelled,
                                          .is_other_build = true,
                                          .origin = lender ? lender : node->config.epoch};
    if (keep_description(wait, description))
        ask_shell(node, wait, EFFECT_PROGRAM_PROVIDE, false);
    else
        fail_wait(node, wait, STATUS_NO_MEM, "no memory");
}

void programs_found(struct node *node, const struct event *event)
{
    struct wait *wait = map_get(&node->waits.by_number, event->ticket);
    if (!wait || wait->program.state != PROGRAM_ASKED)
        return;
    if (event->status == PROGRAM_MUST_BE_FETCHED)
        fetch_program(node, wait, (struct wire_bytes){event->bytes.data, event->bytes.length});
    else if (event->status == PROGRAM_NEEDS_LENDER)
        seek_lender(node, wait);
    else if (event->status == PROGRAM_NEEDS_BUILD)
        seek_build(node, wait);
    else if (event->status == PROGRAM_HAS_BUILD)
        take_build(node, wait, event->bytes);
    else if (event->status == PROGRAM_LACKS_BUILD)
        leave_host_out(node, wait, event->text ? event->text : "no memory");
    else if (event->status < 0)
        fail_wait(node, wait, event->status, event->text);
    else if (wait->program.is_for_locales)
        finish_locales(node, wait, event->found, event->text);
    else if (wait->kind == WAIT_PROGRAM)
        answer_task(node, wait, event);
    else if (!keep_description(wait, event->bytes) ||
             (event->found && !keep_found(wait, event->found)))
        fail_wait(node, wait, STATUS_NO_MEM, "no memory");
    else
        resume_wait(node, wait, event->text);
}
