/* Gossips changed member data in MemberData messages (P18.12, P18.13), and manages our own data.
 *
 * A *change* is an item that waits in the queue data->changes, the newest first. It is *due* on each data ring
 * (neighbour.h) on which we have not sent it yet. Our own item has the slot DATA_OWN. We are *catching up* after we
 * connect or gossip is overloaded, until our data digest matches that of another member. Missing items are then fetched
 * mostly with data requests. */
#include "engine/data.h"

#include "base/panic.h"
#include "engine/packet.h"
#include "engine/receivers.h"
#include "engine/state.h"

enum {
    DATA_PUSH_PACKETS = 2,   /* one ring reaches n members in n steps, and two rings in about log2(n) */
    DATA_DUE_PACKETS_MAX = 3 /* gossip is overloaded if more packets than this are due on one ring */
};

_Static_assert(DATA_RINGS <= 8, "rings_done has a bit for each ring");

static void put_data_changes(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    data_put_kind(writer, DATA_CHANGES);
    data_put_items(engine, writer, (const struct data_list *)ctx);
}

void data_send_changes(selkie *engine, const void *to, const struct data_list *list) {
    engine->data->items_written = 0;
    packet_send_body(engine, SELKIE_MEMBER_DATA, to, put_data_changes, list);
}

bool data_has_changes(const selkie *engine) {
    return state_has_data(engine) && engine->data->change_count > 0;
}

/* Returns the position in the queue that a change of this item overwrites: its own if it is already queued, otherwise a
 * new one that is added at the end. If the queue is full, it is that of the change with the fewest transmissions left
 * (P18.12). */
static uint32_t change_to_overwrite(struct data *data, uint32_t item_index) {
    uint32_t most_sent = 0;
    for (uint32_t i = 0; i < data->change_count; i++) {
        if (data->changes[i].item == item_index) {
            return i;
        }
        if (data->changes[i].transmissions_left < data->changes[most_sent].transmissions_left) {
            most_sent = i;
        }
    }
    if (data->change_count < DATA_CHANGES_MAX) {
        return data->change_count++;
    }
    return most_sent;
}

/* Returns how often to send a change of this item (P18.13). While we are catching up, other members usually are too:
 * they joined with us, or many members changed their data. They request what they are missing, so we forward the data
 * of others only once. */
static uint8_t change_transmissions(const selkie *engine, uint32_t item_index) {
    if (engine->data->catching_up && data_at(engine, item_index)->slot != DATA_OWN) {
        return 1;
    }
    return DATA_RINGS;
}

void data_queue_change(selkie *engine, uint32_t item_index) {
    struct data *data = engine->data;
    uint32_t position = change_to_overwrite(data, item_index);
    /* Shift the earlier changes back by one, which overwrites the chosen entry and frees the front. */
    memmove(data->changes + 1, data->changes, position * sizeof *data->changes);
    data->changes[0].item = item_index;
    data->changes[0].rings_done = 0;
    data->changes[0].transmissions_left = change_transmissions(engine, item_index);
}

/* ---- sending on the rings ---- */

static bool is_due_on_ring(const struct data_change *change, uint32_t ring) {
    return (change->rings_done & (1u << ring)) == 0;
}

/* Returns the next ring of the newest change. Its hash chooses the first, so all members begin with the same rings. */
static uint32_t next_ring(const selkie *engine) {
    const struct data_change *newest = &engine->data->changes[0];
    SELKIE_ASSERT(newest->rings_done != (1u << DATA_RINGS) - 1);
    uint32_t ring = (uint32_t)(data_at(engine, newest->item)->item_hash % DATA_RINGS);
    while (!is_due_on_ring(newest, ring)) {
        ring = (ring + 1) % DATA_RINGS;
    }
    return ring;
}

/* Counts a transmission for the first `sent` changes that are due on this ring, and drops those that are finished. */
static void count_transmissions(struct data *data, uint32_t ring, uint32_t sent) {
    uint32_t kept = 0;
    for (uint32_t i = 0; i < data->change_count; i++) {
        struct data_change change = data->changes[i];
        if (sent > 0 && is_due_on_ring(&change, ring)) {
            sent--;
            change.rings_done |= (uint8_t)(1u << ring);
            change.transmissions_left--;
        }
        if (change.transmissions_left > 0) {
            data->changes[kept++] = change;
        }
    }
    data->change_count = kept;
}

/* P18.29: more has changed than gossip can carry, so we switch to requests, which transfer each item only once. The
 * queued data of other members is sent one last time. */
static void switch_to_requests(selkie *engine, const void *peer) {
    struct data *data = engine->data;
    data->catching_up = true;
    /* Act as if the data digest of `peer` differed from ours, so that the next gossip period sends a request. */
    data->has_mismatch = true;
    data->skip_backoff = true;
    identity_copy(&engine->type, &data->mismatch_peer, peer);
    for (uint32_t i = 0; i < data->change_count; i++) {
        if (data_at(engine, data->changes[i].item)->slot != DATA_OWN) {
            data->changes[i].transmissions_left = 1;
        }
    }
}

/* Sends one packet with the changes that are due on this ring, as many as fit. If such packets cannot keep up with the
 * changes, we fetch missing data with requests instead. */
static void send_due_changes(selkie *engine, uint32_t ring, const void *to) {
    struct data *data = engine->data;
    const bool may_have_dropped_changes = data->change_count == DATA_CHANGES_MAX;
    struct data_list due;
    due.count = 0;
    for (uint32_t i = 0; i < data->change_count; i++) {
        if (is_due_on_ring(&data->changes[i], ring)) {
            due.items[due.count++] = data->changes[i].item;
        }
    }
    data_send_changes(engine, to, &due);
    /* items_written is now the number of changes that fit. If not even the first did, it loses a transmission anyway,
     * because it would otherwise block the queue. */
    uint32_t sent = data->items_written == 0 ? 1 : data->items_written;
    count_transmissions(data, ring, sent);
    if (may_have_dropped_changes || due.count > DATA_DUE_PACKETS_MAX * sent) {
        switch_to_requests(engine, to);
    }
}

void data_gossip(selkie *engine, uint32_t packets) {
    if (!data_has_changes(engine) || engine->members.active_count == 0) {
        return;
    }
    engine->data->sends_this_period++;
    /* In a small cluster, several rings have the same neighbour, which may have crashed. So if the packets suffice for
     * all members, each member gets one. */
    const bool reaches_all = engine->members.active_count <= packets;
    struct receivers receivers = receivers_begin(engine);
    neighbour_continue_search(engine); /* not for each packet, because it may search 1,000 slots */
    for (; packets > 0 && data_has_changes(engine); packets--) {
        const uint32_t ring = next_ring(engine);
        uint32_t slot = engine->data->neighbours[ring].slot;
        if (reaches_all || slot == SELKIE_NO_SLOT) {
            slot = receivers_next(engine, &receivers);
        }
        if (slot == SELKIE_NO_SLOT) {
            return;
        }
        SELKIE_ASSERT(members_is_active(&engine->members, slot));
        send_due_changes(engine, ring, members_identity(&engine->members, slot));
    }
}

static void push_changes(selkie *engine) {
    const uint32_t members = engine->config.periodic_gossip.members;
    data_gossip(engine, members < DATA_PUSH_PACKETS ? members : (uint32_t)DATA_PUSH_PACKETS);
}

void data_forward_changes(selkie *engine) {
    if (engine->data->sends_this_period < engine->config.periodic_gossip.members) {
        push_changes(engine);
    }
}

/* Packets since the last round have taken the older changes along, so a busy cluster saves this push. A change that was
 * queued after those packets waits for the next round. */
void data_push_in_round(selkie *engine) {
    if (state_has_data(engine) && engine->data->sends_this_period == 0) {
        push_changes(engine);
    }
}

/* ---- our own data ---- */

/* Implements selkie_set_data: stores our own data under the next version, and queues it for gossip. The limit on its
 * size is 0 if this engine cannot have member data. */
int data_set(selkie *engine, const void *bytes, size_t size) {
    /* P18.9: data that was set before the packets became too small can still be removed. */
    bool removes = size == 0 && state_has_repair(engine) && data_find(engine, DATA_OWN) != INDEX_NONE;
    if (selkie_data_limit(engine) == 0 && !removes) {
        return SELKIE_E_UNSUPPORTED;
    }
    if (size > selkie_data_limit(engine)) {
        return SELKIE_E_DATA_TOO_BIG;
    }
    uint32_t item_index = data_find(engine, DATA_OWN);
    uint32_t version = 0; /* so the first version is 1 */
    if (item_index != INDEX_NONE) {
        const struct data_item *own = data_at(engine, item_index);
        version = own->version;
        if (own->size == size && (size == 0 || memcmp(own->bytes, bytes, size) == 0)) {
            return SELKIE_OK; /* the data is unchanged, so it needs no new version (P18.9) */
        }
    } else if (size == 0) {
        return SELKIE_OK; /* there is no data to clear */
    }
    item_index = data_init(engine) ? data_put(engine, DATA_OWN, version + 1, bytes, size) : INDEX_NONE;
    if (item_index == INDEX_NONE) {
        return SELKIE_E_NO_MEMORY;
    }
    data_queue_change(engine, item_index);
    return SELKIE_OK;
}

void data_on_identity_change(selkie *engine) {
    uint32_t item_index = data_find(engine, DATA_OWN);
    if (item_index != INDEX_NONE) {
        data_set_version(engine, item_index, 1);
    }
}

/* Runs when we become Connected. The others may lack our data, so we queue it. We may lack theirs, so we start catching
 * up (P18.12, P18.13). */
void data_on_connected(selkie *engine) {
    uint32_t item_index = data_find(engine, DATA_OWN);
    if (item_index != INDEX_NONE) {
        data_queue_change(engine, item_index);
    }
    if (engine->data) {
        engine->data->catching_up = true;
        engine->data->peer_is_next = false; /* the next data request goes to a random member */
    }
}
