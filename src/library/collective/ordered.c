/* SPDX-License-Identifier: BSD-3-Clause */
/* The tree is a heap: node 1 is its root, and node i has the children 2i and 2i + 1. The nodes from
 * |members| on are the leaves. */
#include "collective/ordered.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "collective/spread.h"

enum {
    SLICED_BYTES_MIN = 4096,
    SLICES_MAX = 64, /* the bits of node.sites */
    /* With so much for each member, the heads of their own messages do not matter. */
    SHARE_BYTES_MIN = 2048
};

struct node {
    int low, high; /* the least and the greatest position below it */
    /* The sites at which it can be combined with the fewest crossings, by Fitch's rule. */
    uint64_t sites;
    bool is_held; /* by this member, at |place| */
    struct plan_place place;
};

struct tree {
    struct planner *planner;
    struct node *nodes;
    int members;
    int core; /* the greatest power of two up to |members| */
    int leaf; /* of this member */
    bool is_halved;
    int *blocks; /* the result of find_blocks() */
    size_t bounds[SLICES_MAX + 1];
};

static void fill_nodes(struct tree *tree)
{
    const struct plan_task *task = &tree->planner->task;
    const int members = tree->members;
    while (2 * tree->core <= members)
        tree->core *= 2;
    for (int rank = 0; rank < members; rank++) {
        const int position = task->line->ranked[rank];
        const int leaf = members + (2 * tree->core + rank) % members;
        const int site = line_site(task->line, position) % SLICES_MAX;
        tree->nodes[leaf] = (struct node){
            .low = position, .high = position, .sites = UINT64_C(1) << site};
        if (position == task->position)
            tree->leaf = leaf;
    }
    for (size_t i = (size_t)members; i-- > 1;) {
        const struct node *left = &tree->nodes[2 * i], *right = left + 1;
        const uint64_t common = left->sites & right->sites;
        tree->nodes[i] = (struct node){.low = MIN_OF(left->low, right->low),
                                       .high = MAX_OF(left->high, right->high),
                                       .sites = common ? common : left->sites | right->sites};
    }
}

/* Lists the blocks of the positions [first, end) below |index|. Returns their number. */
static int list_blocks(const struct tree *tree, int index, int first, int end, int *blocks)
{
    const struct node *node = &tree->nodes[index];
    if (node->high < first || node->low >= end)
        return 0;
    if (node->low >= first && node->high < end) {
        *blocks = index;
        return 1;
    }
    const int count = list_blocks(tree, 2 * index, first, end, blocks);
    return count + list_blocks(tree, 2 * index + 1, first, end, blocks + count);
}

static size_t find_blocks(struct tree *tree, int first, int end)
{
    return (size_t)list_blocks(tree, 1, first, end, tree->blocks);
}

/* ---- short parts ---- */

static void hold_node(struct tree *tree, int index, struct plan_place place)
{
    tree->nodes[index].is_held = true;
    tree->nodes[index].place = place;
}

/* Combines what this member holds below the node. */
static struct plan_place evaluate_node(struct tree *tree, int index)
{
    if (!tree->nodes[index].is_held) {
        const struct plan_place left = evaluate_node(tree, 2 * index);
        planner_combine(tree->planner, left, evaluate_node(tree, 2 * index + 1),
                        tree->planner->task.count);
        hold_node(tree, index, left);
    }
    return tree->nodes[index].place;
}

static void move_blocks(struct tree *tree, const struct edge *edge)
{
    struct planner *planner = tree->planner;
    const size_t count = planner->task.count, blocks = find_blocks(tree, edge->first, edge->end);
    if (edge->kind == PLAN_SEND && blocks == 1) {
        planner_send(planner, edge->peer, evaluate_node(tree, tree->blocks[0]), count);
        return;
    }
    const struct plan_place bundle = planner_reserve(planner, blocks * count);
    for (size_t i = 0; i < blocks; i++) {
        const struct plan_place place = place_behind(bundle, i * count);
        if (edge->kind == PLAN_SEND)
            planner_copy(planner, place, evaluate_node(tree, tree->blocks[i]), count);
        else
            hold_node(tree, tree->blocks[i], place);
    }
    planner_message(planner, edge->kind, edge->peer, bundle, blocks * count);
}

static void combine_blocks(struct tree *tree)
{
    struct planner *planner = tree->planner;
    const struct plan_place result = place_at(PLAN_RESULT, 0);
    struct edges edges;
    planner_list_edges(planner, &edges);
    hold_node(tree, tree->leaf, result);
    ARRAY_EACH(edge, edges.items, edges.count) {
        if (edge->way != EDGE_DOWN)
            move_blocks(tree, edge);
    }
    const struct plan_place sum = planner->family.parent < 0 ? evaluate_node(tree, 1) : result;
    if (sum.buffer != PLAN_RESULT)
        planner_copy(planner, result, sum, planner->task.count);
    planner_hand_down(planner, PLAN_RESULT, planner->task.count);
}

/* ---- the holders of a slice ---- */

/* The number of the round that combines an inner node, from 1; 0 for a pair before the rounds. */
static int round_of(const struct tree *tree, int index)
{
    int round = 0;
    while (index << round < tree->core)
        round++;
    return round;
}

/* |bits| is not 0. */
static int count_bits(uint64_t bits)
{
    int count = 1;
    while (bits &= bits - 1)
        count++;
    return count;
}

/* The site of a node, as a bit. It is the parent's if possible; else the slices take turns. */
static uint64_t site_of(const struct tree *tree, int index, int slice)
{
    const uint64_t above = index > 1 ? site_of(tree, index / 2, slice) : UINT64_C(1) << slice;
    uint64_t sites = tree->nodes[index].sites;
    if (sites & above)
        return above;
    for (int turn = slice % count_bits(sites); turn > 0; turn--)
        sites &= sites - 1;
    return sites & ~(sites - 1);
}

/* The position of the member that has the slice of a node. Members of one site share that work. */
static int holder_of(const struct tree *tree, int index, int slice)
{
    const uint64_t site = site_of(tree, index, slice);
    while (index < tree->members) {
        const int child = 2 * index + (slice >> MAX_OF(round_of(tree, index) - 1, 0) & 1);
        index = tree->nodes[child].sites & site ? child : child ^ 1;
    }
    return tree->nodes[index].low;
}

/* ---- long parts ---- */

static struct plan_range slice_at(const struct tree *tree, int slice)
{
    return (struct plan_range){tree->bounds[slice], tree->bounds[slice + 1] - tree->bounds[slice]};
}

/* This member's items of a slice, and those of its sibling, which are in PLAN_WORK. */
struct operands {
    struct plan_range slice;
    bool is_left; /* this member's node */
};

/* Combines those in |range|. Each round of halving cuts all ranges in two, and the right node is
 * the first operand in the second halves. That matters for a NaN, and a fused complex product. */
static void combine_range(struct planner *planner, const struct operands *operands,
                          struct plan_range range, int cuts, bool is_left_first)
{
    const struct plan_range slice = operands->slice;
    const size_t first = MAX_OF(range.first, slice.first), half = range.count / 2;
    const size_t end = MIN_OF(range.first + range.count, slice.first + slice.count);
    if (first >= end)
        return;
    const struct plan_place own = place_at(PLAN_RESULT, first);
    const struct plan_place other = place_at(PLAN_WORK, first - slice.first);
    if (cuts > 0) {
        const struct plan_range halves[] = {{range.first, half},
                                            {range.first + half, range.count - half}};
        combine_range(planner, operands, halves[0], cuts - 1, true);
        combine_range(planner, operands, halves[1], cuts - 1, false);
    } else if (is_left_first == operands->is_left) {
        planner_combine(planner, own, other, end - first);
    } else {
        planner_combine(planner, other, own, end - first);
        planner_copy(planner, own, other, end - first);
    }
}

/* Sends each slice that this member has of a node to the holder of the parent, or from the root to
 * the leader of the slice's site. */
static void give_slices(struct tree *tree, int index)
{
    const struct plan_task *task = &tree->planner->task;
    for (int i = 0; i < task->line->sites; i++) {
        const struct plan_range slice = slice_at(tree, i);
        if (slice.count == 0 || holder_of(tree, index, i) != task->position)
            continue;
        const int next = index > 1 ? holder_of(tree, index / 2, i) : task->line->starts[i];
        if (next != task->position)
            planner_send(tree->planner, next, place_at(PLAN_RESULT, slice.first), slice.count);
    }
}

/* Combines the slices that this member keeps of a node with those of its sibling. */
static void take_slices(struct tree *tree, int index)
{
    struct planner *planner = tree->planner;
    const struct plan_task *task = &planner->task;
    const int cuts = tree->is_halved ? round_of(tree, index / 2) : 0;
    for (int i = 0; i < task->line->sites; i++) {
        const struct operands operands = {slice_at(tree, i), index % 2 == 0};
        if (operands.slice.count == 0 || holder_of(tree, index / 2, i) != task->position)
            continue;
        planner_receive(planner, holder_of(tree, index ^ 1, i), place_at(PLAN_WORK, 0),
                        operands.slice.count);
        combine_range(planner, &operands, (struct plan_range){0, task->count}, cuts, true);
    }
}

/* For an operator that needs whole parts, the first slice has all items. */
static void combine_slices(struct tree *tree)
{
    struct planner *planner = tree->planner;
    const struct plan_task *task = &planner->task;
    const size_t sites = (size_t)task->line->sites;
    for (size_t i = 1; i <= sites; i++)
        tree->bounds[i] = task->is_whole ? task->count
                                         : (size_t)((uint64_t)task->count * i / sites);
    planner_meet(planner);
    for (int index = tree->leaf; index > 1; index /= 2) {
        give_slices(tree, index);
        take_slices(tree, index);
    }
    give_slices(tree, 1);
    struct edges edges;
    planner_list_site_edges(planner, &edges);
    if (planner->family.parent < 0) {
        const struct plan_range slice = slice_at(tree, planner->station);
        const int holder = holder_of(tree, 1, planner->station);
        if (slice.count > 0 && holder != task->position)
            planner_receive(planner, holder, place_at(PLAN_RESULT, slice.first), slice.count);
        spread_among_leaders(planner, PLAN_RESULT, tree->bounds);
    }
    planner_hand_down(planner, PLAN_RESULT, task->count);
}

/* ---- the choice ---- */

enum way { BY_MEMBERS, BY_BLOCKS, BY_SLICES };

/* If each site is one block, members that halve by themselves send no item too many, and they use
 * all processors for it. */
static enum way choose_way(struct tree *tree)
{
    const struct planner *planner = tree->planner;
    const struct line *line = planner->task.line;
    size_t most = 1; /* blocks of one site */
    for (int i = 0; i < line->sites; i++) {
        const size_t blocks = find_blocks(tree, line->starts[i], line->starts[i + 1]);
        most = MAX_OF(most, blocks);
    }
    const bool can_slice = line->sites <= SLICES_MAX;
    const size_t short_bytes = can_slice ? MAX_OF(HOP_BYTES / most, SLICED_BYTES_MIN) : HOP_BYTES;
    if (!tree->is_halved && !planner_is_longer(planner, short_bytes))
        return BY_BLOCKS;
    if (tree->is_halved && most == 1 &&
        planner_is_longer(planner, SHARE_BYTES_MIN * (size_t)line->members))
        return BY_MEMBERS;
    return can_slice ? BY_SLICES : BY_MEMBERS;
}

static bool plan_by_tree(struct tree *tree)
{
    fill_nodes(tree);
    const enum way way = choose_way(tree);
    if (way == BY_MEMBERS || !planner_choose_lean(tree->planner))
        return false;
    if (way == BY_BLOCKS)
        combine_blocks(tree);
    else
        combine_slices(tree);
    return true;
}

bool ordered_allreduce(struct planner *planner, bool is_halved)
{
    struct tree tree = {
        .planner = planner, .members = planner->members, .core = 1, .is_halved = is_halved};
    tree.nodes = planner_allocate(planner, 2 * tree.members, sizeof(*tree.nodes));
    tree.blocks = planner_allocate(planner, tree.members, sizeof(*tree.blocks));
    const bool is_planned = tree.nodes && tree.blocks && plan_by_tree(&tree);
    mem_free(tree.nodes);
    mem_free(tree.blocks);
    return is_planned;
}
