#include "node/kv/kv.h"

#include "node/kv/ephemeral.h"
#include "node/kv/expiry.h"
#include "node/kv/link_receiver.h"
#include "node/kv/link_sender.h"
#include "node/kv/store.h"
#include "node/kv/synced.h"
#include "node/messages/inbox.h"
#include "node/messages/link_channel.h"

/* Restoring a VM takes longer than this. A new writer after each short pause would push the writers that deleted keys
 * depend on out of all version vectors. */
#define KV_RESTORE_MIN_US SELKIE_S(5)

/* The generation in the options is the wall-clock time. The node's own may be higher, because of its snapshot. */
int kv_init(selkie_node *node, const struct selkie_node_options *options) {
    if (options->kv_size == 0) {
        return 0;
    }
    struct kv *kv = node->kv = node_allocate(node, sizeof *kv);
    if (kv == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    memset(kv, 0, sizeof *kv);
    kv->limit = options->kv_size;
    kv_clock_init(node, selkie_inet_generation(&options->address) * 1000);
    kv->links.identity = *node_self(node);
    kv_own_init(node);
    kv_repair_init(node);
    node_random(node, &kv->links.last_session, sizeof kv->links.last_session);
    return kv_file_init(node) ? kv_topology_init(node) : SELKIE_NODE_E_NO_MEMORY;
}

static void free_all_links(selkie_node *node) {
    while (node->kv->links.count > 0) {
        kv_link_free(node, node->kv->links.all[0]);
    }
}

void kv_free(selkie_node *node) {
    if (node->kv == NULL) {
        return;
    }
    free_all_links(node);
    kv_waits_free(node);
    kv_file_free(node);
    kv_reports_free(node);
    kv_entries_free(node);
    kv_writers_free(node);
    node_release(node, node->kv, sizeof *node->kv);
    node->kv = NULL;
}

/* ---- Input ---- */

void kv_notify(selkie_node *node, const struct selkie_notification *notification) {
    const enum selkie_notification_kind kind = notification->kind;
    if (node->kv == NULL) {
        return;
    }
    if (kind == SELKIE_NOTIFY_RENAME) {
        struct selkie_inet former;
        memcpy(&former, notification->old_identity, sizeof former);
        kv_ephemeral_show(node, &former, false);
    }
    if (kind == SELKIE_NOTIFY_RENAME || kind == SELKIE_NOTIFY_MEMBER_UP || kind == SELKIE_NOTIFY_MEMBER_DOWN) {
        const struct selkie_inet identity = node_identity_of(&notification->member);
        if (memcmp(&identity, &node->kv->own.identity, sizeof identity) != 0) {
            kv_ephemeral_show(node, &identity, notification->member.state != SELKIE_DOWN);
        }
        kv_wake(node); /* for its link */
    } else if (kind != SELKIE_NOTIFY_MEMBER_DATA && kind != SELKIE_NOTIFY_MEMBER_SUSPECT &&
               kind != SELKIE_NOTIFY_MEMBER_REFUTED) {
        return;
    }
    kv_topology_review_soon(node);
}

void kv_paused(selkie_node *node, uint64_t duration_us) {
    if (node->kv != NULL && duration_us >= KV_RESTORE_MIN_US) {
        kv_own_replace_writer(node);
    }
}

void kv_mark_due(selkie_node *node) {
    node->kv->is_due = true;
}

/* Our neighbours have closed the links of our former identity, or know more of them than a restored machine does. */
static void follow_own_node(selkie_node *node) {
    struct kv_own *own = &node->kv->own;
    if (own->restores != node->sent.restores) {
        own->restores = node->sent.restores;
        problem_report(node, PROBLEM_KV_RESTORE, NULL, NULL);
        kv_own_replace_writer(node);
        kv_backlogs_break(node, false);
    }
    if (memcmp(&node->kv->links.identity, node_self(node), sizeof own->identity) != 0) {
        node->kv->links.identity = *node_self(node);
        free_all_links(node);
        kv_topology_review_soon(node);
    }
    (void)kv_own_follow_identity(node);
}

static bool receive_link_frame(selkie_node *node) {
    struct selkie_reader body;
    struct selkie_inet to;
    for (uint32_t session; link_channel_next_dropped(node, &to, &session);) {
        struct kv_link *link = kv_link_find(node, &to);
        if (link != NULL && link->session.id == session) {
            kv_link_break(node, link, KV_RETRY_US);
        }
    }
    struct received *frame = link_channel_next_received(node, &body);
    if (frame != NULL) {
        kv_links_receive(node, &frame->sender, frame->number, body.next, body.left);
        inbox_finish(node, frame);
    }
    return frame != NULL;
}

/* ---- Timers ---- */

static bool run_kv_timers(selkie_node *node) {
    if (!node->kv->is_due && !node->messages.has_link_progress) {
        return false;
    }
    node->kv->is_due = node->messages.has_link_progress = false;
    node->deadlines[DEADLINE_KV] = NEVER;
    kv_ephemeral_run(node);
    kv_expiry_run(node);
    if (node_has_said_farewell(node)) {
        free_all_links(node);
    } else {
        kv_topology_run(node);
        kv_stall_run(node);
        kv_synced_run(node);
        kv_links_run(node);
        kv_repair_run(node);
    }
    kv_file_run(node);
    kv_waits_run(node);
    return true;
}

bool kv_deliver(selkie_node *node) {
    if (node->kv == NULL) {
        return false;
    }
    follow_own_node(node);
    if (kv_reports_deliver(node)) {
        return true;
    }
    kv_writers_trim(node);
    return kv_synced_deliver(node) || kv_file_deliver(node) || kv_waits_deliver(node) || receive_link_frame(node) ||
           run_kv_timers(node);
}

/* ---- Leaving ---- */

void kv_hand_over(selkie_node *node) {
    if (node->kv != NULL) {
        kv_file_want(node, node->kv->revision);
    }
}

bool kv_is_in_flight(const selkie_node *node) {
    const struct kv *kv = node->kv;
    if (kv == NULL) {
        return false;
    }
    const struct kv_history *current = &kv->own.roles[KV_CURRENT], *former = &kv->own.roles[KV_FORMER];
    const bool is_unconfirmed = current->confirmed < current->latest || former->confirmed < former->latest;
    const bool may_have_neighbours = !kv->topology.is_alone || kv->topology.review_at != NEVER || node_is_joining(node);
    return kv->file.wanted_revision > kv->file.synced_revision || kv->waits.count > 0 ||
           (is_unconfirmed && may_have_neighbours);
}
