#include "node/kv/synced.h"

#include "node/kv/store.h"

#define KV_ALONE_US SELKIE_S(15)
#define KV_OLDEST_US SELKIE_MS(1500) /* the others open their links within this time */

static bool is_link_complete(const struct kv_link *link) {
    return link->session.state == KV_LINK_OPEN && link->session.is_checked && !link->session.is_stalled;
}

/* The oldest member may have an empty store, so it needs a link at least. */
static bool has_caught_up(selkie_node *node) {
    const struct kv_topology *topology = &node->kv->topology;
    const struct kv_links *links = &node->kv->links;
    unsigned complete = 0;
    for (unsigned i = 0; i < links->count; i++) {
        if (is_link_complete(links->all[i]) && kv_link_got(links->all[i], KV_SYNCED)) {
            return true;
        }
        complete += is_link_complete(links->all[i]);
    }
    if (topology->is_alone) {
        return kv_has_come(node, topology->since + KV_ALONE_US) && topology->review_at == NEVER;
    }
    return topology->is_oldest && kv_has_come(node, topology->since + KV_OLDEST_US) && complete > 0 &&
           complete == links->count && topology->review_at == NEVER; /* an older member may just have appeared */
}

void kv_synced_run(selkie_node *node) {
    struct kv *kv = node->kv;
    if (kv->sync_state == KV_CATCHING_UP && has_caught_up(node)) {
        kv->sync_state = KV_SYNCED_UNREPORTED;
    }
}

bool kv_synced_deliver(selkie_node *node) {
    if (node->kv->sync_state != KV_SYNCED_UNREPORTED) {
        return false;
    }
    node->kv->sync_state = KV_SYNCED_REPORTED;
    if (node->host.kv_synced != NULL) {
        node->host.kv_synced(node->host.ctx);
    }
    return true;
}
