/* The queue of updates to send, with at most one update for each address. An update of a member in the table is written
 * as the table holds it at that time. Leave updates, which say that our current or former identity is down, need not be
 * in the table. The queue keeps them whole. */
#ifndef SELKIE_ENGINE_UPDATE_QUEUE_H
#define SELKIE_ENGINE_UPDATE_QUEUE_H

#include "engine/backlog.h"
#include "engine/members.h"

/* The most leave updates in a bounded engine. A new one replaces the oldest. */
enum { UPDATE_QUEUE_LEAVE_UPDATES = 4 };

struct update_queue {
    const struct selkie_identity_type *type;
    struct backlog backlog;
    struct pages links;         /* by slot: its entry in the backlog + 1, or 0 */
    struct pages leave_updates; /* struct leave_update, each followed by an identity */
    uint32_t leave_updates_used;
    uint32_t leave_updates_live;
    uint32_t leave_update_serial;
};

void update_queue_init(struct update_queue *queue, const struct selkie_identity_type *type,
                       const struct selkie_allocator *allocator, struct random *random, uint32_t max_members,
                       uint32_t sizes);
void update_queue_free(struct update_queue *queue);
uint64_t update_queue_bytes(const struct selkie_identity_type *type, uint32_t max_members, uint32_t sizes);

/* Makes room for `more` updates, one of which may be a leave update, in a table of `slots` slots. Returns false if
 * there is no memory. */
bool update_queue_grow(struct update_queue *queue, uint32_t more, uint32_t slots, unsigned transmissions);
static inline bool update_queue_reserve(struct update_queue *queue, uint32_t more, uint32_t slots,
                                        unsigned transmissions) {
    return (backlog_has_capacity(&queue->backlog, more, transmissions) && slots <= queue->links.capacity &&
            queue->leave_updates_live < queue->leave_updates.capacity) ||
           update_queue_grow(queue, more, slots, transmissions);
}

/* Makes room for everything that the limits allow. */
bool update_queue_reserve_all(struct update_queue *queue, uint32_t max_members);

/* Queues an update of the member in this slot, with all its transmissions. `size` is its encoded size now. There must
 * be room. */
void update_queue_put(struct update_queue *queue, uint32_t slot, const void *identity, unsigned transmissions,
                      size_t size);

/* Queues a copy of `leave_update`. `slot` is that of the member with this address, or SELKIE_NO_SLOT. */
void update_queue_put_leave_update(struct update_queue *queue, const struct selkie_member *leave_update, uint32_t slot,
                                   unsigned transmissions, size_t size);

/* Fetches what update_queue_put reads for these slots (or SELKIE_NO_SLOT), at most MEMBERS_BATCH of them. */
void update_queue_prefetch(const struct update_queue *queue, const uint32_t *slots, uint32_t count);

/* Returns true if an update of the member in this slot is queued. */
bool update_queue_has(const struct update_queue *queue, uint32_t slot);

/* Drops the update of the member in this slot, if there is one. */
void update_queue_remove(struct update_queue *queue, uint32_t slot);

/* Describes the leave update that an item stands for. Returns false if the item is the slot of a member. */
bool update_queue_leave_update(const struct update_queue *queue, uint32_t item, struct selkie_member *leave_update);

/* Counts one transmission for each update that a fill took, and drops those that have none left. */
void update_queue_commit(struct update_queue *queue, struct backlog_fill *fill);

#endif
