/* SPDX-License-Identifier: BSD-3-Clause */
/* Any bytes as a journal and as a locator, and any bodies in records whose checksums are right. */
#include "durable/locator.h"

#include "base/check.h"
#include "run/protocol/used_files.h"
#include "runs/journal/request.h"
#include "runs/journal/spec.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_catalog(struct catalog *catalog)
{
    uint64_t counts[3] = {0}, cancelled = 0;
    for (uint64_t job = 1; job <= catalog->count; job++) {
        const struct rd values = catalog_values(catalog, job);
        CHECK(rd_left(&values) == 0 || values.end[-1] == 0);
        counts[catalog_job(catalog, job)->state]++;
        cancelled += catalog_job(catalog, job)->is_cancelled;
    }
    CHECK(counts[CATALOG_OPEN] == catalog->open_count && cancelled == catalog->cancelled_count);
    CHECK(counts[CATALOG_FAILED] == catalog->failed_count);
    CHECK(catalog->fetched_count <= catalog->result_count);
    CHECK((catalog_peek(catalog) != 0) == (catalog->open_count > 0));
}

static void read_journal(struct rd in)
{
    struct catalog catalog = {0};
    struct journal_record record;
    struct strbuf error = {0};
    struct spec spec;
    for (const size_t length = rd_left(&in); journal_next(&in, &record) == JOURNAL_WHOLE;) {
        CHECK(catalog_apply(&catalog, &record, length - rd_left(&in)) != CATALOG_NO_MEMORY);
        check_catalog(&catalog);
    }
    spec_read(&catalog.spec, &spec, &error);
    spec_fini(&spec);
    strbuf_fini(&error);
    catalog_fini(&catalog);
}

static void read_locator(struct rd in)
{
    struct locator locator;
    struct options options = {0};
    if (locator_read(in, &locator))
        spec_read_hosts(&locator.hosts, locator.id % 2, &options);
    options_fini(&options);
    locator_fini(&locator);
}

/* Each record is given as its type, its number and its length in a byte each, and its body. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rd in = rd_init(data, size), rest = in;
    struct wr journal = {0}, locator = {0};
    struct found found = {0};
    read_locator(in);
    if (journal_read_header(&rest))
        read_journal(rest);
    found_read(&(struct record){(enum record_type)ANSWER_FOUND, FOUND_LIVE, in}, &found);
    found_fini(&found);
    struct used_files files = used_files_read(in);
    for (struct used_file file; used_files_next(&files, &file);)
        CHECK(strlen(file.name) < size);
    journal_put_header(&locator);
    journal_put(&locator, JOURNAL_LOCATOR, size, data, size);
    read_locator(rd_init(locator.bytes, locator.length));
    while (rd_left(&in) >= 3) {
        const uint8_t type = rd_u8(&in) % (JOURNAL_BRIEF + 2), number = rd_u8(&in) % 8;
        const size_t wanted = rd_u8(&in), length = MIN_OF(wanted, rd_left(&in));
        journal_put(&journal, type, number, rd_bytes(&in, length), length);
    }
    read_journal(rd_init(journal.bytes, journal.length));
    wr_fini(&journal);
    wr_fini(&locator);
    return 0;
}
