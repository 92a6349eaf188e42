/* The round-trip times that another member measures. */
#ifndef SELKIE_AGENT_CLIENT_REMOTE_RTT_H
#define SELKIE_AGENT_CLIENT_REMOTE_RTT_H

#include "agent/client/client.h"

/* Queries `origin` for its RTT to each of `members`, and replaces their "rtt_s". On error, it returns false and sets
 * *code to the exit status. */
bool remote_rtt_get(const struct client_options *options, const json_t *origin, json_t **members, size_t count,
                    int *code, struct error *error);

#endif
