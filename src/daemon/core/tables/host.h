/* SPDX-License-Identifier: BSD-3-Clause */
/* The host table. Only log commands change it, and the same commands give the same table and hash
 * on all hosts. A daemon's private view of another, such as the state of their link, is in
 * core/hosts/member.h.
 *
 * The table owns its hosts. Lookups return NULL if there is no such host. */
#ifndef CORE_TABLES_HOST_H
#define CORE_TABLES_HOST_H

#include "base/list.h"
#include "base/map.h"
#include "wire/msgs.h"
#include "wire/tid.h"

/* How a master has logged in to a host (core/add/identify.h). All zeros if that is unknown. */
struct host_login {
    uint64_t key;         /* host_spec_key() of the line */
    uint64_t destination; /* a hash of the user, host name, port and gateway */
    uint64_t addresses;   /* the same with the addresses for the name; 0 behind a gateway */
    const char *line;     /* it leads there again */
    bool is_heard;        /* from the host itself, because another master has added it */
};

struct host {
    struct list link;      /* in the table by number, or in hosts_change.removed */
    struct arena arena;    /* holds the strings and addresses of |info| */
    struct wire_host info;
    uint64_t hash;         /* over |info| */
    uint64_t slurm_hash;   /* host_spec_slurm_hash(), if this master has added it; else 0 */
    uint64_t setup_hash;   /* the same for host_setup_hash() */
    struct host_login login;
    struct list added;     /* in hosts_change.added */
};

struct host_table {
    struct list hosts;     /* ascending number */
    size_t count;
    uint64_t hash;         /* the sum over all hosts, whatever their order */
    struct map by_number;
    struct map by_epoch;
    struct map by_name;    /* hash of the name -> one host of that hash */
    bool names_collide;    /* two names had the same hash, so by_name is incomplete */
    uint32_t last_number;  /* the last number assigned; numbers increase and wrap */
    /* the virtual machine's key, replaced at each removal (docs/decisions/0003) */
    uint8_t psk[WIRE_KEY_BYTES];
    uint32_t psk_epoch;
};

/* The effect of one command. hosts_change_fini() frees the removed hosts. */
struct hosts_change {
    struct list added;   /* struct host of the table, in the order given */
    struct list removed; /* struct host, owned by the change */
    size_t added_count;
    int32_t reason;      /* why they were removed: enum removal_reason */
    /* Not only with |removed|: a snapshot may pass over a host that came and went. */
    bool has_new_psk;
};

/* CMD_HOSTS_REMOVE.reason */
enum removal_reason { REMOVAL_DELETED = 0, REMOVAL_FAILED = 1, REMOVAL_LEFT = 2 };

void host_table_init(struct host_table *table);
void host_table_fini(struct host_table *table);

struct host *host_by_number(const struct host_table *table, uint32_t number);
/* The host of any kind of tid. */
struct host *host_by_tid(const struct host_table *table, uint32_t tid);
struct host *host_by_epoch(const struct host_table *table, uint64_t epoch);
/* Exact name (HF-8). */
struct host *host_by_name(const struct host_table *table, const char *name);

#define HOSTS_EACH(each, table) LIST_EACH_ENTRY(struct host, each, &(table)->hosts, link)
#define HOST_OF(pos) LIST_ENTRY(pos, struct host, link)

/* The first free number above |after|, wrapping at 4095; 0 when there is none. */
uint32_t hosts_free_number(const struct host_table *table, uint32_t after);
/* Applies CMD_HOSTS_ADD or CMD_HOSTS_REMOVE. A host without a number gets the next free one.
 * Duplicate and unknown hosts are skipped. Returns 0, or -1 without memory; the table is then
 * unusable. */
int hosts_apply(struct host_table *table, const struct message *command,
                struct hosts_change *change);
/* Replaces the table with a snapshot and records the difference. Returns as hosts_apply(). */
int hosts_restore(struct host_table *table, const struct wire_cmd_state *state,
                  struct hosts_change *change);
/* Writes the table into |state|, for hosts_restore(); points into |table| and |arena|. 0, -1
 * without memory. */
int hosts_save(const struct host_table *table, struct arena *arena, struct wire_cmd_state *state);

void hosts_change_init(struct hosts_change *change);
void hosts_change_fini(struct hosts_change *change);

/* Deep copy into |arena|. 0, or -1 without memory. */
int wire_host_copy(struct arena *arena, struct wire_host *copy, const struct wire_host *info);
int wire_addresses_copy(struct arena *arena, struct wire_address_list *copy,
                        const struct wire_address *addresses, size_t count);

#endif
