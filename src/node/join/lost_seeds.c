#include "node/join/lost_seeds.h"

#include "node/census/seed_count.h"
#include "node/core/state.h"
#include "node/join/seed_ports.h"

enum { TARGETS_PER_RUN = 3 }; /* because a datagram to a dead address stays in the send buffer for 3 s */

void lost_seeds_run(selkie_node *node) {
    struct seeds *seeds = &node->seeds;
    if (selkie_inet_is_placeholder(node_self(node))) {
        return; /* nobody could answer */
    }
    unsigned asked = 0;
    for (uint32_t i = 0; i < seeds->target_count && asked < TARGETS_PER_RUN; i++) {
        const struct target *target = &seeds->targets[seeds->next_lost_target++ % seeds->target_count];
        if (target->seed < seeds->count && target_is_missing(node, target)) {
            seed_ports_ask(node, target);
            asked++;
        }
    }
}
