/* Accepts connections one at a time, even when the process has run out of file descriptors.
 *
 * uv_listen is not used: without free descriptors, libuv 1.44 may try to accept a client forever. */
#ifndef SELKIE_AGENT_HTTP_ACCEPTOR_H
#define SELKIE_AGENT_HTTP_ACCEPTOR_H

#include <stdbool.h>
#include <uv.h>

struct acceptor {
    void (*accepted)(void *context, int client); /* takes ownership of the client's socket */

    /* Called at most once per second if a connection cannot be accepted, with a libuv error such as UV_EMFILE. */
    void (*on_error)(void *context, int error);
    void *context;
    /* The remaining fields are private. */
    int socket;
    int reserve; /* a spare descriptor for when the process has run out; -1: none */
    bool is_closed_for_now;
    uv_poll_t clients;
    uv_timer_t pause; /* the backoff after an error */
};

/* Starts accepting on a listening socket, and takes ownership of it. The acceptor must not move until the loop ends.
 * Returns 0 or a libuv error. */
int acceptor_start(struct acceptor *acceptor, uv_loop_t *loop, int socket);

/* Pauses or resumes accepting. */
void acceptor_open(struct acceptor *acceptor, bool is_open);

void acceptor_stop(struct acceptor *acceptor);

#endif
