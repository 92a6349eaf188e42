/* Custom broadcasts: bytes of the program, queued to be sent on, and the program's handler. */
#ifndef SELKIE_ENGINE_BROADCASTS_H
#define SELKIE_ENGINE_BROADCASTS_H

#include "selkie/bytes.h"

#include "engine/backlog.h"
#include "engine/index.h"

enum { LENGTH_BYTES = 2 }; /* of the length before each broadcast in a packet */

struct broadcasts {
    struct selkie_broadcasts handler; /* struct_size is 0 if there is none */
    struct backlog backlog;
    struct pages items;  /* struct broadcast */
    struct pages keys;   /* the keys, by item */
    struct pages chunks; /* the bytes, in linked chunks of one size, so that memory is not fragmented */
    struct index index;  /* finds items by key, if equal keys replace each other */
    uint32_t used_items;
    uint32_t free_item;
    uint32_t used_chunks;
    uint32_t free_chunk;
    uint32_t bytes;      /* the number of queued bytes */
    uint32_t max_bytes;  /* UINT32_MAX: no limit */
    size_t carried_over; /* bytes of their share that earlier packets did not use: see broadcasts_reserved_space */
    size_t largest;      /* bytes of the largest broadcast that a packet has room for */
    uint64_t sent, replaced, dropped;
};

/* Without a `handler` every broadcast is refused. `max_count` and `max_bytes`: UINT32_MAX for no limit. */
void broadcasts_init(struct broadcasts *broadcasts, const struct selkie_broadcasts *handler,
                     const struct selkie_allocator *allocator, struct random *random, const struct hash_key *hash_key,
                     uint32_t max_count, uint32_t max_bytes);
void broadcasts_free(struct broadcasts *broadcasts);
uint64_t broadcasts_bytes(const struct selkie_broadcasts *handler, uint32_t max_count, uint32_t max_bytes);

/* Sets the largest size that packets have room for, and drops queued broadcasts that are larger. */
void broadcasts_set_size_limit(struct broadcasts *broadcasts, size_t largest);

/* Returns true if one more broadcast of `size` bytes would exceed a limit. */
bool broadcasts_full(const struct broadcasts *broadcasts, size_t size);

/* Makes sure that there is memory for one more broadcast of `size` bytes, up to the limits. Returns false if there is
 * none. */
bool broadcasts_reserve(struct broadcasts *broadcasts, size_t size, unsigned transmissions);

/* Allocates memory for everything that the limits allow. */
bool broadcasts_reserve_all(struct broadcasts *broadcasts);

/* Gives a broadcast to the handler. If it is new, it replaces those that it makes obsolete, and is queued if there is
 * room. *queued says whether it was. */
enum selkie_verdict broadcasts_offer(struct broadcasts *broadcasts, const void *bytes, size_t size, const void *sender,
                                     unsigned priority, unsigned transmissions, bool *queued);

/* Removes those that a new broadcast with this key makes obsolete. The key need not be aligned. */
void broadcasts_withdraw(struct broadcasts *broadcasts, const void *key);

/* Returns true if broadcasts may be sent to this member. `identity` is aligned. */
bool broadcasts_wanted(const struct broadcasts *broadcasts, const void *identity);

/* Writes as many broadcasts as fit, each after its length. */
void broadcasts_write(const struct broadcasts *broadcasts, struct backlog_fill *fill, struct selkie_writer *writer);

/* Counts one transmission for each broadcast that a fill took. */
void broadcasts_commit(struct broadcasts *broadcasts, struct backlog_fill *fill);

/* Returns how many bytes to keep for broadcasts in a packet of at most `packet` bytes that has `room` bytes left. That
 * is their share, and what earlier packets saved because the first broadcast did not fit. If it does not fit this time
 * either, the share is saved again, and the result is 0. */
size_t broadcasts_reserved_space(struct broadcasts *broadcasts, size_t packet, size_t space, unsigned percent);

#endif
