/* The invariants of the option owns_among. They apply to the processes that set it, beside others that do not.
 *
 *   tenure-owner   If a process owns a key whose tenure is unchanged, it has seen no other owner of that key meanwhile.
 *                  It gets a request for a key only while it owns the key, and has finished joining.
 *   tenure-failed  If another process with the option has served a key while it considered this process failed, the
 *                  key's tenure at this process has changed once the cluster has settled. */
#ifndef NODE_SWARM_CHECK_TENURE_H
#define NODE_SWARM_CHECK_TENURE_H

#include "basics.h"

struct tenure_view {
    struct key_tenure {
        uint64_t tenure;    /* when the process last looked; 0: it has not */
        bool was_elsewhere; /* in this tenure, it has seen another owner */
        uint64_t served_by; /* the set of processes that have served the key in this tenure, and had failed this one */
    } keys[KEY_COUNT];
};

/* Reads the tenures and owners of all keys. The process must be responsive. */
void tenure_check_process(struct process *process);

/* Returns true if the observer lists the current identity of the other process as failed. */
bool tenure_considers_failed(const struct process *observer, const struct process *other);

void tenure_on_request(struct process *receiver, const struct selkie_node_message *request);

/* The cluster has settled. This check is no condition of that, or it would wait for any later break. */
void tenure_check_calm(struct world *world);

#endif
