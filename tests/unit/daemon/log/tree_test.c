/* SPDX-License-Identifier: BSD-3-Clause */
/* In the tree each member has one parent and a bounded number of children. */
#include "log/tree.h"

#include "tap.h"

enum { MEMBERS = 1000 };

static struct tree_member members[MEMBERS];

/* |votes| of them, from the one with the number |first| on. */
static struct tree make_tree(size_t count, size_t first, size_t votes)
{
    for (size_t i = 0; i < count; i++)
        members[i] = (struct tree_member){100 + i, i >= first && i < first + votes};
    return (struct tree){members, count};
}

static void test_all_have_one_parent(void)
{
    static const size_t cases[][3] = {{1, 0, 1},    {2, 0, 1},     {10, 0, 1},   {5, 0, 2},
                                      {7, 0, 7},    {8, 0, 7},     {1000, 0, 7}, {8, 1, 7},
                                      {1000, 1, 7}, {1000, 500, 3}};
    for (size_t c = 0; c < sizeof(cases) / sizeof(*cases); c++) {
        struct tree tree = make_tree(cases[c][0], cases[c][1], cases[c][2]);
        size_t from_parent = 0;
        int agree = 1;
        for (size_t i = 0; i < tree.count; i++) {
            uint64_t children[TREE_CHILDREN_MAX];
            size_t count = tree_children(&tree, members[i].id, children);
            from_parent += count;
            for (size_t child = 0; child < count; child++)
                agree &= tree_parent(&tree, children[child]) == members[i].id;
        }
        EQUAL(from_parent, cases[c][0] - cases[c][2],
              "every learner is sent entries by one member");
        OK(agree, "both sides say the same");
    }
}

/* More steps than there are members would be a circle. */
static int deepest(const struct tree *tree)
{
    int deepest = 0;
    for (size_t i = 0; i < tree->count; i++) {
        int depth = 0;
        for (uint64_t id = members[i].id; id && depth <= MEMBERS; id = tree_parent(tree, id))
            depth++;
        deepest = depth > deepest ? depth : deepest;
    }
    return deepest;
}

static void test_depth(void)
{
    struct tree tree = make_tree(MEMBERS, 0, 7);
    OK(deepest(&tree) <= 5, "a thousand members are four steps below the voters");
    tree = make_tree(MEMBERS, 3, 7);
    OK(deepest(&tree) <= 6, "or five, when the first does not vote");
}

static void test_new_voters_change_little(void)
{
    uint64_t before[MEMBERS];
    struct tree tree = make_tree(MEMBERS, 0, 1);
    size_t changed = 0;
    for (size_t i = 0; i < MEMBERS; i++)
        before[i] = tree_parent(&tree, members[i].id);
    tree = make_tree(MEMBERS, 0, 7);
    for (size_t i = 0; i < MEMBERS; i++)
        changed += before[i] != tree_parent(&tree, members[i].id);
    EQUAL(changed, 6, "only who begins to vote is sent entries by another one");
}

static void test_nobody(void)
{
    struct tree tree = make_tree(3, 0, 0);
    uint64_t children[TREE_CHILDREN_MAX];
    EQUAL(tree_parent(&tree, 100), 0, "without voters nobody is sent entries");
    EQUAL(tree_children(&tree, 100, children), 0, "nor replicates to");
    tree = make_tree(20, 0, 2);
    EQUAL(tree_parent(&tree, 100), 0, "a voter is sent entries by the leader");
    EQUAL(tree_parent(&tree, 7), 0, "a stranger by nobody");
    EQUAL(tree_children(&tree, 7, children), 0, "and it replicates to nobody");
}

int main(void)
{
    TEST(test_all_have_one_parent);
    TEST(test_depth);
    TEST(test_new_voters_change_little);
    TEST(test_nobody);
    return tap_done();
}
