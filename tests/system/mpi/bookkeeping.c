/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the part of the library that its argument names, in one rank. */
#include "expect.h"

#include <mpi.h>
#include <string.h>
#include <unistd.h>

static char calls[64]; /* a letter for each callback that has run */
static int callback_result = MPI_SUCCESS;

static int has_called(const char *expected)
{
    const int is_equal = strcmp(calls, expected) == 0;
    memset(calls, 0, sizeof(calls));
    return is_equal;
}

static int class_of(int code)
{
    int class;
    MPI_Error_class(code, &class);
    return class;
}

static int copy_next(MPI_Comm comm, int key, void *state, void *in, void *out, int *flag)
{
    EXPECT(comm == MPI_COMM_SELF && state == calls);
    *(char **)out = (char *)in + 1;
    *flag = 1;
    return callback_result;
}

static int note_deletion(MPI_Comm comm, int key, void *value, void *state)
{
    calls[strlen(calls)] = *(char *)value;
    return callback_result;
}

static int note_type_deletion(MPI_Datatype type, int key, void *value, void *state)
{
    return note_deletion(MPI_COMM_NULL, key, value, state);
}

static char value_of(MPI_Comm comm, int key)
{
    char *value;
    int flag;
    EXPECT(MPI_Comm_get_attr(comm, key, &value, &flag) == MPI_SUCCESS);
    return flag ? *value : '-';
}

static void check_attributes(void)
{
    int own, shared, dropped;
    MPI_Comm copy;
    MPI_Comm_create_keyval(copy_next, note_deletion, &own, calls);
    MPI_Comm_create_keyval(MPI_COMM_DUP_FN, note_deletion, &shared, NULL);
    MPI_Comm_create_keyval(MPI_COMM_NULL_COPY_FN, MPI_COMM_NULL_DELETE_FN, &dropped, NULL);
    MPI_Comm_set_attr(MPI_COMM_SELF, own, "x");
    MPI_Comm_set_attr(MPI_COMM_SELF, own, "ab");
    EXPECT(has_called("x"));
    MPI_Comm_set_attr(MPI_COMM_SELF, shared, "s");
    MPI_Comm_set_attr(MPI_COMM_SELF, dropped, "d");
    MPI_Comm_dup(MPI_COMM_SELF, &copy);
    EXPECT(value_of(copy, own) == 'b' && value_of(copy, shared) == 's');
    EXPECT(value_of(copy, dropped) == '-' && value_of(MPI_COMM_SELF, dropped) == 'd');

    callback_result = MPI_ERR_OTHER;
    MPI_Comm failed;
    EXPECT(MPI_Comm_dup(MPI_COMM_SELF, &failed) != MPI_SUCCESS);
    EXPECT(MPI_Comm_delete_attr(copy, own) != MPI_SUCCESS);
    EXPECT(value_of(copy, own) == 'b' && has_called("b"));
    callback_result = MPI_SUCCESS;

    /* A freed key still serves its attributes. */
    int again = own;
    MPI_Comm_free_keyval(&own);
    EXPECT(MPI_Comm_free_keyval(&again) == MPI_SUCCESS);
    EXPECT(own == MPI_KEYVAL_INVALID);
    MPI_Comm_free(&copy);
    EXPECT(has_called("sb"));

    int *bound, flag;
    MPI_Comm_get_attr(MPI_COMM_WORLD, MPI_TAG_UB, &bound, &flag);
    EXPECT(flag && *bound >= 32767);
    EXPECT(MPI_Comm_set_attr(MPI_COMM_WORLD, MPI_TAG_UB, bound) == MPI_ERR_KEYVAL);
    EXPECT(MPI_Type_set_attr(MPI_INT, shared, "t") == MPI_ERR_KEYVAL);

    int of_types;
    MPI_Datatype type;
    MPI_Type_create_keyval(MPI_TYPE_DUP_FN, note_type_deletion, &of_types, NULL);
    MPI_Type_set_attr(MPI_INT, of_types, "t");
    MPI_Type_dup(MPI_INT, &type);
    MPI_Type_free(&type);
    EXPECT(has_called("t"));
    MPI_Type_delete_attr(MPI_INT, of_types);
    EXPECT(has_called("t"));

    MPI_Finalize();
    EXPECT(has_called("sa"));
    exit(0);
}

static void check_info(void)
{
    MPI_Info info, copy;
    char text[MPI_MAX_INFO_VAL + 1] = "";
    int count, flag;
    MPI_Info_create(&info);
    for (int i = 0; i < 100; i++) {
        snprintf(text, sizeof(text), "key%d", i);
        MPI_Info_set(info, text, "old");
    }
    MPI_Info_set(info, "key1", "a new value");
    MPI_Info_delete(info, "key0");
    MPI_Info_dup(info, &copy);
    MPI_Info_free(&info);
    MPI_Info_get_nkeys(copy, &count);
    MPI_Info_get_nthkey(copy, 0, text);
    EXPECT(info == MPI_INFO_NULL && count == 99 && strcmp(text, "key1") == 0);
    MPI_Info_get_valuelen(copy, "key1", &count, &flag);
    MPI_Info_get(copy, "key1", 5, text, &flag);
    EXPECT(flag && count == 11 && strcmp(text, "a new") == 0);
    MPI_Info_get(copy, "key0", 5, text, &flag);
    EXPECT(!flag && MPI_Info_delete(copy, "key0") == MPI_ERR_INFO_NOKEY);
    memset(text, 'x', MPI_MAX_INFO_VAL);
    EXPECT(MPI_Info_set(copy, text, "value") == MPI_ERR_INFO_KEY);
    EXPECT(MPI_Info_set(copy, "key", text) == MPI_ERR_INFO_VALUE);
    EXPECT(MPI_Info_set(MPI_INFO_NULL, "key", "value") == MPI_ERR_INFO);
    MPI_Info_free(&copy);
}

static MPI_Comm blamed;
static int raised;

static void note_error(MPI_Comm *comm, int *code, ...)
{
    blamed = *comm;
    raised = *code;
}

static void note_file_error(MPI_File *file, int *code, ...)
{
    EXPECT(*file == MPI_FILE_NULL);
    raised = *code;
}

static void check_handlers(void)
{
    MPI_Errhandler handler;
    MPI_Comm copy;
    MPI_Comm_create_errhandler(note_error, &handler);
    MPI_Comm_set_errhandler(MPI_COMM_WORLD, handler);
    EXPECT(MPI_File_set_errhandler(MPI_FILE_NULL, handler) == MPI_ERR_ARG);
    MPI_Errhandler_free(&handler);
    MPI_Comm_dup(MPI_COMM_WORLD, &copy);
    EXPECT(MPI_Send(calls, 1, MPI_DATATYPE_NULL, 0, 0, copy) == MPI_ERR_TYPE);
    EXPECT(blamed == copy && raised == MPI_ERR_TYPE);
    EXPECT(MPI_Barrier(MPI_COMM_NULL) == MPI_ERR_COMM && blamed == MPI_COMM_WORLD);
    EXPECT(MPI_Comm_rank(copy, NULL) == MPI_ERR_ARG);

    /* The error of a request goes to the handler of its communicator. */
    MPI_Request request;
    blamed = MPI_COMM_NULL;
    MPI_Irecv(calls, 1, MPI_CHAR, 0, 0, copy, &request);
    MPI_Send("long", 4, MPI_CHAR, 0, 0, copy);
    EXPECT(MPI_Wait(&request, MPI_STATUS_IGNORE) == MPI_ERR_TRUNCATE && blamed == copy);

    MPI_Comm joined;
    EXPECT(MPI_Comm_connect("port", MPI_INFO_NULL, 0, copy, &joined) == MPI_ERR_PORT);
    EXPECT(raised == MPI_ERR_PORT && blamed == copy);

    MPI_File file;
    MPI_File_create_errhandler(note_file_error, &handler);
    MPI_File_set_errhandler(MPI_FILE_NULL, handler);
    MPI_File_open(copy, "missing", MPI_MODE_RDONLY, MPI_INFO_NULL, &file);
    EXPECT(raised == MPI_ERR_NO_SUCH_FILE && file == MPI_FILE_NULL);

    int class, code, length, flag, *last;
    char text[MPI_MAX_ERROR_STRING];
    MPI_Add_error_class(&class);
    MPI_Add_error_code(class, &code);
    MPI_Add_error_string(code, "our own");
    MPI_Error_string(code, text, &length);
    EXPECT(class_of(code) == class && length == 7 && strcmp(text, "our own") == 0);
    MPI_Comm_get_attr(MPI_COMM_WORLD, MPI_LASTUSEDCODE, &last, &flag);
    EXPECT(*last == class && class > MPI_ERR_LASTCODE);
    EXPECT(MPI_Comm_call_errhandler(copy, code) == MPI_SUCCESS && raised == code);
    EXPECT(MPI_Add_error_string(MPI_ERR_ARG, "other") == MPI_ERR_ARG);
    EXPECT(MPI_Error_class(code + 1, &class) == MPI_ERR_ARG);
}

/* There are more requests than an entry point translates on its stack. */
static void check_handles(void)
{
    enum { COUNT = 300 };
    MPI_Request requests[COUNT];
    MPI_Fint numbers[COUNT];
    int received[COUNT];
    for (int i = 0; i < COUNT; i++) {
        MPI_Irecv(&received[i], 1, MPI_INT, 0, i, MPI_COMM_SELF, &requests[i]);
        numbers[i] = MPI_Request_c2f(requests[i]);
    }
    for (int i = 0; i < COUNT; i++) {
        EXPECT(MPI_Request_f2c(numbers[i]) == requests[i]);
        MPI_Send(&i, 1, MPI_INT, 0, i, MPI_COMM_SELF);
    }
    MPI_Waitall(COUNT, requests, MPI_STATUSES_IGNORE);
    for (int i = 0; i < COUNT; i++)
        EXPECT(received[i] == i && requests[i] == MPI_REQUEST_NULL);
    MPI_Request stale = MPI_Request_f2c(numbers[0]);
    EXPECT(MPI_Wait(&stale, MPI_STATUS_IGNORE) == MPI_ERR_REQUEST);
    EXPECT(MPI_Type_f2c(MPI_Type_c2f(MPI_DOUBLE)) == MPI_DOUBLE);
    EXPECT(MPI_Comm_f2c(MPI_Comm_c2f(MPI_COMM_NULL)) == MPI_COMM_NULL);
}

static void check_environment(void)
{
    char text[MPI_MAX_LIBRARY_VERSION_STRING], *memory;
    int length;
    MPI_Get_library_version(text, &length);
    EXPECT(strncmp(text, "PVM ", 4) == 0 && length == (int)strlen(text));
    MPI_Comm parent;
    MPI_Comm_get_parent(&parent);
    EXPECT(parent == MPI_COMM_NULL);
    EXPECT(MPI_Alloc_mem(PTRDIFF_MAX, MPI_INFO_NULL, &memory) == MPI_ERR_NO_MEM);
    EXPECT(MPI_Alloc_mem(MPI_MAX_PROCESSOR_NAME, MPI_INFO_NULL, &memory) == MPI_SUCCESS);
    MPI_Get_processor_name(memory, &length);
    EXPECT(length > 0 && length == (int)strlen(memory));
    MPI_Free_mem(memory);
    const double start = MPI_Wtime();
    while (MPI_Wtime() == start)
        continue;
    EXPECT(MPI_Wtime() > start && MPI_Wtick() > 0);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*check)(void);
    } parts[] = {{"attributes", check_attributes},
                 {"info", check_info},
                 {"handlers", check_handlers},
                 {"handles", check_handles},
                 {"environment", check_environment}};
    MPI_Init(&argc, &argv);
    MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_RETURN);
    MPI_Comm_set_errhandler(MPI_COMM_SELF, MPI_ERRORS_RETURN);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        if (strcmp(argv[1], parts[i].name) == 0) {
            parts[i].check();
            return MPI_Finalize();
        }
    }
    return 2;
}
