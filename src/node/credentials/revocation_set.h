/* The revocations of one authority: for each name, the one with the highest `before`. The set only grows.
 *
 * A revocation revokes the certificates of its name whose serial is below `before`. The names are hashed into
 * *buckets*. Members compare the sum of the hashes in each bucket, and the sum of all, the *digest*, to find what
 * differs. */
#ifndef SELKIE_NODE_CREDENTIALS_REVOCATION_SET_H
#define SELKIE_NODE_CREDENTIALS_REVOCATION_SET_H

#include "base/hash_table.h"
#include "node/credentials/certificate.h"
#include "selkie/node.h"

/* In a full set, the revocation of a new name loses, because dropping an old one would let its credential in again. A
 * name that is in the set can still be revoked further. Only a new authority begins with an empty set. */
enum { REVOCATIONS_MAX = 32768 };
enum { REVOCATION_BUCKETS = 64 };

struct held_revocation {
    struct revocation revocation; /* points to `bytes` */
    struct hash_link by_name;
    uint64_t number;  /* see revocations/revocations.h */
    bool is_reported; /* to the host */
    uint32_t bucket;  /* by its name */
    uint32_t hash;    /* of its name and `before` */
    unsigned char bytes[REVOCATION_MAX];
};

/* All zeros is an empty set. */
struct revocation_set {
    struct hash_table by_name;
    struct held_revocation **items; /* they keep their index and address */
    uint32_t count, capacity;
    uint32_t sums[REVOCATION_BUCKETS]; /* of the hashes in each bucket */
    uint32_t digest;                   /* the sum of all hashes */
};

/* Returns NULL if the set has none for this name. */
const struct held_revocation *revocation_set_find(const struct revocation_set *set, const char *name);

/* Returns true if the set has no revocation for this name that is as high. */
bool revocation_set_lacks(const struct revocation_set *set, const struct revocation *revocation);

/* Adds a revocation that the set lacks. The caller has verified it. Returns 0, TOO_MANY or NO_MEMORY. */
int revocation_set_add(selkie_node *node, struct revocation_set *set, const struct revocation *revocation);

/* Makes space for a merge, which then cannot fail. Returns 0, TOO_MANY or NO_MEMORY. */
int revocation_set_reserve(selkie_node *node, struct revocation_set *set, const struct revocation_set *other);

/* Moves all revocations of `other`, which the set must lack. Afterwards `other` can only be freed. */
void revocation_set_merge(selkie_node *node, struct revocation_set *set, struct revocation_set *other);

void revocation_set_free(selkie_node *node, struct revocation_set *set);

#endif
