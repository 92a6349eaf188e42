/* The duties of a handler: the elections in which the leader's work that it started may be running. A duty begins when
 * the handler is run with SELKIE_IS_LEADER=yes, and ends when its next run for that election has exited. */
#ifndef SELKIE_AGENT_HANDLERS_DUTIES_H
#define SELKIE_AGENT_HANDLERS_DUTIES_H

#include "agent/events/event.h"

struct duty {
    struct duty *next;
    char election[ELECTION_NAME_SIZE];
};

bool duties_have(const struct duty *duties, const char *election);

/* Both are idempotent. */
void duties_add(struct duty **duties, const char *election);
void duties_remove(struct duty **duties, const char *election);

void duties_free(struct duty *duties);

#endif
