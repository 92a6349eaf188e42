#include "node/kv/topology.h"

#include <stdlib.h>

#include "node/kv/store.h"

#define KV_REVIEW_DELAY_US SELKIE_MS(100)
#define KV_REVIEW_DELAY_PER_MEMBER_US 50 /* a review goes through all members */
#define KV_AVOID_US SELKIE_S(60)
#define KV_PARENT_RETRY_US SELKIE_S(1)

enum { KV_FAN_OUT = 8, KV_PROTOCOL_VERSION = 1 };

int kv_topology_init(selkie_node *node) {
    const uint8_t version = KV_PROTOCOL_VERSION;
    node->kv->topology = (struct kv_topology){.review_at = NEVER, .is_alone = true, .since = node->now};
    return tags_set_section(node, SECTION_KV, &version, sizeof version);
}

bool kv_has_store(const selkie_node *node, const struct selkie_member *member) {
    size_t size;
    const void *data = selkie_member_data(node->engine, member->identity, &size);
    return data != NULL && tags_read_section(data, size, SECTION_KV).left > 0;
}

bool kv_may_have_store(const selkie_node *node, const struct selkie_member *member) {
    size_t size;
    return kv_has_store(node, member) || selkie_member_data(node->engine, member->identity, &size) == NULL;
}

static int compare_ages(const void *one, const void *other) {
    const int order = kv_compare(selkie_inet_generation(one), selkie_inet_generation(other));
    return order != 0 ? order : memcmp(one, other, sizeof(struct selkie_inet));
}

bool kv_is_older(const struct selkie_inet *one, const struct selkie_inet *other) {
    return compare_ages(one, other) < 0;
}

bool kv_next_alive(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_inet *identity) {
    struct selkie_member member;
    while (selkie_next(node->engine, cursor, &member)) {
        if (member.state == SELKIE_ALIVE && kv_has_store(node, &member)) {
            *identity = node_identity_of(&member);
            return true;
        }
    }
    return false;
}

uint32_t kv_random_below(const selkie_node *node, uint32_t count) {
    uint32_t number;
    node_random(node, &number, sizeof number);
    return (uint32_t)((uint64_t)number * count >> 32);
}

static void review_after(selkie_node *node, uint64_t delay_us) {
    struct kv_topology *topology = &node->kv->topology;
    topology->review_at = kv_min(topology->review_at, node->now + delay_us);
    kv_wake_at(node, topology->review_at);
}

void kv_topology_review_soon(selkie_node *node) {
    review_after(
        node, kv_max(KV_REVIEW_DELAY_US, (uint64_t)selkie_member_count(node->engine) * KV_REVIEW_DELAY_PER_MEMBER_US));
}

void kv_topology_avoid(selkie_node *node, const struct kv_link *link) {
    if (link == node->kv->links.parent) {
        node->kv->topology.avoided = link->peer;
        node->kv->topology.avoided_until = node->now + KV_AVOID_US;
    }
}

/* ---- Choosing a parent ---- */

/* Ranks count the members that are alive, from the oldest. */
struct kv_ranks {
    uint32_t own, parent;
    bool has_parent; /* and it is alive */
};

static struct kv_ranks survey_members(selkie_node *node) {
    struct kv_topology *topology = &node->kv->topology;
    const struct kv_link *parent = node->kv->links.parent;
    struct kv_ranks ranks = {0};
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    bool is_alone = true;
    topology->is_oldest = true;
    while (selkie_next(node->engine, &cursor, &member)) {
        if (member.state == SELKIE_DOWN || !kv_may_have_store(node, &member)) {
            continue;
        }
        const struct selkie_inet identity = node_identity_of(&member);
        const bool is_older = kv_is_older(&identity, node_self(node));
        is_alone = false;
        topology->is_oldest = topology->is_oldest && !is_older;
        if (is_older && member.state == SELKIE_ALIVE && kv_has_store(node, &member)) {
            const int order = parent != NULL ? compare_ages(&identity, &parent->peer) : 1;
            ranks.own++;
            ranks.parent += order < 0;
            ranks.has_parent = ranks.has_parent || order == 0;
        }
    }
    topology->since = is_alone != topology->is_alone ? node->now : topology->since;
    topology->is_alone = is_alone;
    return ranks;
}

static uint32_t ideal_parent_rank(uint32_t rank) {
    return (rank - 1) / KV_FAN_OUT;
}

/* The tolerance keeps most links when a member comes or goes and all later ranks shift. */
static bool keeps_parent(const selkie_node *node, const struct kv_ranks *ranks) {
    const uint64_t ideal = ideal_parent_rank(ranks->own) + UINT64_C(1), actual = ranks->parent + UINT64_C(1);
    return ranks->has_parent &&
           (node->now < node->kv->topology.avoided_until || (actual <= 2 * ideal && ideal < 2 * actual));
}

/* Returns false if out of memory. */
static bool choose_parent(selkie_node *node, uint32_t rank, struct selkie_inet *parent) {
    const struct kv_topology *topology = &node->kv->topology;
    struct selkie_inet *older = node_allocate(node, rank * sizeof *older);
    struct selkie_cursor cursor = {0};
    if (older == NULL) {
        return false;
    }
    for (uint32_t count = 0; count < rank && kv_next_alive(node, &cursor, &older[count]);) {
        count += kv_is_older(&older[count], node_self(node));
    }
    qsort(older, rank, sizeof *older, compare_ages);
    uint32_t chosen = ideal_parent_rank(rank);
    if (rank > 1 && node->now < topology->avoided_until && compare_ages(&older[chosen], &topology->avoided) == 0) {
        chosen = (chosen + 1 + kv_random_below(node, rank - 1)) % rank;
    }
    *parent = older[chosen];
    node_release(node, older, rank * sizeof *older);
    return true;
}

void kv_topology_run(selkie_node *node) {
    struct kv_links *links = &node->kv->links;
    struct selkie_inet parent;
    if (!kv_has_come(node, node->kv->topology.review_at)) {
        return;
    }
    const struct kv_ranks ranks = survey_members(node);
    if (links->parent != NULL && !keeps_parent(node, &ranks)) {
        kv_link_close(node, links->parent);
    }
    node->kv->topology.review_at = NEVER;
    kv_links_tell_orphans(node);
    if (links->parent == NULL && ranks.own > 0) {
        links->parent = choose_parent(node, ranks.own, &parent) ? kv_link_open(node, &parent) : NULL;
        if (links->parent == NULL) {
            review_after(node, KV_PARENT_RETRY_US);
        }
    }
}
