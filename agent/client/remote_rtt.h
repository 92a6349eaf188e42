/* The round-trip times that another member measures. */
#ifndef SELKIE_AGENT_CLIENT_REMOTE_RTT_H
#define SELKIE_AGENT_CLIENT_REMOTE_RTT_H

#include "agent/client/client.h"

/* Ask `origin` for its times to some members, and put them in place of their "rtt_s". Returns false after an error, for
 * which *code becomes the exit code. */
bool rtt_ask(const struct client_options *options, const json_t *origin, json_t **members, size_t count, int *code,
             struct error *error);

#endif
