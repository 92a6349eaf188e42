#include "node/kv/link_receiver.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/kv/anti_entropy.h"
#include "node/kv/deltas.h"
#include "node/kv/expiry.h"
#include "node/kv/settling.h"
#include "node/kv/store.h"

#define KV_STALL_RETRY_US SELKIE_S(10)
#define KV_STALL_MARGIN_US SELKIE_S(2) /* for the retry, so that the status does not flap */
#define KV_INVALID_RETRY_US SELKIE_S(10)
#define KV_MEMORY_RETRY_US SELKIE_S(1)

/* The link stays open, because the deletes of other writers and the lists can make room. */
static void stall_link(selkie_node *node, struct kv_link *link, bool is_writer_refused) {
    struct kv_session *session = &link->session;
    char details[160];
    if (session->is_stalled) {
        return;
    }
    session->is_stalled = true;
    session->reopen_at = kv_min(session->reopen_at, node->now + KV_STALL_RETRY_US);
    node->kv->links.stalled_until = node->now + KV_STALL_RETRY_US + KV_STALL_MARGIN_US;
    snprintf(details, sizeof details,
             "it is at twice its limit of %" PRIu64 " %s. Delete entries, or raise the size of the store",
             is_writer_refused ? kv_writers_limit(node) : node->kv->limit, is_writer_refused ? "writers" : "bytes");
    problem_report(node, PROBLEM_KV_STALL, NULL, details);
    kv_wake_at(node, node->kv->links.stalled_until);
}

void kv_stall_run(selkie_node *node) {
    struct kv_links *links = &node->kv->links;
    if (links->stalled_until == 0 || !kv_has_come(node, links->stalled_until)) {
        return;
    }
    links->stalled_until = 0;
    if (node->host.log != NULL) {
        node->host.log(node->host.ctx, SELKIE_LOG_INFO,
                       "the key-value store no longer refuses the writes of other members");
    }
}

static void receive_link_delta(selkie_node *node, struct kv_link *link, struct kv_record *delta) {
    const uint64_t time_before = kv_writer_time(node, delta->range.writer);
    const int error = kv_delta_receive(node, &link->backlog, delta);
    if (kv_writer_time(node, delta->range.writer) > time_before) {
        kv_settling_note_delta(node, link);
    }
    if (error == SELKIE_NODE_E_KV_FULL) {
        stall_link(node, link, kv_writer_find(node, delta->range.writer) == NULL);
    } else if (error != 0) {
        problem_report(node, PROBLEM_MEMORY, NULL, "the key-value store falls behind");
        kv_link_break(node, link, KV_MEMORY_RETRY_US);
    }
}

/* A delta that we have ignored may have the values that replaced those which are not listed. A new session brings both
 * in the right order. */
static void receive_link_list(selkie_node *node, struct kv_link *link, struct kv_record *list) {
    const struct kv_range *ignored = &link->backlog.ignored;
    if (!link->session.is_stalled && kv_writer_time(node, ignored->writer) < ignored->to) {
        kv_link_break(node, link, KV_RETRY_US);
    } else {
        node->stats.kv_entries_repaired += kv_list_receive(node, &link->backlog, list);
    }
}

static void receive_link_record(selkie_node *node, struct kv_link *link, struct kv_record *record) {
    struct kv_session *session = &link->session;
    session->got |= kv_bit(record->type);
    switch (record->type) {
    case KV_OPEN:
    case KV_ACCEPT:
        session->state = KV_LINK_OPEN;
        link->is_child = record->is_child;
        kv_expiry_decide(node, record->date);
        break;
    case KV_VECTOR:
        kv_vector_receive(node, &link->backlog, record);
        return;
    case KV_DELTA:
        receive_link_delta(node, link, record);
        return;
    case KV_DIGEST:
        session->must_sum = session->must_sum || record->sum != node->kv->entries.digest;
        session->is_checked = session->is_checked || record->sum == node->kv->entries.digest;
        break;
    case KV_SUM:
        kv_sum_receive(node, &link->backlog, record);
        break;
    case KV_SUMS_END:
        session->must_end_lists = true;
        break;
    case KV_LIST:
        receive_link_list(node, link, record);
        return;
    case KV_LISTS_END:
        session->check_state = KV_CHECK_IDLE;
        session->is_checked = true;
        break;
    case KV_UNSETTLED:
        session->got &= ~kv_bit(KV_SETTLED);
        return;
    default:
        break;
    }
    session->is_urgent = true; /* the neighbour waits for our next step */
}

/* If both ends open at once, the session of the younger member wins. */
static struct kv_link *receive_open(selkie_node *node, struct kv_link *link, const struct selkie_inet *sender,
                                    uint32_t session) {
    if (link != NULL && link->session.state == KV_LINK_OPENING && kv_is_older(sender, node_self(node))) {
        return NULL;
    }
    link = kv_link_accept(node, sender, session);
    if (link == NULL) {
        kv_link_refuse(node, sender, session);
    }
    return link;
}

/* Returns the link in whose session this frame is the next, or NULL if there is nothing more to do with the frame. */
static struct kv_link *link_of_frame(selkie_node *node, const struct selkie_inet *sender, uint32_t session,
                                     uint64_t number, uint8_t first_type) {
    struct kv_link *link = kv_link_find(node, sender);
    if (first_type == KV_OPEN && number == 0) {
        return receive_open(node, link, sender, session);
    }
    if (link == NULL && first_type != KV_CLOSE) {
        kv_link_refuse(node, sender, session);
    }
    if (link == NULL || link->session.id != session) {
        return NULL;
    }
    const bool is_opening = link->session.state == KV_LINK_OPENING;
    if (first_type == KV_CLOSE) {
        if (is_opening) {
            kv_topology_avoid(node, link);
        }
        kv_link_free(node, link);
        return NULL;
    }
    if (number != link->session.received_count || is_opening != (first_type == KV_ACCEPT)) {
        kv_link_break(node, link, KV_RETRY_US);
    }
    return link->session.state != KV_LINK_BROKEN ? link : NULL;
}

void kv_links_receive(selkie_node *node, const struct selkie_inet *sender, uint32_t session, const void *bytes,
                      size_t size) {
    struct selkie_reader in = {bytes, size, false};
    struct kv_record record;
    uint64_t number;
    if (!kv_get_number(&in, &number) || in.left == 0 || node_has_said_farewell(node)) {
        return;
    }
    struct kv_link *link = link_of_frame(node, sender, session, number, in.next[0]);
    if (link == NULL) {
        return;
    }
    const uint64_t news_before = node->stats.kv_writes_received + node->stats.kv_entries_repaired;
    link->session.received_count++;
    link->session.heard_at = link->session.progress_at = node->now;
    while (in.left > 0 && link->session.state != KV_LINK_BROKEN) {
        if (kv_record_read(&in, &record)) {
            receive_link_record(node, link, &record);
        } else {
            problem_report(node, PROBLEM_BAD_PACKET, sender, "a record of the key-value store");
            kv_link_break(node, link, KV_INVALID_RETRY_US);
        }
    }
    kv_settling_note_frame(node, link);
    if (node->stats.kv_writes_received + node->stats.kv_entries_repaired != news_before &&
        kv_link_is_temporary(node, link)) {
        kv_repair_doubt_parent(node);
    }
    kv_wake(node);
}
