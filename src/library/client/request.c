/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Requests to the daemon and their answers, tied by a wait number. Each request has one record here
 * from client_request() until its answer is taken, it is forgotten, or the connection is gone.
 */
#include "client/request.h"

#include "base/mem.h"
#include "client/direct.h"
#include "client/forget.h"
#include "client/life.h"
#include "client/manager.h"
#include "client/membership.h"
#include "client/opts.h"
#include "client/out.h"
#include "client/refuse.h"
#include "client/upload.h"

#include <string.h>

enum {
    SPAWN_COUNT_MAX = 262143, /* local part of a tid */
    HOSTS_MAX = 4095,
    NOTIFY_TASK_EXIT = 1,
    NOTIFY_HOST_DELETE = 2,
    NOTIFY_HOST_ADD = 3,
    NOTIFY_ROUTE_ADD = 4,
    NOTIFY_ROUTE_DELETE = 5,
    NOTIFY_CANCEL = 256,
    SIGNAL_KILL = 9,
    SIGNAL_TERM = 15,
    OPTION_RESERVED_TIDS = 11,
    /* A task that shares memory with its daemon can poll for answers, which halves their time. */
    REQUESTS_BEFORE_ROUTE = 32
};

struct request {
    enum message_type type;
    uint64_t hash; /* chain_question() */
    bool is_answered;
    int failure;           /* instead of an answer; 0 = none */
    struct slice answer;
    struct reason_lines reasons; /* that came before the answer */
    int manager;           /* the tid that was asked; 0 = the daemon */
    struct slice question; /* resent to the daemon if the manager ends */
    struct upload *upload; /* of a long put; NULL */
};

/* 0 and the encoded |message|, or an error. */
static int encode_message(const struct message *message, struct slice *body)
{
    struct wr wr = {0};
    message_encode(&wr, message);
    *body = (struct slice){0};
    if (!wr.bad && wr.length <= FRAME_CONTROL_BYTES_MAX)
        *body = slice_copy(wr.bytes, wr.length);
    const bool too_long = !wr.bad && wr.length > FRAME_CONTROL_BYTES_MAX;
    wr_fini(&wr);
    if (too_long)
        return CLIENT_PvmBadParam;
    return body->buf ? 0 : CLIENT_PvmNoMem;
}

/* Takes over the reference to |body|, unless there is no memory. */
static int queue_body(struct client *client, struct slice body)
{
    const struct frame_header header = {
        .kind = FRAME_CONTROL, .source = (uint32_t)client->identity.tid, .destination = TID_DAEMON};
    if (out_reserve(&client->out, 1) < 0)
        return CLIENT_PvmNoMem;
    out_put(&client->out, &header, NULL, body, (struct slice){0}, false);
    return 0;
}

int request_queue(struct client *client, const struct message *message)
{
    struct slice body;
    int status = encode_message(message, &body);
    if (status == CLIENT_PvmBadParam)
        reason_give(client, status, "the arguments take more than %d MiB together; pass long data "
                                    "in a file or a message", FRAME_CONTROL_BYTES_MAX >> 20);
    if (status == 0)
        status = queue_body(client, body);
    if (status < 0)
        slice_drop(&body);
    return status;
}

/* A request and its answer begin with the field |wait|. The compiler compares the names. */
static bool has_answer(enum message_type type)
{
#define FIELD_NAME(kind, name) #name " "
#define BEGINS_WITH_WAIT(TYPE, message, number)                                                    \
    case TYPE:                                                                                     \
        return strncmp("" MSG_##message(FIELD_NAME), "wait ", 5) == 0;
    switch (type) {
        MSG_TABLE(BEGINS_WITH_WAIT)
    default:
        return false;
    }
}

static void request_destroy(struct request *request)
{
    if (!request)
        return;
    slice_drop(&request->answer);
    slice_drop(&request->question);
    mem_free(request->upload);
    reason_lines_fini(&request->reasons);
    mem_free(request);
}

static PRINTF_LIKE(2, 3) void give_reason(struct request *request, const char *format, ...)
{
    char text[512];
    va_list args;
    va_start(args, format);
    str_format_args(text, sizeof(text), format, args);
    va_end(args);
    reason_lines_add(&request->reasons, REASON_OTHER, text);
}

/* Sends the request to the resource manager or the daemon. */
static int send_request(struct client *client, struct request *request, int wait,
                        const struct message *message)
{
    if (upload_is_needed(&client->config, message)) {
        request->upload = upload_create(&client->config, &message->tm_putinfo);
        if (!request->upload)
            return CLIENT_PvmNoMem;
        message = upload_next(request->upload);
    }
    const int manager = manager_of(client, message->type);
    if (!manager)
        return request_queue(client, message);
    int status = encode_message(message, &request->question);
    if (status == 0)
        status = manager_ask(client, wait, message);
    if (status == 0)
        request->manager = manager;
    return status;
}

/* The manager may have started the tasks, so the daemon must not start them again. */
static void fail_spawn(struct request *request, int manager)
{
    const struct message failure = {.type = TM_SPAWNED, .tm_spawned.status = CLIENT_PvmHostFail};
    give_reason(request,
                "the resource manager t%x ended before it answered, and may have started the "
                "tasks; look with `pvm ps -a` before you spawn them again", (unsigned)manager);
    request->failure = encode_message(&failure, &request->answer);
    request->is_answered = true;
}

void requests_task_ended(struct client *client, int tid)
{
    if (client->identity.manager == tid) /* TM_SERVICES follows only when the log has the end */
        client->identity.manager = 0;
    MAP_EACH(struct request, request, &client->requests) {
        if (request->manager != tid || request->is_answered)
            continue;
        request->manager = 0;
        if (request->type == TM_SPAWN) {
            fail_spawn(request, tid);
        } else if (queue_body(client, request->question) == 0) {
            request->question = (struct slice){0};
        } else {
            request->is_answered = true;
            request->failure = CLIENT_PvmNoMem;
        }
    }
}

bool request_takes(struct client *client, const struct msg *msg)
{
    struct request *request = map_get(&client->requests, (uint64_t)(uint32_t)msg->wait_id);
    struct message answer;
    struct arena arena = {0};
    if (!request || !request->manager || request->manager != msg->source || request->is_answered)
        return false;
    request->failure = manager_read(msg, msg->wait_id, &arena, &answer)
                           ? encode_message(&answer, &request->answer)
                           : CLIENT_PvmBadMsg;
    request->is_answered = true;
    arena_fini(&arena);
    return true;
}

int client_request(struct client *client, struct message *message)
{
    if (!has_answer(message->type))
        return request_queue(client, message);
    int wait = client->last_wait;
    do
        wait = wait == INT32_MAX ? 1 : wait + 1;
    while (map_get(&client->requests, (uint64_t)wait));
    struct request *request = map_make(&client->requests, (uint64_t)wait, sizeof(*request));
    if (!request)
        return CLIENT_PvmNoMem;
    request->type = message->type;
    request->hash = chain_question(message);
    /* Every such message begins with its wait number. */
    message->tm_done.wait = (uint32_t)wait;
    const int status = send_request(client, request, wait, message);
    if (status < 0) {
        client_forget(client, wait);
        return status;
    }
    client->last_wait = wait;
    if (++client->requests_made == REQUESTS_BEFORE_ROUTE)
        client_want_daemon_route(client);
    return wait;
}

/* Appends |piece| to |answer|. The first piece says how long the whole is. 0 or an error. */
static int append_piece(struct slice *answer, const struct wire_tm_piece *piece)
{
    const uint64_t length = (uint64_t)answer->length + piece->bytes.length + piece->left;
    if (length > 2 * WIRE_MBOX_BYTES_MAX || (answer->buf && length != answer->buf->capacity))
        return CLIENT_PvmBadMsg;
    if (!answer->buf)
        answer->buf = buf_create((size_t)length);
    if (!answer->buf)
        return CLIENT_PvmNoMem;
    answer->data = answer->buf->data;
    memcpy(answer->buf->data + answer->length, piece->bytes.data, piece->bytes.length);
    answer->length += piece->bytes.length;
    return 0;
}

/* After a failure the rest is still fetched, since the daemon holds it until then. */
static int take_piece(struct client *client, struct request *request,
                      const struct wire_tm_piece *piece)
{
    const struct message more = {.type = TM_MORE, .tm_more = {piece->wait}};
    if (!request->failure)
        request->failure = append_piece(&request->answer, piece);
    request->is_answered = piece->left == 0;
    return request->is_answered ? 0 : request_queue(client, &more);
}

/* |message| is |body|, decoded. */
static int take_answer(struct client *client, struct request *request,
                       const struct message *message, const struct slice *body)
{
    if (message->type == TM_PIECE)
        return take_piece(client, request, &message->tm_piece);
    if (upload_has_more(request->upload) && message->type == TM_DONE &&
        message->tm_done.status == 0)
        return request_queue(client, upload_next(request->upload));
    slice_drop(&request->answer);
    request->answer = slice_copy(body->data, body->length);
    request->is_answered = request->answer.buf != NULL;
    return request->is_answered ? 0 : CLIENT_PvmNoMem;
}

int request_answered(struct client *client, const struct slice *body)
{
    struct arena arena = {0};
    struct message message;
    const int decoded = message_decode(body->data, body->length, &arena, &message);
    if (decoded < 0) {
        arena_fini(&arena);
        if (decoded == MESSAGE_NO_MEMORY)
            return CLIENT_PvmNoMem;
        client->stats.frames_bad++;
        return 0;
    }
    int status = 0;
    if (message.type == TM_ENROLLED) {
        status = life_enrolled(client, &message.tm_enrolled);
    } else if (message.type == TM_SERVICES) {
        life_services(client, &message.tm_services);
    } else if (message.type == TM_FORGET) {
        status = forget_peers(client, &message.tm_forget);
    } else if (message.type == TM_FENCES) {
        client->chain.has_fences |= message.tm_fences.has_fences;
    } else if (message.type == TM_CAUSE) {
        status = chain_take_last(client, &message.tm_cause);
    } else if (message.type == TM_TEAM_STATE) {
        status = membership_input(client, body);
    } else if (message.type == TM_SUSPENDED) {
        client->identity.is_suspended = message.tm_suspended.is_on;
        if (!message.tm_suspended.is_on)
            client->identity.resumptions++;
    } else if (has_answer(message.type)) {
        const uint32_t wait = message.tm_done.wait;
        struct request *request = map_get(&client->requests, wait);
        if (request && message.type == TM_REASON) {
            const struct wire_tm_reason *reason = &message.tm_reason;
            if (reason->code != REASON_WAITING)
                reason_lines_add(&request->reasons, reason->code, reason->text);
            else if (client->config.show_waiting)
                client->config.show_waiting(reason->text);
        } else if (request && !request->is_answered) {
            status = take_answer(client, request, &message, body);
        }
    }
    arena_fini(&arena);
    return status;
}

int client_answer(struct client *client, int wait, struct arena *arena, struct message *answer)
{
    struct request *request = wait > 0 ? map_get(&client->requests, (uint64_t)wait) : NULL;
    if (!request)
        return CLIENT_PvmSysErr;
    if (!request->is_answered)
        return 0;
    const int failure = request->failure;
    if (failure) {
        client_forget(client, wait);
        return failure;
    }
    if (message_decode(request->answer.data, request->answer.length, arena, answer) < 0)
        return CLIENT_PvmNoMem; /* it was validated on arrival */
    chain_learn_answer(client, request->type, request->hash, answer, request->answer);
    reasons_take(client, &request->reasons);
    client_forget(client, wait);
    return 1;
}

enum message_type client_request_type(const struct client *client, int wait)
{
    const struct request *request = wait > 0 ? map_get(&client->requests, (uint64_t)wait) : NULL;
    return request ? request->type : MESSAGE_NONE;
}

void client_forget(struct client *client, int wait)
{
    if (wait > 0)
        request_destroy(map_remove(&client->requests, (uint64_t)wait));
}

bool requests_are_awaited(const struct client *client)
{
    MAP_EACH(const struct request, request, &client->requests)
        if (request->type != TM_REACH)
            return true;
    return false;
}

void requests_clear(struct client *client)
{
    MAP_EACH(struct request, request, &client->requests)
        request_destroy(request);
    map_fini(&client->requests);
}

static struct wire_texts texts_of(char *const *texts)
{
    const char *const *items = (const char *const *)texts;
    return (struct wire_texts){str_list_length(items), items};
}

static bool has_overlong(const struct wire_texts *texts)
{
    for (size_t i = 0; i < texts->count; i++)
        if (strlen(texts->items[i]) > WIRE_TEXT_BYTES_MAX)
            return true;
    return false;
}

int client_spawn(struct client *client, const char *file, char *const *argv, int flags,
                 const char *where, int count, char *const *environment,
                 const struct wire_caller *caller)
{
    if (count < 1 || count > SPAWN_COUNT_MAX || !file)
        return CLIENT_PvmBadParam;
    struct wire_sink sinks[2];
    client_child_sinks(client, sinks);
    struct message message = {
        .type = TM_SPAWN,
        .tm_spawn =
            {
                .file = file,
                .flags = (uint32_t)flags,
                .where = where ? where : "",
                .count = (uint32_t)count,
                .argv = texts_of(argv),
                .environment = texts_of(environment),
                .context = (uint32_t)client->thread->context,
                .sinks = {.count = 2, .items = sinks},
                .caller = {.count = caller ? 1 : 0, .items = caller},
            },
    };
    if (has_overlong(&message.tm_spawn.argv) || has_overlong(&message.tm_spawn.environment))
        return reason_give(client, CLIENT_PvmNoMem, "an argument or exported variable is longer "
                                                    "than 1 MiB; pass long data in a file");
    return client_request(client, &message);
}

static int request_hosts(struct client *client, enum message_type type, char *const *names,
                         int count)
{
    if (count < 1 || count > HOSTS_MAX || !names)
        return CLIENT_PvmBadParam;
    for (int i = 0; i < count; i++)
        if (!names[i])
            return CLIENT_PvmBadParam;
    struct message message = {.type = type};
    struct wire_texts *hosts = type == TM_ADDHOSTS ? &message.tm_addhosts.hosts
                                                   : &message.tm_delhosts.hosts;
    *hosts = (struct wire_texts){(size_t)count, (const char *const *)names};
    return client_request(client, &message);
}

int client_addhosts(struct client *client, char *const *names, int count)
{
    return request_hosts(client, TM_ADDHOSTS, names, count);
}

int client_delhosts(struct client *client, char *const *names, int count)
{
    return request_hosts(client, TM_DELHOSTS, names, count);
}

int client_register(struct client *client, int service, const struct client_tracer *tracer)
{
    struct message message = {.type = TM_REGISTER, .tm_register = {.service = (uint8_t)service}};
    struct wire_tracer wishes;
    if (tracer) {
        wishes = (struct wire_tracer){.tid = (uint32_t)client->identity.tid,
                                      .trace_context = (uint32_t)tracer->trace_context,
                                      .trace_tag = tracer->trace_tag,
                                      .output_context = (uint32_t)tracer->output_context,
                                      .output_tag = tracer->output_tag,
                                      .mask = tracer->mask,
                                      .buffer = tracer->buffer,
                                      .options = tracer->options};
        message.tm_register.tracer = (struct wire_tracer_list){1, &wishes};
    }
    return client_request(client, &message);
}

int client_mstat(struct client *client, const char *host)
{
    if (!host || !*host)
        return CLIENT_PvmBadParam;
    struct message message = {.type = TM_MSTAT, .tm_mstat = {.host = host}};
    return client_request(client, &message);
}

int client_pstat(struct client *client, int tid)
{
    if (!tid_is_task(tid))
        return refuse_tid(client, CLIENT_PvmBadParam, tid);
    struct message message = {.type = TM_PSTAT, .tm_pstat = {.tid = (uint32_t)tid}};
    return client_request(client, &message);
}

int client_sendsig(struct client *client, int tid, int signal)
{
    if (!tid_is_task(tid))
        return refuse_tid(client, CLIENT_PvmBadParam, tid);
    struct message message = {.type = TM_SIGNAL,
                              .tm_signal = {.tid = (uint32_t)tid, .signal = signal}};
    if (signal == SIGNAL_KILL || signal == SIGNAL_TERM)
        roll_tell(client, tid);
    return client_request(client, &message);
}

/* Checks |count| and |tids| for each kind of notice (NTF-2 to NTF-5). */
static int notify_check(struct client *client, int what, int count, const int *tids)
{
    switch (what) {
    case NOTIFY_HOST_ADD:
    case NOTIFY_ROUTE_ADD:
        return 0;
    case NOTIFY_TASK_EXIT:
    case NOTIFY_HOST_DELETE:
    case NOTIFY_ROUTE_DELETE:
        if (count < 1 || !tids)
            return CLIENT_PvmBadParam;
        for (int i = 0; what != NOTIFY_HOST_DELETE && i < count; i++)
            if (!tid_is_task(tids[i]))
                return refuse_tid(client, CLIENT_PvmBadParam, tids[i]);
        return 0;
    default:
        return CLIENT_PvmBadParam;
    }
}

int client_notify(struct client *client, int what, int tag, int count, const int *tids)
{
    if (tag < 0 && !opts_value(client, OPTION_RESERVED_TIDS))
        return refuse_tag(client, tag);
    const int kind = what & ~NOTIFY_CANCEL;
    if (notify_check(client, kind, count, tids) < 0)
        return CLIENT_PvmBadParam;
    if (kind == NOTIFY_ROUTE_ADD || kind == NOTIFY_ROUTE_DELETE)
        return direct_notify(client, what, tag, count, tids);
    const bool has_tids = kind != NOTIFY_HOST_ADD;
    for (int i = 0; has_tids && what != kind && i < count; i++)
        roll_expect_cancelled(client, tids[i]);
    struct message message = {
        .type = TM_NOTIFY,
        .tm_notify =
            {
                .what = what,
                .context = (uint32_t)client->thread->context,
                .tag = tag,
                .count = count,
                .tids = {.count = has_tids ? (size_t)count : 0, .items = (const uint32_t *)tids},
            },
    };
    return client_request(client, &message);
}
