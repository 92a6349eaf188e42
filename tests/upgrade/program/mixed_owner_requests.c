/* Requests to owners among both versions (versions.h), without the option owns_among. They get their responses under
 * packet loss, while an owner crashes, is paused until it fails, or leaves, and no process gets a request twice. */
#include "versions.h"

#include <string.h>

enum { MEMBERS = 5, REQUESTS_PER_PHASE = 400, PHASES = 4, REQUESTS = PHASES * REQUESTS_PER_PHASE };

/* Two members of different versions ask, and the others meet the faults. */
enum { REQUESTERS = 2, CRASHES = REQUESTERS, PAUSES, LEAVES };

static bool was_handled[MEMBERS][REQUESTS];
static unsigned responses, handled_across_versions[2]; /* by the version of the owner */

static void on_request(void *ctx, const struct selkie_node_message *request) {
    const struct member *member = ctx;
    const unsigned index = (unsigned)(member - network.members);
    must(!was_handled[index][request->number], "a process got a request twice");
    was_handled[index][request->number] = true;
    if (versions_of(index) != versions_of(request->number % REQUESTERS)) {
        handled_across_versions[versions_of(index)]++;
    }
    must(selkie_node_respond(member->node, request->id, 0, request->key, request->key_size) == 0,
         "a response was refused");
}

static void on_response(void *ctx, const struct selkie_node_response *response) {
    (void)ctx;
    must(response->error == 0, "a request has failed");
    must(response->payload_size == sizeof response->number &&
             memcmp(response->payload, &response->number, sizeof response->number) == 0,
         "a request got the response of another request");
    responses++;
}

static void add_callbacks(struct member *member, struct selkie_host *host) {
    (void)member;
    host->request = on_request;
    host->response = on_response;
}

/* The key of a request is its number. */
static void run_phase(void) {
    static uint32_t number;
    for (unsigned i = 0; i < REQUESTS_PER_PHASE; i++, number++) {
        const struct selkie_node_message request = {.struct_size = sizeof request, .number = number};
        selkie_node *node = network.members[number % REQUESTERS].node;
        must(selkie_node_request_owner(node, &number, sizeof number, NULL, &request, SELKIE_S(30), NULL) == 0,
             "a request was refused");
        network_run(&network, SELKIE_MS(75));
    }
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, MEMBERS, seed);
    network.on_host = add_callbacks;
    for (unsigned member = 0; member < MEMBERS; member++) {
        versions_start(member, (member + seed) % 2 == 0 ? PREVIOUS : CURRENT);
    }
    network_run(&network, SELKIE_S(5));
    network.loss_percent = 2;
    run_phase();
    network_crash(&network, CRASHES);
    run_phase();
    network.members[PAUSES].paused_until = network.now + SELKIE_S(20);
    run_phase();
    must(selkie_node_leave(network.members[LEAVES].node, SELKIE_S(5)) == 0, "a member cannot leave");
    run_phase();
    network_run(&network, SELKIE_S(30));
    must(responses == REQUESTS, "a response is missing, or came twice");
    must(handled_across_versions[PREVIOUS] > 0 && handled_across_versions[CURRENT] > 0, "a direction was not tested");
    network_free(&network);
    return 0;
}
