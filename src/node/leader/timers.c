#include "node/leader/timers.h"

#include "node/core/state.h"

void timers_lower(selkie_node *node, struct election *election, enum election_timer timer, uint64_t time) {
    if (time < election->timers[timer]) {
        election->timers[timer] = time;
        node_lower_deadline(node, DEADLINE_LEADER, time);
    }
}
