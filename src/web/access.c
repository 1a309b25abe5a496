/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the uid of a peer, and compares secrets in constant time. */
#include "web/access.h"

#include "base/str.h"
#include "os/clock.h"
#include "os/rand.h"

#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { TOKENS_MAX = 16 }; /* unused ones; a further one replaces the oldest */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char key[SECRET_TEXT_BYTES];
static bool is_root_allowed;
static unsigned token_count;
static struct token {
    char text[SECRET_TEXT_BYTES];
    uint64_t expiry_ns;
} tokens[TOKENS_MAX];

static void make_secret(char text[SECRET_TEXT_BYTES])
{
    uint8_t bytes[SECRET_BYTES];
    rand_bytes(NULL, bytes, sizeof(bytes));
    str_to_hex(text, bytes, sizeof(bytes));
}

static bool is_secret(const char *secret, const char *given)
{
    volatile int difference = 0;
    if (strlen(given) != SECRET_TEXT_BYTES - 1)
        return false;
    for (size_t i = 0; i < SECRET_TEXT_BYTES; i++)
        difference |= secret[i] ^ given[i];
    return difference == 0;
}

void access_init(bool allows_root)
{
    is_root_allowed = allows_root;
    make_secret(key);
}

void access_make_token(char token[SECRET_TEXT_BYTES])
{
    pthread_mutex_lock(&lock);
    struct token *made = &tokens[token_count++ % TOKENS_MAX];
    make_secret(made->text);
    made->expiry_ns = clock_now_ns() + TOKEN_LIFE_S * UINT64_C(1000000000);
    str_copy(token, SECRET_TEXT_BYTES, made->text);
    pthread_mutex_unlock(&lock);
}

const char *access_redeem(const char *token)
{
    const char *found = NULL;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < TOKENS_MAX; i++) {
        if (is_secret(tokens[i].text, token) && clock_now_ns() < tokens[i].expiry_ns) {
            tokens[i].expiry_ns = 0;
            found = key;
        }
    }
    pthread_mutex_unlock(&lock);
    return found;
}

bool access_has_key(const char *authorization)
{
    return authorization && str_has_prefix(authorization, "Bearer ") &&
           is_secret(key, authorization + 7);
}

/* Returns the owner of the peer's socket, or -1. The socket must be established (state 01), because
 * the table lists a closed one as root's. |prefix| stands before each IPv4 address. */
static int64_t find_tcp_uid(const char *table, const char *prefix, const struct sockaddr_in *peer,
                            const struct sockaddr_in *own)
{
    char wanted[128], line[512], number[16];
    int64_t uid = -1;
    const size_t length = str_format(wanted, sizeof(wanted), ": %s%08X:%04X %s%08X:%04X 01 ",
                                     prefix, peer->sin_addr.s_addr, ntohs(peer->sin_port), prefix,
                                     own->sin_addr.s_addr, ntohs(own->sin_port));
    FILE *file = fopen(table, "re");
    if (!file)
        return -1;
    while (uid < 0 && fgets(line, sizeof(line), file)) {
        const char *at = strstr(line, wanted);
        if (at && sscanf(at + length, "%*s %*s %*s %15[0-9]", number) == 1)
            uid = strtoll(number, NULL, 10);
    }
    fclose(file);
    return uid;
}

static int64_t peer_uid(int fd)
{
    struct sockaddr_in own = {0}, peer = {0};
    struct ucred user;
    socklen_t own_size = sizeof(own), peer_size = sizeof(peer), user_size = sizeof(user);
    char mapped[32];
    int64_t uid = -1;
    if (getsockname(fd, (struct sockaddr *)&own, &own_size) < 0 ||
        getpeername(fd, (struct sockaddr *)&peer, &peer_size) < 0)
        return -1;
    if (own.sin_family == AF_UNIX)
        return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &user, &user_size) ? -1 : (int64_t)user.uid;
    str_format(mapped, sizeof(mapped), "%024X", htonl(0xffff));
    for (int tries = 0; tries < 2 && uid < 0; tries++) { /* a table that changes may skip a line */
        uid = find_tcp_uid("/proc/net/tcp", "", &peer, &own);
        if (uid < 0)
            uid = find_tcp_uid("/proc/net/tcp6", mapped, &peer, &own);
    }
    return uid;
}

bool access_admits(int fd)
{
    const int64_t uid = peer_uid(fd);
    return uid == geteuid() || (uid == 0 && is_root_allowed);
}
