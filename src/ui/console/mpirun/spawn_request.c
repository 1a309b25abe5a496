/* SPDX-License-Identifier: BSD-3-Clause */
/* The keys are those that MPI reserves, and those of Open MPI. As MPI demands, others are
 * ignored. */
#include "console/mpirun/spawn_request.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/ranks.h"

#include <stdlib.h>
#include <string.h>

/* ---- the key "soft" ---- */

/* Reads "A", "A:B" or "A:B:STEP" at *|at|, and passes the comma after it. */
static bool read_triplet(const char **at, long triplet[3])
{
    int count = 0;
    char *end;
    do {
        const char *start = *at;
        triplet[count] = strtol(start, &end, 10);
        if (end == start || triplet[count] < INT32_MIN || triplet[count] > INT32_MAX)
            return false;
        end += strspn(end, " ");
        *at = *end ? end + 1 : end;
    } while (++count < 3 && *end == ':');
    if (count < 2)
        triplet[1] = triplet[0];
    if (count < 3)
        triplet[2] = 1;
    return triplet[2] != 0 && (!*end || *end == ',');
}

/* Returns the largest number of |soft| from 1 to |most|, 0 if there is none, or -1 for bad text. */
static long largest_soft(const char *soft, long most)
{
    long largest = 0;
    for (long triplet[3]; *soft;) {
        if (!read_triplet(&soft, triplet))
            return -1;
        const long first = triplet[0], step = labs(triplet[2]);
        const long low = triplet[2] > 0 ? first : triplet[1];
        const long high = MIN_OF(triplet[2] > 0 ? triplet[1] : first, most);
        const long found = high - ((high - first) % step + step) % step;
        if (found >= low)
            largest = MAX_OF(largest, found);
    }
    return largest;
}

/* ---- words ---- */

static void add_variables(struct spawn_program *program, const char *lines, struct strbuf *error)
{
    for (size_t length; *(lines += strspn(lines, "\r\n")); lines += length) {
        length = strcspn(lines, "\r\n");
        const size_t name_length = strcspn(lines, ":=\r\n");
        if (name_length == 0 || lines[name_length] != '=')
            text_fail(error, "the key env needs a line NAME=VALUE for each variable, not \"%.*s\"",
                      (int)length, lines);
        text_addf(&program->command.variables, "%.*s%c", (int)length, lines, 0);
    }
}

static bool is_false(const char *value)
{
    return is_one_of(value, NAMES("0", "false", "no", "none"));
}

/* Returns false if |key| is not about placement. */
static bool take_placement(struct spawn_program *program, const char *key, const char *value,
                           struct strbuf *error)
{
    static const char *const forms[][2] = {
        {"map_by", "%"}, {"ppr", "ppr:%"}, {"npernode", "ppr:%:node"}, {"pernode", "ppr:1:node"}};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        struct strbuf text = {0};
        if (!str_equal(key, forms[i][0]) || is_false(value))
            continue;
        map_policy_fill_form(&text, forms[i][1], value);
        map_policy_read_mapping(&program->policy, text.text, error);
        strbuf_fini(&text);
        return true;
    }
    if (is_one_of(key, NAMES("host", "hosts", "add-host")))
        host_entries_add_list(&program->hosts, value, error);
    else if (ranks_is_hostfile_key(key))
        host_entries_add_file(&program->hosts, key, value, error);
    else if (str_equal(key, "rank_by"))
        map_policy_read_ranking(&program->policy, value, error);
    else
        return false;
    return true;
}

/* Returns the remedy for a key that PVM cannot honour, or NULL. */
static const char *find_remedy(const char *key, const char *value)
{
    static const char *const remedies[][2] = {
        {"arch", "name the hosts by the key host"},
        {"file", "put its settings into the info object"},
        {"mapper", "use the key map_by or host"},
        {"ompi_non_mpi", "start such a program by posix_spawn() or pvm_spawn()"},
        {"ompi_param", "use the key env"},
        {"ompi_preload_files", "put the files into the working directory, which all hosts get"}};
    for (size_t i = 0; i < ARRAY_LEN(remedies); i++) {
        if (str_equal(key, remedies[i][0]) && !is_false(value))
            return remedies[i][1];
    }
    if (str_equal(key, "ompi_stdin_target") && !str_equal(value, "none"))
        return "only the first rank of the run can read standard input";
    return nullptr;
}

static void take_key(struct spawn_program *program, const char *key, const char *value,
                     struct strbuf *error)
{
    if (take_placement(program, key, value, error))
        return;
    if (str_equal(key, "wdir"))
        program->command.directory = value;
    else if (str_equal(key, "path"))
        program->command.search_path = value;
    else if (str_equal(key, "soft"))
        program->soft = value;
    else if (str_equal(key, "env"))
        add_variables(program, value, error);
    else if (str_equal(key, "appnum") && !count_parse(value, &program->appnum))
        text_fail(error, "the key appnum needs a number up to %d, not \"%s\"", RANK_COUNT_MAX,
                  value);
    else if (find_remedy(key, value))
        text_fail(error, "the key %s is not supported; %s", key, find_remedy(key, value));
}

static struct spawn_program *add_program(struct spawn_request *request)
{
    need_memory(MEM_GROW(&request->programs, &request->capacity, request->count + 1) == 0);
    request->programs[request->count] = (struct spawn_program){.appnum = (uint32_t)request->count};
    return &request->programs[request->count++];
}

static void check_count(struct spawn_program *program, struct strbuf *error)
{
    const uint32_t most = program->command.count;
    const long count = program->soft ? largest_soft(program->soft, most) : most;
    if (most == 0)
        text_fail(error, "maxprocs must be from 1 to %d", RANK_COUNT_MAX);
    else if (count <= 0)
        text_fail(error, "the key soft needs numbers from 1 to %u, such as 1:%u, not \"%s\"", most,
                  most, program->soft);
    else
        program->command.count = (uint32_t)count;
}

int spawn_request_read(struct spawn_request *request, const struct strbuf *words,
                       struct strbuf *error)
{
    struct spawn_program *program = nullptr;
    const char *key = "";
    WORDS_EACH(word, words) {
        if (*word == RANKS_WORD_DIRECTORY)
            request->directory = word + 1;
        else if (*word == RANKS_WORD_TOP)
            request->top = word + 1;
        else if (*word == RANKS_WORD_COMMAND)
            program = add_program(request);
        if (!program)
            continue;
        if (*word == RANKS_WORD_COMMAND || *word == RANKS_WORD_ARGUMENT)
            need_memory(word_list_add(&program->command.argv, word + 1) == 0);
        else if (*word == RANKS_WORD_COUNT)
            count_parse(word + 1, &program->command.count);
        else if (*word == RANKS_WORD_KEY)
            key = word + 1;
        else if (*word == RANKS_WORD_VALUE)
            take_key(program, key, word + 1, error);
    }
    if (!request->directory || !program)
        text_fail(error, "the request names no program");
    ARRAY_EACH(each, request->programs, request->count)
        check_count(each, error);
    return text_status(error);
}

void spawn_request_fini(struct spawn_request *request)
{
    ARRAY_EACH(program, request->programs, request->count) {
        word_list_fini(&program->command.argv);
        strbuf_fini(&program->command.variables);
        host_entries_fini(&program->hosts);
    }
    mem_free(request->programs);
}

/* ---- places ---- */

static uint32_t free_slots(const struct spawn_room *room, size_t computer)
{
    return room->slots[computer] - MIN_OF(room->busy[computer], room->slots[computer]);
}

static bool may_use(const struct spawn_program *program, size_t computer)
{
    ARRAY_EACH(entry, program->hosts.items, program->hosts.count) {
        if (entry->computer == computer)
            return true;
    }
    return program->hosts.count == 0;
}

static uint64_t sum_free_slots(const struct spawn_program *program, const struct spawn_room *room)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < room->count; i++)
        sum += may_use(program, i) ? free_slots(room, i) : 0;
    return sum;
}

/* True if |a| would have fewer ranks for each slot than |b| after one more. */
static bool is_less_loaded(const struct spawn_room *room, const struct host_entry *a,
                           const struct host_entry *b)
{
    return (room->busy[a->computer] + a->slots + 1ULL) * room->slots[b->computer] <
           (room->busy[b->computer] + b->slots + 1ULL) * room->slots[a->computer];
}

/* Returns entries with enough slots for |count| ranks. They own nothing but their array. */
static struct host_entries offer_slots(const struct spawn_program *program,
                                       const struct spawn_room *room, uint32_t count)
{
    struct host_entries offer = {.items = allocate(room->count + 1, sizeof(*offer.items))};
    for (size_t i = 0; i < room->count; i++) {
        if (room->slots[i] > 0)
            offer.items[offer.count++] = (struct host_entry){.slots = free_slots(room, i),
                                                             .computer = i};
    }
    for (uint64_t sum = sum_free_slots(program, room); sum < count; sum++) {
        struct host_entry *least = offer.items;
        ARRAY_EACH(entry, offer.items, offer.count)
            least = is_less_loaded(room, entry, least) ? entry : least;
        least->slots++;
    }
    size_t kept = 0;
    ARRAY_EACH(entry, offer.items, offer.count) {
        if (entry->slots > 0 || program->policy.per_object > 0) /* ppr ignores the slots */
            offer.items[kept++] = *entry;
    }
    offer.count = kept;
    return offer;
}

static void occupy(const struct mapping *mapping, const struct spawn_room *room,
                   bool forbids_oversubscription, struct strbuf *error)
{
    ARRAY_EACH(computer, mapping->computers, mapping->size) {
        if (++room->busy[*computer] > room->slots[*computer] && forbids_oversubscription)
            text_fail(error,
                      "%s has no free slot for another rank; spawn fewer ranks, or allow "
                      "oversubscription",
                      room->computers[*computer].name);
    }
}

int spawn_place(struct mapping *mapping, const struct spawn_program *program,
                const struct spawn_room *room, struct strbuf *error)
{
    const bool is_strict = room->forbids_oversubscription ||
                           program->policy.forbids_oversubscription;
    struct map_request request = {.count = program->command.count, .listed = program->hosts};
    if (is_strict && program->soft) {
        const long most = (long)MIN_OF(sum_free_slots(program, room), request.count);
        const long fitting = largest_soft(program->soft, most);
        request.count = fitting > 0 ? (uint32_t)fitting : request.count;
    }
    if (program->hosts.count == 0)
        request.of_files = offer_slots(program, room, request.count);
    struct map_policy policy = program->policy;
    policy.forbids_oversubscription = false;
    if (mapping_make(mapping, &policy, &request, 1, room->computers, room->count, error) == 0)
        occupy(mapping, room, is_strict, error);
    mem_free(request.of_files.items);
    return text_status(error);
}
