/* The token of --http-token, which remote clients need to read the API. */
#ifndef SELKIE_AGENT_SETTINGS_TOKEN_H
#define SELKIE_AGENT_SETTINGS_TOKEN_H

#include "agent/settings/key_file.h"

#include <stdbool.h>

enum { HTTP_TOKEN_SIZE = 201 };

/* Reads the token file; an empty `path` means no token. A token that equals one of the cluster's `keys` is rejected,
 * because it would leak that key. `token` is written only on success. */
bool http_token_read(const char *path, const struct cluster_keys *keys, char token[HTTP_TOKEN_SIZE],
                     struct error *error);

/* Returns true if an Authorization header has the token, as "Bearer TOKEN" or as the password of "Basic". */
bool http_token_matches(const char *token, const char *authorization);

#endif
