/* SPDX-License-Identifier: BSD-3-Clause */
/* Registering as a service of the virtual machine (API-80 to API-82). */
#include "libpvm/api/api.h"

#include "pvm3.h"

/* As core/replicated/service.h numbers them. */
enum { HOSTER, TASKER, MANAGER, TRACER };

static int register_as(int service, const struct client_tracer *tracer)
{
    const int status = task_enrol();
    return status < 0 ? status : task_done(client_register(task_client(), service, tracer));
}

int pvm_reg_hoster(void)
{
    lock_enter();
    return api_leave("pvm_reg_hoster", register_as(HOSTER, NULL));
}

int pvm_reg_tasker(void)
{
    lock_enter();
    return api_leave("pvm_reg_tasker", register_as(TASKER, NULL));
}

int pvm_reg_tracer(int trace_context, int trace_tag, int output_context, int output_tag,
                   char *mask, int buffer, int options)
{
    struct client_tracer tracer = {.trace_context = trace_context,
                                   .trace_tag = trace_tag,
                                   .output_context = output_context,
                                   .output_tag = output_tag,
                                   .buffer = buffer,
                                   .options = options};
    if (!mask)
        return result("pvm_reg_tracer", PvmBadParam);
    str_copy(tracer.mask, sizeof(tracer.mask), mask);
    lock_enter();
    return api_leave("pvm_reg_tracer", register_as(TRACER, &tracer));
}

static int register_manager(struct pvmhostinfo **master)
{
    struct message answer;
    int status = task_enrol();
    if (status == 0)
        status = task_answer(client_register(task_client(), MANAGER, NULL), &answer);
    if (status < 0)
        return status;
    if (answer.type == TM_DONE) /* a failure has no contents */
        return answer.tm_done.status;
    if (answer.type != TM_HOSTS)
        return PvmBadMsg;
    if (answer.tm_hosts.status >= 0 && master &&
        !(*master = api_hosts(LOCK_LIST_MANAGER, &answer.tm_hosts.hosts)))
        return PvmNoMem;
    return answer.tm_hosts.status;
}

int pvm_reg_rm(struct pvmhostinfo **master)
{
    lock_enter();
    return api_leave("pvm_reg_rm", register_manager(master));
}
