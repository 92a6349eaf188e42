/* The tokens of --http-token, --http-view-token and --consul-token, which clients need over TCP. */
#ifndef SELKIE_AGENT_HTTP_TOKEN_H
#define SELKIE_AGENT_HTTP_TOKEN_H

#include <stdbool.h>

enum { HTTP_TOKEN_SIZE = 201 };

/* "": not set. */
struct http_tokens {
    char full[HTTP_TOKEN_SIZE];
    char view[HTTP_TOKEN_SIZE]; /* for everything but the key-value store */
    char consul[HTTP_TOKEN_SIZE];
};

/* Returns true if either token of --http is set. */
bool http_tokens_are_set(const struct http_tokens *tokens);

/* Compares in constant time. A token that is not set equals nothing. */
bool http_token_equals(const char *token, const char *given);

/* Returns true if an Authorization header has the token, as "Bearer TOKEN" or as the password of "Basic". */
bool http_token_matches(const char *token, const char *authorization);

#endif
