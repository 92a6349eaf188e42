/* The addresses of seeds, called targets, and which member has answered at each. A target is *missing* while no active
 * member is known there. `seed` is an index into the list of seeds. */
#ifndef SELKIE_NODE_JOIN_SEED_TARGETS_H
#define SELKIE_NODE_JOIN_SEED_TARGETS_H

#include "node/census/seed_count.h"
#include "node/join/seeds.h"

#define SEED_SNAPSHOT UINT32_MAX /* the seed of targets that come from the snapshot */

#define FIREWALL_QUESTION " Do the firewalls let UDP pass in both directions?"

/* A silent seed is logged after a few attempts, and then about every 15 minutes. A name that does not resolve is logged
 * at once, and then just as often. */
enum { ASKED_UNTIL_REPORT = 5, ASKED_UNTIL_REMINDER = 120 };

/* Counts of a seed's targets. */
struct target_summary {
    uint32_t all;
    uint32_t own;      /* lead to this node */
    uint32_t others;   /* have another active member */
    uint32_t missing;  /* have no active member */
    uint32_t lost;     /* missing, but answered before */
    uint32_t expected; /* missing, and the member there has not left */
    uint32_t silent;   /* missing, and the latest request got no reply */
};

/* Appends a target, or logs that there are too many. */
void targets_add(selkie_node *node, uint32_t seed, const struct selkie_inet *address);

/* Keeps the order of the other targets. */
void targets_remove(struct seeds *seeds, uint32_t index);

bool targets_has(const struct seeds *seeds, uint32_t seed, const struct selkie_inet *address);

/* Returns one address of the seed. One that a member advertises comes first, because it is on the cluster's network.
 * IPv4 comes next, because not all machines have IPv6. */
struct selkie_inet targets_preferred_address(const selkie_node *node, uint32_t seed);

const char *targets_explain_silence(const selkie_node *node);

/* Sends the target a Who, which asks for the identity at its address. */
void target_ask(selkie_node *node, struct target *target);

struct target_summary targets_summarize(const selkie_node *node, uint32_t seed);

/* Logs the addresses of a seed once. They are logged again only after a lookup or a LAN search has failed. */
void targets_log_found(selkie_node *node, uint32_t seed);

/* Sends a Who to the missing targets of a seed, as far as pacing allows. If the budget runs out, the next round begins
 * with the first target that was not asked. */
struct target_summary targets_ask_missing(selkie_node *node, uint32_t seed);

#endif
