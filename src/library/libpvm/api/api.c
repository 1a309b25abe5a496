/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the daemon's answers, and converts results into memory that the library owns. */
#include "libpvm/api/api.h"

#include "libpvm/private.h"

#include "pvm3.h"

static_assert(PROTOCOL_VERSION == 16, "the name of this export has the number of the protocol");
const char pvmi_protocol_16 = PROTOCOL_VERSION;

struct arena *api_memory(enum lock_result result)
{
    struct arena *memory = &lock_thread()->results[result];
    arena_reset(memory);
    return memory;
}

struct list_memory *api_list(enum lock_list list)
{
    struct list_memory *memory = &lock_thread()->lists[list];
    list_memory_free(memory);
    return memory;
}

struct pvmhostinfo *api_hosts(enum lock_list list, const struct wire_host_list *hosts)
{
    struct list_memory *memory = api_list(list);
    struct pvmhostinfo *infos = list_memory_calloc(memory, hosts->count + 1, sizeof(*infos));
    for (size_t i = 0; infos && i < hosts->count; i++) {
        const struct wire_host *host = &hosts->items[i];
        infos[i] = (struct pvmhostinfo){
            .hi_tid = (int)tid_of_host(host->number),
            .hi_name = list_memory_text(memory, host->name),
            .hi_arch = list_memory_text(memory, host->arch),
            .hi_speed = host->speed,
            .hi_dsig = (int)host->signature,
        };
        if (!infos[i].hi_name || !infos[i].hi_arch)
            return NULL;
    }
    return infos;
}

int api_answer(int wait, enum message_type type, struct message *answer)
{
    const int status = task_answer(wait, answer);
    if (status < 0)
        return status;
    return answer->type == type ? 0 : PvmBadMsg;
}

int api_success(int wait, enum message_type type, struct message *answer)
{
    const int status = api_answer(wait, type, answer);
    return status < 0 ? status : MIN_OF(answer->tm_done.status, 0);
}
