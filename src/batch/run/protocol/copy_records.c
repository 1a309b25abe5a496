/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes these records, and reads a wish. */
#include "run/protocol/copy_records.h"

#include "run/protocol/machine.h"

#include <pvm3.h>
#include <string.h>

void copy_put(struct strbuf *batch, int type, uint64_t number, const char *text)
{
    record_put(batch, (enum record_type)type, number, text, strlen(text));
}

void copy_put_words(struct strbuf *batch, int type, const struct strbuf *words)
{
    record_put(batch, (enum record_type)type, 0, words->text, words->length);
}

int copy_wish_send(int tid, const struct copy_wish *wish)
{
    struct wr body = {0};
    wr_u64(&body, wish->address_key);
    wr_u64(&body, wish->computer);
    wr_u32(&body, wish->pid);
    wr_u8(&body, wish->is_watched);
    wr_u8(&body, wish->is_on_node);
    need_memory(!body.bad);
    batch_pack(body.bytes, body.length);
    wr_fini(&body);
    return pvm_send(tid, TAG_COPY_WANTED);
}

struct copy_wish copy_wish_unpack(void)
{
    struct strbuf bytes = {0};
    struct copy_wish wish;
    batch_unpack(&bytes);
    struct rd body = text_reader(&bytes);
    wish.address_key = rd_u64(&body);
    wish.computer = rd_u64(&body);
    wish.pid = rd_u32(&body);
    wish.is_watched = rd_u8(&body);
    wish.is_on_node = rd_u8(&body);
    strbuf_fini(&bytes);
    return wish;
}

void copy_wish_answer(int tid, int type, uint64_t number, const char *text)
{
    struct strbuf batch = {0};
    copy_put(&batch, type, number, text);
    batch_send(tid, batch.text, batch.length);
    strbuf_fini(&batch);
}
