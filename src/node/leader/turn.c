#include "node/leader/turn.h"

#include <sodium.h>
#include <string.h>

#include "node/core/state.h"

#define TURN_US SELKIE_S(1)       /* between two candidates */
#define SETTLE_US SELKIE_MS(1500) /* after joining, until a node knows the other members */
#define SEED_WAIT_US SELKIE_S(15) /* for seeds that do not answer */
#define DATA_WAIT_US SELKIE_S(10) /* for the data of a member, which may be the leader */

_Static_assert(crypto_shorthash_KEYBYTES == sizeof((struct turn *)0)->key, "a key of SipHash");

/* The scores are those of the owners of a key, all with the weight 1. Each election has its own, which spreads the
 * leaders over the members. */
void turn_init(struct election *election) {
    const char *key = election->name[0] != '\0' ? election->name : "leader";
    election->turn = (struct turn){.eligible_since = NEVER, .vacant_since = NEVER};
    crypto_generichash(election->turn.key, sizeof election->turn.key, (const unsigned char *)key, strlen(key), NULL, 0);
}

void turn_notify(selkie_node *node, const struct selkie_notification *notification) {
    if (notification->kind == SELKIE_NOTIFY_ACTIVE && node->leader.joined_at == NEVER) {
        node->leader.joined_at = node->now;
    }
}

void turn_restart(selkie_node *node, struct election *election) {
    election->turn.eligible_since = node->now;
}

void turn_cancel(struct election *election) {
    election->turn.vacant_since = NEVER;
}

/* ---- Does this node know enough to tell that nobody leads? (P36.16) ---- */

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

static bool is_informed(const selkie_node *node, const struct turn *turn) {
    if (node->leader.joined_at == NEVER) {
        return node->now - turn->eligible_since >= (has_other_seeds(node) ? SEED_WAIT_US : SETTLE_US);
    }
    return node->now - node->leader.joined_at >= SETTLE_US && has_all_member_data(node);
}

/* ---- The order (P36.32) ---- */

static uint64_t voter_score(const struct election *election, const struct selkie_inet *address) {
    unsigned char input[SELKIE_INET_ADDR_SIZE + 1] = {0}, hash[crypto_shorthash_BYTES];
    struct selkie_reader reader = {hash, sizeof hash, false};
    uint64_t score = 0;
    memcpy(input, address, SELKIE_INET_ADDR_SIZE);
    crypto_shorthash(hash, input, sizeof input, election->turn.key);
    selkie_get_u64(&reader, &score);
    return score;
}

struct rank turn_own_rank(const selkie_node *node, const struct election *election) {
    return (struct rank){election->settings.priority, voter_score(election, node_self(node))};
}

struct rank turn_rank_of(const struct election *election, const struct voter *voter) {
    return (struct rank){voter->entry.priority, voter_score(election, &voter->address)};
}

bool turn_outranks(struct rank one, struct rank other) {
    return one.priority != other.priority ? one.priority > other.priority : one.score > other.score;
}

/* Members that have just joined are not ready to stand, so they get their turn only if they have a higher priority. */
static uint32_t count_candidates_ahead(const selkie_node *node, const struct election *election) {
    const struct rank own = turn_own_rank(node, election);
    struct selkie_cursor cursor = {0};
    struct voter voter;
    uint32_t count = 0;
    while (voters_next(node, election, &cursor, &voter)) {
        bool is_awaited = voter.entry.priority > own.priority || known_for(node, &voter.member) >= SETTLE_US;
        count += voter.can_stand && is_awaited && turn_outranks(turn_rank_of(election, &voter), own);
    }
    return count;
}

/* ---- The successor (P36.37) ---- */

bool turn_is_candidate(const selkie_node *node, const struct election *election, uint64_t score) {
    struct selkie_cursor cursor = {0};
    struct voter voter;
    while (voters_next(node, election, &cursor, &voter)) {
        if (voter.can_stand && voter_score(election, &voter.address) == score) {
            return true;
        }
    }
    return false;
}

/* The Release is repeated, which must not prolong the wait. */
void turn_note_successor(selkie_node *node, struct election *election, const struct leader_request *release) {
    struct turn *turn = &election->turn;
    if (release->successor != 0 && release->term > turn->successor.after_term) {
        turn->successor.score = release->successor;
        turn->successor.after_term = release->term;
        turn->successor.until = node->now + YIELD_US;
    }
}

static bool has_successor(const selkie_node *node, const struct election *election) {
    const struct turn *turn = &election->turn;
    return node->now < turn->successor.until && turn->successor.after_term == election->terms.highest;
}

bool turn_is_yielding(const selkie_node *node, const struct election *election) {
    return has_successor(node, election) && turn_is_candidate(node, election, election->turn.successor.score);
}

bool turn_has_come(selkie_node *node, struct election *election) {
    struct turn *turn = &election->turn;
    if (has_successor(node, election) && turn->successor.score == turn_own_rank(node, election).score) {
        return true;
    }
    if (!is_informed(node, turn) || turn_is_yielding(node, election)) {
        return false;
    }
    if (turn->vacant_since == NEVER) {
        turn->vacant_since = node->now;
    }
    return node->now - turn->vacant_since >= count_candidates_ahead(node, election) * TURN_US;
}
