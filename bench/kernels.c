/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Small whole programs, written against team.h for PVM and MPI. Each checks its results, and ends
 * with status 1 at the first wrong one.
 *
 *   kernels FOLDER TASKS TASKS_OF_A_HOST
 *
 * The tasks take orders from steps.py (orders.h).
 */
#include "team.h"

#include "orders.h"

#include <math.h>
#include <stdbool.h>

enum { TAG_JOB = 1, TAG_ANSWER };

static int rank, ranks;
static const char *folder;
static bool has_new_calls;
static int length; /* the ITEMS of the order, for the kernels that have no size of their own */

static void sum_for_all(double *items, int count)
{
    if (has_new_calls) {
        team_sum(items, count);
        return;
    }
    team_reduce(items, count);
    team_broadcast(items, count);
}

static void expect(bool is_right, const char *what)
{
    if (!is_right) {
        fprintf(stderr, "rank %d: %s is wrong\n", rank, what);
        exit(1);
    }
}

/* Room for so many times |length| items, which stays for the next order. */
static double *array_of(int parts)
{
    static double *items;
    static size_t room;
    if ((size_t)parts * (size_t)length > room) {
        free(items);
        room = (size_t)parts * (size_t)length;
        items = calloc(room, sizeof(*items));
    }
    expect(items != NULL, "the size");
    return items;
}

/* |grid| has |rows| of this task between two halos. The tasks' parts lie one below the other. */
static void exchange_rows(double *grid, size_t rows, size_t width)
{
    const struct team_side sides[2] = {
        {rank > 0 ? rank - 1 : TEAM_NOBODY, grid + width, grid},
        {rank < ranks - 1 ? rank + 1 : TEAM_NOBODY, grid + rows * width, grid + (rows + 1) * width},
    };
    team_exchange(sides, (int)width);
}

/* ---- conjugate gradients for Poisson's equation, with 16 rows of 128 points a task ---- */

enum { CG_ROWS = 16, CG_WIDTH = 128, CG_STEPS = 32, CG_POINTS = CG_ROWS * CG_WIDTH * TEAM_MAX };

struct solver {
    bool is_alone; /* it has the rows of all tasks */
    int points;
    double residual; /* its square */
    double x[CG_POINTS], r[CG_POINTS], q[CG_POINTS], padded_p[CG_POINTS + 2 * CG_WIDTH];
};

static void cg_begin(struct solver *s)
{
    s->points = CG_ROWS * CG_WIDTH * (s->is_alone ? ranks : 1);
    s->residual = CG_ROWS * CG_WIDTH * ranks;
    for (int i = 0; i < s->points; i++) {
        s->x[i] = 0;
        s->r[i] = s->padded_p[CG_WIDTH + i] = 1;
    }
}

static double cg_dot(const struct solver *s, const double *a, const double *b)
{
    double sum = 0;
    for (int i = 0; i < s->points; i++)
        sum += a[i] * b[i];
    if (!s->is_alone)
        sum_for_all(&sum, 1);
    return sum;
}

static void cg_step(struct solver *s)
{
    double *const p = s->padded_p + CG_WIDTH;
    if (!s->is_alone)
        exchange_rows(s->padded_p, CG_ROWS, CG_WIDTH);
    for (int i = 0; i < s->points; i++) {
        const double left = i % CG_WIDTH ? p[i - 1] : 0, right = (i + 1) % CG_WIDTH ? p[i + 1] : 0;
        s->q[i] = 4 * p[i] - left - right - p[i - CG_WIDTH] - p[i + CG_WIDTH];
    }
    const double before = s->residual, alpha = before / cg_dot(s, p, s->q);
    for (int i = 0; i < s->points; i++) {
        s->x[i] += alpha * p[i];
        s->r[i] -= alpha * s->q[i];
    }
    s->residual = cg_dot(s, s->r, s->r);
    const double beta = s->residual / before;
    for (int i = 0; i < s->points; i++)
        p[i] = s->r[i] + beta * p[i];
}

/* It begins anew after CG_STEPS. Each residual must be that of a solver without messages. */
static void cg(int steps)
{
    static struct solver alone, shared;
    static double residuals[CG_STEPS];
    if (!alone.is_alone) {
        alone.is_alone = true;
        cg_begin(&alone);
        for (int i = 0; i < CG_STEPS; i++) {
            cg_step(&alone);
            residuals[i] = alone.residual;
        }
    }
    for (int i = 0; i < steps; i++) {
        if (i % CG_STEPS == 0)
            cg_begin(&shared);
        cg_step(&shared);
        expect(fabs(shared.residual / residuals[i % CG_STEPS] - 1) < 1e-6, "a residual");
    }
}

/* ---- single collective calls ---- */

enum { VECTOR_STRIDE = 509 };

/* Most items of a vector stay zero, so that filling and checking it take little of the time. */
static void sum(int steps)
{
    const int count = length;
    double *const items = array_of(1);
    for (int step = 0; step < steps; step++) {
        for (int i = 0; i < count; i += VECTOR_STRIDE)
            items[i] = (rank + 1.0) * (step + i + 1);
        sum_for_all(items, count);
        for (int i = 0; i < count; i += VECTOR_STRIDE)
            expect(items[i] == ranks * (ranks + 1.0) / 2 * (step + i + 1), "a sum");
    }
}

static void reduce(int steps)
{
    double *const items = array_of(1), *const last = items + length - 1;
    for (int step = 0; step < steps; step++) {
        *last = step + rank;
        team_reduce(items, length);
        expect(rank != 0 || *last == ranks * (step + (ranks - 1.0) / 2), "a reduction");
    }
}

static void broadcast(int steps)
{
    double *const items = array_of(1), *const last = items + length - 1;
    for (int step = 0; step < steps; step++) {
        *last = step + rank;
        team_broadcast(items, length);
        expect(*last == step, "a broadcast");
    }
}

static void exchange_parts(int steps, bool has_counts)
{
    int counts[TEAM_MAX];
    for (int i = 0; i < TEAM_MAX; i++)
        counts[i] = length;
    const size_t part = (size_t)length;
    double *const out = array_of(2 * ranks), *const in = out + (size_t)ranks * part;
    for (int step = 0; step < steps; step++) {
        for (int to = 0; to < ranks; to++)
            out[(size_t)to * part] = step + rank * ranks + to;
        if (has_counts)
            team_all_to_all_uneven(in, out, counts);
        else
            team_all_to_all(in, out, length);
        for (int from = 0; from < ranks; from++)
            expect(in[(size_t)from * part] == step + from * ranks + rank, "a part");
    }
}

static void all_to_all(int steps)
{
    exchange_parts(steps, false);
}

static void all_to_all_uneven(int steps)
{
    exchange_parts(steps, true);
}

static void split(int steps)
{
    for (int i = 0; i < steps; i++)
        expect(team_split() == rank / 2, "the rank in a half");
}

static void barrier(int steps)
{
    for (int i = 0; i < steps; i++)
        team_barrier();
}

/* Nobody leaves before the last task has come. All hosts are this computer, and share its clock. */
static void check_barrier(void)
{
    double came = 0;
    if (rank == ranks - 1) {
        sleep_us(5000);
        came = (double)now_ns();
    }
    team_barrier();
    const double left = (double)now_ns();
    sum_for_all(&came, 1);
    expect(left >= came, "the end of a barrier");
}

/* ---- halo exchange: a relaxation with 4 rows of 1,024 points a task ---- */

enum { HALO_ROWS = 4, HALO_WIDTH = 1024 };

static void fill_row(double *row, double value)
{
    for (int i = 0; i < HALO_WIDTH; i++)
        row[i] = value;
}

/* A point becomes the mean of those above and below, plus 1. So it stays its row plus the step. */
static void relax(int steps, bool has_barrier)
{
    static double grids[2][HALO_ROWS + 2][HALO_WIDTH];
    const int top = rank * HALO_ROWS;
    for (int row = 1; row <= HALO_ROWS; row++)
        fill_row(grids[0][row], top + row);
    for (int step = 0; step < steps; step++) {
        double (*const old)[HALO_WIDTH] = grids[step % 2],
                       (*const new)[HALO_WIDTH] = grids[1 - step % 2];
        if (rank == 0)
            fill_row(old[0], step);
        if (rank == ranks - 1)
            fill_row(old[HALO_ROWS + 1], top + HALO_ROWS + 1 + step);
        exchange_rows((double *)old, HALO_ROWS, HALO_WIDTH);
        for (int row = 1; row <= HALO_ROWS; row++) {
            for (int i = 0; i < HALO_WIDTH; i++)
                new[row][i] = (old[row - 1][i] + old[row + 1][i]) / 2 + 1;
            expect(new[row][step % HALO_WIDTH] == top + row + step + 1, "a point");
        }
        if (has_barrier)
            team_barrier();
    }
}

static void halo(int steps)
{
    relax(steps, false);
}

static void halo_then_barrier(int steps)
{
    relax(steps, true);
}

/* ---- transpose of a matrix of 256 by 256, of which each task has some rows ---- */

enum { ORDER = 256 };

static double element(int row, int column, int step)
{
    return step + (step % 2 ? column * ORDER + row : row * ORDER + column);
}

/* Each step also adds 1, so that a part of an earlier step is noticed. */
static void transpose(int steps)
{
    static double rows[ORDER][ORDER], out[ORDER * ORDER], in[ORDER * ORDER];
    const int height = ORDER / ranks, top = rank * height;
    expect(height * ranks == ORDER, "the number of tasks");
    for (int row = 0; row < height; row++) {
        for (int column = 0; column < ORDER; column++)
            rows[row][column] = element(top + row, column, 0);
    }
    for (int step = 1; step <= steps; step++) {
        for (int column = 0; column < ORDER; column++) {
            for (int row = 0; row < height; row++)
                out[column * height + row] = rows[row][column] + 1;
        }
        (has_new_calls ? team_all_to_all : team_all_to_all_by_sends)(in, out, height * height);
        const double *next = in;
        for (int left = 0; left < ORDER; left += height) {
            for (int row = 0; row < height; row++, next += height) {
                const int column = left + step % height;
                memcpy(&rows[row][left], next, (size_t)height * sizeof(double));
                expect(rows[row][column] == element(top + row, column, step), "an element");
            }
        }
    }
}

/* ---- master and workers: a step is one job of 1 KiB for each worker, dealt on demand ---- */

enum { JOB_ITEMS = 128, NO_JOB = -1 };

static void deal(int worker, int number)
{
    double job[JOB_ITEMS];
    for (int i = 0; i < JOB_ITEMS; i++)
        job[i] = number;
    team_send(worker, TAG_JOB, job, JOB_ITEMS);
}

static void work(void)
{
    for (;;) {
        double job[JOB_ITEMS], answer = 0;
        team_receive(0, TAG_JOB, job, JOB_ITEMS);
        if (job[0] == NO_JOB)
            return;
        for (int i = 0; i < JOB_ITEMS; i++)
            answer += job[i];
        team_send(0, TAG_ANSWER, &answer, 1);
    }
}

static void farm(int steps)
{
    if (rank != 0) {
        work();
        return;
    }
    const int jobs = steps * (ranks - 1);
    int dealt = 0, job_of[TEAM_MAX];
    for (int worker = 1; worker < ranks; worker++)
        deal(worker, job_of[worker] = dealt++);
    for (int done = 0; done < jobs; done++) {
        double answer;
        const int worker = team_receive(TEAM_ANY, TAG_ANSWER, &answer, 1);
        expect(answer == (double)job_of[worker] * JOB_ITEMS, "an answer");
        deal(worker, job_of[worker] = dealt < jobs ? dealt++ : NO_JOB);
    }
}

/* ---- pairs: each task has a partner in the other half of the ranks ---- */

static int partner(void)
{
    return (rank + ranks / 2) % ranks;
}

static void swap_after(int steps, long delay_us)
{
    double *const items = array_of(2);
    const struct team_side sides[2] = {{partner(), items, items + length},
                                       {TEAM_NOBODY, items, items}};
    for (int step = 0; step < steps; step++) {
        for (int i = 0; i < length; i += VECTOR_STRIDE)
            items[i] = step + rank + i;
        if (delay_us > 0)
            sleep_us(delay_us);
        team_exchange(sides, length);
        for (int i = 0; i < length; i += VECTOR_STRIDE)
            expect(items[length + i] == step + partner() + i, "the partner's item");
    }
}

static void swap(int steps)
{
    swap_after(steps, 0);
}

static void swap_late(int steps)
{
    swap_after(steps, rank > partner() ? 600000 : 0);
}

/* A step is one way. With |signals| a task waits in a pipe, so that its library never polls. */
static void take_turns(int steps, const int *signals)
{
    double *const items = array_of(1);
    char signal = 0;
    for (int step = 0; step < steps; step++) {
        if ((step % 2 == 0) == (rank < ranks / 2)) {
            items[0] = step;
            team_send(partner(), TAG_JOB, items, length);
            expect(!signals || write(signals[1], &signal, 1) == 1, "a signal");
        } else {
            expect(!signals || read(signals[0], &signal, 1) == 1, "a signal");
            team_receive(partner(), TAG_JOB, items, length);
            expect(items[0] == step, "a message");
        }
    }
}

static void ping(int steps)
{
    pin_to(rank);
    take_turns(steps, NULL);
}

static void relay(int steps)
{
    const int signals[2] = {open_pipe(folder, "signals", rank, O_RDWR),
                            open_pipe(folder, "signals", partner(), O_RDWR)};
    take_turns(steps, signals);
    close(signals[0]);
    close(signals[1]);
}

/* ---- orders ---- */

static const struct {
    const char *name;
    void (*run)(int steps);
    bool has_new_calls; /* for sums and the transpose: pvm_allreduce() and pvm_alltoall() */
} kernels[] = {
    {"cg", cg, true},
    {"oldcg", cg, false},
    {"sum", sum, true},
    {"oldsum", sum, false},
    {"transpose", transpose, true},
    {"oldtranspose", transpose, false},
    {"barrier", barrier, false},
    {"halo", halo, false},
    {"halobarrier", halo_then_barrier, false},
    {"farm", farm, false},
    {"reduce", reduce, false},
    {"broadcast", broadcast, false},
    {"alltoall", all_to_all, true},
    {"alltoallv", all_to_all_uneven, true},
    {"split", split, true},
    {"swap", swap, false},
    {"lateswap", swap_late, false},
    {"ping", ping, false},
    {"relay", relay, false},
};

/* Not inlined, since callgrind writes its counts at the end of this function. */
__attribute__((noinline)) void obey(const char *name, int items, int steps);

void obey(const char *name, int items, int steps)
{
    length = items;
    for (size_t i = 0; i < sizeof(kernels) / sizeof(kernels[0]); i++) {
        if (strcmp(name, kernels[i].name) == 0) {
            has_new_calls = kernels[i].has_new_calls;
            kernels[i].run(steps);
            return;
        }
    }
    expect(false, "the name of the kernel");
}

int main(int argc, char **argv)
{
    if (argc != 4 || (ranks = atoi(argv[2])) < 2 || ranks > TEAM_MAX)
        return fputs("usage: kernels DIR TASKS TASKS_OF_A_HOST\n", stderr), 2;
    folder = argv[1];
    const int64_t begin_ns = now_ns();
    rank = team_open(argc, argv, ranks, atoi(argv[3]));
    take_orders(&(struct orders){folder, rank, begin_ns, obey, team_idle});
    check_barrier();
    team_close();
    return 0;
}
