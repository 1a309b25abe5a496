/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One task of a random program. It makes the calls of its steps and writes down what they answer,
 * without the numbers that may differ between runs: tids, mids and contexts.
 *
 * "Known:" marks where it avoids a difference that pvm-differences(7) names.
 */
#include "stage.h"

#include <fcntl.h>
#include <math.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include <pvm3.h>

extern int pvm_errno;

enum { SKIPPED = -99, SLOTS = 2, MIDS_MAX = 4096, MEMORY_BYTES = 4 << 20 };
enum { NOBODY = 0x7fff0, TID_MULTICAST = 0x40000000, TAG_COLLECTIVE = 99 };

static int me;
static bool has_left;

/* ---- answers ---- */

static char *answer;

static void say(const char *format, ...)
{
    const size_t used = strlen(answer);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(answer + used, ANSWER_BYTES - used, format, arguments);
    va_end(arguments);
}

static void say_number(int number)
{
    say(number == SKIPPED ? " skipped" : " %d", number);
}

static void say_mid(int mid)
{
    mid > 0 ? say(" buffer") : say_number(mid);
}

static void say_tid(int value)
{
    int i = 0;
    while (i < TASKS_MAX && stage->actors[i].tid != value)
        i++;
    value && i < TASKS_MAX ? say(" task%d", i) : say_number(value);
}

static void say_context(int value)
{
    int i = 0;
    while (i < CONTEXTS && stage->contexts[i] != value)
        i++;
    value && i < CONTEXTS ? say(" context%d", i) : say_number(value);
}

static int bufinfo(int mid)
{
    int bytes, tag, source;
    const int status = pvm_bufinfo(mid, &bytes, &tag, &source);
    if (status == 0) {
        say(" [%d bytes, tag %d, from", bytes, tag);
        say_tid(source);
        say("]");
    }
    return status;
}

static void say_message(int mid)
{
    if (mid <= 0 || bufinfo(mid) < 0)
        say_mid(mid);
}

/* The lines that the library has printed into |fd|. Known: our further lines with a reason, the
 * original's "Error 0", and its remarks before the name of a call. */
static void say_errors(int fd)
{
    char lines[4096];
    const ssize_t length = read(fd, lines, sizeof(lines) - 1);
    lines[length < 0 ? 0 : length] = '\0';
    for (char *rest = lines, *line; (line = strsep(&rest, "\n"));) {
        const char *call = strstr(line, " pvm_");
        if (strncmp(line, "libpvm [", 8) == 0 && !strstr(line, "Error 0"))
            say("; prints%s", call ? call : strchr(line, ']') + 2);
    }
}

/* ---- arguments ---- */

/* Tasks have their numbers; then come a tid that nobody has, and 0. */
static int tid(int number)
{
    if (number < 0 || number > TASKS_MAX)
        return number < 0 ? number : 0;
    return number < TASKS_MAX && stage->actors[number].tid ? stage->actors[number].tid : NOBODY;
}

static int context(int number)
{
    return number >= 1 && number <= CONTEXTS ? stage->contexts[number - 1] : number;
}

/* -1 is the empty name, -2 a pattern for all names of this program. */
static char *name(int number)
{
    static char letters[32];
    snprintf(letters, sizeof(letters), number < 0 ? "p%d_*" : "p%d_%d", stage->serial, number);
    return number == -1 ? "" : letters;
}

/* ---- buffers ---- */

/* Only buffers that are not active: no call frees them unasked, so no mid here is stale. */
static int slots[SLOTS];
static bool is_packable[MIDS_MAX];

static int buffer(int number)
{
    const int mids[] = {slots[0], slots[1], pvm_getsbuf(), pvm_getrbuf(), 0, -1, 9999};
    return mids[number];
}

static int give(int number)
{
    const int mid = buffer(number);
    if (number < SLOTS)
        slots[number] = 0;
    return mid;
}

static int keep(int number, int mid)
{
    if (mid > 0 && mid != pvm_getsbuf() && mid != pvm_getrbuf())
        slots[number % SLOTS] = mid;
    return mid;
}

static int packable(int mid)
{
    if (mid > 0)
        is_packable[mid % MIDS_MAX] = true;
    return mid;
}

/* Known: packing behind a message that was received or read. */
static bool may_pack(void)
{
    return pvm_getsbuf() == 0 || is_packable[pvm_getsbuf() % MIDS_MAX];
}

static int getminfo(int mid)
{
    struct pvmminfo info;
    const int status = pvm_getminfo(mid, &info);
    if (status == 0) {
        say(" len %d tag %d wid %d enc %x ctx, src, dst", info.len, info.tag, info.wid, info.enc);
        say_context(info.ctx);
        say_tid(info.src);
        say_tid(info.dst & ~TID_MULTICAST);
    }
    return status;
}

static int setminfo(int mid, int tag, int wait_id)
{
    struct pvmminfo info = {0};
    pvm_getminfo(mid, &info);
    info.tag = tag;
    info.wid = wait_id;
    return pvm_setminfo(mid, &info);
}

/* ---- data ---- */

/* X(number, name, C type, parts of an item) */
#define TYPES(X)                                                                                   \
    X(PVM_BYTE, byte, char, 1) X(PVM_SHORT, short, short, 1) X(PVM_INT, int, int, 1)               \
    X(PVM_FLOAT, float, float, 1) X(PVM_CPLX, cplx, float, 2) X(PVM_DOUBLE, double, double, 1)     \
    X(PVM_DCPLX, dcplx, double, 2) X(PVM_LONG, long, long, 1)                                      \
    X(PVM_USHORT, ushort, unsigned short, 1) X(PVM_UINT, uint, unsigned, 1)                        \
    X(PVM_ULONG, ulong, unsigned long, 1)

static size_t bytes_of(int type, int count)
{
#define X(number, name, item, parts) [number] = sizeof(item) * parts,
    static const size_t sizes[] = {TYPES(X)};
#undef X
    return type >= 0 && type <= PVM_ULONG && count > 0 ? sizes[type] * (size_t)count : 0;
}

static uint8_t *last_room;
static size_t last_room_bytes;

/* Zeroed memory that is never used again, since data packed in place must stay. */
static void *room(size_t bytes)
{
    static _Alignas(16) uint8_t memory[MEMORY_BYTES];
    last_room = last_room ? last_room + (last_room_bytes | 15) + 1 : memory;
    last_room_bytes = bytes;
    if (last_room + bytes > memory + MEMORY_BYTES)
        abort();
    return last_room;
}

/* Says a hash (FNV-1a) of the last room, if the call that filled it has succeeded. */
static int unpacked(int status)
{
    uint32_t hash = 2166136261u;
    for (size_t i = 0; i < last_room_bytes; i++)
        hash = (hash ^ last_room[i]) * 16777619u;
    if (status >= 0)
        say(" data %08x", hash);
    return status;
}

/* A negative |seed| gives small values, whose sums and products are exact in any order. */
static int value(int type, int seed, int index)
{
    static const int edges[] = {0, 1, -1, 127, -128, 255, 32767, -32768, 65536, INT32_MAX,
                                INT32_MIN};
    const int chosen = seed < 0 ? (index - seed) % 5 + 1 : edges[(seed + index) % 11];
    /* Known: a long that does not fit 31 bits. */
    return type == PVM_LONG || type == PVM_ULONG ? chosen & INT32_MAX : chosen;
}

static void *items(int type, int count, int seed)
{
    void *memory = room(bytes_of(type, count));
#define X(number, name, item, parts)                                                               \
    for (int i = 0; type == number && i < count * parts; i++)                                      \
        ((item *)memory)[i] = (item)value(type, seed, i);
    TYPES(X)
#undef X
    return memory;
}

static char *text(int length)
{
    return memset(room((size_t)length + 1), 'a' + length % 26, (size_t)length);
}

static int pack(int type, int count, int stride, int seed)
{
    void *memory = items(type, count * stride + 1, seed);
#define X(number, name, item, parts) type == number ? pvm_pk##name(memory, count, stride):
    return TYPES(X) SKIPPED;
#undef X
}

/* A notice holds a tid, so its bytes differ from run to run. */
static bool is_notice(int mid)
{
    int source = 0;
    return mid > 0 && pvm_bufinfo(mid, NULL, NULL, &source) == 0 && source < 0;
}

static int unpack(int type, int count, int stride)
{
    long *memory = room(bytes_of(type, count * stride + 1));
#define X(number, name, item, parts) type == number ? pvm_upk##name((item *)memory, count, stride):
    const int status = TYPES(X) SKIPPED;
#undef X
    for (size_t i = 0; type == PVM_LONG && i < last_room_bytes / sizeof(long); i++)
        memory[i] &= UINT32_MAX; /* Known: the sign of a long. */
    if (status == PvmNoData)
        pvm_freebuf(pvm_getrbuf()); /* Known: the place in the message after a failure. */
    return unpacked(status);
}

static int unpackf(int count)
{
    double *memory = room(bytes_of(PVM_DOUBLE, count + 1));
    return unpacked(pvm_unpackf("%d %*lf", (int *)memory, count, memory + 1));
}

/* ---- receiving ---- */

/* Says the active receive buffer. A notice is read and freed, so that no other call meets it. */
static void say_received(void)
{
    const int mid = pvm_getrbuf();
    int subject = 0;
    say_message(mid);
    is_packable[mid % MIDS_MAX] = false;
    if (is_notice(mid)) {
        pvm_upkint(&subject, 1, 1);
        say_tid(subject);
        pvm_freebuf(mid);
    }
}

static int precv(int from, int tag, int type, int count)
{
    int length = 0;
    const int status =
        pvm_precv(from, tag, room(bytes_of(type, count)), count, type, &from, &tag, &length);
    say(" %d bytes, tag %d, from", length, tag);
    say_tid(from);
    return from < 0 ? status : unpacked(status);
}

static int matcher_kind;

static int match(int mid, int from, int tag)
{
    int own_tag, source;
    pvm_bufinfo(mid, NULL, &own_tag, &source);
    say(" ?%d", own_tag);
    const int verdicts[] = {own_tag == tag, source != from, own_tag + 2, own_tag,
                            own_tag == 2 ? PvmDenied : own_tag > tag};
    return verdicts[matcher_kind - 1];
}

static int recvf(int kind)
{
    matcher_kind = kind;
    return (uintptr_t)pvm_recvf(kind ? match : NULL) == (uintptr_t)match;
}

/* Handlers run in whichever call comes first, so their words wait for say_handled(). */
static char handled[ANSWER_BYTES];

static int handle(int mid)
{
    char *const outer = answer;
    answer = handled;
    say(" handled");
    say_message(mid);
    say_context(pvm_getcontext());
    say_mid(pvm_getsbuf());
    answer = outer;
    return 0;
}

static int handle_and_pack(int mid)
{
    handle(mid);
    pvm_setcontext(5);
    return pvm_packf("%+ %d", PvmDataRaw, 1);
}

static int handle_and_add(int mid)
{
    int tag, source;
    handle(mid);
    pvm_bufinfo(mid, NULL, &tag, &source);
    return pvm_addmhf(source, (tag + 1) % 4, pvm_getcontext(), handle);
}

static int handle_and_delete(int mid)
{
    enum { FIRST_HANDLER = 9 };
    handle(mid);
    return pvm_delmhf(FIRST_HANDLER);
}

static int addmhf(int from, int tag, int in_context, int kind)
{
    int (*const kinds[])(int) = {handle, handle_and_pack, handle_and_add, handle_and_delete};
    return pvm_addmhf(from, tag, in_context, kinds[kind]);
}

static int say_handled(void)
{
    say("%s", handled);
    handled[0] = '\0';
    return 0;
}

/* A round trip to the daemon. It has then passed on what this task sent, and this task has taken in
 * what the daemon had for it. */
static int settle(void)
{
    const int status = pvm_pstat(pvm_mytid());
    say_handled();
    return status;
}

static int drain(void)
{
    int count = 0;
    recvf(0);
    pvm_setcontext(-1);
    for (; pvm_nrecv(-1, -1) > 0; count++)
        say_received();
    return count;
}

/* ---- groups and mailboxes ---- */

/* Known: the original offers the answers of its group server to the program's matcher. */
static char *group(int number)
{
    recvf(0);
    return name(number);
}

/* Puts special numbers among real items, so that the bits of a reduction do not depend on its
 * order. Known: the original's greatest and least depend on who has a NaN. */
static void *with_specials(void *memory, int type, int count, bool has_nan)
{
    for (int i = 1; i < count && (type == PVM_FLOAT || type == PVM_DOUBLE); i += 2) {
        const double specials[] = {-0.0, me % 2 ? INFINITY : 2, me ? 3 : -INFINITY,
                                   has_nan && me < 2 ? NAN : 1};
        if (type == PVM_FLOAT)
            ((float *)memory)[i] = (float)specials[i / 2 % 4];
        else
            ((double *)memory)[i] = specials[i / 2 % 4];
    }
    return memory;
}

static int reduce(char *in_group, int type, int count, int root, int operation)
{
    void (*const operations[])(int *, void *, void *, int *, int *) = {PvmMax, PvmMin, PvmSum,
                                                                       PvmProduct};
    const bool is_root = pvm_getinst(in_group, pvm_mytid()) == root;
    void *data = with_specials(items(type, count, -1 - me), type, count, operation >= 2);
    const int status =
        pvm_reduce(operations[operation], data, count, type, TAG_COLLECTIVE, in_group, root);
    pvm_setsbuf(0); /* Known: the original replaces it. */
    return is_root ? unpacked(status) : status;
}

static int exchange(int (*call)(void *, void *, int, int, int, char *, int), char *in_group,
                    int type, int count, int root)
{
    void *data = with_specials(items(type, count * TASKS_MAX, me), type, count * TASKS_MAX, true);
    void *result = room(bytes_of(type, count * TASKS_MAX));
    const int status = call(result, data, count, type, TAG_COLLECTIVE, in_group, root);
    pvm_setsbuf(0); /* Known: as in reduce(). */
    return unpacked(status);
}

static int recvinfo(char *mailbox, int index, int flags)
{
    const int mid = pvm_recvinfo(mailbox, index, flags);
    struct pvmminfo info;
    if (mid < 0) {
        pvm_setrbuf(0); /* Known: the active buffer after a failure. */
    } else if (pvm_getminfo(mid, &info) == 0) {
        info.dst = 0; /* Known: our mailboxes do not keep it. */
        pvm_setminfo(mid, &info);
    }
    return mid;
}

static int getmboxinfo(char *pattern)
{
    struct pvmmboxinfo *classes;
    int count = 0;
    const int status = pvm_getmboxinfo(pattern, &count, &classes);
    for (int i = 0; i < count; i++) {
        say(" %s:", strchr(classes[i].mi_name, '_'));
        for (int k = 0; k < classes[i].mi_nentries; k++) {
            say(" %d/%x", classes[i].mi_indices[k], classes[i].mi_flags[k]);
            say_tid(classes[i].mi_owners[k]);
        }
    }
    return status;
}

/* ---- tasks ---- */

static int spawn(int number, int flags)
{
    char word[] = {(char)('0' + number), '\0'};
    return pvm_spawn("stage", (char *[]){word, NULL}, flags, ".", 1, &stage->actors[number].tid);
}

static int spawn_absent(int flags, int count)
{
    int codes[2] = {0};
    const int status = pvm_spawn("absent", NULL, flags, ".", count, codes);
    say(" %d %d", codes[0], codes[1]);
    return status;
}

static int tasks(int which)
{
    struct pvmtaskinfo *list;
    int count = 0;
    const int status = pvm_tasks(which, &count, &list);
    if (status == 0)
        pvm_errno = 0; /* Known: the original sets it. */
    for (int i = 0; status == 0 && i < count; i++) {
        say_tid(list[i].ti_tid);
        say_tid(list[i].ti_ptid);
        say(" '%s'", list[i].ti_a_out);
    }
    return status;
}

static int await_end(int task)
{
    int status;
    while ((status = pvm_pstat(task)) == 0)
        usleep(200);
    return status;
}

static int leave(void)
{
    recvf(0); /* Known: the original calls the matcher here. */
    has_left = true;
    return pvm_exit();
}

/* ---- turns ---- */

enum call {
#define CALL(name, shown, ...) CALL_##name,
#include "calls.def"
#undef CALL
};

static void perform(struct step *step, int errors)
{
    const int *a = step->arguments, A = a[0], B = a[1], C = a[2], D = a[3], E = a[4];
    answer = step->answer;
    pvm_errno = 0;
    switch ((enum call)step->call) {
#define CALL(name, shown, ...)                                                                     \
    case CALL_##name:                                                                              \
        say_##shown(__VA_ARGS__);                                                                  \
        break;
#include "calls.def"
#undef CALL
    }
    if (has_left) /* Known: the original's complaint about deleted handlers. */
        return;
    if (pvm_errno) {
        say("; pvm_errno %d", pvm_errno);
        say_errors(errors);
    }
    say("; sbuf");
    say_message(pvm_getsbuf());
    say(" rbuf");
    say_received();
}

void actor_run(int number)
{
    struct actor *actor = &stage->actors[number];
    int errors[2];
    if (pipe(errors) < 0 || fcntl(errors[0], F_SETFL, O_NONBLOCK) < 0 || dup2(errors[1], 2) < 0)
        _exit(1);
    alarm(300); /* in case the driver is killed */
    me = number;
    actor->tid = pvm_mytid();
    while (!has_left && sem_wait(&actor->go) == 0) {
        for (int i = actor->first; i < actor->end; i++)
            perform(&stage->steps[i], errors[0]);
        sem_post(&actor->done);
    }
    _exit(0);
}
