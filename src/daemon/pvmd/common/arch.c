/* SPDX-License-Identifier: BSD-3-Clause */
/* Derives the architecture name and the data signature from the compiler's target. */
#include "pvmd/common/arch.h"

#include "system/target.h"
#include "wire/arch.h"
#include "wire/signature.h"

const char *arch_name(void)
{
    return ARCH_NAME;
}

const char *arch_name_of_nodes(void)
{
    return ARCH_NAME ARCH_SUFFIX_MPP;
}

uint32_t arch_signature(void)
{
    return signature_native();
}
