/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and takes the messages of a barrier among tasks. Each has the group, the view and the
 * number of the barrier (u64 each), a round or one of the steps below (u8), and then marks. */
#include "client/tokens.h"

#include "base/mem.h"
#include "client/bufs.h"
#include "client/direct.h"
#include "client/send.h"
#include "client/seq.h"
#include "wire/rounds.h"

enum { HEAD_BYTES = 25, MARK_BYTES = 16 };
enum { STEP_ARRIVAL = 254, STEP_RELEASE = 255 }; /* to and from the leader */
/* Plus a round: its token will not come. ROUNDS_MAX stands for the release. */
enum { STEP_QUIT = 128 };

struct mark {
    int receiver;
    int sender;
    uint64_t sequence;
};

/* All that has come for one barrier. */
struct gathered {
    struct mark *marks;
    size_t count, capacity;
    size_t arrivals;  /* of other members, at the leader */
    bool is_complete; /* no further mark for this task will come */
    uint16_t quit;    /* a bit for each STEP_QUIT */
};

enum call_state { CALL_IN_PAGE, CALL_ASKS, CALL_HAS_PASSED };

struct call {
    enum call_state state;
    uint32_t generation;
    int64_t deadline_ns;
    int wait;          /* of the request for the verdict */
    bool has_all_come; /* the leader has finished its rounds */
    bool has_sent;     /* since the last TOKENS_FLUSH */
    uint64_t time;     /* of the last message that is known to have come before the verdict */
    size_t claimed;    /* receipts */
};

struct tokens {
    struct client *client;
    struct arena memory;
    const char *name;
    uint64_t group;
    int *far; /* the members of other hosts; first those whose receipts the call has claimed */
    size_t far_count;
    int *near; /* those of this host; the leader is first */
    size_t near_count;
    int *leaders;      /* by place */
    struct map places; /* by host, as flags: the place plus 1 */
    bool is_ready;
    int error; /* a token or mark was lost for want of memory; a task would wait for ever */
    uint64_t view;
    uint64_t finished; /* barriers in that view */
    struct rounds rounds;
    struct gathered gathered[2]; /* for even and odd barriers */
    struct call call;
};

static int own_tid(const struct tokens *tokens)
{
    return tokens->client->identity.tid;
}

static bool is_leader(const struct tokens *tokens)
{
    return tokens->near[0] == own_tid(tokens);
}

/* UINT32_MAX for a host without members. */
static uint32_t place_of(const struct tokens *tokens, int tid)
{
    return map_get_flags(&tokens->places, (uint32_t)tid & TID_HOST) - 1;
}

static struct gathered *current_barrier(struct tokens *tokens)
{
    return &tokens->gathered[(tokens->finished + 1) & 1];
}

static void empty_gathered(struct gathered *gathered)
{
    *gathered = (struct gathered){.marks = gathered->marks, .capacity = gathered->capacity};
}

static bool make_room(struct gathered *gathered, size_t more)
{
    return MEM_GROW(&gathered->marks, &gathered->capacity, gathered->count + more) == 0;
}

/* ---- members ---- */

static bool add_member(struct tokens *tokens, int tid)
{
    if ((tid ^ own_tid(tokens)) & (int)TID_HOST)
        tokens->far[tokens->far_count++] = tid;
    else
        tokens->near[tokens->near_count++] = tid;
    if (place_of(tokens, tid) != UINT32_MAX)
        return true;
    tokens->leaders[tokens->rounds.count++] = tid;
    return map_put_flags(&tokens->places, (uint32_t)tid & TID_HOST, tokens->rounds.count) == 0;
}

static bool add_members(struct tokens *tokens, const struct wire_u32s *tids)
{
    bool is_member = false;
    tokens->far = arena_calloc(&tokens->memory, tids->count, sizeof(int));
    tokens->near = arena_calloc(&tokens->memory, tids->count, sizeof(int));
    tokens->leaders = arena_calloc(&tokens->memory, tids->count, sizeof(int));
    if (!tokens->far || !tokens->near || !tokens->leaders)
        return false;
    for (size_t i = 0; i < tids->count; i++) {
        if (tids->items[i] && !add_member(tokens, (int)tids->items[i]))
            return false;
        is_member |= (int)tids->items[i] == own_tid(tokens);
    }
    tokens->rounds.place = place_of(tokens, own_tid(tokens));
    return is_member;
}

struct tokens *tokens_create(struct client *client, const struct wire_tm_rounds *members)
{
    struct tokens *tokens = mem_calloc(1, sizeof(*tokens));
    if (!tokens)
        return NULL;
    tokens->client = client;
    tokens->group = members->group;
    tokens->name = arena_format(&tokens->memory, "%s", members->name);
    if (tokens->name && add_members(tokens, &members->tids))
        return tokens;
    tokens_destroy(tokens);
    return NULL;
}

void tokens_destroy(struct tokens *tokens)
{
    if (!tokens)
        return;
    for (size_t i = 0; i < tokens->call.claimed; i++)
        receipt_give_back(tokens->client, tokens->far[i]);
    if (tokens->call.state == CALL_ASKS)
        client_forget(tokens->client, tokens->call.wait);
    mem_free(tokens->gathered[0].marks);
    mem_free(tokens->gathered[1].marks);
    map_fini(&tokens->places);
    arena_fini(&tokens->memory);
    mem_free(tokens);
}

/* Requests the leader's direct routes, and returns true if all are open. Through the daemons a
 * task's token would take three hops, where a daemon's own token takes one. */
static bool has_routes(const struct tokens *tokens)
{
    bool has_all = true;
    for (unsigned round = 0; 1u << round < tokens->rounds.count; round++) {
        const int partner = tokens->leaders[rounds_receiver(&tokens->rounds, round)];
        client_want_direct(tokens->client, partner);
        has_all &= direct_is_open(tokens->client, partner);
    }
    return has_all;
}

void tokens_prepare(struct tokens *tokens)
{
    struct message ready = {.type = TM_ROUNDS_READY, .tm_rounds_ready = {tokens->name}};
    if (!tokens->is_ready && (!is_leader(tokens) || has_routes(tokens)))
        tokens->is_ready = client_request(tokens->client, &ready) == 0;
}

/* ---- messages ---- */

/* Tokens of an earlier view came from hosts that took over when this one did not. */
static void enter_view(struct tokens *tokens, uint64_t view)
{
    if (view <= tokens->view)
        return;
    tokens->view = view;
    tokens->rounds = (struct rounds){.count = tokens->rounds.count, .place = tokens->rounds.place};
    empty_gathered(&tokens->gathered[0]);
    empty_gathered(&tokens->gathered[1]);
}

static bool take_marks(struct gathered *gathered, struct msg *msg)
{
    uint8_t bytes[MARK_BYTES];
    if (!make_room(gathered, msg_left(msg) / MARK_BYTES))
        return false;
    while (msg_left(msg) >= MARK_BYTES) {
        struct mark *mark = &gathered->marks[gathered->count++];
        msg_read(msg, bytes, sizeof(bytes));
        struct rd rd = rd_init(bytes, sizeof(bytes));
        mark->receiver = (int)rd_u32(&rd);
        mark->sender = (int)rd_u32(&rd);
        mark->sequence = rd_u64(&rd);
    }
    return true;
}

void tokens_take(struct tokens *tokens)
{
    struct msg *msg = bufs_find(tokens->client, client_getrbuf(tokens->client));
    uint8_t head[HEAD_BYTES];
    if (!msg || msg->length < HEAD_BYTES)
        return;
    msg_rewind(msg);
    msg_read(msg, head, sizeof(head));
    struct rd rd = rd_init(head, sizeof(head));
    if (rd_u64(&rd) != tokens->group)
        return;
    const uint64_t view = rd_u64(&rd), barrier = rd_u64(&rd), ahead = barrier - tokens->finished;
    const uint8_t step = rd_u8(&rd);
    struct gathered *gathered = &tokens->gathered[barrier & 1];
    enter_view(tokens, view);
    if (view != tokens->view || ahead < 1 || ahead > 2)
        return;
    if (!take_marks(gathered, msg))
        tokens->error = CLIENT_PvmNoMem;
    else if (step >= STEP_QUIT && step <= STEP_QUIT + ROUNDS_MAX)
        gathered->quit |= (uint16_t)(1u << (step - STEP_QUIT));
    else if (step == STEP_ARRIVAL)
        gathered->arrivals++;
    else if (step == STEP_RELEASE)
        gathered->is_complete = true;
    else
        rounds_hear(&tokens->rounds, &(struct rounds_token){.barrier = barrier, .round = step});
}

static bool goes_along(const struct tokens *tokens, const struct mark *mark, int to, uint8_t step)
{
    if (step >= STEP_QUIT)
        return step == STEP_ARRIVAL || (step == STEP_RELEASE && mark->receiver == to);
    return rounds_lead_to(&tokens->rounds, step, place_of(tokens, mark->receiver));
}

/* Moves the marks that go along into |msg|. Returns false without memory. */
static bool fill_token(struct tokens *tokens, struct msg *msg, int to, uint8_t step)
{
    struct gathered *gathered = current_barrier(tokens);
    uint8_t bytes[HEAD_BYTES];
    struct wr wr;
    size_t kept = 0;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    wr_u64(&wr, tokens->group);
    wr_u64(&wr, tokens->view);
    wr_u64(&wr, tokens->finished + 1);
    wr_u8(&wr, step);
    bool is_whole = msg_append(msg, bytes, wr.length) == 0;
    for (size_t i = 0; i < gathered->count; i++) {
        const struct mark mark = gathered->marks[i];
        if (!goes_along(tokens, &mark, to, step)) {
            gathered->marks[kept++] = mark;
            continue;
        }
        wr_init_fixed(&wr, bytes, sizeof(bytes));
        wr_u32(&wr, (uint32_t)mark.receiver);
        wr_u32(&wr, (uint32_t)mark.sender);
        wr_u64(&wr, mark.sequence);
        is_whole = is_whole && msg_append(msg, bytes, wr.length) == 0;
    }
    gathered->count = kept;
    return is_whole;
}

static void send_token(struct tokens *tokens, int to, uint8_t step)
{
    struct msg *msg = msg_create(&tokens->client->pool, ENCODING_XDR);
    if (!msg || !fill_token(tokens, msg, to, step) ||
        send_control(tokens->client, msg, to, TAG_CONTROL_TOKEN) < 0)
        tokens->error = CLIENT_PvmNoMem;
    tokens->call.has_sent = true;
    msg_destroy(msg);
}

/* ---- a call ---- */

/* Returns false without memory. */
static bool claim_receipts(struct tokens *tokens)
{
    struct gathered *gathered = current_barrier(tokens);
    for (size_t i = 0; i < tokens->far_count && receipts_are_due(tokens->client); i++) {
        const int tid = tokens->far[i];
        if (!make_room(gathered, 1))
            return false;
        const uint64_t sequence = receipt_claim(tokens->client, tid);
        if (!sequence)
            continue;
        gathered->marks[gathered->count++] = (struct mark){tid, own_tid(tokens), sequence};
        tokens->far[i] = tokens->far[tokens->call.claimed];
        tokens->far[tokens->call.claimed++] = tid;
    }
    return true;
}

void tokens_arrive(struct tokens *tokens, uint64_t view, uint32_t generation, int64_t now_ns)
{
    enter_view(tokens, view);
    tokens->call = (struct call){.generation = generation,
                                 .time = tokens->client->queue.latest_time};
    tokens->call.deadline_ns = now_ns + TOKENS_PATIENCE_NS;
    if (!claim_receipts(tokens))
        tokens->error = CLIENT_PvmNoMem;
    else if (is_leader(tokens))
        current_barrier(tokens)->arrivals++;
    else
        send_token(tokens, tokens->near[0], STEP_ARRIVAL);
}

/* Returns true when all hosts have arrived. */
static bool run_rounds(struct tokens *tokens)
{
    struct rounds_token token;
    enum rounds_move move;
    uint32_t to;
    if (current_barrier(tokens)->arrivals < tokens->near_count)
        return false;
    if (!tokens->rounds.has_arrived)
        rounds_arrive(&tokens->rounds, false);
    while ((move = rounds_step(&tokens->rounds, &token, &to)) == ROUNDS_SEND)
        send_token(tokens, tokens->leaders[to], token.round);
    return move == ROUNDS_PASS;
}

/* Returns true if the page must pass before the next step. */
static bool step_as_leader(struct tokens *tokens)
{
    if (!tokens->call.has_all_come)
        return tokens->call.has_all_come = run_rounds(tokens);
    for (size_t i = 1; i < tokens->near_count; i++)
        send_token(tokens, tokens->near[i], STEP_RELEASE);
    current_barrier(tokens)->is_complete = true;
    return false;
}

void tokens_quit(struct tokens *tokens)
{
    const struct rounds *rounds = &tokens->rounds;
    if (!is_leader(tokens) || current_barrier(tokens)->is_complete)
        return;
    for (unsigned round = rounds->has_arrived ? rounds->sent : ROUNDS_MAX;
         1u << round < rounds->count; round++)
        send_token(tokens, tokens->leaders[rounds_receiver(rounds, round)],
                   (uint8_t)(STEP_QUIT + round));
    for (size_t i = 1; i < tokens->near_count; i++)
        send_token(tokens, tokens->near[i], STEP_QUIT + ROUNDS_MAX);
}

/* ---- after the verdict ---- */

static bool is_late(const struct tokens *tokens)
{
    return tokens->call.deadline_ns == INT64_MAX;
}

/* True if nothing more comes from |tid|. Only a late call watches it, since that costs packets. */
static bool has_ended(struct tokens *tokens, int tid)
{
    if (!is_late(tokens))
        return false;
    if (!tid_is_task(tid) || peer_is_over(tokens->client, tid))
        return true;
    if (client_watch(tokens->client, tid) < 0)
        tokens->error = CLIENT_PvmNoMem;
    return false;
}

/* If the awaited token will not come, goes on without it and its marks, and returns true. */
static bool skip_token(struct tokens *tokens)
{
    struct gathered *gathered = current_barrier(tokens);
    const uint8_t round = tokens->rounds.has_arrived ? tokens->rounds.sent - 1u : ROUNDS_MAX;
    const bool has_quit = is_late(tokens) && gathered->quit >> round & 1;
    if (!has_quit && !has_ended(tokens, tokens_awaited(tokens)))
        return false;
    if (round == ROUNDS_MAX)
        gathered->is_complete = true;
    else
        rounds_hear(&tokens->rounds,
                    &(struct rounds_token){.barrier = tokens->finished + 1, .round = round});
    return true;
}

static bool has_messages(struct tokens *tokens)
{
    struct gathered *gathered = current_barrier(tokens);
    for (; gathered->is_complete && gathered->count > 0; gathered->count--) {
        const struct mark *mark = &gathered->marks[gathered->count - 1];
        if (!receipt_is_met(tokens->client, mark->sender, mark->sequence) &&
            !has_ended(tokens, mark->sender))
            return false;
        /* Another member may have returned, and sent something meanwhile. */
        queue_backdate(&tokens->client->queue, mark->sender, mark->sequence, tokens->call.time + 1);
    }
    return gathered->is_complete;
}

static int await_messages(struct tokens *tokens, int64_t now_ns)
{
    struct call *call = &tokens->call;
    if (call->state != CALL_HAS_PASSED) {
        call->state = CALL_HAS_PASSED;
        call->deadline_ns = now_ns + TOKENS_PATIENCE_NS;
        call->claimed = 0;
    }
    if (now_ns >= call->deadline_ns)
        call->deadline_ns = INT64_MAX;
    if (!current_barrier(tokens)->is_complete && skip_token(tokens))
        return TOKENS_FLUSH; /* the next step sends on */
    if (!has_messages(tokens))
        return tokens->error ? tokens->error : TOKENS_WAIT;
    empty_gathered(current_barrier(tokens));
    tokens->finished++;
    return TOKENS_PASSED;
}

/* ---- the verdict ---- */

static int ask_for_verdict(struct tokens *tokens)
{
    struct message request = {.type = TM_BARRIER,
                              .tm_barrier = {.name = tokens->name,
                                             .kind = WIRE_BARRIER_VERDICT,
                                             .count = -1,
                                             .generation = tokens->call.generation}};
    tokens->call.state = CALL_ASKS;
    tokens->call.deadline_ns = INT64_MAX;
    tokens->call.wait = client_request(tokens->client, &request);
    return tokens->call.wait < 0 ? tokens->call.wait : TOKENS_FLUSH;
}

/* An error in the answer comes again, with its reason, when the caller asks the daemon. */
static int await_verdict(struct tokens *tokens, int64_t now_ns)
{
    struct arena arena = {0};
    struct message answer;
    const int status = client_answer(tokens->client, tokens->call.wait, &arena, &answer);
    const int verdict = status > 0 && answer.type == TM_DONE ? answer.tm_done.status : -1;
    arena_fini(&arena);
    if (status <= 0)
        return status < 0 ? status : TOKENS_WAIT;
    if (verdict < 0)
        tokens_quit(tokens);
    return verdict == 0 ? await_messages(tokens, now_ns) : TOKENS_UNDECIDED;
}

int tokens_step(struct tokens *tokens, enum tokens_page page, int64_t now_ns)
{
    struct call *call = &tokens->call;
    if (tokens->error)
        return tokens->error;
    if (page == TOKENS_PAGE_WAITS && call->state != CALL_HAS_PASSED)
        call->time = tokens->client->queue.latest_time;
    if (is_leader(tokens) && !current_barrier(tokens)->is_complete && step_as_leader(tokens))
        return TOKENS_PASS_PAGE;
    if (call->has_sent) {
        call->has_sent = false;
        return TOKENS_FLUSH;
    }
    if (call->state == CALL_HAS_PASSED || page == TOKENS_PAGE_PASSED)
        return await_messages(tokens, now_ns);
    if (call->state == CALL_ASKS)
        return await_verdict(tokens, now_ns);
    if (page == TOKENS_PAGE_CLOSED)
        return ask_for_verdict(tokens);
    return now_ns < call->deadline_ns ? TOKENS_WAIT : TOKENS_CLOSE_PAGE;
}

int tokens_awaited(const struct tokens *tokens)
{
    const struct rounds *rounds = &tokens->rounds;
    const struct gathered *gathered = &tokens->gathered[(tokens->finished + 1) & 1];
    if (tokens->call.state == CALL_ASKS || gathered->is_complete)
        return -1;
    if (!is_leader(tokens))
        return tokens->near[0];
    return rounds->has_arrived ? tokens->leaders[rounds_sender(rounds, rounds->sent - 1u)] : -1;
}

int64_t tokens_deadline(const struct tokens *tokens)
{
    return tokens->call.deadline_ns;
}
