/* SPDX-License-Identifier: BSD-3-Clause */
/* files CASE...: four ranks use MPI-IO. The test judges the files, and the lines that show()
 * prints: a label, and a number from each rank. */
#include <mpi.h>

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { RANKS = 4, ROWS = 1500, COLUMNS = 3002, CREATE = MPI_MODE_CREATE | MPI_MODE_RDWR };

static int rank;
static MPI_File file;
static MPI_Status status;

static void show(const char *label, long long number)
{
    long long all[RANKS];
    MPI_Gather(&number, 1, MPI_LONG_LONG, all, 1, MPI_LONG_LONG, 0, MPI_COMM_WORLD);
    if (rank == 0)
        printf("%s: %lld %lld %lld %lld\n", label, all[0], all[1], all[2], all[3]);
}

static void show_count(const char *label, MPI_Datatype type)
{
    int count;
    MPI_Get_count(&status, type, &count);
    show(label, count);
}

static void show_offset(const char *label, int (*get)(MPI_File, MPI_Offset *))
{
    MPI_Offset offset;
    get(file, &offset);
    show(label, offset);
    MPI_Barrier(MPI_COMM_WORLD);
}

static void show_failure(const char *label, int code, int wanted)
{
    int class;
    MPI_Error_class(code, &class);
    show(label, class == wanted ? 1 : -class);
}

static void open_all(const char *name, int amode)
{
    if (MPI_File_open(MPI_COMM_WORLD, name, amode, MPI_INFO_NULL, &file) != MPI_SUCCESS)
        MPI_Abort(MPI_COMM_WORLD, 2);
    MPI_File_set_errhandler(file, MPI_ERRORS_ARE_FATAL);
}

static void set_view(MPI_Offset start, MPI_Datatype etype, MPI_Datatype type, const char *datarep)
{
    MPI_Type_commit(&type);
    MPI_File_set_view(file, start, etype, type, datarep, MPI_INFO_NULL);
    MPI_Type_free(&type);
}

static MPI_Datatype every(int stride, MPI_Datatype type)
{
    MPI_Aint lb, extent;
    MPI_Type_get_extent(type, &lb, &extent);
    MPI_Type_create_resized(type, 0, stride * extent, &type);
    MPI_Type_commit(&type);
    return type;
}

/* The file counts from 0. Each rank writes more than one request holds, and reads other parts. */
static void matrix(void)
{
    int *numbers = calloc(ROWS * (size_t)COLUMNS, sizeof(int)), count = 0, wrong = 0;
    MPI_Datatype share, gaps = every(2, MPI_INT);
    MPI_Type_create_darray(RANKS, rank, 2, (int[]){ROWS, COLUMNS},
                           (int[]){MPI_DISTRIBUTE_BLOCK, MPI_DISTRIBUTE_CYCLIC},
                           (int[]){MPI_DISTRIBUTE_DFLT_DARG, 700}, (int[]){2, 2}, MPI_ORDER_C,
                           MPI_INT, &share);
    for (int i = 0; i < ROWS * COLUMNS; i++)
        if (i / COLUMNS / (ROWS / 2) == rank / 2 && i % COLUMNS / 700 % 2 == rank % 2)
            numbers[2L * count++] = i;
    open_all("matrix", CREATE);
    set_view(0, MPI_INT, share, "native");
    MPI_File_write_all(file, numbers, count, gaps, &status);
    show_count("written", MPI_INT);
    set_view(4L * rank, MPI_INT, every(RANKS, MPI_INT), "native");
    MPI_File_read_all(file, numbers, ROWS * COLUMNS / 2, gaps, &status);
    show_count("read", MPI_INT);
    for (int i = 0; i < ROWS * COLUMNS / RANKS; i++)
        wrong += numbers[2L * i] != i * RANKS + rank;
    show("wrong", wrong);
    MPI_File_close(&file);
    MPI_Type_free(&gaps);
    free(numbers);
}

/* Blocks of 1, 2 and 3 bytes in turn, which take several requests to describe. */
static MPI_Datatype irregular_share(int owner, int *bytes)
{
    enum { BLOCKS = 9000 };
    static int lengths[BLOCKS], places[BLOCKS];
    *bytes = 0;
    for (int i = 0; i < BLOCKS; i++) {
        lengths[i] = i % 3 + 1;
        places[i] = *bytes * RANKS + owner * lengths[i];
        *bytes += lengths[i];
    }
    MPI_Datatype share;
    MPI_Type_indexed(BLOCKS, lengths, places, MPI_CHAR, &share);
    return share;
}

static char letters[18000];

static void irregular(void)
{
    int bytes;
    MPI_Request request;
    open_all("irregular", CREATE);
    set_view(0, MPI_CHAR, irregular_share(rank, &bytes), "native");
    memset(letters, 'a' + rank, sizeof(letters));
    MPI_File_iwrite_all(file, letters, bytes, MPI_CHAR, &request);
    MPI_Wait(&request, &status); /* NOLINT(clang-analyzer-optin.mpi.MPI-Checker) */
    show_count("written", MPI_CHAR);
    set_view(0, MPI_CHAR, irregular_share((rank + 1) % RANKS, &bytes), "native");
    MPI_File_read_at_all_begin(file, 0, letters, bytes, MPI_CHAR);
    MPI_File_read_at_all_end(file, letters, &status);
    show("neighbour", memcmp(letters, letters + 1, sizeof(letters) - 1) ? -1 : letters[0] - 'a');
    MPI_File_close(&file);
}

static void atomic(void)
{
    int bytes, torn = 0;
    open_all("atomic", CREATE | MPI_MODE_DELETE_ON_CLOSE);
    set_view(0, MPI_CHAR, irregular_share(0, &bytes), "native");
    MPI_File_set_atomicity(file, 1);
    for (int round = 0; round < 3; round++) {
        memset(letters, 'a' + rank, sizeof(letters));
        MPI_File_write_at(file, 0, letters, bytes, MPI_CHAR, &status);
        MPI_File_read_at(file, 0, letters, bytes, MPI_CHAR, &status);
        torn += memcmp(letters, letters + 1, sizeof(letters) - 1) != 0;
    }
    show("torn", torn);
    MPI_File_close(&file);
}

static void shared(void)
{
    const char line[] = {(char)('0' + rank), '\n'};
    open_all("shared", MPI_MODE_CREATE | MPI_MODE_WRONLY | MPI_MODE_SEQUENTIAL);
    for (int i = 0; i < 50; i++)
        MPI_File_write_shared(file, line, 2, MPI_CHAR, &status);
    MPI_File_set_view(file, MPI_DISPLACEMENT_CURRENT, MPI_CHAR, MPI_CHAR, "native", MPI_INFO_NULL);
    MPI_File_write_ordered(file, &"abbdddd"[rank], rank == 2 ? 0 : rank + 1, MPI_CHAR, &status);
    MPI_File_close(&file);
    open_all("shared", MPI_MODE_RDONLY | MPI_MODE_APPEND);
    show_offset("appending", MPI_File_get_position_shared);
    char letter = 0;
    MPI_File_seek_shared(file, -6, MPI_SEEK_END);
    MPI_File_read_ordered(file, &letter, 1, MPI_CHAR, &status);
    show("letter", letter - 'a');
    MPI_File_close(&file);
}

/* Rank 0 makes no call until the others have written. */
static void busy(void)
{
    struct stat now = {0};
    open_all("busy", CREATE);
    if (rank > 0)
        MPI_File_write_shared(file, "x", 1, MPI_CHAR, &status);
    while (rank == 0 && stat("busy", &now) == 0 && now.st_size < RANKS - 1)
        usleep(1000);
    show("seen", now.st_size);
    MPI_File_close(&file);
}

static void external(void)
{
    long numbers[] = {rank, -1000L * rank, 7};
    open_all("external", CREATE);
    MPI_Datatype share;
    MPI_Type_vector(2, 1, RANKS, MPI_LONG, &share);
    set_view(4L * rank, MPI_LONG, share, "external32");
    MPI_File_write_all(file, numbers, 2, MPI_LONG, &status);
    MPI_File_read_at(file, 1, numbers, 1, MPI_LONG, &status);
    show("long", numbers[0]);
    MPI_Aint extent;
    MPI_File_get_type_extent(file, MPI_LONG, &extent);
    show("extent", extent);
    MPI_File_set_errhandler(file, MPI_ERRORS_RETURN);
    show_failure("too large", MPI_File_write_at(file, 0, &(long){1L << 40}, 1, MPI_LONG, &status),
                 MPI_ERR_CONVERSION);
    MPI_File_close(&file);
}

/* A representation that stores an int as a decimal digit. */
static int digit_extent(MPI_Datatype type, MPI_Aint *extent, void *state)
{
    *extent = 1;
    return MPI_SUCCESS;
}

static int write_digits(void *items, MPI_Datatype type, int count, void *stored, MPI_Offset first,
                        void *zero)
{
    for (int i = 0; i < count; i++)
        ((char *)stored)[i] = (char)(*(char *)zero + ((int *)items)[first + i]);
    return MPI_SUCCESS;
}

static int read_digits(void *items, MPI_Datatype type, int count, void *stored, MPI_Offset first,
                       void *zero)
{
    for (int i = 0; i < count; i++)
        ((int *)items)[first + i] = ((char *)stored)[i] - *(char *)zero;
    return MPI_SUCCESS;
}

static void digits(void)
{
    int numbers[] = {rank, rank + RANKS};
    MPI_Datatype share;
    MPI_Register_datarep("digits", read_digits, write_digits, digit_extent, "0");
    MPI_Type_vector(2, 1, RANKS, MPI_INT, &share);
    open_all("digits", CREATE);
    set_view(rank, MPI_INT, share, "digits");
    MPI_File_write_all(file, numbers, 2, MPI_INT, &status);
    MPI_File_read_at(file, 1, numbers, 2, MPI_INT, &status);
    show("digit", numbers[0]);
    show_count("read", MPI_INT);
    MPI_File_close(&file);
}

static void sizes(void)
{
    int number = 5;
    MPI_Offset place;
    open_all("sizes", CREATE | MPI_MODE_DELETE_ON_CLOSE);
    MPI_File_preallocate(file, 100);
    MPI_File_preallocate(file, 10);
    show_offset("allocated", MPI_File_get_size);
    MPI_File_set_size(file, 24);
    set_view(4L * rank, MPI_INT, every(RANKS, MPI_INT), "native");
    MPI_File_seek(file, 0, MPI_SEEK_END);
    show_offset("end", MPI_File_get_position);
    MPI_File_seek(file, 1L << 29, MPI_SEEK_SET);
    MPI_File_write(file, &rank, 1, MPI_INT, &status);
    MPI_File_sync(file);
    MPI_File_get_byte_offset(file, 1L << 29, &place);
    show("beyond 8 GiB", place - (8L << 30));
    MPI_File_seek(file, -1, MPI_SEEK_CUR);
    MPI_File_read(file, &number, 1, MPI_INT, &status);
    show("there", number);
    MPI_File_read(file, &number, 1, MPI_INT, &status);
    show_count("after it", MPI_INT);
    MPI_File_close(&file);
}

static int try_open(const char *name, int amode)
{
    return MPI_File_open(MPI_COMM_WORLD, name, amode, MPI_INFO_NULL, &file);
}

static void errors(void)
{
    show_failure("missing", try_open("missing", MPI_MODE_RDONLY), MPI_ERR_NO_SUCH_FILE);
    show_failure("exists", try_open("/dev/null", CREATE | MPI_MODE_EXCL), MPI_ERR_FILE_EXISTS);
    show_failure("one bad mode", try_open("bad", rank == 2 ? 0 : CREATE), MPI_ERR_AMODE);
    show_failure("two modes", try_open("bad", rank == 2 ? MPI_MODE_RDWR : CREATE),
                 MPI_ERR_NOT_SAME);
    try_open("/dev/full", MPI_MODE_WRONLY);
    show_failure("full", MPI_File_write_all(file, "x", rank == 3 ? 1 : 0, MPI_CHAR, &status),
                 MPI_ERR_NO_SPACE);
    show_failure("write only", MPI_File_read(file, letters, 1, MPI_CHAR, &status), MPI_ERR_ACCESS);
    show_failure("before the start", MPI_File_seek(file, -1, MPI_SEEK_CUR), MPI_ERR_ARG);
    MPI_Datatype unsorted;
    MPI_Type_create_indexed_block(2, 1, (int[]){3, 0}, MPI_INT, &unsorted);
    MPI_Type_commit(&unsorted);
    show_failure("unsorted", MPI_File_set_view(file, 0, MPI_INT, unsorted, "native", MPI_INFO_NULL),
                 MPI_ERR_TYPE);
    MPI_Type_free(&unsorted);
    MPI_File_close(&file);
}

static void fatal(void)
{
    open_all("/dev/full", MPI_MODE_WRONLY);
    MPI_File_write(file, "x", rank == 3 ? 1 : 0, MPI_CHAR, &status);
    MPI_File_close(&file);
}

/* The rank that meets the cause does not end the run. */
static void fatal_together(void)
{
    open_all("/dev/full", MPI_MODE_WRONLY);
    if (rank == 3)
        MPI_File_set_errhandler(file, MPI_ERRORS_RETURN);
    MPI_File_write_all(file, "x", rank == 3 ? 1 : 0, MPI_CHAR, &status);
    MPI_File_close(&file);
}

static void deadlock(void)
{
    MPI_Recv(NULL, 0, MPI_CHAR, rank ^ 1, 0, MPI_COMM_WORLD, &status);
}

static int count_threads(void)
{
    int count = 0;
    DIR *tasks = opendir("/proc/self/task");
    if (!tasks)
        abort();
    while (readdir(tasks))
        count++;
    closedir(tasks);
    return count;
}

static void threads(void)
{
    const int before = count_threads();
    MPI_File_open(MPI_COMM_SELF, "/dev/null", MPI_MODE_RDONLY, MPI_INFO_NULL, &file);
    MPI_File_close(&file);
    show("for its own file", count_threads() - before);
    open_all("/dev/null", MPI_MODE_RDONLY);
    show("for a shared file", count_threads() - before);
    MPI_File_close(&file);
}

/* The number behind |label| in the kernel's counts of this thread's I/O. */
static long long io_count(const char *label)
{
    char text[1024] = "";
    FILE *counts = fopen("/proc/thread-self/io", "r");
    if (!counts || fread(text, 1, sizeof(text) - 1, counts) == 0)
        abort();
    fclose(counts);
    return strtoll(strstr(text, label) + strlen(label), NULL, 10);
}

/* The last rank writes one block behind the single bytes of the others, which leave gaps. */
static void pieces(void)
{
    enum { PIECES = 3 << 19, GAPPED = 100 };
    char *bytes = malloc(PIECES);
    memset(bytes, 'a' + rank, PIECES);
    open_all("pieces", CREATE);
    if (rank < 3)
        set_view(rank, MPI_CHAR, every(3, MPI_CHAR), "native");
    else
        MPI_File_set_view(file, 3L * PIECES, MPI_CHAR, MPI_CHAR, "native", MPI_INFO_NULL);
    const long long calls = io_count("syscw:");
    MPI_File_write_all(file, bytes, rank == 1 ? PIECES - GAPPED : PIECES, MPI_CHAR, &status);
    show("few calls", io_count("syscw:") - calls < 2000);
    MPI_File_set_view(file, 0, MPI_CHAR, MPI_CHAR, "native", MPI_INFO_NULL);
    const long long read_bytes = io_count("rchar:");
    if (rank == 1)
        MPI_File_read(file, bytes, PIECES, MPI_CHAR, &status);
    show("reads itself", io_count("rchar:") - read_bytes >= PIECES);
    MPI_File_close(&file);
    free(bytes);
}

/* The last rank is the first of this communicator. */
static void reversed(void)
{
    MPI_Comm comm;
    MPI_Comm_split(MPI_COMM_WORLD, 0, -rank, &comm);
    MPI_File_open(comm, "reversed", CREATE, MPI_INFO_NULL, &file);
    MPI_Comm_free(&comm);
    MPI_File_write_ordered(file, &"0123"[rank], 1, MPI_CHAR, &status);
    MPI_File_close(&file);
    show("has the file", access("reversed", F_OK) == 0);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"matrix", matrix},   {"irregular", irregular}, {"atomic", atomic},
                 {"shared", shared},   {"busy", busy},           {"external", external},
                 {"sizes", sizes},     {"errors", errors},       {"fatal", fatal},
                 {"threads", threads}, {"reversed", reversed},   {"digits", digits},
                 {"pieces", pieces},   {"deadlock", deadlock},   {"together", fatal_together}};
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    for (int i = 1; i < argc; i++)
        for (size_t j = 0; j < sizeof(cases) / sizeof(*cases); j++)
            if (strcmp(argv[i], cases[j].name) == 0)
                cases[j].run();
    return MPI_Finalize();
}
