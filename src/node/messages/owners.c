#include "node/messages/owners.h"

#include <string.h>

#include "node/core/state.h"
#include "node/messages/candidate_cache.h"
#include "node/messages/candidates.h"
#include "node/messages/score.h"

struct owner {
    struct selkie_inet address;
    uint8_t tier;
    uint64_t score;
};

/* The best candidates so far, best first. */
struct ranking {
    const struct candidate_filter *filter;
    struct score_key key;
    struct owner owners[SELKIE_NODE_OWNERS_MAX];
    size_t count, capacity;
    size_t alive; /* how many of all candidates are alive */
};

static bool outranks(uint8_t tier, uint64_t score, const struct owner *other) {
    return tier != other->tier ? tier > other->tier : score > other->score;
}

static void insert_owner(struct ranking *ranking, const struct candidate *candidate, uint64_t score) {
    ranking->count += ranking->count < ranking->capacity;
    size_t index = ranking->count - 1;
    for (; index > 0 && outranks(candidate->tier, score, &ranking->owners[index - 1]); index--) {
        ranking->owners[index] = ranking->owners[index - 1];
    }
    ranking->owners[index] = (struct owner){candidate->address, candidate->tier, score};
}

static void rank_candidates(const selkie_node *node, struct ranking *ranking, const struct candidate *candidates,
                            size_t count) {
    for (const struct candidate *candidate = candidates; candidate < candidates + count; candidate++) {
        uint64_t score = score_of(&ranking->key, &candidate->input);
        bool is_listed = ranking->count < ranking->capacity ||
                         (ranking->count > 0 && outranks(candidate->tier, score, &ranking->owners[ranking->count - 1]));
        if (is_listed && !(candidate->may_share_id && candidate_is_superseded(node, candidate, ranking->filter))) {
            insert_owner(ranking, candidate, score);
        }
        ranking->alive += candidate->is_alive;
    }
}

static void rank_uncached(const selkie_node *node, struct ranking *ranking) {
    struct selkie_cursor cursor = {0};
    struct candidate candidate;
    uint64_t words[SCORE_WORDS_MAX];
    while (candidates_next(node, ranking->filter, &cursor, &candidate, words)) {
        rank_candidates(node, ranking, &candidate, 1);
    }
}

/* Counts in *alive the members that are alive and can own the key. */
static size_t list_owners(const selkie_node *node, const struct candidate_filter *filter, const void *key,
                          size_t key_size, struct selkie_inet *owners, size_t capacity, size_t *alive) {
    struct ranking ranking;
    ranking.filter = filter;
    ranking.key = score_key_of(key, key_size);
    ranking.capacity = min_size(capacity, SELKIE_NODE_OWNERS_MAX);
    ranking.count = ranking.alive = 0;
    const struct candidate_list *cached = candidate_cache_get(node, filter);
    if (cached != NULL) {
        rank_candidates(node, &ranking, cached->candidates, cached->count);
    } else {
        rank_uncached(node, &ranking);
    }
    for (size_t i = 0; i < ranking.count; i++) {
        owners[i] = ranking.owners[i].address;
    }
    *alive = ranking.alive;
    return ranking.count;
}

bool owners_find(const selkie_node *node, const void *key, size_t key_size, const char *among,
                 struct selkie_inet *owner) {
    const struct candidate_filter filter = {among, .is_for_message = true};
    struct selkie_inet first;
    size_t alive;
    bool found = list_owners(node, &filter, key, key_size, &first, 1, &alive) == 1 && peers_take_messages(node, &first);
    if (found) {
        *owner = first;
    }
    return found;
}

bool owners_has_moved(const selkie_node *node, const struct message *message, const struct selkie_inet *from) {
    struct selkie_inet owner;
    return owners_find(node, message_key(message), message->key_size, message_among(message), &owner) &&
           !selkie_inet_same_address(&owner, from);
}

size_t selkie_node_owners(const selkie_node *node, const void *key, size_t key_size, const char *among,
                          struct selkie_inet *owners, size_t capacity) {
    const struct candidate_filter filter = {among, .is_job = false};
    size_t alive;
    return list_owners(node, &filter, key, key_size, owners, capacity, &alive);
}

size_t selkie_node_job_owners(const selkie_node *node, const void *job, size_t job_size, const char *among,
                              struct selkie_inet *owners, size_t capacity, size_t *alive) {
    const struct candidate_filter filter = {among, .is_job = true};
    return list_owners(node, &filter, job, job_size, owners, capacity, alive);
}
