/* Checks that views are equal, that all data that fits has arrived, and that the network is quiet. */
#include "checks.h"

#include <inttypes.h>
#include <string.h>

/* Packets per minute. An idle member of a uniform cluster sends about 130. */
enum { PACKETS_MAX = 600, PACKETS_MAX_WITH_SUSPICIONS = 900 };

/* If the target and all helpers of a probe filter the prober, no reply may be sent to it. Such probes keep causing
 * suspicions and refutations. */
static bool can_probes_keep_failing(const struct cluster *cluster) {
    enum { HELPERS = 5 }; /* of FILTERED_MEMBER, which has the preset `lan` */
    uint32_t filters = 0;
    for (uint32_t number = 0; number < cluster->size; number++) {
        if (cluster->traits[number][ADDRESS_FILTER]) {
            filters++;
        }
    }
    return filters >= 1 + HELPERS;
}

static bool is_quiet(const struct cluster *cluster, const struct member *member) {
    return member->packets_sent <= (can_probes_keep_failing(cluster) ? PACKETS_MAX_WITH_SUSPICIONS : PACKETS_MAX);
}

static bool is_active_at(const struct member *observer, const void *identity) {
    struct selkie_member record = {.struct_size = sizeof record};
    return selkie_find(observer->engine, identity, &record) && record.state != SELKIE_DOWN;
}

static bool has_no_anti_entropy(const struct member *member) {
    struct selkie_config config;
    selkie_get_config(member->engine, &config);
    return !config.repair && config.periodic_announce.every_us == 0;
}

/* Returns true if the settings keep the observer from listing the other, live member. */
static bool cannot_list(const struct cluster *cluster, const struct member *observer, const struct member *other) {
    const bool *traits = cluster->traits[observer->number];
    if (traits[ADDRESS_FILTER] && other->number == FILTERED_MEMBER) {
        return true;
    }
    if (observer->number == FILTERED_MEMBER && cluster->traits[other->number][ADDRESS_FILTER]) {
        return true; /* it gets replies only through helpers, and those that it draws may all filter it too */
    }
    if (traits[FEW_SLOTS] && selkie_active_count(observer->engine) == FEW_SLOTS_COUNT) {
        return true;
    }
    /* As in plain SWIM, nothing but a packet from the other member makes up for an update that the observer missed. */
    return has_no_anti_entropy(observer) && !is_active_at(other, selkie_identity(observer->engine));
}

static bool has_data_if_it_fits(const struct member *observer, const struct member *owner) {
    const void *identity = selkie_identity(owner->engine);
    size_t size, copy_size;
    const void *data = selkie_member_data(owner->engine, identity, &size);
    if (!data || size > selkie_data_limit(observer->engine)) {
        return true;
    }
    const void *copy = selkie_member_data(observer->engine, identity, &copy_size);
    return copy_size == size && memcmp(copy, data, size) == 0;
}

/* Returns what is wrong with the observer's record of the other member, or NULL. */
static const char *check_record(const struct cluster *cluster, const struct member *observer, uint32_t other) {
    const struct member *owner = member_at(cluster, other);
    const bool is_live = selkie_sim_is_live(cluster->sim, other);
    const bool is_listed = is_active_at(observer, selkie_sim_identity(cluster->sim, other));
    if (!is_live) {
        return is_listed ? "lists the departed member" : NULL;
    }
    if (!is_listed) {
        return cannot_list(cluster, observer, owner) ? NULL : "does not list the live member";
    }
    return has_data_if_it_fits(observer, owner) ? NULL : "lacks the data of member";
}

static unsigned check_member(const struct cluster *cluster, const struct member *member) {
    unsigned failures = 0;
    if (!is_quiet(cluster, member)) {
        printf("member %" PRIu32 " sends %" PRIu32 " packets a minute\n", member->number, member->packets_sent);
        failures++;
    }
    if (member->has_left) {
        return failures; /* its table is no longer maintained */
    }
    for (uint32_t other = 0; other < cluster->size; other++) {
        const char *failure = other == member->number ? NULL : check_record(cluster, member, other);
        if (failure) {
            printf("member %" PRIu32 " %s %" PRIu32 "\n", member->number, failure, other);
            failures++;
        }
    }
    return failures;
}

unsigned check_cluster(struct cluster *cluster) {
    for (uint32_t number = 0; number < cluster->size; number++) {
        if (member_at(cluster, number)) {
            member_at(cluster, number)->packets_sent = 0;
        }
    }
    selkie_sim_run(cluster->sim, SELKIE_S(60));
    unsigned failures = 0;
    for (uint32_t number = 0; number < cluster->size; number++) {
        if (member_at(cluster, number)) {
            failures += check_member(cluster, member_at(cluster, number));
        }
    }
    if (cluster->has_sent_to_invalid) {
        printf("a packet was sent to an invalid address\n");
        failures++;
    }
    return failures;
}
