/* SPDX-License-Identifier: BSD-3-Clause */
/* Serves the agents all the time, and a request when none of them is busy. */
#include "run/copies/service.h"

#include "base/command_words.h"
#include "base/mem.h"
#include "base/report.h"
#include "libpvm/private.h"
#include "os/clock.h"
#include "os/signals.h"
#include "run/copies/variable.h"
#include "run/files/folder_copy.h"
#include "run/files/replaced.h"
#include "run/files/returned.h"
#include "run/files/snapshot.h"
#include "run/protocol/machine.h"
#include "run/util/folder.h"
#include "run/util/tree.h"
#include "system/file.h"
#include "system/rand.h"

#include <errno.h>
#include <inttypes.h>
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LEVEL_WITH_COPIES = 12 }; /* older daemons start a task without its copy */

/* A host's copy, as the service knows it. */
struct host_copy {
    int tid; /* of its agent */
    char host[256];
    struct sender sender;
    struct job job;        /* holds the files that are coming back */
    struct strbuf place;   /* its path there; empty while no task can have run in it */
    struct strbuf failure; /* stays until the end */
    struct map beside;     /* path_key() of the names whose last version has got another name */
    struct map *inputs;    /* of the service */
    bool is_busy, is_lost;
};

struct service {
    struct options options;
    struct plan plan;
    struct snapshot snapshot;
    struct scratch scratch;
    struct folder_copy cache; /* the state that copies get */
    struct strbuf arguments;  /* word list */
    struct strbuf gone;       /* word list: the names of the state before it that have gone */
    struct map inputs;        /* path_key() of the first state's names that no host has written */
    struct strbuf refusal;    /* why there is no such state */
    struct map copies;        /* by the tid of the agent */
    struct map told;          /* path_key() of the warnings */
    struct display display;
    struct spool_file spools;
    struct sync_batch syncs;
    int signal_fd;
    bool is_cut_off; /* the daemon is gone, or halts */
};

static void warn_once(void *service, const char *text)
{
    if (set_add(&((struct service *)service)->told, path_key(text)))
        fprintf(stderr, "pvm: %s\n", text);
}

/* ---- the folder goes out ---- */

static void take_snapshot(struct service *service)
{
    struct strbuf inventory = {0}, lacking = {0};
    strbuf_fini(&service->refusal);
    snapshot_make(&service->snapshot, &inventory);
    if (*inventory.text) {
        text_addf(&service->refusal, "it cannot be sent, because %s", inventory.text);
        strbuf_fini(&inventory);
        return;
    }
    strbuf_fini(&service->gone);
    INVENTORY_EACH(entry, &service->cache.inventory)
        if (!file_mode(entry.name))
            words_add(&service->gone, entry.name);
    if (service->cache.edition == 0)
        need_memory(inventory_index(&inventory, &service->inputs) == 0);
    folder_copy_take(&service->cache, &service->scratch, inventory);
    folder_copy_fill(&service->cache);
    folder_copy_check(&service->cache, &lacking); /* each agent tells of these */
    strbuf_fini(&lacking);
}

static void send_inventory(struct service *service, struct host_copy *copy)
{
    const struct strbuf *inventory = &service->cache.inventory, *refusal = &service->refusal;
    copy->is_busy = true;
    if (refusal->length > 0) {
        record_put(&copy->sender.batch, RECORD_FATAL, 0, refusal->text, refusal->length);
        record_put(&copy->sender.batch, RECORD_CHECK, 0, NULL, 0);
        return;
    }
    record_put(&copy->sender.batch, RECORD_DELETED, 0, service->gone.text, service->gone.length);
    for (size_t i = 0; i < copy->beside.count; i++)
        record_put(&copy->sender.batch, RECORD_CLAIM, copy->beside.entries[i].key, NULL, 0);
    record_put(&copy->sender.batch, RECORD_FOLDER, 0, inventory->text, inventory->length);
    if (*inventory_left_out(inventory))
        display_say(&service->display, "the copies of this folder lack %s",
                    inventory_left_out(inventory));
}

static void send_wanted(const struct service *service, struct sender *sender,
                        const struct strbuf *keys)
{
    char path[PATH_BYTES];
    WORDS_EACH(key, keys) {
        path_format(path, "%s/%s", service->scratch.cache, key);
        sender_add_file(sender, path, &(struct stat){.st_mode = S_IFREG | S_IRUSR}, 0, key,
                        (struct file_note){.role = FILE_OF_FOLDER});
    }
    record_put(sender_tail(sender), RECORD_CHECK, 0, NULL, 0);
}

static void greet_agent(struct service *service, struct host_copy *copy, int tid)
{
    struct pvmhostinfo *hosts;
    int count = 0;
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid);
    pvm_config(&count, NULL, &hosts);
    while (count-- > 0)
        if (hosts[count].hi_tid == pvm_tidtohost(tid))
            str_copy(copy->host, sizeof(copy->host), hosts[count].hi_name);
    copy->tid = tid;
    copy->inputs = &service->inputs;
    copy->job = (struct job){.binding.number = service->copies.count, .host = copy->host};
    sender_init(&copy->sender);
    record_put(&copy->sender.batch, RECORD_JOB, 0, service->arguments.text,
               service->arguments.length);
    send_inventory(service, copy);
}

/* ---- files come back ---- */

static void keep_piece(struct service *service, struct host_copy *copy, const struct record *record)
{
    struct strbuf bytes = {0};
    record_put(&bytes, record->type, record->number, record->body.at, rd_left(&record->body));
    if (spool_add(&service->spools, &copy->job.streams[STREAM_FILES].spool, bytes.text,
                  bytes.length) < 0)
        fail_to_write(&copy->failure, temporary_folder());
    if (record->type == RECORD_FILE_DATA)
        record_put(&copy->sender.batch, RECORD_ACK, rd_left(&record->body), NULL, 0);
    strbuf_fini(&bytes);
}

/* The user's file of that name does not continue a version that was stored beside it, so a sync
 * must not give it to that host. And results do not count for the limit: run/files/snapshot.h. */
static void note_stored(void *context, const struct returned_file *file)
{
    struct host_copy *copy = context;
    map_remove(copy->inputs, path_key(file->name));
    map_remove(&copy->beside, path_key(file->name));
    if (!str_equal(file->path, file->name))
        set_add(&copy->beside, path_key(file->name));
}

/* A damaged copy counts as a failed job, so that none of its files takes or removes a name. */
static void store_files(struct service *service, struct host_copy *copy, bool is_damaged,
                        const char *failure)
{
    struct strbuf error = {0};
    copy->job.result.exit_status = is_damaged;
    returned_store(&(struct destination){&service->spools, &service->syncs, &service->display,
                                         &error, .is_of_tasks = true, .note = note_stored, copy},
                   &copy->job);
    sync_batch_commit(&service->syncs, &error);
    spool_clear(&service->spools, &copy->job.streams[STREAM_FILES].spool);
    text_fail(&copy->failure, "%s", error.length > 0 ? error.text : failure);
    if (copy->failure.length == 0)
        record_put(&copy->sender.batch, RECORD_SAFE, 0, NULL, 0);
    strbuf_fini(&error);
}

/* ---- messages ---- */

static void take_record(struct service *service, int tid, const struct record *record)
{
    struct host_copy *copy = entry_make(&service->copies, (uint32_t)tid, sizeof(*copy));
    struct strbuf body = record_text(record);
    const char *text = strbuf_text(&body);
    switch (record->type) {
    case RECORD_HELLO:
        greet_agent(service, copy, tid);
        break;
    case RECORD_FOLDER:
        send_wanted(service, &copy->sender, &body);
        break;
    case RECORD_READY:
        text_fail(&copy->place, "%s", text);
        copy->is_busy = false;
        break;
    case RECORD_UNFIT:
        text_fail(&copy->failure, "%s", text);
        copy->is_busy = false;
        break;
    case RECORD_RESULT:
        store_files(service, copy, record->number, text);
        copy->is_busy = false;
        break;
    case RECORD_NOTE:
        display_say(&service->display, "%s: %s", copy->host, text);
        break;
    case RECORD_ACK:
        copy->sender.unacknowledged_bytes -= record->number;
        break;
    case RECORD_ROOM:
        break;
    default:
        keep_piece(service, copy, record);
        break;
    }
    strbuf_fini(&body);
}

/* Returns false if there is none. */
static bool take_message(struct service *service)
{
    struct strbuf inbox = {0};
    struct record record;
    int tag = 0, tid = 0;
    const int message = pvm_nrecv(-1, -1);
    service->is_cut_off |= message < 0 || signal_to_end();
    if (message <= 0 || pvm_bufinfo(message, NULL, &tag, &tid) < 0)
        return false;
    if (tag == TAG_BATCH)
        batch_unpack(&inbox);
    else if (tag == TAG_TASK_EXIT && pvm_upkint(&tid, 1, 1) == 0)
        ((struct host_copy *)map_get(&service->copies, (uint32_t)tid))->is_lost = true;
    for (struct rd batch = text_reader(&inbox); record_next(&batch, &record);)
        take_record(service, tid, &record);
    strbuf_fini(&inbox);
    return true;
}

/* Returns true if an agent is busy. */
static bool send_batches(struct service *service)
{
    bool is_any_busy = false;
    MAP_EACH(struct host_copy, copy, &service->copies) {
        struct strbuf *batch = &copy->sender.batch, error = {0};
        copy->is_lost |= service->is_cut_off;
        if (copy->is_lost)
            continue;
        sender_fill(&copy->sender, &error);
        if (error.length > 0) /* the rest of the files would never come */
            record_put(batch, RECORD_CANCEL, 0, NULL, 0);
        if (batch->length > 0)
            batch_send(copy->tid, batch->text, batch->length);
        text_cut(batch, 0);
        strbuf_fini(&error);
        is_any_busy |= copy->is_busy;
    }
    return is_any_busy;
}

/* Returns when no agent is busy, and |fd| is -1 or can be read. */
static void serve_agents(struct service *service, int fd)
{
    struct pollfd polls[] = {{fd, POLLIN, 0}, {-1, POLLIN, 0}, {service->signal_fd, POLLIN, 0}};
    for (int *fds;;) {
        const bool is_busy = send_batches(service), was_cut_off = service->is_cut_off;
        if (!was_cut_off && (take_message(service) || service->is_cut_off))
            continue;
        if (!is_busy && (fd < 0 || was_cut_off || polls[0].revents))
            return;
        polls[0].fd = is_busy ? -1 : fd;
        polls[1].fd = pvm_getfds(&fds) > 0 ? *fds : -1;
        poll(polls, ARRAY_LEN(polls), -1);
        signals_drain();
    }
}

/* ---- requests ---- */

static void check_level(struct strbuf *error)
{
    struct report_line line;
    char *report = "";
    pvm_inquire("host", pvm_tidtohost(pvm_mytid()), 0, &report);
    for (const char *at = report; at && report_next(&at, &line);)
        if (str_equal(line.name, "level") && strtol(line.value, NULL, 10) < LEVEL_WITH_COPIES)
            text_fail(error, "a host has an older release of PVM, which gives tasks no copy of the "
                             "folder; update it, and `pvm halt` first");
}

static bool is_in_use(const struct host_copy *copy)
{
    return copy->place.length > 0 && !copy->is_lost;
}

static void order_agents(struct service *service, enum record_type type)
{
    MAP_EACH(struct host_copy, copy, &service->copies) {
        if (type != RECORD_CANCEL && !is_in_use(copy))
            continue;
        copy->is_busy = true;
        if (type == RECORD_FOLDER)
            send_inventory(service, copy);
        else
            record_put(&copy->sender.batch, type, 0, NULL, 0);
    }
    serve_agents(service, -1);
}

/* A sync settles the losses before it. A copy that no task has entered has lost nothing. */
static void explain_failures(struct service *service, const char *hosts, bool settles,
                             struct strbuf *error)
{
    MAP_EACH(struct host_copy, copy, &service->copies) {
        const bool counts = text_is_listed("*", hosts) || text_is_listed(copy->host, hosts);
        if (copy->place.length > 0 && (copy->failure.length > 0 || (copy->is_lost && counts)))
            text_addf(error, "%s%s: %s; its copy stays in %s until `pvm clean` there",
                      error->length > 0 ? ". " : "", copy->host,
                      copy->failure.length > 0
                          ? copy->failure.text
                          : "the link to it was lost, so its last files have not come back",
                      copy->place.text);
        if (copy->is_lost && settles)
            strbuf_fini(&copy->place);
    }
}

static void obey_request(struct service *service, const char *request, struct strbuf *error)
{
    const bool is_sync = str_has_prefix(request, "sync");
    order_agents(service, RECORD_RECALL);
    if (is_sync && !service->is_cut_off) {
        take_snapshot(service);
        MAP_EACH(struct host_copy, copy, &service->copies)
            if (is_in_use(copy) && service->refusal.length > 0)
                text_fail(error, "the copies keep the old folder: %s", service->refusal.text);
        if (service->refusal.length == 0)
            order_agents(service, RECORD_FOLDER);
    }
    if (!service->is_cut_off)
        check_level(error);
    explain_failures(service, request + strcspn(request, " "), is_sync, error);
}

static void send_answer(struct strbuf *text)
{
    write_all(STDOUT_FILENO, strbuf_text(text), text->length + 1);
    strbuf_fini(text);
}

/* The caller waits for each answer, so nothing stays in the buffer of the input. */
static void serve_requests(struct service *service)
{
    struct strbuf error = {0};
    char *request = NULL;
    for (bool is_last = false; !is_last;) {
        serve_agents(service, STDIN_FILENO);
        const bool is_asked = !service->is_cut_off &&
                              getdelim(&request, &(size_t){0}, 0, stdin) > 0;
        obey_request(service, is_asked ? request : "end *", &error);
        is_last = !is_asked || str_has_prefix(request, "end");
        free(request);
        request = NULL;
        if (is_last)
            order_agents(service, RECORD_CANCEL);
        if (is_asked || service->is_cut_off)
            send_answer(&error);
        else if (error.length > 0)
            warn_once(service, error.text);
    }
    strbuf_fini(&error);
}

/* ---- the start ---- */

/* Writes the name of the script that |command| runs, if it lies in the folder; else "". */
static const char *find_script(const char *folder, char **command, char real[PATH_BYTES])
{
    struct strbuf start = {0};
    const size_t count = *command ? str_list_length((const char *const *)command + 1) : 0;
    const size_t index = count ? command_find_code(*command, (const char **)command + 1, count) : 0;
    const char *path = command[index < count ? index + 1 : 0];
    const bool is_inside = path && realpath(path, real) && path_lies_in(real, folder);
    if (is_inside)
        file_read(real, strlen("\177ELF"), &start);
    const bool is_script = is_inside && !str_has_prefix(strbuf_text(&start), "\177ELF");
    strbuf_fini(&start);
    return is_script ? real + strlen(folder) + 1 : "";
}

static void send_variable(const struct strbuf *names, char **command)
{
    char mark[FOLDER_MARK_BYTES], real[PATH_BYTES];
    struct strbuf text = {0};
    folder_mark(".", mark);
    text_addf(&text,
              "%d" FOLDER_SEPARATOR "%" PRIx64 FOLDER_SEPARATOR "%s" FOLDER_SEPARATOR
              "%s" FOLDER_SEPARATOR,
              pvm_mytid(), rand_u64(), mark, find_script(names->text, command, real));
    WORDS_EACH(name, names)
        text_addf(&text, "%s" FOLDER_SEPARATOR, name);
    send_answer(&text);
}

/* It has a session of its own, so that Ctrl-C does not keep the files from coming back. */
int service_main(char **words)
{
    static struct service service;
    static char path[PATH_BYTES], *no_sources[] = {NULL};
    struct plan *plan = &service.plan;
    struct strbuf error = {0};
    struct stat status;
    setsid();
    unsetenv("PVMEPID");
    unsetenv("PVMCTX");
    service.signal_fd = signals_watch((int[]){SIGTERM, 0});
    service.options = (struct options){.sources = no_sources, .copies_folder = true};
    display_init(&service.display, &service.options);
    service.display.say = warn_once;
    service.display.context = &service;
    plan->options = &service.options;
    if (stat(*words, &status) == 0)
        set_add(&plan->apart, inode_key(&status));
    for (char **word = words + 1; *word && word[1]; word++)
        words_add(&service.arguments, word[1]);
    pvmsettaskname(WORKER_PROGRAM);
    if (folder_list(&plan->folders) < 0)
        text_fail(&error, "no working directory: %s; cd to a folder", strerror(errno));
    else if (pvm_mytid() < 0)
        text_fail(&error, "the folder cannot be offered to the hosts: %s", pvm_reason());
    else
        check_level(&error);
    const bool has_failed = error.length > 0;
    if (!has_failed) {
        machine_decline();
        service.scratch = (struct scratch){path, plan->folders.text, .problem = &service.refusal,
                                           -1};
        scratch_choose_parent(&service.scratch, 0);
        service.snapshot = (struct snapshot){plan, NEVER, NEVER, .sent = &service.inputs};
        sync_batch_begin(&service.syncs, NULL);
        take_snapshot(&service);
        service.snapshot.run_us = clock_wall_us();
    }
    send_answer(&error);
    if (has_failed)
        return EXIT_TROUBLE;
    send_variable(&plan->folders, words + 1);
    serve_requests(&service);
    replaced_describe_removed(0, &error);
    if (error.length > 0)
        warn_once(&service, error.text);
    if (*path)
        scratch_remove(path);
    pvm_exit();
    return 0;
}
