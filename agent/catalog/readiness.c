/* Whether the catalog knows enough of the cluster that the absence of an instance means something. No state of the
 * store decides that, and no single member can hold it up. */
#include "agent/base/rights.h"
#include "agent/catalog/state.h"

enum {
    QUIET_MS = 150,      /* a long member list arrives in parts: it is complete when no member joins for this long */
    QUIET_MAX_MS = 2000, /* in a busy cluster, members never stop joining */
    UNANSWERED_MS = 15000,
    ARRIVAL_MS = 10000,       /* without progress */
    CATCH_UP_BYTES = 16384,   /* less growth of the store is no progress: ordinary writes would prolong the wait */
    ISOLATION_MS = 15 * 60000 /* after this, the other members are taken to be really gone */
};

/* ---- Joining ---- */

static bool has_other_seed(const selkie_node *node, bool counts_lan) {
    struct selkie_node_seed seed;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_seed(node, &cursor, &seed);) {
        if (!seed.is_self && (counts_lan || strcmp(seed.text, "lan") != 0)) {
            return true;
        }
    }
    return false;
}

/* `lan` does not say that anybody is there. */
bool catalog_expects_members(const struct catalog *catalog) {
    return has_other_seed(catalog->options.node, false) ||
           (catalog->readiness.remembers_members && selkie_node_absent_count(catalog->options.node, UINT64_MAX) > 0);
}

/* The node does not report that a failed member was revoked or marked as left, so counts.failed can lag. */
static bool has_failed_member(const selkie_node *node) {
    struct selkie_node_member member;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(node, &cursor, &member);) {
        if (member.status == SELKIE_MEMBER_FAILED) {
            return true;
        }
    }
    return false;
}

bool catalog_is_isolated(const struct catalog *catalog) {
    const struct readiness *state = &catalog->readiness;
    const selkie_node *node = catalog->options.node;
    const bool is_searching = !state->has_joined && (state->remembers_members || has_other_seed(node, true));
    return selkie_node_get_state(node) == SELKIE_NODE_STATE_JOINING ||
           (catalog->counts.live == 0 && (is_searching || has_failed_member(node)));
}

/* Members that join a ready agent only add to its answers, so it stays ready. */
static enum catalog_readiness follow_joining(struct catalog *catalog) {
    struct readiness *state = &catalog->readiness;
    const enum selkie_node_state node_state = selkie_node_get_state(catalog->options.node);
    const uint64_t now_ms = catalog->now_ms;
    if (!state->has_joined && node_state == SELKIE_NODE_STATE_JOINED) {
        state->has_joined = true;
        state->joined_ms = now_ms;
        state->arrival = (struct arrival){.is_over = catalog->view.readiness == CATALOG_READY};
    }
    if (state->has_joined) {
        const bool is_quiet = now_ms - state->member_joined_ms >= QUIET_MS || now_ms - state->joined_ms >= QUIET_MAX_MS;
        return is_quiet || state->arrival.is_over ? CATALOG_READY : CATALOG_JOINING;
    }
    if (node_state == SELKIE_NODE_STATE_JOINING || catalog_expects_members(catalog)) {
        return now_ms - state->started_ms < UNANSWERED_MS ? CATALOG_JOINING : CATALOG_UNANSWERED;
    }
    return CATALOG_READY;
}

/* ---- Arriving ---- */

/* The node does not report a member before its data has arrived, so this asks the engine. */
static size_t count_members_without_data(const struct catalog *catalog) {
    const selkie_node *node = catalog->options.node;
    struct selkie_member listed;
    size_t count = 0;
    for (struct selkie_cursor cursor = {0}; selkie_next(selkie_node_engine(node), &cursor, &listed);) {
        const struct catalog_member *member = catalog_find_member(catalog, listed.identity);
        const bool has_data = member != NULL && member->has_name && !member->is_failed;
        count += listed.state != SELKIE_DOWN && !has_data && !selkie_node_kv_is_off_at(node, listed.identity);
    }
    return count;
}

/* The instances of members that were there before a restart are not known until those members are back. */
static size_t count_absent(const struct catalog *catalog, uint64_t failed_within_ms) {
    const bool still_waits = catalog->now_ms - catalog->readiness.joined_ms < ISOLATION_MS;
    return still_waits ? selkie_node_absent_count(catalog->options.node, SELKIE_MS(failed_within_ms)) : 0;
}

/* One absent member is never enough, and a later failure does not begin this wait again. */
static bool has_met_most(struct catalog *catalog) {
    if (!catalog->readiness.has_met_most) {
        const size_t absent = count_absent(catalog, ISOLATION_MS);
        catalog->readiness.has_met_most = absent < 2 || absent <= catalog->counts.live;
    }
    return catalog->readiness.has_met_most;
}

/* After a start and after isolation, members, their data and their records arrive one by one. */
static bool has_everything_arrived(struct catalog *catalog) {
    struct arrival *arrival = &catalog->readiness.arrival;
    struct selkie_kv_status store;
    if (arrival->is_over) {
        return true;
    }
    /* An ordinary restart does not wait for members that had failed before it. */
    const size_t expected_back = arrival->follows_isolation
                                     ? catalog->counts.failed + count_absent(catalog, ISOLATION_MS)
                                     : count_absent(catalog, 0);
    const size_t missing = count_members_without_data(catalog) + catalog->counts.lacking + expected_back;
    if (arrival->fewest_missing == 0 || missing < arrival->fewest_missing) {
        arrival->fewest_missing = missing;
        arrival->progress_ms = catalog->now_ms;
    }
    /* In the first catch-up, records queue behind the user's entries. */
    selkie_node_kv_get_status(catalog->options.node, &store);
    if (!store.is_synced && store.size + store.reserved_size >= arrival->largest_store + CATCH_UP_BYTES) {
        arrival->largest_store = store.size + store.reserved_size;
        arrival->progress_ms = catalog->now_ms;
    }
    arrival->is_over = missing == 0 || catalog->now_ms - arrival->progress_ms >= ARRIVAL_MS;
    return arrival->is_over;
}

/* ---- The decision ---- */

static enum catalog_readiness find_readiness(struct catalog *catalog) {
    struct readiness *state = &catalog->readiness;
    if (state->is_leaving || selkie_node_get_state(catalog->options.node) >= SELKIE_NODE_STATE_LEAVING) {
        return CATALOG_LEAVING;
    }
    const enum catalog_readiness joining = state->is_started ? follow_joining(catalog) : CATALOG_JOINING;
    if (own_is_revoked(catalog->options.node)) {
        return CATALOG_REVOKED;
    }
    if (joining != CATALOG_READY) {
        return joining;
    }
    const bool is_cut_off = catalog->counts.failed >= 2 && catalog->counts.live == 0 &&
                            catalog->now_ms - state->member_failed_ms < ISOLATION_MS;
    if (is_cut_off || !has_met_most(catalog)) {
        state->arrival = (struct arrival){.follows_isolation = true};
        return is_cut_off ? CATALOG_CUT_OFF : CATALOG_MINORITY;
    }
    if (!has_everything_arrived(catalog)) {
        return CATALOG_ARRIVING;
    }
    return saved_restore(catalog) ? CATALOG_READY : CATALOG_RESTORING;
}

void readiness_decide(struct catalog *catalog) {
    const enum catalog_readiness readiness = find_readiness(catalog);
    if (readiness != catalog->view.readiness) {
        catalog->view.readiness = readiness;
        (void)next_version(catalog);
    }
    catalog->view.misses_members = readiness == CATALOG_UNANSWERED && count_absent(catalog, ISOLATION_MS) > 0;
    catalog->readiness.decided_ms = catalog->now_ms;
    catalog->readiness.decided_version = catalog->view.version;
}

const char *catalog_readiness_text(enum catalog_readiness readiness) {
    static const char *const texts[] = {
        [CATALOG_JOINING] = "the agent has not joined its cluster yet",
        [CATALOG_UNANSWERED] = "the agent has not joined its cluster yet",
        [CATALOG_ARRIVING] = "the instances of some members have not arrived yet",
        [CATALOG_RESTORING] = ("members that may have had instances before this agent's restart are missing: it lists "
                               "them as failed about 30 seconds after it has joined"),
        [CATALOG_MINORITY] = ("half or more of the members from before this agent's restart are missing: if they are "
                              "gone, run `selkie force-leave` once `selkie members` lists them as failed"),
        [CATALOG_CUT_OFF] = "all other members have failed, so this agent is probably cut off from its cluster",
        [CATALOG_REVOKED] = REVOKED_TEXT,
        [CATALOG_LEAVING] = "the agent is leaving"};
    return texts[readiness];
}

/* One sick member must not refuse the lists of all others. If most seem sick, the fault is probably this agent's, and
 * a service without known instances may have some that are only records. */
const char *catalog_unavailable(const struct catalog *catalog, const char *service) {
    if (catalog->view.readiness != CATALOG_READY || catalog->counts.lacking == 0) {
        return catalog_readiness_text(catalog->view.readiness);
    }
    const struct catalog_service *found = service != NULL ? catalog_find_service(catalog, service) : NULL;
    if (found != NULL && found->withheld_count < found->instances.count) {
        return NULL;
    }
    if (found != NULL && ((const struct service_entry *)found)->overdue_count > 0) {
        return "this service has instances, but their records have not arrived";
    }
    return catalog->counts.lacking_all >= 2 && 2 * catalog->counts.lacking_all > catalog->counts.announcing
               ? "this agent lacks the instance records of most members: see `selkie info`"
               : NULL;
}
