/* The update queue, on top of a *backlog*, which decides the order of sending. Each queued update has a backlog
 * *entry*, which holds an *item*: either a slot of the member table, or the position of a leave update with the bit
 * ITEM_LEAVE_UPDATE set. Leave updates are stored in full, in `leave_updates`, because their identity need not be in
 * the table.
 *
 * The *link* of a slot or of a leave update holds the number of the backlog entry plus 1, so that 0 means
 * that nothing is queued. All arrays are `pages`, which grow up to a limit. */
#include "engine/update_queue.h"

#include "base/memory.h"
#include "base/panic.h"
#include "base/prefetch.h"

#define ITEM_LEAVE_UPDATE ((uint32_t)1 << 31)

enum { UPDATE_PRIORITY = 0 }; /* all updates have the same priority in the backlog */

struct leave_update {
    uint32_t entry_link; /* its backlog entry plus 1; 0 if this element is free */
    uint32_t serial;     /* older leave updates have lower serials */
    uint16_t incarnation;
    uint8_t flags; /* bits of enum selkie_member_flag */
};

static struct leave_update *leave_update_at(const struct update_queue *queue, uint32_t position) {
    return (struct leave_update *)pages_at(&queue->leave_updates, position);
}

static unsigned char *leave_update_identity(const struct update_queue *queue, uint32_t position) {
    return (unsigned char *)leave_update_at(queue, position) + sizeof(struct leave_update);
}

static size_t leave_update_bytes(const struct selkie_identity_type *type) {
    return sizeof(struct leave_update) + ((size_t)type->size + 3) / 4 * 4;
}

static uint32_t leave_update_limit(uint32_t max_members) {
    return max_members == MEMBERS_NO_LIMIT ? UINT32_MAX : (uint32_t)UPDATE_QUEUE_LEAVE_UPDATES;
}

static uint32_t entry_limit(uint32_t max_members) {
    return max_members == MEMBERS_NO_LIMIT ? UINT32_MAX : max_members + UPDATE_QUEUE_LEAVE_UPDATES;
}

/* Initialises an empty queue for a table of up to `max_members`. `sizes` is the number of different encoded sizes that
 * updates can have, since the backlog groups its entries by size. */
void update_queue_init(struct update_queue *queue, const struct selkie_identity_type *type,
                       const struct selkie_allocator *allocator, uint32_t max_members, uint32_t sizes) {
    queue->type = type;
    backlog_init(&queue->backlog, allocator, entry_limit(max_members), sizes);
    pages_init(&queue->entry_links, allocator, sizeof(uint32_t), max_members);
    pages_init_raw(&queue->leave_updates, allocator, leave_update_bytes(type), leave_update_limit(max_members));
    queue->leave_updates_used = 0;
    queue->leave_updates_queued = 0;
    queue->leave_update_serial = 0;
}

void update_queue_free(struct update_queue *queue) {
    pages_free(&queue->leave_updates);
    pages_free(&queue->entry_links);
    backlog_free(&queue->backlog);
}

uint64_t update_queue_bytes(const struct selkie_identity_type *type, uint32_t max_members, uint32_t sizes) {
    return backlog_bytes(entry_limit(max_members), sizes) + pages_bytes(sizeof(uint32_t), max_members) +
           pages_bytes(leave_update_bytes(type), leave_update_limit(max_members));
}

/* Reserves memory for `more` updates with this many transmissions, for the links of `slots` slots, and for one more
 * leave update, each as far as its limit allows. Returns false if there is no memory. */
bool update_queue_grow(struct update_queue *queue, uint32_t more, uint32_t slots, unsigned transmissions) {
    uint32_t free_entries = queue->backlog.entries.limit - queue->backlog.count;
    uint32_t leave_updates = queue->leave_updates_queued + 1;
    if (leave_updates > queue->leave_updates.limit) {
        leave_updates = queue->leave_updates.limit;
    }
    if (more > free_entries) {
        more = free_entries; /* the queue cannot exceed its limit, because an address has at most one update */
    }
    return backlog_reserve(&queue->backlog, more, transmissions) && pages_reserve(&queue->entry_links, slots) &&
           pages_reserve(&queue->leave_updates, leave_updates);
}

bool update_queue_reserve_all(struct update_queue *queue, uint32_t max_members) {
    return backlog_reserve_all(&queue->backlog) && pages_reserve(&queue->entry_links, max_members) &&
           pages_reserve(&queue->leave_updates, queue->leave_updates.limit);
}

static void drop_leave_update(struct update_queue *queue, uint32_t position) {
    backlog_remove(&queue->backlog, leave_update_at(queue, position)->entry_link - 1);
    leave_update_at(queue, position)->entry_link = 0;
    queue->leave_updates_queued--;
}

static void drop_leave_update_of(struct update_queue *queue, const void *address) {
    for (uint32_t i = 0; queue->leave_updates_queued > 0 && i < queue->leave_updates_used; i++) {
        if (leave_update_at(queue, i)->entry_link != 0 &&
            identity_same_address(queue->type, leave_update_identity(queue, i), address)) {
            drop_leave_update(queue, i);
            return;
        }
    }
}

/* Prefetches in three passes, so that the cache misses overlap: the links, then the backlog entries, then their list
 * neighbours. This prepares for queueing updates of these slots, which moves their entries within the backlog's linked
 * lists. */
void update_queue_prefetch(const struct update_queue *queue, const uint32_t *slots, uint32_t count) {
    uint32_t entries[INDEX_BATCH], queued = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (slots[i] != SELKIE_NO_SLOT) {
            prefetch(pages_u32(&queue->entry_links, slots[i]));
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (slots[i] != SELKIE_NO_SLOT && update_queue_has(queue, slots[i])) {
            entries[queued] = *pages_u32(&queue->entry_links, slots[i]) - 1;
            prefetch(backlog_entry_at(&queue->backlog, entries[queued]));
            queued++;
        }
    }
    for (uint32_t i = 0; i < queued; i++) {
        backlog_prefetch_neighbours(&queue->backlog, entries[i]);
    }
}

bool update_queue_has(const struct update_queue *queue, uint32_t slot) {
    return *pages_u32(&queue->entry_links, slot) != 0;
}

void update_queue_remove(struct update_queue *queue, uint32_t slot) {
    uint32_t *link = pages_u32(&queue->entry_links, slot);
    if (*link != 0) {
        backlog_remove(&queue->backlog, *link - 1);
        *link = 0;
    }
}

/* Queues an update of the member in this slot. An address has at most one queued update, so this drops a leave update
 * of the address, and reuses the slot's entry if it has one (P13.2). */
void update_queue_put(struct update_queue *queue, uint32_t slot, const void *identity, unsigned transmissions,
                      size_t encoded_size) {
    if (queue->leave_updates_queued > 0) {
        drop_leave_update_of(queue, identity);
    }
    uint32_t *link = pages_u32(&queue->entry_links, slot);
    if (*link != 0) {
        backlog_renew(&queue->backlog, *link - 1, UPDATE_PRIORITY, transmissions, encoded_size);
    } else {
        *link = backlog_push(&queue->backlog, slot, UPDATE_PRIORITY, transmissions, encoded_size) + 1;
    }
}

/* Returns a free position in `leave_updates`: one that was used before, or else a new one. If all are in use, drops the
 * oldest leave update, which has the lowest serial, and returns its position. */
static uint32_t allocate_leave_update(struct update_queue *queue) {
    uint32_t oldest = 0;
    for (uint32_t i = 0; i < queue->leave_updates_used; i++) {
        if (leave_update_at(queue, i)->entry_link == 0) {
            return i;
        }
        if (leave_update_at(queue, i)->serial < leave_update_at(queue, oldest)->serial) {
            oldest = i;
        }
    }
    if (queue->leave_updates_used < queue->leave_updates.capacity) {
        return queue->leave_updates_used++;
    }
    SELKIE_ASSERT(queue->leave_updates_used > 0);
    drop_leave_update(queue, oldest);
    return oldest;
}

/* Queues a copy of `leave_update`, and drops any other queued update of its address (P13.2). `slot` is the slot of that
 * address, or SELKIE_NO_SLOT. */
void update_queue_put_leave_update(struct update_queue *queue, const struct selkie_member *leave_update, uint32_t slot,
                                   unsigned transmissions, size_t encoded_size) {
    drop_leave_update_of(queue, leave_update->identity);
    if (slot != SELKIE_NO_SLOT) {
        update_queue_remove(queue, slot);
    }
    uint32_t position = allocate_leave_update(queue);
    struct leave_update *stored = leave_update_at(queue, position);
    stored->entry_link =
        backlog_push(&queue->backlog, position | ITEM_LEAVE_UPDATE, UPDATE_PRIORITY, transmissions, encoded_size) + 1;
    stored->serial = queue->leave_update_serial++;
    stored->incarnation = leave_update->incarnation;
    stored->flags = leave_update->flags;
    memcpy(leave_update_identity(queue, position), leave_update->identity, queue->type->size);
    queue->leave_updates_queued++;
}

bool update_queue_leave_update(const struct update_queue *queue, uint32_t item, struct selkie_member *leave_update) {
    if ((item & ITEM_LEAVE_UPDATE) == 0) {
        return false;
    }
    const struct leave_update *stored = leave_update_at(queue, item & ~ITEM_LEAVE_UPDATE);
    member_init(leave_update, leave_update_identity(queue, item & ~ITEM_LEAVE_UPDATE), stored->incarnation,
                SELKIE_DOWN);
    leave_update->flags = stored->flags;
    return true;
}

/* Counts one transmission for each update that was written into a packet, as recorded in `fill` (P13.3). The backlog
 * drops the entries that have no transmissions left and returns their items one by one, which we mark as no longer
 * queued. */
void update_queue_commit(struct update_queue *queue, struct backlog_fill *fill) {
    uint32_t item;
    while ((item = backlog_fill_commit(fill)) != BACKLOG_NONE) {
        if (item & ITEM_LEAVE_UPDATE) {
            leave_update_at(queue, item & ~ITEM_LEAVE_UPDATE)->entry_link = 0;
            queue->leave_updates_queued--;
        } else {
            *pages_u32(&queue->entry_links, item) = 0;
        }
    }
}
