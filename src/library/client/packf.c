/* SPDX-License-Identifier: BSD-3-Clause */
/* Packs and unpacks by a format (API-46). An item is %[count][.stride][hlu] and one of c d f x s. A
 * leading "%+" makes a new send buffer. Text between items is ignored. */
#include "client/bufs.h"
#include "client/state.h"

#include <stdckdint.h>

/* One parsed item of a format. */
struct packf_item {
    int count;
    int stride;
    bool is_value; /* neither count nor stride given: the argument is the value itself */
    bool is_short;
    bool is_long;
    bool is_unsigned;
    char conversion;
};

/* A va_list as a member: it can be passed on by pointer whatever type it is. */
struct packf_args {
    va_list list;
};

/* Reads a number or a star, and advances *at. Returns 1 if there is neither. */
static int number_at(const char **at, struct packf_args *args)
{
    const char *start = *at;
    if (**at == '*') {
        (*at)++;
        return va_arg(args->list, int);
    }
    int value = 0;
    while (**at >= '0' && **at <= '9') {
        const int digit = *(*at)++ - '0';
        if (ckd_mul(&value, value, 10) || ckd_add(&value, value, digit))
            value = INT32_MAX;
    }
    return *at == start ? 1 : value;
}

/* Parses the item after '%' and advances *at. */
static struct packf_item item_read(const char **at, struct packf_args *args)
{
    const char *start = *at;
    struct packf_item item = {.count = number_at(at, args), .stride = 1};
    if (**at == '.') {
        (*at)++;
        item.stride = number_at(at, args);
    }
    item.is_value = *at == start;
    for (;; (*at)++) {
        if (**at == 'h')
            item.is_short = true;
        else if (**at == 'l')
            item.is_long = true;
        else if (**at == 'u')
            item.is_unsigned = true;
        else
            break;
    }
    item.conversion = **at;
    if (**at)
        (*at)++;
    return item;
}

/* The type of a numeric conversion, CLIENT_TYPES for the others. */
static enum client_type item_type(const struct packf_item *item)
{
    switch (item->conversion) {
    case 'c':
        return CLIENT_BYTE;
    case 'd':
        if (item->is_long)
            return item->is_unsigned ? CLIENT_ULONG : CLIENT_LONG;
        if (item->is_short)
            return item->is_unsigned ? CLIENT_USHORT : CLIENT_SHORT;
        return item->is_unsigned ? CLIENT_UINT : CLIENT_INT;
    case 'f':
        return item->is_long ? CLIENT_DOUBLE : CLIENT_FLOAT;
    case 'x':
        return item->is_long ? CLIENT_DCPLX : CLIENT_CPLX;
    default:
        return CLIENT_TYPES;
    }
}

/* Packs an argument passed by value, which C has promoted. */
static int pack_value(struct client *client, enum client_type type, struct packf_args *args)
{
    union {
        char of_char;
        short of_short;
        int of_int;
        long of_long;
        float of_float;
        double of_double;
    } value;
    if (type == CLIENT_BYTE)
        value.of_char = (char)va_arg(args->list, int);
    else if (type == CLIENT_SHORT || type == CLIENT_USHORT)
        value.of_short = (short)va_arg(args->list, int);
    else if (type == CLIENT_LONG || type == CLIENT_ULONG)
        value.of_long = va_arg(args->list, long);
    else if (type == CLIENT_FLOAT)
        value.of_float = (float)va_arg(args->list, double);
    else if (type == CLIENT_DOUBLE)
        value.of_double = va_arg(args->list, double);
    else
        value.of_int = va_arg(args->list, int);
    return client_pack(client, type, &value, 1, 1);
}

static bool in_place_is_active(const struct client *client)
{
    const struct msg *msg = bufs_find(client, client->thread->send_mid);
    return msg && msg->encoding == ENCODING_IN_PLACE;
}

static int pack_item(struct client *client, const struct packf_item *item, struct packf_args *args)
{
    if (item->conversion == 's')
        return client_pack_text(client, va_arg(args->list, const char *));
    const enum client_type type = item_type(item);
    if (type == CLIENT_TYPES)
        return CLIENT_PvmBadParam;
    /* Here a negative count means 0. */
    if (!item->is_value || item->conversion == 'x')
        return client_pack(client, type, va_arg(args->list, const void *), MAX_OF(item->count, 0),
                           item->stride);
    /* The value would be out of scope by the time of the send. */
    if (in_place_is_active(client))
        return CLIENT_PvmNotImpl;
    return pack_value(client, type, args);
}

static int unpack_item(struct client *client, const struct packf_item *item,
                       struct packf_args *args)
{
    if (item->conversion == 's')
        return client_unpack_text(client, va_arg(args->list, char *));
    const enum client_type type = item_type(item);
    if (type == CLIENT_TYPES)
        return CLIENT_PvmBadParam;
    return client_unpack(client, type, va_arg(args->list, void *), item->count, item->stride);
}

static int items_walk(struct client *client, const char *format, struct packf_args *args,
                      int (*one)(struct client *, const struct packf_item *, struct packf_args *))
{
    for (const char *at = format; *at;) {
        if (*at++ != '%')
            continue;
        const struct packf_item item = item_read(&at, args);
        const int status = one(client, &item, args);
        if (status < 0)
            return status;
    }
    return 0;
}

int client_vpackf(struct client *client, const char *format, va_list list)
{
    if (!format)
        return CLIENT_PvmBadParam;
    struct packf_args args;
    va_copy(args.list, list);
    int status = 0;
    if (format[0] == '%' && format[1] == '+') {
        status = client_initsend(client, va_arg(args.list, int));
        format += 2;
    }
    if (status >= 0)
        status = client->thread->send_mid ? items_walk(client, format, &args, pack_item)
                                          : CLIENT_PvmNoBuf;
    va_end(args.list);
    return status;
}

int client_vunpackf(struct client *client, const char *format, va_list list)
{
    if (!format)
        return CLIENT_PvmBadParam;
    if (!client->thread->receive_mid)
        return CLIENT_PvmNoBuf;
    struct packf_args args;
    va_copy(args.list, list);
    const int status = items_walk(client, format, &args, unpack_item);
    va_end(args.list);
    return status;
}
