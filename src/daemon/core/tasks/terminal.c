/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends lines up the chain of spawners, and recognises a program that could not start. */
#include "core/tasks/terminal.h"

#include "base/hash.h"
#include "base/loader.h"
#include "base/logtext.h"
#include "core/tasks/child.h"

#include <string.h>

enum { NOTE_BYTES = 2048, QUOTED_BYTES_MAX = 600, HOPS_MAX = 64, TOLD_MAX = 4096 };
enum { SIGNAL_ILLEGAL = 4, EXIT_CANNOT_EXECUTE = 126, EXIT_NOT_FOUND = 127 };

static void show_line(struct node *node, struct conn *conn, const char *text)
{
    node_answer(node, conn, &(struct message){.type = TM_NOTE, .tm_note = {text}});
}

/* Returns true if |task| has not got |text| before, and remembers the text. */
static bool remember_line(struct task *task, const char *text)
{
    const uint64_t hash = hash_text(HASH_BEGIN, text);
    if (map_get_flags(&task->told, hash))
        return false;
    if (task->told.count < TOLD_MAX)
        (void)map_put_flags(&task->told, hash, 1); /* without memory the line may repeat */
    return true;
}

/* Shows the line to each local task in the chain of spawners, and sends it on where the chain
 * leaves this host. */
static void deliver_note(struct node *node, struct wire_dm_note note)
{
    for (; note.tid && node_is_own_tid(node, note.tid) && note.hops < HOPS_MAX; note.hops++) {
        struct task *task = task_find(&node->tasks, note.tid);
        if (!task || !remember_line(task, note.text))
            return;
        show_line(node, task->conn, note.text);
        note.tid = task->child && task->child->sink.tid <= 0 ? task->child->spawner : 0;
    }
    const struct host *host = note.tid ? host_by_tid(&node->hosts, note.tid) : NULL;
    if (host && note.hops < HOPS_MAX)
        node_send(node, host->info.epoch, &(struct message){.type = DM_NOTE, .dm_note = note});
}

void note_message(struct node *node, uint64_t peer, const struct message *message)
{
    if (node_is_own_tid(node, message->dm_note.tid))
        deliver_note(node, message->dm_note);
}

void terminal_tell(struct node *node, uint32_t tid, const char *format, ...)
{
    char text[NOTE_BYTES];
    const size_t length = str_format(text, sizeof(text), "host \"%s\": ", node->config.name);
    va_list args;
    va_start(args, format);
    str_format_args(text + length, sizeof(text) - length, format, args);
    va_end(args);
    node_log(node, LOG_LEVEL_INFO, "%s", text + length);
    deliver_note(node, (struct wire_dm_note){.tid = tid, .text = text});
}

/* The remedy if |line|, the last output of a process, shows that it could not start; else NULL.
 * Loaders, shells and os/spawn.c exit with 126 or 127, but glibc's loader exits with 1 if a library
 * is too old. */
static const char *find_remedy(const char *line, int exit_status)
{
    const enum loader_verdict verdict = loader_judge(line);
    if (verdict != LOADER_ACCEPTS)
        return loader_explain(verdict);
    if (exit_status != EXIT_CANNOT_EXECUTE && exit_status != EXIT_NOT_FOUND)
        return NULL;
    return strstr(line, "librar") ? "install that library there, or link statically"
                                  : "try it there in a shell";
}

void terminal_tell_end(struct node *node, const struct child *child, int32_t wait_status)
{
    const struct task *task = child->task;
    const char *line;
    int length = wait_status ? logtext_last_line(&child->tail, QUOTED_BYTES_MAX, &line) : 0;

    if (child->is_copy && (wait_status & 0x7f) == SIGNAL_ILLEGAL)
        terminal_tell(node, child->spawner,
                      "%s has an instruction that this processor lacks; compile it without "
                      "-march=native",
                      task ? task->name : "the program");
    /* A task without a cookie has enrolled, so it did start. A sink has got the line already, and
     * lacks only the remedy for a loader's. */
    if (length == 0 || !task || !task->cookie ||
        (child->sink.tid > 0 && loader_judge(line) == LOADER_ACCEPTS))
        return;
    const char *remedy = find_remedy(line, wait_status >> 8 & 0xff);
    const int name_length = (int)strlen(task->name);

    if (!remedy)
        return;
    /* Our message begins with the program's name, so the quotation need not repeat it. */
    if (length > name_length + 2 && str_has_prefix(line, task->name) &&
        str_has_prefix(line + name_length, ": ")) {
        line += name_length + 2;
        length -= name_length + 2;
    }
    terminal_tell(node, child->spawner, "%s cannot start: %.*s; %s", task->name, length, line,
                  remedy);
}
