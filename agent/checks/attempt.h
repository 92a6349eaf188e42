/* One run of a health check, of any kind. */
#ifndef SELKIE_AGENT_CHECKS_ATTEMPT_H
#define SELKIE_AGENT_CHECKS_ATTEMPT_H

#include "agent/checks/connection.h"
#include "agent/programs/environment.h"

struct attempt;

/* Returns false if the checks that are running have used up their budget of descriptors. */
bool attempt_fits_budget(const struct target *target);

/* A check that could not run shifts its schedule by this much. After a pause of the agent, all checks are due at once,
 * and would otherwise exceed the budget in every later round. */
enum { ATTEMPT_SHIFT_MS = 100 };

/* Starts a TCP, HTTP or gRPC check. `ended` is called once, later; the target must stay valid until then. */
struct attempt *attempt_connect(uv_loop_t *loop, const struct target *target, check_ended *ended, void *context);

/* The same for a program. Takes ownership of the environment. */
struct attempt *attempt_run(uv_loop_t *loop, const struct target *target, struct environment environment,
                            check_ended *ended, void *context);

/* Also true after a redirect to HTTPS. `ended` may call it. */
bool attempt_uses_tls(const struct attempt *attempt);

/* At the timeout: returns how much longer the attempt may take, or 0. */
uint64_t attempt_extension_ms(const struct attempt *attempt);

/* Ends an attempt whose result is already known, so that `ended` gets that result. Returns false if it is not. */
bool attempt_conclude(struct attempt *attempt);

/* Aborts an attempt that timed out, with all processes that it started. `ended` is still called afterwards. */
void attempt_stop(struct attempt *attempt);

#endif
