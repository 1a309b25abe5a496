/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of MPI 4.0 for large counts, its small new calls, and the tool interface. The arguments
 * name the cases, which need two ranks or more. */
#include "expect.h"

#include <mpi.h>
#include <string.h>

static const MPI_Count HUGE_COUNT = ((MPI_Count)1 << 31) + 5;
static int rank, ranks, next, previous;

static void add(void *in, void *inout, MPI_Count *count, MPI_Datatype *type)
{
    for (MPI_Count i = 0; i < *count; i++)
        ((int *)inout)[i] += ((int *)in)[i];
}

/* Rank r gives r + 1 items, and they are stored in reverse order of the ranks. */
static void collectives(void)
{
    MPI_Count counts[8];
    MPI_Aint places[8], end = 0;
    int own[8], all[64], sum;
    MPI_Op op;
    for (int i = ranks - 1; i >= 0; end += counts[i--]) {
        own[i] = rank;
        counts[i] = i + 1;
        places[i] = end;
    }
    MPI_Allgatherv_c(own, rank + 1, MPI_INT, all, counts, places, MPI_INT, MPI_COMM_WORLD);
    for (int i = 0; i < ranks; i++)
        EXPECT(all[places[i]] == i && all[places[i] + i] == i);
    MPI_Op_create_c(add, 1, &op);
    MPI_Reduce_scatter_c(all, own, counts, MPI_INT, op, MPI_COMM_WORLD);
    EXPECT(own[rank] == ranks * all[rank * (rank + 3) / 2]);
    MPI_Allreduce_c(&rank, &sum, 1, MPI_INT, op, MPI_COMM_WORLD);
    EXPECT(sum == ranks * (ranks - 1) / 2);
    MPI_Op_free(&op);
}

static void datatypes(void)
{
    const MPI_Count sizes[] = {HUGE_COUNT, 6}, lengths[] = {HUGE_COUNT - 1, 2}, starts[] = {1, 3};
    MPI_Count size, integer_count, address_count, large_count, type_count, large[6];
    int small, combiner, integers[2];
    MPI_Aint none;
    MPI_Datatype type, old;
    MPI_Status status;
    MPI_Type_create_subarray_c(2, sizes, lengths, starts, MPI_ORDER_FORTRAN, MPI_SHORT, &type);
    MPI_Type_size_c(type, &size);
    MPI_Type_size(type, &small);
    EXPECT(size == 4 * (HUGE_COUNT - 1) && small == MPI_UNDEFINED);
    MPI_Type_get_envelope_c(type, &integer_count, &address_count, &large_count, &type_count,
                            &combiner);
    EXPECT(integer_count == 2 && address_count == 0 && large_count == 6 && type_count == 1);
    MPI_Type_get_contents_c(type, 2, 0, 6, 1, integers, &none, large, &old);
    EXPECT(combiner == MPI_COMBINER_SUBARRAY && integers[1] == MPI_ORDER_FORTRAN);
    EXPECT(large[0] == HUGE_COUNT && large[5] == 3 && old == MPI_SHORT);
    MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_RETURN);
    EXPECT(MPI_Type_get_envelope(type, &small, &small, &small, &combiner) != MPI_SUCCESS);
    MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_ARE_FATAL);
    MPI_Type_free(&type);

    MPI_Status_set_elements(&status, MPI_2INT, 6);
    MPI_Get_count(&status, MPI_2INT, &small);
#ifdef MPICH
    EXPECT(small == 6);
#else
    EXPECT(small == 3);
#endif
    MPI_Status_set_cancelled(&status, 1);
    MPI_Status_set_elements_x(&status, MPI_INT, HUGE_COUNT);
    MPI_Get_count_c(&status, MPI_SHORT, &size);
    MPI_Get_count(&status, MPI_INT, &small);
    EXPECT(size == 2 * HUGE_COUNT && small == MPI_UNDEFINED);
    MPI_Test_cancelled(&status, &small);
    MPI_Pack_size_c(HUGE_COUNT, MPI_INT, MPI_COMM_WORLD, &size);
    EXPECT(small && size >= 4 * HUGE_COUNT);
}

/* The second message is too long to be sent before its receive. */
static void exchanges(void)
{
    enum { LONG = 100000 };
    static int items[LONG];
    int got = -1;
    MPI_Request requests[2];
    MPI_Status statuses[2];
    items[LONG - 1] = rank;
    MPI_Isendrecv(&rank, 1, MPI_INT, next, 4, &got, 1, MPI_INT, previous, 4, MPI_COMM_WORLD,
                  &requests[0]);
    MPI_Isendrecv_replace(items, LONG, MPI_INT, next, 5, previous, 5, MPI_COMM_WORLD, &requests[1]);
    /* NOLINTNEXTLINE(clang-analyzer-optin.mpi.MPI-Checker): it does not know MPI_Isendrecv() */
    MPI_Waitall(2, requests, statuses);
    EXPECT(got == previous && items[LONG - 1] == previous);
#ifdef PVM_MPI /* MPICH 4.0.2 leaves these statuses empty */
    EXPECT(statuses[1].MPI_SOURCE == previous && statuses[1].MPI_TAG == 5);
#endif
}

static void tools(void)
{
    int level, count;
    MPI_T_pvar_session session;
    EXPECT(MPI_T_cvar_get_num(&count) == MPI_T_ERR_NOT_INITIALIZED);
    EXPECT(MPI_T_init_thread(MPI_THREAD_SINGLE, &level) == MPI_SUCCESS);
    EXPECT(MPI_T_pvar_get_num(&count) == MPI_SUCCESS && count == 0);
    EXPECT(MPI_T_cvar_get_index("no such variable", &count) == MPI_T_ERR_INVALID_NAME);
    EXPECT(MPI_T_pvar_session_create(&session) == MPI_SUCCESS);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the handle is a number */
    EXPECT(MPI_T_pvar_start(session, MPI_T_PVAR_ALL_HANDLES) == MPI_SUCCESS);
    EXPECT(MPI_T_pvar_session_free(&session) == MPI_SUCCESS && session == MPI_T_PVAR_SESSION_NULL);
    EXPECT(MPI_T_finalize() == MPI_SUCCESS);
}

static void huge(void)
{
    char *bytes = calloc((size_t)HUGE_COUNT, 1);
    MPI_Count count;
    MPI_Status status;
    if (rank == 0) {
        bytes[HUGE_COUNT - 1] = 7;
        MPI_Send_c(bytes, HUGE_COUNT, MPI_CHAR, 1, 0, MPI_COMM_WORLD);
    } else if (rank == 1) {
        MPI_Recv_c(bytes, HUGE_COUNT, MPI_CHAR, 0, 0, MPI_COMM_WORLD, &status);
        MPI_Get_count_c(&status, MPI_CHAR, &count);
        EXPECT(count == HUGE_COUNT && bytes[HUGE_COUNT - 1] == 7);
    }
    free(bytes);
}

int main(int argc, char **argv)
{
    const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"collectives", collectives},
                 {"datatypes", datatypes},
                 {"exchanges", exchanges},
                 {"tools", tools},
                 {"huge", huge}};
    int done = 0;
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &ranks);
    next = (rank + 1) % ranks;
    previous = (rank + ranks - 1) % ranks;
    for (int i = 1; i < argc; i++) {
        for (size_t j = 0; j < sizeof(cases) / sizeof(*cases); j++) {
            if (strcmp(argv[i], cases[j].name) == 0) {
                cases[j].run();
                done++;
            }
        }
    }
    EXPECT(done == argc - 1);
    return MPI_Finalize();
}
