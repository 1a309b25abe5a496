/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds the tree of an allreduce with the stripes of each node, and walks this member's branch. */
#include "collective/stripes.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"

enum {
    STRIPES_BYTES_MIN = 128 * 1024, /* a shorter part does not repay the hops of a meeting */
    STRIPE_BYTES_MIN = 4096,        /* also of a slice */
    SITE_MEMBERS_MIN = 3,           /* the leader of two does no more work than a stripe costs */
    SITES_MAX = 64,                 /* the bits of node.sites */
    OPERANDS_MAX = 1 + NEAR_RADIX
};

/* The items [first, end), and the member that has them. */
struct stripe {
    int position;
    int site;
    size_t first, end;
};

struct node {
    struct node *parent;
    struct node *operands[OPERANDS_MAX];
    int operand_count;
    /* Recursive halving has cut the items so often here. In each second half of the last cut, the
     * operands are combined in reverse order. */
    int cuts;
    uint64_t sites; /* at which it can be combined with the fewest crossings, by Fitch's rule */
    struct stripe *stripes; /* of the members below it, sorted by site and then by items */
    int members;
};

struct tree {
    struct planner *planner;
    const struct line *line;
    size_t count; /* items */
    int position; /* of this member */
    int site;
    struct node *nodes;
    int node_count;
    struct node *leaf; /* of this member */
    struct node *top;  /* above the root; here each slice is at its own site */
};

/* ---- the tree ---- */

static struct node *add_node(struct tree *tree, int cuts)
{
    struct node *node = &tree->nodes[tree->node_count++];
    node->cuts = cuts;
    return node;
}

static void add_operand(struct node *node, struct node *operand)
{
    const uint64_t common = node->sites & operand->sites;
    node->sites = common ? common : node->sites | operand->sites;
    node->members += operand->members;
    node->operands[node->operand_count++] = operand;
    operand->parent = node;
}

static struct node *add_leaf(struct tree *tree, int position)
{
    struct node *leaf = add_node(tree, 0);
    const int site = line_site(tree->line, position);
    leaf->sites = UINT64_C(1) << site;
    leaf->members = 1;
    leaf->stripes = planner_allocate(tree->planner, 1, sizeof(*leaf->stripes));
    if (leaf->stripes)
        *leaf->stripes = (struct stripe){position, site, 0, tree->count};
    if (position == tree->position)
        tree->leaf = leaf;
    return leaf;
}

/* The subtree of the positions [first, end) within a site. */
static struct node *add_family(struct tree *tree, int first, int end)
{
    if (end - first == 1)
        return add_leaf(tree, first);
    struct node *node = add_node(tree, 0);
    const int share = planner_share_of_child(first, end);
    add_operand(node, add_leaf(tree, first));
    for (int child = first + 1; child < end; child += share)
        add_operand(node, add_family(tree, child, MIN_OF(child + share, end)));
    return node;
}

/* In an ordered allreduce each member is a station. */
static struct node *add_station(struct tree *tree, int station)
{
    const struct line *line = tree->line;
    return tree->planner->task.is_ordered
               ? add_leaf(tree, line->ranked[station])
               : add_family(tree, line->starts[station], line->starts[station + 1]);
}

/* The subtree that the first |rounds| of halving combine, from place |index| of the core on. The
 * first |pairs| places have two stations each. */
static struct node *add_core(struct tree *tree, int index, int rounds, int pairs)
{
    if (rounds == 0 && index >= pairs)
        return add_station(tree, index + pairs);
    struct node *node = add_node(tree, rounds);
    for (int i = 0; i < 2; i++)
        add_operand(node, rounds == 0
                              ? add_station(tree, 2 * index + i)
                              : add_core(tree, index + (i << (rounds - 1)), rounds - 1, pairs));
    return node;
}

/* ---- the stripes of a node ---- */

/* Gives equal ranges to |count| stripes. For a power of two they are those of recursive halving. */
static void cut_stripes(struct stripe *stripes, int count, size_t first, size_t end)
{
    if (count == 1) {
        stripes->first = first;
        stripes->end = end;
        return;
    }
    const int half = count / 2;
    const size_t middle = first + (size_t)((uint64_t)(end - first) * (size_t)half / (size_t)count);
    cut_stripes(stripes, half, first, middle);
    cut_stripes(stripes + half, count - half, middle, end);
}

static bool is_before(const struct stripe *a, const struct stripe *b)
{
    return a->site != b->site ? a->site < b->site : a->first + a->end < b->first + b->end;
}

/* Merges the operands' stripes by their middles, so that a member's new stripe is mostly within its
 * old one, and those items need not move. */
static void merge_stripes(struct node *node)
{
    int taken[OPERANDS_MAX] = {0};
    ARRAY_EACH(stripe, node->stripes, (size_t)node->members) {
        const struct stripe *least = NULL;
        int source = 0;
        for (int i = 0; i < node->operand_count; i++) {
            const struct node *operand = node->operands[i];
            const struct stripe *next = operand->stripes + taken[i];
            if (taken[i] < operand->members && (!least || is_before(next, least))) {
                least = next;
                source = i;
            }
        }
        *stripe = node->operands[source]->stripes[taken[source]++];
    }
}

/* Returns false without memory. */
static bool build_tree(struct tree *tree)
{
    struct planner *planner = tree->planner;
    const int stations = planner->task.is_ordered ? tree->line->members : tree->line->sites;
    int rounds = 0;
    while (2 << rounds <= stations)
        rounds++;
    tree->top = add_node(tree, 0);
    add_operand(tree->top, add_core(tree, 0, rounds, stations - (1 << rounds)));
    for (int i = tree->node_count; i-- > 0;) { /* operands have been added after their node */
        struct node *node = &tree->nodes[i];
        if (node->operand_count > 0)
            node->stripes = planner_allocate(planner, node->members, sizeof(*node->stripes));
        if (planner->has_failed)
            return false;
        if (node->operand_count == 0)
            continue;
        merge_stripes(node);
        for (int first = 0, end = 0; first < node->members; first = end) {
            while (end < node->members && node->stripes[end].site == node->stripes[first].site)
                end++;
            cut_stripes(node->stripes + first, end - first, 0, tree->count);
        }
    }
    return true;
}

/* The stripe of |site| that has |item|, or NULL if that site has no member below the node. */
static const struct stripe *find_stripe(const struct node *node, int site, size_t item)
{
    int low = 0, high = node->members;
    while (low < high) {
        const int middle = (low + high) / 2;
        const struct stripe *stripe = &node->stripes[middle];
        if (stripe->site < site || (stripe->site == site && stripe->end <= item))
            low = middle + 1;
        else
            high = middle;
    }
    return low < node->members && node->stripes[low].site == site ? &node->stripes[low] : NULL;
}

/* |node| is on this member's branch. */
static struct stripe own_stripe(const struct tree *tree, const struct node *node)
{
    const struct stripe *stripe = node->stripes;
    while (stripe->position != tree->position)
        stripe++;
    return *stripe;
}

/* ---- the holders of items ---- */

static size_t slice_start(const struct tree *tree, int slice)
{
    return (size_t)((uint64_t)tree->count * (size_t)slice / (size_t)tree->line->sites);
}

static int slice_of(const struct tree *tree, size_t item)
{
    return (int)((((uint64_t)item + 1) * (size_t)tree->line->sites - 1) / tree->count);
}

/* The site that combines a slice of a node: the parent's if possible, else each in turn. */
static int site_of(const struct node *node, int slice)
{
    if (!node->parent)
        return slice;
    const int above = site_of(node->parent, slice);
    if (node->sites >> above & 1)
        return above;
    int sites[SITES_MAX] = {0}, count = 0;
    for (int site = 0; site < SITES_MAX; site++) {
        if (node->sites >> site & 1)
            sites[count++] = site;
    }
    return sites[slice % MAX_OF(count, 1)];
}

/* The member that has the node's value of |item|, and the items from there on that it also has. */
static struct stripe find_holder(const struct tree *tree, const struct node *node, size_t item)
{
    int slice = slice_of(tree, item);
    const struct stripe *stripe = find_stripe(node, site_of(node, slice), item);
    CHECK(stripe);
    do
        slice++;
    while (slice_start(tree, slice) < stripe->end && site_of(node, slice) == stripe->site);
    return (struct stripe){stripe->position, stripe->site, item,
                           MIN_OF(stripe->end, slice_start(tree, slice))};
}

/* The same, as far as the node's operands keep their order, which it tells in |is_reversed|. */
static struct stripe find_combiner(const struct tree *tree, const struct node *node, size_t item,
                                   bool *is_reversed)
{
    struct stripe holder = find_holder(tree, node, item);
    size_t first = 0, end = tree->count;
    *is_reversed = false;
    for (int i = 0; i < node->cuts; i++) {
        const size_t middle = first + (end - first) / 2;
        *is_reversed = item >= middle;
        if (*is_reversed)
            first = middle;
        else
            end = middle;
    }
    holder.end = MIN_OF(holder.end, end);
    return holder;
}

/* ---- the way up ---- */

/* Sends the items that this member has of |node| to those who combine them with its siblings. */
static void give_items(struct tree *tree, const struct node *node)
{
    const struct stripe own = own_stripe(tree, node);
    for (size_t item = own.first, end; item < own.end; item = end) {
        const struct stripe held = find_holder(tree, node, item);
        end = held.end;
        if (held.position != tree->position)
            continue;
        bool is_reversed;
        const struct stripe taker = find_combiner(tree, node->parent, item, &is_reversed);
        end = MIN_OF(end, taker.end);
        if (taker.position != tree->position)
            planner_send(tree->planner, taker.position, place_at(PLAN_RESULT, item), end - item);
    }
}

/* Copies what this member has of |operand| within |range| to PLAN_WORK. */
static void save_items(struct tree *tree, const struct node *operand, struct stripe range)
{
    for (size_t item = range.first, end; item < range.end; item = end) {
        const struct stripe held = find_holder(tree, operand, item);
        end = MIN_OF(held.end, range.end);
        if (held.position == tree->position)
            planner_copy(tree->planner, place_at(PLAN_WORK, item - range.first),
                         place_at(PLAN_RESULT, item), end - item);
    }
}

/* Brings |range| of the first operand into PLAN_RESULT, or combines that of a later one into it. */
static void take_operand(struct tree *tree, const struct node *operand, struct stripe range,
                         bool is_first)
{
    struct planner *planner = tree->planner;
    for (size_t item = range.first, end; item < range.end; item = end) {
        const struct stripe held = find_holder(tree, operand, item);
        const struct plan_place to = place_at(PLAN_RESULT, item);
        end = MIN_OF(held.end, range.end);
        if (held.position != tree->position)
            planner_add(planner,
                        (struct plan_step){.kind = PLAN_RECEIVE,
                                           .peer = planner_instance(planner, held.position),
                                           .combines = !is_first,
                                           .to = to,
                                           .count = end - item});
        else if (!is_first)
            planner_combine(planner, to, place_at(PLAN_WORK, item - range.first), end - item);
    }
}

/* Combines this member's items of the parent of |below|, which is on its branch. */
static void take_items(struct tree *tree, const struct node *below)
{
    const struct node *node = below->parent;
    const struct stripe own = own_stripe(tree, node);
    const int last = node->operand_count - 1;
    for (size_t item = own.first, end; item < own.end; item = end) {
        bool is_reversed;
        const struct stripe range = find_combiner(tree, node, item, &is_reversed);
        end = range.end;
        if (range.position != tree->position)
            continue;
        if (node->operands[is_reversed ? last : 0] != below)
            save_items(tree, below, range);
        for (int i = 0; i <= last; i++)
            take_operand(tree, node->operands[is_reversed ? last - i : i], range, i == 0);
    }
}

/* ---- the way down ---- */

/* Sends the items [first, end) to the other members of |site| that have their stripes of |node|, or
 * receives them from those. */
static void pass_items(struct tree *tree, enum plan_kind kind, const struct node *node, int site,
                       size_t first, size_t end)
{
    for (const struct stripe *stripe; first < end && (stripe = find_stripe(node, site, first));
         first = stripe->end) {
        if (stripe->position != tree->position)
            planner_message(tree->planner, kind, stripe->position, place_at(PLAN_RESULT, first),
                            MIN_OF(stripe->end, end) - first);
    }
}

/* The same for this member's stripe of |count| slices from |slice| on, wrapping around. */
static void pass_slices(struct tree *tree, enum plan_kind kind, int site, int slice, int count)
{
    const struct stripe own = own_stripe(tree, tree->top);
    const int sites = tree->line->sites, unwrapped = MIN_OF(count, sites - slice);
    pass_items(tree, kind, tree->top, site, MAX_OF(own.first, slice_start(tree, slice)),
               MIN_OF(own.end, slice_start(tree, slice + unwrapped)));
    pass_items(tree, kind, tree->top, site, own.first,
               MIN_OF(own.end, slice_start(tree, count - unwrapped)));
}

/* Gives each site all slices, by dissemination. */
static void spread_slices(struct tree *tree)
{
    const int sites = tree->line->sites, own = tree->site;
    for (int span = 1; span < sites; span *= 2) {
        const int count = MIN_OF(span, sites - span), next = (own + span) % sites;
        pass_slices(tree, PLAN_SEND, (own + sites - span) % sites, own, count);
        pass_slices(tree, PLAN_RECEIVE, next, next, count);
    }
}

/* Widens this member's stripe of the result from that of the top to that of |below|. */
static void hand_down(struct tree *tree, const struct node *below)
{
    const struct node *node = below->parent;
    if (!node)
        return;
    hand_down(tree, node);
    const struct stripe held = own_stripe(tree, node), wanted = own_stripe(tree, below);
    for (int i = 0; i < node->operand_count; i++)
        pass_items(tree, PLAN_SEND, node->operands[i], tree->site, held.first, held.end);
    pass_items(tree, PLAN_RECEIVE, node, tree->site, wanted.first, wanted.end);
}

/* ---- the plan ---- */

static bool overwrites(const struct plan_step *step, const struct plan_step *send)
{
    return step->kind != PLAN_SEND && step->to.buffer == PLAN_RESULT &&
           step->to.first < send->from.first + send->count &&
           send->from.first < step->to.first + step->count;
}

/* Sets is_reused. A send on the way up, which ends at step |turn|, is answered when its peer
 * returns some of these items on the way down. */
static void mark_reused(struct plan *plan, size_t turn)
{
    for (size_t i = 0; i < plan->count; i++) {
        struct plan_step *send = &plan->steps[i];
        if (send->kind != PLAN_SEND || send->count == 0)
            continue;
        size_t later = i + 1;
        while (later < plan->count && !overwrites(&plan->steps[later], send))
            later++;
        send->is_reused = later < plan->count &&
                          !(i < turn && later >= turn && plan->steps[later].peer == send->peer);
    }
}

static void plan_by_stripes(struct tree *tree)
{
    struct plan *plan = tree->planner->plan;
    CHECK(tree->leaf);
    planner_meet(tree->planner);
    for (const struct node *node = tree->leaf; node->parent; node = node->parent) {
        give_items(tree, node);
        take_items(tree, node);
    }
    const size_t turn = plan->count;
    spread_slices(tree);
    hand_down(tree, tree->leaf);
    mark_reused(plan, turn);
}

/* True if all members already take an equal part in the halving of the other plans. */
static bool is_shared_anyway(const struct planner *planner)
{
    const struct line *line = planner->task.line;
    if (planner_is_one_small_site(planner))
        return true;
    if (!planner->task.is_ordered)
        return false;
    const int each = line->members / line->sites;
    bool is_regular = is_power_of_two(line->members);
    for (int i = 0; is_regular && i < line->members; i++)
        is_regular = line->ranked[i] == i && line_site(line, i) == i / each;
    return is_regular || line->sites == 1;
}

static bool is_worth_stripes(const struct planner *planner)
{
    const struct line *line = planner->task.line;
    if (!planner_is_longer(planner, STRIPES_BYTES_MIN) || planner->task.is_whole ||
        line->sites > SITES_MAX || is_shared_anyway(planner))
        return false;
    int largest = 0; /* site */
    for (int i = 0; i < line->sites; i++)
        largest = MAX_OF(largest, line->starts[i + 1] - line->starts[i]);
    return largest >= SITE_MEMBERS_MIN &&
           planner_is_longer(planner, STRIPE_BYTES_MIN * (size_t)MAX_OF(largest, line->sites) - 1);
}

bool stripes_allreduce(struct planner *planner)
{
    const struct plan_task *task = &planner->task;
    planner->plan->has_stripes = is_worth_stripes(planner);
    if (!planner->plan->has_stripes || !task->has_cores)
        return false;
    struct tree tree = {
        .planner = planner,
        .line = task->line,
        .count = task->count,
        .position = task->position,
        .site = line_site(task->line, task->position),
        .nodes = planner_allocate(planner, 2 * planner->members, sizeof(*tree.nodes))};
    if (tree.nodes && build_tree(&tree))
        plan_by_stripes(&tree);
    for (int i = 0; i < tree.node_count; i++)
        mem_free(tree.nodes[i].stripes);
    mem_free(tree.nodes);
    return true;
}
