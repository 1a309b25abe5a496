/* SPDX-License-Identifier: BSD-3-Clause */
/* The Fortran routines for libpvm3 (FTN-3, FTN-4): expands fpvm.def, and has the helpers for
 * routines that need more than one call. */
#include "libfpvm/fortran.h"

#include "pvm3.h"

#include <stdlib.h>

void pvmsleep(int seconds); /* exported, undeclared */

/* Room for a text that goes to Fortran. */
struct room {
    char *text;
    size_t size;
};

#define ROOM(text) ((struct room){text, text##_size})

/* Cuts the text, or fills it up with blanks. */
static void room_fill(struct room room, const char *text)
{
    const size_t size_bytes = (unsigned)room.size;
    const size_t length = strnlen(text, size_bytes);
    memcpy(room.text, text, length);
    memset(room.text + length, ' ', size_bytes - length);
}

/* Fortran gets a list one row per call. The first call copies the rows, because the library's own
 * arrays last only until the next query. The copy serves until the last row, or until the caller
 * sets the count to -1. */
struct row {
    int numbers[4];
    char *texts[2];
};

struct list {
    struct row *rows;
    int count;
    int next;
    int total; /* the count reported: hosts, tasks or classes */
};

static void list_clear(struct list *list)
{
    for (int i = 0; i < list->count; i++) {
        free(list->rows[i].texts[0]);
        free(list->rows[i].texts[1]);
    }
    free(list->rows);
    *list = (struct list){0};
}

static int list_add(struct list *list, const int numbers[4], const char *first, const char *second)
{
    struct row *rows = realloc(list->rows, ((size_t)list->count + 1) * sizeof(*rows));
    if (!rows)
        return PvmNoMem;
    list->rows = rows;
    struct row *row = &rows[list->count++];
    memcpy(row->numbers, numbers, sizeof(row->numbers));
    row->texts[0] = strdup(first);
    row->texts[1] = strdup(second);
    return row->texts[0] && row->texts[1] ? PvmOk : PvmNoMem;
}

/* Returns true, and empties the list, if the rows must be fetched anew. */
static bool list_begins(struct list *list, int count)
{
    if (count != -1 && list->next < list->count)
        return false;
    list_clear(list);
    return true;
}

/* Returns 1 and the next row, 0 for an empty list, or the error |status|. */
static int list_next(struct list *list, int status, int *count, const struct row **row)
{
    if (status < 0) {
        list_clear(list);
        return status;
    }
    *count = list->total;
    if (list->count == 0)
        return 0;
    *row = &list->rows[list->next++];
    return 1;
}

static int next_host(int *nhost, int *narch, int *dtid, struct room name, struct room arch,
                     int *speed)
{
    static struct list hosts;
    static int formats;
    int status = 0;
    if (list_begins(&hosts, *nhost)) {
        struct pvmhostinfo *all = NULL;
        status = pvm_config(&hosts.total, &formats, &all);
        for (int i = 0; i < hosts.total && status >= 0; i++)
            status = list_add(&hosts, (int[4]){all[i].hi_tid, all[i].hi_speed}, all[i].hi_name,
                              all[i].hi_arch);
    }
    const struct row *row;
    status = list_next(&hosts, status, nhost, &row);
    if (status <= 0)
        return status;
    *narch = formats;
    *dtid = row->numbers[0];
    *speed = row->numbers[1];
    room_fill(name, row->texts[0]);
    room_fill(arch, row->texts[1]);
    return status;
}

static int next_task(int where, int *ntask, int *tid, int *ptid, int *dtid, int *flag,
                     struct room aout)
{
    static struct list tasks;
    int status = 0;
    if (list_begins(&tasks, *ntask)) {
        struct pvmtaskinfo *all = NULL;
        status = pvm_tasks(where, &tasks.total, &all);
        for (int i = 0; i < tasks.total && status >= 0; i++)
            status = list_add(
                &tasks, (int[4]){all[i].ti_tid, all[i].ti_ptid, all[i].ti_host, all[i].ti_flag},
                all[i].ti_a_out, "");
    }
    const struct row *row;
    status = list_next(&tasks, status, ntask, &row);
    if (status <= 0)
        return status;
    *tid = row->numbers[0];
    *ptid = row->numbers[1];
    *dtid = row->numbers[2];
    *flag = row->numbers[3];
    room_fill(aout, row->texts[0]);
    return status;
}

/* A row for each of the nentries of each of the nclasses. */
static int next_entry(char *pattern, struct room name, int *nclasses, int *nentries, int *index,
                      int *owner, int *flags)
{
    static struct list entries;
    int status = 0;
    if (list_begins(&entries, *nclasses)) {
        struct pvmmboxinfo *all = NULL;
        status = pvm_getmboxinfo(pattern, &entries.total, &all);
        for (int i = 0; i < entries.total; i++)
            for (int k = 0; k < all[i].mi_nentries && status >= 0; k++)
                status = list_add(&entries,
                                  (int[4]){all[i].mi_nentries, all[i].mi_indices[k],
                                           all[i].mi_owners[k], all[i].mi_flags[k]},
                                  all[i].mi_name, "");
    }
    const struct row *row;
    status = list_next(&entries, status, nclasses, &row);
    if (status <= 0)
        return status;
    *nentries = row->numbers[0];
    *index = row->numbers[1];
    *owner = row->numbers[2];
    *flags = row->numbers[3];
    room_fill(name, row->texts[0]);
    return status;
}

static int sibling(int index, int *tid)
{
    int *tids = NULL;
    const int count = pvm_siblings(&tids);
    if (index >= 0 && index < count)
        *tid = tids[index];
    else
        *tid = count < 0 ? count : PvmNoTask;
    return count;
}

/* Words are separated by blanks. */
static int start_pvmd(char *arguments, int block)
{
    char *words[NAME_MAX_BYTES / 2 + 2];
    int count = 0;
    for (char *at = arguments + strspn(arguments, " "); *at; at += strspn(at, " ")) {
        words[count++] = at;
        at += strcspn(at, " ");
        if (*at)
            *at++ = 0;
    }
    words[count] = NULL;
    return pvm_start_pvmd(count, words, block);
}

/* Calls pvm_addhosts() or pvm_delhosts() for one host and returns that host's result. */
static int for_one(int (*call)(char **, int, int *), char *host)
{
    int result = 0;
    const int status = call(&host, 1, &result);
    return status < 0 ? status : result;
}

static int host_clock(int host, int *clock_s, int *clock_us, int *delta_s, int *delta_us)
{
    struct timeval clock = {0}, delta = {0};
    const int status = pvm_hostsync(host, &clock, &delta);
    if (status < 0)
        return status;
    *clock_s = (int)clock.tv_sec;
    *clock_us = (int)clock.tv_usec;
    *delta_s = (int)delta.tv_sec;
    *delta_us = (int)delta.tv_usec;
    return status;
}

/* A |where| that begins with '*' means any host. */
static int spawn(char *task, int flags, char *where, int count, int *tids)
{
    return pvm_spawn(task, NULL, flags, where[0] == '*' ? NULL : where, count, tids);
}

/* Trailing blanks are part of the message. */
static int print_error(const char *text, size_t size)
{
    char message[1024];
    snprintf(message, sizeof(message), "%.*s", (int)size, text);
    return pvm_perror(message);
}

static int message_fields(int bufid, int *len, int *ctx, int *tag, int *wid, int *enc, int *crc,
                          int *src, int *dst)
{
    struct pvmminfo fields;
    const int status = pvm_getminfo(bufid, &fields);
    if (status < 0)
        return status;
    *len = fields.len;
    *ctx = fields.ctx;
    *tag = fields.tag;
    *wid = fields.wid;
    *enc = fields.enc;
    *crc = fields.crc;
    *src = fields.src;
    *dst = fields.dst;
    return status;
}

/* Types are numbered as in C. A CHARACTER is packed as plain bytes, without length or NUL. */
#define DEFINE_BY_TYPE(name, call)                                                                 \
    static int name(int type, void *items, int count, int stride)                                  \
    {                                                                                              \
        switch (type) {                                                                            \
        case PVM_STR:                                                                              \
        case PVM_BYTE:                                                                             \
            return call##byte(items, count, stride);                                               \
        case PVM_SHORT:                                                                            \
            return call##short(items, count, stride);                                              \
        case PVM_INT:                                                                              \
            return call##int(items, count, stride);                                                \
        case PVM_FLOAT:                                                                            \
            return call##float(items, count, stride);                                              \
        case PVM_CPLX:                                                                             \
            return call##cplx(items, count, stride);                                               \
        case PVM_DOUBLE:                                                                           \
            return call##double(items, count, stride);                                             \
        case PVM_DCPLX:                                                                            \
            return call##dcplx(items, count, stride);                                              \
        case PVM_LONG:                                                                             \
            return call##long(items, count, stride);                                               \
        default:                                                                                   \
            return PvmBadParam;                                                                    \
        }                                                                                          \
    }

DEFINE_BY_TYPE(pack, pvm_pk)
DEFINE_BY_TYPE(unpack, pvm_upk)

#define FORTRAN ROUTINE
#define FORTRAN_GROUP(...)
#include "libfpvm/fpvm.def"
