/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The floor of a first transfer: only the passes over the bytes that `pvm run` cannot do without.
 * The sender reads the file for its digest, which names it in the offer, and again to send it. The
 * receiver checks that digest while it writes the copy. world_tcp.c seals the bytes.
 *
 *   floor_transfer FILE COPY
 *
 * Prints the processor time of both.
 */
#include "os/digest.h"
#include "direct/record.h"
#include "world.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

static char piece[4 * RECORD_PAYLOAD_MAX];

static void expect(bool is_right, const char *what)
{
    if (!is_right) {
        perror(what);
        exit(1);
    }
}

static size_t piece_bytes(uint64_t left)
{
    return left < sizeof(piece) ? (size_t)left : sizeof(piece);
}

static void send_file(const char *path)
{
    const int fd = open(path, O_RDONLY);
    expect(fd >= 0, path);
    struct hasher hasher = hasher_begin();
    for (ssize_t got; (got = read(fd, piece, sizeof(piece))) > 0;)
        hasher_add(&hasher, piece, (size_t)got);
    memcpy(piece, &hasher, sizeof(hasher));
    world_put(1, 0, piece, sizeof(piece)); /* the receiver would spin for a short message */
    for (uint64_t sent = 0; sent < hasher.length; sent += sizeof(piece)) {
        const size_t bytes = piece_bytes(hasher.length - sent);
        expect(pread(fd, piece, bytes, (off_t)sent) == (ssize_t)bytes, path);
        world_put(1, 0, piece, bytes);
    }
    close(fd);
}

static void receive_file(const char *path)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    expect(fd >= 0, path);
    struct hasher offered, hasher = hasher_begin();
    world_get(0, 0, piece, sizeof(piece));
    memcpy(&offered, piece, sizeof(offered));
    while (hasher.length < offered.length) {
        const size_t bytes = piece_bytes(offered.length - hasher.length);
        world_get(0, 0, piece, bytes);
        hasher_add(&hasher, piece, bytes);
        expect(write(fd, piece, bytes) == (ssize_t)bytes, path);
    }
    expect(close(fd) == 0 && digest_equal(hasher_digest(&hasher), hasher_digest(&offered)),
           "the copy");
}

static double processor_s(int who)
{
    struct rusage usage;
    getrusage(who, &usage);
    return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return fputs("usage: floor_transfer FILE COPY\n", stderr), 2;
    if (world_open(argc, argv, 2, NULL, 0) == 1) {
        receive_file(argv[2]);
        return 0;
    }
    send_file(argv[1]);
    world_close();
    printf("s %.3f\n", processor_s(RUSAGE_SELF) + processor_s(RUSAGE_CHILDREN));
    return 0;
}
