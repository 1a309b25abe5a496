/* SPDX-License-Identifier: BSD-3-Clause */
/* Proposes requests, appends them at the master, and answers them when they are applied. */
#include "core/replicated/command.h"

#include "base/mem.h"
#include "core/replicated/mbox_request.h"
#include "core/state/wait.h"

void commands_init(struct commands *commands)
{
    *commands = (struct commands){0};
    for (size_t lane = 0; lane < COMMAND_LANES; lane++)
        list_init(&commands->queued[lane]);
    list_init(&commands->open);
    list_init(&commands->waiting);
    timer_init(&commands->timer, TIMER_COMMANDS);
    applied_init(&commands->applied);
}

static void command_destroy(struct node *node, struct command *command)
{
    node->commands.count--;
    node->commands.bytes -= command->body.length;
    slice_drop(&command->body);
    list_remove(&command->link);
    mem_free(command);
}

static void destroy_all(struct node *node, struct list *commands)
{
    LIST_EACH_ENTRY(struct command, command, commands, link)
        command_destroy(node, command);
}

void commands_fini(struct node *node)
{
    struct commands *commands = &node->commands;
    for (size_t lane = 0; lane < COMMAND_LANES; lane++)
        destroy_all(node, &commands->queued[lane]);
    destroy_all(node, &commands->open);
    destroy_all(node, &commands->waiting);
    timer_stop(node, &commands->timer);
    applied_fini(&commands->applied);
    map_fini(&commands->in_work);
}

/* ---- at the requester's daemon ---- */

int command_ask(struct node *node, const struct command_ask *ask, const struct message *request)
{
    struct commands *commands = &node->commands;
    struct command *command = mem_calloc(1, sizeof(*command));
    struct slice body = node_encode(request);
    if (!command || !body.buf ||
        (ask->conn && commands->bytes + body.length > COMMANDS_BYTES_MAX)) {
        mem_free(command);
        slice_drop(&body);
        return -1;
    }
    command->id.asker = node->config.epoch;
    command->id.lane = ask->lane;
    command->conn = ask->conn;
    command->wait = ask->wait;
    command->order = ask->order;
    command->service = ask->service;
    command->finish = ask->finish;
    command->outlives_conn = ask->outlives_conn;
    command->body = body;
    list_push_back(&commands->queued[command->id.lane], &command->link);
    commands->bytes += body.length;
    commands->count++;
    node->counters.requests++;
    return 0;
}

void command_submit(struct node *node, uint32_t order, const struct message *command)
{
    struct command_ask ask = {.lane = COMMAND_SHORT, .order = order};
    if (command_ask(node, &ask, command) < 0)
        node_fatal(node, "no memory for a command");
}

/* The tid as order key puts this after all requests of the task. */
void command_submit_end(struct node *node, uint32_t tid, bool is_lost, int32_t how)
{
    const struct message command = {.type = CMD_TASKS_ENDED,
                                    .cmd_tasks_ended = {{1, &tid}, is_lost, how}};

    command_submit(node, tid, &command);
}

/* The lowest number that is not applied yet. The list of open commands is in ascending order. */
static uint64_t floor_of(const struct commands *commands, enum command_lane lane)
{
    LIST_EACH_ENTRY(struct command, command, &commands->open, link) {
        if (command->id.lane == lane)
            return command->id.number;
    }
    return commands->last_number[lane] + 1;
}

static bool order_is_open(const struct commands *commands, uint32_t order)
{
    LIST_EACH_ENTRY(struct command, command, &commands->open, link) {
        if (order && command->order == order)
            return true;
    }
    return false;
}

static bool lane_is_full(const struct commands *commands, enum command_lane lane, size_t length)
{
    return commands->last_number[lane] + 1 - floor_of(commands, lane) >= COMMANDS_OPEN_MAX ||
           (commands->open_bytes[lane] &&
            commands->open_bytes[lane] + length > COMMANDS_OPEN_BYTES_MAX);
}

static void open_command(struct commands *commands, struct command *command)
{
    enum command_lane lane = command->id.lane;
    command->id.number = ++commands->last_number[lane];
    commands->open_bytes[lane] += command->body.length;
    list_move_back(&commands->open, &command->link);
}

static void open_queued(struct commands *commands, enum command_lane lane)
{
    LIST_EACH_ENTRY(struct command, command, &commands->queued[lane], link) {
        if (order_is_open(commands, command->order))
            continue;
        if (lane_is_full(commands, lane, command->body.length))
            return;
        open_command(commands, command);
    }
}

static bool accept_request(struct node *node, const struct command_id *id, struct slice request);

/* True when it went into our own log, so that further requests may be ready. */
static bool propose_request(struct node *node, uint64_t master, struct command *command)
{
    const struct slice body = command->body;
    struct command_id id = command->id;
    id.floor = floor_of(&node->commands, id.lane);
    command->is_sent = true;
    if (master == node->config.epoch) {
        struct slice held = slice_hold(body); /* accepting it may finish the command */
        const bool is_appended = accept_request(node, &id, held);
        slice_drop(&held);
        return is_appended;
    }
    struct message message = {.type = DM_PROPOSE,
                              .dm_propose = {.lane = (uint8_t)id.lane,
                                             .number = id.number,
                                             .floor = id.floor,
                                             .request = {body.data, body.length}}};
    node_send(node, master, &message);
    return false;
}

bool commands_run(struct node *node)
{
    struct commands *commands = &node->commands;
    uint64_t master = node_master(node);
    bool appended = false;
    if (!commands->count || !master || timer_is_set(&commands->timer) ||
        node->state == NODE_STOPPED)
        return false;
    open_queued(commands, COMMAND_SHORT);
    open_queued(commands, COMMAND_LONG);
    LIST_EACH_ENTRY(struct command, command, &commands->open, link) {
        if (!command->is_sent && !timer_is_set(&commands->timer))
            appended |= propose_request(node, master, command);
    }
    return appended;
}

void commands_resend(struct node *node)
{
    LIST_EACH_ENTRY(struct command, command, &node->commands.open, link)
        command->is_sent = false;
}

static void forget_conn(struct node *node, struct list *commands, const struct conn *conn,
                        bool destroy)
{
    LIST_EACH_ENTRY(struct command, command, commands, link) {
        if (command->conn != conn)
            continue;
        command->conn = NULL;
        if (destroy && !command->outlives_conn)
            command_destroy(node, command);
    }
}

void commands_forget_conn(struct node *node, const struct conn *conn)
{
    for (size_t lane = 0; lane < COMMAND_LANES; lane++)
        forget_conn(node, &node->commands.queued[lane], conn, true);
    forget_conn(node, &node->commands.open, conn, false);
    forget_conn(node, &node->commands.waiting, conn, true);
}

static struct command *open_find(const struct commands *commands, const struct command_id *id)
{
    LIST_EACH_ENTRY(struct command, command, &commands->open, link) {
        if (command->id.lane == id->lane && command->id.number == id->number)
            return command;
    }
    return NULL;
}

static void ask_again_later(struct node *node, const struct command_id *id)
{
    struct command *command = open_find(&node->commands, id);
    if (!command)
        return;
    command->is_sent = false;
    /* The timer also holds back later requests, to keep their order. */
    timer_require(node, &node->commands.timer, node->now_ns + COMMAND_RETRY_NS);
}

void propose_again_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_propose_again *again = &message->dm_propose_again;
    struct command_id id = {.lane = again->lane, .number = again->number};
    if (peer == node_master(node))
        ask_again_later(node, &id);
}

/* ---- at the master ---- */

uint64_t command_propose(struct node *node, const struct message *command)
{
    struct slice bytes = node_encode(command);
    uint64_t index = bytes.buf ? log_propose(node->log, bytes.data, bytes.length) : 0;
    slice_drop(&bytes);
    return index;
}

/* The second key of in_work. */
static uint64_t work_key(const struct command_id *id)
{
    return id->number * COMMAND_LANES + (uint64_t)id->lane;
}

/* True if this daemon is the master and has accepted |id| but not applied it. */
static bool is_in_work(const struct node *node, const struct command_id *id)
{
    return node_is_master(node) && map_get2(&node->commands.in_work, id->asker, work_key(id));
}

static void request_retry(struct node *node, const struct command_id *id)
{
    struct message message = {
        .type = DM_PROPOSE_AGAIN,
        .dm_propose_again = {.lane = (uint8_t)id->lane, .number = id->number}};
    map_remove2(&node->commands.in_work, id->asker, work_key(id));
    if (id->asker == node->config.epoch)
        ask_again_later(node, id);
    else
        node_send(node, id->asker, &message);
}

/* Appends the entry for |id| with |command| and |answer|, both encoded. */
static uint64_t append_request(struct node *node, const struct command_id *id,
                               struct wire_bytes command, struct wire_bytes answer)
{
    struct message entry = {.type = CMD_REQUEST,
                            .cmd_request = {.asker = id->asker,
                                            .lane = (uint8_t)id->lane,
                                            .number = id->number,
                                            .floor = id->floor,
                                            .command = command,
                                            .answer = answer}};
    uint64_t index = node_is_master(node) ? command_propose(node, &entry) : 0;
    if (!index)
        request_retry(node, id);
    return index;
}

static struct wire_bytes bytes_of(struct slice slice)
{
    return (struct wire_bytes){slice.data, slice.length};
}

uint64_t command_append(struct node *node, const struct command_id *id,
                        const struct message *command, const struct message *answer)
{
    struct slice what = {0};
    struct slice said = {0};
    uint64_t index = 0;
    if (command)
        what = node_encode(command);
    if (answer)
        said = node_encode(answer);
    if ((command && !what.buf) || (answer && !said.buf))
        request_retry(node, id);
    else
        index = append_request(node, id, bytes_of(what), bytes_of(said));
    slice_drop(&what);
    slice_drop(&said);
    return index;
}

/* NULL if |type| is not a request for the log. */
static const struct command_rule *find_rule(const struct node *node, enum message_type type)
{
    for (const struct command_rule *rule = node->command_rules; rule->type; rule++) {
        if (rule->type == type)
            return rule;
    }
    return NULL;
}

/* Starts on a request unless it is a duplicate. True if the log has grown. */
static bool accept_request(struct node *node, const struct command_id *id, struct slice request)
{
    struct commands *commands = &node->commands;
    struct message message;
    uint64_t last = log_last_index(node->log);
    if (applied_knows(&commands->applied, id) || is_in_work(node, id))
        return false;
    const int status = message_decode(request.data, request.length, &node->scratch, &message);
    if (status == MESSAGE_NO_MEMORY)
        node_fatal(node, "no memory for a command");
    const struct command_rule *rule = status < 0 ? NULL : find_rule(node, message.type);

    if (!rule) {
        node->counters.peer_malformed++;
        return false;
    }
    if (map_put2(&commands->in_work, id->asker, work_key(id), node) < 0)
        request_retry(node, id);
    else if (rule->work)
        rule->work(node, id, &message);
    else
        append_request(node, id, bytes_of(request), (struct wire_bytes){NULL, 0});
    return log_last_index(node->log) != last;
}

void propose_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_propose *propose = &message->dm_propose;
    struct command_id id = {peer, propose->lane, propose->number, propose->floor};
    struct slice request = {.data = propose->request.data, .length = propose->request.length};
    if (propose->lane >= COMMAND_LANES) {
        node->counters.peer_malformed++;
        return;
    }
    if (node_is_master(node) && host_by_epoch(&node->hosts, peer))
        accept_request(node, &id, request);
}

/* ---- applying ---- */

/* The asker's daemon stops proposing it. */
static struct command *close_open(struct node *node, const struct command_id *id)
{
    struct commands *commands = &node->commands;
    struct command *command = id->asker == node->config.epoch ? open_find(commands, id) : NULL;
    if (!command)
        return NULL;
    commands->open_bytes[id->lane] -= command->body.length;
    list_remove(&command->link);
    return command;
}

int commands_open(struct node *node, const struct message *entry, struct command_origin *origin,
                  struct message *inner)
{
    const struct wire_cmd_request *request = &entry->cmd_request;
    struct commands *commands = &node->commands;
    *origin = (struct command_origin){0};
    *inner = *entry;
    if (entry->type != CMD_REQUEST)
        return 1;
    inner->type = MESSAGE_NONE;
    struct command_id id = {request->asker, request->lane, request->number, request->floor};
    if (request->lane >= COMMAND_LANES)
        return 0;
    map_remove2(&commands->in_work, id.asker, work_key(&id));
    if (!host_by_epoch(&node->hosts, id.asker) || applied_knows(&commands->applied, &id))
        return 0;
    if (applied_note(&commands->applied, &id) < 0)
        return -1;
    origin->id = id;
    origin->answer = request->answer;
    origin->own = close_open(node, &id);
    if (request->command.length == 0)
        return 1;
    return message_decode(request->command.data, request->command.length, &node->scratch, inner) < 0
               ? -1
               : 1;
}

/* The wait number is the first field of every answer. */
void command_set_wait(struct message *answer, uint32_t wait)
{
    switch ((int)answer->type) {
    case TM_DONE:
        answer->tm_done.wait = wait;
        break;
    case TM_ADDED:
        answer->tm_added.wait = wait;
        break;
    case TM_DELETED:
        answer->tm_deleted.wait = wait;
        break;
    case TM_INFO:
        answer->tm_info.wait = wait;
        break;
    case TM_INFOLIST:
        answer->tm_infolist.wait = wait;
        break;
    default:
        break;
    }
}

void command_finish(struct node *node, struct command *command, struct message *answer)
{
    if (command->finish) {
        command->finish(node, command, answer);
    } else if (command->conn) {
        command_set_wait(answer, command->wait);
        node_answer(node, command->conn, answer);
    }
    command_destroy(node, command);
}

int command_answer(struct node *node, struct command_origin *origin, struct message *answer)
{
    if (!origin->id.asker)
        return 0;
    struct slice bytes = node_encode(answer);
    int failed = -1;
    if (bytes.buf)
        failed = applied_keep_answer(&node->commands.applied, &origin->id, bytes.data,
                                     bytes.length);
    slice_drop(&bytes);
    if (failed == 0 && origin->own)
        command_answer_read(node, origin, answer);
    return failed;
}

int command_answer_status(struct node *node, struct command_origin *origin, int32_t status)
{
    struct message answer = {.type = TM_DONE, .tm_done.status = status};

    return command_answer(node, origin, &answer);
}

void command_answer_read(struct node *node, struct command_origin *origin, struct message *answer)
{
    struct command *own = origin->own;

    origin->own = NULL;
    command_finish(node, own, answer);
}

void command_waits(struct node *node, struct command_origin *origin)
{
    struct command *own = origin->own;
    origin->own = NULL;
    if (own && own->conn)
        list_push_back(&node->commands.waiting, &own->link);
    else if (own)
        command_destroy(node, own);
}

struct command *command_waiting(const struct node *node, uint64_t number)
{
    LIST_EACH_ENTRY(struct command, command, &node->commands.waiting, link) {
        if (command->id.number == number)
            return command;
    }
    return NULL;
}

void command_give_up(struct node *node, struct command_origin *origin)
{
    if (origin->own)
        command_destroy(node, origin->own);
    origin->own = NULL;
}

int commands_close(struct node *node, struct command_origin *origin)
{
    struct message answer = {.type = TM_DONE};
    if (origin->answer.length) {
        if (message_decode(origin->answer.data, origin->answer.length, &node->scratch, &answer) < 0)
            return -1;
        return command_answer(node, origin, &answer);
    }
    if (origin->own)
        command_answer_read(node, origin, &answer);
    return 0;
}

void commands_host_removed(struct node *node, uint64_t epoch)
{
    struct map *in_work = &node->commands.in_work;
    applied_forget(&node->commands.applied, epoch);
    for (size_t i = in_work->count; i-- > 0;) {
        if (in_work->entries[i].key == epoch)
            map_remove2(in_work, epoch, in_work->entries[i].key2);
    }
}

/* ---- snapshots ---- */

/* Sends the request through the log again, under a new number. */
static void ask_anew(struct node *node, struct command *command)
{
    command->id.number = 0;
    command->is_sent = false;
    list_push_back(&node->commands.queued[command->id.lane], &command->link);
}

/* A snapshot has skipped the entry of |command|. Delivers the stored answer or the stored result of
 * a read, or else asks again. */
static void settle_restored(struct node *node, struct command *command)
{
    struct command_origin origin = {.id = command->id, .own = command};
    struct wire_bytes kept = applied_answer(&node->commands.applied, &command->id);
    struct message answer;
    if (kept.length) {
        if (message_decode(kept.data, kept.length, &node->scratch, &answer) < 0)
            node_fatal(node, "no memory for an answer");
        else
            command_answer_read(node, &origin, &answer);
    } else if (mbox_restored(node, &origin)) {
        return;
    } else if (command->conn || command->service || command->finish) {
        ask_anew(node, command);
    } else {
        command_destroy(node, command); /* command_submit(): there is no answer to miss */
    }
}

void commands_restored(struct node *node)
{
    struct commands *commands = &node->commands;
    struct list waiting;
    list_init(&waiting);
    list_splice_back(&waiting, &commands->waiting);
    LIST_EACH_ENTRY(struct command, command, &waiting, link) {
        list_remove(&command->link);
        settle_restored(node, command);
    }
    LIST_EACH_ENTRY(struct command, command, &commands->open, link) {
        command->id.floor = command->id.number;
        if (!applied_knows(&commands->applied, &command->id))
            continue;
        close_open(node, &command->id);
        settle_restored(node, command);
    }
    mbox_confirm_own(node);
}
