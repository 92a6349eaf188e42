/* An agent inside the process of its test. Its API is served on a socket, as always, but its node has no network: what
 * it sends is dropped, names are not looked up, and the test moves its clock. */
#ifndef SERVED_H
#define SERVED_H

#include "agent/runtime/agent_state.h"

enum { SERVED_CLIENTS = 16 };

struct served {
    struct agent agent;
    uv_loop_t check_loop; /* it does not run, so that no check connects to an address from a fuzzer's input */
    uint64_t now;         /* of the node */
    /* A test may give the node a network and its clock, instead of `now`. */
    void (*send)(const struct selkie_inet *to, const void *bytes, size_t size);
    const uint64_t *clock;
    char path[64];
    int clients[SERVED_CLIENTS]; /* whose responses did not end */
    size_t client_count;
    const char *answer; /* replaces the node's own answers to queries, as if a member had sent it; NULL: it does not */
};

/* The first has the smallest store. */
void served_init(struct served *served);
void served_init_with_store(struct served *served, uint64_t kv_size);

/* Let the agent leave, if it did not yet, and check that nothing is left open. */
void served_free(struct served *served);

/* Returns the non-blocking socket of a new client, or -1. */
int served_connect(const struct served *served);

/* Send bytes as a client, and read what comes back within 6 s of the node's clock. Returns how many bytes that are,
 * with a zero behind them; what does not fit is dropped. A client whose response did not end stays, but reads no
 * more. */
size_t served_ask(struct served *served, const void *bytes, size_t size, char *response, size_t room);

#endif
