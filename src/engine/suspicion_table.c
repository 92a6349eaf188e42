/* The table of tracked suspicions. It stores the suspect's identity, because a timer is too small for it, and because
 * the member table may have another identity for that address when the timer fires. For accusers it stores only hashes,
 * which are enough to tell whether an accuser is new. */
#include "engine/suspicion_table.h"

#include "base/memory.h"

/* Returns the size of an identity, padded so that the struct suspicion after it is aligned. */
static size_t identity_bytes(const struct selkie_identity_type *type) {
    return ((size_t)type->size + 3) / 4 * 4;
}

static size_t item_bytes(const struct selkie_identity_type *type, uint32_t accusers) {
    return identity_bytes(type) + sizeof(struct suspicion) + accusers * sizeof(uint32_t) + INDEX_LINK_BYTES;
}

const void *suspicion_table_identity(const struct suspicion_table *suspicions, uint32_t number) {
    return pages_at(&suspicions->items, number);
}

struct suspicion *suspicion_table_at(const struct suspicion_table *suspicions, uint32_t number) {
    unsigned char *item = (unsigned char *)pages_at(&suspicions->items, number);
    return (struct suspicion *)(void *)(item + identity_bytes(suspicions->type));
}

uint32_t *suspicion_table_accusers(const struct suspicion_table *suspicions, uint32_t number) {
    return (uint32_t *)(void *)(suspicion_table_at(suspicions, number) + 1);
}

void suspicion_table_init(struct suspicion_table *suspicions, const struct selkie_identity_type *type,
                          const struct selkie_allocator *allocator, const struct hash_key *hash_key, uint32_t limit,
                          uint32_t accusers) {
    suspicions->type = type;
    size_t bytes = item_bytes(type, accusers);
    pages_init(&suspicions->items, allocator, bytes, limit);
    index_init(&suspicions->index, &suspicions->items, type->addr_size, bytes - INDEX_LINK_BYTES, hash_key);
    suspicions->accusers = accusers;
    suspicions->used = 0;
    suspicions->free = SUSPICION_NONE;
    suspicions->serial = 0;
    suspicions->oldest_serial = 0;
}

bool suspicion_table_reserve(struct suspicion_table *suspicions, uint32_t count) {
    return pages_reserve(&suspicions->items, count) &&
           (suspicions->accusers == 0 || index_reserve(&suspicions->index, suspicions->items.capacity));
}

void suspicion_table_free(struct suspicion_table *suspicions) {
    suspicions->used = 0;
    index_free(&suspicions->index);
    pages_free(&suspicions->items);
}

uint64_t suspicion_table_bytes(const struct selkie_identity_type *type, uint32_t limit, uint32_t accusers) {
    return pages_bytes(item_bytes(type, accusers), limit) + (accusers == 0 ? 0 : index_bytes(limit));
}

/* ---- adding and removing ---- */

static void remove_from_index(struct suspicion_table *suspicions, uint32_t number) {
    if (suspicion_table_at(suspicions, number)->is_indexed) {
        index_remove(&suspicions->index, number);
        suspicion_table_at(suspicions, number)->is_indexed = false;
    }
}

/* Removes the previous suspicion of this address from the index, because a new suspicion supersedes it. */
static void unindex_previous(struct suspicion_table *suspicions, const void *address) {
    uint32_t previous = index_find(&suspicions->index, address);
    if (previous != INDEX_NONE) {
        remove_from_index(suspicions, previous);
    }
}

static void add_to_index(struct suspicion_table *suspicions, uint32_t number) {
    if (suspicions->accusers > 0) {
        index_insert(&suspicions->index, number);
        suspicion_table_at(suspicions, number)->is_indexed = true;
    }
}

uint32_t suspicion_table_add(struct suspicion_table *suspicions, const void *identity, uint16_t incarnation) {
    unindex_previous(suspicions, identity);
    uint32_t number = suspicions->free;
    if (number != SUSPICION_NONE) {
        suspicions->free = suspicion_table_at(suspicions, number)->extension_ms;
    } else if (suspicion_table_reserve(suspicions, suspicions->used + 1)) {
        number = suspicions->used++;
    } else {
        return SUSPICION_NONE;
    }
    memset(pages_at(&suspicions->items, number), 0, suspicions->items.item_size);
    memcpy(pages_at(&suspicions->items, number), identity, suspicions->type->size);
    struct suspicion *suspicion = suspicion_table_at(suspicions, number);
    suspicion->serial = suspicions->serial++;
    suspicion->accuser = SELKIE_NO_SLOT;
    suspicion->incarnation = incarnation;
    suspicion->reminders = 0;
    suspicion->is_running = true;
    add_to_index(suspicions, number);
    return number;
}

/* Puts the entry of an ended suspicion on the free list, unless a pending timer still refers to it. */
static void free_entry_if_unused(struct suspicion_table *suspicions, uint32_t number) {
    struct suspicion *suspicion = suspicion_table_at(suspicions, number);
    if (suspicion->timers == 0) {
        suspicion->extension_ms = suspicions->free;
        suspicions->free = number;
    }
}

void suspicion_table_remove(struct suspicion_table *suspicions, uint32_t number) {
    remove_from_index(suspicions, number);
    struct suspicion *suspicion = suspicion_table_at(suspicions, number);
    suspicion->is_running = false;
    free_entry_if_unused(suspicions, number);
}

bool suspicion_table_timer_fired(struct suspicion_table *suspicions, uint32_t number) {
    struct suspicion *suspicion = suspicion_table_at(suspicions, number);
    if (suspicion->timers > 0) {
        suspicion->timers--;
    }
    if (!suspicion->is_running) {
        free_entry_if_unused(suspicions, number);
    }
    return suspicion->is_running;
}

void suspicion_table_clear(struct suspicion_table *suspicions) {
    for (uint32_t number = 0; number < suspicions->used; number++) {
        struct suspicion *suspicion = suspicion_table_at(suspicions, number);
        if (suspicion->is_running || suspicion->timers > 0) {
            suspicion->timers = 0;
            suspicion_table_remove(suspicions, number);
        }
    }
}

/* ---- finding ---- */

uint32_t suspicion_table_of_timer(const struct suspicion_table *suspicions, uint32_t number, uint32_t serial) {
    if (number >= suspicions->used) {
        return SUSPICION_NONE;
    }
    const struct suspicion *suspicion = suspicion_table_at(suspicions, number);
    bool in_use = suspicion->is_running || suspicion->timers > 0;
    return in_use && suspicion->serial == serial ? number : SUSPICION_NONE;
}

/* Returns true if the suspicion began before the last suspicion_table_make_stale. Serials wrap around, so this compares
 * their distances from the next serial. */
static bool is_stale(const struct suspicion_table *suspicions, const struct suspicion *suspicion) {
    return suspicions->serial - suspicion->serial > suspicions->serial - suspicions->oldest_serial;
}

uint32_t suspicion_table_find(const struct suspicion_table *suspicions, const void *identity, uint16_t incarnation) {
    uint32_t number = index_find(&suspicions->index, identity);
    if (number == INDEX_NONE) {
        return SUSPICION_NONE;
    }
    const struct suspicion *suspicion = suspicion_table_at(suspicions, number);
    bool same = suspicion->incarnation == incarnation &&
                identity_equal(suspicions->type, suspicion_table_identity(suspicions, number), identity);
    return same && !is_stale(suspicions, suspicion) ? number : SUSPICION_NONE;
}

void suspicion_table_make_stale(struct suspicion_table *suspicions) {
    suspicions->oldest_serial = suspicions->serial;
}

uint32_t suspicion_table_next(const struct suspicion_table *suspicions, uint32_t number) {
    for (; number < suspicions->used; number++) {
        const struct suspicion *suspicion = suspicion_table_at(suspicions, number);
        if (suspicion->is_running && !is_stale(suspicions, suspicion)) {
            return number;
        }
    }
    return SUSPICION_NONE;
}
