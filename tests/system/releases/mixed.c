/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two programs of one source, compiled for two kinds of machine, in one virtual machine.
 *
 *   mixed ARCH          spawns itself on a host of kind ARCH; each gives the other everything in
 *                       |subjects| and looks at what it got; prints "ok SUBJECT" or
 *                       "not ok SUBJECT: who found what wrong" for each
 *   mixed ARCH PROGRAM  the same with PROGRAM, started by the daemon here whatever its kind
 *   mixed -w ARCH       prints "watching", and "gone" when the host of kind ARCH is
 *   mixed               (as a task) the other one
 */
#include <float.h>
#include <limits.h>
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TAG_VERDICT = 1, TAG_NOTICE, TAG_DIRECT, TAG_NEVER, TAG_SUBJECT = 100 };
enum { VALUES = 6, MANY = 100000, WORDS_BYTES = 128 };

/* ---- every type ---- */

/* Of a long only what every machine's holds. */
#define TYPES(X)                                                                                   \
    X(byte, char, 1, 0, 1, 'a', '\x7f', '\x80', '\xff')                                            \
    X(short, short, 1, 0, -1, 258, SHRT_MIN, SHRT_MAX, 7)                                          \
    X(ushort, unsigned short, 1, 0, 1, 258, 32768, USHRT_MAX, 7)                                   \
    X(int, int, 1, 0, -1, 0x01020304, INT_MIN, INT_MAX, 7)                                         \
    X(uint, unsigned, 1, 0, 1, 0x01020304, 0x80000000, UINT_MAX, 7)                                \
    X(long, long, 1, 0, -1, 0x01020304, INT_MIN, INT_MAX, 7)                                       \
    X(ulong, unsigned long, 1, 0, 1, 0x01020304, 0x80000000, UINT_MAX, 7)                          \
    X(float, float, 1, 0, -1.5f, 0.1f, FLT_MIN, -FLT_MAX, 1e-40f)                                  \
    X(double, double, 1, 0, -1.5, 0.1, DBL_MIN, -DBL_MAX, 1e-310)                                  \
    X(cplx, float, 2, 0, -1.5f, 0.1f, FLT_MIN, -FLT_MAX, 1e-40f)                                   \
    X(dcplx, double, 2, 0, -1.5, 0.1, DBL_MIN, -DBL_MAX, 1e-310)

#define VALUES_OF(name, type, parts, ...) static type name##_values[VALUES] = {__VA_ARGS__};
TYPES(VALUES_OF)

/* All in a row, then every second of them. */
#define PUT(name, type, parts, ...)                                                                \
    if (pvm_pk##name(name##_values, VALUES / parts, 1) < 0 ||                                      \
        pvm_pk##name(name##_values + parts, VALUES / parts / 2, 2) < 0)                            \
        return -1;

static int put_numbers(void)
{
    TYPES(PUT)
    return 0;
}

static int same_every_second(const void *got, const void *values, size_t item_bytes)
{
    static const char nothing[16];
    const char *a = got, *b = values;
    return !memcmp(a, nothing, item_bytes) && !memcmp(a + item_bytes, b + item_bytes, item_bytes);
}

#define GET(name, type, parts, ...)                                                                \
    {                                                                                              \
        type got[VALUES] = {0}, second[VALUES] = {0};                                              \
        if (pvm_upk##name(got, VALUES / parts, 1) < 0 ||                                           \
            pvm_upk##name(second + parts, VALUES / parts / 2, 2) < 0)                              \
            return #name ": nothing there";                                                        \
        if (memcmp(got, name##_values, sizeof(got)) != 0 ||                                        \
            !same_every_second(second, name##_values, parts * sizeof(type)))                       \
            return #name ": another value";                                                        \
    }

static const char *get_numbers(void)
{
    TYPES(GET)
    return "";
}

static char text[] = "na\xc3\xafve, or \"not\"";

static int put_types(void)
{
    return put_numbers() < 0 || pvm_pkstr("") < 0 ? -1 : pvm_pkstr(text);
}

static const char *get_types(void)
{
    char empty[8] = "full", got[sizeof(text)] = "";
    const char *wrong = get_numbers();
    if (*wrong)
        return wrong;
    if (pvm_upkstr(empty) < 0 || pvm_upkstr(got) < 0)
        return "no strings";
    return *empty || strcmp(got, text) != 0 ? "another string" : "";
}

static int put_formats(void)
{
    return pvm_packf("%c%hd%d%ld%f%lf%s%3d", 'x', -3, -70000, -100000L, 0.25, 1e300, text,
                     int_values);
}

static const char *get_formats(void)
{
    char letter, words[sizeof(text)];
    short half;
    int whole, three[3];
    long wide;
    float single;
    double real;
    if (pvm_unpackf("%c%hd%d%ld%f%lf%s%3d", &letter, &half, &whole, &wide, &single, &real, words,
                    three) < 0)
        return "pvm_unpackf() fails";
    return letter == 'x' && half == -3 && whole == -70000 && wide == -100000 && single == 0.25f &&
                   real == 1e300 && !strcmp(words, text) &&
                   !memcmp(three, int_values, sizeof(three))
               ? ""
               : "another value";
}

static int many[MANY];

static int put_many(void)
{
    for (int i = 0; i < MANY; i++)
        many[i] = i * 20011;
    return pvm_pkint(many, MANY, 1);
}

static const char *get_many(void)
{
    memset(many, 0, sizeof(many));
    if (pvm_upkint(many, MANY, 1) < 0)
        return "too few";
    for (int i = 0; i < MANY; i++)
        if (many[i] != i * 20011)
            return "another value";
    return "";
}

/* ---- as it lies in memory ---- */

static int signature_here(void)
{
    struct pvmminfo info = {0};
    const int mid = pvm_mkbuf(PvmDataRaw);
    pvm_getminfo(mid, &info);
    pvm_freebuf(mid);
    return info.enc;
}

static int put_raw(void)
{
    return pvm_pkbyte(byte_values, VALUES, 1) < 0 ? -1 : pvm_pkint(int_values, VALUES, 1);
}

/* Of another kind of machine only bytes can be read, and all others are refused (API-45). */
static const char *get_raw(void)
{
    char bytes[VALUES];
    int numbers[VALUES];
    struct pvmminfo info;
    if (pvm_getminfo(pvm_getrbuf(), &info) < 0 || pvm_upkbyte(bytes, VALUES, 1) < 0)
        return "no bytes";
    if (memcmp(bytes, byte_values, VALUES) != 0)
        return "other bytes";
    const int prints = pvm_setopt(PvmAutoErr, 0);
    const int status = pvm_upkint(numbers, VALUES, 1);
    pvm_setopt(PvmAutoErr, prints);
    if (info.enc != signature_here())
        return status == PvmBadMsg ? "" : "numbers of another kind of machine are taken for ours";
    return status == 0 && !memcmp(numbers, int_values, sizeof(numbers)) ? "" : "other numbers";
}

/* ---- messages that hold or name others ---- */

static int types_message(void)
{
    const int before = pvm_setsbuf(pvm_mkbuf(PvmDataDefault));
    const int status = put_types(), mid = pvm_setsbuf(before);
    return status < 0 ? status : mid;
}

static const char *get_types_of(int mid)
{
    const int before = pvm_setrbuf(mid);
    const char *wrong = mid > 0 ? get_types() : "no message";
    pvm_setrbuf(before);
    if (mid > 0)
        pvm_freebuf(mid);
    return wrong;
}

static int put_message(void)
{
    const int mid = types_message();
    const int status = pvm_pkmesg(mid);
    pvm_freebuf(mid);
    return status;
}

static const char *get_message(void)
{
    return get_types_of(pvm_upkmesg());
}

static int put_mailbox(void)
{
    char name[32];
    snprintf(name, sizeof(name), "mixed-%x", (unsigned)pvm_mytid());
    const int mid = types_message();
    const int status = pvm_putinfo(name, mid, PvmMboxDefault);
    pvm_freebuf(mid);
    return status < 0 ? status : pvm_pkstr(name);
}

static const char *get_mailbox(void)
{
    char name[32];
    if (pvm_upkstr(name) < 0)
        return "no name";
    const int letter = pvm_setrbuf(0); /* else pvm_recvinfo() frees it */
    const int mid = pvm_recvinfo(name, 0, PvmMboxDefault);
    pvm_setrbuf(letter);
    return get_types_of(mid);
}

/* ---- questions about the other ---- */

static int put_nobody(void)
{
    int tid = pvm_tidtohost(pvm_mytid()) | 0x3fff0;
    return pvm_pkint(&tid, 1, 1);
}

/* The table of hosts says what kind the other is, and how many kinds there are. */
static const char *get_kinds(void)
{
    struct pvmhostinfo *hosts;
    int count, kinds, sender, found = 0, different = 0;
    pvm_bufinfo(pvm_getrbuf(), NULL, NULL, &sender);
    if (pvm_config(&count, &kinds, &hosts) < 0)
        return "no table of hosts";
    for (int i = 0; i < count; i++) {
        int same = 0;
        while (hosts[same].hi_dsig != hosts[i].hi_dsig)
            same++;
        different += same == i;
        found |= hosts[i].hi_tid == pvm_tidtohost(sender) &&
                 hosts[i].hi_dsig == pvm_archcode(hosts[i].hi_arch);
    }
    return !found ? "pvm_archcode() differs from the table" : kinds != different ? "narch" : "";
}

/* The notice comes from the other's daemon. */
static const char *get_nobody(void)
{
    int tid, told = 0, sender;
    struct pvmtaskinfo *tasks;
    int count = 0;
    pvm_bufinfo(pvm_getrbuf(), NULL, NULL, &sender);
    if (pvm_upkint(&tid, 1, 1) < 0 || pvm_notify(PvmTaskExit, TAG_NOTICE, 1, &tid) < 0 ||
        pvm_recv(-1, TAG_NOTICE) < 0 || pvm_upkint(&told, 1, 1) < 0 || told != tid)
        return "no notice, or of another";
    if (pvm_pstat(tid) != PvmNoTask || pvm_pstat(sender) != PvmOk)
        return "pvm_pstat() takes the dead for living, or the other way round";
    if (pvm_tasks(sender, &count, &tasks) < 0 || count != 1 || tasks->ti_tid != sender ||
        tasks->ti_pid <= 0)
        return "pvm_tasks() does not know it";
    return pvm_hostsync(pvm_tidtohost(sender), NULL, NULL) < 0 ? "no clock there" : "";
}

/* ---- both ---- */

static const struct {
    const char *name;
    int encoding;
    int (*put)(void);
    const char *(*get)(void);
} subjects[] = {
    {"every type", PvmDataDefault, put_types, get_types},
    {"pvm_packf()", PvmDataDefault, put_formats, get_formats},
    {"many numbers", PvmDataDefault, put_many, get_many},
    {"raw data", PvmDataRaw, put_raw, get_raw},
    {"data in place", PvmDataInPlace, put_raw, get_raw},
    {"a message in a message", PvmDataDefault, put_message, get_message},
    {"a mailbox", PvmDataDefault, put_mailbox, get_mailbox},
    {"questions", PvmDataDefault, put_nobody, get_nobody},
    {"kinds of machine", PvmDataDefault, put_nobody, get_kinds},
};
enum { SUBJECTS = sizeof(subjects) / sizeof(subjects[0]) };

static int send_subject(int tid, int index)
{
    return pvm_initsend(subjects[index].encoding) < 0 || subjects[index].put() < 0
               ? -1
               : pvm_send(tid, TAG_SUBJECT + index);
}

static const char *take_subject(int tid, int index)
{
    return pvm_recv(tid, TAG_SUBJECT + index) < 0 ? "nothing came" : subjects[index].get();
}

/* pvm_psend() carries memory as it is: bytes are the same everywhere, and so is their number. */
static const char *take_direct(int tid)
{
    char bytes[VALUES + 1] = {0};
    int length = 0;
    if (pvm_precv(tid, TAG_DIRECT, bytes, VALUES + 1, PVM_BYTE, NULL, NULL, &length) < 0)
        return "pvm_precv() fails";
    return length == VALUES && !memcmp(bytes, byte_values, VALUES) ? "" : "other bytes";
}

static int send_direct(int tid)
{
    return pvm_psend(tid, TAG_DIRECT, byte_values, VALUES, PVM_BYTE);
}

static void send_verdict(int tid, const char *wrong)
{
    char words[WORDS_BYTES];
    snprintf(words, sizeof(words), "%s", wrong);
    pvm_initsend(PvmDataDefault);
    pvm_pkstr(words);
    pvm_send(tid, TAG_VERDICT);
}

/* Takes and gives, in the order in which the parent gives and takes, until it is killed. */
static int answer(int parent)
{
    for (int i = 0; i < SUBJECTS; i++) {
        send_verdict(parent, take_subject(parent, i));
        send_subject(parent, i);
    }
    send_verdict(parent, take_direct(parent));
    send_direct(parent);
    pvm_recv(parent, TAG_NEVER);
    return 1;
}

static void say(const char *name, const char *there, const char *here)
{
    if (*there || *here)
        printf("not ok %s: there \"%s\", here \"%s\"\n", name, there, here);
    else
        printf("ok %s\n", name);
}

static void take_verdict(int tid, char words[WORDS_BYTES])
{
    if (pvm_recv(tid, TAG_VERDICT) < 0 || pvm_upkstr(words) < 0)
        strcpy(words, "no verdict");
}

static const char *kill_and_hear(int tid)
{
    int told = 0;
    if (pvm_notify(PvmTaskExit, TAG_NOTICE, 1, &tid) < 0 || pvm_kill(tid) < 0 ||
        pvm_recv(-1, TAG_NOTICE) < 0 || pvm_upkint(&told, 1, 1) < 0)
        return "no notice";
    return told == tid ? "" : "the notice names another";
}

static int ask(char *arch, char *program)
{
    char there[WORDS_BYTES];
    int tid = 0;
    const int status = program ? pvm_spawn(program, NULL, PvmTaskHost, ".", 1, &tid)
                               : pvm_spawn("mixed", NULL, PvmTaskArch, arch, 1, &tid);
    if (status != 1) {
        printf("not ok a task on %s: %d\n", arch, tid);
        return 1;
    }
    for (int i = 0; i < SUBJECTS; i++) {
        send_subject(tid, i);
        take_verdict(tid, there);
        say(subjects[i].name, there, take_subject(tid, i));
    }
    send_direct(tid);
    take_verdict(tid, there);
    say("pvm_psend()", there, take_direct(tid));
    say("a signal and a notice", "", kill_and_hear(tid));
    pvm_exit();
    return 0;
}

static int watch(const char *arch)
{
    struct pvmhostinfo *hosts;
    int count, told = 0;
    if (pvm_config(&count, NULL, &hosts) < 0)
        return 1;
    while (count > 0 && strcmp(hosts->hi_arch, arch) != 0)
        count--, hosts++;
    if (count == 0 || pvm_notify(PvmHostDelete, TAG_NOTICE, 1, &hosts->hi_tid) < 0)
        return 1;
    const int wanted = hosts->hi_tid;
    printf("watching\n");
    fflush(stdout);
    if (pvm_recv(-1, TAG_NOTICE) < 0 || pvm_upkint(&told, 1, 1) < 0 || told != wanted)
        return 1;
    printf("gone\n");
    pvm_exit();
    return 0;
}

int main(int argc, char **argv)
{
    const int parent = argc == 1 ? pvm_parent() : 0;
    if (parent > 0)
        return answer(parent);
    if (argc == 3 && !strcmp(argv[1], "-w"))
        return watch(argv[2]);
    if (argc == 2 || argc == 3)
        return ask(argv[1], argv[2]);
    fprintf(stderr, "usage: mixed ARCH [PROGRAM] | mixed -w ARCH\n");
    return 2;
}
