/* The member table: the known members, their identities and states. It finds members by address, decides which updates
 * are newer, and gives the next member to probe and random members, each in O(1). */
#ifndef SELKIE_ENGINE_MEMBERS_H
#define SELKIE_ENGINE_MEMBERS_H

#include "base/memory.h"
#include "base/pages.h"
#include "base/random.h"
#include "engine/identity.h"
#include "engine/index.h"
#include "selkie/bytes.h"

#define MEMBERS_NO_LIMIT ((uint32_t)INT32_MAX)

enum { MEMBERS_BATCH = INDEX_BATCH };

struct members {
    const struct selkie_identity_type *type;
    struct random *random;
    struct pages records; /* by slot: see members.c. In a free slot only its timers are valid */

    /* Slots: [ probed this round | not yet probed | failed | left or evicted ]. Among the failed the latest mostly come
     * first. */
    struct pages order;

    struct pages position; /* by slot: its place in `order`; in a free slot: the next free slot */
    struct index index;    /* by address */
    uint32_t probed;       /* end of the first part of `order` */
    uint8_t round;         /* number of the probing round, modulo 256 */
    uint32_t active;       /* end of the second part: the number of active members */
    uint32_t not_final;    /* end of the third part: the number of active and failed members */
    uint32_t count;        /* the number of members */
    uint32_t suspects;     /* the number of suspects */
    uint32_t used_slots;   /* slots that were ever used */
    uint32_t free_slot;    /* the first free one of those, or SELKIE_NO_SLOT */
    uint32_t limit;        /* the most members; MEMBERS_NO_LIMIT: no limit */
    bool refutable;        /* a down member can refute that, like a suspect; false at first */
};

/* The incarnation of a down member that cannot refute, because it left or was evicted. */
#define MEMBERS_FINAL UINT16_MAX

/* How an update relates to the record in the table. */
enum members_precedence {
    MEMBERS_UNKNOWN,       /* the address is unknown */
    MEMBERS_NOT_NEWER,     /* the same identity, and the update is not newer */
    MEMBERS_NEWER,         /* the same identity, and the update is newer */
    MEMBERS_OTHER_IDENTITY /* the address is known under another identity */
};

/* What an update changed. If `changed` is false, only `slot` says something. */
struct members_change {
    uint32_t slot; /* of the address; SELKIE_NO_SLOT if it is still unknown */
    bool changed;
    bool was_active; /* before; false if it was unknown */
    bool had_left;
    bool is_active;
    bool renamed; /* another identity was replaced: members_apply copied it to *replaced */
    bool was_suspect, is_suspect;
};

static inline struct members_change members_no_change(uint32_t slot) {
    struct members_change change;
    memset(&change, 0, sizeof change);
    change.slot = slot;
    return change;
}

/* Returns true if a suspect refuted: it is alive now, under the same identity. */
static inline bool members_is_refutation(const struct members_change *change) {
    return change->was_suspect && change->is_active && !change->renamed && !change->is_suspect;
}

/* Returns true if it pays to fetch memory ahead. */
static inline bool members_is_large(const struct members *members) {
    return members->count >= INDEX_LARGE;
}

/* Makes an empty table without allocating. `type` and `random` must outlive it. */
void members_init(struct members *members, const struct selkie_identity_type *type,
                  const struct selkie_allocator *allocator, struct random *random, const struct hash_key *hash_key,
                  uint32_t limit);

void members_free(struct members *members);

/* Makes room for `more` new members, up to the limit. Returns false if there is no memory. */
bool members_grow(struct members *members, uint32_t more);
static inline bool members_reserve(struct members *members, uint32_t more) {
    return more <= members->records.capacity - members->count || members_grow(members, more);
}

/* Returns the bytes of an arena that a table of `limit` members takes. */
uint64_t members_bytes(const struct selkie_identity_type *type, uint32_t limit);

/* Returns the slot of the member with this address, or SELKIE_NO_SLOT. */
uint32_t members_find(const struct members *members, const void *address);

/* The slot of an address, or SELKIE_NO_SLOT. Then the address can be inserted, which needs its hash. */
struct members_location {
    uint32_t slot;
    uint64_t hash;
};
struct members_location members_locate(const struct members *members, const void *address);

/* Returns the slot of the member with exactly this identity, or SELKIE_NO_SLOT. */
uint32_t members_find_identity(const struct members *members, const void *identity);

/* Finds the slots of up to MEMBERS_BATCH addresses. In a large table this is faster than one by one. */
void members_find_several(const struct members *members, const void *const *addresses, uint32_t count, uint32_t *slots);

/* Fetches the memory that finding or inserting these members needs. */
static inline void members_prefetch(const struct members *members, const void *const *addresses, uint32_t count) {
    index_prefetch(&members->index, addresses, count);
}

/* Returns true if there is a member in this slot. */
bool members_has(const struct members *members, uint32_t slot);

/* Returns true if the member in this slot has this address. */
bool members_is_at(const struct members *members, uint32_t slot, const void *address);

/* Describe or write the member in this slot, or return only its identity, state or incarnation. The identity is
 * borrowed from the table and not aligned. */
void members_describe(const struct members *members, uint32_t slot, struct selkie_member *member);
bool members_write(const struct members *members, uint32_t slot, struct selkie_writer *writer);
const void *members_identity(const struct members *members, uint32_t slot);
uint8_t members_state(const struct members *members, uint32_t slot);
uint16_t members_incarnation(const struct members *members, uint32_t slot);

/* Returns true if `bytes` are what members_write writes for the member in this slot (or SELKIE_NO_SLOT), and it is
 * alive. */
bool members_matches_packed(const struct members *members, uint32_t slot, const unsigned char *bytes);

bool members_is_active(const struct members *members, uint32_t slot);

/* Returns true if the member left or was evicted, so that it cannot refute being down. */
bool members_is_final(const struct members *members, uint32_t slot);

/* Returns the slot of this identity if it is down for good, or SELKIE_NO_SLOT. Without refutable_down there is none. */
uint32_t members_find_final(const struct members *members, const void *identity);

/* Compares an update with the record in this slot, which is that of the update's address, or SELKIE_NO_SLOT. */
enum members_precedence members_compare(const struct members *members, uint32_t slot,
                                        const struct selkie_member *update);

/* Inserts a member whose address is unknown; `hash` comes from members_locate. Returns its slot, or SELKIE_NO_SLOT if
 * it is over the limit. There must be memory for it. */
uint32_t members_insert(struct members *members, const struct selkie_member *member, uint64_t hash);

/* Applies an update of the known member in this slot. `standing` comes from members_compare. If another identity was
 * replaced, it is copied to *replaced. */
void members_apply(struct members *members, uint32_t slot, enum members_precedence precedence,
                   const struct selkie_member *update, struct members_change *change, struct identity *replaced);

/* Removes the member in this slot from the table. It must be down. */
void members_remove(struct members *members, uint32_t slot);

/* Returns how many more members the limit allows. */
static inline uint32_t members_free_slots(const struct members *members) {
    return members->limit - members->count;
}

/* Returns the slot of a random down member, or SELKIE_NO_SLOT. */
uint32_t members_random_down(const struct members *members);

/* The number of failed members, which may return under the same identity, and the slot of the nth. The latest to fail
 * comes first. */
static inline uint32_t members_failed(const struct members *members) {
    return members->not_final - members->active;
}
uint32_t members_failed_at(const struct members *members, uint32_t nth);

/* Returns the slot of the next member to probe, or SELKIE_NO_SLOT if none is active. In each round every active member
 * is probed once, in random order. */
uint32_t members_next_probe(struct members *members);

/* The timers that can be in flight for a slot. They stay with the slot when its member changes. */
enum members_timer {
    MEMBERS_REMOVE_TIMER = 0x80,   /* RemoveDown */
    MEMBERS_SUSPICION_TIMER = 0x40 /* ChangeSuspectToDown of an untracked suspicion */
};
bool members_has_timer(const struct members *members, uint32_t slot, enum members_timer timer);
void members_set_timer(struct members *members, uint32_t slot, enum members_timer timer, bool pending);

/* Note a number for the time when the member in this slot last refuted, and return it. 0: not under this identity. */
void members_set_last_refutation(struct members *members, uint32_t slot, uint8_t window);
uint8_t members_last_refutation(const struct members *members, uint32_t slot);

/* Draws random members, each at most once. No update may be applied meanwhile. */
struct members_sample {
    struct members *members;
    uint32_t begin[2], end[2]; /* two parts of `order` still to draw from, from begin[i] up to end[i] */
};

struct members_sample members_sample_active(struct members *members);
struct members_sample members_sample_down(struct members *members);
struct members_sample members_sample_failed(struct members *members);

/* Returns the slot of the next member, or SELKIE_NO_SLOT. */
uint32_t members_sample_next(struct members_sample *sample);

/* Draws the next `count` members, at most MEMBERS_BATCH. Returns how many were left. This is faster than one by
 * one. */
uint32_t members_sample_several(struct members_sample *sample, uint32_t count, uint32_t *slots);

/* Fetches the memory of the next `count` members, if they will be drawn one by one. */
void members_sample_prefetch(struct members_sample sample, uint32_t count);

#endif
