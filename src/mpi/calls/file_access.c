/* SPDX-License-Identifier: BSD-3-Clause */
/* Reading and writing files. Every access is complete when its first call returns, also a
 * nonblocking or split one. A collective access is an independent one between two barriers, so
 * that it sees all earlier accesses of the other ranks, and all their later ones see it. */
#include "calls/api.h"

#include "calls/arguments.h"
#include "calls/commits.h"
#include "calls/file_gathering.h"
#include "calls/file_together.h"
#include "datatype/op.h"
#include "fileio/transfer.h"
#include "runtime/comm.h"
#include "runtime/request.h"
#include "runtime/status.h"
#include "runtime/error.h"

#include <stdckdint.h>

enum positioning { EXPLICIT_OFFSET, INDIVIDUAL_POINTER, SHARED_POINTER };

struct access {
    struct file *file;
    bool writes;
    const void *buf;
    MPI_Count count;
    struct datatype *type;
    enum positioning positioning;
    MPI_Offset offset;
};

#define READ(...) (&(const struct access){fh, false, buf, count, datatype, __VA_ARGS__})
#define WRITE(...) (&(const struct access){fh, true, buf, count, datatype, __VA_ARGS__})

/* Also finds the |bytes| that the items take in the file. */
static int check(const struct access *access, int64_t *bytes)
{
    const struct file *file = access->file;
    size_t item_bytes;
    TRY(check_items(access->buf, access->count, access->type));
    if (access->positioning != SHARED_POINTER)
        TRY(file_check_seekable(file));
    TRY(datarep_measure(file->view.datarep, access->type, &item_bytes));
    if (ckd_mul(bytes, access->count, item_bytes))
        return FAIL(MPI_ERR_COUNT, "the size of the items does not fit in an MPI_Offset");
    if (access->writes)
        return file_check_writable(file);
    if (file->amode & MPI_MODE_WRONLY)
        return FAIL(MPI_ERR_ACCESS, "%s was opened with MPI_MODE_WRONLY", file->name);
    return MPI_SUCCESS;
}

/* Finds where the access begins. The shared pointer advances at once, to reserve the place. */
static int take_position(const struct access *access, int64_t bytes, int64_t *position)
{
    struct file *file = access->file;
    if (access->positioning == EXPLICIT_OFFSET)
        return view_position(&file->view, 0, access->offset, position);
    if (access->positioning == SHARED_POINTER)
        return file_ask(file, STORE_ADVANCE, bytes, position);
    *position = file->pointer;
    return MPI_SUCCESS;
}

/* The same for a collective access at the shared pointer, in the order of the ranks. The last rank
 * learns the sum of all |bytes|, and advances the pointer. */
static int take_ordered_position(struct file *file, int64_t bytes, int64_t *position)
{
    struct datatype *int64 = &datatype_predefined[DATATYPE_INT64_T];
    const int last = file->comm->group->size - 1;
    int64_t end, start = 0;
    int error = api_scan(&bytes, &end, 1, int64, op_sum(), file->comm);
    if (error)
        return error;
    if (file->comm->group->rank == last)
        error = file_ask(file, STORE_ADVANCE, end, &start);
    const int failure = api_bcast(&start, 1, int64, last, file->comm);
    *position = start + end - bytes;
    return error ? error : failure;
}

static int move(const struct access *access, int64_t position, int64_t bytes,
                struct carrier *carrier, size_t *moved)
{
    const struct file_io io = {access->writes, access->buf, (size_t)access->count, access->type};
    TRY(transfer_run(access->file, position, (size_t)bytes, &io, carrier, moved));
    if (access->positioning == INDIVIDUAL_POINTER)
        access->file->pointer += bytes;
    return MPI_SUCCESS;
}

static int run_alone(const struct access *access, size_t *moved)
{
    int64_t bytes, position;
    TRY(check(access, &bytes));
    TRY(take_position(access, bytes, &position));
    return move(access, position, bytes, NULL, moved);
}

static int run_together(const struct access *access, size_t *moved)
{
    struct file *file = access->file;
    int64_t bytes = 0, position = 0;
    int error = check(access, &bytes);
    const bool is_scattered = !error && access->writes && gathering_is_possible(file) &&
                              transfer_is_scattered(file, bytes);
    bool gathers = is_scattered;
    struct gathering gathering;
    if ((error = together_any(file->comm, error, &gathers)) ||
        (gathers && (error = gathering_begin(&gathering, file))))
        return error;
    if (access->positioning == SHARED_POINTER)
        error = take_ordered_position(file, bytes, &position);
    else
        error = take_position(access, bytes, &position);
    if (!error)
        error = move(access, position, bytes, is_scattered ? &gathering.carrier : NULL, moved);
    return together_check(file->comm, gathers ? gathering_end(&gathering, error) : error);
}

static void report(MPI_Status *status, size_t moved)
{
    status_set(status, MPI_ANY_SOURCE, MPI_ANY_TAG, moved);
}

static int independent(const struct access *access, MPI_Status *status)
{
    size_t moved = 0;
    const int error = run_alone(access, &moved);
    report(status, moved);
    return error;
}

static int collective(const struct access *access, MPI_Status *status)
{
    size_t moved = 0;
    const int error = run_together(access, &moved);
    report(status, moved);
    return error;
}

/* Also for collective calls, since these must not wait for other ranks. */
static int nonblocking(const struct access *access, struct request **request)
{
    size_t moved = 0;
    TRY(run_alone(access, &moved));
    *request = request_finished(moved);
    return *request ? MPI_SUCCESS : FAIL_NO_MEMORY();
}

static int split_kind(bool writes, enum positioning positioning)
{
    return (writes ? 2 : 1) + 2 * (int)positioning;
}

static int begin(const struct access *access)
{
    struct split *split = &access->file->split;
    if (split->kind)
        return FAIL(MPI_ERR_REQUEST, "the file's previous split collective access has not ended");
    TRY(run_together(access, &split->bytes));
    split->kind = split_kind(access->writes, access->positioning);
    commits_split_accesses++;
    return MPI_SUCCESS;
}

static int end(struct file *file, bool writes, enum positioning positioning, MPI_Status *status)
{
    if (file->split.kind != split_kind(writes, positioning))
        return FAIL(MPI_ERR_REQUEST, "no split collective access of this kind has begun");
    report(status, file->split.bytes);
    file->split = (struct split){0};
    commits_split_accesses--;
    return MPI_SUCCESS;
}

int api_file_read(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype,
                  MPI_Status *status)
{
    return independent(READ(INDIVIDUAL_POINTER, 0), status);
}

int api_file_iread(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype,
                   struct request **request)
{
    return nonblocking(READ(INDIVIDUAL_POINTER, 0), request);
}

int api_file_read_all(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype,
                      MPI_Status *status)
{
    return collective(READ(INDIVIDUAL_POINTER, 0), status);
}

int api_file_iread_all(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype,
                       struct request **request)
{
    return nonblocking(READ(INDIVIDUAL_POINTER, 0), request);
}

int api_file_read_all_begin(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype)
{
    return begin(READ(INDIVIDUAL_POINTER, 0));
}

int api_file_read_all_end(struct file *fh, void *buf, MPI_Status *status)
{
    return end(fh, false, INDIVIDUAL_POINTER, status);
}

int api_file_read_at(struct file *fh, MPI_Offset offset, void *buf, MPI_Count count,
                     struct datatype *datatype, MPI_Status *status)
{
    return independent(READ(EXPLICIT_OFFSET, offset), status);
}

int api_file_iread_at(struct file *fh, MPI_Offset offset, void *buf, MPI_Count count,
                      struct datatype *datatype, struct request **request)
{
    return nonblocking(READ(EXPLICIT_OFFSET, offset), request);
}

int api_file_read_at_all(struct file *fh, MPI_Offset offset, void *buf, MPI_Count count,
                         struct datatype *datatype, MPI_Status *status)
{
    return collective(READ(EXPLICIT_OFFSET, offset), status);
}

int api_file_iread_at_all(struct file *fh, MPI_Offset offset, void *buf, MPI_Count count,
                          struct datatype *datatype, struct request **request)
{
    return nonblocking(READ(EXPLICIT_OFFSET, offset), request);
}

int api_file_read_at_all_begin(struct file *fh, MPI_Offset offset, void *buf, MPI_Count count,
                               struct datatype *datatype)
{
    return begin(READ(EXPLICIT_OFFSET, offset));
}

int api_file_read_at_all_end(struct file *fh, void *buf, MPI_Status *status)
{
    return end(fh, false, EXPLICIT_OFFSET, status);
}

int api_file_read_shared(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype,
                         MPI_Status *status)
{
    return independent(READ(SHARED_POINTER, 0), status);
}

int api_file_iread_shared(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype,
                          struct request **request)
{
    return nonblocking(READ(SHARED_POINTER, 0), request);
}

int api_file_read_ordered(struct file *fh, void *buf, MPI_Count count, struct datatype *datatype,
                          MPI_Status *status)
{
    return collective(READ(SHARED_POINTER, 0), status);
}

int api_file_read_ordered_begin(struct file *fh, void *buf, MPI_Count count,
                                struct datatype *datatype)
{
    return begin(READ(SHARED_POINTER, 0));
}

int api_file_read_ordered_end(struct file *fh, void *buf, MPI_Status *status)
{
    return end(fh, false, SHARED_POINTER, status);
}

int api_file_write(struct file *fh, const void *buf, MPI_Count count, struct datatype *datatype,
                   MPI_Status *status)
{
    return independent(WRITE(INDIVIDUAL_POINTER, 0), status);
}

int api_file_iwrite(struct file *fh, const void *buf, MPI_Count count, struct datatype *datatype,
                    struct request **request)
{
    return nonblocking(WRITE(INDIVIDUAL_POINTER, 0), request);
}

int api_file_write_all(struct file *fh, const void *buf, MPI_Count count, struct datatype *datatype,
                       MPI_Status *status)
{
    return collective(WRITE(INDIVIDUAL_POINTER, 0), status);
}

int api_file_iwrite_all(struct file *fh, const void *buf, MPI_Count count,
                        struct datatype *datatype, struct request **request)
{
    return nonblocking(WRITE(INDIVIDUAL_POINTER, 0), request);
}

int api_file_write_all_begin(struct file *fh, const void *buf, MPI_Count count,
                             struct datatype *datatype)
{
    return begin(WRITE(INDIVIDUAL_POINTER, 0));
}

int api_file_write_all_end(struct file *fh, const void *buf, MPI_Status *status)
{
    return end(fh, true, INDIVIDUAL_POINTER, status);
}

int api_file_write_at(struct file *fh, MPI_Offset offset, const void *buf, MPI_Count count,
                      struct datatype *datatype, MPI_Status *status)
{
    return independent(WRITE(EXPLICIT_OFFSET, offset), status);
}

int api_file_iwrite_at(struct file *fh, MPI_Offset offset, const void *buf, MPI_Count count,
                       struct datatype *datatype, struct request **request)
{
    return nonblocking(WRITE(EXPLICIT_OFFSET, offset), request);
}

int api_file_write_at_all(struct file *fh, MPI_Offset offset, const void *buf, MPI_Count count,
                          struct datatype *datatype, MPI_Status *status)
{
    return collective(WRITE(EXPLICIT_OFFSET, offset), status);
}

int api_file_iwrite_at_all(struct file *fh, MPI_Offset offset, const void *buf, MPI_Count count,
                           struct datatype *datatype, struct request **request)
{
    return nonblocking(WRITE(EXPLICIT_OFFSET, offset), request);
}

int api_file_write_at_all_begin(struct file *fh, MPI_Offset offset, const void *buf,
                                MPI_Count count, struct datatype *datatype)
{
    return begin(WRITE(EXPLICIT_OFFSET, offset));
}

int api_file_write_at_all_end(struct file *fh, const void *buf, MPI_Status *status)
{
    return end(fh, true, EXPLICIT_OFFSET, status);
}

int api_file_write_shared(struct file *fh, const void *buf, MPI_Count count,
                          struct datatype *datatype, MPI_Status *status)
{
    return independent(WRITE(SHARED_POINTER, 0), status);
}

int api_file_iwrite_shared(struct file *fh, const void *buf, MPI_Count count,
                           struct datatype *datatype, struct request **request)
{
    return nonblocking(WRITE(SHARED_POINTER, 0), request);
}

int api_file_write_ordered(struct file *fh, const void *buf, MPI_Count count,
                           struct datatype *datatype, MPI_Status *status)
{
    return collective(WRITE(SHARED_POINTER, 0), status);
}

int api_file_write_ordered_begin(struct file *fh, const void *buf, MPI_Count count,
                                 struct datatype *datatype)
{
    return begin(WRITE(SHARED_POINTER, 0));
}

int api_file_write_ordered_end(struct file *fh, const void *buf, MPI_Status *status)
{
    return end(fh, true, SHARED_POINTER, status);
}
