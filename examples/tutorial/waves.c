/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Section 6 of docs/tutorial.md: waves pass two slits. Each member of a team has a strip of the
 * grid, and the picture is the same whichever members are lost on the way.
 *
 *     pvm -np N ./waves FILE.ppm [HOST]     removes this host half way, to have a loss
 */
#include <pvmteam.h>

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { WIDTH = 480, HEIGHT = 320, STEPS = 900, WALL = 60, SHORE = 30 };
enum { TAG_ROW = 1, TAG_STRIP };

typedef float grid_row[WIDTH];

static int me, size, tids[HEIGHT], rows;
/* The state. Rows 0 and rows + 1 are copies of the neighbours' edges. */
static int step;
static grid_row *height, *speed;

static int first_row(int member)
{
    return member * HEIGHT / size;
}

static int is_wall(int x, int y)
{
    return y >= WALL && y < WALL + 4 && abs(abs(x - WIDTH / 2) - 36) > 5;
}

/* Waves die away near three borders, and so are not reflected. */
static float damping(int x, int y)
{
    int across = abs(x - WIDTH / 2) - (WIDTH / 2 - SHORE), down = y - (HEIGHT - SHORE);
    int depth = across > down ? across : down;

    return depth > 0 && y > WALL ? 1 - (float)depth / 150 : 1;
}

static int send_row(int member, float *row)
{
    return member < 0 || member >= size ? 0
                                        : pvm_psend(tids[member], TAG_ROW, row, WIDTH, PVM_FLOAT);
}

static int receive_row(int member, float *row)
{
    if (member < 0 || member >= size)
        return 0;
    return pvm_precv(tids[member], TAG_ROW, row, WIDTH, PVM_FLOAT, NULL, NULL, NULL);
}

/* One step of the wave equation. The top row of the grid swings, and makes the waves. */
static int advance(void)
{
    if (send_row(me - 1, height[1]) < 0 || send_row(me + 1, height[rows]) < 0 ||
        receive_row(me - 1, height[0]) < 0 || receive_row(me + 1, height[rows + 1]) < 0)
        return -1;
    for (int x = 0; me == 0 && x < WIDTH; x++)
        height[0][x] = sinf(0.2f * (float)step);
    for (int i = 1, y = first_row(me); i <= rows; i++, y++) {
        for (int x = 1; x < WIDTH - 1; x++) {
            float sum = height[i - 1][x] + height[i + 1][x] + height[i][x - 1] + height[i][x + 1];
            float pull = sum / 4 - height[i][x];

            speed[i][x] = is_wall(x, y) ? 0 : (speed[i][x] + pull) * damping(x, y);
        }
    }
    for (int i = 1; i <= rows; i++) {
        for (int x = 0; x < WIDTH; x++)
            height[i][x] += speed[i][x];
    }
    return 0;
}

static void write_picture(const char *name, grid_row *grid)
{
    char host[256] = "";
    FILE *file = fopen(name, "wb");

    if (file)
        fprintf(file, "P6 %d %d 255\n", WIDTH, HEIGHT);
    for (int y = 0; file && y < HEIGHT; y++) {
        for (int x = 0; x < WIDTH; x++) {
            float light = is_wall(x, y) ? 0 : (1 + tanhf(grid[y][x] * (y < WALL ? 0.5f : 2))) / 2;

            fprintf(file, "%c%c%c", (int)(255 * light * light), (int)(255 * light),
                    (int)(255 * sqrtf(light)));
        }
    }
    if (!file || fclose(file) != 0) {
        perror(name);
        exit(1);
    }
    gethostname(host, sizeof(host) - 1);
    printf("%s is on %s\n", name, host);
}

/* Member 0 collects the strips. */
static int draw(const char *name)
{
    static grid_row grid[HEIGHT];

    if (pvm_psend(tids[0], TAG_STRIP, height[1], rows * WIDTH, PVM_FLOAT) < 0)
        return -1;
    for (int member = 0; me == 0 && member < size; member++) {
        int first = first_row(member), count = (first_row(member + 1) - first) * WIDTH;

        if (pvm_precv(tids[member], TAG_STRIP, grid[first], count, PVM_FLOAT, NULL, NULL, NULL) < 0)
            return -1;
    }
    if (me == 0)
        write_picture(name, grid);
    return 0;
}

/* Goes on from |step|, and returns at the first error. */
static int solve(char *victim)
{
    if (victim && me == 0 && step == 0 && pvm_mstat(victim) != PvmOk)
        fprintf(stderr, "%s cannot be removed; `pvm conf` lists the hosts\n", victim);
    while (step < STEPS) {
        if (advance() < 0 || (++step % 100 == 0 && pvm_commit("waves") < 0))
            return -1;
        if (victim && me == 0 && step == STEPS / 2 && pvm_mstat(victim) == PvmOk)
            pvm_delhosts(&victim, 1, NULL);
    }
    return 0;
}

int main(int argc, char **argv)
{
    int *siblings;

    if ((size = pvm_siblings(&siblings)) < 1)
        return 1;
    if (argc < 2 || size > HEIGHT) {
        fprintf(stderr, "usage: pvm -np N ./waves FILE.ppm [HOST], with N up to %d\n", HEIGHT);
        return 2;
    }
    while (siblings[me] != pvm_mytid())
        me++;
    rows = first_row(me + 1) - first_row(me);
    height = calloc((size_t)rows + 2, sizeof(grid_row));
    speed = calloc((size_t)rows + 2, sizeof(grid_row));
    if (!height || !speed)
        return 1;

    pvm_keep("waves", &step, 1, PVM_INT);
    pvm_keep("waves", height[1], rows * WIDTH, PVM_FLOAT);
    pvm_keep("waves", speed[1], rows * WIDTH, PVM_FLOAT);
    do {
        if (pvm_recover("waves", size, tids) < 0)
            return 1;
    } while (solve(argv[2]) < 0 || draw(argv[1]) < 0 || pvm_commit("waves") < 0);
    return pvm_exit();
}
