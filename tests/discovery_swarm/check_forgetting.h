/* The invariants of the setting forget-after. A member is *forgotten* if the node lists it as left, although the
 * engine's record says that it has failed. They apply to machines and to visitors, in all phases of an aged run.
 *
 *   only-disposable-forgotten  A forgotten member has the setting, and is no voter. If its data has never arrived, some
 *                              member has the setting, and the longest time that the agent has seen applies.
 *   never-forgotten-early      Since the agent last saw the member active, other machines have answered its probes for
 *                              that time, or its last peer has left. So an agent that is cut off alone forgets only
 *                              the programs of its own machine.
 *   forgotten-in-time          An agent that has had a healthy neighbour for that time and 10 s more no longer lists
 *                              the member as failed. It does not expect a member back that left so long ago. Its
 *                              catalog has no member that the node has listed as left for 3 s.
 *   forgetting-is-local        No engine marks a machine as left that has not left, and a forgotten member is not
 *                              reported as having left.
 *
 * catalog-converges and no-false-emptiness check that a forgotten member returns with its services, and the invariants
 * of restarts that no agent waits for it. */
#ifndef DISCOVERY_SWARM_CHECK_FORGETTING_H
#define DISCOVERY_SWARM_CHECK_FORGETTING_H

#include "aged.h"

/* What the samples of a process have shown. */
struct forgetting_view {
    struct observed {
        bool was_active; /* at any sample */
        bool is_forgotten;
        uint64_t active_us, contact_us; /* the latest such sample, and the contact of the process until then */
        uint64_t down_since_us;         /* listed with its data as failed or left; 0: it is not */
        uint64_t gone_since_us;         /* listed as left, but still in the catalog; 0: it is not */
    } members[MEMBERS_MAX];
    uint64_t contact_us;     /* at least as long as the process was in contact with its cluster */
    uint64_t answered_us;    /* the latest sample after an answer to a probe */
    uint64_t unconfirmed_us; /* the time of the answers since the latest from another machine */
    uint64_t answer_count, remote_answer_count, sampled_us;
    uint64_t longest_us;         /* of the settings that it has seen */
    uint64_t earlier_longest_us; /* the same when all members were last looked at */
    unsigned sample_count;
    bool is_left_alone;
};

void forgetting_check_process(struct process *process);

/* Call it when a process ends. It may have forgotten a member since the last sample, and have stored that. */
void forgetting_check_last_moment(struct process *process);

/* Returns true if an agent on the reader's machine has forgotten that machine, and has not seen it since. */
bool forgetting_has_forgotten(const struct process *reader, unsigned machine);

#endif
