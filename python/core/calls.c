/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a Python function of each row of calls.def, and puts it into the dict `calls`. */
#include "core.h"

#include "base/each.h"
#include "base/mem.h"
#include "hostfile/hostfile.h"
#include "os/program_files.h"
#include "run/protocol/leader_lock.h"
#include "system/disk.h"
#include "system/memfile.h"
#include "team/image.h"
#include "wire/records.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

/* Has a new task join the group and die. Daemons fail a barrier only for a member that has died. */
static int lose_member(char *group)
{
    int status = 0;
    const pid_t pid = fork();
    if (pid == 0)
        _exit(pvm_joingroup(group) < 0);
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
        continue;
    return pid < 0 ? PvmOutOfRes : status != 0;
}

enum { ARGUMENTS_MAX = 9 };

enum mode {
    LOCAL = 0,
    JOINS = 1,  /* the process must be a task */
    BLOCKS = 2, /* the GIL is released */
    ASKS = JOINS | BLOCKS,
    ANSWERS = 4 /* most negative results are answers, not failures */
};

struct frame {
    int ints[ARGUMENTS_MAX];
    void *pointers[ARGUMENTS_MAX];
    PyObject *owned; /* a list of the objects that the pointers refer to, or NULL */
    Py_buffer views[4];
    int view_count;
    bool is_large;
    int numbers[3];
    union {
        struct timeval times[2];
        int *ints;
        char *text;
        struct {
            const void *bytes;
            size_t length;
        } memory;
        struct pvmhostinfo *hosts;
        struct pvmtaskinfo *tasks;
        struct pvmmboxinfo *mailboxes;
    } out;
};

/* ---- arguments ---- */

/* Takes the reference to |bytes|, which may be NULL, and returns its memory. */
static char *keep_bytes(struct frame *frame, PyObject *bytes)
{
    if (!frame->owned)
        frame->owned = PyList_New(0);
    append(&frame->owned, bytes);
    return frame->owned ? PyBytes_AsString(bytes) : NULL;
}

static char *to_text(struct frame *frame, PyObject *text)
{
    PyObject *bytes;
    return PyUnicode_FSConverter(text, &bytes) ? keep_bytes(frame, bytes) : NULL;
}

static char **to_texts(struct frame *frame, PyObject *list)
{
    const Py_ssize_t count = PyList_Size(list), size = (count + 1) * (Py_ssize_t)sizeof(char *);
    if (count < 0)
        return NULL;
    char **texts = (void *)keep_bytes(frame, PyBytes_FromStringAndSize(NULL, size));
    if (!texts)
        return NULL;
    for (Py_ssize_t i = 0; i < count; i++) {
        char *text = to_text(frame, PyList_GetItem(list, i));
        if (!text)
            return NULL;
        texts[i] = text;
    }
    texts[count] = NULL;
    return texts;
}

static void *to_memory(struct frame *frame, PyObject *buffer, int flags)
{
    Py_buffer *view = &frame->views[frame->view_count];
    if (PyObject_GetBuffer(buffer, view, flags | PyBUF_ANY_CONTIGUOUS) < 0)
        return NULL;
    frame->view_count++;
    frame->is_large |= view->len > LARGE_BYTES;
    return view->buf;
}

static bool frame_open(struct frame *frame, const char *name, const char *kinds, int mode,
                       PyObject *const *args, Py_ssize_t count)
{
    if ((size_t)count != strlen(kinds))
        PyErr_Format(PyExc_TypeError, "%s() takes %zu arguments, not %zd", name, strlen(kinds),
                     count);
    for (Py_ssize_t i = 0; i < count && !PyErr_Occurred(); i++) {
        if (kinds[i] == 'i')
            to_int(args[i], &frame->ints[i]);
        else if (args[i] == Py_None)
            frame->pointers[i] = NULL;
        else if (kinds[i] == 'o')
            frame->pointers[i] = args[i];
        else if (kinds[i] == 's')
            frame->pointers[i] = to_text(frame, args[i]);
        else if (kinds[i] == 'S')
            frame->pointers[i] = to_texts(frame, args[i]);
        else
            frame->pointers[i] = to_memory(frame, args[i], kinds[i] == 'w' ? PyBUF_WRITABLE : 0);
    }
    return !PyErr_Occurred() && (!(mode & JOINS) || ensure_joined() == 0);
}

static void frame_close(struct frame *frame)
{
    while (frame->view_count > 0)
        PyBuffer_Release(&frame->views[--frame->view_count]);
    Py_XDECREF(frame->owned);
}

/* Python may free an array between packing and sending, so nothing is packed in place. */
static int copied(int encoding)
{
    return encoding == PvmDataInPlace ? PvmDataRaw : encoding;
}

/* The stream stays open: tasks that were spawned meanwhile go on writing to it. */
static int catch_output(int descriptor)
{
    if (descriptor < 0)
        return pvm_catchout(NULL);
    FILE *file = fdopen(fcntl(descriptor, F_DUPFD_CLOEXEC, 0), "w");
    if (!file)
        return PvmBadParam;
    setvbuf(file, NULL, _IOLBF, 0);
    return pvm_catchout(file);
}

/* |views| is a list of contiguous memoryviews below 2 GiB, which hold their memory in place. */
static int keep_only(const char *name, PyObject *views)
{
    const size_t count = (size_t)PyList_Size(views);
    struct region *regions = PyMem_Calloc(count, sizeof(*regions));
    int status = regions ? 0 : PvmNoMem;
    for (size_t i = 0; status == 0 && i < count; i++) {
        Py_buffer view;
        if (PyObject_GetBuffer(PyList_GetItem(views, (Py_ssize_t)i), &view, PyBUF_SIMPLE) < 0) {
            status = PvmBadParam;
            break;
        }
        regions[i] = (struct region){view.buf, (uint32_t)view.len, .type = PVM_BYTE};
        PyBuffer_Release(&view);
    }
    PyErr_Clear();
    status = status < 0 ? status : pvmi_team_keep_only(name, regions, count);
    PyMem_Free(regions);
    return status;
}

/* ---- results ---- */

static bool is_failure(int status, int mode)
{
    if (mode & ANSWERS)
        return status == PvmSysErr || status == PvmBadParam || status == PvmNotImpl;
    return status < 0;
}

static PyObject *text_of(const char *text)
{
    return PyUnicode_DecodeFSDefault(text ? text : "");
}

/* The login and port of a line with * are for other computers. The daemon knows that of a hostfile,
 * but gets each of our lines with its defaults. */
static void drop_default_login(struct host_spec *spec)
{
    char own[HOST_NAME_BYTES_MAX + 1] = "";
    gethostname(own, sizeof(own) - 1);
    if (!spec->is_plain || spec->duplicate_allowed)
        return;
    if (str_equal(spec->name, own) || (str_equal(spec->name, "localhost") && !spec->port)) {
        mem_free(spec->login);
        mem_free(spec->port);
        spec->login = spec->port = NULL;
    }
}

/* Appends a row of read_hosts() for each host of |spec|. False after a lack of memory. */
static bool append_hosts(PyObject **list, unsigned number, struct host_spec *spec)
{
    struct strbuf line = {0};
    if (host_spec_settle_slots(spec) < 0)
        return false;
    drop_default_login(spec);
    strbuf_addf(&line, "%s", spec->duplicate_allowed ? "$" : "");
    host_spec_format(spec, &line);
    if (spec->local_count > 0)
        spec->name[strcspn(spec->name, ":")] = '\0';
    const bool is_whole = !line.failed;
    for (uint32_t i = 0; *list && i < MAX_OF(spec->local_count, 1u); i++)
        append(list, Py_BuildValue("INNNs", number, text_of(spec->name), text_of(line.text),
                                   text_of(spec->python), ""));
    strbuf_fini(&line);
    return is_whole;
}

/* For each host that the hostfile |text| adds: the number of its line, its name, its string for
 * pvm_addhosts(), its python=, and "". For a wrong line: its number, "", its text, "", and why. */
static PyObject *read_hosts(const char *text)
{
    char directory[PATH_MAX];
    struct strbuf anchored = {0};
    host_lines_anchor(text, getcwd(directory, sizeof(directory)), &anchored);
    struct hostfile_cursor cursor = {.rest = strbuf_text(&anchored)};
    PyObject *list = PyList_New(0);
    int found = anchored.failed ? -1 : 0;
    while (list && found >= 0 && (found = hostfile_next(&cursor)) > 0) {
        if (*cursor.error)
            append(&list, Py_BuildValue("IsNsN", cursor.number, "",
                                        PyUnicode_DecodeFSDefaultAndSize(cursor.text,
                                                                         (Py_ssize_t)cursor.length),
                                        "", text_of(cursor.error)));
        ARRAY_EACH(spec, cursor.line.specs, cursor.line.count) {
            if (hostfile_starts(spec) && !spec->is_here &&
                !append_hosts(&list, cursor.number, spec))
                found = -1;
        }
    }
    hostfile_cursor_fini(&cursor);
    strbuf_fini(&anchored);
    if (found >= 0)
        return list;
    Py_XDECREF(list);
    return PyErr_NoMemory();
}

/* The variables of a worker, by the rules of src/common/base/environment.h. */
static PyObject *merge_environment(const char *const *brought, int is_same_computer)
{
    const long length = pvmi_merge_environment(NULL, 0, brought, is_same_computer);
    char *merged = length < 0 ? NULL : PyMem_Malloc((size_t)length + 1);
    const bool is_made = merged && pvmi_merge_environment(merged, (size_t)length, brought,
                                                          is_same_computer) == length;
    PyObject *list = is_made ? list_of(merged, length) : PyErr_NoMemory();
    PyMem_Free(merged);
    return list;
}

static double seconds_of(struct timeval time)
{
    return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

#define DEFINE_LIST(name, type, ...)                                                               \
    static PyObject *name(const type *item, int count)                                             \
    {                                                                                              \
        PyObject *list = PyList_New(0);                                                            \
        for (; list && count > 0; count--, item++)                                                 \
            append(&list, Py_BuildValue(__VA_ARGS__));                                             \
        return list;                                                                               \
    }
DEFINE_LIST(int_list, int, "i", *item)
DEFINE_LIST(host_list, struct pvmhostinfo, "iNNii", item->hi_tid, text_of(item->hi_name),
            text_of(item->hi_arch), item->hi_speed, item->hi_dsig)
DEFINE_LIST(task_list, struct pvmtaskinfo, "iiiiNi", item->ti_tid, item->ti_ptid, item->ti_host,
            item->ti_flag, text_of(item->ti_a_out), item->ti_pid)
DEFINE_LIST(mailbox_list, struct pvmmboxinfo, "NNNN", text_of(item->mi_name),
            int_list(item->mi_indices, item->mi_nentries),
            int_list(item->mi_owners, item->mi_nentries),
            int_list(item->mi_flags, item->mi_nentries))

/* ---- Python functions that the library calls ---- */

/* Calls *|function|, with or without the GIL held. An exception cannot pass the library, so it is
 * printed and becomes PvmBadParam; Ctrl-C is delivered again. */
static int call_back(PyObject *const *function, const char *format, ...)
{
    if (!Py_IsInitialized())
        return 0;
    const PyGILState_STATE state = PyGILState_Ensure();
    PyObject *callable = Py_NewRef(*function ? *function : Py_None), *type, *pending, *traceback;
    int value = 0;
    va_list list;
    PyErr_Fetch(&type, &pending, &traceback);
    va_start(list, format);
    PyObject *args = Py_VaBuildValue(format, list);
    va_end(list);
    PyObject *result = args ? PyObject_CallObject(callable, args) : NULL;
    if (!result || (result != Py_None && to_int(result, &value) < 0)) {
        value = PvmBadParam;
        if (PyErr_ExceptionMatches(PyExc_KeyboardInterrupt))
            PyErr_SetInterrupt();
        else
            PyErr_WriteUnraisable(callable);
    }
    Py_XDECREF(result);
    Py_XDECREF(args);
    Py_DECREF(callable);
    PyErr_Restore(type, pending, traceback);
    PyGILState_Release(state);
    return value;
}

static PyObject *matcher;

static bool is_reserved(int context)
{
    return context >= RESERVED_CONTEXT_FIRST && context <= RESERVED_CONTEXT_LAST;
}

/* The package's own receives and messages, such as the output of tasks, follow the usual rule. */
static int match_message(int mid, int tid, int tag)
{
    struct pvmminfo info;
    const int context = pvm_getcontext();
    if (pvm_getminfo(mid, &info) == PvmOk && (is_reserved(context) || is_reserved(info.ctx)))
        return info.ctx == context && (tid == -1 || tid == info.src) &&
               (tag == -1 || tag == info.tag);
    return call_back(&matcher, "iii", mid, tid, tag);
}

static PyObject *swap_matcher(PyObject *function)
{
    PyObject *previous = matcher ? matcher : Py_NewRef(Py_None);
    matcher = Py_XNewRef(function);
    pvm_recvf(function ? match_message : NULL);
    return previous;
}

/* A message handler gets no argument of its own, so each needs its own C function. The numbers
 * are octal. */
#define EIGHT(X, n) X(n##0) X(n##1) X(n##2) X(n##3) X(n##4) X(n##5) X(n##6) X(n##7)
#define HANDLER_NUMBERS(X) EIGHT(X, 00) EIGHT(X, 01) EIGHT(X, 02) EIGHT(X, 03)

static struct handler {
    PyObject *function;
    int id;
} handlers[32];

#define DEFINE_HANDLER(n)                                                                          \
    static int handle_##n(int mid)                                                                 \
    {                                                                                              \
        return call_back(&handlers[n].function, "(i)", mid);                                       \
    }
HANDLER_NUMBERS(DEFINE_HANDLER)

static void forget_handler(int id)
{
    for (size_t i = 0; i < ARRAY_LEN(handlers); i++)
        if (handlers[i].id == id)
            Py_CLEAR(handlers[i].function);
}

static int add_handler(int source, int tag, int context, PyObject *function)
{
#define HANDLER_NAME(n) handle_##n,
    static int (*const entries[])(int) = {HANDLER_NUMBERS(HANDLER_NAME)};
    for (size_t i = 0; i < ARRAY_LEN(handlers); i++) {
        if (handlers[i].function)
            continue;
        const int id = pvm_addmhf(source, tag, context, entries[i]);
        forget_handler(id); /* pvm_exit() may have removed an earlier handler with this id */
        if (id >= 0)
            handlers[i] = (struct handler){Py_XNewRef(function), id};
        return id;
    }
    return PvmOutOfRes;
}

static int delete_handler(int id)
{
    const int status = pvm_delmhf(id);
    forget_handler(id);
    return status;
}

typedef void operator_f(int *type, void *x, void *y, int *count, int *info);

static _Thread_local struct {
    PyObject *function;
    Py_ssize_t item_bytes, length_bytes;
} reduction;

static PyObject *operand(void *memory)
{
    return PyMemoryView_FromMemory(memory, reduction.length_bytes, PyBUF_WRITE);
}

static void apply_operator(int *type, void *x, void *y, int *count, int *info)
{
    reduction.length_bytes = *count * reduction.item_bytes;
    *info = call_back(&reduction.function, "O&O&", operand, x, operand, y);
}

static operator_f *operator_of(int index, PyObject *function, int item_bytes)
{
    static operator_f *const built_in[] = {PvmMax, PvmMin, PvmSum, PvmProduct};
    reduction.function = function;
    reduction.item_bytes = item_bytes;
    return (size_t)index < ARRAY_LEN(built_in) && !function ? built_in[index] : apply_operator;
}

/* ---- the table ---- */

#define I(n) frame.ints[n]
#define P(n) frame.pointers[n]
#define N(n) frame.numbers[n]
#define OUT frame.out
#define STATUS PyLong_FromLong(status)
#define SYSTEM_STATUS (status < 0 ? PyErr_SetFromErrno(PyExc_OSError) : STATUS)
#define THREE_NUMBERS Py_BuildValue("iii", N(0), N(1), N(2))

#define CALL(name, kinds, mode, call, value)                                                       \
    static PyObject *call_##name(PyObject *self, PyObject *const *args, Py_ssize_t count)          \
    {                                                                                              \
        struct frame frame = {0};                                                                  \
        PyObject *result = NULL;                                                                   \
        int status;                                                                                \
        if (frame_open(&frame, #name, kinds, mode, args, count)) {                                 \
            WITHOUT_GIL_IF(((mode) & BLOCKS) != 0 || frame.is_large, status = (call));             \
            result = is_failure(status, mode) ? fail(#name, status) : (value);                     \
        }                                                                                          \
        frame_close(&frame);                                                                       \
        return result;                                                                             \
    }
#include "calls.def"
#undef CALL

int calls_init(PyObject *module)
{
    static PyMethodDef methods[] = {
#define CALL(name, ...) {#name, METHOD(call_##name), METH_FASTCALL, "See pvm_" #name "(3)."},
#include "calls.def"
    };
    PyObject *calls = PyDict_New();
    int status = PyModule_AddObjectRef(module, "calls", calls);
    for (size_t i = 0; status == 0 && i < ARRAY_LEN(methods); i++) {
        PyObject *function = PyCFunction_NewEx(&methods[i], NULL, NULL);
        status = function ? PyDict_SetItemString(calls, methods[i].ml_name, function) : -1;
        Py_XDECREF(function);
    }
    Py_XDECREF(calls);
    return status;
}
