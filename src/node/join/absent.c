#include "node/join/absent.h"

#include <string.h>

#include "node/core/state.h"
#include "node/members/data_review.h"
#include "node/snapshot/snapshot.h"

#define CONNECTED_US SELKIE_S(30)       /* grace period after the first member is found */
#define ALONE_US SELKIE_S(120)          /* grace period if none is found */
#define ANSWERS_US SELKIE_S(2)          /* how long to wait for replies */
#define BATCH_INTERVAL_US SELKIE_MS(10) /* between two batches */
#define RETRY_US SELKIE_S(1)            /* after a lack of memory */

enum { BATCH_SIZE = 8, MEMBERS_ASKED = 3 };

void absent_init(selkie_node *node) {
    if (node->snapshot.remembered != NULL) {
        node_set_deadline(node, DEADLINE_ABSENT, ALONE_US);
    }
}

void absent_notify(selkie_node *node, const struct selkie_notification *notification) {
    bool waits = node->deadlines[DEADLINE_ABSENT] != NEVER && !node->absent_asked;
    if (notification->kind == SELKIE_NOTIFY_ACTIVE && waits) {
        node_set_deadline(node, DEADLINE_ABSENT, CONNECTED_US);
    }
}

/* The engine may already have the member as down, from a reply to our Who. */
static bool is_absent(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    if (member->status == SELKIE_MEMBER_LEFT || selkie_inet_same_address(&member->identity, node_self(node))) {
        return false;
    }
    if (!selkie_find(node->engine, &member->identity, &found)) {
        return true;
    }
    const struct member_history *history = history_find(node, found.slot);
    return found.state == SELKIE_DOWN && (history == NULL || history->known_since == 0);
}

/* Unlike is_absent, it stays true after mark_failed. */
static bool is_unseen(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    if (!selkie_find(node->engine, &member->identity, &found)) {
        return is_absent(node, member);
    }
    const struct member_history *history = history_find(node, found.slot);
    const bool is_restored = found.state == SELKIE_DOWN && history != NULL && history->known_since == node->created_at;
    return (is_restored || is_absent(node, member)) && !member_has_left(node, &found);
}

size_t selkie_node_absent_count(const selkie_node *node, uint64_t failed_within_us) {
    struct remembered member;
    size_t count = 0;
    for (size_t offset = 0; remembered_next_former(node, &offset, &member);) {
        const bool is_recent = member.since_ms + failed_within_us / 1000 > node_date(node, node->now);
        const bool had_data = member.data_size > 0; /* otherwise it is probably the former address of another member */
        count += had_data && (member.status == SELKIE_MEMBER_ALIVE || is_recent) && is_unseen(node, &member) &&
                 !duplicate_names_is_in_use(node, tags_read(member.data, member.data_size).name);
    }
    return count;
}

/* ---- Asking ---- */

/* The token of these requests. A ping would have it only after some hundred thousand years: see transport/who.c. */
static uint64_t request_token(const selkie_node *node) {
    return node->ping_secret ^ UINT64_C(1) << 63;
}

bool absent_receive(selkie_node *node, const struct who_answer *answer) {
    if (answer->token != request_token(node)) {
        return false;
    }
    if (answer->has_left) {
        node_check(node, leave_declare(node, &answer->left, false));
    }
    return true;
}

/* Asks a few consecutive members, starting at a random one. */
static void ask_whether_left(selkie_node *node, const struct remembered *absent) {
    struct selkie_cursor cursor;
    struct selkie_member member;
    node_random(node, &cursor, sizeof cursor);
    cursor.next_slot %= selkie_member_count(node->engine) + 1;
    for (unsigned asked = 0, rounds = 0; asked < MEMBERS_ASKED && rounds < 2;) {
        if (!selkie_next(node->engine, &cursor, &member)) {
            cursor.next_slot = 0;
            rounds++;
        } else if (member.state != SELKIE_DOWN) {
            const struct selkie_inet to = node_identity_of(&member);
            who_ask(node, &to, request_token(node), &absent->identity);
            asked++;
        }
    }
}

/* ---- Marking as failed ---- */

/* Converts wall-clock time to the host's clock. The result is clamped: that clock may have started later, and the wall
 * clock may have gone backwards. */
static uint64_t to_host_time(const selkie_node *node, uint64_t wall_clock_ms) {
    uint64_t epoch_ms = node_date(node, 0), now_ms = node_date(node, node->now);
    if (wall_clock_ms >= now_ms) {
        return node->now;
    }
    return wall_clock_ms > epoch_ms ? (wall_clock_ms - epoch_ms) * 1000 : 1;
}

/* Returns false, and changes nothing, if there is no memory. */
static bool mark_failed(selkie_node *node, const struct remembered *absent) {
    const struct selkie_member down = {
        .struct_size = sizeof down, .identity = &absent->identity, .state = SELKIE_DOWN, .slot = SELKIE_NO_SLOT};
    struct selkie_member member;
    bool has_slot = slots_reserve(node, selkie_member_count(node->engine)) != NULL;
    if (!has_slot || selkie_apply_many(node->engine, &down, 1, false) == SELKIE_E_NO_MEMORY) {
        return false;
    }
    if (!selkie_find(node->engine, &absent->identity, &member)) {
        return true; /* max_members is reached */
    }
    if (slots_reserve(node, member.slot) == NULL) {
        return true;
    }
    bool is_unreported = absent->status == SELKIE_MEMBER_ALIVE;
    history_restore(node, &member, is_unreported ? node->now : to_host_time(node, absent->since_ms), absent->data,
                    absent->data_size);
    name_index_update(node, &member);
    if (node->trust != NULL) {
        data_review_member(node, &member); /* P41.8 */
    }
    if (!signed_data_is_missing(node, &member)) {
        changes_add_absent(node, &member, is_unreported);
    }
    return true;
}

/* Makes two passes, in batches. The first asks about each absent member, and the second marks those as failed that are
 * still unaccounted for. */
void absent_run(selkie_node *node) {
    struct remembered member;
    size_t offset = node->absent_offset;
    for (unsigned count = 0; remembered_next_former(node, &offset, &member); node->absent_offset = offset) {
        if (!is_absent(node, &member)) {
            continue;
        }
        if (count++ == BATCH_SIZE) {
            node_set_deadline(node, DEADLINE_ABSENT, BATCH_INTERVAL_US);
            return;
        }
        if (!node->absent_asked) {
            ask_whether_left(node, &member);
        } else if (!mark_failed(node, &member)) { /* P33.9 */
            node_set_deadline(node, DEADLINE_ABSENT, RETRY_US);
            return;
        }
    }
    if (node->absent_asked) {
        snapshot_change(node, false);
        return;
    }
    node->absent_asked = true;
    node->absent_offset = 0;
    node_set_deadline(node, DEADLINE_ABSENT, ANSWERS_US);
}
