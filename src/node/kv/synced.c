#include "node/kv/synced.h"

#include "node/kv/store.h"

#define KV_ALONE_US SELKIE_S(15)
#define KV_OLDEST_US SELKIE_MS(1500) /* the others open their links within this time */
#define KV_SEED_POLL_US SELKIE_S(1)  /* seeds can change without a notification, as when a name resolves to us */

/* ---- Seeds ---- */

enum kv_seeds { KV_NO_SEEDS, KV_SEEDS_SILENT, KV_SEED_IS_MEMBER };

/* An answer counts only if it makes the seed a member, since we can learn nothing from it otherwise. `lan` does not
 * say that anybody is there. */
static enum kv_seeds survey_seeds(const selkie_node *node) {
    enum kv_seeds found = KV_NO_SEEDS;
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    for (uint32_t i = 0; selkie_node_next_seed(node, &cursor, &seed); i++) {
        if (seed.is_member) {
            return KV_SEED_IS_MEMBER;
        }
        found = seed.is_self || node->seeds.list[i].is_lan ? found : KV_SEEDS_SILENT;
    }
    return found;
}

bool kv_are_seeds_silent(const selkie_node *node) {
    return !node->kv->has_reached_seed && survey_seeds(node) == KV_SEEDS_SILENT;
}

/* ---- The decision ---- */

/* Reserved keys and ephemeral entries do not count, because programs write them by themselves at each start. */
static bool has_unreserved_entry(const selkie_node *node) {
    static const char prefix[] = SELKIE_KV_RESERVED_PREFIX;
    for (const struct kv_writer *writer = kv_writer_after(node, 0); writer != NULL;
         writer = kv_writer_after(node, writer->id)) {
        const struct kv_entry *entry = kv_is_ephemeral(writer->id) ? NULL : kv_entries_after(writer, 0);
        for (; entry != NULL; entry = kv_entries_after(writer, entry->time)) {
            if (kv_entry_is_visible(entry) && strncmp(entry->bytes, prefix, sizeof prefix - 1) != 0) {
                return true;
            }
        }
    }
    return false;
}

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
    if (kv_are_seeds_silent(node) && !has_unreserved_entry(node)) {
        kv_wake_at(node, node->now + KV_SEED_POLL_US);
        return false;
    }
    const uint64_t since = kv_max(topology->since, node->kv->seed_reached_at); /* the seed needs time for its link */
    if (topology->is_alone) {
        return kv_has_come(node, since + KV_ALONE_US) && topology->review_at == NEVER;
    }
    return topology->is_oldest && kv_has_come(node, since + KV_OLDEST_US) && complete > 0 && complete == links->count &&
           topology->review_at == NEVER; /* an older member may just have appeared */
}

void kv_synced_run(selkie_node *node) {
    struct kv *kv = node->kv;
    if (!kv->has_reached_seed && survey_seeds(node) == KV_SEED_IS_MEMBER) {
        kv->has_reached_seed = true;
        kv->seed_reached_at = node->now;
    }
    if (kv->sync_state != KV_CATCHING_UP || !has_caught_up(node)) {
        return;
    }
    kv->sync_state = KV_SYNCED_UNREPORTED;
    if (kv->topology.is_alone && kv_are_seeds_silent(node) && node->host.log != NULL) {
        node->host.log(node->host.ctx, SELKIE_LOG_WARNING,
                       "the key-value store counts as synced, but no seed has answered: its entries may be outdated");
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
