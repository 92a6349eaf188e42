/* The table of tracked suspicions. It stores the suspect's identity, because a timer is too small for it, and because
 * the member table may have another identity for that address when the timer fires. For accusers it stores only hashes,
 * which are enough to tell whether an accuser is new.
 *
 * An *entry* holds the identity, a struct suspicion, the accusers' hashes, and a link for the index. The *index* finds
 * the latest suspicion of an address. It is used only if entries store accusers, because only confirmations need that
 * look-up. Entries are reused, so each suspicion has a *serial*, which its timers carry. A suspicion is *stale* if it
 * began in an earlier timer epoch. Free entries form a list, which starts at `free_entry` and is linked through the
 * field extension_ms. */
#include "engine/suspicion_table.h"

#include "base/memory.h"
#include "engine/plain.h"

/* Returns the size of an identity, padded so that the struct suspicion after it is aligned. */
static size_t identity_bytes(const struct selkie_identity_type *type) {
    return ((size_t)type->size + 3) / 4 * 4;
}

static size_t item_bytes(const struct selkie_identity_type *type, uint32_t accusers) {
    return identity_bytes(type) + sizeof(struct suspicion) + accusers * sizeof(uint32_t) + INDEX_LINK_BYTES;
}

const void *suspicion_table_identity(const struct suspicion_table *suspicions, uint32_t entry) {
    return pages_at(&suspicions->entries, entry);
}

struct suspicion *suspicion_table_at(const struct suspicion_table *suspicions, uint32_t entry) {
    unsigned char *item = (unsigned char *)pages_at(&suspicions->entries, entry);
    return (struct suspicion *)(void *)(item + identity_bytes(suspicions->type));
}

uint32_t *suspicion_table_accusers(const struct suspicion_table *suspicions, uint32_t entry) {
    return (uint32_t *)(void *)(suspicion_table_at(suspicions, entry) + 1);
}

/* Initialises an empty table of at most `limit` entries, each with space for `accusers` hashes. Allocates nothing
 * yet. */
void suspicion_table_init(struct suspicion_table *suspicions, const struct selkie_identity_type *type,
                          const struct selkie_allocator *allocator, const struct hash_key *hash_key, uint32_t limit,
                          uint32_t accusers) {
    suspicions->type = type;
    size_t entry_size = item_bytes(type, accusers);
    pages_init_few(&suspicions->entries, allocator, entry_size, limit, PAGES_OF_TWO); /* adding clears an entry */
    /* The key of the index is the address at the start of an entry, and its link is at the end. */
    index_init(&suspicions->index, &suspicions->entries, type->addr_size, entry_size - INDEX_LINK_BYTES, hash_key);
    suspicions->max_accusers = accusers;
    suspicions->used_entries = 0;
    suspicions->free_entry = SUSPICION_NONE;
    suspicions->next_serial = 0;
    suspicions->oldest_serial = 0;
}

bool suspicion_table_reserve(struct suspicion_table *suspicions, uint32_t count) {
    return pages_reserve(&suspicions->entries, count) &&
           (!EXTENDED(suspicions->max_accusers > 0) || index_reserve(&suspicions->index, suspicions->entries.capacity));
}

void suspicion_table_free(struct suspicion_table *suspicions) {
    suspicions->used_entries = 0;
    index_free(&suspicions->index);
    pages_free(&suspicions->entries);
}

uint64_t suspicion_table_bytes(const struct selkie_identity_type *type, uint32_t limit, uint32_t accusers) {
    return pages_bytes(item_bytes(type, accusers), limit) + (accusers == 0 ? 0 : index_bytes(limit));
}

/* ---- adding and removing ---- */

static void remove_from_index(struct suspicion_table *suspicions, uint32_t entry) {
    if (EXTENDED(suspicion_table_at(suspicions, entry)->is_indexed)) {
        index_remove(&suspicions->index, entry);
        suspicion_table_at(suspicions, entry)->is_indexed = false;
    }
}

/* Removes the previous suspicion of this address from the index, because a new suspicion supersedes it. */
static void unindex_previous(struct suspicion_table *suspicions, const void *address) {
    uint32_t previous = index_find(&suspicions->index, address);
    if (previous != INDEX_NONE) {
        remove_from_index(suspicions, previous);
    }
}

static void add_to_index(struct suspicion_table *suspicions, uint32_t entry) {
    if (EXTENDED(suspicions->max_accusers > 0)) {
        index_insert(&suspicions->index, entry);
        suspicion_table_at(suspicions, entry)->is_indexed = true;
    }
}

/* Adds a suspicion without an accuser, in a free entry or else in a new one. Returns the entry, or SUSPICION_NONE if
 * the table is full. In both cases it supersedes an earlier suspicion of the address, which can no longer be looked
 * up. */
uint32_t suspicion_table_add(struct suspicion_table *suspicions, const void *identity, uint16_t incarnation) {
    if (EXTENDED(suspicions->max_accusers > 0)) {
        unindex_previous(suspicions, identity);
    }
    uint32_t entry = suspicions->free_entry;
    if (entry != SUSPICION_NONE) {
        suspicions->free_entry = suspicion_table_at(suspicions, entry)->extension_ms; /* the next free entry */
    } else if (suspicion_table_reserve(suspicions, suspicions->used_entries + 1)) {
        entry = suspicions->used_entries++;
    } else {
        return SUSPICION_NONE;
    }
    memset(pages_at(&suspicions->entries, entry), 0, suspicions->entries.item_size);
    memcpy(pages_at(&suspicions->entries, entry), identity, suspicions->type->size);
    struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
    suspicion->serial = suspicions->next_serial++;
    suspicion->latest_accuser_slot = SELKIE_NO_SLOT; /* unknown */
    suspicion->incarnation = incarnation;
    suspicion->reminders_sent = 0;
    suspicion->is_running = true;
    add_to_index(suspicions, entry);
    return entry;
}

/* Puts the entry of an ended suspicion on the free list, unless a pending timer still refers to it. */
static void free_entry_if_unused(struct suspicion_table *suspicions, uint32_t entry) {
    struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
    if (suspicion->pending_timers == 0) {
        suspicion->extension_ms = suspicions->free_entry;
        suspicions->free_entry = entry;
    }
}

void suspicion_table_remove(struct suspicion_table *suspicions, uint32_t entry) {
    remove_from_index(suspicions, entry);
    struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
    suspicion->is_running = false;
    free_entry_if_unused(suspicions, entry);
}

/* Records that a timer of the suspicion has fired, and returns true if the suspicion is still running. The entry of an
 * ended suspicion is freed when its last timer fires. */
bool suspicion_table_timer_fired(struct suspicion_table *suspicions, uint32_t entry) {
    struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
    if (suspicion->pending_timers > 0) {
        suspicion->pending_timers--;
    }
    if (!suspicion->is_running) {
        free_entry_if_unused(suspicions, entry);
    }
    return suspicion->is_running;
}

void suspicion_table_clear(struct suspicion_table *suspicions) {
    for (uint32_t entry = 0; entry < suspicions->used_entries; entry++) {
        struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
        if (suspicion->is_running || suspicion->pending_timers > 0) {
            suspicion->pending_timers = 0;
            suspicion_table_remove(suspicions, entry);
        }
    }
}

/* ---- finding ---- */

uint32_t suspicion_table_of_timer(const struct suspicion_table *suspicions, uint32_t entry, uint32_t serial) {
    if (entry >= suspicions->used_entries) {
        return SUSPICION_NONE;
    }
    const struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
    bool in_use = suspicion->is_running || suspicion->pending_timers > 0;
    return in_use && suspicion->serial == serial ? entry : SUSPICION_NONE;
}

/* Returns true if the suspicion began before the last suspicion_table_make_stale. Serials wrap around, so this compares
 * their distances from the next serial. */
static bool is_stale(const struct suspicion_table *suspicions, const struct suspicion *suspicion) {
    return suspicions->next_serial - suspicion->serial > suspicions->next_serial - suspicions->oldest_serial;
}

/* Returns the entry of the running suspicion of this exact identity at this incarnation. Returns SUSPICION_NONE if
 * there is none, or if it is stale. */
uint32_t suspicion_table_find(const struct suspicion_table *suspicions, const void *identity, uint16_t incarnation) {
    uint32_t entry = index_find(&suspicions->index, identity);
    if (entry == INDEX_NONE) {
        return SUSPICION_NONE;
    }
    const struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
    bool matches = suspicion->incarnation == incarnation &&
                   identity_equal(suspicions->type, suspicion_table_identity(suspicions, entry), identity);
    return matches && !is_stale(suspicions, suspicion) ? entry : SUSPICION_NONE;
}

void suspicion_table_make_stale(struct suspicion_table *suspicions) {
    suspicions->oldest_serial = suspicions->next_serial;
}

uint32_t suspicion_table_next(const struct suspicion_table *suspicions, uint32_t entry) {
    for (; entry < suspicions->used_entries; entry++) {
        const struct suspicion *suspicion = suspicion_table_at(suspicions, entry);
        if (suspicion->is_running && !is_stale(suspicions, suspicion)) {
            return entry;
        }
    }
    return SUSPICION_NONE;
}
