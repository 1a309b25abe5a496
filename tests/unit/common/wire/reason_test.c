/* SPDX-License-Identifier: BSD-3-Clause */
/* Codes decide; only without one does the sentence of an old journal count. */
#include "wire/reason.h"

#include "base/each.h"
#include "tap.h"

static const struct sample {
    enum reason_code code;
    const char *text;
} samples[] = {
    {REASON_OTHER, "waiting: for Slurm"},
    {REASON_RUN_CANCELLED, "it was cancelled"},
    {REASON_JOB_CANCELLED, "cancelled by `pvm runs`"},
    {REASON_RUN_HALTED, "--halt-on-error has stopped it"},
    {REASON_DROP_FAILED, "drop 2 has failed: north has no room"},
};

static void test_sentences(void)
{
    ARRAY_EACH(sample, samples, ARRAY_LEN(samples)) {
        OK(reason_code_of(REASON_UNCODED, sample->text) == sample->code &&
               reason_code_of(REASON_OTHER, sample->text) == REASON_OTHER,
           sample->text);
    }
}

static void test_lines(void)
{
    struct reason_lines first = {0}, all = {0};
    reason_lines_add(&first, REASON_HOST_WARNS, "a\n\nb");
    reason_lines_add(&first, REASON_HOST_IS_PRESENT, "b\nc\n");
    reason_lines_add(&all, REASON_OTHER, "a");
    reason_lines_add_all(&all, &first);
    OK(str_equal(all.text.text, "a\nb\nc\n"), "each line stands once");
    EQUAL(reason_lines_code(&all, 1), REASON_HOST_WARNS, "and keeps its code");
    EQUAL(reason_lines_code(&all, 2), REASON_HOST_IS_PRESENT, "also behind a repeated one");
    EQUAL(reason_lines_code(&all, 3), REASON_UNCODED, "no code is behind the last");
    reason_lines_fini(&first);
    reason_lines_fini(&all);
}

int main(void)
{
    test_sentences();
    test_lines();
    return tap_done();
}
