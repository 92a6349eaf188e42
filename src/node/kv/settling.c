#include "node/kv/settling.h"

#include "node/kv/store.h"

/* The vector may also have been unsettled in an earlier run, or on the link to an earlier parent. A delta leaves out
 * the writes that were replaced, so a stalled member may lack both a write and what replaced it. */
bool kv_is_settled(const selkie_node *node) {
    const struct kv *kv = node->kv;
    const bool has_checked_parent =
        kv->links.parent != NULL ? kv->links.parent->session.is_checked : kv->topology.is_oldest;
    return kv->links.unsettled_count == 0 && has_checked_parent && node->now >= kv->links.stalled_until;
}

static bool is_session_settled(const struct kv_link *link) {
    const struct kv_session *session = &link->session;
    return kv_link_got(link, KV_SETTLED) && !session->must_sum && session->check_state == KV_CHECK_IDLE;
}

/* A TTL counts from the arrival, so a neighbour may still show a value that has expired here. We have no entry to drop
 * then, and would send it no list. */
static void unsettle_link(const selkie_node *node, struct kv_link *link) {
    link->session.must_unsettle = true;
    if (node->kv->expired_at != 0 && node->kv->expired_at >= link->session.digest_sent_at) {
        link->backlog.has_missed_delete = true;
    }
}

void kv_settling_note_delta(selkie_node *node, struct kv_link *link) {
    struct kv_links *links = &node->kv->links;
    if (is_session_settled(link)) {
        return;
    }
    links->unsettled_count += !link->is_unsettled;
    link->is_unsettled = true;
    for (unsigned i = 0; i < links->count; i++) {
        if (links->all[i] != link) {
            unsettle_link(node, links->all[i]);
        }
    }
}

void kv_settling_note_frame(selkie_node *node, struct kv_link *link) {
    if (link->is_unsettled && is_session_settled(link)) {
        link->is_unsettled = false;
        node->kv->links.unsettled_count--;
    }
}

void kv_settling_write_start(struct kv_link *link, struct selkie_writer *out) {
    struct kv_session *session = &link->session;
    if (kv_link_sent(link, KV_SETTLED) && (session->must_unsettle || link->backlog.has_missed_delete)) {
        kv_record_write(out, &(struct kv_record){.type = KV_UNSETTLED});
        session->sent &= ~kv_bit(KV_SETTLED);
    }
    session->must_unsettle = false;
}

/* The neighbour does not have to wait for what it has sent us itself. */
bool kv_settling_may_end(const selkie_node *node, const struct kv_link *link) {
    return !kv_link_sent(link, KV_SETTLED) && kv_link_sent(link, KV_DIGEST) && !link->backlog.has_missed_delete &&
           node->kv->links.unsettled_count == link->is_unsettled;
}

void kv_settling_write_end(const selkie_node *node, struct kv_link *link, struct selkie_writer *out) {
    if (kv_settling_may_end(node, link)) {
        kv_record_write(out, &(struct kv_record){.type = KV_SETTLED});
        link->session.sent |= kv_bit(KV_SETTLED);
    }
}
