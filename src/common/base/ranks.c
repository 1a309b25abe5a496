/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads the variables by which launchers mark a rank. */
#include "base/ranks.h"

#include "base/names.h"
#include "base/owner.h"
#include "base/setting.h"

/* MPICH and its relatives talk to their launcher through this descriptor, which no process has. */
#define UNUSABLE_PMI_FD "2147483647"

typedef char *lookup_f(const char *name);

void ranks_add_variables(const struct rank_place *place, struct strbuf *variables)
{
    const struct {
        const char *name;
        uint32_t value;
    } numbers[] = {{"OMPI_COMM_WORLD_RANK", place->rank},
                   {"OMPI_COMM_WORLD_SIZE", place->size},
                   {"OMPI_COMM_WORLD_LOCAL_RANK", place->local_rank},
                   {"OMPI_COMM_WORLD_LOCAL_SIZE", place->local_size},
                   {"OMPI_COMM_WORLD_NODE_RANK", place->local_rank},
                   {"PMI_RANK", place->rank},
                   {"PMI_SIZE", place->size},
                   {"MPI_LOCALRANKID", place->local_rank},
                   {"MPI_LOCALNRANKS", place->local_size}};
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        strbuf_addf(variables, "%s=%u%c", numbers[i].name, numbers[i].value, 0);
    strbuf_addf(variables, RANKS_VARIABLE "=%u %u %u%c", place->rank, place->program,
                place->launcher, 0);
    if (place->size == 1)
        return;
    /* Another MPI would run alone as rank 0 in each process. With these its MPI_Init() fails. Open
     * MPI prints the name of the component that it cannot find. */
    strbuf_addf(variables, "PMI_FD=" UNUSABLE_PMI_FD "%c", 0);
    strbuf_addf(variables, "OMPI_MCA_pml=pvm_mpirun_cannot_start_this_mpi%c", 0);
}

/* ---- other launchers ---- */

static int64_t number_in(lookup_f *variable, const char *name)
{
    int64_t number;
    const char *text = variable(name);
    return text && str_to_i64(text, &number) == 0 ? number : 0;
}

/* A batch script has no step. Neither a shell of `srun --pty` nor a node agent, of which each node
 * has one, makes ranks of its children. */
static bool is_task_of_srun(lookup_f *variable)
{
    const int64_t tasks = number_in(variable, "SLURM_STEP_NUM_TASKS");
    if (tasks < 2 || variable("SLURM_PTY_PORT"))
        return false;
    return !variable(setting_name(SETTING_PVMAGENT)) ||
           tasks != number_in(variable, "SLURM_STEP_NUM_NODES");
}

/* The first two may also run inside one of our ranks, and then leave our variable in place. */
const char *ranks_other_launcher(lookup_f *variable)
{
    const char *pmi_fd = variable("PMI_FD");
    const bool is_under_agent = variable(setting_name(SETTING_PVMAGENT)) != NULL;
    if (variable("OMPI_COMMAND") && number_in(variable, "OMPI_COMM_WORLD_SIZE") > 1)
        return "Open MPI's mpirun";
    if (number_in(variable, "PMI_SIZE") > 1 && !is_under_agent &&
        !(pmi_fd && str_equal(pmi_fd, UNUSABLE_PMI_FD)))
        return variable("SLURM_STEP_NUM_TASKS") ? "srun" : "another MPI's mpiexec";
    if (variable(RANKS_VARIABLE))
        return NULL;
    if (owner_is_one_of_several(variable) && variable(OWNER_VARIABLE) &&
        !variable(setting_name(SETTING_PVM_JOB)))
        return "`pvm -np`";
    return is_task_of_srun(variable) ? "srun" : NULL;
}

bool ranks_is_hostfile_key(const char *key)
{
    return is_one_of(key, NAMES("hostfile", "machinefile", "add-hostfile"));
}

bool ranks_replace_library(const char *name)
{
    static const char *const names[] = {
#define MAIN(name) name,
#define COMPANION(name) name,
#define STUB(name) name,
#include "base/rank_libraries.def"
#undef MAIN
#undef COMPANION
#undef STUB
        NULL};
    return is_one_of(name, names);
}

void ranks_drop_replaced(struct program *program)
{
    size_t kept = 0;
    for (size_t i = 0; i < program->count; i++) {
        if (!ranks_replace_library(program->files[i].name))
            program->files[kept++] = program->files[i];
    }
    program->count = kept;
}
