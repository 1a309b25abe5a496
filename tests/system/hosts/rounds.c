/* SPDX-License-Identifier: BSD-3-Clause */
/* Tasks that show whether all pairs of hosts get on: rounds FOLDER BYTES HOST...
 *
 * It starts a task on each HOST, and ends. In each round every task sends BYTES to every other one,
 * checks what it gets, and then appends a byte to the file FOLDER/INDEX. A task ends at the first
 * message that is missing or out of order. */
#include <pvm3.h>

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TAG_TIDS = 1, TAG_ROUND, HOSTS_MAX = 8, PAUSE_MS = 50, PATH_BYTES = 4096 };

static int exchange(const int *tids, unsigned char *bytes, int size, unsigned round)
{
    int failed = 0;
    memset(bytes, (unsigned char)round, (size_t)size);
    for (const int *tid = tids; *tid; tid++)
        failed |= *tid != pvm_mytid() && pvm_psend(*tid, TAG_ROUND, bytes, size, PVM_BYTE) < 0;
    for (const int *tid = tids; *tid && !failed; tid++) {
        int from, tag, length;
        if (*tid == pvm_mytid())
            continue;
        failed = pvm_precv(*tid, TAG_ROUND, bytes, size, PVM_BYTE, &from, &tag, &length) < 0 ||
                 length != size || bytes[0] != (unsigned char)round || bytes[size - 1] != bytes[0];
    }
    return failed;
}

static int work(const char *folder, int size)
{
    int tids[HOSTS_MAX + 1] = {0}, from, tag, length, index = 0;
    char path[PATH_BYTES];
    if (pvm_precv(pvm_parent(), TAG_TIDS, tids, HOSTS_MAX, PVM_INT, &from, &tag, &length) < 0)
        return 1;
    while (tids[index] != pvm_mytid())
        index++;
    snprintf(path, sizeof(path), "%s/%d", folder, index);
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    unsigned char *bytes = malloc((size_t)size);
    for (unsigned round = 0; bytes && !exchange(tids, bytes, size, round); round++) {
        if (write(fd, ".", 1) != 1)
            break;
        poll(NULL, 0, PAUSE_MS);
    }
    free(bytes);
    return 1;
}

int main(int argc, char **argv)
{
    int tids[HOSTS_MAX] = {0};
    const int count = argc - 3;
    if (count < 0 || count > HOSTS_MAX || pvm_setopt(PvmRoute, PvmDontRoute) < 0)
        return 2;
    if (count == 0)
        return work(argv[1], (int)strtol(argv[2], NULL, 10));
    char *arguments[] = {argv[1], argv[2], NULL};
    for (int i = 0; i < count; i++) {
        if (pvm_spawn(argv[0], arguments, PvmTaskHost, argv[3 + i], 1, &tids[i]) != 1)
            return 1;
    }
    for (int i = 0; i < count; i++)
        pvm_psend(tids[i], TAG_TIDS, tids, HOSTS_MAX, PVM_INT);
    return pvm_exit() < 0;
}
