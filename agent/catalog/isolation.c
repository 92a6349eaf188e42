/* What the node's census means for this agent's answers. The census has the counts. This file adds what only the
 * catalog has seen: whether the agent has joined, whether the last member left, and which failures came together. */
#include "agent/catalog/state.h"

/* ---- Joining ---- */

/* The node has joined once it has met anybody. Programs on this machine suffice only if nobody else is expected. */
bool isolation_has_met_cluster(const struct catalog *catalog) {
    const selkie_node *node = catalog->options.node;
    if (selkie_node_get_state(node) != SELKIE_NODE_STATE_JOINED) {
        return false;
    }
    if (selkie_node_is_in_contact(node)) {
        return true;
    }
    if (selkie_node_census(node, NULL).expects_machine) {
        return false;
    }
    /* The only seed of a cluster first waits until that cluster has found it (must_wait_as_only_seed). But the members
     * of a snapshot may be just these programs, and a single machine must not wait at each restart. */
    return catalog->view.readiness == CATALOG_READY || selkie_node_former_address(node) != NULL;
}

bool catalog_has_joined(const struct catalog *catalog) {
    return catalog->readiness.has_joined;
}

bool catalog_has_been_joined_for(const struct catalog *catalog, uint64_t duration_ms) {
    return catalog->readiness.has_joined && catalog->now_ms - catalog->readiness.self_joined_ms >= duration_ms;
}

bool catalog_is_searching(const struct catalog *catalog) {
    const selkie_node *node = catalog->options.node;
    if (catalog->readiness.has_joined || selkie_node_is_in_contact(node)) {
        return false;
    }
    const struct selkie_census census = selkie_node_census(node, NULL);
    return census.contact != SELKIE_ALONE || census.expects_machine;
}

static bool is_joining(const struct catalog *catalog) {
    return selkie_node_get_state(catalog->options.node) == SELKIE_NODE_STATE_JOINING || catalog_is_searching(catalog);
}

/* ---- Isolation ---- */

/* An agent that has heard a live member leave since the latest failure was not cut off by that failure, and is alone on
 * purpose. */
static bool has_lost_last_witness(const struct catalog *catalog) {
    const struct readiness *state = &catalog->readiness;
    return state->latest_leave_ms <= state->latest_failure_ms && !selkie_node_has_witness(catalog->options.node);
}

bool catalog_is_isolated(const struct catalog *catalog) {
    if (is_joining(catalog)) {
        return true;
    }
    return has_lost_last_witness(catalog) && selkie_node_census(catalog->options.node, NULL).failed_permanent > 0;
}

/* A failed machine may be behind a network partition, also if it is forgotten. */
bool catalog_may_be_isolated(const struct catalog *catalog) {
    const selkie_node *node = catalog->options.node;
    if (is_joining(catalog)) {
        return true;
    }
    if (selkie_node_has_witness(node)) {
        return false;
    }
    const struct selkie_census census = selkie_node_census(node, NULL);
    return census.failed_permanent > 0 || census.forgotten > 0;
}

/* ---- Being cut off ---- */

/* A machine whose programs are all permanent clients is no loss for the catalog, but its silence is a second sign. */
bool isolation_have_several_failed(const struct catalog *catalog) {
    if (catalog->counts.failed < 2) {
        return false;
    }
    const struct selkie_census census = selkie_node_census(catalog->options.node, NULL);
    return census.missing > 0 && census.failed_permanent >= 2;
}

/* Once this agent has been joined for REALLY_GONE_MS, nobody counts as absent any more. */
bool isolation_has_absent_machine(const struct catalog *catalog) {
    const bool is_absence_over = catalog->now_ms - catalog->readiness.self_joined_ms >= REALLY_GONE_MS;
    return !is_absence_over && selkie_node_census(catalog->options.node, NULL).absent > 0;
}

bool isolation_is_cluster_of_one(const struct catalog *catalog) {
    const struct readiness *state = &catalog->readiness;
    if (catalog->view.readiness != CATALOG_CUT_OFF || state->has_joined || state->is_leaving) {
        return false;
    }
    return !isolation_has_absent_machine(catalog) && !selkie_node_awaits_absent(catalog->options.node);
}

/* The catalog learns of earlier failures only some time after the join, and errs on the side of a cut until then. */
static bool may_be_behind_cut(const void *catalog, const struct selkie_node_member *member) {
    return !doubts_failed_alone_earlier(catalog, &member->address);
}

/* Neighbours can still suspect the last programs behind a cut, which the snapshot does not know. */
static bool is_not_suspect(const void *catalog, const struct selkie_inet *address) {
    const selkie_node *node = ((const struct catalog *)catalog)->options.node;
    return selkie_node_row(node, address).standing != SELKIE_STANDING_SUSPECT;
}

/* Returns true if this agent is not in a minority. Only machines that it saw fail together before its restart are a
 * sign of a cut. The others had failed alone, or have vanished while it was down, probably in a common shutdown. */
static bool are_most_back(const struct catalog *catalog) {
    if (!isolation_has_absent_machine(catalog)) {
        return true;
    }
    const struct selkie_census_filter filter = {.awaits = may_be_behind_cut, .reaches = is_not_suspect, .ctx = catalog};
    const struct selkie_census census = selkie_node_census(catalog->options.node, &filter);
    const bool is_outnumbered = census.failed_earlier >= 2 && census.failed_earlier > census.live_servers;
    return !is_outnumbered || census.failed_earlier + catalog->readiness.earlier_silent_clients <= census.live;
}

const char *isolation_explain_cut_off(struct catalog *catalog) {
    struct readiness *state = &catalog->readiness;
    const bool is_recent = catalog->now_ms - state->latest_failure_ms < REALLY_GONE_MS;
    if (catalog->counts.failed >= 2 && is_recent && has_lost_last_witness(catalog) &&
        isolation_have_several_failed(catalog)) {
        return "all other members have failed, so this agent is probably cut off from its cluster";
    }
    if (!state->has_met_most && !are_most_back(catalog)) {
        return "half or more of the members failed before this agent's restart: if they are gone, run "
               "`selkie force-leave`";
    }
    state->has_met_most = true; /* a later failure does not begin that wait again */
    state->earlier_silent_clients = 0;
    return NULL;
}

/* The snapshot does not keep disposable clients, so the saved file says how many of their machines were silent. */
size_t isolation_count_silent_clients(const struct catalog *catalog) {
    const size_t earlier_count = catalog->readiness.earlier_silent_clients;
    if (catalog->counts.failed == 0) {
        return earlier_count;
    }
    return earlier_count + selkie_node_census(catalog->options.node, NULL).silent_clients;
}
