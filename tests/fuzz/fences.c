/* SPDX-License-Identifier: BSD-3-Clause */
/* Any fences, debts and notes (wire/fences.h) between messages, receives and answers. The input is
 * a row of { kind, wait id, time, length, body }. */
#include "base/check.h"
#include "client/seq.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { SELF = 0x40001, NEAR, FAR = 0x80001 };

static void feed(struct client *client, struct rd *rd)
{
    static const uint32_t encodings[] = {ENCODING_XDR, ENCODING_NAMES, ENCODING_HANDED,
                                         ENCODING_NOTE};
    static const int tags[] = {TAG_CONTROL_FENCE, TAG_CONTROL_FENCE, TAG_CONTROL_NOOP, 1};
    const uint8_t kind = rd_u8(rd);
    const int source = kind & 16 ? NEAR : FAR;
    struct msg_desc desc = {.tag = tags[kind % 4], .encoding = encodings[kind / 4 % 4]};
    desc.context = desc.tag < 0 ? TID_CONTEXT_CONTROL : 0;
    desc.sequence = kind & 32 ? 0 : peer_get(client, source)->next + kind / 192;
    desc.wait_id = rd_u8(rd);
    if (desc.encoding == ENCODING_HANDED)
        desc.wait_id = FAR;
    desc.time = rd_u8(rd);
    const size_t root = rd_u8(rd) % 25;
    desc.length = MIN_OF(root * root, rd_left(rd));
    desc.bytes = rd_bytes(rd, desc.length);
    client_input_desc(client, source, &desc);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct client *client = client_create(&(struct client_config){.copy_in_place = true});
    CHECK(client);
    client->identity.tid = SELF;
    client_direct_opened(client, FAR);
    for (struct rd rd = rd_init(data, size); rd_left(&rd) > 0;) {
        feed(client, &rd);
        client_nrecv(client, -1, 1);
    }
    client_pass_debts(client);
    client_tell_cause(client, &(int){NEAR}, 1);
    client_setcontext(client, TID_CONTEXT_GROUPS);
    client_initsend(client, 0);
    client_send(client, FAR, 1);
    client_destroy(client);
    return 0;
}
