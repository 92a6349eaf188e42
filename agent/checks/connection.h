/* TCP and HTTP health checks: connects to a service and, for HTTP, sends a request. */
#ifndef SELKIE_AGENT_CHECKS_CONNECTION_H
#define SELKIE_AGENT_CHECKS_CONNECTION_H

#include "agent/checks/target.h"

#include <uv.h>

/* Called once, later. `failure` is NULL if the service passes. Otherwise it is the reason, and may quote the
 * service. */
typedef void check_ended(void *context, const char *failure);

struct connection;

/* Starts a check. The target must stay valid until `ended` is called. */
struct connection *connection_start(uv_loop_t *loop, const struct target *target, check_ended *ended, void *context);

/* Aborts the check. Only a name resolution in progress delays `ended`. */
void connection_stop(struct connection *connection);

#endif
