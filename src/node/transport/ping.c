#include "node/transport/ping.h"

#include "node/core/state.h"
#include "node/transport/who.h"

#define LONGEST SELKIE_S(60) /* an answer that takes longer is none */

/* The token is the time of the question, made unpredictable. So nothing has to be kept for each ping. */
int ping_send(selkie_node *node, const struct selkie_inet *address) {
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    if (selkie_inet_member_complaint(address) != NULL) {
        return SELKIE_NODE_E_INVALID;
    }
    who_ask(node, address, node->now ^ node->ping_secret, NULL);
    return 0;
}

void ping_receive(selkie_node *node, uint64_t token, const struct selkie_inet *member) {
    uint64_t took_us = node->now - (token ^ node->ping_secret);
    if (took_us <= LONGEST && node->host.answered != NULL) {
        node->host.answered(node->host.ctx, member, took_us);
    }
}
