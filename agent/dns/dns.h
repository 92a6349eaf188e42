/* The DNS interface (--dns), through which other programs find members and services (docs/discovery.md). */
#ifndef SELKIE_AGENT_DNS_DNS_H
#define SELKIE_AGENT_DNS_DNS_H

#include "agent/dns/answer.h"
#include "cli/error.h"

struct agent;
struct agent_options;
struct dns;

/* Starts listening on each DNS address of these settings, unless the agent already does. */
bool dns_open(struct agent *agent, const struct agent_options *options, struct error *error);

/* Stops listening on addresses that are not in the agent's settings. */
void dns_close_others(struct agent *agent);

void dns_stop(struct agent *agent);

/* Updates the records of a member that changed. */
void dns_follow(struct dns *dns, const struct selkie_node_member *member);

/* A NULL server has all counts 0. */
struct dns_counts {
    uint64_t queries[DNS_RESULTS];
    uint64_t dropped_clients; /* TCP only */
};
struct dns_counts dns_counts(const struct dns *dns);

/* Iterates over the addresses that the server listens on. Pass NULL as `last` to start. Returns NULL at the end. */
const struct selkie_inet *dns_next_address(const struct dns *dns, const struct selkie_inet *last);

#endif
