/* Reads the tokens of --http-token, --http-view-token and --consul-token, which clients need over TCP. */
#ifndef SELKIE_AGENT_SETTINGS_TOKEN_H
#define SELKIE_AGENT_SETTINGS_TOKEN_H

#include "agent/http/token.h"
#include "agent/settings/key_file.h"

#include <stdbool.h>

struct agent_options;

/* Reads the token files of the settings. A token that equals one of the cluster's `keys` is rejected,
 * because it would leak that key. `tokens` is written only on success. */
bool http_tokens_read(const struct agent_options *options, const struct cluster_keys *keys, struct http_tokens *tokens,
                      struct error *error);

#endif
