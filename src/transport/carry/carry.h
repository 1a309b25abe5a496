/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides when carriers (link/contact.h) are opened and closed. Only the daemon that started a host
 * logs in there. The reasons are in docs/decisions/0090.
 *
 * - The channel that started a host races with UDP, and is closed at once if UDP wins. Any other
 *   carrier is closed when its link has used UDP for 5 s.
 * - While a host gives no direct answer, a login starts beside its old carrier. Whichever works
 *   first stays.
 * - Logins repeat after 1, 2, 4 ... 60 s, and at once after sleep or a change of our addresses. A
 *   refused one is not repeated, lest the account be locked.
 * - The end of a stream says nothing about the host. The logins end with a death notice, with
 *   its last link, or when its daemon must have given up.
 *
 * The shell owns the streams, and this layer gives each a number. The handler is called from within
 * the functions below, and must not call them. |now_ns| is monotonic time. */
#ifndef CARRY_CARRY_H
#define CARRY_CARRY_H

#include "link/contact.h"

enum {
    CARRY_HOSTS_MAX = 64, /* with a carrier or a login, at one daemon */
    CARRY_LOGINS_MAX = 5, /* at once */
    CARRY_WHY_BYTES = 256
};

struct carry_handler {
    void *context;
    /* Begins to log in at |host|. Returns 0, or -1 with a message in |why|. */
    int (*login)(void *context, void *host, uint32_t number, char why[CARRY_WHY_BYTES]);
    /* Closes a stream. If it |is_sound|, its other end can still be told. */
    void (*close)(void *context, uint32_t number, bool is_sound);
    /* |host| is not needed any more. */
    void (*forget)(void *context, void *host);
    /* A value that changes with the addresses of this computer. */
    uint64_t (*addresses)(void *context);
};

struct carry_config {
    struct mesh *mesh;
    uint64_t dead_after_ns;
    uint64_t give_up_ns; /* a host without an answer for this long is forgotten; 0 = never */
    const struct log_sink *log;
    struct carry_handler handler;
};

/* Of this daemon. One that joins again has few links, and one that halts begins no login. */
enum carry_stage { CARRY_JOINING, CARRY_MEMBER, CARRY_HALTING };

enum carry_end {
    CARRY_BROKEN,  /* another login may work */
    CARRY_ASTRAY,  /* the login found no daemon with the key */
    CARRY_REFUSED, /* another login would fail in the same way */
};

struct carry;

/* Copies |config|. NULL without memory. */
struct carry *carry_create(const struct carry_config *config);
/* Closes all streams and forgets all hosts. Accepts NULL. */
void carry_destroy(struct carry *carry, uint64_t now_ns);
/* Call before mesh_pull(), and at carry_deadline(). It is cheap if nothing has changed. */
void carry_run(struct carry *carry, enum carry_stage stage, uint64_t now_ns);
uint64_t carry_deadline(const struct carry *carry);

/* ---- the side that logs in ---- */

/* We have started the daemon with |key|. |host| is the shell's, for the handler. Returns 0, or -1
 * if that daemon can have no carrier. */
int carry_add(struct carry *carry, const uint8_t *key, const char *name, void *host,
              uint64_t now_ns);
/* Numbers the channel that started it, which is then like a login; 0 = it is not wanted. */
uint32_t carry_add_channel(struct carry *carry, const uint8_t *key, uint64_t now_ns);
/* The reply to a login's greeting has come. */
void carry_replied(struct carry *carry, uint32_t number, uint64_t now_ns);
/* The user asks for the host |name|: allows a login at once, also after a refusal. */
void carry_retry(struct carry *carry, const char *name, uint64_t now_ns);

/* True if a daemon that we have started as |name| may still run. */
bool carry_has_host(const struct carry *carry, const char *name);

struct carry_loss {
    const char *name;
    uint64_t since_ns;
    const char *why; /* the end of the last stream; may be "" */
};

/* Finds the next host that had a carrier or has refused one, and has no direct path now. Begin with
 * 0 in |position|. The strings are valid until the next call of carry_run(). */
bool carry_next_loss(const struct carry *carry, size_t *position, struct carry_loss *loss);

/* ---- the other side ---- */

/* Numbers a stream on which the daemon with |key| has greeted us; 0 = refuse it. */
uint32_t carry_accept(struct carry *carry, const uint8_t *key, uint64_t now_ns);

/* ---- both ---- */

/* Passes a datagram to the mesh. The first one makes an accepted stream the carrier. */
void carry_receive(struct carry *carry, uint32_t number, const uint8_t *bytes, size_t length,
                   uint64_t now_ns);
/* A stream has ended by itself. |advice| follows |why| in the log. */
void carry_ended(struct carry *carry, uint32_t number, enum carry_end end, const char *why,
                 const char *advice, uint64_t now_ns);

#endif
