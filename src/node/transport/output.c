#include "node/transport/output.h"

#include <string.h>

#include "node/core/state.h"

void output_send(selkie_node *node, const struct selkie_inet *to, const void *datagram, size_t size) {
    node->stats.datagrams_sent++;
    node->stats.bytes_sent += size;
    int error = node->host.send(node->host.ctx, to, datagram, size);
    if (error != 0) {
        bool is_outside = selkie_inet_is_loopback(node_self(node)) && !selkie_inet_is_loopback(to);
        problem_report(node, PROBLEM_SEND, to,
                       is_outside ? "this node has a loopback address, which other machines cannot reach"
                                  : strerror(error));
    }
}
