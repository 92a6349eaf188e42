/* Accepts the clients of a socket, one at a time, also when the process has no free descriptors.
 *
 * uv_listen is not used: without free descriptors, libuv 1.44 may try to accept a client forever. */
#ifndef SELKIE_AGENT_HTTP_ACCEPTOR_H
#define SELKIE_AGENT_HTTP_ACCEPTOR_H

#include <stdbool.h>
#include <uv.h>

struct acceptor {
    void (*accepted)(void *context, int client); /* takes over the socket of a client */

    /* Called if a client has to wait because of an error of libuv, such as UV_EMFILE: at most once a second. */
    void (*complain)(void *context, int error);
    void *context;
    /* The rest is its own. */
    int socket;
    int reserve; /* a descriptor for when there is no other; -1: none */
    bool is_closed_for_now;
    uv_poll_t clients;
    uv_timer_t pause; /* after an error */
};

/* Accept the clients of a socket that listens. The acceptor takes it over, and stays in place until the loop ends.
 * Returns 0 or an error of libuv. */
int acceptor_start(struct acceptor *acceptor, uv_loop_t *loop, int socket);

/* Let further clients wait, or accept them again. */
void acceptor_open(struct acceptor *acceptor, bool is_open);

void acceptor_stop(struct acceptor *acceptor);

#endif
