/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the commands that a page may ask for. */
#include "web/actions.h"

#include "base/json.h"
#include "base/mem.h"
#include "console/common/console.h"
#include "console/tasks/paths.h"
#include "system/capture.h"
#include "system/self.h"
#include "web/findings.h"
#include "web/model.h"
#include "web/stored.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { OUTPUT_BYTES_MAX = 1 << 20 };

char *action_find_program(const char *name, char path[PROGRAM_PATH_BYTES])
{
    char self[PROGRAM_PATH_BYTES] = "";
    self_program(self, sizeof(self));
    const char *slash = strrchr(self, '/');
    if (slash) {
        str_format(path, PROGRAM_PATH_BYTES, "%.*s/%s", (int)(slash - self), self, name);
        if (access(path, X_OK) == 0)
            return path;
    }
    str_copy(path, PROGRAM_PATH_BYTES, name);
    return path;
}

static enum action_result run_console(const struct word_list *words, bool wants_text,
                                      struct strbuf *output)
{
    char path[PROGRAM_PATH_BYTES], *argv[REQUEST_WORDS_MAX + 3] = {path, words->words[0], "--json"};
    struct strbuf errors = {0};
    struct capture console = {.argv = argv, .is_detached = true, .output = output,
                              .errors = &errors, .bytes_max = OUTPUT_BYTES_MAX};
    action_find_program("pvm", path);
    memcpy(argv + (wants_text ? 2 : 3), words->words + 1, (size_t)words->count * sizeof(*argv));
    const int error = capture_run(&console);
    if (error)
        strbuf_addf(output, "%s cannot be started: %s; install it beside pvmweb", path,
                    strerror(error));
    if (console.wait_status != 0 || wants_text)
        strbuf_add(output, strbuf_text(&errors), errors.length);
    strbuf_fini(&errors);
    return console.wait_status == 0 ? ACTION_DONE : ACTION_FAILED;
}

/* Writes the result of a spawn as the console would, as text or JSON. */
static void describe_spawn(const char *program, int started, const int *tids, int count,
                           bool wants_text, struct strbuf *output)
{
    void (*add)(struct strbuf *, const char *, ...) = wants_text ? strbuf_addf : json_addf;
    add(output, wants_text ? "%d successful\n" : "{command:'spawn' successful:%d tasks:[",
        MAX_OF(started, 0));
    for (int i = 0; i < count; i++) {
        if (i < started)
            add(output, wants_text ? "t%x\n" : "{tid:'t%x'}", (unsigned)tids[i]);
        else
            add(output, wants_text ? "%s\n" : "{error:%s}",
                pvm_text(started < 0 ? started : tids[i]));
    }
    if (!wants_text) {
        json_addf(output, "] status:%d}", started == count ? 0 : 1);
        strbuf_addf(output, "\n");
    } else if (started == 0 && tids[0] == PvmNoFile && !strchr(program, '/')) {
        strbuf_addf(output, "Daemons do not search PATH; write the path of the program.\n");
    }
}

static enum action_result spawn_tasks(struct word_list *words, bool wants_text,
                                      struct strbuf *output)
{
    struct spawn_options options;
    struct paths paths;
    char error[SPAWN_ERROR_BYTES_MAX];
    if (spawn_options_parse(words->count, words->words, &options, error) < 0)
        strbuf_addf(output, "spawn: %s", error);
    else if (options.first == words->count)
        strbuf_addf(output, "spawn needs a program; name it after the options");
    else if (options.output_file || options.traced)
        strbuf_addf(output, "spawn: output and events come to this page; for files use `pvm`");
    if (output->length)
        return ACTION_INVALID;
    int *tids = need(mem_calloc((size_t)options.count, sizeof(*tids)));
    paths_resolve(&paths, words->words[options.first], &options);
    const int started = pvm_spawn(paths.program, words->words + options.first + 1,
                                  options.flags | PvmNoSpawnParent, paths.where, options.count,
                                  tids);
    describe_spawn(paths.program, started, tids, options.count, wants_text, output);
    mem_free(tids);
    return started == options.count ? ACTION_DONE : ACTION_FAILED;
}

/* Calls |act| under the lock, with the hexadecimal number that is the only argument. */
static enum action_result act_on_model(bool (*act)(uint64_t key), const char *usage,
                                       const struct word_list *words, struct strbuf *output)
{
    model_lock();
    const bool is_done = words->count == 2 && act(strtoull(words->words[1], NULL, 16));
    model_unlock();
    strbuf_addf(output, "%s", is_done ? "{}" : usage);
    return is_done ? ACTION_DONE : ACTION_FAILED;
}

/* A detached run needs no daemon here. */
static enum action_result order_run(const struct word_list *words, bool wants_text,
                                    struct strbuf *output)
{
    const enum action_result result = run_console(words, wants_text, output);
    model_lock();
    if (words->count > 2)
        stored_expect_named(words->words[1]);
    model_unlock();
    return result;
}

enum action_result action_run(struct word_list *words, bool wants_text, struct strbuf *output)
{
    static const char *const commands[] = {"spawn", "kill",   "sig",   "stack", "why",
                                           "add",   "delete", "reset", "halt", "runs"};
    if (str_equal(words->words[0], "dismiss"))
        return act_on_model(findings_dismiss,
                            "dismiss takes the key of a problem or the id of an ended run", words,
                            output);
    if (str_equal(words->words[0], "look"))
        return act_on_model(stored_look, "look takes the id of a detached run", words, output);
    if (str_equal(words->words[0], "runs"))
        return order_run(words, wants_text, output);
    if (model.is_over) {
        strbuf_addf(output, "no daemon is running; `pvm` starts one");
        return ACTION_FAILED;
    }
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        if (str_equal(words->words[0], commands[i]))
            return i ? run_console(words, wants_text, output)
                     : spawn_tasks(words, wants_text, output);
    strbuf_addf(output, "\"%s\" is not an action of this page; use one of:", words->words[0]);
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        strbuf_addf(output, " %s", commands[i]);
    return ACTION_INVALID;
}
