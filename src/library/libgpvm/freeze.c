/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_freezegroup() (API-75). Libraries before 4.2.0 reduce along a tree of width TREE_FAN, in
 * which members wait that do not wait in PVM 3.4. So the members of a larger group find out whether
 * all know the flat tree. Each joins a second group during the call, and older ones do not. */
#include "libgpvm/plain.h"

#include "libgpvm/all.h"
#include "libgpvm/participants.h"

#include "pvm3.h"

#include <stdio.h>

enum { NAME_BYTES = 64 };

/* The barrier keeps all in |census| until each has counted. */
static bool have_all_joined(const char *census, int size)
{
    struct pvmi_group group;
    return pvmi_group_members(census, &group) >= 0 && group.count == size &&
           pvmi_group_gate(census, PVMI_BARRIER, size) == 0;
}

int pvm_freezegroup(char *group, int count)
{
    struct pvmi_group members;
    const int error = *pvmi_last_error(); /* a refusal leaves it alone (CONV-5) */
    const bool is_large = pvmi_group_members(group, &members) >= 0 && !members.is_frozen &&
                          (count > TREE_FAN + 1 || members.count > TREE_FAN + 1);
    *pvmi_last_error() = error;
    if (!is_large || !all_set_flat(group, members.id))
        return pvmi_group_gate(group, PVMI_FREEZE, count);
    char census[NAME_BYTES];
    snprintf(census, sizeof(census), "(members that freeze group %d)", members.id);
    const bool has_joined = pvmi_group_join(census) >= 0;
    const int size = pvmi_group_gate(group, PVMI_FREEZE, count);
    if (!has_joined || !have_all_joined(census, size))
        all_set_flat(group, 0);
    if (has_joined)
        pvmi_group_leave(census);
    participants_forget();
    return size;
}
