/* SPDX-License-Identifier: BSD-3-Clause */
/* The binomial tree of a family: the parent of a position lacks its lowest bit. */
#include "libgpvm/plain.h"

#include "libgpvm/relay.h"

#include "pvm3.h"

#include <stdlib.h>

static void find_family(struct family *family, const int *leaders, int count, int head)
{
    *family = (struct family){.tids = {leaders[head]}, .count = 1};
    for (int at = TREE_FAN * head + 1; at < count && family->count <= TREE_FAN; at++)
        family->tids[family->count++] = leaders[at];
}

void relay_init(struct relay *relay, const int *leaders, int count, int own)
{
    *relay = (struct relay){0};
    find_family(&relay->own, leaders, count, own);
    if (own == 0)
        return;
    find_family(&relay->parents, leaders, count, (own - 1) / TREE_FAN);
    relay->position = 1 + (own - 1) % TREE_FAN;
}

struct folding {
    const struct transfer *transfer;
    operator_f operator;
    bool is_relayed; /* each part comes with those of its subtree in it */
};

/* Adds the subtrees below |position| to |sum|. Returns |status| or the first error. */
static int fold(const struct folding *how, const struct family *family, int position, void *sum,
                int status)
{
    const struct transfer *transfer = how->transfer;
    for (int step = 1; !(position & step) && position + step < family->count; step *= 2) {
        int type = transfer->type, count = transfer->count;
        void *part = malloc(transfer->bytes);
        int info = part_take(transfer, family->tids[position + step], part);
        if (!how->is_relayed)
            info = fold(how, family, position + step, part, info);
        if (info == 0 && status == 0)
            how->operator(&type, sum, part, &count, &info);
        if (status == 0 && info < 0)
            status = info;
        free(part);
    }
    return status;
}

int relay_run(const struct relay *relay, const struct transfer *transfer, operator_f operator,
              void * sum, int status)
{
    const struct folding how = {transfer, operator, relay->is_on };
    const struct family *own = &relay->own, *parents = &relay->parents;
    if (relay->is_on) {
        const int signed_in = part_sign_in(transfer, parents->tids[0], own->tids + 1,
                                           own->count - 1);
        status = status ? status : signed_in;
    }
    status = fold(&how, own, 0, sum, status);
    if (parents->count == 0)
        return status;
    const int position = relay->is_on ? relay->position : 0;
    if (position > 0)
        status = fold(&how, parents, position, sum, status);
    const int given = part_give(transfer, parents->tids[position & (position - 1)], status, sum);
    return status ? status : given;
}
