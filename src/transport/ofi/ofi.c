/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements fabric/endpoint.h with libfabric. This is a module that libpvm3 loads for the first
 * message to another compute node. It selects providers by capability, except those in |unfit|.
 * Most providers move data only inside poll(). */
#include "fabric/endpoint.h"

#include "base/check.h"
#include "base/list.h"

#include <rdma/fabric.h>
#include <rdma/fi_cm.h>
#include <rdma/fi_domain.h>
#include <rdma/fi_endpoint.h>
#include <rdma/fi_errno.h>
#include <rdma/fi_tagged.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

enum { EVENTS_MAX = 16, PIECES_MAX = 8, USUAL_LIMIT = 16 * 1024 };

/* Over verbs ofi_rxm locks 5,120 buffers of over 16 KiB, and long messages on their way. */
enum { VERBS_LOCKED_MIB = 128 };

struct ofi {
    struct endpoint endpoint;
    struct fi_info *info;
    struct fid_fabric *fabric;
    struct fid_domain *domain;
    struct fid_av *av;
    struct fid_cq *cq;
    struct fid_ep *ep;
    bool can_wait;
    size_t pieces_max; /* of one send, as far as the provider goes */
    struct list copies;
};

/* The pieces of a send, joined for a provider that takes fewer. Slingshot's cxi takes one, and
 * Omni-Path's opx has no fi_tsendv(). */
struct copy {
    struct list link;
    struct endpoint_op *op;
    uint8_t bytes[];
};

_Static_assert(sizeof(struct fi_context2) <= sizeof(struct endpoint_op), "room for a context");

/* Used only if named. In libfabric 1.17, shm serves a single computer, sockets takes milliseconds a
 * message, ofi_rxd hangs after a receiver has slept, and net sometimes never completes a long
 * message. */
static const char *const unfit[] = {"shm",         "sockets",       "udp;ofi_rxd",
                                    "UDP;ofi_rxd", "verbs;ofi_rxd", "net"};

/* ---- operations ---- */

static size_t ofi_name(struct endpoint *endpoint, uint8_t name[ENDPOINT_NAME_BYTES_MAX])
{
    size_t length = ENDPOINT_NAME_BYTES_MAX;
    return fi_getname(&((struct ofi *)endpoint)->ep->fid, name, &length) == 0 ? length : 0;
}

static enum endpoint_result ofi_insert(struct endpoint *endpoint, const uint8_t *name,
                                       size_t length, uint64_t *address)
{
    struct ofi *ofi = (struct ofi *)endpoint;
    uint8_t own[ENDPOINT_NAME_BYTES_MAX];
    fi_addr_t inserted;
    if (length == 0 || length != ofi_name(endpoint, own) ||
        fi_av_insert(ofi->av, name, 1, &inserted, 0, NULL) != 1)
        return ENDPOINT_LOST;
    *address = inserted;
    return ENDPOINT_OK;
}

static enum endpoint_result result_of(ssize_t status)
{
    if (status == 0)
        return ENDPOINT_OK;
    return status == -FI_EAGAIN ? ENDPOINT_AGAIN : ENDPOINT_LOST;
}

static enum endpoint_result send_copy(struct ofi *ofi, uint64_t address, uint64_t tag,
                                      const struct endpoint_piece *pieces, size_t count,
                                      struct endpoint_op *op)
{
    size_t length = 0;
    for (size_t i = 0; i < count; i++)
        length += pieces[i].length;
    struct copy *copy = malloc(sizeof(*copy) + length);
    if (!copy)
        return ENDPOINT_AGAIN;
    copy->op = op;
    for (size_t i = 0, at = 0; i < count; i++) {
        memcpy(copy->bytes + at, pieces[i].data, pieces[i].length);
        at += pieces[i].length;
    }
    const ssize_t status = fi_tsend(ofi->ep, copy->bytes, length, NULL, address, tag, op);
    if (status == 0)
        list_push_back(&ofi->copies, &copy->link);
    else
        free(copy);
    return result_of(status);
}

/* Frees the copy of the finished |op|, if it has one, and returns |op|. */
static struct endpoint_op *finish_op(struct ofi *ofi, struct endpoint_op *op)
{
    LIST_EACH_ENTRY(struct copy, copy, &ofi->copies, link) {
        if (copy->op == op) {
            list_remove(&copy->link);
            free(copy);
            break;
        }
    }
    return op;
}

static enum endpoint_result ofi_send(struct endpoint *endpoint, uint64_t address, uint64_t tag,
                                     const struct endpoint_piece *pieces, size_t count,
                                     struct endpoint_op *op)
{
    struct ofi *ofi = (struct ofi *)endpoint;
    struct iovec vectors[PIECES_MAX] = {0};
    CHECK(count <= endpoint->pieces_max);
    if (count == 1)
        return result_of(fi_tsend(ofi->ep, pieces->data, pieces->length, NULL, address, tag, op));
    for (size_t i = 0; i < count; i++)
        vectors[i] = (struct iovec){.iov_base = (void *)(uintptr_t)pieces[i].data,
                                    .iov_len = pieces[i].length};
    const ssize_t status = count > ofi->pieces_max
                               ? -FI_ENOSYS
                               : fi_tsendv(ofi->ep, vectors, NULL, count, address, tag, op);
    return status == -FI_ENOSYS ? send_copy(ofi, address, tag, pieces, count, op)
                                : result_of(status);
}

static enum endpoint_result ofi_receive(struct endpoint *endpoint, uint64_t tag, void *place,
                                        size_t length, struct endpoint_op *op)
{
    struct ofi *ofi = (struct ofi *)endpoint;
    return result_of(fi_trecv(ofi->ep, place, length, NULL, FI_ADDR_UNSPEC, tag, 0, op));
}

static void ofi_cancel(struct endpoint *endpoint, struct endpoint_op *op)
{
    fi_cancel(&((struct ofi *)endpoint)->ep->fid, op);
}

/* Errors come from a separate queue, and some belong to no operation. */
static int poll_failed(struct ofi *ofi, struct endpoint_event *event)
{
    struct fi_cq_err_entry entry = {0};
    if (fi_cq_readerr(ofi->cq, &entry, 0) != 1 || !entry.op_context)
        return 0;
    *event = (struct endpoint_event){.op = finish_op(ofi, entry.op_context), .has_failed = true};
    return 1;
}

static int ofi_poll(struct endpoint *endpoint, struct endpoint_event *events, int max)
{
    struct ofi *ofi = (struct ofi *)endpoint;
    struct fi_cq_msg_entry entries[EVENTS_MAX];
    const ssize_t count = fi_cq_read(ofi->cq, entries, (size_t)MIN_OF(max, (int)EVENTS_MAX));
    if (count == -FI_EAVAIL)
        return poll_failed(ofi, events);
    if (count < 0)
        return count == -FI_EAGAIN ? 0 : -1;
    for (ssize_t i = 0; i < count; i++)
        events[i] = (struct endpoint_event){.op = finish_op(ofi, entries[i].op_context),
                                            .length = entries[i].len};
    return (int)count;
}

static int ofi_descriptor(struct endpoint *endpoint)
{
    struct ofi *ofi = (struct ofi *)endpoint;
    int fd;
    return ofi->can_wait && fi_control(&ofi->cq->fid, FI_GETWAIT, &fd) == 0 ? fd : -1;
}

static bool ofi_may_sleep(struct endpoint *endpoint)
{
    struct ofi *ofi = (struct ofi *)endpoint;
    struct fid *fids[] = {&ofi->cq->fid};
    return !ofi->can_wait || fi_trywait(ofi->fabric, fids, 1) == 0;
}

static void close_one(struct fid *fid)
{
    if (fid)
        fi_close(fid);
}

#define CLOSE(object) close_one((object) ? &(object)->fid : NULL)

static void ofi_close(struct endpoint *endpoint)
{
    struct ofi *ofi = (struct ofi *)endpoint;
    CLOSE(ofi->ep);
    CLOSE(ofi->cq);
    CLOSE(ofi->av);
    CLOSE(ofi->domain);
    CLOSE(ofi->fabric);
    if (ofi->info)
        fi_freeinfo(ofi->info);
    LIST_EACH_ENTRY(struct copy, copy, &ofi->copies, link)
        free(copy);
    free(ofi);
}

/* ---- opening ---- */

static struct fi_info *hints_create(const char *provider)
{
    struct fi_info *hints = fi_allocinfo();
    if (!hints)
        return NULL;
    hints->caps = FI_TAGGED;
    hints->mode = FI_CONTEXT | FI_CONTEXT2;
    hints->ep_attr->type = FI_EP_RDM;
    hints->tx_attr->msg_order = FI_ORDER_SAS;
    hints->rx_attr->msg_order = FI_ORDER_SAS;
    /* Some providers insist on these rules for registered memory, and we register none. */
    hints->domain_attr->mr_mode = FI_MR_ENDPOINT | FI_MR_ALLOCATED | FI_MR_PROV_KEY;
    hints->domain_attr->av_type = FI_AV_TABLE;
    hints->domain_attr->threading = FI_THREAD_DOMAIN; /* one thread at a time */
    /* Automatic progress may start a thread, which would make libpvm3 take locks. */
    hints->domain_attr->data_progress = hints->domain_attr->control_progress = FI_PROGRESS_MANUAL;
    hints->fabric_attr->prov_name = provider ? strdup(provider) : NULL;
    return hints;
}

static bool is_unfit(const struct fi_info *info)
{
    for (size_t i = 0; i < ARRAY_LEN(unfit); i++)
        if (strcmp(info->fabric_attr->prov_name, unfit[i]) == 0)
            return true;
    return false;
}

/* In libfabric 1.18 net became tcp. When ofi_rxm passes through to that new tcp, a message that
 * comes before its receive is posted crashes the task (seen in 2.1). */
static bool would_crash(const char *provider)
{
    const char *passes = getenv("FI_OFI_RXM_ENABLE_PASSTHRU");
    return fi_version() >= FI_VERSION(1, 18) && strcmp(provider, "tcp;ofi_rxm") == 0 && passes &&
           strcmp(passes, "0") != 0;
}

/* fi_getinfo() lists the best provider first. */
static struct fi_info *choose_provider(const char *provider)
{
    if (provider && would_crash(provider))
        provider = "tcp"; /* it needs no layer there */
    struct fi_info *hints = hints_create(provider), *all = NULL;
    if (!hints)
        return NULL;
    const int status = fi_getinfo(FI_VERSION(1, 9), NULL, NULL, 0, hints, &all);
    fi_freeinfo(hints);
    struct fi_info *info = status == 0 ? all : NULL;
    while (info && (would_crash(info->fabric_attr->prov_name) || (!provider && is_unfit(info))))
        info = info->next;
    struct fi_info *chosen = info ? fi_dupinfo(info) : NULL;
    if (all)
        fi_freeinfo(all);
    return chosen;
}

/* Returns why the provider cannot lock its buffers, or NULL. It locks some only for the first send,
 * and then reports a failure as "try again", for ever. The limit does not bind root. */
static const char *lack_of_locked_memory(const char *provider)
{
    static char why[128];
    struct rlimit limit;
    if (strcmp(provider, "verbs;ofi_rxm") != 0 || geteuid() == 0 ||
        getrlimit(RLIMIT_MEMLOCK, &limit) < 0 || limit.rlim_cur >= (rlim_t)VERBS_LOCKED_MIB << 20)
        return NULL;
    snprintf(why, sizeof(why), "verbs needs %d MiB of locked memory, and `ulimit -l` allows %d",
             VERBS_LOCKED_MIB, (int)(limit.rlim_cur >> 20));
    return why;
}

/* With a descriptor to sleep on, where the provider has one. */
static int open_queue(struct ofi *ofi)
{
    struct fi_cq_attr attributes = {.format = FI_CQ_FORMAT_MSG, .wait_obj = FI_WAIT_FD};
    ofi->can_wait = fi_cq_open(ofi->domain, &attributes, &ofi->cq, NULL) == 0;
    attributes.wait_obj = FI_WAIT_NONE;
    return ofi->can_wait ? 0 : fi_cq_open(ofi->domain, &attributes, &ofi->cq, NULL);
}

static int open_all(struct ofi *ofi)
{
    struct fi_av_attr table = {.type = FI_AV_TABLE};
    int status = fi_fabric(ofi->info->fabric_attr, &ofi->fabric, NULL);
    if (status == 0)
        status = fi_domain(ofi->fabric, ofi->info, &ofi->domain, NULL);
    if (status == 0)
        status = fi_av_open(ofi->domain, &table, &ofi->av, NULL);
    if (status == 0)
        status = open_queue(ofi);
    if (status == 0)
        status = fi_endpoint(ofi->domain, ofi->info, &ofi->ep, NULL);
    if (status == 0)
        status = fi_ep_bind(ofi->ep, &ofi->av->fid, 0);
    if (status == 0)
        status = fi_ep_bind(ofi->ep, &ofi->cq->fid, FI_TRANSMIT | FI_RECV);
    return status == 0 ? fi_enable(ofi->ep) : status;
}

/* All tag bits up to the highest bit of the format are significant (fi_endpoint(3)). */
static uint64_t mask_of(uint64_t format)
{
    uint64_t mask = format ? format : UINT64_MAX;
    for (unsigned shift = 1; shift < 64; shift *= 2)
        mask |= mask >> shift;
    return mask;
}

/* The eager limit. Above it ofi_rxm uses its own rendezvous, in which the receiver crashes or reads
 * wrong bytes if the sender ends midway (1.17). The daemon raises the limit for tasks on compute
 * nodes, but only TCP honours that. */
static size_t at_once(const char *provider)
{
    const char *limit = getenv("FI_OFI_RXM_EAGER_LIMIT");
    const size_t given = limit && strcmp(provider, "tcp;ofi_rxm") == 0 ? strtoul(limit, NULL, 10)
                                                                       : 0;
    return given ? given : USUAL_LIMIT;
}

struct endpoint *pvm_port_open(const char *provider, const char **why);

__attribute__((visibility("default"))) struct endpoint *pvm_port_open(const char *provider,
                                                                      const char **why)
{
    static const struct endpoint_ops ops = {.name = ofi_name,
                                            .insert = ofi_insert,
                                            .send = ofi_send,
                                            .receive = ofi_receive,
                                            .cancel = ofi_cancel,
                                            .poll = ofi_poll,
                                            .descriptor = ofi_descriptor,
                                            .may_sleep = ofi_may_sleep,
                                            .close = ofi_close};
    struct ofi *ofi = calloc(1, sizeof(*ofi));
    if (!ofi) {
        *why = "no memory";
        return NULL;
    }
    list_init(&ofi->copies);
    ofi->info = choose_provider(provider);
    const char *obstacle = ofi->info ? lack_of_locked_memory(ofi->info->fabric_attr->prov_name)
                                     : "libfabric has no such provider here";
    const int status = obstacle ? 0 : open_all(ofi);
    if (obstacle || status != 0) {
        *why = obstacle ? obstacle : fi_strerror(-status);
        ofi_close(&ofi->endpoint);
        return NULL;
    }
    ofi->pieces_max = ofi->info->tx_attr->iov_limit;
    ofi->endpoint = (struct endpoint){
        .ops = &ops,
        .provider = ofi->info->fabric_attr->prov_name,
        .tag_mask = mask_of(ofi->info->ep_attr->mem_tag_format),
        .pieces_max = PIECES_MAX,
        .at_once = at_once(ofi->info->fabric_attr->prov_name)};
    return &ofi->endpoint;
}
