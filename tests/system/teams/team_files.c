/* SPDX-License-Identifier: BSD-3-Clause */
/* A team that writes files, for test_team_files.py:  team_files [WAY NAME]...
 *
 * It makes 9 steps, or $STEPS, and commits after every third. In each step each member writes a
 * line to each file NAME, in which % stands for its number. With $FAIL all members write half a
 * line in that step, and exit with status 75. With $TRAILER the first file gets a line after the
 * last step. With $FREED a kept array is freed. WAY is a mode of fopen(), or:
 *
 *   closed   the file is open only for that line
 *   counted  its first byte counts the lines
 *   locked   it has a lock, which must last
 *   read     it is only read, but open for writing too, as in Fortran
 *   lazy     it is emptied in step 8, as by the first write to a unit of Fortran
 *   rotate   no file: three arrays rotate through two regions */
#include <pvmteam.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { FILES_MAX = 8 };

static char team[] = "files";
static int me, step, arrays[3][100];

static int is(const char *way, const char *wanted)
{
    return strcmp(way, wanted) == 0;
}

static int setting(const char *name, int otherwise)
{
    const char *value = getenv(name);
    return value ? (int)strtol(value, NULL, 10) : otherwise;
}

static FILE *open_file(const char *way, const char *name)
{
    if (is(way, "rotate") || is(way, "closed"))
        return NULL;
    if (is(way, "counted") || is(way, "lazy"))
        return fopen(name, access(name, F_OK) == 0 ? "r+" : "w+");
    if (!is(way, "read") && !is(way, "locked"))
        return fopen(name, way);
    FILE *file = fopen(name, is(way, "read") ? "r+" : "a");
    if (!file || (is(way, "locked") && lockf(fileno(file), F_LOCK, 0) < 0))
        exit(2);
    (void)fseek(file, 0, SEEK_END);
    return file;
}

static void require_lock(FILE *file)
{
    int status = 0;
    if (fork() == 0)
        _exit(lockf(fileno(file), F_TEST, 0) < 0 ? 0 : 1);
    if (wait(&status) < 0 || status != 0)
        exit(3);
}

static void write_line(const char *way, const char *name, FILE *file, const char *ending)
{
    if (is(way, "rotate") && step % 3 == 0) {
        pvm_keep(team, arrays[(step / 3 + 2) % 3], 0, PVM_INT);
        pvm_keep(team, arrays[(step / 3 + 1) % 3], 100, PVM_INT);
    }
    FILE *own = is(way, "closed") ? fopen(name, "a") : NULL;
    if (own) {
        usleep(50000); /* the clock of files is coarse */
        (void)fprintf(own, "%d%s", step, ending);
        (void)fclose(own);
    }
    if (!file || is(way, "read") || (is(way, "lazy") && step < 8))
        return;
    if (is(way, "lazy") && step == 8) {
        while (access("first.commit1", F_OK) == 0) /* pvm has looked at the files of commit 2 */
            pvm_trecv(-1, 1, &(struct timeval){.tv_usec = 10000});
        (void)!ftruncate(fileno(file), 0);
    }
    if (is(way, "locked"))
        require_lock(file);
    if (is(way, "counted")) {
        (void)fseek(file, 0, SEEK_SET);
        (void)fputc('0' + step, file);
        (void)fseek(file, 0, SEEK_END);
    }
    (void)fprintf(file, "%d%s", step, ending);
    (void)fflush(file);
}

/* As malloc() and free() do it for a large array, but also under a sanitizer. */
static void keep_and_free(void)
{
    enum { BYTES = 1 << 20 };
    void *array = mmap(NULL, BYTES, PROT_READ, MAP_PRIVATE, open("/dev/zero", O_RDONLY), 0);
    pvm_keep(team, array, BYTES, PVM_BYTE);
    munmap(array, BYTES);
    pvm_commit(team);
}

/* NOLINTBEGIN(*unix.Stream): like many programs, it leaves its files open */
int main(int argc, char **argv)
{
    FILE *files[FILES_MAX] = {0};
    int *tids;
    const int count = argc / 2, size = pvm_siblings(&tids);
    me = setting("PVM_INDEX", 0);
    for (int i = 0; i < count; i++) { /* before the library can act */
        char *name = argv[2 * i + 2], *number = strchr(name, '%');
        if (number)
            *number = (char)('0' + me);
        files[i] = open_file(argv[2 * i + 1], name);
    }
    while (getchar() != EOF)
        continue;
    pvm_recover(team, size, NULL);
    pvm_keep(team, &step, 1, PVM_INT);
    pvm_keep(team, arrays[0], 100, PVM_INT);
    pvm_keep(team, arrays[1], 100, PVM_INT);
    if (setting("FREED", 0))
        keep_and_free();
    while (step < setting("STEPS", 9)) {
        const int fails = ++step == setting("FAIL", 0);
        for (int i = 0; i < count; i++)
            write_line(argv[2 * i + 1], argv[2 * i + 2], files[i], fails ? " to" : " whole\n");
        pvm_barrier(team, size);
        if (fails)
            exit(75);
        if (step % 3 == 0)
            pvm_commit(team);
    }
    if (files[0] && setting("TRAILER", 0))
        (void)fputs("held back\n", files[0]);
    return pvm_exit();
}
/* NOLINTEND(*unix.Stream) */
