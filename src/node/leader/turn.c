#include "node/leader/turn.h"

#include <sodium.h>
#include <string.h>

#include "node/core/state.h"
#include "node/leader/voters.h"

#define TURN_US SELKIE_S(1)       /* between two candidates */
#define SETTLE_US SELKIE_MS(1500) /* after joining, until a node knows the other members */
#define SEED_WAIT_US SELKIE_S(15) /* for seeds that do not answer */
#define DATA_WAIT_US SELKIE_S(10) /* for the data of a member, which may be the leader */

void turn_init(selkie_node *node) {
    node->leader.turn = (struct turn){.joined_at = NEVER, .eligible_since = NEVER, .vacant_since = NEVER};
}

void turn_notify(selkie_node *node, const struct selkie_notification *notification) {
    struct turn *turn = &node->leader.turn;
    if (notification->kind == SELKIE_NOTIFY_ACTIVE && turn->joined_at == NEVER) {
        turn->joined_at = node->now;
    }
}

void turn_restart(selkie_node *node) {
    node->leader.turn.eligible_since = node->now;
}

void turn_cancel(selkie_node *node) {
    node->leader.turn.vacant_since = NEVER;
}

/* ---- Does this node know enough to tell that nobody leads? ---- */

static bool has_other_seeds(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    while (selkie_node_next_seed(node, &cursor, &seed)) {
        if (!seed.is_self) {
            return true;
        }
    }
    return false;
}

static uint64_t known_for(const selkie_node *node, const struct selkie_member *member) {
    const struct member_history *history = history_find(node, member->slot);
    return history != NULL ? node->now - history->known_since : NEVER;
}

static bool has_all_member_data(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (selkie_next(node->engine, &cursor, &member)) {
        size_t size;
        if (member.state != SELKIE_DOWN && selkie_member_data(node->engine, member.identity, &size) == NULL &&
            known_for(node, &member) < DATA_WAIT_US) {
            return false;
        }
    }
    return true;
}

static bool is_informed(const selkie_node *node) {
    const struct turn *turn = &node->leader.turn;
    if (turn->joined_at == NEVER) {
        return node->now - turn->eligible_since >= (has_other_seeds(node) ? SEED_WAIT_US : SETTLE_US);
    }
    return node->now - turn->joined_at >= SETTLE_US && has_all_member_data(node);
}

/* ---- The order: that of the owners of the key "leader", all with the weight 1 ---- */

static uint64_t score_of(const unsigned char key[crypto_shorthash_KEYBYTES], const struct selkie_inet *address) {
    unsigned char input[SELKIE_INET_ADDR_SIZE + 1] = {0}, hash[crypto_shorthash_BYTES];
    struct selkie_reader reader = {hash, sizeof hash, false};
    uint64_t score = 0;
    memcpy(input, address, SELKIE_INET_ADDR_SIZE);
    crypto_shorthash(hash, input, sizeof input, key);
    selkie_get_u64(&reader, &score);
    return score;
}

/* Members that have just joined are not ready to stand, so nobody waits for them. */
static uint32_t count_candidates_ahead(const selkie_node *node) {
    unsigned char key[crypto_shorthash_KEYBYTES];
    crypto_generichash(key, sizeof key, (const unsigned char *)"leader", sizeof "leader" - 1, NULL, 0);
    uint64_t own_score = score_of(key, node_self(node));
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    uint32_t count = 0;
    while (voters_next(node, &cursor, &member)) {
        count += member.state == SELKIE_ALIVE && known_for(node, &member) >= SETTLE_US &&
                 score_of(key, member.identity) > own_score;
    }
    return count;
}

bool turn_has_come(selkie_node *node) {
    struct turn *turn = &node->leader.turn;
    if (!is_informed(node)) {
        return false;
    }
    if (turn->vacant_since == NEVER) {
        turn->vacant_since = node->now;
    }
    return node->now - turn->vacant_since >= count_candidates_ahead(node) * TURN_US;
}
