/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends a new daemon's answer to the master over a temporary link. */
#include "pvmd/hosts/token_join.h"

#include "crypto/crypto.h"
#include "link/mesh.h"
#include "os/clock.h"
#include "os/loop.h"
#include "os/udp.h"
#include "pvmd/common/address.h"

#include <string.h>

struct attempt {
    const struct config *config;
    const struct host_answer *answer;
    struct loop *loop;
    struct loop_timer *timer;
    struct udp *udp;
    struct mesh *mesh;
    uint64_t until_ns;
    bool is_ended;
    int result;
    char *error;
};

static void end(struct attempt *attempt, int result)
{
    attempt->is_ended = true;
    attempt->result = result;
    loop_stop(attempt->loop);
}

static void nobody_answered(struct attempt *attempt, const char *what)
{
    const uint64_t expires_s = attempt->config->token.expires_s;
    const uint64_t now_s = clock_wall_us() / 1000000;
    if (now_s > expires_s)
        config_fail(attempt->error, "%s: the token expired %llu s ago by this computer's clock",
                    what, (unsigned long long)(now_s - expires_s));
    else
        config_fail(
            attempt->error,
            "%s: is the token used, expired or damaged, or the master gone or unreachable? %s",
            what,
            attempt->config->loopback_only
                ? "With PVM_SEAL=off no other computer reaches it; start it without that"
                : "A firewall must let UDP through: see PVM_PORTS in pvmd(8)");
    end(attempt, -1);
}

static int judge_answer(const struct attempt *attempt, const struct wire_dm_rejoined *answer)
{
    if (memcmp(answer->public_key.bytes, attempt->answer->public_key, WIRE_KEY_BYTES) != 0)
        return config_fail(attempt->error, "the token was used by another daemon");
    if (answer->status < 0)
        return config_fail(attempt->error, "the master refuses this host: %s", answer->error);
    return 0;
}

static void got_message(struct attempt *attempt, const struct slice *bytes)
{
    struct arena arena = {0};
    struct message message;
    if (message_decode(bytes->data, bytes->length, &arena, &message) == 0 &&
        message.type == DM_REJOINED)
        end(attempt, judge_answer(attempt, &message.dm_rejoined));
    arena_fini(&arena);
}

static void take_events(struct attempt *attempt)
{
    struct mesh_event happened;
    while (mesh_next_event(attempt->mesh, &happened)) {
        if (!attempt->is_ended && happened.kind == MESH_CONTROL)
            got_message(attempt, &happened.payload);
        else if (!attempt->is_ended && happened.kind == MESH_DOWN)
            nobody_answered(attempt, "the master ended the link without an answer");
        slice_drop(&happened.payload);
    }
}

static void flush(struct attempt *attempt)
{
    uint8_t *place;
    size_t length = 1;
    while (length > 0) {
        while ((place = udp_place(attempt->udp)) != NULL) {
            struct mesh_address to;
            length = mesh_pull(attempt->mesh, &to, place, clock_now_ns());
            if (length == 0)
                break;
            struct net_address address = address_from_mesh(&to);
            udp_add(attempt->udp, &address, length);
        }
        if (!udp_flush(attempt->udp))
            return;
    }
}

static bool turn(void *context)
{
    struct attempt *attempt = context;
    take_events(attempt);
    flush(attempt);
    const uint64_t at_ns = mesh_deadline(attempt->mesh);
    loop_timer_set(attempt->timer, MIN_OF(at_ns, attempt->until_ns));
    return false;
}

static void timer_ready(void *context)
{
    struct attempt *attempt = context;
    uint64_t now_ns = clock_now_ns();
    if (mesh_deadline(attempt->mesh) <= now_ns)
        mesh_expire(attempt->mesh, now_ns);
    if (!attempt->is_ended && now_ns >= attempt->until_ns)
        nobody_answered(attempt, "the master did not answer");
}

static void got_datagram(void *context, const struct net_address *from, uint8_t *bytes,
                         size_t length)
{
    struct attempt *attempt = context;
    struct mesh_address address = address_to_mesh(from);
    mesh_receive(attempt->mesh, &address, bytes, length, clock_now_ns());
}

static void got_unreachable(void *context, const struct net_address *to)
{
    struct attempt *attempt = context;
    struct mesh_address address = address_to_mesh(to);
    mesh_unreachable(attempt->mesh, &address, clock_now_ns());
}

static void socket_turned(void *context)
{
    /* turn() does the work before each sleep */
}

static int send_message(struct attempt *attempt, const struct message *message)
{
    struct wr wr = {0};
    message_encode(&wr, message);
    int result = wr.bad ? -1
                        : mesh_send_control(attempt->mesh, attempt->config->join.master_epoch,
                                            wr.bytes, wr.length, clock_now_ns());
    wr_fini(&wr);
    return result;
}

static int send_answer(struct attempt *attempt)
{
    const struct host_answer *answer = attempt->answer;
    struct message message = {.type = DM_ARRIVED};
    const struct message version = version_own_message();
    message.dm_arrived = (struct wire_dm_arrived){
        .version = answer->version.protocol,
        .epoch = attempt->config->join.epoch,
        .arch = answer->arch,
        .signature = answer->signature,
        .addresses = {.count = answer->address_count, .items = answer->addresses}};
    memcpy(message.dm_arrived.public_key.bytes, answer->public_key, WIRE_KEY_BYTES);
    return send_message(attempt, &version) < 0 ? -1 : send_message(attempt, &message);
}

static int make_link(struct attempt *attempt, const struct log_sink *log)
{
    const struct join_args *join = &attempt->config->join;
    struct mesh_address addresses[ANSWER_ADDRESSES_MAX];
    struct mesh_config config = {.crypto = crypto_openssl(),
                                 .mode = attempt->config->seal,
                                 .receive_buffer_bytes = udp_receive_buffer_bytes(attempt->udp),
                                 .datagram_bytes_max = UDP_DATAGRAM_BYTES_MAX,
                                 .log = log};
    struct mesh_peer_config peer = {.peer = join->master_epoch,
                                    .self = attempt->config->token.id,
                                    .addresses = addresses};
    memcpy(config.private_key, attempt->config->token.private_key, sizeof(config.private_key));
    memcpy(peer.public_key, join->master_key, sizeof(peer.public_key));
    for (size_t i = 0; i < join->master_address_count; i++)
        if (address_from_wire(&join->master_addresses[i], &addresses[peer.address_count]) == 0)
            peer.address_count++;
    attempt->mesh = config.crypto ? mesh_create(&config, clock_now_ns()) : NULL;
    if (!attempt->mesh || mesh_peer_add(attempt->mesh, &peer, clock_now_ns()) < 0)
        return -1;
    return send_answer(attempt);
}

static int begin(struct attempt *attempt, const struct log_sink *log)
{
    struct udp_config config = {.loopback_only = attempt->config->loopback_only};
    struct udp_handler handler = {
        .context = attempt, .datagram = got_datagram, .undeliverable = got_unreachable};
    attempt->loop = loop_create();
    attempt->timer = attempt->loop ? loop_timer_open(attempt->loop, timer_ready, attempt) : NULL;
    if (!attempt->timer)
        return config_fail(attempt->error, "cannot create an event loop");
    attempt->udp = udp_open(&config, attempt->error, CONFIG_ERROR_BYTES);
    if (!attempt->udp)
        return -1;
    if (udp_start(attempt->udp, attempt->loop, &handler, socket_turned) == 0 &&
        make_link(attempt, log) == 0)
        return 0;
    return config_fail(attempt->error, "no memory for a link to the master");
}

int token_join(const struct config *config, const struct host_answer *answer,
               const struct log_sink *log, char error[CONFIG_ERROR_BYTES])
{
    struct attempt attempt = {.config = config,
                              .answer = answer,
                              .until_ns = clock_now_ns() + TOKEN_ANSWER_S * UINT64_C(1000000000),
                              .result = -1,
                              .error = error};
    if (begin(&attempt, log) == 0) {
        loop_before_sleep(attempt.loop, turn, &attempt);
        loop_run(attempt.loop);
        mesh_peer_remove(attempt.mesh, config->join.master_epoch, true, clock_now_ns());
        flush(&attempt);
    }
    mesh_destroy(attempt.mesh);
    udp_close(attempt.udp);
    loop_timer_close(attempt.timer);
    loop_destroy(attempt.loop);
    return attempt.result;
}
