/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: makes libfabric's providers refuse sends of two pieces. With ONE_PIECE=cxi they
 * announce the limit, as Slingshot's does. With opx they do not, and fi_tsendv() just fails. */
#include <dlfcn.h>
#include <rdma/fi_endpoint.h>
#include <rdma/fi_errno.h>
#include <rdma/fi_tagged.h>
#include <stdlib.h>
#include <string.h>

static struct fi_ops_fabric *real_fabric;
static struct fi_ops_domain *real_domain;

static int announces_limit(void)
{
    const char *kind = getenv("ONE_PIECE");
    return kind && strcmp(kind, "cxi") == 0;
}

static void *real(const char *name)
{
    return dlsym(dlopen("libfabric.so.1", RTLD_NOW), name);
}

static ssize_t refuse_pieces(struct fid_ep *ep, const struct iovec *iov, void **desc, size_t count,
                             fi_addr_t address, uint64_t tag, void *context)
{
    return announces_limit() ? -FI_EINVAL : -FI_ENOSYS;
}

static int open_endpoint(struct fid_domain *domain, struct fi_info *info, struct fid_ep **ep,
                         void *context)
{
    static struct fi_ops_tagged ops;
    const int status = real_domain->endpoint(domain, info, ep, context);
    if (status == 0) {
        ops = *(*ep)->tagged;
        ops.sendv = refuse_pieces;
        (*ep)->tagged = &ops;
    }
    return status;
}

static int open_domain(struct fid_fabric *fabric, struct fi_info *info, struct fid_domain **domain,
                       void *context)
{
    static struct fi_ops_domain ops;
    const int status = real_fabric->domain(fabric, info, domain, context);
    if (status == 0) {
        real_domain = (*domain)->ops;
        ops = *real_domain;
        ops.endpoint = open_endpoint;
        (*domain)->ops = &ops;
    }
    return status;
}

/* A layered provider calls this again for the layer below, which stays as it is. */
int fi_fabric(struct fi_fabric_attr *attr, struct fid_fabric **fabric, void *context)
{
    static struct fi_ops_fabric ops;
    static int depth;
    int (*next)(struct fi_fabric_attr *, struct fid_fabric **, void *);
    *(void **)&next = real("fi_fabric");
    depth++;
    const int status = next(attr, fabric, context);
    if (--depth == 0 && status == 0) {
        real_fabric = (*fabric)->ops;
        ops = *real_fabric;
        ops.domain = open_domain;
        (*fabric)->ops = &ops;
    }
    return status;
}

int fi_getinfo(uint32_t version, const char *node, const char *service, uint64_t flags,
               const struct fi_info *hints, struct fi_info **info)
{
    int (*next)(uint32_t, const char *, const char *, uint64_t, const struct fi_info *,
                struct fi_info **);
    const int limits = announces_limit() && flags == 0; /* layers ask with flags of their own */
    *(void **)&next = real("fi_getinfo");
    if (limits && hints && hints->tx_attr->iov_limit > 1)
        return -FI_ENODATA;
    const int status = next(version, node, service, flags, hints, info);
    for (struct fi_info *at = limits && status == 0 ? *info : NULL; at; at = at->next)
        at->tx_attr->iov_limit = 1;
    return status;
}
