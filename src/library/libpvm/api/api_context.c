/* SPDX-License-Identifier: BSD-3-Clause */
/* Allocates and frees contexts (API-59). */
#include "libpvm/api/api.h"

#include "pvm3.h"

static int context_request(int context)
{
    struct message request = {.type = TM_CONTEXT};
    const int status = task_enrol();
    request.tm_context.context = (uint32_t)context;
    return status < 0 ? status : task_done(api_request(&request));
}

int pvm_newcontext(void)
{
    lock_enter();
    return api_leave("pvm_newcontext", context_request(0));
}

int pvm_freecontext(int context)
{
    lock_enter();
    return api_leave("pvm_freecontext", context > 0 ? context_request(context) : PvmNotFound);
}
