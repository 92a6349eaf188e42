#include "node/queries/builtin/key_absentees.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "node/core/state.h"
#include "node/snapshot/remembered.h"

#define ALIVE UINT64_MAX /* left_ms of a member that has not left */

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

/* Lists this node and all members that have not failed. Returns their number. */
static size_t list_all(const selkie_node *node, struct absentee *members) {
    struct remembered_cursor cursor = {.former = 0};
    struct remembered member;
    size_t count = 0;
    members[count++] = (struct absentee){
        .address = *node_self(node), .name = tags_read(node->tags.data, node->tags.size).name, .left_ms = ALIVE};
    while (remembered_next(node, &cursor, &member)) {
        if (member.status != SELKIE_MEMBER_FAILED) {
            members[count++] =
                (struct absentee){.address = member.identity,
                                  .name = tags_read(member.data, member.data_size).name,
                                  .left_ms = member.status == SELKIE_MEMBER_LEFT ? member.since_ms : ALIVE};
        }
    }
    return count;
}

/* ---- Absentees ---- */

/* By name, then by departure, latest first. */
static int compare_by_name(const void *a, const void *b) {
    const struct absentee *one = a, *other = b;
    int order = strcmp(one->name, other->name);
    return order != 0 ? order : (one->left_ms < other->left_ms) - (one->left_ms > other->left_ms);
}

/* Inserts a member in order of departure, keeping the earliest ABSENTEES_MAX. */
static void insert_by_departure(struct absentee members[ABSENTEES_MAX], size_t count, const struct absentee *member) {
    size_t at = min_size(count, ABSENTEES_MAX);
    for (; at > 0 && member->left_ms < members[at - 1].left_ms; at--) {
        if (at < ABSENTEES_MAX) {
            members[at] = members[at - 1];
        }
    }
    if (at < ABSENTEES_MAX) {
        members[at] = *member;
    }
}

/* Of several members with the same name, only the last to leave is an absentee, and only if none is alive. */
static size_t select_absentees(const struct absentee *all, size_t all_count, struct absentee members[ABSENTEES_MAX]) {
    size_t count = 0;
    for (size_t i = 0; i < all_count; i++) {
        bool came_back = i > 0 && all[i].name[0] != '\0' && strcmp(all[i].name, all[i - 1].name) == 0;
        if (all[i].left_ms != ALIVE && !came_back) {
            insert_by_departure(members, count++, &all[i]);
        }
    }
    return count;
}

bool key_absentees_list(selkie_node *node, struct absentee members[ABSENTEES_MAX], size_t *count) {
    size_t size = count_all(node) * sizeof *members;
    struct absentee *all = node_allocate(node, size);
    if (all == NULL) {
        return false;
    }
    size_t all_count = list_all(node, all);
    qsort(all, all_count, sizeof *all, compare_by_name);
    *count = select_absentees(all, all_count, members);
    node_release(node, all, size);
    return true;
}

/* The key that encrypted at `left_ms` is the first key whose use ended after that time. */
size_t key_absentees_keys(const selkie_node *node, uint64_t left_ms, uint32_t indexes[SELKIE_KEYS_MAX]) {
    const struct keys *keys = &node->keys;
    uint64_t ended_ms = UINT64_MAX;
    size_t count = 0;
    for (uint32_t i = 0; i < keys->count; i++) {
        uint64_t until_ms = i == 0 ? UINT64_MAX - 1 : keys->dates[i].used_until_ms;
        if (keys->dates[i].added_ms > left_ms) {
            continue;
        }
        indexes[count++] = i;
        if (until_ms >= left_ms && until_ms < ended_ms) {
            ended_ms = until_ms;
            indexes[count - 1] = indexes[0];
            indexes[0] = i;
        }
    }
    return count;
}
