/* SPDX-License-Identifier: BSD-3-Clause */
/* The other library is harmless while it is unused and its symbols are private to a module, as for
 * a Python package that merely links it. */
#include "runtime/interfaces.h"

#include "runtime/world.h"
#include "system/rank_hook.h"

#include <dlfcn.h>
#include <string.h>

static const struct {
    const char *name, *library, *own_symbol;
} interfaces[] = {[INTERFACE_OPEN_MPI] = {"Open MPI", RANK_HOOK_MPI, "ompi_mpi_comm_world"},
                  [INTERFACE_MPICH] = {"MPICH", RANK_HOOK_MPICH, "MPIR_Dup_fn"}};
enum { OTHER_INTERFACE = INTERFACE_OPEN_MPI + INTERFACE_MPICH - OWN_INTERFACE };

void interfaces_check_peer(int interface)
{
    if (interface != OWN_INTERFACE)
        world_fail("this program was built for %s, and another one of the run for %s. Build them "
                   "all for the same MPI",
                   interfaces[OWN_INTERFACE].name, interfaces[OTHER_INTERFACE].name);
}

static bool is_other_initialized(void *library)
{
    int (*ask)(int *flag), flag = 0;
    const void *symbol = dlsym(library, "PMPI_Initialized");
    memcpy((void *)&ask, (const void *)&symbol, sizeof(symbol));
    return symbol && ask(&flag) == MPI_SUCCESS && flag;
}

static void refuse_both(void)
{
    world_fail("this program has loaded libraries for both Open MPI and MPICH. Install all its "
               "packages for the same MPI");
}

/* The code that has asked for this library would then call the other one. */
__attribute__((constructor)) static void check_symbols(void)
{
    if (dlsym(RTLD_DEFAULT, interfaces[OTHER_INTERFACE].own_symbol))
        refuse_both();
    dlerror();
}

void interfaces_check_process(void)
{
    void *other = dlopen(interfaces[OTHER_INTERFACE].library, RTLD_LAZY | RTLD_NOLOAD);
    if (other && is_other_initialized(other))
        refuse_both();
    if (other)
        dlclose(other);
    check_symbols();
}
