#include "agent/http/token.h"

#include "agent/base/base64.h"

#include <sodium.h>
#include <string.h>
#include <strings.h>

bool http_tokens_are_set(const struct http_tokens *tokens) {
    return tokens->full[0] != '\0' || tokens->view[0] != '\0';
}

bool http_token_equals(const char *token, const char *given) {
    size_t length = strlen(token), given_length = strlen(given);
    unsigned char difference = length != given_length;
    for (size_t i = 0; i < given_length; i++) {
        difference |= (unsigned char)(token[i % (length + 1)] ^ given[i]);
    }
    return difference == 0 && length > 0;
}

bool http_token_matches(const char *token, const char *authorization) {
    char pair[512];
    const char *value = authorization + strcspn(authorization, " ");
    value += strspn(value, " ");
    if (token[0] == '\0' || strlen(value) >= sizeof pair) {
        return false;
    }
    if (strncasecmp(authorization, "Bearer ", strlen("Bearer ")) == 0) {
        return http_token_equals(token, value);
    }
    size_t size;
    pair[base64_decode(value, pair, sizeof pair - 1, &size) ? size : 0] = '\0';
    const char *colon = strchr(pair, ':');
    const bool matches = strncasecmp(authorization, "Basic ", strlen("Basic ")) == 0 && colon != NULL &&
                         http_token_equals(token, colon + 1);
    sodium_memzero(pair, sizeof pair);
    return matches;
}
