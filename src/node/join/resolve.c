#include "node/join/resolve.h"

#include <stdio.h>
#include <string.h>

#include "node/core/state.h"
#include "node/join/seed_text.h"
#include "node/join/targets.h"

void resolve_start(selkie_node *node, struct seed *seed) {
    if (seed->name != NULL && seed->lookup == 0 && node->host.resolve != NULL) {
        seed->lookup = ++node->seeds.lookups != 0 ? node->seeds.lookups : ++node->seeds.lookups;
        node->host.resolve(node->host.ctx, seed->lookup, seed->name); /* which may answer at once */
    }
}

/* Completes a resolved address with the seed's port, unless the source has provided one. */
static struct selkie_inet with_port(const struct seed *seed, const struct selkie_inet *found) {
    struct selkie_inet address = *found;
    if (!seed->is_source || selkie_inet_port(found) == 0) {
        selkie_inet_set_port(&address, seed->port);
    }
    return address;
}

static bool is_among(const struct selkie_inet *address, const struct seed *seed, const struct selkie_inet *found,
                     size_t count) {
    for (size_t i = 0; i < count; i++) {
        struct selkie_inet other = with_port(seed, &found[i]);
        if (selkie_inet_same_address(address, &other)) {
            return true;
        }
    }
    return false;
}

static void remove_stale_targets(struct seeds *seeds, uint32_t seed, const struct selkie_inet *found, size_t count) {
    for (uint32_t i = seeds->target_count; i-- > 0;) {
        if (seeds->targets[i].seed == seed && !is_among(&seeds->targets[i].address, &seeds->list[seed], found, count)) {
            targets_remove(seeds, i);
        }
    }
}

static void add_targets(selkie_node *node, uint32_t seed, const struct selkie_inet *found, size_t count) {
    struct seeds *seeds = &node->seeds;
    for (size_t i = 0; i < count; i++) {
        struct selkie_inet address = with_port(&seeds->list[seed], &found[i]);
        bool known = false;
        for (uint32_t j = 0; j < seeds->target_count && !known; j++) {
            known = seeds->targets[j].seed == seed && selkie_inet_same_address(&seeds->targets[j].address, &address);
        }
        if (!known && selkie_inet_member_validate(&address) == NULL) {
            targets_add(node, seed, &address);
        }
    }
}

/* A name may disappear together with a member that has left, which is not logged. */
static void report_failure(selkie_node *node, uint32_t number, const char *why) {
    struct seed *seed = &node->seeds.list[number];
    struct target_summary summary = targets_summarize(node, number);
    char details[SEED_HOST_SIZE + SEED_ERROR_SIZE];
    bool is_new = strncmp(seed->last_error, why, sizeof seed->last_error - 1) != 0;
    snprintf(seed->last_error, sizeof seed->last_error, "%s", why);
    if (summary.all > 0 && summary.expected == 0) {
        return;
    }
    seed->is_logged = false;
    if (seed->silent_at == 0) {
        seed->silent_at = node->now;
    }
    if (seed->not_found++ % ASKED_UNTIL_REMINDER == 0 || is_new) {
        snprintf(details, sizeof details, "%s%s%s", seed->name, *why != '\0' ? ": " : "", why);
        problem_report(node, PROBLEM_LOOK_UP, NULL, details);
    } else {
        node->stats.lookups_failed++;
    }
}

/* Returns the index of the seed that this lookup is for, or seeds->count. */
static uint32_t finish_lookup(struct seeds *seeds, uint32_t lookup) {
    uint32_t number = 0;
    while (number < seeds->count && (lookup == 0 || seeds->list[number].lookup != lookup)) {
        number++;
    }
    if (number < seeds->count) {
        seeds->list[number].lookup = 0;
    }
    return number;
}

void resolve_failed(selkie_node *node, uint32_t lookup, const char *why) {
    uint32_t number = finish_lookup(&node->seeds, lookup);
    if (number < node->seeds.count) {
        report_failure(node, number, why != NULL ? why : "");
    }
}

void resolve_succeeded(selkie_node *node, uint32_t lookup, const struct selkie_inet *addresses, size_t count) {
    struct seeds *seeds = &node->seeds;
    if (count == 0) {
        resolve_failed(node, lookup, NULL);
        return;
    }
    uint32_t number = finish_lookup(seeds, lookup);
    if (number < seeds->count && !node_has_stopped_joining(node)) {
        seeds->list[number].not_found = 0;
        seeds->list[number].last_error[0] = '\0';
        remove_stale_targets(seeds, number, addresses, count);
        add_targets(node, number, addresses, count);
        targets_log_found(node, number);
        targets_ask_missing(node, number);
    }
}
