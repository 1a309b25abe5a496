/* SPDX-License-Identifier: BSD-3-Clause */
/* late RECEIVERS COUNT BYTES [WORD...]: a task on a node sends COUNT messages to each receiver, and
 * is then killed. The receivers make no call of PVM meanwhile. For each receiver the program prints
 * how many messages came whole and in order before the notice of the sender's end.
 *
 * Files pace the tasks. The sender makes "ready", awaits "send", makes "sent" and awaits "die". The
 * receivers await "receive". The words:
 *
 *   routed      the direct routes are open before "ready"
 *   unenrolled  the receivers make their first call after "receive"
 *   drawn       lengths up to BYTES, and calls, are drawn
 *   mcast       all messages are multicasts
 *   exit        the sender calls pvm_exit() */
#include <pvm3.h>

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TAG_TIDS = 1, TAG_HELLO, TAG_DATA, TAG_END, TAG_COUNT };
enum { TASKS_MAX = 16, BYTES_MAX = 20 * 1000 * 1000, SHIFTS = 65536 };

static char **words;
static int receivers, count, bytes, tids[TASKS_MAX]; /* the first task sends */
static char pattern[BYTES_MAX + SHIFTS], body[BYTES_MAX];

static bool has_word(const char *word)
{
    for (char **each = words; *each; each++)
        if (strcmp(*each, word) == 0)
            return true;
    return false;
}

static void mark(const char *name)
{
    FILE *file = fopen(name, "w");
    if (!file || fclose(file) != 0)
        exit(1);
}

static void await(const char *name)
{
    while (access(name, F_OK) != 0)
        usleep(10000);
}

static unsigned draw(unsigned number)
{
    number *= 2654435761U;
    return (number ^ number >> 15) * 2246822519U >> 8;
}

static int length_of(int index)
{
    return has_word("drawn") ? (int)(draw(index) % bytes >> draw(index + count) % 16) : bytes;
}

static void send_number(int tid, int tag, int number)
{
    pvm_psend(tid, tag, &number, 1, PVM_INT);
}

static int receive_number(int tid, int tag)
{
    int number;
    pvm_recv(tid, tag);
    pvm_upkint(&number, 1, 1);
    return number;
}

static void open_route(int receiver)
{
    for (int is_open = 0, *fds; !is_open;) {
        is_open = pvm_getfds(&fds) > receiver;
        send_number(tids[receiver], TAG_HELLO, is_open);
        receive_number(tids[receiver], TAG_HELLO);
    }
}

static void send_message(int index)
{
    const unsigned call = has_word("drawn") ? draw(index + 2 * count) % 3 : 0;
    pvm_initsend(call == 1 ? PvmDataInPlace : PvmDataRaw);
    pvm_pkbyte(pattern + index % SHIFTS, length_of(index), 1);
    if (call == 2 || has_word("mcast")) {
        pvm_mcast(tids + 1, receivers, TAG_DATA);
        return;
    }
    for (int i = 1; i <= receivers; i++)
        pvm_send(tids[i], TAG_DATA);
}

static int send_all(void)
{
    for (int i = 1; i <= receivers && has_word("routed"); i++)
        open_route(i);
    mark("ready");
    await("send");
    for (int i = 0; i < count; i++)
        send_message(i);
    mark("sent");
    await("die");
    return has_word("exit") ? pvm_exit() : raise(SIGKILL);
}

static bool receive_message(int index)
{
    int length, tag;
    pvm_bufinfo(pvm_recv(-1, -1), &length, &tag, NULL);
    return tag == TAG_DATA && length >= length_of(index) &&
           pvm_upkbyte(body, length_of(index), 1) == 0 &&
           memcmp(body, pattern + index % SHIFTS, length_of(index)) == 0;
}

static int receive_all(void)
{
    int got = 0;
    pvm_notify(PvmTaskExit, TAG_END, 1, tids);
    for (int is_open = 0; !is_open && has_word("routed");) {
        is_open = receive_number(tids[0], TAG_HELLO);
        send_number(tids[0], TAG_HELLO, 0);
    }
    await("receive");
    while (receive_message(got))
        got++;
    send_number(pvm_parent(), TAG_COUNT, got);
    return pvm_exit();
}

static int spawn(char *role, int tasks, int *spawned)
{
    setenv("LATE_ROLE", role, 1);
    return pvm_spawn(words[0], words + 1, PvmTaskDefault, "", tasks, spawned);
}

static int lead(void)
{
    char folder[4096];
    if (!getcwd(folder, sizeof(folder)))
        return 1;
    setenv("LATE_FOLDER", folder, 1);
    setenv("PVM_EXPORT", "LATE_ROLE:LATE_FOLDER", 1);
    if (spawn("sender", 1, tids) != 1 || spawn("receiver", receivers, tids + 1) != receivers)
        return 1;
    pvm_initsend(PvmDataRaw);
    pvm_pkint(tids, TASKS_MAX, 1);
    pvm_mcast(tids, receivers + 1, TAG_TIDS);
    for (int i = 1; i <= receivers; i++)
        printf("%d\n", receive_number(tids[i], TAG_COUNT));
    return pvm_exit();
}

int main(int argc, char **argv)
{
    const char *role = getenv("LATE_ROLE"), *folder = getenv("LATE_FOLDER");
    words = argv;
    receivers = (int)strtol(argv[1], NULL, 10);
    count = (int)strtol(argv[2], NULL, 10);
    bytes = (int)strtol(argv[3], NULL, 10);
    if (!role || !folder)
        return lead();
    if (chdir(folder) < 0)
        return 1;
    for (int i = 0; i < bytes + SHIFTS; i++)
        pattern[i] = (char)draw(i);
    const bool is_sender = strcmp(role, "sender") == 0;
    if (!is_sender && has_word("unenrolled"))
        await("receive");
    pvm_recv(pvm_parent(), TAG_TIDS);
    pvm_upkint(tids, TASKS_MAX, 1);
    return is_sender ? send_all() : receive_all();
}
