/* SPDX-License-Identifier: BSD-3-Clause */
/* Join tokens let a host join when its starter, such as a batch job, cannot carry the daemon's
 * answer line back. The master writes a file. Its holder can run `pvmd -J FILE` anywhere, once,
 * before it expires. A new master writes a new token and does not accept the old one.
 *
 * The file holds the arguments that a starter would pass (core/tables/answer.h) and a private key
 * for this one start. With that key the new daemon sends the master its answer (DM_ARRIVED), which
 * names a key of its own. Only that second key is valid afterwards, so a leftover copy of the file
 * cannot take over the host's link. (A shared secret would not do: the responder of Noise IK would
 * have to accept unknown keys.)
 *
 * Lines: "pvmd-join-token 1", the options of a new host, "id HEX", "key HEX", "expires SECONDS"
 * since 1970. Functions that return int give 0, or -1 with a message in |error|. */
#ifndef PVMD_TOKEN_H
#define PVMD_TOKEN_H

#include "core/tables/effect.h"
#include "os/dir.h"

enum { TOKEN_BYTES_MAX = 8192, TOKEN_ERROR_BYTES = 512 };
#define TOKEN_ANSWER_S 10

/* ---- at the master ---- */

/* Writes the token's path in |dir|. dir_remove_token() finds the file by |ticket|. */
void token_path(const struct host_dir *dir, uint64_t ticket, const char *name,
                char path[DIR_PATH_BYTES_MAX]);
/* Generates a key pair, writes the file with mode 0600 and fills |public_key|. |options| holds one
 * option a line. A failure leaves no file. */
int token_write(const char *path, const struct host_start *start, const char *options,
                uint8_t public_key[WIRE_KEY_BYTES], char error[TOKEN_ERROR_BYTES]);

/* ---- at the new daemon ---- */

struct token {
    uint64_t id; /* the holder's peer id at the master */
    uint8_t private_key[WIRE_KEY_BYTES];
    uint64_t expires_s;
};

/* Reads a token file, or stdin for "-", into |text| of TOKEN_BYTES_MAX + 1 bytes. Refuses a file
 * that other users may read. */
int token_load(const char *path, char *text, char error[TOKEN_ERROR_BYTES]);
/* Parses |text| in place and calls |option| for each option line. If that returns -1, so does this
 * function, without writing |error|. */
int token_parse(char *text, struct token *token,
                int (*option)(void *context, char *line), void *context,
                char error[TOKEN_ERROR_BYTES]);

#endif
