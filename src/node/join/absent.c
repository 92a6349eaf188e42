#include "node/join/absent.h"

#include <string.h>

#include "node/core/state.h"
#include "node/snapshot/remembered.h"

#define CONNECTED_US SELKIE_S(30) /* how long members have time to come after the first one */
#define ALONE_US SELKIE_S(120)    /* and if none comes */
#define ANSWERS_US SELKIE_S(2)    /* how long answers can take */
#define PAUSE_US SELKIE_MS(10)    /* between two calls that ask for some, or list them */
#define RETRY_US SELKIE_S(1)      /* when there is memory again */

enum { TOGETHER = 8, ASKED = 3 };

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

/* It may be known as down already, by the answer to our question. */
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

/* ---- Asking ---- */

/* The token of these questions. A ping has it only after some hundred thousand years: transport/who.c. */
static uint64_t token_of(const selkie_node *node) {
    return node->ping_secret ^ UINT64_C(1) << 63;
}

bool absent_receive(selkie_node *node, const struct who_answer *answer) {
    if (answer->token != token_of(node)) {
        return false;
    }
    if (answer->has_left) {
        node_check(node, leave_declare(node, &answer->left, false));
    }
    return true;
}

/* Asks some members, beginning with a random one. */
static void ask(selkie_node *node, const struct remembered *absent) {
    struct selkie_cursor cursor;
    struct selkie_member member;
    node_random(node, &cursor, sizeof cursor);
    cursor.next_slot %= selkie_member_count(node->engine) + 1;
    for (unsigned asked = 0, rounds = 0; asked < ASKED && rounds < 2;) {
        if (!selkie_next(node->engine, &cursor, &member)) {
            cursor.next_slot = 0;
            rounds++;
        } else if (member.state != SELKIE_DOWN) {
            const struct selkie_inet to = node_identity_of(&member);
            who_ask(node, &to, token_of(node), &absent->identity);
            asked++;
        }
    }
}

/* ---- Listing ---- */

/* Returns a date as time of the host's clock, which may have begun later. A clock that was set back has later dates. */
static uint64_t time_of(const selkie_node *node, uint64_t date_ms) {
    uint64_t epoch_ms = node_date(node, 0), now_ms = node_date(node, node->now);
    return date_ms >= now_ms ? node->now : date_ms > epoch_ms ? (date_ms - epoch_ms) * 1000 : 1;
}

/* Returns false if there is no memory. Then nothing happened. */
static bool list(selkie_node *node, const struct remembered *absent) {
    const struct selkie_member down = {
        .struct_size = sizeof down, .identity = &absent->identity, .state = SELKIE_DOWN, .slot = SELKIE_NO_SLOT};
    struct selkie_member member;
    bool has_room = slots_reserve(node, selkie_member_count(node->engine)) != NULL;
    if (!has_room || selkie_apply_many(node->engine, &down, 1, false) == SELKIE_E_NO_MEMORY) {
        return false;
    }
    if (!selkie_find(node->engine, &absent->identity, &member)) {
        return true; /* there are max_members */
    }
    if (slots_reserve(node, member.slot) == NULL) {
        return true;
    }
    bool is_news = absent->status == SELKIE_MEMBER_ALIVE;
    history_restore(node, &member, is_news ? node->now : time_of(node, absent->since_ms), absent->data,
                    absent->data_size);
    name_index_update(node, &member);
    changes_add_absent(node, &member, is_news);
    return true;
}

/* First all are asked for, and some seconds later those of which nothing was heard are listed. */
void absent_list(selkie_node *node) {
    struct remembered member;
    size_t place = node->absent_place;
    for (unsigned count = 0; remembered_next_former(node, &place, &member); node->absent_place = place) {
        if (!is_absent(node, &member)) {
            continue;
        }
        if (count++ == TOGETHER) {
            node_set_deadline(node, DEADLINE_ABSENT, PAUSE_US);
            return;
        }
        if (!node->absent_asked) {
            ask(node, &member);
        } else if (!list(node, &member)) {
            node_set_deadline(node, DEADLINE_ABSENT, RETRY_US);
            return;
        }
    }
    if (node->absent_asked) {
        snapshot_change(node, false);
        return;
    }
    node->absent_asked = true;
    node->absent_place = 0;
    node_set_deadline(node, DEADLINE_ABSENT, ANSWERS_US);
}
