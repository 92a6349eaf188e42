/* Which members can own keys, and how they rank before their scores count. */
#ifndef SELKIE_NODE_MESSAGES_CANDIDATES_H
#define SELKIE_NODE_MESSAGES_CANDIDATES_H

#include "node/messages/score.h"

struct candidate_filter {
    const char *among;   /* as in selkie_node_owners */
    bool is_job;         /* only agents are candidates */
    bool is_for_message; /* a leaving node passes over members that are known to be leaving */
};

struct candidate {
    struct score_input input;
    struct selkie_inet address;
    uint8_t tier; /* a higher tier wins whatever the scores are: first by accepting messages, then by availability */
    bool is_alive;
    bool may_share_id; /* it has an `owner-id`, and candidate_is_superseded may be true */
};

/* Iterates over the candidates, like selkie_node_next. candidate->input points into `words`. */
bool candidates_next(const selkie_node *node, const struct candidate_filter *filter, struct selkie_cursor *cursor,
                     struct candidate *candidate, uint64_t words[SCORE_WORDS_MAX]);

/* Returns true if a later candidate has the same `owner-id`. It reads the whole member list. */
bool candidate_is_superseded(const selkie_node *node, const struct candidate *candidate,
                             const struct candidate_filter *filter);

/* Returns true if another member matches `among`, which may be NULL. */
bool candidate_is_among(const selkie_node *node, const struct selkie_member *member, const char *among);

/* Hashes all that decides the owners of keys, whatever `among` is. */
uint64_t candidates_hash(const selkie_node *node);

#endif
