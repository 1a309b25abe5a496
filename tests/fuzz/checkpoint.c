/* SPDX-License-Identifier: BSD-3-Clause */
/* Any bytes as a checkpoint, and any bodies in records whose checksums are right. */
#include "console/checkpoint/format.h"

#include "durable/journal.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int64_t read_memory(void *context, uint64_t place, uint8_t *bytes, size_t length)
{
    const struct rd *file = context;
    if (place >= rd_left(file))
        return 0;
    length = MIN_OF(length, rd_left(file) - (size_t)place);
    memcpy(bytes, file->at + place, length);
    return (int64_t)length;
}

/* A file that is accepted gives each seat all its bytes, in order. */
static void load(struct rd file)
{
    struct checkpoint checkpoint = {0};
    struct checkpoint_piece piece;
    struct wr room = {0};
    const bool is_good = checkpoint_load(&checkpoint, read_memory, &file) == CHECKPOINT_OK;
    for (uint32_t i = 0; is_good && i < checkpoint.job.size; i++) {
        const struct checkpoint_seat *seat = &checkpoint.seats[i];
        uint64_t offset = 0;
        for (size_t j = 0; j < seat->count; j++) {
            CHECK(checkpoint_fetch(read_memory, &file, seat->places[j], &room, &piece) ==
                  CHECKPOINT_OK);
            CHECK(piece.seat == i && piece.offset == offset && piece.total == seat->total);
            offset += rd_left(&piece.bytes);
        }
        CHECK(seat->count > 0 && offset == seat->total);
    }
    wr_fini(&room);
    checkpoint_fini(&checkpoint);
}

/* A byte each gives a record's kind and the fields of a piece, or the length of a raw body. */
static void add_record(struct rd *in, struct wr *file)
{
    struct wr body = {0};
    const uint8_t kind = rd_u8(in) % 8;
    if (kind < 4) {
        const size_t wanted = rd_u8(in), length = MIN_OF(wanted, rd_left(in));
        journal_put(file, kind, 1, rd_bytes(in, length), length);
        return;
    }
    wr_u32(&body, rd_u8(in) % 3);
    wr_u64(&body, rd_u8(in) % 3);
    wr_u64(&body, rd_u8(in) % 2);
    journal_put_text(&body, "ab", rd_u8(in) % 3);
    journal_put_written(file, 2, 1, &body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rd in = rd_init(data, size);
    struct checkpoint made = {0};
    struct wr file = {0};
    char name[] = "p";
    load(in);
    const struct checkpoint_job job = {.size = rd_u8(&in) % 3,
                                       .words = {.text = name, .length = sizeof(name)}};
    checkpoint_begin(&made, &job, 1, 0, &file);
    file.length = job.size ? file.length : 12; /* the head is then made up too */
    for (int i = 0; i < 4 && rd_left(&in) > 0; i++) {
        add_record(&in, &file);
        const size_t length = file.length;
        journal_put(&file, 3, 1, NULL, 0);
        load(rd_init(file.bytes, file.length));
        file.length = length;
    }
    checkpoint_fini(&made);
    wr_fini(&file);
    return 0;
}
