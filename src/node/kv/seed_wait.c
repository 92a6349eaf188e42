#include "node/kv/seed_wait.h"

#include "node/census/census.h"
#include "node/census/seed_count.h"
#include "node/kv/store.h"
#include "selkie/private/kv.h"

#define KV_SEED_POLL_US SELKIE_S(1) /* seeds can change without a notification, as when a name resolves to us */
#define KV_LOG_WAIT_US SELKIE_S(15)
#define KV_SEED_DATA_US SELKIE_S(2)
#define KV_SEARCH_US SELKIE_MS(500)

enum { KV_SEARCHERS_PER_SECOND = 5 };

/* ---- The state ---- */

static bool seed_lacks_seeds(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    if (!node_find_active(node, address, &member)) {
        return false;
    }
    const struct kv_peer peer = kv_peer_of_member(node, &member);
    if (peer.kind == KV_PEER_UNKNOWN) { /* a seed whose data never arrives must not hold us for ever */
        const struct kv_seed_wait *wait = &node->kv->seed_wait;
        return !wait->has_reached_seed || node->now < wait->seed_reached_at + KV_SEED_DATA_US;
    }
    return peer.lacks_seeds;
}

/* A member does not announce that it waits only because its seeds do. But then it is catching up, and some member lacks
 * its seeds. */
static bool may_wait(const selkie_node *node, const struct selkie_member *member) {
    return node->kv->topology.seedless_count > 0 && kv_peer_of_member(node, member).is_catching_up;
}

static bool seed_may_wait(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    return seed_lacks_seeds(node, address) || (node_find_active(node, address, &member) && may_wait(node, &member));
}

/* A program must not begin a store for its agent. No agent has a local agent, so this wait has no cycle. */
static bool local_agent_may_wait(const selkie_node *node) {
    if (node->kv->topology.seedless_count == 0) {
        return false;
    }
    struct selkie_member member;
    for (struct selkie_cursor cursor = {0}; kv_next_active(node, &cursor, &member);) {
        if (may_wait(node, &member) && machines_kind_of(node, &member) == SELKIE_KIND_AGENT &&
            machines_is_local(node, member.identity)) {
            return true;
        }
    }
    return false;
}

/* A seed on our own machine proves nothing about the other machines. */
static struct seed_count count_seeds(const selkie_node *node, seed_predicate *is_waiting) {
    struct seed_count count = seed_count_take(node, is_waiting);
    if (count.has_remote && count.local < count.all) {
        count.all -= count.local;
        count.answered -= count.local;
        count.waiting -= count.local_waiting;
    }
    return count;
}

/* The machines of our snapshot may have the store. That does not matter if our own file has it. */
static bool needs_former_machines(const selkie_node *node) {
    return !node->kv->file.has_matched && census_remembers_store_elsewhere(node);
}

static bool misses_former_machines(const selkie_node *node) {
    return !node->machines.has_met_machine && needs_former_machines(node);
}

static bool reaches_seed(const selkie_node *node) {
    const struct seed_count count = count_seeds(node, NULL);
    return count.answered > 0 || (node->machines.has_met_machine && (count.has_lan || needs_former_machines(node)));
}

bool kv_are_seeds_silent(const selkie_node *node) {
    if (node->kv->seed_wait.has_reached_seed || reaches_seed(node)) {
        return false;
    }
    return count_seeds(node, NULL).all > 0 || needs_former_machines(node);
}

static bool may_begin_store(const selkie_node *node) {
    return !kv_is_synced(node) && !node->kv->seed_wait.is_initialized &&
           (kv_lacks_whole_store(node) || kv_is_empty(node));
}

static bool seed_has_no_store(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    return node_find_active(node, address, &member) && kv_peer_of_member(node, &member).kind == KV_PEER_WITHOUT_STORE;
}

/* A seed without the store could not give it to us, and so decides no tie. */
static bool are_seeds_too_few(const selkie_node *node, seed_predicate *is_waiting) {
    const struct seed_count count = count_seeds(node, is_waiting);
    const bool has_seed_without_store = count_seeds(node, seed_has_no_store).waiting > 0;
    return 2 * (count.answered - count.waiting) < count.all + (has_seed_without_store ? 1 : 0);
}

/* A file that has matched while it was empty may be from a start without seeds. But it may also be from a cluster that
 * does not use its store, so one seed is enough, or a machine if we remember any. */
static bool misses_seeds(const selkie_node *node, seed_predicate *is_waiting) {
    if (node->kv->file.has_matched) {
        return kv_are_seeds_silent(node) && !(node->machines.has_met_machine && census_remembers_store_elsewhere(node));
    }
    return are_seeds_too_few(node, is_waiting) || misses_former_machines(node);
}

static bool lacks_seeds(const selkie_node *node) {
    return may_begin_store(node) && misses_seeds(node, NULL);
}

/* Seeds list each other, so they must not wait for each other on a mere suspicion. */
bool kv_waits_for_seeds(const selkie_node *node) {
    if (!may_begin_store(node)) {
        return false;
    }
    const bool is_seed = count_seeds(node, NULL).has_self;
    return misses_seeds(node, is_seed ? seed_lacks_seeds : seed_may_wait) || local_agent_may_wait(node);
}

void kv_seed_wait_end(selkie_node *node) {
    node->kv->seed_wait.is_initialized = true;
    kv_wake(node);
}

bool selkie_node_kv_may_lack_entries(const selkie_node *node) {
    if (node->kv == NULL || kv_is_synced(node)) {
        return false;
    }
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    if (node->kv->file.is_aside || kv_next_active(node, &cursor, &member)) {
        return true;
    }
    return !node->kv->seed_wait.is_initialized && (kv_waits_for_seeds(node) || kv_are_seeds_silent(node));
}

/* ---- The timer ---- */

static void follow_wait(selkie_node *node) {
    struct kv *kv = node->kv;
    kv_wake_at(node, node->now + KV_SEED_POLL_US);
    /* The seeds that are still missing may have the store, so the timeouts begin only once they are there. */
    if (!kv->topology.is_alone && kv->topology.source_count == 0) {
        kv->sync.progress_at = node->now;
    }
    if (!kv->seed_wait.is_logged && kv->topology.source_count == 0 && node->now >= node->created_at + KV_LOG_WAIT_US) {
        kv->seed_wait.is_logged = true;
        kv_log(node, SELKIE_LOG_WARNING,
               "the key-value store waits for its seeds, because too few of them have "
               "answered. Only if the cluster is new or its store is lost, run `selkie kv init`, or call kv_init in a "
               "program");
    }
}

/* Seeds that are rebuilt together begin a store 1.5 s after they have found each other, unless we find them first. */
static void search_for_seeds(selkie_node *node) {
    struct kv_seed_wait *wait = &node->kv->seed_wait;
    const bool has_store_to_offer = node->kv->file.has_matched && !kv_is_empty(node);
    if (!has_store_to_offer || node_has_stopped_joining(node) || !kv_due_or_wake_at(node, wait->search_at)) {
        return;
    }
    wait->search_at = node->now + KV_SEARCH_US;
    const struct seed_count count = count_seeds(node, NULL);
    if (count.all == 0 || count.answered > 0) {
        return; /* a change of any member runs the timer again */
    }
    node_lower_deadline(node, DEADLINE_LOST_SEEDS, node->now);
    const uint32_t spread_s = (uint32_t)selkie_active_count(node->engine) / KV_SEARCHERS_PER_SECOND;
    if (spread_s > 0) {
        wait->search_at += SELKIE_MS((uint64_t)kv_random_below(node, 1000 * spread_s));
    }
    kv_wake_at(node, wait->search_at);
}

void kv_seed_wait_run(selkie_node *node) {
    struct kv *kv = node->kv;
    if (!kv->seed_wait.has_reached_seed && reaches_seed(node)) {
        kv->seed_wait.has_reached_seed = true;
        kv->seed_wait.seed_reached_at = node->now;
    }
    if (kv_waits_for_seeds(node)) {
        follow_wait(node);
    }
    kv->seed_wait.lacks_seeds = lacks_seeds(node);
    if (kv->announced.lacks_seeds != kv->seed_wait.lacks_seeds) {
        kv_topology_review_soon(node); /* which announces it */
    }
    search_for_seeds(node);
}
