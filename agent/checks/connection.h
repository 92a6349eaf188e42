/* TCP, HTTP, HTTPS and gRPC health checks: connects to a service and, except for TCP, sends a request. */
#ifndef SELKIE_AGENT_CHECKS_CONNECTION_H
#define SELKIE_AGENT_CHECKS_CONNECTION_H

#include "agent/checks/health.h"
#include "agent/checks/target.h"

#include <uv.h>

/* Called once, later. Unless the result is RESULT_PASSED, `failure` is the reason. Otherwise it is NULL, or says why
 * the result proves little. The whole cluster sees that text, so it never has a word of the service or the program.
 * `quote` is the first line of what they have sent, or "". */
typedef void check_ended(void *context, enum health_result result, const char *failure, const char *quote);

struct connection;

/* Starts a check. The target must be resolved, and stay valid until `ended` is called. */
struct connection *connection_start(uv_loop_t *loop, const struct target *target, check_ended *ended, void *context);

/* Also true after a redirect to HTTPS. */
bool connection_uses_tls(const struct connection *connection);

/* At the timeout: returns how much longer the check must wait, or 0. After a redirect to HTTPS, the handshake waits for
 * those of other checks. That is not the server's fault, so its timeout counts from when the request was sent. */
uint64_t connection_extension_ms(const struct connection *connection);

/* After that: stops waiting for the body of a response, or for a handshake. Returns false if there is no result yet. */
bool connection_conclude(struct connection *connection);

/* Aborts the check. Only a name resolution in progress delays `ended`. */
void connection_stop(struct connection *connection);

#endif
