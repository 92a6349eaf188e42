#include "node/kv/link_sender.h"

#include "base/panic.h"
#include "node/kv/anti_entropy.h"
#include "node/kv/deltas.h"
#include "node/kv/ephemeral.h"
#include "node/kv/settling.h"
#include "node/kv/store.h"
#include "node/messages/link_channel.h"

#define KV_BATCH_US SELKIE_MS(20)
#define KV_DIGEST_PAUSE_US SELKIE_S(1) /* a digest can make the neighbour go through all its entries */
#define KV_OPENING_TIMEOUT_US SELKIE_S(2)
#define KV_SILENCE_US SELKIE_S(5)

enum { KV_PENDING_BYTES_MAX = 256 << 10, KV_FRAMES_PER_RUN = 4 };

/* ---- The records of a frame ---- */

static void write_link_record(struct kv_link *link, struct selkie_writer *out, struct kv_record record) {
    kv_record_write(out, &record);
    link->session.sent |= kv_bit(record.type);
}

static void write_once(struct kv_link *link, struct selkie_writer *out, enum kv_record_type type) {
    if (!kv_link_sent(link, type)) {
        write_link_record(link, out, (struct kv_record){.type = type});
    }
}

static void write_own_time(const selkie_node *node, struct selkie_writer *out, uint64_t writer) {
    kv_record_write(out, &(struct kv_record){.type = KV_VECTOR, .range = {writer, 0, kv_writer_time(node, writer)}});
}

/* This and the following functions return false if the frame is full before they have finished. */
static bool write_opening(selkie_node *node, struct kv_link *link, struct selkie_writer *out) {
    struct kv_session *session = &link->session;
    if (session->sent_count == 0) {
        write_link_record(link, out,
                          (struct kv_record){.type = session->state == KV_LINK_OPENING ? KV_OPEN : KV_ACCEPT,
                                             .date = kv_clock_date(node),
                                             .is_child = link == node->kv->links.parent});
    }
    for (const struct kv_writer *writer;
         !kv_link_sent(link, KV_VECTOR_END) && (writer = kv_writer_after(node, session->vector_cursor)) != NULL;) {
        if (kv_is_full(out)) {
            return false;
        }
        write_own_time(node, out, writer->id);
        session->vector_cursor = writer->id;
    }
    write_once(link, out, KV_VECTOR_END);
    return true;
}

static bool write_corrections(const selkie_node *node, struct kv_queue *corrections, struct selkie_writer *out) {
    for (const struct kv_range *range; !kv_is_full(out) && (range = kv_queue_first(corrections)) != NULL;) {
        write_own_time(node, out, range->writer);
        kv_queue_pop(corrections);
    }
    return corrections->count == 0;
}

static bool write_anti_entropy(selkie_node *node, struct kv_link *link, struct selkie_writer *out) {
    struct kv_session *session = &link->session;
    const bool must_repeat =
        link->backlog.has_missed_delete && node->now >= session->digest_sent_at + KV_DIGEST_PAUSE_US;
    if (kv_link_got(link, KV_DELTAS_END) && (!kv_link_sent(link, KV_DIGEST) || must_repeat)) {
        write_link_record(link, out, (struct kv_record){.type = KV_DIGEST, .sum = node->kv->entries.digest});
        link->backlog.has_missed_delete = false;
        session->digest_sent_at = node->now;
    }
    if (session->must_sum && session->check_state == KV_CHECK_IDLE) {
        session->must_sum = false;
        session->check_state = KV_CHECK_SUMMING;
        session->sum_cursor = (struct kv_range){0};
    }
    if (!kv_lists_write(node, &link->backlog, out)) {
        return false;
    }
    if (session->must_end_lists) {
        session->must_end_lists = false;
        write_link_record(link, out, (struct kv_record){.type = KV_LISTS_END});
    }
    if (session->check_state == KV_CHECK_SUMMING) {
        if (!kv_sums_write(node, &session->sum_cursor, out)) {
            return false;
        }
        session->check_state = KV_CHECK_AWAITING_LISTS;
        write_link_record(link, out, (struct kv_record){.type = KV_SUMS_END});
    }
    return true;
}

/* Lists wait until no delta is due, so that a value is not dropped before the value that replaced it has arrived. */
static bool fill_frame(selkie_node *node, struct kv_link *link, struct selkie_writer *out) {
    if (!write_opening(node, link, out)) {
        return false;
    }
    if (!kv_link_got(link, KV_VECTOR_END)) {
        return true;
    }
    kv_settling_write_start(link, out);
    if (!write_corrections(node, &link->backlog.corrections, out) || !kv_deltas_write(node, &link->backlog, out) ||
        kv_is_full(out)) {
        return false;
    }
    write_once(link, out, KV_DELTAS_END);
    if (!write_anti_entropy(node, link, out)) {
        return false;
    }
    kv_settling_write_end(node, link, out);
    if (node->kv->sync_state != KV_CATCHING_UP && node->now >= node->kv->links.stalled_until) {
        write_once(link, out, KV_SYNCED);
    }
    if (link->session.is_checked) {
        write_once(link, out, KV_CHECKED);
    }
    return true;
}

/* ---- Sending ---- */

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
    session->progress_at = session->pending_count == 0 ? node->now : session->progress_at;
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
    const struct kv_backlog *backlog = &link->backlog;
    if (session->is_urgent || !kv_link_got(link, KV_VECTOR_END)) {
        return session->is_urgent ? 0 : NEVER;
    }
    if (backlog->due_count > 0 && node->kv->entries.added_bytes - backlog->drained_bytes >= KV_FRAME_FULL) {
        return 0;
    }
    if (backlog->due_count > 0 || backlog->lists.count > 0 || backlog->corrections.count > 0 ||
        kv_settling_may_end(node, link)) {
        return session->sent_at + KV_BATCH_US;
    }
    const bool must_check = backlog->has_missed_delete && kv_link_sent(link, KV_DIGEST);
    const bool must_tell_synced = node->kv->sync_state != KV_CATCHING_UP && !kv_link_sent(link, KV_SYNCED);
    return kv_min(must_check ? session->digest_sent_at + KV_DIGEST_PAUSE_US : NEVER,
                  must_tell_synced ? node->kv->links.stalled_until : NEVER);
}

/* ---- Progress ---- */

static void note_handled_frames(selkie_node *node, struct kv_link *link, const struct selkie_member *member) {
    struct kv_session *session = &link->session;
    const uint64_t pending = kv_min(link_channel_pending(node, member).count, session->pending_count);
    session->progress_at = pending < session->pending_count ? node->now : session->progress_at;
    session->pending_count = pending;
    if (session->checkpoint != 0 && session->sent_count - pending >= session->checkpoint) {
        session->checkpoint = 0;
        for (unsigned role = KV_CURRENT; role <= KV_FORMER; role++) {
            kv_own_confirm(node, session->own_writes[role].writer, session->own_writes[role].to);
        }
    }
}

static void set_checkpoint(const selkie_node *node, struct kv_link *link) {
    struct kv_session *session = &link->session;
    if (session->checkpoint != 0 || session->pending_count == 0) {
        return;
    }
    for (unsigned role = KV_CURRENT; role <= KV_FORMER; role++) {
        const struct kv_history *history = &node->kv->own.roles[role];
        const struct kv_writer *writer =
            history->confirmed < history->latest ? kv_writer_find(node, history->id) : NULL;
        const uint64_t sent = writer != NULL ? link->backlog.cells[writer->index].time : 0;
        session->own_writes[role] = (struct kv_range){history->id, 0, kv_min(sent, history->latest)};
        session->checkpoint = sent > history->confirmed ? session->sent_count : session->checkpoint;
    }
}

/* A child that is merely slow keeps its link: it costs us little, and it is up to the child to find another parent. But
 * a child that has left us unsettled holds up the waits of all members. */
static uint64_t silence_deadline(const struct kv_link *link) {
    const struct kv_session *session = &link->session;
    if (session->state == KV_LINK_OPENING) {
        return session->progress_at + KV_OPENING_TIMEOUT_US;
    }
    const bool is_waiting = !session->is_checked || !kv_link_got(link, KV_CHECKED) ||
                            (link->is_child ? link->is_unsettled : session->pending_count > 0);
    return is_waiting ? session->progress_at + KV_SILENCE_US : NEVER;
}

static bool is_link_finished(const selkie_node *node, const struct kv_link *link) {
    const struct kv_session *session = &link->session;
    return kv_link_is_temporary(node, link) && session->is_checked && kv_link_got(link, KV_CHECKED) &&
           session->pending_count == 0 && sending_time(node, link) == NEVER;
}

/* Returns false if the link is gone. */
static bool reopen_if_due(selkie_node *node, struct kv_link *link) {
    if (link->backlog.is_broken) {
        kv_link_break(node, link, KV_RETRY_US);
        link->backlog.is_broken = false;
    }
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
        if (link->was_active || kv_has_come(node, link->backlog.started_at + KV_OPENING_TIMEOUT_US)) {
            kv_link_close(node, link);
        }
        return;
    }
    link->was_active = true;
    if (!reopen_if_due(node, link) || link->session.state == KV_LINK_BROKEN) {
        return;
    }
    note_handled_frames(node, link, &member);
    if (kv_has_come(node, sending_time(node, link))) {
        send_frames(node, link, &member);
    }
    set_checkpoint(node, link);
    if (!link->session.is_urgent) {
        kv_wake_at(node, sending_time(node, link));
    }
    if (is_link_finished(node, link)) {
        kv_link_close(node, link);
    } else if (kv_has_come(node, silence_deadline(link))) {
        kv_topology_avoid(node, link);
        kv_link_close(node, link);
    }
}

/* Backwards, because closing a link moves the last link into its place. */
void kv_links_run(selkie_node *node) {
    for (unsigned i = node->kv->links.count; i-- > 0;) {
        run_link(node, node->kv->links.all[i]);
    }
}
