/* Tests whether this node loses most of its packets (P44.2, P44.3).
 *
 * A missed probe says little, because the other member may have crashed. So the test pings only members that have just
 * sent us a packet. Each machine gets so few pings that its silence alone cannot make the test fail. A *ping* is a Who,
 * and its answer is a Me (transport/who.h). */
#ifndef SELKIE_NODE_IMPAIRMENT_LOSS_TEST_H
#define SELKIE_NODE_IMPAIRMENT_LOSS_TEST_H

#include "selkie/node.h"

enum { LOSS_TEST_PINGS = 16 };

struct loss_test {
    bool is_running;
    uint64_t started_at;
    unsigned count;
    struct test_ping {
        struct selkie_inet to;
        bool is_answered;
        uint64_t sent_at;
    } pings[LOSS_TEST_PINGS];
};

/* Starts a test, unless one is running. */
void loss_test_start(selkie_node *node);

void loss_test_cancel(selkie_node *node);

/* If the payload is a packet of the engine, and the running test is due for another ping, pings its sender. Returns the
 * member that was pinged, or NULL. */
const struct selkie_inet *loss_test_ping_source(selkie_node *node, const void *payload, size_t size);

/* Handles Me. Returns false if the token is not that of a ping of the running test. */
bool loss_test_receive(selkie_node *node, uint64_t token);

/* Returns true, and ends the test, if too many pings are overdue. Also arms DEADLINE_IMPAIRMENT for the time when the
 * next unanswered ping becomes overdue. */
bool loss_test_has_failed(selkie_node *node);

#endif
