#include "node/kv/own_writers.h"

#include "node/kv/ephemeral.h"
#include "node/kv/store.h"

/* The clock is mixed in, because a restored machine may repeat its random numbers. */
static void draw_writer(selkie_node *node) {
    uint64_t id;
    node_random(node, &id, sizeof id);
    id = (id ^ kv_mix(node->now ^ kv_mix(node->kv->clock.latest))) << 1;
    node->kv->own.roles[KV_CURRENT] = (struct kv_history){.id = id != 0 ? id : 2};
}

static void adopt_identity(selkie_node *node) {
    struct kv_own *own = &node->kv->own;
    own->identity = *node_self(node);
    own->roles[KV_EPHEMERAL] = (struct kv_history){.id = kv_ephemeral_writer(&own->identity)};
    kv_ephemeral_show(node, &own->identity, true);
}

void kv_own_init(selkie_node *node) {
    draw_writer(node);
    adopt_identity(node);
}

/* ---- Writing ---- */

static const struct kv_history *history_for(const selkie_node *node, bool is_ephemeral) {
    return &node->kv->own.roles[is_ephemeral ? KV_EPHEMERAL : KV_CURRENT];
}

/* Returns NULL if out of memory. */
static struct kv_writer *own_writer(selkie_node *node, bool is_ephemeral) {
    const uint64_t id = history_for(node, is_ephemeral)->id;
    struct kv_writer *writer = kv_writer_find(node, id);
    return writer != NULL ? writer : kv_writer_add(node, id, &node->kv->own.identity);
}

static void record_own_time(selkie_node *node, struct kv_writer *writer, uint64_t time) {
    struct kv_history *history = &node->kv->own.roles[kv_is_ephemeral(writer->id) ? KV_EPHEMERAL : KV_CURRENT];
    history->floor = kv_max(history->floor, history->issued[history->next]);
    history->latest = history->issued[history->next] = time;
    history->next = (history->next + 1) % KV_HISTORY_TIMES;
    kv_writer_set_time(node, writer, time);
}

static struct kv_entry *find_own_entry(const selkie_node *node, const struct kv_item *item, bool is_ephemeral) {
    const struct kv_name name = {item->key, item->key_size, is_ephemeral ? &node->kv->own.identity : NULL};
    return kv_entries_find(node, &name);
}

bool kv_own_has_writer_room(const selkie_node *node, bool is_ephemeral) {
    const struct kv_writers *writers = &node->kv->writers;
    if (writers->count - writers->idle_count < kv_writers_limit(node)) {
        return true;
    }
    const struct kv_writer *writer = kv_writer_find(node, history_for(node, is_ephemeral)->id);
    return writer != NULL && !writer->is_idle;
}

bool kv_own_has_room(const selkie_node *node, const struct kv_item *item, bool is_ephemeral) {
    const struct kv_entries *entries = &node->kv->entries;
    const bool is_far_from_limit = entries->size + kv_cost(item->key_size, item->value_size) <= node->kv->limit;
    return item->is_tombstone || (kv_own_has_writer_room(node, is_ephemeral) &&
                                  (is_far_from_limit || kv_entries_fit(node, find_own_entry(node, item, is_ephemeral),
                                                                       item, node->kv->limit)));
}

static int put_own_item(selkie_node *node, struct kv_item *item, bool is_ephemeral) {
    item->time = kv_clock_tick(node);
    if (item->time == 0) {
        return SELKIE_NODE_E_TOO_MANY;
    }
    struct kv_writer *writer = own_writer(node, is_ephemeral);
    if (writer == NULL || !kv_entries_put(node, writer, find_own_entry(node, item, is_ephemeral), item)) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    record_own_time(node, writer, item->time);
    return 0;
}

int kv_own_write(selkie_node *node, struct kv_item *item, bool is_ephemeral) {
    if (is_ephemeral && !kv_own_follow_identity(node)) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    if (!kv_own_has_room(node, item, is_ephemeral)) {
        return SELKIE_NODE_E_KV_FULL;
    }
    int error = put_own_item(node, item, is_ephemeral);
    if (error == 0 && !is_ephemeral) {
        node->kv->own.revision = node->kv->revision;
    }
    return error;
}

/* ---- A new identity ---- */

static bool move_ephemeral_entries(selkie_node *node) {
    struct kv_own *own = &node->kv->own;
    const struct kv_writer *former = own->moving != 0 ? kv_writer_find(node, own->moving) : NULL;
    for (struct kv_entry *entry; former != NULL && (entry = kv_entries_after(former, 0)) != NULL;) {
        struct kv_item item = {.key = entry->bytes,
                               .key_size = entry->key_size,
                               .value = kv_entry_value(entry),
                               .value_size = entry->value_size,
                               .ttl_us = entry->expires_at != NEVER ? entry->expires_at - node->now : 0};
        const bool is_live = entry->kind == KV_VALUE && entry->expires_at > node->now;
        if (is_live && put_own_item(node, &item, true) == SELKIE_NODE_E_NO_MEMORY) {
            kv_wake_at(node, node->now + KV_RETRY_US);
            return false;
        }
        kv_entries_remove(node, entry);
    }
    own->moving = 0;
    return true;
}

bool kv_own_follow_identity(selkie_node *node) {
    struct kv_own *own = &node->kv->own;
    if (!move_ephemeral_entries(node)) {
        return false;
    }
    if (memcmp(&own->identity, node_self(node), sizeof own->identity) != 0) {
        kv_ephemeral_show(node, &own->identity, false);
        own->moving = own->roles[KV_EPHEMERAL].id;
        adopt_identity(node);
    }
    return move_ephemeral_entries(node);
}

/* ---- Restores ---- */

void kv_own_replace_writer(selkie_node *node) {
    struct kv_own *own = &node->kv->own;
    if (own->roles[KV_CURRENT].latest != 0) {
        own->void_time = kv_max(own->void_time, own->retired_time);
        own->retired_time = kv_clock_tick(node);
        own->roles[KV_FORMER] = own->roles[KV_CURRENT];
    }
    draw_writer(node);
}

void kv_own_confirm(selkie_node *node, uint64_t writer, uint64_t time) {
    for (unsigned role = KV_CURRENT; role <= KV_FORMER; role++) {
        struct kv_history *history = &node->kv->own.roles[role];
        if (history->id == writer) {
            history->confirmed = kv_max(history->confirmed, time);
        }
    }
}

/* Nobody else writes our ephemeral entries, so ours are right. Anti-entropy removes those of the other history. */
void kv_own_reissue_ephemeral(selkie_node *node) {
    struct kv_writer *writer = own_writer(node, true);
    const uint64_t start = kv_clock_tick(node);
    if (writer == NULL || start == 0) {
        return;
    }
    record_own_time(node, writer, start);
    node->kv->own.roles[KV_EPHEMERAL].floor = start;
    uint64_t time;
    for (struct kv_entry *entry;
         (entry = kv_entries_after(writer, 0)) != NULL && entry->time < start && (time = kv_clock_tick(node)) != 0;) {
        kv_entries_set_time(node, entry, time);
        record_own_time(node, writer, time);
    }
    kv_backlogs_check_links(node);
}

/* Returns the time up to which our history agrees with that of a neighbour. An ack does not prove that: the neighbour
 * may have ignored the delta, or taken the frame for a duplicate. So we go back to a time that a neighbour has stated,
 * but rely on acks for the writes that we no longer remember, so that not all our entries are missing for a moment. */
static uint64_t common_time(const struct kv_history *history, uint64_t foreign_time) {
    uint64_t before = history->floor;
    for (unsigned i = 0; i < KV_HISTORY_TIMES; i++) {
        before = history->issued[i] < foreign_time ? kv_max(before, history->issued[i]) : before;
    }
    return kv_min(kv_min(before, history->confirmed), kv_max(history->stated, history->floor));
}

/* What we wrote after the common time is dropped: if it dates from before the snapshot, the other history has it or has
 * deleted it. The writer then counts as that of another member. */
static void rewind_writer(selkie_node *node, enum kv_role role, uint64_t time) {
    struct kv_own *own = &node->kv->own;
    struct kv_writer *writer = kv_writer_find(node, own->roles[role].id);
    if (writer != NULL && writer->time > time) {
        for (struct kv_entry *entry; (entry = kv_entries_after(writer, time)) != NULL;) {
            kv_entries_remove(node, entry);
        }
        kv_writer_set_time(node, writer, time);
        kv_backlogs_break(node, true);
    }
    if (writer != NULL) { /* waits can no longer follow its writes, not even those that remain */
        own->void_time = node->kv->clock.latest;
        own->has_unreported_loss = true;
    }
    own->roles[role] = (struct kv_history){0};
    if (role == KV_CURRENT) {
        draw_writer(node);
    }
}

static bool may_be_issued(const struct kv_history *history, uint64_t time) {
    for (unsigned i = 0; i < KV_HISTORY_TIMES; i++) {
        if (history->issued[i] == time) {
            return true;
        }
    }
    return time <= history->floor;
}

void kv_own_verify(selkie_node *node, uint64_t writer, uint64_t time) {
    for (unsigned role = 0; role < KV_ROLES; role++) {
        struct kv_history *history = &node->kv->own.roles[role];
        if (history->id != writer) {
            continue;
        }
        if (may_be_issued(history, time)) {
            history->stated = kv_max(history->stated, time);
            kv_own_confirm(node, writer, kv_min(time, history->latest));
            return;
        }
        problem_report(node, PROBLEM_KV_RESTORE, NULL, NULL);
        if (role == KV_EPHEMERAL) {
            kv_own_reissue_ephemeral(node);
        } else {
            rewind_writer(node, (enum kv_role)role, common_time(history, time));
        }
    }
}
