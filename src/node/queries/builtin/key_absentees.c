#include "node/queries/builtin/key_absentees.h"

#include <stdlib.h>
#include <string.h>

#include "node/core/state.h"
#include "node/snapshot/remembered.h"

#define ALIVE UINT64_MAX /* in the place of the date when a member left */

/* ---- All members with their names ---- */

static size_t count_all(const selkie_node *node) {
    struct remembered_cursor cursor = {.former = 0};
    struct remembered member;
    size_t count = 1; /* this node */
    while (remembered_next(node, &cursor, &member)) {
        count++;
    }
    return count;
}

/* This node and all members, without those that failed. Returns how many that are. */
static size_t list_all(const selkie_node *node, struct key_away *members) {
    struct remembered_cursor cursor = {.former = 0};
    struct remembered member;
    size_t count = 0;
    members[count++] = (struct key_away){
        .address = *node_self(node), .name = tags_read(node->tags.data, node->tags.size).name, .left_ms = ALIVE};
    while (remembered_next(node, &cursor, &member)) {
        if (member.status != SELKIE_MEMBER_FAILED) {
            members[count++] =
                (struct key_away){.address = member.identity,
                                  .name = tags_read(member.data, member.data_size).name,
                                  .left_ms = member.status == SELKIE_MEMBER_LEFT ? member.since_ms : ALIVE};
        }
    }
    return count;
}

/* ---- Those that are away ---- */

/* By name, and the last one first. */
static int compare(const void *a, const void *b) {
    const struct key_away *one = a, *other = b;
    int order = strcmp(one->name, other->name);
    return order != 0 ? order : (one->left_ms < other->left_ms) - (one->left_ms > other->left_ms);
}

/* Keeps those that left first, in their order. */
static void keep_first(struct key_away members[KEY_AWAY_MAX], size_t count, const struct key_away *member) {
    size_t at = count < KEY_AWAY_MAX ? count : KEY_AWAY_MAX;
    for (; at > 0 && member->left_ms < members[at - 1].left_ms; at--) {
        if (at < KEY_AWAY_MAX) {
            members[at] = members[at - 1];
        }
    }
    if (at < KEY_AWAY_MAX) {
        members[at] = *member;
    }
}

/* Of the members with one name, the last one to leave counts, unless one is alive. */
static size_t choose(const struct key_away *all, size_t all_count, struct key_away members[KEY_AWAY_MAX]) {
    size_t count = 0;
    for (size_t i = 0; i < all_count; i++) {
        bool came_back = i > 0 && all[i].name[0] != '\0' && strcmp(all[i].name, all[i - 1].name) == 0;
        if (all[i].left_ms != ALIVE && !came_back) {
            keep_first(members, count++, &all[i]);
        }
    }
    return count;
}

bool key_absentees_list(selkie_node *node, struct key_away members[KEY_AWAY_MAX], size_t *count) {
    size_t size = count_all(node) * sizeof *members;
    struct key_away *all = node_allocate(node, size);
    if (all == NULL) {
        return false;
    }
    size_t all_count = list_all(node, all);
    qsort(all, all_count, sizeof *all, compare);
    *count = choose(all, all_count, members);
    node_release(node, all, size);
    return true;
}

/* The key that the node encrypted with at that time is the one whose use ended next. */
size_t key_absentees_keys(const selkie_node *node, uint64_t left_ms, uint32_t numbers[SELKIE_KEYS_MAX]) {
    const struct keys *keys = &node->keys;
    uint64_t ended_ms = UINT64_MAX;
    size_t count = 0;
    for (uint32_t i = 0; i < keys->count; i++) {
        uint64_t until_ms = i == 0 ? UINT64_MAX - 1 : keys->dates[i].used_until_ms;
        if (keys->dates[i].added_ms > left_ms) {
            continue;
        }
        numbers[count++] = i;
        if (until_ms >= left_ms && until_ms < ended_ms) {
            ended_ms = until_ms;
            numbers[count - 1] = numbers[0];
            numbers[0] = i;
        }
    }
    return count;
}
