/* Requests, rejections and the tag `owner-id` beside a node of version 0.2 (versions.h), which knows none of them. */
#include "versions.h"

enum { NEW, OLD, MESSAGES = 200 };

static unsigned received[2], lost;

static void handle_message(struct member *member, const struct selkie_node_message *message) {
    received[member - network.members]++;
    if (member == &network.members[NEW]) {
        selkie_node_reject(member->node, message->id);
    }
}

static void count_loss(struct member *member, const struct selkie_inet *receiver, int why,
                       const struct selkie_node_message *message) {
    (void)member, (void)receiver, (void)why, (void)message;
    lost++;
}

static int outcome;

static void note_response(void *ctx, const struct selkie_node_response *response) {
    (void)ctx;
    outcome = response->error;
}

static void add_callbacks(struct member *member, struct selkie_host *host) {
    host->response = member == &network.members[NEW] ? note_response : NULL;
}

int main(int argc, char **argv) {
    const struct selkie_node_message message = {.struct_size = sizeof message};
    versions_init(argc, argv);
    network_init(&network, 2, seed);
    network.on_message = handle_message;
    network.on_lost = count_loss;
    network.on_host = add_callbacks;
    versions_start(OLD, PREVIOUS);
    versions_start(NEW, CURRENT);
    selkie_node *node = network.members[NEW].node, *old = network.members[OLD].node;
    const struct selkie_inet *old_address = &network.members[OLD].address;

    must(selkie_node_request(node, old_address, &message, 0, NULL) == 0, "a request does not wait for the join");
    network_run(&network, SELKIE_S(3));
    must(outcome == SELKIE_NODE_E_NO_REQUESTS && received[OLD] == 0, "a request did not fail clearly");
    must(selkie_node_request(node, old_address, &message, 0, NULL) == SELKIE_NODE_E_NO_REQUESTS, "a request was sent");

    must(selkie_node_set_tag(node, "owner-id", "0") == 0, "the tag was refused");
    must(network_logged(&network, NEW, "owner-id is ignored") == 1, "there is no warning");

    must(selkie_node_set_available(node, false) == 0, "the node cannot become unavailable");
    network_run(&network, SELKIE_S(1));
    network.loss_percent = 5;
    for (unsigned i = 0; i < MESSAGES; i++) {
        must(selkie_node_send(old, &network.members[NEW].address, &message) == 0, "a message was refused");
    }
    network_run(&network, SELKIE_S(5));
    network.loss_percent = 0;
    versions_stop(NEW);
    network_run(&network, SELKIE_S(1));
    must(received[NEW] == MESSAGES && lost == 0, "a rejection did not count as a confirmation");
    network_free(&network);
    return 0;
}
