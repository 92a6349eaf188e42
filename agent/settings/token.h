/* The tokens of --http-token and --http-view-token, which remote clients need to read the API. */
#ifndef SELKIE_AGENT_SETTINGS_TOKEN_H
#define SELKIE_AGENT_SETTINGS_TOKEN_H

#include "agent/settings/key_file.h"

#include <stdbool.h>

enum { HTTP_TOKEN_SIZE = 201 };

struct agent_options;

/* "": not set. */
struct http_tokens {
    char full[HTTP_TOKEN_SIZE];
    char view[HTTP_TOKEN_SIZE]; /* for everything but the key-value store */
};

/* Reads the token files of the settings. A token that equals one of the cluster's `keys` is rejected,
 * because it would leak that key. `tokens` is written only on success. */
bool http_tokens_read(const struct agent_options *options, const struct cluster_keys *keys, struct http_tokens *tokens,
                      struct error *error);

/* Returns true if either token is set. */
bool http_tokens_are_set(const struct http_tokens *tokens);

/* Returns true if an Authorization header has the token, as "Bearer TOKEN" or as the password of "Basic". */
bool http_token_matches(const char *token, const char *authorization);

#endif
