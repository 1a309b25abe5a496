/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns mailbox requests into commands, applies them and builds the answers. */
#include "core/replicated/mbox_request.h"

#include "core/state/download.h"
#include "core/state/reason.h"
#include "core/tables/mbox_state.h"

enum {
    SHORT_ANSWER_BYTES = 64 * 1024, /* longer ones are fetched: one put may serve many tasks */
    SHORT_TABLES_BYTES = 256 * 1024 /* longer ones are listed for one task at a time */
};

/* ---- asking ---- */

/* False: it was refused. */
static bool ask_in_order(struct node *node, struct conn *conn, uint32_t wait, uint32_t order,
                         const struct message *command)
{
    struct command_ask ask = {.conn = conn, .wait = wait, .lane = COMMAND_SHORT, .order = order};
    if (command_ask(node, &ask, command) == 0)
        return true;
    reason_tell(node, &(struct asker){.conn = conn, .wait = wait},
                "host \"%s\" has no room for more requests to mailboxes at a time; try again",
                node->config.name);
    node_answer_done(node, conn, wait, STATUS_NO_MEM);
    return false;
}

static bool ask(struct node *node, struct conn *conn, uint32_t wait, const struct message *command)
{
    return ask_in_order(node, conn, wait, conn->task->tid, command);
}

static void ask_put(struct node *node, struct conn *conn, const struct wire_tm_putpiece *put)
{
    const uint32_t tid = conn->task->tid;
    struct message command = {.type = CMD_MBOX_PUT,
                              .cmd_mbox_put = {.tid = tid,
                                               .name = put->name,
                                               .index = put->index,
                                               .flags = put->flags,
                                               .message = put->message,
                                               .upload = put->wait,
                                               .offset = put->offset,
                                               .left = put->left}};
    conn->task->is_in_log = true;
    if (put->message.length > WIRE_MBOX_PIECE_BYTES_MAX) {
        node_answer_done(node, conn, put->wait, STATUS_NO_MEM);
    } else if (!ask(node, conn, put->wait, &command) && put->offset) {
        /* A piece without a name fails on all hosts, which drops the pieces before it. */
        command.cmd_mbox_put = (struct wire_cmd_mbox_put){.tid = tid, .upload = put->wait};
        command_submit(node, tid, &command);
    }
}

void putinfo_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_putinfo *put = &message->tm_putinfo;
    ask_put(node, conn, &(struct wire_tm_putpiece){put->wait, put->name, put->index, put->flags,
                                                   put->message, 0, 0});
}

void putpiece_request(struct node *node, struct conn *conn, const struct message *message)
{
    ask_put(node, conn, &message->tm_putpiece);
}

void recvinfo_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_recvinfo *recv = &message->tm_recvinfo;
    struct message command = {
        .type = CMD_MBOX_RECV,
        .cmd_mbox_recv = {conn->task->tid, recv->name, recv->index, recv->flags}};
    conn->task->is_in_log |= recv->flags & MBOX_WAIT_FOR_INFO;
    ask(node, conn, recv->wait, &command);
}

void delinfo_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_delinfo *request = &message->tm_delinfo;
    struct message command = {.type = CMD_MBOX_DEL,
                              .cmd_mbox_del = {.tid = conn->task->tid,
                                               .name = request->name,
                                               .index = request->index,
                                               .flags = request->flags}};
    ask(node, conn, request->wait, &command);
}

void listinfo_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_listinfo *list = &message->tm_listinfo;
    struct message command = {.type = CMD_MBOX_LIST,
                              .cmd_mbox_list = {.tid = conn->task->tid, .pattern = list->pattern}};
    const bool is_long = node->mboxes.table_bytes > SHORT_TABLES_BYTES;
    ask_in_order(node, conn, list->wait, is_long ? node_daemon_tid(node) : conn->task->tid,
                 &command);
}

void resetinfo_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_resetinfo *reset = &message->tm_resetinfo;
    struct message command = {
        .type = CMD_MBOX_RESET,
        .cmd_mbox_reset = {.name = reset->name, .index = reset->index, .tids = reset->tids}};
    ask(node, conn, reset->wait, &command);
}

static void confirm(struct node *node, uint64_t number)
{
    struct message command = {.type = CMD_MBOX_CONFIRM, .cmd_mbox_confirm = {.number = number}};
    command_submit(node, 0, &command);
}

void mbox_confirm_own(struct node *node)
{
    LIST_EACH_ENTRY(struct mbox_taken, taken, &node->mboxes.taken, link) {
        if (taken->epoch == node->config.epoch)
            confirm(node, taken->number);
    }
}

/* ---- answering ---- */

/* A TM_INFO up to the bytes of its message, which are its end. */
static struct slice info_head(uint32_t wait, int32_t status, size_t length)
{
    uint8_t bytes[sizeof(uint16_t) + 3 * sizeof(uint32_t)];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    wr_u16(&wr, TM_INFO);
    wr_u32(&wr, wait);
    wr_u32(&wr, (uint32_t)status);
    wr_u32(&wr, (uint32_t)length);
    return slice_copy(bytes, sizeof(bytes));
}

/* Starts a download and suppresses the ordinary answer of |command|. */
static void start_download(struct node *node, struct command *command, struct slice head,
                           const struct slices *rest)
{
    download_begin(node, command->conn, command->wait, head, rest);
    command->conn = NULL;
}

/* Builds the answer to a read. |body| is NULL after an error. */
static struct message read_answer(struct node *node, struct command *command, int32_t status,
                                  const struct mbox_body *body)
{
    struct message answer = {.type = TM_INFO, .tm_info = {.status = status}};
    if (!body || !command->conn)
        return answer;
    if (body->pieces.count > 1 || body->length > SHORT_ANSWER_BYTES) {
        struct slice head = info_head(command->wait, status, body->length);
        start_download(node, command, head, &body->pieces);
        slice_drop(&head);
    } else {
        answer.tm_info.message = (struct wire_bytes){body->pieces.items[0].data, body->length};
    }
    return answer;
}

static void tell_if_full(struct node *node, const struct command *own, int32_t status)
{
    if (!own || status != STATUS_NO_MEM)
        return;
    const struct asker asker = {.conn = own->conn, .wait = own->wait};
    reason_tell(node, &asker,
                "the mailboxes have no room for this: messages take %u of %d MiB, names and "
                "entries %u of %d MiB; delete entries with pvm_delinfo()",
                (unsigned)(node->mboxes.body_bytes >> 20), MBOX_BODIES_BYTES_MAX >> 20,
                (unsigned)(node->mboxes.table_bytes >> 20), MBOX_TABLES_BYTES_MAX >> 20);
}

void mbox_answer_waiters(struct node *node, const struct list *last)
{
    for (struct list *pos = last->next; pos != &node->mboxes.taken; pos = pos->next) {
        const struct mbox_taken *taken = MBOX_TAKEN_OF(pos);
        if (taken->epoch != node->config.epoch)
            continue;
        struct command *command = command_waiting(node, taken->number);
        if (command) {
            struct message answer = read_answer(node, command, taken->status, taken->body);
            command_finish(node, command, &answer);
        }
        confirm(node, taken->number);
    }
}

bool mbox_restored(struct node *node, struct command_origin *origin)
{
    const struct command_id *id = &origin->id;
    if (id->lane != COMMAND_SHORT)
        return false;
    if (mboxes_waits(&node->mboxes, id->asker, id->number)) {
        command_waits(node, origin);
        return true;
    }
    const struct mbox_taken *taken = mboxes_taken(&node->mboxes, id->asker, id->number);
    if (!taken)
        return false;
    struct message answer = read_answer(node, origin->own, taken->status, taken->body);
    command_answer_read(node, origin, &answer);
    return true;
}

/* ---- applying ---- */

static int apply_put(struct node *node, struct command_origin *origin,
                     const struct wire_cmd_mbox_put *put)
{
    struct mboxes *mboxes = &node->mboxes;
    const struct list *last = mboxes->taken.prev;
    int32_t status;
    if (mboxes_put(mboxes, put, &status) < 0)
        return -1;
    tell_if_full(node, origin->own, status);
    if (command_answer_status(node, origin, status) < 0)
        return -1;
    mbox_answer_waiters(node, last);
    return 0;
}

static int apply_recv(struct node *node, struct command_origin *origin,
                      const struct wire_cmd_mbox_recv *recv)
{
    struct mboxes *mboxes = &node->mboxes;
    struct mbox_asker asker = {origin->id.asker, origin->id.number, recv->tid};
    const struct mbox_body *body = NULL;
    int32_t status = 0;
    enum mbox_read read = mboxes_recv(mboxes, &asker, recv->name, recv->index, recv->flags,
                                      &body, &status);
    switch (read) {
    case MBOX_NO_MEMORY:
        return -1;
    case MBOX_WAITS:
        command_waits(node, origin);
        return 0;
    case MBOX_TOOK:
        body = MBOX_TAKEN_OF(mboxes->taken.prev)->body;
        if (asker.epoch == node->config.epoch)
            confirm(node, asker.number);
        break;
    case MBOX_FAILED:
    case MBOX_READ:
        tell_if_full(node, origin->own, status);
        break;
    }
    if (origin->own) {
        struct message answer = read_answer(node, origin->own, status, body);
        command_answer_read(node, origin, &answer);
    }
    return 0;
}

static void apply_list(struct node *node, struct command_origin *origin, const char *pattern)
{
    struct message answer = {.type = TM_INFOLIST};
    struct wire_tm_infolist *list = &answer.tm_infolist;
    if (!origin->own || !origin->own->conn)
        return;
    list->wait = origin->own->wait;
    if (mboxes_list(&node->mboxes, pattern, &node->scratch, &list->classes) < 0)
        list->status = STATUS_NO_MEM;
    struct slice bytes = node_encode(&answer);
    if (bytes.length > SHORT_ANSWER_BYTES)
        start_download(node, origin->own, bytes, NULL);
    else if (!bytes.buf)
        list->status = STATUS_NO_MEM;
    if (list->status < 0)
        list->classes.count = 0;
    slice_drop(&bytes);
    command_answer_read(node, origin, &answer);
}

int mbox_apply(struct node *node, struct command_origin *origin, const struct message *command)
{
    struct mboxes *mboxes = &node->mboxes;
    if (!origin->id.asker)
        return 0;
    switch ((int)command->type) {
    case CMD_MBOX_PUT:
        return apply_put(node, origin, &command->cmd_mbox_put);
    case CMD_MBOX_RECV:
        return apply_recv(node, origin, &command->cmd_mbox_recv);
    case CMD_MBOX_DEL:
        return command_answer_status(node, origin,
                                     mboxes_delete(mboxes, command->cmd_mbox_del.tid,
                                                   command->cmd_mbox_del.name,
                                                   command->cmd_mbox_del.index));
    case CMD_MBOX_LIST:
        apply_list(node, origin, command->cmd_mbox_list.pattern);
        return 0;
    case CMD_MBOX_RESET:
        mboxes_reset(mboxes, command->cmd_mbox_reset.name, command->cmd_mbox_reset.index,
                     &command->cmd_mbox_reset.tids);
        return command_answer_status(node, origin, 0);
    case CMD_MBOX_CONFIRM:
        mboxes_confirm(mboxes, origin->id.asker, command->cmd_mbox_confirm.number);
        return 0;
    default:
        return 0;
    }
}
