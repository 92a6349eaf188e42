/* Gossips changed member data in MemberData messages (P18.12, P18.13), and manages our own data.
 *
 * A *change* is an item that waits in the queue data->changes, whose front is sent first. Our own item has the slot
 * DATA_OWN. We are *catching up* after we connect or gossip is overloaded, until our data digest matches that of
 * another member. Missing items are then fetched mostly with data requests. */
#include "engine/data.h"

#include "engine/packet.h"
#include "engine/receivers.h"
#include "engine/state.h"

enum { DATA_TRANSMISSIONS = 10 }; /* the minimum number of transmissions of a change */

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
    uint8_t maximum = engine->config.max_transmissions;
    return maximum > DATA_TRANSMISSIONS ? maximum : (uint8_t)DATA_TRANSMISSIONS;
}

void data_queue_change(selkie *engine, uint32_t item_index) {
    struct data *data = engine->data;
    uint32_t position = change_to_overwrite(data, item_index);
    /* Shift the earlier changes back by one, which overwrites the chosen entry and frees the front. */
    memmove(data->changes + 1, data->changes, position * sizeof *data->changes);
    data->changes[0].item = item_index;
    data->changes[0].transmissions_left = change_transmissions(engine, item_index);
}

/* Counts one transmission of the first change. Moves the change to the end of the queue, or drops it if that was its
 * last transmission. */
static void rotate_changes(struct data *data) {
    struct data_change first = data->changes[0];
    data->change_count--;
    memmove(data->changes, data->changes + 1, data->change_count * sizeof *data->changes);
    if (--first.transmissions_left > 0) {
        data->changes[data->change_count++] = first;
    }
}

/* Sends one packet with as many changes from the front of the queue as fit. Each of them loses one transmission, and
 * moves to the back or is dropped. Returns the number of these changes. */
static uint32_t send_queued_changes(selkie *engine, const void *to) {
    struct data *data = engine->data;
    struct data_list list;
    for (list.count = 0; list.count < data->change_count; list.count++) {
        list.items[list.count] = data->changes[list.count].item;
    }
    data_send_changes(engine, to, &list);
    /* items_written is now the number of changes that fit. If not even the first did, it loses a transmission anyway,
     * because it would otherwise block the queue. */
    uint32_t sent = data->items_written == 0 ? 1 : data->items_written;
    for (uint32_t i = 0; i < sent; i++) {
        rotate_changes(data);
    }
    return sent;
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

/* Sends one packet of queued changes to each of up to `members` random members. If these packets cannot keep up with
 * the changes, we fetch missing data with requests instead. */
void data_gossip(selkie *engine, uint32_t members) {
    struct receivers receivers = receivers_begin(engine);
    uint32_t queued = engine->data ? engine->data->change_count : 0, sent = 0;
    for (; members > 0 && data_has_changes(engine); members--) {
        uint32_t slot = receivers_next(engine, &receivers);
        if (slot == SELKIE_NO_SLOT) {
            return;
        }
        const void *to = members_identity(&engine->members, slot);
        sent += send_queued_changes(engine, to);
        bool is_last_packet = members == 1;
        /* Some changes were not sent at all, or the queue was full and so may have dropped changes. */
        bool is_overloaded = sent < queued || queued == DATA_CHANGES_MAX;
        if (is_last_packet && is_overloaded) {
            switch_to_requests(engine, to);
        }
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
