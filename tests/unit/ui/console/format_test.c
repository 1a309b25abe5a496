/* SPDX-License-Identifier: BSD-3-Clause */
/* A checkpoint gives back what was put in, and any change of its file is found. */
#include "console/checkpoint/format.h"

#include "tap.h"

static char words[] = "cg\0-n\0009", team[] = "cg";
static const struct checkpoint_job job = {3, 77, {words, sizeof(words), 0, 0}, {team, 2, 0, 0}};
static struct wr file;

static int64_t read_file(void *context, uint64_t place, uint8_t *bytes, size_t length)
{
    (void)context;
    length = place < file.length ? MIN_OF(MIN_OF(length, 7), file.length - (size_t)place) : 0;
    memcpy(bytes, file.bytes + place, length);
    return (int64_t)length;
}

static enum checkpoint_result add(struct checkpoint *draft, uint32_t seat, uint64_t total,
                                  uint64_t offset, const char *text)
{
    const struct checkpoint_piece piece = {seat, total, offset, rd_init(text, strlen(text))};
    const enum checkpoint_result result = checkpoint_add(draft, &piece, &file);
    if (result == CHECKPOINT_OK && checkpoint_is_whole(draft))
        return checkpoint_end(draft, rd_init("files", 5), &file);
    return result;
}

static enum checkpoint_result load(void)
{
    struct checkpoint found = {0};
    const enum checkpoint_result result = checkpoint_load(&found, read_file, NULL);
    checkpoint_fini(&found);
    return result;
}

static void writing(void)
{
    struct checkpoint draft = {0};
    EQUAL(checkpoint_begin(&draft, &job, 12, 1234, &file), CHECKPOINT_OK, "the head");
    EQUAL(add(&draft, 2, 5, 0, "abc"), CHECKPOINT_OK, "a first piece");
    EQUAL(add(&draft, 0, 0, 0, ""), CHECKPOINT_OK, "an empty state");
    EQUAL(add(&draft, 0, 0, 0, ""), CHECKPOINT_DAMAGED, "but only once");
    EQUAL(add(&draft, 3, 1, 0, "a"), CHECKPOINT_DAMAGED, "a seat too high");
    EQUAL(add(&draft, 2, 5, 4, "e"), CHECKPOINT_DAMAGED, "a gap");
    EQUAL(add(&draft, 2, 5, 3, "def"), CHECKPOINT_DAMAGED, "too many bytes");
    EQUAL(add(&draft, 2, 4, 3, "d"), CHECKPOINT_DAMAGED, "another total");
    EQUAL(add(&draft, 1, 1, 0, "x"), CHECKPOINT_OK, "another seat in between");
    OK(!checkpoint_is_whole(&draft) && load() == CHECKPOINT_DAMAGED, "a draft is no checkpoint");
    OK(add(&draft, 2, 5, 3, "de") == CHECKPOINT_OK && checkpoint_is_whole(&draft), "the last");
    checkpoint_fini(&draft);
}

static void reading(void)
{
    struct checkpoint found = {0};
    struct checkpoint_piece piece;
    struct wr room = {0};
    if (!EQUAL(checkpoint_load(&found, read_file, NULL), CHECKPOINT_OK, "it loads"))
        return;
    OK(found.version == 12 && found.time_s == 1234 && found.job.size == 3 &&
           found.job.digest == 77 && str_equal(found.job.team.text, "cg") &&
           found.job.words.length == sizeof(words) &&
           memcmp(found.job.words.text, words, sizeof(words)) == 0,
       "with its head");
    OK(checkpoint_fetch(read_file, NULL, found.seats[2].places[1], &room, &piece) == 0 &&
           piece.offset == 3 && rd_left(&piece.bytes) == 2 && memcmp(piece.bytes.at, "de", 2) == 0,
       "and its pieces");
    wr_fini(&room);
    checkpoint_fini(&found);
}

static void damage(void)
{
    const size_t length = file.length;
    int accepted = 0;
    for (size_t i = 0; i < length; i++) {
        file.bytes[i] ^= (uint8_t)(1 << i % 8);
        accepted += load() == CHECKPOINT_OK;
        file.bytes[i] ^= (uint8_t)(1 << i % 8);
        file.length = i;
        accepted += load() != CHECKPOINT_DAMAGED;
        file.length = length;
    }
    EQUAL(accepted, 0, "a changed bit in any byte, and a cut anywhere");
    wr_u8(&file, 0);
    EQUAL(load(), CHECKPOINT_DAMAGED, "a byte behind the end");
    file.bytes[11] = 2;
    EQUAL(load(), CHECKPOINT_NEWER, "a later format");
    file.bytes[0] = 'x';
    EQUAL(load(), CHECKPOINT_FOREIGN, "another file");
}

int main(void)
{
    TEST(writing);
    TEST(reading);
    TEST(damage);
    wr_fini(&file);
    return tap_done();
}
