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
    struct strbuf batch = {0};
    copy_wish_put(&batch, (enum record_type)COPY_WISH, 0, wish);
    batch_pack(batch.text, batch.length);
    strbuf_fini(&batch);
    return pvm_send(tid, TAG_COPY_WANTED);
}

struct copy_wish copy_wish_unpack(void)
{
    struct strbuf bytes = {0};
    struct copy_wish wish;
    struct record record;
    batch_unpack(&bytes);
    struct rd batch = text_reader(&bytes);
    if (!record_next(&batch, &record) || !copy_wish_read(record.body, &wish))
        wish = (struct copy_wish){0};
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
