/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the uid of a peer, and compares secrets in constant time. */
#include "web/access.h"

#include "base/each.h"
#include "base/str.h"
#include "os/clock.h"
#include "system/peer.h"
#include "system/rand.h"

#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { TOKENS_MAX = 16 }; /* unused ones; a further one replaces the oldest */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char key[SECRET_TEXT_BYTES];
static bool is_relay_allowed;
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

void access_init(bool allows_relay)
{
    is_relay_allowed = allows_relay;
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

static bool find_token(const char *token, bool spends)
{
    bool is_found = false;
    pthread_mutex_lock(&lock);
    ARRAY_EACH(known, tokens, TOKENS_MAX) {
        if (is_secret(known->text, token) && clock_now_ns() < known->expiry_ns) {
            if (spends)
                known->expiry_ns = 0;
            is_found = true;
        }
    }
    pthread_mutex_unlock(&lock);
    return is_found;
}

bool access_knows(const char *token)
{
    return find_token(token, false);
}

const char *access_redeem(const char *token)
{
    return find_token(token, true) ? key : NULL;
}

bool access_has_key(const char *authorization)
{
    return authorization && str_has_prefix(authorization, "Bearer ") &&
           is_secret(key, authorization + 7);
}

static int64_t peer_uid(int fd)
{
    struct sockaddr_storage own = {0};
    socklen_t size = sizeof(own);
    uint32_t pid, uid;
    if (getsockname(fd, (struct sockaddr *)&own, &size) < 0 || own.ss_family != AF_UNIX)
        return peer_tcp_uid(fd);
    return peer_credentials(fd, &pid, &uid) ? (int64_t)uid : -1;
}

bool access_admits_strangers(void)
{
    return is_relay_allowed || peer_tcp_uid(-1) == PEER_NEVER_KNOWN;
}

bool access_admits(int fd)
{
    const int64_t uid = peer_uid(fd);
    return uid == geteuid() || uid == PEER_NEVER_KNOWN || (uid <= 0 && is_relay_allowed);
}
