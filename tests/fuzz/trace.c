/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the trace readers. The first byte selects a trace message, an output message or a file.
 * The events must be writable as a timeline, and as a file that reads back with as many events. */
#include "base/check.h"

#include "pvmtrc.h"

#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { AS_MESSAGE, AS_OUTPUT, AS_FILE, KINDS };

struct writers {
    struct trc_writer *file, *timeline;
    int events;
};

static void write_event(void *argument, const struct trc_event *event)
{
    struct writers *writers = argument;
    trc_write(writers->file, event);
    trc_write(writers->timeline, event);
    writers->events++;
}

static void count_event(void *argument, const struct trc_event *event)
{
    int *events = argument;
    (void)event;
    ++*events;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct writers writers = {trc_writer_create(TRC_FILE, "", ""),
                              trc_writer_create(TRC_TIMELINE, "", ""), 0};
    int events = 0;
    struct trc_reader *reader = trc_reader_create(write_event, &writers);
    struct trc_reader *again = trc_reader_create(count_event, &events);
    if (size > 0 && data[0] % KINDS == AS_MESSAGE)
        for (int time = 0; time < 2; time++) /* now the descriptions are known */
            trc_read_message(reader, 0x40001, data + 1, size - 1);
    else if (size > 0 && data[0] % KINDS == AS_OUTPUT)
        trc_read_output(reader, data + 1, size - 1);
    else if (size > 0)
        trc_read_file(reader, (const char *)data + 1, size - 1);
    size_t length;
    const char *file = trc_writer_take(writers.file, &length);
    CHECK(file && trc_read_file(again, file, length) == 0 && events == writers.events);
    trc_reader_destroy(reader);
    trc_reader_destroy(again);
    trc_writer_destroy(writers.file);
    trc_writer_destroy(writers.timeline);
    return 0;
}
