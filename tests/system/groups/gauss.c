/* SPDX-License-Identifier: BSD-3-Clause */
/* Solves a linear system by Gauss elimination in a frozen group of four: `gauss ROWS`. The rows are
 * dealt out in turns. The owner of each pivot row broadcasts it, and the others take whatever comes
 * next for that row, as old programs do. Prints how many unknowns are wrong. */
#include <stdio.h>
#include <stdlib.h>

#include <pvm3.h>

enum { MEMBERS = 4, ROWS_MAX = 400, TAG = 1 };

static double matrix[ROWS_MAX][ROWS_MAX + 1]; /* the last column is the right side */
static char group[32];
static int rows, member;

static int check(int status)
{
    if (status < 0)
        exit(1);
    return status;
}

/* The diagonal dominates, so no rows need swapping. Unknown i is i + 1. */
static void fill_matrix(void)
{
    for (int i = 0; i < rows; i++) {
        for (int j = 0; j < rows; j++) {
            matrix[i][j] = i == j ? 10.0 * rows : (i * 7 + j * 13) % 10;
            matrix[i][rows] += matrix[i][j] * (j + 1);
        }
    }
}

static void share_row(int row)
{
    if (row % MEMBERS == member) {
        check(pvm_initsend(PvmDataDefault));
        check(pvm_pkdouble(matrix[row], rows + 1, 1));
        check(pvm_bcast(group, TAG));
    } else {
        check(pvm_recv(-1, -1));
        check(pvm_upkdouble(matrix[row], rows + 1, 1));
    }
}

/* Afterwards every member has the whole triangle. */
static void eliminate(void)
{
    for (int pivot = 0; pivot < rows; pivot++) {
        share_row(pivot);
        for (int i = member; i < rows; i += MEMBERS) {
            const double factor = matrix[i][pivot] / matrix[pivot][pivot];
            for (int j = pivot; i > pivot && j <= rows; j++)
                matrix[i][j] -= factor * matrix[pivot][j];
        }
    }
}

static int count_wrong_unknowns(void)
{
    double unknowns[ROWS_MAX];
    int wrong = 0;
    for (int i = rows - 1; i >= 0; i--) {
        double rest = matrix[i][rows];
        for (int j = i + 1; j < rows; j++)
            rest -= matrix[i][j] * unknowns[j];
        unknowns[i] = rest / matrix[i][i];
        if (!(unknowns[i] > i + 0.999999 && unknowns[i] < i + 1.000001))
            wrong++;
    }
    return wrong;
}

int main(int argc, char **argv)
{
    int tids[MEMBERS - 1];
    rows = argc == 2 ? (int)strtol(argv[1], NULL, 10) : 0;
    check(rows > 0 && rows <= ROWS_MAX ? 0 : -1);
    const int parent = pvm_parent();
    snprintf(group, sizeof(group), "gauss%x", (unsigned)(parent > 0 ? parent : pvm_mytid()));
    member = check(pvm_joingroup(group));
    if (member == 0)
        check(pvm_spawn(argv[0], argv + 1, PvmTaskDefault, "", MEMBERS - 1, tids) - (MEMBERS - 1));
    check(pvm_freezegroup(group, MEMBERS));
    fill_matrix();
    eliminate();
    int wrong = count_wrong_unknowns();
    check(pvm_reduce(PvmSum, &wrong, 1, PVM_INT, TAG, group, 0));
    if (member == 0)
        printf("%d wrong\n", wrong);
    check(pvm_barrier(group, MEMBERS));
    return pvm_exit();
}
