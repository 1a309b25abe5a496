/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for carriers, against contacts whose state the test sets. The simulator's stories run
 * them with real links. */
#include "carry/carry.h"
#include "base/check.h"
#include "base/str.h"
#include "tap.h"

#define SECOND UINT64_C(1000000000)

enum { HOSTS = CARRY_HOSTS_MAX + 1 };

/* Also the shell's record of that host. */
struct mesh_contact {
    void *owner;
    enum mesh_reach reach;
    bool has_link, is_changed, is_forgotten;
    uint32_t carrier, login;
    unsigned logins, probes;
    uint64_t login_ns;
};

static struct mesh_contact contacts[HOSTS];
static struct carry *carry;
static enum carry_stage stage;
static uint64_t now, own_addresses;
static uint32_t closed;
static bool closed_sound;

/* ---- in place of the mesh ---- */

struct mesh_contact *mesh_contact_add(struct mesh *mesh, const uint8_t *key, void *owner)
{
    contacts[key[0]] = (struct mesh_contact){.owner = owner, .has_link = true, .is_changed = true};
    return &contacts[key[0]];
}

void mesh_contact_remove(struct mesh_contact *contact, uint64_t now_ns)
{
    contact->is_changed = false;
    contact->is_forgotten = true;
}

void mesh_contact_set_carrier(struct mesh_contact *contact, uint32_t number, uint64_t now_ns)
{
    contact->carrier = number;
    if (!number && contact->reach == MESH_REACH_CARRIER)
        contact->reach = MESH_REACH_NONE;
}

void mesh_contact_probe(struct mesh_contact *contact, uint64_t now_ns)
{
    contact->probes++;
}

enum mesh_reach mesh_contact_reach(const struct mesh_contact *contact)
{
    return contact->reach;
}

bool mesh_contact_has_link(const struct mesh_contact *contact)
{
    return contact->has_link;
}

void *mesh_next_contact(struct mesh *mesh)
{
    for (struct mesh_contact *contact = contacts; contact < contacts + HOSTS; contact++) {
        if (contact->is_changed) {
            contact->is_changed = false;
            return contact->owner;
        }
    }
    return NULL;
}

void mesh_receive_carried(struct mesh *mesh, const uint8_t *bytes, size_t length, uint64_t now_ns)
{
}

/* ---- in place of the shell ---- */

static int on_login(void *context, void *host, uint32_t number, char why[CARRY_WHY_BYTES])
{
    struct mesh_contact *contact = host;
    contact->login = number;
    contact->login_ns = now;
    contact->logins++;
    return 0;
}

static void on_close(void *context, uint32_t number, bool is_sound)
{
    closed = number;
    closed_sound = is_sound;
}

static void on_forget(void *context, void *host)
{
}

static uint64_t on_addresses(void *context)
{
    return own_addresses;
}

static void run(uint64_t duration_ns)
{
    const uint64_t until_ns = now + duration_ns;
    carry_run(carry, stage, now);
    while (now < until_ns) {
        CHECK(carry_deadline(carry) > now);
        now = MIN_OF(carry_deadline(carry), until_ns);
        carry_run(carry, stage, now);
    }
}

static void set_reach(size_t index, enum mesh_reach reach)
{
    contacts[index].reach = reach;
    contacts[index].is_changed = true;
    run(0);
}

static void start(size_t count)
{
    const struct carry_config config = {
        .dead_after_ns = 20 * SECOND,
        .give_up_ns = 86400 * SECOND,
        .handler = {NULL, on_login, on_close, on_forget, on_addresses}};
    carry_destroy(carry, now);
    carry = carry_create(&config);
    stage = CARRY_MEMBER;
    now = SECOND;
    closed = 0;
    for (size_t i = 0; i < count; i++) {
        char name[16];
        str_format(name, sizeof(name), "h%zu", i);
        CHECK(carry_add(carry, (uint8_t[SEAL_KEY_BYTES]){(uint8_t)i}, name, &contacts[i], now) ==
              0);
    }
    run(0);
}

static uint32_t open_channel(size_t index)
{
    const uint32_t number = carry_add_channel(carry, (uint8_t[SEAL_KEY_BYTES]){(uint8_t)index},
                                              now);
    carry_replied(carry, number, now);
    return number;
}

static void fail_login(enum carry_end end)
{
    carry_ended(carry, contacts[0].login, end, "why", "", now);
}

/* Returns the seconds until the next login, or 0 if none comes within an hour. */
static uint64_t next_login(void)
{
    const unsigned before = contacts[0].logins;
    for (uint64_t seconds = 1; seconds <= 3600; seconds++) {
        run(SECOND);
        if (contacts[0].logins > before)
            return seconds;
    }
    return 0;
}

/* ---- the stories ---- */

static void udp_closes_a_carrier(void)
{
    start(2);
    const uint32_t unused = open_channel(0), used = open_channel(1);
    set_reach(0, MESH_REACH_UDP);
    OK(closed == unused && closed_sound && !contacts[0].carrier, "at once if it has won the race");
    set_reach(1, MESH_REACH_CARRIER);
    run(20 * SECOND);
    EQUAL(contacts[1].probes, 11, "a carrier in use is probed every 2 s");
    set_reach(1, MESH_REACH_UDP);
    run(5 * SECOND - 1);
    EQUAL(contacts[1].carrier, used, "it stays until UDP has worked for 5 s");
    run(1);
    OK(closed == used && !contacts[1].carrier, "and no longer");
    OK(carry_deadline(carry) == UINT64_MAX, "then no timer runs");
    set_reach(0, MESH_REACH_NONE);
    set_reach(0, MESH_REACH_UDP);
    run(5 * SECOND);
    EQUAL(closed, contacts[0].login, "a login that hangs is closed likewise");
}

static void the_first_that_works_stays(void)
{
    start(1);
    const uint32_t old = open_channel(0);
    set_reach(0, MESH_REACH_NONE);
    OK(contacts[0].login && contacts[0].carrier == old, "a login starts beside the old carrier");
    set_reach(0, MESH_REACH_CARRIER);
    carry_replied(carry, contacts[0].login, now);
    OK(closed == contacts[0].login && contacts[0].carrier == old, "the old one has answered first");
    set_reach(0, MESH_REACH_NONE);
    EQUAL(next_login(), 1, "the next login keeps its pause");
    carry_replied(carry, contacts[0].login, now);
    OK(closed == old && !closed_sound && contacts[0].carrier == contacts[0].login,
       "and replaces it");
}

static void pauses_double(void)
{
    static const uint64_t pauses[] = {1, 2, 4, 8, 16, 32, 60, 60};
    start(1);
    set_reach(0, MESH_REACH_NONE);
    for (size_t i = 0; i < ARRAY_LEN(pauses); i++) {
        fail_login(CARRY_BROKEN);
        EQUAL(next_login(), pauses[i], "the pause");
    }
    fail_login(CARRY_BROKEN);
    own_addresses++;
    EQUAL(next_login(), 1, "a new address ends it");
    const uint32_t hanging = contacts[0].login;
    now += 5 * SECOND;
    run(0);
    OK(closed == hanging && contacts[0].login_ns == now, "after sleep a new login starts at once");
    EQUAL(next_login(), 10 + 1, "one that hangs has 10 s");
    EQUAL(next_login(), 20 + 2, "and the next twice as long");
}

static void a_refusal_is_final(void)
{
    struct carry_loss loss;
    size_t position = 0;
    start(1);
    set_reach(0, MESH_REACH_NONE);
    fail_login(CARRY_REFUSED);
    own_addresses++;
    carry_retry(carry, "other", now);
    EQUAL(next_login(), 0, "no login follows");
    OK(carry_next_loss(carry, &position, &loss) && str_equal(loss.why, "why"), "it is reported");
    carry_retry(carry, "h0", now);
    EQUAL(next_login(), 1, "until the user asks");
    unsigned count = 0;
    do
        fail_login(CARRY_ASTRAY);
    while (++count < 20 && next_login());
    EQUAL(count, 8, "eight logins that find no daemon are enough too");
}

static void logins_and_carriers_are_limited(void)
{
    unsigned logins = 0;
    start(HOSTS);
    for (size_t i = 1; i < HOSTS; i++)
        open_channel(i);
    EQUAL(open_channel(0), 0, "one host too many gets no channel");
    for (size_t i = 0; i < HOSTS; i++)
        set_reach(i, MESH_REACH_NONE);
    for (size_t i = 0; i < HOSTS; i++)
        logins += contacts[i].logins;
    EQUAL(contacts[0].logins, 0, "nor a login");
    EQUAL(logins, CARRY_LOGINS_MAX, "the others take turns");
    run(200 * SECOND);
    OK(contacts[HOSTS - 1].logins > 0, "and the last is not starved");
}

static void hosts_are_forgotten(void)
{
    start(3);
    const uint32_t number = open_channel(0);
    set_reach(0, MESH_REACH_CARRIER);
    carry_ended(carry, number, CARRY_BROKEN, "killed", "", now);
    run(0);
    OK(contacts[0].logins == 1 && !contacts[0].is_forgotten, "not for the end of a stream");
    set_reach(1, MESH_REACH_DEAD);
    OK(contacts[1].is_forgotten, "but for a death notice");
    stage = CARRY_JOINING;
    contacts[2].has_link = false;
    set_reach(2, MESH_REACH_UDP);
    run(60 * SECOND);
    OK(!contacts[2].is_forgotten, "a rejoin keeps those without a link");
    stage = CARRY_MEMBER;
    run(10 * SECOND);
    OK(contacts[2].is_forgotten, "a member does not");
    stage = CARRY_HALTING;
    EQUAL(next_login(), 0, "no login starts during a halt");
    run(86400 * SECOND);
    OK(contacts[0].is_forgotten, "a host is forgotten when its daemon must have given up");
}

static void the_other_side_follows(void)
{
    const uint8_t key[SEAL_KEY_BYTES] = {0};
    start(0);
    const uint32_t first = carry_accept(carry, key, now);
    carry_receive(carry, first, key, 1, now);
    const uint32_t second = carry_accept(carry, key, now);
    EQUAL(contacts[0].carrier, first, "a greeting alone replaces no carrier");
    carry_receive(carry, second, key, 1, now);
    OK(closed == first && contacts[0].carrier == second, "a datagram does");
    set_reach(0, MESH_REACH_NONE);
    EQUAL(next_login(), 0, "this side never logs in");
    carry_ended(carry, second, CARRY_BROKEN, "", "", now);
    run(0);
    OK(contacts[0].is_forgotten, "and keeps nothing without a stream");
}

int main(void)
{
    TEST(udp_closes_a_carrier);
    TEST(the_first_that_works_stays);
    TEST(pauses_double);
    TEST(a_refusal_is_final);
    TEST(logins_and_carriers_are_limited);
    TEST(hosts_are_forgotten);
    TEST(the_other_side_follows);
    carry_destroy(carry, now);
    return tap_done();
}
