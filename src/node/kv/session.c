#include "node/kv/session.h"

#include <inttypes.h>

#include "base/panic.h"
#include "node/kv/legacy.h"
#include "node/kv/link.h"
#include "node/kv/store.h"
#include "node/messages/link_channel.h"

/* ---- Reconciliation ---- */

/* Finds what a neighbour lacked at the start of a session (P39.15). Both ends do the same; this is one direction:
 *
 *     A                                                   B
 *     |---- Sums of its buckets ------------------------->|  notes the buckets that differ
 *     |<--- Lists of its hashes in those, ListsEnd -------|
 *     |---- Updates that are not listed, Checked -------->|
 *
 * A List only asks for entries. If the openings show that the stores are equal, only Checked is sent. */

enum {
    KV_ENTRIES_PER_SUM = 32,     /* balances the bytes of sums and lists, for a member that has missed 100 writes */
    KV_ENTRIES_PER_TURN = 4096,  /* that lists make a member go through before its host has a turn */
    KV_HASHES_PER_LIST_MAX = 256 /* they are collected on the stack */
};

/* Returns the fewest bits, up to `bits_max`, that divide `count` entries into parts of about `per_part` or less. */
static unsigned bits_for(uint64_t count, uint64_t per_part, unsigned bits_max) {
    unsigned bits = 0;
    while (bits < bits_max && count >> bits > per_part) {
        bits++;
    }
    return bits;
}

static uint32_t bucket_count(const struct kv_reconciliation *state) {
    return UINT32_C(1) << state->bucket_bits;
}

/* Call this when the neighbour's opening has arrived.
 * Both ends know both openings, so they decide alike. */
static void kv_reconcile_start(struct kv_link *link) {
    struct kv_session *session = &link->session;
    struct kv_reconciliation *state = &session->reconciliation;
    if (session->own.sum == session->peer.sum) {
        state->sums_sent = state->sums_received = bucket_count(state);
        session->sent_types |= kv_type_bit(KV_LISTS_END);
        session->received_types |= kv_type_bit(KV_LISTS_END);
        return;
    }
    const uint64_t count = min_u64(session->own.count, session->peer.count);
    const unsigned bits_max = (unsigned)min_u64(session->own.bucket_bits, session->peer.bucket_bits);
    state->bucket_bits = bits_for(count, KV_ENTRIES_PER_SUM, bits_max);
}

/* ---- Sums ---- */

/* A bucket of the session consists of one or more buckets of the store. */
static uint64_t sum_of_bucket(const selkie_node *node, const struct kv_reconciliation *state, uint32_t bucket) {
    const struct kv_entries *entries = &node->kv->entries;
    SELKIE_ASSERT(state->bucket_bits <= entries->bucket_bits && bucket < bucket_count(state));
    const unsigned shift = entries->bucket_bits - state->bucket_bits;
    uint64_t sum = 0;
    for (uint32_t i = bucket << shift; i < (bucket + 1) << shift; i++) {
        sum += entries->bucket_sums[i];
    }
    return sum;
}

static void write_sums(const selkie_node *node, struct kv_reconciliation *state, struct selkie_writer *out) {
    const size_t count = (size_t)min_u64(bucket_count(state) - state->sums_sent, KV_HASHES_MAX);
    kv_record_write(out, &(struct kv_record){.type = KV_SUMS}, count);
    for (size_t i = 0; i < count; i++) {
        selkie_put_u64(out, sum_of_bucket(node, state, state->sums_sent++));
    }
}

/* Returns false if there are more sums than buckets. */
static bool kv_reconcile_receive_sums(const selkie_node *node, struct kv_link *link, struct selkie_reader sums) {
    struct kv_reconciliation *state = &link->session.reconciliation;
    uint64_t sum;
    while (selkie_get_u64(&sums, &sum)) {
        if (state->sums_received == bucket_count(state)) {
            return false;
        }
        const uint32_t bucket = state->sums_received++;
        const bool is_empty = sum == 0; /* so there is nothing to ask for */
        if (!is_empty && sum != sum_of_bucket(node, state, bucket)) {
            link->differing_buckets[bucket / 8] |= (uint8_t)(1u << bucket % 8);
        }
    }
    return true;
}

/* ---- Sending lists ---- */

static bool does_bucket_differ(const struct kv_link *link, uint32_t bucket) {
    return (link->differing_buckets[bucket / 8] >> bucket % 8 & 1) != 0;
}

/* Lists the start of a range, and returns the last hash that the List covers. */
static uint64_t write_list(const selkie_node *node, struct kv_range range, struct selkie_writer *out) {
    uint64_t hashes[KV_HASHES_PER_LIST_MAX];
    size_t count = 0;
    struct kv_cursor cursor = {range.first, 0};
    const struct kv_entry *entry;
    while (count < KV_HASHES_PER_LIST_MAX && (entry = kv_entries_next_by_hash(node, &cursor, range.last)) != NULL) {
        if (!kv_entry_is_hidden(entry)) {
            hashes[count++] = cursor.hash;
        }
    }
    if (count == KV_HASHES_PER_LIST_MAX) {
        range.last = cursor.hash;
    }
    kv_record_write(out, &(struct kv_record){.type = KV_LIST, .range = range}, count);
    for (size_t i = 0; i < count; i++) {
        selkie_put_u64(out, hashes[i]);
    }
    return range.last;
}

/* The neighbour goes through all its entries in the range of a List, however short the List is. So the Lists of one
 * frame cover only a part of the hashes if the neighbour's store is large. */
static bool write_lists(const selkie_node *node, struct kv_link *link, struct selkie_writer *out) {
    struct kv_reconciliation *state = &link->session.reconciliation;
    const unsigned part_bits = bits_for(link->session.peer.count, KV_ENTRIES_PER_TURN, KV_BUCKET_BITS_MAX);
    const uint64_t part_size = UINT64_MAX >> part_bits;
    uint64_t covered = 0;
    while (!kv_is_full(out) && covered < part_size) {
        const uint64_t first = state->next_hash;
        uint64_t last = first | UINT64_MAX >> state->bucket_bits;
        if (does_bucket_differ(link, kv_bucket_of(first, state->bucket_bits))) {
            last = write_list(node, (struct kv_range){first, min_u64(last, first | part_size)}, out);
            covered += last - first;
        }
        if (last == UINT64_MAX) {
            kv_record_write(out, &(struct kv_record){.type = KV_LISTS_END}, 0);
            link->session.sent_types |= kv_type_bit(KV_LISTS_END);
            return true;
        }
        state->next_hash = last + 1;
    }
    return false;
}

/* Writes our Sums, and then our Lists and ListsEnd once the neighbour's Sums have arrived. Returns false if the frame
 * has to end before all that can be sent now is written. */
static bool kv_reconcile_write(const selkie_node *node, struct kv_link *link, struct selkie_writer *out) {
    struct kv_reconciliation *state = &link->session.reconciliation;
    while (state->sums_sent < bucket_count(state)) {
        if (kv_is_full(out)) {
            return false;
        }
        write_sums(node, state, out);
    }
    if (state->sums_received < bucket_count(state) || kv_link_has_sent(link, KV_LISTS_END)) {
        return true;
    }
    return write_lists(node, link, out);
}

/* ---- Receiving lists ---- */

/* P39.16, which infers a delete from what a neighbour lacks. Our own clock has to say that our file is older than
 * tombstones last, and a synced neighbour has to say that it has collected later tombstones. No single fault supplies
 * both, and in doubt we keep the entry. */
static bool has_missed_delete(const selkie_node *node, const struct kv_link *link, const struct kv_entry *entry) {
    const struct kv_file *file = &node->kv->file;
    const struct kv_opening *peer = &link->session.peer;
    if (kv_is_synced(node) || entry->source != KV_SOURCE_FILE || entry->is_tombstone) {
        return false;
    }
    return file->was_stale && peer->is_synced && peer->horizon > file->latest_loaded_time;
}

/* Skips the lower hashes, since a List is sorted. */
static bool is_listed(struct selkie_reader *hashes, uint64_t hash) {
    struct selkie_reader rest = *hashes;
    uint64_t listed;
    while (selkie_get_u64(&rest, &listed)) {
        if (listed >= hash) {
            return listed == hash;
        }
        *hashes = rest;
    }
    return false;
}

static void kv_reconcile_receive_list(selkie_node *node, struct kv_link *link, struct kv_range range,
                                      struct selkie_reader hashes) {
    struct kv_cursor cursor = {range.first, 0};
    uint64_t count = 0;
    struct kv_entry *entry;
    while ((entry = kv_entries_next_by_hash(node, &cursor, range.last)) != NULL) {
        count++;
        if (kv_entry_is_hidden(entry) || is_listed(&hashes, cursor.hash)) {
            continue;
        }
        if (has_missed_delete(node, link, entry)) {
            kv_entries_remove(node, entry);
            link->session.reconciliation.dropped_count++;
            node->stats.kv_entries_repaired++;
        } else {
            kv_queue_offer(node, entry, kv_link_bit(link));
        }
    }
    if (count > KV_ENTRIES_PER_TURN / 4) {
        node->kv->links.is_yielding = true;
    }
}

static void kv_reconcile_receive_lists_end(const selkie_node *node, struct kv_link *link) {
    struct kv_reconciliation *state = &link->session.reconciliation;
    if (state->dropped_count > 0) {
        kv_log(node, SELKIE_LOG_WARNING,
               "the file of the key-value store was older than 30 days: dropped %" PRIu64
               " of its entries, which the other members no longer have",
               state->dropped_count);
        state->dropped_count = 0;
    }
}

/* ---- Receiving records ---- */

#define KV_INVALID_RETRY_US SELKIE_S(10)
#define KV_MEMORY_RETRY_US SELKIE_S(1)
#define KV_LIMIT_WARNING_EVERY_US SELKIE_S(3600)

static void warn_of_other_limit(selkie_node *node, const struct kv_link *link) {
    struct kv_links *links = &node->kv->links;
    if (!kv_link_has_other_limit(link) || node->now < links->limit_warning_at) {
        return;
    }
    links->limit_warning_at = node->now + KV_LIMIT_WARNING_EVERY_US;
    char address[SELKIE_INET_TEXT_SIZE];
    selkie_inet_format(&link->peer, address);
    kv_log(node, SELKIE_LOG_WARNING,
           "the limit of the key-value store is %" PRIu64 " bytes here, and %" PRIu64
           " bytes on %s: use the same size on all members",
           node->kv->limit, link->session.peer.limit, address);
}

/* Returns false if the session already has an opening. */
static bool receive_opening(selkie_node *node, struct kv_link *link, const struct kv_opening *opening) {
    if (link->session.received_types != 0) {
        return false;
    }
    link->session.state = KV_LINK_OPEN;
    link->session.peer = *opening;
    link->is_child = opening->is_child;
    if (!link->is_legacy) {
        kv_reconcile_start(link);
    }
    warn_of_other_limit(node, link);
    return true;
}

static void receive_update(selkie_node *node, struct kv_link *link, const struct kv_update *update) {
    const uint64_t applied_before = node->stats.kv_writes_received;
    const int error = kv_merge(node, *update, kv_link_bit(link));
    if (error == SELKIE_NODE_E_KV_FULL) {
        kv_stall_refuse(node, link, update);
    } else if (error == SELKIE_NODE_E_NO_MEMORY) {
        problem_report(node, PROBLEM_MEMORY, NULL, "the key-value store falls behind");
        kv_link_break(node, link, KV_MEMORY_RETRY_US); /* P39.14 */
    } else if (node->stats.kv_writes_received != applied_before) {
        link->session.has_changed_store = true;
        if (kv_link_is_temporary(node, link)) {
            kv_repair_doubt_parent(node);
        }
    }
}

/* Returns false if the record is not valid here. */
static bool apply_link_record(selkie_node *node, struct kv_link *link, const struct kv_record *record) {
    switch (record->type) {
    case KV_OPEN:
    case KV_ACCEPT:
        return receive_opening(node, link, &record->opening);
    case KV_UPDATE:
        receive_update(node, link, &record->update);
        return true;
    case KV_SUMS:
        return kv_reconcile_receive_sums(node, link, record->hashes);
    case KV_LIST:
        kv_reconcile_receive_list(node, link, record->range, record->hashes);
        return true;
    case KV_LISTS_END:
        kv_reconcile_receive_lists_end(node, link);
        return true;
    case KV_MARK:
        if (kv_link_is_complete(link)) { /* P39.24: otherwise we may lack what the mark stands for */
            kv_marks_raise(node, &record->mark, kv_link_bit(link));
        }
        return true;
    case KV_SYNCED:
        link->session.is_peer_incomplete = record->is_incomplete; /* P39.18 */
        return true;
    case KV_CHECKED:
    case KV_LEGACY_DELTA_END:
    case KV_LEGACY_LIST: /* P39.29: that a member of version 0.3 lacks an entry deletes nothing */
        return true;
    default:
        return false;
    }
}

static bool receive_link_record(selkie_node *node, struct kv_link *link, const struct kv_record *record) {
    if (!apply_link_record(node, link, record)) {
        return false;
    }
    link->session.received_types |= kv_type_bit(record->type);
    if (record->type != KV_UPDATE && record->type != KV_MARK) {
        link->session.is_urgent = true; /* the neighbour waits for our next step */
    }
    kv_synced_note_record(node, link, record->type);
    return true;
}

/* These two return false if a record is not valid. */
static bool receive_link_records(selkie_node *node, struct kv_link *link, struct selkie_reader in) {
    struct kv_record record;
    while (in.left > 0 && link->session.state != KV_LINK_BROKEN) {
        if (!kv_record_read(&in, &record) || !receive_link_record(node, link, &record)) {
            return false;
        }
    }
    return true;
}

static bool receive_legacy_records(selkie_node *node, struct kv_link *link, struct selkie_reader in) {
    struct kv_legacy_reader reader = {.in = in};
    struct kv_record record;
    while (link->session.state != KV_LINK_BROKEN && kv_legacy_next(&reader, &record)) {
        if (!receive_link_record(node, link, &record)) {
            return false;
        }
    }
    return !reader.in.failed;
}

/* ---- Receiving frames ---- */

struct kv_frame_head {
    const struct selkie_inet *sender;
    uint32_t session;
    uint64_t number;
    uint8_t first_type; /* of its records */
};

/* These two return the link that the rest of the frame is for, or NULL if there is nothing more to do. */
static struct kv_link *receive_open(selkie_node *node, struct kv_link *link, const struct kv_frame_head *head) {
    if (link != NULL && link->is_legacy) { /* we cannot accept its session, so we replace that by our own */
        kv_link_break(node, link, KV_RETRY_US);
        return NULL;
    }
    const bool is_opening = link != NULL && link->session.state == KV_LINK_OPENING;
    if (is_opening && kv_compare_ages(head->sender, node_self(node)) < 0) {
        return NULL; /* both ends open at once, and the session of the younger member wins */
    }
    link = head->first_type == KV_OPEN ? kv_link_accept(node, head->sender, head->session) : NULL;
    if (link == NULL) {
        kv_link_refuse(node, head->sender, head->session);
    }
    return link;
}

static struct kv_link *link_of_frame(selkie_node *node, const struct kv_frame_head *head) {
    struct kv_link *link = kv_link_find(node, head->sender);
    if (head->number == 0 && (head->first_type == KV_OPEN || head->first_type == KV_LEGACY_OPEN)) {
        return receive_open(node, link, head);
    }
    if (link == NULL && head->first_type != KV_CLOSE) {
        kv_link_refuse(node, head->sender, head->session);
    }
    if (link == NULL || link->session.id != head->session) {
        return NULL;
    }
    const bool is_opening = link->session.state == KV_LINK_OPENING;
    if (head->first_type == KV_CLOSE) {
        if (is_opening) {
            kv_topology_avoid(node, link);
        }
        kv_link_free(node, link);
        return NULL;
    }
    const bool is_accept = head->first_type == (link->is_legacy ? KV_LEGACY_ACCEPT : KV_ACCEPT);
    if (head->number != link->session.received_count || is_accept != is_opening) { /* P39.14: a frame was lost */
        kv_link_break(node, link, KV_RETRY_US);
    }
    return link->session.state != KV_LINK_BROKEN ? link : NULL;
}

void kv_links_receive(selkie_node *node, const struct selkie_inet *sender, uint32_t session, const void *bytes,
                      size_t size) {
    struct selkie_reader in = {bytes, size, false};
    const uint64_t number = kv_get_number(&in);
    if (in.failed || in.left == 0 || node_has_announced_leave(node)) {
        return;
    }
    struct kv_link *link = link_of_frame(node, &(struct kv_frame_head){sender, session, number, in.next[0]});
    if (link == NULL) {
        return;
    }
    link->session.received_count++;
    link->session.heard_at = node->now;
    const bool is_valid =
        link->is_legacy ? receive_legacy_records(node, link, in) : receive_link_records(node, link, in);
    if (!is_valid) {
        problem_report(node, PROBLEM_BAD_PACKET, sender, "a record of the key-value store");
        kv_link_break(node, link, KV_INVALID_RETRY_US); /* P39.1 */
    }
    kv_wake(node);
}

/* ---- Filling a frame ---- */

#define KV_BATCH_US SELKIE_MS(20)
#define KV_OPENING_TIMEOUT_US SELKIE_S(2)
#define KV_STUCK_US SELKIE_S(2)
#define KV_SILENCE_US SELKIE_S(5)

enum { KV_PENDING_BYTES_MAX = 256 << 10, KV_FRAMES_PER_RUN = 4 };

static void write_once(struct kv_link *link, struct selkie_writer *out, struct kv_record record) {
    if (!kv_link_has_sent(link, record.type)) {
        kv_record_write(out, &record, 0);
        link->session.sent_types |= kv_type_bit(record.type);
    }
}

/* P39.11: a stalled member lacks entries, so nobody may become synced from it. */
static bool may_send_synced(const selkie_node *node) {
    return kv_is_synced(node) && !node->kv->stall.is_stalled;
}

static void write_opening(const selkie_node *node, const struct kv_link *link, struct selkie_writer *out) {
    const struct kv *kv = node->kv;
    struct kv_record record = {.type = link->session.state == KV_LINK_OPENING ? KV_OPEN : KV_ACCEPT,
                               .opening = link->session.own};
    record.opening.is_child = link == kv->links.parent;
    record.opening.is_synced = may_send_synced(node);
    record.opening.was_synced = kv->file.has_matched && !kv_is_incomplete(node) && !kv->stall.is_stalled;
    record.opening.is_partial = kv_is_partial(node) && !kv_is_synced(node) && !kv->file.has_matched;
    record.opening.horizon = kv_is_incomplete(node) ? 0 : kv_tombstones_proven_horizon(node);
    kv_record_write(out, &record, 0);
}

/* Returns false if the frame ends before the link has sent all that it can. */
static bool fill_frame(selkie_node *node, struct kv_link *link, struct selkie_writer *out) {
    struct kv_session *session = &link->session;
    if (link->is_legacy) {
        if (session->sent_count == 0) {
            kv_legacy_write_opening(out, kv_wall_clock(node));
        }
        return true;
    }
    if (session->sent_count == 0) {
        write_opening(node, link, out);
    }
    if (session->state == KV_LINK_OPENING) {
        return true;
    }
    if (!kv_reconcile_write(node, link, out) || !kv_queue_write(node, link->receiver, out)) {
        return false;
    }
    session->drained_bytes = node->kv->entries.added_bytes;
    if (!kv_link_has_received(link, KV_LISTS_END)) { /* P39.15 */
        return true;
    }

    /* Nothing is due, and all Lists are answered. So from here on, the neighbour has all that we have. */
    write_once(link, out, (struct kv_record){.type = KV_CHECKED});
    if (may_send_synced(node)) {
        write_once(link, out, (struct kv_record){.type = KV_SYNCED, .is_incomplete = kv_is_incomplete(node)});
    }
    return kv_marks_write(node, kv_link_bit(link), out);
}

/* ---- Sending frames ---- */

/* Each session has a new channel, so that nothing of an earlier session can hold it up. */
static void send_frame(selkie_node *node, struct kv_link *link, const struct selkie_member *member, size_t size) {
    struct kv_session *session = &link->session;
    if (session->sent_count == 0) {
        link_channel_reset(node, member);
    }
    if (!link_channel_send(node, member, session->id, node->kv->links.buffer, size)) {
        kv_link_break(node, link, KV_RETRY_US);
        return;
    }
    if (session->pending_count == 0) {
        session->handled_at = node->now;
    }
    session->sent_at = node->now;
    session->sent_count++;
    session->pending_count++;
}

/* If the channel is full, the link stays urgent, and the next ack resumes it. */
static void send_frames(selkie_node *node, struct kv_link *link, const struct selkie_member *member) {
    struct kv_session *session = &link->session;
    unsigned char *buffer = node->kv->links.buffer;
    session->is_urgent = true;
    for (unsigned count = 0; session->is_urgent && session->state != KV_LINK_BROKEN; count++) {
        if (session->sent_count > 0 && link_channel_pending(node, member).bytes >= KV_PENDING_BYTES_MAX) {
            return;
        }
        if (count == KV_FRAMES_PER_RUN) {
            kv_wake(node);
            return;
        }
        struct selkie_writer out = {buffer, sizeof node->kv->links.buffer, false};
        kv_put_number(&out, session->sent_count);
        const unsigned char *records = out.next;
        session->is_urgent = !fill_frame(node, link, &out);
        SELKIE_ASSERT(!out.failed);
        if (out.next != records) {
            send_frame(node, link, member, (size_t)(out.next - buffer));
        }
    }
}

/* Returns when the link has something to send. */
static uint64_t sending_time(const selkie_node *node, const struct kv_link *link) {
    const struct kv_session *session = &link->session;
    if (session->is_urgent) {
        return 0;
    }
    if (session->state == KV_LINK_OPENING) {
        return NEVER;
    }
    if (kv_queue_may_have(node, link->receiver)) {
        const bool may_fill_frame = node->kv->entries.added_bytes - session->drained_bytes >= KV_FRAME_FULL;
        return may_fill_frame ? 0 : session->sent_at + KV_BATCH_US;
    }
    if (!kv_link_has_sent(link, KV_CHECKED)) {
        return NEVER;
    }
    const bool is_synced_due = may_send_synced(node) && !kv_link_has_sent(link, KV_SYNCED);
    const bool is_mark_due = (node->kv->marks.due & kv_link_bit(link)) != 0;
    return is_synced_due || is_mark_due ? 0 : NEVER;
}

/* ---- Progress ---- */

static void note_handled_frames(selkie_node *node, struct kv_link *link, const struct selkie_member *member) {
    struct kv_session *session = &link->session;
    struct kv_own_writes *own = &node->kv->own;
    const uint64_t pending = link_channel_pending(node, member).count;
    if (pending < session->pending_count) {
        session->pending_count = pending;
        session->handled_at = node->now;
    }
    if (session->checkpoint != 0 && session->sent_count - session->pending_count >= session->checkpoint) {
        session->checkpoint = 0;
        session->is_served = true;
        own->delivered_count = max_u64(own->delivered_count, session->checkpoint_writes);
    }
}

static void set_checkpoint(const selkie_node *node, struct kv_link *link) {
    struct kv_session *session = &link->session;
    if (session->checkpoint == 0 && kv_link_has_sent(link, KV_CHECKED) && !kv_queue_may_have(node, link->receiver)) {
        session->checkpoint = session->sent_count;
        session->checkpoint_writes = node->kv->own.count;
    }
}

/* A child that is merely slow keeps its link: it costs us little, and it is up to the child to find another parent. */
static uint64_t silence_deadline(const struct kv_link *link) {
    const struct kv_session *session = &link->session;
    const uint64_t progress_at = max_u64(session->heard_at, session->handled_at);
    if (session->state == KV_LINK_OPENING) {
        return progress_at + KV_OPENING_TIMEOUT_US;
    }
    if (!kv_link_has_received(link, KV_CHECKED)) {
        return progress_at + KV_SILENCE_US;
    }

    /* Each direction has its own channel, so frames that arrive do not show that ours get through. */
    return !link->is_child && session->pending_count > 0 ? session->handled_at + KV_SILENCE_US : NEVER;
}

/* A channel can be stuck for good, as after a restore from a VM snapshot, and then holds up marks and their echoes. So
 * while members wait, we notice that within the default timeout of a wait (P39.13). */
static bool holds_up_marks(selkie_node *node, const struct kv_link *link) {
    const struct kv_session *session = &link->session;
    const bool may_hold_marks = node->kv->marks.count > 0 && session->is_served && session->pending_count > 0;
    return may_hold_marks && kv_has_come(node, session->handled_at + KV_STUCK_US);
}

static bool is_link_finished(const selkie_node *node, const struct kv_link *link) {
    const bool is_reconciled = kv_link_has_sent(link, KV_CHECKED) && kv_link_has_received(link, KV_CHECKED);
    const bool is_idle = link->session.pending_count == 0 && sending_time(node, link) == NEVER;
    return kv_link_is_temporary(node, link) && is_reconciled && is_idle;
}

/* Returns false if the link is gone. */
static bool reopen_if_due(selkie_node *node, struct kv_link *link) {
    if (!kv_has_come(node, link->session.reopen_at)) {
        return true;
    }
    if (kv_link_is_temporary(node, link)) {
        kv_link_close(node, link);
        return false;
    }
    return kv_link_open(node, &link->peer) != NULL;
}

static void run_link(selkie_node *node, struct kv_link *link) {
    struct selkie_member member;
    if (!kv_find_active(node, &link->peer, &member)) {
        if (link->was_active || kv_has_come(node, link->session.started_at + KV_OPENING_TIMEOUT_US)) {
            kv_link_close(node, link);
        }
        return;
    }
    link->was_active = true;
    if (!reopen_if_due(node, link) || link->session.state == KV_LINK_BROKEN) {
        return;
    }
    note_handled_frames(node, link, &member);

    /* Until we have the neighbour's data, each datagram would draw a challenge and travel twice. */
    const bool has_data = kv_peer_of(node, &link->peer).kind != KV_PEER_UNKNOWN;
    if (has_data && kv_has_come(node, sending_time(node, link))) {
        send_frames(node, link, &member);
    }
    if (link->session.state == KV_LINK_BROKEN) {
        return; /* the frame with our writes was not sent */
    }
    set_checkpoint(node, link);
    note_handled_frames(node, link, &member); /* no ack will follow if nothing is pending */
    if (has_data && !link->session.is_urgent) {
        kv_wake_at(node, sending_time(node, link));
    }
    if (is_link_finished(node, link)) {
        kv_link_close(node, link);
    } else if (kv_has_come(node, silence_deadline(link))) {
        kv_topology_avoid(node, link);
        kv_link_close(node, link);
    } else if (holds_up_marks(node, link)) {
        kv_link_break(node, link, 0);
    }
}

/* Backwards, because closing a link moves the last link into its place. */
void kv_links_run(selkie_node *node) {
    for (unsigned i = node->kv->links.count; i-- > 0;) {
        run_link(node, node->kv->links.all[i]);
    }
}
