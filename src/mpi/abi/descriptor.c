/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the array descriptors of gfortran 8 and later. */
#include "abi/descriptor.h"

#include "abi/fortran.h"
#include "datatype/section.h"
#include "runtime/request.h"
#include "runtime/types.h"

struct descriptor {
    char *base;
    size_t offset, element_bytes;
    int version;
    signed char rank, type;
    short attribute;
    ptrdiff_t span; /* the unit of the strides, in bytes */
    struct {
        ptrdiff_t stride, first, last;
    } dimensions[];
};

/* Returns false if the buffer is contiguous. So is an array of assumed size, whose last dimension
 * seems to be empty. */
static bool has_gaps(const struct descriptor *descriptor, struct section *section)
{
    section->base = descriptor->base;
    section->run_bytes = descriptor->element_bytes;
    section->dimension_count = 0;
    if (!section->base || section->run_bytes == 0)
        return false;
    for (int i = 0; i < descriptor->rank; i++) {
        const ptrdiff_t count = descriptor->dimensions[i].last - descriptor->dimensions[i].first +
                                1;
        if (count <= 0)
            return false;
        section_add_dimension(section, (size_t)count,
                              descriptor->dimensions[i].stride * descriptor->span);
    }
    return section->dimension_count > 0;
}

void *descriptor_address(const struct descriptor *descriptor)
{
    return fortran_buffer(descriptor->base);
}

int descriptor_check_whole(const struct descriptor *descriptor, const char *parameter)
{
    struct section section;
    if (has_gaps(descriptor, &section))
        return FAIL(MPI_ERR_BUFFER, "the argument '%s' must be contiguous", parameter);
    return MPI_SUCCESS;
}

int descriptor_retype(const struct descriptor *descriptor, MPI_Count count, struct datatype *type,
                      struct buffer_use *use)
{
    struct section section;
    *use = (struct buffer_use){
        .items = descriptor_address(descriptor), .count = count, .type = type};
    /* The call itself refuses or ignores an invalid count or datatype. */
    if (!has_gaps(descriptor, &section) || count <= 0 || !type || !type->is_committed ||
        type->size == 0)
        return MPI_SUCCESS;
    if (!section_holds(&section, (size_t)count, type))
        return FAIL(MPI_ERR_COUNT, "%lld items do not fit in the %zu bytes of the array section",
                    count, section_bytes(&section));
    TRY(derive_error(section_retype(&section, (size_t)count, type, &use->type)));
    use->count = 1;
    use->owns_type = true;
    return MPI_SUCCESS;
}

int descriptor_stage(const struct descriptor *descriptor, bool is_output, struct buffer_use *use)
{
    struct section section;
    use->items = descriptor_address(descriptor);
    if (!has_gaps(descriptor, &section))
        return MPI_SUCCESS;
    use->stage = stage_new(&section, is_output);
    if (!use->stage)
        return FAIL_NO_MEMORY();
    use->items = use->stage->copy;
    return MPI_SUCCESS;
}

void descriptor_end_use(struct buffer_use *use, struct request *request)
{
    if (use->owns_type)
        datatype_release(use->type);
    if (!use->stage)
        return;
    if (request && !request->is_complete) {
        use->stage->next = request->stages;
        request->stages = use->stage;
    } else {
        stages_drain(use->stage);
        stages_free(use->stage);
    }
}
