/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and parses the two texts exchanged when a daemon is started (DMN-2, DMN-4): the answer
 * line that it prints, and its command line. They contain only public keys, so ssh, a hoster or a
 * person may carry them (docs/decisions/0003). The answer line is frozen: its three numbers are the
 * protocol, and any release can read them.
 *
 *   ddpro<15> arch<LINUX64> dsig<4230209> key<64 hex digits> oldest<15> newest<15> release<5.0.0>
 *       carry<1> addr<[::ffff:10.0.0.7]:40123,...>
 *   pvmd -s -nNAME -v VMID -j NUMBER:EPOCH -m EPOCH:KEY:ADDR[,ADDR...] */
#ifndef CORE_TABLES_ANSWER_H
#define CORE_TABLES_ANSWER_H

#include "base/str.h"
#include "core/tables/effect.h"
#include "core/tables/event.h"

enum { ANSWER_ADDRESSES_MAX = 8 };

/* Appends the answer line, without newline. */
void answer_write(struct strbuf *text, const struct host_answer *answer);
/* Parses |line|; |answer| then points into |addresses| and |ips|. For another protocol only
 * the version is set. Returns 0; -1 for an invalid line; -2 for an error name such as
 * PvmDupHost, with its code in |*status|. */
int answer_parse(const char *line, struct host_answer *answer,
                 struct wire_address addresses[ANSWER_ADDRESSES_MAX],
                 uint8_t ips[ANSWER_ADDRESSES_MAX][16], int32_t *status);

/* The values of -j and -m. */
struct join_args {
    uint32_t number;
    uint64_t epoch;
    uint64_t master_epoch;
    uint8_t master_key[WIRE_KEY_BYTES];
    struct wire_address master_addresses[ANSWER_ADDRESSES_MAX];
    uint8_t master_ips[ANSWER_ADDRESSES_MAX][16];
    size_t master_address_count;
};
/* Appends ` -j ... -m ...` for the start of a host. */
void join_args_write(struct strbuf *text, const struct host_start *start);
/* Returns 0, or -1 with a message in |error|. */
int join_args_parse(const char *j, const char *m, struct join_args *args, char *error,
                    uint32_t error_bytes);

/* Write and parse "[::ffff:10.0.0.7]:40123". The parser returns 0 or -1; |address| points to
 * |ip|. */
void address_write(struct strbuf *text, const struct wire_address *address);
int address_parse(const char *text, size_t length, struct wire_address *address, uint8_t ip[16]);
/* Writes "10.0.0.7", or the groups of an IPv6 address. */
void address_write_ip(struct strbuf *text, const struct wire_address *address);

#endif
