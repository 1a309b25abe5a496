/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides which events are traced, and buffers and sends their records. */
#include "libpvm/trace/trace.h"

#include "base/each.h"
#include "base/str.h"
#include "libpvm/common/lock.h"
#include "libpvm/common/state.h"
#include "libpvm/common/want.h"
#include "settings/settings.h"
#include "system/clock.h"
#include "wire/trace_window.h"

#include "pvm3.h"
#include "pvmtev.h"
#include "libpvm/common/data.h"

#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

_Static_assert(TRACE_EVENTS == TEV_MAX + 1 && TRACE_FIELDS == TEV_DID_MAX + 1 &&
                   TRACE_user_defined == TEV_USER_DEFINED && TRACE_FIELD_WID == TEV_DID_WID,
               "the numbers of pvmtev.h");

enum { KNOWN_ENTRY = 1, KNOWN_EXIT = 2, KNOWN_INSTANT = 4 }; /* in pvmtevinfo[].desc_status */

_Atomic unsigned char pvmi_untraced[TRACE_EVENTS]; /* all 0 until the task has enrolled */

static struct wr buffered;        /* buffered records, after a buffer mark */
static struct wire_sink told; /* the sink that has received the event descriptions */

/* wire/trace_window.h */
static struct {
    struct wire_sink sink; /* tid 0 = closed */
    Pvmtmask mask;
    int64_t left_bytes;
    int64_t expiry_us;
    int64_t flushed_us;
    int records;
    int late_records;
    void (*observer)(bool is_open);
} window;

int64_t trace_now_us(void)
{
    return clock_read_ns(CLOCK_REALTIME) / NS_PER_US;
}

static const struct wire_sink *sink(void)
{
    return window.sink.tid ? &window.sink : &client_identity(task_client())->trace;
}

static int option(int what)
{
    int value = 0;
    client_getopt(task_client(), what, &value);
    return value;
}

/* ---- which events ---- */

/* These calls do not enrol, so they are not traced before enrolment. */
static bool never_enrols(int event)
{
    return (event >= TRACE_pkbyte && event <= TRACE_pkstr) ||
           (event >= TRACE_upkbyte && event <= TRACE_upkstr);
}

static bool is_on(int event)
{
    const int to = sink()->tid;
    const char *mask = window.sink.tid ? window.mask : pvmtrc.tmask;
    return to > 0 && to != task_tid() && TEV_MASK_CHECK(mask, event);
}

/* Closes the window and discards its unsent records, which may include descriptions. */
static void window_drop(void)
{
    wr_fini(&buffered);
    window.sink.tid = told.tid = 0;
}

void trace_refresh(void)
{
    if (window.sink.tid && (task_tid() == 0 || client_identity(task_client())->trace.tid > 0))
        window_drop();
    for (int event = 0; event < TRACE_EVENTS; event++) {
        const bool is_off = task_tid() != 0 ? !is_on(event) : never_enrols(event);
        atomic_store_explicit(&pvmi_untraced[event], is_off, memory_order_relaxed);
    }
    if (window.observer)
        window.observer(window.sink.tid != 0);
}

static void mask_take(char *mask, const char *text)
{
    if (text && strlen(text) == TEV_MASK_LENGTH - 1)
        str_copy(mask, TEV_MASK_LENGTH, text);
}

enum { ABSENT = INT32_MIN };

/* The value of an environment variable, or ABSENT. */
static int number_of(enum setting variable)
{
    int64_t value;
    const char *text = settings_text(variable);
    return text && str_to_i64(text, &value) == 0 ? (int)value : ABSENT;
}

/* Applies trace settings to this task and its children. Ignores invalid values. */
static void adopt(struct client *client, const char *mask, int buffer, int options)
{
    mask_take(pvmtrc.tmask, mask);
    mask_take(pvmctrc.tmask, mask);
    if (buffer != ABSENT) {
        client_setopt(client, PvmSelfTraceBuffer, buffer, NULL);
        client_setopt(client, PvmTraceBuffer, buffer, NULL);
    }
    client_setopt(client, PvmSelfTraceOptions, options, NULL);
    client_setopt(client, PvmTraceOptions, options, NULL);
}

/* A task inherits its parent's settings. One without a sink takes those of the registered
 * tracer. */
void trace_inherit(struct client *client)
{
    const struct client_identity *identity = client_identity(client);
    const struct client_tracer *tracer = &identity->tracer;
    window_drop(); /* records may be left from before a fork or a lost daemon */
    adopt(client, settings_text(SETTING_PVMTMASK), number_of(SETTING_PVMTRCBUF),
          number_of(SETTING_PVMTRCOPT));
    if (identity->trace.tid == 0 && tracer->tid > 0) {
        struct wire_sink sinks[2] = {
            {tracer->tid, (uint32_t)tracer->output_context, tracer->output_tag},
            {tracer->tid, (uint32_t)tracer->trace_context, tracer->trace_tag},
        };
        if (identity->output.tid != 0)
            sinks[0] = identity->output;
        client_redirect(client, sinks);
    }
    if (identity->trace.tid > 0 && identity->trace.tid == tracer->tid)
        adopt(client, tracer->mask, tracer->buffer, tracer->options);
}

/* ---- sending ---- */

/* Empties the buffer before flushing, because message handlers may add records. Ignores errors. */
static void send_buffered(void)
{
    const int status = client_trace(task_client(), sink(), &buffered);
    wr_fini(&buffered);
    if (status == 0)
        task_calls.flush();
}

static void flush_buffered(void)
{
    if (buffered.length == 0)
        return;
    wr_u32(&buffered, (uint32_t)(TRACE_MARK_BUFFER - 1));
    send_buffered();
}

/* A new sink needs the event descriptions again. */
static void connect_sink(void)
{
    const struct wire_sink *now = sink();
    if (told.tid == now->tid && told.context == now->context && told.tag == now->tag)
        return;
    told = *now;
    for (int event = 0; event < TRACE_EVENTS; event++)
        pvmtevinfo[event].desc_status = 0;
}

static int known_bit(uint32_t event)
{
    if (event & TRACE_EXIT)
        return KNOWN_EXIT;
    return event & TRACE_ENTRY ? KNOWN_ENTRY : KNOWN_INSTANT;
}

static void write_record(struct wr *wr, uint32_t event, int64_t time_us,
                         const struct trace_field *fields)
{
    int *known = &pvmtevinfo[event & TRACE_EVENT_BITS].desc_status;
    const int bit = known_bit(event);
    const struct trace_record record = {.event = event,
                                        .is_known = *known & bit,
                                        .time_us = time_us,
                                        .tid = (uint32_t)task_tid(),
                                        .fields = fields};
    trace_write(wr, &record);
    *known |= bit;
}

/* Sends or buffers one record. */
static void emit(uint32_t event, int64_t time_us, const struct trace_field *fields)
{
    const int buffer = option(PvmSelfTraceBuffer);
    connect_sink();
    if (buffer <= 0)
        flush_buffered(); /* buffering was just turned off */
    else if (buffered.length == 0)
        wr_u32(&buffered, (uint32_t)TRACE_MARK_BUFFER);
    write_record(&buffered, event, time_us, fields);
    if (buffer <= 0)
        send_buffered();
    else if (buffered.length >= (size_t)buffer || buffered.bad)
        flush_buffered();
}

/* ---- windows ---- */

void trace_window_request(struct client *client, int source)
{
    int numbers[3];
    Pvmtmask mask;
    if (client_unpack(client, CLIENT_INT, numbers, 3, 1) < 0 || numbers[0] != WINDOW_MAGIC ||
        client_unpack_text_bound(client, mask, sizeof(mask)) < 0 ||
        client_identity(client)->trace.tid > 0)
        return;
    if (window.sink.tid != source)
        window_drop();
    window.sink = (struct wire_sink){.tid = source, .tag = numbers[1]};
    mask_take(window.mask, mask);
    window.left_bytes = numbers[2];
    window.expiry_us = trace_now_us() + WINDOW_LIFE_US;
    window.records = window.late_records = 0;
    want_flags.is_asked = true; /* want_answer() sends the records of a blocked task */
    trace_refresh();
}

void trace_window_send(struct client *client)
{
    if (!window.sink.tid || buffered.length == 0)
        return;
    wr_u32(&buffered, (uint32_t)(TRACE_MARK_BUFFER - 1));
    client_trace(client, &window.sink, &buffered);
    wr_fini(&buffered);
}

/* Finds the sequence numbers of the messages that a record describes. Returns their count. */
static int find_sequences(uint32_t event, const struct trace_field *fields, int *sequences)
{
    struct client *client = task_client();
    const int unsent = !(event & TRACE_EXIT);
    const bool is_precv = (event & TRACE_EVENT_BITS) == TRACE_precv;
    int count = 0;
    if (is_precv && unsent)
        client_received_sequence(client, 0, 0);
    for (const struct trace_field *field = fields; field->type != TRACE_NULL && !count; field++) {
        const int *tids = field->id == TRACE_FIELD_MDL ? field->data : NULL;
        for (; tids && count < MIN_OF(field->number, WINDOW_RECEIVERS_MAX); count++)
            sequences[count] = (int)(client_sent_sequence(client, tids[count]) + unsent);
        if (field->id == TRACE_FIELD_DST)
            sequences[count++] = (int)(client_sent_sequence(client, field->number) + unsent);
        if (field->id == TRACE_FIELD_SRC)
            sequences[count++] = (int)client_received_sequence(
                client, field->number, is_precv ? 0 : client_getrbuf(client));
    }
    return count;
}

static void window_write(uint32_t event, int64_t time_us, const struct trace_field *fields)
{
    struct trace_field all[WINDOW_FIELDS_MAX + 1] = {{0}};
    int sequences[WINDOW_RECEIVERS_MAX];
    size_t count = 0;
    const size_t before = buffered.length;
    for (; fields[count].type != TRACE_NULL && count + 1 < WINDOW_FIELDS_MAX; count++)
        all[count] = fields[count];
    if ((event & TRACE_EVENT_BITS) != TRACE_user_defined)
        all[count] = (struct trace_field){TRACE_FIELD_WID, TRACE_INT | TRACE_ARRAY,
                                          find_sequences(event, fields, sequences), sequences};
    connect_sink();
    if (before == 0)
        wr_u32(&buffered, (uint32_t)TRACE_MARK_BUFFER);
    write_record(&buffered, event, time_us, all);
    window.left_bytes -= (int64_t)(buffered.length - before);
}

/* A quiet task sends each record at once, and a busy one buffers them. */
static void window_emit(uint32_t event, int64_t time_us, const struct trace_field *fields)
{
    enum { BUFFER_BYTES = 32768, BUFFER_US = 50000 };
    window_write(event, time_us, fields);
    if (time_us > window.expiry_us)
        window.late_records++;
    if (window.left_bytes <= 0 || window.late_records >= WINDOW_FEW_RECORDS) {
        window_write(TRACE_settmask | TRACE_ENTRY, time_us, (struct trace_field[]){{0}});
        trace_window_send(task_client());
        window_drop();
        trace_refresh();
        task_calls.flush();
    } else if (++window.records <= WINDOW_FEW_RECORDS || buffered.length >= BUFFER_BYTES ||
               time_us - window.flushed_us >= BUFFER_US) {
        window.flushed_us = time_us;
        flush_buffered();
    }
}

void trace_window_observe(void (*observer)(bool is_open))
{
    window.observer = observer;
}

void trace_window_record(uint32_t step, int64_t time_us, const struct trace_field *fields)
{
    if (window.sink.tid && task_tid() != 0 && !lock_is_nested())
        window_emit(TRACE_user_defined | step, time_us, fields);
}

/* ---- times and counts instead of records ---- */

static void count(enum trace_event event, int64_t took_us)
{
    struct Pvmtevinfo *info = &pvmtevinfo[event];
    const int64_t total_us = (int64_t)info->total.tv_sec * 1000000 + info->total.tv_usec + took_us;
    info->count++;
    info->total = (struct timeval){.tv_sec = (time_t)(total_us / 1000000),
                                   .tv_usec = (suseconds_t)(total_us % 1000000)};
}

/* How often each call was entered and left, and with PvmTraceTime how long they took. */
static void emit_counts(void)
{
    const char *names[TRACE_EVENTS];
    int counts[TRACE_EVENTS], seconds[TRACE_EVENTS], microseconds[TRACE_EVENTS], calls = 0;
    const bool has_times = option(PvmSelfTraceOptions) == PvmTraceTime;
    ARRAY_EACH(info, pvmtevinfo, TRACE_EVENTS) {
        if (info->count == 0)
            continue;
        names[calls] = info->name;
        counts[calls] = info->count;
        seconds[calls] = (int)info->total.tv_sec;
        microseconds[calls++] = (int)info->total.tv_usec;
        info->count = 0;
        info->total = (struct timeval){0};
    }
    const struct trace_field times[] = {
        {TRACE_FIELD_VCT, TRACE_INT, calls, NULL},
        {TRACE_FIELD_VID, TRACE_STRING | TRACE_ARRAY, calls, names},
        {TRACE_FIELD_TGS, TRACE_INT | TRACE_ARRAY, calls, seconds},
        {TRACE_FIELD_TGU, TRACE_INT | TRACE_ARRAY, calls, microseconds},
        {TRACE_FIELD_PRF, TRACE_INT | TRACE_ARRAY, calls, counts},
        {0},
    };
    const struct trace_field profile[] = {times[0], times[1], times[4], {0}};
    if (calls == 0)
        return;
    connect_sink();
    write_record(&buffered, has_times ? TRACE_timing : TRACE_profiling, trace_now_us(),
                 has_times ? times : profile);
    send_buffered();
}

void trace_flush(void)
{
    if (task_tid() == 0 || sink()->tid <= 0)
        return;
    flush_buffered();
    emit_counts();
}

/* A program may end without pvm_exit(). */
__attribute__((destructor)) static void flush_at_exit(void)
{
    lock_enter();
    if (!lock_is_nested())
        trace_flush();
    lock_leave();
}

/* ---- calls ---- */

static bool is_full(void)
{
    const int options = option(PvmSelfTraceOptions);
    return options != PvmTraceTime && options != PvmTraceCount;
}

static void emit_step(const struct trace_call *call, uint32_t step, int64_t time_us,
                      const struct trace_field *fields)
{
    if (window.sink.tid)
        window_emit(call->event | step, time_us, fields);
    else if (is_full())
        emit(call->event | step, time_us, fields);
    else
        count(call->event, step == TRACE_EXIT ? time_us - call->entry_us : 0);
}

/* A signal handler that has interrupted a call must not touch the buffer. */
static bool may_emit(const struct trace_call *call)
{
    return !lock_is_nested() && task_tid() != 0 && is_on(call->event);
}

void pvmi_trace_enter(struct trace_call *call, enum trace_event event,
                      const struct trace_field *entry)
{
    *call = (struct trace_call){
        .event = event, .entry = entry, .entry_us = trace_now_us(), .is_inner = !pvmtoplvl};
    if (call->is_inner)
        return;
    lock_enter();
    if (!lock_is_nested() && task_tid() == 0)
        trace_refresh();
    call->is_told = may_emit(call);
    if (call->is_told)
        emit_step(call, TRACE_ENTRY, call->entry_us, entry);
    lock_leave();
}

void pvmi_trace_leave(struct trace_call *call, const struct trace_field *exit)
{
    if (call->is_inner)
        return;
    lock_enter();
    if (may_emit(call)) {
        if (!call->is_told)
            emit_step(call, TRACE_ENTRY, call->entry_us, call->entry);
        if (exit && is_on(call->event)) /* the entry may have closed a window */
            emit_step(call, TRACE_EXIT, trace_now_us(), exit);
    }
    lock_leave();
}

/* Finds the pattern of the handler that matches |info|. */
static void find_handler(const struct client_minfo *info, int *source, int *tag, int *context)
{
    int status = 0;
    for (int handler = 0; status >= 0; handler++) {
        status = client_handler_fields(task_client(), handler, source, tag, context);
        if (status > 0 && (*source == -1 || *source == info->source) &&
            (*tag == -1 || *tag == info->tag) && (*context == -1 || *context == info->context))
            return;
    }
    *source = *tag = *context = -1;
}

void trace_handler(int mid)
{
    const struct trace_call call = {.event = TRACE_mhf_invoke, .entry_us = trace_now_us()};
    struct client_minfo info;
    int source, tag, context;
    if (trace_is_off(TRACE_mhf_invoke) || !is_on(TRACE_mhf_invoke) ||
        client_getminfo(task_client(), mid, &info) < 0)
        return;
    find_handler(&info, &source, &tag, &context);
    const struct trace_field fields[] = {
        {TRACE_FIELD_RST, TRACE_INT, source, NULL},
        {TRACE_FIELD_RMC, TRACE_INT, tag, NULL},
        {TRACE_FIELD_RCX, TRACE_INT, context, NULL},
        {TRACE_FIELD_MB, TRACE_INT, mid, NULL},
        {TRACE_FIELD_MNB, TRACE_INT, info.length, NULL},
        {TRACE_FIELD_MC, TRACE_INT, info.tag, NULL},
        {TRACE_FIELD_MCX, TRACE_INT, info.context, NULL},
        {TRACE_FIELD_SRC, TRACE_INT, info.source, NULL},
        {0},
    };
    emit_step(&call, TRACE_ENTRY, call.entry_us, fields);
}

/* ---- user-defined events ---- */

int trace_user_begin(struct client *client, int mid)
{
    const int status = mid < 0 ? mid : client_trace_begin(client, mid, trace_now_us());
    return status < 0 ? status : mid;
}

int trace_user(void)
{
    if (task_tid() != 0 && is_on(TRACE_user_defined)) {
        flush_buffered(); /* keep events in order */
        if (client_trace_user(task_client(), sink()) == 0)
            task_calls.flush();
    }
    return 0;
}

/* ---- requests of a tracer ---- */

static void control_sinks(struct client *client)
{
    int numbers[6], how[2];
    char mask[TEV_MASK_LENGTH];
    if (client_unpack(client, CLIENT_INT, numbers, 6, 1) < 0 ||
        client_unpack_text_bound(client, mask, sizeof(mask)) < 0 ||
        client_unpack(client, CLIENT_INT, how, 2, 1) < 0)
        return;
    const struct wire_sink sinks[2] = {
        {.tid = numbers[3], .context = (uint32_t)numbers[4], .tag = numbers[5]},
        {.tid = numbers[0], .context = (uint32_t)numbers[1], .tag = numbers[2]},
    };
    client_redirect(client, sinks);
    mask_take(pvmtrc.tmask, mask);
    mask_take(pvmctrc.tmask, mask);
    client_setopt(client, PvmSelfTraceBuffer, how[0], NULL);
    client_setopt(client, PvmSelfTraceOptions, how[1], NULL);
}

/* Runs inside the client layer, so it cannot flush the records already buffered. */
void trace_control(struct client *client, int tag)
{
    int number;
    char mask[TEV_MASK_LENGTH];
    if (tag == TAG_CONTROL_SETTRACE)
        control_sinks(client);
    else if (tag == TAG_CONTROL_SETTMASK &&
             client_unpack_text_bound(client, mask, sizeof(mask)) == 0)
        mask_take(pvmtrc.tmask, mask);
    else if (tag == TAG_CONTROL_SETTRCBUF && client_unpack(client, CLIENT_INT, &number, 1, 1) == 0)
        client_setopt(client, PvmSelfTraceBuffer, number, NULL);
    else if (tag == TAG_CONTROL_SETTRCOPT && client_unpack(client, CLIENT_INT, &number, 1, 1) == 0)
        client_setopt(client, PvmSelfTraceOptions, number, NULL);
    data_refresh(client);
    trace_refresh();
}
