/* SPDX-License-Identifier: BSD-3-Clause */
/* The names of a run's mailboxes, and the arguments of its tasks. */
#include "run/protocol/live_run.h"

#include "publish/host_table.h"

#include "run/protocol/leader_lock.h"
#include "run/protocol/machine.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "wire/holders.h"

#include <inttypes.h>
#include <pvm3.h>

enum { BOX_BYTES = 32 + LOCATOR_NAME_BYTES, STANDBY_DOUBLINGS_MAX = 6 };

void live_run_list(struct strbuf *names)
{
    machine_list_boxes(HOLDERS_RUN, names);
}

static char *box_of(const char *name, char box[BOX_BYTES])
{
    str_format(box, BOX_BYTES, HOLDERS_RUN "%s", name);
    return box;
}

static bool get_from(char *box, uint64_t id, struct locator *locator)
{
    struct strbuf bytes = {0};
    if (pvm_recvinfo(box, 0, PvmMboxDefault) > 0)
        batch_unpack(&bytes);
    return locator_take(&bytes, id, locator);
}

static bool put_into(char *box, const struct locator *locator)
{
    struct wr bytes = {0};
    locator_put(&bytes, locator);
    need_memory(!bytes.bad);
    const int status = pvm_putinfo(box, batch_pack(bytes.bytes, bytes.length),
                                   PvmMboxPersistent | PvmMboxOverWritable);
    wr_fini(&bytes);
    return status >= 0;
}

bool live_run_get(const char *name, uint64_t id, struct locator *locator)
{
    char box[BOX_BYTES];
    return get_from(box_of(name, box), id, locator);
}

bool live_run_reload(struct locator *locator)
{
    struct locator latest;
    if (!live_run_get(locator->name, locator->id, &latest))
        return false;
    locator_fini(locator);
    *locator = latest;
    return true;
}

bool live_run_put(const struct locator *locator)
{
    char box[BOX_BYTES];
    return put_into(box_of(locator->name, box), locator);
}

void live_run_withdraw(const struct locator *locator)
{
    char box[BOX_BYTES];
    pvm_delinfo(box_of(locator->name, box), 0, PvmMboxDefault);
}

/* Without a |waiter| the beginning of all such names. */
static char *end_box_of(const struct locator *waiter, uint64_t id, char box[BOX_BYTES])
{
    const size_t length = str_format(box, BOX_BYTES, "pvm.run.%016" PRIx64 ".end.", id);
    if (waiter)
        str_format(box + length, BOX_BYTES - length, "%016" PRIx64, waiter->id);
    return box;
}

void live_run_expect_end(const struct locator *waiter, uint64_t id)
{
    char box[BOX_BYTES];
    if (!machine_has_entry(end_box_of(waiter, id, box)))
        put_into(box, waiter);
}

bool live_run_get_end(const struct locator *waiter, uint64_t id, struct locator *last)
{
    char box[BOX_BYTES];
    return get_from(end_box_of(waiter, id, box), id, last);
}

void live_run_forget_end(const struct locator *waiter, uint64_t id)
{
    char box[BOX_BYTES];
    pvm_delinfo(end_box_of(waiter, id, box), 0, PvmMboxDefault);
}

void live_run_leave_end(const struct locator *locator)
{
    char prefix[BOX_BYTES], box[BOX_BYTES];
    struct strbuf waiters = {0};
    machine_list_boxes(end_box_of(NULL, locator->id, prefix), &waiters);
    WORDS_EACH(waiter, &waiters) {
        str_format(box, sizeof(box), "%s%s", prefix, waiter);
        put_into(box, locator);
    }
    strbuf_fini(&waiters);
}

const char *live_run_lock(const struct locator *locator, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".controller", locator->id);
    return entry;
}

const char *live_run_fetcher(const struct locator *locator, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".courier", locator->id);
    return entry;
}

const char *live_run_workers(const struct locator *locator, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".workers", locator->id);
    return entry;
}

bool live_run_own_host(char name[LOCATOR_HOST_BYTES])
{
    const char *own = host_table_name(pvm_mytid());
    return *own && str_copy(name, LOCATOR_HOST_BYTES, own) == 0;
}

int live_run_spawn(const struct locator *locator, const char *role, const char *host,
                   const char *word)
{
    char id[ID_BYTES];
    char *argv[] = {(char *)role, (char *)locator->name, id, (char *)word, NULL};
    int tid = 0;
    str_format(id, sizeof(id), "%" PRIx64, locator->id);
    const int status = pvm_spawn(WORKER_PROGRAM, argv, PvmTaskHost | PvmMppFront, (char *)host, 1,
                                 &tid);
    return status < 0 ? status : tid;
}

static char *standbys_of(const struct locator *locator, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".standbys", locator->id);
    return entry;
}

void live_run_add_standby(const struct locator *locator)
{
    char entry[ENTRY_BYTES];
    pvm_putinfo(standbys_of(locator, entry), pvm_initsend(PvmDataDefault), PvmMboxMultiInstance);
}

bool live_run_awaits_standby(const struct locator *locator, uint64_t lost_us)
{
    char entry[ENTRY_BYTES];
    const int *standbys;
    const uint64_t patience = (uint64_t)settings_number_or(SETTING_PVM_PATIENCE, 1);
    const uint64_t wait_s = patience << MIN_OF(locator->term, (uint64_t)STANDBY_DOUBLINGS_MAX);
    return now_us() < lost_us + wait_s * US_PER_S &&
           leader_lock_owners(standbys_of(locator, entry), &standbys) > 0;
}

bool live_run_revive(const struct locator *locator)
{
    bool has_any = false;
    for (size_t i = 0; i < ARRAY_LEN(locator->holders); i++)
        if (*locator->holders[i])
            has_any |= live_run_spawn(locator, ROLE_CONTROLLER, locator->holders[i], "") > 0;
    return has_any;
}
