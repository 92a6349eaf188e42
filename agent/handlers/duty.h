/* The duties of a handler: the elections in which the leader's work that it started may be running. A duty begins when
 * the handler is run with SELKIE_IS_LEADER=yes, and ends when its next run for that election has exited.
 *
 * If the agent lacks processes or memory for the run that ends a duty, it retries ten times a second. Of identical
 * lines in the configuration, only the first runs for a change of the leader, so removing a duplicate stops no
 * service. */
#ifndef SELKIE_AGENT_HANDLERS_DUTY_H
#define SELKIE_AGENT_HANDLERS_DUTY_H

#include "agent/events/event.h"
#include "agent/programs/spare_files.h"
#include "base/list.h"

struct duty {
    struct list_link link;
    char election[ELECTION_NAME_SIZE];
    bool uses_shell; /* the command that has started the work also stops it, whatever a reload says meanwhile */
    struct spare_files spare; /* for the stop: in a partition, hanging connections can take all other descriptors */
};

/* Returns NULL if there is none. */
struct duty *duty_find(const struct list *duties, const char *election);

/* Returns NULL if the duty has begun before. */
struct duty *duty_begin(struct list *duties, const char *election, bool uses_shell);

void duty_end(struct list *duties, struct duty *duty);

#endif
