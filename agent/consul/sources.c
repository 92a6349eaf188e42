#include "agent/consul/sources.h"

#include "agent/base/rights.h"
#include "agent/kv/store.h"
#include "selkie/private/kv.h"

enum { MEETING_MS = 10000 };

/* A store also counts as synced after some time alone. The other members may have no store, so do not wait for long. */
static bool awaits_first_comparison(const struct consul *consul) {
    const selkie_node *node = consul->context->member->node;
    if (catalog_has_been_joined_for(consul->catalog, MEETING_MS) || selkie_node_kv_has_met_machine(node)) {
        return false;
    }
    /* A machine of the snapshot is no longer expected once it answers, but its entries arrive only after that. */
    const struct selkie_census census = selkie_node_census(node, NULL);
    return census.expects_machine || (census.has_met_machine && consul->context->remembers_members);
}

bool consul_store_awaits_cluster(const struct consul *consul) {
    const struct selkie_kv_status status = kv_status_of(consul->store);
    if (status.is_synced) {
        return awaits_first_comparison(consul);
    }
    /* An agent without a seed expects nobody once it has joined, but its store still has to catch up. */
    const selkie_node *node = consul->context->member->node;
    return !selkie_node_is_only_member(node) || selkie_node_census(node, NULL).expects_machine;
}

const char *consul_store_unavailable(struct consul *consul) {
    const struct selkie_kv_status status = kv_status_of(consul->store);
    if (own_is_revoked(consul->context->member->node)) {
        return REVOKED_TEXT;
    }
    if (!kv_is_on(consul->store)) {
        return "this member's credential lacks the right store-read";
    }
    if (status.is_stalled) {
        return "this agent's store is too full for the writes of other members, and may be outdated";
    }
    if (!status.is_synced) {
        return "the key-value store is not synced yet";
    }
    if (awaits_first_comparison(consul)) {
        return "this agent has not compared its store with another member yet";
    }
    (void)json_object_clear(consul->unread_keys);
    return NULL;
}

bool consul_source_is_starting(const struct consul *consul, enum consul_source source) {
    const struct catalog_view *view = catalog_view(consul->catalog);
    if (consul->context->is_leaving || own_is_revoked(consul->context->member->node)) {
        return false;
    }
    if (source == CONSUL_FROM_STORE) {
        const struct selkie_kv_status status = kv_status_of(consul->store);
        return kv_is_on(consul->store) && !status.is_stalled && !status.waits_for_orphans;
    }
    if (!catalog_has_joined(consul->catalog) || view->readiness == CATALOG_JOINING ||
        view->readiness == CATALOG_ARRIVING) {
        return true;
    }
    /* An agent that restarts after many failures counts as cut off until it has met most members again. */
    return view->readiness == CATALOG_CUT_OFF && !view->has_all_remembered;
}

bool consul_source_is_awaited(const struct consul *consul, enum consul_source source) {
    if (source != CONSUL_FROM_CATALOG || consul->context->is_leaving) {
        return false;
    }
    const enum catalog_readiness readiness = catalog_view(consul->catalog)->readiness;
    return readiness != CATALOG_READY && readiness != CATALOG_REVOKED;
}
