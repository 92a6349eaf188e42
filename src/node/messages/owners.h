/* Which member owns a key, by rendezvous hashing: selkie/owners.h. Section 35 of docs/protocol/messages.md has the
 * rules.
 *
 * A *candidate* is a member that could own a key. `among` filters the candidates by tag or service. They rank by
 * *tier*, which prefers members that take messages and are available, and then by *score*: the highest of several
 * SipHashes. A member with the weight N has N *units*, and gets one hash for each. The hashed input is the member's
 * address, or its *ID* (the tag `owner-id`), stored as 64-bit *words*. Of several members with one ID, the latest
 * generation *supersedes* the others. The names of the agent's *jobs* are keys too. The *cache* keeps a *list* of
 * candidates for each recently used filter. */
#ifndef SELKIE_NODE_MESSAGES_OWNERS_H
#define SELKIE_NODE_MESSAGES_OWNERS_H

#include "node/messages/delivery.h"

/* What is hashed of a member. */
struct score_input {
    const uint64_t *words; /* for the unit 0 */
    uint16_t size;         /* of the address or ID, in bytes */
    uint8_t weight;
};

struct candidate {
    struct score_input input;
    struct selkie_inet address;
    uint8_t tier; /* a higher tier wins whatever the scores are: first by accepting messages, then by availability */
    bool is_alive;
    bool may_share_id; /* it has an `owner-id`, and candidate_is_superseded may be true */
};

/* Orders two candidates by their address or ID, for qsort. */
int candidate_compare_inputs(const void *one, const void *other);

/* Returns true if another member matches `among`, which may be NULL. */
bool candidate_is_among(const selkie_node *node, const struct selkie_member *member, const char *among);

#define CANDIDATE_LISTS 8u

struct candidate_list {
    uint64_t last_use; /* 0: the list is not in use */
    char *among;       /* a copy of the filter's */
    bool is_job;
    struct candidate *candidates;
    uint32_t count, capacity;
    uint64_t *words; /* of the candidates' inputs */
    uint32_t word_count, word_capacity;
};

/* Fills an empty list with the candidates for keys that are not superseded. Returns false if out of memory, and leaves
 * the list empty. */
bool candidate_list_fill(const selkie_node *node, struct candidate_list *list, const char *among);
void candidate_list_free(const selkie_node *node, struct candidate_list *list);

struct candidate_cache {
    struct candidate_cache *writable; /* points to this struct, since lookups take a const node */
    struct candidate_list lists[CANDIDATE_LISTS];
    uint64_t uses;
    uint64_t view_digest; /* of the member list that the lists were made from */
    bool is_stale;
    uint64_t invalidations; /* for other modules that keep a list */
};

void candidate_cache_init(selkie_node *node);
void candidate_cache_free(selkie_node *node);

/* Call it for every notification of the engine. The cache also compares the engine's digest of the member list, but
 * that digest does not change with suspicions, or with the data that we remember of failed members. */
void candidate_cache_invalidate(selkie_node *node);

/* Finds the owner of a key, which may be this node. Returns false if there is none, or it accepts no messages. */
bool owners_find(const selkie_node *node, const void *key, size_t key_size, const char *among,
                 struct selkie_inet *owner);

/* Returns true if the message's key has an owner, and that owner is not at the address `from`. */
bool owners_has_moved(const selkie_node *node, const struct message *message, const struct selkie_inet *from);

/* Makes host.owners_changed due, even if the candidates are the same. */
void owner_changes_force(selkie_node *node);

/* Calls host.owners_changed. Returns false if that is not due. */
bool owner_changes_deliver(selkie_node *node);

#endif
