#include "node/kv/link.h"

#include "node/kv/ephemeral.h"
#include "node/kv/store.h"
#include "node/messages/link_channel.h"

enum { KV_REFUSALS_MAX = 4 }; /* queued for one member */

bool kv_link_is_temporary(const selkie_node *node, const struct kv_link *link) {
    return !link->is_child && link != node->kv->links.parent;
}

struct kv_link *kv_link_find(const selkie_node *node, const struct selkie_inet *peer) {
    const struct kv_links *links = &node->kv->links;
    for (unsigned i = 0; i < links->count; i++) {
        if (memcmp(&links->all[i]->peer, peer, sizeof *peer) == 0) {
            return links->all[i];
        }
    }
    return NULL;
}

/* ---- Opening ---- */

static struct kv_link *create_link(selkie_node *node, const struct selkie_inet *peer, unsigned count_max) {
    struct kv_links *links = &node->kv->links;
    struct kv_link *link = links->count < count_max ? node_allocate(node, sizeof *link) : NULL;
    if (link == NULL) {
        return NULL;
    }
    *link = (struct kv_link){.peer = *peer};
    if (!kv_backlog_init(node, &link->backlog)) {
        node_release(node, link, sizeof *link);
        return NULL;
    }
    links->all[links->count++] = link;
    return link;
}

static struct kv_link *start_session(selkie_node *node, const struct selkie_inet *peer, uint32_t id,
                                     enum kv_link_state state) {
    struct kv_link *link = kv_link_find(node, peer);
    link = link != NULL ? link : create_link(node, peer, state == KV_LINK_OPEN ? KV_ACCEPTED_LINKS_MAX : KV_LINKS_MAX);
    if (link != NULL) {
        link->session = (struct kv_session){.id = id,
                                            .state = state,
                                            .is_urgent = true,
                                            .heard_at = node->now,
                                            .progress_at = node->now,
                                            .reopen_at = NEVER};
        kv_backlog_restart(node, &link->backlog);
        kv_wake(node);
    }
    return link;
}

struct kv_link *kv_link_open(selkie_node *node, const struct selkie_inet *peer) {
    struct kv_link *link = start_session(node, peer, ++node->kv->links.last_session, KV_LINK_OPENING);
    node->stats.kv_links_opened += link != NULL;
    return link;
}

struct kv_link *kv_link_accept(selkie_node *node, const struct selkie_inet *peer, uint32_t session) {
    return start_session(node, peer, session, KV_LINK_OPEN);
}

void kv_link_break(selkie_node *node, struct kv_link *link, uint64_t delay_us) {
    link->session.state = KV_LINK_BROKEN;
    link->session.reopen_at = kv_min(link->session.reopen_at, node->now + delay_us);
    kv_wake(node);
}

/* ---- Closing ---- */

void kv_link_refuse(selkie_node *node, const struct selkie_inet *peer, uint32_t session) {
    static const unsigned char frame[] = {0, KV_CLOSE}; /* its sequence number is not checked */
    struct selkie_member member;
    if (kv_find_active(node, peer, &member) && link_channel_pending(node, &member).count < KV_REFUSALS_MAX) {
        (void)link_channel_send(node, &member, session, frame, sizeof frame);
    }
}

void kv_link_free(selkie_node *node, struct kv_link *link) {
    struct kv_links *links = &node->kv->links;
    struct selkie_member member;
    unsigned i = 0;
    while (links->all[i] != link) {
        i++;
    }
    links->all[i] = links->all[--links->count];
    links->unsettled_count -= link->is_unsettled;
    if (links->parent == link) {
        links->parent = NULL;
        node->kv->topology.review_at = kv_min(node->kv->topology.review_at, node->now + KV_RETRY_US);
    }
    if (kv_find_active(node, &link->peer, &member) && link_channel_pending(node, &member).count > 0) {
        link_channel_reset(node, &member);
    }
    kv_backlog_free(node, &link->backlog);
    node_release(node, link, sizeof *link);
    kv_wake(node);
}

void kv_link_close(selkie_node *node, struct kv_link *link) {
    struct kv_links *links = &node->kv->links;
    const struct kv_orphan closed = {link->peer, link->session.id};
    struct selkie_member member;
    kv_link_free(node, link);
    if (kv_find_active(node, &closed.peer, &member)) {
        kv_link_refuse(node, &closed.peer, closed.session);
    } else {
        links->orphans[links->next_orphan] = closed;
        links->next_orphan = (links->next_orphan + 1) % KV_LINKS_MAX;
    }
}

void kv_links_tell_orphans(selkie_node *node) {
    struct selkie_member member;
    for (unsigned i = 0; i < KV_LINKS_MAX; i++) {
        struct kv_orphan *orphan = &node->kv->links.orphans[i];
        if (selkie_inet_port(&orphan->peer) == 0 || !kv_find_active(node, &orphan->peer, &member)) {
            continue;
        }
        if (kv_link_find(node, &orphan->peer) == NULL) {
            kv_link_refuse(node, &orphan->peer, orphan->session);
        }
        *orphan = (struct kv_orphan){0};
    }
}
