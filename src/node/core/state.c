#include "node/core/state.h"

#include <sodium.h>

#define REVIVE_AFTER SELKIE_S(1)

void node_check(selkie_node *node, int engine_error) {
    if (engine_error == SELKIE_E_TIMER_LOST || engine_error == SELKIE_E_NO_MEMORY) {
        problem_report(node, PROBLEM_MEMORY, NULL, selkie_strerror(engine_error));
    }
    if (engine_error == SELKIE_E_TIMER_LOST && node->deadlines[DEADLINE_REVIVE] == NEVER) {
        node_set_deadline(node, DEADLINE_REVIVE, REVIVE_AFTER);
    }
}

void node_random(const selkie_node *node, void *bytes, size_t size) {
    if (node->host.random != NULL) {
        node->host.random(node->host.ctx, bytes, size);
    } else {
        randombytes_buf(bytes, size);
    }
}
