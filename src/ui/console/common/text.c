/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Small conversions between PVM's numbers and what a person reads or types; declared in console.h.
 */
#include "base/each.h"
#include "console/common/console.h"
#include "console/common/out.h"

#include "base/str.h"
#include "libpvm/private.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Part of the library's binary interface, though pvm3.h does not declare it. */
extern int pvm_errno;

#pragma weak pvmi_last_error /* the original's library has only pvm_errno */

const char *pvm_text(int result)
{
    int *error = pvmi_last_error ? pvmi_last_error() : &pvm_errno;
    const int before = *error;
    *error = result;
    const char *text = pvm_strerror();
    *error = before;
    return text;
}

#pragma weak pvm_reason

const char *reason_lines(void)
{
    return pvm_reason ? pvm_reason() : "";
}

void reasons_explain(void)
{
    for (const char *line = reason_lines(), *end; (end = strchr(line, '\n')); line = end + 1)
        out_explain("%.*s", (int)(end - line), line);
}

int explain_no_task(int tid)
{
    out_explain("no task t%x; `ps -a` lists the tasks that run, `ps -ae` those that ended",
                (unsigned)tid);
    return 1;
}

int explain_no_host(const char *name)
{
    out_refuse("no host is called \"%s\"; `conf` lists the names", name);
    return 1;
}

int tid_read(const char *word)
{
    const int tid = tid_parse(word);
    if (tid < 0)
        out_refuse("%s is not a task id; `ps -a` lists them", word);
    return tid;
}

static bool number_after(const char *sign, const char *word, int64_t least, int64_t most,
                         int64_t *number)
{
    if (str_to_i64(word + strlen(sign), number) == 0 && *number >= least && *number <= most)
        return true;
    out_refuse("%s is not a number from %s%" PRId64 " to %s%" PRId64, word, sign, least, sign,
               most);
    return false;
}

bool number_read(const char *word, int64_t least, int64_t most, int64_t *number)
{
    return number_after("", word, least, most, number);
}

bool number_option_read(const char *word, int64_t least, int64_t most, int64_t *number)
{
    return number_after("-", word, least, most, number);
}

int loose_number(const char *word)
{
    char *end;
    const long long number = strtoll(word, &end, 10);
    const int taken = (int)number;
    if (*end || end == word || taken != number)
        out_explain("%s is not a number from %d to %d; it counts as %d", word, INT32_MIN, INT32_MAX,
                    taken);
    return taken;
}

int tid_parse(const char *text)
{
    if (text[0] == 't' || text[0] == 'T')
        text++;
    else if (text[0] == '0' && (text[1] == 'x' || text[1] == 'X'))
        text += 2;
    const size_t length = strlen(text);
    if (length == 0 || length > 8 || strspn(text, "0123456789abcdefABCDEF") != length)
        return -1;
    const unsigned long tid = strtoul(text, NULL, 16);
    return tid == 0 || tid >= 0x80000000ul ? -1 : (int)tid;
}

const char *host_name(const struct pvmhostinfo *hosts, int count, int host_tid)
{
    ARRAY_EACH(host, hosts, count) {
        if (host->hi_tid == host_tid)
            return host->hi_name;
    }
    return "-";
}
