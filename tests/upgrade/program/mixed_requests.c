/* Requests between both versions (versions.h), in both directions and with packet loss. Each gets its own response, or
 * the rejection of its handler. */
#include "versions.h"

#include <string.h>

enum { MEMBERS = 2, REQUESTS = 200 };

static unsigned responses[MEMBERS];

static int outcome_of(uint32_t number) {
    return number % 2 == 0 ? 0 : SELKIE_NODE_E_REJECTED;
}

static void on_request(void *ctx, const struct selkie_node_message *request) {
    const struct member *member = ctx;
    const int error = outcome_of(request->number);
    must(selkie_node_respond(member->node, request->id, error, request->payload, request->payload_size) == 0,
         "a response was refused");
}

static void on_response(void *ctx, const struct selkie_node_response *response) {
    must(response->error == outcome_of(response->number), "a request has another outcome than its handler gave it");
    must(response->payload_size == sizeof response->number &&
             memcmp(response->payload, &response->number, sizeof response->number) == 0,
         "a request got the response of another request");
    responses[(struct member *)ctx - network.members]++;
}

static void add_callbacks(struct member *member, struct selkie_host *host) {
    (void)member;
    host->request = on_request;
    host->response = on_response;
}

static void send_request(unsigned from, unsigned to, uint32_t number) {
    const struct selkie_node_message request = {
        .struct_size = sizeof request, .number = number, .payload = &number, .payload_size = sizeof number};
    must(selkie_node_request(network.members[from].node, &network.members[to].address, &request, 0, NULL) == 0,
         "a request was refused");
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, MEMBERS, seed);
    network.on_host = add_callbacks;
    versions_start(0, PREVIOUS);
    versions_start(1, CURRENT);
    network_run(&network, SELKIE_S(3));
    network.loss_percent = 5;
    for (uint32_t number = 0; number < REQUESTS; number++) {
        send_request(0, 1, number);
        send_request(1, 0, number);
        network_run(&network, SELKIE_MS(10));
    }
    network_run(&network, SELKIE_S(10));
    must(responses[0] == REQUESTS && responses[1] == REQUESTS, "a response is missing, or came twice");
    network_free(&network);
    return 0;
}
