/* The agent's record of the supervisor of one election: the process `selkie run --leader`. This module reads no clock.
 *
 * The supervisor asks about ten times a second, one request at a time, and says in which term its command is running. An
 * answer can *grant* it the rest of the lease. The supervisor counts that time from when it asked, and the agent from
 * when it answered, so the command is gone before the grant expires here, however late the answer arrives. A grant ends
 * when the supervisor reports that its command is not running, or when it expires. A supervisor that was killed is
 * treated like one that is frozen: both are silent. */
#ifndef SELKIE_AGENT_ELECTIONS_SUPERVISION_H
#define SELKIE_AGENT_ELECTIONS_SUPERVISION_H

#include "selkie/node.h"

/* Starts zero-initialized. Times are in microseconds. */
struct supervision {
    uint64_t supervisor;      /* the number that the supervisor chose */
    uint64_t connected_until; /* unless it asks again */
    uint64_t granted_until;
};

struct supervisor_report {
    uint64_t supervisor;
    uint64_t term;   /* in which the command is running; 0: it is not running */
    bool is_exiting; /* the supervisor will not ask again */
};

bool supervision_is_connected(const struct supervision *supervision, uint64_t now);
bool supervision_has_grant(const struct supervision *supervision, uint64_t now);

/* Records a request. Returns false, and changes nothing, while another supervisor is connected or has a grant. */
bool supervision_receive(struct supervision *supervision, const struct supervisor_report *report, uint64_t now);

/* Grants the lease if the command may start or keep running. `election` must have been read before `now`. */
bool supervision_grant(struct supervision *supervision, const struct supervisor_report *report,
                       const struct selkie_node_election *election, uint64_t now);

#endif
