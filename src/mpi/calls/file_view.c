/* SPDX-License-Identifier: BSD-3-Clause */
/* The views of files, and their file pointers. */
#include "calls/api.h"

#include "calls/arguments.h"
#include "calls/file_together.h"
#include "datatype/construct.h"
#include "runtime/comm.h"
#include "runtime/types.h"

#include <stdio.h>

int api_file_set_view(struct file *fh, MPI_Offset disp, struct datatype *etype,
                      struct datatype *filetype, const char *datarep, struct info *info)
{
    const bool is_current = disp == MPI_DISPLACEMENT_CURRENT && fh->amode & MPI_MODE_SEQUENTIAL;
    struct view view;
    int64_t shared_pointer;
    int error = view_init(&view, is_current ? 0 : disp, etype, filetype, datarep);
    if ((error = together_check(fh->comm, error)) ||
        (error = together_ask(fh, STORE_SEEK, 0, &shared_pointer))) {
        view_fini(&view);
        return error;
    }
    if (is_current)
        view.displacement = view_place(&fh->view, shared_pointer);
    view_fini(&fh->view);
    fh->view = view;
    fh->pointer = 0;
    return MPI_SUCCESS;
}

int api_file_get_view(struct file *fh, MPI_Offset *disp, struct datatype **etype,
                      struct datatype **filetype, char *datarep)
{
    const struct view *view = &fh->view;
    struct datatype *twins[2];
    TRY(derive_error(
        construct_twins((struct datatype *[]){view->etype, view->filetype}, 2, twins)));
    *disp = view->displacement;
    *etype = twins[0];
    *filetype = twins[1];
    snprintf(datarep, MPI_MAX_DATAREP_STRING, "%s", view->datarep->name);
    return MPI_SUCCESS;
}

int api_file_get_type_extent(struct file *fh, struct datatype *datatype, MPI_Aint *extent)
{
    struct datatype *scaled;
    TRY(datarep_scale(fh->view.datarep, datatype, &scaled));
    *extent = scaled->extent;
    datatype_release(scaled);
    return MPI_SUCCESS;
}

int api_file_get_byte_offset(struct file *fh, MPI_Offset offset, MPI_Offset *disp)
{
    int64_t position;
    int error = view_position(&fh->view, 0, offset, &position);
    if (!error && fh->view.layout->size > 0)
        TRY(view_check(&fh->view, position, 1));
    *disp = view_place(&fh->view, position);
    return MPI_SUCCESS;
}

/* Moves *|pointer|, as MPI_File_seek() does. */
static int seek(struct file *file, int64_t *pointer, MPI_Offset offset, int whence)
{
    int64_t size;
    int error = file_check_seekable(file);
    if (error)
        return error;
    switch (whence) {
    case MPI_SEEK_SET:
        return view_position(&file->view, 0, offset, pointer);
    case MPI_SEEK_CUR:
        return view_position(&file->view, *pointer, offset, pointer);
    case MPI_SEEK_END:
        error = file_ask(file, STORE_SIZE, 0, &size);
        return error ? error
                     : view_position(&file->view, view_end(&file->view, size), offset, pointer);
    default:
        return FAIL(MPI_ERR_ARG, "whence is %d; use MPI_SEEK_SET, MPI_SEEK_CUR or MPI_SEEK_END",
                    whence);
    }
}

int api_file_seek(struct file *fh, MPI_Offset offset, int whence)
{
    return seek(fh, &fh->pointer, offset, whence);
}

int api_file_seek_shared(struct file *fh, MPI_Offset offset, int whence)
{
    int64_t pointer = 0;
    int error = together_agree(fh->comm, MPI_SUCCESS, offset, "the offset");
    if (error)
        return error;
    if (fh->comm->group->rank == 0) {
        error = file_ask(fh, STORE_ADVANCE, 0, &pointer);
        if (!error)
            error = seek(fh, &pointer, offset, whence);
        if (!error)
            error = file_ask(fh, STORE_SEEK, pointer, &pointer);
    }
    return together_agree(fh->comm, error, whence, "whence");
}

int api_file_get_position(struct file *fh, MPI_Offset *offset)
{
    *offset = fh->pointer / fh->view.etype_bytes;
    return file_check_seekable(fh);
}

int api_file_get_position_shared(struct file *fh, MPI_Offset *offset)
{
    int64_t pointer;
    const int error = file_ask(fh, STORE_ADVANCE, 0, &pointer);
    *offset = pointer / fh->view.etype_bytes;
    return error;
}
