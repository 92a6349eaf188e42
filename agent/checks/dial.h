/* Opens the TCP connection of a health check. As in RFC 8305, if an address does not respond soon, the next address is
 * tried beside it, and the first connection wins. */
#ifndef SELKIE_AGENT_CHECKS_DIAL_H
#define SELKIE_AGENT_CHECKS_DIAL_H

#include "agent/checks/target.h"

#include <uv.h>

struct dial_result {
    uv_tcp_t *tcp; /* allocated and connected, for the callback to close and free; or NULL */
    struct sockaddr_storage address;
    /* Without a connection: */
    const char *failure; /* a static string */
    bool is_shortage;    /* the agent lacked resources */
    bool is_elsewhere;   /* see dial_is_elsewhere */
};

/* Called once, later. */
typedef void dial_ended(void *context, const struct dial_result *result);

/* Connects to `address`, or if that is NULL, to the host of the target. The target must be resolved, and stay valid until
 * `ended` is called. The caller has taken one descriptor from the budget. */
struct dial *dial_start(uv_loop_t *loop, const struct target *target, const struct sockaddr_storage *address,
                        dial_ended *ended, void *context);

/* Connects to the host of the target too, but only at addresses of the same machine as `machine`: that IP address, and
 * if it belongs to the agent's machine, all others that do. */
struct dial *dial_redirect(uv_loop_t *loop, const struct target *target, const struct sockaddr_storage *machine,
                           dial_ended *ended, void *context);

/* Returns true if a dial of dial_redirect has found no such address so far, also because the name has not resolved. */
bool dial_is_elsewhere(const struct dial *dial);

/* The result has no connection then. Only a name resolution in progress delays `ended`. */
void dial_stop(struct dial *dial);

/* Returns false for an IP address and for localhost. */
bool dial_needs_resolver(const struct target *target);

/* Closes and frees the socket of a result. */
void dial_close_socket(uv_tcp_t *tcp);

#endif
