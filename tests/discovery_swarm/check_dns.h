/* The part of readers-agree and no-guessed-primary that is about DNS. An answer has the instances and the response code
 * that the tables of docs/protocol/rotation.md give, and rotation_judge names the same instances. */
#ifndef DISCOVERY_SWARM_CHECK_DNS_H
#define DISCOVERY_SWARM_CHECK_DNS_H

#include "state.h"

/* DNS merges equal records, so this is a set: of the addresses of machines, or of the ports of each owner. */
struct record_set {
    uint64_t addresses, endpoints[OWNERS_MAX];
};

struct dns_outcome {
    struct record_set records; /* also that of a kept instance which DNS withholds, so as not to guess a primary */
    bool is_denied;            /* the answer is successful, and has no instance */
};

/* Sets dns-fail-open, which differs between the seeds. */
void dns_plan_fail_open(struct world *world);

/* Asks for the instances of a service that have a tag ("": all), and checks the answer. */
struct dns_outcome dns_check_name(struct process *process, enum service service, const char *tag);

#endif
