/* The token of --http-token, which others than the users of this machine need to read the API. */
#ifndef SELKIE_AGENT_SETTINGS_TOKEN_H
#define SELKIE_AGENT_SETTINGS_TOKEN_H

#include "agent/settings/key_file.h"

#include <stdbool.h>

enum { HTTP_TOKEN_SIZE = 201 };

/* Read the file. `path`: "" for no token. `keys`: those of the cluster, because a token that is one of them would give
 * the cluster away. `token` is written only on success. */
bool http_token_read(const char *path, const struct cluster_keys *keys, char token[HTTP_TOKEN_SIZE],
                     struct error *error);

/* Does the field Authorization of a request have the token? As "Bearer TOKEN", or as the password of "Basic". */
bool http_token_matches(const char *token, const char *authorization);

#endif
